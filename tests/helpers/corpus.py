"""A plugin for pytest: with KVLAB_SAMPLE, run only a sample of each corpus. `.ci/run` sets that variable.

A corpus is a list of similar cases, such as wrong answers: those of one file's tests with the mark `corpus`.
If each case is a function, those of one folder are a corpus. The variable's text chooses a fifth of each.
With `corpus(chapter="step")`, the sample of a file also has a case for each value of the parameter `step`.
"""

import os
from collections import defaultdict
from hashlib import sha256
from math import ceil

import pytest

VARIABLE = "KVLAB_SAMPLE"
ONE_IN = 5


def _shuffled(names):
    """Order the names by the variable alone, so that all workers agree."""
    return sorted(names, key=lambda name: sha256(f"{os.environ[VARIABLE]} {name}".encode()).digest())


def _corpus(item):
    """Name the corpus of a case: its file, or its folder if its test has no parameters."""
    return item.path if hasattr(item, "callspec") else item.path.parent


def _chapter(item):
    """Return the file and the chapter of a case, or None if its mark names no chapter."""
    parameter = item.get_closest_marker("corpus").kwargs.get("chapter")
    return (item.path, str(item.callspec.params[parameter])) if parameter else None


def _sample(items):
    """Return the ids of a fifth of each corpus, and of one more case for each chapter that has none."""
    corpora = defaultdict(list)
    for item in items:
        corpora[_corpus(item)].append(item.nodeid)
    chosen = set()
    for cases in corpora.values():
        chosen.update(_shuffled(cases)[: ceil(len(cases) / ONE_IN)])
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
    cases = [item for item in items if item.get_closest_marker("corpus")]
    chosen = _sample(cases)
    left_out = {item for item in cases if item.nodeid not in chosen}
    config.hook.pytest_deselected(items=list(left_out))
    items[:] = [item for item in items if item not in left_out]


def pytest_terminal_summary(terminalreporter):
    if seed := os.environ.get(VARIABLE):
        terminalreporter.line(f"Each corpus ran as a sample. To repeat that one, set {VARIABLE}={seed}")
