"""`kvlab.Cluster`: a cluster for a test or a notebook."""

import asyncio
import pickle
import re
import shutil
import subprocess
import sys
from datetime import timedelta
from pathlib import Path

import psutil
import pytest

import kvlab
from kvlab.course import workspace
from kvlab.course.chapters import chapter
from kvlab.errors import OwnCodeFailed
from kvlab.script import commands
from kvlab.script.session import ScriptSession
from kvlab.world.sim import SimWorld
from tests.projects.alone import ALONE

ROOT = Path(__file__).parents[1]
EXAMPLES = re.findall(
    r"```python\n(.*?)```\n\n```text\n(.*?)```", (ROOT / "docs/python.md").read_text(), re.S
)


@pytest.mark.processes
@pytest.mark.parametrize(("code", "output"), EXAMPLES, ids=range(len(EXAMPLES)))
def test_each_example_prints_what_the_page_says(code, output, capsys):
    exec(code, {"kvlab": kvlab})
    assert capsys.readouterr().out == output


def test_each_example_of_the_page_is_run():
    assert len(EXAMPLES) == (ROOT / "docs/python.md").read_text().count("```python") > 0


CALLS = {
    "put cart milk": lambda c: c.put("cart", "milk"),
    "put cart milk via n2 as ann w=3": lambda c: c.put("cart", "milk", via="n2", client="ann", w=3),
    "put cart milk ttl=90s blind": lambda c: c.put(b"cart", b"milk", ttl=timedelta(minutes=1.5), blind=True),
    "get cart via n2 as ann r=3": lambda c: c.get("cart", via="n2", client="ann", r=3),
    "del cart via cart#2 as ben": lambda c: c.delete("cart", via="cart#2", client="ben"),
    "kill n1; restart n1": lambda c: (c.kill("n1"), c.restart("n1")),
    "kill n1; restart n1 empty": lambda c: (c.kill("n1"), c.restart("n1", empty=True)),
    "blackout n1; blackout": lambda c: (c.blackout("n1"), c.blackout()),
    "pause n2; resume n2": lambda c: (c.pause("n2"), c.resume("n2")),
    "partition n1 | n2 n3 n4; heal": lambda c: (c.partition("n1", ["n2", "n3", "n4"]), c.heal()),
    "slow n1 80ms": lambda c: c.slow("n1", "80ms"),
    "skew n1 +5s; skew n2 +5s": lambda c: (c.skew("n1", "5s"), c.skew("n2", "+5s")),
    "skew n1 -5s; skew n2 -1m": lambda c: (c.skew("n1", "-5s"), c.skew("n2", timedelta(minutes=-1))),
    "add n5 zone=west weight=2; remove n1": lambda c: (c.add("n5", zone="west", weight=2), c.remove("n1")),
    "wait 2s": lambda c: c.wait("2s"),
    "wait until repairs n1 = 0 within 5s": lambda c: c.wait_until("repairs n1 = 0"),
    "wait until repairs n1 = 0 within 9s": lambda c: c.wait_until("repairs n1 = 0 # x", within="9s"),
    "check no-lost-writes": lambda c: c.check("no-lost-writes"),
}


@pytest.mark.parametrize("lines", CALLS)
def test_each_call_becomes_its_line_of_a_scenario(lines, monkeypatch):
    ran = []

    def noting(method):
        return lambda session, command, *more: ran.append(str(command)) or method(session, command, *more)

    for name in ("do", "operate"):
        monkeypatch.setattr(ScriptSession, name, noting(getattr(ScriptSession, name)))
    with kvlab.Cluster(stage=6, nodes=4, durable=True) as cluster:
        CALLS[lines](cluster)
    assert "; ".join(ran) == lines


def test_the_settings_become_the_first_line(monkeypatch):
    start, configs = SimWorld.start, []
    monkeypatch.setattr(SimWorld, "start", lambda world: configs.append(world.config) or start(world))
    kvlab.Cluster(5, nodes=3, timeout=timedelta(seconds=2), durable=True, read_repair=False).close()
    line = "cluster stage=5 nodes=3 r=2 w=2 timeout=2s durable=on read-repair=off"
    assert str(commands.StartCluster.of(configs[0])) == line


def test_run_says_what_became_of_each_line():
    with kvlab.Cluster(stage=1) as cluster:
        assert cluster.run("put cart milk\nexpect get cart = milk\nkill n1") == [
            "put cart milk: ok 0 ms via n1",
            "expect get cart = milk: yes",
            "kill n1: done",
        ]
        assert repr(cluster) == "<kvlab.Cluster: stage 1, hashmap, 0 of 1 nodes up>"
    assert repr(cluster).endswith(", closed>")


@pytest.mark.parametrize("via", [None, "n1", "cart#1", "leader"])
def test_with_all_nodes_dead_an_operation_fails_and_raises_nothing(via):
    with kvlab.Cluster(stage=10, nodes=3) as cluster:
        cluster.run("kill n1\nkill n2\nkill n3")
        answers = cluster.put("cart", "milk", via=via), cluster.get("cart", via=via), cluster.delete("cart")
        assert [answer.outcome for answer in answers] == ["failed"] * 3
        assert repr(answers[-1]) == "<Answer failed: no node is up. Restart one first>"
        with pytest.raises(kvlab.UserError, match="no node 'n9'"):
            cluster.get("cart", via="n9")


def test_a_place_that_no_running_node_has_is_a_wrong_argument():
    with kvlab.Cluster(stage=10, nodes=3) as cluster:
        cluster.run("kill n1\nkill n2")
        with pytest.raises(kvlab.UserError, match="no node leads"):
            cluster.get("cart", via="leader")


@pytest.mark.parametrize("world", ["sim", "process"])
def test_it_works_inside_a_running_loop(world):
    async def cell():
        with kvlab.Cluster(stage=1, world=world) as cluster:
            cluster.put("cart", "milk")
            await asyncio.to_thread(int)
            return cluster.get("cart").value

    assert asyncio.run(cell()) == "milk"


@pytest.mark.processes
def test_no_process_outlives_an_error_in_the_with():
    before = set(psutil.Process().children(recursive=True))
    with pytest.raises(ZeroDivisionError), kvlab.Cluster(stage=2, world="process") as cluster:  # noqa: PT012
        cluster.pause("n1")
        started = set(psutil.Process().children(recursive=True)) - before
        raise ZeroDivisionError
    assert len(started) >= 3
    assert sum(process.is_running() for process in started) <= len(started) - 3  # one may fork the nodes


@pytest.mark.parametrize("world", ["sim", "process"])
def test_a_closed_cluster_says_so(world):
    with kvlab.Cluster(stage=1, world=world) as cluster:
        cluster.close()
    with pytest.raises(kvlab.UserError, match="closed"):
        cluster.get("cart")


@pytest.mark.processes
def test_import_kvlab_imports_nothing_else():
    code = "import sys; had = {*sys.modules}; import kvlab; print(*{*sys.modules} - had)"
    assert subprocess.check_output([sys.executable, "-c", code], text=True, cwd=ROOT) == "kvlab\n"


@pytest.mark.parametrize(
    "data", ["", "via n2", 'a"b\n#c', "мляко", b"\xff\x00", "missing", "x" * 100_000], ids=len
)
def test_any_text_or_bytes_stay_what_they_are(data):
    with kvlab.Cluster(stage=3) as cluster:
        assert cluster.put(data[:50] or "k", data).ok
        assert cluster.get(data[:50] or "k").raw == (data if isinstance(data, bytes) else data.encode(),)


@pytest.mark.parametrize(
    ("arguments", "says"),
    [
        ({"stage": 99}, "The stages are 1 hashmap"),
        ({"stage": 5, "world": "real"}, '"sim" or "process"'),
        ({"stage": 5, "node": 3}, "nodes="),
        ({"stage": 5, "timeout": 500}, "ms"),
        ({"stage": 5, "w": 9}, "1 to 3"),
        ({"stage": 3, "hints": False}, "stage 8"),
        ({"stage": 5, "seed": "1 nodes=3"}, "one word"),
    ],
)
def test_a_wrong_setting_says_what_would_be_right(arguments, says):
    with pytest.raises(kvlab.UserError, match=says):
        kvlab.Cluster(**arguments)


@pytest.mark.parametrize(
    ("call", "says"),
    [
        (lambda cluster: cluster.put("cart", 7), r"Write str\(7\)"),
        (lambda cluster: cluster.put("", "milk"), "can't be empty"),
        (lambda cluster: cluster.put("cart", "milk", if_missing=True), "stage 10"),
        (lambda cluster: cluster.put("cart", "milk", only_if="", if_missing=True), "Leave out"),
        (lambda cluster: cluster.put("cart", "milk", via="cart#out"), "doesn't exist"),
        (lambda cluster: cluster.put("cart", None), "not NoneType$"),
        (lambda cluster: cluster.put("cart", "\ud800"), "half of a character"),
        (lambda cluster: cluster.put("cart", "milk", via="n9"), "n1, n2"),
        (lambda cluster: cluster.put("cart", "milk", via="n1 w=1"), "one word"),
        (lambda cluster: cluster.put("cart", "milk", ttl=5), "5s"),
        (lambda cluster: cluster.partition(["n1"], ["n2"]), "Add n3"),
        (lambda cluster: cluster.stored("cart", at="one"), "expected a node"),
        (lambda cluster: cluster.restart("n1"), "it is up"),
        (lambda cluster: cluster.check("fine"), "no-lost-writes"),
        (lambda cluster: cluster.ports, 'world="process"'),
        (lambda cluster: cluster.run("put cart milk\nkil n1"), "line 2.*`kill`"),
        (lambda cluster: cluster.run("put cart milk\nkill n7"), "line 2"),
    ],
)
def test_a_wrong_argument_changes_nothing(call, says):
    with kvlab.Cluster(stage=5, nodes=3) as cluster:
        with pytest.raises(kvlab.UserError, match=says):
            call(cluster)
        assert cluster.get("cart").value is None
        assert cluster.up == cluster.nodes == ["n1", "n2", "n3"]


def test_a_value_that_no_message_can_carry_is_stored_nowhere(monkeypatch):
    monkeypatch.setattr("kvlab.messages.FRAME_BYTES_MAX", 1000)
    with kvlab.Cluster(stage=5, nodes=3) as cluster:
        answer = cluster.put("photo", "x" * 996)
        assert (answer.outcome, cluster.stored("photo", at="n1")) == ("failed", [])
        assert "the limit is 1000" in answer.why


def test_an_answer_never_hides_a_failure_or_a_sibling():
    with kvlab.Cluster(stage=6, nodes=3) as cluster:
        cluster.put("cart", "milk")
        cluster.put("cart", "eggs", blind=True)
        with pytest.raises(kvlab.UserError, match="2 siblings"):
            _ = cluster.get("cart").value
        cluster.partition("n1", ["n2", "n3"])
        answer = cluster.get("cart", via="n1")
        with pytest.raises(kvlab.NotDone, match="didn't answer"):
            _ = answer.value
        with pytest.raises(TypeError, match=r"\.ok"):
            bool(answer)


def test_stored_finds_a_node_by_its_place_and_says_if_it_is_down():
    with kvlab.Cluster(stage=4, mine=None) as cluster:
        cluster.put("cart", "milk", blind=None)
        assert (cluster.stored("cart", at="cart#1"), cluster.stored("cart", at="cart#out")) == (["milk"], [])
        cluster.kill("cart#1")
        with pytest.raises(kvlab.NotDone, match="is dead") as raised:
            cluster.stored("cart", at="cart#1")
    copied = pickle.loads(pickle.dumps(raised.value))  # as a pool of processes hands it back
    assert (str(copied), copied.outcome) == (str(raised.value), "failed")


def test_a_check_that_fails_is_an_assertion_with_its_proof():
    with kvlab.Cluster(stage=5, nodes=3) as cluster:
        cluster.put("cart", "milk", via="n1")
        cluster.skew("n2", timedelta(minutes=-1))
        assert cluster.put("cart", "bread", via="n2").ok
        cluster.get("cart")
        with pytest.raises(AssertionError, match=r"(?s)linearizable.*bread"):
            cluster.check("linearizable")
        with pytest.raises(kvlab.ExpectationFailed) as raised:
            cluster.run("expect get cart = bread")
    copied = pickle.loads(pickle.dumps(raised.value))
    assert str(copied) == "line 1: expected get cart = bread, but found milk via n1"


def test_time_passes_and_the_ring_changes():
    with kvlab.Cluster(stage=4) as cluster:
        cluster.put("offer", "eggs", ttl=timedelta(seconds=2))
        cluster.add("n6")
        cluster.remove("offer#1")
        assert (len(cluster.nodes), cluster.get("offer").value) == (5, "eggs")
        cluster.wait("2s")
        assert cluster.get("offer").value is None
        cluster.kill("n6")
        with pytest.raises(kvlab.NotDone):
            cluster.add("n7")


def test_only_one_of_two_payments_goes_through():
    with kvlab.Cluster(stage=10, nodes=3) as cluster:
        assert cluster.put("card", "100", if_missing=True).ok
        assert cluster.put("card", "200", if_missing=True).outcome == "failed"
        assert cluster.put("card", "40", only_if="100").ok
        cluster.kill("leader")
        assert cluster.put("card", "30", only_if="100").outcome == "failed"
        assert cluster.get("card").value == "40"


def test_mine_runs_the_readers_piece(tmp_path, monkeypatch):
    piece = shutil.copy(ROOT / "chapters/04_replication/solution.py", tmp_path / "placement.py")
    text = (
        Path(piece).read_text()
        + "\n\ndef preference_list(ring, slot, n):\n    return sorted(ring.members)[:n]\n"
    )
    Path(piece).write_text(text)
    with kvlab.Cluster(stage=4, mine=piece) as cluster:
        assert cluster.replicas("cart:42") == ["n1", "n2", "n3"]
    with pytest.raises(kvlab.UserError, match="kvlab init"):
        kvlab.Cluster(stage=4, mine=tmp_path)
    monkeypatch.chdir(tmp_path)
    with pytest.raises(kvlab.UserError, match="kvlab init"):
        kvlab.Cluster(stage=4, mine=True)


def test_mine_fills_in_what_a_begun_piece_of_a_workspace_lacks(tmp_path, monkeypatch):
    mine = workspace.begin(tmp_path / "kv")
    piece = mine.piece(chapter(1))
    piece.write_text(f"{piece.read_text()}\n\ndef footprint(key, value):\n    return 1\n")
    monkeypatch.chdir(mine.folder)
    with kvlab.Cluster(stage=1, mine=True) as cluster:
        assert cluster.put("cart", "milk").ok
        assert cluster.get("cart").value == "milk"


def test_a_design_has_no_pieces_and_its_first_crash_is_raised_once(tmp_path):
    crash = "    async def run(self):\n        await self.sleep(1000 + int(self.me[1]))\n        1 / 0\n"
    (file := tmp_path / "mine.py").write_text(f"{ALONE}\n{crash}")
    with pytest.raises(kvlab.UserError, match="Leave out `mine`"):
        kvlab.Cluster(file, mine=True)
    with kvlab.Cluster(file, nodes=2) as cluster:
        with pytest.raises(OwnCodeFailed, match=r"n1 has a bug: .*ZeroDivisionError"):
            cluster.wait("2s")
        cluster.wait("2s")


@pytest.mark.parametrize("microseconds", [1500, 400, -1500])
def test_timedelta_with_a_part_of_a_millisecond_is_refused(microseconds):
    duration = timedelta(microseconds=microseconds)
    with pytest.raises(kvlab.UserError, match="whole milliseconds"):
        kvlab.Cluster(1, service_time=duration)
    with kvlab.Cluster(1) as cluster, pytest.raises(kvlab.UserError, match="whole milliseconds"):
        cluster.skew("n1", duration)
