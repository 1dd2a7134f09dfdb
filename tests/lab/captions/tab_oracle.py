"""The oracle's rules for what the tabs after the picture say. They share no code with the lab either."""

import math
import re

from kvlab.trace import events as e
from tests.lab.captions.anomaly_oracle import RULES as ANOMALY_RULES
from tests.lab.captions.oracle import BE, ITEM, NODE, NODES, TIME, among, lasts, named
from tests.lab.captions.oracle import RULES as SCENE_RULES

WRITES = r"(n\d+:\d+(?:(?:, | and )n\d+:\d+)*)"
VALUE = r"(a delete|[\w$,.]*\w)"
VALUES = r"([\w$,.]*\w(?: and [\w$,.]*\w)*)"
CUT_OFF = "…"


def values(text):
    return {value.encode() for value in text.split(" and ")} - {b"a delete"}


def writes(text):
    return set(re.findall(r"n\d+:\d+", text or ""))


def reported(f):
    """Return each node's last Stored or Removed of the key, if it has a value or a tombstone."""
    last = {node: keys[f.key] for node, keys in f.reported.items() if f.key in keys}
    return {node: event for node, event in last.items() if isinstance(event, e.Stored) or event.copy}


def values_of(event):
    return {event.value, *event.siblings} if isinstance(event, e.Stored) else set()


def compared(f):
    """Return the values on each replica that runs."""
    replicas = f.replicas(f.key) if f.stage.ring else f.state
    running = (f.in_state("up", "paused") | f.in_state("starting") & set(reported(f))) & set(replicas)
    return {node: values_of(reported(f)[node]) if node in reported(f) else None for node in running}


def equal(f, count):
    found = list(compared(f).values())
    return len(found) == count and None not in found and all(one == found[0] for one in found)


def have_equal_copies(f, nodes):
    found = [compared(f).get(node) for node in named(nodes)]
    return None not in found and all(one == found[0] for one in found)


def may_be_unknown(f, node):
    """Return whether the node may have a copy that isn't among the last 64 that it has reported."""
    if f.state[node] in ("down", "left"):
        return False
    if own := reported(f).get(node):
        return sum(one.at_ms >= own.at_ms for one in f.reported[node].values()) > 64
    if f.state[node] == "starting" or len(f.reported[node]) > 64:
        return True
    return f.ever(e.NodeReady, node=node)[-1].kept_keys > len(f.reported[node])


def name(dot):
    return f"{dot.actor.partition('.')[0]}:{dot.count}"


def siblings(event):
    return {name(one.dot): one for one in event.copy.siblings}


def has_seen(event, dot):
    context = event.copy.context
    return dot in context.dots or dict(context.clock).get(dot.actor, 0) >= dot.count


def replaced(f, dot):
    """Return whether some copy has seen this write, and doesn't have it."""
    copies = reported(f).values()
    return any(has_seen(one, dot) and dot not in [has.dot for has in one.copy.siblings] for one in copies)


def behind_by_clock(f, nodes, old, missing):
    others = {has.dot for one in reported(f).values() for has in one.copy.siblings}
    for node in named(nodes):
        mine = {has.dot for has in reported(f)[node].copy.siblings}
        if writes(old) != {name(dot) for dot in mine if replaced(f, dot)}:
            return False
        if writes(missing) != {name(dot) for dot in others - mine if not replaced(f, dot)}:
            return False
    return True


def behind_by_time(f, nodes, time, value):
    newest = max(reported(f).values(), key=lambda one: (one.copy.timestamp_ms, one.copy.value or b"\xff"))
    by_ms = [newest.copy.timestamp_ms - reported(f)[node].copy.timestamp_ms for node in named(nodes)]
    return values(value) == values_of(newest) and all(lasts(time or "0.0 ms", ms) for ms in by_ms)


def behind_by_log(f, nodes, mine, ahead, most):
    has = {node: values_of(event) for node, event in reported(f).items()}
    return int(mine) < int(most) == f.committed[ahead] == max(f.committed.values()) and all(
        f.committed.get(node, 0) == int(mine) and has.get(node) != has.get(ahead) for node in named(nodes)
    )


def stored_as(f, write, value):
    found = [has for one in reported(f).values() for has in one.copy.siblings if name(has.dot) == write]
    return any({has.value} - {None} == values(value) for has in found)


def concurrent(f, text):
    pairs = re.findall(rf"(n\d+:\d+) \({VALUE}\)", text)
    return len(pairs) > 1 and all(stored_as(f, write, value) for write, value in pairs)


def unordered(f):
    if f.stage.journal:  # only while a node carries out an entry
        ahead = [node for node, index in f.committed.items() if index == max(f.committed.values())]
        return len({frozenset(values_of(reported(f).get(node))) for node in ahead}) > 1
    return not any(one.copy for one in reported(f).values())


def counted_last(f, node):
    """Return whether this answer was in time, and the one before it didn't complete the operation."""
    own = f.all(e.AnsweredItself, node=f.start.node)
    times = {one.node: one.at_ms for one in own if one.at_ms <= f.end.at_ms}  # later, it repairs itself
    for request in f.asked():
        if request.node == f.start.node and f.answered(request):
            replies = {one.msg for one in f.all(e.Sent, answers=request.msg)}
            times[request.to] = min(one.at_ms for one in f.all(e.Delivered) if one.msg in replies)
    if node is None:  # its own
        return all(at_ms >= f.end.at_ms - 1 for by, at_ms in times.items() if by != f.start.node)
    return node in times and max(times.values()) - times[node] <= 1


def not_waited_for(f, nodes):
    return named(nodes) == {one.to for one in f.asked()} - {one.to for one in f.asked() if f.answered(one)}


def waited_in_vain(f, nodes):
    late = [one for one in f.asked() if one.at_ms + f.config.timeout_ms - 1 <= f.end.at_ms]
    return among(nodes, [one.to for one in late])


def is_a(f, kind, /, **fields):
    return isinstance(f.event, kind) and all(getattr(f.event, key) == is_ for key, is_ in fields.items())


def is_heartbeat(f, kind):
    return not f.stage.calls and kind in ("Beat", "Heard", "Gossip", "Gossiped", "Heartbeat", "Followed")


def flying(f, *, heartbeats):
    """Return the messages without an end. One for a paused node may never get one: it's given up."""
    found = [one for msg, one in f.sent.items() if msg not in f.landed]
    slow = {pair: link.delay_ms for pair, link in f.links.items()}
    young = [one for one in found if f.now_ms <= one.at_ms + 8000 + slow.get((one.node, one.to), 0)]
    return [one for one in young if is_heartbeat(f, one.kind) == heartbeats]


def is_for(f, sent, kind, place):
    """Return whether the message belongs to the operation with this number, or else to none."""
    if kind == CUT_OFF:
        return True
    if place is None:
        return not sent.op
    return list(f.ops)[-200:][int(place) - 1] == sent.op and f.ops[sent.op][0].kind == kind


def says_its_values(f, sent, says):
    """Return whether these words name the groceries and the amounts in the message, and no others."""
    if f.stage.calls:
        return sent.shown.startswith(re.sub(r"^: (returns|raises) (None$)?|^\(|\)$|…$", "", says or ""))
    writes = [entry.write for entry in sent.raft.entries] + [sent.raft.write] if sent.raft else []
    carried = b" ".join([*(sent.values or ()), *(write.value or b"" for write in writes if write)]).decode()
    whole_words = re.sub(r"\w*…$", "", says or "")
    true, said = (re.findall(ITEM, text) for text in (carried, whole_words))
    return said == (true[: len(said)] if says and says.endswith("…") else true)


def listed_in_flight(f, age, sender, to, kind, says, op_kind, op):
    found = [one for one in flying(f, heartbeats=False) if (one.node, one.to, one.kind) == (sender, to, kind)]
    fitting = [sent for sent in found if is_for(f, sent, op_kind, op) and says_its_values(f, sent, says)]
    return any(age is None or lasts(age, f.now_ms - sent.at_ms) for sent in fitting)


def landings(f, time, sender, to, kind, says, op_kind, op):
    at_ms = float(time) * 1000
    ends = [(end, f.sent[msg]) for msg, end in f.landed.items() if abs(end.at_ms - at_ms) < 5.1]
    fitting = [(end, sent) for end, sent in ends if (sent.node, sent.to, sent.kind) == (sender, to, kind)]
    fitting = [(end, sent) for end, sent in fitting if says_its_values(f, sent, says)]
    return [end for end, sent in fitting if is_for(f, sent, op_kind, op) and not is_heartbeat(f, kind)]


def listed_as_arrived(f, *row):
    return any(isinstance(end, e.Delivered) for end in landings(f, *row))


def listed_as_lost(f, time, sender, to, reason, *message):
    why = {"the network is cut": "partition", "the link loses messages": "loss"}.get(reason, "receiver down")
    return any(getattr(end, "why", "") == why for end in landings(f, time, sender, to, *message))


def listed_as_lost_and_cut(f, time, sender, to, reason, kind, rest):
    """Judge a row that ends before the number of its operation. If its key begins, its values are whole."""
    says = re.split(r" (?:cart\b|for (?:put|get|delete))", rest)[0]
    return listed_as_lost(f, time, sender, to, reason, kind, says, CUT_OFF, None)


def none_landed(f, how):
    return not any(isinstance(end, how) and not is_heartbeat(f, end.kind) for end in f.landed.values())


def last_second(f):
    """Return the outcome and the time of each operation that ended in the last four full quarters."""
    end_ms, found = f.now_ms // 250 * 250, []
    for start, *rest in f.ops.values():
        ends = [(one.at_ms, one.outcome) for one in rest if isinstance(one, e.OpEnded)]
        if not ends:
            kills = [one for one in f.ever(e.NodeKilled, node=start.node) if one.at_ms >= start.at_ms]
            ends = [(one.at_ms, "unknown") for one in kills[:1]]
        found += [(how, at_ms - start.at_ms) for at_ms, how in ends if end_ms - 1000 <= at_ms < end_ms]
    return found


def percentile_ms(f, share):
    times = sorted(ms if how == "ok" else math.inf for how, ms in last_second(f))
    return times[math.ceil(len(times) * int(share) / 100) - 1]


def is_percentile(f, share, time):
    if (true_ms := percentile_ms(f, share)) == math.inf:
        return False
    return abs(float(time) - true_ms) <= 0.05 * true_ms + (0.051 if "." in time else 0.51)


def is_its_line(f):
    return f.event.line == f.line and (f.event.file or f.file) == f.file


def sent_it(f, msg):
    return f.sent[msg].line == f.line


def is_handler(f, kind):
    """Return whether the line begins the method for this kind of message. A heartbeat is an empty Append."""
    name = "Append" if f.stage.elections and kind == "Heartbeat" else kind
    return re.search(rf"def (on)?{name.replace('_', '')}\(", f.code.replace("_", ""), re.IGNORECASE)


def is_called(f):
    own = "cas" if f.stage.calls else "write"
    return f"def {own if f.start.write else f.start.kind}(" in f.code


LETTER = r"(\w+)([:(].*?)?(?: \w+:\d+)? (?:background|for (put|get|delete) (\d+))"
MESSAGE = rf"{NODE} → {NODE} {LETTER}"
LOST = rf"([\d.]+) s {NODE} ✗ {NODE} (the network is cut|the link loses messages|the receiver is dead):"

# fmt: off
RULES = {
    **ANOMALY_RULES,
    **{pattern: rule for pattern, rule in SCENE_RULES.items() if " gets (nothing" in pattern},
    # The copies of a key
    rf"{NODES} {BE} behind: no copy yet":
        lambda f, nodes: reported(f) and among(nodes, [x for x, has in compared(f).items() if has is None]),
    rf"{NODES} {BE} behind: (?:its timestamp is {TIME} older|the timestamps are equal and its value is "
    rf"smaller), so {VALUE} replaces it": behind_by_time,
    rf"{NODES} {BE} behind: the timestamps are equal, and then a delete wins":
        lambda f, nodes: behind_by_time(f, nodes, None, "a delete"),
    rf"{NODES} {BE} behind: at entry (\d+) of the log, while {NODE} has committed entry (\d+)": behind_by_log,
    rf"{NODES} {BE} behind: (?:{WRITES} {BE} replaced)?(?: and )?(?:{WRITES} {BE} missing)?\.":
        behind_by_clock,
    r"CONCURRENT: (.+?)\. (?:Neither|No) writer had seen the other value\. A read returns (?:both|all), and "
    r"the write after it replaces (?:both|all)": concurrent,
    rf"(n\d+:\d+) \({VALUE}\) replaces what its writer had seen": stored_as,
    r"Only one replica that runs has reported a copy": lambda f: equal(f, 1),
    rf"{NODES} (?:has a copy|have equal copies)": have_equal_copies,
    rf"The lab doesn't know what {NODES} ha(?:s|ve)(?:\. It remembers at most 64 keys of each node)?":
        lambda f, nodes: all(may_be_unknown(f, node) for node in named(nodes)),
    r"Both copies are equal": lambda f: equal(f, 2),
    r"All (\d+) copies are equal": lambda f, count: equal(f, int(count)),
    r"The copies differ, and nothing on them says which is newer":
        lambda f: unordered(f) and len({frozenset(values_of(x)) for x in reported(f).values()}
            | {frozenset() for has in compared(f).values() if has is None}) > 1,
    r"The copies have the same writes, but a value has expired on only some of them":
        lambda f: len({frozenset(siblings(reported(f)[node])) for node in compared(f)}) == 1
            and any(x.lives_ms for x in f.ever(e.Stored, key=f.key)),
    r"Chapter 5 adds timestamps": lambda f: f.stage.number in (3, 4),
    r"No node stores this key":
        lambda f: not reported(f) and not any(key == f.key for of in f.hints.values() for _, key in of),
    r"No replica that runs has reported a copy": lambda f: set(map(type, compared(f).values())) != {set}
        and not any(compared(f).values()),
    rf"{NODE} is dead, and its memory is gone":
        lambda f, node: f.state[node] == "down" and not f.config.durable,
    rf"{NODE} is dead\. Its disk has {VALUES}":
        lambda f, node, text: f.config.durable and f.state[node] == "down" and values(text) in [
            f.data[node].get(f.key), *(of for (_, key), of in f.hints[node].items() if key == f.key)],
    rf"{NODE} is dead": lambda f, node: f.state[node] == "down",
    # The result of an operation
    rf"waiting(?: for {NODES})?, \d+ ms":
        lambda f, nodes: not f.all(e.OpEnded)
            and among(nodes or "0", [x.to for x in f.asked() if not f.answered(x)]),
    rf"unknown, [a-z, ]+: {NODE} went down before it answered":
        lambda f, node: f.start.node == node and f.ever(e.NodeKilled, node=node),
    r"(failed|unknown), (certainly not written|maybe written, maybe not|no value came back): (.*)":
        lambda f, outcome, data, text: f.end.outcome == outcome and text[:20] in f.end.text
            and data[0] == ("n" if f.end.kind == "get" else "c" if outcome == "failed" else "m"),
    rf"ok(?:: (?:no such key|{VALUES}))?, ([\d.]+ ms)":
        lambda f, text, time: f.end.outcome == "ok" and lasts(time, f.end.took_ms)
            and (f.end.kind != "get" or values(text or "a delete") == set(f.end.values)),
    r"No other node was asked": lambda f: not f.asked(),
    rf"It waited for {NODES} until the timeout": waited_in_vain,
    rf"The last answer that counted was (?:its own|from {NODE})": counted_last,
    rf"It didn't wait for {NODES}": not_waited_for,
    # One of its events
    r"gets the request": lambda f: is_a(f, e.OpStarted),
    r"answers: (\w+)": lambda f, outcome: is_a(f, e.OpEnded, outcome=outcome),
    rf"stores (?:(\S+) = )?{VALUES}":
        lambda f, key, text: is_a(f, e.Stored, key=key.encode() if key else f.key)
            and values(text) == values_of(f.event),
    r"removed (\S+) \((\w+)\)":
        lambda f, key, why: is_a(f, e.Removed, key=f.key if key == "it" else key.encode(), why=why),
    rf"repaired {NODE}": lambda f, peer: is_a(f, e.Repaired, peer=peer),
    rf"hint for {NODE} (\w+)": lambda f, owner, what: is_a(f, e.Hinted, owner=owner, what=what),
    r"logs entry (\d+), term (\d+)":
        lambda f, index, term: (f.event.entry.index, f.event.entry.term) == (int(index), int(term)),
    r"commits up to entry (\d+)": lambda f, index: is_a(f, e.Committed, index=int(index)),
    r"carries out entry (\d+): (.+)":
        lambda f, index, verdict: is_a(f, e.Applied, index=int(index), verdict=verdict),
    # Messages
    r"IN FLIGHT (\d+)(?:, oldest first)?(?: (\d+) heartbeats? hidden)?":
        lambda f, shown, hidden: int(shown) == len(flying(f, heartbeats=False))
            and int(hidden or 0) == len(flying(f, heartbeats=True)),
    r"(No message is|Only heartbeats are) in flight": lambda f, none: not flying(f, heartbeats=False)
        and bool(flying(f, heartbeats=True)) == none.startswith("Only"),
    r"Without delays, a message takes 3 ms at most\. To catch some, .*? repeat it \(t\)":
        lambda f: len(f.state) > 1 and (f.ever(e.LinkChanged) or f.ever(e.NodePaused)
            or all(end.at_ms - f.sent[msg].at_ms <= 3.001 for msg, end in f.landed.items())),
    r"A single node sends no messages": lambda f: len(f.state) - len(f.in_state("left")) == 1,
    rf"(?:{TIME} ago|in [\d.]+ m?s) {MESSAGE}": listed_in_flight,
    rf"([\d.]+) s {MESSAGE}": listed_as_arrived,
    rf"{LOST} (\w+)([^✗]*…)(?= [\d.]+ s |$)": listed_as_lost_and_cut,
    rf"{LOST} {LETTER}": listed_as_lost,
    r"LAST ARRIVED, (?:(without heartbeats)|the last request's first)( none yet)?":
        lambda f, without, none: bool(without) != f.stage.calls and bool(none) == none_landed(f, e.Delivered),
    r"LOST: messages that never arrive( none yet)?":
        lambda f, none: bool(none) == none_landed(f, e.MessageDropped),
    # The load
    r"last second: (\d+) ok (\d+) failed (\d+) unknown":
        lambda f, *counts: [*map(int, counts)]
            == [[how for how, _ in last_second(f)].count(how) for how in ("ok", "failed", "unknown")],
    r"p(50|99) ([\d.]+) ms": is_percentile,
    r"p(50|99) ✗": lambda f, share: percentile_ms(f, share) == math.inf,
    # What an event has to do with a line of code
    r"is sent from here": lambda f: is_a(f, e.Sent) and is_its_line(f),
    r"is stored here": lambda f: is_a(f, e.Stored) and is_its_line(f),
    r"is removed here": lambda f: is_a(f, e.Removed) and is_its_line(f),
    r"is raised here": lambda f: f.event.outcome != "ok" and is_its_line(f),
    r"begins here": lambda f: is_a(f, e.OpStarted) and is_called(f),
    r"has ended": lambda f: is_a(f, e.OpEnded) and is_called(f),
    r"was sent from here": lambda f: is_a(f, e.MessageDropped)
        and (f.sent[f.event.msg].answers or sent_it(f, f.event.msg)),
    r"arrives here": lambda f: is_a(f, e.Delivered) and is_handler(f, f.event.kind),
    r"happens here": lambda f: is_a(f, e.Hinted) and is_handler(f, "KeepHint"),
    r"is created here": lambda f: f"return {f.event.kind}(" in f.code,
    r"is the answer from here": lambda f: is_handler(f, f.sent[f.event.answers].kind),
    r"answers what this line sent": lambda f: sent_it(f, f.sent[f.event.msg].answers),
    r"comes after this line": lambda f: any(
        getattr(one, "line", 0) == f.line and one.node == f.event.node and one.at_ms <= f.event.at_ms
        for one in f.ops[f.op]),
}
# fmt: on

CLAUSES = [(re.compile(pattern), rule) for pattern, rule in RULES.items()]
