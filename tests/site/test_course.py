"""The whole course on the site: questions, scenarios and measurements, and work that goes on elsewhere."""

from __future__ import annotations

import json
import re
import shutil
from pathlib import Path

import pytest
from playwright.sync_api import Page, expect

from kvlab.course import workspace
from kvlab.course.pieces import loader
from kvlab.course.progress import current_exercise
from kvlab.course.progress.file import TITLE
from kvlab.course.workspace_zip import unpack
from tests.site.exercise_page import (
    FILL,
    PATIENCE_MS,
    button,
    downloaded,
    open_exercise,
    open_page,
    says,
    write,
    written,
)

RING = loader.chapter(3)
BLOCK = "Object.defineProperty(window, 'localStorage', { get() { throw new DOMException('denied') } })"
PASSED = "localStorage.setItem('kvlab-progress /', '1 build\\n2 build')"


def turn_to(page: Page, part: str) -> None:
    page.locator(".kv-further").get_by_role("link", name=part).click()
    expect(page.locator("h1")).to_contain_text(part)


def load(page: Page, path: Path) -> None:
    page.locator("input[type=file]").set_input_files(path)


def expect_moved(page: Page, text: str) -> None:
    expect(page.locator(".kv-moved")).to_contain_text(text, timeout=PATIENCE_MS)


def test_each_part_of_an_exercise_answers_and_is_in_the_progress(page: Page) -> None:
    open_exercise(page, 3)
    turn_to(page, "Guess")
    button(page, "Ask me").click()
    for choice in ("missing", "> 50", "> 40", "milk", "failed"):
        button(page, choice).last.click(timeout=PATIENCE_MS)
    expect(page.get_by_text("No, it's: unknown")).to_be_visible()
    says(page, "4 of 5 right")

    turn_to(page, "Type an attack")
    button(page, "Run it").click()
    result = page.get_by_label("The result")
    expect(result.locator("visible=true")).to_contain_text("Not broken: in this run")
    scenario = RING.file("break_solution.scenario").read_text(encoding="utf-8")
    page.get_by_role("textbox", name="Your scenario").fill(scenario)
    button(page, "Run it").click()
    says(page, "You broke it")

    turn_to(page, "Measure")
    button(page, "Measure").click()
    expect(result.locator("visible=true")).to_contain_text("mean of 5 rings", timeout=PATIENCE_MS)
    expect(page.get_by_role("img", name="You guessed 50%. It's 25%.")).to_be_visible()

    page.reload()
    expect(page).to_have_title("Measure: Ring - kvlab")
    progress = page.evaluate("localStorage.getItem('kvlab-progress /')").splitlines()
    assert progress == ["3 predict 4/5", "3 break break.scenario", "3 measure"]


@pytest.mark.corpus
def test_a_long_measurement_says_how_far_it_is_and_can_be_stopped(page: Page) -> None:
    open_exercise(page, 7)
    turn_to(page, "Measure")
    page.get_by_text("More exact").click()
    button(page, "Measure").click()
    says(page, re.compile("(news|death), .+ …"))
    button(page, "Stop").click()
    says(page, "You stopped it. Your work is still here.")
    expect(button(page, "Measure")).to_be_enabled()


@pytest.mark.usefixtures("without_python")
def test_starting_a_scenario_over_can_be_undone(page: Page) -> None:
    open_page(page, "exercises/?chapter=3")
    turn_to(page, "Type an attack")
    scenario = page.get_by_role("textbox", name="Your scenario")
    scenario.fill("cluster stage=3")
    button(page, "Start over").last.click()
    expect(scenario).to_have_value(RING.file("break.scenario").read_text(encoding="utf-8"))
    button(page, "Bring my scenario back").click()
    expect(scenario).to_have_value("cluster stage=3")


def reset(page: Page) -> None:
    button(page, "Reset my code").click()
    page.get_by_role("dialog").get_by_role("button", name="Start over").click()


def bring_back(page: Page, what: str = "code", place: int | None = None) -> None:
    if place is not None:
        page.get_by_role("combobox", name=f"Earlier versions of your {what}").select_option(index=place)
    button(page, f"Bring my {what} back").click(timeout=5000)


@pytest.mark.usefixtures("without_python")
def test_code_outlives_any_number_of_resets(page: Page) -> None:
    open_page(page, "exercises/?chapter=3")
    write(page, "weeks_of_work = 1")
    for typed in ("", "", "oops = 1"):
        if typed:
            write(page, typed)
        reset(page)
        says(page, "This is the starter again")
        expect(button(page, "Bring my code back")).to_be_visible()
    page.reload()
    bring_back(page, place=1)
    assert written(page) == "weeks_of_work = 1"
    bring_back(page)
    assert written(page) == "oops = 1"


@pytest.mark.usefixtures("without_python")
def test_a_scenario_outlives_a_second_start(page: Page) -> None:
    open_page(page, "exercises/?chapter=3")
    turn_to(page, "Type an attack")
    scenario = page.get_by_role("textbox", name="Your scenario")
    for text in ("cluster stage=3", "oops"):
        scenario.fill(text)
        button(page, "Start over").last.click()
    page.set_default_timeout(5000)
    bring_back(page, "scenario", place=1)
    expect(scenario).to_have_value("cluster stage=3")


def test_code_outlives_any_number_of_loaded_files(page: Page, tmp_path: Path) -> None:
    def load_piece(text: str, asks: bool) -> None:
        (tmp_path / "ring.py").write_text(text)
        with page.expect_navigation(timeout=PATIENCE_MS):
            load(page, tmp_path / "ring.py")
            if asks:
                button(page, "Replace").click(timeout=PATIENCE_MS)
        says(page, "Ready")
        assert written(page) == text

    open_exercise(page, 3)
    write(page, "weeks_of_work = 1")
    load_piece("first = 1", asks=True)
    load_piece("first = 1", asks=False)
    with page.expect_navigation():
        button(page, "Undo").click()
    says(page, "Ready")
    assert written(page) == "weeks_of_work = 1"
    load_piece("second = 1", asks=True)
    load_piece("third = 1", asks=True)
    bring_back(page, place=1)
    assert written(page) == "weeks_of_work = 1"


@pytest.mark.usefixtures("without_python")
def test_no_reset_if_the_browser_has_no_room_for_a_copy(page: Page) -> None:
    open_page(page, "exercises/?chapter=3")
    write(page, mine := "mine = 1\n" * 2000)  # the starter is shorter, so it would fit in its place
    page.evaluate(FILL)
    reset(page)
    says(page, "nothing has changed")
    open_page(page, "exercises/?chapter=3")
    assert written(page) == mine


def test_work_that_an_earlier_release_stored_is_all_there(page: Page, tmp_path: Path) -> None:
    """Each entry and field that fcd6082 and 53ca71a put into the browser."""
    place = {"file": "ring.py", "folder": "03_ring"}
    work = {
        "text": "now = 1",
        "before": "reset = 1",
        "scenario": "# now",
        "scenarioBefore": "# reset",
        **place,
    }
    replaced = {"kvlab-exercise-3": json.dumps({"text": "loaded_over = 1", **place}), "kvlab-progress": None}
    entries = {
        "kvlab-exercise-3": json.dumps(work),
        "kvlab-progress": "3 build",
        "kvlab-replaced": json.dumps({"said": "ring.py is loaded: chapter 3.", "work": replaced}),
    }
    page.goto("exercises/?chapter=3")
    page.evaluate("entries => Object.assign(localStorage, entries)", entries)
    open_exercise(page, 3)
    assert written(page) == "now = 1"
    expect(page.get_by_text("Build is done.")).to_be_visible()
    expect(button(page, "Undo")).to_be_visible()
    (tmp_path / "ring.py").write_text("new = 1")
    with page.expect_navigation(timeout=PATIENCE_MS):
        load(page, tmp_path / "ring.py")
        button(page, "Replace").click(timeout=PATIENCE_MS)
    found = set()
    for _ in range(4):  # the oldest one, each time
        bring_back(page, place=2)
        found.add(written(page))
    assert found == {"now = 1", "reset = 1", "loaded_over = 1", "new = 1"}
    turn_to(page, "Type an attack")
    expect(page.get_by_role("textbox", name="Your scenario")).to_have_value("# now")
    bring_back(page, "scenario")
    expect(page.get_by_role("textbox", name="Your scenario")).to_have_value("# reset")


@pytest.mark.usefixtures("without_python")
def test_two_tabs_show_the_same_work(page: Page) -> None:
    open_page(page, "exercises/?chapter=3")
    other = page.context.new_page()
    other.goto("exercises/?chapter=3#break")
    write(page, "mine = 1")
    turn_to(page, "Type an attack")
    page.get_by_role("textbox", name="Your scenario").fill("cluster stage=3")
    expect(other.get_by_role("textbox", name="Your scenario")).to_have_value("cluster stage=3")
    assert written(other) == "mine = 1"


@pytest.mark.usefixtures("without_python")
def test_work_that_the_browser_cannot_store_is_in_the_download(page: Page, tmp_path: Path) -> None:
    open_page(page, "exercises/?chapter=3")
    for storage in (FILL, BLOCK):
        page.evaluate(storage)
        mine = f"mine = {len(storage)}"
        write(page, mine)
        expect(page.get_by_text("Not saved")).to_be_visible()
        assert unpack(downloaded(page).path(), tmp_path / mine).piece(RING).read_text() == mine
        button(page, "Reset my code").click()
        page.get_by_role("dialog").get_by_role("button", name="Start over").click()
        button(page, "Bring my code back").click()
        assert written(page) == mine


def test_work_from_the_page_goes_on_in_a_terminal_and_comes_back(page: Page, tmp_path: Path) -> None:
    open_exercise(page, 3)
    page.evaluate(PASSED)
    write(page, "mine = 'Grüße'\n")
    download = downloaded(page)
    assert download.suggested_filename == "kvlab-work.zip"
    mine = unpack(download.path(), tmp_path / "kv")
    assert mine.piece(RING).read_text(encoding="utf-8") == "mine = 'Grüße'\n"
    assert current_exercise.current(mine) == 3
    assert (mine.folder / workspace.PROGRESS).read_text().startswith(TITLE)

    mine.piece(RING).write_text("mine = 2\n")
    mine.note(3, "build")
    shutil.make_archive(str(tmp_path / "work"), "zip", tmp_path, "kv")
    load(page, tmp_path / "work.zip")
    expect(page.locator("dialog")).to_contain_text("work.zip has other code for chapter 3")
    button(page, "No").click()
    assert written(page) == "mine = 'Grüße'\n"

    load(page, tmp_path / "work.zip")
    button(page, "Replace").click()
    expect_moved(page, "work.zip is loaded: chapter 3.")
    says(page, "Ready")
    assert written(page) == "mine = 2\n"
    expect(page.get_by_text("Build is done.")).to_be_visible()
    button(page, "Undo").click()
    expect_moved(page, "Your work from before is back.")
    says(page, "Ready")
    assert written(page) == "mine = 'Grüße'\n"
    expect(page.get_by_text("Build is done.")).to_have_count(0)


def test_a_single_piece_opens_its_chapter_and_another_file_is_refused(page: Page, tmp_path: Path) -> None:
    open_exercise(page, 1)
    (tmp_path / "thesis.zip").write_text("not a zip")
    load(page, tmp_path / "thesis.zip")
    expect_moved(page, "thesis.zip isn't a zip file that kvlab can read")
    (tmp_path / "ring.py").write_text("mine = 1\n")
    load(page, tmp_path / "ring.py")
    expect_moved(page, "ring.py is loaded: chapter 3.")
    says(page, "Ready")
    assert written(page) == "mine = 1\n"


def test_the_home_page_and_the_header_say_where_you_are(quiet_page: Page) -> None:
    page = quiet_page
    page.goto("")
    expect(page.locator("kv-cluster")).to_be_visible()
    expect(page.get_by_text("Next: ")).to_have_count(0)
    page.evaluate(PASSED)
    page.reload()
    expect(page.get_by_text("Next: Repair (Chapter 2, step 4 of 4)")).to_be_visible()
    page.get_by_role("link", name="Next: Repair").click()
    expect(page).to_have_title("2. The CAP theorem - kvlab")
    expect(page.locator(".kv-path a")).to_have_text(["Learn", "Break", "Build ✓", "Repair"])


@pytest.mark.corpus
def test_a_piece_that_passes_runs_in_the_lab_and_in_the_lesson(page: Page) -> None:
    open_exercise(page, 3)
    write(page, RING.file("solution.py").read_text(encoding="utf-8") + "\nprint('this is my ring')\n")
    expect(page.get_by_role("link", name="Run it in the lab")).to_be_hidden()
    button(page, "Check").click()
    says(page, "All 18 checks pass")
    page.get_by_role("link", name="Run it in the lab").click()
    expect(page.get_by_text("Yours: ring. The rest is kvlab's.")).to_be_visible()
    says(page, "Click into the lab")
    expect(page.locator(".xterm-rows")).to_contain_text("n1", timeout=PATIENCE_MS)
    page.get_by_label("With my code").uncheck()
    expect(page.get_by_text("All servers run kvlab's code.")).to_be_visible()

    page.goto("your-database/")  # stage 9 has their ring, too
    expect(page.get_by_role("link", name="ring, yours")).to_be_visible()
    expect(page.get_by_role("link", name="merkle, kvlab's")).to_be_visible()
    expect(page.locator(".kv-load")).to_contain_text("Yours: ring. The rest is kvlab's.", timeout=PATIENCE_MS)

    page.goto("exercises/?chapter=3")
    page.get_by_role("link", name="See your code in the lesson's pictures").click(timeout=PATIENCE_MS)
    figure = page.locator("[data-figure]", has=page.get_by_label("Run your code")).first
    expect(figure.get_by_role("switch")).to_be_checked(timeout=PATIENCE_MS)
    expect(figure.locator(".kv-load")).to_contain_text("Your own code", timeout=PATIENCE_MS)


@pytest.mark.corpus
def test_the_lab_leads_a_phone_to_the_lesson_and_opens_on_a_tablet(page: Page) -> None:
    page.set_viewport_size({"width": 360, "height": 740})
    page.goto("try/?stage=3")
    expect(page.get_by_role("link", name="Go to the figures of chapter 3")).to_be_visible()
    page.set_viewport_size({"width": 560, "height": 740})
    says(page, "Click into the lab")
    expect(page.locator(".xterm-rows")).to_contain_text("5/5 up", timeout=PATIENCE_MS)
    # In one step, because the terminal replaces its rows while the first write travels.
    place = """() => [...document.querySelectorAll(".xterm-rows span")]
        .find((span) => span.textContent.includes("●"))?.getBoundingClientRect().toJSON()"""
    card = page.wait_for_function(place, timeout=PATIENCE_MS).json_value()
    page.mouse.click(card["x"] + card["width"] / 2, card["y"] + card["height"] / 2)  # a tablet has no keys
    expect(page.locator(".xterm-rows")).to_contain_text("4/5 up", timeout=PATIENCE_MS)

    page.keyboard.press("t")
    page.keyboard.press("y")  # the lab asks before it replaces a cluster that you have played with
    expect(page.locator(".kv-stages [aria-current]")).to_have_text("4", timeout=PATIENCE_MS)
    assert page.url.endswith("try/?stage=4")
    page.keyboard.press("Shift+Tab")
    expect(page.locator(".kv-whose a")).to_be_focused()
    expect(page.get_by_role("link", name="Read chapter 4")).to_be_visible()
    page.keyboard.press("Tab")
    page.keyboard.press("Tab")
    expect(page.locator(".kv-terminal :focus")).to_have_count(0)
