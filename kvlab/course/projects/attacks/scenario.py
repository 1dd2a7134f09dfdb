"""The scenario of an attack, as its file has it and with its servers in other places."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from kvlab.course.projects.attacks.schema import AttackSpec
from kvlab.course.projects.teacher_scenario import parsed, wrong_line
from kvlab.fuzz.renaming import renamed
from kvlab.script.commands import Begin, Command, Delete, Put
from kvlab.script.noderef import NodeName


class Lines(NamedTuple):
    """The three parts of a cast. The opponent moves only during `scenario`."""

    setup: tuple[Command, ...]
    scenario: tuple[Command, ...]
    ending: tuple[Command, ...]


def in_turns(attack: AttackSpec, nodes: int) -> Iterator[Lines]:
    """Yield the lines as written. With `turns`, yield them again with each of those servers in each place."""
    parts = [tuple(parsed(getattr(attack, part), nodes).commands[1:]) for part in Lines._fields]
    names = [NodeName(name) for name in attack.turns]
    for first in range(len(names) or 1):
        places = dict(zip(names, names[first:] + names[:first], strict=True))
        yield Lines(*(renamed(part, places) for part in parts))


def problem_in(attack: AttackSpec, nodes: int, features: Sequence[str]) -> tuple[str, int, str] | None:
    """Return the part with the first mistake, the number of its line or else 0, and what is wrong."""
    so_far = ""
    for part in Lines._fields:
        lines_before = so_far.count("\n")
        so_far += getattr(attack, part) + "\n"
        if problem := wrong_line(so_far, nodes, features, in_a_cast=True):
            return part, problem[0] - lines_before, problem[1]
    setup, scenario, _ending = next(in_turns(attack, nodes))
    if not any(isinstance(request_of(command), Put | Delete) for command in (*setup, *scenario)):
        return "scenario", 0, "no customer writes, so no read can be wrong. Add a `put`"
    return None


def request_of(command: Command) -> Command:
    """Return the command without its `begin`."""
    return command.command if isinstance(command, Begin) else command
