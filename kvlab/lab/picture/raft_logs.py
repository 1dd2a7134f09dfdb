"""The card of a server in stage 10: its role, its timer, and its log.

An entry is in pencil until that server knows that it's committed. Then it's in ink. All cards show the same
indexes in the same rows, so you can compare the logs at a glance.
"""

from __future__ import annotations

from collections.abc import Iterator

from rich.cells import cell_len

from kvlab.lab.drawing.format_values import printable
from kvlab.lab.drawing.spans import Line, Span, length
from kvlab.lab.drawing.theme import ACCENT, BACKGROUND, BAD, DEAD, DIM, FAINT, TEXT
from kvlab.lab.picture.scene import Scene
from kvlab.lab.picture.shapes import GOLD, briefly, first_that_fits, items_of, tint
from kvlab.messages import Verdict, Write
from kvlab.trace.cluster_state import TracedNode
from kvlab.trace.events import LogEntry

PENCIL, SLATE = "✎", "#2f3640"
ROLES = {
    "leader": (GOLD, "♛ leader", "♛"),
    "follower": (DIM, "follower", "follows"),
    "precandidate": (ACCENT, "asks around", "asks"),
    "candidate": (ACCENT, "candidate", "runs"),
    "recovering": (ACCENT, "lost its disk", "waits"),
}
"""The color of each role, and its names, the longest first."""


def lines_of(node: TracedNode, scene: Scene, width: int, rows: int) -> list[Line]:
    """Return all rows of the card. Each is as wide as the card, or empty."""
    head = [_role(node, width)]
    if rows > 3:
        head.append(_timer(node, scene.timers[node.node], width))
    erasing = rows > 4 and bool(scene.erased)
    room = max(1, rows - len(head) - (1 if erasing else 0))
    last = max(room, *(one.node.log.end for one in scene.servers))
    entries = {entry.index: entry for entry in node.log.entries}
    log = [
        _row(node, index, entries.get(index), width, len(str(last)))
        for index in range(last - room + 1, last + 1)
    ]
    if 0 < node.log.end <= last - room:
        log[0] = [
            Span(first_that_fits(width, f"its log ends at {node.log.end}", f"ends at {node.log.end}", "…"))
        ]
    erased = [entry.write for entry in scene.erased.get(node.node, ()) if entry.write is not None]
    if erasing and erased:
        what = _words(erased[-1])[-1]
        log.append([Span(first_that_fits(width, f"✗ erased {what}", f"✗ {what}", "erased"), BAD, bold=True)])
    return [*head, *log]


def _role(node: TracedNode, width: int) -> Line:
    color, *names = (
        (BAD, "DEAD", "✗") if node.state == "down" else ROLES.get(node.role or "", (DIM, "starts", ""))
    )
    wordings = [f"{names[0]}, term {node.term}", f"{names[0]} t{node.term}", *names]
    return [Span(first_that_fits(width, *wordings), color, bold=color != DIM)]


def _timer(node: TracedNode, waited: float | None, width: int) -> Line:
    """Return the bar that runs down while a follower hears no leader."""
    if waited is None:
        return (
            [Span(first_that_fits(width, "its disk has:", "on disk:"), DEAD)] if node.state == "down" else []
        )
    label = "timer " if width >= 12 else ""
    cells = max(1, width - len(label) - 2)
    left = round(cells * (1 - waited))
    return [Span(label), Span("━" * left, ACCENT if waited else DIM), Span("┈" * (cells - left), FAINT)]


def _row(node: TracedNode, index: int, entry: LogEntry | None, width: int, digits: int) -> Line:
    if entry is None:
        folded = first_that_fits(width, f"{index:>{digits}} in a snapshot", f"{index:>{digits}} folded")
        return [Span(folded.ljust(width), FAINT)] if index <= node.log.snapshot else []
    number = Span(f"{index:>{digits}} " if width >= 9 else "", FAINT)
    line = [
        number,
        *_entry(entry, index <= node.log.committed, node.state == "down", width - len(number.text)),
    ]
    return [*line, Span(" " * (width - length(line)))]


def _entry(entry: LogEntry, ink: bool, dead: bool, width: int) -> Iterator[Span]:
    refused, mark = entry.verdict not in (None, Verdict.DONE), ""
    if refused:
        word = " again" if entry.verdict is Verdict.REPEATED else " failed"
        mark = first_that_fits(width - 6, word, " ✗")
    room = width - 1 - max(1, len(mark))
    wordings = [f"term {entry.term} begins", f"term {entry.term}", f"t{entry.term}"]
    wordings = wordings if entry.write is None else _words(entry.write)
    text = first_that_fits(room, *wordings) or briefly(wordings[-1].encode(), max(0, room + 1))
    if not ink:
        yield Span(f"{PENCIL}{text}", DIM if dead or entry.write is None else TEXT)
    elif entry.write is None or refused or dead:
        yield Span(f" {text}".ljust(room + 1), TEXT if entry.write else DIM, SLATE)
    else:
        color = tint(items_of(entry.write.value or b"")[-1])
        yield Span(f" {text}" + " " * (room - cell_len(text)), BACKGROUND, color, True)
    yield Span(mark, BAD, bold=True)


def _words(write: Write) -> list[str]:
    """Return ways to name a write, the longest first."""
    if write.add is not None:
        value = f"{write.add:+}"
    else:
        value = "delete" if write.value is None else printable(write.value)
    if write.only_if is None:
        return [f"{printable(write.key)} = {value}", value]
    needs = printable(write.only_if[0]) if write.only_if else "new"
    return [f"{value} if {needs}", value]
