"""The whole page: it keeps its promises, and a mistake in any of its ideas is noticed."""

import asyncio
import shutil
import subprocess
from itertools import islice, pairwise

import pytest

import kvlab
from kvlab.config import ClusterConfig
from kvlab.config_check import checked
from kvlab.design.examples import example
from kvlab.design.loader import declared
from kvlab.fuzz.judge import Kind
from kvlab.fuzz.pipeline import find_counterexample
from kvlab.fuzz.search import RUNS_WITH_MORE, hurried, search
from kvlab.promises import LOST, SAME, SIBLINGS
from kvlab.script.commands import Get, Put
from kvlab.world.process.supervisor import ProcessWorld
from tests.dynamo.lesson_scenarios import failure_of
from tests.dynamo.planted_bugs import MISTAKES
from tests.helpers.operations import ok
from tests.helpers.seeds import FIRST, each_seed

pytestmark = pytest.mark.long

IDEAS = ["ring", "replicas", "quorum", "clocks", "gossip", "hints", "trees"]
SWEPT_RUNS = 1000


def runs_of(design, seeds):
    return search(hurried(declared(design), {"nodes": 5}), seeds, sizes=())


@each_seed(SWEPT_RUNS // RUNS_WITH_MORE + 1, fixed=(2,))
def test_page_keeps_its_promises_on_five_servers(seed):
    runs = list(islice(runs_of(example("dynamo"), [seed]), None if FIRST else 5))
    assert [run.headline for run in runs if run.kind is not Kind.HOLDS] == []
    assert {LOST, SAME, SIBLINGS} <= {name for run in runs for name in run.plan.checks}


def test_customers_of_the_search_read_before_they_write_and_some_have_seen_nothing():
    lines = [
        at.command for run in islice(runs_of(example("chapter_6"), [2]), 3) for at in run.plan.operations
    ]
    puts = [(before, line) for before, line in pairwise(lines) if isinstance(line, Put)]
    after_a_read = [put for before, put in puts if before == Get(put.key, put.via, before.name)]
    assert len(after_a_read) > len(puts) / 4
    assert any(put.blind for _, put in puts)


def test_each_idea_has_a_planted_mistake():
    assert [*dict.fromkeys(name.partition(":")[0] for name in MISTAKES)] == IDEAS


@pytest.mark.corpus
@pytest.mark.parametrize("name", [name for name, mistake in MISTAKES.items() if mistake.day])
def test_day_catches_the_mistake(name, tmp_path):
    assert failure_of(MISTAKES[name].day, MISTAKES[name].planted(tmp_path)) is not None


@pytest.mark.sweep
@pytest.mark.corpus
@pytest.mark.skipif(not FIRST, reason="each search takes a quarter of a minute")
@pytest.mark.parametrize(
    "name", [name for name in MISTAKES if name.startswith(("clocks", "trees")) or not MISTAKES[name].day]
)
def test_search_finds_the_mistake_and_explains_it(name, tmp_path):
    *_, small = find_counterexample(runs_of(MISTAKES[name].planted(tmp_path), range(1, 11)))
    assert small.kind is Kind.VIOLATED
    assert small.why is not None, small.no_steps
    assert any(moment.lines for moment in small.why.steps)


def test_write_goes_on_to_other_servers_when_two_cables_are_cut():
    with kvlab.Cluster(example("dynamo"), nodes=5) as cluster:
        first, second, via = cluster.replicas("cart:42")
        cluster.run(f"lose {via} {first} 100%\nlose {via} {second} 100%\nwait 3s")
        assert cluster.put("cart:42", "milk", via=via).ok


@pytest.mark.parametrize(("name", "kept"), [("chapter_9", []), ("dynamo", ["eggs"])])
def test_write_through_a_new_disk_stays_on_the_page_but_not_after_chapter_9(name, kept):
    with kvlab.Cluster(example(name), nodes=5) as cluster:
        assert cluster.put("cart:42", "milk", via="n1", client="ann").ok
        assert cluster.put("cart:42", "milk, bread", via="n1", client="ann").ok
        cluster.kill("n1")
        cluster.restart("n1", empty=True)
        assert cluster.put("cart:42", "eggs", via="n1", client="ben").ok
        assert sorted(cluster.get("cart:42").values) == [*kept, "milk, bread"]


@pytest.mark.processes
def test_next_cluster_on_a_data_folder_reuses_no_dot_although_its_seed_is_the_same(tmp_path):
    config = checked(ClusterConfig(stage=declared(example("dynamo")), nodes=3, timeout_ms=10_000))

    async def write(value):
        async with ProcessWorld(config, data_dir=tmp_path) as world:
            ok(await world.put(b"cart:42", value, via="n1"))
            return sorted(ok(await world.get(b"cart:42")))

    assert asyncio.run(write(b"milk")) == [b"milk"]
    assert asyncio.run(write(b"eggs")) == [b"eggs", b"milk"]


def test_stand_in_keeps_its_hint_through_a_restart_and_drops_it_once_all_replicas_have_it():
    with kvlab.Cluster(example("dynamo"), nodes=5) as cluster:
        cluster.run("kill cart:42#1\nkill cart:42#2\nwait 3s\nput cart:42 milk\nwait 10ms")
        cluster.run("kill cart:42#3\nkill cart:42#out\nrestart cart:42#out\nrestart cart:42#1\nwait 4s")
        cluster.run("expect cart:42 at cart:42#1 = milk\nexpect cart:42 at cart:42#out = milk")
        cluster.run("restart cart:42#2\nrestart cart:42#3\nwait 4s\nexpect cart:42 at cart:42#out = missing")


@pytest.mark.processes
@pytest.mark.skipif(not shutil.which("redis-cli"), reason="needs redis-cli")
def test_redis_cli_works_with_two_of_five_killed_and_the_replicas_agree_afterwards():
    with kvlab.Cluster(example("dynamo"), world="process", nodes=5) as cluster:

        def redis_cli(node, *words):
            command = ["redis-cli", "-p", str(cluster.ports[node]), *words]
            return subprocess.run(command, capture_output=True, text=True, check=True).stdout.split("\n")[:-1]

        first, second, third = redis_cli("n1", "KV.WHERE", "cart:42")
        assert [first, second, third] == cluster.replicas("cart:42")
        assert {"KV.WHERE", "KV.GET"} <= {line.split()[0] for line in redis_cli("n1", "KV.HELP")}
        assert redis_cli("n1", "SET", "cart:42", "milk") == ["OK"]
        cluster.kill(first)
        cluster.kill(second)
        cluster.wait_until("get cart:42 via n1 != bread", within="30s")  # until n1 has noticed
        assert redis_cli("n1", "SET", "cart:42", "eggs") == ["OK"]
        cluster.wait_until("get cart:42 via n1 = milk eggs", within="30s")
        cluster.wait_until("cart:42 at n1 = milk eggs", within="30s")
        assert redis_cli("n1", "GET", "cart:42")[0].startswith("SIBLINGS this key has 2 values")
        context, *values = redis_cli("n1", "KV.GET", "cart:42")
        assert sorted(values) == ["eggs", "milk"]
        refused = redis_cli("n1", "KV.PUT", "cart:7", "tea", "CONTEXT", context)[0]
        assert refused.startswith("ERR this context doesn't fit cart:7")
        redis_cli("n1", "KV.PUT", "cart:42", "milk, eggs", "CONTEXT", context)
        assert redis_cli("n1", "GET", "cart:42") == ["milk, eggs"]
        cluster.restart(first)
        cluster.restart(second)
        for node in (first, second, third):
            cluster.wait_until(f'cart:42 at {node} = "milk, eggs"', within="30s")
