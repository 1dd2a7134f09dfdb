"""What the large picture of the ring is about: the last `show`, unless something has happened since."""

from __future__ import annotations

from typing import NamedTuple, cast, get_args

from kvlab.copies import Key
from kvlab.facts.ring import Moves, last_moves
from kvlab.lab.picture.animation import Film
from kvlab.script.load_generator import KEY
from kvlab.trace.cluster_state import Model
from kvlab.trace.events import LineFailed, RingPart, Said, ScriptLine, Shown
from kvlab.trace.operation import TracedOperation


class RingFocus(NamedTuple):
    part: RingPart
    key: Key  # whose walk it shows
    walked: float  # how much of the walk's film has been shown, from 0 to 1
    moves: Moves | None


def ring_focus(film: Film) -> RingFocus | None:
    """Return what to draw, or None if the ring isn't shown.

    It follows the reader: after a request, it shows that key's walk, and after a join, the keys that move.
    """
    model, shown = film.model, film.model.shown
    if shown.what != "ring":
        return None
    part, key, since_ms = part_of(shown), shown.about or film.key, shown.at_ms
    op = next(reversed(film.asked.values()), None)
    if op is not None and op.started_ms > since_ms and not film.crowded and _stands_alone(op, model):
        part, key, since_ms = "walk", op.key, op.started_ms
    if model.ring_change is not None and model.ring_change.at_ms >= since_ms:
        part = "moves"
    return RingFocus(part, key, film.walked, last_moves(model) if part == "moves" else None)


def _stands_alone(op: TracedOperation, model: Model) -> bool:
    """Return whether a person asked for this key. The film also plays a few requests of a load or a check."""
    lines = (entry for entry in reversed(model.log) if not isinstance(entry, Said))
    before = (entry for entry in lines if _began_ms(entry) <= op.started_ms)
    words = next((entry.line.encode(errors="replace").split() for entry in before), [])
    return op.key in words or not (op.key.startswith(KEY) or words[:1] == [b"check"])


def _began_ms(entry: ScriptLine | LineFailed) -> float:
    return entry.told_ms if isinstance(entry, LineFailed) else entry.at_ms


def part_of(shown: Shown) -> RingPart:
    """Return the part that a `show ring` asks for. Without one, it's the walk."""
    return cast(RingPart, shown.part) if shown.part in get_args(RingPart) else "walk"
