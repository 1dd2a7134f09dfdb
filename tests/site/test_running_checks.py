"""What a reader sees and can do while a design's checks run, with two workers."""

import re

import pytest
from playwright.sync_api import expect

from kvlab.course.mydb.solutions import solution_text
from kvlab.course.mydb.step import mydb
from tests.site.exercise_page import (
    CAN_INTERRUPT,
    PATIENCE_MS,
    button,
    headline,
    marked_lines,
    says,
    server,
    traced,
    write,
)
from tests.site.visit import visit

RIGHT = solution_text(3)
TOTAL = len([milestone for milestone in mydb(3).milestones if milestone.check])
FAILS = re.compile(rf"^Milestone \d of {TOTAL} fails")
GET = "async def get(self, key):"
CRASHES = RIGHT.replace(GET, f"{GET}\n        1 / 0")
HANGS = f"{RIGHT}10**10**10\n"

SPY = """window.asked = [];
window.held = [];
window.Worker = class extends Worker {
    postMessage(message) {
        asked.push({ method: message.asked, worker: this });
        if (window.holds?.(message)) held.push(() => super.postMessage(message));
        else super.postMessage(message);
    }
}"""
"""Notes each request to a worker, and keeps back those that the test `holds`."""
RELEASE = "() => { window.holds = null; for (const send of held.splice(0)) send() }"
ARE_IDLE = """() => {
    const { checker, secondChecker } = document.querySelector("kv-exercise");
    return checker.engine.isIdle() && secondChecker.engine.isIdle();
}"""
TOP_OF_LINE = """(line) => {
    const { renderer } = document.querySelector("kv-exercise").editor;
    renderer.updateFull(true);
    return renderer.textToScreenCoordinates(line - 1, 0).pageY;
}"""
"""Draws first: Ace may scroll past the top of the file, and corrects that only when it draws."""


@pytest.fixture(scope="module")
def opened(browser, address):
    """One page for all tests: Python takes seconds to start."""
    with visit(browser, address, cores=2) as context:
        context.add_init_script(SPY)
        page = context.new_page()
        page.goto("exercises/?chapter=mydb-3")
        says(page, "Ready")
        write(page, CRASHES)
        # With a checkpoint, a new milestone would show its task and not its failure.
        page.locator("kv-exercise").evaluate("(exercise) => exercise.keep({ checkpoint: undefined })")
        yield page


@pytest.fixture
def page(opened):
    opened.evaluate(RELEASE)
    opened.wait_for_function(ARE_IDLE, timeout=PATIENCE_MS)
    return opened


def check(page, text, holds="false"):
    write(page, text)
    page.evaluate(f"() => {{ asked.length = 0; window.holds = ({{ asked, request }}) => {holds} }}")
    button(page, "Check").click()


def workers_with_parts(page):
    return page.evaluate("new Set(asked.filter((a) => a.method === 'run_part').map((a) => a.worker)).size")


@pytest.mark.corpus
def test_page_says_how_far_it_is_and_run_works_meanwhile(page):
    last = page.evaluate("document.querySelector('kv-exercise').about.parts.findLast((a) => a.runs > 1).name")
    check(page, RIGHT, holds=f"asked === 'run_part' && request.includes('{last}')")
    says(page, re.compile(r"This chapter's own \d+ milestones pass"))
    expect(page.locator(".kv-check-progress")).to_contain_text(
        re.compile(r"\(\d+ of \d+ random runs done\)\d+ s")
    )
    expect(page.locator(".kv-check-ok")).to_have_count(TOTAL - 1, timeout=PATIENCE_MS)
    expect(page.locator(".kv-next")).to_be_hidden()
    button(page, "Run").click()
    page.evaluate(RELEASE)
    expect(page.locator(".kv-check-ok")).to_have_count(TOTAL, timeout=PATIENCE_MS)
    expect(server(page, "n1")).to_be_visible(timeout=PATIENCE_MS)
    assert workers_with_parts(page) == 2


@pytest.mark.corpus
def test_verdict_stays_in_place_when_its_lines_come_and_a_comment_starts_no_search(page):
    check(page, CRASHES, holds="asked === 'explain'")
    says(page, FAILS)
    expect(page.locator(".kv-room")).to_contain_text("Looking for the lines")
    before = headline(page).inner_text(), headline(page).bounding_box()
    page.evaluate(RELEASE)
    traced(page)
    assert (headline(page).inner_text(), headline(page).bounding_box()) == before
    button(page, "Previous step").click()  # it asks the worker that has the record
    page.wait_for_function(ARE_IDLE)
    expect(page.locator(".kv-debugger .kv-run-trouble")).to_be_empty()

    forgets = RIGHT.replace(GET, f"{GET}\n        return None")
    lines = []
    for text in forgets, f"# Ask Ben\n{forgets}":
        check(page, text)
        traced(page)
        lines.append(marked_lines(page))
    assert (workers_with_parts(page), lines[1]) == (0, [line + 1 for line in lines[0]])


def test_newer_text_ends_the_older_check_and_keeps_its_workers(page):
    workers = page.workers
    check(page, "def (", holds="asked === 'run_part'")
    page.wait_for_function("held.length", timeout=PATIENCE_MS)
    write(page, CRASHES)
    expect(page.get_by_text("before your last change")).to_be_visible()
    button(page, "Check").evaluate(f"(check) => {{ check.click(); ({RELEASE})() }}")
    says(page, FAILS)
    page.wait_for_function(ARE_IDLE, timeout=PATIENCE_MS)
    expect(headline(page)).to_contain_text("ZeroDivisionError")
    assert page.workers == workers


def test_failure_of_an_older_text_says_so(page):
    check(page, CRASHES, holds="asked === 'verdict'")
    write(page, RIGHT)
    page.evaluate(RELEASE)
    says(page, "Before your last change: milestone")


def test_request_of_the_reader_interrupts_a_long_part(page):
    assert page.evaluate(CAN_INTERRUPT, solution_text(9))


@pytest.mark.corpus
def test_check_works_after_a_hang_and_without_its_second_worker(browser, address):
    fails = "data:text/javascript,postMessage({ state: 'failed', error: 'no memory' })"
    with visit(browser, address, cores=2) as context:
        context.add_init_script(f"""let count = 0;
        window.Worker = class extends Worker {{
            constructor(script, options) {{
                super(String(script).includes("exercise") && ++count === 2 ? "{fails}" : script, options);
            }}
        }}""")
        context.add_init_script(SPY)
        page = context.new_page()
        page.goto("exercises/?chapter=mydb-3")
        check(page, HANGS)
        says(page, f"0 of {TOTAL} milestones pass so far")
        button(page, "Stop").click()
        check(page, CRASHES)
        says(page, re.compile(r"^Milestone \d of"))


def test_lines_do_not_move_the_code_that_the_reader_is_at(page):
    far_below = CRASHES.replace(GET, GET + "\n" * 40)
    check(page, f"{far_below}again = 1\n", holds="asked === 'explain'")
    expect(page.locator(".kv-tracing")).to_be_visible(timeout=PATIENCE_MS)
    page.locator("kv-exercise").evaluate("({ editor }) => editor.gotoLine(4, 0, false)")
    before = page.evaluate(TOP_OF_LINE, 4)
    page.evaluate(RELEASE)
    expect(page.locator(".kv-jumps")).to_be_visible(timeout=PATIENCE_MS)
    assert page.evaluate(TOP_OF_LINE, 4) == pytest.approx(before, abs=1)
    expect(page.locator(".kv-tracing")).to_have_count(0)


def test_edit_removes_the_marks_of_a_stopped_check(page):
    check(page, RIGHT, holds="asked === 'verdict'")
    says(page, "This chapter's own")
    button(page, "Stop").click()
    expect(page.locator(".kv-measured")).not_to_be_empty()
    write(page, CRASHES)
    expect(page.locator(".kv-check-ok, .kv-measured > *")).to_have_count(0)


@pytest.mark.corpus
def test_check_on_a_phone_outlives_stopped_servers_and_its_pass_stays_in_view(browser, address):
    with visit(browser, address) as context:
        context.add_init_script(SPY)
        page = context.new_page()
        page.set_viewport_size({"width": 390, "height": 844})
        page.goto("exercises/?chapter=mydb-1")
        says(page, "Ready")
        check(page, solution_text(1), holds="asked === 'run_part'")
        page.wait_for_function("held.length", timeout=PATIENCE_MS)
        page.evaluate("window.holds = null")
        button(page, "Run").click()
        button(page, "Stop the servers").click()
        says(page, "The checks go on")
        page.locator("kv-exercise").evaluate("(exercise) => exercise.showCodeAndVerdict()")
        expect(page.locator(".kv-next")).to_be_in_viewport(timeout=PATIENCE_MS)
        button(page, "Watch it survive the bad day").click()
        expect(headline(page)).to_contain_text("survives", timeout=PATIENCE_MS)
        write(page, "def (")
        expect(page.locator(".kv-room")).not_to_contain_text("survive")


def test_pass_of_an_older_text_counts_for_nothing_even_after_a_reload(page):
    page.evaluate("localStorage.removeItem('kvlab-progress /')")
    page.locator("kv-exercise").evaluate("(exercise) => exercise.keep({ checkpoint: undefined })")
    check(page, RIGHT, holds="asked === 'verdict'")
    page.wait_for_function("held.length", timeout=PATIENCE_MS)
    assert page.locator("kv-exercise").evaluate("(exercise) => exercise.currentSquare") == TOTAL - 1
    write(page, CRASHES)
    page.evaluate(RELEASE)
    says(page, "changed the code since it passed")
    assert "mydb-3 build" not in (page.evaluate("localStorage['kvlab-progress /']") or "")
    check(page, RIGHT)
    expect(page.locator(".kv-next")).to_be_visible(timeout=PATIENCE_MS)
    assert "mydb-3 build" in page.evaluate("localStorage['kvlab-progress /']")
    write(page, CRASHES)
    page.reload()
    says(page, "Ready. You've changed the code since it passed")
    expect(page.locator(".kv-next")).to_be_hidden()
