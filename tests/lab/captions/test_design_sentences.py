"""No sentence about a design's pictures or members is false, also if the design is wrong."""

import contextlib
from collections import defaultdict
from random import Random

import pytest

from kvlab.design.examples import example
from kvlab.design.loader import declared
from kvlab.design.rpc import Calls
from kvlab.errors import KvlabError
from kvlab.lab.captions.scene_caption import about
from kvlab.lab.captions.words import COLUMNS, ROWS
from kvlab.lab.drawing.format_values import wrapped
from kvlab.script.parse import parse_line
from kvlab.trace import events as e
from kvlab.web.design_pictures.pictures import pictures_of
from kvlab.world.event_emitter import current_op
from tests.helpers import seeds
from tests.helpers.seeds import each_seed
from tests.lab.captions import design_oracle
from tests.lab.captions.design_oracle import CLAUSES, PROBE_MS, Call, DesignFacts, Life, store_of
from tests.lab.captions.oracle import objection
from tests.lab.headless_lab import Reader
from tests.mydb.edits import MODULO, RENDEZVOUS, edited

pytestmark = pytest.mark.long

ACTIONS = 30 if seeds.FIRST else 10
SUBJECTS = ("servers", "ring", "quorum", "clocks", "gossip", "trees")
OWNERS = "return self.walk(key)[:N]"
FILES = {  # our file of a chapter, and edits
    "dynamo": None,
    "two_copies": (2, {}),
    "one_owner": (3, {}),
    "quorum": (5, {}),
    "siblings": (6, {}),
    "no_hints": (7, {}),
    "no_repair": (8, {}),
    "rendezvous": (9, {"": RENDEZVOUS}),
    "modulo": (9, {"": MODULO}),
    "different_rings": (8, {'f"{node}#{i}"': "f\"{node}#{i}{self.me == 'n3'}\""}),
    "failing_ring": (5, {OWNERS: f"1 / (self.hash(key) % 5 != self.hash('cart:7') % 5); {OWNERS}"}),
    "never_doubts": (8, {"< DEAD_MS": "< DEAD_MS * 100"}),
    "doubts_too_soon": (8, {"DEAD_MS = 1500": "DEAD_MS = 300"}),
    "needs_one": (5, {"3, 2, 2": "3, 1, 1"}),
    "keeps_hints": (8, {"await self.hand_back(peer)": "pass"}),
    "drops_hints": (8, {"await self.call(peer, self.keep, key, self.disk[key])": "pass"}),
    "five_only": (5, {"def __init__(self):": "def __init__(self):\n        assert len(self.nodes) == 5"}),
}
WRONG = ("needs_one", "different_rings", "drops_hints")
"""These may miss a write that got an ok."""


class Skeptic(Reader):
    """A reader who checks each frame's sentence, and after each line all pictures of the lab and the site."""

    def __init__(self, path, calls, *, is_wrong):
        self.calls, self.used, self.is_wrong = calls, set(), is_wrong
        super().__init__(declared(path), nodes=5, timeout_ms=200)

    def start(self, config):
        super().start(config)
        log, lives, starts = [], {}, {}

        def note(event):
            log.append(event)
            if isinstance(event, e.NodeStarting):
                starts[event.node] = event
            elif isinstance(event, e.NodeReady):
                yours = self.run.world.host(event.node).node.yours
                lives[id(starts[event.node])] = Life(yours, store_of(yours))

        for at in range(self.run.timeline.end):
            note(self.run.timeline.event(at))
        self.run.watchers.append(note)
        self.facts, show = DesignFacts(self.model.config, log, lives, self.calls), self.film.show
        self.film.show = lambda event: (self.facts.take(event), show(event))
        self.facts.may_break_promises, self.checked = self.is_wrong, None

    def look(self, text):
        film, facts = self.film, self.facts
        if self.checked == (text, len(facts.events)) or film.crowded:
            return
        self.checked = text, len(facts.events)
        super().look(text)
        facts.op = film.news.op if isinstance(film.news, e.OpStarted | e.OpEnded) else ""
        facts.key = facts.start.key if facts.op else film.key
        self.hold(text)

    def look_at_each_picture(self):
        film, facts, model = self.film, self.facts, self.film.model
        facts.op, facts.key, shown = "", film.key, model.shown
        views = [(subject, b"") for subject in self.subjects()]
        views += [("gossip", node.encode()) for node in sorted(facts.members) if film.stage.watches]
        for subject, name in views:
            model.shown = e.Shown(model.at_ms, "", subject, name)
            self.hold(about(film, model.shown))
        model.shown = shown
        for picture in pictures_of(model, film.key).all:
            for text in picture.sentences:
                self.hold(text)

    def subjects(self):
        has = {"ring": self.film.stage.places, "gossip": self.film.stage.watches}
        return [subject for subject in SUBJECTS if has.get(subject, True)]

    def hold(self, text):
        if why := objection(self.facts, text, CLAUSES):
            pytest.fail("\n".join([text, why, *(one.line for one in self.facts.ever(e.ScriptLine))]))
        for clause, _, _ in self.facts.parsed[text, id(CLAUSES)]:
            self.used.add(next(pattern.pattern for pattern, _ in CLAUSES if pattern.match(f"{clause}.")))

    def begin(self, line, ms):
        """Begin a line, and let this much time pass. So a fault can hit a request in flight."""

        async def do(_):
            with contextlib.suppress(KvlabError):  # such as a removal that is refused
                await self.run.do(parse_line(line))

        world = self.run.world
        world.submit(do)
        world.run_to(world.at_ms() + ms)
        assert len(wrapped(self.watch(), COLUMNS)) <= ROWS
        self.look_at_each_picture()
        self.compare_with_the_nodes()

    def compare_with_the_nodes(self):
        """The events, which the rules go by, must say what the nodes have and believe."""
        world = self.run.world
        nodes = {name: world.host(name).node.yours for name in world.up()}
        assert not design_oracle.mismatch(self.facts, nodes)
        if not self.film.stage.watches:
            return
        for name, yours in nodes.items():
            for peer in yours.peers:
                overdue_ms = yours.uptime() - yours.heard[peer] - yours.alive.__globals__["DEAD_MS"]
                if not 0 <= overdue_ms <= PROBE_MS:
                    assert self.facts.beliefs[name][peer] == ("alive" if yours.alive(peer) else "failed")


@pytest.fixture
def skeptic(tmp_path, monkeypatch):
    """Return a reader of one of the FILES, who also sees what each call returns to the design."""
    calls, readers, many = defaultdict(list), [], Calls.many

    async def spied(me, nodes, need, method, *more):
        log = readers[-1].facts.log
        call = Call(me.host.me, method.__name__, nodes, need, len(log))
        calls[current_op.get()].append(call)
        try:
            results = await many(me, nodes, need, method, *more)
            call.returned = set(results)
            return results
        finally:
            call.end = len(log)

    monkeypatch.setattr(Calls, "many", spied)

    def reader(name):
        calls.clear()
        (folder := tmp_path / str(len(readers))).mkdir()
        path = edited(*FILES[name], folder) if FILES[name] else example(name)
        readers.append(Skeptic(path, calls, is_wrong=name in WRONG))
        return readers[-1]

    return reader


def random_line(reader, random, number):
    world = reader.run.world
    members, up = world.members(), world.up()
    one, other = random.sample(members, 2)
    away = [name for name in members if name not in up] or [one]
    key = random.choice(["cart:42", "cart:42", "cart:42", "cart:7", "order:1"])
    how = f"via {random.choice(up or members)} {random.choice(['', '', 'as ben'])}"
    lines = {
        f"put {key} v{number} {how}": 9,
        f"get {key} {how}": 6,
        f"del {key} {how}": 1,
        f"kill {one}": 4,
        f"restart {random.choice(away)}": 3,
        f"wipe {one}": 1,
        f"pause {one}": 0.5,
        f"resume {random.choice(away)}": 1,
        f"partition {one} | others": 1,
        f"partition {one} {other} | others": 1,
        f"cut from {one} to {other}": 1.5,
        "heal": 2,
        f"add n{random.randint(1, 7)}" if random.random() < 0.3 else f"add {world.next_name()}": 1,
        f"remove {one}": 1.5 if len(members) > 3 else 0,
        f"show {random.choice(reader.subjects())}": 4,
    }
    return random.choices(list(lines), list(lines.values()))[0]


@pytest.mark.corpus
@each_seed(10)
@pytest.mark.parametrize("name", seeds.sample(FILES, 4))
def test_each_sentence_of_a_random_day_is_true(skeptic, name, seed):
    random = Random(f"{name} {seed}")
    with skeptic(name) as reader:
        for number in range(ACTIONS):
            reader.begin(random_line(reader, random, number), random.choice([2, 100, 100, 500, 2000]))
    assert len(set(reader.said)) > 3


def test_a_read_is_not_described_with_the_answers_of_a_later_one(skeptic):
    with skeptic("one_owner") as reader:
        for line in ("put cart:42 v1", "show quorum"):
            reader.begin(line, 100)
        reader.begin("get cart:42 via n3", 2)
        reader.begin("get cart:42 via n2 as ben", 100)
    assert "Ann gets v1. 1 of 1 answered `fetch` (1 needed)." in reader.said


MILK, TWO_DEAD = "put cart:42 milk", "kill n2; kill n4; wait 2s"
FLOOD = "load 500/s for 300ms fill=order:"
DAYS = [  # on each of these files, lines that lead to rare sentences
    (
        "dynamo",
        f"{TWO_DEAD}; {MILK}; restart n2; restart n4; wait 2s; partition n2 | others; "
        "put cart:42 eggs as ben; show quorum; get cart:42; show trees; heal; wait 2s; show servers; "
        "del cart:42; remove n1",
    ),
    ("keeps_hints", f"{TWO_DEAD}; {MILK}; restart n2; restart n4; wait 1s; put cart:42 eggs as ben"),
    ("different_rings", "put cart:7 milk via n3"),
    ("failing_ring", "put cart:7 milk"),
    ("five_only", "kill n5; show clocks; restart n5; show ring; add n6"),
    ("needs_one", f"{MILK}; kill n2; put cart:42 eggs; restart n2; {FLOOD}; kill n4; put cart:42 bread"),
    (
        "needs_one",
        f"kill n2; {MILK}; restart n2; kill n1; put cart:7 eggs via n2; restart n1; {FLOOD}; blackout",
    ),
    ("no_hints", f"{MILK}; blackout; remove n1; add n6"),
    ("two_copies", "get cart:42"),
]


def test_each_rule_is_used(skeptic):
    used = set()
    for name, day in DAYS:
        with skeptic(name) as reader:
            for line in day.split("; "):
                reader.begin(line, 2000 if line.startswith(("wait", "load")) else 300)
        used |= reader.used
    assert "\n".join(design_oracle.RULES.keys() - used) == ""


def test_a_message_whose_sender_dies_is_neither_lost_nor_a_duplicate(skeptic):
    with skeptic("quorum") as reader:
        reader.begin("slow n1 20ms", 1)
        reader.begin(f"{MILK} via n1", 2)
        reader.begin("kill n1", 100)
        assert reader.facts.holders(b"milk") == {"n2", "n4", "n5"}
    assert not [text for text in reader.said if "second time" in text or "never reaches" in text]


def test_the_oracle_objects_to_a_lie(skeptic):
    with skeptic("no_repair") as reader:
        for line in f"{TWO_DEAD}; {MILK}; get cart:42".split("; "):
            reader.begin(line, 2000)
    lies = [
        "Your code puts cart:42 on n1, n3 and n5.",
        "Of 1,000 sample carts, a server gets 50% to 70%.",
        "n1 and n5 stand in for replicas.",
        "3 of 3 answered `fetch` (2 needed).",
        "The write counted n1 and n2. The read counted n1 and n2. n1 and n2 are in both.",
        "n1 and n3 have one value of cart:42: milk.",
        "n2 is dead, and n1 and n3 think it's dead.",
        "n2 is dead, and n1, n3 and n5 think it's dead. The last of them noticed after 0.1 s.",
        "The replicas of the only key agree.",
        "With no request, 1 copy was stored.",
    ]
    assert [lie for lie in lies if not objection(reader.facts, lie, CLAUSES).startswith("false")] == []
    assert objection(reader.facts, "The ring is fine.", CLAUSES).startswith("no rule")
