"""Run a file or one of its mutants in a situation, with the restrictions and the step budget of a check."""

from __future__ import annotations

import ast
from collections import Counter
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from functools import cached_property
from pathlib import Path
from types import FrameType
from typing import Any, NamedTuple

from msgspec.structs import replace

from kvlab import stages
from kvlab.config import ClusterConfig
from kvlab.course import restrictions
from kvlab.course.engine.failure_report import cluster_line, merge_waits
from kvlab.course.engine.harness import CheckFailed, CheckRun
from kvlab.course.engine.run_checks import FIXED_SEED, cluster_of
from kvlab.course.engine.step_budget import METER
from kvlab.course.engine.traffic import recording
from kvlab.course.mydb.harness import CART, Harness, Run
from kvlab.course.mydb.mutation.mutants import Mutant
from kvlab.course.mydb.mutation.situations import Situation
from kvlab.course.mydb.mutation.story import Ending, Impossible, Story, Topic
from kvlab.course.mydb.step import FIRST_WITH_A_RING, MydbStep
from kvlab.errors import KvlabError
from kvlab.explain.recording.source_index import SourceIndex
from kvlab.script.debugger import tracing
from kvlab.world.print_capture import without_await_warnings

STEPS = 5_000_000
"""The step budget of a situation. It has one cart, and many a mutant has an endless loop."""

IDLE_MS = (0, 130, 370, 710, 1090, 1650)
"""How long the servers idle before the story, in each variation. The first is the run that we show."""
VARIATIONS = range(len(IDLE_MS))
"""Each differs in all that a story leaves open: the seed, the cart, the time, and which server is slowest."""
SLOWER_MS = 4

SLIPS = (ArithmeticError, AttributeError, LookupError, NameError, TypeError, ValueError)
"""The errors that mean a bug, and not a fault of the network."""


class Trace(NamedTuple):
    events: Counter[int]
    """How often the tracer has seen each line of the file."""
    errors: set[type[Exception]]
    """The SLIPS that it has raised, even if it has caught them."""

    @property
    def lines(self) -> set[int]:
        return set(self.events)


class Played(NamedTuple):
    sentences: tuple[str, ...]
    begins_ms: tuple[float, ...]
    """When each sentence begins to happen."""
    ending: Ending
    scenario: str
    """Its last lines expect the usual answer, unless that is about traffic."""
    messages: int
    heard: list[tuple[str, list[str]]]
    """The answers to the customers."""
    stored: dict[str, list[str]]
    """What each running server has of the cart in the end."""


class Runs:
    """The runs of one text. Each mutant gets a file in `folder`, and each run is made once."""

    def __init__(self, task: MydbStep, text: str, folder: Path) -> None:
        self._task, self.text, self._folder = replace(task, steps=STEPS), text, folder
        self._played: dict[tuple[Mutant | None, Situation, int], Played | None] = {}
        self._traces: dict[tuple[Mutant | None, Situation], Trace] = {}
        self._files: dict[Mutant | None, Path] = {}
        self._servers: dict[str, tuple[list[str], list[str]]] = {}
        self._given_up: set[Mutant] = set()
        self.limit = 0
        """The count at which `played` makes no new run of a mutant."""

    @property
    def count(self) -> int:
        return len(self._played)

    def file_of(self, mutant: Mutant | None) -> Path:
        if mutant not in self._files:
            file = self._folder / str(len(self._files)) / self._task.piece
            self._files[mutant] = file
            file.parent.mkdir()
            file.write_text(mutant.applied_to(self.text) if mutant else self.text, encoding="utf-8-sig")
        return self._files[mutant]

    def lines_in(self, situation: Situation) -> set[int]:
        """Return the lines that run in this situation. None do if the file lacks the usual answer."""
        lines = self.trace_of(None, situation).lines
        return lines if self.answer(None, situation) == situation.usual else set()

    def trace_of(self, mutant: Mutant | None, situation: Situation) -> Trace:
        """Make the run that we show, and follow it line by line."""
        if (mutant, situation) not in self._traces:
            with _tracing(self.file_of(mutant)) as trace:
                self._make(mutant, situation, 0)
            self._traces[mutant, situation] = trace
        return self._traces[mutant, situation]

    def answer(self, mutant: Mutant | None, situation: Situation, variation: int = 0) -> str | None:
        played = self.played(mutant, situation, variation)
        return played and played.ending.answer

    def differs(self, mutant: Mutant, situation: Situation) -> bool:
        """Return whether it has another answer than the unchanged file, or sends more or fewer messages."""
        one, other = self.played(mutant, situation), self.played(None, situation)
        if one is None or other is None:
            return False
        return (one.ending.answer, one.messages) != (other.ending.answer, other.messages)

    def takes_the_same_lines(self, mutant: Mutant, situation: Situation) -> bool:
        """Return whether the other lines of its function run as often as in the unchanged file."""
        one, other = self.trace_of(mutant, situation).events, self.trace_of(None, situation).events
        return all(
            one[line] == other[line] for line in self._source.around(mutant.line) if line != mutant.line
        )

    @cached_property
    def _source(self) -> SourceIndex:
        return SourceIndex(self.text)

    def played(self, mutant: Mutant | None, situation: Situation, variation: int = 0) -> Played | None:
        """Return None if there is no run, or if its answer is none of the choices."""
        key = mutant, situation, variation
        if mutant in self._given_up:
            return None
        if key not in self._played and (mutant is None or self.count < self.limit):
            self._make(*key)
        return self._played.get(key)

    def _make(self, mutant: Mutant | None, situation: Situation, variation: int) -> None:
        self._played[mutant, situation, variation] = None
        try:
            with suppress(Impossible):
                self._played[mutant, situation, variation] = self._play(mutant, situation, variation)
        except CheckFailed, KvlabError:  # it has crashed, or used up its steps
            if mutant is not None:
                self.give_up(mutant)

    def give_up(self, mutant: Mutant) -> None:
        """From now on, this mutant has no runs."""
        self._given_up.add(mutant)

    def lines_of_the_ring(self) -> set[int]:
        """Return those that find a cart's replicas."""
        try:
            with self._cluster(None, 0) as (run, _), _tracing(self.file_of(None)) as trace:
                run.placement([CART])
        except CheckFailed, KvlabError:  # then no situation can run either
            return set()
        return trace.lines

    def _play(self, mutant: Mutant | None, situation: Situation, variation: int) -> Played | None:
        cart = f"{CART}{variation or ''}" if self._task.nodes > 1 else CART
        replicas, others = self.servers_of(cart)
        servers = [*replicas, *(others[::-1] if variation % 2 else others)]
        delays = [f"slow {servers[variation % len(servers)]} {SLOWER_MS}ms"] if variation else []
        with self._cluster(mutant, variation) as (run, config), recording(run.world) as messages:
            run.wait(IDLE_MS[variation])
            story = Story(run, self._task.chapter, cart, servers, delays, messages, self._alive_method)
            ending = situation.steps(story)
            stored = {node: sorted(run.stored(node, cart)) for node in run.running()}
        if METER.error is not None:  # the file has caught it
            raise METER.error
        if ending.answer not in ending.choices:
            return None
        lines = [cluster_line(config, self.file_of(mutant)), *merge_waits(run.shop.lines)]
        usual = ending.conditions(situation.usual)
        if usual and usual[0].startswith("get "):
            lines.pop()  # the story's own read. A second one might find the cart repaired
        scenario = "".join(f"{line}\n" for line in (*lines, *(f"expect {one}" for one in usual)))
        told = tuple(story.sentences), tuple(story.begins_ms)
        return Played(*told, ending, scenario, len(messages), story.heard, stored)

    def does_other_harm(self, mutant: Mutant, situation: Situation) -> bool:
        """Return whether it changes what any customer hears, or what any server stores in the end."""
        one, other = self.played(mutant, situation), self.played(None, situation)
        return one is None or other is None or (one.heard, one.stored) != (other.heard, other.stored)

    def has_a_race(self, mutant: Mutant, situation: Situation) -> bool:
        """Return whether the question is about a store, and the variations end with different copies.

        If the servers keep swapping two values, one server may have the same in all variations by chance.
        """
        played = filter(None, (self.played(mutant, situation, variation) for variation in VARIATIONS))
        copies = [sorted(one.stored.values()) for one in played if one.ending.topic is Topic.STORE]
        return any(one != copies[0] for one in copies)

    def moves_the_cart(self, mutant: Mutant) -> bool:
        """Return whether it names other replicas than the unchanged file."""
        if not (replicas := self.servers_of(CART)[0]):
            return False
        try:
            with self._cluster(mutant, 0) as (run, _):
                return [*run.placement([CART])[0]] != replicas
        except CheckFailed, KvlabError:  # it names none, or its servers disagree
            return True

    def servers_of(self, cart: str) -> tuple[list[str], list[str]]:
        """Return the replicas that the unchanged file names, and the other servers."""
        if cart not in self._servers:
            with self._cluster(None, 0) as (run, _):
                has_a_ring = self._task.chapter >= FIRST_WITH_A_RING
                named = [*run.placement([cart])[0]] if has_a_ring else []
                self._servers[cart] = named, [node for node in run.nodes if node not in named]
        return self._servers[cart]

    @cached_property
    def _alive_method(self) -> str:
        """The name of the method with `@kvlab.alive`. If we can't find it, that decorator."""
        for function in self._source.functions.values():
            if any(ast.unparse(one).rpartition(".")[2] == "alive" for one in function.tree.decorator_list):
                return function.name
        return "@kvlab.alive"

    @cached_property
    def _config(self) -> ClusterConfig:
        """A mutant has the same class, and looking that over takes as long as a run."""
        with restrictions.around(self.file_of(None)):
            return cluster_of(self._task, self.file_of(None), FIXED_SEED)

    @contextmanager
    def _cluster(self, mutant: Mutant | None, variation: int) -> Iterator[tuple[Run, ClusterConfig]]:
        file = self.file_of(mutant)
        stage = replace(stages.find(self._config.stage), file=str(file))
        config = replace(self._config, stage=stage, seed=FIXED_SEED + variation)
        harness = Harness(CheckRun(self._task, config), self._task.chapter)
        METER.begin(str(file), STEPS)
        with restrictions.around(file), without_await_warnings(), harness.cluster() as run:
            yield run, config


@contextmanager
def _tracing(file: Path) -> Iterator[Trace]:
    trace, name = Trace(Counter(), set()), str(file)

    def note(frame: FrameType, event: str, argument: Any) -> Any:
        if frame.f_code.co_filename != name:
            return None
        trace.events[frame.f_lineno or 0] += 1  # the cleanup of an `except` has no line
        if event == "exception" and issubclass(argument[0], SLIPS):
            trace.errors.add(argument[0])
        return note

    with tracing(note):
        yield trace
