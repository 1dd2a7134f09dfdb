"""Messages in flight: what each one says, and where it is in this frame."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from kvlab.lab.drawing.format_values import counted, fit, printable
from kvlab.lab.drawing.spans import Line, Span, length
from kvlab.lab.drawing.theme import ACCENT, BACKGROUND, BAD, GOOD
from kvlab.lab.picture.in_flight_message import COPIES, Flight
from kvlab.lab.picture.shapes import (
    GOLD,
    NOTE,
    PHONE,
    Labels,
    Point,
    briefly,
    first_that_fits,
    in_a_row,
    items_of,
    tint,
)
from kvlab.trace.events import RaftMessage

WORDS = {
    "get": "read", "delete": "delete", "ok": "ok", "failed": "no",
    "unknown": "not sure", "Commit": "committed",
}  # fmt: skip
"""The words of flights that aren't messages between servers. A message has its own."""
COLORS = {"ok": GOOD, "committed": GOOD, "no": BAD, "not sure": ACCENT}
WIDTH_MAX = 24
DODGE_MAX = 12
"""Cells by which a message may be drawn ahead or behind, so it covers nothing."""


def is_telling(flight: Flight) -> bool:
    """Return whether a cable should go on saying this after the answer has passed."""
    if flight.shown is not None:
        return not flight.answer
    if flight.raft is not None or flight.kind == "Commit":
        return flight.kind == "Voted" or (flight.kind == "Append" and bool(flight.op))
    return bool(flight.values or flight.empty or not flight.op)


def _of_raft(flight: Flight, said: RaftMessage) -> tuple[str, str]:
    writes = [write for write in (said.write, *(entry.write for entry in said.entries)) if write]
    match flight.kind:
        case "AskVote":
            return ("would you vote?", ACCENT) if said.trial else (f"vote for {flight.sender}?", GOLD)
        case "Voted" if said.yes:
            return ("I would", ACCENT) if said.trial else ("my vote", GOLD)
        case "Appended" if not said.yes:  # a plain "no" would look like a vote
            return "can't add it", BAD
        case "Append" if not writes:
            return f"I lead term {said.term}", GOLD
        case "Append" | "Submit" if len(writes) == 1 and (value := writes[0].value):
            return printable(value, WIDTH_MAX), tint(items_of(value)[-1])
        case "Append" | "Submit":
            return counted(len(writes), "write"), PHONE
    return _plain(flight) if said.yes is not False else ("no", BAD)


def _of_call(flight: Flight, shown: str) -> tuple[str, str]:
    if flight.again:
        return fit(f"again: {printable(flight.kind.encode())}", WIDTH_MAX), ACCENT
    if flight.answer and not flight.kind.endswith("_ok"):
        return "no", BAD
    if flight.answer:
        return (printable(shown.encode(errors="replace"), WIDTH_MAX), PHONE) if shown else ("ok", GOOD)
    words = printable(b" ".join([flight.kind.encode(), *flight.values]), WIDTH_MAX)
    return words, tint(items_of(flight.values[0])[-1]) if flight.values else PHONE


def _look(flight: Flight) -> tuple[str, str]:
    if flight.shown is not None:
        return _of_call(flight, flight.shown)
    if flight.raft is not None and not (flight.values or flight.empty):
        return _of_raft(flight, flight.raft)
    if flight.kind == "KeepHint":
        return f"hint for {flight.about}" if flight.about else "hint", NOTE
    if flight.keys > 1 or (flight.keys and not flight.values):
        return counted(flight.keys, "key"), PHONE
    if flight.values:
        words = " | ".join(briefly(value, WIDTH_MAX) for value in flight.values)
        words = first_that_fits(WIDTH_MAX, words, counted(len(flight.values), "value"))
        return words, NOTE if flight.kind == "HandBack" else tint(items_of(flight.values[0])[-1])
    if flight.empty and flight.kind not in COPIES:
        return "nothing", PHONE
    return _plain(flight)


def _plain(flight: Flight) -> tuple[str, str]:
    word = flight.word or WORDS.get(flight.kind, "data")
    return word, COLORS.get(word, PHONE)


def words_of(flight: Flight) -> str:
    return _look(flight)[0]


def color_of(flight: Flight) -> str:
    return _look(flight)[1]


def draw(labels: Labels, ways: Iterable[tuple[Flight, list[Point]]], now_s: float) -> None:
    """Draw each message where it is now. One that was lost stays where it died."""
    latest = {(flight.sender, flight.to, bool(flight.lost)): (flight, way) for flight, way in ways if way}
    for flight, way in latest.values():
        if (done := flight.progress(now_s)) < 1 or flight.lost:
            labels.write(_places(flight, way, done))


def _places(flight: Flight, way: list[Point], done: float) -> Iterator[tuple[int, int, Line]]:
    """Yield where its label can stand, the best place first. At last, yield only its sign."""
    (words, color), right = _look(flight), way[-1][0] >= way[0][0]
    arrow = "▶" if right else "◀"
    line = [Span(f" {words} ", BACKGROUND, BAD if done == 1 else color, True)]
    if done < 1 and flight.values and color != NOTE and flight.keys <= 1 and flight.shown is None:
        line = in_a_row(flight.values, WIDTH_MAX)
    sign = line[-1 if right else 0]._replace(text="✗" if done == 1 else arrow)
    line = [*line, sign] if right else [sign, *line]
    at, before = round(done * (len(way) - 1)), length(line) // 2
    if flight.lost:  # its tip ends where it dies
        before = round((done if right else 1 - done) * (length(line) - 1))
    for i in sorted(range(max(0, at - DODGE_MAX), min(len(way), at + DODGE_MAX)), key=lambda i: abs(i - at)):
        yield way[i][0] - before, way[i][1], line
    yield *way[at], [sign]
