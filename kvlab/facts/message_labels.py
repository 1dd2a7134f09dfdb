"""What a message asks for or answers, in a few words and with its values."""

from __future__ import annotations

from collections.abc import Iterable

from kvlab.facts.delivered_copies import Payload, payload_of
from kvlab.messages import Write
from kvlab.text.script_words import quoted
from kvlab.trace.cluster_state import Model
from kvlab.trace.events import LogEntry, RaftMessage, Sent

ALWAYS = {
    "Kept": "stored",
    "Fetch": "read",
    "Drop": "delete it",
    "Dropped": "deleted",
    "Forwarded": "written",
    "Ping": "are you there?",
    "Pong": "I'm here",
    "Refused": "no",
    "StaleRing": "your ring is old",
    # Mirroring
    "Beat": "are you alive?",
    "Heard": "I'm alive",
    "Pull": "send me your copies",
    "Pushed": "stored",
    # Changing the ring
    "GetRing": "which ring do you use?",
    "RingIs": "this is my ring",
    "Prepare": "get ready for a new ring",
    "Prepared": "I'm ready",
    "Give": "send the keys that move",
    "Giving": "how far I am",
    "Took": "stored",
    "Freeze": "let the moving keys wait",
    "Frozen": "they wait",
    "Install": "use the new ring",
    "Installed": "I use the new ring",
    "Abort": "keep the old ring",
    "Aborted": "I keep the old ring",
    "StillDriving": "does your change go on?",
    "Promise": "ignore the old driver",
    # Gossip and hints
    "Gossip": "my heartbeat table",
    "Gossiped": "my heartbeat table",
    "FindHint": "do you have a hint?",
    "TookBack": "stored",
    # Trees
    "GetHashes": "send me hashes",
    "Hashes": "my hashes",
    "GetEntries": "send me your keys",
    "Entries": "my keys",
    "GetRipe": "which tombstones can go?",
    "Ripe": "these tombstones can go",
    "Reap": "remove these tombstones",
    "Reaped": "removed",
    # A leader and its log
    "AskVote": "vote for me",
    "Heartbeat": "I still lead",
    "Followed": "this is my term",
    "Remind": "what have I promised?",
    "Reminded": "my term and my last entry",
    "Restore": "part of my snapshot",
    "Read": "read for me",
}
"""The words for messages whose events have no values."""

WITH_VALUES = {
    "Keep": "store {values}",
    "KeepHint": "keep {values} for {owner}",
    "Forward": "write {values} for me",
    "Fetched": "I have {values}",
    "FoundHint": "I keep {values}",
}

WITH_COPIES = {
    "Take": "take over {copies}",
    "Push": "store {copies}",
    "Pulled": "{copies} for you",
    "Swap": "compare {copies}",
    "Swapped": "{copies} for you",
}


def shown(value: bytes) -> str:
    """Write a value as a customer would: without quotes, if it's only words."""
    words = value.split(b" ")
    plain = all(word and quoted(word).encode() == word for word in words)
    return value.decode() if plain else quoted(value)


def values_shown(values: Iterable[bytes]) -> str:
    return " and ".join(map(shown, values)) or "nothing"


def entry_shown(entry: LogEntry) -> str:
    """Write an entry of a log as its value. A leader begins its term with one that has none."""
    return "empty" if entry.write is None else values_shown(filter(None, [entry.write.value]))


def asks_for(sent: Sent, model: Model) -> str:
    """Return words such as "store bread", "Ben's read", or "I have milk"."""
    operation = model.operations.get(sent.op)
    if is_call(model):
        return _of_a_call(sent)
    if sent.kind == "Keep" and operation is not None and operation.kind == "get":
        return f"repair with {_carried(sent)}"
    if sent.kind == "Fetch" and operation is not None and operation.client:
        return f"{operation.client.capitalize()}'s read"
    if sent.kind == "HandBack":
        return _handed_back(payload_of(sent))
    if sent.kind in WITH_VALUES:
        return WITH_VALUES[sent.kind].format(values=_carried(sent), owner=sent.owner or "a peer")
    if sent.kind in WITH_COPIES:
        return WITH_COPIES[sent.kind].format(copies=_copies(payload_of(sent)))
    if sent.raft is not None and sent.kind not in ALWAYS:
        return _of_raft(sent.kind, sent.raft)
    return ALWAYS.get(sent.kind, sent.kind)


def with_type(sent: Sent, model: Model) -> str:
    """Return the same words after the type that `deliver` needs, unless they begin with it."""
    words = asks_for(sent, model)
    is_named = words == sent.kind or (is_call(model) and not sent.answers)
    return words if is_named else f"{sent.kind}: {words}"


def is_call(model: Model) -> bool:
    """Return whether the cluster runs a design, whose messages are calls."""
    return not model.heartbeats


def _of_a_call(sent: Sent) -> str:
    if not sent.answers:
        return f"{sent.kind}({sent.shown})"
    if sent.kind == "Refused":
        return "an error"
    return f"{'raises' if sent.kind.endswith('_no') else 'returns'} {sent.shown or 'None'}"


def _carried(sent: Sent) -> str:
    if sent.values is None:  # in a recording of format 1
        return "an unknown value" if sent.answers else "a copy"
    return values_shown(sent.values) if sent.values or sent.answers else "a delete"


def _copies(payload: Payload) -> str:
    if payload.values:
        return values_shown(payload.values)
    return "1 key" if payload.keys == 1 else f"{payload.keys} keys"


def _handed_back(payload: Payload) -> str:
    if payload.key is None:
        return "a hint" if payload.keys == 1 else "hints"
    return f"hint: {values_shown(payload.values) if payload.values else 'a delete'}"


def _of_raft(kind: str, said: RaftMessage) -> str:
    match kind:
        case "Append":
            writes = [_write_shown(entry.write) for entry in said.entries if entry.write is not None]
            return f"log {', '.join(writes) or ('my new term' if said.entries else 'nothing new')}"
        case "Appended":
            return f"logged up to entry {said.index}" if said.yes else "no"
        case "Voted":
            return "yes" if said.yes else "no"
        case "Submit" if said.write is not None:
            return f"log {_write_shown(said.write)} for me"
        case "Decided":
            return "done" if said.yes else "not done"
    return kind


def _write_shown(write: Write) -> str:
    if write.add is not None:
        return f"{write.add:+}"
    return "a delete" if write.value is None else shown(write.value)
