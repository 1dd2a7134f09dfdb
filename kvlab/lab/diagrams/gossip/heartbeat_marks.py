"""The marks of a row of the heartbeat table, in the room that they get."""

from __future__ import annotations

from math import ceil

from kvlab.config import ClusterConfig
from kvlab.core.membership import UNHEARD
from kvlab.facts.gossip import Opinion, Rumor
from kvlab.lab.drawing.format_values import counted
from kvlab.lab.drawing.spans import Line, Span, length, server_span
from kvlab.lab.drawing.theme import ACCENT, BACKGROUND, BAD, DIM, GOOD, TEXT
from kvlab.lab.picture.server_cards import STATES
from kvlab.lab.picture.shapes import duration, first_that_fits
from kvlab.messages import NodeId, Row
from kvlab.trace.cluster_state import State

COLORS = {"alive": GOOD, "suspect": ACCENT, "failed": BAD, "left": DIM}
SENTENCES = {
    "alive": "{} is alive",
    "suspect": "suspects {}",
    "failed": "{} has failed",
    "left": "{} has left",
}
WORDS = {"alive": ["alive"], "suspect": ["suspect", "susp."], "failed": ["failed", "fail"], "left": ["left"]}
"""The wordings of each belief, the longest first."""
TENTH_MS = 100
LONG_MS = 100_000
"""From this age on, tenths of a second don't fit."""


def number(row: Row | None) -> str:
    if row is None:
        return "?"
    return "-" if row.generation == UNHEARD else str(row.heartbeat)


def life(row: Row | None) -> str:
    """Return which life of a restarted server a row is from. A later one beats any number."""
    return f"life {row.generation + 1}" if row is not None and row.generation > 0 else ""


def seconds(ms: float) -> str:
    """Round down, so a time never seems to have passed a limit too early."""
    return f"{ms // 1000:.0f} s" if ms >= LONG_MS else f"{ms // TENTH_MS / 10:.1f} s"


def age(row: Row | None) -> str:
    return "age ?" if row is None else f"age {seconds(row.age_ms)}"


def source(opinion: Opinion) -> str:
    return f"from {opinion.brought_by}" if opinion.brought_by else ""


def carried(row: Row, width: int) -> str:
    """Return what a message says in this row."""
    said = ", ".join(filter(None, (f"{row.node}: {number(row)}", life(row))))
    choices = [said, f"{row.node}: {number(row)}"]
    if row.accusers:
        names = " ".join(sorted(row.accusers, key=lambda name: int(name[1:])))
        choices[:0] = [f"{said}, accused by {names}", f"{said}, {counted(len(row.accusers), 'accuser')}"]
    return first_that_fits(width, *choices)


def color_of(row: Row) -> str:
    """Return the color of a message."""
    return ACCENT if row.accusers else GOOD


def bar(opinion: Opinion, config: ClusterConfig, cells: int) -> Line:
    """Return the age as a bar. Phi has no fixed limits, so there's nothing to fill."""
    if opinion.row is None or config.detector == "phi":
        return []
    return age_bar(opinion.row.age_ms, opinion.belief, config.fail_ms, cells)


def age_bar(age_ms: int, belief: str, fail_ms: int, cells: int) -> Line:
    """Return a bar that is full at the age `fail_ms`."""
    full = min(cells, cells * age_ms // fail_ms)
    return [Span("█" * full, COLORS[belief]), Span("░" * (cells - full), DIM)]


def scale(config: ClusterConfig, cells: int) -> Line:
    """Return the words below a bar. Each points at the cell that fills at its time."""
    if config.detector == "phi":
        return []
    first, last = ceil(cells * config.suspect_ms / config.fail_ms), "failed▲"
    if first >= cells:
        return [Span(last.rjust(cells), BAD)]
    suspect = first_that_fits(first, "suspect▲", "▲").rjust(first)
    if "suspect" not in suspect and first + len("suspect ") + len(last) <= cells:
        suspect += "suspect"
    rest = cells - len(suspect)
    return [Span(suspect, ACCENT), Span(first_that_fits(rest, last, "▲").rjust(rest), BAD)]


def accusers(opinion: Opinion) -> Span:
    """Return how many servers accuse, of those that have to."""
    if opinion.row is None:
        return Span("?", TEXT)
    count = len(opinion.row.accusers)
    color = ACCENT if opinion.missing else BAD
    return Span(f"{count} of {count + len(opinion.missing)}", color if count else TEXT, bold=bool(count))


def verdict(opinion: Opinion, about: NodeId, config: ClusterConfig, width: int) -> Span:
    """Return what the server concludes. If its bar is full and that isn't enough, say what is missing."""
    choices = [SENTENCES[opinion.belief].format(about), *WORDS[opinion.belief]]
    if opinion.failed_at_ms is not None:
        at = seconds(opinion.failed_at_ms)
        choices[:0] = [
            f"{about} failed at age {at}",
            f"failed at age {at}",
            f"failed at age {at.replace(' ', '')}",
        ]
    overdue = config.detector != "phi" and opinion.row is not None and opinion.row.age_ms >= config.fail_ms
    if opinion.belief == "suspect" and overdue and opinion.missing:
        choices[:0] = [f"waits for {' '.join(opinion.missing)}", f"waits for {len(opinion.missing)}"]
    return believed(first_that_fits(width, *choices).center(width), opinion.belief)


def believed(text: str, belief: str) -> Span:
    """Return a text in the style of this belief. A doubt stands out."""
    if belief == "alive":
        return Span(text, GOOD, bold=True)
    return Span(text, BACKGROUND, COLORS[belief], True)


def rule(config: ClusterConfig, width: int) -> Line:
    """Return when a server is suspected, and when it has failed."""
    early, late = duration(config.suspect_ms), duration(config.fail_ms)
    if config.detector == "phi":
        early, late = "too long", "twice that"
    wordings = (
        (f"no new number for {early}", f"no new number for {late}, and all that seem alive accuse"),
        (f"no new number for {early}", f"{late}, and all that seem alive accuse"),
        (early, f"{late}, and all that seem alive accuse"),
        (early, f"{late}, and enough accusers"),
    )
    lines = [
        [
            Span("suspect: ", ACCENT, bold=True),
            Span(f"{suspect}   ", TEXT),
            Span("failed: ", BAD, bold=True),
            Span(failed, TEXT),
        ]
        for suspect, failed in wordings
    ]
    return next((line for line in lines if length(line) <= width), [])


def name_and_state(name: NodeId, state: State) -> Line:
    sign, word, color = STATES.get(state, ("○", state, DIM))
    return [
        server_span(name, f"{name} ", BAD if state == "down" else ""),
        Span(f"{sign} {word}", color),
    ]


def heartbeat(rumor: Rumor, config: ClusterConfig) -> tuple[str, str, str]:
    """Return the number that the server in question has sent last, with the words before and after it."""
    notes = [life(rumor.sent), f"+1 every {duration(config.gossip_ms)}" if rumor.state == "up" else ""]
    before = "sends heartbeat" if rumor.state == "up" else "its heartbeat stopped at"
    return before, number(rumor.sent), ", ".join(filter(None, notes))


def other_cuts(rumor: Rumor, width: int) -> str:
    """Name the cables that are cut between the other servers."""
    order = [opinion.name for opinion in rumor.opinions]
    pairs = [
        f"{a}-{b}"
        for i, a in enumerate(order)
        for b in order[i + 1 :]
        if (a, b) in rumor.cut_ms or (b, a) in rumor.cut_ms
    ]
    if not pairs:
        return ""
    return first_that_fits(width, f" cut: {', '.join(pairs)} ", f" {counted(len(pairs), 'other cable')} cut ")
