"""Where things are: the clients on top, the servers in one row, and room for their cables below.

Each pair of servers has its own cable, so a value can travel sideways and stay readable, and a cut is one
vertical wall. The clients are above the wall, because they can reach both sides.
"""

from __future__ import annotations

from collections.abc import Sequence
from itertools import groupby, pairwise

import msgspec

from kvlab.facts.server_status import Server
from kvlab.lab.drawing.canvas import Size
from kvlab.lab.picture import single_server_card
from kvlab.lab.picture.scene import Scene
from kvlab.lab.picture.shapes import Box
from kvlab.messages import NodeId
from kvlab.stage import Stage

WALL = 3
"""Columns."""
CARD_MIN = 9
"""Columns of a card that still has room for its words."""
CARD_FRAME = 3
"""Rows of a card that its edges and its head take."""
CARD_SIBLINGS = 12
"""Columns of a card that has room for `milk,bread` in one row, as a sibling needs."""
WITH_NOTES = (Stage.quorum, Stage.hints)
"""In the stage that introduces one of these, a large value needs a row for its timestamp or its owner."""


class Layout(msgspec.Struct, frozen=True):
    roomy: bool
    cards: dict[NodeId, Box]  # from left to right
    walls: list[int]  # their first columns
    zones: list[tuple[str, Box]]
    phones: list[Box]
    inset: Box  # for the stage's own idea. Its width may be 0
    lanes: list[int]  # the rows for cables


def layout_of(
    scene: Scene, size: Size, inset: Sequence[int], beside: int | None, *, large: bool = False
) -> Layout:
    """Divide the picture. The stage wants one of the widths in `inset` next to the clients.

    Or its inset is tall, and takes `beside` columns on the right. With 0, it's on top, above lower cards.
    `large`: the cards have large letters.
    """
    height, n, roomy = size[1], len(scene.servers), size[1] >= 28
    width = size[0] - (beside or 0)
    zoned = any(server.zone for server in scene.servers)
    edge = 1 if zoned else 0  # rows of a zone's frame, above the cards and below
    if roomy:  # rows: of the clients, above the cards, and of a card
        band, above, card = 6, 10 + edge, 11 - 2 * edge
    else:
        band, above, card = 4, 6, (7 if height >= 16 else 6) - edge
    if large and height >= 16 and not roomy and any(map(scene.stage.introduces, WITH_NOTES)):
        card += 1
    if beside == 0 and height >= 19:
        above, card, inset = (15, 8, [50, 38, 34]) if roomy else (9, 5, [36, 32])
    wanted = n * n // 4  # lanes: so many cables pass the middle of the row
    if scene.stage.elections:  # the logs need the rows, and mostly one server talks to the others
        wanted = n - 1
        card = max(card, min(14, height - above - (2 * wanted if roomy else wanted)))
    top = max(0, height - 33) // 2 if n > 3 else 0  # it stays when a server is added
    rows = max(1, height - top - above - card - edge)
    step = max(1, min(2, rows // max(1, wanted)))
    lanes = min(wanted, rows // step)
    if n <= 3:  # the cards get some of the rows that are left
        more = min(rows - lanes * step, 6 if n == 1 else 1)
        top, card = (rows - lanes * step - more) // 2, card + more
    if n == 1:  # its keys may use the rows below
        card = max(
            card, min(height - top - above, CARD_FRAME + single_server_card.rows_for(scene.servers[0], scene))
        )
    cards, walls = _row(scene, Box(0, top + above, width, card), _widest(scene, roomy=roomy, large=large))
    first = top + above + card + edge + step - 1
    phones, between = _top(Box(0, top, width, band), len(scene.phones), inset)
    if beside:
        between = Box(width, 0, beside - 1, height)
    elif beside == 0:
        between = between._replace(height=above - 1 if roomy else above)
    zones = _zones(scene.servers, cards) if zoned else []
    return Layout(roomy, cards, walls, zones, phones, between, [first + i * step for i in range(lanes)])


def _top(band: Box, phones: int, wanted: Sequence[int]) -> tuple[list[Box], Box]:
    """Place the clients, and the inset between or after them. If it's tight, the inset goes."""
    most, least = 36 if band.height > 4 else 28, 21
    inset = next((one for one in wanted if band.width - 2 - one >= phones * (least + 2)), 0)
    between = [inset] if inset else []
    wide = min(most, (band.width - inset - 2 * (phones + len(between))) // phones)
    widths = [wide, *between, *[wide] * (phones - 1)]
    apart = (band.width - sum(widths)) // (len(widths) + 1)
    x, boxes = (band.width - sum(widths) - apart * (len(widths) - 1)) // 2, []
    for width in widths:
        boxes.append(Box(x, band.y, width, band.height))
        x += width + apart
    return boxes, boxes.pop(1) if inset else Box(0, 0, 0, 0)


def _row(scene: Scene, row: Box, most: int) -> tuple[dict[NodeId, Box], list[int]]:
    """Place the cards, and the walls between them. A card has `most` columns if there is room."""
    servers, n = scene.servers, len(scene.servers)
    for gap in (8, 4, 2, 1, 0):
        gaps = [_gap(a, b, gap) for a, b in pairwise(servers)]
        room = row.width - sum(gaps) - (4 if servers[0].zone else 2)
        if room // n >= {8: most, 4: most - 2, 2: 14, 1: CARD_MIN + 1}.get(gap, 0):
            break
    widths = _widths(scene, room, most)
    x, cards, walls = max(0, (row.width - sum(widths) - sum(gaps)) // 2), {}, []
    for i, server in enumerate(servers):
        if i and server.side != servers[i - 1].side:
            walls.append(x + (gaps[i - 1] - WALL) // 2)
        x += gaps[i - 1] if i else 0
        cards[server.name] = Box(x, row.y, max(2, widths[i]), row.height)
        x += widths[i]
    return cards, walls


def _widths(scene: Scene, room: int, most: int) -> list[int]:
    """Divide these columns among the cards. If it's tight, those without the key get narrow."""
    full = [
        one.replica or bool(one.hints) or (scene.stage.calls and bool(one.values)) for one in scene.servers
    ]
    n, others = full.count(True), full.count(False)
    equal, least = min(room // len(full), most), CARD_SIBLINGS if scene.stage.contexts else CARD_MIN
    if equal < least and scene.stage.replicated and n and others:
        narrow = max(3, min(5, (room - least * n) // others))
        if (wide := min(14, (room - narrow * others) // n)) > equal:
            return [wide if is_full else narrow for is_full in full]
    return [equal] * len(full)


def _widest(scene: Scene, *, roomy: bool, large: bool) -> int:
    """Return the columns of a card if there is room for all."""
    if len(scene.servers) == 1:
        return 90 if large else 46
    if scene.stage.elections:
        return 26
    if roomy:
        return 22
    return 18 if len(scene.servers) <= 3 else 16


def _gap(left: Server, right: Server, usual: int) -> int:
    """Return the columns between two cards. A wall needs more of them, and so do the frames of two zones."""
    if left.side != right.side:
        margins = 2 if usual or left.zone else 0
        return WALL + (usual if usual > 4 else margins)
    if left.zone != right.zone:
        return max(usual, 3 if usual else 2)
    return min(usual, 1) if left.zone else usual


def _zones(servers: tuple[Server, ...], cards: dict[NodeId, Box]) -> list[tuple[str, Box]]:
    """Return a box around the servers of each zone. A cut can split one in two."""
    zones = []
    for (_, zone), inside in groupby(servers, lambda one: (one.side, one.zone)):
        boxes = [cards[one.name] for one in inside]
        first, last = boxes[0], boxes[-1]
        zones.append((zone, Box(first.x - 1, first.y - 1, last.right - first.x + 2, first.height + 2)))
    return zones
