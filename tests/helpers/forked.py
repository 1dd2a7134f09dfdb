"""Start a node as a fork of a process that has imported kvlab already.

The tests start some 600 nodes, and a new Python takes a quarter of a second for its imports. A fork is a real
process too, with the same sockets, log and signals. The tests in tests/process, and all that start `kvlab` as
a program, start nodes as users do. Only there does each node have its own seed for `hash`.
"""

from __future__ import annotations

import multiprocessing
import os
import subprocess
import sys
from itertools import pairwise
from multiprocessing import forkserver
from multiprocessing.reduction import DupFd
from types import SimpleNamespace
from unittest import mock

from kvlab.world.imports import same_imports
from kvlab.world.process import child, node

FORKS = multiprocessing.get_context("forkserver")
FILES_MAX = 1024


def fork_nodes() -> None:
    """Start the server that forks, and let it start all nodes from now on."""
    FORKS.set_forkserver_preload([__name__, "kvlab.world.process.disk", "kvlab.stages.s09_merkle"])
    # It imports the same kvlab as we do. Its socket needs a short path.
    with mock.patch.dict(os.environ, same_imports()), mock.patch("tempfile.tempdir", "/tmp"):
        forkserver.ensure_running()
    child.subprocess = SimpleNamespace(**vars(subprocess) | {"Popen": Forked})


class Inherited(int):
    """The number of an open file. In the fork, it's the number of the same file there."""

    def __reduce__(self):
        return _opened, (DupFd(int(self)),)


def _opened(duplicate) -> int:
    return duplicate.detach()


class Forked:
    """What a Child uses of subprocess.Popen."""

    def __init__(self, command, *, stdout, env, pass_fds, **_) -> None:
        name = command[-len(pass_fds) - 1]
        files = map(Inherited, (stdout.fileno(), *pass_fds))
        self._process = FORKS.Process(target=_live, args=(name, env, *files))
        self._process.start()
        self.pid, self.kill = self._process.pid, self._process.kill

    @property
    def returncode(self) -> int | None:
        return self._process.exitcode

    def wait(self, timeout: float | None = None) -> None:
        self._process.join(timeout)


def _live(name: str, environment: dict[str, str], log: int, *sockets: int) -> None:
    os.setpgid(0, 0)
    os.dup2(log, 1)
    os.dup2(log, 2)
    for kept, next_kept in pairwise([2, *sorted(sockets), FILES_MAX]):
        os.closerange(kept + 1, next_kept)  # or the server would stay for this fork, and this fork for it
    os.environ.clear()
    os.environ.update(environment)
    sys.argv[1:] = [name, *map(str, sockets)]
    node.main()
