"""The book's pages compute the same hashes as the `mmh3` package."""

from __future__ import annotations

import mmh3
import pytest
from hypothesis import given
from hypothesis import strategies as st

from kvlab.web.publish.bundle import murmur

keys = st.binary(max_size=70) | st.text(max_size=40)
seeds = st.integers(0, 2**32 - 1)


@given(keys, seeds, st.booleans())
@pytest.mark.long
def test_both_hashes_match_the_mmh3_package(key: bytes | str, seed: int, signed: bool) -> None:
    assert murmur.hash(key, seed, signed=signed) == mmh3.hash(key, seed, signed=signed)
    assert murmur.hash64(key, seed, signed=signed) == mmh3.hash64(key, seed, signed=signed)
