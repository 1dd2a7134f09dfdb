"""No sentence is false: play random actions at each stage, and hold all that the lab says against the events.

Each stage runs with disks and without.
"""

import contextlib
import re
from functools import cache
from itertools import chain
from pathlib import Path
from random import Random

import pytest
from msgspec.structs import replace

from kvlab.design.examples import example
from kvlab.design.loader import declared
from kvlab.errors import UserError
from kvlab.facts.stale_replicas import copies_of
from kvlab.lab.captions.anomalies import wrong_answer
from kvlab.lab.captions.replica_comparison import on_a_dead_node, verdict
from kvlab.lab.captions.tabs import deed, result
from kvlab.lab.captions.words import COLUMNS, ROWS
from kvlab.lab.drawing.format_values import wrapped
from kvlab.lab.screen.compose import DRAWN
from kvlab.lab.tabs import load as load_tab
from kvlab.lab.tabs import messages as messages_tab
from kvlab.lab.tabs.build_view import view_of
from kvlab.lab.tabs.message_rows import in_flight
from kvlab.lab.tabs.source_lines import place, source_of
from kvlab.script.parse import parse_line
from kvlab.stages import STAGES
from kvlab.trace import events as e
from tests.helpers import seeds
from tests.helpers.seeds import each_seed
from tests.lab.captions import call_oracle, oracle, tab_oracle
from tests.lab.captions.oracle import (
    NODES,
    Facts,
    objection,
)
from tests.lab.captions.random_days import random_line, settings
from tests.lab.headless_lab import Reader
from tests.lab.sample_events import panel
from tests.monitor.files import WRONG, saved

ACTIONS = 25 if seeds.FIRST else 12
MESSAGES = e.Sent | e.Delivered | e.MessageDropped | e.AnsweredItself | e.Asked | e.Answered | e.ContextPassed
ELEVENTH = declared(Path(__file__).parents[2] / "stages" / "eleventh.py")
CUT_OFF = ["elect n2", "put cart:42 milk", "wait 1s", "partition n1 | n2 n3", "put cart:42 bread via n2"]
source_once = cache(source_of)


class Skeptic(Reader):
    """A reader who checks each frame's sentence, and what the other tabs say."""

    def start(self, config):
        super().start(config)
        log = [self.run.timeline.event(at) for at in range(self.run.timeline.end)]
        self.run.watchers.append(log.append)
        self.facts, show = Facts(self.model.config, log), self.film.show

        def show_and_note(event):
            self.facts.take(event)
            show(event)
            if getattr(event, "op", "") and not isinstance(event, MESSAGES):
                self.facts.event, self.facts.key = event, self.film.key
                self.hold(deed(event, self.film.key), tab_oracle.CLAUSES)

        self.film.show = show_and_note
        self.checked, self.running, self.placed = None, 0, set()

    def look(self, text):
        film, facts = self.film, self.facts
        if self.checked == (text, len(facts.events)):
            return
        self.checked = text, len(facts.events)
        is_news = self.said[-1:] != [text]
        super().look(text)
        assert len(wrapped(text, COLUMNS)) <= ROWS, text
        if text.startswith("Many clients"):
            assert film.crowded
            return
        running = film.op is not None and not film.op.outcome and not film.stage.calls
        facts.op = (
            film.op.op if running else film.news.op if isinstance(film.news, e.OpStarted | e.OpEnded) else ""
        )
        facts.key = facts.start.key if facts.op else film.key
        self.hold(text, oracle.CLAUSES)
        if is_news or not film.busy:
            for said in self.tabs():
                self.hold(said, tab_oracle.CLAUSES)

    def tabs(self):
        """Yield what the other tabs say in this frame. Before each, tell the oracle what it's about."""
        model, facts = self.film.model, self.facts
        facts.key, copies = self.film.key, copies_of(model, self.film.key)
        yield from (remark.text for remark in verdict(model, copies))
        yield from (f"{x.node} {on_a_dead_node(model, x)}" for x in copies.stored if x.standing == "down")
        for op in list(model.operations.values())[-2:]:
            facts.op = op.op
            yield result(model, op, model.at_ms)

    def watch(self):
        said = super().watch()
        for text in self.last_tabs():
            self.hold(text, tab_oracle.CLAUSES)
        return said

    def last_tabs(self):
        """Yield what tabs 4 to 6 say. They have no slow motion, so they are about the present."""
        model, facts, world = self.model, self.facts, self.run.world
        facts.now_ms = world.at_ms()
        known = None if facts.ever(e.NodePaused) else world.in_flight()  # to it, a paused node has its mail
        view = view_of(model, now_ms=facts.now_ms)
        view = replace(view, simulated=True, wire=in_flight(model, facts.now_ms, known))
        yield " ".join(" ".join(panel(messages_tab.draw, (110, 24), view)).split())
        yield " ".join(panel(load_tab.draw, (70, 10), view)[-1].split())
        source = source_once(view.stage)
        for event in view.op.events if view.op else ():
            if id(event) in self.placed:
                continue
            self.placed.add(id(event))
            if found := place(source, view.op.events, event):
                facts.op, facts.event, facts.line = view.op.op, event, found.line
                facts.file = Path(found.source.path).name
                facts.code = "".join(text for text, _ in found.source.lines[found.line - 1])
                yield found.how

    def hold(self, text, clauses):
        if why := objection(self.facts, text, clauses):
            lines = [one.line for one in self.facts.ever(e.ScriptLine)]
            pytest.fail("\n".join([text, why, *lines]))

    def begin(self, line, ms):
        """Begin a line, and let this much time pass. So a fault can hit an operation in flight."""

        async def do(_):
            with contextlib.suppress(UserError):  # such as a restart of a node that is up
                await self.run.do(parse_line(line))
            self.running -= 1

        world, self.running = self.run.world, self.running + 1
        world.submit(do)
        world.run_to(world.at_ms() + ms)
        self.watch()

    def follow_advice(self):
        """Press Enter. Its lines must work, and what its text says of a server must be so."""
        for _ in range(15):  # a paused node may never answer
            if self.running:
                self.begin("wait 1ms", 1000)
        offer, facts = self.tour.offer(self.model), self.facts
        named = offer.lines[0].split()[-1] if offer.lines else ""
        if "with Ann's cart" in offer.text:
            assert facts.data[named][b"cart:42"], offer
        if "stand-in with the hint" in offer.text:
            assert facts.hints[named], offer
        self.enter()


@pytest.mark.long
@pytest.mark.corpus
@each_seed(20, fixed=(0, 1))
@pytest.mark.parametrize("stage", [*STAGES, ELEVENTH], ids=lambda stage: stage.name)
def test_each_sentence_and_each_advice_agrees_with_the_events(stage, seed):
    random = Random(f"{stage.number} {seed}")
    with Skeptic(
        stage.number or stage, **settings(stage, random, durable=(stage.number + seed) % 2 == 1)
    ) as reader:
        reader.enter()
        for number in range(ACTIONS):
            if random.random() < (0.5 if seed % 4 == 1 else 0.02):
                reader.follow_advice()
            else:
                reader.begin(random_line(reader, random, number), random.choice([3, 100, 100, 2000, 4000]))
    assert len(set(reader.said)) > 3


@pytest.mark.long
@pytest.mark.corpus
@pytest.mark.parametrize(("stage", "sync"), [(4, False), (4, True), (10, False), (10, None)])
def test_each_sentence_around_a_power_failure_is_true(stage, sync):
    lines = ["put cart:42 milk", "kill n2", "blackout", "restart n1", "restart n2", "get cart:42"]
    with Skeptic(stage, nodes=3, durable=True, sync=sync) as reader:
        for line in lines:
            reader.begin(line, 2000)
    assert any("has lost its power" in text for text in reader.said)


@pytest.mark.long
@pytest.mark.corpus
@pytest.mark.parametrize(
    ("stage", "steps"),
    [
        (5, {"slow n2 900ms": 1, "load 200/s for 400ms": 400, "wait 1ms": 700}),  # more than a screen shows
        (4, {"kill n3": 1, "get cart:42 via n1": 1, "kill n1": 500}),  # no node reports its end
        (4, {"load 200/s for 200ms": 250, "slow n3 200ms": 1, "put cart:42 milk via n2": 750}),  # one is slow
        (9, {"kill n3": 1, "wait 1ms": 4000, "put cart:42 milk via n2": 100}),  # a handler of stage 8
        (10, {"wait 1ms": 3000, "put cart:42 milk if missing": 100}),
    ],
)
def test_the_last_tabs_are_true_in_rare_runs(stage, steps):
    with Skeptic(stage, gossip_ms=400) as reader:
        for line, ms in steps.items():
            reader.begin(line, ms)


@pytest.mark.long
@pytest.mark.parametrize(
    "lie",
    [
        "Ann gets bread.",
        "Ben gets milk.",
        "Ann gets milk in 4.0 ms.",
        "Ann gets milk, but only after 1.5 s: n1 first waited for n2.",
        "Ann gets milk, although n5 has milk.",
        "n2 is dead.",
        "Ann gets milk. It didn't wait for n3.",
    ],
)
def test_the_oracle_objects_to_a_lie(lie):
    with Skeptic(4) as reader:
        for _ in range(4):
            reader.enter()
    assert reader.said[-1] == "Ann gets milk, but only after 1.5 s: n1 first waited for n3."
    assert objection(reader.facts, lie)


@pytest.mark.parametrize(
    ("stage", "lines", "lie"),
    [
        (10, CUT_OFF, "The copies differ, and nothing on them says which is newer."),
        (10, CUT_OFF, "n2 is behind: at entry 2 of the log, while n3 has committed entry 3."),
        (10, CUT_OFF, "All 3 copies are equal."),
        (1, ["put cart:42 milk", "kill n1"], "n1 is dead, and its memory is gone"),
        (1, ["put cart:42 milk", "kill n1"], "No node stores this key."),
        (1, ["put cart:42 milk", "kill n1"], "n1 is dead. Its disk has bread"),
        (1, ["put cart:42 milk", "wait 500ms"], "last second: 2 ok 0 failed 0 unknown"),
        (4, ["put cart:42 milk", "wait 500ms"], "p50 0.5 ms"),
        (4, ["put cart:42 milk"], "IN FLIGHT 1"),
        (4, ["put cart:42 milk"], "LAST ARRIVED, without heartbeats none yet"),
    ],
)
def test_the_oracle_objects_to_a_lie_in_a_tab(stage, lines, lie):
    with Skeptic(stage, durable=True, nodes=min(stage, 3)) as reader:
        for line in lines:
            reader.do(line)
        reader.watch()
    reader.facts.key = b"cart:42"
    assert objection(reader.facts, lie, tab_oracle.CLAUSES).startswith("false")


@pytest.mark.long
def test_only_a_paused_server_is_called_paused_in_the_picture_of_gossip():
    with Skeptic(7, nodes=3) as reader:
        for line in ("show gossip of n1", "pause n1"):
            reader.begin(line, 3)
    assert reader.said[-1] == "n1 is paused. It can't tell the others: its number just stops."
    assert objection(reader.facts, reader.said[-1].replace("n1", "n2")).startswith("false")


@pytest.mark.long
def test_a_lost_message_whose_row_is_cut_is_judged_by_what_is_left():
    with Skeptic(6, nodes=3) as reader:
        reader.do("kill n3")
        for number in range(10, 19):
            reader.begin(f"put cart:42 v{number} via n1 blind", 20)
        lost = "".join(next(reader.last_tabs()).partition("LOST")[1:])
    assert "…" in lost
    assert not objection(reader.facts, lost, tab_oracle.CLAUSES)
    for true, lie in (("v11", "v99"), ("✗ n3", "✗ n2")):
        assert objection(reader.facts, lost.replace(true, lie, 1), tab_oracle.CLAUSES).startswith("false")


@pytest.mark.long
def test_a_coordinator_that_repairs_itself_after_a_read_has_not_answered_last():
    lines = ["partition n3 | n1 n2", "put cart:42 milk via n3 w=1", "heal", "slow n3 10ms"]
    with Skeptic(6, nodes=3) as reader:
        for line in [*lines, "get cart:42 via n1"]:
            reader.begin(line, 50)
        said = list(reader.tabs())[-1]
    assert reader.facts.holders(b"milk") == {"n1", "n2", "n3"}
    assert "The last answer that counted was from n2" in said
    assert objection(reader.facts, said.replace("from n2", "from n3"), tab_oracle.CLAUSES).startswith("false")


def test_the_lab_may_not_call_a_copy_unknown_that_it_has_just_seen():
    with Skeptic(4, nodes=3) as reader:
        reader.begin("put cart:42 milk", 50)
    assert objection(reader.facts, "The lab doesn't know what n1 has", tab_oracle.CLAUSES).startswith("false")


# -- a design of your own ------------------------------------------------------------------------


def stores(f):
    return {n: keys[f.key] for n, keys in f.data.items() if f.key in keys and f.state[n] != "down"}


# fmt: off
TAB_RULES = {
    r"No node that runs has reported this key in its store": lambda f: not stores(f),
    r"The stores have different values": lambda f: len(set(map(frozenset, stores(f).values()))) > 1,
    rf"(\S+) is in the store of {NODES}":
        lambda f, value, nodes: stores(f) == {node: {value.encode()} for node in oracle.named(nodes)},
    r"failed, the node says it's not written: .*": lambda f: f.end.outcome == "failed",
}
# fmt: on


@pytest.mark.long
@pytest.mark.corpus
@pytest.mark.parametrize(("name", "nodes"), [("primary_backup", 3), ("abd", 4), ("chain", 3)])
def test_each_sentence_about_a_design_agrees_with_the_events(name, nodes, monkeypatch):
    for module, rules in ((oracle, call_oracle.RULES), (tab_oracle, TAB_RULES)):
        clauses = [(re.compile(pattern), rule) for pattern, rule in rules.items()]
        monkeypatch.setattr(module, "CLAUSES", clauses + module.CLAUSES)
    random = Random(name)
    with Skeptic(declared(example(name)), nodes=nodes) as reader:
        reader.enter()
        for number in range(20):
            reader.begin(random_line(reader, random, number), random.choice([3, 100, 100, 2000]))
    assert len(set(reader.said)) > 10
    assert not re.search(r"replica|\bring\b|quorum|Stage|timestamp", " ".join(reader.said))


def screens(file):
    """Return what the lab shows and says of a design, in small letters."""
    with Reader(declared(file), nodes=3) as reader:
        for line in ["put cart:42 milk via n2", "kill n3", "put cart:42 bread via n2"]:
            reader.do(line)
        reader.watch()
        view = replace(view_of(reader.model), source=source_of(reader.film.stage))
    drawn = [
        panel(DRAWN[tab], (120, 40), replace(view, tab=tab)) for tab in ("operation", "messages", "code")
    ]
    return [text.lower() for text in (*reader.said, *chain(*drawn))]


@pytest.mark.long
@pytest.mark.parametrize("name", ["Gossip", "Heartbeat", "Keep", "Append", "Refused", "Forward"])
def test_a_method_with_the_name_of_one_of_our_messages_is_a_call_like_any_other(name, tmp_path, monkeypatch):
    shown = []
    for number, method in enumerate((name, name.lower())):
        (folder := tmp_path / str(number)).mkdir()
        monkeypatch.chdir(folder)
        Path("mine.py").write_text(example("primary_backup").read_text().replace("keep", method))
        shown.append(screens("mine.py"))
    assert shown[0] == shown[1]


# -- wrong answers -------------------------------------------------------------------------------

STALE = ["put cart:42 v1 via n3", "partition n2 | others", "put cart:42 v2 via n3", "get cart:42 via n2"]


@pytest.mark.long
@pytest.mark.parametrize(
    "lie",
    [
        "That misses Ann's [v1], which got an ok.",
        "That misses Ben's [v2], which got an ok.",
        "Ann's [v2] got an ok, but is lost: no server stores it.",
        "But Ann's [v1] had replaced [v2].",
        "R = 2 with W = 2 allows that.",
        "Chapter 5 makes no promise with a wrong clock.",
        "Chapter 5 makes no promise with a dead server.",
        "Chapter 5 broke its promise.",
    ],
)
def test_the_oracle_objects_to_a_false_accusation(lie):
    with Skeptic(5, r=1) as reader:
        for line in STALE:
            reader.begin(line, 50)
    assert (
        reader.said[-1]
        == "Ann gets v1. That misses Ann's [v2], which got an ok. R = 1 with W = 2 allows that."
    )
    assert objection(reader.facts, lie).startswith("false")


@pytest.mark.long
def test_a_dead_server_without_the_key_is_not_the_reason_for_an_old_answer():
    lines = ["put cart:42 v1 via cart:42#1", "kill cart:42#1", "restart cart:42#1", "kill cart:42#out"]
    lines.append("get cart:42 via cart:42#1")
    with Skeptic(3) as reader:
        for line in [*lines, "restart cart:42#out"]:
            reader.begin(line, 100)
    assert not reader.facts.in_state("down", "starting")
    assert any("makes no promise after a server lost its data" in text for text in reader.tabs())


@pytest.mark.long
@pytest.mark.corpus
@each_seed(20)
@pytest.mark.parametrize("file", [(5,), (6,), (8,), *WRONG], ids=lambda file: f"{file[0]}-{file[-1]}"[:20])
def test_each_mark_on_a_right_or_wrong_file_agrees_with_the_events(file, seed, tmp_path):
    """Only the marks are judged here. test_design_sentences.py has the other sentences about such a file."""
    random = Random(f"{file} {seed}")
    with Reader(saved(tmp_path, *file), seed=seed, timeout_ms=200) as reader:
        for number in range(40):
            with contextlib.suppress(UserError):
                reader.do(random_line(reader, random, number))
        model, log = reader.model, list(reader.run.timeline)
    facts = Facts(model.config, log)
    facts.may_break_promises = file in WRONG
    for event in log:
        facts.take(event)
        if isinstance(event, e.AnomalyFound):
            facts.op, facts.key = event.request, event.key
            sentence = wrong_answer(model, model.operations[event.request])
            assert not objection(facts, sentence), sentence
    assert model.tally.answered
