"""Paint a scene. What is drawn later covers what was there, so the order here is from back to front."""

from __future__ import annotations

from msgspec.structs import replace

from kvlab.facts.large_cluster import is_large
from kvlab.facts.server_phrases import names
from kvlab.lab.drawing.canvas import Canvas
from kvlab.lab.drawing.format_values import fit, printable
from kvlab.lab.drawing.spans import Span
from kvlab.lab.drawing.theme import BAD, DIM, FAINT, TEXT
from kvlab.lab.picture import clients, draw_messages, network_links, server_cards
from kvlab.lab.picture.in_flight_message import CLIENT, Flight
from kvlab.lab.picture.layout import WALL, Layout, layout_of
from kvlab.lab.picture.network_links import Cables
from kvlab.lab.picture.scene import Scene, touched_servers, with_few_cards
from kvlab.lab.picture.shapes import DASHED, Box, Labels, Point, center, first_that_fits, frame
from kvlab.lab.picture.stage_insets import inset_of
from kvlab.messages import OpId
from kvlab.trace.cluster_state import State

NOT_RUNNING: dict[State, str] = {"down": "dead", "paused": "paused", "starting": "starting"}


def draw(
    canvas: Canvas, scene: Scene, pointed: str = "", *, large: bool = False, with_inset: bool = True
) -> None:
    """Draw the scene. `pointed` is what a click at the mouse would do. `large`: values in large letters."""
    if not scene.servers:
        return
    whole = scene
    if is_large(scene.servers):
        scene = with_few_cards(scene)
        draw_hidden(canvas, canvas.height - 1, scene)
        canvas = canvas.part(0, 0, height=canvas.height - 1)
    inset, beside = inset_of(scene) if with_inset else None, None
    if inset is not None and inset.beside is not None:
        beside = inset.beside(canvas.size, len(scene.servers))
    if beside == 0:  # the inset needs the room of one client
        scene = replace(scene, phones=(max(scene.phones, key=lambda phone: phone.active),))
    layout = layout_of(scene, canvas.size, inset.widths if inset else (), beside, large=large)
    if inset is not None and layout.inset.width:
        inset.draw(canvas, layout.inset, whole)
    laid = network_links.routed(scene, layout)
    _servers(canvas, scene, layout, laid, pointed, large=large)
    lines = clients.draw(canvas, scene, layout)
    for server in scene.servers:
        server_cards.draw_tag(canvas, layout.cards[server.name], server, scene)
    _labels(Labels(canvas, [layout.inset] if beside else []), scene, layout, laid, lines)


def _servers(
    canvas: Canvas, scene: Scene, layout: Layout, laid: Cables, pointed: str, *, large: bool
) -> None:
    for _, box in layout.zones:
        frame(canvas, box, DIM, DASHED)
    network_links.draw(canvas, scene, layout, laid, pointed)
    ends = [x for path in laid.values() for x, _ in (path[0], path[-1])]
    for server in scene.servers:
        box = layout.cards[server.name]
        color = server_cards.draw(canvas, box, server, scene, pointed, large=large)
        if len(scene.servers) > 1:
            for x in [x for x in ends if box.x < x < box.right - 1] or [box.middle]:
                canvas.put(x, box.below - 1, "┬", color)
    network_links.draw_walls(canvas, layout, pointed, [one.name for one in scene.hidden])
    if not layout.walls and not scene.hidden:
        _remark_on_cables(canvas, scene, layout, laid)


def _labels(
    labels: Labels, scene: Scene, layout: Layout, laid: Cables, lines: dict[OpId, list[Point]]
) -> None:
    """Write what could cover each other. What comes first keeps its place."""
    for zone, box in layout.zones:
        name = first_that_fits(box.width - 5, f" zone {zone} ", zone)
        labels.write([(box.right - 1 - len(name), box.y, [Span(name, TEXT, bold=True)])])
    clients.draw_count(labels, scene, layout)
    top = min(box.y for box in layout.cards.values())
    labels.taken += [Box(x, top, WALL, labels.canvas.height) for x in layout.walls]

    def way_of(flight: Flight) -> list[Point]:
        if CLIENT not in (flight.sender, flight.to):
            return network_links.way_of(flight, laid, layout, scene)
        return lines.get(flight.op, [])[:: 1 if flight.sender == CLIENT else -1]

    draw_messages.draw(labels, [(flight, way_of(flight)) for flight in scene.flights], scene.now_s)
    network_links.draw_labels(labels, scene, layout, laid)
    network_links.draw_chatter(labels, scene, layout, laid)


def _remark_on_cables(canvas: Canvas, scene: Scene, layout: Layout, laid: Cables) -> None:
    """Say why a server has no cable, if there is a free row for that."""
    n, y = len(scene.servers), canvas.height - 1
    if len(laid) < n * (n - 1) // 2 and all(row < y for path in laid.values() for _, row in path):
        boxes = list(layout.cards.values())
        room = boxes[-1].right - boxes[0].x
        text = first_that_fits(room, "Each pair has a cable. Only those in use are drawn.")
        canvas.put(boxes[0].x + (room - len(text)) // 2, y, text, FAINT)


def draw_hidden(canvas: Canvas, y: int, scene: Scene) -> None:
    """Say which servers of a large cluster have a card, and what is wrong with the others."""
    key, touched = printable(scene.key, 14), set(touched_servers(scene))
    count = f"{len(scene.servers)} of {len(scene.servers) + len(scene.hidden)} servers"
    which = f"{count}, with all that {key} touches."
    if len(touched) > len(scene.servers):
        which = f"{count}. {key} touches {len(touched)}."
    elif len(touched) == len(scene.servers):
        which = f"{count}: those that {key} touches."
    faults = _hidden_faults(scene)
    which = first_that_fits(canvas.width - 2 - len(faults), f"{which} Tab 5 has all.", which) or f"{count}."
    line = [Span(which, DIM), Span(fit(faults, canvas.width - 2 - len(which)), BAD)]
    center(canvas, Box(0, y, canvas.width, 1), y, line)


def _hidden_faults(scene: Scene) -> str:
    """Name the hidden servers that don't run, and a cut that no wall between the cards shows."""
    said = ""
    for state, word in NOT_RUNNING.items():
        if found := [one.name for one in scene.hidden if one.state == state]:
            label = f"Also {word}" if scene.in_state(state) else word.title()
            said += f" {label}: {names(found)}."
    sides = {one.side for one in scene.servers}
    if apart := [one.name for one in scene.hidden if one.side not in sides]:
        said += f" Behind a cut: {names(apart)}."
    return said
