"""The kinds of words in commands and conditions: how to read each, write it, and show it in the usage."""

from __future__ import annotations

import re
from typing import Annotated

from kvlab.check.stage_guarantees import GUARANTEES
from kvlab.copies import Key
from kvlab.script.noderef import Groups, NodeName, NodeRef, Others
from kvlab.script.syntax import WordKind
from kvlab.script.token_reader import Reader, duration
from kvlab.text.script_words import OPERATORS, in_quotes, listed, quoted

_RATE = re.compile(r"([0-9]{1,6})/s")


def _pattern(pattern: str, expected: str, shown: str) -> WordKind:
    """Return the kind of words that look like this."""

    def read(r: Reader) -> str:
        word = r.take(expected)
        if not re.fullmatch(pattern, word.text):
            r.wrong(expected, word)
        return word.text

    return WordKind(read, str, shown)


def _rate(r: Reader) -> int:
    word = r.take("a rate, such as 200/s, or stop")
    match = _RATE.fullmatch(word.text)
    if match is None or not 1 <= int(match[1]) <= 10_000:
        r.wrong("a rate from 1/s to 10000/s, such as 200/s", word)
    return int(match[1])


def _pause(r: Reader) -> int:
    word = r.peek()
    if word and not word.text[:1].isdigit():
        r.wrong("a duration such as 2s, or `until`", word)
    return r.duration()


def _speech(r: Reader) -> str:
    text = r.text("a text in quotes")
    if word := r.peek():
        r.fail("expected the end of the line. Put a text with several words in quotes", word)
    return text


def _groups(r: Reader) -> Groups:
    """Read `n1 n2 | n3 n4 n5`."""
    groups: list[list[NodeRef | Others]] = [[]]
    while word := r.peek():
        if word.is_bare("|"):
            if not groups[-1]:
                r.fail("expected a node before `|`", word)
            groups.append([])
            r.at += 1
        elif not word.quoted and "|" in word.text:
            r.fail("expected spaces around `|`", word)
        else:
            node = Others() if r.accept("others") else r.node()
            if any(node in group for group in groups):
                r.fail(f"{node} is here twice. A node can only be on one side of a partition", word)
            groups[-1].append(node)
    if len(groups) < 2 or not groups[-1]:
        r.fail("expected at least two groups of nodes, with `|` between them")
    return tuple(map(tuple, groups))


def _other(r: Reader) -> NodeRef | None:
    """Read the second end of a connection. It may be left out, and then a duration or percentage is next."""
    word = r.peek()
    if word is None or (word.text[:1].isdigit() and "#" not in word.text):
        return None
    r.at -= 1
    first, other = r.node(), r.node()
    if other == first:
        r.fail(f"{first} sends no messages to itself. Name two different nodes", word)
    return other


def _delay(r: Reader) -> tuple[int, int]:
    """Read `80ms` or `80ms+-20ms`."""
    word = r.take("a delay, such as 80ms or 80ms+-20ms")
    delay, sign, jitter = word.text.replace("\u00b1", "+-").partition("+-")
    return r.milliseconds(delay, word, 0), r.milliseconds(jitter, word, 0) if sign else 0


def _offset(r: Reader) -> int:
    word = r.take("how wrong the clock is, such as +5s or -200ms")
    sign = -1 if word.text.startswith("-") else 1
    return sign * r.milliseconds(word.text.removeprefix("-").removeprefix("+"), word, 0)


def _new_node(r: Reader) -> NodeName:
    node = r.node()
    if not isinstance(node, NodeName):
        r.fail("a new node needs its own name, such as n6", r.words[r.at - 1])
    return node


def _nodes(r: Reader) -> tuple[NodeRef, ...]:
    nodes = [r.node()]
    while (word := r.peek()) and not word.is_bare("within"):
        nodes.append(r.node())
    return tuple(nodes)


def _types(r: Reader) -> tuple[str, ...]:
    if r.accept("none"):
        return ()
    types = [str(TYPE.read(r))]
    while r.peek() is not None:
        types.append(str(TYPE.read(r)))
    return tuple(types)


def choice(*names: str) -> WordKind:
    return WordKind(lambda r: r.choice(*names), str, "|".join(names))


def count(shown: str, low: int = 1, high: int = 10**12) -> WordKind:
    return WordKind(lambda r: r.number(low, high), str, shown)


def time(shown: str, low: int = 1) -> WordKind:
    return WordKind(lambda r: r.duration(low), duration, shown)


def share(shown: str) -> WordKind:
    return WordKind(Reader.percent, "{:g}%".format, shown)


def text(expected: str, shown: str) -> WordKind:
    return WordKind(lambda r: r.text(expected), in_quotes, shown)


KEY = WordKind(Reader.key, quoted, "KEY")
VALUE = WordKind(Reader.value, quoted, "VALUE")
OLD_VALUE = WordKind(lambda r: () if r.accept("missing") else (r.value(),), listed, "OLD|missing")
NODE = WordKind(Reader.node, str, "NODE")
NODE_OR_ALL = WordKind(
    lambda r: None if r.peek() is None else r.node(), lambda node: "" if node is None else str(node), "[NODE]"
)
NEW_NODE = WordKind(_new_node, str, "NODE")
OTHER_NODE = WordKind(_other, lambda node: "" if node is None else str(node), "[NODE]")
NODES = WordKind(_nodes, lambda nodes: " ".join(map(str, nodes)), "n1 n2 n3")
GROUPS = WordKind(
    _groups, lambda groups: " | ".join(" ".join(map(str, group)) for group in groups), "n1 n2 | n3 n4 n5"
)
NAME = _pattern(r"[A-Za-z0-9_.-]{1,40}", "a short name of letters and digits, such as ann", "NAME")
ZONE = _pattern(r"[A-Za-z0-9]{1,20}", "a zone: a short word of letters and digits, such as z1", "Z")
TYPE = _pattern(r"[^\W\d]\w*", "a type of message, such as Keep, or a method of your design", "MESSAGE")
TYPES = WordKind(_types, lambda types: " ".join(types) or "none", "MESSAGE...|none")
MESSAGE = _pattern(r"n[0-9]+\.[0-9]+\.[0-9]+", "a message's name, such as n1.0.7", "n1.0.7")
RATE = WordKind(_rate, "{}/s".format, "200/s")
PAUSE = WordKind(_pause, duration, "2s")
SPEECH = WordKind(_speech, in_quotes, '"text"')
DELAY = WordKind(
    _delay, lambda delay: duration(delay[0]) + (f"+-{duration(delay[1])}" if delay[1] else ""), "80ms[+-20ms]"
)
OFFSET = WordKind(_offset, lambda ms: f"{'-' if ms < 0 else '+'}{duration(abs(ms))}", "+5s")
GUARANTEE = choice(*GUARANTEES)

AKey = Annotated[Key, KEY, ""]
ANode = Annotated[NodeRef, NODE, ""]

# In conditions
EQUAL = WordKind(lambda r: r.operator("=", "!="), str, "=")
COMPARED = WordKind(lambda r: r.operator(*OPERATORS), str, "=")
VALUES = WordKind(Reader.values, lambda values: listed(values), "VALUE... | missing")
MAYBE_VIA = WordKind(
    lambda r: r.node() if r.accept("via") else None, lambda node: f"via {node}" if node else "", "[via NODE]"
)
NODE_OR_NONE = WordKind(
    lambda r: None if r.accept("none") else r.node(), lambda node: str(node or "none"), "NODE|none"
)
NODE_OR_TOTAL = WordKind(
    lambda r: None if r.accept("total") else r.node(), lambda node: str(node or "total"), "NODE|total"
)
NODE_OR_MAX = WordKind(
    lambda r: None if r.accept("max") else r.node(), lambda node: str(node or "max"), "NODE|max"
)
ENDING = _pattern(
    r"ok|failed|unknown|[A-Z][A-Za-z]{0,40}",
    "ok, failed, unknown, or the name of an error such as NodeDown",
    "ok|failed|unknown|ErrorName",
)
