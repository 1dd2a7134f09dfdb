"""View: what the screen shows: the model of the cluster, and what you have chosen to see of it.

Drawing, sentences and actions only look at a view. So you can test them without a cluster, and a replay draws
what the live run did. A view is good until the next event. To keep it, make it of a copy of the model.
"""

from __future__ import annotations

from typing import Literal, TypeAlias

import msgspec

from kvlab.copies import Key
from kvlab.facts.server_status import Server
from kvlab.facts.stale_replicas import KeyCopies
from kvlab.lab.defaults import DEFAULT_KEY
from kvlab.lab.drivers.customers import Customers
from kvlab.lab.drivers.seek_targets import Moment
from kvlab.lab.experiment.knobs import first_demand
from kvlab.lab.experiment.settings import Demand, Setting, setting_of
from kvlab.lab.experiment.trials import Trial
from kvlab.lab.tabs.message_rows import MessageRow
from kvlab.lab.tabs.source_lines import Source
from kvlab.messages import NodeId, OpId
from kvlab.script.help import Page
from kvlab.stages import Stage
from kvlab.trace.cluster_state import Model, TracedNode
from kvlab.trace.events import AnyEvent
from kvlab.trace.operation import TracedOperation
from kvlab.trace.tally import Tally

Tab: TypeAlias = Literal["cluster", "operation", "data", "messages", "load", "code", "servers"]


PANELS_SIZE_MIN = 160, 42
"""The smallest window in which each of four panels has about the room of a small terminal."""


class ShownOperation(TracedOperation, kw_only=True):
    """The operation on the screen, with its events in causal order."""

    place: int  # among the last operations, from 1
    of: int

    @property
    def ended_ms(self) -> float:
        return self.started_ms + self.took_ms


class Caption(msgspec.Struct, frozen=True):
    """What stands below the picture."""

    sentence: str = ""
    step: str = ""  # what you could do next
    do: str = ""  # the action of Enter
    aside: str = ""  # a few words after the step
    ends_tour: bool = False
    advice: str = ""  # which key helps after a refusal. It takes the place of the step


class Design(msgspec.Struct, frozen=True):
    """The file of your own design, as you have saved it last."""

    found: str = ""  # the kind of the fuzzer's FuzzResult, or "" while it runs
    edited: bool = False  # since your cluster started
    has_a_run: bool = False  # the fuzzer has found a failure that the board can play


class Narration(msgspec.Struct, frozen=True, kw_only=True):
    """One step of a demo."""

    place: int  # from 1
    of: int
    texts: tuple[str, ...] = ()
    question: str = ""
    answer: str = ""  # "" until the class may see it
    busy: bool = False  # its lines are running, or their film is
    is_running: bool = False  # its lines are
    failed: tuple[str, str] | None = None  # what the step expected, and what it found
    again: str = ""  # why a new cluster repeats the steps before this one, if one does
    why_not_next: str = ""
    past: bool = False  # the screen shows the past
    before: OpId | None = None  # the last request of the previous step, which isn't news
    voting: bool = False  # the picture must not give the answer away
    key: bytes | None = None  # that the step is about, if it names one
    has_left: bool = False  # you have changed the cluster since, so its texts may be false
    load: View | None = None  # if the step is about a load: its last seconds, in place of the picture
    titles: tuple[str, ...] = ()  # of all steps, while you choose one


class View(msgspec.Struct, frozen=True, kw_only=True):
    """Everything that is drawn."""

    # The cluster
    model: Model
    stage: Stage
    mine: tuple[str, ...] = ()  # the reader's own files, if they run
    simulated: bool = False
    has_data_dir: bool = False  # its data outlasts the lab
    is_fixed: bool = False  # no fresh cluster can replace it
    ready: bool = True
    nodes: tuple[TracedNode, ...] = ()
    groups: tuple[tuple[NodeId, ...], ...] = ()  # sides of a cut

    # Time
    now_ms: float = 0.0
    moment: Moment = Moment()
    why_not_do: str = ""  # why the cluster takes no commands at this point of the log

    # Operations
    op: ShownOperation | None = None
    chosen: int = -1  # event of the operation, or -1 is the last
    source: Source | None = None  # the file that runs, in the code tab

    # Data
    key: Key = DEFAULT_KEY  # what w writes and g reads
    copies: KeyCopies = KeyCopies(DEFAULT_KEY)
    servers: tuple[Server, ...] = ()  # with what each has of it
    keys: tuple[KeyCopies, ...] = ()  # in the data tab, first those whose replicas differ

    # Customers
    customers: Customers = msgspec.field(default_factory=Customers)
    tally: Tally | None = None  # at the moment of the picture. None: its row is hidden
    other_choice: Model | None = None  # the cluster before this one, if one has CP and the other AP

    # Messages
    wire: tuple[MessageRow, ...] = ()  # in the messages tab, those in flight
    heartbeats: bool = False  # shown among the messages
    picked: str = ""  # may have arrived

    # Load
    loading: str = ""  # the line of the load that runs
    next_demand: Demand | None = None  # of the next load, once you have chosen one
    trials: tuple[Trial, ...] = ()  # in the load tab, the settings that you have tried

    # The rest of the screen
    tab: Tab = "cluster"
    has_room_for_panels: bool = False
    has_panels: bool = False  # the first tab shows four at once
    caption: Caption = Caption()
    slow_motion: bool = False  # the picture is still showing what happened
    replaying: bool = False  # the picture shows the last request again, and not the present
    pointed: str = ""  # what a click would do at the place of the mouse
    title: str = ""  # for the header, in place of the stage
    more_keys: tuple[str, ...] = ()  # names of actions that the footer must show
    text_side: str = "lesson"  # what Tab opens
    has_book: bool = False
    has_next_tour: bool = False
    notice: str = ""
    notices: tuple[str, ...] = ()  # the last ones, newest first
    prompt: str = ""  # a question for the next keys
    asks_for_text: bool = False  # you type the answer behind it
    help: int = 0  # page of the keys, from 1
    page: Page | None = None  # to read instead of the tab
    narration: Narration | None = None  # in a demo
    design: Design | None = None

    @property
    def setting(self) -> Setting:
        """The settings of the cluster and of its load, at this moment."""
        return setting_of(self.model, self.now_ms)

    @property
    def demand(self) -> Demand:
        """The load that runs, or else the one that a key would start."""
        return self.setting.demand or self.next_demand or first_demand(self.stage, len(self.nodes))

    @property
    def wire_shown(self) -> tuple[MessageRow, ...]:
        """The rows of the messages tab."""
        return tuple(row for row in self.wire if self.heartbeats or row.kind not in self.model.heartbeats)

    @property
    def message(self) -> str:
        """The message that a key would decide about: the picked one, or the oldest, or "" if there's none."""
        names = [row.name for row in self.wire_shown]
        return self.picked if self.picked in names else next(iter(names), "")

    def message_line(self, verb: str) -> str:
        """Return the command that delivers, loses or repeats that message."""
        return next(row for row in self.wire if row.name == self.message).line(verb)

    def node(self, name: str) -> TracedNode | None:
        return next((node for node in self.nodes if node.node == name), None)

    def chosen_event(self) -> AnyEvent | None:
        """Return the chosen event of the operation."""
        if self.op is None or not self.op.events:
            return None
        last = len(self.op.events) - 1
        return self.op.events[last if self.chosen < 0 else min(self.chosen, last)]

    @property
    def zones(self) -> int:
        return len({node.zone for node in self.nodes})

    def in_state(self, *states: str) -> list[NodeId]:
        """Return the nodes in one of these states, in order."""
        return [node.node for node in self.nodes if node.state in states]
