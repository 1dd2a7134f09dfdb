"""A design with @kvlab.replicas gets and loses servers, in the simulator."""

import asyncio

import pytest

import kvlab
from kvlab.errors import UserError
from kvlab.lab.captions.scene_caption import about
from kvlab.lab.picture.animation import Film
from kvlab.trace import events
from kvlab.trace.cluster_state import Model, summary_events
from tests.design.members import LOCAL, views

MOVING = """
@kvlab.replicas
def owners(self, key):
    return self.nodes[-2:]

async def put(self, key, value):
    await self.each(self.owners(key), self.keep, key, value)

async def get(self, key):
    return await self.call(self.owners(key)[-1], self.fetch, key)

async def keep(self, key, value):
    self.store[key] = value

async def fetch(self, key):
    return self.store.get(key)

async def run(self):
    await self.sleep(100)
    for key, value in list(self.store.items()):
        await self.put(key, value)
        if self.me not in self.owners(key):
            del self.store[key]
"""
"""The last two servers keep all keys. After a start, each server passes on what it has."""


def test_all_servers_get_the_new_members_in_the_order_of_their_numbers(start):
    cluster = start(LOCAL)
    assert cluster.run("add n10\nremove n2\nadd n4") == [
        "add n10: ok, kvlab stopped all servers, and started them with n10",
        "remove n2: ok, kvlab stopped all servers, and started them without n2",
        "add n4: ok, kvlab stopped all servers, and started them with n4",
    ]
    assert cluster.nodes == ["n1", "n3", "n4", "n10"]
    assert views(cluster) == dict.fromkeys(cluster.nodes, "n1 n3 n4 n10")


@pytest.mark.long
def test_checks_and_places_go_by_the_current_members(start):
    cluster = start(MOVING)
    cluster.put("cart", "milk")
    cluster.add("n4")
    with pytest.raises(kvlab.ExpectationFailed, match="n4"):
        cluster.check("convergence")
    cluster.run("wait 1s\nexpect cart at cart#2 = milk\nkill cart#1\nremove cart#1\nwait 1s")
    assert cluster.replicas("cart") == ["n2", "n4"]
    cluster.run("check convergence\ncheck no-lost-writes")


def test_dead_server_stays_dead_and_sees_the_new_members_after_its_restart(start):
    cluster = start(LOCAL)
    cluster.put("cart", "milk", via="n2")
    assert cluster.run("kill n2\nadd n4")[1].endswith("with n4. n2 stays dead")
    assert cluster.up == ["n1", "n3", "n4"]
    cluster.restart("n2")
    assert (views(cluster)["n2"], cluster.stored("cart", at="n2")) == ("n1 n2 n3 n4", ["milk"])
    cluster.kill("n2")
    cluster.restart("n2", empty=True)
    assert (views(cluster)["n2"], cluster.stored("cart", at="n2")) == ("n1 n2 n3 n4", [])


def test_members_can_change_while_no_server_runs(start):
    cluster = start(LOCAL, nodes=2)
    said = cluster.run("blackout\nremove n1\nadd n3\nremove n3")
    assert said[1].startswith("remove n1: ok, no server was running. kvlab has removed n1")
    assert said[2] == "add n3: ok, no server was running. kvlab has started n3. n2 stays dead"
    assert said[3].startswith("remove n3: ok, kvlab stopped n3, and removed it")
    with pytest.raises(UserError, match="n2 is the last server"):
        cluster.remove("n2")


def test_paused_server_blocks_the_change(start):
    cluster = start(LOCAL)
    cluster.pause("n2")
    for change in ("add n4", "remove n1", "remove n2"):
        with pytest.raises(UserError, match=r"n2 is paused.*Resume it or kill it first"):
            cluster.run(change)
    assert views(cluster) == {"n1": "n1 n2 n3", "n3": "n1 n2 n3"}


def test_running_server_with_the_only_copy_stays_until_it_is_killed(start):
    cluster = start(LOCAL)
    for key in "abcdef":
        cluster.put(key, "milk", via="n2")
    cluster.put("a", "milk", via="n3")
    with pytest.raises(kvlab.NotDone, match="only running server that has b, c, d and 2 more keys, so it st"):
        cluster.remove("n2")
    assert "has n2's value of b, c, d and 2 more keys" in cluster.run("kill n2\nremove n2")[1]


def test_removal_names_a_value_that_differs_from_all_others(start):
    cluster = start(LOCAL)
    cluster.run("put cart milk via n1\nput cart eggs via n2")
    assert "No remaining server has n2's value of cart" in cluster.run("remove n2")[0]
    assert cluster.run("add n2")[0].endswith("n2 starts empty, without the data that it once had")
    assert cluster.stored("cart", at="n2") == []


@pytest.mark.parametrize(
    ("crash", "why"),
    [
        ("def __init__(self):\n    self.store.clear() if 'n4' in self.nodes else 0\n    {}", "line 14"),
        ("async def run(self):\n    {}", "n1 has a bug: mine.py, line 13: AssertionError"),
        ("@kvlab.replicas\ndef owners(self, key):\n    {}\n    return self.nodes", "AssertionError"),
    ],
)
def test_design_that_crashes_with_the_new_members_keeps_the_old_ones_and_its_data(start, crash, why):
    rest = LOCAL[LOCAL.index("async") :] if "owners" in crash else LOCAL
    cluster = start(crash.format("assert len(self.nodes) == 3") + "\n" + rest)
    cluster.put("cart", "milk", via="n1")
    with pytest.raises(
        kvlab.NotDone, match=f"with n4, the servers can't start: .*{why}.*still n1, n2 and n3"
    ):
        cluster.add("n4")
    with pytest.raises(kvlab.NotDone, match="without n3, the servers can't start"):
        cluster.remove("n3")
    assert views(cluster) == dict.fromkeys(["n1", "n2", "n3"], "n1 n2 n3")
    assert cluster.stored("cart", at="n1") == ["milk"]


def test_server_that_starts_with_neither_members_is_dead_and_the_others_run(start, design):
    cluster = start(LOCAL)
    design(f"{LOCAL}\ndef __init__(self):\n    assert self.me != 'n2'")
    with pytest.raises(kvlab.NotDone, match=r"But n2 didn't start: mine.py, line \d+: .*use `restart`"):
        cluster.add("n4")
    assert (cluster.nodes, cluster.up) == (["n1", "n2", "n3"], ["n1", "n3"])
    design(LOCAL)
    cluster.run("restart n2\nadd n4")
    assert len(cluster.up) == 4


def test_refusals_give_their_true_reason(start):
    for change, verb in (("add n4", "join"), ("remove n1", "leave")):
        with pytest.raises(UserError, match=f"can {verb} your design, mine.py: it has no method marked @kv"):
            start("pass").run(change)
    for option in ("zone=z2", "weight=2"):
        with pytest.raises(UserError, match="Leave out zone= and weight="):
            start(LOCAL).run(f"add n4 {option}")
    with pytest.raises(UserError, match="is always durable"):
        start(LOCAL, durable=False)


def test_request_in_flight_is_unknown(start):
    cluster = start(MOVING)
    said = cluster.run("slow n3 50ms\nbegin put cart milk via n1\nwait 10ms\nadd n4\nwait 1ms")
    assert "put cart milk via n1: unknown" in " ".join(said)


def test_during_a_change_requests_fail_and_other_changes_are_refused(simulate):
    world, _ = simulate(LOCAL, nodes=3, disk_ms=20)  # so a start takes time

    async def main():
        await world.kill("n3")
        restarting = asyncio.ensure_future(world.restart("n3"))
        await world.sleep(0.001)
        with pytest.raises(UserError, match="n3 is still starting"):
            await world.add("n4")
        await restarting
        await world.kill("n3")
        adding = asyncio.ensure_future(world.add("n4"))
        await world.sleep(0.001)
        for refused in (world.add("n5"), world.remove("n3"), world.restart("n3")):
            with pytest.raises(UserError, match="kvlab is restarting all servers"):
                await refused
        result = await world.put(b"cart", b"milk")
        assert (result.outcome, "restarting" in result.text) == ("failed", True)
        adding.cancel()
        await world.sleep(1)

    world.run(main())
    assert world.up() == ["n1", "n2", "n4"]  # also if its caller has given up


def modeled(world, told):
    model = Model(world.config)
    for event in told:
        model.apply(event)
    return model


def test_faults_of_the_network_stay_and_leave_with_their_server(simulate):
    world, told = simulate(LOCAL, nodes=3)
    world.run(world.partition([["n1", "n2"], ["n3"]]))
    world.run(world.slow("n1", None, 50))
    assert "n4 reaches no other server until `heal`" in world.run(world.add("n4")).text
    assert world.faults.groups == modeled(world, told).groups == (("n1", "n2"), ("n3",), ("n4",))
    for node, groups in (("n3", (("n1", "n2"), ("n4",))), ("n4", ())):
        world.run(world.remove(node))
        model = modeled(world, told)
        assert world.faults.groups == model.groups == groups
        assert set(world.faults.links) == set(model.links) == {("n1", "n2"), ("n2", "n1")}


def test_events_tell_one_restart_and_no_death(simulate):
    world, told = simulate(MOVING, nodes=3, traffic=True)
    model = Model(world.config)
    world.run(world.put(b"cart", b"milk"))
    world.run(world.add("n4"))
    world.run(world.remove("n1"))
    states = set()
    for event in told:
        model.apply(event)
        states |= {node.state for node in model.nodes.values()}
        if isinstance(event, events.MembersChanged) and event.phase == "starting":
            assert {model.nodes[name].state for name in event.stopped} == {"starting"}
            assert not model.placed
    assert states == {"starting", "up", "left"}
    starts = [event.node for event in told if isinstance(event, events.NodeStarting)]
    assert " ".join(starts) == "n1 n2 n3 n1 n2 n3 n4 n2 n3 n4"
    again = Model(model.config)
    for event in summary_events(model):
        again.apply(event)
    assert model.ring == again.ring == world.ring


def captions(told, config):
    film, said = Film(Model(config)), []
    for event in told:
        film.show(event)
        if film.news is event and film.model.member_change:
            said.append(about(film, event))
    return list(dict.fromkeys(said))


@pytest.mark.long
def test_captions_say_what_kvlab_does(simulate):
    world, told = simulate(f"{LOCAL}\ndef __init__(self):\n    assert 'n1' in self.nodes", nodes=3)
    config = world.config
    world.run(world.add("n4"))
    with pytest.raises(kvlab.errors.RingChangeFailed):
        world.run(world.remove("n1"))
    world.run(world.kill("n3"))
    world.run(world.remove("n2"))
    assert captions(told, config) == [
        "kvlab stops all servers, and starts them with n4.",
        "kvlab has restarted the servers with n4. Moving the copies is your design's job.",
        "kvlab stops all servers, and starts them without n1.",
        "The servers can't start without n1. kvlab starts the old members.",
        "The servers can't start without n1. The members stay as they were.",
        "n3 is dead. Only its store and its disk are left.",
        "kvlab stops all servers, and starts them without n2.",
        "n2 is no longer a member. n3 is dead. Moving the copies is your design's job.",
    ]


def test_run_with_a_change_can_be_repeated_from_its_settings(simulate):
    world, _ = simulate(LOCAL, nodes=3)
    world.run(world.add("n4"))
    assert (world.config.nodes, world.host("n1").config.nodes) == (3, 4)
