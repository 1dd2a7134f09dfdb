"""`kvlab grade --challenge` finds the fewest servers of each file that passes, and changes no points."""

import json
import re
from pathlib import Path

import msgspec
import pytest
from click.testing import CliRunner

from kvlab.cli import main
from kvlab.course.verdict import Challenge, DayAttempt
from kvlab.grade import autograder, batch, one_submission
from tests.helpers.fake_grading import OUT, grade, points, said
from tests.helpers.gradescope import Results

__all__ = ["grade"]  # a fixture

pytestmark = pytest.mark.long

LOAD = ("--chapter", "mydb-load", "--out", "reports")
STOPPED = "the search was stopped"


def design(servers, score=8, more=""):
    return f"import kvlab\nclass Db(kvlab.Node):\n    needs = {servers}\n{more}#{score}"


CLASS = {
    "Ann/mydb_load.py": design(11),
    "Ben/mydb_load.py": design(13),
    "Cy/mydb_load.py": design(13, more="x = 1\n"),
    "Di/mydb_load.py": design(0),
    "Ed/mydb_load.py": design(3, score=7),
}


@pytest.fixture(autouse=True)
def searched(monkeypatch):
    """Let each file say how many servers it needs. With 0, its search stops. Return those numbers."""
    found = []

    def search(_exercise, verdict, _options):
        found.append(servers := int(re.search(r"needs = (\d+)", Path(verdict.piece).read_text())[1]))
        day = DayAttempt(servers=servers, is_through=True, p99_ms=181.0, messages_per_request=4.2)
        return Challenge(through=day) if servers else Challenge(problem=STOPPED)

    monkeypatch.setattr(batch, "challenge_in_a_process", search)
    return found


def test_files_that_pass_are_in_the_histogram_the_table_and_their_reports(grade):
    assert grade(CLASS, "", *LOAD, "--challenge").exit_code == 0
    assert points() == {"Ann": "8", "Ben": "8", "Cy": "8", "Di": "8", "Ed": "7"}
    notes = points(place=-1)
    assert (notes["Ann"], notes["Di"]) == ("fewest servers: 11", f"no number of servers, because {STOPPED}")
    page = (OUT / "class.html").read_text()
    bars = re.findall(r'<td>(\d+)<td style="--part: (\d+)%">(\d*)', page)
    assert bars == [("11", "50", "1"), ("12", "0", ""), ("13", "100", "2")]
    assert "no number for 1 of 4" in page
    assert "with 11 servers" in " ".join((OUT / "feedback/Ann.txt").read_text().split())
    assert "challenge" not in (OUT / "feedback/Ed.txt").read_text()


def test_next_run_repeats_no_check_and_only_the_search_that_was_stopped(grade, searched, monkeypatch):
    grade(CLASS, "", *LOAD)
    assert searched == []
    monkeypatch.setattr(batch, "check_piece", None)
    grade(CLASS, "", *LOAD, "--challenge")
    done = grade(CLASS, "", *LOAD, "--challenge", "--json")
    assert sorted(searched) == [0, 0, 11, 13, 13]
    ann = json.loads(done.stdout.splitlines()[0])
    assert ann["chapters"]["mydb-load"]["challenge"]["through"]["servers"] == 11
    grade(CLASS, "", *LOAD)
    assert "servers" not in (OUT / "class.html").read_text() + (OUT / "table.csv").read_text()


def test_challenge_needs_an_exercise_that_has_one(grade):
    assert "Add `--chapter mydb-load`" in said(grade(CLASS, "", "--chapter", "mydb-9", "--challenge"))


@pytest.mark.usefixtures("grade")
@pytest.mark.parametrize(
    ("flags", "text", "values", "output"),
    [
        (["--challenge"], design(11), [11, 181, 4.2], "with 11 servers"),
        (["--challenge"], design(0), [], f"no number, because {STOPPED}"),
        (["--challenge"], design(3, score=7), [], ""),
        ([], design(11), [], ""),
    ],
)
def test_autograder_passes_the_numbers_to_the_leaderboard(monkeypatch, flags, text, values, output):
    def write_settings(files, _out):
        Path("settings.json").write_bytes(files["settings.json"])
        return ""

    monkeypatch.setattr(autograder, "_for_gradescope", write_settings)
    CliRunner().invoke(main, ["grade", "--autograder", "gradescope", *LOAD, *flags])
    Path("submission").mkdir()
    Path("submission/mydb_load.py").write_text(text)
    one_submission.main("settings.json", "submission", "results.json")
    results = json.loads(Path("results.json").read_text())
    msgspec.convert(results, Results)
    assert [(one["value"], one["order"]) for one in results.get("leaderboard", [])] == [
        (value, "asc") for value in values
    ]
    assert output in results.get("output", "")
    assert sum(test["score"] for test in results["tests"]) == int(text[-1])
