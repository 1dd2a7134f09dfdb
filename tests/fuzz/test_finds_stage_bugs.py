"""The fuzzer finds bugs, makes them small, and never blames the store for its own."""

from __future__ import annotations

import errno
import json
import multiprocessing
import re
from collections.abc import Callable
from pathlib import Path

import msgspec
import pytest
from click.testing import CliRunner, Result

from kvlab.check.stage_guarantees import GUARANTEES, NEEDS, Fault, promises_of
from kvlab.cli import main
from kvlab.cli.describe_stages import stages_command
from kvlab.cli.fuzz import fuzz_command
from kvlab.cli.run import run_command
from kvlab.config import ClusterConfig
from kvlab.fuzz.ddmin import ddmin
from kvlab.fuzz.judge import Judged, Kind, MakeWorld, judge
from kvlab.fuzz.plan import plan
from kvlab.fuzz.report import CLIENT, counterexample, diagram, drawn, narrowed, operations
from kvlab.fuzz.search import hurried
from kvlab.fuzz.shrink import shrink
from kvlab.messages import NodeId
from kvlab.script import guarantees
from kvlab.script.parse import Scenario
from kvlab.script.run import Report
from kvlab.script.validate import validated
from kvlab.stages import STAGES
from kvlab.trace.events import NodeFault, Removed
from kvlab.world.sim import SimWorld
from kvlab.world.world import World
from tests.fuzz import planted
from tests.fuzz.planted import Circling, Denying, Forgetful, Hasty, Raising, with_node
from tests.helpers.seeds import each_seed

FOUR = ClusterConfig(stage=4, timeout_ms=200)


def first_failure(config: ClusterConfig, make_world: MakeWorld = SimWorld, seeds: int = 60) -> Judged:
    for seed in range(1, seeds + 1):
        judged = judge(plan(config, seed), make_world)
        assert judged.kind is not Kind.OURS, judged.sentence
        if judged.failed:
            return judged
    raise AssertionError(f"none of {seeds} seeds found the bug")


# -- what is claimed -----------------------------------------------------------------------------


def test_the_table_of_claims_covers_every_stage_and_every_check() -> None:
    claims = [claim for stage in STAGES for claim in promises_of(stage)]
    assert {claim.stage for claim in claims} == set(range(1, 11))
    assert {claim.guarantee for claim in claims} == set(GUARANTEES)
    assert {need for claim in claims for need in claim.needs.split(", ")} == {"", *NEEDS}
    for claim in claims:
        assert claim.beyond or not claim.fixed_in, claim
        assert claim.fixed_in == 0 or claim.fixed_in >= claim.stage, claim


@pytest.mark.long
@pytest.mark.corpus
@pytest.mark.parametrize("stage", [stage.number for stage in STAGES])
@each_seed(50)
def test_a_stage_keeps_its_claims(stage: int, seed) -> None:
    """For more seeds: kvlab fuzz N --seeds 1000."""
    judged = judge(plan(ClusterConfig(stage=stage, timeout_ms=200), seed))
    assert judged.kind is Kind.HOLDS, (seed, judged.sentence)


@pytest.mark.long
def test_stage_9_loses_nothing_through_kills_pauses_partitions_loss_and_joins() -> None:
    """Run five seeds of `kvlab fuzz 9 n=3 r=2 w=2 --seeds 1000`. No acknowledged write is lost, no delete is
    undone, and all replicas are equal at the end.

    Without the exchange of trees, seed 21 fails: two replicas differ.
    """
    nine = ClusterConfig(stage=9, n=3, r=2, w=2, timeout_ms=200)
    faults = [Fault.RESTART, Fault.AMNESIA, Fault.PAUSE, Fault.PARTITION, Fault.LOSS, Fault.CHANGE]
    judged = [judge(plan(nine, seed, faults)) for seed in range(19, 24)]  # these seeds have all the faults
    assert [one.sentence for one in judged if one.kind is not Kind.HOLDS] == []
    assert {fault for one in judged for fault in one.plan.faults} == set(faults)
    for one in judged:
        assert {"no-lost-writes", "no-resurrection", "convergence"} <= set(one.plan.checks)


@pytest.mark.long
@pytest.mark.corpus
@pytest.mark.parametrize(("stage", "seeds"), [(6, 16), (7, 4), (8, 3), (9, 3)])
def test_a_stage_with_pruned_contexts_keeps_the_claims_that_allow_it(stage: int, seeds: int) -> None:
    """Without `no prune` in the table, this fails: stage 6 at seed 8, 7 at 4, 8 at 3, 9 at 2."""
    pruned = ClusterConfig(stage=stage, prune=1, timeout_ms=200, gossip_ms=100, suspect_ms=400, fail_ms=800)
    checked: set[str] = set()
    for seed in range(1, seeds + 1):
        judged = judge(plan(pruned, seed))
        assert judged.kind is Kind.HOLDS, (seed, judged.sentence)
        checked |= {*judged.plan.checks}
    always = {"no-lost-writes", "failed-is-failed", "expired-is-gone"}
    assert checked - {"convergence", "exact-trees"} == always
    assert ("convergence" in checked) is (stage == 9)


@pytest.mark.long
@pytest.mark.parametrize(
    ("guarantee", "seed"), [("no-resurrection", 1), ("all-siblings", 7), ("read-your-writes", 35)]
)
def test_pruning_brings_back_replaced_or_deleted_values(guarantee: str, seed: int) -> None:
    """With whole contexts, the same run passes."""
    faults = [Fault.PARTITION, Fault.LOSS, Fault.DELAY, Fault.PAUSE, Fault.RESTART, Fault.DEATH, Fault.CHANGE]
    for prune in (None, 1):
        six = ClusterConfig(stage=6, prune=prune, timeout_ms=200)
        judged = judge(plan(six, seed, faults, [guarantee]))
        assert judged.kind is (Kind.HOLDS if prune is None else Kind.VIOLATED), judged.sentence


@pytest.mark.corpus
@pytest.mark.parametrize(
    ("guarantee", "faults"),
    [("linearizable", None), ("convergence", []), ("no-lost-writes", [Fault.AMNESIA])],
)
@pytest.mark.long
def test_stage_4_breaks_what_it_does_not_claim(guarantee: str, faults: list[Fault] | None) -> None:
    assert any(judge(plan(FOUR, seed, faults, [guarantee])).failed for seed in range(1, 60))


@pytest.mark.long
def test_only_the_write_back_makes_reads_linearizable() -> None:
    """r + w > n isn't enough. Read repair, which comes a moment after the answer, hides nearly all of it:
    only one run in hundreds shows it then."""
    faults = [Fault.DELAY, Fault.LOSS, Fault.PARTITION, Fault.PAUSE]
    for back, expected in ((False, {Kind.VIOLATED}), (True, {Kind.HOLDS})):
        five = ClusterConfig(stage=5, timeout_ms=200, read_repair=False, read_write_back=back)
        judged = [judge(plan(five, seed, faults, ["linearizable"])) for seed in (16, 41, 74)]
        assert {one.kind for one in judged} == expected, [one.sentence for one in judged]


def test_the_claims_are_listed_stage_by_stage() -> None:
    listed = CliRunner().invoke(stages_command, ["4", "--claims"]).stdout.splitlines()
    heads, rows = listed[4], {line.split()[0]: line for line in listed[5:] if line}
    change = heads.index("change")
    assert rows["no-lost-writes"][change:].split() == ["yes", "(1)"]
    assert rows["linearizable"].split()[1:-1] == ["-"] * len(Fault)
    assert rows[rows["linearizable"].split()[-1]].endswith("Stage 10 fixes that.")
    assert CliRunner().invoke(main, ["stages", "12"]).exit_code == 2
    told = CliRunner().invoke(stages_command, ["--claims", "--json"])
    four = next(line for line in map(json.loads, told.stdout.splitlines()) if line["number"] == 4)
    others = {"all-siblings", "one-leader", "exact-trees"}
    assert {claim["guarantee"] for claim in four["claims"]} == set(GUARANTEES) - others


def test_convergence_and_lost_writes_are_checked_before_any_other_read() -> None:
    """Otherwise the reads of failed-is-failed had already repaired a write that only one replica had."""
    asked = sorted(GUARANTEES, reverse=True)
    lines = plan(ClusterConfig(stage=9), 1, guarantees=asked).text().splitlines()
    checked = [line.split()[1] for line in lines if line.startswith("check ")]
    assert checked[:2] == ["convergence", "no-lost-writes"]
    assert sorted(checked) == sorted(asked)


# -- what is found -------------------------------------------------------------------------------


@pytest.mark.parametrize("node", [Hasty, Forgetful])
@pytest.mark.long
def test_a_planted_bug_is_found_and_made_small(node: type[Hasty]) -> None:
    """Fails with the correct stage, and without shrink()."""
    made = with_node(node)
    small = shrink(first_failure(FOUR, made), made)
    assert small.failed
    assert len(small.plan.operations) <= 4
    assert len(small.plan.episodes) + len(small.plan.losses) <= 3
    assert len(operations(small)) <= 5  # including the last read, which proves the failure
    assert len(diagram(small)) <= 41


@pytest.mark.long
def test_a_write_that_failed_but_was_stored_is_found_within_a_few_seeds() -> None:
    """An additional sibling is no lost write, so most of these runs keep all other claims."""
    seven, made = ClusterConfig(stage=7, timeout_ms=200), with_node(Denying)
    judged = [judge(plan(seven, seed, None, ["failed-is-failed"]), made) for seed in range(10, 15)]
    found = [one.sentence for one in judged if one.failed]
    assert found
    assert all(sentence.endswith("failed, but a read found it") for sentence in found)


@pytest.mark.long
@pytest.mark.corpus
@pytest.mark.parametrize(
    ("fault", "stage", "seed", "broken"),
    [
        (planted.names_of_writes_depend_on_the_disk, 9, 26, "all-siblings"),
        (planted.hints_never_expire, 8, 72, "expired-is-gone"),
        (planted.timestamps_are_whole_milliseconds, 5, 97, "read-your-writes"),
        (planted.trees_of_an_older_ring_decide_when_a_node_is_ready, 9, 254, "convergence"),
        (planted.dead_nodes_are_asked_too, 8, 5, "result = failed"),
    ],
)
def test_a_fault_that_a_stage_once_had_is_found_by_an_ordinary_run(
    fault: Callable[[pytest.MonkeyPatch], None],
    stage: int,
    seed: int,
    broken: str,
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """These are the first seeds of `kvlab fuzz STAGE` that find it."""
    assert judge(plan(hurried(stage), seed)).kind is Kind.HOLDS
    fault(monkeypatch)
    judged = judge(plan(hurried(stage), seed))
    assert (judged.kind, judged.violated) == (Kind.VIOLATED, broken)


@pytest.mark.long
def test_a_small_failure_is_a_scenario_that_fails_in_the_same_way() -> None:
    made = with_node(Hasty)
    small = shrink(first_failure(FOUR, made), made)
    read_back = validated(small.plan.text())
    assert read_back.commands == small.plan.scenario().commands
    assert judge(small.plan, made).witness == small.witness


@pytest.mark.long
def test_the_same_seed_gives_exactly_the_same_run() -> None:
    for seed in (3, 4):
        one, other = (judge(plan(FOUR, seed), recorded=True) for _ in range(2))
        assert one.plan == other.plan
        assert msgspec.json.encode(one.events) == msgspec.json.encode(other.events)


@pytest.mark.long
def test_an_error_raised_by_the_stage_counts_as_its_bug() -> None:
    made = with_node(Raising)
    small = shrink(first_failure(FOUR, made), made)
    assert small.kind is Kind.BROKEN
    assert "has a bug: KeyError: 'seven'" in small.sentence
    assert len(small.plan.operations) == 1


@pytest.mark.long
def test_an_endless_loop_in_the_stage_counts_as_its_bug() -> None:
    found = first_failure(FOUR, with_node(Circling))
    assert found.kind is Kind.BROKEN
    assert "endless loop" in found.sentence


@pytest.mark.long
def test_a_run_that_never_ends_is_stopped() -> None:
    class Endless(SimWorld):
        async def heal(self) -> None:
            while True:
                await self.sleep(1)

    found = judge(plan(FOUR, 1), Endless)
    assert found.kind is Kind.BROKEN
    assert found.sentence == "after 10 simulated minutes, this line was still running: at 977ms heal"


def test_an_error_in_the_checker_is_not_the_stages_fault(monkeypatch: pytest.MonkeyPatch) -> None:
    def stumble(*_: object) -> None:
        raise ZeroDivisionError("in the checker")

    monkeypatch.setattr(guarantees, "no_lost_writes", stumble)
    judged = judge(plan(FOUR, 1, [], ["no-lost-writes"]))
    assert judged.kind is Kind.OURS
    assert "the checker of no-lost-writes has a bug: ZeroDivisionError" in judged.sentence
    assert judged.history
    assert not judged.failed


def test_a_mistake_in_a_plan_is_not_the_stages_fault(monkeypatch: pytest.MonkeyPatch) -> None:
    planned = plan(FOUR, 1)
    wrong = msgspec.structs.replace(planned, checks=("all-siblings-and-more",))
    assert judge(wrong).kind is Kind.OURS


def test_ddmin_keeps_only_the_parts_that_the_failure_needs() -> None:
    tried: list[list[int]] = []

    def fails(kept: object) -> bool:
        assert isinstance(kept, list)
        tried.append(kept)
        return {3, 17} <= set(kept)

    assert ddmin(list(range(40)), fails) == [3, 17]
    assert len(tried) < 60


@pytest.mark.long
def test_a_report_has_its_parts_in_this_order() -> None:
    made = with_node(Hasty)
    small = shrink(first_failure(FOUR, made), made)
    text = counterexample(small, "kvlab run x.scenario --world sim")
    parts = ["stage 4, replication, breaks", "operations", "faults", "ms  client", "again   kvlab run"]
    places = [text.index(part) for part in parts]
    assert places == sorted(places)
    narrow = counterexample(small, "kvlab run x.scenario --world sim", columns=60)
    wide, small_one = (told[told.index("      ms  client") : told.index("again ")] for told in (text, narrow))
    assert max(map(len, wide.splitlines())) > 60 >= max(map(len, small_one.splitlines()))


# -- the command ---------------------------------------------------------------------------------


def kvlab_fuzz(*arguments: str) -> Result:
    result = CliRunner().invoke(fuzz_command, list(arguments))
    assert result.exception is None or isinstance(result.exception, SystemExit), result.exception
    return result


@pytest.mark.long
def test_a_stage_that_keeps_its_claims_exits_with_0() -> None:
    result = kvlab_fuzz("4", "--seeds", "3")
    assert result.exit_code == 0
    assert result.stdout == "stage 4, replication: 3 of 3 seeds: 3 ok\n"


@pytest.mark.processes
def test_real_processes_must_keep_the_same_claims(monkeypatch: pytest.MonkeyPatch) -> None:
    for name, less in {"SPAN_MS": 200, "SETTLE_MS": 200, "OPERATIONS_MIN": 10, "OPERATIONS_MAX": 20}.items():
        monkeypatch.setattr(f"kvlab.fuzz.plan.{name}", less)
    result = kvlab_fuzz("1", "--seeds", "1", "--world", "process")
    assert result.exit_code == 0, result.output
    assert result.stdout == "stage 1, hashmap: 1 of 1 seeds: 1 ok\n"


@pytest.mark.parametrize("file", ["n1.log", None])
def test_a_full_disk_is_not_the_stages_fault(file: str | None, monkeypatch: pytest.MonkeyPatch) -> None:
    def full() -> Path:
        raise OSError(errno.ENOSPC, "No space left on device", file)

    monkeypatch.setattr("kvlab.world.process.supervisor.make_folder", full)
    result = CliRunner().invoke(main, ["fuzz", "1", "--seeds", "1", "--world", "process"])
    assert result.exit_code != 0
    assert "No space left on device. Free some space" in result.stderr


@pytest.mark.long
def test_tombstones_of_stage_9_are_deleted_within_a_run_and_nothing_comes_back() -> None:
    """With the grace of a real cluster, two minutes, no run was long enough to delete one. So the test of
    deletes tested nothing."""
    judged = judge(plan(hurried(9), 8), recorded=True)
    assert judged.kind is Kind.HOLDS, judged.sentence
    assert "no-resurrection" in judged.plan.checks
    assert [event for event in judged.events if isinstance(event, Removed) and event.why == "reaped"]


@pytest.mark.processes
def test_on_real_processes_a_bug_in_a_node_is_not_blamed_on_the_network(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    """This failed once: the operation was unknown, and so all claims held."""

    async def stumbling(scenario: Scenario, world: World) -> Report:
        world.tell(NodeFault(world.at_ms(), NodeId("n1"), "KeyError: 'seven'"))
        return Report((), 0, 0)

    monkeypatch.setattr("kvlab.cli.fuzz_workers.run_scenario", stumbling)
    result = kvlab_fuzz("1", "--seeds", "1", "--world", "process", "--out", str(tmp_path))
    assert result.exit_code == 1
    assert "n1 has a bug: KeyError: 'seven'" in result.stdout


@pytest.mark.long
def test_an_undecided_run_is_no_failure_and_gives_its_reason() -> None:
    """At the end, one of three replicas is dead, but a read needs all three."""
    arguments = ("5", "r=3", "w=1", "--faults", "death", "--check", "no-lost-writes", "--seeds", "8")
    result = kvlab_fuzz(*arguments)
    assert result.exit_code == 0
    counted, *told = result.stdout.splitlines()
    assert "undecided" in counted
    assert told
    assert all(re.match(r"seed \d+ is undecided: couldn.t read k\d at the end", line) for line in told)
    summary = json.loads(kvlab_fuzz(*arguments, "--json").stdout.splitlines()[-1])
    assert len(summary["undecided_seeds"]) == len(told)


@pytest.mark.processes(sometimes=True)
def test_no_worker_goes_on_after_the_first_failure(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    working: list[int] = []

    def count_workers(bad: Judged, _: MakeWorld, work: float) -> Judged:
        working.append(len(multiprocessing.active_children()))
        return bad

    monkeypatch.setattr("kvlab.fuzz.pipeline.shrink", count_workers)
    kvlab_fuzz("4", "--check", "convergence", "--out", str(tmp_path), "--seeds", "1..100")
    assert working == [0]


@pytest.mark.processes(sometimes=True)
def test_a_failure_exits_with_1_and_the_command_that_repeats_it(tmp_path: Path) -> None:
    options = ("--check", "convergence", "--out", str(tmp_path))
    result = kvlab_fuzz("4", *options, "--seeds", "1..20")  # on all cores
    assert result.exit_code == 1
    (path,) = tmp_path.iterdir()
    seed = path.stem.rpartition("-")[2]
    assert f"again   kvlab run {path} --world sim" in result.stdout
    again = CliRunner().invoke(run_command, [str(path), "--world", "sim"])
    assert again.exit_code == 1
    sentence = result.stdout.splitlines()[0].split("convergence: ")[1]
    assert sentence in again.stdout
    told = kvlab_fuzz("4", *options, "--seeds", f"{seed}..{seed}", "--json")  # in this process
    lines = [json.loads(line) for line in told.stdout.splitlines()]
    assert [line["type"] for line in lines] == ["failure", "summary"]
    assert lines[0]["scenario"] == path.read_text(encoding="utf-8")


@pytest.mark.parametrize(
    ("arguments", "said"),
    [
        (["12"], "there is no stage 12"),
        (["4", "w=2"], "A number in between is a quorum"),
        (["4", "nodes=x"], "a whole number"),
        (["4", "--faults", "fire"], "there is no fault 'fire'"),
        (["4", "--check", "all-siblings"], "stage 6"),
        (["4", "--seeds", "9..3"], "a number of seeds"),
    ],
)
def test_senseless_arguments_exit_with_2(arguments: list[str], said: str) -> None:
    result = kvlab_fuzz(*arguments)
    assert result.exit_code == 2
    assert said in result.stderr


@pytest.mark.long
def test_a_bug_in_the_checker_exits_with_2_and_keeps_the_history(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    def stumble(*_: object) -> None:
        raise ZeroDivisionError

    monkeypatch.setattr(guarantees, "no_lost_writes", stumble)
    arguments = ("4", "--seeds", "1", "--check", "no-lost-writes", "--out", str(tmp_path))
    result = kvlab_fuzz(*arguments)
    assert result.exit_code == 2
    assert "a bug in kvlab, not in the stage" in result.stderr
    assert json.loads((tmp_path / "fuzz-4-1.history.json").read_text(encoding="utf-8"))


@pytest.mark.processes(sometimes=True)
def test_a_long_run_reports_its_progress_without_a_terminal(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("kvlab.cli.fuzz.LONG", 20)
    told = kvlab_fuzz("1", "--seeds", "20", "--faults", "restart", "--json")
    lines = [json.loads(line) for line in told.stdout.splitlines()]
    assert lines[0] == {"type": "progress", "seeds": 1, "of": 20}
    assert [line["type"] for line in lines] == ["progress"] * 19 + ["summary"]


NODES = [NodeId(name) for name in ("n1", "n2", "n9", "n10")]
WIDE = drawn(
    [
        (1, CLIENT, NODES[0], False, "put k old"),
        (2, NODES[0], NODES[2], True, "Keep LOST (partition)"),
        (3, NodeId(""), NodeId(""), False, "-- partition n1 n2 n9 | n10"),
        (14, NODES[3], NODES[0], False, "Kept"),
    ]
)


@pytest.mark.parametrize("columns", [90, 80, 70, 60])
def test_a_narrow_terminal_keeps_every_arrow_x_and_word_of_a_diagram(columns: int) -> None:
    narrow = narrowed(WIDE, columns)
    assert max(map(len, narrow)) <= columns
    assert (narrow == WIDE) is (columns >= max(map(len, WIDE)))
    for what in ("|-", "->|", "X", "|<-", "| n10"):
        assert sum(line.count(what) for line in narrow) == sum(line.count(what) for line in WIDE), what
    assert " ".join(" ".join(narrow).split()).count("-- partition n1 n2 n9 | n10") >= (columns > 60)
    assert [line[:10] for line in narrow if line[:10].strip()] == [line[:10] for line in WIDE]


def test_a_narrow_terminal_also_says_how_many_rows_are_missing() -> None:
    many = drawn([(i, CLIENT, NODES[0], False, "put k v") for i in range(50)])
    assert narrowed(many, 40)[-1] == many[-1] == "          ... and 10 more rows"
    assert narrowed([], 40) == []


@pytest.mark.long
def test_a_node_whose_removal_failed_is_restarted_at_the_end() -> None:
    """In seed 4209, a removal fails. The restart during it was refused, so n1 would stay down."""
    judged = judge(plan(hurried(9, {"n": 3, "r": 2, "w": 2}), 4209))
    assert "remove n1" in judged.plan.text()
    assert (judged.kind, judged.sentence) == (Kind.HOLDS, "")
