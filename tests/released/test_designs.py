"""Designs that were written for an earlier version still run, and what they saved opens whole."""

from __future__ import annotations

import json
import runpy
import shutil
import tarfile
from pathlib import Path

import pytest
from click.testing import CliRunner

from kvlab.cli import main
from kvlab.design.loader import declared
from kvlab.world.sim import SimWorld
from tests.helpers.archives import AS_DATA, unpacked_data
from tests.helpers.data_folder import opened
from tests.helpers.operations import ok
from tests.released import offers
from tests.released.freeze import promised

REPORT_KEYS = {
    "began_ms", "expected", "found", "holds", "last", "line", "replay", "scenario", "steps", "took_ms",
    "type", "why", "witness",
}  # fmt: skip
"""What `kvlab run --json` of 0df62988 said about a saved failure."""


@pytest.fixture(autouse=True)
def in_an_empty_folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)


def unpack(kind: str, release: str) -> None:
    with tarfile.open(Path(__file__).parent / f"{kind}-{release}.txz") as archive:
        archive.extractall(**AS_DATA)


def acknowledged(release: str) -> dict[bytes, tuple[bytes, ...]]:
    """Return what the clients of objects.py were told before its nodes were killed."""
    if release == "ac4810b7":  # its archive has no list
        return {b"cart:%d" % number: (b"v%d" % number,) for number in range(40)}
    if release == "0df62988":
        told = json.loads(Path("own.json").read_bytes())["must"]
    else:
        told = json.loads(Path(__file__).with_name(f"expected-{release}.json").read_bytes())["own"]
    return {key.encode(): (value.encode(),) for key, value in told.items()}


async def on_each_node(world: SimWorld, key: bytes) -> list[tuple[bytes, ...]]:
    return [ok(await world.get(key, via=node)) for node in world.members()]


@pytest.mark.long
@pytest.mark.parametrize(
    ("release", "text"),
    [
        ("ac4810b7", "objects.py"),
        ("0df62988", "objects.py"),
        ("0df62988", "edited.py"),
        ("05cd8c52", "objects.py"),
    ],
)
def test_objects_of_a_killed_design_open_whole_and_stay_whole_beside_new_ones(
    release: str, text: str, tmp_path: Path
) -> None:
    """The design compares its own `disk` and `disk.log` with what it wrote, if a client reads "?".

    edited.py has its fields and members in another order, and a new field.
    """
    folder = unpacked_data(f"{release}-own", tmp_path) / "own"
    if not Path("designs").exists():  # since 05cd8c52, the design lies next to its data
        unpack("designs", release)
    shutil.copyfile(f"designs/{text}", "objects.py")

    def start(carts: dict[bytes, tuple[bytes, ...]], then_write: bytes) -> None:
        world, said = opened(folder, declared("objects.py"))
        assert not said

        async def body() -> None:
            async with world:
                assert await on_each_node(world, b"?") == [(b"%d whole" % len(carts),)] * 3
                for key, values in carts.items():
                    assert await on_each_node(world, key) == [values] * 3
                ok(await world.put(then_write, b"tea"))
                assert await on_each_node(world, b"?") == [(b"%d whole" % (len(carts) + 1),)] * 3

        world.run(body())

    start(acknowledged(release), then_write=b"one more")
    start(acknowledged(release) | {b"one more": (b"tea",)}, then_write=b"and another")


@pytest.mark.long
def test_each_name_that_a_disk_can_have_in_it_still_opens(tmp_path: Path) -> None:
    """For each value that it saved, kinds.py answers whether it's the same as one that it makes now."""
    unpacked_data("ac4810b7-kinds", tmp_path)
    names = json.loads(Path("kinds.json").read_text(encoding="utf-8"))
    world, said = opened(tmp_path / "kinds", declared("kinds.py"), nodes=1)
    assert not said

    async def body() -> dict[str, tuple[bytes, ...]]:
        async with world:
            return {name: ok(await world.get(name.encode())) for name in names}

    assert world.run(body()) == dict.fromkeys(names, (b"whole",))


@pytest.mark.long
def test_design_that_uses_all_of_node_runs_to_its_end(capsys: pytest.CaptureFixture[str]) -> None:
    unpack("designs", "ac4810b7")
    runpy.run_path("use_designs.py")
    assert capsys.readouterr().out == "all held\n"


@pytest.mark.long
@pytest.mark.parametrize(
    ("release", "name"),
    [("ac4810b7", "mine-1"), ("0df62988", "mine-1"), ("0df62988", "late-1"), ("0df62988", "4-15")],
)
def test_counterexample_still_breaks_its_promise(
    release: str, name: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    unpack("counterexample", release)
    monkeypatch.chdir("found")
    done = CliRunner().invoke(main, ["run", f"fuzz-{name}.scenario", "--world", "sim", "--json"])
    assert done.exit_code == 1, done.output
    report = json.loads(done.stdout.splitlines()[-1])
    assert (report["holds"], report["expected"]) == (False, "linearizable")
    assert report["witness"]
    assert report.keys() >= REPORT_KEYS


@pytest.mark.long
@pytest.mark.parametrize("release", ["ac4810b7", "0df62988"])
def test_scenarios_of_the_recordings_still_run(release: str) -> None:
    unpack("recordings", release)
    scenarios = sorted(Path("recordings").glob("*.scenario"))
    assert scenarios
    for scenario in scenarios:
        done = CliRunner().invoke(main, ["run", str(scenario), "--world", "sim"])
        assert done.exit_code == 0, done.output


def test_design_can_declare_what_it_could() -> None:
    gone = sorted(set(promised("designs")) - set(offers.designs()))
    assert not gone, "These are gone:\n" + "\n".join(gone)
