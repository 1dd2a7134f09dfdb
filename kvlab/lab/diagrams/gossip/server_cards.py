"""The server in question on top, a card for each other server, and the cable that changed its row last.

A heartbeat comes straight down from its server. What the others pass on runs below their cards, where each
receiver has its own lane.
"""

from __future__ import annotations

from typing import NamedTuple

from kvlab.facts.gossip import Opinion, Rumor
from kvlab.lab.diagrams.gossip import heartbeat_marks
from kvlab.lab.drawing import large_font
from kvlab.lab.drawing.canvas import Canvas
from kvlab.lab.drawing.server_clicks import click_on
from kvlab.lab.drawing.spans import Line, Span, length
from kvlab.lab.drawing.theme import ACCENT, BACKGROUND, BAD, DIM, FAINT, GOOD, TEXT, node_color
from kvlab.lab.picture.scene import Scene
from kvlab.lab.picture.shapes import DASHED, ROUND, Box, Point, center, first_that_fits, frame, write
from kvlab.messages import NodeId
from kvlab.trace.heartbeat_tables import Told

CARD_MIN, CARD_MAX = 18, 30
"""Columns of a card."""
CARDS_MAX = 6
"""With more, their cables are a tangle."""
MARGINS_FROM, LARGE_FROM = 20, 24
"""Columns of a card that has room for margins, and for large digits."""
CARD_ROWS = 6
"""Rows of a card below and around its number: two edges, the bar, its scale, the accusers, the verdict."""
SECOND_MS = 1000
THIN, THICK = tuple("─│╰╯"), tuple("━┃┗┛")


class Rows(NamedTuple):
    """How many rows each part gets."""

    top: int  # the server in question
    down: int  # its cables
    number: int
    bar: int
    names: int  # of the accusers
    lane: int
    rule: int

    @property
    def card(self) -> int:
        return CARD_ROWS + self.number + self.bar - 1 + self.names

    def total(self, servers: int) -> int:
        return self.top + self.down + self.card + self.lane * servers + self.rule


SIZES = (
    Rows(top=6, down=4, number=large_font.ROWS, bar=2, names=1, lane=2, rule=2),
    Rows(top=6, down=3, number=large_font.ROWS, bar=2, names=1, lane=1, rule=2),
    Rows(top=3, down=3, number=large_font.ROWS, bar=1, names=1, lane=1, rule=1),
    Rows(top=3, down=2, number=large_font.ROWS, bar=1, names=0, lane=1, rule=1),
    Rows(top=3, down=4, number=2, bar=2, names=1, lane=1, rule=2),
    Rows(top=3, down=2, number=2, bar=1, names=1, lane=1, rule=1),
    Rows(top=3, down=2, number=2, bar=1, names=0, lane=1, rule=1),
    Rows(top=1, down=2, number=2, bar=1, names=0, lane=1, rule=1),
)
"""The first one that fits is drawn."""


class Layout(NamedTuple):
    rows: Rows
    top: Box
    cards: dict[NodeId, Box]


class Cable(NamedTuple):
    """The message on the cable into a card. `done` is how far it has come, from 0 to 1."""

    told: Told
    done: float


def layout_of(canvas: Canvas, rumor: Rumor) -> Layout | None:
    """Place the cards, or return None if they don't fit."""
    count = len(rumor.opinions)
    pitch = min(CARD_MAX, canvas.width // max(1, count))
    large = pitch >= LARGE_FROM and not canvas.theme.ascii
    fitting = (rows for rows in SIZES if rows.total(count) <= canvas.height)
    rows = next((rows for rows in fitting if large or rows.number < large_font.ROWS), None)
    if rows is None or pitch < CARD_MIN or not 1 < count <= CARDS_MAX:
        return None
    gap = 1 if pitch > MARGINS_FROM else 0
    width = pitch * count - gap
    top = Box(
        (canvas.width - width) // 2, (canvas.height - rows.total(count)) // 2 + rows.rule, width, rows.top
    )
    cards = {
        opinion.name: Box(top.x + i * pitch, top.below + rows.down, pitch - gap, rows.card)
        for i, opinion in enumerate(rumor.opinions)
    }
    return Layout(rows, top, cards)


def draw(canvas: Canvas, scene: Scene, rumor: Rumor, layout: Layout) -> None:
    _server_in_question(canvas, scene, rumor, layout.top)
    passed_on = {}
    for opinion in rumor.opinions:
        box, cable = layout.cards[opinion.name], _cable_into(opinion, scene)
        _card(canvas, box, opinion, scene, rumor, layout.rows)
        direct = cable if cable and cable.told.sender == rumor.about else None
        _from_above(canvas, layout, opinion.name, direct, rumor)
        if cable and cable.told.sender in layout.cards:
            passed_on[opinion.name] = cable
    for name, cable in passed_on.items():
        _lane(canvas, layout, name, cable)
    for name, cable in passed_on.items():  # no cable may cross a word
        _label(canvas, _way(layout, cable.told.sender, name), cable)
    y = layout.top.y - layout.rows.rule
    center(canvas, Box(0, y, canvas.width, 1), y, heartbeat_marks.rule(scene.config, canvas.width))


def _cable_into(opinion: Opinion, scene: Scene) -> Cable | None:
    flight = scene.passing
    if flight is not None and flight.told is not None and flight.to == opinion.name:
        return Cable(flight.told, flight.progress(scene.now_s))
    if opinion.changed is None or opinion.row is None or opinion.changed.sender not in scene.in_state("up"):
        return None
    stopped = opinion.row.age_ms >= scene.config.suspect_ms and not opinion.changed.row.accusers
    return None if stopped else Cable(opinion.changed, 1.0)  # a number from long ago would seem to flow


# -- servers ---------------------------------------------------------------------------------------


def _server_in_question(canvas: Canvas, scene: Scene, rumor: Rumor, box: Box) -> None:
    click, dead = click_on(rumor.about, rumor.state), rumor.state == "down"
    color = GOOD if rumor.state == "up" else BAD
    if box.height > 1:
        frame(canvas, box, BAD if dead else TEXT, DASHED if dead else ROUND, click)
    else:
        canvas.put(box.x, box.y, "┌" + " " * (box.width - 2) + "┐", BAD if dead else TEXT, click=click)
    before, number, after = heartbeat_marks.heartbeat(rumor, scene.config)
    head = [*heartbeat_marks.name_and_state(rumor.about, rumor.state), Span(f"   {before} ", TEXT)]
    digits = large_font.large(number, box.width // 3) if box.height > large_font.ROWS else ()
    digits, y = digits or (number,), box.y + box.height // 2
    if length(head) + len(f"{digits[0]}   {after}") > box.width - 4:
        after = heartbeat_marks.life(rumor.sent)
    x = write(
        canvas, box.middle - (length(head) + len(f"{digits[0]}   {after}".rstrip())) // 2, y, head, click
    )
    canvas.write(x, y - len(digits) // 2, digits, color, bold=True)
    canvas.put(x + len(digits[0]) + 3, y, after, TEXT, click=click)
    cuts = heartbeat_marks.other_cuts(
        rumor, box.width - 4 if box.height > 1 else box.right - x - len(digits[0]) - 4
    )
    canvas.put(box.right - 2 - len(cuts), box.y, cuts, BACKGROUND, BAD, bold=True, click="!heal")


def _card(canvas: Canvas, box: Box, opinion: Opinion, scene: Scene, rumor: Rumor, rows: Rows) -> None:
    click, dead = click_on(opinion.name, opinion.state), opinion.state == "down"
    frame(canvas, box, BAD if dead else DIM, DASHED if dead else ROUND, click)
    canvas.put(box.x + 1, box.y, f" {opinion.name} ", node_color(opinion.name), bold=True, click=click)
    if opinion.state != "up":
        center(
            canvas,
            box,
            box.y + box.height // 2,
            heartbeat_marks.name_and_state(opinion.name, opinion.state),
            click,
        )
        return
    margin = 2 if box.width >= MARGINS_FROM else 1
    x, width, config = box.x + margin, box.width - 2 * margin, scene.config
    _number(canvas, Box(x, box.y + 1, width, rows.number), opinion, rumor.about, click)
    cells = width - width % 2  # so the usual limit, half of the bar, is at the end of a cell
    names = " ".join(opinion.row.accusers) if opinion.row else ""
    lines: list[Line] = [
        *[heartbeat_marks.bar(opinion, config, cells)] * rows.bar,
        heartbeat_marks.scale(config, cells),
        [Span("accusers: ", TEXT), heartbeat_marks.accusers(opinion)],
        *[[Span(first_that_fits(width, names), ACCENT)]] * rows.names,
    ]
    for y, line in enumerate(lines, start=box.y + 1 + rows.number):
        write(canvas, x, y, line, click)
    write(
        canvas,
        box.x + 1,
        box.below - 2,
        [heartbeat_marks.verdict(opinion, rumor.about, config, box.width - 2)],
        click,
    )


def _number(canvas: Canvas, box: Box, opinion: Opinion, about: NodeId, click: str) -> None:
    """Draw the heartbeat in this server's row, from whom it came, and its age."""
    number, source = heartbeat_marks.number(opinion.row), heartbeat_marks.source(opinion)
    age, life = heartbeat_marks.age(opinion.row), heartbeat_marks.life(opinion.row)
    color = GOOD if opinion.belief == "alive" else TEXT  # like the cable on which it came
    room = box.width - len("from n10")
    if box.height >= large_font.ROWS and (digits := large_font.large(number, room)):
        canvas.put(box.x + len(opinion.name), box.y - 1, f"'s row for {about} ", TEXT, click=click)
        canvas.write(box.x, box.y, digits, TEXT, bold=True)
        for y, note in enumerate((life, source, "age", age.removeprefix("age ")), start=box.y):
            canvas.put(box.right - len(note), y, note, color if note == source else TEXT, click=click)
        return
    y = box.below - 2
    x = canvas.put(box.x, y, f"{about}: {number}", TEXT, bold=True, click=click)
    source = first_that_fits(box.right - x - 1, source, source.replace("from ", "◀"))
    canvas.put(box.right - len(source), y, source, color, click=click)
    age = first_that_fits(box.width - len(life) - 1, age) or age.removeprefix("age ")
    canvas.put(box.x, y + 1, age, TEXT, click=click)
    canvas.put(box.right - len(life), y + 1, life, TEXT, click=click)


# -- cables ----------------------------------------------------------------------------------------


def _words(cable: Cable, width: int) -> Span:
    """Return the label of a message. It stands out while it travels."""
    text, color = (
        f" {heartbeat_marks.carried(cable.told.row, width - 2)} ",
        heartbeat_marks.color_of(cable.told.row),
    )
    return Span(text, BACKGROUND, color, True) if cable.done < 1 else Span(text, color, bold=color == GOOD)


def _from_above(canvas: Canvas, layout: Layout, name: NodeId, cable: Cable | None, rumor: Rumor) -> None:
    """Draw the cable from the server in question to this one."""
    box, top = layout.cards[name], layout.top.below
    x, rows, pair = box.x + 2, range(top, box.y), (rumor.about, name)
    room, middle = box.right - x - 1, top + (len(rows) - 1) // 2
    if pair in rumor.cut_ms:
        cut_ms = rumor.cut_ms[pair]
        since = [] if cut_ms is None or cut_ms < SECOND_MS else [f"✗ cut {cut_ms // SECOND_MS:.0f} s ago "]
        canvas.write(x, top, "╎" * len(rows), BAD)
        words = " " + first_that_fits(room + 1, *since, "✗ cut ")
        canvas.put(x - 1, middle, words, BACKGROUND, BAD, bold=True, click="!heal")
        return
    for y in rows:
        canvas.put(x, y, "│" if rumor.state == "up" else "╎", FAINT, click=f"!lose {name} {rumor.about} 100%")
    if cable is not None:
        passed = min(len(rows), 1 + int(cable.done * len(rows)))
        canvas.write(x, top, "┃" * (passed - 1) + "▼", heartbeat_marks.color_of(cable.told.row))
        write(canvas, x + 1, middle if cable.done == 1 else top + passed - 1, [_words(cable, room)])


def _way(layout: Layout, sender: NodeId, to: NodeId) -> list[Point]:
    """Return the cells of a cable below the cards. It begins on the far side, so its label has room."""
    order, start, end = list(layout.cards), layout.cards[sender], layout.cards[to]
    apart = order.index(to) - order.index(sender)
    step = 1 if apart > 0 else -1
    inward = abs(apart) * max(1, (start.width // 2 - 1) // len(order))  # each cable has its own column
    first = start.x + inward if apart > 0 else start.right - 1 - inward
    lane = start.below + layout.rows.lane * (order.index(to) + 1) - 1
    down = range(start.below, lane)
    across = [(x, lane) for x in range(first, end.middle + step, step)]
    return [(first, y) for y in down] + across + [(end.middle, y) for y in reversed(down)]


def _lane(canvas: Canvas, layout: Layout, to: NodeId, cable: Cable) -> None:
    way = _way(layout, cable.told.sender, to)
    lane, ends = max(y for _, y in way), sorted((way[0][0], way[-1][0]))
    color, edge = heartbeat_marks.color_of(cable.told.row), layout.cards[to].below - 1
    stands_out = cable.done < 1 or not cable.told.row.accusers
    for i, (x, y) in enumerate(way):
        passed = i <= cable.done * len(way)
        across, down, left, right = THICK if passed and stands_out else THIN
        glyph = down
        if y == lane:
            glyph = {ends[0]: left, ends[1]: right}.get(x, across)
        canvas.put(x, y, glyph, color if passed else FAINT)
    canvas.put(way[0][0], edge, "┬", color)
    if cable.done == 1:
        canvas.put(way[-1][0], edge, "▲", color, bold=True)


def _label(canvas: Canvas, way: list[Point], cable: Cable) -> None:
    """Write what a message says where it is now. Once it has arrived, that's next to its receiver."""
    (start, _), (end, _), lane = way[0], way[-1], max(y for _, y in way)
    room = abs(end - start) - 1
    words = _words(cable, room - 1)
    text = f"{words.text}▶" if end > start else f"◀{words.text}"
    moved = round(cable.done * (room - len(text)))
    x = start + 1 + moved if end > start else start - len(text) - moved
    write(canvas, x, lane, [words._replace(text=text)])
