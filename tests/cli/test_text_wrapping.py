"""Text fits the terminal, and no word is split."""

from __future__ import annotations

import io

import pytest

from kvlab.course.measuring import Table, as_lines
from kvlab.course.verdict import Check, CheckOutcome, Failure, PieceVerdict
from kvlab.course.verdict_text import Layout, failure_lines, verdict_lines
from kvlab.text.wrapping import WIDTH_MAX, rewrapped, sentences, width, with_command, wrapped


class Screen(io.StringIO):
    def isatty(self) -> bool:
        return True


@pytest.mark.parametrize(("terminal", "columns"), [("60", 60), ("200", WIDTH_MAX)])
def test_text_is_as_wide_as_the_terminal_up_to_a_limit(
    terminal: str, columns: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("COLUMNS", terminal)
    assert width(Screen()) == columns


def test_lines_in_a_pipe_are_never_wrapped(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("COLUMNS", "60")
    monkeypatch.setattr("sys.stdout", io.StringIO())
    assert wrapped("word " * 1000) == ("word " * 1000).strip()


def test_paths_and_commands_are_never_wrapped() -> None:
    path = "/a/very/long-path/with-hyphens/in.it"
    text = f"see {path} or `kvlab solution 5 --give-up` for it\n    kvlab run x --world sim --mine"
    assert sentences(text, 20).splitlines() == [
        "see", path, "or", "`kvlab solution 5 --give-up`", "for it",
        "    kvlab run x --world sim --mine",
    ]  # fmt: skip
    assert with_command("To watch it:", "kvlab run x", 80) == "To watch it: kvlab run x"
    assert with_command("To watch it: ", "kvlab run x", 20) == "To watch it:\n    kvlab run x"


def test_wrapped_lines_are_indented_under_the_first() -> None:
    assert wrapped("one two three", "1. ", columns=10) == "1. one two\n   three"
    assert wrapped("a `--long-option` stays", columns=8) == "a\n`--long-option`\nstays"


def test_paragraphs_and_lists_are_wrapped_again_but_code_is_not() -> None:
    before = "one two\nthree\n\n"
    kept = "    code   here\n    and here\n\n"
    items = "* an item\n  goes on\n* another\n\n```text\na  b\n```"
    assert rewrapped(before + kept + items, columns=12) == before + kept + items
    assert rewrapped(before + kept + items, columns=80) == (
        "one two three\n\n" + kept + items.replace("item\n  goes", "item goes")
    )


def test_verdict_fits_a_small_terminal() -> None:
    failure = Failure(call="f(1)", expected="2", got="3", why="because " * 20, likely="likely " * 20)
    verdict = PieceVerdict(
        1, "A store", "store.py", 1, (Check("check_a", "rule " * 30, CheckOutcome.FAILED, 0, failure),)
    )
    lines = [line for line, _ in verdict_lines(verdict, "kvlab check 1", Layout(columns=50))]
    assert max(map(len, lines)) <= 50
    assert sum("because" in line for line in lines) > 2


def test_unwritten_function_is_reported_in_lines_that_fit() -> None:
    to_do = Check("check_a", "rule", CheckOutcome.TO_DO, 0, Failure(got="Store.__init__ is not written yet"))
    lines = [line for line, _ in failure_lines(to_do, "kvlab check 1", 1, columns=50)]
    assert max(map(len, lines)) <= 50
    assert " ".join(" ".join(lines).split()).endswith("Start here.")


def test_call_that_fails_alone_is_shown_only_once() -> None:
    alone, second = Failure(call="f(1)", trail=("f(1)",)), Failure(call="f(1)", trail=("f(0)", "f(1)"))
    checks = [Check("check_a", "A.", CheckOutcome.FAILED, 0, found) for found in (alone, second)]
    one, two = ("\n".join(line for line, _ in failure_lines(check, "kvlab check 1", 1)) for check in checks)
    assert one.count("f(1)") == 1
    assert "the shortest way" not in one
    assert "the shortest way to see it:\n    f(0)\n    f(1)" in two


def test_column_names_wrap_if_the_table_is_too_wide() -> None:
    names = ("x", "one of the long names", "theory")
    table = Table(
        title="T", columns=names, rows=((1, 2.5, 3), (2, 1.5, 1)), measured=names[1], theory="theory"
    )
    wide, narrow = (list(as_lines(table, columns)) for columns in (80, 24))
    assert wide[2] == "  x  one of the long names  theory"
    assert narrow[2:4] == ["     one of the", "  x  long names  theory"]
