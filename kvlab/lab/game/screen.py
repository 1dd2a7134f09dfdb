"""Handle the game's keyboard and mouse input. The book opens this screen, and GameApp runs it standalone."""

from __future__ import annotations

import asyncio
import time
from collections.abc import Callable
from typing import Any, ClassVar

from textual import events as ui
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.screen import Screen

from kvlab.debugger.view_model import Menu
from kvlab.game.defense.controller import STOP
from kvlab.game.own_code.check_playback import FailureController
from kvlab.game.own_code.playback import NEXT
from kvlab.game.view_model import Debugging, View
from kvlab.lab.drawing.theme import BACKGROUND, Theme
from kvlab.lab.game import cursor
from kvlab.lab.game.autoplay import BACK, PAUSE, Autoplay, has_next_step, is_watched
from kvlab.lab.game.compose import CODE, LEAVE, Drawn, Focus, compose
from kvlab.lab.game.debugger import keys as debugger_keys
from kvlab.lab.game.debugger.recheck import LOOK_S, News, Recheck
from kvlab.lab.game.debugger.recheck_result import VerdictFollower
from kvlab.lab.game.draw_context import keys_of
from kvlab.lab.game.level_navigation import EXITS, SKIP, TOOL_KEYS, Levels
from kvlab.lab.terminal.base_app import TerminalApp
from kvlab.lab.widgets import LabCanvas

ENTER = ("enter", "ctrl+j", "space")
SCROLLS = {"pageup": -10, "pagedown": 10}
"""By how many lines these keys scroll the code."""
WHEEL_LINES = 3
KEYS = {key: tool for tool, key in TOOL_KEYS.items()}
KEYS |= {"backspace": "undo", "question_mark": "hint", "p": PAUSE, "c": CODE, "S": SKIP}
"""The id that each key chooses, besides the keys of the offers."""
PREPARE_AFTER_S = 0.04
"""Seconds from a choice to the work that it has put off. Any sooner, and that delays the picture."""
SEARCH_AFTER_S = 0.001
CLOSE_MENU = "close"
NO_KEY = "That key does nothing here. Press the number of a choice, or a key below."
NO_DEBUGGER_KEY = "That key does nothing here. The keys are at the bottom."
LEGEND = "▶ you are here  ◆ a suspect  [a changed copy]  (no change)  T+6: a timestamp"
LAST_EVENT = "There is no event after this. To go back to the book, press Enter again."
CHOOSE = (
    "Choose a move: press its number.",
    "To play, press a move's number. To skip this game, press Enter again.",
)
"""What Enter says, one after the other, if you have come with Enter and haven't chosen anything."""
DEFEND = (
    "kvlab has broken this setting. Choose another one with the arrows.",
    "To defend, use the arrows. To skip the defense, press Enter again.",
)
"""The same, if Enter would only repeat an attack."""
NOT_LATIN = "The keys are Latin letters: switch the layout of your keyboard."


class GameScreen(Screen[str]):
    """Shows the view of the open level. In the book, Esc closes it. Returns the offer that ended it."""

    ALLOW_SELECT = False
    DEFAULT_CSS = f"""
    GameScreen {{ overflow: hidden; background: {BACKGROUND}; }}
    GameScreen LabCanvas {{ width: 100%; height: 100%; }}
    """

    def __init__(
        self,
        levels: Levels | FailureController,
        theme: Theme,
        *,
        in_book: bool = False,
        animate: bool = True,
        recheck: Recheck[Any] | VerdictFollower | None = None,
    ) -> None:
        super().__init__()
        self._recheck = recheck
        self._news: News | None = None
        self._opened_at = ui.Key("", None).time  # on the clock of the keys
        self.levels, self._look, self._in_book = levels, theme, in_book
        self._view = levels.view()
        self._at = cursor.start(self._view)  # the id that Enter would choose
        self._autoplay = Autoplay(is_on=animate)
        self._timer: asyncio.TimerHandle | None = None  # for the next step of a replay or a search
        # In the book, Enter has led you here. It must not make a move for you.
        self._waits = in_book and self._view.phase == "playing"
        self._notice = ""
        self._only_code = False
        self._code_top: int | None = None  # None until you scroll
        self._clicked = ""  # the id under the last click
        self._canvas = LabCanvas()
        self._preparing: asyncio.TimerHandle | None = None
        self._drawn: Drawn | None = None

    def compose(self) -> ComposeResult:
        yield self._canvas

    def on_mount(self) -> None:
        self._schedule()
        if self._recheck is not None:
            self.set_interval(LOOK_S, self.look_for_a_save)

    def look_for_a_save(self) -> None:
        """A case's game reloads the file by itself."""
        if self._recheck is not None and self._view.debugging is not None and (news := self._recheck.poll()):
            self._news = news
            self._show_news()

    def on_unmount(self) -> None:
        for timer in filter(None, (self._timer, self._preparing)):
            timer.cancel()
        if isinstance(self.levels, Levels):
            self.levels.keep()

    def on_resize(self) -> None:
        self._draw()

    def _draw(self) -> None:
        chosen = "" if self._waits and self._view.defense is None else self._at
        leave = ("Esc", "Back") if self._in_book else ("q", "Quit")
        focus = Focus(
            chosen, self._notice, leave, self._only_code, self._code_top, self._autoplay.is_paused, self._news
        )
        self._drawn = compose(self._view, self.app.size, self._look, focus)
        self._canvas.show(self._drawn.canvas.rows())

    def say(self, notice: str) -> None:
        """Show this until the next key."""
        self._notice = notice
        self._draw()

    def _choose(self, offer: str) -> None:
        """Do what this id stands for, or say why that doesn't work now."""
        view = self._view
        known = {other.id: other for other in (*cursor.choices_of(view), *view.tools, *view.picture.clicks)}
        if offer == LEAVE:
            self._leave()
        elif view.debugging is not None:
            self._debug(offer, view.debugging)
        elif offer == CODE and view.code is not None:
            self._only_code, self._code_top = not self._only_code, None
            self._pause(is_paused=True)
        elif offer == PAUSE and has_next_step(view):
            self._pause(is_paused=not self._autoplay.is_paused)
        elif offer not in known:
            self.say(NO_KEY)
        elif offer in EXITS:
            self._leave(offer)
        elif not known[offer].enabled:
            self.say(f"{known[offer].label}: that doesn't work now.")
        else:
            if isinstance(self.levels, Levels):
                self.levels.choose(offer, keeps=False)
            else:
                self.levels.choose(offer)
            self._waits = self._waits and offer in TOOL_KEYS and view.defense is None
            self._autoplay.note_choice(offer)
            self._show_news()
            self._prepare_soon()

    def _debug(self, offer: str, debugging: Debugging) -> None:
        if all(one.id != offer for one in (*debugging.offers, *self._view.offers)):
            self.say(NO_DEBUGGER_KEY)
            return
        if self._news is not None and self._news.is_shown:
            self._news = None
        self.levels.choose(offer)
        self._show_news()

    def _show_news(self) -> None:
        before, now = self._view, self.levels.view()
        self._view, self._code_top = now, None
        self._autoplay.note_change(before, now, time.monotonic())
        if (now.offers, now.defense, _menu_of(now)) != (before.offers, before.defense, _menu_of(before)):
            self._at = cursor.start(now)
        if now.defense is not None:
            self._waits = now.outcome == "loss" and not now.main
        elif now.phase != "playing":
            self._waits = False
        self.say(now.notice if now.debugging else "")
        self._schedule()

    def _schedule(self) -> None:
        """Set the timer for what goes on by itself. A search takes small steps, so keys get their turn."""
        if self._timer is not None:
            self._timer.cancel()
        delay_s = SEARCH_AFTER_S if self._view.phase == "searching" else self._autoplay.delay_s(self._view)
        self._timer = None if delay_s is None else self._after(delay_s, self._go_on)

    def _after(self, delay_s: float, do: Callable[[], None]) -> asyncio.TimerHandle:
        """Textual's `set_timer` never fires if a busy machine needs longer than the delay to start it."""
        return asyncio.get_running_loop().call_later(delay_s, self.call_next, do)

    def _go_on(self) -> None:
        if self._view.phase == "searching":
            self.levels.work()
            self._show_news()
        elif self._autoplay.delay_s(self._view) is not None:  # a key may have come just before the timer
            self.levels.choose(NEXT)
            self._show_news()

    def _pause(self, *, is_paused: bool) -> None:
        self._autoplay.is_paused = is_paused
        self._schedule()
        self.say("")

    def _follow_arrow(self, key: str) -> None:
        view = self._view
        if is_watched(view) and key == "right":
            if has_next_step(view):
                self._choose(NEXT)
        elif is_watched(view) and key == "left":
            if self._autoplay.can_step_back(view):
                self._choose(BACK)
        elif self._at:
            only_appears = self._waits and view.defense is None and sum(cursor.ARROWS[key]) > 0
            self._at = self._at if only_appears else cursor.moved(view, self._at, key)
            self._waits = False
            self._autoplay.accept_presses()
            self.say("")

    def _press(self, key: str, offer: str) -> None:
        """Choose by Enter, by Space or by the key of an offer."""
        if key == "space" and has_next_step(self._view):
            self._choose(PAUSE)
        elif self._autoplay.swallows_press(time.monotonic()):
            return
        elif key in ENTER and self._waits:
            self._ask_for_a_move()
        else:
            self._choose(offer)

    def _ask_for_a_move(self) -> None:
        first, second = CHOOSE if self._view.defense is None else DEFEND
        if self._notice == second:
            self._choose(SKIP)
        else:
            can_skip = any(tool.id == SKIP for tool in self._view.tools)
            self.say(second if self._notice == first and can_skip else first)

    def _prepare_soon(self) -> None:
        if self._preparing is not None:
            self._preparing.cancel()
        self._preparing = self._after(PREPARE_AFTER_S, self._prepare)

    def _prepare(self) -> None:
        self.levels.prepare()
        if self.levels.view().notice != self._view.notice:  # the game couldn't be stored
            self._show_news()

    def _scroll_code(self, lines: int) -> None:
        if _menu_of(self._view) is not None:
            self._at = cursor.moved_in_menu(self._view, self._at, lines)
            self.say("")
        elif self._drawn is not None and self._view.code is not None:
            self._code_top = self._drawn.code_top + lines
            self._pause(is_paused=True)

    def _leave(self, offer: str = "") -> None:
        if not self._in_book:
            self.app.exit(offer)
        elif self.is_active:  # a second Esc may be waiting already
            self.dismiss(offer)

    # -- keys and the mouse ------------------------------------------------------------------------

    def on_key(self, event: ui.Key) -> None:
        event.stop()
        event.prevent_default()
        key, offers, typed = event.key, self._view.offers, event.character or ""
        by_key = {its_key: offer for offer, its_key in keys_of(self._view).items()}
        if key == "q":
            self.app.exit()
        elif self._view.debugging is not None:
            if event.time >= self._opened_at:  # otherwise, you have pressed it while the run was recorded
                self._on_debugger_key("enter" if key in ENTER else key, typed, self._view.debugging)
        elif key in SCROLLS and self._view.code is not None:
            self._scroll_code(SCROLLS[key])
        elif self._only_code and key in cursor.ARROWS:
            self._scroll_code(sum(cursor.ARROWS[key]))
        elif self._only_code:  # no key makes a move that you can't see
            self._choose(CODE)
        elif key == "escape" and any(offer.id == CLOSE_MENU for offer in offers):
            self._choose(CLOSE_MENU)
        elif self._view.phase == "searching":  # the key that began it must not end it, if you press it twice
            if key == "escape":
                self._choose(STOP)
        elif key == "escape" and self._in_book:
            self._leave()
        elif key in by_key or key in ENTER:
            self._press(key, by_key.get(key, self._at))
        elif key in KEYS:
            self._choose(KEYS[key])
        elif key in cursor.ARROWS:
            self._follow_arrow(key)
        elif typed.isalpha() and not typed.isascii():
            self.say(NOT_LATIN)
        else:
            self.say(NO_KEY)

    def _on_debugger_key(self, key: str, typed: str, debugging: Debugging) -> None:
        if rows := debugger_keys.rows_for(key, debugging):
            self._scroll_code(rows)
        elif key == "enter" and self._in_book and debugger_keys.is_at_the_end(debugging):
            self._offer_to_leave()
        elif command := debugger_keys.command_for(key, debugging, self._at):
            self._choose(command)
        elif key == "escape" and self._in_book:
            self._leave()
        elif key == "question_mark":
            self.say(LEGEND)
        else:
            self.say(NOT_LATIN if typed.isalpha() and not typed.isascii() else NO_DEBUGGER_KEY)

    def _offer_to_leave(self) -> None:
        if self._notice == LAST_EVENT:
            self._leave()
        else:
            self.say(LAST_EVENT)

    def _offer_at(self, event: ui.MouseEvent) -> str:
        return self._drawn.offer_at(*event.screen_offset) if self._drawn else ""

    def on_click(self, event: ui.Click) -> None:
        """Choose what is under the mouse, unless the first half of a double click has just put it there."""
        offer = self._offer_at(event)
        is_fault = any(click.id == offer for click in self._view.picture.clicks)  # one wipe, and not two
        if event.chain > 1 and (offer != self._clicked or is_fault):
            return
        self._clicked = offer
        is_a_cell = any(cell.offer.id == offer for cell in cursor.cells_of(self._view))
        if offer and (is_a_cell or not self._autoplay.swallows_press(time.monotonic())):
            self._choose(offer)

    def on_mouse_scroll_down(self) -> None:
        self._scroll_code(WHEEL_LINES)

    def on_mouse_scroll_up(self) -> None:
        self._scroll_code(-WHEEL_LINES)

    def on_mouse_move(self, event: ui.MouseMove) -> None:
        ids, offer = [offer.id for offer in cursor.choices_of(self._view)], self._offer_at(event)
        if offer in ids and self._view.debugging is None and (offer != self._at or self._waits):
            self._at, self._waits = offer, False
            self._draw()


def _menu_of(view: View) -> Menu | None:
    return view.debugging.menu if view.debugging else None


class GameApp(TerminalApp[str]):
    """`kvlab break N --play`."""

    TITLE = "kvlab"
    ENABLE_COMMAND_PALETTE = False
    BINDINGS: ClassVar[list[BindingType]] = [Binding("ctrl+c", "quit", priority=True)]

    def __init__(
        self, levels: Levels | FailureController, theme: Theme, recheck: Recheck[Any] | None = None
    ) -> None:
        super().__init__()
        self._game = GameScreen(levels, theme, recheck=recheck)

    def on_ready(self) -> None:
        self.collect_garbage_rarely()

    def get_default_screen(self) -> GameScreen:
        return self._game

    def say(self, notice: str) -> None:
        self._game.say(notice)
