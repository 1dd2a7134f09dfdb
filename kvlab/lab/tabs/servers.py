"""The servers tab: each node's state, memory, port, beliefs or log, the ring, and the script so far."""

from __future__ import annotations

from msgspec.structs import replace
from rich.cells import cell_len

from kvlab.core.hashing import RING_SIZE, token
from kvlab.facts.large_cluster import choose_servers, in_trouble, is_large, nodes_for_key
from kvlab.facts.server_status import Server
from kvlab.facts.stale_replicas import ring_of
from kvlab.lab.drawing.canvas import Canvas
from kvlab.lab.drawing.format_values import fit, printable
from kvlab.lab.drawing.theme import BACKGROUND, DEAD, DIM, FAINT, TEXT, node_color
from kvlab.lab.picture.shapes import first_that_fits
from kvlab.lab.tabs import servers_panels
from kvlab.lab.tabs.load.latency_row import latency
from kvlab.lab.tabs.styled_lines import value_color
from kvlab.lab.tabs.view_model import View

BESIDE = 31
"""Columns that the beliefs and the script need next to the nodes."""
DIGITS = dict(enumerate("0123456789ABC"))
"""The names of nodes as one character: n10 is A."""
FEW_MAX = 7
"""Servers to list in a large cluster. Their beliefs about each other still fit next to them."""


def draw(canvas: Canvas, view: View) -> None:
    """Draw the ring on top, the nodes next to their beliefs, and the script where it fits."""
    if is_large(view.nodes):
        _few(canvas, view)
        return
    if view.stage.ring and canvas.height > len(view.nodes) + 4:
        _ring(canvas, view)
        canvas = canvas.part(0, 4 if canvas.height > 20 else 3)
    _panels(canvas, view)


def _few(canvas: Canvas, view: View) -> None:
    """List the servers that the key touches, and then those in trouble. The ring has no room for its arcs."""
    wanted = [*nodes_for_key(view.key, view.servers), *in_trouble(view.servers)]
    servers = choose_servers(view.servers, wanted or view.in_state("up"), FEW_MAX)
    count, key = f"{len(servers)} of {len(view.nodes)} servers", printable(view.key, 14)
    which = f"{count}: first those that {key} touches, then those in trouble."
    canvas.put(1, 0, first_that_fits(canvas.width - 2, f"{which} Tab 5 has all.", which, f"{count}."), DIM)
    if view.copies.replicas and not is_large(view.copies.replicas):
        _replicas(canvas, canvas.put(1, 1, f"◉ {key} ", bold=True), 1, view)
    _panels(canvas.part(0, 3), replace(view, servers=servers, nodes=tuple(one.node for one in servers)))


def _panels(canvas: Canvas, view: View) -> None:
    rows = min(canvas.height, 1 + len(view.nodes) + len(servers_panels.network(view)))
    beliefs = min(canvas.height, servers_panels.matrix_rows(view))
    left = max(servers_panels.nodes_width(view), canvas.width // 2 if beliefs else canvas.width)
    servers_panels.nodes(canvas.part(0, 0, left, rows), view)
    if beliefs and canvas.width - left >= BESIDE:
        servers_panels.matrix(canvas.part(left, 0, height=beliefs), view)
        rows = max(rows, beliefs)
    if view.stage.elections:
        servers_panels.logs(canvas.part(0, rows + 1), view)
        rows += 3 + len(view.nodes)
    if canvas.height > rows:
        latency(canvas.part(0, rows), view)
    if canvas.height - rows > 3:
        servers_panels.log(canvas.part(0, rows + 2), view)


def _ring(canvas: Canvas, view: View) -> None:
    """Draw the ring as a strip, from token 0 to the last, and below it the replicas of the key."""
    x = canvas.put(1, 0, "THE RING, UNROLLED  0 ", DIM)
    canvas.put(x, 0, "─" * max(0, canvas.width - x - 6), FAINT)
    canvas.put(canvas.width - 5, 0, "2^64", DIM)
    ring, span, before = ring_of(view.model.ring), canvas.width - 2, None
    key_at = int(token(view.key) / RING_SIZE * span)
    for i in range(span):
        if i == key_at:
            canvas.put(1 + i, 1, "◉", BACKGROUND, TEXT, bold=True)
            continue
        owner = ring.at(int((i + 0.5) / span * RING_SIZE))
        digit = DIGITS.get(int(owner[1:]), "?") if owner != before or not canvas.theme.blocks else " "
        before = owner
        canvas.put(1 + i, 1, digit, BACKGROUND, _color(owner, view), bold=True)
    _replicas(canvas, canvas.put(1, 2, f"◉ {printable(view.key, 14)} ", bold=True), 2, view)


def _replicas(canvas: Canvas, x: int, y: int, view: View) -> None:
    """Draw the replicas of the key, in order, each with its value."""
    replicas, servers = view.copies.replicas, {one.name: one for one in view.servers}
    room, color = (canvas.width - x) // max(1, len(replicas)) - 1, value_color(view.servers)
    for replica in replicas:
        server = servers.get(replica)
        texts = [] if server is None else _texts(server)
        x = canvas.put(x, y, f" {replica} ", BACKGROUND, _color(replica, view), bold=True)
        what, space = " and ".join(texts), room - len(replica) - 3
        if len(texts) > 1 and cell_len(what) > space:
            what = f"{len(texts)} values"
        if what:
            x = canvas.put(x + 1, y, fit(what, space), color, bold=True) + 1


def _texts(server: Server) -> list[str]:
    if server.standing == "missing":
        return ["no copy"]
    return [printable(value) for value in server.values] or (["deleted"] if server.copy else [])


def _color(node: str, view: View) -> str:
    return DEAD if node in view.in_state("down") else node_color(node)
