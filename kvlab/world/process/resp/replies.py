"""Turn answers into the bytes of Redis replies."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

OK = b"+OK\r\n"
SHOWN_BYTES_MAX = 128
"""The most bytes of a word that an error repeats."""


class ErrorReply(Exception):
    """An error reply. First come Redis' own words, because clients look for them, then help for people."""


def wrong_number(command: str, what: str = "") -> ErrorReply:
    """Return the error for too many or too few arguments."""
    return ErrorReply(f"ERR wrong number of arguments for '{command.lower()}' command{what and ': '}{what}")


def integer(number: int) -> bytes:
    return b":%d\r\n" % number


def bulk(value: bytes | str) -> bytes:
    """A string of any bytes."""
    if isinstance(value, str):
        value = value.encode("utf-8", "surrogateescape")
    return b"$%d\r\n%b\r\n" % (len(value), value)


def array(replies: Sequence[bytes]) -> bytes:
    """An array of replies that are bytes already."""
    return b"*%d\r\n%b" % (len(replies), b"".join(replies))


def bulks(values: Iterable[bytes | str]) -> bytes:
    """An array of strings."""
    return array([bulk(value) for value in values])


def error(text: str) -> bytes:
    """An error reply. A line break would end it, so it becomes a space."""
    line = text.replace("\r", " ").replace("\n", " ")
    return b"-%b\r\n" % line.encode("utf-8", "backslashreplace")


def text_of(word: bytes) -> str:
    """A word of a request, cut to be shown in an error."""
    return word[:SHOWN_BYTES_MAX].decode("utf-8", "backslashreplace")
