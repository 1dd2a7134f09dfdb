"""The first row of the load tab: each setting, with the key that changes it."""

from __future__ import annotations

from typing import NamedTuple

from kvlab.lab.drawing.canvas import Canvas
from kvlab.lab.drawing.spans import Span, length
from kvlab.lab.drawing.theme import ACCENT, DEAD, TEXT
from kvlab.lab.experiment.setting_words import words_of
from kvlab.lab.picture.shapes import write
from kvlab.lab.tabs.view_model import View


class Knob(NamedTuple):
    key: str
    action: str
    wordings: tuple[str, str, str]  # from the longest to the shortest


def draw(canvas: Canvas, view: View) -> None:
    """Draw the longest wording that fits. A click on a setting does what its key does."""
    color = DEAD if view.why_not_do else ACCENT
    knobs = _knobs(view)
    for wording, gap in ((0, 3), (1, 3), (1, 2), (2, 2), (2, 1)):
        line = []
        for knob in knobs:
            key = Span(knob.key, color, bold=True, offer=knob.action)
            line += [key, Span(knob.wordings[wording], TEXT, offer=knob.action), Span(" " * gap)]
        if length(line[:-1]) + 2 <= canvas.width:
            break
    write(canvas, 1, 0, line)


def _knobs(view: View) -> list[Knob]:
    setting = view.setting
    words = words_of(setting)
    can_start = not view.why_not_do and not view.moment.in_past
    knobs = _of_the_load(view) if setting.demand is not None or can_start else []
    if setting.quorums is not None:
        w, r = (f"={number}" for number in setting.quorums)
        knobs += [Knob("W", "write_quorum", (w, w, w)), Knob("R", "read_quorum", (r, r, r))]
    servers = f" {words['servers']}"
    knobs.append(Knob("N", "cluster_size", (servers, servers, f" {setting.servers}")))
    if setting.servers > 1:
        zones = f" {words['zones']}"
        knobs.append(Knob("Z", "zones", (f"{zones} {words.get('delay', '')}".rstrip(), zones, zones)))
    return knobs


def _of_the_load(view: View) -> list[Knob]:
    """Return the settings of the load that runs, or else of the next one."""
    demand, rush = view.demand, view.setting.rush
    rate = f"{demand.rate:,}+{rush:,}" if rush else f"{demand.rate:,}"
    patience = f", who wait {demand.patience} ms" if demand.patience else ""
    hot, retries = f"{demand.hot:g}%", demand.retries
    return [
        Knob("↑↓", "upwards", (f" {rate} customers/s{patience}", f" {rate}/s", f" {rate}/s")),
        Knob("H", "hot_key", (f" hot key {hot}", f" hot key {hot}", f" hot {hot}")),
        Knob("T", "retries", (f" retries {retries}", f" retries {retries}", f" retry {retries}")),
    ]
