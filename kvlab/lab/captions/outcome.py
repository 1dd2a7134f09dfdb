"""Say how an operation ended, and why. The past comes from its events, and the present from the model."""

from __future__ import annotations

from math import inf
from operator import attrgetter

from kvlab import stages
from kvlab.copies import Version
from kvlab.facts.operation_requests import FINDS, answers_to, end_of, requests_of, timed_out
from kvlab.facts.quorum_counts import answers_needed
from kvlab.facts.quorum_overlap import group_of
from kvlab.facts.server_phrases import names, them, they
from kvlab.facts.stale_replicas import copies_of, kept_hints, replicas_of, values_on
from kvlab.lab.captions import design_calls
from kvlab.lab.captions.anomalies import wrong_answer
from kvlab.lab.captions.own_code_errors import trouble_of
from kvlab.lab.captions.raft import decided
from kvlab.lab.captions.words import bracketed, client, contents, fitted, safe, thing, took, written
from kvlab.lab.sample_writes import CART
from kvlab.messages import NodeId
from kvlab.trace import events as e
from kvlab.trace.cluster_state import Model
from kvlab.trace.operation import TracedOperation

NOT_CHECKED = "The lab couldn't check this answer."


def outcome(model: Model, op: TracedOperation) -> str:
    """Describe an operation that has ended."""
    if said := wrong_answer(model, op):
        return said
    if (op.kind, op.outcome) == ("get", "ok") and not op.is_right and not model.tally.is_complete:
        said = _described(model, op)
        return fitted(f"{said} {NOT_CHECKED}", f"{client(op)} gets {contents(op.values)}. {NOT_CHECKED}")
    return _described(model, op)


def _described(model: Model, op: TracedOperation) -> str:
    if stages.find(model.config.stage).calls:
        return design_calls.ended(model, op)
    if stages.find(model.config.stage).elections and not trouble_of(model, op):
        return decided(model, op)
    ended = _Ended(model, op)
    if op.outcome != "ok":
        return ended.error()
    return ended.read() if op.kind == "get" else ended.saved() if op.kind == "put" else ended.deleted()


class _Ended:
    """An operation that has ended, and the facts that its sentences share."""

    def __init__(self, model: Model, op: TracedOperation) -> None:
        self.model, self.op, self.config = model, op, model.config
        self.stage, self.who, self.time = stages.find(model.config.stage), client(op), took(op.took_ms)
        self.in_time = f"in {self.time}" if op.took_ms else "at once"  # the simulator computes in no time
        self.ended_ms = end_of(op)
        self.requests = [one for one in requests_of(op) if one.asked_ms <= self.ended_ms and not one.repair]
        self.replicas = replicas_of(model, op.key) or tuple(model.nodes)
        self.stored = {name: values for name in model.nodes if (values := values_on(model, name, op.key))}
        self.have = [name for name, values in self.stored.items() if op.value in values]
        self.needs = answers_needed(model, op) or 0  # 0: the stage doesn't say
        self.hints = [hint for hint in kept_hints(model) if hint.op == op.op]
        self.copies = copies_of(model, op.key).stored
        self.heard = {one.node for one in self.requests if one.in_time}

    def _silent(self) -> set[NodeId]:
        """Return the servers that were asked, and answered nothing in time."""
        return {one.node for one in self.requests} - self.heard

    def _before(self) -> TracedOperation | None:
        """Return this client's operation before this one, on the same key and server."""
        op, alike = self.op, attrgetter("key", "client", "via")
        earlier = (one for one in reversed(self.model.operations.values()) if one.started_ms < op.started_ms)
        return next((one for one in earlier if alike(one) == alike(op)), None)

    def _skipped(self) -> list[NodeId]:
        """Return the replicas that got no message, because the servers at work had marked them as failed."""
        asked = {self.op.via, *(one.node for one in self.requests)}
        askers = [self.model.nodes[name] for name in {self.op.via, *(one.by for one in self.requests)}]
        return [
            name
            for name in self.replicas
            if name not in asked
            and all(
                one.beliefs.get(name) == "failed" and one.believed_ms[name] <= self.ended_ms for one in askers
            )
        ]

    # -- errors ----------------------------------------------------------------------------------

    def error(self) -> str:
        op, who, reads = self.op, self.who, self.op.kind == "get"
        data = "Nothing was written." if op.outcome == "failed" else "It may be written, or not."
        if trouble := trouble_of(self.model, op):
            return fitted(f"Your {trouble}. {'Nothing was read.' if reads else data}", f"Your {trouble}.")
        if op.error == "WritesLocked":
            missing = self.model.nodes[op.via].missing
            why = f"can't reach {names(missing)}" if missing else "wasn't sure of the other servers"
            return f"{who}'s write is refused: {op.via} {why}, and with CP a write must go to every copy."
        if (
            (skipped := self._skipped())
            and all(one.local for one in self.requests)
            and len(self.replicas) - len(skipped) < self.needs
        ):
            kind = "read" if reads else "write"
            servers = "replicas or stand-ins" if self.stage.hints else f"of the {len(self.replicas)} replicas"
            return (
                f"{who} is refused at once: {op.via} has marked {names(skipped)} as failed, and "
                f"a {kind} needs {self.needs} {servers}."
            )
        if op.error == "NoAnswer" or not (silent := self._silent()):
            start = f"{who} gets an error" if reads else f"{who} gets no ok"
            return fitted(
                f"{start}: {safe(op.text).rstrip('.')}.", f"{start}. {'' if reads else data} {safe(op.text)}"
            )
        return self._timed_out(silent, data)

    def _timed_out(self, silent: set[NodeId], data: str) -> str:
        """Explain an error after these servers didn't answer. `data` says what became of a write."""
        op = self.op
        mute, before = f"{names(silent)} didn't answer", self._before()
        again = before is not None and before.outcome != "ok" and took(before.took_ms) == self.time
        waits = f"{self.who} waits {self.time}{' again,' if again else ''}"
        if op.kind == "get":
            alone = len(self.replicas) == 1 and silent.issuperset([*self.replicas, *self.stored])
            return f"{waits} and gets an error: {mute}{', and no other server has a copy' if alone else ''}."
        start = f"{waits} and gets no ok: {mute}"
        if self.needs and len(self.replicas) > 1:
            count = len(self.replicas)
            start += f", and a write needs {'all' if self.needs == count else f'{self.needs} of'} {count}"
        if op.outcome == "failed" or not self.have:
            return fitted(f"{start}. {data}")
        return fitted(f"{start}. Still, {they(self.have, 'has', 'have')} {written(op)}.", f"{start}. {data}")

    # -- writes ----------------------------------------------------------------------------------

    def deleted(self) -> str:
        start = f"{self.who} has deleted {thing(self.op.key)}"
        if self.hints:
            return fitted(f"{start}. {self._stand_ins()}.")
        return f"{start}, but {they(self.stored, 'has', 'have')} a value." if self.stored else f"{start}."

    def saved(self) -> str:
        op, value = self.op, written(self.op)
        if not self.have and not self.hints:
            return self._not_kept()
        has = f"{they(self.have, 'has', 'have')} {value}"
        if self.hints:
            short = f"Saved. {self._stand_ins()}."
            return fitted(f"Saved: {has}. {self._stand_ins()}." if self.have else short, short)
        if siblings := self._siblings():
            return siblings
        if evicted := [one for one in op.events if isinstance(one, e.Removed) and one.why == "evicted"]:
            node, more = evicted[0].node, len({one.key for one in evicted}) > 1
            keys = "the keys" if more else f"{thing(evicted[0].key)}, the key"
            return fitted(f"Saved, but {node} was full. To make room, it evicted {keys} used longest ago.")
        if lives := [one.lives_ms for one in op.events if isinstance(one, e.Stored) and one.lives_ms]:
            return f"Saved: {has}, but {thing(op.key)} expires after {took(lives[0])}."
        if self._merges():
            return fitted(f"{self.who} had read both siblings, so the new value replaces them: {has}.")
        return fitted(*self._copies(has), f"Saved: {has}.")

    def _copies(self, has: str) -> list[str]:
        """Say which replicas the write did without."""
        missing = [name for name in self.replicas if name not in self.have]
        if len(self.replicas) == 1:
            alone = len(self.stored) == 1 < len(self.model.nodes)
            where = ", and no other server does" if alone else " in its memory"
            return [f"Saved {self.in_time}: {has}{where}."]
        if not missing:
            return [f"Saved {self.in_time}: {has}."]
        if self.stage.mirrored:
            at_once = f"Saved: {has}. With AP, {self.op.via} says ok without waiting for {names(missing)}."
            return [at_once] if self.config.choice == "ap" else []
        if ahead := self._with_later_timestamps():
            return [f"Saved: {has}. But {they(ahead, 'keeps', 'keep')} a copy with a later timestamp."]
        if not 0 < self.needs <= len(self.have) or set(missing) & set(self.op.stored_on()):
            return []
        if self.config.own_code is not None and self._is_answered_early():
            return [f"{self.who} heard ok before {self.needs} replicas had confirmed. Now {has}."]
        enough = f"{self.needs} of {len(self.replicas)} {'is' if self.needs == 1 else 'are'} enough"
        if skipped := self._skipped():
            marked = f"{they(skipped, 'is', 'are')} marked as failed"
            return [f"Saved {self.in_time}: {has}. {marked}, so no server even tried {them(skipped)}."]
        return [f"Saved without {names(missing)}, because {enough}: {has}."]

    def _with_later_timestamps(self) -> list[NodeId]:
        """Return the servers that have answered this write, and keep a copy that wins over it."""
        times = {one.node: one.copy.timestamp_ms for one in self.copies if isinstance(one.copy, Version)}
        own_ms = max((times[name] for name in self.have if name in times), default=inf)
        replied = {one.node for one in requests_of(self.op) if one.replied_ms is not None}
        return [name for name, at_ms in times.items() if at_ms > own_ms and name in replied]

    def _is_answered_early(self) -> bool:
        group = group_of(self.model, self.op)
        return len(group.counted) < group.needs <= len(group.counted) + len(group.late)

    def _stand_ins(self) -> str:
        keepers, owners = ({getattr(hint, part) for hint in self.hints} for part in ("keeper", "owner"))
        keeps = "keeps a hint" if len(keepers) == 1 else "keep hints"
        return f"{they(keepers, 'stands', 'stand')} in for {names(owners)}, and {keeps}"

    def _siblings(self) -> str:
        both = next((values for name in self.have if len(values := self.stored[name]) > 1), ())
        if not both:
            return ""
        keep = they((name for name in self.have if set(self.stored[name]) == set(both)), "keeps", "keep")
        others = [value for value in both if value != self.op.value]
        if own := self._own_unknown_write(others):
            start = f"{self.who}'s {bracketed(own)} got no ok, but was stored. The new write hadn't seen it"
            return fitted(f"{start}, so {keep} both, as siblings.", f"{start}, so it's a sibling.")
        unseen = bracketed(others[0]) if len(others) == 1 else "the other values"
        start = f"{self.who}'s write hadn't seen {unseen}, so {keep}"
        return fitted(f"{start} {contents(both)} side by side, as siblings.", f"{start} siblings.")

    def _own_unknown_write(self, values: list[bytes]) -> bytes | None:
        """Return the only other sibling, if this client's last write has left it without an ok."""
        writes = (op for op in reversed(self.model.operations.values()) if [op.value] == values)
        write = next((op for op in writes if op.key == self.op.key), None)
        is_own = write is not None and client(write) == self.who and write.outcome == "unknown"
        return values[0] if is_own else None

    def _merges(self) -> bool:
        """Return whether the client has just read two siblings, and writes something else."""
        read = self._before()
        return (
            read is not None
            and read.kind == "get"
            and len(read.values) == 2
            and self.op.value not in read.values
        )

    def _not_kept(self) -> str:
        """Explain an ok for a value that no server has."""
        op, start = self.op, f"{self.who} hears ok, but no server has {written(self.op)}"
        copies = [one.copy for one in self.copies if isinstance(one.copy, Version)]
        unreported = not copies and not op.stored_on()  # a replica's events can be late, or lost
        if unreported or not all(one.known and op.value not in one.values for one in self.copies):
            return f"{self.who} hears ok for {written(op)}."
        if any(isinstance(one, e.Removed) and (one.key, one.why) == (op.key, "expired") for one in op.events):
            return f"The time of {thing(op.key)} is up: it has expired, and no server has it now."
        if op.stored_on():
            return f"{start} now."
        if (skew_ms := self.model.nodes[op.via].skew_ms) < 0:
            return fitted(
                f"{start}: the clock of {op.via} is {took(-skew_ms)} slow, and the later timestamp wins."
            )
        return f"{start}: a copy with a later timestamp wins."

    # -- reads -----------------------------------------------------------------------------------

    def read(self) -> str:
        op = self.op
        gets = f"{self.who} gets {contents(op.values)}" + (f" for {thing(op.key)}" if op.key != CART else "")
        if len(op.values) > 1:
            return fitted(
                f"{gets}. These are siblings: no write had seen the other, so the app must merge them.",
                f"{gets}.",
            )
        if repaired := [one.peer for one in op.events if isinstance(one, e.Repaired)]:
            now = {self.stored.get(name, ()) for name in repaired}
            if len(now) == 1 and (values := now.pop()) not in ((), op.values) and len(values) == 1:
                return fitted(
                    f"{gets}. After the read's repair, {they(repaired, 'has', 'have')} {contents(values)}.",
                    f"{gets}.",
                )
            return f"{gets}. {they(repaired, 'was', 'were')} behind, so the read repaired {them(repaired)}."
        slow = ""
        if waited := timed_out(op, self.requests, self.config.timeout_ms):
            silent = names(one.node for one in waited)
            slow = f"{gets}, but only after {self.time}: {op.via} first waited for {silent}."
        return fitted(self._missed(gets) or slow or f"{gets} {self.in_time}.", f"{gets}.")

    def _missed(self, gets: str) -> str:
        """Explain a read that didn't find what a server has, although it has missed no acknowledged write."""
        op = self.op
        if self.config.resolve != "siblings":
            return ""
        others = {name: values for name, values in self.stored.items() if not set(values) <= set(op.values)}
        if not others:
            return ""
        values = next(iter(others.values()))
        holders = [name for name in others if others[name] == values]
        heard = self._read_from() if self.requests else {op.via}
        although = f"{gets}, although {they(holders, 'has', 'have')} {contents(values)}"
        if heard and heard.isdisjoint(holders):
            return fitted(f"{although}: the answer came from {names(heard)}.", f"{although}.")
        return f"{although}."

    def _read_from(self) -> set[NodeId]:
        """Return the servers whose answers made the result. More may have come before the read ended."""
        found = [answer.node for answer in answers_to(self.op.via, self.requests, FINDS) if answer.in_time]
        return set(found[: self.needs]) if 0 < self.needs <= len(found) else self.heard
