"""The bars around each tab: the header, the row of tabs, and the footer with its keys."""

from __future__ import annotations

from kvlab.lab import actions
from kvlab.lab.actions import TAB_ACTIONS, Action
from kvlab.lab.drawing.canvas import Canvas
from kvlab.lab.drawing.format_values import fit
from kvlab.lab.drawing.theme import ACCENT, BACKGROUND, BAD, BAR, DEAD, DIM, GOOD, TEXT
from kvlab.lab.picture.shapes import first_that_fits
from kvlab.lab.tabs.view_model import View

INSIDE = f"2-{len(TAB_ACTIONS)} look inside"
"""What the header says in place of the row of tabs."""
FUZZER = {
    "": ("fuzzing…", DIM),
    "nothing": ("no failure found", GOOD),
    "failure": ("fuzzer: it fails", BAD),
    "unusable": ("doesn't load", BAD),
    "unsure": ("fuzzer: not sure", ACCENT),
    "skipped": ("", DIM),
}
"""What the header says about a design, by what the fuzzer has found."""


def header(canvas: Canvas, view: View, up: int, of: int, *, with_tabs: bool) -> None:
    """Draw the stage, how many nodes are up, and where in time the screen is. Your own files come first."""
    canvas.fill(0, BAR)
    moment = view.moment
    plain = moment.kind != "replay" and not moment.paused and not view.replaying
    badge = "slow motion" if plain and view.slow_motion else moment.badge
    badge = "INSTANT REPLAY" if view.replaying else badge
    end = canvas.width - len(badge) - 1
    if plain:
        canvas.put(end, 0, badge, ACCENT if view.slow_motion else DIM, BAR)
    else:
        canvas.put(end - 1, 0, f" {badge} ", BACKGROUND, ACCENT, bold=True)
    x = canvas.put(1, 0, "kvlab", ACCENT, BAR, bold=True)
    x = canvas.put(x + 2, 0, _title(view, end - x - 4), TEXT, BAR, bold=True)
    alive, mine, name = f"{up}/{of} up", _mine(view), f" · {view.stage.name}"
    gap = min(3, end - x - len(alive + mine) - 5) if mine else 3  # narrower, if the names then fit
    if gap < 2:
        mine, gap = "your code", 3
    if not (view.title or view.stage.file) and x + len(name + alive + mine) + 7 < end:
        x = canvas.put(x, 0, name, TEXT, BAR, bold=True)
    if x + len(alive) + 4 < end:
        x = canvas.put(x + gap, 0, alive, GOOD if up == of else BAD, BAR)
    lost = f"{view.model.lost} events lost" if view.model.lost else ""
    inside = "" if with_tabs or view.narration is not None else INSIDE
    notes = [
        (mine, ACCENT, ""),
        (lost, BAD, ""),
        (_model(view), DIM, "show_load"),
        (inside, DIM, "show_operation"),
    ]
    if view.design is not None:
        notes.insert(0, (*FUZZER[view.design.found], "counterexample"))
    for text, color, click in notes:
        if text and x + len(text) + 4 < end:
            x = canvas.put(x + 3, 0, text, color, BAR, click=click)


def _title(view: View, width: int) -> str:
    """Return the title in this width. Of several parts, the last one says what the picture shows."""
    title = view.title or view.stage.label
    parts = title.split(" · ")
    return first_that_fits(width, title, " · ".join(parts[-2:])) or fit(parts[-1], width)


def _model(view: View) -> str:
    """Say that times come from a model of load, unless a chart on the screen says that."""
    has_charts = view.tab == "load" or (view.narration is not None and view.narration.load is not None)
    service_ms = view.setting.service_ms
    return f"model: {service_ms} ms" if service_ms and not has_charts else ""


def _mine(view: View) -> str:
    """Name the reader's files that run, or return "" if none does."""
    own = view.model.config.own_code
    if len(view.mine) > 1:
        return f"yours: {', '.join(file.removesuffix('.py') for file in view.mine)}. kvlab's: the rest"
    if not view.mine:
        return ""
    return f"a part of your {view.mine[0]}" if own and own.replaced else f"your {view.mine[0]}"


def tabs(canvas: Canvas, y: int, view: View) -> None:
    """Draw the tabs. The open one is highlighted, and the ones with nothing to show are gray."""
    canvas.fill(y, BAR)
    shown = [action for action in actions.help_order(view) if action.tab is not None]
    gap = 2 if _width(canvas, shown, view) + 2 * len(shown) <= canvas.width else 1
    short = _width(canvas, shown, view) + len(shown) + 2 > canvas.width
    x = 1
    for action in shown:
        if action.tab == view.tab:
            text = f" {action.key} {action.label} "
            x = canvas.put(x - 1, y, text, BACKGROUND, ACCENT, bold=True, click=action.name) + 1
        else:
            x = _key(canvas, x, y, action, view, _short(action.label) if short else action.label) + gap


def _short(tab: str) -> str:
    return {"operation": "op", "messages": "msgs"}.get(tab, tab[:4])


def footer(canvas: Canvas, y: int, view: View) -> None:
    """Draw the keys in one row. If they don't all fit, leave some out, but never help and quit."""
    canvas.fill(y, BAR)
    keys = actions.footer(view)
    while len(keys) > 2 and _width(canvas, keys, view) + 2 * len(keys) > canvas.width + 1:
        del keys[-3]
    gap = 3 if _width(canvas, keys, view) + 3 * len(keys) <= canvas.width else 2
    x = 1
    for action in keys:
        x = _key(canvas, x, y, action, view, action.label_in(view)) + gap


def _width(canvas: Canvas, keys: list[Action], view: View) -> int:
    return sum(len(f"{canvas.theme.key(one.shown_key or one.key)} {one.label_in(view)}") for one in keys)


def _key(canvas: Canvas, x: int, y: int, action: Action, view: View, label: str) -> int:
    """Draw a key with its label, to press or to click. If it doesn't work now, it's gray, or else faint."""
    usable, click = not action.refusal(view), action.name
    key = f"{canvas.theme.key(action.shown_key or action.key)} "
    x = canvas.put(x, y, key, ACCENT if usable else DEAD, BAR, bold=usable, click=click)
    return canvas.put(x, y, label, TEXT if usable else DEAD, BAR, click=click)
