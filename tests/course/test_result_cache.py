"""Nothing is computed twice, and a stored result is never taken for that of another text, or for a grade."""

import sys

import pytest
from click.testing import CliRunner
from msgspec import to_builtins
from msgspec.structs import replace

from kvlab.cli import main
from kvlab.course import workspace
from kvlab.course.catalog import find_exercise
from kvlab.course.digests import digest
from kvlab.course.engine.part_executor import Executor
from kvlab.course.engine.reuse_results import still_valid
from kvlab.course.mydb.solutions import solution_text
from kvlab.course.mydb.step import mydb
from kvlab.course.progress import user_state
from kvlab.course.runner import child_process, result_cache
from kvlab.course.runner.design_checker import DesignChecker
from kvlab.course.runner.job import Caching, CheckOptions
from kvlab.course.runner.result_cache import ResultCache
from kvlab.course.verdict import Check, CheckOutcome, Checkpoint, PartResults
from kvlab.explain.violation import Crash
from tests.course.verdicts import EACH_CHECK, timeless
from tests.helpers.seeds import sample
from tests.mydb.edits import WRONG, edited

PRINTS = {"import kvlab": "import kvlab\nprint('hello')"}
OF = mydb(1)
INTERRUPTED = replace(OF.empty_verdict("mydb_1.py", 1), accident="it was ended")


def graded(of, piece, known=None, **options):
    results = {}
    verdict = DesignChecker(
        of, piece, CheckOptions(run_all=False, **options), on_result=results.__setitem__
    ).verdict(known)
    return timeless(verdict), PartResults(piece.read_text(), results)


def assert_comments_only_move_lines(of, piece, monkeypatch, **options):
    _, known = graded(of, piece, **options)
    piece.write_text("# one\n\n" + piece.read_text().replace("\n    async def", "\n    # two\n    async def"))
    fresh, _ = graded(of, piece, **options)
    if fresh.passed or not isinstance(fresh.first.failure.counterexample.violation, Crash):
        monkeypatch.delattr(Executor, "run")
    assert to_builtins(graded(of, piece, known, **options)[0]) == to_builtins(fresh)


@pytest.mark.long
@pytest.mark.sweep
@pytest.mark.corpus
@pytest.mark.parametrize(
    ("step", "edits"), [(1, {}), (1, {"self.disk": "self.disc"}), *sample(EACH_CHECK, one_in=19)]
)
def test_new_comment_runs_no_milestone_again(step, edits, tmp_path, monkeypatch):
    assert_comments_only_move_lines(mydb(step), edited(step, PRINTS | edits, tmp_path), monkeypatch)


@pytest.mark.long
def test_new_comment_starts_no_new_search(tmp_path, monkeypatch):
    piece = edited(2, WRONG[2, "survives_the_fuzzer"][0], tmp_path)
    assert_comments_only_move_lines(mydb(2), piece, monkeypatch, only=["survives_the_fuzzer"])


@pytest.mark.long
def test_new_comment_runs_no_check_of_a_case_again(tmp_path, monkeypatch):
    of = find_exercise("stale-cache")
    (piece := tmp_path / of.piece).write_text(of.starter_text)
    assert_comments_only_move_lines(of, piece, monkeypatch)


@pytest.mark.parametrize(
    "text", ["f(1); g(3)", "f(True); g(2)", "import nothing\nf(1); g(2)", "f(1)\ng(2)", "f(", "f(1); g(2)\0"]
)
def test_other_code_keeps_no_result(text):
    known = PartResults("f(1); g(2)", {"a/0": Check("a", "", CheckOutcome.PASSED)})
    assert still_valid(known, "f( 1 ); g(2)  # the same")
    assert not still_valid(known, text)


@pytest.mark.long
@pytest.mark.parametrize("step_edits", [{}, {"pop(0)": "pop()"}], ids=["pass", "failure"])
@pytest.mark.parametrize(
    "logs",
    [
        "import logging; logging.basicConfig(format='at %(lineno)d'); logging.error('')",
        "from inspect import currentframe; print(currentframe().f_lineno)",
    ],
)
def test_line_number_in_a_logged_text_follows_a_new_comment(logs, step_edits, tmp_path):
    piece = edited(1, {"import kvlab": f"import kvlab\n{logs}"} | step_edits, tmp_path)
    _, known = graded(OF, piece, restricted=False)
    piece.write_text("# one\n# two\n" + piece.read_text())
    reused, fresh = (graded(OF, piece, results, restricted=False)[0] for results in (known, None))
    assert to_builtins(reused) == to_builtins(fresh)


@pytest.fixture
def piece(tmp_path):
    """A file that is at its second milestone, and has a stored verdict."""
    (piece := tmp_path / OF.piece).write_text(solution_text(1, 1))
    verdict, known = graded(OF, piece, restricted=False)
    cache(piece).store(known.results, verdict)
    return piece


def cache(piece, of=OF, **options):
    return ResultCache(of, piece, CheckOptions(**{"run_all": False, "caching": Caching.REUSE, **options}))


@pytest.mark.long
def test_stored_verdict_is_for_one_exercise_seed_python_kvlab_and_text(piece, monkeypatch):
    assert cache(piece).verdict().first
    for other in ({"seed": 2}, {"of": mydb(2)}, {"previous_text": "x"}, {"caching": Caching.REFRESH}):
        assert not cache(piece, **other).parts.results
    for update in ((sys, "version", "3.99"), (result_cache, "_kvlab_files", list)):
        with monkeypatch.context() as patch:
            patch.setattr(*update)
            assert not cache(piece).parts.results
    with monkeypatch.context() as patch:
        patch.setenv("PYTHONOPTIMIZE", "1")  # it skips each `assert`
        assert not cache(piece).parts.results
    piece.write_text(piece.read_text() + "# new\n")
    assert cache(piece).verdict() is None


def test_update_of_a_file_in_a_subfolder_changes_the_cache_key(tmp_path):
    files_in = result_cache._files_in  # noqa: SLF001  # a process computes the key only once
    (checks := tmp_path / "mydb" / "checks").mkdir(parents=True)
    (checks / "ring.py").write_text("GOAL = 1")
    before = [*files_in(tmp_path)]
    (checks / "__pycache__").mkdir()
    (checks / "__pycache__" / "ring.py").touch()
    assert [*files_in(tmp_path)] == before
    (checks / "ring.py").write_text("GOAL = 10")
    assert [*files_in(tmp_path)] != before


def test_stored_verdict_follows_the_checkpoint_of_now(piece):
    all_passed = Checkpoint(tuple(one.name for one in OF.milestones), "x")
    assert cache(piece, checkpoint=all_passed).verdict().progress.has_regressed
    assert not cache(piece, checkpoint=Checkpoint((), "x")).verdict().progress.is_begun


def test_results_of_another_save_are_not_stored(piece):
    old = cache(piece)
    piece.write_text(solution_text(1))
    cache(piece).store(old.parts.results, old.verdict())
    assert cache(piece).verdict() is None


@pytest.mark.long
def test_interrupted_check_of_a_new_comment_keeps_the_failure(piece):
    old = cache(piece).parts
    piece.write_text(text := old.text + "# new\n")
    passed = {name: one for name, one in still_valid(old, text).items() if one.passed}
    cache(piece).store(passed, INTERRUPTED)
    assert cache(piece).parts == old


@pytest.mark.long
def test_interrupted_check_of_new_code_inherits_nothing(piece):
    piece.write_text(text := solution_text(1))
    results = {"a/0": Check("a", "", CheckOutcome.PASSED, digest=digest(text))}
    cache(piece).store(results, INTERRUPTED)
    assert (cache(piece).parts, cache(piece).verdict()) == (PartResults(text, results), None)


@pytest.mark.long
def test_cache_stays_small_and_survives_damage(piece, monkeypatch):
    monkeypatch.setattr(result_cache, "FILES_MAX", 2)
    results, folder = cache(piece).parts.results, user_state.folder() / "results"
    for seed in (2, 3, 4):
        cache(piece, seed=seed).store(results, INTERRUPTED)
    assert len([*folder.iterdir()]) == 2
    for file in folder.iterdir():
        file.write_bytes(b'{"parts": "\xff')
    assert not cache(piece, seed=4).parts.results
    monkeypatch.setenv("XDG_STATE_HOME", str(piece))  # no folder can be made there
    cache(piece).store(results, INTERRUPTED)
    assert not cache(piece).parts.results


@pytest.mark.processes
def test_only_commands_for_a_person_reuse_a_verdict(tmp_path, monkeypatch):
    mine = workspace.begin(tmp_path / "kv")
    monkeypatch.chdir(mine.folder)
    monkeypatch.setattr("kvlab.course.runner.debug_process.debug_design", lambda *_: None)
    CliRunner().invoke(main, ["check", "mydb-1"])
    mine.piece(OF).write_text(solution_text(1, 1))
    jobs, run = [], child_process.GraderProcess.run
    monkeypatch.setattr(child_process.GraderProcess, "run", lambda *args: jobs.append(args[1]) or run(*args))

    def jobs_of(line):
        jobs.clear()
        assert "ilestone" in CliRunner().invoke(main, line.split()).output
        return jobs

    assert jobs_of("check mydb-1")
    for line in ("hint mydb-1", "check mydb-1 --play --plain", "check mydb-1 --pdb"):
        assert not jobs_of(line), line
    assert not jobs_of("check mydb-1")[0].known.results, "a pipe may be an autograder"
    for option in ("--json", "--junit out.xml", "--gradescope out.json"):
        assert jobs_of(f"check mydb-1 {option}")[0].known is None
