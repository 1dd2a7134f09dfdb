"""The first tab in a large window: the servers, the chapter's picture, and a request's messages and code."""

from __future__ import annotations

from typing import NamedTuple

from msgspec.structs import replace

from kvlab.lab import diagrams
from kvlab.lab.actions import picture_beside
from kvlab.lab.drawing.canvas import Canvas, Size
from kvlab.lab.drawing.theme import ACCENT, FAINT, TEXT
from kvlab.lab.drivers.customers import Customers
from kvlab.lab.picture import paint
from kvlab.lab.picture.animation import Film
from kvlab.lab.picture.scene import Scene, scene_of
from kvlab.lab.picture.shapes import Box, frame
from kvlab.lab.tabs import code, operation
from kvlab.lab.tabs.build_view import view_of
from kvlab.lab.tabs.source_lines import place
from kvlab.lab.tabs.view_model import PANELS_SIZE_MIN, View

PICTURE_SHARE = 0.56
"""Of the rows."""
EVENTS_SEARCHED = 20


class Panels(NamedTuple):
    """One moment of the film, four times."""

    servers: Scene
    mechanism: Scene | None  # if the stage has a second picture
    request: View


def panels_of(view: View, film: Film, customers: Customers | None) -> Panels:
    """All four follow the film, so none gives away how a request ends."""
    subject, op = picture_beside(view), film.op.op if film.op is not None else None
    request = replace(
        view_of(film.model, op),
        source=view.source,
        chosen=view.chosen,
        why_not_do=view.why_not_do,
        tab="code",
    )
    if view.chosen < 0:
        request = replace(request, chosen=_last_with_a_line(request))
    mechanism = None if subject is None else scene_of(film.about(subject))
    return Panels(scene_of(film.about("servers"), customers), mechanism, request)


def _last_with_a_line(view: View) -> int:
    """Return the place of the last event that has a line of code, or -1. A late answer often has none.

    If a service of this chapter has taken part, such as the hinted handoff, its last event comes first.
    """
    if view.op is None or view.source is None:
        return -1
    events, source = view.op.events, view.source
    places = range(len(events))[::-1][:EVENTS_SEARCHED]
    lines = {at: line for at in places if (line := place(source, events, events[at])) is not None}
    in_a_service = (at for at, line in lines.items() if line.source in source.services)
    return next(in_a_service, next(iter(lines), -1))


def has_room(size: Size) -> bool:
    return size[0] >= PANELS_SIZE_MIN[0] and size[1] >= PANELS_SIZE_MIN[1]


def draw(canvas: Canvas, panels: Panels, pointed: str) -> None:
    width, height = canvas.size
    half, rows = width // 2, round(height * PICTURE_SHARE)
    servers = Box(0, 0, width if panels.mechanism is None else half, rows)
    paint.draw(
        _panel(canvas, servers, "", "servers", ""),
        panels.servers,
        pointed,
        with_inset=panels.mechanism is None,
    )
    if (scene := panels.mechanism) is not None:
        box = Box(half, 0, width - half, rows)
        diagrams.draw(_panel(canvas, box, "o", scene.shown.what, "mechanism"), scene, pointed)
    below = Box(0, rows, half, height - rows)
    operation.draw_one(_panel(canvas, below, "2", "operation", "show_operation"), panels.request)
    below = Box(half, rows, width - half, height - rows)
    code.draw(_panel(canvas, below, "6", "code", "show_code"), panels.request, with_events=False)


def _panel(canvas: Canvas, box: Box, key: str, title: str, click: str) -> Canvas:
    """Draw a frame with its title and its key. Return the room inside."""
    frame(canvas, box, FAINT)
    x = canvas.put(box.x + 2, box.y, f" {key} " if key else " ", ACCENT, bold=True, click=click)
    canvas.put(x, box.y, f"{title} ", TEXT, click=click)
    return canvas.part(box.x + 1, box.y + 1, box.width - 2, box.height - 2)
