"""Write the lists that test_api_and_formats.py compares: python -m tests.released.freeze --help"""

from __future__ import annotations

import hashlib
import json
import os
import subprocess
import sys
from pathlib import Path

import click

from tests.released.shapes import shapes

HERE = Path(__file__).parent
LISTS = (
    "python_in_pages", "python_in_packages", "python_in_recordings", "commands", "redis", "checks", "designs",
    "projects", "levels", "links", "output", "addresses", "modules", "workspace",
)  # fmt: skip
"""The functions of offers.py. Each has a file in offered/."""


def frozen(name):
    """Return the lines of a list in offered/, each with the release that first had it."""
    path, release, found = HERE / "offered" / f"{name}.txt", "", {}
    for line in path.read_text(encoding="utf-8").splitlines() if path.exists() else ():
        if line.startswith("["):
            release = line.strip("[]")
        elif line and not line.startswith("#"):
            found[line] = release
    return found


def promised(name):
    """Return the lines of a list that must hold today."""
    withdrawn = frozen("withdrawn")
    return [line for line in frozen(name) if line not in withdrawn]


def released_formats():
    """Return the digest of each released format's shape, by its name."""
    return dict(line.split() for line in frozen("formats"))


def digest(shape):
    return hashlib.sha256(shape.encode()).hexdigest()[:12]


def write_shapes(today, folder):
    """Write the shapes of formats that aren't released. Write nothing if a released one has changed."""
    released = released_formats()
    for name, shape in today.items():
        if released.get(name, digest(shape)) != digest(shape):
            raise click.ClickException(
                f"{name} is released, and its fields have changed. Nothing was written. Raise its FORMAT, "
                "keep reading the old number, and run this again"
            )
    for name, shape in today.items():
        (folder / f"{name}.txt").write_text(shape, encoding="utf-8")


def _append(name, release, lines):
    if new := sorted(set(lines) - set(frozen(name))):
        with (HERE / "offered" / f"{name}.txt").open("a", encoding="utf-8") as file:
            file.writelines(f"{line}\n" for line in (f"[{release}]", *new))
    click.echo(f"{name}: {len(new)} new lines")


@click.group()
def main():
    """Freeze what kvlab stores and offers."""


@main.command()
def formats():
    """Renew the fields of the stored formats whose numbers aren't released yet."""
    write_shapes(today := shapes(), HERE / "stored")
    click.echo(f"Up to date: {', '.join(today)}")


@main.command()
@click.argument("commit")
@click.option("--tree", type=click.Path(exists=True), help="Read an older release from this folder.")
@click.option("--only", type=click.Choice(LISTS), multiple=True, help="Write only this list.")
def release(commit, tree, only):
    """Add all that is offered now to the lists, as release COMMIT. Run `make site` first."""
    if not tree:
        write_shapes(today := shapes(), HERE / "stored")
        _append("formats", commit, [f"{name} {digest(shape)}" for name, shape in today.items()])
    folder = Path(tree or HERE.parents[1]).resolve()
    for name in only or LISTS:
        lines = f"list(runpy.run_path({str(HERE / 'offers.py')!r})[{name!r}]())"
        command = [sys.executable, "-c", f"import json, runpy; print(json.dumps({lines}))"]
        text = subprocess.check_output(command, cwd=folder, env={**os.environ, "PYTHONPATH": str(folder)})
        _append(name, commit, json.loads(text))


if __name__ == "__main__":
    main()
