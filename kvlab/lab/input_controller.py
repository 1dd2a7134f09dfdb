"""Controls: what each key, click and typed line does, and the view that follows from it.

They know nothing of Textual. The window adds the actions that only it can do, such as quit, and a demo adds
its own keys.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Coroutine, Sequence
from functools import partial
from typing import Any, TypeAlias

from msgspec.structs import replace

from kvlab import stages
from kvlab.config import ClusterConfig
from kvlab.course.progress import user_state
from kvlab.facts.stale_replicas import all_keys
from kvlab.lab import actions
from kvlab.lab.actions import Action, load_line, load_rate
from kvlab.lab.captions.scene_caption import sentence
from kvlab.lab.choose_caption import caption_of
from kvlab.lab.cluster_lifecycle import Runner
from kvlab.lab.defaults import default_config
from kvlab.lab.dialogs import Dialog, OpenDialog
from kvlab.lab.drawing.canvas import Canvas, Size
from kvlab.lab.drawing.theme import Theme
from kvlab.lab.drivers.base import Driver
from kvlab.lab.node_picker import NumberPrompt
from kvlab.lab.picture.scene import Scene, scene_of
from kvlab.lab.prompts import TextPrompt
from kvlab.lab.screen import help_pages
from kvlab.lab.screen.compose import compose, page_size
from kvlab.lab.screen.recent_notices import full_text
from kvlab.lab.selection import Selection
from kvlab.lab.tabs.build_view import view_of
from kvlab.lab.tabs.message_rows import in_flight
from kvlab.lab.tabs.source_lines import Source, source_of
from kvlab.lab.tabs.view_model import Caption, Tab, View
from kvlab.lab.tour_runner import TourRunner
from kvlab.lab.tours.tour import check_command, next_tour
from kvlab.lab.typed_commands import explained, failure_of
from kvlab.script.help import Page, help_on
from kvlab.script.load_generator import KEYS

Begin: TypeAlias = Callable[[Coroutine[Any, Any, None]], "asyncio.Task[None]"]
"""Does work in the background."""

LOAD_RATE = 200
LOAD_QUESTION = f"A load overwrites key:1 to key:{KEYS} in --data-dir. Start it? (y/n)"


class Controls:
    """The state of the lab's screen.

    An action is the name of a handler, maybe with an argument (`jump 3`), or `!` and lines for the cluster.
    """

    def __init__(self, runner: Runner, theme: Theme, begin: Begin) -> None:
        self.runner, self.theme, self.begin = runner, theme, begin
        self.touring = TourRunner(runner)
        self.size: Size = (0, 0)
        self.tab: Tab = "cluster"
        self.pointed = ""  # what a click would do at the place of the mouse
        self.dialog: OpenDialog | None = None  # its result is an action
        self.selection = Selection()
        self.keys: list[Action] = list(actions.ACTIONS)  # the first one that fits a key counts
        self.view_filters: list[Callable[[View], View]] = []  # others' last word on each view
        self.compose: Callable[[View, Size, Theme, Scene], Canvas] = compose  # a demo has its own
        self._confirm: tuple[str, Callable[[], object]] | None = None  # a question, and what y does
        self._help = 0
        self._heartbeats = self._covered = False
        self._load_rate = LOAD_RATE
        self._page: Callable[[View], Page] | None = None  # made again for each picture
        self._source: Source | None = None  # the file that runs, read when you open the code tab
        self._tab_before: Tab = "cluster"
        self._config = self.driver.config
        self.handlers: dict[str, Callable[..., object]] = {
            "go_on": self._go_on,
            "skip_film": runner.player.skip,
            "open_stage": lambda number: begin(self.open(default_config(int(number)))),
            "next_tour": self._next_tour,
            "come_back": lambda: begin(runner.come_back()),
            "tour": self._take_step,
            "again": self._play_again,
            "check_piece": lambda number: self.name_check(int(number)),
            "help": self._turn_help,
            "maximize": lambda: self.open_tab("operation" if self.tab != "operation" else self._tab_before),
            "pause_view": lambda: self.pause_time(not self.driver.paused),
            "heartbeats": self._toggle_heartbeats,
            "step": lambda: self._look(self.driver.step),
            "step_back": lambda: self._look(self.driver.back),
            "following": lambda: self._look(self.driver.next),
            "previous": lambda: self._look(self.driver.previous),
            "start": lambda: self._look(self.driver.to_start),
            "end": lambda: self._look(self.driver.to_end),
            "slower": partial(self._change_speed, -1),
            "faster": partial(self._change_speed, 1),
            "upwards": partial(self._choose, -1),
            "downwards": partial(self._choose, 1),
            "earlier": lambda: self.selection.move_op(self.view(), -1),
            "later": lambda: self.selection.move_op(self.view(), 1),
            "event_before": lambda: self.selection.move_event(self.view(), -1),
            "event_after": lambda: self.selection.move_event(self.view(), 1),
        }

    @property
    def driver(self) -> Driver:
        return self.runner.driver

    def say(self, notice: str) -> None:
        self.runner.say(notice)

    async def start(self, *, first_put: bool = True) -> None:
        """Start the cluster, and begin its tour, so there's something to watch."""
        if not await self.runner.start() and first_put:
            await self.touring.take()

    async def open(self, config: ClusterConfig) -> None:
        """Replace the cluster by a fresh one, of any stage, and begin its tour. If that fails, say why."""
        self.open_tab("cluster")
        with explained("", self.say):
            await self.runner.renew(config)
            user_state.note_opened(config.number)
            self.touring.start_over()
            await self.touring.take()

    # -- what is on the screen -----------------------------------------------------------------------

    @property
    def counts_time(self) -> bool:
        """Whether the open tab has a time that grows without any event: of a request, or of a load."""
        op, driver = self.runner.player.film.op, self.driver
        return not driver.paused and ((op is not None and not op.outcome) or self.tab in ("load", "messages"))

    def draw(self) -> Canvas:
        """Draw the lab in `size`."""
        self.runner.dirty = False
        scene = scene_of(self.runner.player.on_screen)
        return self.compose(self.view(captioned=True), self.size, self.theme, scene)

    def view(self, *, captioned: bool = False) -> View:
        """Return what the screen shows now. Only the whole screen needs the caption."""
        runner, driver, chosen = self.runner, self.driver, self.selection
        if driver.config is not self._config:  # another cluster has other operations, and maybe other code
            self._config, self._source = driver.config, None
            chosen = self.selection = Selection()
            if self.tab == "code":
                self.begin(self._read_source())
        model, film, pictured = driver.model, runner.player.film, self.tab == "cluster"
        chosen.follow(next(reversed(model.operations), None), driver.timeline.at)
        view = view_of(model, chosen.op, driver.shown_ms(), film.key if pictured else chosen.key)
        starting = driver.in_past and all(node.state == "starting" for node in view.nodes)
        load = driver.loading()
        prompt = self._confirm[0] if self._confirm else ""
        can_tour = not (runner.visiting or driver.has_data_dir)
        view = replace(
            view,
            simulated=driver.kind == "sim",
            has_data_dir=driver.has_data_dir,
            replaying=runner.player.replay is not None,
            ready=runner.ready and not starting,
            moment=driver.moment(),
            slow_motion=runner.player.playing,
            why_not_do=runner.why_not_do(),
            notice="" if runner.player.playing and runner.notices.is_result else runner.notices.text,
            notices=tuple(runner.notices.kept),
            help=self._help,
            tab=self.tab,
            pointed="" if runner.why_not_do() else self.pointed,
            chosen=chosen.event,
            source=self._source,
            keys=all_keys(model) if self.tab == "data" else (),
            wire=in_flight(model, view.now_ms, driver.in_flight()) if self.tab == "messages" else (),
            heartbeats=self._heartbeats,
            has_next_tour=next_tour(driver.config.number) is not None and can_tour,
            loading=str(load.load) if load is not None else "",
            load_left_ms=load.load.ms - (view.now_ms - load.since_ms) if load is not None else 0.0,
            load_rate=self._load_rate,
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

    # -- keys and clicks -----------------------------------------------------------------------------

    @property
    def takes_text(self) -> bool:
        """Whether each character is part of an answer, and so no key of the lab."""
        return self.dialog is not None and isinstance(self.dialog.question, TextPrompt)

    def press(self, key: str, character: str = "") -> bool:
        """Do what this key does, named as Textual names it. Returns whether it does anything here."""
        key = "enter" if key == "ctrl+j" else key  # as it comes if you type before the lab has the terminal
        if self._confirm is not None:
            (_, do), self._confirm, self.runner.dirty = self._confirm, None, True
            if key == "y":
                do()
            if key in ("y", "n", "escape"):
                return True
        if self.dialog is not None and self.dialog.question.takes(key, character):
            self._answer(self.dialog, key, character)
            return True
        if key == "escape":
            return self._cancel()
        fitting = [action for action in self.keys if key in action.key.split(",")]
        if fitting:
            self.act(next((one for one in fitting if not one.tabs or self.tab in one.tabs), fitting[0]).name)
        return bool(fitting)

    def act(self, name: str) -> None:
        """Do an action. If it doesn't work now, say why."""
        self.runner.dirty, self._confirm = True, None
        dialog, self.dialog = self.dialog, None
        page, self._page = self._page, None  # any key closes the page
        if name == "quit" and dialog is not None:  # q leaves the question, not the lab
            return
        if self._during_replay(name):
            return
        if name == "full_text":
            self._page = None if page else full_text
            return
        if name == "go_on" and (page or self._help):
            self._help = 0
            return
        if name != "help":
            self._help = 0
        self.say("")
        with explained(name, self.say):
            if name.startswith("!cluster "):
                self.ask_before_replacing(
                    f"start one with {name.partition(' ')[2]}", partial(self._run, name)
                )
            elif self.driver.has_data_dir and _starts_a_load(name):
                self.confirm(LOAD_QUESTION, partial(self._run, name))
            elif name.startswith("!"):
                self._run(name)
            elif action := next((action for action in self.keys if action.name == name), None):
                self._do(action)
            else:
                handler, *arguments = name.split()
                self.handlers[handler](*arguments)

    def _run(self, action: str) -> None:
        self.pointed = ""
        self.begin(self.runner.do_lines(action.removeprefix("!").splitlines(), failure_of))

    def confirm(self, question: str, do: Callable[[], object]) -> None:
        """Ask this question, and `do` it if the next key is y."""
        self._confirm, self.runner.dirty = (question, do), True

    def ask_before_replacing(self, instead: str, do: Callable[[], object]) -> None:
        """`do` what ends the cluster. If you have done something of your own with it, ask first."""
        if self.touring.has_left and not self.driver.fixed:
            self.confirm(f"End this cluster, and {instead}? (y/n)", do)
        else:
            do()

    def _during_replay(self, name: str) -> bool:
        """Space stops an instant replay, and any other action ends it. Returns whether that was all."""
        player = self.runner.player
        if player.replay is not None and name == "pause_view":
            player.replay.paused = not player.replay.paused
            return True
        replay, player.replay = player.replay, None
        return replay is not None and name in ("go_on", "next")

    def _do(self, action: Action) -> None:
        view = self.view()
        if refusal := action.refusal(view):
            key = self.theme.key(action.shown_key or action.key)
            self.say(f"{key} ({action.label}) doesn't work now: {refusal}.")
        elif action.nodes is not None:
            self.dialog = OpenDialog(self._which_node(action, action.nodes(view)))
        elif action.dialog is not None:
            self.dialog = OpenDialog(self._for_the_cluster(action.dialog(self.view)))
        elif action.replaces_for:
            self.ask_before_replacing(action.replaces_for, self.handlers[action.name])
        elif action.tab is not None:
            self.open_tab(action.tab)
        elif action.line is not None:
            self.act(f"!{action.line(view, '')}")
        else:
            self.handlers[action.name]()

    def _which_node(self, action: Action, names: Sequence[str]) -> Dialog:
        name = yield NumberPrompt(action.label, names, action.asks)
        return f"{action.name} {name}" if action.line is None else f"!{action.line(self.view(), name)}"

    @staticmethod
    def _for_the_cluster(dialog: Dialog) -> Dialog:
        return f"!{(yield from dialog)}"

    def _answer(self, dialog: OpenDialog, key: str, character: str) -> None:
        self.dialog, self.runner.dirty = None, True  # a wrong answer ends it, too
        with explained("", self.say):
            action = dialog.press(key, character)
            if action is None:
                self.dialog = dialog
            else:
                self.act(action)

    def close_prompts(self) -> None:
        """Close all that waits for a key: a question, the help, or a page."""
        self._help, self._page, self.dialog, self._confirm = 0, None, None, None

    def _cancel(self) -> bool:
        """Go back by one: close what is open, or else leave the tab. Returns whether there was anything."""
        if self.dialog is not None or self._help or self._page is not None:
            self.close_prompts()
        elif self.runner.player.replay is not None:
            self.runner.player.skip()
        elif self.driver.leave_branch():
            return True
        elif not self.runner.notices.text:
            if self.tab == "cluster":
                return False
            self.open_tab("cluster")
        self.say("")
        return True

    def scroll(self, by: int) -> None:
        """Move through the list of the open tab, as the mouse wheel does."""
        if self.tab in ("operation", "code"):
            self.act("event_before" if by < 0 else "event_after")
        elif self.tab in ("data", "messages", "load"):
            self.act("upwards" if by < 0 else "downwards")

    async def do_typed(self, lines: Sequence[str]) -> None:
        """Do lines one after the other. Each is for the lab, or else for the cluster."""
        self.close_prompts()
        self.runner.player.replay = None
        self.say("")
        for line in lines:
            text = line.removeprefix(":").strip()
            first, _, rest = text.partition(" ")
            with explained(text, self.say):
                if first == "help":
                    self._read(actions.lab_page() if rest.strip() == "lab" else help_on(rest.strip()))
                elif first == "goto":
                    self._look(partial(self.driver.go_to, rest))
                elif action := actions.find_word(" ".join(text.split()), self.driver.model.shown.what):
                    self.act(action.name)
                else:
                    if first == "show":  # its picture is in that tab
                        self.open_tab("cluster")
                    await self.runner.do_lines([text])

    # -- the actions ---------------------------------------------------------------------------------

    def _go_on(self) -> None:
        """Take the step that the caption offers."""
        if do := self.view(captioned=True).caption.do:
            self.act(do)

    def _take_step(self) -> None:
        """Take the tour's next step. If that replaces a cluster that isn't the tour's own, ask first."""

        def take() -> None:
            self.begin(self.touring.take())

        if self.touring.offer().replaces_yours:
            self.confirm("End this cluster, and go on with the tour on a fresh one? (y/n)", take)
        else:
            take()

    def _play_again(self) -> None:
        self.open_tab("cluster")
        self.runner.player.play_again()

    def _next_tour(self) -> None:
        """Open the next stage. If that ends a tour that isn't over, or your own play, ask first."""
        number = next_tour(self.driver.config.number)
        go = partial(self.act, f"open_stage {number}")
        if self.touring.offer().over and not self.touring.has_left:
            go()
        else:
            self.confirm(f"End this cluster, and begin the tour of chapter {number}? (y/n)", go)

    def name_check(self, chapter: int) -> None:
        """Say how to check this piece of the cluster. The book can do that itself."""
        self.say(f"In another terminal, run: {check_command(self.driver.config, chapter)}")

    def open_tab(self, tab: Tab) -> None:
        """Open this tab, and remember the last one for `m`."""
        self._tab_before = self.tab if self.tab != "operation" else "cluster"
        self.tab, self.pointed = tab, ""
        self.cover(self._covered)
        if tab != "cluster":
            self.runner.player.skip()
        if tab == "code" and (
            self._source is None or self.driver.config.own_code or not self.driver.config.number
        ):
            self.begin(self._read_source())  # you may have edited your own

    def cover(self, covered: bool) -> None:
        """Say whether something else has the whole window. A hidden film doesn't make you wait."""
        self._covered, self.runner.dirty = covered, True
        self.runner.player.hidden = covered or self.tab != "cluster"

    async def _read_source(self) -> None:
        """Read the stage's file in a thread: importing and parsing it would stop the screen."""
        config = self.driver.config
        self._source = await asyncio.to_thread(source_of, stages.find(config.stage), config.own_code)
        self.runner.dirty = True

    def pause_time(self, paused: bool) -> None:
        """Stop time, or let it go on."""
        if paused:
            self.runner.player.pause()
        else:
            self.driver.resume()

    def _look(self, move: Callable[[], str]) -> None:
        """Move in the log, and show that moment."""
        self.say(move())
        self.runner.player.skip()

    def _change_speed(self, by: int) -> None:
        self.driver.change_speed(by)
        seconds = "simulated seconds" if self.driver.kind == "sim" else "seconds"
        self.say(f"{self.driver.speed:g} {seconds} per second.")

    def _choose(self, by: int) -> None:
        """Choose another key, message or rate. A running load changes to the new rate."""
        view = self.view()
        match view.tab:
            case "data":
                self.selection.move_key(view, by)
            case "messages":
                self.selection.move_message(view, by)
            case _:
                self._load_rate = load_rate(view, -by)
                if view.loading:
                    self.act(f"!load stop\n{load_line(view, self._load_rate)}")

    def _turn_help(self) -> None:
        self._help = (self._help + 1) % (help_pages.count(self.view(), page_size(self.size)) + 1)

    def _toggle_heartbeats(self) -> None:
        self._heartbeats = not self._heartbeats

    def _read(self, page: Page) -> None:
        self._page, self.runner.dirty = lambda _: page, True


def _starts_a_load(action: str) -> bool:
    return action.startswith("!load ") and action != "!load stop"
