"""A check knows every operation that has begun, or says that it can't know them all."""

import asyncio
from random import Random

import pytest

from kvlab.check.history import Verdict
from kvlab.config import ClusterConfig
from kvlab.errors import Outcome, UserError
from kvlab.script.guarantees import judge
from kvlab.script.parse import parse_line
from kvlab.script.session import ScriptSession
from kvlab.world.sim import SimWorld
from tests.check.histories import has_an_order
from tests.script.simulated import run

CHECKS = ("linearizable", "no-lost-writes", "read-your-writes", "monotonic-reads", "failed-is-failed")


@pytest.mark.parametrize("check", CHECKS)
@pytest.mark.parametrize("write", ["put k bread", "del k"])
def test_a_write_that_waits_for_its_confirmations_may_be_read(write, check):
    report = run(f"""
        cluster stage=5 nodes=5 read-write-back=on
        put k milk via k#1 w=3
        hold Kept to k#out as answers
        at 0ms {write} via k#out
        then wait 20ms
        then get k via k#1
        then check {check}
        then release answers
    """)
    assert report.failure is None


def test_a_running_write_replaces_what_its_client_has_seen():
    report = run("""
        cluster stage=6 nodes=3
        put k milk via n2 w=3
        hold Kept to n2 as answers
        at 0ms put k bread via n2
        then wait 20ms
        then expect get k via n1 = bread
        then check all-siblings
        then release answers
    """)
    assert report.failure is None


def test_a_running_write_with_an_if_may_be_read():
    report = run("""
        cluster stage=10 nodes=3
        elect n1
        put k 100 via n2
        hold Decided to n2 as answers
        at 0ms put k 40 via n2 if 100
        then wait 50ms
        then expect get k via n1 = 40
        then check linearizable
        then release answers
    """)
    assert report.failure is None


def in_a_session(config, play):
    world = SimWorld(config)

    async def main():
        async with world:
            return await play(ScriptSession(world))

    return world.run(main())


def test_a_canceled_write_stays_in_the_history_as_unknown():
    async def play(session):
        write = asyncio.create_task(session.do(parse_line("put k bread")))
        await asyncio.sleep(0.0004)
        write.cancel()
        await asyncio.sleep(0.1)
        await session.do(parse_line("get k"))
        return session.history, await judge(session, "linearizable")

    (write, read), judgement = in_a_session(ClusterConfig(stage=5), play)
    assert (write.outcome, read.found, judgement.verdict) == (Outcome.UNKNOWN, (b"bread",), Verdict.OK)


def test_a_write_that_could_not_begin_is_not_in_the_history():
    async def play(session):
        await session.do(parse_line("kill n1"))
        with pytest.raises(UserError, match="no node is up"):
            await session.do(parse_line("put k bread"))
        return session.all_begun()

    assert in_a_session(ClusterConfig(stage=1), play) == []


@pytest.mark.long
@pytest.mark.parametrize("write_back", [True, False])
def test_a_check_at_any_moment_agrees_with_brute_force_on_the_finished_run(write_back):
    """If the finished run has an order, each earlier moment has one too."""

    async def play(session):
        await session.do(parse_line("slow n1 10ms+-10ms"))
        lines = []
        for number in range(7):
            what = random.choice([f"put k {number % 3}", "get k", "get k", "del k"])
            lines.append(f"at {random.randrange(30)}ms {what} via n{random.randint(1, 4)}")
        running = asyncio.gather(*(session.do(parse_line(line)) for line in lines))
        verdicts = []
        while not running.done():
            await asyncio.sleep(0.002)
            verdicts.append((await judge(session, "linearizable")).verdict)
        return verdicts, session.history

    for seed in range(25):
        random = Random(seed)
        config = ClusterConfig(stage=5, nodes=4, seed=seed, read_write_back=write_back)
        verdicts, history = in_a_session(config, play)
        if has_an_order(history):
            assert set(verdicts) == {Verdict.OK}, seed
        else:
            assert verdicts[-1] is Verdict.ILLEGAL, seed


@pytest.mark.parametrize(("watched", "write"), [(True, "put"), (True, "delete"), (False, "put")])
def test_a_write_of_a_redis_client_proves_nothing_against_the_store(watched, write, monkeypatch):
    async def play(session):
        world = session.world
        if watched:
            world.watch(lambda event: None)
        monkeypatch.setattr(world, "kind", "process")
        await session.do(parse_line("put k milk"))
        await (world.put(b"k", b"bread") if write == "put" else world.delete(b"k"))
        await session.do(parse_line("get k"))
        return await judge(session, "linearizable")

    judgement = in_a_session(ClusterConfig(stage=1), play)
    assert judgement.verdict is Verdict.UNDECIDED
    assert "Redis client" in judgement.sentence


def test_on_real_processes_a_lost_write_of_the_script_is_still_proven(monkeypatch):
    async def play(session):
        session.world.watch(lambda event: None)
        monkeypatch.setattr(session.world, "kind", "process")
        for line in ("put k milk", "kill n1", "restart n1", "get k"):
            await session.do(parse_line(line))
        return await judge(session, "linearizable")

    assert in_a_session(ClusterConfig(stage=1), play).verdict is Verdict.ILLEGAL
