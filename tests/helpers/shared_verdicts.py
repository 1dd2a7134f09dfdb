"""Let tests that only display a verdict share it, also across workers.

With the fixture `shared_verdicts`, the first test to need a verdict runs the real grader, and the others read
its result. They see no progress. A test of the grader itself, or of a class's grades, must not use it.
"""

from functools import partial
from hashlib import sha256
from pathlib import Path

import msgspec
import pytest
from msgspec.structs import replace

from kvlab.course.runner.child_process import check_piece
from kvlab.course.runner.job import Caching, CheckOptions
from kvlab.course.verdict import Verdict
from kvlab.system.files import write_atomically

DISPLAYS = ("kvlab.cli.check", "kvlab.course.runner.watcher")
PIECE = b"<the path of the piece>"


def shared_check(folder: Path, exercise, piece: Path, options: CheckOptions, **more) -> Verdict:
    """Return the verdict that `folder` has for this text and these options. Check it if there is none."""
    text = piece.read_bytes()
    key = repr(exercise), piece.name, text, replace(options, cores=1, caching=Caching.OFF)
    stored = folder / sha256(repr(key).encode()).hexdigest()
    path = msgspec.json.encode(str(piece)).strip(b'"')
    if stored.exists():
        return msgspec.json.decode(stored.read_bytes().replace(PIECE, path), type=Verdict)
    verdict = check_piece(exercise, piece, options, **more)
    if verdict.is_grade and piece.read_bytes() == text:  # a save may have interrupted the checks
        write_atomically(stored, msgspec.json.encode(verdict).replace(path, PIECE))
    return verdict


@pytest.fixture(scope="session")
def check_once(tmp_path_factory, worker_id):
    """Return a function like `check_piece`, which shares its verdicts with this whole run of pytest."""
    own = tmp_path_factory.getbasetemp()
    folder = (own if worker_id == "master" else own.parent) / "verdicts"
    folder.mkdir(exist_ok=True)
    return partial(shared_check, folder)


@pytest.fixture
def shared_verdicts(check_once, monkeypatch):
    """Let `kvlab check`, `kvlab watch` and the book use shared verdicts."""
    for module in DISPLAYS:
        monkeypatch.setattr(f"{module}.check_piece", check_once)
