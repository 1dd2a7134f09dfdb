"""Read numbers, times and patterns as Redis does."""

from __future__ import annotations

import re
from collections.abc import Callable

from kvlab.world.process.resp.replies import ErrorReply

_INTEGER = re.compile(rb"0|-?[1-9][0-9]{0,18}").fullmatch

PATTERN_BYTES_MAX = 1024
"""A longer pattern could keep the node busy for minutes."""

EXPIRY = {b"EX": (1000, True), b"PX": (1, True), b"EXAT": (1000, False), b"PXAT": (1, False)}
"""The options that say when a key expires: the unit in ms, and whether it counts from now on."""

_PATTERN = re.compile(rb"(\*+)|(\?)|(\[)(\^?)((?:\\.|[^]]-.|[^]])*+)\]?|\\?(.)", re.DOTALL)
_MEMBER = re.compile(rb"\\(.)|(.)(?:-(.))?", re.DOTALL)
_STAR = b")(?>.*?"
"""A star, as a regular expression that takes the first match. Others make a*a*a*a*b take forever."""


def integer_of(word: bytes, complaint: str = "ERR value is not an integer or out of range") -> int:
    """Return the 64-bit integer in this word. It has no plus, no leading zero and no space."""
    if _INTEGER(word) and -(2**63) <= int(word) < 2**63:
        return int(word)
    raise ErrorReply(complaint)


def moment(command: bytes, option: bytes, amount: bytes, now_ms: int) -> int:
    """Return when a key expires, in ms since 1970, by an option of EXPIRY and its number."""
    unit_ms, relative = EXPIRY[option]
    amount_ms = integer_of(amount) * unit_ms
    at_ms = amount_ms + now_ms * relative
    if amount_ms < -(2**63) or at_ms >= 2**63:
        raise ErrorReply(
            f"ERR invalid expire time in '{command.decode().lower()}' command: it's too far away"
        )
    return at_ms


def glob(pattern: bytes) -> Callable[[bytes], object]:
    """Return a test for keys: `*` is any bytes, `?` one byte, `[a-z]` and `[^a]` one of a set, `\\\\` quotes.

    Raises ErrorReply for a pattern longer than PATTERN_BYTES_MAX.
    """
    if len(pattern) > PATTERN_BYTES_MAX:
        raise ErrorReply(f"ERR this pattern has {len(pattern)} bytes. The limit is {PATTERN_BYTES_MAX}")
    before, star, end = _PATTERN.sub(_translated, pattern).rpartition(_STAR)
    return re.compile(b"(?>%b).*%b" % (before, end) if star else end, re.DOTALL).fullmatch


def _translated(found: re.Match[bytes]) -> bytes:
    """Return a part of a pattern as a regular expression."""
    star, any_byte, a_set, negated, members, byte = found.groups()
    if star:
        return _STAR
    if any_byte:
        return b"."
    if not a_set:
        return re.escape(byte)
    ranges = b""
    for quoted, first, last in _MEMBER.findall(members):
        low, high = sorted((quoted or first, quoted or last or first))
        ranges += b"%b-%b" % (re.escape(low), re.escape(high))
    return b"[%b%b]" % (negated, ranges) if ranges else b"." if negated else b"(?!)"
