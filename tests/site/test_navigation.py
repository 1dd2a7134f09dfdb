"""On a phone, a reader who only takes the way that the site offers meets each step of the book once."""

import random
import re
from itertools import pairwise, product

import pytest
from playwright.sync_api import expect

from kvlab.course.catalog import our_cases
from kvlab.course.curriculum import FINALE, Step, Stop, path, way
from kvlab.course.mydb.registry import OPTIONAL_STEPS
from kvlab.course.mydb.step import mydb
from kvlab.course.progress.file import done_in
from kvlab.course.workspace_zip import unpack
from kvlab.lab.progress.reader_progress import Reader
from tests.site.exercise_page import PATIENCE_MS, button, downloaded, open_page, says, write
from tests.site.game_page import PHONE, choose
from tests.web.playing import way_to_win

NOTE = "async (line) => (await import('/live/work.js')).note(...line)"
END_THE_ANIMATION = "({ film }) => { film.skip(); film.rest() }"
"""It takes seconds. Playwright's clock can't skip them: with it, each visit looks like a reload."""
WAYS = """async (files) => {
    const { stopOf, way } = await import("/live/path.js");
    const named = (stop) => (stop ? `${stop.chapter} ${stop.at}` : null);
    const ways = files.flatMap((lines) => [way(undefined, lines), way(stopOf("1 build"), lines)]);
    return ways.map((one) => [one.sentence, ...[one.here, one.on, one.skip].map(named)]);
}"""


@pytest.fixture
def phone(quiet_page):
    quiet_page.set_viewport_size(PHONE)
    quiet_page.emulate_media(reduced_motion="reduce")
    return quiet_page


def is_at(page, stop):
    """Wait until the header marks this step. A new page loads its scripts first."""
    expect(page.locator(".kv-path [aria-current]")).to_have_attribute(
        "title", stop.title, timeout=PATIENCE_MS
    )


def step_in_header(page, step):
    return page.locator(".kv-path a", has_text=step)


def follow(page, name):
    page.locator("article a:visible", has_text=name).first.click()


def learn(page):
    page.locator("kv-guess .kv-choices button").first.click()
    page.locator("kv-guess").evaluate(END_THE_ANIMATION)
    expect(page.get_by_role("link", name="Guess 4 more")).to_be_visible()
    page.locator("#break-it").evaluate("heading => heading.scrollIntoView({ block: 'end' })")
    expect(step_in_header(page, Step.LEARN)).to_have_text("Learn ✓")


def test_site_and_python_find_the_same_way(phone):
    words = [
        *(
            f"{number} {word}"
            for number in (1, 2, 3, 9, 10)
            for word in ("learn", "predict", "break", "build", "hint", "measure")
        ),
        *(
            f"{name} {word}"
            for name in ("stale-cache", "all-gone", "zombie", "too-big")
            for word in ("break", "build")
        ),
        *(f"mydb-{number} {word}" for number in (1, 2, 9) for word in ("build", "hint", "from")),
        *(f"{name} {word}" for name in OPTIONAL_STEPS for word in ("build", "hint")),
        *("9 finale", "9 at finale", "build with pieces"),
        *("1 at repair again", "1 at repair", "2 at build", "9 at learn", "3 at nowhere"),
    ]
    chance = random.Random(65)
    files = [chance.sample(words, chance.randrange(len(words) // chance.choice((1, 8)))) for _ in range(400)]
    files = [list({tuple(line.split()[:2]): line for line in lines}.values()) for lines in files]
    wanted = []
    for lines, start in product(files, (None, Stop(1, Step.BUILD))):
        found = way(done_in("\n".join(lines)), start)
        wanted.append(
            [
                found.sentence,
                *(stop and f"{stop.chapter} {stop.at}" for stop in (found.here, found.on, found.skip)),
            ]
        )
    phone.goto("glossary/")
    assert phone.evaluate(WAYS, files) == wanted


def test_reader_does_the_steps_of_chapter_1_and_goes_on_in_a_terminal(phone, tmp_path):
    page, (first, game, build, repair, second) = phone, path()[:5]
    page.goto("")
    follow(page, "Start chapter 1")
    is_at(page, first)
    learn(page)
    step_in_header(page, Step.BREAK).click()
    is_at(page, game)
    page.locator("kv-game").scroll_into_view_if_needed()
    choose(page, *way_to_win(1))
    page.locator(".kv-game").get_by_role("link", name="Build").click()
    is_at(page, build)
    follow(page, "Write the code")
    says(page, "Ready")
    is_at(page, build)
    write(page, solution := mydb(1).solution_file.read_text())
    button(page, "Check").click()
    expect(page.locator(".kv-next")).to_contain_text(f"{build.title} is done.", timeout=PATIENCE_MS)
    expect(page.locator("kv-exercise .kv-main:visible")).to_have_text([f"Next: {repair.name}"])
    expect(page.locator(".kv-extras a")).to_have_attribute("href", re.compile(r"try/\?mydb=1$"))
    expect(page.locator(".kv-extras")).to_contain_text("Download a copy of my work")
    mine = unpack(downloaded(page).path(), tmp_path / "kv")
    assert (Reader(mine).way().on, mine.piece(mydb(1)).read_text()) == (repair, solution)
    assert "format 5" in (tmp_path / "kv" / "kvlab.txt").read_text()
    follow(page, f"Next: {repair.name}")
    is_at(page, repair)
    expect(page.locator("[data-case] .kv-advice")).to_contain_text("three servers and a race")
    follow(page, "Skip to the end of the chapter")
    follow(page, f"Next: {second.name}")
    is_at(page, second)


@pytest.mark.corpus
@pytest.mark.usefixtures("without_python")
def test_offered_way_leads_through_all_chapters(phone):
    """The work of a step is noted as its page notes it. The test above does it for real."""
    page = phone
    page.goto("chapters/01_hashmap/lesson/")
    for stop, following in pairwise([*path(), None]):
        is_at(page, stop)
        if stop.step is Step.LEARN:
            learn(page)
        elif stop.step is not Step.REPAIR:
            page.evaluate(NOTE, list(stop.marks[0]))
        if stop.again:
            follow(page, f"Skip to {following.name}")
        elif following and following.chapter == stop.chapter and following != FINALE:
            step_in_header(page, following.step).click()
        else:
            page.locator(".kv-way-out .kv-main").first.click()
    expect(page.locator("h1")).to_contain_text("Your own design")


@pytest.mark.corpus
def test_lessons_guess_is_not_asked_again(phone):
    phone.goto("chapters/05_quorum/lesson/")
    phone.locator("kv-guess").get_by_role("button", name="milk").click()
    phone.reload()
    expect(phone.locator("kv-guess")).to_contain_text("Surprised? The answer: missing.")
    phone.emulate_media(reduced_motion="reduce")
    phone.locator("kv-guess").get_by_role("button", name="missing").click()
    expect(phone.locator("kv-guess b")).to_have_text(
        "Your guess was: milk. The answer: missing.", timeout=PATIENCE_MS
    )
    follow(phone, "Guess 4 more")
    is_at(phone, Stop(5, Step.LEARN))
    button(phone, "Ask me").click()
    phone.locator(".kv-questions button", has_text="ok").click(timeout=PATIENCE_MS)
    second, third = (phone.locator(".kv-questions li").nth(at) for at in (1, 2))
    expect(second.locator("[aria-pressed=true]")).to_have_text("milk")
    expect(third.get_by_role("button").first).to_be_enabled()


@pytest.mark.usefixtures("without_python")
def test_levels_link_to_their_lessons_and_cases_name_their_systems(phone):
    phone.goto("game/?level=5")
    expect(phone.locator(".kv-cases a")).to_have_count(len(our_cases()))
    expect(phone.locator(".kv-cases a").nth(4)).to_contain_text("CockroachDB")
    step_in_header(phone, Step.BREAK).click()
    expect(phone).to_have_url(re.compile("05_quorum/lesson/#break-it$"))
    phone.goto("chapters/cases/zombie/story/")
    step_in_header(phone, Step.REPAIR).click()
    expect(phone).to_have_url(re.compile("09_merkle/lesson/#real-systems$"))


@pytest.mark.usefixtures("without_python")
def test_old_code_and_a_later_level_leave_the_place_alone(phone):
    open_page(phone, "exercises/?chapter=5")
    for line in ([5, "build"], [4, "at", "build"], [5, "build"], [10, "break"]):
        phone.evaluate(NOTE, line)
    write(phone, "again = 1")
    phone.goto("chapters/")
    expect(phone.locator("[data-go-on]")).to_have_text("Next: Build (Chapter 4, step 3 of 4)")


@pytest.mark.parametrize("page", ["", "chapters/"])
def test_map_marks_what_is_done_and_names_the_next_step(phone, page):
    phone.goto(page)
    phone.evaluate(NOTE, [5, "break"])
    phone.reload()
    expect(phone.locator(".kv-steps-of a:has(.kv-finished)")).to_have_text(["Break ✓"])
    expect(phone.locator(".kv-map [aria-current]")).to_contain_text(["Quorums", "Build"])
    follow(phone, "Next: Build (Chapter 5, step 3 of 4)")
    is_at(phone, Stop(5, Step.BUILD))


@pytest.mark.corpus
@pytest.mark.usefixtures("without_python")
@pytest.mark.parametrize("come_back", ["reload", "back"])
def test_reader_who_comes_back_to_a_lesson_is_in_the_same_step(phone, come_back):
    phone.goto("chapters/05_quorum/lesson/#build-it")
    expect(phone.locator(".kv-game")).to_be_attached()
    is_at(phone, Stop(5, Step.BUILD))
    phone.keyboard.press("Shift")  # the reader takes over
    phone.locator("#try-it").evaluate("heading => heading.scrollIntoView()")
    if come_back == "back":
        phone.goto("glossary/")
        phone.go_back()
    else:
        phone.reload()
    expect(phone.locator(".kv-game")).to_be_attached()
    expect(
        phone.locator("[data-figure]:not(:has(.kv-figure)), [data-guess]:not(:has(kv-guess))")
    ).to_have_count(0)
    expect(phone.locator("#try-it")).to_be_in_viewport()


@pytest.mark.usefixtures("without_python")
def test_way_to_break_shows_the_moves_on_a_phone(phone):
    phone.goto("chapters/05_quorum/lesson/")
    expect(phone.locator(".kv-game")).to_be_attached()
    step_in_header(phone, Step.BREAK).click()
    expect(phone.locator(".kv-offer").first).to_be_in_viewport(ratio=0.99)
    expect(phone.locator(".kv-goal")).to_be_in_viewport()


@pytest.mark.usefixtures("without_python")
def test_look_at_a_piece_leaves_a_new_reader_with_their_own_database(phone):
    open_page(phone, "exercises/?chapter=mydb-3")
    follow(phone, "Write our database's piece")
    expect(phone.locator(".kv-heading .kv-step")).to_have_text("Chapter 3: Go further", timeout=30_000)


@pytest.mark.usefixtures("without_python")
def test_reader_who_gives_up_a_case_and_skips_it_isnt_sent_back_by_the_map(phone):
    open_page(phone, "exercises/?chapter=stale-cache")
    button(phone, "Give up").click()
    button(phone, "Show it").click()
    follow(phone, "Skip to the end of the chapter")
    phone.wait_for_url("**/#still-broken")
    phone.goto("chapters/")
    expect(phone.locator("[data-go-on]")).to_have_text("Next: Learn (Chapter 2, step 1 of 4)")
