"""Draw the sizes and times of a run of long_outages.py, beyond the design's own numbers.

Simulated time is only cheap while little happens in it. So one phase of a run is long, and it ends early if
the design works too much meanwhile.
"""

from __future__ import annotations

from enum import StrEnum, auto
from random import Random

import msgspec
from msgspec.structs import replace

from kvlab.fuzz.attack.design_constants import COUNT_MAX
from kvlab.fuzz.attack.run_options import OUTAGES, Habits, Options, Outage, allowed_outages
from kvlab.fuzz.fault_episodes import FORGETTING
from kvlab.fuzz.probabilities import PROBABILITIES
from kvlab.promises import Fault

USUAL_WORK, MOST_WORK = 3000, 30_000
"""How many timers, messages and saved rows a phase may cost: in most runs, and in a few."""
CHEAP_KEYS_MAX = 80
"""A run with twice as many is drawn half as often: a large number is mostly a timer, and not a batch."""
BEYOND = 1.25
"""How far a run goes beyond a number of the design."""
NOTICE_MS_MAX = 3000
"""A timer up to this long may be how a design notices that a node is away."""


class Setback(StrEnum):
    """What happens while a node that has come back gets what it has missed."""

    AWAY_AGAIN = auto()
    RESTART = auto()  # of that node, of the one that brings the data, or of all others
    LOST_TYPE = auto()  # of messages, for a while
    NEW_WRITES = auto()  # of the same keys, while the older values are on their way


SETBACK_NEEDS = {Setback.RESTART: Fault.RESTART, Setback.LOST_TYPE: Fault.LOSS}


class Absence(msgspec.Struct, frozen=True, kw_only=True):
    outage: Outage | None = None
    """None: the design has to survive none, so only the time passes."""
    notice_ms: int = 0
    """From the outage to the writes that the node misses."""
    new_keys: int = 0
    changed_keys: int = 0
    conflicts: int = 0
    """How often a few keys change again, on both sides of the outage."""
    away_ms: int = 0
    """From those writes to the node's return."""
    setback: Setback | None = None
    rest_ms: int = 0
    """From the return to the next absence."""


class Schedule(msgspec.Struct, frozen=True, kw_only=True):
    first_keys: int = 0
    uptime_ms: int = 0
    """From their writes to the first absence."""
    absences: tuple[Absence, ...] = ()
    reads_meanwhile: bool = False
    """Otherwise, no read repairs anything before the end."""
    work_max: int = USUAL_WORK


def absences_chance(habits: Habits, *, graded: bool) -> float:
    """Return the share of runs with absences. The bugs of consensus need many turns, so it gets few."""
    if habits.has_leader or habits.has_cas:
        return PROBABILITIES.absences_with_consensus
    return PROBABILITIES.absences_in_graded_run if graded else PROBABILITIES.absences_without_consensus


def for_absences(random: Random, options: Options) -> Options:
    """Return the options with more deletes, reads of old keys and losses of data than turns have."""
    forgetting = [fault for fault in FORGETTING if fault in options.faults]
    forgets = bool(forgetting) and random.random() < PROBABILITIES.loss_of_data_after_absences
    reads_all_keys = random.random() < PROBABILITIES.reads_all_keys_after_absences
    return replace(
        options,
        early=False,
        forgetting=random.choice(forgetting) if forgets else None,
        delete_chance=random.choice(PROBABILITIES.delete_in_absence),
        workload=replace(options.workload, varied_keys=True, reads_all_keys=reads_all_keys),
    )


def draw_schedule(random: Random, options: Options, habits: Habits, *, graded: bool = False) -> Schedule:
    keys = _keys(random, habits)
    if graded:
        keys = min(keys, CHEAP_KEYS_MAX)
    count = random.choice([1, 2, 2, 3])
    # The phases are the uptime, and then each absence and the rest after it.
    phases_ms = [_short_ms(random, habits) for _ in range(1 + 2 * count)]
    phases_ms[random.choice([0, 1, -2, -2, -1])] = _long_ms(random, habits)
    # Most keys are written at the start, or in one of the absences.
    new_keys = [random.choice([2, 4]) for _ in range(1 + count)]
    new_keys[random.choice([0, 1])] = keys
    outages = _outages(random, options)
    absences = [
        Absence(
            outage=random.choice(outages) if outages else None,
            notice_ms=_short_ms(random, habits),
            new_keys=new,
            changed_keys=random.choice([0, 2, 4, keys]),
            conflicts=random.choice([0, 0, 0, 2, 4]),
            away_ms=away_ms,
            setback=_setback(random, options),
            rest_ms=rest_ms,
        )
        for new, away_ms, rest_ms in zip(new_keys[1:], phases_ms[1::2], phases_ms[2::2], strict=True)
    ]
    return Schedule(
        first_keys=new_keys[0],
        uptime_ms=phases_ms[0],
        absences=tuple(absences),
        reads_meanwhile=random.random() < PROBABILITIES.reads_during_absences,
        work_max=MOST_WORK if random.random() < PROBABILITIES.costly_wait and not graded else USUAL_WORK,
    )


def _keys(random: Random, habits: Habits) -> int:
    """Draw enough keys for each part of a ring, or more than a batch."""
    if habits.counts and random.random() < PROBABILITIES.more_keys_than_a_count:
        batches = random.choice([1, 1, 3])  # a node may get only its share of the keys
        keys = int(BEYOND * min(batches * random.choice(habits.counts), COUNT_MAX)) + 1
        if random.random() < CHEAP_KEYS_MAX / keys:
            return keys
    return random.choice([3, 6, 12, 32])


def _short_ms(random: Random, habits: Habits) -> int:
    """Draw a moment, or enough time for one of the design's short timers."""
    if random.random() < PROBABILITIES.phase_is_a_moment:
        return random.choice([5, 50])
    timers_ms = [ms for ms in habits.timers_ms if ms <= NOTICE_MS_MAX] or [400]
    return int(random.choice([random.choice(timers_ms), max(timers_ms)]) * random.uniform(1, 2))


def _long_ms(random: Random, habits: Habits) -> int:
    waits_ms = habits.long_waits_ms or [0]
    wait_ms = random.choice([random.choice(waits_ms), max(waits_ms)])
    return int(BEYOND * wait_ms) + NOTICE_MS_MAX  # the design's wait may begin only when it has noticed


def _outages(random: Random, options: Options) -> list[Outage]:
    """Draw one or two kinds. A crash also clears a node's memory, so it comes more often than in turns."""
    allowed = allowed_outages(options.faults)
    if Outage.CRASH in allowed and random.random() < PROBABILITIES.absences_are_crashes:
        return [Outage.CRASH]
    if not allowed:
        return []
    return random.choices(allowed, [OUTAGES[outage].weight for outage in allowed], k=2)


def _setback(random: Random, options: Options) -> Setback | None:
    allowed = [setback for setback in Setback if SETBACK_NEEDS.get(setback) in (None, *options.faults)]
    return random.choice(allowed) if random.random() < PROBABILITIES.setback else None
