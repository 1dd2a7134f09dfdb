"""The tours: each shows its stage's point and ends, whatever the reader does in between."""

from random import Random

import pytest

from kvlab.facts.ring import last_moves
from kvlab.lab.tours.definitions import TOURS
from kvlab.stages import STAGES
from tests.lab.filming import drawn
from tests.lab.headless_lab import Reader
from tests.lab.legible import Proofreader

QUICK = {"gossip_ms": 400}
"""Half as many heartbeats to simulate."""

POINTS = {
    1: ["offer:1 is up", "it evicted cart:1"],
    2: ["Ann gets milk", "passes milk on", "is refused", "With AP", "has milk and eggs", "write is lost"],
    3: ["key belongs to", "Without a ring", "chance decides", "16 tokens", "no other server", "gets nothing"],
    4: ["copies go to", "still have a copy", "first waited for", "needs all 3", "data center has a copy",
        "are dead, but", "needs all 3"],
    5: ["no replica is in both", "have confirmed.", "is in both. The read repaired", "needs R = 3",
        "minutes slow", "got an ok"],
    6: ["Ben's write hadn't seen [milk, bread]", "These are siblings", "replaces them", "1.5 s again"],
    7: ["its heartbeat", "can't hear", "just stops", "accuse", "even tried it", "new life", "is refused"],
    8: ["in for", "has delivered its hint", "keeps a hint", "is gone with it", "No server has a hint"],
    9: ["same top hash", "Saved without n3", "but where", "level 1", "level 2", "level 3",
        "49 hashes to find Ann's cart", "to find 20 keys", "$40", "$30", "These are siblings"],
    10: ["it became $40", "is refused", "became the leader", "not as committed", "erases"],
}  # fmt: skip
"""What a reader must have been told, in this order."""


def presses(stage):
    """Return how many presses a tour may take. Four of stage 9's only go one level down."""
    return 12 if stage == 9 else 8


def missed(stage, said):
    """Return the points that these sentences don't make."""
    rest = iter(said)
    return [point for point in POINTS[stage] if not any(point in text for text in rest)]


@pytest.mark.long
@pytest.mark.corpus(chapter="stage")
@pytest.mark.parametrize("stage", [stage.number for stage in STAGES])
def test_a_tour_makes_its_points_legibly_in_few_presses_and_then_ends(stage):
    with Proofreader(stage, **QUICK) as reader:
        offers = reader.offers()
        end = reader.tour.offer(reader.model)
        reader.do("get cart:42")
        later = reader.tour.offer(reader.model)
    assert missed(stage, reader.said) == []
    assert [offer.number for offer in offers] == list(range(end.of + 1))
    assert end.of <= presses(stage)
    has_fault = any(line.startswith(("kill", "partition")) for offer in offers for line in offer.lines)
    assert has_fault == (stage != 1), "chapter 1 kills its server in the story and in the game"
    assert max(len(offer.text) for offer in (*offers, end)) <= 60
    assert [len(line) <= 76 for line in end.ending.splitlines()] == [True, True]
    assert end.next_stage == (stage + 1 if stage + 1 in TOURS else None)
    assert (later.over, later.ending) == (True, "")


@pytest.mark.long
@pytest.mark.corpus(chapter="stage")
@pytest.mark.parametrize(
    ("stage", "settings"),
    [
        (1, {"durable": True}),
        (2, {"choice": "ap", "durable": True}),
        (3, {"nodes": 12, "zones": 12}),
        (4, {"nodes": 3, "w": 1}),
        (4, {"nodes": 12, "zones": 2}),
        (5, {"nodes": 3}),
        (5, {"nodes": 12, "preset": "weak"}),
        (6, {"nodes": 3, "resolve": "newest"}),
        (7, {"nodes": 3, "durable": True}),
        (8, {"nodes": 3, "hints": False}),
        (9, {"nodes": 4, "n": 2}),
        (10, {"nodes": 7, "zones": 4, "pre_vote": False}),
    ],
)
def test_a_tour_makes_its_points_with_other_settings(stage, settings):
    with Reader(stage, **QUICK, **settings) as reader:
        assert len(reader.offers()) <= presses(stage) + 2
    assert missed(stage, reader.said) == []


def test_a_step_that_is_done_by_hand_counts():
    with Reader(4) as reader:
        reader.enter()
        reader.enter()
        (kill,) = reader.tour.offer(reader.model).lines
        for line in ("get cart:42", kill, "get cart:42", "put cart:42 milk,bread"):
            reader.do(line)
        assert reader.tour.offer(reader.model).number == 5


@pytest.mark.long
def test_half_a_step_by_hand_leaves_the_other_half():
    with Reader(8, **QUICK) as reader:
        reader.enter()
        first, second, *waits = reader.tour.offer(reader.model).lines
        reader.do(first)
        assert reader.enter().lines == (second, *waits)
        assert reader.tour.offer(reader.model).setup == ()


@pytest.mark.long
@pytest.mark.corpus(chapter="stage")
@pytest.mark.parametrize("stage", TOURS)
def test_a_reader_who_strays_is_led_back_and_sees_every_point(stage):
    random = Random(stage)
    with Reader(stage, **QUICK) as reader:
        numbers = [reader.enter().number]
        strays = random.sample(range(1, reader.tour.offer(reader.model).of), 2)
        while not (offer := reader.tour.offer(reader.model)).over:
            if offer.number in strays and (up := reader.run.world.up()):
                strays.remove(offer.number)
                node = random.choice(up)
                reader.do(random.choice([f"pause {node}", "del cart:42", "put cart:42 butter", "cluster"]))
            numbers.append(reader.enter().number)
            assert len(numbers) <= presses(stage) + 3
    assert numbers == sorted(numbers)
    assert missed(stage, reader.said) == []


def test_a_write_that_no_command_made_is_noticed():
    with Reader(6) as reader:
        reader.enter()
        reader.run.world.run(reader.run.world.put(b"cart:42", b"butter"))
        assert reader.enter().setup[0].startswith("cluster stage=6")
        assert reader.tour.offer(reader.model).setup == ()


@pytest.mark.long
def test_a_hint_that_got_too_old_is_made_again():
    with Reader(8, **QUICK) as reader:
        while reader.enter().number < 4:
            pass
        reader.do("wait 61s")
        assert "fresh cluster" in reader.enter().text
        reader.offers()
    assert missed(8, reader.said) == []


def test_a_server_that_crashed_without_a_command_is_noticed():
    with Reader(4) as reader:
        reader.enter()
        reader.run.world.run(reader.run.world.kill("n5"))
        assert "fresh cluster" in reader.tour.offer(reader.model).text


@pytest.mark.long
@pytest.mark.parametrize("nodes", [10, 11])
def test_the_new_server_of_tour_3_takes_the_cart_that_the_reader_has_just_followed(nodes):
    with Reader(3, nodes=nodes) as reader:
        while not reader.enter().lines[0].startswith("add"):
            followed = reader.film.key
        assert followed in [move.key for move in last_moves(reader.model).moved]


@pytest.mark.long
@pytest.mark.parametrize(
    ("stage", "answer", "question"),
    [
        (2, "refuse writes", "Can "),
        (4, "still have a copy", "still read"),
        (5, "no server has milk, bread and eggs", "eggs in the cart"),
        (6, "side by side", "What does Ann see"),
        (7, "no new number for", "When "),
        (8, "to deliver later", "How do they get"),
    ],
)
def test_a_tour_does_not_ask_what_its_screen_says(stage, answer, question):
    with Reader(stage, **QUICK) as reader:
        asked = []
        while not reader.enter().over:
            if answer in f"{reader.said[-1]} {drawn(reader.film)}":
                asked.append(reader.tour.offer(reader.model).text)
    assert asked
    assert [text for text in asked if question in text] == []
