"""In each chapter, the starter fails, the solution passes, and the checks catch each wrong answer."""

from __future__ import annotations

import ast
import importlib
import inspect
import re
import sys
from pathlib import Path

import pytest
from msgspec.structs import replace

from kvlab.course import call_log
from kvlab.course.chapters import Chapter
from kvlab.course.checking import ROWS_DRAWN
from kvlab.course.pieces import loader, substitute_solution
from kvlab.course.released_files import released
from kvlab.course.runner import symptom_matching
from kvlab.course.runner.debugging import run_here
from kvlab.course.runner.job import CheckOptions
from kvlab.course.runner.piece_checker import PieceChecker
from kvlab.course.verdict import Check, CheckOutcome
from kvlab.course.verdict_text import verdict_lines
from kvlab.usercode.load_file import execute
from tests.helpers.grader import run_grader
from tests.helpers.pasting import isolated, not_shown

CHAPTERS = loader.chapters()
ROOT = Path(__file__).parents[2]
WRONG_MIN = 6
INHERITING = (1, 2, 5, 7, 8, 9)
"""The chapters whose classes inherit from kvlab's."""


@pytest.mark.processes
@pytest.mark.corpus(chapter="number")
@pytest.mark.parametrize("number", CHAPTERS)
def test_solution_passes_and_each_check_of_the_starter_says_what_to_write(
    number: int, tmp_path: Path
) -> None:
    """The solution also gets fields with kvlab's own names, because students may choose the same."""
    chapter = CHAPTERS[number]
    piece = tmp_path / chapter.piece
    piece.write_text(with_kvlabs_names(chapter), encoding="utf-8")
    tried = [str(chapter.starter), str(piece)]
    starter, solution = run_grader(number, tried).verdicts

    assert (starter.problem, starter.broken) == (None, "")
    assert {check.outcome for check in starter.checks} == {CheckOutcome.TO_DO}
    for check in starter.checks:
        assert 10 < len(check.rule) <= 100, f"a rule is one line: {check.name}: {check.rule!r}"
    assert [check for check in solution.checks if not check.passed] == []
    assert solution.passed


@pytest.mark.processes
@pytest.mark.corpus(chapter="number")
@pytest.mark.parametrize("number", CHAPTERS)
def test_each_wrong_answer_is_caught_and_shown(number: int) -> None:
    """Pasted into Python, its calls give what the failure says: `got` with it, and `expected` with ours."""
    chapter = CHAPTERS[number]
    found = symptom_matching.graded(chapter)
    assert len(found) >= WRONG_MIN
    assert [(path.name, one.problem) for path, one in found.items() if one.problem or one.ours] == []
    caught = [(path, check) for path, verdict in found.items() for check in verdict.checks]
    mistakes = (CheckOutcome.FAILED, CheckOutcome.RAISED, CheckOutcome.ENDLESS)
    escaped = [(path.name, check.name) for path, check in caught if check.outcome not in mistakes]
    assert escaped == [], "the check that they name didn't catch these"
    for path, check in caught:
        assert check.failure.got
        missing = re.search(r"'(?!NoneType)\w+' object has no attribute", check.failure.got)
        assert missing is None, f"{path.name} fails for another reason: {check.failure.got}"
        assert len(check.failure.diagram) <= ROWS_DRAWN + 2
    assert symptom_matching.as_toml(chapter, found) == chapter.file(symptom_matching.FILE).read_text(
        encoding="utf-8"
    ), f"run `python -m kvlab.course.runner.symptom_matching {number}`"
    with isolated():
        unseen = [
            (path.name, one.name, why) for path, one in caught if (why := not_shown(chapter, path, one))
        ]
    assert not unseen, "pasted, `the shortest way to see it` doesn't show these:\n" + "\n".join(
        map(str, unseen)
    )


@pytest.mark.long
@pytest.mark.corpus(chapter="number")
@pytest.mark.parametrize("number", CHAPTERS)
def test_answer_without_the_main_idea_gets_less_than_half_of_the_points(number: int) -> None:
    chapter = CHAPTERS[number]
    piece = chapter.wrong_folder / "without_the_idea.py"
    with isolated():
        verdict = run_here(chapter, piece, 1, chapter.idea, limited=True)
        name = verdict.missed_idea[0].name
        about = substitute_solution.functions(chapter, getattr(call_log.setup.names[name], "about", ()))
        assert not PieceChecker(chapter, piece, CheckOptions(restricted=False)).passes_with_only(
            name, about
        ), "a second try excuses it"
    assert len(verdict.checks) == len(chapter.idea)
    others = [Check(f"check_{i}", "", CheckOutcome.PASSED) for i in range(chapter.points - len(chapter.idea))]
    whole = replace(verdict, checks=(*verdict.checks, *others))
    assert whole.score < chapter.points / 2 < whole.count
    assert f"so as homework, this gets {whole.score} points" in " ".join(
        line for line, _ in verdict_lines(whole, "")
    )


@pytest.mark.long
@pytest.mark.corpus(chapter="number")
@pytest.mark.parametrize("number", CHAPTERS)
def test_each_wrong_answer_names_a_check_that_is_about_its_mistake(number: int) -> None:
    """Any other check would pass at its second try."""
    chapter = CHAPTERS[number]
    with isolated():
        loader.load_piece(chapter, chapter.starter)
        checks = vars(execute(chapter.checks_file, chapter.checks_file.stem))
    for path in symptom_matching.wrong_answers(chapter):
        named = [getattr(checks[name], "about", ()) for name in symptom_matching.caught_by(path)]
        assert any(rewritten(path) & {*substitute_solution.functions(chapter, about)} for about in named), (
            path.name
        )


def rewritten(wrong: Path) -> set[str]:
    """Return the functions, classes and methods that a wrong answer defines itself."""
    found = set()
    for top in ast.parse(wrong.read_text(encoding="utf-8")).body:
        if isinstance(top, ast.ClassDef | ast.FunctionDef | ast.AsyncFunctionDef):
            found |= {top.name, *(f"{top.name}.{inner.name}" for inner in top.body if hasattr(inner, "name"))}
    return found


@pytest.mark.parametrize("number", CHAPTERS)
def test_old_names_of_checks_and_the_parts_of_a_piece_lead_to_checks(number: int) -> None:
    chapter = CHAPTERS[number]
    names = chapter.check_names
    assert set(released(chapter).checks.values()) <= set(names)
    ends = [names.index(part.last) for part in chapter.parts]
    assert ends == sorted(ends)
    assert not ends or ends[-1] == len(names) - 1
    for script in re.findall(r"chapters/\S+", " ".join(part.watch for part in chapter.parts)):
        assert (ROOT / script).is_file()


def code_lines(path: Path) -> int:
    """Count the lines of a file, without docstrings, comments and imports."""
    tree = ast.parse(path.read_text(encoding="utf-8"))
    lines: set[int] = set()
    for node in ast.walk(tree):
        if isinstance(node, ast.Import | ast.ImportFrom | ast.Module):
            continue
        documented = isinstance(node, ast.Expr) and isinstance(node.value, ast.Constant)
        if isinstance(node, ast.stmt) and not documented:
            lines.add(node.lineno)
    return len(lines)


@pytest.mark.parametrize("number", CHAPTERS)
def test_a_starter_says_how_long_the_solution_is(number: int) -> None:
    chapter = CHAPTERS[number]
    said = f"{chapter.lines} lines"
    assert said in chapter.starter.read_text(encoding="utf-8"), f"the starter does not say {said!r}"
    assert 0.75 < code_lines(chapter.file("solution.py")) / chapter.lines < 1.33


def test_students_write_async_code_in_at_least_three_chapters() -> None:
    """In two of them, they write `put` or `get`."""
    asked = {
        number: [
            line for line in chapter.starter.read_text(encoding="utf-8").splitlines() if "async def" in line
        ]
        for number, chapter in CHAPTERS.items()
    }
    assert sum(len(lines) >= 1 for lines in asked.values()) >= 3
    assert (
        sum(any("def put(" in line or "def get(" in line for line in lines) for lines in asked.values()) >= 2
    )


@pytest.mark.parametrize("number", CHAPTERS)
def test_no_piece_has_the_name_of_a_python_module(number: int) -> None:
    assert CHAPTERS[number].module not in sys.stdlib_module_names


# -- names ---------------------------------------------------------------------------------------


def names_of(place: str) -> set[str]:
    """Return the names of all methods and fields of a class of kvlab, given as `module:name`."""
    module, _, name = place.partition(":")
    kind = getattr(importlib.import_module(module), name)
    if not isinstance(kind, type):
        return set()
    source = "".join(inspect.getsource(base) for base in kind.__mro__ if base.__module__.startswith("kvlab."))
    return {*re.findall(r"self\.(\w+)", source), *re.findall(r"def ([a-z_]\w*)\(", source)}


def with_kvlabs_names(chapter: Chapter) -> str:
    """Return the solution, with a field for each name of kvlab that the starter doesn't mention."""
    own = [chapter.file("solution.py").read_text(encoding="utf-8")]
    told = set(re.findall(r"\w+", chapter.starter.read_text(encoding="utf-8") + own[0]))
    for name, place in chapter.puts.items() if chapter.number in INHERITING else ():
        if taken := sorted(names_of(place) - told - {"__init__"}):
            own.append(
                f"""
class {name}({name}):
    def __init__(self, *args, **kwargs):
        super().__init__(*args, **kwargs)
        vars(self).update(dict.fromkeys({taken}, "the student's"))
"""
            )
    assert len(own) > 1 or chapter.number not in INHERITING
    return "\n".join(own)
