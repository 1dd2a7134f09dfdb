"""Hold a sentence against raw events. Shares no code with the lab, not even its model.

A sentence is taken apart into clauses, and each clause has a rule below. Words that no rule covers make the
sentence fail, so a new sentence needs a new rule.
"""

import re
from collections import defaultdict
from itertools import takewhile

from kvlab import stages
from kvlab.core.placement import Placement
from kvlab.core.ring import Ring
from kvlab.messages import RingSpec
from kvlab.trace import events as e
from tests.lab.captions.anomaly_oracle import RULES as ANOMALY_RULES
from tests.lab.captions.quorum_oracle import RULES as QUORUM_RULES
from tests.lab.captions.ring_oracle import RULES as RING_RULES

NODES = r"(n\d+(?:(?:, | and )n\d+)*|\d+ servers)"
NODE = r"(n\d+)"
ITEM = r"(?:v\d+|milk|bread|eggs|butter|\$\d+)"
VALUES = rf"(nothing|\d+ values|\[[^]]+\](?: and \[[^]]+\])?|{ITEM}(?:(?:, | and ){ITEM})*)"
WRITE = rf"(the delete|{ITEM}(?:(?:, | and ){ITEM})*)"
KEY = r"(Ann's cart|[a-z]+:\d+)"
TIME = r"([\d.]+ (?:ms|s|minutes))"
WHO = r"(Ann|Ben)"
GLUE = re.compile(r"(?:[\s.,:]|\b(?:but|and|so|because|although|while|Still)\b)*")


class Facts:
    """What the events so far say."""

    def __init__(self, config, log):
        self.config, self.log, self.events = config, log, []  # `log` is ahead of the film
        self.ring = RingSpec(0, config.members(), config.vnodes)
        self.state, self.groups, self.links, self.skew, self.locked = {}, (), {}, {}, {}
        self.data, self.hints, self.beliefs, self.had = (defaultdict(dict) for _ in range(4))
        self.stage, self.ops, self.committed = stages.find(config.stage), defaultdict(list), {}
        self.reported = defaultdict(dict)  # each node's last Stored or Removed of each key, since its start
        self.key, self.op, self.event = b"cart:42", "", None  # what the sentence is about
        self.sent, self.landed, self.now_ms = {}, {}, 0.0  # messages by name, and the time on the screen
        self.change = None, None, set()  # the ring before and after the last one, and the keys when it began
        self.may_break_promises = False  # the servers run a wrong file
        self.at_anomaly = {}  # for each read with a wrong answer: the nodes' states and the cut at that time
        self.by_type, self.parsed = defaultdict(list), {}

    def take(self, event):
        self.events.append(event)
        self.by_type[type(event)].append(event)
        node = event.node
        if getattr(event, "op", ""):
            self.ops[event.op].append(event)
        match event:
            case e.Sent():
                self.sent[event.msg] = event
            case e.Delivered() | e.MessageDropped():
                self.landed[event.msg] = event
            case e.NodeStarting():
                self.state[node] = "starting"
                self.reported.pop(node, None), self.committed.pop(node, None)
                if [one.line for one in self.ever(e.ScriptLine)][-1:] == [f"restart {node} empty"]:
                    self.data.pop(node, None), self.hints.pop(node, None)
            case e.NodeReady() | e.NodeResumed():
                self.state[node] = "up"
            case e.NodePaused():
                self.state[node] = "paused"
            case e.NodeKilled() | e.NodeLeft():
                self.state[node] = "down" if isinstance(event, e.NodeKilled) else "left"
                self.had[node] = dict(self.hints[node])
                for memory in (self.beliefs, self.skew, self.locked):
                    memory.pop(node, None)
                if not self.config.durable or self.state[node] == "left" or getattr(event, "unsynced", 0):
                    self.data.pop(node, None), self.hints.pop(node, None), self.reported.pop(node, None)
            case e.Committed() | e.Snapshotted():
                self.committed[node] = max(event.index, self.committed.get(node, 0))
            case e.Stored():
                self.reported[node][event.key] = event
                self.data[node][event.key] = {event.value, *event.siblings}
            case e.Removed():
                self.reported[node][event.key] = event
                self.data[node].pop(event.key, None)
            case e.Hinted(what="kept" | "merged"):
                self.hints[node][event.owner, event.key] = set(event.values)
            case e.Hinted(what="delivered" | "released" | "moved"):
                self.hints[node].pop((event.owner, event.key), None)
            case e.Believed():
                self.beliefs[node][event.peer] = event.belief
            case e.Partitioned():
                self.groups = event.groups if len(event.groups) > 1 else ()
                self.links = self.links if self.groups else {}
            case e.LinkChanged():
                self.links[node, event.to] = event
            case e.RingChanged(phase="prepared") if event.ring not in (self.ring, self.change[1]):
                running = self.in_state("up", "paused")
                keys = {key for name in running for key, held in self.data[name].items() if held}
                self.change = self.ring, event.ring, keys
            case e.RingChanged(phase="aborted") if event.ring != self.ring:
                self.change = None, None, set()
            case e.RingChanged(phase="installed") if event.ring.epoch > self.ring.epoch:
                self.ring = event.ring
            case e.ClockSkewed():
                self.skew[node] = event.skew_ms
            case e.Locked():
                self.locked[node] = event.missing
            case e.AnomalyFound():
                self.at_anomaly[event.request] = set(self.state.values()), self.groups

    def all(self, kind, /, **fields):
        """Return the operation's events of this kind, with these fields."""
        return having(self.ops[self.op], kind, fields)

    def ever(self, kind, /, **fields):
        return having(self.by_type[kind] if isinstance(kind, type) else self.events, kind, fields)

    def later(self, kind, /, **fields):
        return having(self.log, kind, fields)

    def replicas(self, key):
        return Placement(Ring(self.ring), self.config.n).replicas(key)

    @property
    def start(self):
        return self.all(e.OpStarted)[0]

    @property
    def end(self):
        return self.all(e.OpEnded)[0]

    def holders(self, value=None):
        """Return the nodes that have this value of the key, or any, in memory or on disk."""
        held = {node: keys.get(self.key, set()) for node, keys in self.data.items()}
        return {node for node, values in held.items() if (value in values if value else values)}

    def asked(self):
        end_ms = min([one.at_ms for one in self.all(e.OpEnded)], default=float("inf"))
        return [one for one in self.all(e.Sent, answers="") if one.at_ms <= end_ms]

    def answered(self, request):
        """Return whether its answer arrived while the operation ran."""
        replies = {one.msg for one in self.all(e.Sent, answers=request.msg)}
        running = takewhile(lambda event: not isinstance(event, e.OpEnded), self.ops[self.op])
        return any(isinstance(event, e.Delivered) and event.msg in replies for event in running)

    def needs(self):
        usual = self.config.r if self.start.kind == "get" else self.config.w
        return self.start.needs or usual or self.config.n

    def in_state(self, *states):
        return {node for node, state in self.state.items() if state in states}


def having(events, kind, fields):
    return [x for x in events if isinstance(x, kind) and all(getattr(x, k) == v for k, v in fields.items())]


def among(text, nodes):
    """Return whether the nodes of this text are all among these."""
    return int(text.split()[0]) <= len(set(nodes)) if text[0].isdigit() else named(text) <= set(nodes)


def compared(f, nodes, level, differed):
    """Return whether these two have compared their trees, and so many hashes of this level differed."""
    theirs = (event for event in f.ever(e.Exchanged) if {event.node, event.peer} == named(nodes))
    return any(event.walk[level : level + 1] == (differed,) for event in theirs)


def exactly(text, nodes):
    return int(text.split()[0]) == len(set(nodes)) if text[0].isdigit() else named(text) == set(nodes)


def named(text):
    return set(re.findall(r"n\d+", text))


def values(text):
    """Return the values in `milk and bread`, or in `[milk, bread] and [eggs]`."""
    parts = re.findall(r"\[(.+?)\]", text) or [text] * (text not in ("nothing", "the delete"))
    return {",".join(re.split(", | and ", part)).encode() for part in parts}


def are(text, found):
    return int(text.split()[0]) == len(set(found)) if text.endswith("values") else values(text) == set(found)


def store(f, nodes, text):
    def fits(found):
        return len(found) == int(text.split()[0]) if text.endswith("values") else values(text) <= found

    return among(nodes, [node for node, keys in f.data.items() if fits(keys.get(f.key, set()))])


def key_of(text):
    return b"cart:42" if text == "Ann's cart" else text.encode()


def lasts(text, ms):
    number, unit = text.split()
    scale = {"ms": 1, "s": 1000, "minutes": 60_000}[unit]
    return abs(float(number) * scale - ms) <= scale * (0.051 if "." in number else 0.51)


def is_client(f, who):
    return (f.start.client or "ann") == who.lower()


def ended(f, kind, outcome):
    return f.end.kind == kind and f.end.outcome == outcome


def sent(f, sender, to, *kinds):
    return among(to, [one.to for one in f.all(e.Sent, node=sender) if one.kind in kinds])


def writes(f, text):
    return values(text) == {f.start.value} - {None}


def believe(f, nodes, peer, belief):
    return among(nodes, [node for node, of in f.beliefs.items() if of.get(peer) == belief])


def is_cut(f, sender, to):
    apart = any(sender in a and to in b for a in f.groups for b in f.groups if a != b)
    return apart or ((sender, to) in f.links and f.links[sender, to].loss >= 1)


def reached(f, node):
    """Return the running nodes to which some way leads from this one."""
    found = {node}
    for _ in f.state:
        found |= {to for to in f.in_state("up") for sender in found if not is_cut(f, sender, to)}
    return found


def silent(f, nodes):
    heard = {one.to for one in f.asked() if f.answered(one)}
    return among(nodes, {one.to for one in f.asked()} - heard)


def waited(f, time, via, nodes):
    late = [
        one for one in f.asked() if one.node == via and f.end.at_ms >= one.at_ms + f.config.timeout_ms - 1
    ]
    return lasts(time, f.end.took_ms) and among(nodes, [one.to for one in late])


def nowhere(f, text):
    hinted = any(values(text) & held for of in f.hints.values() for (_, k), held in of.items() if k == f.key)
    return not hinted and not any(f.holders(value) for value in values(text))


def linked(f, hub, a, b, field, amount):
    peers = f.in_state("up", "paused", "down", "starting") - {hub}
    pairs = [pair for peer in peers for pair in ((hub, peer), (peer, hub))] if hub else [(a, b), (b, a)]
    found = [getattr(f.links.get(pair), field, 0) == amount for pair in pairs]
    return all(found)


def faulty_links(f):
    return {frozenset(pair) for pair, one in f.links.items() if one.delay_ms or one.loss or one.duplication}


def by_a_majority(f):
    return 2 * len({one.node for one in f.all(e.Logged)}) > f.config.nodes


def uncommitted(f, logged):
    since = [one for one in f.ever(e.Committed, node=logged.node) if one.at_ms >= logged.at_ms]
    return not since or since[-1].index < logged.entry.index


def last(f, kind):
    return f.ever(kind)[-1]


HAS = "(?:has|have)"
BE = "(?:is|are)"
LINK = rf"(?:to or from {NODE}|between {NODE} and {NODE})"

# fmt: off
RULES = {
    **QUORUM_RULES,
    **ANOMALY_RULES,
    # A leader and its log
    rf"{NODE} passes {WRITE} on to {NODES}, which it knows as the leader":
        lambda f, node, v, to: writes(f, v) and sent(f, node, to, "Submit"),
    rf"{NODE} asks {NODES} for {KEY}, because only the leader's value is certain":
        lambda f, node, to, key: key_of(key) == f.key and sent(f, node, to, "Read"),
    rf"{NODE} has put the write into its log, and sends the entry to {NODES}":
        lambda f, node, to: f.all(e.Logged, node=node) and sent(f, node, to, "Append"),
    rf"{NODE} checks that it still leads, and asks {NODES}":
        lambda f, node, to: f.start.kind == "get" and sent(f, node, to, "Heartbeat"),
    rf"A majority has the entry, so {NODE} tells {NODES} that it's committed":
        lambda f, node, to: by_a_majority(f),
    rf"only if {KEY} still has {VALUES}": lambda f, key, v: are(v, f.start.write.only_if),
    r"The leader first checked that a majority still follows it": lambda f: f.config.stage == 10,
    rf"{NODES} logged it, and a majority is enough":
        lambda f, nodes: exactly(nodes, [x.node for x in f.all(e.Logged)]) and by_a_majority(f),
    rf"{WHO} hears ok: {KEY} still had {VALUES}, so it became {WRITE}":
        lambda f, who, key, old, v: ended(f, "put", "ok") and are(old, f.start.write.only_if)
            and writes(f, v),
    rf"{WHO} hears ok for {WRITE} in {TIME}":
        lambda f, who, v, time: f.end.outcome == "ok" and writes(f, v) and lasts(time, f.end.took_ms),
    rf"{WHO}'s write is refused: it expected {VALUES}, but at its place in the log, {KEY} had "
    rf"(?:another value|{VALUES})":
        lambda f, who, old, key, had: f.end.outcome == "failed" and are(old, f.start.write.only_if)
            and (not had or (had != old and any(are(had, x.values) for x in f.all(e.Applied)))),
    rf"{NODE} found no leader that a majority follows":
        lambda f, node: (f.end.node, f.end.error) == (node, "NoLeader"),
    r"no majority confirmed the write in time": lambda f: f.end.error == "NotCommitted",
    rf"{NODES} {HAS} the entry, but not as committed":
        lambda f, nodes: among(nodes, [x.node for x in f.all(e.Logged) if uncommitted(f, x)]),
    rf"{NODE} heard from no leader before its timer ran out\. It asks the others if it could win":
        lambda f, node: f.ever(e.RoleChanged, node=node, role="precandidate"),
    rf"{NODE} starts term (\d+), votes for itself, and asks the others for their votes":
        lambda f, node, term: f.ever(e.RoleChanged, node=node, role="candidate", term=int(term), vote=node),
    rf"{NODE} got the votes of a majority, and became the leader of term (\d+)":
        lambda f, node, term: f.ever(e.RoleChanged, node=node, role="leader", term=int(term))
            and 2 * len({x.node for x in f.ever(e.RoleChanged, term=int(term), vote=node)}) > f.config.nodes,
    rf"{NODE} stepped down in term (\d+), and no longer leads":
        lambda f, node, term: f.ever(e.RoleChanged, node=node, role="follower", term=int(term))
            and f.ever(e.RoleChanged, node=node)[-1].role != "leader",
    rf"{NODE} erases (?:the end of its log|its entry for {WRITE})\. That was never committed, and the "
    r"leader's log goes on differently":
        lambda f, node, v: f.ever(e.LogCut, node=node) and not (v and f.ever(e.Stored, value=min(values(v)))),
    r"no server leads now":
        lambda f: not any(x.role == "leader" for node in f.in_state("up", "paused")
            for x in f.ever(e.RoleChanged, node=node)[-1:]),
    rf"{NODE} is back(?=\.)": lambda f, node: f.state[node] == "up",
    # An operation in flight
    rf"{WHO} asks {NODE} to store {WRITE}":
        lambda f, who, via, v: is_client(f, who) and f.start.node == via and writes(f, v),
    rf"{WHO} asks {NODE} (for|to delete) {KEY}":
        lambda f, who, via, how, key: is_client(f, who)
            and (f.start.node, f.start.key, f.start.kind) == (via, key_of(key), "get"
            if how == "for" else "delete"),
    rf"{NODES} {HAS} not answered yet":
        lambda f, nodes: among(nodes, [x.to for x in f.asked() if not f.answered(x)]),
    rf"{NODE} isn't a replica of {KEY}, so it passes {WRITE} on to {NODES}":
        lambda f, node, key, v, to:
            (f.ever(e.RingChanged, phase="installed") or node not in f.replicas(f.key)) and writes(f, v)
            and sent(f, node, to, "Forward"),
    rf"{NODE} sends the newest copy that it found to {NODES}":
        lambda f, node, to: f.start.kind != "put" and sent(f, node, to, "Keep"),
    rf"{NODE} sends a message to {NODES}: (\w+)": sent,
    rf"{NODE} sends {WRITE} to {NODES}":
        lambda f, node, v, to: writes(f, v) and sent(f, node, to, "Keep", "Drop"),
    rf"{NODE} can't count on {NODE}, so it asks {NODE} to stand in: a server further along the ring":
        lambda f, node, owner, to: f.all(e.Sent, node=node, to=to, owner=owner, kind="KeepHint"),
    rf"{NODE} asks {NODES} for {KEY}":
        lambda f, node, to, key: key_of(key) == f.start.key and sent(f, node, to, "Fetch", "FindHint"),
    rf"{NODE} has enough confirmations, and tells {NODE}": lambda f, node, to: sent(f, node, to, "Forwarded"),
    rf"{NODES} confirms?(?: it| the write)":
        lambda f, nodes: among(nodes, [x.node for x in f.all(e.Sent) if x.kind in ("Kept", "Dropped")]),
    rf"{NODE} answers {NODE} with an error": lambda f, node, to: sent(f, node, to, "Refused"),
    rf"{NODE} answers that it has {VALUES}":
        lambda f, node, v: any(x.answers and are(v, x.values or ()) for x in f.all(e.Sent, node=node)),
    rf"{NODE} answers {WHO}": lambda f, node, who: is_client(f, who) and f.start.node == node,
    rf"{NODES} answers?(?=\.)": lambda f, nodes: among(nodes, [x.node for x in f.all(e.Sent) if x.answers]),
    # Writes
    r"Saved at once": lambda f: ended(f, "put", "ok") and not f.end.took_ms,
    r"at once": lambda f: not f.end.took_ms,
    rf"Saved in {TIME}": lambda f, time: ended(f, "put", "ok") and lasts(time, f.end.took_ms),
    rf"Saved without {NODES}, because (\d+) of (\d+) {BE} enough":
        lambda f, nodes, needs, of: ended(f, "put", "ok")
            and (int(needs), int(of)) == (f.needs(), f.config.n)
            and among(nodes, f.state.keys() - {x.node for x in f.all(e.Stored)}),
    rf"But {NODES} keeps? a copy with a later timestamp":
        lambda f, nodes: among(nodes, {x.node for x in f.all(e.Delivered)} | {f.start.node})
            and named(nodes).isdisjoint(f.holders(f.start.value)),
    r"After the read's repair": lambda f: f.all(e.Repaired),
    r"The lab couldn't check this answer": lambda f: not f.ever(e.ReadChecked, request=f.op),
    r"a (?:read|write) needs (\d+) replicas or stand-ins":
        lambda f, needs: f.stage.hints and int(needs) == f.needs(),
    r"If its timestamps ran ahead, they stay ahead until the clock catches up": lambda f: f.stage.number == 5,
    r"Saved": lambda f: ended(f, "put", "ok"),
    r"in its memory(?=\.)": lambda f: True,
    r"no other server (?:does|has a copy)": lambda f: len(f.holders()) <= 1 if f.op else not f.holders(),
    rf"With AP, {NODE} says ok without waiting for {NODES}":
        lambda f, via, nodes: f.config.choice == "ap" and f.end.node == via
            and not any(f.answered(x) for x in f.asked()),
    rf"{NODES} {BE} marked as failed, so no server even tried (?:it|them)":
        lambda f, nodes: all(f.ever(e.Believed, peer=x, belief="failed") for x in named(nodes))
            and not named(nodes) & {x.to for x in f.asked()},
    rf"{NODES} stands? in for {NODES}, and keeps? (?:a hint|hints)":
        lambda f, keepers, owners:
            among(keepers, [x.node for x in f.all(e.Hinted) if (x.owner, x.key) in f.hints[x.node]])
            and among(owners, [x.owner for x in f.all(e.Hinted)]),
    rf"{WHO}'s (\[.+?\]) got no ok, but was stored\. The new write hadn't seen it, so "
    rf"(?:{NODES} keeps? both, as siblings|it's a sibling)":
        lambda f, who, other, nodes: is_client(f, who) and any(
            x.value in values(other) and (x.client or "ann") == who.lower()
            and not f.ever(e.OpEnded, op=x.op, outcome="ok") for x in f.ever(e.OpStarted, key=f.start.key))
            and any({*values(other), f.start.value} <= set(keys.get(f.start.key, ()))
                    for keys in f.data.values()),
    rf"{WHO}'s write hadn't seen (\[.+?\]|the other values), so {NODES} keeps? {VALUES} side by side, as "
    r"siblings":
        lambda f, who, other, nodes, both: is_client(f, who) and f.start.value not in values(other)
            and store(f, nodes, both),
    rf"{NODE} was full\. To make room, it evicted (?:{KEY}, the key|the keys) used longest ago":
        lambda f, node, key:
            any(not key or x.key == key_of(key) for x in f.all(e.Removed, node=node, why="evicted")),
    rf"{KEY} expires after {TIME}":
        lambda f, key, time: any(lasts(time, x.lives_ms) for x in f.all(e.Stored, key=key_of(key))),
    rf"{WHO} had read both siblings, so the new value replaces them":
        lambda f, who: is_client(f, who)
            and all(f.data[x][f.key] == {f.start.value} for x in f.holders(f.start.value)
            if f.state[x] != "down") and any(len(x.values) == 2 for x in f.ever(e.OpEnded, key=f.key)),
    rf"{WHO} hears ok, but no server has {WRITE}(?: now)?":
        lambda f, who, v: is_client(f, who) and ended(f, "put", "ok") and writes(f, v) and nowhere(f, v),
    rf"{WHO} hears ok for {WRITE}":
        lambda f, who, v: is_client(f, who) and ended(f, "put", "ok") and writes(f, v),
    rf"the clock of {NODE} is {TIME} slow, and the later timestamp wins":
        lambda f, node, time: node == f.start.node and lasts(time, -f.skew[node]) and not f.all(e.Stored),
    r"a copy with a later timestamp wins": lambda f: not f.all(e.Stored),
    rf"{WHO} has deleted {KEY}":
        lambda f, who, key: is_client(f, who) and ended(f, "delete", "ok") and key_of(key) == f.end.key,
    rf"{NODES} {HAS} a value": lambda f, nodes: among(nodes, f.holders()),
    # Reads
    rf"{WHO} gets {VALUES}(?: for {KEY})?(?: in {TIME})?":
        lambda f, who, v, key, time: is_client(f, who) and ended(f, "get", "ok") and are(v, f.end.values)
            and key_of(key or "Ann's cart") == f.end.key and (not time or lasts(time, f.end.took_ms)),
    r"These are siblings: no write had seen the other, so the app must merge them":
        lambda f: len(f.end.values) > 1,
    rf"{NODES} (?:was|were) behind, so the read repaired (?:it|them)":
        lambda f, nodes: exactly(nodes, [x.peer for x in f.all(e.Repaired)]),
    rf"only after {TIME}: {NODE} first waited for {NODES}": waited,
    rf"the answer came from {NODES}":
        lambda f, nodes:
            exactly(nodes,
            {x.to for x in f.asked() if f.answered(x) and x.kind != "Keep"} | {x.node
            for x in f.all(e.AnsweredItself)} or {f.start.node}),
    # Errors
    rf"{WHO} waits {TIME}(?: again,)? and gets (?:an error|no ok)":
        lambda f, who, time: is_client(f, who) and f.end.outcome != "ok" and lasts(time, f.end.took_ms),
    rf"{WHO} gets (?:an error|no ok): {NODE} went down before it answered":
        lambda f, who, node: f.start.node == node and f.ever(e.NodeKilled, node=node),
    rf"{WHO} gets (?:an error|no ok)(?:: |\. (Nothing was written|It may be written, or not)?\.? ?)(.+)":
        lambda f, who, data, text: f.end.outcome != "ok" and text[:20] in f.end.text
            and (not data or (data[0] == "N") == (f.end.outcome == "failed")),
    rf"{NODES} didn't answer": silent,
    r"a (?:read|write) needs (?:all|(\d+) of(?: the)?) (\d+)(?: replicas)?":
        lambda f, needs, of: (int(needs or of), int(of)) == (f.needs(), f.config.n),
    r"Nothing was written": lambda f: f.end.outcome == "failed" and not f.holders(f.start.value or b"-"),
    r"It may be written, or not": lambda f: f.end.outcome == "unknown",
    rf"{WHO} is refused at once: {NODE} has marked {NODES} as failed":
        lambda f, who, via, nodes: f.end.outcome == "failed" and f.end.took_ms < 50
            and all(believe(f, via, x, "failed") for x in named(nodes)),
    rf"{WHO}'s write is refused: {NODE} (?:can't reach {NODES}|wasn't sure of the other servers), and "
    r"with CP a write must go to every copy":
        lambda f, who, via, nodes: f.end.error == "WritesLocked"
            and (not nodes or exactly(nodes, f.locked[via])),
    # Servers
    r"Starting the servers: (\d+) of (\d+) answer":
        lambda f, up, of: (int(up), int(of)) == (len(f.in_state("up")), len(f.in_state("up", "starting"))),
    r"No server is up yet": lambda f: not f.in_state("up"),
    rf"{NODES} {BE} up": lambda f, nodes: among(nodes, f.in_state("up")),
    rf"{NODE} is starting again": lambda f, node: f.state[node] == "starting",
    rf"{NODE} has lost its power": lambda f, node: f.state[node] == "down" and last(f, e.NodeKilled).power,
    "It always waits for its disk, so no write that it confirmed is lost":
        lambda f: f.config.sync or (f.config.stage == 10 and f.config.sync is None),
    "Its last writes are lost: the system had them only in memory": lambda f: last(f, e.NodeKilled).unsynced,
    "The system had already put all its writes on the disk": lambda f: last(f, e.NodeKilled).unsynced == 0,
    rf"{NODES} {BE} dead": lambda f, nodes: among(nodes, f.in_state("down")),
    rf"What it kept as a stand-in for {NODES} (waits on its disk|is gone with it)":
        lambda f, owners, where: ("disk" in where) == f.config.durable
            and exactly(owners, [owner for owner, _ in f.had[last(f, e.NodeKilled).node]]),
    rf"Every write that {NODE} confirmed is still on its disk": lambda f, node: f.config.durable,
    rf"all that {NODE} had in its memory is gone": lambda f, node: not f.config.durable and not f.data[node],
    rf"{KEY} belongs on other servers": lambda f, key: not f.in_state("down") & set(f.replicas(key_of(key))),
    rf"{NODES} still {HAS} a copy of {KEY}":
        lambda f, nodes, key: key_of(key) == f.key and among(nodes, f.holders()),
    r"(\[[^]]+\]) got an ok, but no server has it now":
        lambda f, text: not f.holders(*values(text)) and any(
            f.ever(e.OpEnded, op=one.op, outcome="ok")
            for one in f.ever(e.OpStarted, key=f.key) if {one.value} == values(text)),
    rf"{KEY} was only in memory":
        lambda f, key: not f.config.durable and not f.holders() and f.ever(e.Stored, key=key_of(key)),
    rf"{NODE} is back, (?:but empty|and has (\d+) keys?)":
        lambda f, node, keys: f.state[node] == "up" and len(f.data[node]) == int(keys or 0),
    rf"No server has a hint, so only a read or write can repair {NODE}":
        lambda f, node: f.config.stage == 8 and not any(f.hints.values()),
    rf"{NODE} is paused(?:\. The other servers can't tell this from a crash)?":
        lambda f, node: f.state[node] == "paused",
    rf"{NODE} runs again\. First, it reads the messages that came during its pause":
        lambda f, node: f.state[node] == "up" and f.ever(e.NodeResumed, node=node),
    rf"{NODE} (is not a member of|has handed over its keys and left) the ring":
        lambda f, node, how: f.ever(e.NodeLeft, node=node, handed_over="handed" in how),
    rf"The clock of {NODE} is (?:right again|now {TIME} (fast|slow), and n\d+ doesn't know that)":
        lambda f, node, time, way: lasts(time, f.skew[node] * (1 if way == "fast" else -1))
            if time else not f.skew[node],
    rf"{NODE} has joined the ring, and stores (\d+)(?: of the (\d+))? keys?(?:\. All other keys stay "
    r"where they are)?":
        lambda f, node, keys, of: int(keys) == len(f.data[node])
            and (not of or int(of) == len({key for held in f.data.values() for key in held})),
    r"The ring now has (\d+) servers?": lambda f, count: int(count) == len(f.ring.members),
    rf"{NODES} {BE} still running, but not on the ring": lambda f, nodes: among(nodes, f.in_state("up")),
    **RING_RULES,
    # The network
    rf"The network is cut: no message gets from {NODES} to {NODES}, or back":
        lambda f, a, b: any(exactly(a, x) and exactly(b, y) for x, y in (f.groups, f.groups[::-1])),
    r"The network is whole again": lambda f: not f.groups and not faulty_links(f),
    r"the copies differ": lambda f: len({frozenset(f.data[x][f.key]) for x in f.holders()}) > 1,
    rf"From now on, messages {LINK} take (\d+) ms longer":
        lambda f, hub, a, b, ms: linked(f, hub, a, b, "delay_ms", int(ms)),
    rf"From now on, every message {LINK} is lost": lambda f, hub, a, b: linked(f, hub, a, b, "loss", 1),
    rf"From now on, messages from {NODE} to {NODE} take (\d+) ms longer":
        lambda f, a, b, ms: f.links[a, b].delay_ms == int(ms),
    rf"From now on, every message from {NODE} to {NODE} is lost": lambda f, a, b: f.links[a, b].loss == 1,
    rf"The way from {NODE} to {NODE} isn't cut":
        lambda f, a, b: getattr(f.links.get((a, b)), "loss", 0) < 1
        and all((a in group) == (b in group) for group in f.groups),
    r"The network is fast again": lambda f: not faulty_links(f),
    rf"(\d+) cables? {BE} still slow or faulty": lambda f, count: int(count) == len(faulty_links(f)),
    rf"{NODES} {HAS} lost touch with a server\. With CP, that means no writes":
        lambda f, nodes: f.config.choice == "cp" and exactly(nodes, [x for x, of in f.locked.items() if of]),
    r"No server misses another one now, so they take writes again": lambda f: not any(f.locked.values()),
    # What servers do by themselves
    rf"{NODE} said ok to (\[.+?\]|a delete), but (\[.+?\]|a delete) has a later timestamp and overwrites "
    r"it\. That write is lost":
        lambda f, node, lost, kept:
            any(values(lost) - {b"a delete"} == set(x.values) and values(kept) - {b"a delete"} == set(x.by)
            for x in f.ever(e.Overwritten, node=node)),
    rf"All other servers now believe that {NODE} (?:is|has) (alive|left)":
        lambda f, peer, belief:
            all(f.beliefs[x].get(peer, "alive") == belief for x in f.in_state("up") - {peer}),
    rf"{TIME} after it stopped: gossip brings no new heartbeat of {NODE}":
        lambda f, time, peer:
            any(lasts(time, x.at_ms - stop.at_ms) for x in f.ever(e.Believed, peer=peer)
            for stop in f.ever(e.NodeKilled | e.NodePaused | e.NodeLeft, node=peer)),
    rf"{NODE} is running": lambda f, node: f.state[node] == "up",
    rf"{NODES} {HAS} marked {NODE} as failed(?:, and {NODES} suspects? it)?":
        lambda f, nodes, peer, others: believe(f, nodes, peer, "failed")
            and (not others or believe(f, others, peer, "suspect")),
    rf"{NODES} suspects? {NODE}": lambda f, nodes, peer: believe(f, nodes, peer, "suspect"),
    # The picture of gossip
    rf"Every {TIME}, n\d+ raises a number: its heartbeat\. Gossip spreads it, and each new number resets "
    r"the age\. A server that suspects n\d+ accuses it": lambda f, time: lasts(time, f.config.gossip_ms),
    rf"{NODES} can't hear {NODE}, but other servers can pass its numbers on":
        lambda f, nodes, peer: exactly(nodes, [x for x in f.in_state("up") if is_cut(f, peer, x)])
            and f.in_state("up") <= reached(f, peer),
    rf"No new number of {NODE} can reach {NODES}, not even through other servers":
        lambda f, peer, nodes: exactly(nodes, f.in_state("up") - reached(f, peer)),
    rf"So no server suspects {NODE}":
        lambda f, peer: all(f.beliefs[x].get(peer) not in ("suspect", "failed") for x in f.in_state("up")),
    r"It can't tell the others: its number just stops": lambda f: f.in_state("down", "paused"),
    rf"no new number came for {TIME}(\. Gossip also spreads the accusers' names)?":
        lambda f, time, suspect: lasts(time, f.config.suspect_ms if suspect else f.config.fail_ms),
    rf"all servers that seemed alive to (?:it|them) accused {NODE}": lambda f, peer: all_accused(f, peer),
    rf"Only a new number of {NODE} can change that": lambda f, peer: f.state[peer] == "up",
    rf"{NODE} has restarted, and counts from 0 again\. A number of its new life ends all accusations":
        lambda f, node: f.ever(e.NodeReady, node=node)[-1].generation > 0,
    rf"{NODE} has delivered its hint: {NODE} got {KEY} without a read, and n\d+ deletes the hint":
        lambda f, node, owner, key:
            f.ever(e.Hinted, node=node, owner=owner, key=key_of(key), what="delivered"),
    rf"{NODE} deleted its hint for {NODE}, because enough replicas have {KEY}":
        lambda f, node, owner, key: f.ever(e.Hinted, node=node, owner=owner, what="released"),
    rf"{NODE} no longer stores {KEY}, so the hint on {NODE} is now for another server":
        lambda f, owner, key, node: f.ever(e.Hinted, node=node, owner=owner, what="moved"),
    rf"{NODE} stands in for {NODE}, and keeps {KEY} for it as a hint":
        lambda f, node, owner, key: (owner, key_of(key)) in f.hints[node],
    rf"{NODE} and {NODE} compare their trees of hashes from the top down, and find (\d+) keys? that "
    r"differs?":
        lambda f, a, b, keys: f.ever(e.Exchanged, node=a, peer=b, keys=int(keys)),
    # tests/lab/picture/test_merkle_accuracy.py holds the numbers of these against the stores.
    r"Each replica has a tree of hashes over its keys\. Wait until two of them compare theirs":
        lambda f: f.config.antientropy,
    rf"When {NODES} compared, they had the same top hash\. It's made from all that is below it, .*? keys?":
        lambda f, nodes: compared(f, nodes, 0, 0),
    rf"The top hashes of {NODES} differed\. So something differed among .*?, but where\?":
        lambda f, nodes: compared(f, nodes, 0, 1),
    rf"{NODES} looked only below what differed\. On level (\d), (\d+) of .*? to search":
        lambda f, nodes, level, differed: compared(f, nodes, int(level), int(differed)),
    rf"{NODES} needed [\d,]+ hashes to find .*? bytes(?=\.)": lambda f, nodes: compared(f, nodes, 0, 1),
    rf"{NODE} can reach {NODE}, and brings it (.+) from its hints":
        lambda f, sender, to, what: carried(f, sender, to, what, "HandBack"),
    rf"No client asked, but the trees of n\d+ and n\d+ differed\. So {NODE} gets (.+) from {NODE}":
        lambda f, to, what, sender: carried(f, sender, to, what, "Swap", "Swapped"),
    rf"No client asked, but the trees of .*? differed\. So {NODE} sends {NODE} what it has of (\d+ keys)":
        lambda f, sender, to, what: carried(f, sender, to, what, "Swap"),
    rf"The ring changes, so {NODE} hands (.+) over to {NODE}":
        lambda f, sender, what, to: carried(f, sender, to, what, "Take"),
    rf"{NODES} believes? that {NODE} has left": lambda f, nodes, peer: believe(f, nodes, peer, "left"),
    rf"{NODE} was behind, so {NODE} passes (.+?) on to it, without a client asking":
        lambda f, to, sender, what: carried(f, sender, to, what),
    rf"The cut keeps it from {NODES}": lambda f, nodes: any(exactly(nodes, group) for group in f.groups),
    rf"The time of {KEY} is up(?:, so {NODE} has removed it|: it has expired, and no server has it now)":
        lambda f, key, node:
            f.ever(e.Removed, key=key_of(key), why="expired", **({"node": node} if node else {}))
            and (node or not f.holders(f.start.value)),
    rf"{NODES} (?:still )?{HAS} {VALUES}": store,
}
# fmt: on


def all_accused(f, peer):
    """Each server that has given up believes only in servers that have doubted the peer."""
    doubters = {one.node for one in f.ever(e.Believed, peer=peer) if one.belief in ("suspect", "failed")}
    sure = [name for name in f.in_state("up") if f.beliefs[name].get(peer) == "failed"]
    founders = {one.node for one in f.config.members()} & set(f.in_state("up"))  # all have heard of these
    return sure and all(f.beliefs[x].get(y, "alive") != "alive" for x in sure for y in founders - doubters)


def carried(f, sender, to, what, *kinds):
    """Hold it against the messages that arrive, and look ahead: the film shows them on their way."""
    arrived = {one.msg for one in f.later(e.Delivered, node=to, sender=sender)}
    sent = [x for x in f.later(e.Sent, to=to) if x.msg in arrived and (not kinds or x.kind in kinds)]
    if what.endswith(("key", "keys")):
        return any(int(what.split()[0]) == (one.copies or int(one.key is not None)) for one in sent)
    return any(one.values and are(what, one.values) for one in sent)


CLAUSES = [(re.compile(pattern), rule) for pattern, rule in RULES.items()]


def objection(facts, sentence, clauses=CLAUSES):
    """Return the first clause of this sentence that is false or unknown, or "" if all are true."""
    if (sentence, id(clauses)) not in facts.parsed:  # the same ones come in frame after frame
        facts.parsed[sentence, id(clauses)] = list(clauses_of(sentence, clauses))
    for text, rule, groups in facts.parsed[sentence, id(clauses)]:
        if rule is None:
            return f"no rule for: {text}"
        if not rule(facts, *groups):
            return f"false: {text}"
    return ""


def clauses_of(sentence, clauses):
    at = 0
    while (at := GLUE.match(sentence, at).end()) < len(sentence):
        found = next(((m, rule) for pattern, rule in clauses if (m := pattern.match(sentence, at))), None)
        if found is None:
            yield sentence[at:], None, ()
            return
        match, rule = found
        yield match[0], rule, match.groups()
        at = match.end()
