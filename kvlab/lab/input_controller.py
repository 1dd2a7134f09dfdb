"""Controls: what each key, click and typed line does.

They know nothing of Textual. The window adds the actions that only it can do, such as quit, and a demo adds
its own keys.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Sequence
from functools import partial

from kvlab.config import ClusterConfig
from kvlab.course.progress import user_state
from kvlab.lab import actions
from kvlab.lab.actions import Action
from kvlab.lab.cluster_lifecycle import Runner
from kvlab.lab.defaults import default_config
from kvlab.lab.dialogs import Dialog, OpenDialog
from kvlab.lab.drawing.server_clicks import clicked_server
from kvlab.lab.drawing.theme import Theme
from kvlab.lab.key_handlers.customers import CustomerKeys
from kvlab.lab.key_handlers.load import LoadKeys
from kvlab.lab.key_handlers.playback import PlaybackKeys
from kvlab.lab.prompts import NumberPrompt, SidesPrompt
from kvlab.lab.screen import help_pages
from kvlab.lab.screen.compose import page_size
from kvlab.lab.screen.recent_notices import full_text
from kvlab.lab.screen_state import Begin, ScreenState
from kvlab.lab.tours.tour import check_command, next_tour
from kvlab.lab.typed_commands import explained, failure_of
from kvlab.script.help import Page, help_on

LOAD_QUESTION = "A load overwrites key:1 to key:{} in --data-dir. Start it? (y/n)"


class Controls(ScreenState):
    """Turns input into actions, and runs them.

    An action is the name of a handler, maybe with an argument (`jump 3`), or `!` and lines for the cluster.
    """

    def __init__(self, runner: Runner, theme: Theme, begin: Begin) -> None:
        super().__init__(runner, theme, begin)
        self.keys: list[Action] = list(actions.ACTIONS)  # the first one that fits a key counts
        self.window_keys = ""  # the characters that the window around the lab takes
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
            "heartbeats": self._toggle_heartbeats,
            "upwards": partial(self._choose, -1),
            "downwards": partial(self._choose, 1),
            "earlier": partial(self._choose_request, -1),
            "later": partial(self._choose_request, 1),
            "server": lambda node: self.say(f"{node} isn't running, and can't be restarted now."),
            "run_check": lambda *check: begin(self._run_check(*check)),
            "layout": self._toggle_panels,
            "event_before": lambda: self.selection.move_event(self.view(), -1),
            "event_after": lambda: self.selection.move_event(self.view(), 1),
        }
        self._playback_keys = PlaybackKeys(runner)
        customer_keys = CustomerKeys(runner, lambda: self.customers, self.view, self._ask)
        self._load_keys = LoadKeys(self, self.act, self._ask)
        self.handlers |= customer_keys.handlers | self._playback_keys.handlers | self._load_keys.handlers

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

    # -- keys and clicks -----------------------------------------------------------------------------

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
            self.answer(partial(self.dialog.question.press, key, character))
            return True
        if key == "escape":
            return self._cancel()
        fitting = [action for action in self.keys if key in action.key.split(",")]
        if key == "enter" and self.tab != "messages" and self.view().narration is not None:
            self.close_prompts()
            self.say("In a demo, the right arrow goes on.")
        elif fitting:
            self.act(next((one for one in fitting if not one.tabs or self.tab in one.tabs), fitting[0]).name)
        elif character.isascii() and character.isprintable() and character not in self.window_keys:
            self.close_prompts()
            self.say(f"The key {character} does nothing here. ? shows the keys.")
            return True
        return bool(fitting)

    def act(self, name: str) -> None:
        """Do an action. If it doesn't work now, say why."""
        self.runner.dirty, self._confirm = True, None
        name, question = self._on_a_server(name) or name, self.dialog and self.dialog.question
        if isinstance(question, NumberPrompt | SidesPrompt) and (node := clicked_server(name)):
            self.answer(partial(question.click, node))
            return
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
                self.ask_before_replacing(f"start one with {name.split()[1]}", partial(self._run, name))
            elif self.driver.has_data_dir and _starts_a_load(name) and not self.driver.loading():
                self.confirm(LOAD_QUESTION.format(self.view().demand.keys), partial(self._run, name))
            elif name.startswith("!"):
                self._run(name)
            elif action := next((action for action in self.keys if action.name == name), None):
                self._do(action)
            else:
                handler, *arguments = name.split()
                if handler not in ("customer", "connect") or not self._is_refused(actions.find(handler)):
                    self.handlers[handler](*arguments)

    def _run(self, action: str) -> None:
        self.pointed = ""
        self.begin(self.runner.do_lines(action.removeprefix("!").splitlines(), failure_of))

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

    def _is_refused(self, action: Action) -> bool:
        """Return whether an action doesn't work now, and say why."""
        if refusal := action.refusal(self.view()):
            key = self.theme.key(action.shown_key or action.key)
            name = key if key == action.label else f"{key} ({action.label})"
            self.say(f"{name} doesn't work now: {refusal}.")
        return bool(refusal)

    def _do(self, action: Action) -> None:
        if self._is_refused(action):
            return
        view = self.view()
        if action.nodes is not None:
            self._ask(self._which_node(action, action.nodes(view)), action.name)
        elif action.dialog is not None:
            self._ask(self._for_the_cluster(action.dialog(self.view)))
        elif action.replaces_for:
            self.ask_before_replacing(action.replaces_for, self.handlers[action.name])
        elif action.tab == self.tab != "code":  # that one reads your file again
            self.say(f"Tab {action.key} is open already.")
        elif action.tab is not None:
            self.open_tab(action.tab)
        elif action.line is not None:
            self.act(f"!{action.line(view, '')}")
        else:
            self.handlers[action.name]()

    def _ask(self, dialog: Dialog, name: str = "") -> None:
        self.dialog = OpenDialog(dialog, name)

    def _which_node(self, action: Action, names: Sequence[str]) -> Dialog:
        name = yield NumberPrompt(action.label, names, action.asks)
        return f"{action.name} {name}" if action.line is None else f"!{action.line(self.view(), name)}"

    @staticmethod
    def _for_the_cluster(dialog: Dialog) -> Dialog:
        return f"!{(yield from dialog)}"

    def answer(self, answer: Callable[[], str | None]) -> None:
        """Answer the open question. `answer` returns None if it's incomplete, and may raise UserError."""
        dialog, self.dialog, self.runner.dirty = self.dialog, None, True  # a wrong answer ends it, too
        if dialog is None:
            return
        with explained("", self.say):
            action = dialog.answer(answer())
            if action is None:
                self.dialog = dialog
            else:
                self.act(action)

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
        if self.tab in ("operation", "code") or self.has_panels:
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
                    self._playback_keys.look(partial(self.driver.go_to, rest))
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
        elif not self.touring.waiting:  # that says it already, and a notice would hide the step's result
            self.say("There is no next step now. ? shows the keys.")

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

    async def _run_check(self, check: str = "") -> None:
        width, height = page_size(self.size)
        report = await self.touring.check(check, (width - 2, height - 1))
        if report is not None and self.dialog is None and self._confirm is None:
            self._read(report)

    def _toggle_panels(self) -> None:
        wants_them = not self.has_panels
        self.wants_panels = lambda: wants_them
        self.open_tab("cluster")

    def _choose_request(self, by: int) -> None:
        """Choose another operation. The panels all show one moment, so for them, go to its time."""
        if self.has_panels:
            self.selection.event = -1
            self._playback_keys.look(self.driver.earlier_request if by < 0 else self.driver.later_request)
        else:
            self.selection.move_op(self.view(), by)

    def _choose(self, by: int) -> None:
        """Choose another key, message or rate. A running load changes to the new rate."""
        view = self.view()
        match view.tab:
            case "data":
                self.selection.move_key(view, by)
            case "messages":
                self.selection.move_message(view, by)
            case _:
                self._load_keys.change_rate(-by)

    def _turn_help(self) -> None:
        self._help = (self._help + 1) % (help_pages.count(self.view(), page_size(self.size)) + 1)

    def _toggle_heartbeats(self) -> None:
        self._heartbeats = not self._heartbeats

    def _read(self, page: Page) -> None:
        self._page, self.runner.dirty = lambda _: page, True


def _starts_a_load(action: str) -> bool:
    return action.startswith("!") and re.search(r"^load \d", action[1:], re.MULTILINE) is not None
