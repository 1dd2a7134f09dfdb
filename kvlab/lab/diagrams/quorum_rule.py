"""The lines below the picture of the quorums: whether R + W > N, and what that is called."""

from __future__ import annotations

from kvlab.config import ClusterConfig
from kvlab.facts.design.sentences import of_answers
from kvlab.facts.quorum_overlap import Consistency, Overlap, Quorums, consistency_of
from kvlab.lab.drawing import large_font
from kvlab.lab.drawing.canvas import Canvas
from kvlab.lab.drawing.format_values import printable
from kvlab.lab.drawing.spans import Line, Span
from kvlab.lab.drawing.theme import ACCENT, BACKGROUND, BAD, DIM, GOOD, TEXT
from kvlab.lab.picture.shapes import Ranked, first_that_fits

MEANINGS: dict[Consistency, str] = {
    "weak": "a read may miss a write (R = W = 1)",
    "eventual": "weak, but reads repair old copies",
    "overlap": "R + W > N: a read meets the last ok",
    "strong": "overlap, plus write-back (preset=strong)",
}
KEYS = (
    Span("W", ACCENT, bold=True),
    Span(" and "),
    Span("R", ACCENT, bold=True),
    Span(" (with Shift) set them."),
)
QUESTION = Span("Is R + W > N?  ", TEXT, bold=True)
BACK = (Span("  o", ACCENT, bold=True), Span(" shows all servers."))


def lines(config: ClusterConfig, quorums: Quorums, canvas: Canvas, rows: int, *, large: bool) -> list[Line]:
    """Return as many of the lines as fit into these rows. `large`: the sum in large letters comes first."""
    color, now = GOOD if quorums.must_overlap else BAD, consistency_of(config, quorums)
    ranked: list[Ranked] = [
        (0, [QUESTION, answer(quorums)]),
        (1 if large else 0, [Span(_why(quorums, canvas.width), TEXT)]),
        (4, []),
        *((1 if name == now else 2, _meaning(name, current=name == now)) for name in MEANINGS),
        (5, []),
        (3, [*KEYS, *BACK]),
    ]
    if not canvas.theme.ascii and (large or rows > len(ranked) + large_font.ROWS):
        letters = large_font.large(_compared(quorums), canvas.width)
        ranked[:0] = [(5, []), *((0, [Span(row, color)]) for row in letters)]
    while len(ranked) > max(0, rows):
        least = max(rank for rank, _ in ranked)
        ranked = [one for one in ranked if one[0] < least]
    return [line for _, line in ranked]


def lines_of_a_design(overlap: Overlap, width: int) -> list[Line]:
    """Count the answers. The rule follows only if both requests name a number, and ask the same servers."""
    said: list[Line] = [[]]
    for title, group in (("Write", overlap.write), ("Read", overlap.read)):
        if group is not None:
            said.append(
                [Span(printable(f"{title}: {of_answers(group)}".encode(errors="replace"), width), TEXT)]
            )
    if all(overlap.quorums):
        said += [[], [QUESTION, answer(overlap.quorums)], [Span(_why(overlap.quorums, width), TEXT)]]
    return said


def answer(quorums: Quorums) -> Span:
    word, color = ("Yes", GOOD) if quorums.must_overlap else ("No", BAD)
    return Span(f" {word}: {_compared(quorums)} ", BACKGROUND, color, True)


def _compared(quorums: Quorums) -> str:
    n, r, w = quorums
    if r + w == n:
        return f"{r} + {w} = {n}"
    return f"{r} + {w} {'>' if quorums.must_overlap else '<'} {n}"


def _why(quorums: Quorums, width: int) -> str:
    """Count the replicas that the two rows need, against those that there are."""
    n, r, w = quorums
    needs = f"{w} must confirm and {r} must answer"
    if quorums.must_overlap:
        both = f"{r + w - n} must do both."
        return first_that_fits(
            width, f"{needs}, but there are only {n}. So {both}", f"{needs}, of {n}: {both}"
        )
    return first_that_fits(
        width, f"{needs}, out of {n}: the read can miss the write.", f"{needs}, of {n}: they can miss."
    )


def _meaning(name: Consistency, *, current: bool) -> Line:
    meaning = MEANINGS[name].ljust(max(map(len, MEANINGS.values())))
    if current:
        return [Span(f"▶ {name:<10}", ACCENT, bold=True), Span(meaning, TEXT)]
    return [Span(f"  {name:<10}{meaning}", DIM)]
