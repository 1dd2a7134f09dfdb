"""Level: a goal, a cluster, its customers, and what the player may do.

A chapter has one in level.toml, and maybe a harder one in second_level.toml. A case names its own, in
which the servers run its starter. docs/own-level.md explains the file.
"""

from __future__ import annotations

import math
import re
from collections.abc import Sequence
from functools import partial
from itertools import chain
from pathlib import Path
from typing import Any, Literal, TypeAlias

import msgspec
from msgspec.structs import replace

from kvlab.course.chapters import LEVEL, SECOND_LEVEL, Break, Chapter
from kvlab.course.exercises import Exercise
from kvlab.course.projects.project import Project
from kvlab.course.projects.reading import Mistake, Place, read_file
from kvlab.design.calling import words
from kvlab.errors import UserError, listed
from kvlab.game.errands import as_command
from kvlab.promises import GUARANTEES
from kvlab.script.commands import Command, StartCluster
from kvlab.script.guarantees import OF_THE_NODES
from kvlab.script.noderef import NodeName
from kvlab.script.parse import ScriptError, parse_line
from kvlab.script.rehearsal import nodes_of
from kvlab.text.quoting import quoted

FORMAT = 3
"""A file may name it: `format = 3`. One that doesn't has the first, which only lacks some settings."""

COMBINATIONS_MAX = 36
"""Of a defense's dials. A teacher's check tries them all."""

Idea: TypeAlias = Literal["ring", "overlap", "clocks", "heartbeats", "hints", "trees"]
Price: TypeAlias = Literal["copies", "messages", "waiting", "background", "noticing"]
Customers: TypeAlias = dict[str, tuple[str | tuple[str, ...], ...]]


class Allowed(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """To which servers the player may do something, and how often in all."""

    nodes: tuple[str, ...] = ()
    times: int = 1


class May(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """What the player may do, besides delivering messages and letting customers go on."""

    lose: int = 0
    repeat: int = 0
    wait: int = 0
    """How often. Each time, one second passes."""
    kill: Allowed = Allowed()
    wipe: Allowed = Allowed()
    """The server dies, and starts again with an empty disk."""
    cut: Allowed = Allowed()
    slow: Allowed = Allowed()
    add: Allowed = Allowed()
    elect: Allowed = Allowed()
    snip: int = 0
    """How many single cables they may cut."""
    look: tuple[str, ...] = ()
    """The replicas whose trees they may go down, once."""
    repair: bool = True
    """They may restart a dead server, and heal the network."""
    later: bool = True
    """False: once a customer has begun, it's too late to harm a server, or to add one."""


class Wins(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """What must be true for a win, in a level that no promise of `check` fits (aims.py)."""

    reads: dict[str, str] = {}
    """What the last errand of each of these customers must read."""
    errors: tuple[str, ...] = ()
    """The customers whose last errand, a read, must get an error."""
    after_ok: tuple[str, ...] = ()
    """The customers who must have heard ok for a write before those reads begin."""
    refused: tuple[str, ...] = ()
    """The customers who must get no ok for one of their errands."""
    unnoticed_s: int = 0
    """A server must have been dead for so long, and a living one hasn't marked it as failed."""
    broken: str = ""
    """What the store had promised, and what has happened then."""
    marked_as_failed: bool = False
    """A server must have marked a living one as failed."""


class Cure(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """What stops the attack."""

    text: str
    """How it does that, and what it costs. Or that this book has no cure."""
    name: str = ""
    rule: str = ""
    """It stands in for the level's rule, while the player watches the cure."""
    cluster: str = ""
    """The whole cluster with the cure. "": there is none."""


class Dial(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """Something that the defender chooses."""

    name: str
    options: dict[str, str]
    """What the player reads, and the settings that it stands for."""
    means: str = ""


class BossWish(msgspec.Struct, frozen=True, forbid_unknown_fields=True, kw_only=True):
    """Something that must never happen: a small level, which kvlab plays. None: as in the level itself."""

    text: str
    harm: str
    """What an attack leads to, in a word or two."""
    setup: tuple[str, ...] | None = None
    inbox: tuple[str, ...] | None = None
    customers: Customers | None = None
    may: May | None = None
    breaks: Break | None = None
    wins: Wins | None = None


class Round(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """One boss."""

    goal: str
    text: str
    """What the player reads when kvlab finds no attack. It must fit all settings that get there."""
    wants: tuple[str, ...] = ()
    """The `text` of some wishes. (): all of them."""


class Defense(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """What the player chooses after a win, and what kvlab attacks then (defense/)."""

    rule: str
    dials: tuple[Dial, ...]
    wishes: tuple[BossWish, ...]
    rounds: tuple[Round, ...]
    prices: tuple[Price, ...] = ("copies", "messages", "waiting")


class Level(msgspec.Struct, frozen=True, forbid_unknown_fields=True, kw_only=True):
    title: str
    goal: str
    """What must happen to Ann or Ben."""
    rule: str
    """How the store works, as far as the player needs it."""
    cluster: str = ""
    """As in a scenario, without the word `cluster`. The path of a design starts at the level's folder.

    A case's level has only the settings that differ from its project's, such as a longer `timeout`."""
    setup: tuple[str, ...] = ()
    """The lines that run before the first move."""
    inbox: tuple[str, ...] = ()
    """The types of messages that wait for the player. All others arrive at once."""
    harmless: tuple[str, ...] = ()
    """Those of them that arrive by themselves when their customer has an answer."""
    customers: Customers = {}
    """Each one's errands, in order (errands.py). A list is a choice.

    The cards show one key. If all errands offer several, the first errand chooses one for the game."""
    may: May = May()
    picture: Idea | None = None
    """What the board shows besides the cards."""
    hidden: bool = False
    """Until the game is over, the cards don't show what they store. Then each customer may have a key."""
    clocks: bool = False
    """The cards show vector clocks."""
    roles: dict[str, str] = {}
    """In a design: a word or two for the card of each of these servers."""
    shows: dict[str, str] = {}
    """In a design: the attributes of a node that its card shows, each with what to call it."""
    decides: str = ""
    """The one of those that the cards show largest."""
    hints: tuple[str, str, str]
    solution: tuple[str, ...]
    """The `line` of each move."""
    why: str
    """Why a win works. It must fit every way to win."""
    cure: Cure = Cure("")
    defense: Defense | None = None
    """If it's there, it takes the place of the cure."""
    breaks: Break
    """The promise and the rules. If a chapter's level leaves this out, it has those of its chapter.

    `guarantee` is a promise of `check`. With `by_reading`, one read that misses a write wins at once."""
    wins: Wins | None = None
    """If it's there, it judges in place of `breaks`."""
    folder: str = ""
    piece: str = ""
    """In a case: the player's own copy of the design. A saved win names that."""
    starter: str = ""
    """In a case: the text of the starter. The cards also show what another design adds to it."""

    @property
    def par(self) -> int:
        return len(self.solution)

    @property
    def is_judged_at_rest(self) -> bool:
        """Return whether what the servers have in the end decides, after the network has worked again."""
        return self.wins is None and self.breaks.guarantee in OF_THE_NODES

    def opening(self, cluster: str = "") -> list[str]:
        """Return the lines of a game before its first move, on the level's cluster or on this one."""
        return [f"cluster {cluster or self.cluster}", *self.setup, f"inbox {' '.join(self.inbox) or 'none'}"]

    def of_wish(self, wish: BossWish) -> Level:
        """Return the level that kvlab must win to break this wish. Its moves are its only rules."""
        level = replace(self, defense=None, cure=Cure(""))
        for setting in ("setup", "inbox", "customers", "may", "wins"):
            if (own := getattr(wish, setting)) is not None:
                level = replace(level, **{setting: own})
        if wish.breaks is not None:
            level = replace(level, breaks=wish.breaks, wins=wish.wins)
        return replace(level, breaks=Break(level.breaks.guarantee, by_reading=level.breaks.by_reading))

    @property
    def cure_file(self) -> Path | None:
        """Return the design that the cure runs, if it runs one."""
        match parse_line(f"cluster {self.cure.cluster}") if self.cure.cluster else None:
            case StartCluster(stage=str(name)):
                return Path(self.folder, name)
        return None

    @property
    def can_run_cure(self) -> bool:
        """Return whether the player can watch the cure. A handout doesn't have the teacher's repair."""
        return bool(self.cure.cluster) and (self.cure_file is None or self.cure_file.is_file())


def level_of(of: Exercise, *, second: bool = False) -> Level:
    """Return the first or second level of a chapter, or that of a case. Raises UserError."""
    if second and not (isinstance(of, Chapter) and of.has_second_level):
        raise UserError(f"{of.label} has no second level")
    if isinstance(of, Chapter):
        if not of.has_level:
            raise UserError(f"{of.label} has no game. Break it with a scenario: `kvlab break {of.key} FILE`")
        return read_level(of.file(SECOND_LEVEL if second else LEVEL), of.breaks)
    if of.project.level_file is None:
        raise UserError(f"{of.label} has no level")
    return read_file(of.project.level_file, Level, partial(_on_the_starter, of.project), newest=FORMAT)


def levels_of(of: Exercise) -> list[Level]:
    """Return all its levels. Raises UserError."""
    levels = [level_of(of)] if of.has_level else []
    if isinstance(of, Chapter) and of.has_second_level:
        levels.append(level_of(of, second=True))
    return levels


def _on_the_starter(project: Project, level: Level) -> Level:
    """Return a case's level with its whole cluster. Raises Mistake."""
    assert project.starter_file is not None
    if level.breaks.guarantee not in GUARANTEES:
        raise Mistake(("breaks", "guarantee"), f"expected one of {', '.join(GUARANTEES)}")
    if "stage=" in level.cluster:
        raise Mistake(("cluster",), "leave out `stage=`. The servers run the starter")
    for move, allowed in (("add", level.may.add), ("elect", level.may.elect)):
        if allowed.nodes:
            raise Mistake(
                ("may", move), "only a chapter's level can have this move, not a design. Leave it out"
            )
    for setting, is_there in (("picture", level.picture), ("look", level.may.look), ("wins", level.wins)):
        if is_there:
            place = ("may", setting) if setting == "look" else (setting,)
            raise Mistake(place, "only a chapter's level can have this, not a design. Leave it out")
    starter, folder = project.starter_file.name, project.starter_file.parent
    given = {"nodes": project.nodes, "timeout_ms": project.timeout_ms, **_settings(level.cluster)}
    _check_servers(level, [f"n{number}" for number in range(1, given["nodes"] + 1)])
    _check_messages(level, project.starter_text)
    cure = _on_the_same_servers(level.cure, starter, given)
    cluster = _written(starter, given)
    level = replace(level, starter=project.starter_text)
    return _checked(replace(level, cluster=cluster, cure=cure, folder=str(folder), piece=project.piece))


def _on_the_same_servers(cure: Cure, starter: str, given: dict[str, Any]) -> Cure:
    """Give a case's cure the level's design and settings, unless it has others. A stage has its own."""
    if not cure.cluster:
        return cure
    stage = "" if "stage=" in cure.cluster else f"stage={quoted(starter)} "
    match _command(f"cluster {stage}{cure.cluster}", "cure"):
        case StartCluster(stage=str(design), given=own):
            return replace(cure, cluster=_written(design, given | own))
    return cure


def _settings(cluster: str) -> dict[str, Any]:
    asked = _command(f"cluster stage=1 {cluster}", "cluster")  # any stage will do for reading them
    assert isinstance(asked, StartCluster)
    return asked.given


def _written(stage: str, given: dict[str, Any]) -> str:
    return str(StartCluster(stage, given)).removeprefix("cluster ")


def _check_servers(level: Level, servers: Sequence[str]) -> None:
    named = [("roles", node) for node in level.roles]
    for allowed in (level.may.kill, level.may.wipe, level.may.cut, level.may.slow):
        named += [("may", node) for node in allowed.nodes]
    lines = [("setup", line) for line in level.setup]
    for errand in chain.from_iterable(level.customers.values()):
        lines += [
            ("customers", as_command(line)) for line in ([errand] if isinstance(errand, str) else errand)
        ]
    for setting, line in lines:
        nodes = nodes_of(_command(line, setting))
        named += [(setting, node.name) for node in nodes if isinstance(node, NodeName)]
    for setting, node in named:
        if node not in servers:
            raise Mistake((setting,), f"there is no server {node}, only {listed(servers)}")


def _check_messages(level: Level, starter: str) -> None:
    methods = re.findall(r"async def (\w+)", starter)
    for setting, messages in (("inbox", level.inbox), ("harmless", level.harmless)):
        for message in messages:
            if message not in words(methods):
                known = f"It's a method ({', '.join(methods)}), or its answer, with _ok at the end"
                raise Mistake((setting,), f"there is no message {message}. {known}")


def _command(line: str, setting: str) -> Command:
    try:
        return parse_line(line)
    except ScriptError as error:
        raise Mistake((setting,), f"in `{line}`, {error.problems[0].message}") from None


def read_level(path: Path, breaks: Break | None = None) -> Level:
    """Read a level's file. That runs no code. Raises UserError."""
    usual = {} if breaks is None else {"breaks": msgspec.to_builtins(breaks)}
    return read_file(path, Level, _checked, newest=FORMAT, given={"folder": str(path.parent)}, usual=usual)


def _checked(level: Level) -> Level:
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
        _command(f"cluster {level.cure.cluster}", "cure")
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
    for index, wish in enumerate(defense.wishes):
        place = ("defense", "wishes", index)
        if wish.breaks is not None and wish.breaks.guarantee not in GUARANTEES:
            raise Mistake((*place, "breaks"), f"expected a guarantee, one of {', '.join(GUARANTEES)}")
        try:
            _checked(level.of_wish(wish))
        except Mistake as mistake:
            raise Mistake((*place, *mistake.place), mistake.what) from None
    texts = [wish.text for wish in defense.wishes]
    for index, boss in enumerate(defense.rounds):
        for wanted in boss.wants:
            if wanted not in texts:
                raise Mistake(("defense", "rounds", index, "wants"), f'no wish has the text "{wanted}"')


def _check_options(dial: Dial, place: Place) -> None:
    if len(dial.options) < 2:
        raise Mistake(place, f"{dial.name} needs two options or more")
    for settings in dial.options.values():
        try:
            parse_line(f"cluster {settings}" if "stage=" in settings else f"cluster stage=1 {settings}")
        except ScriptError as error:
            raise Mistake(place, f"in `{settings}`, {error.problems[0].message}") from None


def _check_wins(wins: Wins, level: Level) -> None:
    named = [*wins.reads, *wins.errors, *wins.refused, *wins.after_ok]
    for name in named:
        if name not in level.customers:
            raise Mistake(("wins",), f"there is no customer {name}")
    is_about_servers = wins.marked_as_failed or wins.unnoticed_s > 0
    if not named and not is_about_servers:
        raise Mistake(("wins",), "say what wins: reads, errors, refused, marked_as_failed or unnoticed_s")
    if not wins.broken and not is_about_servers:
        raise Mistake(("wins",), "add `broken`: a sentence on the promise that a win breaks")
