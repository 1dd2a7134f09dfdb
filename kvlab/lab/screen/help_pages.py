"""The help: first the footer's keys and the mouse, and one key further all the others."""

from __future__ import annotations

from itertools import groupby

from kvlab.lab import actions
from kvlab.lab.drawing.canvas import Canvas, Size
from kvlab.lab.drawing.format_values import fit
from kvlab.lab.drawing.theme import ACCENT, DEAD, DIM, TEXT
from kvlab.lab.tabs.view_model import View
from kvlab.system import IN_BROWSER

COLUMN = 39
"""Columns for a key and its help, in the list of all keys."""

MOUSE = (
    ("click", "a server to kill or restart it, a cable to cut it,"),
    ("", "a gap to build a wall, the wall to heal it."),
)
TABS = ("2 to 7", "Look inside: messages, data, code. 5 is a load test.")
AGAIN = ("A", "Play the last request again, slowly.")
MORE_FAULTS = ("P C D", "Choose a cut's sides. Cut one way. Wipe a disk.")
CUSTOMERS = ("c V O", "Ann or Ben. Their server. Opposite sides of a cut.")
QUORUMS = ("W R", "Change how many replicas a write needs, or a read.")
CHOICE = ("X", "Start over with the other choice: CP, or AP.")
OTHER_PART = ("X", "Jump to the part with the other choice: CP, or AP.")
PALETTE = (";", "Find any action by its name. So does ^p.")
IN_A_DEMO = (
    ("w g", "Write, or read. K and G take any key."),
    ("k p h", "Kill a server. Cut the network. Heal it."),
    CUSTOMERS,
    MORE_FAULTS,
    AGAIN,
    *MOUSE,
    PALETTE,
)
RESIZE = ("a x", "Add a server. Remove a server.")
IN_THE_LAB = (
    CUSTOMERS,
    MORE_FAULTS,
    AGAIN,
    ("Enter", "Take the step below the picture."),
    *MOUSE,
    ("o", "See the ring, quorum, clocks, gossip or trees."),
    TABS,
    ("space", "Stop time. Then b goes back, and n goes on."),
    PALETTE,
    (
        "Tab",
        "Leave the lab, for the page around it." if IN_BROWSER else "Go to the lesson, and on to your code.",
    ),
    ("Esc", "Go back, up to the list of chapters."),
)
WITH_A_DESIGN = (
    *(row for row in IN_THE_LAB if row[0] not in ("o", "Tab", "Esc")),
    ("o", "See how your code works."),
    ("f", "Each save runs the fuzzer. Watch the run that it found."),
    ("u", "Load your edit into a fresh cluster."),
)
IN_THE_LOAD_TAB = (
    ("l", "Start a load, or stop it. It turns the model on."),
    ("up", "Send more customers a second. down sends fewer."),
    ("B", "Send a short rush."),
    ("H T", "Change the hot key's share, or the retries."),
    ("N Z", "Start over with other servers, or with zones."),
    ("F", "Make all servers faster."),
    ("I", "Cut off a zone. h heals the network."),
    ("click", "a server to kill or restart it."),
    PALETTE,
)
IN_A_REPLAY = (
    ("< >", "Jump to the news before, or after."),
    ("/", "Go to a time, such as 12.4s."),
    AGAIN,
    TABS,
)


def count(view: View, size: Size) -> int:
    """Return how many pages the help has in this much room."""
    return 1 + -(-len(_all_keys(view)) // _per_page(size))


def draw(canvas: Canvas, view: View) -> None:
    """Draw the page that is open, and below it how to go on."""
    more = view.help < count(view, canvas.size)
    if view.help == 1:
        _first(canvas, view)
    else:
        _others(canvas, view)
    way_on = f"?: {'all' if view.help == 1 else 'more'} keys   " if more else ":help lists the commands   "
    canvas.put(1, canvas.height - 1, f"{way_on}Esc: back", DIM)


def _first(canvas: Canvas, view: View) -> None:
    shown = actions.main_keys(view)
    rows = [(canvas.theme.key(one.shown_key or one.key), one.label, _explained(one, view)) for one in shown]
    also: tuple[tuple[str, str], ...]
    also = IN_A_DEMO if view.narration else IN_A_REPLAY if view.moment.kind == "replay" else IN_THE_LAB
    also = also if view.design is None else WITH_A_DESIGN
    also = (RESIZE, *also) if view.design is not None and view.stage.resizes else also
    also = IN_THE_LOAD_TAB if view.tab == "load" and not view.why_not_do else also
    also = (*_of_the_stage(view), *(row for row in also if row[0] != "o" or actions.pictures_of(view.stage)))
    spare = canvas.height - 1 - len(rows) - len(also)
    top, gap = int(spare > 1), int(spare > 0)
    also = also[: canvas.height - 1 - len(rows)]  # the next page has all keys
    left = max(1, (canvas.width - 72) // 2)
    for y, (key, label, text) in enumerate(rows, start=top):
        canvas.put(left, y, f"{key:>6}", ACCENT, bold=True)
        canvas.put(left + 8, y, label, bold=True)
        canvas.put(left + 17, y, fit(text, canvas.width - left - 17))
    for y, (key, text) in enumerate(also, start=top + len(rows) + gap):
        canvas.put(left, y, f"{key:>6}", ACCENT, bold=True)
        canvas.put(left + 8, y, text)


def _of_the_stage(view: View) -> list[tuple[str, str]]:
    """Return the keys that change what this chapter is about."""
    rows = {"write_quorum": QUORUMS, "other_choice": CHOICE}
    if view.narration is not None:
        rows["other_part"] = OTHER_PART
    return [row for name, row in rows.items() if not actions.find(name).refusal(view)]


def _explained(action: actions.Action, view: View) -> str:
    """Return the help of a key as a sentence, with what the list of all keys has no room for."""
    does = action.own_help or action.help
    text = f"{does[0].upper()}{does[1:]}."
    match action.name:
        case "put":
            return f"{text} K: any key."
        case "get":
            return f"{text} G: any key."
        case "kill":
            return f"{text} Then type its number."
        case "restart":
            return f"{text} {'Its disk stays' if view.model.config.durable else 'It is empty'}."
        case "partition":
            return f"{text} h heals it."
        case "slow_motion":
            return f"{text} + ends that."
    return text


def _all_keys(view: View) -> list[tuple[str, str, bool]]:
    """Return each row: its keys, its help, and whether any of them works now."""
    rows = []
    shown = [one for one in actions.help_order(view) if not (IN_BROWSER and one.key == "tab")]
    for text, same in groupby(shown, lambda action: action.help):
        group = list(same)
        keys = [one.shown_key or one.key for one in group]
        names = " ".join(keys) if len(keys) < 3 else f"{keys[0]} to {keys[-1]}"
        rows.append((names, text, not all(one.refusal(view) for one in group)))
    return rows


def _per_page(size: Size) -> int:
    return max(1, size[0] // COLUMN) * max(1, size[1] - 1)


def _others(canvas: Canvas, view: View) -> None:
    per_page = _per_page(canvas.size)
    rows = _all_keys(view)[(min(view.help, count(view, canvas.size)) - 2) * per_page :][:per_page]
    columns = -(-len(rows) // (canvas.height - 1))
    high = -(-len(rows) // columns)
    for i, (keys, text, works) in enumerate(rows):
        x, y = i // high * min(canvas.width // columns, COLUMN + 8), i % high
        canvas.put(x, y, f"{canvas.theme.key(keys):>8}", ACCENT if works else DEAD, bold=works)
        canvas.put(x + 9, y, text, TEXT if works else DIM)
