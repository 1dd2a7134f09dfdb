"""Measure this machine: `make bench`, or `python -m bench [NAME ...] [--json]`.

It fails if a ratio misses its goal in every round, or if a run was wrong. Plain times get no verdict.
"""

from __future__ import annotations

import sys
import time
import traceback
from collections.abc import Callable, Iterable, Iterator

import click

from bench import (
    a_class,
    book,
    bugs,
    card,
    cases,
    debugger,
    design,
    design_lab,
    digests,
    dynamo,
    fuzz,
    game,
    growth,
    lab,
    leader,
    load,
    mydb,
    panels,
    plagiarism,
    projects,
    questions,
    reports,
    resp,
    shrinking,
    simulator,
    site,
    site_waits,
    startup,
    verdict,
    waits,
    write,
)
from bench.figure import Figure, Invariant, report

BENCHMARKS: dict[str, Callable[[], Iterator[Figure]]] = {
    "resp": resp.measure,
    "write": write.measure,
    "design": design.measure,
    "dynamo": dynamo.measure,
    "leader": leader.measure,
    "card": card.measure,
    "startup": startup.measure,
    "simulator": simulator.measure,
    "digests": digests.measure,
    "load": load.measure,
    "fuzz": fuzz.measure,
    "bugs": bugs.measure,
    "reports": reports.measure,
    "shrinking": shrinking.measure,
    "growth": growth.measure,
    "lab": lab.measure,
    "design-lab": design_lab.measure,
    "panels": panels.measure,
    "game": game.measure,
    "debugger": debugger.measure,
    "verdict": verdict.measure,
    "projects": projects.measure,
    "cases": cases.measure,
    "mydb": mydb.measure,
    "questions": questions.measure,
    "waits": waits.measure,
    "class": a_class.measure,
    "plagiarism": plagiarism.measure,
    "book": book.measure,
    "site": site.measure,
    "site-waits": site_waits.measure,
}


@click.command()
@click.argument("names", nargs=-1, type=click.Choice(list(BENCHMARKS)))
@click.option("--json", "as_json", is_flag=True, help="Print one JSON object per line.")
def main(names: tuple[str, ...], as_json: bool) -> None:
    """Run the benchmarks NAMES, or all of them."""
    sys.exit(report(_measured(names or BENCHMARKS, quiet=as_json), as_json=as_json))


def _measured(names: Iterable[str], *, quiet: bool) -> Iterator[Figure]:
    for name in names:
        if not quiet:
            click.echo(f"{name} ...", err=True)
        started = time.monotonic()
        try:
            yield from BENCHMARKS[name]()
        except Exception:  # the others still run: a whole run takes over an hour
            traceback.print_exc()
            yield Invariant(f"errors that have ended {name}", [1], "errors", at_most=0)
        if not quiet:
            click.echo(f"{name} took {time.monotonic() - started:.0f} s", err=True)


if __name__ == "__main__":
    main()
