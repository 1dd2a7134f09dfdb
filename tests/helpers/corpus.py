"""A plugin for pytest: with KVLAB_SAMPLE, run only a sample of each corpus. `.ci/run` sets that variable.

A corpus is a list of similar cases, such as wrong answers. Its test has the mark `corpus`. If each case is a
function, those with the mark in one file are a corpus. The variable's text chooses a fifth of each corpus.
If the mark names the chapter of a case, the sample of a file also has a case from each chapter:

    @pytest.mark.corpus(chapter="step")                          # this parameter
    @pytest.mark.corpus(chapter=lambda case: case["path"].name)  # a function of all parameters
"""

import os
from collections import defaultdict
from hashlib import sha256
from math import ceil

import pytest

VARIABLE = "KVLAB_SAMPLE"
ONE_IN = 5


def sampled(cases, name=str):
    """Return all cases, or a fifth of them if the variable is set. `name` gives each a text of its own."""
    cases = list(cases)
    if not os.environ.get(VARIABLE):
        return cases
    chosen = set(_shuffled(map(name, cases))[: ceil(len(cases) / ONE_IN)])
    return [case for case in cases if name(case) in chosen]


def _shuffled(names):
    """Order the names by the variable alone, so that all workers agree."""
    return sorted(names, key=lambda name: sha256(f"{os.environ[VARIABLE]} {name}".encode()).digest())


def _chapter(item):
    chapter = item.get_closest_marker("corpus").kwargs.get("chapter")
    if chapter is None:
        return None
    return str(chapter(item.callspec.params) if callable(chapter) else item.callspec.params[chapter])


def _sample_of_file(items):
    """Return the ids of a fifth of each corpus, and of one more for each chapter that has none."""
    corpora = defaultdict(list)
    for item in items:
        corpora[item.originalname if hasattr(item, "callspec") else None].append(item.nodeid)
    chosen = {case for cases in corpora.values() for case in sampled(cases)}
    chapters = {item.nodeid: _chapter(item) for item in items}
    covered = {chapters[case] for case in chosen}
    for case in _shuffled(chapters):
        if chapters[case] not in covered:
            chosen.add(case)
            covered.add(chapters[case])
    return chosen


@pytest.hookimpl(tryfirst=True)  # before -k, which must not change the sample
def pytest_collection_modifyitems(config, items):
    if not os.environ.get(VARIABLE):
        return
    files = defaultdict(list)
    for item in items:
        if item.get_closest_marker("corpus"):
            files[item.path].append(item)
    left_out = set()
    for cases in files.values():
        chosen = _sample_of_file(cases)
        left_out |= {item for item in cases if item.nodeid not in chosen}
    config.hook.pytest_deselected(items=[item for item in items if item in left_out])
    items[:] = [item for item in items if item not in left_out]


def pytest_terminal_summary(terminalreporter):
    if seed := os.environ.get(VARIABLE):
        terminalreporter.line(f"Each corpus ran as a sample. To repeat that one, set {VARIABLE}={seed}")
