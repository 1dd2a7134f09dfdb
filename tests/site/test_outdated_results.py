"""The editor shows no pass next to code that wasn't checked."""

import pytest
from playwright.sync_api import expect

from kvlab.course.chapters import chapter
from tests.site.exercise_page import button, open_page, says, write

pytestmark = pytest.mark.usefixtures("without_python")

ANSWER_LATER = """(exercise) => {
    const checks = [{ rule: "a rule", outcome: "passed" }];
    const verdict = { passed: true, said: "all pass", line: 0, lines: [], hints: [], checks };
    exercise.stopChecks = () => console.error("the check was stopped");
    const later = new Promise((resolve) => (window.pass = () => resolve(verdict)));
    exercise.checker.ask = () => later;
    exercise.checker.attempt = async (asked) => (asked === "reusable" ? {} : later);
}"""


def begin_check(page, key):
    open_page(page, f"exercises/?chapter={key}")
    page.locator("kv-exercise").evaluate(ANSWER_LATER)
    button(page, "Check").dblclick()  # its second click must not press Stop
    expect(button(page, "Stop")).to_be_visible()


def test_change_during_a_check_takes_the_pass_away_and_leaves_a_way_on(page):
    begin_check(page, 3)
    write(page, "broken(")
    page.evaluate("pass()")
    says(page, "changed the code since it passed")
    expect(page.locator(".kv-check-ok")).to_have_count(0)
    page.get_by_role("link", name="Skip it").click()
    page.wait_for_url(f"**/{chapter(3).place}/lesson/#real-systems")


def test_project_that_changed_since_it_passed_isnt_offered_as_homework(page):
    begin_check(page, "too-big")
    page.evaluate("pass()")
    expect(button(page, "Download the zip")).to_be_visible()
    write(page, "broken(")
    expect(button(page, "Download the zip")).to_be_hidden()
    open_page(page, page.url)
    expect(page.locator(".kv-next")).to_contain_text("Check it again before you hand it in")


def test_workbench_drops_its_result_when_another_window_changes_the_code(page):
    other = page.context.new_page()
    for one in page, other:
        open_page(one, "workbench/?from=majority")
    write(other, "broken(")
    says(page, "Another window has changed this code")


def test_workbench_shows_no_pass_for_code_that_changed_during_the_run(page):
    open_page(page, "workbench/?from=majority")
    page.locator("kv-workbench").evaluate("""({ runner, editor }) => {
        runner.free = () => {};
        runner.engine.ask = async () => ({ runs: 1 });
        const fuzz = runner.fuzz.bind(runner);
        runner.fuzz = (turn) => { editor.insert("broken("); return fuzz(turn) };
        return runner.begin("fuzz");
    }""")
    assert "changed the code since it passed" in page.inner_text(".kv-verdict")
