"""What a reader is told leads to their mistake, and doesn't contradict itself."""

from __future__ import annotations

from pathlib import Path

import pytest
from click.testing import CliRunner
from msgspec.structs import replace

from kvlab.cli import main
from kvlab.course import workspace
from kvlab.course.catalog import find_exercise
from kvlab.course.chapters import chapter, chapters, read_toml
from kvlab.course.engine.run_checks import run_checks
from kvlab.course.projects.metrics import figures
from kvlab.course.runner.choose_hint import NUDGES, hints_for
from kvlab.course.runner.design_checker import DesignChecker
from kvlab.course.runner.job import CheckOptions
from kvlab.course.verdict import Check, CheckOutcome, Failure, PieceVerdict
from kvlab.course.verdict_text import Layout, failure_lines, verdict_lines
from kvlab.design.examples import example
from tests.helpers.variants import design_file

WITH_PARTS = [number for number, of in chapters().items() if of.parts]
ROUND = "check_round_gives_each_node_its_turn"


def failing(number: int, *names: str) -> PieceVerdict:
    """Return a verdict in which only these checks fail."""
    of = chapter(number)
    checks = [
        Check(name, f"Rule of {name}.", CheckOutcome.FAILED, failure=Failure(got=f"wrong in {name}"))
        if name in names
        else Check(name, f"Rule of {name}.", CheckOutcome.PASSED)
        for name in of.check_names
    ]
    return replace(of.empty_verdict(of.piece, 1), checks=tuple(checks))


def lines(verdict: PieceVerdict, **options) -> list[str]:
    return [line for line, _ in verdict_lines(verdict, "kvlab check", Layout(**options))]


# -- the list of checks --------------------------------------------------------------------------


@pytest.mark.parametrize("whole", [False, True])
@pytest.mark.parametrize("number", chapters())
def test_failure_is_on_the_first_screen_however_many_checks_pass(number, whole):
    last = chapter(number).check_names[-1]
    shown = lines(failing(number, last), whole=whole)
    assert shown.index(f"  got       wrong in {last}") < 16


def test_whole_verdict_names_each_check_once_in_a_list():
    shown = lines(failing(7, ROUND), whole=True)
    listed = [line[6:] for line in shown if line.startswith(("  ok  Rule", "  no  Rule"))]
    assert sorted(listed) == sorted(f"Rule of {name}." for name in chapter(7).check_names)


def test_checks_that_pass_are_counted_for_each_part():
    shown = lines(failing(7, ROUND))
    assert shown[2:7] == [
        "  ok  Part 1, the table: 9 checks",
        "  ok  Part 2, the judgment: 19 checks",
        "      Part 3, the rounds:",
        "  ok  15 checks",
        f"  no  Rule of {ROUND}.",
    ]


def test_piece_that_passes_sees_all_its_checks():
    assert sum(line.startswith("  ok  Rule") for line in lines(failing(7))) == chapter(7).points


# -- a project -----------------------------------------------------------------------------------


@pytest.mark.long
def test_figures_name_their_own_situations_and_the_projects_own_delay():
    of = find_exercise("too-big")
    project = replace(of, hop_ms=7, checks=of.checks[:1])
    verdict = DesignChecker(project, example("abd"), CheckOptions(restricted=False)).verdict()
    said = " ".join(lines(verdict))
    assert "100% while one server is dead, 60% while a minority is cut off" in said
    assert "0% while no server reaches any other" in said
    assert "if each message takes 7 ms longer" in said
    assert f"{figures(project, example('abd')).available_percent:.0f}%" not in said


@pytest.mark.long
def test_random_run_that_was_not_shortened_is_not_shown():
    piece = design_file(Path(__file__).parents[1] / "projects/designs/half/no_write_back")
    (check,) = run_checks(find_exercise("too-big"), piece, only=["survives_anything"], shrinks=False)
    said = " ".join(" ".join(line for line, _ in failure_lines(check, "kvlab check too-big", 1)).split())
    assert "shortest" not in said
    assert "more lines" not in said
    assert f"has {len(check.failure.counterexample.scenario.splitlines())} lines" in said
    assert "--only survives_anything" in said


# -- hints ---------------------------------------------------------------------------------------


@pytest.mark.long
def test_hints_are_about_the_part_that_fails():
    nudge, *others = hints_for(chapter(7), failing(7, ROUND))
    assert "Part 3" in nudge.title
    for hint in (nudge, *others):
        assert "`round`" in hint.text
        assert "`newer`" not in hint.text
        assert "`judge`" not in hint.text
    assert "entry.convicted = True" not in others[-1].text, "a list goes with its paragraph"
    assert "self.membership.others()" in others[-1].text


def test_hints_keep_a_function_of_an_earlier_part_that_the_failing_one_goes_on_with():
    *_, last = hints_for(chapter(7), failing(7, "check_judge_accuses_a_silent_node"))
    assert "`hear`:" in last.text


@pytest.mark.parametrize("number", WITH_PARTS)
def test_each_later_part_has_its_nudge_and_as_many_hints(number):
    of = chapter(number)
    assert list(read_toml(of.file(NUDGES), dict[int, str])) == list(range(2, len(of.parts) + 1))
    first, *later = [hints_for(of, failing(number, part.last)) for part in of.parts]
    assert first == of.hints
    assert len({hints[0].text for hints in (first, *later)}) == len(of.parts)
    assert all(len(hints) == len(first) and all(hint.text for hint in hints) for hints in later)


@pytest.mark.parametrize("verdict", [None, failing(7), chapter(7).empty_verdict("members.py", 1, Failure())])
def test_without_a_failed_check_all_hints_are_whole(verdict):
    assert hints_for(chapter(7), verdict) == chapter(7).hints


def without_rounds() -> str:
    solution = chapter(7).file("solution.py").read_text(encoding="utf-8")
    return solution.replace("self.env.later(self.exchange(peer))", "pass")


@pytest.mark.processes
def test_command_finds_out_which_part_fails(tmp_path, monkeypatch):
    mine = workspace.begin(tmp_path / "kv")
    monkeypatch.chdir(mine.folder)
    mine.piece(chapter(7)).write_text(without_rounds(), encoding="utf-8")
    assert "Tip 1 of 3: A nudge (Part 3, the rounds)" in CliRunner().invoke(main, ["hint", "7"]).output
    assert mine.hints_seen(7) == 1
