"""What the page gets: scenes, and all that is in them. docs/live/figures/cluster.js reads them as JSON."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Literal

from msgspec import UNSET, Struct, UnsetType, field

from kvlab.facts.quorum_counts import Count
from kvlab.messages import NodeId


class Act(Struct, frozen=True, omit_defaults=True):
    """What the reader does: `kill` a `node`, `press` a `button` on a `phone`, `cut` some `cables`, ..."""

    do: str
    node: NodeId = NodeId("")
    phone: str = ""
    button: str = ""
    cables: list[list[str]] = []
    hours: int = 0


class DrawnEntry(Struct, frozen=True, omit_defaults=True):
    """An entry of a log. A leader begins its term with one that has no `text`."""

    index: int
    term: int
    text: str = ""
    only_if: str = ""
    owner: str = ""  # whose payment it is
    ink: bool = False
    refused: bool = False  # its "only if" was false


class DrawnLog(Struct, frozen=True):
    role: Literal["follower", "candidate", "leader"] = "follower"
    term: int = 0
    votes: tuple[str, ...] = ()  # for this server, while it's a candidate or leads
    lines: tuple[DrawnEntry, ...] = ()
    erased: DrawnEntry | None = None  # the last write that it has erased


class DrawnHint(Struct, frozen=True):
    owner: str = field(name="for")
    value: str


class DrawnServer(Struct, frozen=True):
    up: bool = True
    has: list[str] = []  # the values that it stores, usually one
    versions: list[str] = []  # of each value, the time or the clock, if the plan shows that
    lacks: list[str] = []  # of the last cart that Plum said ok to, if the plan shows that
    spilled: str = ""  # what it lost when it died, or threw away as old. Until it stores another cart
    spilled_from: str = ""  # the time on what it threw away
    notes: list[DrawnHint] = []
    failed: list[str] = []  # the servers that it has marked as failed
    clock_h: int = 0  # how many hours its clock is ahead
    log: DrawnLog | UnsetType = UNSET
    label: str | UnsetType = UNSET  # what a design has written on its card
    state: Literal["paused", "removed", "not added"] | UnsetType = UNSET  # if it neither runs nor is dead
    skew: str | UnsetType = UNSET  # how wrong its clock is, such as "5 s fast"
    unknown: bool | UnsetType = UNSET  # no event says what it stores, so `has` means nothing


class DrawnButton(Struct, frozen=True):
    name: str
    label: str
    off: bool


class DrawnPhone(Struct, frozen=True, kw_only=True):
    title: str
    items: str = ""
    adding: str = ""
    state: str = "idle"
    status: str = ""
    via: str | None
    paid: int = 0  # dollars
    unsure: int = 0
    buttons: list[DrawnButton]


class FaultyCable(Struct, frozen=True, omit_defaults=True):
    ends: tuple[str, str]
    words: str  # such as "delays messages"
    cut_from: str = ""  # if it's cut in one direction: the server whose messages are lost


class DrawnFrame(Struct, frozen=True):
    """The picture from the time `t` on."""

    t: float
    servers: dict[NodeId, DrawnServer]
    cuts: list[tuple[str, str]]
    group: list[str]  # the first server and all that it can reach, if that isn't all
    phones: dict[str, DrawnPhone]
    faulty: list[FaultyCable] | UnsetType = UNSET  # besides the `cuts`


class RaftWords(Struct, frozen=True):
    says: Literal["vote for me", "vote", "no vote", "entry", "have it", "in ink"]
    line: DrawnEntry | None = None


class DrawnMessage(Struct, omit_defaults=True):
    """A message between two servers, or between a server and a phone. `due`: None while it flies."""

    id: str
    sender: str = field(name="from")
    to: str
    sent: float
    due: float | None
    kind: str
    raft: RaftWords | None = None
    value: str | UnsetType = UNSET
    siblings: list[str] = []  # the values that it carries besides that one
    word: str = ""  # of a design: the method that it calls, or how that ended
    op: str = ""  # if it carries a cart with a time
    version: str | UnsetType = UNSET  # that time
    owner: str = field(name="for", default="")  # of a hint
    older: bool = False  # its receiver has thrown it away
    lost: str = ""  # why

    def carry(self, values: Iterable[str]) -> None:
        """Put these values on the message. Several are siblings."""
        self.value, *self.siblings = list(values) or [""]


class Confirmation(Struct, frozen=True):
    t: float
    by: str


class Receipt(Struct, kw_only=True):
    """A count over time: the server `at` waits from `begins` to `ends`. It `needs` some of the `copies`."""

    at: str
    begins: float
    ends: float | None = None
    copies: int
    needs: int
    ok: bool = False
    confirmed: tuple[Confirmation, ...] = ()

    @classmethod
    def of(cls, count: Count, at_ms: float) -> Receipt:
        return cls(at=count.at, begins=at_ms, copies=count.of, needs=count.needs)

    def follow(self, count: Count, at_ms: float) -> None:
        """Note the answers that are new in this count."""
        known, self.at = [one.by for one in self.confirmed], count.at
        self.confirmed += tuple(Confirmation(at_ms, node) for node in count.got if node not in known)


class DrawnTimer(Struct, frozen=True):
    """At `t`, a server sets its timer to run out at `due`. A full timer has `full` ms."""

    node: str
    t: float
    due: float
    full: float


class GossipMessage(Struct):
    sender: str = field(name="from")
    to: str
    sent: float
    lost: bool = False
    news: dict[str, float] = {}  # the signs of life that its receiver didn't know, by server


class DrawnGossip(Struct, frozen=True):
    fail_ms: int
    loop_ms: int
    messages: list[GossipMessage]


class Sentence(Struct, omit_defaults=True):
    """What happened at `t`. In the picture, a server or a phone may also say it `aloud`, in few words."""

    t: float
    text: str
    who: str = ""
    aloud: str = ""
    way: list[str] | UnsetType = UNSET  # that a sign of life took


class DrawnScene(Struct, kw_only=True):
    """All that follows from one action."""

    act: Act
    from_ms: float
    to_ms: float
    gossip: DrawnGossip | None = None
    frames: list[DrawnFrame]
    flights: list[DrawnMessage]
    receipts: list[Receipt]
    said: list[Sentence]
    next: dict[str, str] = {}  # `who` to click next, and the `text` on it
    timers: list[DrawnTimer] | UnsetType = UNSET
