"""Panels of the servers tab: the nodes, their beliefs or their logs, and the script."""

from __future__ import annotations

from rich.cells import cell_len

from kvlab.facts.large_cluster import format_server_list, is_large
from kvlab.facts.server_status import Server
from kvlab.lab.cable_faults import cable_faults
from kvlab.lab.drawing.canvas import Canvas
from kvlab.lab.drawing.format_values import fit, size_of
from kvlab.lab.drawing.theme import ACCENT, BACKGROUND, BAD, DEAD, DIM, GOOD, TEXT, node_color
from kvlab.lab.tabs.styled_lines import STATES, badge, marks, put
from kvlab.lab.tabs.view_model import View
from kvlab.messages import NodeId
from kvlab.trace.cluster_state import TracedNode
from kvlab.trace.events import LineFailed, Said, ScriptLine

WITHOUT_PORTS, PORTS, ZONES = 29, 13, 5
"""Columns for the list of nodes, for ports and process ids, and for zones."""

BELIEF_COLORS = {"alive": GOOD, "suspect": ACCENT, "failed": BAD, "left": DEAD}
OBSERVER = 5
"""Columns for the names of the observers."""


def nodes_width(view: View) -> int:
    """Return the width of the list of nodes."""
    return WITHOUT_PORTS + (ZONES if view.zones > 1 else 0) + (0 if view.simulated else PORTS)


# -- the nodes -----------------------------------------------------------------------------------


def nodes(canvas: Canvas, view: View) -> None:
    """Draw a row for each node. Below them, say if the network is cut or slow."""
    width, height = canvas.size
    head = f"NODE STATE     {'ZONE ' if view.zones > 1 else ''} KEYS MEMORY"
    ports = not view.simulated and width >= nodes_width(view)
    head += "  PORT     PID" if ports else ""
    canvas.put(1, 0, head, DIM)
    troubles = network(view)
    room = max(1, height - 1 - len(troubles))
    listed = view.servers if len(view.servers) <= room else view.servers[: room - 1]
    for y, server in enumerate(listed, start=1):
        _node_row(canvas, y, server, view)
    y = 1 + len(listed)
    if left_out := len(view.nodes) - len(listed):
        canvas.put(1, y, f"… {left_out} more: make the window taller", DIM)
        y += 1
    for line in troubles:
        canvas.put(1, y, fit(line, width - 1), ACCENT, bold=True)
        y += 1


def _node_row(canvas: Canvas, y: int, server: Server, view: View) -> None:
    node = server.node
    color = node_color(node.node, node.state)
    canvas.put(1, y, f"{node.node:>3} ", BACKGROUND, color, bold=True)
    glyph, state_color = STATES[node.state]
    canvas.put(6, y, f"{glyph} {_state_of(node)}", state_color, bold=node.state != "up")
    if node.state == "starting":
        return
    if node.state == "down":
        canvas.put(16, y, fit(node.trouble, canvas.width - 17), DIM)
        return
    notes = marks(server, view.op)
    if fault := _fault(node, canvas.width - 16 - len(", ".join([*notes, ""]))):
        notes.append(fault)
    note = ", ".join(notes)
    columns = [f"{fit(node.zone, 4):<4} "] if view.zones > 1 else []
    columns += [f"{node.keys:>5} ", f"{size_of(node.bytes):>6} "]
    columns += [] if view.simulated else [f"{node.port or '':>5} ", f"{node.pid or '':>7} "]
    while columns and 16 + len("".join(columns)) + len(note) > canvas.width + (0 if note else 1):
        columns.pop()  # the notes matter more
    x = canvas.put(16, y, "".join(columns))
    canvas.put(x, y, fit(note, canvas.width - x), ACCENT)


def _fault(node: TracedNode, room: int) -> str:
    """Return the error that the node raised, or a short sign if there's no room."""
    if not node.trouble or node.state != "up":
        return ""
    if node.fault is not None and node.fault.unwritten:
        return "not written yet"
    in_full = f"fault: {node.trouble}"
    return in_full if cell_len(in_full) <= room else "fault (v: all)"


def network(view: View) -> list[str]:
    """Return a line for the cut, and a line for each group of slow or lossy links."""
    sides = [format_server_list(group, view.model.ring.members) for group in view.groups]
    lines = [f"CUT   {' | '.join(sides)}"] if sides else []
    by_trouble: dict[str, list[set[NodeId]]] = {}
    one_way: dict[str, list[str]] = {}
    for fault in cable_faults(view.model.links):
        link = fault.link
        trouble = f"{link.delay_ms:g} ms" if link.delay_ms else ""
        trouble += f" +-{link.jitter_ms:g}" if link.jitter_ms else ""
        trouble += f" {link.loss:.0%} lost" if link.loss else ""
        trouble += f" {link.duplication:.0%} twice" if link.duplication else ""
        if fault.both_ways:
            by_trouble.setdefault(trouble.strip(), []).append({link.node, link.to})
        else:
            one_way.setdefault(trouble.strip(), []).append(fault.arrow)
    lines += [f"LINKS {_link_names(pairs)}: {trouble}" for trouble, pairs in by_trouble.items()]
    return lines + [f"ONE WAY {_first_of(arrows)}: {trouble}" for trouble, arrows in one_way.items()]


def _link_names(pairs: list[set[NodeId]]) -> str:
    """Name these links: "of n1" if all are n1's, or else the pairs."""
    if common := set.intersection(*pairs):
        return "of " + " and ".join(sorted(common))
    return _first_of(sorted({"-".join(sorted(pair)) for pair in pairs}))


def _first_of(names: list[str]) -> str:
    return " ".join(names[:4]) + (f" and {len(names) - 4} more" if len(names) > 4 else "")


# -- the script ----------------------------------------------------------------------------------


def log(canvas: Canvas, view: View) -> None:
    """Draw the last commands, as they would be in a script."""
    height = canvas.height
    canvas.put(1, 0, "SCRIPT: everything that was done here", DIM)
    lines = list(view.model.log)[-(height - 1) :] if height > 1 else []
    for y, entry in enumerate(lines, start=1):
        _line(canvas, y, entry)


def _line(canvas: Canvas, y: int, entry: ScriptLine | LineFailed | Said) -> None:
    """Draw the time and the command. If it failed, say how."""
    at_ms = entry.told_ms if isinstance(entry, LineFailed) else entry.at_ms
    x = canvas.put(1, y, f"{at_ms / 1000:>6.1f} ", DIM)
    room = canvas.width - x - 1
    match entry:
        case Said(node=node, text=text):
            said = f"{node} prints: {text}" if node else f'say "{text}"'
            canvas.put(x, y, fit(said, room), DIM)
        case ScriptLine(line=line):
            canvas.put(x, y, fit(line, room))
        case LineFailed(line=line, how=how):
            ending = f"  ✗ {how}"
            x = canvas.put(x, y, fit(line, room - len(ending)), DIM)
            canvas.put(x, y, ending, BAD)


# -- logs ------------------------------------------------------------------------------------------

LOGS_HEAD = "     ROLE       TERM VOTE  LOG COMMITTED"


def logs(canvas: Canvas, view: View) -> None:
    """Draw each node's role, term and vote, the last entry of its log, and the last committed one."""
    canvas.put(1, 0, LOGS_HEAD, DIM)
    for y, node in enumerate(view.nodes, start=1):
        put(canvas, 1, y, [badge(node.node, view)])
        role = f"{node.role or _state_of(node):<12}{node.term:>3} {node.vote or '-':<4}"
        text = f"{role} {node.log.end:>4} {node.log.committed:>9}"
        canvas.put(6, y, text, ACCENT if node.role == "leader" else TEXT, bold=node.role == "leader")


# -- beliefs ---------------------------------------------------------------------------------------


def matrix_rows(view: View) -> int:
    """Return how many rows the table needs, or 0 if the stage has no beliefs."""
    return 2 + len(view.nodes) if view.stage.gossip else 0


def matrix(canvas: Canvas, view: View) -> None:
    """Draw a row for each node, with what it believes about each other node.

    If there's room, a letter says which belief a sign stands for. At the end of a row is how long the node
    took to notice the last failure.
    """
    width, height = canvas.size
    names = [node.node for node in view.nodes]
    gone = last_gone(view)
    behind = 15 if gone is not None else 0
    step = next((step for step in (4, 3) if OBSERVER + step * len(names) + behind < width), 2)
    if is_large(view.model.ring.members):  # names have up to three digits
        step = 4 if OBSERVER + 4 * len(names) < width else 3
    right = OBSERVER + step * len(names) + 1
    canvas.put(1, 0, "BELIEFS", ACCENT, bold=True)
    if width - right < 12:
        gone = None  # there's no room for it
    if gone is not None:
        canvas.put(right, 0, f"of {gone.node}, after", DIM)
    for i, node in enumerate(view.nodes):
        color = node_color(node.node, node.state)
        name = node.node if step == 4 and len(node.node) < step else node.node[1:]
        canvas.put(OBSERVER + 1 + step * i, 1, name, color, bold=True)
    observers = view.nodes if len(view.nodes) <= height - 2 else view.nodes[: max(0, height - 3)]
    if left_out := len(view.nodes) - len(observers):
        canvas.put(1, 2 + len(observers), f"… and {left_out} more", DIM)
    for y, observer in enumerate(observers, start=2):
        color = node_color(observer.node, observer.state)
        canvas.put(1, y, f"{observer.node:>3} ", BACKGROUND, color, bold=True)
        if observer.state not in ("up", "paused"):
            why = "is starting" if observer.state == "starting" else "is dead"
            canvas.put(OBSERVER + 1, y, why, DIM)
            continue
        for i, name in enumerate(names):
            _cell(canvas, (OBSERVER + 1 + step * i, y), observer, name, step)
        if gone is not None and gone.node != observer.node:
            text, color = belief_about(view, observer, gone)
            canvas.put(right, y, fit(text, width - right), color)


def _cell(canvas: Canvas, at: tuple[int, int], observer: TracedNode, name: NodeId, step: int) -> None:
    x, y = at
    if name == observer.node:
        canvas.put(x, y, "·", DIM)
        return
    belief = observer.beliefs.get(name, "alive")
    glyph = {"alive": "✓", "suspect": "?", "failed": "✗", "left": "-"}[belief]
    letter = "" if belief == "alive" or step < 3 else belief[0]
    color = BELIEF_COLORS[belief] if observer.state == "up" else DIM
    canvas.put(x, y, glyph + letter, color, bold=belief != "alive")


def last_gone(view: View) -> TracedNode | None:
    """Return the node that was killed or paused last."""
    gone = [node for node in view.nodes if node.state in ("down", "paused") and node.gone_ms is not None]
    return max(gone, key=lambda node: node.gone_ms or 0.0, default=None)


def belief_about(view: View, observer: TracedNode, gone: TracedNode) -> tuple[str, str]:
    """Return what the observer believes about this node, since when, and a color."""
    assert gone.gone_ms is not None
    belief = observer.beliefs.get(gone.node, "alive")
    if belief == "alive":
        return f"not yet, {max(0.0, view.now_ms - gone.gone_ms) / 1000:.1f} s", DIM
    after_ms = observer.believed_ms.get(gone.node, 0.0) - gone.gone_ms
    return f"{belief} {after_ms / 1000:.1f} s" if after_ms >= 0 else f"{belief} before", BELIEF_COLORS[belief]


def _state_of(node: TracedNode) -> str:
    return "dead" if node.state == "down" else node.state
