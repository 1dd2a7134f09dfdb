"""A case in a browser: from its lesson to the story, the game, the repair and the zip."""

import pytest
from playwright.sync_api import expect

from kvlab.course import workspace_zip
from kvlab.course.catalog import our_cases
from tests.cases.repairs import RIGHT, repaired
from tests.lab.game.playing import solution
from tests.site.exercise_page import PATIENCE_MS, button, says, traced, write
from tests.site.game_page import PHONE, choose, offer


def win(page, case):
    for name, _ in solution(case):
        chosen = page.locator(f'.kv-offers [data-offer="{name}"]')
        chosen.first.dispatch_event("click")
        page.wait_for_function("!document.querySelector('kv-game').busy", timeout=PATIENCE_MS)
    expect(page.locator(".kv-banner")).to_contain_text("You broke it")


def watch_to_the_end(page, film, ending):
    page.emulate_media(reduced_motion="reduce")  # so it waits at its first step
    button(page, film).click()
    expect(page.locator(".kv-banner")).to_contain_text("step 0 of", timeout=PATIENCE_MS)
    page.keyboard.press("2")
    expect(page.locator(".kv-banner")).to_contain_text(ending)
    expect(page.locator(".kv-game-code")).to_be_hidden()  # the editor marks the lines
    page.keyboard.press("Escape")
    expect(page.locator("kv-game")).to_be_hidden()


@pytest.mark.corpus
def test_one_key_puts_your_repair_on_the_board_and_one_that_hangs_can_be_stopped(page):
    case, entry = our_cases()["stale-cache"], "kvlab-exercise-stale-cache /"
    whose, first = page.locator(".kv-whose"), solution(case.key)[0][0]

    def store(text):
        page.evaluate("([entry, text]) => localStorage[entry] = JSON.stringify({ text })", [entry, text])

    page.goto("glossary/")
    store(case.starter_text + "# mine\n")
    page.clock.install()
    page.goto(f"chapters/cases/{case.key}/story/")
    choose(page, first)
    expect(whose).to_have_text("Code: the original")
    page.keyboard.press("m")
    expect(whose).to_have_text("Code: your repair", timeout=PATIENCE_MS)
    expect(page.locator(".kv-code-line", has=page.locator(".kv-plus", has_text="+"))).to_contain_text(
        "# mine"
    )
    choose(page, "again")
    win(page, case.key)
    expect(page.locator(".kv-outcome")).to_contain_text("This win isn't saved")
    expect(button(page, "Share your win")).to_be_hidden()
    assert "scenario" not in page.evaluate("entry => localStorage[entry]", entry)

    store(case.starter_text + "x = 10 ** 10 ** 10\n")
    offer(page, "retry").click()
    page.clock.run_for(5_000)
    button(page, "Stop").click()
    expect(whose).to_have_text("Code: the original")
    expect(page.locator(".kv-game-notice")).to_contain_text("You stopped it")


@pytest.mark.corpus
def test_reader_goes_from_the_lesson_to_a_repair_and_downloads_it(page, tmp_path):
    case = our_cases()["stale-cache"]
    repair = repaired(case.key, RIGHT[case.key]["counts the forgets"])
    page.goto("chapters/01_hashmap/lesson/")
    page.get_by_role("link", name="Open the case").click()
    win(page, case.key)
    expect(page.locator(".kv-is-last")).to_contain_text("return self.cache[key]")
    expect(page.locator(".kv-has-run")).to_have_count(3)
    page.get_by_role("link", name="Now repair it").click()
    says(page, "Ready")
    expect(page.locator(".kv-brief")).to_contain_text("await waits for an answer")
    button(page, "Check").click()
    says(page, "Check 2 of")
    traced(page)
    expect(page.locator(".kv-after")).to_be_hidden()
    expect(button(page, "n2 now has: cache: milk")).to_be_visible()
    write(page, repair)
    button(page, "Check").click()
    says(page, "All 5 checks pass")
    watch_to_the_end(page, "Try your attack on your repair", "With your repair, your attack fails")
    assert page.url.endswith("?chapter=stale-cache")
    expect(page.locator(".kv-after a")).to_have_attribute(
        "href", "https://github.com/redis/lettuce/pull/3897"
    )
    write(page, "def (")
    button(page, "Check").click()
    says(page, "No check could run")
    expect(page.get_by_text("Repair is done.")).to_be_hidden()
    write(page, repair)
    with page.expect_download() as download:
        button(page, "Download my work").click()
    mine = workspace_zip.unpack(download.value.path(), tmp_path / "kv")
    assert mine.piece(case).read_text() == repair
    assert {(case.key, "break"), (case.key, "build")} <= set(mine.done())
    assert "format 4" in (mine.folder / "kvlab.txt").read_text().splitlines()
    assert "stage=stale_cache.py" in (mine.chapter_folder(case) / "break.scenario").read_text()
    page.goto("game/")
    cards = page.get_by_role("navigation", name="Cases").get_by_role("link")
    expect(cards).to_have_count(9)
    expect(cards.first).to_contain_text("✓ Broken · ✓ Repaired")


@pytest.mark.corpus
@pytest.mark.parametrize(("case", "width"), [("two-disks", 1280), ("zombie", 320)])
def test_marked_line_is_in_view_of_its_listing_and_the_page_does_not_scroll_sideways(page, case, width):
    page.set_viewport_size({"width": width, "height": 800})
    page.goto(f"chapters/cases/{case}/story/")
    win(page, case)
    line, listing, scene = (
        page.locator(one).bounding_box() for one in (".kv-is-last", ".kv-code-lines", ".kv-scene")
    )
    assert listing["y"] <= line["y"] < line["y"] + line["height"] <= listing["y"] + listing["height"]
    assert (listing["x"] >= scene["x"] + scene["width"] - 8) == (width == 1280)
    assert page.evaluate("document.documentElement.scrollWidth") <= width


@pytest.mark.usefixtures("without_python")
def test_phone_shows_the_line_that_ran_together_with_the_goal(page):
    page.set_viewport_size(PHONE)
    page.goto("chapters/cases/zombie/story/")
    page.locator(".kv-offers [data-offer^=begin]").first.click()
    page.locator("kv-game").evaluate("game => game.scrollIntoView()")
    for shown in ".kv-level", ".kv-goal", ".kv-is-last i", ".kv-tools":
        expect(page.locator(shown)).to_be_in_viewport(ratio=0.95)


def test_giving_up_asks_first_and_then_tells_what_the_engineers_did(page):
    page.goto("exercises/?chapter=zombie")
    says(page, "Ready")
    button(page, "Give up").click()
    expect(page.locator(".kv-after")).to_be_hidden()
    button(page, "Show it").click()
    expect(page.locator(".kv-after")).to_contain_text("a very fragile and broken design")
