"""Cards: each server with its state, and what it stores."""

from __future__ import annotations

from collections.abc import Iterator
from operator import itemgetter

from kvlab.copies import Siblings, Version
from kvlab.core.clocks import readable
from kvlab.facts.large_cluster import percent
from kvlab.facts.server_status import Server
from kvlab.lab.drawing import large_font
from kvlab.lab.drawing.canvas import Canvas
from kvlab.lab.drawing.format_values import counted, fit, printable, shortened, wrapped
from kvlab.lab.drawing.server_clicks import click_on
from kvlab.lab.drawing.spans import Line, Span, length
from kvlab.lab.drawing.theme import ACCENT, BACKGROUND, BAD, BAR, DEAD, DIM, GOOD, TEXT, node_color
from kvlab.lab.picture import raft_logs, single_server_card
from kvlab.lab.picture.layout import CARD_FRAME
from kvlab.lab.picture.scene import Scene
from kvlab.lab.picture.shapes import (
    DASHED,
    GOLD,
    NOTE,
    PHONE,
    ROUND,
    Box,
    Ranked,
    briefly,
    center_lines,
    chips,
    duration,
    first_that_fits,
    frame,
    items_of,
    ranked_text,
    time_of_day,
    tint,
)
from kvlab.stage import Stage

BYSTANDER, DEAD_BAR = "#6b7380", "#3a1f1f"
STATES = {"up": ("●", "up", GOOD), "down": ("✗", "dead", BAD), "paused": ("‖", "paused", ACCENT)}
NAME_COLUMNS = 5
"""Columns of a card's head that its name and its margins take."""
NARROW_WORDS_COLUMNS = 100
"""With fewer columns, a projector shows ordinary letters better than a word in narrow block letters."""
URGENT = 1
"""The last rank of the notes that a card never leaves out for large letters."""


def draw(canvas: Canvas, box: Box, server: Server, scene: Scene, pointed: str, *, large: bool) -> str:
    """Draw a server, and return the color of its frame."""
    dead, inner = server.state == "down", box.width - 2
    click = click_on(server.name, server.state)
    color = ACCENT if pointed and click == pointed else _color(server)
    frame(canvas, box, color, DASHED if dead else ROUND, click)
    inside = Box(box.x + 1, box.y + 2, inner, box.height - CARD_FRAME)
    rows, large, spilled = inside.height, large and canvas.theme.blocks, None
    if scene.stage.elections:
        ranked = [(0, line) for line in raft_logs.lines_of(server.node, scene, inner, rows)]
        ranked += [(0, [])] * (rows - len(ranked))
    elif len(scene.servers) == 1 and not dead:
        if large and inner >= 2 * single_server_card.COLUMNS_MIN:
            inside = inside._replace(width=inner // 2)
            beside = inside._replace(x=inside.right)
            center_lines(canvas, beside, single_server_card.headline(server, scene, beside.width), click)
        label = list(_label(server, inside.width))
        ranked = [*label, *single_server_card.lines_of(server, scene, inside.width, rows - len(label))]
    elif (
        large
        and _is_legible(server, inner, canvas)
        and (readable := _for_the_back_row(server, scene, inside)) is not None
    ):
        ranked, spilled = readable
    elif dead:
        lost = shortened(_lost(server, scene, inner), rows - 1, inner, "…")
        ranked = [*ranked_text(0, inner, BAD, "DEAD", "✗", bold=True), *_as_notes(lost)]
    else:
        ranked = list(_alive(server, scene, inner, rows, canvas.theme.blocks))
    _head(canvas, box, server, click, spilled)
    center_lines(canvas, inside, ranked, click)
    return color


def _is_legible(server: Server, width: int, canvas: Canvas) -> bool:
    """Return whether large letters are easier to read on this card than ordinary ones."""
    values = [*server.values, *(value for hint in server.hints for value in hint.values)]
    text = printable(values[0]) if values else "empty"
    if server.state == "down":
        text = "dead"
    is_narrow = any(len(row) > width for row in large_font.at_size(text, wide=True))
    return canvas.width >= NARROW_WORDS_COLUMNS or not is_narrow or not any(map(str.isalpha, text))


def _for_the_back_row(server: Server, scene: Scene, inside: Box) -> tuple[list[Ranked], Span | None] | None:
    """Return the card's lines with its value in large letters, and a note for its head if they lack a row.

    A card with notes is often the one that matters, so they must not make its value small. None: no room.
    """
    lines = _headline(server, scene, inside.width)
    room = inside.height - len(lines)
    if not lines or room < 0:
        return None
    notes, brief = _notes(server, scene, inside.width), _notes(server, scene, inside.width - NAME_COLUMNS)
    ranked = [*((0, line) for line in lines), *notes[:room], *_keys(server, scene, inside.width)]
    can_spill = server.state not in ("paused", "down")  # a dead server's notes are one sentence
    if can_spill and len(notes) == len(brief) == room + 1:  # so no note takes two lines
        return ranked, brief[room][1][0]
    return None if any(rank <= URGENT for rank, _ in notes[room:]) else (ranked, None)


def _headline(server: Server, scene: Scene, width: int) -> list[Line]:
    """Return the one thing that the card is about, in large letters. [] if there is no such thing."""
    if server.state == "down":
        return [[Span(row, BAD)] for row in large_font.large("dead", width)]
    if len(server.hints) == 1 == len(server.hints[0].values) and not server.values:
        note = server.hints[0]
        rows = large_font.large_value(printable(note.values[0]), width)
        title = f"hint for {note.owner}"
        return [[Span(row.center(width), BACKGROUND, NOTE, True)] for row in (title, *rows) if rows]
    if server.hints or len(server.values) > 1:
        return []
    if server.values:
        value = server.values[0]
        return [
            [Span(row, tint(items_of(value)[-1]))] for row in large_font.large_value(printable(value), width)
        ]
    if server.replica and server.known and server.copy is None and not server.more and _lacks(scene):
        return [[Span(row, BAD)] for row in large_font.large("empty", width)]
    return []


def _notes(server: Server, scene: Scene, width: int) -> list[Ranked]:
    """Return the lines that go with a headline, the most urgent first."""
    if server.state == "down":
        return _as_notes(_lost(server, scene, width))
    notes = (
        *_label(server, width),
        *_extra_copy(server, scene, width),
        *_troubles(server, scene, width),
        *_versions(server, scene, width),
    )
    return sorted(notes, key=itemgetter(0))


def _lacks(scene: Scene) -> bool:
    """Return whether a replica without the key lacks what another one has."""
    is_known = scene.stage.places or not scene.stage.calls
    return is_known and bool(scene.having()) and not scene.busy


def _color(server: Server) -> str:
    if server.state == "down":
        return BAD
    if server.node.role == "leader":
        return GOLD
    return TEXT if server.replica else BYSTANDER


def _head(canvas: Canvas, box: Box, server: Server, click: str, note: Span | None) -> None:
    """Draw the name and the state. A note takes the place of the state."""
    inner, y, dead = box.width - 2, box.y + 1, server.state == "down"
    ground = DEAD_BAR if dead and canvas.theme.color else BAR
    name = first_that_fits(inner, server.name) or server.name[1:]
    sign, word, glow = STATES.get(server.state, ("○", "starts", DIM))
    margin = 1 if inner >= 10 else 0
    state = first_that_fits(inner - len(name) - 1 - 2 * margin, f"{sign} {word}", sign)
    if note is not None:
        state, glow = note.text, note.fg
    canvas.put(box.x + 1, y, " " * inner, TEXT, ground, click=click)
    x = min(
        box.x + 1 + margin, max(box.x, box.right - 1 - len(name))
    )  # two digits may need the frame's column
    canvas.put(x, y, name, BAD if dead else node_color(server.name), ground, bold=True, click=click)
    canvas.put(box.right - 1 - margin - len(state), y, state, glow, ground, click=click)


def draw_tag(canvas: Canvas, box: Box, server: Server, scene: Scene) -> None:
    tag = _tag(server, scene, box.width - 2)
    canvas.put(box.right - 1 - len(tag.text), box.y, tag.text, tag.fg, bold=True)


def _tag(server: Server, scene: Scene, width: int) -> Span:
    """Return what is unusual about a server, for its upper edge."""
    if server.node.fault:
        return Span(first_that_fits(width, " has a bug ", "bug"), BAD)
    if server.node.skew_ms:
        how, by = "slow" if server.node.skew_ms < 0 else "fast", duration(abs(server.node.skew_ms))
        return Span(first_that_fits(width, f" clock {by} {how} ", "wrong clock", "clock"), ACCENT)
    if server.slow:
        return Span(first_that_fits(width, " slow cables ", " slow ", "slow"), ACCENT)
    if server.state == "up" and (mark := scene.marks.get(server.name)):
        return Span(first_that_fits(width, f" {mark} ", mark, "back" if mark == "restarted" else ""), PHONE)
    if scene.config.own_code is not None:
        return Span(first_that_fits(width, " your code ", "your code", "yours"), GOOD)
    return Span("")


def _lost(server: Server, scene: Scene, width: int) -> list[str]:
    """Return the lines that say what a dead server had."""
    lost = [*dict.fromkeys(printable(item, 12) for value in server.had for item in items_of(value))]
    if server.had_keys > (1 if lost else 0):
        lost = [counted(server.had_keys, "key")]
    lost += [f"hint for {owner}" for owner in dict.fromkeys(hint.owner for hint in server.had_hints)]
    if not lost or width <= 5:
        return []
    how = "on disk:" if scene.config.durable else "lost"
    return [fit(text, width) for text in wrapped(f"{how} {', '.join(lost)}", width)]


def _as_notes(lost: list[str]) -> list[Ranked]:
    return [(URGENT, [Span(text, DEAD)]) for text in lost]


def _alive(server: Server, scene: Scene, width: int, rows: int, blocks: bool) -> Iterator[Ranked]:
    others = [*_hints(server, scene, width), *_troubles(server, scene, width)]
    versions = list(_versions(server, scene, width))
    label = [*_label(server, width), *_extra_copy(server, scene, width)]
    room = rows - len(label) - len(others) - sum(rank < 3 for rank, _ in versions)
    yield from label
    if server.values:
        yield from _values(server, width, room, blocks and rows > 6)
    elif server.copy is not None:
        yield from ranked_text(0, width, TEXT, "deleted", "-")
        yield from ranked_text(2, width, DIM, "a tombstone", "tombstone")
    elif server.replica and server.state != "starting" and not server.hints:
        nothing = "empty" if not server.more else "not here"
        color = BAD if server.known and _lacks(scene) else DIM
        yield from ranked_text(2, width, color, *((nothing, "-") if server.known else ("not known", "?")))
    yield from versions
    yield from others
    yield from _keys(server, scene, width)


def _keys(server: Server, scene: Scene, width: int) -> Iterator[Ranked]:
    """Yield how many keys it has."""
    stage = scene.stage
    if server.state == "down":
        return
    if stage.replicated and server.more:
        yield from ranked_text(
            3, width, DIM, counted(server.more, "other key"), f"+{counted(server.more, 'key')}"
        )
    elif not stage.replicated:
        keys, share = server.node.keys, percent(server.share, scene.ring.members)
        yield from ranked_text(2, width, TEXT, *((counted(keys, "key"), str(keys)) if server.more else ()))
        shares = f"{share:>3} of the ring", f"{share:>3} of ring", f"{share:>3} ring"
        yield from ranked_text(3, width, DIM, *(shares if stage.ring else ()))


def _label(server: Server, width: int) -> Iterator[Ranked]:
    if label := server.node.label:
        yield 0, [Span(printable(label.encode(errors="replace"), width), GOLD, bold=True)]


def _extra_copy(server: Server, scene: Scene, width: int) -> Iterator[Ranked]:
    """Yield a yellow note, like a hint's, if a design's server has the key but is no replica."""
    if scene.design is not None and server.name in scene.design.extra.nodes:
        words = "stand-in" if scene.design.extra.stand_in else "no replica"
        yield 0, [Span(first_that_fits(width, f" {words} ", words, "extra", "!"), BACKGROUND, NOTE)]


def _values(server: Server, width: int, rows: int, blocks: bool) -> Iterator[Ranked]:
    """Yield the value, or the siblings."""
    values = server.values
    if len(values) == 1:
        lines = chips(values[0], width, max(1, rows))
        if blocks and len(lines) == 1 and rows >= 5:
            lines = _twice_as_high(lines[0])
        yield from ((0, line) for line in lines)
        return
    shown = values if len(values) <= max(2, rows) else values[: max(2, rows) - 1]
    for i, value in enumerate(shown):
        if i:
            yield from ranked_text(3, width, DIM, "and also", "and")
        yield from ((0, line) for line in chips(value, width, max(1, rows // len(shown) - 1)))
    if len(shown) < len(values):
        yield from ranked_text(0, width, TEXT, f"{len(values) - len(shown)} more", "…")


def _twice_as_high(line: Line) -> list[list[Span]]:
    """Return a line of chips with half a row of their color above and below."""
    above, below = ([Span(edge * length([span]), span.bg) for span in line] for edge in "▄▀")
    return [above, list(line), below]


def _versions(server: Server, scene: Scene, width: int) -> Iterator[Ranked]:
    """Yield the timestamp or the clock of the copy, in the stage whose idea that is."""
    copy = server.copy
    if isinstance(copy, Version) and scene.stage.quorum:
        at = time_of_day(copy.timestamp_ms)
        yield from ranked_text(2, width, DIM, f"written {at}", f"at {at}", at)
    elif isinstance(copy, Siblings) and scene.stage.introduces(Stage.contexts):
        clock = readable(copy.context)
        lines = wrapped(first_that_fits(width, f"clock {clock}") or clock, width)
        yield from ((2, [Span(text, TEXT)]) for text in shortened(lines, 2, width, "…"))


def _hints(server: Server, scene: Scene, width: int) -> Iterator[Ranked]:
    """Yield the hints as a yellow note."""
    if not server.hints:
        return
    note = next((one for one in server.hints if one.key == scene.key), server.hints[0])
    owners = ",".join(dict.fromkeys(one.owner for one in server.hints))
    what = " | ".join(map(printable, note.values)) or "deleted"
    if len(server.hints) > 1:
        what = counted(len(server.hints), "hint")
    wide = min(width, max(len(what), 11) + 2)
    title = first_that_fits(wide, f"hint for {owners}", f"for {owners}", f"→{note.owner}", "!")
    lines = [what] if len(what) <= wide else wrapped(what.replace(",", ", "), wide)
    if len(lines) > 2:
        lines = [briefly(note.values[0], wide) if len(note.values) == 1 else f"{len(note.values)} values"]
    for text in (title, *(fit(line, wide) for line in lines if wide > 4)):
        yield 0, [Span(text.center(wide), BACKGROUND, NOTE, text != title)]


def _ignored(server: Server, scene: Scene) -> str:
    """Return what a server has confirmed but not stored, because its own copy has a later timestamp."""
    op, count, copy = scene.op, scene.count, server.copy
    sent_ms = scene.written_ms()
    if not (op and op.value and count and sent_ms and server.name in count.got and isinstance(copy, Version)):
        return ""
    new = [item for item in items_of(op.value) if item not in items_of(copy.value or b"")]
    return printable(b",".join(new) or op.value, 12) if sent_ms < copy.timestamp_ms else ""


def _troubles(server: Server, scene: Scene, width: int) -> Iterator[Ranked]:
    if server.is_partly_old:
        yield from ranked_text(4, width, BAD, "partly old", "old", bold=True)
    elif server.old:
        yield from ranked_text(1, width, BAD, "old copy", "old", bold=True)
    for gone in scene.gone_from(server):
        if server.values and gone.why == "overwritten" and gone.key == scene.key:
            kept = items_of(server.values[0])
            lost = ",".join(printable(item) for item in items_of(gone.value) if item not in kept)
            first = f"lost {lost or 'a write'}"
            yield from ranked_text(1, width, BAD, first, "lost a write", "lost", bold=True)
    if ignored := _ignored(server, scene):
        wordings = f"ignored {ignored}: too old", f"ignored {ignored}", "ignored it", "ignored"
        yield from ranked_text(1, width, BAD, *wordings, bold=True)
    if server.node.missing:
        yield from ranked_text(0, width, BAD, "takes no writes", "no writes", "locked", bold=True)
    if scene.stage.introduces(Stage.gossip):
        yield from _doubts(server, width)


def _doubts(server: Server, width: int) -> Iterator[Ranked]:
    """Yield what a server believes of the others, as its own words.

    A narrow card says nothing: a sign without words would seem to be about this server.
    """
    if failed := [peer for peer, how in server.doubts if how == "failed"]:
        who, are = ",".join(failed), "is" if len(failed) == 1 else "are"
        yield from ranked_text(0, width, BAD, f"“{who} {are} dead”", f"“{who} dead”", f"“{len(failed)} dead”")
    if suspects := ",".join(peer for peer, how in server.doubts if how == "suspect"):
        yield from ranked_text(
            0, width, ACCENT, f"“is {suspects} dead?”", f"“{suspects} dead?”", f"{suspects}?"
        )
