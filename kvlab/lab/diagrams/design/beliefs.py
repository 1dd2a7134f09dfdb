"""What a design's servers believe: about one server as time goes by, and about all of them now."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import groupby

from kvlab.facts.design.beliefs import Beliefs
from kvlab.facts.design.sentences import seconds
from kvlab.lab.diagrams.fault_summary import faults_of
from kvlab.lab.diagrams.gossip.heartbeat_marks import believed, name_and_state
from kvlab.lab.drawing.canvas import Canvas
from kvlab.lab.drawing.format_values import fit
from kvlab.lab.drawing.spans import Line, Span, length, server_span
from kvlab.lab.drawing.theme import ACCENT, BACKGROUND, BAD, DIM, GOOD, TEXT
from kvlab.lab.picture.design_facts import DesignFacts
from kvlab.lab.picture.scene import Scene
from kvlab.lab.picture.shapes import Box, center, center_lines, first_that_fits, write
from kvlab.messages import NodeId
from kvlab.trace.events import Believed

WIDTH_MAX, NAME_COLUMNS, VERDICT_COLUMNS, CELL_MAX = 110, 4, 31, 14
SPANS_MS = (4000, 8000, 16_000, 32_000)
"""How much time a bar can show. After a longer unrest, it shows only the end."""
CELLS = {"alive": Span("░", GOOD), "failed": Span("█", BAD)}
WORDS = {"alive": "alive", "failed": "dead"}


def draw(canvas: Canvas, scene: Scene, facts: DesignFacts) -> None:
    beliefs, about, whole = facts.beliefs, facts.in_question, Box(0, 0, *canvas.size)
    if beliefs is None or about is None or about not in beliefs.nodes:
        center_lines(canvas, whole, [(0, [Span("No running server has said what it believes.")])])
        return
    width, height = min(WIDTH_MAX, canvas.width - 2), canvas.height - 1
    center(canvas, whole, 0, [Span(fit(faults_of(scene), width), BAD, bold=True)])
    history, table = [*_history(beliefs, about, width)], [*_table(beliefs, width)]
    forms = ([*_spaced(history), [], [], *_spaced(table)], [*history, [], *table], [*history, *table], table)
    lines = next((form for form in forms if len(form) <= height), table[1:])
    for y, line in enumerate(lines, start=1 + max(0, height - len(lines)) // 2):
        write(canvas, (canvas.width - width) // 2, y, line)


def _spaced(lines: list[Line]) -> list[Line]:
    return [line for one in lines for line in ([], one)][1:]


# -- one server, as time goes by -------------------------------------------------------------------


def _history(beliefs: Beliefs, about: NodeId, width: int) -> Iterator[Line]:
    changes = {node: beliefs.changes(node, about) for node in beliefs.observers(about)}
    last_ms = max((one.at_ms for found in changes.values() for one in found), default=0.0)
    span_ms = next((span for span in SPANS_MS if last_ms < beliefs.fault_ms + span), SPANS_MS[-1])
    start_ms, cells = max(beliefs.fault_ms, last_ms - span_ms), width - NAME_COLUMNS - VERDICT_COLUMNS
    cell_ms = span_ms / cells
    title = [Span("What the others believe about ", TEXT), *name_and_state(about, beliefs.nodes[about].state)]
    legend = [Span("   "), CELLS["alive"], Span(" alive  "), CELLS["failed"], Span(" dead")]
    yield [*title, *legend]
    for node, found in changes.items():
        moments = [start_ms + cell * cell_ms for cell in range(cells)]
        bar = [_cell(found, at_ms + cell_ms) if at_ms <= beliefs.now_ms else Span(" ") for at_ms in moments]
        runs = [cell._replace(text=cell.text * len([*alike])) for cell, alike in groupby(bar)]
        name = server_span(node, node.ljust(NAME_COLUMNS))
        yield [name, *runs, Span(" "), *_verdict(found, beliefs.fault_ms)]
    late = f"{seconds(start_ms - beliefs.fault_ms)} after " if start_ms > beliefs.fault_ms else ""
    begins = f"▲ {late}the last fault or start"
    begins = first_that_fits(cells - len(" 32.0 s▲"), begins, f"▲ {seconds(start_ms - beliefs.fault_ms)}")
    ends = f"{seconds(start_ms + span_ms - beliefs.fault_ms)}▲"
    yield [Span(" " * NAME_COLUMNS + begins + ends.rjust(cells - len(begins)))]


def _cell(changes: list[Believed], at_ms: float) -> Span:
    before = [one.belief for one in changes if one.at_ms <= at_ms]
    return CELLS.get(before[-1], Span("?")) if before else Span(" ")


def _verdict(changes: list[Believed], fault_ms: float) -> Line:
    """Say what a server believes now, and when and how it has changed its mind."""
    if not changes or changes[-1].belief not in WORDS:
        return [Span("no answer")]
    last = changes[-1]
    line = [believed(f" {WORDS[last.belief]} ", last.belief)]
    if last.at_ms <= fault_ms:
        return line
    told = f", told by {last.told_by}" if last.told_by else ""
    since = f" at {seconds(last.at_ms - fault_ms)}"
    return [*line, Span(first_that_fits(VERDICT_COLUMNS - 1 - length(line), since + told, since), TEXT)]


# -- all servers, now ------------------------------------------------------------------------------


def _table(beliefs: Beliefs, width: int) -> Iterator[Line]:
    label = len("n12 believes ")
    label = label if width - label >= len(" alive ") * len(beliefs.nodes) else NAME_COLUMNS
    column = min(CELL_MAX, (width - label) // len(beliefs.nodes))
    is_wrong = any(beliefs.is_false(node, peer) for peer in beliefs.nodes for node in beliefs.observers(peer))
    yield [Span("Now", TEXT, bold=True), Span("   ! marks a false belief" if is_wrong else "", ACCENT)]
    heads = (name_and_state(name, node.state) for name, node in beliefs.nodes.items())
    yield [Span(" " * label), *(span for head in heads for span in _in_a_column(head, column))]
    for name, node in beliefs.nodes.items():
        if node.state != "up":
            continue
        start = [server_span(name), Span(" believes" * (label > NAME_COLUMNS), TEXT)]
        cells = (_in_a_column([_belief(beliefs, name, peer, column)], column) for peer in beliefs.nodes)
        yield [*start, Span(" " * (label - length(start))), *(span for cell in cells for span in cell)]


def _belief(beliefs: Beliefs, node: NodeId, peer: NodeId, width: int) -> Span:
    if node == peer:
        return Span("·", DIM)
    if (belief := beliefs.of(node, peer)) not in WORDS:
        return Span("?", DIM)
    word, sign = WORDS[belief], "✗" if belief == "failed" else "●"
    if beliefs.is_false(node, peer):
        return Span(
            first_that_fits(width - 1, f" {word}! ", f"{word}!", f"{sign}!"), BACKGROUND, ACCENT, True
        )
    return believed(first_that_fits(width - 1, f" {word} ", word, sign), belief)


def _in_a_column(line: Line, width: int) -> Line:
    line = line if length(line) < width else line[:1]
    spare = max(0, width - length(line))
    return [Span(" " * (spare // 2)), *line, Span(" " * (spare - spare // 2))]
