"""Which replicas of a design differ, what they have changed by themselves, and the messages that it took."""

from __future__ import annotations

from collections.abc import Iterator

from kvlab.facts.design import sentences
from kvlab.facts.design.repair import Difference, ReplicaRepair
from kvlab.facts.design.sentences import seconds
from kvlab.facts.large_cluster import choose_servers, is_large
from kvlab.facts.server_phrases import names, number_of
from kvlab.facts.server_status import Server
from kvlab.lab.diagrams.fault_summary import faults_of
from kvlab.lab.drawing.canvas import Canvas
from kvlab.lab.drawing.format_values import amount, fit, printable, size_of
from kvlab.lab.drawing.spans import Line, Span, length, server_span
from kvlab.lab.drawing.theme import BACKGROUND, BAD, DIM, GOOD, TEXT
from kvlab.lab.picture.design_facts import DesignFacts
from kvlab.lab.picture.scene import Scene
from kvlab.lab.picture.shapes import NOTE, PHONE, Box, center, first_that_fits, in_a_row, write
from kvlab.trace.design_state import Traffic
from kvlab.trace.events import Updated

WIDTH_MAX, KEY_COLUMNS, COLUMN_MAX, METHOD_COLUMNS = 110, 12, 18, 16
COLUMN_MIN = 10
"""For a server in a large cluster."""
LIST_ROWS = (8, 5, 4, 3, 2, 1)
"""How many rows each list may have, the best first."""


def draw(canvas: Canvas, scene: Scene, facts: DesignFacts) -> None:
    if (found := facts.repair) is None or not scene.servers:
        return
    width, height = min(WIDTH_MAX, canvas.width - 2), canvas.height - 1
    center(canvas, Box(0, 0, *canvas.size), 0, [Span(fit(faults_of(scene), width), BAD, bold=True)])
    for rows in LIST_ROWS:
        lines = [
            *_differences(scene, found, width, rows),
            *_updates(found, width, rows),
            *_cost(found, width, rows),
        ]
        if len(lines) <= height:
            break
    for y, line in enumerate(lines, start=1 + min(height // 6, max(0, height - len(lines)) // 2)):
        write(canvas, (canvas.width - width) // 2, y, line)


def _differences(scene: Scene, found: ReplicaRepair, width: int, rows: int) -> Iterator[Line]:
    servers = sorted(scene.servers, key=lambda one: number_of(one.name))
    listed = (found.differences or found.agreed)[:rows]
    if is_large(servers):
        servers, listed = _few(servers, listed, (width - KEY_COLUMNS) // COLUMN_MIN)
    column = min(COLUMN_MAX, (width - KEY_COLUMNS) // len(servers))

    def row(label: Span, cells: Iterator[Line]) -> Line:
        padded = (span for cell in cells for span in (*cell, Span(" " * (column - length(cell)))))
        return [label, Span(" " * (KEY_COLUMNS - length([label]))), *padded]

    color = GOOD if found.complete or found.differing_pairs == () else TEXT
    if found.differences or (found.differing_pairs and not found.complete):
        color = BAD
    yield [Span(fit(sentences.of_differences(found), width), color, bold=True)]
    yield row(Span(""), ([_name(server)] for server in servers))
    counts = (server.had_keys if server.state == "down" else server.node.keys for server in servers)
    yield row(Span("keys"), ([Span(f"{count:,}", TEXT)] for count in counts))
    for difference in listed:
        key = Span(printable(difference.key, KEY_COLUMNS - 1), TEXT, bold=True)
        yield row(key, (_values(difference, server, column - 1) for server in servers))
    if left_out := len(scene.servers) - len(servers):
        yield [Span(f"{' ' * KEY_COLUMNS}{left_out} more servers have no column here.")]
    if any(difference.extra for difference in listed):
        yield [
            Span(" " * KEY_COLUMNS),
            Span("(...)", BACKGROUND, NOTE),
            Span(" a copy that isn't on a replica"),
        ]


def _few(
    servers: list[Server], listed: tuple[Difference, ...], most: int
) -> tuple[list[Server], tuple[Difference, ...]]:
    """Return at most so many servers, and the first keys whose copies are all on those."""
    wanted: dict[str, None] = {}
    for count, one in enumerate(listed):
        more = wanted | dict.fromkeys((*one.values, *one.unknown, *one.extra))
        if count and len(more) > most:
            listed = listed[:count]
            break
        wanted = more
    return [*choose_servers(servers, wanted or [one.name for one in servers], most)], listed


def _name(server: Server) -> Span:
    if server.state == "down":
        return server_span(server.name, f"{server.name}✗", BAD)
    return server_span(server.name)


def _values(difference: Difference, server: Server, width: int) -> Line:
    if extra := difference.extra.get(server.name):
        return [Span(f"({fit('|'.join(map(printable, extra)), width - 2)})", BACKGROUND, NOTE)]
    if server.name not in difference.values:
        return [Span("?" if server.name in difference.unknown else "·", DIM)]
    values = difference.values[server.name]
    return in_a_row(values, width) or [Span(first_that_fits(width, "nothing", "none", "-"), BAD)]


def _updates(found: ReplicaRepair, width: int, rows: int) -> Iterator[Line]:
    if (repair := found.repair) is None:
        return
    counts = {"stored": repair.stored, "deleted": repair.removed}
    changes = ", ".join(f"{count:,} {how}" for how, count in counts.items() if count)
    last = repair.last[-rows:]
    more = f" The last {len(last)}:" if len(last) < repair.stored + repair.removed else ""
    yield []
    yield [Span(fit(f"Copies that changed with no request: {changes}.{more}", width), TEXT, bold=True)]
    yield from (_update(one, width) for one in last)


def _update(update: Updated, width: int) -> Line:
    line = [Span(f"{seconds(update.at_ms):>8}  "), server_span(update.node)]
    key = printable(update.key, KEY_COLUMNS)
    if update.values:
        line += [Span(f" stored {key} = ", TEXT), *in_a_row(update.values, width // 4)]
    else:
        line.append(Span(f" deleted {key}", TEXT))
    cause = f"  after {update.sender} {'answered' if update.result else 'called'} {_method(update.method)}"
    short = f"  after {update.sender}'s message"
    return [*line, Span(first_that_fits(width - length(line), cause, short) if update.sender else "")]


def _cost(found: ReplicaRepair, width: int, rows: int) -> Iterator[Line]:
    cost = found.cost
    if not cost.by_method:
        return
    pairs = found.repair.pairs if found.repair else frozenset()
    where = f"on their {amount(len(pairs), 'cable')}" if pairs else "on all cables"
    if len(pairs) == 1:
        where = f"between {names(*pairs)}"
    yield []
    when = f"from {seconds(cost.since_ms)} to {seconds(cost.until_ms)}"
    yield [
        Span(first_that_fits(width, f"Background calls {where}, {when}:", f"Calls {when}:"), TEXT, bold=True)
    ]
    listed, rest = [*cost.by_method.items()], Traffic()
    while len(listed) + (rest.messages > 0) > max(2, rows):
        rest = rest.plus(listed.pop()[1])
    listed += [("all others", rest)] if rest.messages else []
    largest = max(traffic.size for _, traffic in listed) or 1
    for method, traffic in listed:
        words = f"{_method(method):<{METHOD_COLUMNS}}{amount(traffic.messages, 'message'):>16}"
        words += f"{size_of(traffic.size):>9}  "
        bar = "━" * max(1, round((width - len(words)) * traffic.size / largest))
        yield [Span(words, TEXT), Span(bar, PHONE)]


def _method(name: str) -> str:
    return printable(name.encode(errors="replace"), METHOD_COLUMNS - 1)
