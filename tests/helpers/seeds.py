"""A test repeats what we know, with a fixed seed. `make sweep` looks for what we don't, with many."""

import os

import pytest

FIRST = int(os.environ.get("KVLAB_SWEEP", "0"))
"""The first seed of the sweep. 0: this is no sweep."""


def each_seed(count, fixed=(1,)):
    """Give a test its `seed`: the `fixed` ones for each commit, and `count` in a sweep.

    If a sweep finds a failure, fix it, and add its seed to the `fixed` ones.
    """
    seeds = range(FIRST, FIRST + count) if FIRST else fixed
    return lambda test: pytest.mark.sweep(pytest.mark.parametrize("seed", seeds)(test))


def sample(variants, one_in):
    """Return all variants in a sweep, and otherwise a fixed sample. Their test needs the mark `sweep`."""
    return list(variants) if FIRST else list(variants)[::one_in]
