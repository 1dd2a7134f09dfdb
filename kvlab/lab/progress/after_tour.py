"""AfterTour: offer your next step in the course at the end of a tour, whichever stage you have seen."""

from __future__ import annotations

from collections.abc import Callable

from msgspec.structs import replace

from kvlab.course.curriculum import FINALE, Step, Stop, Way
from kvlab.course.progress import user_state
from kvlab.lab.input_controller import Controls
from kvlab.lab.progress.reader_progress import Reader
from kvlab.lab.tabs.view_model import View
from kvlab.lab.typed_commands import explained

ROOMY = 76
"""Columns from which on the caption has room to name the chapter and the number of the step."""
ENDING = "Read how the chapter ends"


def leaves_chapter(here: Stop, to: Stop | None) -> bool:
    """Return whether this way passes the end of a lesson. The book shows that end first."""
    return (
        here.step in (Step.BUILD, Step.REPAIR)
        and not here.again
        and (to is None or to == FINALE or to.chapter != here.chapter)
    )


class AfterTour:
    """Adds the path to a cluster's keys and its caption. `go` opens a step in the book, from another one."""

    def __init__(self, controls: Controls, go: Callable[[Stop, Stop | None], None]) -> None:
        self._controls, self._go = controls, go
        self.reader: Reader | None = None  # the book's, once it's open
        controls.handlers |= {"next_step": lambda: self._take(skips=False), "skip_step": self._skip}
        controls.view_filters.append(self._with_way)
        controls.touring.on_end = self._tour_ended

    def _you(self) -> Reader:
        self.reader = self.reader or Reader(
            user_state.reader_workspace()
        )  # only now: the first picture comes first
        return self.reader

    def _way(self) -> Way:
        """Return the way on from the step that has led you to this cluster, or else from your place."""
        you = self._you()
        is_visiting = you.visited is not None and you.visited.chapter == self._controls.driver.config.number
        return you.way(you.visited if is_visiting else None)

    def _has_come_to(self, stop: Stop) -> bool:
        return self._you().visited == stop or self._you().is_at(stop)

    def _tour_ended(self) -> None:
        """The tour is the last part of Learn. It counts only if you came from the lesson."""
        config, you = self._controls.driver.config, self._you()
        you.look()
        if config.own_code is None and self._has_come_to(Stop(config.number, Step.LEARN)):
            with explained("", self._controls.say):
                you.note(config.number, "learn")

    def _with_way(self, view: View) -> View:
        if not view.caption.ends_tour:
            return view
        way = self._way()
        keys = ["S: skip it"] if way.skip is not None else []
        keys += ["t: next tour"] if view.has_next_tour else []
        step = self._label(way)
        return replace(view, caption=replace(view.caption, step=step, do="next_step", aside=", ".join(keys)))

    def _label(self, way: Way) -> str:
        if way.on is None or (way.is_done and leaves_chapter(way.here, way.on)):
            return ENDING
        return f"Next: {way.on.name if self._controls.size[0] >= ROOMY else way.on.step}"

    def _take(self, *, skips: bool) -> None:
        way = self._way()
        self._go(way.here, way.skip if skips else way.on)

    def _skip(self) -> None:
        """After a tour, skip the step that it offers. Before its end, skip the rest of the tour."""
        way = self._way()
        if self._controls.view(captioned=True).caption.ends_tour:
            self._take(skips=True)
        elif self._has_come_to(way.here) and way.here.chapter == self._controls.driver.config.number:
            self._go(way.here, way.following)
        else:
            self._take(skips=False)
