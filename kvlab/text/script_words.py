"""Quoting: write each key and value as one word that you can type again, and split a line into words.

Quotes appear only if a word needs them: `milk`, `"tea and honey"`, `""` for an empty value, and `"missing"`
for a value that would otherwise look like no value.

They work as in a shell: 'nothing is special', "with \\" \\\\ \\n \\t, and \\xHH for a byte". Outside
quotes, a backslash makes the next character an ordinary one. `#` starts a comment only at the start of a
word, because `cart:42#1` is a node.

A word's text is a str. A byte that isn't UTF-8, written \\xHH, becomes a lone surrogate (Python's
surrogateescape), and `to_bytes` turns it back into the same byte.
"""

from __future__ import annotations

import re
from collections.abc import Iterable
from functools import partial

import msgspec

OPERATORS = ("=", "!=", "<", "<=", ">", ">=")

RESERVED = {
    *OPERATORS, "|", "get", "siblings", "replicas", "hints", "keys", "repairs", "overwritten", "result",
    "missing", "within", "via",
}  # fmt: skip
"""Words that mean something in a script. In quotes, they are keys or values."""

_PLAIN = re.compile(r"(?!#)[\w.:/@%+*&,;$^?()\[\]{}#-]+")


def to_bytes(text: str) -> bytes:
    """Return the bytes that a word stands for."""
    return text.encode("utf-8", "surrogateescape")


def quoted(data: bytes | str) -> str:
    """Write bytes or text as one word, with quotes only if it needs them."""
    text = data.decode("utf-8", "surrogateescape") if isinstance(data, bytes) else data
    if _PLAIN.fullmatch(text) and text not in RESERVED:
        return text
    return in_quotes(text)


def in_quotes(text: str) -> str:
    """Write text in double quotes."""
    return '"' + "".join(map(_escaped, text)) + '"'


def _escaped(character: str) -> str:
    named = {'"': '\\"', "\\": "\\\\", "\n": "\\n", "\t": "\\t"}
    if character in named:
        return named[character]
    if character.isprintable():
        return character
    return "".join(f"\\x{byte:02x}" for byte in to_bytes(character))


def listed(values: Iterable[bytes | str]) -> str:
    """Write the values of one key, or `missing` if there are none."""
    return " ".join(map(quoted, values)) or "missing"


# -- reading a line -------------------------------------------------------------------------------

# `*+` never steps back. With `*`, the search would remember a place for each character.
_PART = re.compile(
    r"""'(?P<single>[^']*)'|"(?P<double>(?:\\.|[^"\\])*+)"|\\(?P<escaped>.)|(?P<bare>[\w:-]+|[^'"\\])""",
    re.DOTALL,
)
_ESCAPE = re.compile(r'\\(x[0-9a-fA-F]{2}|["\\ntx])')  # as in a shell, other characters keep their backslash
_HALF = re.compile("[\ud800-\udfff]")  # half a character
_CURLY = "\u201c\u201d\u201e\u00ab\u2018\u2019"  # quotes from a word processor


class Misread(Exception):
    """Columns `start` to `end` of a line have a mistake. `usage` shows how to write the command."""

    def __init__(self, message: str, start: int, end: int, usage: str = "") -> None:
        super().__init__(message)
        self.message, self.start, self.end, self.usage = message, start, end, usage


class Word(msgspec.Struct, frozen=True):
    """One word. Columns count from 0, and `end` is the column after the word."""

    text: str
    start: int
    end: int
    quoted: bool = False

    def is_bare(self, *words: str) -> bool:
        """Return whether the word is one of these, without quotes."""
        return not self.quoted and self.text in words


def split(line: str) -> list[Word]:
    """Split a line into words, without its comment. Raises Misread."""
    words = []
    at = 0
    while at < len(line):
        if line[at] in " \t":
            at += 1
        elif line[at] == "#":
            break
        else:
            word = _word(line, at)
            words.append(word)
            at = word.end
    return words


def _word(line: str, start: int) -> Word:
    """Read the word that begins at this column. It may have parts in quotes."""
    if line[start] in _CURLY:
        raise Misread(f'{line[start]} is a curly quote. Use a straight one: "', start, start + 1)
    text, quoted, at = "", False, start
    while at < len(line) and line[at] not in " \t":
        part = _PART.match(line, at)
        if part is None and line[at] == "\\":
            raise Misread("a backslash needs a character after it", at, at + 1)
        if part is None:
            raise Misread(f"this quote is never closed. Add another {line[at]}", at, len(line))
        if half := _HALF.search(line, at, part.end()):
            said = "this isn't UTF-8. Write a byte as \\xHH in double quotes"
            raise Misread(said, half.start(), half.end())
        if part["bare"] and not part["bare"].isprintable():
            unseen = f"the character U+{ord(part['bare']):04X} is invisible"
            raise Misread(f"{unseen}. Remove it, or put it in quotes", at, at + 1)
        if part["double"] is not None:
            text += _ESCAPE.sub(partial(_meant, part.start("double")), part["double"])
        else:
            text += part["single"] or part["escaped"] or part["bare"] or ""
        quoted = quoted or part["bare"] is None
        at = part.end()
    return Word(text, start, at, quoted)


def _meant(start: int, escape: re.Match[str]) -> str:
    """Return the character that a backslash means, in double quotes that begin at this column."""
    if escape[1] == "x":
        at = start + escape.start()
        raise Misread("\\x needs two hexadecimal digits, as in \\x0a", at, at + 2)
    simple = {'"': '"', "\\": "\\", "n": "\n", "t": "\t"}
    return simple.get(escape[1]) or bytes.fromhex(escape[1][1:]).decode("utf-8", "surrogateescape")
