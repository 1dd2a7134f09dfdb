"""The rules for sentences about a wrong answer. They use no checker, only the events.

`f` is the Facts of oracle.py. A value that is written twice may be either write, so a rule asks for one.
"""

from math import inf
from typing import NamedTuple

from kvlab.trace import events as e

WRITE = r"(Ann|Ben)'s (delete|\[[^]]+\])"
STORE = r"(?:Chapter \d+|Your file)"


class Request(NamedTuple):
    start: e.OpStarted
    end: e.OpEnded | None

    @property
    def ok_ms(self):
        return self.end.at_ms if self.end and self.end.outcome == "ok" else inf

    @property
    def client(self):
        return self.start.client or self.start.node


def requests(f):
    """Return all requests for the read's key that may have had an effect, the read among them."""
    ends = {one.op: one for one in f.later(e.OpEnded, key=f.start.key)}
    found = [Request(one, ends.get(one.op)) for one in f.later(e.OpStarted, key=f.start.key)]
    return [
        one
        for one in found
        if one.start.at_ms <= f.end.at_ms and not (one.end and one.end.outcome == "failed")
    ]


def value_of(text):
    return None if text == "delete" else text.strip("[]").replace(", ", ",").encode()


def acknowledged(f, who, text):
    """Return the writes of this client and value that got an ok before the read began."""
    return [
        one
        for one in requests(f)
        if one.start.kind != "get"
        and ((one.start.client or "ann"), one.start.value) == (who.lower(), value_of(text))
        and one.ok_ms <= f.start.at_ms
    ]


def lines_with(f, write, word):
    value = f" {(write.start.value or b'').decode()} "
    return [one for one in f.later(e.ScriptLine) if value in one.line and word in one.line]


def has_seen(f, later, write):
    """Return whether the client of a write had last read or written the value of another one."""
    own = [one for one in requests(f) if one.client == later.client and one.ok_ms <= later.start.at_ms]
    last = max((one for one in own if one != later), key=lambda one: one.ok_ms, default=None)
    seen = () if last is None else (last.start.value, *last.end.values)
    return write.start.value in seen and not lines_with(f, later, "blind")


def may_replace(f, later, write):
    if later == write or later.start.kind == "get":
        return False
    if f.stage.contexts and write.start.value is not None:
        return has_seen(f, later, write)
    return later.ok_ms > write.start.at_ms  # it's later, concurrent or unknown


def is_missed(f, write, found):
    """Return whether these values have neither the write, nor any that may have replaced it."""
    rivals = [one for one in requests(f) if may_replace(f, one, write)]
    may_be_gone = any(one.start.value is None or lines_with(f, one, "ttl=") for one in (write, *rivals))
    if not found:
        return not may_be_gone
    return {one.start.value for one in (write, *rivals)}.isdisjoint(found)


def misses(f, who, text):
    return any(
        is_missed(f, write, f.end.values) or follows_the_answer(f, write)
        for write in acknowledged(f, who, text)
    )


def follows_the_answer(f, write):
    """Return whether each write of the answer had ended, with an ok or not, before this one began."""
    writes = [one for one in requests(f) if one.start.kind != "get"]
    sources = [one for one in writes if one.start.value in (f.end.values or (None,))]
    has_ended = all(one.end and one.end.at_ms <= write.start.at_ms for one in sources)
    return bool(sources) and has_ended and not f.stage.contexts


def is_lost(f, who, text):
    stored = {value for keys in f.data.values() for value in keys.get(f.start.key, ())}
    hinted = {
        value
        for hints in f.hints.values()
        for (_, key), of in hints.items()
        if key == f.start.key
        for value in of
    }
    return misses(f, who, text) and value_of(text) not in stored | hinted


def had_replaced(f, who, text, old):
    earlier = [one for one in requests(f) if one.start.value == value_of(old)]
    writes = acknowledged(f, who, text)
    return value_of(old) in f.end.values and any(
        one.start.at_ms < by.start.at_ms for one in earlier for by in writes
    )


def was_read(f, who, text):
    value = value_of(text)
    reads = [one for one in requests(f) if one.start.kind == "get" and one.start.op != f.start.op]
    found = [one.end.values for one in reads if one.ok_ms <= f.end.at_ms]
    return value not in f.end.values and any(value in values or not (value or values) for values in found)


def overwrote(f, who, text, by, verb):
    left = (None,) if verb == "deleted" and not f.end.values else f.end.values
    winners = [one for one in requests(f) if one.start.kind != "get" and (one.start.value,) == left]
    is_by = any((one.start.client or "ann") == by.lower() for one in winners)
    return bool(acknowledged(f, who, text)) and value_of(text) not in f.end.values and is_by and by != who


def lost_to_an_earlier_write(f, who, text):
    earlier = [one for one in requests(f) if one.start.kind != "get" and one.ok_ms == inf]
    winners = [one for one in earlier if one.start.value in (f.end.values or (None,))]
    return any(one.start.at_ms < write.start.at_ms for one in winners for write in acknowledged(f, who, text))


def has_no_write(f, text):
    return value_of(text) in f.end.values and all(one.start.value != value_of(text) for one in requests(f))


def has_written_elsewhere(f):
    own = [one.start for one in requests(f) if (one.start.client or "ann") == (f.start.client or "ann")]
    return any(one.kind != "get" and one.node != f.start.node for one in own)


def quorums_allow(f, r, w):
    chosen = {f.config.w, *(one.start.needs for one in requests(f) if one.start.kind != "get")}
    is_read_quorum = r is None or int(r) == (f.start.needs or f.config.r)
    is_weak = int(w) < f.config.n if r is None else int(r) + int(w) <= f.config.n or int(r) == 1
    return is_read_quorum and int(w) in chosen and is_weak


def wipes(f):
    empty = [
        one
        for one in f.ever(e.ScriptLine)
        if one.line.startswith("restart") and ("empty" in one.line or not f.config.durable)
    ]
    is_memory_gone = not f.config.durable and "down" in ongoing(f)
    count = len(f.ever(e.NodeKilled)) if is_memory_gone else len(empty)
    return count + len(f.ever(e.NodeLeft, handed_over=False))


def links(f, effect):
    return any(getattr(one, effect) for one in f.ever(e.LinkChanged))


def ongoing(f):
    """Return "cut" and the nodes' states at the time of the answer. A tab still shows its reason later."""
    states, groups = f.at_anomaly.get(f.op, (set(), ()))
    return states | ({"cut"} if groups else set())


FAULTS = {
    "with slow messages": lambda f: links(f, "delay_ms") or f.ever(e.Believed),
    "with lost messages": lambda f: links(f, "loss"),
    "after a cut": lambda f: any(len(one.groups) > 1 for one in f.ever(e.Partitioned)),
    "during a cut": lambda f: "cut" in ongoing(f),
    "after a pause": lambda f: f.ever(e.NodePaused),
    "with a paused server": lambda f: "paused" in ongoing(f),
    "with a dead server": lambda f: ongoing(f) & {"down", "starting"},
    "after a power failure": lambda f: f.ever(e.NodeKilled, power=True),
    "after a restart": lambda f: any(one.generation for one in f.ever(e.NodeReady)),
    "after a server lost its data": wipes,
    "after so much lost data": lambda f: wipes(f) > 1 or f.ever(e.Hinted, what="expired"),
    "with a wrong clock": lambda f: any(one.skew_ms for one in f.ever(e.ClockSkewed)),
    "after a change of servers": lambda f: any(
        one.line[:3] in ("add", "rem") for one in f.ever(e.ScriptLine)
    ),
    "while its servers change": lambda f: f.ever(e.RingChanged) or f.ever(e.MembersChanged),
}

# fmt: off
RULES = {
    r"(?:Ann|Ben) gets an answer": lambda f: f.end.outcome == "ok",
    rf"That misses {WRITE}, which got an ok": misses,
    rf"{WRITE} got an ok, but is lost: no server stores it": is_lost,
    rf"{WRITE} got an ok, but no server has it in its store": is_lost,
    r"No client has written (\[[^]]+\]) to this key": has_no_write,
    rf"But {WRITE} had failed, so no read may find it": lambda f, who, text: has_no_write(f, text),
    r"No fault excuses that": lambda f: f.may_break_promises,
    rf"But {WRITE} had replaced (\[[^]]+\])": had_replaced,
    rf"That goes back in time: another read had found {WRITE}": was_read,
    rf"{WRITE} got an ok, but (Ann|Ben) (overwrote|deleted) it without seeing it": overwrote,
    rf"{WRITE} got an ok, but lost to an earlier write": lost_to_an_earlier_write,
    r"No server has it in its store so far": lambda f: f.ever(e.AnomalyFound, excuse="recovery"),
    r"It's too early to say if that breaks a promise": lambda f: f.ever(e.AnomalyFound, is_lost=True),
    r"That breaks no promise: only one write can win": lambda f: not f.stage.contexts,
    r"Without a context, a delete may do that": lambda f: f.stage.contexts and not f.end.values,
    r"Read-your-writes only covers reads via the same server": has_written_elsewhere,
    r"A promise would need read-write-back=on": lambda f: not f.config.read_write_back,
    r"AP allows that": lambda f: f.stage.mirrored and f.config.choice == "ap",
    r"(?:R = (\d) with )?W = (\d) allows that": quorums_allow,
    rf"{STORE} (?:makes no promise|may do that) ({'|'.join(FAULTS)})":
        lambda f, fault: bool(FAULTS[fault](f)),
    rf"{STORE} may take time to catch up": lambda f: f.stage.hints or f.stage.calls,
    rf"{STORE} doesn't promise better": lambda f: f.stage.file or f.ever(e.AnomalyFound),
    rf"{STORE} broke its promise(?: of [a-z-]+)?": lambda f: f.may_break_promises,
}
# fmt: on
