"""A data folder remembers a design's members, wherever kvlab is killed while they change."""

import asyncio
import shutil
from contextlib import closing
from pathlib import Path

import pytest
import redis

import kvlab
from kvlab.config import ClusterConfig
from kvlab.design.loader import declared
from kvlab.errors import UserError
from kvlab.messages import Member, RingSpec
from kvlab.world.process import data_folder, folder_reader, member_files
from kvlab.world.process.disk import SqliteDisk
from kvlab.world.process.disk_reader import log_of, reading
from kvlab.world.process.supervisor import ProcessWorld
from tests.design.members import LOCAL, views


def ring(epoch, *nodes):
    return RingSpec(epoch, tuple(Member(node, "z1") for node in nodes), 16)


def save(folder, members, new=()):
    member_files.save_members(folder, members, new, "cluster", "mine.py")


def mark_of(path):
    with reading(path, "marks") as rows:
        return next((row.data.decode() for row in rows), None)


@pytest.fixture
def folder(tmp_path):
    """The files of three killed nodes. Each has its node's name in a row that is only in its log."""
    (running := tmp_path / "running").mkdir()
    (killed := tmp_path / "data").mkdir()
    save(running, ring(0, "n1", "n2", "n3"), ["n1", "n2", "n3"])
    for path in folder_reader.node_files(running):
        with closing(SqliteDisk(path)) as disk:
            disk.keep("marks", b"name", path.stem.encode())
            data_folder.copy_file(path, killed)
    return killed


@pytest.fixture
def reopen(design):
    """Do to a folder what a start does, and return its members."""
    stage = declared(design(LOCAL))

    def members_of(folder):
        config = ClusterConfig(stage=stage)
        earlier = folder_reader.earlier_cluster(folder, config, stage)
        data_folder.made_ready(folder, earlier, config, stage)
        assert earlier.nodes == earlier.members
        return " ".join(earlier.members)

    return members_of


def states_during(change, folder, monkeypatch):
    """Return copies of the folder as a kill would leave it: before and after each step that changes it."""
    copies = []

    def take_a_copy():
        copies.append(shutil.copytree(folder, folder.with_name(f"killed-{len(copies)}")))

    def between_copies(step):
        def spied(*arguments, **more):
            take_a_copy()
            result = step(*arguments, **more)
            take_a_copy()
            return result

        return spied

    with monkeypatch.context() as patch:
        for owner, names in ((Path, "rename unlink"), (SqliteDisk, "keep keep_all _begin_log close")):
            for name in names.split():
                patch.setattr(owner, name, between_copies(getattr(owner, name)))
        change()
    return copies


@pytest.mark.long
def test_kill_at_any_step_of_an_add_leaves_the_old_members_or_the_new(folder, reopen, monkeypatch):
    def add(to):
        save(to, ring(1, "n1", "n2", "n3", "n4"), ["n4"])

    found = []
    for killed in states_during(lambda: add(folder), folder, monkeypatch):
        found.append(reopen(killed))
        if "n4" not in found[-1]:
            add(killed)
            assert reopen(killed) == "n1 n2 n3 n4"
        assert [mark_of(path) for path in folder_reader.node_files(killed)] == ["n1", "n2", "n3", None]
    assert found == sorted(found)
    assert set(found) == {"n1 n2 n3", "n1 n2 n3 n4"}


@pytest.mark.long
def test_kill_at_any_step_of_a_remove_keeps_every_file(folder, reopen, monkeypatch):
    def remove():
        save(folder, ring(1, "n1", "n3"))
        member_files.put_away(folder / "n2.sqlite")

    found = []
    for killed in states_during(remove, folder, monkeypatch):
        found.append(reopen(killed))
        if "n2" in found[-1]:
            assert mark_of(killed / "n2.sqlite") == "n2"
        else:
            save(killed, ring(2, "n1", "n2", "n3"), ["n2"])
            assert (mark_of(killed / "removed-1/n2.sqlite"), mark_of(killed / "n2.sqlite")) == ("n2", None)
        assert (mark_of(killed / "n1.sqlite"), mark_of(killed / "n3.sqlite")) == ("n1", "n3")
    assert found == sorted(found)
    assert set(found) == {"n1 n2 n3", "n1 n3"}


def test_name_that_comes_back_neither_gets_nor_replaces_an_old_file(folder):
    save(folder, ring(2, "n1", "n2", "n3"), ["n2"])  # its file was still in the way
    assert member_files.put_away(folder / "n2.sqlite") == folder / "removed-2/n2.sqlite"
    assert [mark_of(folder / f"removed-{number}/n2.sqlite") for number in (1, 2)] == ["n2", None]


def test_link_is_put_away_as_a_link(folder, tmp_path):
    for file in (folder / "n2.sqlite", log_of(folder / "n2.sqlite")):
        file.rename(tmp_path / file.name)
    (folder / "n2.sqlite").symlink_to("../n2.sqlite")
    assert mark_of(member_files.put_away(folder / "n2.sqlite")) == "n2"
    assert not (folder / "n2.sqlite").is_symlink()


def test_one_file_with_the_new_members_is_enough_and_none_is_an_error(folder):
    (folder / "n1.sqlite").write_text("damaged")
    with pytest.raises(UserError, match=r"kvlab didn't make .*n1.sqlite"):
        save(folder, ring(1, "n1"))
    save(folder, ring(1, "n1", "n3"))
    assert (folder / "n1.sqlite").read_text() == "damaged"


def test_simulator_has_no_data_folder(tmp_path):
    with pytest.raises(UserError, match='add world="process"'):
        kvlab.Cluster(4, data_dir=tmp_path)


@pytest.mark.processes
def test_real_servers_keep_their_ports_and_the_folder_keeps_its_members(design, tmp_path):
    file, data = design(f"{LOCAL}\ndef __init__(self):\n    assert 'n9' not in self.nodes"), tmp_path / "data"
    with kvlab.Cluster(file, nodes=2, world="process", data_dir=data) as cluster:
        ports = cluster.ports
        cluster.run("put cart milk via n1\nput cart eggs via n2\nkill n1")
        with pytest.raises(kvlab.NotDone, match=r"with n9, the servers can't start: .*line \d+: Assert"):
            cluster.add("n9")
        assert not list(data.glob("n9*"))
        cluster.add("n3")
        assert views(cluster) == {"n2": "n1 n2 n3", "n3": "n1 n2 n3"}
        kept = data / "removed-1/n1.sqlite"
        assert cluster.remove("n1").endswith(f"has n1's value of cart. n1's file is kept in {kept}")
        with redis.Redis(port=ports["n2"]) as client:
            assert client.get("cart") == b"eggs"
    with pytest.warns(UserWarning, match="has nodes=2, so --nodes 5 has no effect. To add or remove nodes"):
        cluster = kvlab.Cluster(file, nodes=5, world="process", data_dir=data)
    with cluster:
        assert views(cluster) == {"n2": "n2 n3", "n3": "n2 n3"}
        assert cluster.run("add n1")[0].endswith("with n1")
        assert cluster.stored("cart", at="n1") == []
    shutil.copyfile(kept, data / "n1.sqlite")  # as docs/keep-data.md says
    with kvlab.Cluster(file, world="process", data_dir=data) as cluster:
        assert (cluster.stored("cart", at="n1"), views(cluster)["n1"]) == (["milk"], "n1 n2 n3")


@pytest.mark.processes
def test_world_that_closes_during_a_change_starts_nothing_more(design, tmp_path, reopen):
    config = ClusterConfig(stage=declared(design(LOCAL)), nodes=2)

    async def main():
        async with ProcessWorld(config, data_dir=tmp_path / "data") as world:
            stopping = asyncio.Event()
            world.watch(lambda event: getattr(event, "phase", "") == "stopping" and stopping.set())
            adding = asyncio.ensure_future(world.add("n3"))
            await stopping.wait()
        assert not world.is_changing_members
        await asyncio.wait([adding])

    asyncio.run(main())
    assert reopen(tmp_path / "data") == "n1 n2"


@pytest.mark.processes
def test_a_second_run_on_the_same_folder_gets_other_random_numbers(design, tmp_path):
    """A name that a design makes for its writes must not come again."""
    path, drawn = design("async def get(self, key):\n    return str(self.random.getrandbits(64))"), set()
    for _ in range(2):
        with kvlab.Cluster(path, nodes=1, world="process", data_dir=tmp_path / "data") as cluster:
            drawn.add(cluster.get("k").value)
    assert len(drawn) == 2
