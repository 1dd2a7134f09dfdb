"""Settings for all tests: which examples hypothesis tries, how processes start, and where files go."""

from __future__ import annotations

import gc
import os
import sys
import tempfile
from collections.abc import Iterator
from itertools import count, takewhile
from pathlib import Path

import pytest
from hypothesis import settings

from kvlab.system import OS
from kvlab.world.process.node import GARBAGE_MIN
from tests.helpers import seeds
from tests.helpers.nohup import children_get_signals
from tests.helpers.shared_verdicts import check_once as check_once
from tests.helpers.shared_verdicts import shared_verdicts as shared_verdicts

# On two shared cores, tests would miss any deadline by chance. The examples are fixed, and only a sweep tries
# new ones. A failure prints the line that repeats it.
settings.register_profile("fixed", deadline=None, print_blob=True, derandomize=True, max_examples=50)
settings.register_profile("sweep", deadline=None, print_blob=True, derandomize=False, max_examples=500)
settings.load_profile("sweep" if seeds.FIRST else "fixed")

# The tests start hundreds of processes. In containers, Python often doesn't save compiled files. Then each
# process would compile all of kvlab again, which takes longer than the rest of its start.
os.environ.pop("PYTHONDONTWRITEBYTECODE", None)
sys.dont_write_bytecode = False

_TESTS = count()
_ENVIRONMENT: dict = os.environ._data  # noqa: SLF001
"""Read directly: the public mapping converts each entry, which was a fifth of an empty test's time."""


def pytest_configure(config: pytest.Config) -> None:
    """After `gc.freeze`, hypothesis can't see what refers to its own random numbers, and warns about that."""
    config.addinivalue_line("filterwarnings", "ignore:It looks like `register_random` was passed")
    gc.set_threshold(GARBAGE_MIN)


def pytest_collection_finish() -> None:
    """Stop the garbage collector from searching through all modules and tests again and again."""
    gc.freeze()


@pytest.fixture(scope="module", autouse=True)
def _freeze_survivors() -> Iterator[None]:
    """Do the same with what a file's tests have left in caches. Late in a run, one search took seconds."""
    yield
    gc.collect()
    gc.freeze()


@pytest.fixture(scope="session", autouse=True)
def _session(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """Return pytest's folder. It gets the bookmarks, and what tests leave behind, such as nodes' logs."""
    if OS.can_fork:
        from tests.helpers.forked import start_forking

        children_get_signals()
        start_forking()
    tempfile.tempdir = os.environ["TMPDIR"] = str(tmp_path_factory.mktemp("left"))
    os.environ["XDG_STATE_HOME"] = str(tmp_path_factory.mktemp("state"))
    return tmp_path_factory.getbasetemp()


@pytest.fixture(autouse=True)
def _isolated(_session: Path) -> Iterator[None]:
    """Give each test its own bookmark, and undo what it does to the environment and the modules.

    It's one fixture, as each costs thousands of tests a little time.
    """
    environment = _ENVIRONMENT.copy()
    last_module = next(reversed(sys.modules))  # new ones come after it
    os.environ["XDG_STATE_HOME"] += f"/{next(_TESTS)}"  # it's only made if the test saves something
    yield
    _restore(environment)
    _forget_modules(last_module, _session)


def _restore(environment: dict) -> None:
    """Undo what a command has set for its children, such as the path for the fuzzer's workers."""
    for name in _ENVIRONMENT.keys() - environment.keys():
        del os.environ[os.fsdecode(name)]
    for name, value in environment.items() - _ENVIRONMENT.items():
        os.environ[os.fsdecode(name)] = os.fsdecode(value)


def _forget_modules(last: str, folder: Path) -> None:
    """Forget the modules that a test wrote and ran. The next one may use the same name for another file."""
    for name in list(takewhile(lambda name: name != last, reversed(sys.modules))):
        file = getattr(sys.modules[name], "__file__", None)
        if file and Path(file).is_relative_to(folder):
            del sys.modules[name]
