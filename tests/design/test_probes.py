"""What a design's nodes report for the pictures is what they answer and do, and asking changes nothing."""

import asyncio
from contextlib import ExitStack, suppress
from itertools import combinations
from random import Random

import pytest

from kvlab.config import ClusterConfig
from kvlab.config_check import checked
from kvlab.design.examples import example
from kvlab.design.loader import declared
from kvlab.design.previews import in_detail
from kvlab.design.probes.beliefs import SIMULATED_MS
from kvlab.design.probes.checksums import DELAY_MS
from kvlab.design.probes.saved_rows import RECENT_KEYS_MAX
from kvlab.errors import KvlabError
from kvlab.facts.design import quorums
from kvlab.facts.design.beliefs import beliefs_of
from kvlab.facts.design.placement import extra_copies, placement_of
from kvlab.facts.design.repair import repair_of
from kvlab.facts.design.sentences import of_answers, of_repair
from kvlab.facts.design.versions import saved_versions
from kvlab.facts.stale_replicas import copies_of
from kvlab.script.parse import parse_line
from kvlab.script.session import ScriptSession
from kvlab.trace import events as e
from kvlab.trace.cluster_state import Model, summary_events
from kvlab.world.process.supervisor import ProcessWorld
from kvlab.world.sim import SimWorld
from tests.helpers.seeds import each_seed

PROBES = (e.Placed, e.Asked, e.Answered, e.ContextPassed, e.Saved, e.Summed, e.Updated, e.Believed)


@pytest.fixture
def play(design):
    """Run these lines on a design, or on a node with these methods. Return the model and the events."""
    with ExitStack() as ends:

        def played(body, *lines, top="", nodes=3, probed=True):
            stage = declared(design(body, top) if isinstance(body, str) else body)
            config = ClusterConfig(stage=stage, nodes=nodes, n=nodes, durable=True, timeout_ms=200)
            world, model, told = SimWorld(config), Model(config), []
            world.probed = probed
            world.watch(told.append)
            world.watch(model.apply)
            world.run(world.start())
            ends.callback(lambda: world.run(world.close()))
            played.world, played.session = world, ScriptSession(world)
            for line in (*lines, "wait 10ms"):
                world.run(played.session.do(parse_line(line)))
            return model, told

        yield played


def rows_of(model, key=b"k"):
    copies = saved_versions(model, copies_of(model, key)).copies
    return {node: dict(copy.rows) for copy in copies for node in copy.nodes}


def last_group(model):
    return quorums.group_of([*model.operations.values()][-1])


@pytest.mark.long
def test_questions_that_print_and_draw_random_numbers_leave_the_run_as_it_is(play, tmp_path):
    text = example("dynamo").read_text(encoding="utf-8").replace("@kvlab.alive", "")
    noisy = """
    @kvlab.alive
    def noisy(self, node):
        print("asked")
        return self.random.random() >= 0 and self.alive(node)
"""
    (path := tmp_path / "noisy.py").write_text(text + noisy, encoding="utf-8")
    lines = "put k milk", "kill k#1", "wait 2s", "put k eggs via k#2", "restart k#1", "wait 2s"

    def run(probed):
        _, told = play(path, *lines, nodes=5, probed=probed)
        return [event for event in told if not isinstance(event, (*PROBES, e.Stored))]

    assert run(probed=True) == run(probed=False)


@pytest.mark.long
def test_a_world_has_no_probes_unless_it_asks(play):
    _, told = play(example("dynamo"), "put k milk", probed=False)
    assert not [event for event in told if isinstance(event, PROBES)]


# -- beliefs ---------------------------------------------------------------------------------------

PINGS = """
def __init__(self):
    self.heard = dict.fromkeys(self.peers, 0)

async def run(self):
    while True:
        for peer in self.peers:
            self.send(peer, self.ping)
        await self.sleep(300)

async def ping(self):
    self.heard[self.caller] = self.uptime()

@kvlab.alive
def alive(self, node):
    return self.uptime() - self.heard[node] < 1000
"""


def test_a_belief_changes_by_the_clock_or_by_a_message(play):
    _, told = play(PINGS, "kill n3", "wait 2s", "restart n3", "wait 1s")
    mind = [one for one in told if isinstance(one, e.Believed) and (one.node, one.peer) == ("n1", "n3")]
    assert [(one.belief, one.told_by) for one in mind] == [("alive", ""), ("failed", ""), ("alive", "n3")]
    assert 1000 <= mind[1].at_ms <= 1110


@pytest.mark.parametrize("answer", ["1 / 0", "None"])
def test_a_method_that_gives_no_answer_has_no_belief(play, answer):
    model, _ = play(f"@kvlab.alive\ndef alive(self, node):\n    return node == 'n2' or {answer}")
    assert model.nodes["n1"].beliefs == {"n2": "alive", "n3": "unknown"}


@pytest.mark.long
@pytest.mark.parametrize("mark", ["alive", "replicas"])
def test_a_method_that_never_returns_is_reported_once_and_not_asked_again(play, mark):
    _, told = play(
        f"@kvlab.{mark}\ndef endless(self, name):\n    while self.me == 'n1': pass", "wait 1s", nodes=2
    )
    assert ["never returns" in one.error for one in told if isinstance(one, e.NodeFault)] == [True]


def on_processes(file, nodes, steps):
    """Run `steps(world, model, until)` on probed processes. Return the model."""

    async def run():
        world = ProcessWorld(checked(ClusterConfig(stage=declared(file), nodes=nodes)))
        world.probed, model, changed = True, Model(world.config), asyncio.Event()
        world.watch(model.apply)
        world.watch(lambda _: changed.set())

        async def until(condition):
            while not condition():
                changed.clear()
                await changed.wait()

        try:
            await world.start()
            await steps(world, model, until)
        finally:
            await world.close()
        return model

    return asyncio.run(asyncio.wait_for(run(), 60))


@pytest.mark.processes
def test_a_real_process_that_does_nothing_still_reports_a_new_belief(design):
    async def steps(world, model, until):
        await until(lambda: model.nodes["n1"].beliefs.get("n2") == "failed")

    body = "asked = 0\n@kvlab.alive\ndef alive(self, node):\n    self.asked += 1\n    return self.asked == 1"
    model = on_processes(design(body), 2, steps)
    assert [one.belief for one in model.design.beliefs if one.node == "n1"][-1] == "failed"


@pytest.mark.processes
def test_real_processes_report_their_ring_their_beliefs_and_their_background_calls():
    async def steps(world, model, until):
        await until(lambda: len(model.design.placements) == 4 and model.design.traffic)
        await world.kill("n3")
        await until(lambda: model.nodes["n1"].beliefs["n3"] == "failed")
        await world.restart("n3")
        await until(lambda: model.nodes["n1"].beliefs["n3"] == "alive")

    model = on_processes(example("dynamo"), 4, steps)
    assert placement_of(model).sample.is_ring
    assert any(one.told_by for one in model.design.beliefs if (one.node, one.peer) == ("n1", "n3"))


# -- quorums ---------------------------------------------------------------------------------------

KEEP = """
async def keep(self, key, value):
    if self.me == value:
        raise kvlab.Failed("full")
    assert (self.me, value) != ("n3", "bug")
    self.store[key] = value

async def put(self, key, value):
    {}
"""
TWO_OF_ALL = "await self.each(self.nodes, self.keep, key, value, need=2)"
GIVES_UP = f"try: {TWO_OF_ALL.replace('=2', '=3')}\n    except kvlab.Unknown: await self.sleep(100)"


@pytest.mark.parametrize(
    ("put", "lines", "needs", "counted", "late", "raised"),
    [
        (TWO_OF_ALL, ["slow n2 50ms", "put k v", "wait 1s"], 2, "n1 n3", "n2", ""),
        (TWO_OF_ALL, ["put k n1"], 2, "n2 n3", "", "n1"),
        (TWO_OF_ALL, ["kill n2", "kill n3", "put k v"], 2, "n1", "", ""),
        (TWO_OF_ALL.replace("=2", "=3"), ["put k n1"], 3, "", "n2 n3", "n1"),
        (GIVES_UP, ["slow n2 20ms", "put k bug", "wait 1s"], 3, "n1", "n2", ""),
        ("await self.majority(self.keep, key, value)", ["kill n3", "put k v"], 2, "n1 n2", "", ""),
        ("await self.each(self.nodes, self.keep, key, value)", ["kill n3", "put k v"], 0, "n1 n2", "", ""),
        (
            "for node in self.nodes: await self.call(node, self.keep, key, value)",
            ["put k v"],
            0,
            "n1 n2 n3",
            "",
            "",
        ),
    ],
)
def test_the_answers_count_as_they_do_for_the_design(play, put, lines, needs, counted, late, raised):
    group = last_group(play(KEEP.format(put), *lines)[0])
    assert (group.method, group.needs, group.asked) == ("keep", needs, ("n1", "n2", "n3"))
    assert [" ".join(sorted(nodes)) for nodes in (group.counted, group.late, group.raised)] == [
        counted,
        late,
        raised,
    ]


def test_answers_after_the_ok_are_late_whatever_the_call_needs(play):
    put = "asyncio.create_task(self.each(self.peers, self.keep, key, value, need=2)); await self.sleep(1)"
    group = last_group(play(KEEP.format(put), "slow n1 20ms", "put k v", "wait 1s", top="import asyncio")[0])
    assert (group.counted, sorted(group.late)) == ((), ["n2", "n3"])


def test_a_second_attempt_replaces_the_first(play):
    put = "await self.each(['n1', 'n2'], self.keep, key, value); " + TWO_OF_ALL
    group = last_group(play(KEEP.format(put), "slow n2 20ms", "put k v", "wait 1s")[0])
    assert (group.counted, group.late) == (("n1", "n3"), ("n2",))


def test_a_write_counts_by_its_last_method_and_a_read_by_its_first(play):
    both = "await self.majority(self.look); await self.majority(self.keep, key, 'v')"
    body = KEEP.format(both) + f"\nasync def look(self): ...\n\nasync def get(self, key):\n    {both}"
    overlap = quorums.overlap_of(play(body, "put k v", "get k")[0], b"k")
    assert (overlap.write.method, overlap.read.method, overlap.quorums) == ("keep", "look", (3, 2, 2))


OWN_COPY_FIRST = KEEP.format(
    "self.store[key] = value; await self.each(self.peers, self.keep, key, value, need=1)"
)
OWN_COPY_FIRST += """
async def get(self, key):
    await self.each(self.peers, self.look, need=1)

async def look(self): ...
"""


@pytest.mark.parametrize(
    ("lines", "both"),
    [
        (["kill n2", "get k via n3"], ("n1",)),
        (["kill n1", "restart n3", "get k via n2"], None),
    ],
)
def test_a_server_that_uses_its_own_copy_without_a_call_is_never_said_to_miss_the_write(play, lines, both):
    first = "kill n3" if both is None else "slow n3 20ms"
    model, _ = play(OWN_COPY_FIRST, first, "put k v via n1", *lines)
    assert quorums.overlap_of(model, b"k").both == both


def test_there_is_no_n_for_a_quorum_that_may_include_the_coordinators_own_copy(play):
    model, _ = play(OWN_COPY_FIRST, "put k v via n1", "get k via n1")
    assert quorums.overlap_of(model, b"k").quorums == (0, 1, 1)


def test_a_request_with_one_call_or_none_is_shown_but_not_counted(play):
    model, _ = play(
        KEEP.format("await self.call('n2', self.keep, key, value)"), "put k v via n1", "get k via n3"
    )
    overlap = quorums.overlap_of(model, b"k")
    assert [of_answers(overlap.write), of_answers(overlap.read)] == [
        "1 of 1 answered `keep`.",
        "n3 waited for no call.",
    ]
    assert [quorums.count_of(op) for op in model.operations.values()] == [None, None]


# -- saved rows and contexts -----------------------------------------------------------------------

SAVES = """
async def put(self, key, value):
    self.store[key] = value
    {}
"""


@pytest.mark.parametrize(
    ("line", "name", "shown"),
    [
        ("self.disk[key] = (1, value)", "disk['k']", "(1, 'v')"),
        ("self.disk['count', key] = 7", "disk['count', 'k']", "7"),
        ("self.disk[key,] = 7", "disk[('k',)]", "7"),
        ("self.disk[f'clock:{key}'] = Counter(n1=2)", "disk['clock:k']", "{'n1': 2}"),
        ("self.disk.setdefault('all', {})[key] = Old(value)", "disk['all']['k']", "Old(value='v')"),
        ("self.disk.setdefault('owed', {'n2': {}})['n2'][key] = {value}", "disk['owed']['n2']['k']", "{'v'}"),
    ],
)
def test_the_rows_about_a_key_are_found_under_any_name_also_after_a_restart(play, line, name, shown):
    top = "from collections import Counter\nclass Old:\n    def __init__(self, value): self.value = value"
    lines = "put k v", "put kk w", "put other:k w"
    for more in ([], ["kill n1", "restart n1"]):
        assert rows_of(play(SAVES.format(line), *lines, *more, top=top)[0])["n1"] == {name: shown}


@pytest.mark.parametrize("table", ["self.disk", "self.disk.setdefault('all', {})"])
def test_a_row_that_is_gone_is_no_longer_shown(play, table):
    body = SAVES.format(f"{table}[key] = value\n    if value == 'gone': del {table}[key]")
    assert rows_of(play(body, "put k v", "put k gone")[0])["n1"] == {}
    assert rows_of(play(body, "put k v", "kill n1", "restart n1 empty")[0])["n1"] == {}


@pytest.mark.long
def test_an_entry_that_is_no_longer_followed_is_left_out_instead_of_old(play):
    body = SAVES.format(
        "all = self.disk.setdefault('all', {}); all.update(dict.fromkeys([*all, key], value))"
    )
    lines = ["put k v", *(f"put other{i} w" for i in range(RECENT_KEYS_MAX))]
    assert rows_of(play(body, *lines[:-1])[0])["n1"] == {"disk['all']['k']": "'w'"}
    assert rows_of(play(body, *lines)[0])["n1"] == {}


def test_the_contexts_are_the_designs_own_values(play):
    body = "async def put(self, key, value, context):\n    return [*(context or []), value]\n"
    body += "async def get(self, key):\n    return [], None"
    model, _ = play(body, "put k milk as ann", "put k eggs as ann")
    versions = saved_versions(model, copies_of(model, b"k"))
    assert (versions.sent, versions.returned) == ("['milk']", "['milk', 'eggs']")


# -- repair ----------------------------------------------------------------------------------------

PUSHES = """
async def run(self):
    while self.me == "n1":
        await self.sleep(100)
        for key, value in self.store.items():
            await self.each(self.peers, self.keep, key, value)

async def keep(self, key, value):
    self.store[key] = value
"""


def test_only_a_real_change_is_a_repair_and_its_cost_is_that_of_its_cable(play):
    model, told = play(PUSHES, "kill n3", "put k v via n1", "wait 1s")
    found = repair_of(model, b"k")
    assert [(one.node, one.sender, one.method) for one in found.repair.last] == [("n2", "n1", "keep")]
    assert [one.node for one in told if isinstance(one, e.Stored)] == ["n1", "n2"]
    first = next(one for one in told if isinstance(one, e.Sent) and one.to == "n2")
    assert found.cost.by_method == {"keep": (1, first.size)}
    assert found.differences == ((b"k", {"n1": (b"v",), "n2": (b"v",), "n3": ()}, (), {}),)


def test_a_message_that_is_reported_after_its_change_still_counts(play):
    model, told = play(PUSHES, "put k v via n1", "wait 150ms")
    late = Model(model.config)
    for event in sorted(told, key=lambda event: isinstance(event, e.Sent)):
        late.apply(event)
    assert repair_of(late, b"k").cost == repair_of(model, b"k").cost


def test_a_change_long_after_a_message_is_not_said_to_come_from_it(play):
    body = PUSHES.replace(
        "    self.store[key] = value", "    await self.sleep(70)\n    self.store[key] = value"
    )
    model, _ = play(body, "kill n3", "put k v via n1", "wait 1s")
    assert [(one.node, one.sender) for one in model.design.repair.last] == [("n2", "")]


def test_checksums_depend_on_the_values_and_not_on_their_history(play):
    model, _ = play("pass", "put k old via n1", "put k new via n1", "put k new via n2", "wait 200ms")
    assert repair_of(model, b"k").differing_pairs == (("n1", "n3"), ("n2", "n3"))


def test_a_copy_that_kvlab_lets_decay_is_no_repair(play):
    model, _ = play("pass", "put k v via n1", "rot k at n1")
    assert model.design.repair is None


@pytest.mark.long
def test_keys_that_the_model_has_forgotten_are_not_said_to_differ(play):
    model, _ = play(PUSHES, *(f"put k{i} v via n1" for i in range(70)), "wait 2s")
    found = repair_of(model, b"k0")
    assert (found.differences, found.complete) == ((), False)
    assert repair_of(model, b"k69").agreed == ((b"k69", dict.fromkeys(model.nodes, (b"v",)), (), {}),)


def test_a_deletion_alone_is_not_told_as_a_copy_that_changed(play):
    model, _ = play(
        "async def run(self):\n    await self.sleep(50)\n    self.store.clear()", "put k v", "wait 1s"
    )
    found = repair_of(model, b"k")
    assert (found.repair.removed, of_repair(found)) == (1, "")


@pytest.mark.long
def test_a_recording_that_begins_in_the_middle_has_the_sample_and_the_rows(play):
    model, _ = play(example("dynamo"), "put k milk")
    again = Model(model.config)
    for event in summary_events(model):
        again.apply(event)
    assert (again.design.placements, rows_of(again)) == (model.design.placements, rows_of(model))


# -- against the nodes themselves ------------------------------------------------------------------


def random_line(chance, world):
    up, down = world.up(), [name for name in world.members() if name not in world.up()]
    key, node = chance.choice(["a", "b", "cart:1"]), chance.choice(up)
    lines = [f"put {key} v{chance.randrange(99)} via {node} as {chance.choice(['ann', 'ben'])}"] * 4
    lines += [
        f"get {key} via {node} as ann",
        f"del {key} via {node}",
        "wait 2s",
        "heal",
        f"partition {node} | others",
    ]
    lines += [f"restart {name}{chance.choice(['', ' empty'])}" for name in down]
    if len(up) > 3:
        lines += [
            f"kill {node}",
            f"add {world.next_name()}" if len(world.members()) < 6 else f"remove {node}",
        ]
    return chance.choice(lines)


def differing_pairs(nodes):
    def shared(node, peer):
        return {
            key: values
            for key, values in node.store.items()
            if values and {node.me, peer.me} <= {*node.replicas(key)}
        }

    pairs = combinations(sorted(nodes), 2)
    return tuple((a, b) for a, b in pairs if shared(nodes[a], nodes[b]) != shared(nodes[b], nodes[a]))


@pytest.mark.long
@each_seed(60)
def test_the_facts_are_what_the_nodes_have_and_answer(play, seed):
    chance, (model, _) = Random(seed), play(example("dynamo"), nodes=5)
    world, session = play.world, play.session
    for _ in range(25):
        with suppress(KvlabError):  # a removal may be refused
            world.run(session.do(parse_line(random_line(chance, world))))
        world.run(world.sleep(0.12))
        nodes = {name: world.host(name).node.yours for name in world.up()}
        for key in ("a", "b", "cart:1"):
            replicas = next(iter(nodes.values())).replicas(key)
            stores = {name: node.store.get(key, ()) for name, node in nodes.items()}
            extra = extra_copies(copies_of(model, key.encode()), watches=True).nodes
            assert set(extra) == {name for name in nodes if stores[name] and name not in replicas}
            rows = rows_of(model, key.encode())
            for name, node in nodes.items():
                saved = {f"disk[{key!r}]": in_detail(node.disk[key])} if key in node.disk else {}
                assert rows.get(name, {}) == saved
            if set(replicas) <= nodes.keys():
                differing = {one.key for one in repair_of(model, b"a").differences}
                assert (key.encode() in differing) == (len({stores[name] for name in replicas}) > 1)
        world.run(world.sleep(2 * DELAY_MS / 1000))
        if model.design.repair is None or model.design.repair.last[-1].at_ms < world.at_ms() - DELAY_MS:
            assert repair_of(model, b"a").differing_pairs == differing_pairs(nodes)
        said = {(name, peer): nodes[name].alive(peer) for name in nodes for peer in nodes[name].peers}
        world.run(world.sleep(SIMULATED_MS / 1000))
        beliefs = beliefs_of(model)
        for (name, peer), is_alive in said.items():
            if is_alive == nodes[name].alive(peer):
                assert beliefs.of(name, peer) == ("alive" if is_alive else "failed")
