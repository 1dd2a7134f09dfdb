"""The reader's own database in a browser. test_navigation.py does its whole first chapter."""

import re

import pytest
from playwright.sync_api import expect

from kvlab.course import workspace_zip
from kvlab.course.mydb.solutions import solution_text
from kvlab.course.mydb.step import mydb
from kvlab.course.runner.design_checker import DesignChecker
from kvlab.course.runner.job import CheckOptions
from kvlab.course.verdict import Checkpoint
from kvlab.web.milestone_view import milestone_view
from tests.site.exercise_page import (
    PATIENCE_MS,
    button,
    downloaded,
    headline,
    open_page,
    says,
    traced,
    write,
    written,
)
from tests.web.forgetful import FORGETFUL, FORGETS_THE_ORDER


def open_step(page, number):
    open_page(page, f"exercises/?chapter=mydb-{number}")


def leads_to(page, key):
    link = page.get_by_role("link", name="Write the code")
    expect(link).to_have_attribute("href", re.compile(rf"\?chapter={key}$"))


@pytest.mark.usefixtures("without_python")
def test_chapter_follows_the_file_before_it_until_the_reader_changes_it(context):
    before, page = context.new_page(), context.new_page()
    origin = page.locator(".kv-origin")
    open_step(page, 3)
    assert written(page) == mydb(3).starter_text
    expect(origin).to_contain_text("kvlab's file of chapter 2, because yours isn't in this browser")
    open_step(before, 2)
    write(before, "two = 1")
    expect(origin).to_contain_text("your file of chapter 2, which hasn't passed yet")
    expect(page.locator(".kv-editor")).to_contain_text("two = 1")
    files = workspace_zip.read(downloaded(page).path())
    assert [name for name in files if name.endswith(".py")] == ["mydb/mydb-2/mydb_2.py"]

    write(page, "three = 1")
    write(before, "two = 2")
    expect(origin).to_contain_text("which has changed since")
    assert written(page) == "three = 1"
    button(page, "Begin with kvlab's file of chapter 2").click()
    button(page, "Start over").click()
    expect(origin).to_contain_text("a copy of kvlab's file")
    page.reload()
    assert written(page) == mydb(3).starter_text
    button(page, "Begin with my file of chapter 2").click()
    assert written(page) == "two = 2"
    button(page, "Bring my code back").click()
    assert (written(page), written(before)) == ("three = 1", "two = 2")
    expect(origin).to_contain_text("This is your file of chapter 3.")


def test_reader_watches_the_bad_day_and_gets_tips_for_the_milestone_that_fails(page):
    open_step(page, 1)
    write(page, FORGETFUL)
    page.reload()
    button(page, "Watch the bad day").click(timeout=PATIENCE_MS)
    expect(headline(page)).to_be_focused()
    expect(button(page, "n1 now has: carts: gone")).to_be_visible()
    button(page, "Tip").click()
    expect(page.locator(".kv-hints h2")).to_have_count(1, timeout=PATIENCE_MS)
    assert f"mydb-1 hint {mydb(1).bad_day}=1" in page.evaluate("localStorage['kvlab-progress /']")
    write(page, FORGETFUL.replace("self.carts = {}", "print('<b>up')").replace("carts", "store"))
    button(page, "Check").click()
    says(page, "Milestone 4 of 9 is next")
    expect(page.locator(".kv-room")).to_contain_text("They save d.")
    expect(page.locator(".kv-check-no, .kv-debugger")).to_have_count(0)
    button(page, "Why does my file do that?").click()
    traced(page)
    expect(page.get_by_role("group", name="Your code printed")).to_contain_text(": <b>up")
    expect(page.locator(".kv-hints")).to_be_empty()

    write(page, written(page).replace("get(key)", "get(key, '')"))
    button(page, "Check").click()
    says(page, "Milestone 2 of 9 fails. It has passed before")
    expect(page.locator(".kv-changed-line")).to_have_text(["11"])
    page.reload()
    expect(page.locator(".kv-current")).to_contain_text("Milestone 4 of 9")
    expect(page.locator(".kv-check-ok")).to_have_count(0)  # this text hasn't passed them
    expect(page.locator(".kv-check-earlier")).to_have_count(3)


@pytest.mark.usefixtures("without_python")
def test_tips_are_those_of_the_earlier_chapters_milestone_that_fails(page, tmp_path):
    slip = solution_text(5).replace("start = bisect(", "assert len(self.nodes) == 5; start = bisect(")
    (piece := tmp_path / "mydb_5.py").write_text(slip)
    options = CheckOptions(run_all=False, restricted=False, checkpoint=Checkpoint(), shrink=False)
    view = milestone_view(DesignChecker(mydb(5), piece, options).verdict(), slip)
    open_step(page, 5)
    page.locator("kv-exercise").evaluate("(exercise, view) => exercise.fitTips(view)", view)
    button(page, "Tip").click()
    failing = mydb(3).milestone(view["milestone"]["earlier"]["nameThere"])
    expect(page.locator(".kv-hints > div")).to_contain_text([failing.tips[0].replace("`", "")[:60]])
    assert f"chapter_3_{failing.name}=1" in page.evaluate("localStorage['kvlab-progress /']")


@pytest.mark.corpus
def test_reader_keeps_their_place_when_an_earlier_milestone_breaks(page):
    rules = [one.rule for one in mydb(1).milestones]
    open_step(page, 1)
    write(page, solution_text(1, 2))
    button(page, "Check").click(timeout=PATIENCE_MS)
    says(page, "Milestone 4 of 9 is next")
    expect(page.locator(".kv-skipped li")).to_have_text([rule.replace("`", "") for rule in rules[1:3]])

    write(page, solution_text(1, 1).replace("store[key]\n", "store[key]  # <b>\n"))
    button(page, "Check").click()
    says(page, "Milestone 2 of 9 fails. It has passed before. You are still at milestone 4")
    traced(page)
    expect(page.get_by_text("Your two tasks: milestones 2 and 4")).to_be_in_viewport()
    expect(page.locator(".kv-current h2")).to_contain_text(
        ["2 of 9 fails again", "4 of 9: you are still here"]
    )
    assert [one.get_attribute("class")[9:] for one in page.locator(".kv-squares li").all()[:4]] == [
        "ok",
        "no",
        "earlier",
        "open",
    ]
    button(page, "Tip").click()
    expect(page.locator(".kv-changes ins")).to_contain_text("return self.store[key]  # <b>")
    expect(page.locator(".kv-changes ins")).to_be_in_viewport()
    expect(page.locator(".kv-hints")).to_be_empty()
    button(page, "Tip").click()
    expect(page.get_by_text("The tips are for milestone 4.")).to_be_visible()
    assert f"{mydb(1).milestones[3].name}=1" in page.evaluate("localStorage['kvlab-progress /']")

    page.locator(".kv-squares li").first.click()
    expect(page.locator(".kv-reached-list details[open] .kv-example")).to_be_in_viewport()
    expect(page.locator(".kv-reached-list details:visible")).to_have_count(4)
    downloaded(page)
    expect(page.locator(".kv-moved")).to_contain_text("less than half of the points")


@pytest.mark.corpus
def test_slow_milestone_has_its_task_and_tips_during_the_check_and_after_stop(page):
    open_step(page, 1)
    write(
        page,
        solution_text(1, 1).replace(
            "return self.store[key]", "return self.store[key] if key in self.store else 10**10**10"
        ),
    )
    button(page, "Check").click(timeout=PATIENCE_MS)
    expect(page.locator(".kv-now-checking")).to_contain_text("Milestone 2 of 9", timeout=PATIENCE_MS)
    button(page, "Tip").click()
    button(page, "Stop").click()
    says(page, "You stopped it.")
    expect(page.locator(".kv-hints")).to_contain_text("A missing cart is no error")
    expect(page.locator(".kv-current")).to_contain_text("Milestone 2 of 9")


@pytest.mark.usefixtures("without_python")
def test_reader_with_pieces_is_asked_once_and_a_teachers_link_chooses(quiet_page):
    page, question = quiet_page, quiet_page.locator(".kv-tracks")
    open_page(page, "exercises/?chapter=1")
    write(page, "begun = 1")
    page.goto("chapters/03_ring/lesson/")
    question.get_by_role("button", name="Your own database").click()
    page.reload()
    leads_to(page, "mydb-3")
    expect(question).to_be_hidden()
    page.goto("chapters/03_ring/lesson/?build=pieces")
    leads_to(page, 3)
    page.locator("article").get_by_role("link", name="Inside our database").first.click()
    expect(page.locator(".kv-path [aria-current]")).to_contain_text("Build")


@pytest.mark.usefixtures("without_python")
def test_new_reader_who_goes_further_with_a_piece_is_not_asked(quiet_page):
    page = quiet_page
    page.goto("chapters/03_ring/further/")
    page.get_by_role("link", name="Write this piece").click()
    expect(page.locator(".kv-heading")).to_contain_text("Chapter 3: Go further")
    write(page, "begun = 1")
    page.go_back()
    page.get_by_role("link", name="Back to the lesson").click()
    leads_to(page, "mydb-3")


@pytest.mark.corpus
def test_all_milestones_of_the_longest_chapter_fit_on_a_phone(page):
    page.set_viewport_size({"width": 390, "height": 800})
    open_step(page, 6)
    write(page, solution_text(6))
    button(page, "Check").click()
    expect(page.locator(".kv-verdict")).to_contain_text("milestones pass", timeout=PATIENCE_MS)
    assert page.evaluate("document.documentElement.scrollWidth") <= 390


@pytest.mark.corpus
def test_pass_offers_questions_whose_runs_leave_the_editor_alone(page):
    open_step(page, 1)
    write(page, solution_text(1))
    button(page, "Check").click()
    button(page, "Three questions about my file").click(timeout=PATIENCE_MS)
    questions = page.locator(".kv-file-questions")
    for number in (1, 2, 3):
        expect(questions).to_contain_text(f"Question {number} of 3", timeout=PATIENCE_MS)
        expect(questions).to_contain_text("Suppose it were:")
        button(page, "an error").click()
        expect(page.locator(".kv-guessed")).to_contain_text("You said: an error. But it's")
        expect(questions.locator(".kv-reason li").first).to_contain_text(re.compile(r"line \d+"))
        if number < 3:
            button(page, "Next question").click()
    expect(questions).to_contain_text("0 of 3 right.")
    button(page, "Watch the run").click()
    expect(questions.locator(".kv-run-picture")).not_to_be_empty(timeout=PATIENCE_MS)
    assert written(page) == solution_text(1)
    button(page, "Check").click()
    expect(questions).to_be_hidden()


@pytest.mark.corpus
def test_skipped_pitfall_offers_one_question_above_the_next_task(page):
    open_step(page, 1)
    write(page, FORGETS_THE_ORDER)
    button(page, "Check").click(timeout=PATIENCE_MS)
    expect(page.locator(".kv-skipped")).to_contain_text(
        "Milestone 6 is easy to get wrong.", timeout=PATIENCE_MS
    )
    button(page, "A question about it").click()
    button(page, "an error").click(timeout=PATIENCE_MS)
    expect(page.locator(".kv-guessed")).to_contain_text("You said: an error. But it's")
    expect(page.locator(".kv-guess-row button")).to_have_text(["Watch the run"])
    expect(page.locator(".kv-room")).to_contain_text("Milestone 9 of 9")
