"""`kvlab break N --play`: the level of a chapter or a case, on a screen or as a numbered list."""

from __future__ import annotations

import contextlib
import io
import os
import sys

from kvlab.cli.path.way import way_lines
from kvlab.cli.say import say, show_lines
from kvlab.course.exercises import Exercise
from kvlab.course.path import Step
from kvlab.course.workspace import Workspace
from kvlab.lab.game.levels import SKIP, Levels
from kvlab.lab.game.plain import play_plain
from kvlab.lab.path.reader import Reader
from kvlab.text.wrapping import width

NOT_SAVED = (
    "This win isn't saved, because you aren't in a workspace. "
    "`kvlab init ~/kv` makes one: play in that folder."
)


def play_level(
    of: Exercise, mine: Workspace | None, *, plain: bool, ascii_only: bool, second: bool = False
) -> bool:
    """Play until you quit. Returns whether you have won."""
    you = Reader(mine)
    levels = Levels(of, you.save_win if mine else lambda *_: NOT_SAVED, lambda: you.noted, second=second)
    with contextlib.closing(levels):
        if plain or not _has_screen():
            if isinstance(sys.stdin, io.TextIOWrapper):
                sys.stdin.reconfigure(errors="replace")  # a stray byte is a wrong choice like any other
            offer = play_plain(levels, sys.stdin or io.StringIO(), sys.stdout)
        else:
            offer = _on_screen(levels, ascii_only=ascii_only)
        way = levels.way()
        if offer == SKIP and (stop := levels.stop_after(offer)) is not None:
            way = you.way(stop)
            if mine is not None:
                you.go_to(stop)
    say(levels.result())
    if way is not None and (
        offer == SKIP or way.here.step is not Step.REPAIR
    ):  # a case goes on with its repair
        show_lines(list(way_lines(way, width())))
    return bool(levels.won)


def _has_screen() -> bool:
    return bool(sys.stdin) and sys.stdin.isatty() and sys.stdout.isatty() and os.environ.get("TERM") != "dumb"


def _on_screen(levels: Levels, *, ascii_only: bool) -> str:
    # Textual takes 0.3 s to import, so the plain game doesn't.
    from kvlab.lab.drawing.theme import theme_for
    from kvlab.lab.game.screen import GameApp
    from kvlab.lab.restore_terminal import guarded

    app = GameApp(levels, theme_for(ascii=ascii_only))
    with guarded():
        offer = app.run()
    if app.failure is not None:
        raise app.failure
    return offer or ""
