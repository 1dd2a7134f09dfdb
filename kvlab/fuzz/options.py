"""Options: how one run of the search behaves. They are drawn before the run, and know no design.

A deep bug needs the same rare thing several times in a row, and little else that disturbs it. So a run keeps
to one habit, and has only a few of the extras.

Source: Groce et al. 2012, "Swarm Testing": each run draws its own mix, and leaves most faults out.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from enum import StrEnum, auto
from random import Random

import msgspec

from kvlab.fuzz.episodes import FORGETTING
from kvlab.fuzz.plan import PATIENCE_MS
from kvlab.promises import Fault
from kvlab.script.commands import Hold
from kvlab.world.sim.holds import ALL


class Outage(StrEnum):
    """How a turn takes nodes away."""

    ISOLATE = auto()
    CRASH = auto()
    PAUSE = auto()
    DEAF = auto()  # nothing reaches them
    MUTE = auto()  # nothing leaves them
    APART = auto()  # they reach only half of the others
    STALL = auto()  # nothing reaches them, and what they send arrives when they are back
    POWER = auto()


OUTAGES = {
    Outage.ISOLATE: (11, Fault.PARTITION),
    Outage.CRASH: (4, Fault.RESTART),
    Outage.PAUSE: (1, Fault.PAUSE),
    Outage.DEAF: (1, Fault.LOSS),
    Outage.MUTE: (1, Fault.LOSS),
    Outage.APART: (2, Fault.LOSS),
    Outage.STALL: (4, Fault.DELAY),
    Outage.POWER: (8, Fault.POWER),
}
"""How often each is drawn, and which fault it is."""


class Extra(StrEnum):
    """What a run can have besides its turns. The first four are pricks: they follow a node's signal."""

    RESTART = auto()
    LOSE = auto()  # the message that the node has just sent
    DELAY = auto()
    REPEAT = auto()
    MINORITY = auto()  # what a node sends to all reaches only a bare majority in time
    LOSSY = auto()  # some types of messages, for the whole run
    LATE = auto()
    ECHOES = auto()
    BRIDGE = auto()  # two sides reach each other only through one node
    RESTARTS = auto()  # when a turn begins
    SKEWS = auto()


EXTRAS = {
    Extra.RESTART: (0.15, 0.35, {Fault.RESTART}),
    Extra.LOSE: (0.15, 0.15, {Fault.LOSS}),
    Extra.DELAY: (0.2, 0.25, {Fault.DELAY}),
    Extra.REPEAT: (0.25, 0.3, {Fault.DELAY, Fault.DUPLICATION}),
    Extra.MINORITY: (0.15, 0.4, {Fault.DELAY}),
    Extra.LOSSY: (0.08, 0.15, {Fault.LOSS}),
    Extra.LATE: (0.2, 0.55, {Fault.DELAY}),
    Extra.ECHOES: (0.15, 0.3, {Fault.DUPLICATION}),
    Extra.BRIDGE: (0.06, 0.2, {Fault.LOSS}),
    Extra.RESTARTS: (0.45, 0.15, {Fault.RESTART}),
    Extra.SKEWS: (0.3, 0.3, {Fault.SKEW}),
}
"""The share of slow runs and of quick runs that have each, and the faults that it takes."""

PRICKS = (Extra.RESTART, Extra.LOSE, Extra.DELAY, Extra.REPEAT)


class Ending(StrEnum):
    """What ends a turn, unless its time is up first."""

    BEGINNING = auto()  # a node begins to send something by itself
    TAKEOVER = auto()  # another node begins to send what the busiest one used to
    STORED = auto()  # the first node puts a value into its store
    CONFIRMED = auto()  # a client hears ok
    SIGNAL = auto()  # one of a few signals, drawn for this turn
    TIME = auto()


FURTHER = {Ending.BEGINNING: Ending.TAKEOVER, Ending.TAKEOVER: Ending.STORED}
"""The next node often gets one step further than the last one."""


class Habits(msgspec.Struct):
    """What a seed's earlier runs have shown of a design."""

    timers_ms: list[int]
    """The numbers in its file."""
    waits_ms: list[float] = []
    """How long a write took after the start, and after the busiest node was cut off. Empty: not known yet."""
    beat: str = ""
    """The message that the busiest node sends most, if it sends any without a client."""
    messages: dict[str, None] = {}
    replicates_all: bool = False
    """Some value was on every node."""


class Options(msgspec.Struct, frozen=True, kw_only=True):
    """The floats are chances. With the defaults, a run only finds out the design's habits."""

    faults: tuple[Fault, ...]
    """Those that it may use."""
    slow: bool = True
    """A slow run is about what follows a timeout, and a quick one about operations that overlap."""
    tempo_ms: int = 500
    """About how long a turn is."""
    turns: int = 0
    long_ms: int = 0
    """One turn lasts this long, to outlast a timer of the design. 0: none does."""
    early: bool = False
    """The faults begin with the cluster, and not after its first write."""
    rivals: bool = False
    """Before each turn, a node is made ready to take over."""
    outages: tuple[Outage, ...] = ()
    endings: tuple[Ending, ...] = ()
    aims: float = 0
    """That the node which has ended a turn is the next to go."""
    lags_ms: tuple[int, ...] = ()
    """How much later it goes. A message takes up to 3 ms."""
    bursts: tuple[int, ...] = ()
    """How many writes it gets when it goes."""
    pushes: float = 0
    """That clients of the other nodes write in a turn."""
    reacts: float = 0
    """That a client writes through a node which begins to send something new."""
    extras: frozenset[Extra] = frozenset()
    touchy: float = 0
    """That a prick follows a kind of signal at all."""
    weather: tuple[tuple[Fault, Hold], ...] = ()
    forgetting: Fault | None = None
    """Once in the run, a node loses its disk, gets an old one, or dies."""
    tour: bool = True
    """At the end, the busiest node is cut off again and again, so each one leads and is read."""
    clients: int = 0
    """Those that work all the time."""
    think_ms: int = 0
    writes: float = 0
    deletes: float = 0
    swaps: float = 0
    key_writes: int = 3
    """The writes of a key. Then clients leave it alone, so no write hides its damage."""
    patience_ms: int | None = None
    """How long clients wait for a write: longer than any timer of the design. None: as usual."""


def draw(random: Random, faults: Sequence[Fault], habits: Habits) -> Options:
    if not habits.waits_ms:
        return Options(faults=tuple(faults))
    pick, chance = random.choice, random.random
    waits_ms = [ms for ms in habits.waits_ms if ms > 100]  # it has waited for a timer
    allowed = [outage for outage, (_, fault) in OUTAGES.items() if fault in faults]
    slow = bool(allowed) and chance() < (0.88 if waits_ms and habits.beat else 0.12)
    tempo_ms = pick([10, 25, 60, 150] if faults else [5, 10, 25])
    if slow:
        tempo_ms = int(sum(waits_ms) / len(waits_ms)) if waits_ms else pick([*habits.timers_ms[:5], 400])
    longer = [ms for ms in habits.timers_ms if ms > max(2 * tempo_ms, 900)]
    outages = []
    if allowed and (slow or chance() < 0.3):
        outages = random.choices(allowed, [OUTAGES[one][0] for one in allowed], k=pick([1, 1, 2, 3]))
    forgetting = [fault for fault in FORGETTING if fault in faults]
    forgets = forgetting and chance() < (0.06 if forgetting == [Fault.DEATH] else 0.4)
    extras = frozenset(
        extra
        for extra, (if_slow, if_quick, needs) in EXTRAS.items()
        if chance() < (if_slow if slow else if_quick) and needs <= set(faults)
    )
    busy = slow and chance() < 0.65  # writes that come by themselves repair much damage
    options = Options(
        faults=tuple(faults),
        slow=slow,
        tempo_ms=tempo_ms,
        turns=pick([8, 12]),
        long_ms=int(pick(longer) * random.uniform(1.1, 2.2)) if longer and chance() < 0.15 else 0,
        early=slow and chance() < 0.2,
        outages=tuple(outages),
        endings=tuple(
            random.choices([*Ending], [2, 3, 3, 2, 1.5, 1.5], k=pick([2, 2, 3, 4])) if slow else [Ending.TIME]
        ),
        aims=pick([1, 1, 0.8, 0.4]),
        lags_ms=pick([(0,), (0,), (0, 0, 2), (0, 2, 4, 8), (4, 8)]),
        bursts=pick(
            [(0, int(not busy)), (0, 1), (1, 1, 3), (1, 3, 6), (1, 6, 9)] if slow else [(0,), (0, 2)]
        ),
        pushes=pick([0, 0, 0.5, 1]) if busy else 0,
        reacts=pick([0.15, 0.5, 0.5]) if busy else 0,
        extras=extras,
        touchy=pick([0.15, 0.3, 0.6]),
        weather=tuple(_weather(random, extras, Fault.DELAY in faults, [*habits.messages], tempo_ms, slow)),
        forgetting=pick(forgetting) if forgets else None,
        tour=slow and chance() < 0.1,
        clients=pick([0, 0, 0, busy] if slow else [2, 2, 3]),
        think_ms=int(tempo_ms * pick([0.3, 1] if slow else [0.5, 1, 2])),
        writes=pick([0.35, 0.5, 0.8]),
        deletes=pick([0, 0, 0.3]),
        swaps=pick([0, 0, 0.3, 0.8]),
        key_writes=pick([2, 3, 5, 10]),
        patience_ms=min(PATIENCE_MS, 2 * max([tempo_ms, 500, *habits.timers_ms])) if chance() < 0.3 else None,
    )
    return _with_rivals(options) if slow and Fault.DELAY in faults and chance() < 0.12 else options


def _with_rivals(options: Options) -> Options:
    """Let a new leader write as soon as it can, while the old one may still believe that it leads."""
    more = {extra for extra in (Extra.RESTARTS, Extra.SKEWS) if EXTRAS[extra][2] <= set(options.faults)}
    return msgspec.structs.replace(
        options,
        rivals=True,
        turns=4,
        outages=(Outage.ISOLATE,) if Fault.PARTITION in options.faults else options.outages,
        endings=(Ending.CONFIRMED,),
        aims=1,
        bursts=(0,),
        reacts=0.5,
        clients=0,
        extras=options.extras - {Extra.BRIDGE} | more,
    )


def _weather(
    random: Random, extras: frozenset[Extra], late: bool, messages: list[str], tempo_ms: int, slow: bool
) -> Iterator[tuple[Fault, Hold]]:
    """Draw what happens to all messages, or to some types. Without `late`, a copy comes at once."""
    pick = random.choice
    for extra in (Extra.LOSSY, Extra.LATE, Extra.ECHOES):
        some = [message for message in messages if random.random() < 0.3]
        everywhere = not some or random.random() < (0.3 if slow else 0.6)
        for message in ([ALL] if everywhere else some) if extra in extras else ():
            times = [0.03, 0.1, 0.4] if slow and everywhere else [0.3, 0.6, 1, 2]
            late_ms, percent = max(1, int(tempo_ms * pick(times))) if late else 1, pick([30.0, 50.0, None])
            if extra is Extra.LOSSY:
                yield Fault.LOSS, Hold(message, percent=20.0 if everywhere else pick([30.0, 60.0]), lost=True)
            elif extra is Extra.LATE:
                yield Fault.DELAY, Hold(message, percent=percent, late=late_ms)
            else:
                yield Fault.DUPLICATION, Hold(message, percent=percent, late=late_ms, copies=True)
