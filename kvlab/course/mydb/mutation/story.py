"""The steps of a situation. Each adds a sentence, and does the same in a run. So the two always agree.

Invariant: a sentence says what is done to the servers, and never what they make of it. It must stay true
    for each mutant.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Sequence
from enum import Enum, auto
from itertools import combinations
from typing import NamedTuple

from kvlab.course.engine.traffic import Message
from kvlab.course.mydb.check_thresholds import SLOW_MS, SLOWEST_MS
from kvlab.course.mydb.harness import HOPS_MS, Run
from kvlab.course.mydb.step import MydbStep
from kvlab.course.mydb.task import TIMEOUT_MS
from kvlab.errors import Outcome, listed
from kvlab.explain.violation import texts

FIRST_WITH_SIBLINGS = 6
"""The chapter."""
STEP_MS = 50
"""The time after a request, for its last messages to arrive."""

CUSTOMERS, WE = ("Ann", "Ben"), "We "
ITEMS = ("bread", "eggs", "milk")
NOTHING, NO_CART, ERROR = "nothing", "no cart", "an error"
ONLY_REPLICAS, OTHERS_TOO = "only its three replicas", "its three replicas, and others too"
NOT_ALL_REPLICAS = "not all of its replicas"


class Topic(Enum):
    """What a question asks about."""

    STORE = auto()
    REQUEST = auto()
    BELIEF = auto()
    TRAFFIC = auto()


class Ending(NamedTuple):
    """The question at the end of a story, and what the run has answered."""

    question: str
    choices: tuple[str, ...]
    """They depend only on the story, so they give nothing away."""
    answer: str
    conditions: Callable[[str], list[str]]
    """Says the usual answer in the words of a scenario. A scenario has none for traffic."""
    topic: Topic
    subjects: tuple[str, ...] = ()
    """The nodes whose stores it asks about, the peer of a belief, or the value in the traffic."""


class Impossible(Exception):
    """With this file, the story can't go on as it's told."""


def setting(task: MydbStep) -> str:
    """Say what each story of a chapter takes for granted."""
    if task.nodes == 1:
        return "The server runs the changed file, and has no carts at first."
    contexts = (
        " Ann and Ben each keep the last context that they got from `put` or `get`. They send it with their "
        "next write. At first, their context is `None`."
    )
    return (
        f"The servers n1 to n{task.nodes} run the changed file, and their clocks agree. All requests are for "
        "the same cart. At first, no server has that cart. A message takes about 2 ms. A message between two "
        "servers that are cut off from each other is lost, and doesn't arrive later. "
        f"A call waits up to {TIMEOUT_MS} ms for its answer. After each answer to a customer, {STEP_MS} ms "
        f"pass.{contexts if task.chapter >= FIRST_WITH_SIBLINGS else ''}"
    )


def as_a_time(sentence: str) -> str:
    """Turn a sentence of a story into words such as "when the network heals"."""
    event = re.split(r", but |: |\.$", sentence)[0]
    if not event.startswith(CUSTOMERS):
        event = event[0].lower() + event[1:]
    return f"{'while' if sentence.startswith(WE) else 'when'} {event}"


def about_servers(replicas: Sequence[str], *, may_change: bool) -> str:
    """Name the cart's replicas. `may_change`: the change of some question chooses others."""
    if not replicas:
        return ""
    role = f"replicas are {listed(replicas)}, in this order" if replicas[1:] else f"owner is {replicas[0]}"
    return f"In your unchanged file, the cart's {role}." if may_change else f"The cart's {role}."


class Story:
    """a, b and c are the cart's replicas, and x and y the other servers."""

    def __init__(
        self,
        run: Run,
        chapter: int,
        cart: str,
        servers: Sequence[str],
        delays: Sequence[str],
        messages: Sequence[Message],
        alive_method: str,
    ) -> None:
        """`delays` are lines of a scenario that the story doesn't mention. They last throughout.

        `messages` grows by each one that arrives. `alive_method` is the name of the one with `@kvlab.alive`.
        """
        self._messages, self._alive_method = messages, alive_method
        self._run, self._chapter, self._cart, self._delays = run, chapter, cart, delays
        run.do(*delays)
        self.a, self.b, self.c, self.x, self.y = (*servers, *[""] * (5 - len(servers)))
        self.sentences: list[str] = []
        self.begins_ms: list[float] = []
        """When each sentence begins to happen."""
        self.heard: list[tuple[str, list[str]]] = []
        """The outcome and the values of each answer to a customer."""
        self._written: list[str] = []

    def _say(self, sentence: str, *lines: str) -> None:
        self.sentences.append(sentence)
        self.begins_ms.append(self._run.world.at_ms())
        self._run.do(*lines)

    # -- time and faults -------------------------------------------------------------------------

    def wait(self, seconds: int) -> None:
        self._say(f"We wait {seconds} s.", f"wait {seconds}s")

    def kill(self, *nodes: str) -> None:
        self._say(f"{_they(nodes, 'die')}.")
        self._run.kill(*nodes)

    def restart(self, *nodes: str) -> None:
        is_dead = nodes[0] not in self._run.running()
        self._say(f"{_they(nodes, 'come')} back." if is_dead else f"{_they(nodes, 'restart')}.")
        self._run.restart(*nodes)

    def cut_off(self, node: str) -> None:
        self._say(f"{node} is cut off from all other servers.", f"partition {node} | others")

    def cut_cables(self, node: str, *others: str) -> None:
        for other in others:
            self._say(f"The cable between {node} and {other} is cut.")
            self._run.cut_cable(node, other)

    def heal(self) -> None:
        self._say("The network heals.", "heal", *self._delays)

    def slow(self, node: str) -> None:
        delay = f"each message to or from it takes {SLOW_MS} ms longer"
        self._say(f"{node} becomes the slowest server to answer: {delay}.")
        self._run.do(f"slow {node} {SLOW_MS}ms")

    # -- customers -------------------------------------------------------------------------------

    def write(self, value: str, via: str, by: str = "Ann", cart: str = "") -> None:
        self._write(value, via, by, cart)
        self._run.wait(STEP_MS)

    def _write(self, value: str, via: str, by: str = "Ann", cart: str = "") -> str:
        self._say(f"{by} writes {value} {f'into {cart}' if cart else f'at {via}'}.")
        if not cart or cart == self._cart:
            self._written.append(value)
        outcome = str(self._run.try_put(value, via, cart or self._cart, by.lower()).outcome)
        self.heard.append((outcome, []))
        return outcome

    def read(self, via: str, by: str = "Ben", cart: str = "") -> None:
        self._say(f"{by} reads {cart or f'the cart at {via}'}.")
        result = self._run.try_get(via, cart or self._cart, by.lower())
        self.heard.append((str(result.outcome), sorted(texts(result.values))))
        self._run.wait(STEP_MS)

    def miss(self, node: str, value: str, via: str, by: str = "Ann") -> None:
        self.cut_off(node)
        self.write(value, via, by)
        self.heal()

    def write_late(self, node: str, value: str, via: str, by: str = "Ann") -> None:
        """Write, but keep the message to one node until `deliver`."""
        self._run.do(f"hold all from {via} to {node} for {HOPS_MS}ms as late")
        self.write(value, via, by)
        self.sentences[-1] = f"{by} writes {value} at {via}, but what {via} sends to {node} is held up."

    def require_copy(self, node: str) -> None:
        """Go on only if this server has the cart in its `store`. A file may keep its hints elsewhere."""
        if not self._run.stored(node, self._cart):
            raise Impossible

    def deliver(self) -> None:
        self._say("What was held up arrives.", "release late", f"wait {STEP_MS}ms")

    def deliver_during_a_handoff(self, stand_in: str, replica: str) -> None:
        self._say(
            f"{stand_in} hands the cart back to {replica}.", f"slow {stand_in} {replica} {SLOWEST_MS}ms"
        )
        if not self._run.until(lambda: bool(self._run.stored(replica, self._cart)), 10_000, HOPS_MS):
            raise Impossible
        self._say(f"Before {stand_in} has the answer, what was held up reaches {stand_in}.", "release late")

    # -- the question ----------------------------------------------------------------------------

    def ask_write(self, value: str, via: str) -> Ending:
        answer, choices = self._write(value, via), ("ok", "failed", "unknown")
        return Ending("What does she hear?", choices, answer, lambda one: [f"result = {one}"], Topic.REQUEST)

    def ask_read(self, via: str, cart: str = "") -> Ending:
        def conditions(answer: str) -> list[str]:
            return ["result != ok" if answer == ERROR else f"get {self._cart} via {via} = {_typed(answer)}"]

        self._say(f"A customer reads {cart or f'the cart at {via}'}.")
        result = self._run.try_get(via, self._cart)
        answer = (_cart(texts(result.values)) or NO_CART) if result.outcome is Outcome.OK else ERROR
        choices = *self._carts(), NO_CART, ERROR
        return Ending("What does that customer get?", choices, answer, conditions, Topic.REQUEST)

    def ask_stored(self, node: str) -> Ending:
        return Ending(
            f"What does {node} have in its `store` now?",
            (*self._carts(), NOTHING),
            _cart(self._run.stored(node, self._cart)) or NOTHING,
            lambda answer: [f"{self._cart} at {node} = {_typed(answer)}"],
            Topic.STORE,
            (node,),
        )

    def ask_holders(self) -> Ending:
        """Ask which servers have the cart. All must be up, and usually only the replicas have it."""
        replicas, others = (self.a, self.b, self.c), (self.x, self.y)
        if not all(self._run.stored(node, self._cart) for node in replicas):
            answer = NOT_ALL_REPLICAS
        else:
            answer = (
                OTHERS_TOO if any(self._run.stored(node, self._cart) for node in others) else ONLY_REPLICAS
            )
        conditions = [f"{self._cart} at {node} != missing" for node in replicas]
        conditions += [f"{self._cart} at {node} = missing" for node in others]
        return Ending(
            "Which servers have the cart in their `store` now?",
            (ONLY_REPLICAS, OTHERS_TOO, NOT_ALL_REPLICAS),
            answer,
            lambda _: conditions,
            Topic.STORE,
            (*replicas, *others),
        )

    def ask_belief(self, node: str, peer: str) -> Ending:
        world = self._run.world
        return Ending(
            f"What does your method `{self._alive_method}` on {node} say about {peer} now?",
            ("alive", "dead"),
            "alive" if world.run(world.belief(node, peer)) == "alive" else "dead",
            lambda answer: [f"{node} sees {peer} = {answer.replace('dead', 'failed')}"],
            Topic.BELIEF,
            (peer,),
        )

    def ask_traffic(self, value: str, seconds: int) -> Ending:
        """Wait, and ask whether a message has carried this value meanwhile."""
        earlier = len(self._messages)
        self._say(f"We watch the network for the next {seconds} s.", f"wait {seconds}s")
        travels = any(value.encode() in message.payload for message in self._messages[earlier:])
        question = f"While we watch, does {value} travel from one server to another?"
        return Ending(
            question, ("yes", "no"), "yes" if travels else "no", lambda _: [], Topic.TRAFFIC, (value,)
        )

    def _carts(self) -> list[str]:
        values = list(dict.fromkeys(self._written))
        most = len(values) if self._chapter >= FIRST_WITH_SIBLINGS else 1
        return [_cart(some) for count in range(1, most + 1) for some in combinations(values, count)]


def _cart(values: Sequence[str]) -> str:
    return listed(sorted(values)) if values else ""


def _they(nodes: Sequence[str], verb: str) -> str:
    return f"{listed(nodes)} {verb}{'' if nodes[1:] else 's'}"


def _typed(cart: str) -> str:
    return "missing" if cart in (NOTHING, NO_CART) else cart.replace(" and ", " ")
