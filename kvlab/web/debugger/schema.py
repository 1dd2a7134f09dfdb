"""What the page gets of a run. Each `step` is a position of its slider."""

from __future__ import annotations

import msgspec

from kvlab.course.verdict import Measurement
from kvlab.explain.events.event import EventKind, Receiver
from kvlab.game.view_model import LineValues, ServerVariables
from kvlab.world.print_capture import Prints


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


class MarkedLine(msgspec.Struct, frozen=True, kw_only=True):
    """A statement that led to the failure, with the values that it had then."""

    line: int
    last_line: int
    parts: tuple[str, ...] = ()
    when: str = ""
    """Such as "n2 at 7 ms"."""
    step: int | None = None
    """None for a constant at the top of the file."""
    call: int | None = None
    """The same for all lines of one call."""


class Method(msgspec.Struct, frozen=True):
    name: str
    line: int
    """The one with `def`."""
    last_line: int
    calls: str
    """Such as "3 calls" or "never ran"."""


class RunView(msgspec.Struct, frozen=True, kw_only=True):
    """What stays the same while the slider moves."""

    id: str = ""
    """Random, so a new Python takes no earlier run for its own."""
    headline: str
    has_failed: bool
    error_line: int = 0
    """Where the code has crashed, or is stuck."""
    context: tuple[str, ...] = ()
    """What the check is about, its rule and its story. The most helpful one comes first."""
    notes: tuple[str, ...] = ()
    measurement: Measurement | None = None
    """If the check has failed by this number, it's the picture."""
    printed: Prints = Prints()
    diagram: Diagram | None = None
    """None if the run isn't recorded. Then there are no steps."""
    listing: tuple[str, ...] = ()
    """What stands in for the diagram then, such as the operations that contradict each other."""
    marked: tuple[MarkedLine, ...] = ()
    """The most telling one first."""
    nearby: tuple[MarkedLine, ...] = ()
    """Other lines of the same calls. They get a value, but no mark."""
    methods: tuple[Method, ...] = ()
    can_record_more: bool = False
    """A replay with higher limits would keep more lines, and longer values."""
    steps: int = 0
    frame: Frame | None = None
    """Where the slider begins."""


class Server(msgspec.Struct, frozen=True):
    node: str
    trouble: str
    copy: str
    """What it stores under the diagram's key. "" if we don't know."""
    label: str = ""
    """What it has passed to `self.show`."""


class Frame(msgspec.Struct, frozen=True, kw_only=True):
    """The run at one step."""

    step: int
    time: str
    row: int
    """The last row of the diagram that has begun."""
    said: str
    node: str = ""
    line: int = 0
    """The statement that runs. 0: there is none, as in a kill."""
    call: int | None = None
    """As in a MarkedLine."""
    callees: tuple[str, ...] = ()
    """The reader's functions that the statement calls on its own server."""
    values: tuple[LineValues, ...] = ()
    """Those of that statement's call."""
    steps_of_lines: dict[int, int] = {}
    """For each of those lines: the step at which it has these values, if the slider stops there."""
    servers: tuple[Server, ...] = ()
    variables: ServerVariables | None = None
