"""The four types of exercise keep their protocol, and other code relies on that alone."""

import ast
import json
import re
from pathlib import Path

import msgspec
import pytest

from kvlab.course.catalog import exercises, find_exercise, label
from kvlab.course.exercise_interface import Exercise
from kvlab.course.finale import final_fuzz, optional_steps_left
from kvlab.course.mydb.registry import MYDB, OPTIONAL_STEPS, STEPS
from kvlab.course.mydb.step import MydbStep
from kvlab.course.mydb.task import read_task_file
from kvlab.course.pieces.piece import Piece
from kvlab.course.projects.project import Case, Project
from kvlab.course.runner.child_process import check_piece
from kvlab.course.runner.job import CheckOptions
from kvlab.course.verdict import BaseVerdict, decode_verdict
from kvlab.course.verdict_json import as_json
from kvlab.errors import KvlabError

ROOT = Path(__file__).parents[2]
COURSE = ROOT / "kvlab" / "course"
EXAMPLES = {Piece: 3, MydbStep: "mydb-3", Case: "zombie", Project: "too-big"}
"""In the order of the columns in docs/architecture.md."""
each_type = pytest.mark.parametrize("key", EXAMPLES.values())

TYPE_FILES = [COURSE / "pieces/piece.py", COURSE / "mydb/step.py", COURSE / "projects/project.py"]
TYPE = re.compile(r"\b(Piece|Chapter|MydbStep|Case|Project|DesignExercise|[A-Z]\w+Verdict)\b")
NAMES = re.compile(r"(?<![.\w])(MYDB|MYDB_STEPS|OPTIONAL_STEPS|GROWS|CASES|PROJECTS)\b|'mydb-")
KIND_TESTS_MAX = 30
PARAMETERS_MAX = 7


@pytest.mark.long
def test_each_exercise_has_all_that_the_protocol_asks_for():
    abstract = [name for name, member in vars(Exercise).items() if getattr(member, "__isabstractmethod__", 0)]
    assert abstract
    for key, exercise in exercises().items():
        assert [name for name in abstract if getattr(exercise, name) is None] == [], key
        assert (exercise.key, exercise.label) == (key, label(key))
        assert exercise.points == len(exercise.check_rules) > 0
        assert exercise.given_files()[exercise.piece] == exercise.starter_text


def test_table_of_the_architecture_has_the_capabilities_of_each_type():
    page = (ROOT / "docs" / "architecture.md").read_text(encoding="utf-8")
    assert "| " + " | ".join(f"`{kind.__name__}`" for kind in EXAMPLES) + " |" in page
    rows = re.findall(r"^\| `(\w+)`: [^|]+((?:\| (?:yes|no) ){4})\|$", page, re.MULTILINE)
    assert {"milestones", "has_board", "previous", "solution_file"} <= {name for name, _ in rows}
    for name, cells in rows:
        has = ["yes" if getattr(find_exercise(key), name) else "no" for key in EXAMPLES.values()]
        assert re.findall(r"\w+", cells) == has, name


def test_each_step_begins_with_our_solution_of_the_step_before():
    first, *later = (find_exercise(step.name) for step in STEPS)
    assert first.previous is None
    assert [step.previous for step in later] == [first, *later[:-1]]
    assert [step.starter_file for step in later] == [step.previous.solution_file for step in later]


@pytest.mark.parametrize(
    ("old", "new", "said"),
    [
        ('bad_day = "', 'bad_day = "no_', "there is no check no_"),
        ('check = "', 'check = "no_', "there is no check no_"),
        (
            "[[checks]]",
            '[[checks]]\nname = "more"\nrule = "R"\n[[checks]]',
            "the check more has no milestone",
        ),
        ('title = "', 'title = "$NOPE ', "check_thresholds.py has no 'NOPE'"),
        ('title = "', 'titel = "', "unknown field `titel`"),
    ],
)
def test_mistake_in_the_task_of_a_step_is_named(old, new, said, tmp_path):
    path = tmp_path / "mydb-new.toml"
    path.write_text(find_exercise("mydb-1").path.read_text().replace(old, new, 1))
    with pytest.raises(KvlabError, match=rf"mydb-new\.toml has a mistake: .*{said}"):
        read_task_file(path)


@pytest.mark.parametrize("name", OPTIONAL_STEPS)
def test_optional_step_repeats_the_chapters_but_no_other_optional_step(name):
    assert {step for step, _ in find_exercise(name).earlier} == set(range(3, len(MYDB) + 1))


@pytest.mark.parametrize("name", OPTIONAL_STEPS)
def test_finale_has_a_place_for_the_button_of_each_optional_step(name):
    page = (ROOT / "docs" / "your-database.md").read_text(encoding="utf-8")
    assert f'<div data-finale="{name}"></div>' in page, "the site puts its button there"
    assert f"```console\n$ kvlab watch {name}\n```" in page, "the lab puts its button there"


def test_each_optional_step_is_offered_after_the_one_before():
    offered = []
    while left := optional_steps_left({(name, "build"): "" for name in offered}):
        offered.append(left[0].name)
    assert offered == [*OPTIONAL_STEPS]


@pytest.mark.parametrize("name", final_fuzz.STEPS)
def test_step_that_the_finale_attacks_names_its_faults(name):
    assert any(check.faults for check in find_exercise(name).checks), "keep the check survives_the_fuzzer"


@pytest.mark.parametrize(
    ("key", "fields"),
    [
        (3, {"older"}),
        ("mydb-3", {"hotspot", "like_starter", "progress", "challenge"}),
        ("zombie", {"hotspot", "like_starter"}),
        ("too-big", {"hotspot", "measured"}),
    ],
)
def test_verdict_has_only_the_fields_of_its_kind(key, fields):
    verdict = find_exercise(key).empty_verdict("a.py", 1)
    assert {*verdict.__struct_fields__} - {*BaseVerdict.__struct_fields__} == fields
    assert decode_verdict(msgspec.json.encode(verdict)) == verdict


@each_type
def test_json_has_the_keys_of_all_kinds(key):
    printed = json.loads(as_json(find_exercise(key).empty_verdict("a.py", 1)))
    empty = {"older": False, "measured": {}, "like_starter": False, "milestones": [], "hotspot": None}
    assert {name: printed[name] for name in empty} == empty
    assert "type" not in printed


@pytest.mark.processes
@pytest.mark.parametrize(
    ("key", "module", "function"),
    [("mydb-2", "mydb.checks.hashmap", "makes_room"), ("too-big", "projects.run_trials", "run_trials")],
)
def test_design_cannot_replace_a_check_that_is_imported_late(key, module, function, tmp_path):
    exercise = find_exercise(key)
    cheat = f"import sys\nsys.modules['kvlab.course.{module}'].{function} = lambda *_: None\n"
    (piece := tmp_path / exercise.piece).write_text(exercise.starter_text + cheat)
    verdict = check_piece(exercise, piece, CheckOptions(run_all=False))
    assert f"replaces kvlab.course.{module}.{function}, which is part of the checks" in verdict.problem.got


def asks_for_a_kind(node):
    """Return whether this expression tests an exercise's type, its key's type, or its name."""
    match node:
        case ast.Call(func=ast.Name("isinstance"), args=[value, kind]):
            is_a_key = re.search(r"(key|chapter|typed)$", ast.unparse(value))
            return bool(TYPE.search(ast.unparse(kind)) or (is_a_key and ast.unparse(kind) in ("int", "str")))
        case ast.Compare(comparators=[tested]) | ast.Attribute(value=tested, attr="index"):
            return bool(NAMES.search(re.sub(r"len\(\w+\)", "", ast.unparse(tested))))
    return False


@pytest.mark.long
def test_few_lines_ask_for_the_kind_of_an_exercise():
    """Does this fail? Then declare a capability in exercise_interface.py, and ask for that."""
    asking = {
        f"{path.relative_to(ROOT)}:{node.lineno}"
        for path in (ROOT / "kvlab").rglob("*.py")
        if path not in TYPE_FILES and "kvlab.course" in (text := path.read_text(encoding="utf-8"))
        for node in ast.walk(ast.parse(text))
        if asks_for_a_kind(node)
    }
    assert 0 < len(asking) <= KIND_TESTS_MAX, "\n".join(sorted(asking))


@pytest.mark.long
def test_no_function_of_the_course_has_many_parameters():
    def count(function):
        names = [one.arg for one in ast.walk(function.args) if isinstance(one, ast.arg)]
        return len({*names} - {"self", "cls"})

    assert not [
        f"{path.name}: {node.name}"
        for path in COURSE.rglob("*.py")
        for node in ast.walk(ast.parse(path.read_text(encoding="utf-8")))
        if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef) and count(node) > PARAMETERS_MAX
    ]
