"""`kvlab serve [N]`: open the lab in a browser on this machine."""

from __future__ import annotations

import asyncio
import importlib.util
import os

import click

from kvlab import stages
from kvlab.cli.options import StageOrFile, world_option
from kvlab.errors import KvlabError
from kvlab.stage import Stage
from kvlab.world.child_imports import same_imports


@click.command("serve")
@click.argument("stage", type=StageOrFile(), required=False)
@click.option(
    "--port",
    type=click.IntRange(1024, 65535),
    help="Serve the page on this port.  [default: 8000, or the next free one]",
)
@click.option(
    "--host-name",
    "host_names",
    multiple=True,
    metavar="NAME",
    help="Also accept requests for this host name, such as the name of your JupyterHub.",
)
@world_option("process", "Run the nodes as real processes, or in the simulator.")
def serve_command(
    stage: int | Stage | None, port: int | None, host_names: tuple[str, ...], world_name: str
) -> None:
    """Run `kvlab lab` in a browser on this machine.

    STAGE is a stage number, or a Python file with your own design. Without STAGE, the book opens.

    It prints an address with a secret token. Each browser tab gets its own cluster, which stops when you
    close the tab. Other machines can connect only if you set up a tunnel or a proxy.
    """
    if importlib.util.find_spec("textual_serve") is None:
        raise KvlabError("kvlab serve needs one more package. Run: `python -m pip install textual-serve`")
    title = "The book" if stage is None else stages.find(stage).title
    from kvlab.lab.browser.serve import LabServer

    click.echo(f"{title}. Each browser tab has its own cluster.")
    os.environ.update(same_imports())  # each tab's lab gets this environment
    chosen = [] if stage is None else [str(stage)]
    asyncio.run(LabServer([*chosen, "--world", world_name], port, host_names).run())
