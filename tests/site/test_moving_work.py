"""The zip carries all progress, and a file that has changed since it passed never shows as done.

The page has no Python here. This process reads the files for it, with the same code.
"""

import json
from pathlib import Path

import pytest
from playwright.sync_api import expect

from kvlab.course.mydb.solutions import solution_text
from kvlab.course.mydb.step import mydb
from kvlab.course.progress import checkpoints
from kvlab.course.workspace_zip import unpack
from kvlab.grade.load_class import gather
from kvlab.web.saved_work import work_in
from tests.site.exercise_page import button, downloaded, open_page, write, written

RELEASED = Path(__file__).parents[1] / "released"
EDITOR = "exercises/?chapter=mydb-1"
STORE = "entries => Object.assign(localStorage, entries) && null"
ANSWER = "(exercise, work) => { exercise.checker.ask = async () => work }"
ALL_ENTRIES = """async () => {
    const { stored, storedNames } = await import("/live/storage.js");
    return Object.fromEntries(storedNames().map((name) => [name, stored(name)]));
}"""

pytestmark = pytest.mark.usefixtures("without_python")


def begin_with(page, entries):
    page.goto("sitemap.xml")
    page.evaluate("localStorage.clear()")
    page.evaluate(STORE, entries)
    open_page(page, EDITOR)


def load(page, path, answer=""):
    page.locator("kv-exercise").evaluate(ANSWER, work_in(path, "mydb-1"))
    with page.expect_navigation():
        page.locator("kv-workspace input").set_input_files(path)
        if answer:
            button(page, answer).click()
    expect(button(page, "Reset my code")).to_be_enabled()


def download(page, path):
    downloaded(page).save_as(path)
    return path


def expect_done(page, is_done):
    expect(page.locator(".kv-path .kv-finished")).to_have_count(int(is_done))
    expect(page.get_by_text("Build is done.")).to_be_visible(visible=is_done)
    expect(page.locator(".kv-skips a")).to_have_text("Go on" if is_done else "Skip it")


def test_pass_holds_only_for_its_code_in_any_browser_and_in_a_terminal(page, tmp_path):
    right = solution_text(1)
    passed = {"kvlab-exercise-mydb-1": json.dumps({"text": right}), "kvlab-progress": "mydb-1 build"}
    begin_with(page, passed)
    expect_done(page, True)
    whole = download(page, tmp_path / "whole.zip")
    (other := tmp_path / "mine.py").write_text("broken = 1")
    load(page, other, "Load it here")
    assert written(page) == "broken = 1"
    expect_done(page, False)
    broken = download(page, tmp_path / "broken.zip")
    expect(page.locator(".kv-moved")).to_contain_text("step mydb-1 has changed since it passed")
    button(page, "Bring my code back").click()
    expect_done(page, True)
    write(page, "typo = 1")
    expect_done(page, False)
    write(page, right)
    expect_done(page, True)

    begin_with(page, {})
    load(page, broken)
    expect_done(page, False)
    load(page, whole, "Replace")
    expect_done(page, True)

    assert unpack(broken, tmp_path / "broken").changed() == ["mydb-1"]
    mine = unpack(whole, tmp_path / "whole")
    assert ("mydb-1", "build") in mine.done()
    mine.piece(mydb(1)).write_text("broken = 2")
    assert mine.changed() == ["mydb-1"]


def test_lists_and_the_finale_show_no_pass_of_a_changed_file(page):
    keys = ("mydb-1", "stale-cache", "mydb-grows", 3)
    changed = {f"kvlab-exercise-{key}": json.dumps({"text": "x", "changedSincePass": True}) for key in keys}
    begin_with(page, changed | {"kvlab-progress": "\n".join(f"{key} build" for key in keys)})
    page.goto("chapters/")
    expect(page.locator(".kv-map-card[aria-current]")).to_have_count(1)
    expect(page.locator(".kv-map .kv-finished")).to_have_count(0)
    page.goto("game/")
    expect(page.get_by_text("Changed since it passed")).to_have_count(1)
    expect(page.locator(".kv-is-won")).to_have_count(0)
    page.goto("your-database/")
    expect(page.locator("[data-finale=mydb-grows]")).to_contain_text("changed since it passed")
    expect(page.locator("[data-parts] .kv-asleep")).to_have_count(8)


def test_milestones_come_back_with_the_code_and_move_with_the_zip(page, tmp_path):
    names, text = [one.name for one in mydb(1).milestones[:5]], solution_text(1, 5)
    work = {"text": text, "checkpoint": json.dumps({"passed": names, "text": text})}

    def expect_milestone_6():
        assert written(page) == text
        expect(page.locator(".kv-squares .kv-check-ok")).to_have_count(5)
        expect(page.locator(".kv-current h2")).to_contain_text("Milestone 6 ")

    begin_with(page, {"kvlab-exercise-mydb-1": json.dumps(work)})
    reached = download(page, tmp_path / "reached.zip")
    button(page, "Reset my code").click()
    button(page, "Start over").click()
    expect(page.locator(".kv-squares .kv-check-ok")).to_have_count(0)
    after_reset = download(page, tmp_path / "reset.zip")
    begin_with(page, {})
    load(page, reached)
    expect_milestone_6()
    begin_with(page, {})
    load(page, after_reset)
    button(page, "Bring my code back").click()
    expect_milestone_6()
    assert checkpoints.place(unpack(reached, tmp_path / "kv"), mydb(1)) == 5
    (handed_in := tmp_path / "class").mkdir()
    reached.rename(handed_in / "ann.zip")
    [ann] = gather([handed_in], ["mydb-1"]).submissions
    assert (ann.pieces, ann.questions, ann.notes) == ({"mydb-1": text.encode()}, {}, [])


def test_another_browser_gets_all_that_this_one_stores_and_undo_takes_it_away(page, tmp_path):
    entries = {}
    for release in ("04043527", "6b2333b8", "f7638ab5"):
        entries |= json.loads((RELEASED / f"browser-{release}.json").read_bytes())
    for name in ("kvlab-replaced", "/.__palette"):  # the way back from a load, and the theme's colors
        entries.pop(name, None)
    challenge = {"format": 1, "text": "fast = 1", "result": {"last": {"servers": 7}}}
    entries["kvlab-challenge"] = json.dumps(challenge)
    entries["kvlab-exercise-mydb-load"] = json.dumps(
        {"text": "fast = 1", "copyOf": "ours", "prefersOurs": True}
    )
    entries["kvlab-exercise-4"] = json.dumps(json.loads(entries["kvlab-exercise-4"]) | {"hasWonSecond": True})
    begin_with(page, entries)
    packed = download(page, tmp_path / "work.zip")
    begin_with(page, {})
    load(page, packed)

    now = page.evaluate(ALL_ENTRIES)
    for name, text in entries.items():
        if name.startswith("kvlab-exercise-"):
            then, here = json.loads(text), json.loads(now[name])
            if "checkpoint" in then:
                assert json.loads(then.pop("checkpoint")).items() <= json.loads(here["checkpoint"]).items()
            then.pop("changedSincePass", None)  # the progress here has no pass
            assert {field: here.get(field) for field in then} == then, name
        elif name.startswith("kvlab-earlier-"):
            assert json.loads(now.get(name, "[]")) == json.loads(text), name
        else:
            assert now.get(name, "") == text, name
    with page.expect_navigation():
        button(page, "Undo").click()
    left = [name for name in page.evaluate(ALL_ENTRIES) if not name.startswith("kvlab-earlier-")]
    assert sorted(left) == ["kvlab-copied", "kvlab-replaced"]
