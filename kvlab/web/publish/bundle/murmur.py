"""MurmurHash3 in Python: the `mmh3` package can't run in a browser. The site installs this file as `mmh3`.

Source: Austin Appleby's MurmurHash3_x86_32 and MurmurHash3_x64_128, which are public domain. A test compares
both with the real package.
"""

from __future__ import annotations

from collections.abc import Callable
from functools import lru_cache

MASK = 0xFFFF_FFFF_FFFF_FFFF
FIRST, SECOND = 0x87C3_7B91_1142_53D5, 0x4CF5_AD43_2745_937F

javascript_hash: Callable[[str, int], int] | None = None
"""A page sets this (docs/live/engine/murmur.js). A Merkle tree hashes too much for a loop in Python."""


@lru_cache(maxsize=8192)  # a design hashes the same long keys again and again, which costs nothing in C
def hash(key: str | bytes, seed: int = 0, signed: bool = True) -> int:
    """Return the 32-bit hash."""
    data = key.encode() if isinstance(key, str) else key
    seed &= 0xFFFF_FFFF
    found = javascript_hash(data.decode("latin-1"), seed) if javascript_hash else _unsigned_hash(data, seed)
    return found - (1 << 32) if signed and found >> 31 else found


def _unsigned_hash(data: bytes, seed: int) -> int:
    found = seed
    whole = len(data) // 4 * 4
    for start in range(0, whole, 4):
        found ^= _mix_short(int.from_bytes(data[start : start + 4], "little"))
        found = _rotate_short(found, 13) * 5 + 0xE654_6B64 & 0xFFFF_FFFF
    found ^= _mix_short(int.from_bytes(data[whole:], "little")) ^ len(data)
    found = (found ^ found >> 16) * 0x85EB_CA6B & 0xFFFF_FFFF
    found = (found ^ found >> 13) * 0xC2B2_AE35 & 0xFFFF_FFFF
    return found ^ found >> 16


def _mix_short(block: int) -> int:
    return _rotate_short(block * 0xCC9E_2D51 & 0xFFFF_FFFF, 15) * 0x1B87_3593 & 0xFFFF_FFFF


def _rotate_short(number: int, bits: int) -> int:
    return (number << bits | number >> 32 - bits) & 0xFFFF_FFFF


def hash64(key: str | bytes, seed: int = 0, signed: bool = True) -> tuple[int, int]:
    """Return the 128-bit hash as two numbers of 64 bits."""
    data = key.encode() if isinstance(key, str) else key
    one = two = seed
    whole = len(data) // 16 * 16
    for start in range(0, whole, 16):
        one ^= _mix_first(int.from_bytes(data[start : start + 8], "little"))
        one = (_rotate(one, 27) + two) * 5 + 0x52DC_E729 & MASK
        two ^= _mix_second(int.from_bytes(data[start + 8 : start + 16], "little"))
        two = (_rotate(two, 31) + one) * 5 + 0x3849_5AB5 & MASK
    rest = data[whole:]
    two ^= _mix_second(int.from_bytes(rest[8:], "little"))
    one ^= _mix_first(int.from_bytes(rest[:8], "little"))
    one, two = one ^ len(data), two ^ len(data)
    one = one + two & MASK
    two = two + one & MASK
    one, two = _finish(one), _finish(two)
    one = one + two & MASK
    two = two + one & MASK
    return (_signed(one), _signed(two)) if signed else (one, two)


def _mix_first(block: int) -> int:
    return _rotate(block * FIRST & MASK, 31) * SECOND & MASK


def _mix_second(block: int) -> int:
    return _rotate(block * SECOND & MASK, 33) * FIRST & MASK


def _rotate(number: int, bits: int) -> int:
    return (number << bits | number >> 64 - bits) & MASK


def _finish(number: int) -> int:
    number = (number ^ number >> 33) * 0xFF51_AFD7_ED55_8CCD & MASK
    number = (number ^ number >> 33) * 0xC4CE_B9FE_1A85_EC53 & MASK
    return number ^ number >> 33


def _signed(number: int) -> int:
    return number - (1 << 64) if number >> 63 else number
