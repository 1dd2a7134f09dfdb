"""The same scenario with other keys and values. So a design can't pass by knowing them.

Invariant: a new key lies where the old one did, and the values keep their order. An attack may need both.
"""

from __future__ import annotations

import math
import re
from collections.abc import Iterable, Sequence
from random import Random

import mmh3

from kvlab.copies import Key
from kvlab.fuzz.readable_names import CARTS
from kvlab.fuzz.renaming import renamed
from kvlab.script import commands as c
from kvlab.script.parse import Line, Scenario

SLOTS = 240
"""A key keeps the remainder of its hash by this, and so by 2, 3, 4, 5, 6, 8, 10, 12, 15, 16 and 20."""
ARCS = 12
"""It also stays in the same one of so many equal arcs of the ring, and so in its half, third and quarter."""
NUMBER_MAX = 10**7


def varied(scenario: Scenario, random: Random, nodes: int) -> Scenario:
    """Return the scenario with other keys and values."""
    commands = _without_times(scenario.commands)
    names = _other_values(_written(commands), random)
    for key in _keys(commands):
        names[key] = _other_key(key, random, math.lcm(SLOTS, nodes), taken=[key, *names.values()])
    lines = []
    for line in scenario.lines:
        command = renamed(line.command, names)
        lines.append(Line(line.number, str(command), command))
    return Scenario(scenario.name, tuple(lines))


def obstacle(scenario: Scenario) -> tuple[int, str] | None:
    """Return the number of a line that would mean something else with other names, and why."""
    commands = _without_times(scenario.commands)
    written = _written(commands)
    for line, command in zip(scenario.lines, commands, strict=True):
        if isinstance(command, c.Load):
            return line.number, "`load` makes its own keys"
        if isinstance(command, c.Expect | c.WaitUntil):
            for value in getattr(command.condition, "values", ()):
                if value not in written:
                    return line.number, f"no `put` has the value {value.decode(errors='replace')}"
    return None


def _without_times(commands: Iterable[c.Command]) -> list[c.Command]:
    return [command.command if isinstance(command, c.At | c.Then) else command for command in commands]


def _written(commands: Sequence[c.Command]) -> list[bytes]:
    puts = [command for command in commands if isinstance(command, c.Put)]
    return sorted({value for put in puts for value in (put.value, *(put.only_if or ()))})


def _keys(commands: Sequence[c.Command]) -> list[Key]:
    return sorted({command.key for command in commands if isinstance(command, c.Put | c.Get | c.Delete)})


def _other_values(values: Sequence[bytes], random: Random) -> dict[bytes, bytes]:
    """Multiply the numbers by one factor, and replace the words by groceries. An empty value stays."""
    factor = random.randint(2, 99)
    numbers = [value for value in values if re.fullmatch(rb"0|[1-9]\d{0,17}", value)]
    words = [value for value in values if value and value not in numbers]
    groceries = sorted(map(CARTS.value, random.sample(range(10, 400 + len(words)), len(words))))
    names = dict(zip(words, groceries, strict=True))
    return names | {number: b"%d" % (factor * int(number)) for number in numbers}


def _other_key(key: Key, random: Random, slots: int, taken: Sequence[bytes]) -> Key:
    """Return the key with another number at its end. That takes some thousand tries."""

    def place(of: Key) -> tuple[int, int]:
        hashed = mmh3.hash(of, signed=False)
        return hashed % slots, hashed * ARCS // 2**32

    wanted = place(key)
    while True:
        other = key.rstrip(b"0123456789") + b"%d" % random.randrange(NUMBER_MAX)
        if place(other) == wanted and other not in taken:
            return other
