"""The verdict is the same with one core or many, and no worker stays behind."""

import os
import select
import signal
import threading
from contextlib import closing
from pathlib import Path

import pytest

from kvlab.course.catalog import find_exercise
from kvlab.course.engine.part_executor import Executor
from kvlab.course.engine.run_checks import PartRunner
from kvlab.course.engine.worker_pool import WorkerPool
from kvlab.course.mydb.step import mydb
from kvlab.course.runner.child_process import GraderProcess, check_piece
from kvlab.course.runner.job import CheckOptions
from tests.course.verdicts import EACH_CHECK, timeless
from tests.helpers.seeds import sample
from tests.mydb.edits import edited
from tests.projects.alone import ALONE
from tests.projects.runaway_slips import SECOND_TRIAL

pytestmark = pytest.mark.processes

PUT = "self.store[key] = value"


def the_same_with_any_cores(of, piece, **options):
    alone = timeless(check_piece(of, piece, CheckOptions(**options)))
    assert timeless(check_piece(of, piece, CheckOptions(cores=3, **options))) == alone
    return alone


@pytest.mark.sweep
@pytest.mark.parametrize(("step", "edits"), sample(EACH_CHECK, one_in=19))
def test_wrong_file_gets_the_same_report(step, edits, tmp_path):
    assert not the_same_with_any_cores(mydb(step), edited(step, edits, tmp_path), run_all=False).passed


def test_all_checks_go_on_after_a_failure_and_only_the_first_is_traced(tmp_path):
    verdict = the_same_with_any_cores(mydb(1), mydb(1).starter_file, run_all=True)
    assert len(verdict.failures) == len(verdict.checks)
    (piece := tmp_path / "alone.py").write_text(ALONE)
    of = find_exercise("too-big")
    first, *others = the_same_with_any_cores(of, piece, only=of.check_names[:4]).failures
    assert first.failure.counterexample.calls
    assert {check.failure.counterexample.calls for check in others} == {()}


@pytest.mark.parametrize(
    ("line", "problem"),
    [
        ("import posix; posix._exit(0)", "the process ended at once"),
        ("kvlab.Node.each = lambda: 0", "replaces"),
    ],
)
def test_what_ends_a_worker_is_reported_as_without_workers(line, problem, tmp_path):
    (piece := tmp_path / "alone.py").write_text(ALONE.replace(PUT, line))
    assert problem in the_same_with_any_cores(find_exercise("too-big"), piece, run_all=False).problem.got


@pytest.mark.parametrize("mistake", [{}, {"store[key] = value": "store[key] = 1 / 0"}])
def test_grader_does_the_parts_of_workers_that_are_gone(mistake, tmp_path):
    ends_each_worker = "import posix, kvlab\nif posix.getpid() != posix.getpgrp():\n    posix._exit(9)"
    piece = edited(1, {"import kvlab": ends_each_worker} | mistake, tmp_path)
    assert the_same_with_any_cores(mydb(1), piece, run_all=False).passed == (not mistake)


@pytest.mark.skipif(not hasattr(os, "pidfd_open"), reason="it looks at Linux's list of processes")
def test_killed_grader_leaves_no_worker(tmp_path):
    (piece := tmp_path / "alone.py").write_text(ALONE.replace(PUT, "sum(iter(int, 1))"))
    process, workers = GraderProcess(), []

    def kill_when_they_work(status):
        if status.total and not workers:
            workers.extend(map(os.pidfd_open, children_of(process.pid)))
            process.kill()

    verdict = check_piece(
        find_exercise("too-big"), piece, CheckOptions(cores=2), process=process, report=kill_when_they_work
    )
    assert (len(workers), verdict.is_grade) == (2, False)
    for worker in workers:
        assert select.select([worker], [], [], 60)[0], "a worker still runs"
        os.close(worker)


@pytest.mark.parametrize("ending", [signal.SIGHUP, signal.SIGTERM])
def test_closed_terminal_ends_the_grader(ending, tmp_path):
    (piece := tmp_path / "alone.py").write_text(ALONE.replace(PUT, "sum(iter(int, 1))"))
    process, to_send = GraderProcess(), [ending]

    def hang_up(status):
        if status.total and to_send:
            signal.pthread_kill(threading.main_thread().ident, to_send.pop())

    before = signal.signal(ending, signal.SIG_DFL)  # the tests may run under nohup
    with pytest.raises(SystemExit, match=str(128 + ending)):
        check_piece(find_exercise("too-big"), piece, process=process, report=hang_up)
    assert signal.signal(ending, before) == signal.SIG_DFL
    with pytest.raises(ProcessLookupError):
        os.kill(process.pid, 0)


def children_of(pid):
    for stat in Path("/proc").glob("[0-9]*/stat"):
        try:
            parent = stat.read_text().rpartition(")")[2].split()[1]
        except OSError:  # it has just ended
            continue
        if int(parent) == pid:
            yield int(stat.parent.name)


@pytest.mark.skipif(not hasattr(os, "pidfd_open"), reason="it looks at Linux's list of processes")
@pytest.mark.parametrize(
    ("slip", "keep_going", "workers"), [(True, False, 1), (True, True, 2), (False, False, 2)]
)
def test_other_workers_stop_when_the_data_of_the_next_part_runs_away(
    slip, keep_going, workers, tmp_path, monkeypatch
):
    monkeypatch.setattr("kvlab.course.engine.part_executor.NEWS_S", 0)
    monkeypatch.setattr("kvlab.course.engine.data_growth.WORK_BYTES", 8_000_000)
    piece = edited(7, SECOND_TRIAL["rumors pile up"].edits if slip else {}, tmp_path)
    local = Executor(PartRunner(mydb(7), piece, seed=1), verify=lambda: None)
    before = {*children_of(os.getpid())}
    with closing(WorkerPool(local, 2, keep_going=keep_going, current="")) as pool:
        assert pool.result(mydb(7).check_parts()[:1], lambda: None).passed != slip
        assert len({*children_of(os.getpid())} - before) == workers
