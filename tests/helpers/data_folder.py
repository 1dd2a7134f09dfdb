"""Simulated nodes that store their data in files, as processes do."""

from __future__ import annotations

from pathlib import Path
from typing import Any

from kvlab import stages
from kvlab.config import ClusterConfig
from kvlab.config_check import checked
from kvlab.world.process.data_folder import as_before, file_of, made_ready, open_own
from kvlab.world.process.folder_reader import earlier_cluster
from kvlab.world.sim import SimWorld


class FiledWorld(SimWorld):
    """A simulated cluster that closes its nodes' files at its end."""

    async def close(self) -> None:
        await super().close()
        for disk in self.disks.values():
            disk.close()


def opened(folder: Path, number: int | stages.Stage, **settings: Any) -> tuple[SimWorld, list[str]]:
    """Return a cluster whose data is in this folder, and what its start says."""
    config, stage = checked(ClusterConfig(stage=number, durable=True, **settings)), stages.find(number)
    folder.mkdir(exist_ok=True)
    earlier = earlier_cluster(folder, config, stage)
    if earlier is not None:
        config = as_before(config, stage, earlier.ring)
    cluster, said = made_ready(folder, earlier, config, stage)
    world = FiledWorld(config)
    if earlier is not None:
        world.ring = earlier.ring
    nodes = [member.node for member in world.ring.members]
    world.disks = {node: open_own(file_of(folder, node), cluster, node, stage) for node in nodes}
    return world, said


def files(folder: Path) -> dict[str, bytes]:
    return {file.name: file.read_bytes() for file in folder.iterdir() if file.is_file()}
