"""The schema of a level's TOML file: one class for each table."""

from __future__ import annotations

from pathlib import Path
from typing import Literal, TypeAlias

import msgspec
from msgspec.structs import replace

from kvlab.course.exercise_interface import Break
from kvlab.game.level.move_kinds import KINDS, Kind
from kvlab.script.commands import StartCluster
from kvlab.script.guarantees import OF_THE_NODES
from kvlab.script.parse import parse_line

Idea: TypeAlias = Literal["ring", "overlap", "clocks", "heartbeats", "hints", "trees"]
Price: TypeAlias = Literal["copies", "messages", "waiting", "background", "noticing"]
Customers: TypeAlias = dict[str, tuple[str | tuple[str, ...], ...]]


class Allowed(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """The servers that a fault may hit, and how often in total."""

    nodes: tuple[str, ...] = ()
    times: int = 1


class May(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """The allowed moves, besides delivering messages and starting client requests."""

    lose: int = 0
    repeat: int = 0
    wait: int = 0
    """How often. Each time, one second passes."""
    kill: Allowed = Allowed()
    wipe: Allowed = Allowed()
    """The server dies, and starts again with an empty disk."""
    cut: Allowed = Allowed()
    slow: Allowed = Allowed()
    skew: Allowed = Allowed()
    """The server's clock goes one second back."""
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

    def servers(self, kind: Kind) -> tuple[str, ...]:
        """Return those that the level names for this kind of move."""
        allowed = getattr(self, kind, None)
        return allowed.nodes if isinstance(allowed, Allowed) else ()

    def times(self, kind: Kind) -> int:
        """Return how many such moves are allowed. 0 for a kind that isn't counted."""
        allowed: Allowed | int = getattr(self, kind) if KINDS[kind].counted_as else 0
        if isinstance(allowed, int):
            return allowed
        return allowed.times if allowed.nodes else 0


class Wins(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """The win condition of a level whose goal isn't a guarantee of `kvlab.check` (goals.py)."""

    reads: dict[str, str] = {}
    """What the last errand of each of these customers must read."""
    errors: tuple[str, ...] = ()
    """The customers whose last errand, a read, must get an error."""
    after_ok: tuple[str, ...] = ()
    """The customers who must have heard ok for a write before those reads begin."""
    refused: tuple[str, ...] = ()
    """The customers who must get no ok for one of their errands."""
    lost: tuple[str, ...] = ()
    """The customers who must have heard ok for a value that no living server has, not even as a hint."""
    unnoticed_s: int = 0
    """A server must have been dead for so long, and a living one hasn't marked it as failed."""
    broken: str = ""
    """What the store had promised, and what has happened then."""
    marked_as_failed: bool = False
    """A server must have marked a living one as failed."""


class Cure(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """The fix that stops the attack."""

    text: str
    """How it does that, and what it costs. Or that this book has no cure."""
    name: str = ""
    rule: str = ""
    """It stands in for the level's rule, while the player watches the cure."""
    cluster: str = ""
    """The whole cluster with the cure. "": there is none."""


class Dial(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A setting that the player chooses in the defense."""

    name: str
    options: dict[str, str]
    """What the player reads, and the settings that it stands for."""
    means: str = ""


class Requirement(msgspec.Struct, frozen=True, forbid_unknown_fields=True, kw_only=True):
    """A small level that the model checker must fail to win. A field that is None is inherited."""

    text: str
    harm: str
    """What an attack leads to, in a word or two."""
    setup: tuple[str, ...] | None = None
    inbox: tuple[str, ...] | None = None
    customers: Customers | None = None
    may: May | None = None
    breaks: Break | None = None
    wins: Wins | None = None


class Extra(Requirement, frozen=True, kw_only=True):
    """A requirement with a stronger fault model. It's checked after the player has met the round's goal."""

    power: str
    """It follows "Give kvlab"."""
    why: str
    """Why its attack works, and what answers it."""
    leads_to: str = ""
    """The name of one of our levels."""


class Round(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """One goal of the defense: the requirements that a configuration must meet together."""

    goal: str
    text: str
    """What the player reads when kvlab finds no attack. It must fit all settings that get there."""
    wants: tuple[str, ...] = ()
    """The `text` of some wishes. (): all of them."""
    extras: tuple[Extra, ...] = ()

    def cares_for(self, requirement: Requirement) -> bool:
        return not self.wants or requirement.text in self.wants


class Defense(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """The settings that the player chooses after a win, and the requirements to check (defense/)."""

    rule: str
    dials: tuple[Dial, ...]
    wishes: tuple[Requirement, ...]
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
    """Each one's errands, in order (client_requests.py). A list is a choice.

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

    def of_requirement(self, requirement: Requirement) -> Level:
        """Return the level that kvlab must win to break this wish. Its moves are its only rules."""
        level = replace(self, defense=None, cure=Cure(""))
        for setting in ("setup", "inbox", "customers", "may", "wins"):
            if (own := getattr(requirement, setting)) is not None:
                level = replace(level, **{setting: own})
        if requirement.breaks is not None:
            level = replace(level, breaks=requirement.breaks, wins=requirement.wins)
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
