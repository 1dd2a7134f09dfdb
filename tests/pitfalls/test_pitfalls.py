"""Pitfalls of real stores. Each has a scenario that passes here, and fails if we put the pitfall back.

The `.scenario` files next to this module say what goes wrong, which stages are affected, and what fixes it.
Each one runs in the simulator, and the quick ones also on real processes. Then it runs again with the
pitfall: with a bug (planted.py), with a setting that turns the fix off, or on the stage before the fix. These
runs must fail, at the line that is named here. That proves that the scenarios can fail.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import msgspec
import pytest

from kvlab.script.commands import StartCluster
from kvlab.script.parse import Scenario
from kvlab.script.run import Report, config_of, run_scenario
from kvlab.script.validate import read_scenario
from kvlab.world.world import World
from tests.helpers.worlds import failures_on_processes, run_in, why
from tests.pitfalls import planted

HERE = Path(__file__).parent
TESTS = HERE.parent

FILES = sorted(HERE.glob("*.scenario"))

Bug = Callable[[pytest.MonkeyPatch], None]


class Planted(msgspec.Struct, frozen=True):
    """One way to put a pitfall back, and the expectation that then fails."""

    fails: str
    bug: Bug | None = None
    cluster: dict[str, Any] = {}
    """Options of `cluster` to change: the fix is off, or it's the stage before the fix."""

    @property
    def name(self) -> str:
        changed = [f"{option}={value}" for option, value in self.cluster.items()]
        return " ".join([*([self.bug.__name__] if self.bug else []), *changed])


PLANTED: dict[str, tuple[Planted, ...]] = {
    "01_quorum_is_not_linearizable": (Planted("linearizable", cluster={"read_write_back": False}),),
    "02_failed_write_is_not_rolled_back": (Planted("no-lost-writes", planted.unknown_is_called_failed),),
    "03_failed_minority_write_wins": (
        Planted("get k via k#out != minority", cluster={"stage": 5}),
        Planted("get k via k#out != minority", cluster={"resolve": "newest"}),
    ),
    "04_stand_ins_counted": (Planted("result = QuorumNotReached", cluster={"hints": True}),),
    "05_having_nothing_counts_toward_r": (
        Planted("no-lost-writes", cluster={"stage": 5}),
        Planted("no-lost-writes", cluster={"stage": 8}),
        Planted("no-lost-writes", cluster={"antientropy": False}),
    ),
    "06_two_copies_on_one_host": (Planted("result = QuorumNotReached", planted.any_healthy_node_stands_in),),
    "07_vnodes_of_one_host": (Planted("keys at n2 = 20", planted.next_tokens_are_the_replicas),),
    "08_sibling_explosion": (Planted("siblings k = 2", planted.siblings_share_one_clock),),
    "09_clients_number_writes": (Planted("siblings k = 2", planted.writers_number_their_own_writes),),
    "10_any_coordinator_numbers_writes": (Planted("get k via n2 = v5", planted.any_coordinator_numbers),),
    "11_pruning_makes_false_conflicts": (Planted("get k via k#out = v5", cluster={"prune": 1}),),
    "12_blind_write_overwrites": (
        Planted("get k via k#out != two", cluster={"stage": 5}),
        Planted("get k via k#out != two", planted.blind_writes_replace_everything),
    ),
    "13_clock_amnesia": (Planted("all-siblings", planted.nodes_never_change_their_name),),
    "14_doomstone": (Planted("get k via k#2 = new", planted.nodes_never_change_their_name),),
    "15_resurrection": (Planted("k at k#3 = missing within 5s", planted.each_node_reaps_alone),),
    "15_resurrection_by_a_hint": (Planted("no-resurrection", planted.hints_do_not_delay_reaping),),
    "16_expired_value_uncovers_an_older_one": (
        Planted("k at k#3 = missing", planted.expired_values_lose_their_context),
    ),
    "16_expired_on_one_replica": (Planted("get k via k#3 = missing", planted.expired_values_leave_nothing),),
    "17_hint_deleted_before_it_arrives": (
        Planted("hints total = 1", planted.hints_are_deleted_when_sent),
        Planted("k at k#3 = newest", planted.hints_overwrite),
    ),
    "18_no_replica_can_be_reached": (Planted("k at k#1 = milk within 10s", planted.overdue_hints_expire),),
    "18_last_copy_is_a_hint": (Planted("no-lost-writes", planted.overdue_hints_expire),),
    "18_hint_window_exceeded": (
        Planted("k at k#3 = new within 10s", cluster={"stage": 8}),
        Planted("k at k#3 = new within 10s", cluster={"antientropy": False}),
    ),
    "19_paused_node_marks_all_others_as_failed": (
        Planted("n1 sees n2 = alive", planted.pauses_count_as_silence),
    ),
    "20_heartbeats_start_at_0_again": (
        Planted("n1 sees n2 = alive within 2s", planted.generations_are_ignored),
    ),
    "21_old_table_revives_a_dead_node": (Planted("n1 sees n3 = failed", planted.old_tables_revive_nodes),),
    "22_down_node_counts_as_left": (Planted("replicas key:1 = n4 n5 n1", planted.failed_nodes_are_removed),),
    "23_join_loses_writes": (Planted("no-lost-writes", planted.new_owners_miss_writes),),
    "24_all_replicas_in_one_zone": (Planted("no-lost-writes", planted.zones_are_ignored),),
    "25_repairs_that_never_end": (Planted("repairs total <= 9", planted.copies_are_hashed_without_sorting),),
    "26_repair_overwrites_a_newer_write": (Planted("all-siblings", planted.repairs_overwrite),),
    "29_bit_rot": (
        Planted("k at k#2 = milk", cluster={"stage": 8}),
        Planted("k at k#2 = milk", planted.trees_are_never_rebuilt),
    ),
    "30_skew_of_the_clock": (Planted("no-lost-writes", cluster={"stage": 5}),),
    "30_ties_of_the_clock": (Planted("convergence", planted.with_equal_timestamps_the_first_copy_stays),),
    "31_copies_fall_below_w": (
        Planted("get k via k#out = new", cluster={"stage": 5}),
        Planted("get k via k#out = new", cluster={"antientropy": False}),
    ),
    "32_late_replies_dropped": (Planted("convergence", planted.late_answers_are_dropped),),
    "33_new_replica_misses_a_write": (Planted("no-lost-writes", planted.new_replicas_copy_from_one),),
}
"""For each scenario, the ways to put its pitfall back."""

ON_PROCESSES = (
    "02_failed_write_is_not_rolled_back",
    "03_failed_minority_write_wins",
    "04_stand_ins_counted",
    "06_two_copies_on_one_host",
    "08_sibling_explosion",
    "09_clients_number_writes",
    "10_any_coordinator_numbers_writes",
    "11_pruning_makes_false_conflicts",
    "12_blind_write_overwrites",
    "13_clock_amnesia",
    "16_expired_on_one_replica",
    "17_hint_deleted_before_it_arrives",
    "30_skew_of_the_clock",
    "30_ties_of_the_clock",
    "32_late_replies_dropped",
)
"""The scenarios that are quick on real processes. The others pass there too, but take up to a minute each
(`kvlab run FILE --world process`). Only 01 can't run there: it loses a single message."""

UP_TO = {
    "01_quorum_is_not_linearizable": 5,  # from stage 6 on, a key can have siblings
    "02_failed_write_is_not_rolled_back": 7,  # from stage 8 on, stand-ins confirm the write
    "16_expired_on_one_replica": 7,  # from stage 8 on, a hint brings the missed value
}
"""The last stage for which a scenario makes sense, if that isn't 9."""

ELSEWHERE: dict[int, tuple[tuple[str, str], ...]] = {
    # Trees over different ranges are compared while the ring changes. That moment is too short for a script.
    27: (
        ("services/test_anti_entropy.py", "test_trees_of_different_rings_are_not_compared"),
        ("services/test_anti_entropy.py", "test_a_key_from_another_range_is_not_accepted"),
        ("services/test_anti_entropy.py", "test_during_a_ring_change_no_trees_are_compared"),
    ),
    # Rebuilding trees delays clients. Simulated work takes no time, so we test that it's done in parts.
    28: (
        (
            "services/test_anti_entropy.py",
            "test_a_ring_change_during_a_rebuild_is_not_mistaken_for_damage",
        ),
        ("services/test_anti_entropy.py", "test_large_values_need_several_messages_but_only_one_exchange"),
        ("services/test_handoff.py", "test_many_hints_are_delivered_in_chunks_one_per_period"),
    ),
}
"""Pitfalls that no scenario can show, and their tests: the file in tests/, and the name."""


def scenario_of(name: str) -> Scenario:
    return read_scenario(HERE / f"{name}.scenario")


def changed(scenario: Scenario, **options: Any) -> Scenario:
    """Return the same scenario on a cluster with these options."""
    if not options:
        return scenario
    stage = options.pop("stage", scenario.cluster.stage)
    cluster = StartCluster(stage, scenario.cluster.given | options)
    first = msgspec.structs.replace(scenario.lines[0], command=cluster)
    return Scenario(scenario.name, (first, *scenario.lines[1:]))


def later_stages() -> Iterator[tuple[str, int]]:
    """Yield every scenario with each later stage that must avoid the pitfall too."""
    for path in FILES:
        own = scenario_of(path.stem).cluster.stage
        yield from ((path.stem, stage) for stage in range(own + 1, UP_TO.get(path.stem, 9) + 1))


def run(scenario: Scenario) -> Report:
    async def body(world: World) -> Report:
        report = await run_scenario(scenario, world)
        assert not world.bug, "a crash shows no pitfall"
        return report

    return run_in("sim", config_of(scenario), body)


@pytest.mark.corpus
@pytest.mark.parametrize("path", FILES, ids=lambda path: path.stem)
@pytest.mark.long
def test_the_pitfall_is_avoided_in_the_simulator(path: Path) -> None:
    """It's tried with three seeds, so it doesn't pass by luck."""
    scenario = read_scenario(path)
    for seed in (scenario.cluster.config().seed, 2, 3):
        report = run(changed(scenario, seed=seed))
        assert report.holds, f"seed {seed}, {why(report)}"


@pytest.mark.long
@pytest.mark.corpus
@pytest.mark.parametrize(("name", "stage"), list(later_stages()))
def test_later_stages_avoid_the_pitfall_too(name: str, stage: int) -> None:
    report = run(changed(scenario_of(name), stage=stage))
    assert report.holds, why(report)


@pytest.mark.processes
@pytest.mark.corpus
@pytest.mark.parametrize("some", [ON_PROCESSES[i::4] for i in range(4)])
def test_the_pitfalls_are_avoided_on_processes(some: tuple[str, ...]) -> None:
    assert failures_on_processes({name: scenario_of(name) for name in some}) == {}


@pytest.mark.long
@pytest.mark.corpus
@pytest.mark.parametrize(
    ("name", "how"),
    [pytest.param(name, how, id=f"{name}-{how.name}") for name, ways in PLANTED.items() for how in ways],
)
def test_a_scenario_fails_if_its_pitfall_is_planted(
    name: str, how: Planted, monkeypatch: pytest.MonkeyPatch
) -> None:
    if how.bug is not None:
        how.bug(monkeypatch)
    report = run(changed(scenario_of(name), **how.cluster))
    assert report.failure is not None
    assert report.failure.expected == how.fails, why(report)


def test_every_scenario_has_a_pitfall_to_plant() -> None:
    assert sorted(PLANTED) == [path.stem for path in FILES]
    assert all(PLANTED.values())


def test_every_pitfall_has_a_scenario_or_other_tests() -> None:
    here = {int(path.stem[:2]) for path in FILES}
    assert not here & set(ELSEWHERE)
    assert here | set(ELSEWHERE) == set(range(1, 34))


@pytest.mark.parametrize(("file", "name"), [test for tests in ELSEWHERE.values() for test in tests])
def test_the_tests_of_the_other_pitfalls_exist(file: str, name: str) -> None:
    assert f"def {name}(" in (TESTS / file).read_text()


@pytest.mark.parametrize("path", FILES, ids=lambda path: path.stem)
def test_a_scenario_names_its_pitfall_the_stages_that_have_it_and_the_fix(path: Path) -> None:
    text = path.read_text()
    assert re.match(rf"# Pitfall {int(path.stem[:2])}[ab]?: .+\n", text)
    assert re.search(r"^# Affects: .+\n(# .+\n)?# Fixed by: .+", text, re.MULTILINE)
