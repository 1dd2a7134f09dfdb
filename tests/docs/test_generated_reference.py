"""The two reference pages of the site say what the program says."""

from __future__ import annotations

import re
from itertools import chain

import pytest
from click.testing import CliRunner

from kvlab.cli import COMMANDS, GROUPS, main
from kvlab.script.commands import USAGE
from kvlab.script.parse import parse_line
from kvlab.settings import SETTINGS
from kvlab.web.publish.reference import DOCS, EXAMPLES, PAGES, page


@pytest.mark.long
@pytest.mark.parametrize(  # the page of a demo runs it
    "name", [pytest.param(name, marks=pytest.mark.corpus) if "demo" in name else name for name in PAGES]
)
def test_page_in_docs_is_up_to_date(name: str) -> None:
    written = (DOCS / name).read_text(encoding="utf-8")
    assert written == page(name), "run `python -m kvlab.web.publish.reference`, and commit what it writes"


def test_pages_have_every_command_once() -> None:
    assert sorted(chain(*GROUPS.values())) == sorted(COMMANDS)


def test_each_section_of_the_command_line_page_defines_an_option_once() -> None:
    for section in (DOCS / "command-line.md").read_text(encoding="utf-8").split("\n#"):
        flags = re.findall(r"(?m)^`(--[\w-]+).*\n: ", section)
        assert sorted(flags) == sorted(set(flags))


def test_help_lists_each_command_under_those_who_need_it() -> None:
    parts = CliRunner().invoke(main, ["--help"]).output.split("\n\n")
    listed = {part.partition(":")[0]: re.findall(r"(?m)^  (\w+)  ", part) for part in parts}
    assert {group: tuple(listed[group]) for group in GROUPS} == GROUPS
    assert sorted(chain(*EXAMPLES.values())) == sorted(USAGE)


@pytest.mark.parametrize(("name", "example"), list(chain(*(group.items() for group in EXAMPLES.values()))))
def test_example_is_a_command_of_that_name(name: str, example: str) -> None:
    assert example.startswith(name)
    parse_line(example)


def test_links_headings_and_help_call_a_design_and_a_workspace_by_one_name() -> None:
    things = "(node|database|program|project|folder)"
    old = re.compile(rf"(?i)({things}|design) of your own|your own {things}")
    names = [line for _, line in COMMANDS.values()]
    for path in (
        *DOCS.glob("*.md"),
        *DOCS.glob("*/*.md"),
        *DOCS.glob("chapters/*/lesson.md"),
        *DOCS.glob("chapters/*/further.md"),
    ):
        names += re.findall(r"(?m)^#+ .*|\[[^][]*\](?=[([])", path.read_text(encoding="utf-8"))
    assert [name for name in names if old.search(name)] == []


@pytest.mark.long
def test_help_and_lessons_call_each_setting_by_one_name() -> None:
    """The old names still work: tests/released has scenarios with them."""
    old = re.compile(rf"(?<![\w-])({'|'.join(setting.old for setting in SETTINGS if setting.old)})=")
    pages = [*DOCS.glob("*.md"), *DOCS.glob("chapters/*/*.md"), *DOCS.glob("chapters/*/*.scenario")]
    assert [page.name for page in pages if old.search(page.read_text(encoding="utf-8"))] == []
