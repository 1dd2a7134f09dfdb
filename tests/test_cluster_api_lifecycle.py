"""`kvlab.Cluster` in a program's life: Ctrl-C, threads, forks, pickles, memory, and the end."""

import asyncio
import gc
import inspect
import multiprocessing
import os
import pickle
import signal
import subprocess
import sys
import threading
import tracemalloc
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import psutil
import pytest

import kvlab
from kvlab import errors
from kvlab.script.session import ScriptSession
from kvlab.stages.s07_gossip import GossipNode
from kvlab.usercode.load_file import PieceFailed

ROOT = Path(__file__).parents[1]
WORLDS = ["sim", "process"]
pytestmark = pytest.mark.filterwarnings("ignore:.*use of fork.*:DeprecationWarning")


@pytest.fixture(autouse=True)
def _ctrl_c_as_in_a_terminal():
    before = signal.signal(signal.SIGINT, signal.default_int_handler)
    yield
    assert signal.signal(signal.SIGINT, before) is signal.default_int_handler


@pytest.fixture
def before(monkeypatch):
    """Return a function that makes something happen once, just before this method next runs."""

    def arrange(owner, method, happen):
        original = getattr(owner, method)

        def once(*arguments, **named):
            monkeypatch.setattr(owner, method, original)
            happen()
            return original(*arguments, **named)

        monkeypatch.setattr(owner, method, once)

    return arrange


def ctrl_c():
    signal.pthread_kill(threading.main_thread().ident, signal.SIGINT)


# -- interrupts ------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    "lines",
    [
        "wait 10m\nkill n1",
        "at 10m kill n1",
        "then wait 10m\nthen kill n1",
        "load 10/s for 10m\nkill n1",
        "wait until get cart = eggs within 10m\nkill n1",
        "wait for Keep within 10m\nkill n1",
    ],
)
def test_ctrl_c_ends_a_wait_at_once_and_the_next_lines_never_run(lines, before):
    with kvlab.Cluster(stage=4, nodes=3) as cluster:
        cluster.put("offer", "eggs", ttl="1m")
        before(ScriptSession, "do", ctrl_c)
        with pytest.raises(KeyboardInterrupt):
            cluster.run(lines)
        assert cluster.get("offer").value == "eggs"
        cluster.wait("11m")
        assert cluster.up == ["n1", "n2", "n3"]


@pytest.mark.processes
def test_ctrl_c_ends_a_wait_on_real_processes_too(before):
    with kvlab.Cluster(stage=1, world="process") as cluster:
        before(ScriptSession, "do", ctrl_c)
        with pytest.raises(KeyboardInterrupt):
            cluster.run("wait 10m\nkill n1")
        assert cluster.put("cart", "milk").ok


def test_ctrl_c_inside_a_node_lets_the_write_end_and_the_checks_know_it(before):
    with kvlab.Cluster(stage=7, nodes=3) as cluster:
        before(GossipNode, "put", ctrl_c)
        with pytest.raises(KeyboardInterrupt):
            cluster.put("cart", "milk")
        assert cluster.stored("cart", at="n2") == ["milk"]
        assert cluster.get("cart").value == "milk"
        cluster.check("all-siblings")


def test_ctrl_c_never_leaves_a_node_half_removed(before):
    with kvlab.Cluster(stage=4) as cluster:
        before(ScriptSession, "do", ctrl_c)
        with pytest.raises(KeyboardInterrupt):
            cluster.remove("n5")
        assert cluster.nodes == ["n1", "n2", "n3", "n4"]


@pytest.mark.processes
def test_the_error_of_a_line_that_ctrl_c_gave_up_is_not_logged(monkeypatch, caplog):
    given_up = threading.Event()

    async def failing_late(*_):
        ctrl_c()
        await asyncio.to_thread(given_up.wait)
        raise kvlab.UserError("no node leads")

    with kvlab.Cluster(stage=1, world="process") as cluster:
        monkeypatch.setattr(ScriptSession, "do", failing_late)
        with pytest.raises(KeyboardInterrupt):
            cluster.kill("n1")
        given_up.set()
        assert cluster.put("cart", "milk").ok
    gc.collect()  # asyncio logs an error that no code has seen when it frees the task
    assert not caplog.records


@pytest.mark.parametrize(
    "place", [(GossipNode, "put"), (ScriptSession, "do")], ids=["in a node", "in a line"]
)
def test_a_simulation_that_a_second_ctrl_c_broke_off_refuses_to_go_on(place, before):
    with kvlab.Cluster(stage=7, nodes=3) as cluster:
        before(*place, lambda: (ctrl_c(), ctrl_c()))
        with pytest.raises(KeyboardInterrupt):
            cluster.run("put cart milk")
        with pytest.raises(kvlab.UserError, match=r"KeyboardInterrupt.*Start another"):
            cluster.get("cart")


def test_a_programs_own_handler_of_ctrl_c_stays_in_charge(before):
    heard = []
    signal.signal(signal.SIGINT, lambda *_: heard.append("ctrl-c"))
    with kvlab.Cluster(stage=1) as cluster:
        before(ScriptSession, "do", ctrl_c)
        assert cluster.run("wait 1s") == ["wait 1s: done"]
    signal.signal(signal.SIGINT, signal.default_int_handler)
    assert heard == ["ctrl-c"]


def test_lines_that_were_set_for_later_end_with_the_run_that_fails():
    with kvlab.Cluster(stage=4, nodes=3) as cluster:
        with pytest.raises(kvlab.UserError, match="it is up"):
            cluster.run("at 1s kill n1\nthen restart n2")
        cluster.wait("2s")
        assert "n1" in cluster.up


# -- threads and other processes -------------------------------------------------------------------


@pytest.mark.parametrize("world", WORLDS)
def test_threads_take_turns(world):
    keys = [f"cart:{number}" for number in range(40)]
    with kvlab.Cluster(stage=1, world=world) as cluster, ThreadPoolExecutor(4) as threads:
        found = threads.map(lambda key: cluster.put(key, key).ok and cluster.get(key).value, keys)
        assert list(found) == keys


@pytest.mark.processes
def test_closing_ends_the_call_that_another_thread_waits_for(before):
    waits = threading.Event()
    with ThreadPoolExecutor() as threads, kvlab.Cluster(stage=1, world="process") as cluster:
        before(ScriptSession, "do", waits.set)
        waiting = threads.submit(cluster.wait, "10m")
        waits.wait()
    with pytest.raises(kvlab.UserError, match="closed"):
        waiting.result()


def in_a_fork(work):
    """Return what the work returns or raises in a forked process."""
    ours, theirs = multiprocessing.Pipe()

    def report():
        try:
            theirs.send(work())
        except kvlab.KvlabError as error:
            theirs.send(error)

    worker = multiprocessing.get_context("fork").Process(target=report)
    worker.start()
    try:
        assert ours.poll(30), "it hangs"
        return ours.recv()
    finally:
        worker.kill()
        worker.join()


@pytest.mark.processes
def test_a_fork_can_neither_use_nor_end_the_processes_of_its_parent():
    with kvlab.Cluster(stage=1, world="process") as cluster:
        assert "cluster.ports" in str(in_a_fork(lambda: cluster.put("cart", "milk")))
        assert in_a_fork(lambda: cluster.close() or cluster.ports) == cluster.ports
        assert cluster.put("cart", "eggs").ok


@pytest.mark.processes
def test_a_fork_has_its_own_copy_of_a_simulation():
    with kvlab.Cluster(stage=1) as cluster:
        assert in_a_fork(lambda: cluster.put("cart", "milk")).ok
        assert cluster.get("cart").value is None


@pytest.mark.processes
def test_a_fork_refuses_a_simulation_that_another_thread_was_running(before):
    inside, forked = threading.Event(), threading.Event()
    with kvlab.Cluster(stage=1) as cluster, ThreadPoolExecutor() as threads:
        before(ScriptSession, "do", lambda: (inside.set(), forked.wait()))
        threads.submit(cluster.wait, "1s")
        inside.wait()
        try:
            assert "a fork" in str(in_a_fork(lambda: cluster.get("cart")))
        finally:
            forked.set()


def test_a_cluster_says_why_it_cannot_be_pickled():
    with kvlab.Cluster(stage=1) as cluster, pytest.raises(TypeError, match="in each worker"):
        pickle.dumps(cluster)


def every_error():
    with pytest.raises(kvlab.UserError) as wrong_setting:
        kvlab.Cluster(stage=5, timeout=200)
    yield from (wrong_setting.value, PieceFailed("ring.py", 3, "it fails"), errors.ValueDiffers(b"40"))
    for _, kind in inspect.getmembers(errors, inspect.isclass):
        if issubclass(kind, kvlab.KvlabError):
            yield kind.__new__(kind, "what happened")


def test_every_error_comes_back_from_a_pool_as_it_was():
    for error in every_error():
        copy = pickle.loads(pickle.dumps(error))
        assert (type(copy), str(copy), vars(copy)) == (type(error), str(error), vars(error))


# -- the end ---------------------------------------------------------------------------------------


@pytest.mark.processes
def test_a_program_that_never_closes_ends_quietly_and_leaves_nothing(tmp_path):
    program = """
import pathlib, sys, kvlab
sys.path += [pathlib.Path("lib"), b"lib"]  # Python ignores both
clusters = [kvlab.Cluster(stage=1, world="process"), kvlab.Cluster(stage=9), kvlab.Cluster(stage=10)]
print([cluster.put("cart", "milk").ok for cluster in clusters])
"""
    environment = {**os.environ, "TMPDIR": str(tmp_path)}
    command = [sys.executable, "-W", "error", "-c", program]
    done = subprocess.run(command, cwd=ROOT, env=environment, capture_output=True, text=True, check=False)
    assert (done.stdout, done.stderr, list(tmp_path.iterdir())) == ("[True, True, True]\n", "", [])


@pytest.mark.processes
def test_a_cell_that_runs_again_ends_its_old_cluster():
    earlier = set(psutil.Process().children(recursive=True))
    cluster = kvlab.Cluster(stage=1, world="process")
    cluster.put("cart", "milk")
    (node,) = set(psutil.Process().children(recursive=True)) - earlier
    del cluster
    assert not node.is_running()


@pytest.mark.processes
def test_a_cluster_that_cannot_start_leaves_no_thread(tmp_path):
    piece = tmp_path / "store.py"
    solution = (ROOT / "chapters/01_hashmap/solution.py").read_text()
    piece.write_text(f"{solution}\nStore.__init__ = lambda *_, **__: 1 / 0\n")
    threads = set(threading.enumerate())
    with pytest.raises(kvlab.UserError) as raised:  # its traceback keeps the cluster alive
        kvlab.Cluster(stage=1, world="process", mine=piece)
    assert set(threading.enumerate()) <= threads, raised


# -- memory ----------------------------------------------------------------------------------------


def traced(work):
    """Return the bytes that the work keeps, and the most that it had at once."""
    tracemalloc.start()
    try:
        work()
        gc.collect()
        return tracemalloc.get_traced_memory()
    finally:
        tracemalloc.stop()


@pytest.mark.long
def test_an_operation_keeps_little_even_if_no_time_passes():
    with kvlab.Cluster(stage=1) as cluster:
        kept, _ = traced(lambda: all(cluster.put("cart", "milk").ok for _ in range(400)))
    assert kept / 400 < 1000


@pytest.mark.long
@pytest.mark.parametrize(
    "call",
    [
        lambda cluster, size: cluster.put("photo", b"\xff" * size),
        lambda cluster, size: cluster.put("photo", "new", only_if=b"\xff" * size),
        lambda cluster, size: cluster.get(b"\xff" * size),
        lambda cluster, size: cluster.run(f'put photo "{" " * size}"'),
    ],
    ids=["value", "only_if", "key", "line"],
)
def test_large_data_takes_a_few_copies_of_itself(call):
    with kvlab.Cluster(stage=10, nodes=3) as cluster:
        cluster.put("photo", "old")
        _, most = traced(lambda: call(cluster, 50_000))
    assert most / 50_000 < 40
