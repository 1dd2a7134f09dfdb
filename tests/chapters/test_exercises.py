"""The other exercises of each chapter (predict, break, measure), its hints, and right pieces unlike ours."""

from __future__ import annotations

import csv
import io
import operator
import re
from collections.abc import Sequence
from functools import cache
from pathlib import Path
from random import Random

import pytest
from msgspec.structs import replace

from kvlab.course import measuring
from kvlab.course.breaking import Became, try_to_break
from kvlab.course.measuring import Table, as_csv, as_lines, explained, measured
from kvlab.course.pieces import loader
from kvlab.course.predict import COUNT, Answered, ask_all, with_answers
from kvlab.errors import UserError
from kvlab.script.commands import Predict
from kvlab.script.parse import ScriptError
from kvlab.script.validate import read_scenario, validated
from kvlab.usercode.load_file import execute
from kvlab.web.exercises import Exercises
from tests.helpers.grader import run_grader

CHAPTERS = loader.chapters()
OTHER_STYLES = Path(__file__).with_name("other_styles")


@cache
def predictions(number: int) -> list[Answered]:
    return ask_all(read_scenario(CHAPTERS[number].file("predict.scenario")), lambda question: None)


@pytest.mark.long
@pytest.mark.corpus(chapter="number")
@pytest.mark.parametrize("number", CHAPTERS)
def test_each_of_five_questions_has_one_right_choice(number: int) -> None:
    found = predictions(number)
    assert len(found) == COUNT
    for answered in found:
        assert ambiguous(answered.question.choices) == [], answered.question.text
        assert len(answered.right) == 1, f"{answered.question.text}: {answered.right}"
        assert len(answered.question.choices) >= 2
    assert len({answered.right for answered in found}) > 1, "the right choice is always at the same place"


@pytest.mark.corpus(chapter="number")
@pytest.mark.parametrize("number", CHAPTERS)
@pytest.mark.long
def test_answered_questions_can_be_seen_again_with_what_the_run_answered(number: int) -> None:
    file = CHAPTERS[number].file("predict.scenario")
    scenario, found = read_scenario(file), predictions(number)
    again = validated(with_answers(file.read_text(encoding="utf-8"), scenario, found))
    said = [line.command.answer for line in again.lines if isinstance(line.command, Predict)]
    assert said == [answered.question.choices[answered.right[0]] for answered in found]


def test_lines_with_a_time_begin_together() -> None:
    """One after the other, these would take until 1700 ms."""
    asked = validated(
        'cluster stage=1\npredict "What is there?" = "{get k}: last | late"\n'
        "at 900ms put k last\nat 800ms put k late\n"
    )
    (answered,) = ask_all(asked, lambda question: None)
    assert answered.answer == "last"


def ambiguous(choices: Sequence[str]) -> list[int]:
    """Return the numbers that fit two of these choices."""

    def right(choice: str, number: int) -> bool:
        first, *others = re.split(r" to |(?<=[<>=]) ", choice)
        match first:
            case "<" | "<=" | ">" | ">=":
                compare = {"<": operator.lt, "<=": operator.le, ">": operator.gt, ">=": operator.ge}[first]
                return bool(compare(number, int(others[0])))
            case _ if first.isdecimal():
                return int(first) <= number <= int(others[0] if others else first)
        return False

    return [number for number in range(200) if sum(right(choice, number) for choice in choices) > 1]


def test_a_number_that_fits_two_choices_is_found() -> None:
    assert ambiguous(["< 5", "> 10", "> 40"]) == list(range(41, 200))
    assert ambiguous(["< 10", "10 to 40", "> 40", "milk"]) == []
    assert ambiguous(["10 to 40", "40"]) == [40]


@pytest.mark.long
@pytest.mark.corpus(chapter="number")
@pytest.mark.parametrize("number", CHAPTERS)
def test_the_promise_holds_in_the_starter_and_can_be_broken(number: int) -> None:
    chapter = CHAPTERS[number]
    starter = try_to_break(chapter, read_scenario(chapter.file("break.scenario")))
    assert starter.became is Became.HELD, starter.sentence
    broken = try_to_break(chapter, read_scenario(chapter.file("break_solution.scenario")))
    assert broken.became is Became.BROKEN, broken.sentence
    assert broken.proof


@pytest.mark.parametrize("number", CHAPTERS)
def test_the_starter_names_the_game_and_begins_no_attack(number: int) -> None:
    starter = CHAPTERS[number].file("break.scenario")
    assert f"kvlab break {number} --play" in starter.read_text(encoding="utf-8")
    words = [str(line.command).split()[0] for line in read_scenario(starter).lines]
    assert [word for word in words if word != "elect"] == ["cluster", "put", "expect"]


@pytest.mark.parametrize(
    ("number", "lines"),
    [
        # The student expects what the stage should have kept. This line proves that it didn't.
        (1, "expect get cart:42 = milk"),
        (3, "expect get cart:42 = bread"),
        (6, 'expect get cart:42 = "6 milk"'),
        (8, "expect get cart:42 via n2 = bread"),
        (9, "expect get cart:42 via cart:42#out = milk"),
        # The student sees the damage, and then a later write hides it.
        (1, "get cart:42\nput cart:42 bread"),
        (3, "get cart:42\nput cart:42 eggs via cart:42#1"),
        (6, 'get cart:42 via cart:42#1\nput cart:42 "7 milk" via cart:42#1'),
        (9, "put cart:42 bread via cart:42#out\nwait 10s"),
    ],
)
def test_one_bad_read_is_proof_whatever_comes_next(number: int, lines: str) -> None:
    chapter = CHAPTERS[number]
    solution = chapter.file("break_solution.scenario").read_text(encoding="utf-8")
    broken = try_to_break(chapter, validated(f"{solution}\n{lines}\n"))
    assert broken.became is Became.BROKEN, broken.sentence
    assert broken.proof


@pytest.mark.parametrize("number", [5, 6, 8, 9])
def test_a_request_with_a_smaller_quorum_is_refused_as_proof(number: int) -> None:
    chapter = CHAPTERS[number]
    starter = chapter.file("break.scenario").read_text(encoding="utf-8")
    with pytest.raises(UserError, match=r"write needs at least w=2\. .* read needs at least r=2\. "):
        try_to_break(chapter, validated(f"{starter}\nheal\nput k v w=1\nget k r=1\nget k r=3\n"))


@pytest.mark.parametrize(
    ("number", "line", "back"), [(1, "kill n1", "restart n1"), (1, "pause n1", "resume n1")]
)
def test_scenario_that_leaves_no_node_for_the_last_reads_is_told_what_to_add(
    number: int, line: str, back: str
) -> None:
    scenario = validated(f"cluster stage={number}\nput cart:42 milk\n{line}\n", "my.scenario")
    with pytest.raises(ScriptError, match=rf"^my.scenario, line 3: .* Add `{back}` at the end"):
        try_to_break(CHAPTERS[number], scenario)


def test_a_write_on_the_other_side_of_a_cut_is_not_lost() -> None:
    chapter = replace(CHAPTERS[2], breaks=loader.Break("no-lost-writes", "choice=ap"))
    cut = "cluster stage=2 choice=ap seed=2\npartition n1 | n2 n3\nput k v via n3\nget k via n1\n"
    tried = try_to_break(chapter, validated(cut))
    assert tried.became is Became.HELD, tried.sentence


@pytest.mark.long
def test_a_message_in_flight_at_the_end_does_not_break_convergence() -> None:
    late = "cluster stage=7 n=3 r=2 w=2 seed=7\nslow k#3 1s\nput k v via k#1\nexpect k at k#3 = missing\n"
    tried = try_to_break(CHAPTERS[7], validated(late))
    assert tried.became is Became.HELD, tried.sentence


@cache
def experiment(number: int) -> Table:
    return measured(CHAPTERS[number], quick=True, tell=lambda text: None)


@pytest.fixture
def site(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Exercises:
    """The exercises of the site. They take the results of experiments that have run already."""
    monkeypatch.setattr(measuring, "measured", lambda chapter, **_: experiment(chapter.number))
    return Exercises(tmp_path)


@pytest.mark.long
@pytest.mark.corpus(chapter="number")
@pytest.mark.parametrize("number", CHAPTERS)
def test_slider_of_each_guess_has_the_answer(number: int, site: Exercises) -> None:
    curve = site.measure(number)["curve"]
    assert 0 < curve["measured"][curve["at"]] <= CHAPTERS[number].estimate.top


@pytest.mark.long
def test_experiment_fits_on_a_phone(site: Exercises) -> None:
    lines = [line for line, _ in site.measure(8, columns=38)["lines"]]
    plot = next(i for i, line in enumerate(lines) if "#" in line)
    assert plot > 4, "the table comes first"
    assert all(len(line) <= 38 for line in lines[:plot])


@pytest.mark.corpus(chapter="number")
@pytest.mark.parametrize("number", CHAPTERS)
@pytest.mark.long
def test_each_experiment_has_a_table_a_plot_and_a_csv_file(number: int) -> None:
    table = experiment(number)
    assert len(table.rows) >= 3
    assert all(len(row) == len(table.columns) for row in table.rows)
    values, theory = table.values(table.measured), table.values(table.theory)
    assert len(set(values)) > 1, "nothing was measured"
    assert len(set(theory)) > 1
    shown = "\n".join(as_lines(table))
    assert all(word in shown for column in table.columns for word in column.split())
    assert all(len(line) <= 80 for line in as_lines(table, 80)), "too wide for a small terminal"
    about = list(explained(CHAPTERS[number], 80))
    assert about[0].startswith(f"Chapter {number}'s experiment: ")
    assert all(len(line) <= 80 for line in about)
    assert "#" in shown
    assert len(list(csv.reader(io.StringIO(as_csv(table))))) == len(table.rows) + 1


@pytest.mark.long
def test_the_staleness_model_gives_the_numbers_of_its_paper() -> None:
    """Bailis et al. 2012: how long it takes until 99.9% of reads find a write, in four real stores."""
    table = execute(CHAPTERS[5].file("measure.py"), "measure_5").paper(40_000, Random(1))
    assert abs(table.values("fresh at once")[1] - 0.439) < 0.01, "LinkedIn with disks, right after the write"
    for found, printed in zip(table.values(table.measured), table.values(table.theory), strict=True):
        assert 0.7 < found / printed < 1.4, "this depends on a few slow messages, so it varies"


@pytest.mark.parametrize("number", CHAPTERS)
def test_each_chapter_has_at_least_three_hints(number: int) -> None:
    found = CHAPTERS[number].hints
    assert len(found) >= 3
    assert all(len(hint.text) > 80 for hint in found)


@pytest.mark.processes
@pytest.mark.corpus
@pytest.mark.parametrize("piece", sorted(OTHER_STYLES.glob("*.py")), ids=lambda piece: piece.name)
def test_right_piece_in_another_style_passes_all_checks(piece: Path) -> None:
    """These were written from the starter alone. So a check that fails one asks for more than it promises."""
    (number,) = (number for number, chapter in CHAPTERS.items() if chapter.piece == piece.name)
    (verdict,) = run_grader(number, [str(piece)]).verdicts
    assert verdict.passed, verdict.problem or verdict.first
