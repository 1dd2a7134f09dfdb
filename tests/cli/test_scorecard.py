"""The scorecard: each stage gets the same work and the same failures."""

from __future__ import annotations

import json
import re
from pathlib import Path

import pytest
from click.testing import CliRunner
from msgspec.structs import replace

from kvlab import scorecard
from kvlab.check.durability import stale_reads
from kvlab.check.history import Operation
from kvlab.cli import main
from kvlab.cli.scorecard import LEGEND
from kvlab.errors import Outcome, UserError
from kvlab.scorecard import Score
from kvlab.world.sim import SimWorld


def measured(*numbers: int) -> dict[str, Score]:
    found = {}
    for name, config in scorecard.entries(numbers, seed=1):
        world = SimWorld(config)
        found[name] = world.run(scorecard.score(name, world))
    return found


@pytest.fixture(scope="module")
def card() -> dict[str, Score]:
    return measured(1, 2, 3, 4, 5, 8, 9, 10)


@pytest.mark.long
def test_one_server_is_the_fastest_but_loses_all_its_data(card: dict[str, Score]) -> None:
    one = card["1 hashmap"]
    assert all(one.p50_ms <= other.p50_ms for other in card.values())
    assert (one.requests, one.data, one.dead) == (1, 1, 0)
    assert (one.cut, one.moved) == (None, None)
    assert one.lost == one.keys > 100


@pytest.mark.long
def test_cp_has_no_stale_reads_and_ap_refuses_nothing(card: dict[str, Score]) -> None:
    cp, ap = card["2 cap, cp"], card["2 cap, ap"]
    assert cp.stale == 0 < ap.stale
    assert cp.cut is not None
    assert cp.cut < 1 == ap.cut == ap.dead
    assert cp.dead < 1
    assert cp.data == ap.data == 1


@pytest.mark.long
def test_a_leader_ends_stale_reads_and_pays_with_time_availability_and_size(card: dict[str, Score]) -> None:
    nine, ten = card["9 merkle"], card["10 leader"]
    assert (ten.stale, ten.lost, ten.differ, ten.dead) == (0, 0, 0, 1)
    assert nine.stale > 0
    assert ten.p50_ms > nine.p50_ms
    assert ten.cut < nine.cut
    assert ten.requests < nine.requests
    assert (ten.data, ten.moved) == (1, None)


@pytest.mark.long
def test_ring_multiplies_what_one_server_can_store_and_replicas_reduce_it(card: dict[str, Score]) -> None:
    assert card["3 ring"].data > 3
    assert card["3 ring"].requests > 1.5
    assert 1 < card["4 replication"].data < card["3 ring"].data / 2


@pytest.mark.long
@pytest.mark.parametrize("stage", [3, 4, 5, 8, 9])
def test_new_node_gets_about_its_share(card: dict[str, Score], stage: int) -> None:
    (score,) = (score for score in card.values() if score.stage == stage)
    assert score.moved == pytest.approx(1 / 6, abs=0.08)


@pytest.mark.long
def test_replicas_survive_a_dead_node_and_a_quorum_does_not_wait_for_it(card: dict[str, Score]) -> None:
    assert card["3 ring"].lost > 0  # there was only one copy
    assert card["4 replication"].dead < 0.95  # a write waits for all replicas
    assert card["4 replication"].lost > 0  # a read may ask the replica that came back empty
    assert card["5 quorum"].dead == 1
    assert card["5 quorum"].lost == 0
    assert card["5 quorum"].stale == 0


@pytest.mark.long
def test_sloppy_quorum_works_through_a_partition_but_has_stale_reads(card: dict[str, Score]) -> None:
    strict, sloppy = card["5 quorum"], card["8 sloppy quorum"]
    assert strict.cut is not None
    assert sloppy.cut is not None
    assert strict.cut < 0.8 < 0.9 < sloppy.cut
    assert strict.stale == 0 < sloppy.stale


@pytest.mark.long
def test_only_trees_make_all_replicas_equal_without_reads(card: dict[str, Score]) -> None:
    assert card["9 merkle"].differ == 0
    assert all(card[name].differ > 0 for name in ("4 replication", "5 quorum", "8 sloppy quorum"))
    assert card["9 merkle"].lost == 0


@pytest.mark.long
def test_same_seed_gives_the_same_card(card: dict[str, Score]) -> None:
    assert measured(2)["2 cap, ap"] == card["2 cap, ap"]


@pytest.mark.long
def test_rows_are_aligned_and_fit_a_terminal(card: dict[str, Score]) -> None:
    for score in card.values():
        line = scorecard.row(score)
        assert len(line) == len(scorecard.HEAD[1]) == 80
        assert line.startswith(score.name)


@pytest.mark.long
def test_chapter_9_shows_the_current_card(card: dict[str, Score]) -> None:
    page = "chapters/09_merkle/lesson.md"
    lines = (Path(__file__).parents[2] / page).read_text(encoding="utf-8").splitlines()
    shown = {line.strip() for line in lines}
    # The book is complete without chapter 10. But a page that has its row must have today's.
    rows = [score for score in card.values() if score.stage < 10 or score.name + "  " in "".join(lines)]
    printed = (*scorecard.HEAD, *map(scorecard.row, rows), *LEGEND.splitlines())
    missing = [line for line in printed if line.strip() not in shown]
    assert not missing, f"{page} shows an old card: run `kvlab scorecard`, and paste its output there"


def test_each_stage_gets_each_size_that_it_can_have_once() -> None:
    rows = [(name, config.nodes) for name, config in scorecard.entries([1, 9, 10], 1, [2, 50])]
    assert rows == [("1 hashmap", 1), ("9 merkle", 3), ("10 leader", 3), ("9 merkle", 50), ("10 leader", 7)]


@pytest.mark.long
def test_more_nodes_take_more_requests_and_data(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(scorecard, "LOAD", replace(scorecard.LOAD, ms=1000))
    monkeypatch.setattr(SimWorld, "nodes_max", 20)  # so there is no room for one more
    lines = CliRunner().invoke(main, ["scorecard", "1", "3", "--nodes", "5,20"]).stdout.splitlines()
    assert lines[2:7:2] == ["on 1 node:", "on 5 nodes:", "on 20 nodes:"]
    few, many = ([float(cell.strip("x%")) for cell in line.split()[6:9]] for line in (lines[5], lines[7]))
    assert many[0] > 2.5 * few[0]
    assert many[1] > 2.5 * few[1]
    assert 0 < many[2] < few[2] / 2


@pytest.mark.parametrize(
    ("options", "said"),
    [
        ("--nodes 101", "101 is not in the range 1<=x<=100"),
        ("--nodes 5,many", "'many' is not a valid integer"),
        ("--nodes 5,13 --world process", "at most 12 processes, not 13"),
    ],
)
def test_impossible_size_is_refused_before_the_first_row(options: str, said: str) -> None:
    done = CliRunner().invoke(main, ["scorecard", "9", *options.split()])
    assert (done.exit_code, done.stdout) == (2, "")
    assert said in done.stderr


REFUSES_SOME_KEYS = """import kvlab

class Picky(kvlab.Node):
    async def put(self, key, value):
        self.store[key] = value

    async def get(self, key):
        if key[-1] in "{digits}":
            raise kvlab.Failed("not today")
        return self.store.get(key)
"""


@pytest.mark.long
def test_refused_requests_are_neither_fast_nor_capacity(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(scorecard, "LOAD", replace(scorecard.LOAD, ms=500))
    path, cards = tmp_path / "picky.py", []
    for digits in ("", "01", "0123456789"):
        path = path.with_stem(f"picky{digits}")
        path.write_text(REFUSES_SOME_KEYS.format(digits=digits), encoding="utf-8")
        cards.append(json.loads(CliRunner().invoke(main, ["scorecard", str(path), "--json"]).stdout))
    assert [(card["p50_ms"], card["p99_ms"]) for card in cards] == [(0, 0), (0, None), (None, None)]
    assert cards[0]["requests"] > 3
    assert cards[2]["requests"] == 0
    said = CliRunner().invoke(main, ["scorecard", str(path)]).stdout
    assert said.splitlines()[2].split()[1:3] == ["never", "never"]
    assert "too few operations succeeded" in said


def test_json_has_no_floating_point_noise() -> None:
    score = scorecard.Score(
        stage=5, name="5 quorum", nodes=5, p50_ms=3.325999999999567, p99_ms=None, dead=2 / 3, cut=1.0,
        requests=0.1 + 0.2, data=1.5, moved=None, stale=1 / 50_000, lost=0, keys=200, differ=0,
    )  # fmt: skip
    fields = json.loads(scorecard.json_row(score))
    assert (fields["p50_ms"], fields["p99_ms"], fields["dead"]) == (3.326, None, 0.666667)
    assert (fields["requests"], fields["stale"], fields["undecided"]) == (0.3, 0.00002, [])


def test_unknown_stage_is_refused() -> None:
    with pytest.raises(UserError, match="there is no stage 11"):
        scorecard.entries([11], 1)


@pytest.mark.long
def test_command_prints_a_card_or_json() -> None:
    done = CliRunner().invoke(main, ["scorecard", "1"])
    assert done.exit_code == 0, done.output
    assert done.stdout.splitlines()[:2] == list(scorecard.HEAD)
    assert done.stdout.splitlines()[2].startswith("1 hashmap")
    as_json = CliRunner().invoke(main, ["scorecard", "1", "--json"])
    assert json.loads(as_json.stdout)["lost"] > 0
    assert not re.search(r"\.\d{7}", as_json.stdout)
    assert CliRunner().invoke(main, ["scorecard", "0"]).exit_code == 2


@pytest.mark.long
def test_your_row_is_below_ours_and_json_has_only_yours() -> None:
    piece = Path(__file__).parents[2] / "chapters/01_hashmap/solution.py"
    arguments = ["scorecard", "1", "--piece", str(piece)]
    ours, yours = CliRunner().invoke(main, arguments).stdout.splitlines()[2:4]
    assert yours == ours.replace("1 hashmap", "  yours  ")
    (line,) = CliRunner().invoke(main, [*arguments, "--json"]).stdout.splitlines()
    assert json.loads(line)["name"] == "1 hashmap"


# -- stale reads ---------------------------------------------------------------------------------


def put(value: bytes, start: float, end: float, outcome: Outcome = Outcome.OK) -> Operation:
    return Operation("put", b"k", "n1", start, end, outcome, value)


def get(found: bytes, start: float, end: float) -> Operation:
    return Operation("get", b"k", "n2", start, end, found=(found,) if found else ())


@pytest.mark.parametrize(
    ("history", "stale"),
    [
        ([put(b"a", 0, 1), get(b"a", 2, 3)], 0),
        ([put(b"a", 0, 1), get(b"", 2, 3)], 1),
        ([put(b"a", 0, 1), put(b"b", 2, 3), get(b"a", 4, 5)], 1),
        ([put(b"a", 0, 1), put(b"b", 2, 5), get(b"a", 3, 4)], 0),  # b is still being written
        ([put(b"a", 0, 1), put(b"b", 2, 5), get(b"b", 3, 4)], 0),
        ([put(b"a", 0, 1), put(b"b", 2, 3, Outcome.UNKNOWN), get(b"a", 4, 5)], 0),
        ([put(b"a", 0, 1), get(b"a", 2, 3), put(b"b", 4, 5)], 0),  # b came after the read
        ([put(b"a", 0, 1), put(b"b", 2, 3), get(b"a", 4, 5), get(b"b", 6, 7)], 1),  # stale, but not lost
    ],
)
def test_read_is_stale_if_it_misses_an_earlier_acknowledged_write(
    history: list[Operation], stale: int
) -> None:
    assert len(stale_reads(history)) == stale
