"""The editor does what a programmer's fingers expect."""

from __future__ import annotations

from pathlib import Path

import pytest
from playwright.sync_api import BrowserContext, Page, Route, expect

from tests.site.exercise_page import PATIENCE_MS, button, open_page, says, write, written
from tests.site.pages import CHECK

EDITOR = "document.querySelector('kv-exercise, kv-workbench').editor"
HAS_EXTENSIONS = "Boolean(document.querySelector('kv-exercise, kv-workbench')?.editor?.completer)"
"""A script adds the element, then its editor, and the completer last."""


def open_editor(page: Page, path: str = "exercises/?chapter=mydb-1") -> None:
    """Wait for the editor and its extensions."""
    open_page(page, path)
    page.wait_for_function(HAS_EXTENSIONS)


def type_at_the_end(page: Page, text: str, keys: str) -> None:
    write(page, text)
    page.keyboard.type(keys)


def expect_no_violations(page: Page, axe: Path) -> None:
    page.add_script_tag(path=axe)
    assert page.evaluate(CHECK)["violations"] == []


@pytest.mark.usefixtures("without_python")
@pytest.mark.parametrize(
    ("changed", "following"),
    [
        ("exercises/?chapter=mydb-1", "exercises/?chapter=mydb-2"),
        ("workbench/?from=abd", "workbench/?from=abd"),
    ],
    ids=["next chapter", "workbench"],
)
def test_undo_keeps_what_another_tab_has_written(
    context: BrowserContext, changed: str, following: str
) -> None:
    first, second = context.new_page(), context.new_page()
    open_page(second, following)
    open_page(first, changed)
    write(first, "finished = True\n")
    expect(second.locator(".ace_content")).to_contain_text("finished = True")
    second.get_by_role("textbox", name="Your code").press("ControlOrMeta+z")
    assert "finished = True" in written(second)


@pytest.mark.usefixtures("without_python")
def test_keyboard_alone_finds_and_replaces(page: Page, axe: Path) -> None:
    open_editor(page)
    write(page, "milk = 1\nMilk = milk\n")
    page.keyboard.press("Escape")
    page.keyboard.press("ControlOrMeta+f")
    page.keyboard.type("milk")
    box = page.get_by_role("search", name="Find and replace")
    expect(box).to_contain_text("1 of 3")
    page.keyboard.press("Enter")
    expect(box).to_contain_text("2 of 3")
    button(page, "Match case").press("Space")
    expect(button(page, "Match case")).to_have_attribute("aria-pressed", "true")
    page.keyboard.press("Control+h")
    page.keyboard.type("eggs")
    expect_no_violations(page, axe)
    for key in ("Tab", "Tab", "Enter", "Escape"):
        page.keyboard.press(key)
    assert written(page) == "eggs = 1\nMilk = eggs\n"
    expect(box).to_be_hidden()
    expect(page.get_by_role("textbox", name="Your code")).to_be_focused()


RUN_ALL_COMMANDS = f"""() => {{
    const editor = {EDITOR};
    for (const name of Object.keys(editor.commands.byName)) editor.execCommand(name, "milk");
}}"""


@pytest.mark.usefixtures("without_python")
def test_no_command_asks_for_a_file(page: Page) -> None:
    open_editor(page)
    scripts = page.locator("script").count()
    page.evaluate(RUN_ALL_COMMANDS)
    assert page.locator("script").count() == scripts


DEDENTS = {
    "if a:\n    b\n    else": 0,
    "if a:\n    b\n    # why\n\n    elif c[1:]": 0,
    "if (a and\nb):\n    if c:\n        d\n    else:\n        e\n        else": 0,
    "try:\n    if a:\n        b\n        except (A, B) as error": 0,
    "try:\n    a\nexcept A:\n    b\nelse:\n    c\n    finally": 0,
    "if a:\n    for b in c:\n        d\n        else": 0,
    "for a in b:\n    c\n    else": 0,
    "if a:\n    if b:\n        c\n        else": 4,
    "if a:\n    if b:\n        c\n    else": 4,
    "if a:\n    def b():\n        c\n        else": 8,
    "if a:\n    b\n    elif c[1": 4,
    "if a:\n    b\n    finally": 4,
    "if a:\n    b\n    elsewhere": 4,
    'if a:\n    """b\n    else': 4,
}
"""A text, and the indentation of its last line after a colon."""


@pytest.mark.usefixtures("without_python")
def test_colon_moves_a_clause_under_its_header_and_undo_moves_it_back(page: Page) -> None:
    open_editor(page)
    for text, indent in DEDENTS.items():
        type_at_the_end(page, text, ":")
        above, last = text.rsplit("\n", 1)
        assert written(page) == f"{above}\n{' ' * indent}{last.lstrip()}:"
    type_at_the_end(page, "if a:\n    b", "\nelse:")
    page.keyboard.press("ControlOrMeta+z")
    page.keyboard.type(" c")
    assert written(page) == "if a:\n    b\n    else: c"


DESIGN = '''import kvlab

class Other:
    def unrelated(self): ...

class Mine(kvlab.Node):
    def __init__(self):
        self.merged, self.unsent = {}, []

    async def unpack(self, key):
        """Open the bag."""
        '''


@pytest.mark.corpus
@pytest.mark.usefixtures("without_python")
def test_completion_offers_names_of_kvlab_and_of_the_readers_class(page: Page, axe: Path) -> None:
    open_editor(page)
    options = page.locator(".ace_autocomplete .ace_line:visible")
    type_at_the_end(page, DESIGN, "self.un")
    expect(options).to_have_text(
        ["unpack Open the bag.", "unsent Your attribute, line 8", "until Wait until condition() is true."]
    )
    expect(page.get_by_role("tooltip")).to_contain_text("await self.unpack(key)")
    expect_no_violations(page, axe)
    page.keyboard.press("Escape")
    expect(options).to_have_count(0)
    expect(page.get_by_role("textbox", name="Your code")).to_be_focused()

    for keys, result in {"kvlab.Fa\n": "kvlab.Failed", "self.me\nx": "self.me\n        x"}.items():
        type_at_the_end(page, DESIGN, keys)
        assert written(page) == DESIGN + result
    type_at_the_end(page, DESIGN, "self.sl")
    page.keyboard.press("Tab")
    assert written(page) == DESIGN + "self.sleep"

    for keys in ("myself.", "self.me\n# self.", '"self.', "self.slp"):
        type_at_the_end(page, DESIGN, keys)
        expect(options).to_have_count(0)
    type_at_the_end(page, DESIGN.replace("(kvlab.Node)", "(Other)"), "self.un")
    expect(options).to_contain_text(["unpack", "unrelated", "unsent"])
    expect(options).to_have_count(3)


WITH_NAMES = '''import os.path, json as maps
from bisect import (bisect,
    insort as mark_place)
MAX_CARTS, MAX_AGE = 3, 9

def maybe(first, other=(1, 2)):
    """Say perhaps."""
    mango = 1

class Market:
    matter = 1
    async def put(self, many: dict[str, int] = max(1, 2), *manner):
        print(mat=1)
        made = [mail for mail in many]
        for _, (main, mast) in many:
            with open("mad") as manual:  # mall = 1
                if map_it := made:
                    '''


@pytest.mark.corpus
@pytest.mark.usefixtures("without_python")
def test_completion_offers_the_names_in_scope_and_those_of_python(page: Page, axe: Path) -> None:
    open_editor(page)
    options = page.locator(".ace_autocomplete .ace_line:visible")
    offered = f"{EDITOR}.completer.completions?.filtered.map((one) => one.value)"
    type_at_the_end(page, WITH_NAMES, "ma")
    expect(options.first).to_have_text("made Your variable, line 14")
    own = "made main manner manual many map_it maps mark_place mast maybe"
    assert page.evaluate(offered) == [*own.split(), "map", "max"]
    page.keyboard.type("y")
    expect(page.get_by_role("tooltip")).to_have_text("maybe(first, other)Say perhaps.")
    expect_no_violations(page, axe)

    indent = "\n" + " " * 20
    for keys, result in {
        "MAX_C\n": "MAX_CARTS",
        "sorte\n": "sorted",
        "map\nx": f"map{indent}x",  # although `map_it` comes first
        "while 1: break\n": f"while 1: break{indent}",  # and not `breakpoint`
        "import re\nx": f"import re{indent}x",
        "x = m\nx": f"x = m{indent}x",
        "# ma\nx": f"# ma{indent}x",
        "made.ma\nx": f"made.ma{indent}x",
    }.items():
        type_at_the_end(page, WITH_NAMES, keys)
        assert written(page).rstrip() == (WITH_NAMES + result).rstrip()
    for keys in ("for ma", "def ma", "with x as ma"):
        type_at_the_end(page, WITH_NAMES, keys)
        expect(options).to_have_count(0)
    type_at_the_end(page, WITH_NAMES, "for x in sor")
    page.keyboard.press("Tab")
    assert written(page).endswith("in sorted")


TYPED = [
    "best = max(first,\nsecond)",
    "best = max(min(a,\nb), [c,\nd])",
    "best = max(\na\n)",
    "best = {\n1: 2,\n}",
    "best = {\n1: 2}",
    "best = f(g(a), ')')",
    '"""Two\nlines."""',
]


@pytest.mark.usefixtures("without_python")
def test_typing_a_statement_with_its_closing_brackets_doubles_none(page: Page) -> None:
    open_editor(page)
    for keys in TYPED:
        type_at_the_end(page, "x = 1\n", keys + "\ny")
        assert "".join(written(page).split()) == "".join(f"x = 1 {keys} y".split())
    write(page, "f(g(a)")
    page.keyboard.press("ArrowLeft")
    page.keyboard.type(")")
    assert written(page) == "f(g(a))"  # this one was missing


@pytest.mark.corpus
def test_undefined_names_are_marked_and_pyflakes_never_holds_up_a_check(page: Page, axe: Path) -> None:
    downloads: list[Route] = []
    page.route("**/editor.zip-*", lambda route: downloads.append(route))
    open_editor(page)
    says(page, "Ready")
    page.evaluate(HOLD_ANSWERS)
    page.evaluate(f"{EDITOR}.blur(), {EDITOR}.setValue('milk')")  # the page does this, and not the reader
    page.wait_for_function("Boolean(window.release)")
    page.evaluate("release()")
    button(page, "Check").click()
    expect(page.locator(".kv-wrong-line")).to_be_visible(timeout=PATIENCE_MS)
    assert downloads == []

    with page.expect_request("**/editor.zip-*", timeout=PATIENCE_MS):
        write(page, "def put():\n    return milk + len(eggs)\n\nraise ValueError('butter')\n")
    button(page, "Check").click()
    expect(page.locator(".kv-result-side")).to_contain_text("butter", timeout=PATIENCE_MS)
    notice = page.locator(".kv-syntax")
    assert notice.text_content() == ""  # the check has come first

    downloads[0].continue_()
    expect(notice).to_have_text("Undefined name in line 2: 'milk' (and 1 more)", timeout=PATIENCE_MS)
    expect(page.locator(".kv-syntax-underline")).to_have_count(2)
    expect_no_violations(page, axe)

    page.evaluate("document.querySelector('kv-exercise').checker.stop('A test has stopped it.')")
    write(page, "bread\n")
    expect(notice).to_have_text("Undefined name in line 1: 'bread'", timeout=PATIENCE_MS)
    assert len(downloads) == 1


HOLD_ANSWERS = """() => {
    const { engine } = document.querySelector("kv-exercise").checker, { ask } = engine;
    engine.ask = async (...request) => {
        engine.ask = ask;
        const answer = await ask(...request);
        return new Promise((resolve) => (window.release = () => resolve(answer)));
    };
}"""
"""Delays Python's next answer until `release()`."""


@pytest.mark.corpus
def test_syntax_error_is_marked_before_check_and_only_in_its_own_text(page: Page, axe: Path) -> None:
    open_editor(page)
    says(page, "Ready")
    notice, underline = page.locator(".kv-syntax"), page.locator(".kv-syntax-underline")
    write(page, "if milk\n    pass\n")
    expect(notice).to_have_text("Syntax error in line 1: expected ':'", timeout=PATIENCE_MS)
    expect_no_violations(page, axe)
    button(page, "Check").click()
    expect(page.locator(".kv-wrong-line")).to_be_visible(timeout=PATIENCE_MS)
    expect(underline).to_be_visible()
    notice.get_by_role("button").press("Enter")
    page.evaluate(HOLD_ANSWERS)
    page.keyboard.type("s")
    expect(underline).to_have_count(0)
    expect(page.locator(".kv-wrong-line")).to_have_count(0)

    page.wait_for_function("Boolean(window.release)")
    page.keyboard.press("End")
    page.keyboard.type(":")
    page.keyboard.press("Escape")
    page.evaluate("release()")
    assert notice.text_content() == ""


@pytest.mark.corpus
def test_workbench_waits_for_its_python_and_for_the_line_being_typed(page: Page) -> None:
    open_editor(page, "workbench/")
    write(page, "milk = 1\n")
    page.clock.install()
    page.reload()  # the reader's own code doesn't run by itself
    page.wait_for_function(HAS_EXTENSIONS)
    page.clock.run_for(10_000)
    assert [worker.url for worker in page.workers if "/live/" in worker.url] == []

    button(page, "Run").click()
    expect(page.locator(".kv-verdict-bar")).to_have_attribute("data-outcome", "failed", timeout=PATIENCE_MS)
    page.clock.pause_at(page.evaluate("Date.now()") / 1000 + 60)
    type_at_the_end(page, "milk = 1\n", "if milk")
    page.clock.run_for(1000)
    page.evaluate(
        "document.querySelector('kv-workbench').runner.engine.ask('syntax', 'first_error', {text: ''})"
    )
    notice = page.locator(".kv-syntax")
    assert notice.text_content() == ""
    page.keyboard.press("ArrowUp")
    expect(notice).to_contain_text("line 2")
