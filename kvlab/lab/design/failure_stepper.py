"""Go through the explanation of a failed run, one moment at a time."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping

from kvlab.explain.explanation import Explanation
from kvlab.explain.text import times
from kvlab.lab.captions.words import safe
from kvlab.lab.cluster_lifecycle import Runner
from kvlab.lab.drawing.canvas import Canvas
from kvlab.lab.drawing.format_values import fit, printable, shortened, wrapped
from kvlab.lab.drawing.spans import Line, Span
from kvlab.lab.drawing.theme import ACCENT, DIM, TEXT
from kvlab.lab.picture import paint
from kvlab.lab.picture.animation import Film
from kvlab.lab.picture.scene import Scene, scene_of
from kvlab.lab.screen import caption
from kvlab.lab.tabs.styled_lines import column, heading
from kvlab.lab.tabs.view_model import Caption, View
from kvlab.trace import events as e

PICTURE_ROWS_MIN = 14
CITED_ROWS = 2
"""Rows for the lines of the reader's file."""
VALUE_ROWS_MAX = 4


class FailureStepper:
    """The run that the runner has just begun to show. Its film ends at the last moment."""

    def __init__(self, runner: Runner, why: Explanation, source: str) -> None:
        self._runner, self._log, self._why = runner, runner.driver.timeline, why
        self._source = source.split("\n")
        self.opened = ""  # the node whose variables you see in place of the picture
        self._seek(len(why.moments) - 1)

    @property
    def possible(self) -> bool:
        """Whether its run is still on the screen. A command in the past begins another one."""
        return self._runner.driver.timeline is self._log

    @property
    def waits(self) -> bool:
        """Whether time stands still at its moment. The film may still be on its way there."""
        return self.possible and self._runner.driver.paused and self._log.at == self._place

    @property
    def shown(self) -> bool:
        """Whether the picture rests on its moment."""
        return self.waits and not self._runner.player.film.busy

    def go(self, by: int) -> None:
        """Go so many steps on. If the picture is elsewhere, only return to the step."""
        self._seek(min(max(0, self._step + by), len(self._why.moments) - 1) if self.shown else self._step)
        self._runner.player.skip()
        if self.opened in self._moment.held and self._moment.node:
            self.opened = self._moment.node

    def go_on(self) -> None:
        """Go to the next step, and from the last one to the first."""
        self.go(-self._step if self._is_last else 1)

    def open_next(self) -> None:
        """Show the variables of the node that acts, then those of each other one, then the picture."""
        if not self.shown:
            self.go(0)
        nodes = ["", *sorted(self._moment.held, key=lambda node: node != self._moment.node), ""]
        self.opened = nodes[nodes.index(self.opened) + 1] if self.opened in nodes else ""

    def _seek(self, step: int) -> None:
        """Stop right after this moment. The script's next line, such as `heal`, may have the same time."""
        self._step, self._moment = step, self._why.moments[step]
        log, node = self._log, self._moment.node
        first, end = log.place_at(self._moment.at_ms - 1e-6), log.place_at(self._moment.at_ms)
        own = [at for at in range(first, end) if not node or log.event(at).node == node]
        if node and own:
            answers = [at for at in own if self._is_last and isinstance(log.event(at), e.OpEnded)]
            later = range((answers or own[:1])[-1] + 1, end)
            end = next((at for at in later if isinstance(log.event(at), e.ScriptLine | e.OpStarted)), end)
        self._runner.driver.pause()
        log.seek(end)
        film = Film.still(log)
        film.turn_to([log.event(at) for at in own if at < end])
        self._place, self._scene = log.at, scene_of(film)

    # -- the screen --------------------------------------------------------------------------------

    @property
    def _is_last(self) -> bool:
        return self._step == len(self._why.moments) - 1

    @property
    def time(self) -> str:
        ms = self._moment.at_ms
        return f"{ms:.0f} ms" if ms < times.COUNTED_UNTIL_MS else f"after {times.spoken(ms)}"

    @property
    def caption(self) -> Caption:
        """The moment's sentence. The last one also says which promise is broken."""
        said = safe(self._moment.text)
        where = f"step {self._step + 1} of {len(self._why.moments)}"
        if not self._is_last:
            return Caption(said, "Go to the next step.", "walk_on", where)
        return Caption(f"{said}\n{safe(self._why.headline)}", "See how it came to this.", "walk_on", where)

    def draw(self, canvas: Canvas, view: View, _: Scene | None) -> None:
        """Draw the picture or a node's variables, the lines that the moment cites, and the caption."""
        cited = list(self._cited(canvas.width - 3))[:CITED_ROWS]
        parts = (view.notice or view.caption.sentence).splitlines()
        said = sum(len(wrapped(part, canvas.width - 4)) for part in parts)
        below = max(CITED_ROWS + caption.ROWS, len(cited) + said + 1)
        rows = max(canvas.height - below, min(PICTURE_ROWS_MIN, canvas.height - CITED_ROWS - caption.ROWS))
        if self.opened in self._moment.held:
            self._draw_variables(canvas.part(0, 0, height=rows))
        else:
            paint.draw(canvas.part(0, 0, height=rows), self._scene, view.pointed)
        for y, text in enumerate(cited, start=rows):
            canvas.put(2, y, text, TEXT, canvas.mark(y))
        caption.draw(canvas.part(0, rows + len(cited)), view)

    def _cited(self, width: int) -> Iterator[str]:
        for number in self._moment.lines:
            code = "".join(self._source[number - 1 : number]).strip()
            text = f"line {number}: {printable(code.encode(), CITED_ROWS * width)}"
            yield from shortened(wrapped(text, width), CITED_ROWS, width, "…")

    def _draw_variables(self, canvas: Canvas) -> None:
        """Draw what this step has changed on top. If it's tight, the shortest variables get two columns."""
        changed = self._moment.changed if self.opened == self._moment.node else ()
        held = dict.fromkeys(changed, "(gone)") | dict(sorted(self._moment.held[self.opened].items()))
        title = heading(f"{self.opened} at {self.time}", "▶ has just changed" if changed else "")
        lines = [title, *_rows(held, changed, canvas.width, VALUE_ROWS_MAX)]
        if len(lines) <= canvas.height:
            column(canvas, lines)
            return
        lines = [title, *_rows({name: held.pop(name) for name in changed}, changed, canvas.width, 2)]
        spare = max(0, 2 * (canvas.height - len(lines)) - len(held))
        longest = sorted(held, key=lambda name: -len(name + held[name]))[:spare]
        lines += _rows({name: held.pop(name) for name in sorted(longest)}, (), canvas.width, 1)
        column(canvas, lines)
        half, middle = canvas.width // 2, (len(held) + 1) // 2
        others = list(_rows(held, (), half, 1))
        column(canvas.part(0, len(lines), half), others[:middle])
        column(canvas.part(half, len(lines)), others[middle:])


def _rows(held: Mapping[str, str], changed: Collection[str], width: int, rows_each: int) -> Iterator[Line]:
    left = min(max(map(len, held), default=0), width // 2)
    room = width - left - 5
    for name, value in held.items():
        new = name in changed
        start = f"{'▶' if new else ' '} {fit(safe(name), left):{left}} "
        for row in shortened(wrapped(safe(value), room), rows_each, room, "…"):
            yield Span(start, ACCENT if new else DIM), Span(row, ACCENT if new else TEXT, bold=new)
            start = " " * len(start)
