"""A saved win is judged wherever it's handed in."""

import json
from pathlib import Path

import pytest

from kvlab.course.catalog import find_exercise, our_cases
from kvlab.game.controller import solved
from kvlab.game.level import level_of
from kvlab.grade import batch, one_submission
from kvlab.grade.load_class import gather
from kvlab.grade.saved_games import wins_in
from tests.cases.fixtures import CACHE, LEVEL, REPAIR, WITH_LEVEL, kvlab, put, teachers
from tests.cases.fixtures import mine as mine
from tests.cases.repairs import RIGHT, repaired
from tests.helpers.fake_grading import OUT, checked, rows, said

pytestmark = pytest.mark.long

FILE = "cases/stale-cache/break.scenario"
READ = "begin get cart:42 via n2 as ben\n"


def win(key):
    return solved(level_of(find_exercise(key))).scenario()


@pytest.mark.corpus
@pytest.mark.parametrize("case", our_cases())
def test_break_judges_a_win_on_the_starter_and_runs_no_other_code(case, mine):
    mine.piece(find_exercise(case)).write_text("open('ran', 'w').close()")
    put(f"cases/{case}/break.scenario", win(case))
    result = kvlab(f"break {case}")
    assert (result.exit_code, "is broken" in result.output) == (0, True), result.output
    assert (case, "break") in mine.noted()
    assert not list(Path().rglob("ran"))


@pytest.mark.parametrize(
    ("old", "new", "code", "why"),
    [
        (f"\n\n{READ}", f"\n\n{READ}deliver read_ok from n1 to n2\n{READ}", 1, "keeps its promise"),
        (f"to n2\n{READ}", "to n2\n", 1, "ends before the game is over"),
        ("deliver forget from n1 to n3", "kill n1", 2, "the level doesn't offer this move"),
        ("nodes=3", "nodes=4", 2, "nodes=3"),
        ("stale_cache.py", "zombie.py", 2, "stage=stale_cache.py"),
        ("milk via", "eggs via", 2, "put cart:42 milk via n1"),
        ("\n", "  # mine\r\n\r\n", 0, "is broken"),
    ],
    ids=["lost", "unfinished", "no move", "cluster", "another case", "setup", "comments"],
)
def test_only_a_game_of_the_level_wins(old, new, code, why, mine):
    result = kvlab(f"break stale-cache {put('a.scenario', win('stale-cache').replace(old, new))}")
    assert (result.exit_code, why in said(result)) == (code, True), result.output
    assert bool(mine.noted()) == (code == 0)


def test_run_fails_until_your_file_is_repaired(mine):
    put(FILE, win("stale-cache"))
    broken = kvlab(f"run {FILE} --world sim")
    assert (broken.exit_code, "no-lost-writes" in broken.output) == (1, True)
    assert not json.loads(kvlab(f"run {FILE} --world sim --json").stdout.splitlines()[-1])["holds"]
    mine.piece(CACHE).write_text(REPAIR)
    held = kvlab(f"run {FILE} --world sim")
    assert (held.exit_code, "doesn't break no-lost-writes" in said(held)) == (0, True)


def test_run_doesnt_blame_the_win_if_your_repair_sends_other_messages(mine):
    mine.piece(CACHE).write_text(REPAIR.replace("in self.nodes:", "in reversed(self.nodes):"))
    result = kvlab(f"run {put(FILE, win('stale-cache'))} --world sim")
    assert (result.exit_code, "Fix 1 line" in result.output) == (2, False)
    assert "`kvlab check stale-cache`" in said(result)


def test_run_names_the_request_that_your_repair_leaves_waiting(mine):
    mine.add(find_exercise("two-owners"))
    file = put("cases/two-owners/break.scenario", win("two-owners"))
    assert "still waits" not in said(kvlab(f"run {file} --world sim"))
    repair = repaired("two-owners", RIGHT["two-owners"]["waits only for owners"])
    mine.piece(find_exercise("two-owners")).write_text(repair)
    assert "Ben's get still waits for its answer" in said(kvlab(f"run {file} --world sim"))


@pytest.mark.processes
def test_run_on_real_processes_doesnt_ask_you_to_change_a_win():
    result = kvlab(f"run {put('a.scenario', win(1))} --world process")
    assert (result.exit_code, "--world sim" in said(result), "Fix" in said(result)) == (2, True, False)


def test_run_judges_the_win_of_a_teachers_case():
    teachers(WITH_LEVEL)
    kvlab("reset ../teacher/seats.toml")
    kvlab("break seats --play --plain", "1\n1\nq\n")
    assert kvlab("run projects/seats/break.scenario --world sim").exit_code == 1
    assert kvlab("break seats").exit_code == 0


def test_run_names_the_promise_that_a_chapters_win_breaks_and_keeps_its_exit_code():
    result = kvlab(f"run {put('a.scenario', win(5))} --world sim")
    assert (result.exit_code, "breaks read-your-writes" in said(result)) == (0, True)


@pytest.mark.parametrize(
    ("lines", "more"), [(None, "expect get cart:42 via n2 = milk"), (4, "kill n1\nrestart n1 empty"), (4, "")]
)
def test_run_adds_no_verdict_to_a_scenario_of_your_own(lines, more):
    put(FILE, "\n".join([*win("stale-cache").splitlines()[:lines], more]))
    result = kvlab(f"run {FILE} --world sim")
    assert (result.exit_code, "no-lost-writes" in result.output) == (0, False)


def test_run_doesnt_blame_the_messages_of_a_file_that_is_missing():
    result = kvlab(f"run {put('a.scenario', win('stale-cache'))} --world sim")
    assert (result.exit_code, "other messages" in said(result)) == (2, False)


@pytest.mark.parametrize(
    ("folder", "stage", "keys"),
    [
        ("projects/hw3", "3", [3]),
        ("01_hashmap", "stale_cache.py", ["stale-cache"]),
        ("projects/rush", "stale_cache.py", []),
        ("work", "mine.py", [None]),
    ],
)
def test_win_belongs_to_the_exercise_of_its_cluster_unless_it_is_in_a_handout(folder, stage, keys):
    put(f"class/ann/{folder}/break.scenario", f"cluster stage={stage}\n")
    put("class/ben/ring.py", "")
    ann, _ = gather([Path("class")]).submissions
    assert [one.of and one.of.key for one in wins_in(ann, [])] == keys


@pytest.fixture
def _class(monkeypatch):
    monkeypatch.setattr(batch, "check_piece", checked)
    for student in ("Ann Lee", "Ben Roe"):
        put(f"class/{student}/store.py", "class Store: pass #3")
    put("list.csv", "name,id\nAnn Lee,101\nBen Roe,102\n")


@pytest.mark.processes
@pytest.mark.usefixtures("_class")
def test_grade_shows_wins_to_the_teacher_and_changes_no_points(monkeypatch):
    def gradebook():
        return [(OUT / name).read_bytes() for name in ("table.csv", "grades.csv", "feedback/Ann Lee.txt")]

    kvlab("grade class list.csv")
    before = gradebook()
    assert not (OUT / "wins.csv").exists()
    put("class/Ann Lee/break (1).scenario", win(1))
    put("class/Ann Lee/won.scenario", win("stale-cache"))
    put("class/Ann Lee/notes.scenario", "cluster stage=1\n")
    put("class/Ben Roe/break.scenario", "cluster stage=1\nput cart:1 milk\n")
    put("class/Ben Roe/03_ring/break.scenario", find_exercise(3).file("break.scenario").read_text())
    put("class/Ben Roe/zombie/break.scenario", "I won!")
    result = kvlab("grade class list.csv")
    assert [row[:4] for row in rows(OUT / "wins.csv")[1:]] == [
        ["Ann Lee", "101", "chapter 1", "won"],
        ["Ann Lee", "101", "case stale-cache", "won"],
        ["Ben Roe", "102", "chapter 1", "not won"],
        ["Ben Roe", "102", "case zombie", "refused"],
    ]
    assert (result.exit_code, gradebook()) == (0, before)
    assert "ch 1: 1 of 2 won" in said(result)
    assert sum("wins.csv" in row[-1] for row in rows(OUT / "files.csv")) == 4
    monkeypatch.setattr("subprocess.Popen", None)  # nothing is played twice
    ann, _ = map(json.loads, kvlab("grade class --chapter 1 --out reports --json").stdout.splitlines())
    assert [(one["chapter"], one["result"]) for one in ann["wins"]] == [(1, "won")]


@pytest.mark.processes
@pytest.mark.usefixtures("_class")
def test_endless_scenario_is_not_judged_and_doesnt_stop_the_grading():
    put("class/Ann Lee/break.scenario", "cluster stage=7 n=3 r=2 w=2\n" + "wait 1440m\n" * 100)
    assert kvlab("grade class --limit 1").exit_code == 0
    assert [row[3:5] for row in rows(OUT / "wins.csv")[1:]] == [["not judged", "it took more than 1 s"]]


@pytest.mark.processes
@pytest.mark.usefixtures("_class")
def test_autograder_tells_of_a_win():
    put("class/Ann Lee/break.scenario", win(1))
    put("settings.json", '{"service": "gradescope", "chapters": [1]}')
    one_submission.main("settings.json", "class/Ann Lee", "results.json")
    results = json.loads(Path("results.json").read_text())
    assert (results["score"], "break.scenario: won" in results["output"]) == (3, True)


@pytest.mark.processes
def test_win_is_played_again_once_the_teacher_has_changed_the_level():
    of = teachers(WITH_LEVEL)
    put("class/Ann Lee/break.scenario", solved(level_of(of)).scenario())
    results = []
    for level in (LEVEL, LEVEL.replace("put seat:1 ann", "put seat:1 ben")):
        teachers(WITH_LEVEL, level=level)
        kvlab("grade class --case ../teacher/seats.toml --out reports")
        results += [row[3] for row in rows(OUT / "wins.csv")[1:]]
    assert results == ["won", "refused"]
