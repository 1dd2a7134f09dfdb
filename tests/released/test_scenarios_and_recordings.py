"""Scenarios still give the exit code that they had, and recordings play to their end."""

from __future__ import annotations

import re
import tarfile
from functools import cache
from pathlib import Path

import pytest
from click.testing import CliRunner

from kvlab.cli import main
from kvlab.trace.recording import Recording

HERE = Path(__file__).parent
EXIT_CODES = {
    ("2070343", "02_cap-one_copy.scenario"): 1,
    ("2070343", "04_replication-two_orders.scenario"): 1,
    ("fcd6082", "04_replication-two_orders.scenario"): 1,
    ("2070343", "fuzz-2-2.scenario"): 1,
    ("2070343", "fuzz-4-15.scenario"): 1,
    # They expect an error that no longer exists, and were 0.
    ("2070343", "02_cap-bank.scenario"): 2,
    ("2070343", "02_cap-predict.scenario"): 2,
}


@cache
def archives(kind: str) -> dict[tuple[str, str], bytes]:
    """Return the files of all archives of this kind, by version and name."""
    files = {}
    for path in sorted(HERE.glob(f"{kind}-*.txz")):
        with tarfile.open(path) as archive:
            for member in filter(tarfile.TarInfo.isfile, archive):
                files[path.stem.partition("-")[2], member.name] = archive.extractfile(member).read()
    return files


def recordings() -> list[tuple[str, str]]:
    found = [(version, name) for version, name in archives("recordings") if name.endswith(".kvlab")]
    assert found
    return found


def unpacked(kind: str, version: str, name: str, folder: Path) -> str:
    path = folder / Path(name).name
    path.write_bytes(archives(kind)[version, name])
    return str(path)


def lines_of(text: bytes) -> tuple[bytes, ...]:
    return tuple(line for line in text.splitlines() if line and not line.startswith(b"#"))


def different_scenarios() -> list[tuple[str, str]]:
    """Leave out a scenario if an earlier one has the same lines between its comments. Or if one of today's
    pitfalls or demos has them: other tests run those. Once that file changes, the old one runs here."""
    root, found = Path(__file__).parents[2], {}
    today = [*root.glob("tests/pitfalls/*.scenario"), *root.glob("chapters/*/demo.scenario")]
    tested = {lines_of(path.read_bytes()) for path in today}
    for (version, name), text in archives("scenarios").items():
        if name.endswith(".scenario") and (lines_of(text) not in tested or (version, name) in EXIT_CODES):
            found.setdefault(lines_of(text), (version, name))
    assert found
    return list(found.values())


@pytest.mark.long
@pytest.mark.corpus
@pytest.mark.parametrize(("version", "name"), different_scenarios())
def test_scenario_has_its_old_exit_code(version: str, name: str, tmp_path: Path) -> None:
    path = unpacked("scenarios", version, name, tmp_path)
    done = CliRunner().invoke(main, ["run", path, "--world", "sim"])
    assert done.exit_code == EXIT_CODES.get((version, name), 0), done.output


def test_scenario_with_an_error_that_is_gone_says_what_happens_now(tmp_path: Path) -> None:
    path = unpacked("scenarios", "2070343", "02_cap-bank.scenario", tmp_path)
    done = CliRunner().invoke(main, ["run", path, "--world", "sim"])
    assert "InDoubt no longer exists: the node returns its copy" in done.output


@pytest.mark.long
@pytest.mark.parametrize(("version", "name"), recordings())
def test_recording_plays_to_its_end(version: str, name: str, tmp_path: Path) -> None:
    path = unpacked("recordings", version, name, tmp_path)
    recording = Recording(Path(path))
    with Path(path).open() as file:
        assert len(list(recording)) == len(file.readlines()) - 1
    played = CliRunner().invoke(main, ["replay", path, "--plain"])
    assert played.exit_code == 0, played.output
    assert played.output.count("\n") > 3


@pytest.mark.parametrize(
    ("version", "name", "story"),
    [
        ("61bfbb8", "stage5", ["milk", "n3", "bread", "n3", "bread", "honey"]),
        ("61bfbb8", "stage10", ["100", "40", "30", "honey", "40"]),
        ("ac4810b7", "own", ["milk", "honey"]),
        ("ac4810b7", "stage9", ["eggs", "tea"]),
        ("ac4810b7", "stage10", ["100", "40", "bread"]),
        ("0df62988", "own", ["milk", "honey"]),
        ("0df62988", "stage9", ["eggs", "tea"]),
        ("0df62988", "stage10", ["100", "40", "bread"]),
        ("0df62988", "piece", ["rice"]),
    ],
)
def test_recording_shows_its_values_in_their_order(
    version: str, name: str, story: list[str], tmp_path: Path
) -> None:
    path = unpacked("recordings", version, f"recordings/{name}.kvlab", tmp_path)
    words = iter(re.findall(r"\w+", CliRunner().invoke(main, ["replay", path, "--plain"]).output))
    assert [word for word in story if word in words] == story


@pytest.mark.parametrize(
    ("version", "name", "files"),
    [
        ("2070343", "s5-mine.kvlab", {5: "ann/kv-all/chapters/05_quorum/quorum.py"}),
        ("fcd6082-mine", "fcd6082-mine.kvlab", {1: "ann/kv/chapters/01_hashmap/store.py"}),
        ("53ca71a", "recordings/stage1-mine.kvlab", {1: "ann/kv/chapters/01_hashmap/store.py"}),
        ("0df62988", "recordings/piece.kvlab", {3: "plum/recordings/ring.py"}),
    ],
)
def test_recording_still_knows_whose_code_ran(version, name, files, tmp_path):
    recording = Recording(Path(unpacked("recordings", version, name, tmp_path)))
    found = recording.header.config.own_code.files
    assert found.keys() == files.keys()
    assert all(found[chapter].endswith(f"/{path}") for chapter, path in files.items()), found
