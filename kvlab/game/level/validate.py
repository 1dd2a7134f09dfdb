"""Validate a level without running it. Each function raises Mistake."""

from __future__ import annotations

import math
import re
from collections.abc import Sequence
from itertools import chain

from msgspec.structs import replace

from kvlab.course.exercise_interface import Break
from kvlab.course.projects.toml_errors import Mistake, Place
from kvlab.design.rpc import words
from kvlab.errors import listed
from kvlab.game.client_requests import as_command
from kvlab.game.level.move_kinds import KINDS
from kvlab.game.level.schema import (
    Defense,
    Dial,
    Level,
    Requirement,
    Wins,
)
from kvlab.promises import GUARANTEES
from kvlab.script.commands import Command
from kvlab.script.noderef import NodeName
from kvlab.script.parse import ScriptError, parse_line
from kvlab.script.validate import nodes_of
from kvlab.text.script_words import quoted

COMBINATIONS_MAX = 36
"""Of a defense's dials. A teacher's check tries them all."""


def checked(level: Level) -> Level:
    """Return any level as a screen can show it. Raises Mistake."""
    for name in level.customers:
        try:
            parse_line(f"get cart as {quoted(name)}")
        except ScriptError:
            expected = "expected a name of Latin letters and digits, such as ann"
            raise Mistake(("customers",), f"{expected}, not {name}") from None
    if level.decides and level.decides not in level.shows:
        raise Mistake(("decides",), "expected one of the attributes in `shows`")
    if level.wins is not None:
        _check_wins(level.wins, level)
        level = replace(level, breaks=Break(level.breaks.guarantee))  # its moves are its only rules
    elif not level.customers:
        raise Mistake(("customers",), "a level needs a customer. Add the table [customers]")
    if level.cure.cluster:
        command_in(f"cluster {level.cure.cluster}", "cure")
    if level.defense is not None:
        _check_defense(level.defense, level)
    return replace(level, title=" ".join(level.title.split()))


def _check_defense(defense: Defense, level: Level) -> None:
    for setting in ("dials", "wishes", "rounds"):
        if not getattr(defense, setting):
            raise Mistake(("defense", setting), f"expected at least one [[defense.{setting}]]")
    if len({dial.name for dial in defense.dials}) < len(defense.dials):
        raise Mistake(("defense", "dials"), "two of them have the same name")
    if math.prod(len(dial.options) for dial in defense.dials) > COMBINATIONS_MAX:
        raise Mistake(("defense", "dials"), f"expected at most {COMBINATIONS_MAX} combinations of options")
    for index, dial in enumerate(defense.dials):
        _check_options(dial, ("defense", "dials", index, "options"))
    for index, requirement in enumerate(defense.wishes):
        _check_requirement(requirement, level, ("defense", "wishes", index))
    texts = [requirement.text for requirement in defense.wishes]
    for index, boss in enumerate(defense.rounds):
        for at, extra in enumerate(boss.extras):
            _check_requirement(extra, level, ("defense", "rounds", index, "extras", at))
        for wanted in boss.wants:
            if wanted not in texts:
                raise Mistake(("defense", "rounds", index, "wants"), f'no wish has the text "{wanted}"')


def _check_requirement(requirement: Requirement, level: Level, place: Place) -> None:
    if requirement.breaks is not None and requirement.breaks.guarantee not in GUARANTEES:
        raise Mistake((*place, "breaks"), f"expected a guarantee, one of {', '.join(GUARANTEES)}")
    try:
        checked(level.of_requirement(requirement))
    except Mistake as mistake:
        raise Mistake((*place, *mistake.place), mistake.what) from None


def _check_options(dial: Dial, place: Place) -> None:
    if len(dial.options) < 2:
        raise Mistake(place, f"{dial.name} needs two options or more")
    for settings in dial.options.values():
        if settings.endswith(".py") and "stage=" not in settings:
            raise Mistake(place, f"to run a file, write `stage={settings}`")
        try:
            parse_line(f"cluster {settings}" if "stage=" in settings else f"cluster stage=1 {settings}")
        except ScriptError as error:
            raise Mistake(place, f"in `{settings}`, {error.problems[0].message}") from None


def _check_wins(wins: Wins, level: Level) -> None:
    named = [*wins.reads, *wins.errors, *wins.refused, *wins.after_ok, *wins.lost]
    for name in named:
        if name not in level.customers:
            raise Mistake(
                ("wins",), f"there is no customer {name}. It has: {listed(level.customers) or 'none'}"
            )
    is_about_servers = wins.marked_as_failed or wins.unnoticed_s > 0
    if not named and not is_about_servers:
        raise Mistake(("wins",), "say what wins: reads, errors, refused, marked_as_failed or unnoticed_s")
    if wins.lost and not (wins.reads or wins.errors):
        raise Mistake(("wins",), "`lost` needs `reads` or `errors`. Without a read, a game ends at the ok")
    if not wins.broken and not is_about_servers:
        raise Mistake(("wins",), "add `broken`: a sentence on the promise that a win breaks")


def check_servers(level: Level, servers: Sequence[str]) -> None:
    named = [("roles", node) for node in level.roles]
    named += [("may", node) for kind in KINDS for node in level.may.servers(kind)]
    lines = [("setup", line) for line in level.setup]
    for errand in chain.from_iterable(level.customers.values()):
        lines += [
            ("customers", as_command(line)) for line in ([errand] if isinstance(errand, str) else errand)
        ]
    for setting, line in lines:
        nodes = nodes_of(command_in(line, setting))
        named += [(setting, node.name) for node in nodes if isinstance(node, NodeName)]
    for setting, node in named:
        if node not in servers:
            raise Mistake((setting,), f"there is no server {node}, only {listed(servers)}")


def check_messages(level: Level, starter: str) -> None:
    methods = re.findall(r"async def (\w+)", starter)
    for setting, messages in (("inbox", level.inbox), ("harmless", level.harmless)):
        for message in messages:
            if message not in words(methods):
                known = f"It's a method ({', '.join(methods)}), or its answer, with _ok at the end"
                raise Mistake((setting,), f"there is no message {message}. {known}")


def command_in(line: str, setting: str) -> Command:
    try:
        return parse_line(line)
    except ScriptError as error:
        raise Mistake((setting,), f"in `{line}`, {error.problems[0].message}") from None
