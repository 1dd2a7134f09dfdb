"""Follow each piece of advice about a data folder, at each stage. None loses a write without saying so."""

from __future__ import annotations

import functools
import re
import shutil
import sqlite3
import subprocess
from contextlib import closing
from pathlib import Path

import pytest

from kvlab import stages
from kvlab.config import ClusterConfig
from kvlab.config_check import checked
from kvlab.errors import UserError
from kvlab.messages import Place
from kvlab.services.raft_storage_rows import Promises, promises_rows
from kvlab.world.process.data_folder import overruled
from kvlab.world.process.disk import SqliteDisk, erase
from tests.helpers.data_folder import files, opened
from tests.helpers.operations import ok, put_seen

KEYS = [b"k%d" % i for i in range(6)]
STAGES = range(1, 11)
WITH_COPIES = [number for number in STAGES if stages.find(number).replicated]
OLDER_DATA = "The cluster then has older data: the newest writes are lost"
NO_LOSS = "The other nodes have every write that got an OK"


def write(folder: Path, stage: int, value: bytes, killed: Path | None = None) -> None:
    """Write all keys. `killed` gets the files as a SIGKILL would leave them. Of the bank, n3 is down."""
    world, _ = opened(folder, stage, nodes=3)

    async def body() -> None:
        async with world:
            if killed is not None and world.stage.journal:
                await world.kill("n3")
            await world.sleep(0.5)
            # Simulated nodes have the same client names in each run, so each day has its own node.
            via = world.up()[-1] if killed is None else world.up()[0]
            for key in KEYS:
                ok(await put_seen(world, key, value, via))
            await world.sleep(0.1)
            if killed is not None:
                shutil.copytree(folder, killed)

    world.run(body())


def read(folder: Path, stage: int, **settings: int) -> tuple[set[bytes | None], str]:
    """Start the cluster. Return the values that it has for the keys, and what its start said."""
    world, said = opened(folder, stage, **settings)

    async def body() -> set[bytes | None]:
        async with world:
            await world.sleep(3 if world.stage.journal else 0)
            return {value for key in KEYS for value in ok(await world.get(key)) or [None]}

    return world.run(body()), " ".join(said)


@pytest.fixture(scope="module")
def history(tmp_path_factory: pytest.TempPathFactory):
    """For a stage: the backup of Monday, the cluster as it was killed on Tuesday, and another cluster."""

    @functools.cache
    def of(stage: int) -> Path:
        top = tmp_path_factory.mktemp(f"stage{stage}")
        write(top / "monday", stage, b"monday")
        write(shutil.copytree(top / "monday", top / "running"), stage, b"tuesday", killed=top / "tuesday")
        write(top / "other", stage, b"theirs")
        return top

    return of


class Case:
    """The folder of Tuesday. A method spoils the file of a node."""

    def __init__(self, history: Path, tmp_path: Path, stage: int) -> None:
        self.history, self.stage = history, stage
        self.folder = shutil.copytree(history / "tuesday", tmp_path / "Ann's data")

    def missing_log(self, name: str) -> None:
        (self.folder / f"{name}-wal").unlink()

    def backup_next_to_a_later_log(self, name: str) -> None:
        shutil.copy(self.history / "monday" / name, self.folder)

    def damaged(self, name: str) -> None:
        with closing(sqlite3.connect(self.folder / name, isolation_level=None)) as file:
            file.execute("UPDATE kept SET data = x'c1'")

    def overwritten_with_text(self, name: str) -> None:
        (self.folder / name).write_text("dear diary")

    def link_to_nothing(self, name: str) -> None:
        erase(self.folder / name)
        (self.folder / name).symlink_to(self.folder.parent / "unplugged")

    def link_to_another_node(self, name: str) -> None:
        erase(self.folder / name)
        (self.folder / name).symlink_to("n2.sqlite")

    def copy_of_another_node(self, name: str) -> None:
        for ending in ("", "-wal"):
            shutil.copy(self.folder / f"n2.sqlite{ending}", self.folder / f"{name}{ending}")

    def of_another_cluster(self, name: str) -> None:
        erase(self.folder / name)
        shutil.copy(self.history / "other" / name, self.folder)

    def refused(self) -> str:
        before = files(self.folder)
        with pytest.raises(UserError) as refusal:
            opened(self.folder, self.stage)
        assert files(self.folder) == before
        return str(refusal.value)

    def last_resort(self) -> str:
        """Type the command of the refusal, which deletes nothing. Return the refusal."""
        said, before = self.refused(), files(self.folder)
        [command] = re.findall(r"`(.*?)`", said)
        subprocess.run(command, shell=True, check=True)
        assert set(before.values()) <= {one.read_bytes() for one in self.folder.rglob("*") if one.is_file()}
        return said


@pytest.fixture
def case(history, tmp_path: Path, stage: int) -> Case:
    return Case(history(stage), tmp_path, stage)


ALONE = (
    Case.missing_log,
    Case.backup_next_to_a_later_log,
    Case.damaged,
    Case.overwritten_with_text,
    Case.link_to_nothing,
)
AMONG_OTHERS = (Case.link_to_another_node, Case.copy_of_another_node, Case.of_another_cluster)
COMMON = (Case.missing_log, Case.damaged, Case.of_another_cluster)


def name_of(value: object) -> str:
    return getattr(value, "__name__", str(value))


@pytest.mark.processes
@pytest.mark.corpus
@pytest.mark.parametrize(
    ("stage", "spoil"),
    [(stage, one) for stage in WITH_COPIES for one in (ALONE + AMONG_OTHERS if stage in (4, 10) else COMMON)],
    ids=name_of,
)
def test_one_bad_file_costs_no_write_that_another_node_has(case: Case, stage: int, spoil) -> None:
    spoil(case, "n1.sqlite")
    said = case.last_resort()
    values, note = read(case.folder, stage)
    assert values == {b"tuesday"}
    cost = NO_LOSS if stage == 10 else "Any write that no node but n1 had is lost"
    assert cost in said
    assert cost in note


@pytest.mark.processes
@pytest.mark.corpus
@pytest.mark.parametrize(
    ("stage", "spoil"), [(1, one) for one in ALONE] + [(3, one) for one in ALONE + AMONG_OTHERS], ids=name_of
)
def test_without_copies_the_advice_says_what_is_lost(case: Case, stage: int, spoil) -> None:
    spoil(case, "n1.sqlite")
    said = case.last_resort()
    values, _ = read(case.folder, stage)
    if spoil is Case.missing_log:
        left, cost = b"monday", OLDER_DATA
    else:
        left, cost = None, "all its writes are lost" if stage == 1 else "Each key that was on n1 is lost"
    assert values == ({left} if stage == 1 else {left, b"tuesday"})
    assert cost in said


@pytest.mark.processes
@pytest.mark.corpus
@pytest.mark.parametrize("stage", STAGES)
def test_files_that_were_copied_without_any_log_keep_their_older_data(case: Case, stage: int) -> None:
    for log in case.folder.glob("*-wal"):
        log.unlink()
    assert OLDER_DATA in case.last_resort()
    assert len(list(case.folder.glob("*.sqlite"))) == (1 if stage in (1, 10) else 3)
    assert read(case.folder, stage)[0] == {b"monday"}


@pytest.mark.processes
@pytest.mark.parametrize("stage", [10])
@pytest.mark.parametrize("seed", range(4))
def test_payment_outlives_the_log_of_one_of_its_two_nodes_whichever_is_elected(case: Case, seed: int) -> None:
    case.missing_log("n2.sqlite")
    case.last_resort()
    assert read(case.folder, 10, seed=seed)[0] == {b"tuesday"}


@pytest.mark.processes
@pytest.mark.parametrize("stage", [10])
def test_bank_says_that_payments_are_lost_with_most_of_its_files(case: Case) -> None:
    case.missing_log("n1.sqlite")
    case.damaged("n2.sqlite")
    said = case.last_resort()
    values, note = read(case.folder, 10)
    assert values == {b"monday"}
    assert "kvlab can't use n2.sqlite either" in said
    assert "Any write that no node but n1 or n2 had is lost" in said
    assert "Any write that no node but n1 or n2 had is lost" in note


@pytest.mark.long
@pytest.mark.parametrize("stage", [10])
@pytest.mark.parametrize("promises", [Promises(lost=True), Promises(owed=Place(term=9, index=9))])
def test_node_of_the_bank_counts_as_gone_until_it_has_the_log_again(case: Case, promises: Promises) -> None:
    with closing(SqliteDisk(case.folder / "n1.sqlite")) as disk:
        disk.keep_all(promises_rows(promises))
    case.damaged("n2.sqlite")
    assert "Any write that no node but n1 or n2 had is lost" in case.refused()


@pytest.mark.long
@pytest.mark.corpus
@pytest.mark.parametrize("stage", STAGES)
def test_putting_back_what_is_missing_loses_nothing(case: Case, stage: int) -> None:
    case.missing_log("n1.sqlite")
    assert "n1.sqlite-wal, which is missing. Copy it, too" in case.refused()
    shutil.copy(case.history / "tuesday" / "n1.sqlite-wal", case.folder)
    assert read(case.folder, stage) == ({b"tuesday"}, "")


@pytest.mark.parametrize("spoil", [Case.damaged, Case.backup_next_to_a_later_log], ids=name_of)
@pytest.mark.parametrize("stage", [1, 4, 9, 10])
def test_backup_is_advised_only_as_a_whole(case: Case, stage: int, spoil) -> None:
    spoil(case, "n1.sqlite")
    assert "replace the whole folder with it: later writes are then lost" in case.refused()
    shutil.rmtree(case.folder)
    assert read(shutil.copytree(case.history / "monday", case.folder), stage) == ({b"monday"}, "")


@pytest.mark.processes
@pytest.mark.parametrize("stage", [5])
def test_files_that_were_set_aside_before_stay(case: Case) -> None:
    for _ in range(2):
        case.damaged("n1.sqlite")
        case.last_resort()
        assert read(case.folder, 5)[0] == {b"tuesday"}
    assert len(list(case.folder.glob("*/n1.sqlite"))) == 2


@pytest.mark.long
@pytest.mark.parametrize("stage", [5, 10])
def test_kvlab_takes_no_side_between_two_clusters_with_as_many_files(case: Case, stage: int) -> None:
    erase(case.folder / "n3.sqlite")
    case.of_another_cluster("n1.sqlite")
    said = case.refused()
    assert "different clusters: n1.sqlite of one, and n2.sqlite of another" in said
    assert "`" not in said
    erase(case.folder / "n1.sqlite")
    assert read(case.folder, stage)[0] == {b"tuesday"}


@pytest.mark.long
@pytest.mark.parametrize("stage", [5])
def test_file_of_another_stage_is_named_in_place_of_advice_to_start_that_stage(case: Case, history) -> None:
    erase(case.folder / "n1.sqlite")
    shutil.copy(history(6) / "monday" / "n1.sqlite", case.folder)
    assert "n1.sqlite is from another cluster than n2.sqlite and n3.sqlite" in case.refused()


@pytest.mark.parametrize("stage", STAGES)
def test_folder_of_another_stage_names_the_one_to_start(case: Case, stage: int) -> None:
    with pytest.raises(UserError, match=f"Start stage {stage}, or"):
        opened(case.folder, stage % 10 + 1)


@pytest.mark.long
@pytest.mark.parametrize(("n", "advice"), [(2, {"n": 2}), (6, {"n": 6, "nodes": 6})])
def test_folder_with_another_n_names_all_options_that_it_needs(tmp_path: Path, n: int, advice) -> None:
    read(tmp_path, 5, n=n, nodes=6)
    with pytest.raises(UserError) as refusal:
        opened(tmp_path, 5)
    assert {name: int(value) for name, value in re.findall(r"--(\w+) (\d+)", str(refusal.value))} == advice
    assert read(tmp_path, 5, **advice) == ({None}, "")


@pytest.mark.parametrize(
    ("settings", "advice"),
    [
        ({"stage": 1}, "No cluster of its kind can have others."),
        ({"stage": 2}, "No cluster of its kind can have others."),
        ({"stage": 3}, "use `kvlab lab 3 --data-dir 'my data'`."),
        ({"stage": 5}, "use `kvlab lab 5 --data-dir 'my data'`."),
        ({"stage": 5, "n": 2}, "use `kvlab lab 5 --n 2 --data-dir 'my data'`."),
        ({"stage": 10}, "Only a new folder can have others."),
    ],
)
def test_way_to_another_number_of_nodes_fits_the_cluster(settings, advice: str) -> None:
    config = checked(ClusterConfig(**settings))
    [said] = overruled(Path("my data"), {"nodes": 9}, config, stages.find(config.stage))
    assert said.endswith(advice)
