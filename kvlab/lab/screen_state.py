"""ScreenState: what the lab's screen shows now. `Controls`, in input_controller.py, changes it."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Coroutine
from functools import partial
from typing import Any, TypeAlias

from msgspec.structs import replace

from kvlab.facts.stale_replicas import all_keys
from kvlab.lab.captions.scene_caption import sentence
from kvlab.lab.choose_caption import caption_of
from kvlab.lab.cluster_lifecycle import Runner
from kvlab.lab.dialogs import OpenDialog
from kvlab.lab.drawing.canvas import Canvas, Size
from kvlab.lab.drawing.server_clicks import click_on
from kvlab.lab.drawing.theme import Theme
from kvlab.lab.drivers.base import Driver
from kvlab.lab.drivers.customers import Customers
from kvlab.lab.experiment.settings import Demand
from kvlab.lab.experiment.trials import Trials
from kvlab.lab.picture.scene import Scene, scene_of
from kvlab.lab.prompts import TextPrompt
from kvlab.lab.screen import panels
from kvlab.lab.screen.compose import compose, with_caption
from kvlab.lab.selection import Selection
from kvlab.lab.tabs.build_view import view_of
from kvlab.lab.tabs.message_rows import in_flight
from kvlab.lab.tabs.source_reader import SourceReader
from kvlab.lab.tabs.view_model import Caption, Tab, View
from kvlab.lab.tour_runner import TourRunner
from kvlab.lab.tours.tour import next_tour
from kvlab.messages import NodeId
from kvlab.script.help import Page
from kvlab.trace.cluster_state import Model
from kvlab.trace.tally import Tally

Begin: TypeAlias = Callable[[Coroutine[Any, Any, None]], "asyncio.Task[None]"]
"""Does work in the background."""


class ScreenState:
    """The open tab, selection and dialogs. With the cluster's state, they make a `View`."""

    def __init__(self, runner: Runner, theme: Theme, begin: Begin) -> None:
        self.runner, self.theme, self.begin = runner, theme, begin
        self.touring = TourRunner(runner)
        self.touring.open_tab = self.open_tab
        self.size: Size = (0, 0)
        self.tab: Tab = "cluster"
        self.pointed = ""  # what a click would do at the place of the mouse
        self.dialog: OpenDialog | None = None  # its result is an action
        self.selection = Selection()
        self.view_filters: list[Callable[[View], View]] = []  # others' last word on each view
        self.compose: Callable[[View, Size, Theme, Scene], Canvas] = compose  # a demo has its own
        self.wants_panels: Callable[[], bool] = lambda: True  # in a large window, until you press L
        self.next_demand: Demand | None = None  # of the load that `l` starts
        self._other_choice: Model | None = None
        self._lines_before = 0  # of this cluster
        self._confirm: tuple[str, Callable[[], object]] | None = None  # a question, and what y does
        self._help = 0
        self._heartbeats = self._covered = False
        self._trials = Trials()
        self._page: Callable[[View], Page] | None = None  # made again for each picture
        self._tab_before: Tab = "cluster"
        self._config, self._model = self.driver.config, self.driver.timeline.newest
        self._code = SourceReader(self._config, begin, self._redraw)
        self._client = self.driver.client
        self._customers = Customers(self._client)

    @property
    def driver(self) -> Driver:
        return self.runner.driver

    def say(self, notice: str) -> None:
        self.runner.say(notice)

    @property
    def customers(self) -> Customers:
        """Those of the cluster on the screen. A fresh cluster begins with Ann."""
        if (client := self.driver.client) is not self._client:
            self._client, self._customers = client, Customers(client)
        return self._customers

    # -- tabs and prompts ----------------------------------------------------------------------------

    def open_tab(self, tab: Tab) -> None:
        """Open this tab, and remember the last one for `m`."""
        self._tab_before = self.tab if self.tab != "operation" else "cluster"
        self.tab, self.pointed = tab, ""
        self.cover(self._covered)
        if tab != "cluster":
            self.runner.player.skip()
        if tab == "code":
            self._code.refresh()

    def cover(self, covered: bool) -> None:
        """Say whether something else has the whole window. A hidden film doesn't make you wait."""
        self._covered, self.runner.dirty = covered, True
        self.runner.player.hidden = covered or self.tab != "cluster"

    @property
    def text_prompt(self) -> TextPrompt | None:
        """The open question, if you must type its answer."""
        question = self.dialog and self.dialog.question
        return question if isinstance(question, TextPrompt) else None

    def confirm(self, question: str, do: Callable[[], object]) -> None:
        """Ask this question, and `do` it if the next key is y."""
        self._confirm, self.runner.dirty = (question, do), True

    def close_prompts(self) -> None:
        """Close all that waits for a key: a question, the help, or a page."""
        self._help, self._page, self.dialog, self._confirm = 0, None, None, None

    # -- the view ------------------------------------------------------------------------------------

    @property
    def counts_time(self) -> bool:
        """Whether the open tab has a time that grows without any event: of a request, or of a load."""
        op, driver = self.runner.player.film.op, self.driver
        return not driver.paused and ((op is not None and not op.outcome) or self.tab in ("load", "messages"))

    def draw(self) -> Canvas:
        """Draw the lab in `size`."""
        self.runner.dirty = False
        view, film = self.view(captioned=True), self.runner.player.on_screen
        customers = None if view.moment.in_past or view.replaying else view.customers
        if not view.has_panels:
            return self.compose(view, self.size, self.theme, scene_of(film, customers))
        self._code.follow(self._model)
        four = panels.panels_of(view, film, customers)
        return compose(view, self.size, self.theme, four.servers, partial(with_caption, four=four))

    @property
    def has_panels(self) -> bool:
        return self.tab == "cluster" and panels.has_room(self.size) and self.wants_panels()

    def _notice_other_cluster(self) -> None:
        """Another cluster has other operations, and maybe other code."""
        before, config = self._model, self.driver.config
        self._model = self.driver.timeline.newest
        if config is self._config:
            return
        is_other_choice = config.stage == before.config.stage and config.choice != before.config.choice
        self._other_choice = before if is_other_choice and not self.driver.fixed else None  # not in a demo
        if config.stage != before.config.stage:  # it can serve another rate
            self.next_demand = None
        self._config, self.selection = config, Selection()
        self._code = SourceReader(config, self.begin, self._redraw)
        self._lines_before = self.runner.lines_begun
        if self.tab == "code":
            self._code.refresh()

    def _redraw(self) -> None:
        self.runner.dirty = True

    def _tally(self) -> Tally | None:
        """A tour stays calm: the count appears with your own first line, or with the first bad answer."""
        tally = (self.runner.player.film.model if self.tab == "cluster" else self.driver.model).tally
        is_yours = (
            self.runner.own_line > self._lines_before or self.runner.own_line == self.runner.lines_begun > 0
        )
        return tally if is_yours or tally.old or tally.lost or tally.wrong or self.has_panels else None

    def view(self, *, captioned: bool = False) -> View:
        """Return what the screen shows now. Only the whole screen needs the caption."""
        self._notice_other_cluster()
        runner, driver, chosen = self.runner, self.driver, self.selection
        model, film, pictured = driver.model, runner.player.film, self.tab == "cluster"
        chosen.follow(next(reversed(model.operations), None), driver.timeline.at)
        view = view_of(model, chosen.op, driver.shown_ms(), film.key if pictured else chosen.key)
        starting = driver.in_past and all(node.state == "starting" for node in view.nodes)
        load = driver.loading()
        self._trials.follow(self._config, model, view.now_ms)
        prompt = self._confirm[0] if self._confirm else ""
        can_tour = not (runner.visiting or driver.has_data_dir)
        view = replace(
            view,
            simulated=driver.kind == "sim",
            has_data_dir=driver.has_data_dir,
            is_fixed=bool(driver.fixed),
            replaying=runner.player.replay is not None,
            ready=runner.ready and not starting,
            moment=driver.moment(),
            slow_motion=runner.player.playing,
            why_not_do=runner.why_not_do(),
            notice="" if runner.player.playing and runner.notices.is_result else runner.notices.text,
            notices=tuple(runner.notices.kept),
            help=self._help,
            tab=self.tab,
            has_room_for_panels=panels.has_room(self.size),
            has_panels=self.has_panels,
            customers=self.customers,
            tally=self._tally(),
            other_choice=self._other_choice,
            asks_for_text=self.text_prompt is not None,
            pointed="" if runner.why_not_do() else self._on_a_server(self.pointed),
            chosen=chosen.event,
            source=self._code.source,
            keys=all_keys(model) if self.tab == "data" else (),
            wire=in_flight(model, view.now_ms, driver.in_flight()) if self.tab == "messages" else (),
            heartbeats=self._heartbeats,
            has_next_tour=next_tour(driver.config.number) is not None and can_tour,
            loading=str(load.load) if load is not None else "",
            next_demand=self.next_demand,
            trials=self._trials.rows() if self.tab == "load" else (),
            prompt=self.dialog.question.prompt if self.dialog else prompt,
        )
        if self.tab == "messages":
            chosen.keep_row(view)
            view = replace(view, picked=chosen.message)
        if captioned:
            view = replace(view, caption=caption_of(view, film, self.touring))
        for changed in self.view_filters:
            view = changed(view)
        if captioned and (replay := runner.player.replay) is not None:
            aside = "space: go on" if replay.paused else "space: stop"
            view = replace(
                view, caption=Caption(sentence(replay.film), "End the replay.", "skip_film", aside)
            )
        return view if self._page is None else replace(view, page=self._page(view))

    def _on_a_server(self, action: str) -> str:
        """Return what a click on a server's name does now. Any other action stays as it is."""
        verb, _, name = action.partition(" ")
        if verb != "server":
            return action
        node = self.driver.model.nodes.get(NodeId(name))
        return "" if node is None else click_on(node.node, node.state)
