"""The view model: what the player sees and can choose. It has text, but no layout and no colors."""

from __future__ import annotations

from typing import Literal, TypeAlias

import msgspec

from kvlab.debugger.view_model import Diagram, Frame, Menu
from kvlab.debugger.view_model import Offer as Offer
from kvlab.game.diagrams import AnySketch

Phase: TypeAlias = Literal[
    "playing", "won", "lost", "solution", "cure", "replay", "failed", "defending", "searching"
]  # fmt: skip
"""In a solution, a cure and a replay, the player only watches. failed: their own code has just failed.
In the last two, the view has a `defense`."""
Outcome: TypeAlias = Literal["win", "loss", ""]
WordKind: TypeAlias = Literal["plain", "keyword", "name", "comment"]


class Message(msgspec.Struct, frozen=True):
    """A message that waits in an inbox, or several equal ones."""

    sender: str
    text: str
    """What it asks for, with its values: "store bread", "Ben's read"."""
    count: int = 1
    new: bool = False
    """It came with the last move."""
    offer: str = ""
    """The id of the offer that a click on it chooses. "": none."""


class Variable(msgspec.Struct, frozen=True):
    """An attribute of a design's node."""

    label: str
    words: str
    """"": it's empty."""


class Uplink(msgspec.Struct, frozen=True):
    """The network link from a server to all others."""

    cut: bool = False
    offer: str = ""
    """The id of the offer that heals it, while there is one."""


class Card(msgspec.Struct, frozen=True):
    """One server."""

    name: str
    up: bool
    role: str
    """A word or two, or "": "replica", "leader", "dead"."""
    values: tuple[str, ...]
    """What it has under the level's key. Several are siblings."""
    notes: tuple[str, ...] = ()
    """Its clock, log, hints or doubts."""
    trouble: str = ""
    """What the player has done to its cables: "cut off", "slow"."""
    inbox: tuple[Message, ...] = ()
    changed: bool = False
    """The last move has changed it, apart from its inbox."""
    empty: str = "empty"
    """What stands for no value, right next to the notes."""
    hidden: bool = False
    """What it stores is for the player to find out. So no values doesn't mean that it has none."""
    decides: Variable | None = None
    """What matters more than its values. It isn't among the notes."""
    uplink: Uplink = Uplink()
    clock: str = ""
    """How wrong its clock is: "clock -1 s". "": it's right."""
    offer: Offer | None = None
    """What a click on it chooses."""
    action: str = ""
    """The same in a word or three: "kill", "wipe or elect"."""


class Errand(msgspec.Struct, frozen=True):
    """A client's request: finished, pending, or not yet started."""

    text: str
    state: Literal["later", "waiting", "ok", "no ok", "wrong"]
    """wrong: it has ended, and its answer breaks the promise."""


class Customer(msgspec.Struct, frozen=True):
    name: str
    errands: tuple[Errand, ...]


class Word(msgspec.Struct, frozen=True, array_like=True):
    text: str
    kind: WordKind


class Code(msgspec.Struct, frozen=True):
    """The design that the servers run."""

    file: str
    lines: tuple[tuple[Word, ...], ...]
    yours: tuple[int, ...] = ()
    """In a repair: the lines that differ from the starter, counted from 1."""


class Ran(msgspec.Struct, frozen=True):
    """The design's lines that the last move has executed, counted from 1, and the one to highlight."""

    lines: tuple[int, ...]
    node: str
    line: int

    @property
    def sentence(self) -> str:
        return f"{self.node} has just run line {self.line}"


class Picture(msgspec.Struct, frozen=True):
    """One frame: the servers, the clients, and what has just happened."""

    servers: tuple[Card, ...]
    """(): the sketch shows the servers."""
    customers: tuple[Customer, ...]
    said: str
    ran: Ran | None = None
    sketch: AnySketch | None = None
    """The picture of the chapter's idea."""
    broken: str = ""
    """Once a promise is broken: what was promised, and what contradicts it."""
    clicks: tuple[Offer, ...] = ()
    """What a click on a server or its token can choose. The view's offers may have these only in a menu."""


class Mark(msgspec.Struct, frozen=True):
    """The result of checking one requirement under one configuration."""

    state: Literal["broken", "partly", "held", "open"]
    """held: kvlab has tried all moves. open: it has stopped before that, or the code has raised an error.
    partly: in a cell, the first wish has held, and another one is broken. So the first shows its pattern."""
    words: str


class FaultModel(msgspec.Struct, frozen=True):
    """The faults under which a requirement was checked. No screen shows a result without them."""

    requirement: str
    words: str
    mark: Mark | None = None
    """For the chosen settings. None: there is no result yet."""


class Cell(msgspec.Struct, frozen=True):
    """One combination of settings."""

    offer: Offer
    """It lets kvlab attack them. Its label names them all."""
    mark: Mark | None
    """None: they haven't been tried."""
    price: tuple[str, ...]
    """Each with its unit. Only what differs between the cells that were tried."""
    is_chosen: bool


class GridRow(msgspec.Struct, frozen=True):
    label: str
    cells: tuple[Cell, ...]


class Defending(msgspec.Struct, frozen=True, kw_only=True):
    """The grid of configurations in the defense. The view's goal is that of the current round."""

    columns: tuple[str, ...]
    """Their heads. ("",): the labels of the rows say it all."""
    rows: tuple[GridRow, ...]
    legend: str


class Debugging(msgspec.Struct, frozen=True, kw_only=True):
    """A place in a recorded run."""

    verdict: str
    """What went wrong in this run, or that nothing did."""
    place: str
    """Such as "event 3 of 9, 58 ms"."""
    frame: Frame
    diagram: Diagram
    is_diagram_open: bool = False
    """It takes the place of the code, as it always does for an event without a line."""
    shows_variables: bool = False
    """They take the place of the code, and are uncut."""
    menu: Menu | None = None
    """It takes the place of the code."""
    commands: tuple[Offer, ...] = ()
    """To choose one that isn't enabled only makes the view's `notice` say why."""

    @property
    def shows_diagram(self) -> bool:
        return self.is_diagram_open or not self.frame.line

    @property
    def offers(self) -> tuple[Offer, ...]:
        return (*self.commands, *(self.menu.offers if self.menu else ()))


class View(msgspec.Struct, frozen=True, kw_only=True):
    """One screen."""

    title: str
    goal: str
    rule: str
    """How the store works, as far as the player needs it."""
    phase: Phase
    picture: Picture
    moves: int
    par: int
    """0: this isn't a game, and `moves` counts the steps that the player has watched."""
    whose: str = ""
    """Whose code the servers run, to follow "Code:". "": only ours can run here."""
    code: Code | None = None
    """None: the servers run a stage."""
    defense: Defending | None = None
    """It stands in for the picture's servers and customers."""
    debugging: Debugging | None = None
    """Only the terminal's debugger has it. It stands in for the picture, goal, banner and tools."""
    fault_models: tuple[FaultModel, ...] = ()
    outcome: Outcome = ""
    """For the player, whether they attack or defend."""
    banner: str = ""
    """A headline: the verdict, or what the player is watching."""
    text: str = ""
    """What belongs below the banner: why it worked, why not, or what the cure is."""
    saved: str = ""
    """After a win: what became of it."""
    notice: str = ""
    """What the player must know about their own code, such as why it can't run."""
    hint: str = ""
    """The hint that the player has asked for, with its number."""
    offers: tuple[Offer, ...] = ()
    """The moves, or the ways to go on. To be numbered from 1."""
    main: str = ""
    """The id of the one offer that stands out. "": none does."""
    is_finished: bool = False
    """The level has nothing more to show, so the screen's own way on stands out."""
    leads_to: str = ""
    """The name of a level that the text points to, such as 5b."""
    tools: tuple[Offer, ...] = ()
    """Those with the ids "undo" and "again". A game adds "hint", and a case "mine". Their labels change."""
