"""The picture of the quorums: each mark is held against what the coordinator itself has counted."""

import asyncio
import io
import re
from random import Random

import pytest

from kvlab.config import ClusterConfig
from kvlab.config_check import checked
from kvlab.core.quorum import Tally
from kvlab.facts.quorum_overlap import Quorums, consistency_of, overlap_of, quorums_of
from kvlab.lab import actions
from kvlab.lab.captions.quorum import last_request
from kvlab.lab.captions.scene_caption import sentence
from kvlab.lab.defaults import DEFAULTS
from kvlab.lab.drawing.theme import Theme
from kvlab.lab.drivers.live import LiveDriver
from kvlab.lab.drivers.simulated import SimDriver
from kvlab.lab.picture.animation import Film
from kvlab.lab.plain_text import Plain
from kvlab.lab.tabs.build_view import view_of
from kvlab.lab.tours.tour import Tour
from kvlab.messages import Fetched
from kvlab.script.parse import ScriptError, parse_line
from kvlab.script.validate import validated
from kvlab.trace.cluster_state import Model, summary_events
from kvlab.world.event_emitter import current_op
from kvlab.world.process.supervisor import ProcessWorld
from kvlab.world.sim import SimWorld
from tests.helpers.seeds import each_seed
from tests.helpers.worlds import next_ports, until
from tests.lab.filming import SMALL, drawn, frames, painted
from tests.lab.headless_lab import Reader, demo_steps

CART, ASCII = b"cart:42", Theme(color=False, ascii=True)
MILK = "put cart:42 milk"


def columns(screen):
    """Read the picture back: the text in each replica's frame, row by row."""
    rows = screen.splitlines()
    top = next(y for y, row in enumerate(rows) if re.search("[╭┏]", row))
    return {
        found[1]: [row[found.start() + 1 : found.end() - 1].strip(" ─━") for row in rows[top + 1 : top + 9]]
        for found in re.finditer(r"[╭┏][─━]* (n\d+) [─━]*[╮┓]", rows[top])
    }


def marked(screen, mark):
    return {node for node, cells in columns(screen).items() if mark in cells}


def groups(screen):
    """Return the replicas that the picture shows as confirming, as answering, and in both."""
    return tuple(marked(screen, mark) for mark in ("✓ confirmed", "✓ answered", "in both"))


def after(reader, *lines, size=SMALL, theme=None):
    for line in lines:
        reader.do(line)
    reader.film.read(reader.run.timeline, reader.run.timeline.end)
    reader.film.skip()
    return drawn(reader.film, size, theme)


@pytest.fixture
def tallies(monkeypatch):
    """Spy on the coordinators: each tally of each operation, in the order of their first answers."""
    found, add = {}, Tally.add

    def note(tally, replica, answer):
        found.setdefault(current_op.get(), {})[tally] = None
        return add(tally, replica, answer)

    monkeypatch.setattr(Tally, "add", note)
    return found


def counted_by(tallies, op):
    """Return the replicas that made up the quorum. A write may read first, and a read may write back."""
    tally = list(tallies[op.op])[0 if op.kind == "get" else -1]
    if op.kind != "get" and any(isinstance(answer, Fetched) for answer in tally.heard.values()):
        return set()  # it has failed in the read before it
    return set(list(tally.heard)[: tally.need])


def random_fault(reader, random):
    up = reader.run.world.up()
    dead, one = [name for name in reader.model.nodes if name not in up], random.choice(up)
    return random.choice(
        [
            f"restart {dead[0]}" if dead else f"kill {one}",
            f"partition {one} | others",
            f"slow {one} {random.choice([5, 20])}ms",
            f"duplicate {one} 50%",
            f"skew {one} -1m",
            "heal",
        ]
    )


@pytest.mark.long
@pytest.mark.corpus
@each_seed(40, fixed=range(12))
def test_each_mark_agrees_with_what_the_coordinator_has_counted(seed, tallies):
    random, write_back, met = Random(seed), seed % 3 == 0, []
    with Reader(5, seed=seed, nodes=3 + seed % 4, timeout_ms=100, read_write_back=write_back) as reader:
        reader.do("show quorum")
        for number in range(12):
            r, w = (random.randint(2 if write_back else 1, 3) for _ in "rw")
            reader.do(f"quorum r={r} w={w}")
            for request in (random.choice([f"put cart:42 v{number}"] * 4 + ["del cart:42"]), "get cart:42"):
                reader.do(random_fault(reader, random))
                screen = after(reader, f"{request} via {random.choice(reader.run.world.up())}", "wait 300ms")
            *_, write, read = reader.model.operations.values()
            confirmed, answered, both = groups(screen)
            assert answered == counted_by(tallies, read), screen
            if write.outcome == "ok" or not write_back:  # or its last tally may be that of the write-back
                assert confirmed == counted_by(tallies, write), screen
            assert f"Write, W = {w}" in screen
            assert f"Read, R = {r}" in screen
            assert ("Yes:" in screen) == (r + w > 3)
            if write.outcome == read.outcome == "ok":
                assert (len(confirmed), len(answered), both) == (w, r, confirmed & answered), screen
                assert len(both) >= r + w - 3
                met.append(both)
            else:
                assert not both
    assert met


def check_tour(screens):
    """The screens after the tour's second, fourth and fifth step."""
    missed, met, stopped = screens
    confirmed, answered, both = groups(missed)
    assert (len(confirmed), answered, both) == (1, {"n3"}, set())
    assert columns(missed)["n3"][6] == "milk"
    assert "No: 1 + 1 < 3" in missed
    assert "▶ eventual" in missed
    confirmed, answered, both = groups(met)
    assert (confirmed, len(both), answered - both) == ({"n2", "n4"}, 1, {"n3"})
    assert "Is R + W > N?   Yes: 2 + 2 > 3" in met
    assert "▶ overlap" in met
    assert groups(stopped) == ({"n2", "n4"}, {"n2", "n4"}, set())
    assert marked(stopped, "dead") == marked(stopped, "✗ no answer") == {"n3"}


@pytest.mark.long
def test_in_the_tour_1_and_1_miss_each_other_2_and_2_meet_and_3_and_3_stop():
    with Reader(5) as reader:
        screens = [drawn(reader.film) for _ in range(6) if reader.enter()]
    check_tour([screens[2], screens[4], screens[5]])
    assert len(marked(screens[2], "confirmed late")) == len(marked(screens[4], "answered late")) == 1
    assert marked(screens[2], "old copy") == marked(screens[4], "repaired") == {"n3"}
    assert "2 must confirm and 2 must answer, but there are only 3. So 1 must do both" in screens[4]


@pytest.mark.processes
def test_the_tour_shows_the_same_on_real_processes():
    async def run():
        world = ProcessWorld(checked(ClusterConfig(stage=5, **DEFAULTS)), port=next_ports())
        driver, tour, screens = LiveDriver(world), Tour(5), []

        async def reported():
            overlap = overlap_of(driver.model, CART)
            shown = [group for group in (overlap.write, overlap.read) if group]
            ended = all(op.outcome for op in driver.model.operations.values())
            return ended and all(len(group.counted) >= min(2, group.needs) for group in shown)

        try:
            await driver.start()
            while not (offer := tour.offer(driver.model)).over:
                assert offer.number == len(screens)
                for line in (*offer.setup, *offer.lines):
                    assert (await driver.do(parse_line(line))).failure is None
                await until(world, reported)
                tour.done(offer, driver.model)
                screens.append(drawn(Film.still(driver.timeline)))
        finally:
            await driver.close()
        return screens

    screens = asyncio.run(run())
    check_tour([screens[2], screens[4], screens[5]])


@pytest.mark.long
def test_the_marks_come_one_by_one_and_none_is_missed_before_the_end():
    seen = frames(5, "show quorum", "put cart:42 milk")
    counts = [len(groups(screen)[0]) for screen in seen if "╭─" in screen and "Write, W" in screen]
    assert list(dict.fromkeys(counts)) == [0, 1, 2]
    assert not any("no answer" in screen for screen in seen if "waiting" in screen)


def test_a_repair_with_a_later_timestamp_is_not_taken_for_the_delete_that_caused_it():
    with Reader(5) as reader:
        missed = ("partition n3 | others", MILK, "heal")
        screen = after(reader, "show quorum", *missed, "skew n1 -1m", "del cart:42")
    assert len(groups(screen)[0]) == 2


def test_a_request_with_other_numbers_leaves_the_picture_when_its_number_changes():
    with Reader(5) as reader:
        own = after(reader, "show quorum", "put cart:42 milk w=1", "get cart:42 r=1")
        other_r = after(reader, "put cart:42 milk", "get cart:42", "quorum r=3")
        other_w = after(reader, "get cart:42", "quorum w=1")
    assert "No: 1 + 1 < 3" in own
    assert [len(group) for group in groups(other_r)] == [2, 0, 0]
    assert [len(group) for group in groups(other_w)] == [0, 3, 0]
    assert "Yes: 3 + 1 > 3" in other_w


def test_the_picture_has_no_read_from_before_the_write_no_other_key_and_no_other_ring():
    with Reader(5) as reader:
        written = after(reader, "show quorum", "get cart:42", "put cart:42 milk")
        other_key = after(reader, "get cart:7")
        other_ring = after(reader, "put cart:42 milk", "add n6")
    assert [[len(group) for group in groups(one)] for one in (written, other_key, other_ring)] == [
        [2, 0, 0],
        [0, 2, 0],
        [0, 0, 0],
    ]


@pytest.mark.parametrize(
    ("settings", "r", "w", "name"),
    [
        ({"preset": "weak"}, 1, 1, "weak"),
        ({"preset": "eventual"}, 1, 1, "eventual"),
        ({"preset": "strong"}, 2, 2, "strong"),
        ({}, 2, 2, "overlap"),
        ({}, 3, 3, "overlap"),
        ({}, 1, 2, "eventual"),
        ({"preset": "strong"}, 1, 2, "eventual"),
        ({"preset": "strong"}, 1, 3, "overlap"),  # a read writes back to two, and the next one asks the third
        ({"preset": "strong"}, 3, 1, "overlap"),
    ],
)
def test_strong_needs_an_overlap_and_write_back(settings, r, w, name):
    assert consistency_of(checked(ClusterConfig(stage=5, **settings)), Quorums(3, r, w)) == name


@pytest.mark.long
@pytest.mark.parametrize("size", [(60, 13), (62, 19), (80, 16), SMALL, (120, 34)])
@pytest.mark.parametrize("n", [3, 5, 12])
def test_the_rule_and_the_replica_in_both_fit_any_window_in_ascii(size, n):
    with Reader(5, nodes=max(5, n), n=n) as reader:
        screen = after(reader, "show quorum", "put cart:42 milk", "get cart:42", size=size, theme=ASCII)
    half = n // 2 + 1
    assert f"Is R + W > N?   Yes: {half} + {half} > {n}" in screen
    assert f"{2 * half - n} must do both" in screen
    assert re.search(r"#=*( in both |both)=*#|in both: n\d", screen), screen
    assert "> overlap" in screen
    assert screen.count("?") == 1


def test_w_and_r_count_up_on_the_running_cluster_and_begin_again_at_1():
    with Reader(5) as reader:
        reader.do("put cart:42 milk")
        seen = []
        for name in ("write_quorum", "write_quorum", "read_quorum", "read_quorum"):
            reader.do(actions.find(name).line(view_of(reader.model), ""))
            seen.append(quorums_of(reader.model))
        assert "A write needs 1 of 3" in after(reader, "kill n3", "kill n4")
        steps = [reader.do(line) for line in ("get cart:42", "put cart:42 bread", "put cart:42 eggs w=2")]
        again = Model(reader.model.config)
        for event in summary_events(reader.model):
            again.apply(event)
    assert seen == [(3, 2, 3), (3, 2, 1), (3, 3, 1), (3, 1, 1)]
    assert [step.outcome for step in steps] == ["ok", "ok", "unknown"]
    assert quorums_of(again) == seen[-1]


def test_with_write_back_w_and_r_skip_the_numbers_that_the_cluster_refuses():
    with Reader(5, preset="strong") as reader:
        reader.do("quorum r=3 w=3")
        lines = [
            actions.find(name).line(view_of(reader.model), "") for name in ("write_quorum", "read_quorum")
        ]
        assert "▶ strong" in after(reader, *lines, "show quorum")
    assert lines == ["quorum w=2", "quorum r=2"]


@pytest.mark.parametrize(
    ("stage", "line", "why"),
    [
        (4, "quorum w=1", "quorums"),
        (4, "show quorum", "quorums"),
        (5, "quorum", "say which number"),
        (5, "quorum r=4", "4"),
        (5, "show quorum of cart:7", "Write only: show quorum"),
        (8, "show quorum", "only stage 5"),
    ],
)
def test_a_line_about_quorums_that_makes_no_sense_is_refused(stage, line, why):
    with pytest.raises(ScriptError) as raised:
        validated(f"cluster stage={stage}\n{line}")
    assert why in raised.value.problems[0].message


def test_a_stage_with_stand_ins_takes_the_numbers_and_promises_no_overlap():
    with Reader(8) as reader:
        reader.do("quorum r=3")
        assert reader.watch() == "Writes wait for W = 2 of N = 3 replicas, reads for R = 3."


@pytest.mark.long
def test_the_plain_tour_says_the_rule_and_which_replica_is_in_both():
    world, sink = SimWorld(checked(ClusterConfig(stage=5, **DEFAULTS))), io.StringIO()
    asyncio.run(Plain(SimDriver(world), io.StringIO("next\n" * 5), sink).run())
    said = " ".join(sink.getvalue().split())
    assert re.search(r"R \+ W > N is false.* no replica is in both.*R \+ W > N, so.* n\d is in both", said)


@pytest.mark.long
def test_demo_5_shows_the_miss_and_the_replica_in_both_when_it_says_so():
    screens = {said: "\n".join(painted(scene).text()) for said, scene in demo_steps(5)}
    [met] = (screen for said, screen in screens.items() if "in both rows" in said)
    [missed] = (screen for said, screen in screens.items() if "can miss a write" in said)
    assert [len(group) for group in groups(met)] == [2, 2, 1]
    assert [len(group) for group in groups(missed)] == [1, 1, 0]


@pytest.mark.parametrize(
    ("lines", "said"),
    [
        (["quorum r=1 w=1"], r"Writes wait for W = 1 .* That's weak, or eventual with repair\."),
        (["get cart:7"], r"Ann gets nothing for cart:7: n\d and n\d answered the read\."),
        (["kill n3", MILK], r"Ann hears ok as soon as n2 and n4 have confirmed\. No confirmation .* n3\."),
        (["kill n3", f"{MILK} w=3"], r"Ann waits 1\.5 s and gets no ok: n3 didn't answer, .* have milk\."),
        (["kill n3", "get cart:42 r=3"], r".* n3 didn't answer\. A read needs R = 3 answers\."),
    ],
)
def test_the_sentence_says_which_answers_counted_or_why_there_were_too_few(lines, said):
    with Reader(5) as reader:
        after(reader, "show quorum", *lines)
        assert re.fullmatch(said, sentence(reader.film))
        assert last_request(reader.model, 0) == (sentence(reader.film) if reader.model.operations else "")
        assert last_request(reader.model, reader.run.world.at_ms()) == ""
