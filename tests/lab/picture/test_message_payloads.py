"""A message is labeled with what it carries: compare each label with the frame that the node really sent."""

import contextlib
import re
from random import Random

import pytest
from msgspec.structs import replace

from kvlab.design.loader import declared
from kvlab.errors import UserError
from kvlab.facts.message_labels import asks_for
from kvlab.lab.captions.plain_text import Narrator
from kvlab.lab.captions.scene_caption import about
from kvlab.lab.picture.animation import Film
from kvlab.lab.picture.draw_messages import words_of
from kvlab.lab.picture.in_flight_message import Flight
from kvlab.lab.picture.pace import Pace
from kvlab.script.validate import validated
from kvlab.trace import events as e
from kvlab.trace.cluster_state import Model
from kvlab.web.cluster.scenario_playback import ScenarioFilm
from kvlab.world.host import Host
from tests.helpers.seeds import each_seed
from tests.lab.headless_lab import Reader

CART = b"cart:42"
SIBLINGS = (
    "partition n1 n2 | others", "wait 4s", "put cart:42 v1 via n2 blind", "put cart:42 v2 via n3 blind",
    "wait 1s", "heal", "wait 4s",
)  # fmt: skip
"""Each side of a cut gets its own value."""
TOLD = re.compile(
    r"(?P<sender>n\d) (?:can reach n\d, and brings it|hands|passes|sends n\d what it has of) .*"
    r"|So n\d gets .* from (?P<source>n\d)"
)


@pytest.fixture
def wire(monkeypatch):
    """Collect the (key, values) of the copies in each message, from the frames that the nodes send."""
    carried, note = {}, Host.note_sent

    def tapped(host, to, frame, *rest):
        body = frame.body
        copies = getattr(body, "copies", ())
        if hasattr(body, "copy") or hasattr(body, "item"):
            copies = [(getattr(body, "key", CART), getattr(body, "copy", getattr(body, "item", None)))]
        carried[f"{host.me}.{host.generation}.{frame.id}"] = [
            (key, [value.decode() for value in copy.values] if copy else [])
            for key, copy, *_ in (() if isinstance(copies, int) else copies)
        ]
        return note(host, to, frame, *rest)

    monkeypatch.setattr(Host, "note_sent", tapped)
    return carried


def played(stage, lines, **settings):
    with Reader(stage, gossip_ms=400, **settings) as reader:
        events = list(reader.run.timeline)
        reader.run.watchers.append(events.append)
        for line in lines:
            with contextlib.suppress(
                UserError
            ):  # such as a change of the ring, while a server is believed to be dead
                reader.do(line if reader.film.stage.contexts else line.removesuffix(" blind"))
    return reader.model, events


def flights_of(model, events):
    """Return the film's flights between servers."""
    film = Film(Model(model.config))
    pace = Pace(film.stage, CART, lambda: film.model)
    for event in events:
        pace.plan(event, 0.0)
    return [one for one in pace.due(pace.ends_s) if isinstance(one, Flight) and one.sender and one.to]


def narrated(model, events):
    narrator = Narrator()
    return [line for event in events for line in narrator.take(model, event)] + narrator.rest()


def is_true(words, copies):
    """Return whether the values or the count in these words are those of the copies."""
    if count := re.search(r"(\d+) keys?", words):
        return int(count[1]) == len(copies)
    if count := re.search(r"(\d+) values", words):
        return [int(count[1])] == [len(values) for _, values in copies]
    named = re.findall(r"v\d+", words)
    return not named or [named] == [values for _, values in copies]


def random_lines(random, stage, count):
    """Yield writes on both sides of cuts, deaths, doubled messages and a server that leaves."""
    yield from SIBLINGS
    numbers = iter(range(3, 100))
    for fault in random.sample(["cut", "cut", "death"], 3):
        nodes = random.sample([f"n{i + 1}" for i in range(count)], count)
        yield f"partition {nodes[0]} {nodes[1]} | others" if fault == "cut" else f"kill {nodes[0]}"
        yield "wait 3s"
        for via in nodes[1:4]:
            key = random.choice(["cart:42", "cart:42", "cart:7", "cart:8"])
            yield random.choice(
                [f"put {key} v{next(numbers)} via {via} blind"] * 5 + [f"del {key} via {via}"]
            )
        yield "heal" if fault == "cut" else f"restart {nodes[0]} {random.choice(['', 'empty'])}"
        yield from (f"duplicate {nodes[1]} 30%", "wait 3s", "get cart:42")
    if stage > 2:
        yield from ("remove n3", "wait 500ms")


@pytest.mark.long
@each_seed(20, fixed=(0,))
@pytest.mark.parametrize(
    ("stage", "settings"),
    [(2, {"choice": "ap"}), (6, {"w": 1}), (8, {}), (9, {"hints": False, "w": 1})],
    ids=["mirrors", "transfers", "hints", "swaps"],
)
def test_each_label_and_sentence_has_what_the_real_message_carries(stage, settings, seed, wire):
    count = 3 if stage == 2 else 5
    lines = random_lines(Random(seed), stage, count)
    model, events = played(stage, lines, nodes=count, seed=seed, durable=seed % 2 == 1, **settings)
    arrived = [one for one in events if isinstance(one, e.Delivered)]
    by_end = {(one.sender, one.node, one.kind, one.at_ms): one.msg for one in arrived}
    flights = [one for one in flights_of(model, events) if one.ended_ms and not one.lost]
    for flight in flights:
        copies = wire[by_end[flight.sender, flight.to, flight.kind, flight.ended_ms]]
        assert is_true(words_of(flight), copies), flight
        assert flight.op or (flight.keys and is_true(about(Film(model), flight), copies)), flight
    assert any(not flight.op for flight in flights)

    for line in narrated(model, events):
        if told := TOLD.search(line):
            at_ms, sender = 1000 * float(line.split()[0]), told["sender"] or told["source"]
            near = [one for one in arrived if one.sender == sender and abs(one.at_ms - at_ms) <= 51]
            assert any(is_true(told[0], wire[one.msg]) for one in near), line

    folded = Model(model.config)
    shop = ScenarioFilm(validated(f"cluster stage={stage} nodes={count}\nget cart:42")).shop
    for event in events:
        folded.apply(event)
        shop.observe(event)
        if isinstance(event, e.Sent):
            assert is_true(asks_for(event, folded), wire[event.msg]), event
    for drawn in (one for msg, one in shop.flights.items() if msg in wire):
        carts = dict(wire[drawn.id]).get(CART, [])
        shown = [drawn.value, *drawn.siblings] if drawn.value else []
        assert shown == (carts if len(wire[drawn.id]) == 1 else []), drawn


@pytest.mark.long
def test_a_hint_has_only_its_own_value_and_none_if_the_recording_does_not_say():
    model, events = played(8, SIBLINGS)
    older = [replace(x, key=None, values=None) if isinstance(x, e.Sent) and x.copies else x for x in events]
    lost = [one for one in events if not isinstance(one, e.Sent)]
    for log, words in ((events, "v2"), (older, "1 key"), (lost, "data")):
        assert [words_of(one) for one in flights_of(model, log) if one.to == "n2" and not one.op] == [words]
        assert f"can reach n2, and brings it {words} from its hints." in " ".join(narrated(model, log))


def test_a_call_is_not_labeled_with_what_its_receiver_makes_of_it(tmp_path):
    (design := tmp_path / "mine.py").write_text(
        "import kvlab\n"
        "class Mine(kvlab.Node):\n"
        "    async def put(self, key, value): pass\n"
        "    async def get(self, key): pass\n"
        "    async def nudge(self): self.store['cart:42'] = 'eggs'\n"
    )
    with Reader(declared(design), nodes=2) as reader:
        events = [
            e.Sent(1.0, "n1", "n1.0.1", "n2", "nudge", 1),
            e.Delivered(2.0, "n2", "n1.0.1", "n1", "nudge"),
            e.Stored(2.0, "n2", CART, b"eggs", 1, 4),
        ]
        [flight] = flights_of(reader.model, events)
    assert words_of(flight) == "nudge"
    assert about(reader.film, flight) == "n2 gets nudge from n1, and then stores eggs."


@pytest.mark.parametrize(
    ("pid", "dead", "is_lost"), [(0, "n1", False), (0, "n2", True), (77, "n1", True), (77, "n3", False)]
)
def test_a_message_dies_with_its_receiver_and_with_a_real_sender(pid, dead, is_lost):
    model, _ = played(4, ["put cart:42 v1"])
    model.apply(e.NodeReady(0, "n1", 0, pid=pid))
    pace = Pace(Film(model).stage, CART, lambda: model)
    pace.plan(e.Sent(1, "n1", "n1.0.9", "n2", "Keep", 9, "n1.0.1"), 0.0)
    flight = pace.flying["n1.0.9"]
    pace.plan(e.NodeKilled(2, dead), 0.0)
    assert bool(flight.lost) == is_lost
