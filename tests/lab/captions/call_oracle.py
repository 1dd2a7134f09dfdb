"""The rules for the sentences about a design's calls, and about how its requests end."""

from kvlab.trace import events as e
from tests.lab.captions.oracle import (
    NODE,
    NODES,
    TIME,
    VALUES,
    WHO,
    WRITE,
    among,
    are,
    ended,
    lasts,
    store,
    writes,
)


def messages(f, kind, **fields):
    return [one for one in f.ever(e.Sent, **fields) if one.kind == kind]


def lost(f, sent, nodes, end):
    gone = {one.msg for one in f.log if isinstance(one, e.MessageDropped)}
    arrived = {one.msg for one in f.log if isinstance(one, e.Delivered)}
    return not nodes or among(nodes, [getattr(x, end) for x in sent if x.msg in gone or x.msg not in arrived])


def called(f, node, method, shown, to, never):
    sent = [one for one in messages(f, method, node=node, answers="") if shown in (None, one.shown)]
    return among(to, [one.to for one in sent]) and lost(f, sent, never, "to")


def returned(f, nodes, method, how, shown, never):
    kind = f"{method}_ok" if how == "returns" else f"{method}_no"
    sent = [x for x in messages(f, kind) if shown in (x.shown or "None", "something long")]
    return among(nodes, [one.node for one in sent]) and lost(f, sent, never, "node")


# fmt: off
RULES = {
    rf"{NODE} calls (\w+)(?:\((.*)\))? on {NODES}\.(?: It never reaches {NODES})?": called,
    rf"On {NODES}, (\w+) (returns|raises) (.*?)\.(?: The answer of {NODES} is lost\.)?$": returned,
    rf"{NODE} now shows “(\w+)”": lambda f, node, label: f.ever(e.Labeled, node=node)[-1].label == label,
    rf"{NODE} is dead\. Only its store and its disk are left": lambda f, node: f.state[node] == "down",
    rf"{NODE} is back, with (\d+) keys? in its store": lambda f, node, keys: len(f.data[node]) == int(keys),
    rf"{WHO} hears ok (?:in {TIME}|at once)(?:\. Now {NODES} ha(?:s|ve) {WRITE})?":
        lambda f, who, time, nodes, value: ended(f, "put", "ok") and lasts(time or "0 ms", f.end.took_ms)
            and (not nodes or (writes(f, value) and store(f, nodes, value))),
    rf"{WHO} gets {VALUES} from {NODE}(?: in {TIME}| at once)?":
        lambda f, who, found, via, time: are(found, f.end.values) and f.end.node == via,
    rf"{WHO} gets (?:no ok|an error after {TIME}): .*": lambda f, who, time: f.end.outcome != "ok",
    rf"{WHO} hears that nothing was written: .*": lambda f, who: f.end.outcome == "failed",
}
# fmt: on
