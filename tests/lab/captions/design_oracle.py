"""The rules for the sentences about a design's pictures and members. They share no code with facts/design/.

Replicas come from the simulated nodes themselves, and quorums from what `self.each` has returned to them.
Stores and beliefs come from raw events, because the film is behind the nodes. `mismatch` compares the two.
"""

import re
from collections import Counter
from contextlib import suppress
from dataclasses import dataclass, field
from itertools import combinations

from kvlab.trace import events as e
from tests.lab.captions import call_oracle, oracle
from tests.lab.captions.oracle import BE, HAS, NODE, NODES, TIME, VALUES, WHO, exactly, lasts, named

CARTS = [f"cart:{number}" for number in range(1000)]
REMEMBERED = 64
"""Keys of a server that the lab must know."""
PROBE_MS = 101
"""How long a checksum or a belief may take to be reported."""
SAMPLE = "1,000 sample carts"
KEY = r"([a-z]+:\d+)"
SIDE = r"(?:(Write|Read): )?"
COUNT = r"([\d,]+)"
SOME = rf"(no server|{NODES[1:-1]})"


@dataclass
class Call:
    """A `self.each` of a request, as the design's code has seen it."""

    node: str
    method: str
    asked: list
    need: int | None
    place: int  # the length of the log when it began
    returned: set | None = None  # the nodes whose results the code got
    end: float = float("inf")  # the length of the log when it returned or raised


@dataclass
class Life:
    """A node from one start to its end."""

    yours: object
    store: dict  # at its start
    answers: dict = field(default_factory=dict)

    def replicas(self, key):
        """Return () if the method fails."""
        if key not in self.answers:
            self.answers[key] = ()
            with suppress(ZeroDivisionError):
                self.answers[key] = tuple(self.yours.replicas(key))
        return self.answers[key]


def store_of(yours):
    rows = {key: row if isinstance(row, tuple) else (row,) for key, row in yours.store.items()}
    found = {key.encode(): {one.encode() for one in row if one is not None} for key, row in rows.items()}
    return {key: values for key, values in found.items() if values}


class DesignFacts(oracle.Facts):
    def __init__(self, config, log, lives, calls):
        """`lives` has a Life for the id of each NodeStarting, and `calls` the Calls of each operation."""
        super().__init__(config, log)
        self.lives, self.calls = lives, calls
        self.members = {member.node for member in config.members()}
        self.views, self.old_views = {}, {}  # each node's last Life with these members, and with the last
        self.started_ms, self.stopped_ms, self.believed_ms = {}, {}, {}
        self.changed_ms = 0.0  # of any store
        self.calm = 0  # the number of events up to the last write, start or change of the network
        self.unasked = []  # the Stored and Removed events since then that no request has caused
        self.deleted, self.stood_in = {}, set()  # by node and key

    def take(self, event):
        node, key = event.node, getattr(event, "key", None)
        before = self.data[node].get(key, set()) if key else None
        super().take(event)
        match event:
            case e.NodeStarting():
                if id(event) in self.lives:
                    self.views[node] = self.lives[id(event)]
                    self.data[node] = dict(self.views[node].store)
                self.started_ms[node] = self.changed_ms = event.at_ms
                self.stopped_ms.pop(node, None), self.beliefs.pop(node, None)
            case e.NodeKilled() | e.NodeDied():
                self.state[node] = "down"
                self.stopped_ms.setdefault(node, event.at_ms)  # it may have been paused before
            case e.NodePaused():
                self.stopped_ms[node] = event.at_ms
            case e.Believed():
                self.believed_ms[node, event.peer] = event.at_ms
            case e.MembersChanged():
                self._members_changed(event)
            case e.Stored() | e.Removed():
                self._changed(event, before)
            case e.NodeResumed():
                self.stopped_ms.pop(node)
        is_write = isinstance(event, e.OpEnded) and event.kind != "get"
        if is_write or isinstance(event, e.NodeReady | e.NodeResumed | e.Partitioned | e.LinkChanged):
            self.calm, self.unasked = len(self.events), []

    def _members_changed(self, event):
        if event.phase != "done":
            self.state |= dict.fromkeys(event.stopped, "starting")
        if (members := {member.node for member in event.ring.members}) != self.members:
            self.members, self.old_views, self.views = members, self.views, {}

    def _changed(self, event, before):
        where = event.node, event.key
        if event.op and any(event.node not in replicas for replicas in self.placements(event.key)):
            self.stood_in.add(where)
        if self.has(*where) == before:
            return
        self.changed_ms, self.deleted[where] = event.at_ms, before
        if not event.op:
            self.unasked.append(event)

    def has(self, node, key):
        return self.data[node].get(key, set())

    def placements(self, key):
        """Return the key's replicas as each server sees them. A design that names none has it everywhere."""
        if not self.stage.places:
            return {frozenset(self.members)}
        return {frozenset(life.replicas(key.decode())) for life in self.views.values()} - {frozenset()}

    def all_keys(self):
        return {key for node in self.members for key in self.data[node]}

    def forgets(self):
        return any(len(self.data[node]) > REMEMBERED for node in self.members)


def mismatch(f, nodes):
    """Return a running node whose store isn't what the events say, or ""."""
    return next((name for name, yours in nodes.items() if store_of(yours) != f.data[name]), "")


def number(text):
    return int(text.replace(",", ""))


def percent(text, share):
    return abs(int(text) - 100 * share) <= 0.501


# -- the ring --------------------------------------------------------------------------------------


def sample(life):
    return [set(life.replicas(cart)) for cart in CARTS]


def puts_on(f, key, nodes):
    """If the servers disagree, no sentence names replicas."""
    placements = f.placements(key.encode())
    return named(nodes) in placements and len(placements) == 1


def shares(f, least, most):
    for life in f.views.values():
        copies = Counter(node for replicas in sample(life) for node in replicas)
        each = [copies[node] / len(CARTS) for node in f.members]
        if not (percent(least, min(each)) and percent(most, max(each))):
            return False
    return bool(f.views)


def moved(f, share):
    def share_between(old, new):
        gained = sum(len(after - before) for before, after in zip(sample(old), sample(new), strict=True))
        return gained / sum(map(len, sample(new)))

    return any(
        percent(share, share_between(old, new)) for old in f.old_views.values() for new in f.views.values()
    )


def disagree(f, one, other, count):
    both = zip(sample(f.views[one]), sample(f.views[other]), strict=True)
    return number(count) == sum(a != b for a, b in both)


def are_no_replicas(f, nodes):
    is_stored = all(f.has(node, f.key) for node in named(nodes))
    return is_stored and any(named(nodes).isdisjoint(replicas) for replicas in f.placements(f.key))


def stand_in(f, nodes):
    return are_no_replicas(f, nodes) and all(stands_in(f, node) for node in named(nodes))


def stands_in(f, node):
    """It was asked, and has the last write of its side. A replica is dead or lacks that."""
    side = next((group for group in f.groups if node in group), f.state)
    writes = [x for x in f.ever(e.OpStarted, key=f.key) if x.kind != "get" and x.node in side]
    newest = [x.value for x in writes if oracle.having(f.ops[x.op], e.Stored | e.Removed, {})][-1]
    replicas = set().union(*f.placements(f.key))
    return (
        (node, f.key) in f.stood_in
        and newest in f.has(node, f.key)
        and any(f.state[one] == "down" or newest not in f.has(one, f.key) for one in replicas)
    )


# -- quorums ---------------------------------------------------------------------------------------


def last_requests(f):
    """Return the key's last write, and the last read after it. Either may be None."""
    write = read = None
    for start in f.ever(e.OpStarted, key=f.key):
        write, read = (write, start) if start.kind == "get" else (start, None)
    return write, read


def quorum_calls(f, start):
    """Return the calls of a read's first method or a write's last one, from their last `need` on."""
    shown = len(f.events)
    ends = [at for at, x in enumerate(f.events) if isinstance(x, e.OpEnded) and x.op == start.op]
    calls = [call for call in f.calls[start.op] if call.place < min([*ends, shown])]
    if not calls:
        return []
    method = calls[0 if start.kind == "get" else -1].method
    calls = [call for call in calls if call.method == method]
    return calls[max((at for at, call in enumerate(calls) if call.need is not None), default=0) :]


def answers(f, start):
    """Return the nodes that have counted for certain, and those that may have."""
    certain, possible = set(), set()
    arrived = {x.sender for x in f.ops[start.op] if isinstance(x, e.Delivered) and x.kind.endswith("_ok")}
    for call in quorum_calls(f, start):
        if call.returned is not None and call.end <= len(f.events):
            certain |= call.returned
        else:
            possible |= (arrived | {call.node}) & set(call.asked)
    return certain, certain | possible


def in_question(f, side):
    """Return the start of the request that a sentence is about."""
    write, read = last_requests(f)
    return f.start if f.op else {"Write": write, "Read": read, None: read or write}[side]


def answered(f, side, count, of, method, need):
    start = in_question(f, side)
    calls, (certain, possible) = quorum_calls(f, start), answers(f, start)
    asked = {node for call in calls for node in call.asked}
    said = method, int(of), int(need or 0)
    return said == (calls[0].method, len(asked), calls[0].need or 0) and (
        len(certain) <= int(count) <= len(possible)
    )


def met(f, written, read, both):
    starts = last_requests(f)
    if f.op and f.start is not starts[1]:
        return False
    if not all(oracle.having(f.ops[start.op], e.OpEnded, {"outcome": "ok"}) for start in starts):
        return False
    writers, readers = (answers(f, start)[0] for start in starts)
    return exactly(written, writers) and exactly(read, readers) and exactly(both, writers & readers)


# -- siblings --------------------------------------------------------------------------------------


def held(f, key):
    return {node: values for node in f.members if (values := f.has(node, key.encode()))}


def siblings(f, nodes, count, key):
    having = [node for node, values in held(f, key).items() if len(values) == int(count)]
    return exactly(nodes, having) or (f.forgets() and oracle.among(nodes, having))


def one_value(f, nodes, key, value):
    return exactly(nodes, held(f, key)) and all(one == {value.encode()} for one in held(f, key).values())


def different_values(f, nodes, key):
    stores = held(f, key).values()
    return exactly(nodes, held(f, key)) and {*map(len, stores)} == {1} and len(set().union(*stores)) > 1


# -- beliefs ---------------------------------------------------------------------------------------

STATES = {"running": "up", "dead": "down", "paused": "paused", "starting": "starting"}


def believing(f, peer, belief):
    return [node for node in f.in_state("up") if f.beliefs[node].get(peer) == belief]


def believed(f, peer, state, joint, nodes, belief, others, time):
    """All who believe it dead come first. `but` means that they are wrong."""
    dead, alive = believing(f, peer, "failed"), believing(f, peer, "alive")
    if belief == "dead":
        are_named = exactly(nodes, dead) and exactly(others or "no server", alive)
    else:
        are_named = exactly(nodes, alive) and not dead
    is_right = (belief == "alive") == (state == "running")
    return (
        f.state[peer] == STATES[state]
        and are_named
        and (joint == "and") == is_right
        and (not time or noticed(f, peer, dead, time))
    )


def noticed(f, peer, nodes, time):
    waits = [f.believed_ms[node, peer] - f.stopped_ms[peer] for node in nodes]
    were_there = all(f.started_ms[node] <= f.stopped_ms[peer] for node in nodes)
    return were_there and min(waits) >= 0 and lasts(time, max(waits))


# -- repair ----------------------------------------------------------------------------------------


def deleted(f, node, key, lacking, all_have):
    values = f.deleted.get((node, key.encode()))
    if not values or f.has(node, key.encode()):
        return False
    missing = [{x for x in one if not values <= f.has(x, key.encode())} for one in f.placements(key.encode())]
    return not (lacking or all_have) or any(exactly(lacking or "no server", one) for one in missing)


def differing(f):
    """Return the keys whose replicas differ as all servers see them, and as any server does."""
    verdicts = {
        key: [len({frozenset(f.has(node, key)) for node in one}) > 1 for one in f.placements(key)]
        for key in f.all_keys()
    }
    return sum(all(one) for one in verdicts.values() if one), sum(map(any, verdicts.values()))


def stored_unasked(f, count):
    return number(count) == sum(isinstance(x, e.Stored) for x in f.unasked)


def compared(f, count, some, keys):
    least, most = differing(f)
    if some:
        return int(count or 0) <= most and int(keys) <= len(f.all_keys()) and is_partial(f)
    return least <= int(count or 0) <= most and int(keys) == len(f.all_keys())


def is_partial(f):
    """Return whether the lab has a reason not to know the replicas of some key, or what they have."""
    running = f.in_state("up", "paused")
    unreported = (
        key for key in f.all_keys() if not (f.placements(key) and any(f.has(x, key) for x in running))
    )
    return f.forgets() or f.in_state("starting") or any(unreported)


def differing_pairs(f):
    def shared(node, peer):
        def is_shared(key):
            return not f.stage.places or {node, peer} <= {*f.views[node].replicas(key.decode())}

        return {key: values for key, values in f.data[node].items() if is_shared(key)}

    return [{a, b} for a, b in combinations(f.in_state("up"), 2) if shared(a, b) != shared(b, a)]


def by_checksums(rule):
    """A checksum leaves a moment after its change."""
    return lambda f, *said: f.events[-1].at_ms <= f.changed_ms + PROBE_MS or rule(differing_pairs(f), *said)


def repair_cost(f, cables, messages, size):
    events = f.events[f.calm :]
    updates = {at: x for at, x in enumerate(events) if isinstance(x, e.Updated)}
    pairs = {frozenset((x.node, x.sender)) for x in updates.values() if x.sender}
    sent = [x for x in oracle.having(events[: max(updates)], e.Sent, {"op": ""}) if {x.node, x.to} in pairs]
    said = bool(cables), number(messages), number(size)
    return said == (len(pairs) > 1, len(sent), sum(x.size for x in sent))


def carried(f, to, kind, sender, what):
    """Look ahead, because the film shows the message on its way."""
    stored = []
    for x in (x for x in f.log if x.node == to):
        if isinstance(x, e.Delivered):
            stored.append([] if (x.sender, x.kind) == (sender, kind) else None)
        elif isinstance(x, e.Stored) and stored and stored[-1] is not None:
            stored[-1].append(x)
    if what.endswith(("key", "keys")):
        return any(len({x.key for x in one}) == int(what.split()[0]) for one in stored if one)
    return any(oracle.are(what, [x.value, *x.siblings]) for one in stored if one for x in one)


# -- members ---------------------------------------------------------------------------------------


def change(f, node, how=None):
    """Return the last event of this node's change, if that goes this way."""
    last = oracle.last(f, e.MembersChanged)
    return last if last.node == node and how in (None, "with" if last.joins else "without") else None


def holds(f, node, how):
    return (node in f.members) == (how == "with")


def restarted(f, how, node):
    return holds(f, node, how) and change(f, node, how).stopped and not f.in_state("down")


# fmt: off
RULES = {
    # The ring
    rf"Your code puts {KEY} on {NODES}": puts_on,
    rf"On {NODE}, your method fails for {COUNT} of {SAMPLE}":
        lambda f, node, count: number(count) == sample(f.views[node]).count(set()),
    r"Your mydb_\d\.py, line \d+: (\w+): [\w ]+": lambda f, error: error in oracle.last(f, e.NodeFault).error,
    rf"{NODE} and {NODE} name different replicas for {COUNT} of {SAMPLE}": disagree,
    rf"With the new members, (\d+)% of the copies of {SAMPLE} belong on another server": moved,
    rf"Of {SAMPLE}, a server gets (\d+)% to (\d+)%": shares,
    r"No server has named any replicas yet": lambda f: not f.in_state("up") & f.views.keys(),
    rf"{NODES} (?:stands in for a replica|stand in for replicas)": stand_in,
    rf"{NODES} (?:has a copy, but is not a replica|have copies, but are not replicas)": are_no_replicas,
    # Quorums
    r"Write and read a key\. This picture shows which answers each request waits for"
    r"|When a request waits for answers, you see them here":
        lambda f: last_requests(f) == (None, None),
    rf"{SIDE}(\d+) of (\d+) answered `(\w+)`(?: \((\d+) needed\))?": answered,
    rf"{SIDE}{NODE} waited for no call":
        lambda f, side, node: in_question(f, side).node == node and not quorum_calls(f, in_question(f, side)),
    rf"The write counted {SOME}\. The read counted {SOME}\. (No server|{NODES[1:-1]}) {BE} in both": met,
    rf"{WHO} hears ok(?: for the delete (?:in {TIME}|at once))?(?=\.)":
        lambda f, who, time: oracle.is_client(f, who) and f.end.outcome == "ok" and f.end.kind != "get"
            and (not time or lasts(time, f.end.took_ms)),
    rf"{WHO} gets {VALUES}(?=\.)":
        lambda f, who, found: oracle.is_client(f, who) and oracle.ended(f, "get", "ok")
            and oracle.are(found, f.end.values),
    # Siblings
    rf"{NODES} keeps? (\d+) values of {KEY} side by side, as siblings": siblings,
    r"kvlab remembers only each server's last 64 keys\. Some copies are unknown": lambda f: f.forgets(),
    rf"kvlab doesn't know what {NODES} {HAS} of {KEY}":
        lambda f, nodes, key: oracle.among(nodes, f.in_state("starting")),
    rf"No server has a value of {KEY}": lambda f, key: not held(f, key),
    rf"{NODES} each have one value of {KEY}, but not all the same": different_values,
    rf"{NODES} {HAS} one value of {KEY}: (\w+)": one_value,
    # Beliefs
    r"Right now, no server says that another one is dead":
        lambda f: not any(believing(f, peer, "failed") for peer in f.members),
    rf"{NODE} is (\w+)\. No server has said what it believes about \1":
        lambda f, peer, state: f.state[peer] == STATES[state]
            and not believing(f, peer, "failed") + believing(f, peer, "alive"),
    rf"{NODE} is (\w+), (and|but) {NODES} thinks? it's (alive|dead)\.(?: {NODES} thinks? it's alive\.)?"
    rf"(?: The last of them noticed after {TIME})?": believed,
    # Repair
    rf"{NODE} deletes its copy of {KEY}(?:, while {NODES} {HAS} something else, or nothing"
    r"|(\. All replicas have it))?": deleted,
    r"The replicas (?:differ in (\d+) of|agree on) (the )?(\d+) keys?(?(2) that kvlab remembers)": compared,
    r"The replicas of the only key (?:(differ)|agree)": lambda f, no: compared(f, int(bool(no)), None, 1),
    r"Others may differ": is_partial,
    r"No server has a key to compare": lambda f: not f.all_keys(),
    r"kvlab can compare no key": is_partial,
    r"The running replicas agree on all their keys": by_checksums(lambda pairs: not pairs),
    rf"{NODE} differs from {NODES}": by_checksums(
        lambda pairs, node, others: all(node in pair for pair in pairs)
            and exactly(others, set().union(*pairs) - {node})),
    rf"{NODES} differ(?=\.)": by_checksums(lambda pairs, nodes: pairs == [named(nodes)]),
    r"(\d+) pairs of replicas differ": by_checksums(lambda pairs, count: len(pairs) == int(count)),
    rf"With no request, {COUNT} (?:copy was|copies were) stored": stored_unasked,
    rf"Your servers stored {COUNT} cop(?:y|ies) in the background, without a customer's request":
        stored_unasked,
    rf"Sent on the cable(s)? in use: {COUNT} messages?, {COUNT} bytes": repair_cost,
    rf"{NODE} gets (\w+) from {NODE}, and then stores (\d+ keys?|{VALUES[1:-1]})": carried,
    # Members
    rf"kvlab stops all servers, and starts them (with|without) {NODE}":
        lambda f, how, node: change(f, node, how) and set(change(f, node).stopped) - {node},
    rf"kvlab (starts|removes) {NODE}\. No other server is running":
        lambda f, how, node: change(f, node, "with" if how == "starts" else "without")
            and f.in_state("up", "starting", "paused") <= {node},
    rf"kvlab has restarted the servers (with|without) {NODE}": restarted,
    rf"{NODE} is (a member now|no longer a member)":
        lambda f, node, what: change(f, node) and (node in f.members) == ("now" in what),
    r"Moving the copies is your design's job": lambda f: oracle.last(f, e.MembersChanged).phase == "done",
    rf"The servers can't start (with|without) {NODE}\. (?:The members stay as they were|kvlab starts the old "
    r"members)": lambda f, how, node: change(f, node, how) and not holds(f, node, how),
}
# fmt: on

CLAUSES = [(re.compile(pattern), rule) for pattern, rule in (RULES | call_oracle.RULES).items()]
CLAUSES += oracle.CLAUSES
