"""What both debuggers draw. It has text, but no layout and no colors.

A `step` is a position of the site's slider. In the terminal, it's the index of an event.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

import msgspec

if TYPE_CHECKING:  # each level of the game imports this file, and must not wait for `explain`
    from kvlab.explain.events.event import EventKind, Receiver


class Offer(msgspec.Struct, frozen=True):
    """An action that you can choose, in a debugger or in the game. A controller's `choose` takes its id."""

    id: str
    label: str
    enabled: bool = True


class LineValues(msgspec.Struct, frozen=True):
    """What stands next to a statement of the call that the debugger shows."""

    line: int
    last_line: int
    parts: tuple[str, ...]
    """Its outcome and its values, the most telling one first."""
    is_later: bool = False
    """It runs after the current line."""
    is_suspect: bool = False
    """The report counts it among the lines that led to the failure."""


class VariableGroup(msgspec.Struct, frozen=True):
    title: str
    rows: tuple[str, ...]
    """Such as "store['cart:42'] = 'milk'"."""
    is_change: bool = False


class ServerVariables(msgspec.Struct, frozen=True):
    """What one server has at one moment."""

    node: str
    title: str
    groups: tuple[VariableGroup, ...]


class Menu(msgspec.Struct, frozen=True):
    title: str
    offers: tuple[Offer, ...]
    main: str = ""
    """The id at which the cursor begins."""


class Cell(msgspec.Struct, frozen=True):
    """What a node has in this row: in `store`, unless the text names another place."""

    node: str
    text: str
    is_change: bool
    step: int


class Row(msgspec.Struct, frozen=True, kw_only=True):
    kind: EventKind
    label: str
    sentence: str
    """All that the row shows, in words."""
    time: str
    step: int
    node: str = ""
    receivers: tuple[Receiver, ...] = ()
    cells: tuple[Cell, ...] = ()
    troubles: dict[str, str] = {}
    """How to draw a node's lifeline: "dead", "paused" or "cut off". A removed node's is like a dead one's."""
    is_wrong: bool = False


class Diagram(msgspec.Struct, frozen=True):
    key: str
    nodes: tuple[str, ...]
    rows: tuple[Row, ...]


class Server(msgspec.Struct, frozen=True):
    node: str
    trouble: str
    copy: str
    """What it stores under the diagram's key. "" if we don't know."""
    label: str = ""
    """What it has passed to `self.show`."""


class Frame(msgspec.Struct, frozen=True, kw_only=True):
    """The run at one step."""

    step: int = 0
    time: str
    row: int = -1
    """The last row of the diagram that has begun."""
    said: str = ""
    """The sentence of the event that happens here, if one does."""
    node: str = ""
    line: int = 0
    """The statement that runs. 0: there is none, as in a kill."""
    call: str = ""
    """Who has begun that statement's call, and with which arguments."""
    function: tuple[int, int] = (0, 0)
    """The first and the last line of the function that runs."""
    callees: tuple[str, ...] = ()
    """The reader's functions that the statement calls on its own server."""
    values: tuple[LineValues, ...] = ()
    """Those of that statement's call."""
    steps_of_lines: dict[int, int] = {}
    """For each of those lines: the step at which it has these values, if the slider stops there."""
    servers: tuple[Server, ...] = ()
    variables: ServerVariables
