"""Reader: take the words of a line from the left, and check what each one is."""

from __future__ import annotations

import difflib
import re
from collections.abc import Iterator, Mapping, Sequence
from fractions import Fraction
from types import MappingProxyType
from typing import NoReturn

from kvlab.errors import listed
from kvlab.script.noderef import NodeName, NodeRef, Outside, ReplicaOf, WithRole
from kvlab.text.script_words import OPERATORS, Misread, Word, quoted, to_bytes

DURATION_MAX_MS = 24 * 3_600_000

_UNIT_MS = {"ms": 1, "s": 1000, "m": 60_000, "h": 3_600_000}
_DURATION = re.compile(r"([0-9]{1,9}(?:\.[0-9]{1,3})?)(ms|s|m|h)")
_SIZE = re.compile(r"([0-9]{1,12})\s*([kmg]?)b?")
_NUMBER = re.compile(r"[0-9]{1,12}")
_PERCENT = re.compile(r"([0-9]{1,3}(?:\.[0-9]{1,2})?)%")
_NODE = re.compile(r"n[1-9][0-9]{0,5}")
_FOLLOWER = re.compile(r"follower([1-9]?)")
_PLACE = re.compile(r"(.*)#([0-9]{1,3}|out)", re.DOTALL)


def duration(ms: int) -> str:
    """Write milliseconds as in a script: 1m, 2s, 80ms."""
    for unit, length in (("m", 60_000), ("s", 1000)):
        if ms and ms % length == 0:
            return f"{ms // length}{unit}"
    return f"{ms}ms"


def ms_in(text: str) -> Fraction | None:
    """Read a duration, such as 1.5s. Returns None for something else."""
    found = _DURATION.fullmatch(text)
    return None if found is None else Fraction(found[1]) * _UNIT_MS[found[2]]


A_SIZE = "a number of bytes such as 65536, 64kb or 100mb"


def bytes_in(text: str) -> int | None:
    """Read a size, such as 64kb. Returns None for something else."""
    found = _SIZE.fullmatch(text.strip().lower())
    return None if found is None else int(found[1]) * 1024 ** " kmg".index(found[2] or " ")


class Reader:
    """The words of one line. All methods raise Misread."""

    def __init__(self, line: str, words: Sequence[Word]) -> None:
        self.words = list(words)
        self.at = 0
        self.end_of_line = words[-1].end if words else len(line)
        self.usage = ""
        self._value_ends: int | None = None  # the place of the word after the last value

    def peek(self) -> Word | None:
        """Return the next word without taking it, or None."""
        return self.words[self.at] if self.at < len(self.words) else None

    def take(self, expected: str) -> Word:
        """Take the next word, whatever it is."""
        word = self.peek()
        if word is None:
            self.fail(f"expected {expected} here, but the line ends")
        self.at += 1
        return word

    def fail(self, message: str, word: Word | None = None) -> NoReturn:
        """Raise Misread at this word, or at the end of the line."""
        start, end = (word.start, word.end) if word else (self.end_of_line, self.end_of_line + 1)
        raise Misread(message, start, max(end, start + 1), self.usage)

    def wrong(self, expected: str, word: Word, names: Sequence[str] = (), advice: str = "") -> NoReturn:
        """Raise Misread, because this word isn't what was expected. Suggests the nearest of `names`."""
        close = difflib.get_close_matches(word.text[:40], names, n=1)
        meant = f". Did you mean {close[0].rstrip('=')}?" if close else advice
        self.fail(f"expected {expected}, not {shortened(word)}{meant}", word)

    def accept(self, keyword: str) -> bool:
        """Take the next word if it's this one, without quotes."""
        word = self.peek()
        found = word is not None and word.is_bare(keyword)
        if found:
            self.at += 1
        return found

    def require(self, keyword: str) -> None:
        """Take the next word, which must be this one."""
        word = self.take(f"`{keyword}`")
        if not word.is_bare(keyword):
            self.wrong(f"`{keyword}`", word, [keyword])

    def done(self) -> None:
        """Check that there are no more words."""
        if word := self.peek():
            self.wrong("the end of the line", word)

    def options(self, *names: str, earlier: Mapping[str, str] = MappingProxyType({})) -> Iterator[str]:
        """Take options up to the end of the line. Each can appear once, and the caller reads its value.

        If a name ends in `=`, the script has `name=value`. Then the value becomes the next word. `earlier`
        has old names, and what they are called now.
        """
        seen: set[str] = set()
        while names and (word := self.peek()):
            typed = "" if word.quoted and "=" not in word.text else word.text
            if "=" in typed:
                typed = typed[: typed.index("=") + 1]
            name = earlier.get(typed, typed)
            if name not in names:
                listed = ", ".join(name + ("..." if name.endswith("=") else "") for name in names)
                after_value = self.at == self._value_ends and "=" not in typed
                advice = ". Put a value with spaces in quotes" if after_value else ""
                self.wrong(f"one of {listed}, or the end of the line", word, names, advice)
            if name in seen:
                self.fail(f"`{name.rstrip('=')}` is here twice", word)
            seen.add(name)
            if name.endswith("="):
                start = word.start + len(typed)
                if start == word.end:
                    self.fail(f"expected a value after `{typed}`", word)
                self.words[self.at] = Word(word.text[len(typed) :], start, word.end, word.quoted)
            else:
                self.at += 1
            yield name

    # -- what a word can mean --------------------------------------------------------------------

    def key(self) -> bytes:
        word = self.take("a key")
        if not word.text:
            self.fail("a key can't be empty", word)
        return to_bytes(word.text)

    def value(self) -> bytes:
        self._value_ends = self.at + 1
        return to_bytes(self.take("a value").text)

    def text(self, expected: str) -> str:
        word = self.take(expected)
        try:
            return to_bytes(word.text).decode()
        except UnicodeDecodeError:
            self.fail("expected text in UTF-8, but these bytes aren't", word)

    def node(self) -> NodeRef:
        expected = "a node, such as n1, cart:42#2 or cart:42#out"
        word = self.take(expected)
        if _NODE.fullmatch(word.text):
            return NodeName(word.text)
        if word.text == "leader":
            return WithRole()
        if follower := _FOLLOWER.fullmatch(word.text):
            return WithRole(int(follower[1] or 1))
        match = _PLACE.fullmatch(word.text)
        if match is None or not match[1]:
            self.wrong(expected, word)
        key = to_bytes(match[1])
        if match[2] == "out":
            return Outside(key)
        if int(match[2]) == 0:
            self.fail("replicas are counted from 1. The first is #1", word)
        return ReplicaOf(key, int(match[2]))

    def number(self, low: int = 0, high: int = 10**12) -> int:
        expected = f"a whole number, {low} to {high}" if high < 10**12 else f"a whole number, {low} or more"
        word = self.take(expected)
        if not _NUMBER.fullmatch(word.text) or not low <= int(word.text) <= high:
            self.wrong(expected, word)
        return int(word.text)

    def choice(self, *names: str) -> str:
        word = self.take("one of " + ", ".join(names))
        if word.text not in names:
            self.wrong(f"one of {', '.join(names)}", word, names)
        return word.text

    def duration(self, low: int = 1) -> int:
        """Read a duration. Returns milliseconds."""
        word = self.take("a duration, such as 2s or 80ms")
        return self.milliseconds(word.text, word, low)

    def milliseconds(self, text: str, word: Word, low: int) -> int:
        """Convert this part of a word to whole milliseconds."""
        if (ms := ms_in(text)) is None:
            hint = ". The unit is missing" if _NUMBER.fullmatch(text) else ""
            self.wrong(f"a duration, such as 2s, 80ms or 1m{hint}", word)
        if ms.denominator != 1 or not low <= ms <= DURATION_MAX_MS:
            longest = DURATION_MAX_MS // _UNIT_MS["h"]
            self.wrong(f"a duration of whole milliseconds, {low}ms to {longest}h", word)
        return int(ms)

    def size(self) -> int:
        """Read a number of bytes."""
        word = self.take(A_SIZE)
        if (size := bytes_in(word.text)) is None:
            self.wrong(A_SIZE, word)
        return size

    def percent(self) -> float:
        word = self.take("a percentage, such as 10%")
        match = _PERCENT.fullmatch(word.text)
        if match is None or float(match[1]) > 100:
            self.wrong("a percentage from 0% to 100%", word)
        return float(match[1])

    def operator(self, *operators: str) -> str:
        expected = listed(operators, "or")
        word = self.take(f"a comparison ({expected})")
        if not word.is_bare(*operators):
            if not word.quoted and any(operator in word.text for operator in OPERATORS):
                if not word.text.strip("".join(OPERATORS)):
                    self.fail(f"`{word.text}` makes no sense here. Expected {expected}", word)
                self.fail("expected spaces around the comparison, as in: get cart:42 = milk", word)
            self.wrong(f"a comparison ({expected})", word)
        return word.text

    def values(self) -> tuple[bytes, ...]:
        """Read one or more values, or the word `missing`, which means ()."""
        if self.accept("missing"):
            return ()
        values = [self.value()]
        while (word := self.peek()) and not word.is_bare("within"):
            if word.is_bare("missing"):
                self.fail("`missing` must be alone. To use it as a value, put it in quotes", word)
            values.append(self.value())
        return tuple(values)


def shortened(word: Word) -> str:
    """Shorten a word for a message."""
    return quoted(word.text if len(word.text) <= 40 else word.text[:40] + "...")
