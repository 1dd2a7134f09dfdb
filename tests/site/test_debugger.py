"""A failure in the editor: its marks and values, its slider, and the button Run."""

import re

import pytest
from playwright.sync_api import expect

from kvlab.course.mydb.step import mydb
from tests.site.exercise_page import (
    PATIENCE_MS,
    button,
    headline,
    marked_lines,
    says,
    server,
    traced,
    write,
    written,
)
from tests.site.pages import CHECK
from tests.site.text_size import too_small
from tests.site.visit import visit

LONG = "x" * 3000 + "<u>end</u>"
RIGHT = mydb(5).solution_file.read_text(encoding="utf-8")
NEWEST = "newest = max(answers.values())"
WRONG = RIGHT.replace(NEWEST, f"print({LONG!r})\n        newest = min(answers.values())")
WORDS_MAX = 60


def line_of(code):
    return next(at for at, line in enumerate(WRONG.splitlines(), start=1) if code in line)


@pytest.fixture(scope="module")
def opened(browser, address):
    """One page for all tests: Python takes seconds to start."""
    with visit(browser, address) as context:
        page = context.new_page()
        page.goto("exercises/?chapter=mydb-5")
        says(page, "Ready")
        yield page


def fail(page, width=1280, text=WRONG):
    page.set_viewport_size({"width": width, "height": 800})
    write(page, text)
    button(page, "Check").click()
    says(page, re.compile(r"Milestone \d+ of"))
    traced(page)
    if (why := button(page, "Why does my file do that?")).count():  # the text has reached a new milestone
        why.click()
    expect(headline(page)).to_be_visible()
    return page


@pytest.fixture
def page(opened):
    return fail(opened)


def values(page):
    return page.locator(".kv-editor .kv-inline-values")


def said(page):
    return page.locator(".kv-run-said")


def go_to(page, words, kind="request"):
    """Click the last event of this kind with these words."""
    page.locator(f".kv-is-{kind} > .kv-sequence-event", has_text=words).last.press("Enter")
    expect(said(page)).to_contain_text(words)


@pytest.mark.corpus
def test_first_screen_of_a_late_chapter_has_the_situation_its_faults_and_eight_values(context):
    page = context.new_page()
    page.goto("exercises/?chapter=mydb-8")
    says(page, "Ready")
    right = mydb(8).solution_file.read_text(encoding="utf-8")
    fail(page, text=right.replace("await self.call(peer, self.keep,", "self.send(peer, self.keep,"))
    assert 0 < page.locator(".kv-editor .kv-inline-value").count() <= 8
    for part in page.locator(".kv-run-situation:not(:empty)"), *values(page).all():
        expect(part).to_be_in_viewport()
    for top in 0, 10_000:
        page.locator(".kv-sequence-rows").evaluate("(rows, top) => rows.scrollTo(0, top)", top)
        expect(page.locator(".kv-sequence-row.kv-is-fault", has_text="killed").last).to_be_in_viewport(
            ratio=0.9
        )


@pytest.mark.corpus
def test_first_screen_has_few_words_the_picture_and_the_marked_line_with_its_values(page):
    above = " ".join(
        page.locator(".kv-verdict, .kv-run-situation, .kv-run-headline, .kv-run-notes").all_inner_texts()
    )
    assert len(above.split()) <= WORDS_MAX
    assert {*map(str, marked_lines(page))} == {*page.locator(".kv-jumps [data-line]").all_inner_texts()}
    for part in (
        page.locator(".kv-current-line"),
        page.locator(".kv-sequence-row[aria-current]"),
        page.get_by_role("slider"),
    ):
        expect(part).to_be_in_viewport()
    expect(page.get_by_role("group", name="Your code printed")).to_contain_text(LONG)
    expect(page.locator("kv-exercise u")).to_have_count(0)


def test_value_keeps_both_of_its_spaces(opened):
    page = fail(opened, text=RIGHT.replace("return value", "return value and f'{value}  x'"))
    for kind in ".kv-run-headline", ".kv-sequence-label", ".kv-editor .kv-inline-value":
        assert "  x'" in "".join(page.locator(kind).all_inner_texts()), kind


def test_slider_diagram_and_method_lead_to_their_lines_by_keyboard(page):
    slider, variables = page.get_by_role("slider"), page.locator(".kv-variables")
    slider.press("Home")
    expect(said(page)).to_contain_text(f"at line {line_of('def put')}. Ann writes")
    assert "value = " in slider.get_attribute("aria-valuetext")
    expect(page.locator(".kv-sequence-copy").first).to_have_text("no copy")
    for key in "Shift+Tab", "Shift+Tab", "ArrowDown", "Enter":  # from the request to its message
        page.keyboard.press(key)
    expect(said(page)).to_contain_text(f"at line {line_of('return await self.each')}.")
    expect(page.locator(".kv-current-line")).to_be_in_viewport()
    page.keyboard.press("ArrowDown")
    page.keyboard.press("Enter")
    expect(variables).to_contain_text(f"Changed while line {line_of('self.store[key] =')} ran")

    name = page.locator(".ace_line", has_text="def keep").get_by_text("keep", exact=True)
    name.click(force=True)
    call = page.get_by_role("group", name="Calls").get_by_role("button").last
    call.press("Enter")
    expect(said(page)).to_contain_text(f"at line {line_of('self.disk[key] =')}.")
    expect(call).to_be_focused()
    values(page).filter(has_text="key = 'cart").first.click()
    expect(variables.get_by_role("checkbox")).to_be_checked()
    button(page, "Record more of this run").click()
    expect(said(page)).not_to_contain_text("Recording", timeout=PATIENCE_MS)
    expect(page.locator(".kv-debugger .kv-run-trouble")).to_be_empty()
    expect(button(page, "Record more of this run")).to_be_hidden()


def test_helper_can_be_entered(page):
    go_to(page, "writes 'milk'")
    button(page, "Next step").click()
    button(page, "Next step").click()
    expect(said(page)).to_contain_text(f"at line {line_of('servers = self.replicas')}.")
    button(page, "Go into replicas").click()
    expect(said(page)).to_contain_text(f"at line {line_of('return self.walk')}.")
    expect(button(page, "Next step")).to_be_focused()


def test_values_stay_out_of_the_clipboard_and_leave_the_editor_with_an_edit(page):
    page.get_by_role("textbox", name="Your code").focus()
    for key in "ControlOrMeta+a", "ControlOrMeta+c", "ArrowRight", "Backspace":
        page.keyboard.press(key)
    assert page.evaluate("navigator.clipboard.readText()") == WRONG
    assert written(page) == WRONG[:-1]
    expect(values(page)).to_have_count(0)
    assert marked_lines(page) == []
    expect(page.locator(".kv-excerpt")).to_contain_text("You've changed the code since this run")
    button(page, "Previous step").click()
    expect(values(page)).to_have_count(0)
    page.get_by_role("textbox", name="Your code").press("ControlOrMeta+z")
    expect(values(page).first).to_be_attached()
    expect(page.locator(".kv-excerpt")).not_to_contain_text("You've changed")


def test_values_stand_behind_a_line_with_tabs(opened):
    page = fail(opened, text=WRONG.replace("    ", "\t"))
    go_to(page, "gets", "reply")
    expect(page.locator(".ace_line", has_text="return value")).to_be_in_viewport()
    code = page.locator(".ace_line", has_text="return value").locator("span").last.bounding_box()
    value = max((one.bounding_box() for one in values(page).all()), key=lambda box: box["y"])
    assert (value["x"] > code["x"] + code["width"], abs(value["y"] - code["y"]) < 5) == (True, True)


def test_line_keeps_its_room_while_the_slider_goes_back_through_its_method(page):
    def rows_of(code):
        row = line_of(code) - 1
        return page.locator("kv-exercise").evaluate(f"({{ editor }}) => editor.session.getRowLength({row})")

    long = "answers = await"
    go_to(page, "gets", "reply")
    with_values = rows_of(long)
    go_to(page, "reads")
    assert rows_of(long) == with_values > 1
    go_to(page, "writes 'milk'")
    expect(said(page)).to_contain_text(f"at line {line_of('def put')}.")
    assert rows_of(long) == 1


def test_values_of_a_call_leave_when_the_slider_moves_to_another(page):
    go_to(page, "writes 'milk'")
    expect(said(page)).to_contain_text(f"at line {line_of('def put')}.")
    expect(values(page).and_(page.locator(":not(.kv-is-later)"))).to_have_count(1)  # put's arguments


def test_crash_is_marked_on_a_phone_and_its_note_leads_to_a_line(opened):
    page = fail(opened, width=390, text=WRONG.replace("answers = await", "answers ="))
    expect(page.locator(".kv-excerpt .kv-is-error")).to_contain_text("newest = min")
    line = line_of("answers = await")
    page.locator(".kv-run-note").get_by_role("button", name=f"line {line}").click()
    expect(page.get_by_role("textbox", name="Your code")).to_be_focused()
    assert page.locator("kv-exercise").evaluate("({ editor }) => editor.getCursorPosition().row") == line - 1


def test_phone_has_the_lines_below_the_picture_and_shuts_no_reader_out(opened, axe):
    page = fail(opened, width=390)
    for part in headline(page), page.locator(".kv-sequence"), page.locator(".kv-excerpt .kv-is-marked").first:
        expect(part).to_be_in_viewport()
    assert page.evaluate("document.documentElement.scrollWidth") <= 390
    assert not too_small(page, ".kv-debugger")
    page.add_script_tag(path=axe)
    page.add_style_tag(content="* { transition: none !important }")
    for scheme, width in ("slate", 390), ("default", 1280):
        page.set_viewport_size({"width": width, "height": 800})
        page.evaluate("scheme => document.body.dataset.mdColorScheme = scheme", scheme)
        assert [(one["id"], one["nodes"][0]["html"]) for one in page.evaluate(CHECK)["violations"]] == []


@pytest.mark.corpus
def test_run_takes_own_keys_kills_and_cuts_and_leads_back_to_the_failure(page):
    failure = headline(page).inner_text()

    def press(name, result):
        button(page, name).click()
        expect(headline(page)).to_contain_text(result, timeout=PATIENCE_MS)

    press("Run", "Ann wrote 'milk'")
    server(page, "n2").click()
    button(page, "More actions").click()
    page.get_by_label("Server", exact=True).select_option("n4")
    press("Cut it off", "n4 is cut off")
    page.get_by_label("Value", exact=True).fill("<u> `a` </u>")
    press("Write", "Ann wrote '<u> `a` </u>' to cart:42 at n1, and heard unknown")
    expect(page.locator(".kv-fate", has_text="lost")).to_have_count(2)
    expect(page.locator("kv-exercise u")).to_have_count(0)
    press("Undo", "n4 is cut off")
    page.get_by_label("Ann's server").select_option("n2")
    button(page, "Read").first.click()
    expect(page.locator(".kv-live")).to_contain_text("n2 is dead. Restart it")
    press("Back to the failure", failure)
    button(page, "Previous step").click()
    expect(page.locator(".kv-debugger .kv-run-trouble")).to_be_empty()
    write(page, RIGHT.replace("N, R, W = 3, 2, 2", "N, R, W = 3, 1, 1"))
    press("Run", "n4 is cut off")  # the same steps, on the new code
    press("Start again", "Your servers are running")
