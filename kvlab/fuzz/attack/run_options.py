"""Options: how one run of the search behaves. They are drawn before the run, and know no design.

A deep bug needs the same rare thing several times in a row, and little else that disturbs it. So a run keeps
to one habit, and has only a few of the extras.

Source: Groce et al. 2012, "Swarm Testing": each run draws its own mix, and leaves most faults out.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from enum import StrEnum, auto
from random import Random
from typing import NamedTuple

import msgspec

from kvlab.fuzz.attack.workload import Workload
from kvlab.fuzz.fault_episodes import FORGETTING
from kvlab.fuzz.plan import PATIENCE_MS
from kvlab.fuzz.probabilities import PROBABILITIES, ByPace, percent
from kvlab.promises import Fault
from kvlab.script.commands import Hold
from kvlab.world.sim.held_messages import ALL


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


class OutageRow(NamedTuple):
    weight: int
    fault: Fault


OUTAGES = {
    Outage.ISOLATE: OutageRow(11, Fault.PARTITION),
    Outage.CRASH: OutageRow(4, Fault.RESTART),
    Outage.PAUSE: OutageRow(1, Fault.PAUSE),
    Outage.DEAF: OutageRow(1, Fault.LOSS),
    Outage.MUTE: OutageRow(1, Fault.LOSS),
    Outage.APART: OutageRow(2, Fault.LOSS),
    Outage.STALL: OutageRow(4, Fault.DELAY),
    Outage.POWER: OutageRow(8, Fault.POWER),
}
"""How often each is drawn, and which fault it is."""


class Extra(StrEnum):
    """What a run can have besides its turns. The first four are reactions: they follow a node's signal."""

    RESTART_SENDER = auto()
    LOSE_MESSAGE = auto()  # the message that the node has just sent
    DELAY_MESSAGE = auto()
    REPEAT_MESSAGE = auto()
    BARE_MAJORITY = auto()  # what a node sends to all reaches only a bare majority in time
    LOSSY_NETWORK = auto()  # some types of messages, for the whole run
    SLOW_NETWORK = auto()
    REPEATING_NETWORK = auto()
    BRIDGE = auto()  # two sides reach each other only through one node
    RESTARTS_AT_TURNS = auto()
    SKEWS_AT_TURNS = auto()


class ExtraRow(NamedTuple):
    chance: ByPace
    needs: set[Fault]


EXTRAS = {
    Extra.RESTART_SENDER: ExtraRow(PROBABILITIES.restart_sender, {Fault.RESTART}),
    Extra.LOSE_MESSAGE: ExtraRow(PROBABILITIES.lose_message, {Fault.LOSS}),
    Extra.DELAY_MESSAGE: ExtraRow(PROBABILITIES.delay_message, {Fault.DELAY}),
    Extra.REPEAT_MESSAGE: ExtraRow(PROBABILITIES.repeat_message, {Fault.DELAY, Fault.DUPLICATION}),
    Extra.BARE_MAJORITY: ExtraRow(PROBABILITIES.bare_majority, {Fault.DELAY}),
    Extra.LOSSY_NETWORK: ExtraRow(PROBABILITIES.lossy_network, {Fault.LOSS}),
    Extra.SLOW_NETWORK: ExtraRow(PROBABILITIES.slow_network, {Fault.DELAY}),
    Extra.REPEATING_NETWORK: ExtraRow(PROBABILITIES.repeating_network, {Fault.DUPLICATION}),
    Extra.BRIDGE: ExtraRow(PROBABILITIES.bridge, {Fault.LOSS}),
    Extra.RESTARTS_AT_TURNS: ExtraRow(PROBABILITIES.restarts_at_turns, {Fault.RESTART}),
    Extra.SKEWS_AT_TURNS: ExtraRow(PROBABILITIES.skews_at_turns, {Fault.SKEW}),
}
"""The share of runs that have each, and the faults that it takes."""

REACTIONS = (Extra.RESTART_SENDER, Extra.LOSE_MESSAGE, Extra.DELAY_MESSAGE, Extra.REPEAT_MESSAGE)


class Ending(StrEnum):
    """What ends a turn, unless its time is up first."""

    BEGINNING = auto()  # a node begins to send something by itself
    TAKEOVER = auto()  # another node begins to send what the busiest one used to
    STORED = auto()  # the first node puts a value into its store
    CONFIRMED = auto()  # a client hears ok
    SIGNAL = auto()  # one of a few signals, drawn for this turn
    TIME = auto()


ENDING_WEIGHTS = {
    Ending.BEGINNING: 2,
    Ending.TAKEOVER: 3,
    Ending.STORED: 3,
    Ending.CONFIRMED: 2,
    Ending.SIGNAL: 1.5,
    Ending.TIME: 1.5,
}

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
    has_cas: bool = False
    counts: list[int] = []
    long_waits_ms: list[int] = []
    """What design_constants.py makes of its file."""

    @property
    def timeouts_ms(self) -> list[float]:
        """Return the waits that were so long that a timer must have ended them."""
        return [ms for ms in self.waits_ms if ms > 100]

    @property
    def has_leader(self) -> bool:
        return bool(self.beat and self.timeouts_ms)


class Options(msgspec.Struct, frozen=True, kw_only=True):
    """With the defaults, a run only finds out the design's habits."""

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
    aim_chance: float = 0
    """That the node which has ended a turn is the next to go."""
    lags_ms: tuple[int, ...] = ()
    """How much later it goes. A message takes up to 3 ms."""
    bursts: tuple[int, ...] = ()
    """How many writes it gets when it goes."""
    push_chance: float = 0
    """That clients of the other nodes write in a turn."""
    write_on_news_chance: float = 0
    """That a client writes through a node which begins to send something new."""
    extras: frozenset[Extra] = frozenset()
    react_chance: float = 0
    """That a reaction follows a kind of signal at all."""
    weather: tuple[tuple[Fault, Hold], ...] = ()
    forgetting: Fault | None = None
    """Once in the run, a node loses its disk, gets an old one, or dies."""
    tour: bool = True
    """At the end, the busiest node is cut off again and again, so each one leads and is read."""
    clients: int = 0
    """Those that work all the time."""
    think_ms: int = 0
    write_chance: float = 0
    delete_chance: float = 0
    swap_chance: float = 0
    key_writes: int = 3
    """The writes of a key. Then clients leave it alone, so no write hides its damage."""
    patience_ms: int | None = None
    """How long clients wait for a write: longer than any timer of the design. None: as usual."""
    workload: Workload = Workload()


def draw(random: Random, faults: Sequence[Fault], habits: Habits) -> Options:
    if not habits.waits_ms:
        return Options(faults=tuple(faults))
    pick = random.choice
    allowed = allowed_outages(faults)
    slow_chance = (
        PROBABILITIES.slow_run_with_leader if habits.has_leader else PROBABILITIES.slow_run_without_leader
    )
    slow = bool(allowed) and random.random() < slow_chance
    tempo_ms = pick([10, 25, 60, 150] if faults else [5, 10, 25])
    if slow:
        tempo_ms = _slow_tempo_ms(random, habits)
    outages = []
    if allowed and (slow or random.random() < PROBABILITIES.outages_in_quick_run):
        outages = random.choices(
            allowed, [OUTAGES[outage].weight for outage in allowed], k=pick([1, 1, 2, 3])
        )
    forgetting = [fault for fault in FORGETTING if fault in faults]
    forget_chance = PROBABILITIES.death if forgetting == [Fault.DEATH] else PROBABILITIES.loss_of_data
    forgets = bool(forgetting) and random.random() < forget_chance
    extras = _extras(random, faults, slow)
    busy = slow and random.random() < PROBABILITIES.busy_clients
    options = Options(
        faults=tuple(faults),
        slow=slow,
        tempo_ms=tempo_ms,
        turns=pick([8, 12]),
        long_ms=_long_turn_ms(random, habits, tempo_ms),
        early=slow and random.random() < PROBABILITIES.early_faults,
        outages=tuple(outages),
        endings=_endings(random) if slow else (Ending.TIME,),
        aim_chance=pick(PROBABILITIES.aim),
        lags_ms=pick([(0,), (0,), (0, 0, 2), (0, 2, 4, 8), (4, 8)]),
        bursts=_bursts(random, slow, busy),
        push_chance=pick(PROBABILITIES.push) if busy else 0,
        write_on_news_chance=pick(PROBABILITIES.write_on_news) if busy else 0,
        extras=extras,
        react_chance=pick(PROBABILITIES.react),
        weather=tuple(_weather(random, extras, Fault.DELAY in faults, [*habits.messages], tempo_ms, slow)),
        forgetting=pick(forgetting) if forgets else None,
        tour=slow and random.random() < PROBABILITIES.tour,
        clients=_steady_clients(random, slow, busy),
        think_ms=int(tempo_ms * pick([0.3, 1] if slow else [0.5, 1, 2])),
        write_chance=pick(PROBABILITIES.write),
        delete_chance=pick(PROBABILITIES.delete),
        swap_chance=pick(PROBABILITIES.swap),
        key_writes=pick([2, 3, 5, 10]),
        patience_ms=_patience_ms(random, habits, tempo_ms),
    )
    if slow and Fault.DELAY in faults and random.random() < PROBABILITIES.rivals:
        return _with_rivals(options)
    return options


def allowed_outages(faults: Sequence[Fault]) -> list[Outage]:
    return [outage for outage, row in OUTAGES.items() if row.fault in faults]


def _slow_tempo_ms(random: Random, habits: Habits) -> int:
    if habits.timeouts_ms:
        return int(sum(habits.timeouts_ms) / len(habits.timeouts_ms))
    return random.choice([*habits.timers_ms[:5], 400])


def _extras(random: Random, faults: Sequence[Fault], slow: bool) -> frozenset[Extra]:
    drawn = [extra for extra, row in EXTRAS.items() if random.random() < row.chance.of(slow)]
    return frozenset(extra for extra in drawn if EXTRAS[extra].needs <= set(faults))


def _long_turn_ms(random: Random, habits: Habits, tempo_ms: int) -> int:
    longer_ms = [ms for ms in habits.timers_ms if ms > max(2 * tempo_ms, 900)]
    if longer_ms and random.random() < PROBABILITIES.long_turn:
        return int(random.choice(longer_ms) * random.uniform(1.1, 2.2))
    return 0


def _endings(random: Random) -> tuple[Ending, ...]:
    count = random.choice([2, 2, 3, 4])
    return tuple(random.choices([*ENDING_WEIGHTS], [*ENDING_WEIGHTS.values()], k=count))


def _bursts(random: Random, slow: bool, busy: bool) -> tuple[int, ...]:
    if not slow:
        return random.choice([(0,), (0, 2)])
    fewest = (0, 0) if busy else (0, 1)  # a run needs some writes
    return random.choice([fewest, (0, 1), (1, 1, 3), (1, 3, 6), (1, 6, 9)])


def _steady_clients(random: Random, slow: bool, busy: bool) -> int:
    if not slow:
        return random.choice([2, 2, 3])
    clients = random.choice([0, 0, 0, 1])
    return clients if busy else 0


def _patience_ms(random: Random, habits: Habits, tempo_ms: int) -> int | None:
    if random.random() < PROBABILITIES.patient_clients:
        return min(PATIENCE_MS, 2 * max([tempo_ms, 500, *habits.timers_ms]))
    return None


def _with_rivals(options: Options) -> Options:
    """Let a new leader write as soon as it can, while the old one may still believe that it leads."""
    more = {
        extra
        for extra in (Extra.RESTARTS_AT_TURNS, Extra.SKEWS_AT_TURNS)
        if EXTRAS[extra].needs <= set(options.faults)
    }
    return msgspec.structs.replace(
        options,
        rivals=True,
        turns=4,
        outages=(Outage.ISOLATE,) if Fault.PARTITION in options.faults else options.outages,
        endings=(Ending.CONFIRMED,),
        aim_chance=1,
        bursts=(0,),
        write_on_news_chance=max(PROBABILITIES.write_on_news),
        clients=0,
        extras=options.extras - {Extra.BRIDGE} | more,
    )


def _weather(
    random: Random, extras: frozenset[Extra], late: bool, messages: list[str], tempo_ms: int, slow: bool
) -> Iterator[tuple[Fault, Hold]]:
    """Draw what happens to all messages, or to some types. Without `late`, a copy comes at once."""
    pick = random.choice
    for extra in (Extra.LOSSY_NETWORK, Extra.SLOW_NETWORK, Extra.REPEATING_NETWORK):
        types = [message for message in messages if random.random() < PROBABILITIES.weather_hits_type]
        everywhere = not types or random.random() < PROBABILITIES.weather_hits_all_types.of(slow)
        if extra not in extras:
            continue
        if everywhere:
            types = [ALL]
        turns_late = [0.03, 0.1, 0.4] if slow and everywhere else [0.3, 0.6, 1, 2]
        for message in types:
            late_ms = max(1, int(tempo_ms * pick(turns_late))) if late else 1
            hits = pick(PROBABILITIES.weather_hits_message)
            share = percent(hits) if hits < 1 else None
            if extra is Extra.SLOW_NETWORK:
                yield Fault.DELAY, Hold(message, percent=share, late=late_ms)
            elif extra is Extra.REPEATING_NETWORK:
                yield Fault.DUPLICATION, Hold(message, percent=share, late=late_ms, copies=True)
            elif everywhere:
                yield (
                    Fault.LOSS,
                    Hold(message, percent=percent(PROBABILITIES.weather_loses_any_message), lost=True),
                )
            else:
                loses = pick(PROBABILITIES.weather_loses_message_of_type)
                yield Fault.LOSS, Hold(message, percent=percent(loses), lost=True)
