"""Make room in source.txt for a new milestone: `python -m tests.dynamo.renumber 5.3`."""

from __future__ import annotations

import re

import click

from kvlab.course.mydb.solutions import SOURCE

MARGIN = re.compile(r"^(?P<first>[\d.]+)(-(?P<last>[\d.]*))? *(?=\|)", re.MULTILINE)


def renumbered(source: str, chapter: int, new: int) -> str:
    """Return the source with a milestone `new`, whose file is that of the milestone before it."""

    def moved(place: str, start: int) -> str:
        step, _, milestone = place.partition(".")
        is_moved = int(step) == chapter and milestone and int(milestone) >= start
        return f"{step}.{int(milestone) + 1}" if is_moved else place

    def margin(found: re.Match[str]) -> str:
        if found["last"] == "":
            return f"{moved(found['first'], new)}-".ljust(len(found[0]))
        first, last = found["first"], found["last"] or found["first"]
        first, last = moved(first, new), moved(last, new - 1)
        return (first if first == last else f"{first}-{last}").ljust(len(found[0]))

    return MARGIN.sub(margin, source)


@click.command()
@click.argument("place")
def main(place: str) -> None:
    """Renumber the margins, so PLACE is free: 5.3 is a new third milestone of chapter 5."""
    found = re.fullmatch(r"([1-9]\d?)\.([2-9]|[1-9]\d)", place)
    if not found:
        raise click.BadParameter("write a chapter and a milestone after its first, such as 5.3.")
    old = SOURCE.read_text(encoding="utf-8")
    new = renumbered(old, *map(int, found.groups()))
    SOURCE.write_text(new, encoding="utf-8")
    click.echo(
        f"Renumbered {SOURCE.name}." if new != old else f"No margin comes after {place}, so none changed."
    )


if __name__ == "__main__":
    main()
