"""Measure the game in a terminal: from a move or an undo to the last byte of its picture.

Each round plays all ten solutions, and takes back each move once. It compares that with a key in the lab.
Then it lets kvlab attack each setting of each defense, and compares the time of that search with a move.
"""

from __future__ import annotations

import contextlib
import os
import tempfile
import time
from collections.abc import Iterator
from itertools import product
from statistics import median, quantiles
from unittest.mock import patch

from bench.figure import Figure, Ratio, divided
from bench.lab import AT_REST, QUIET_S, Terminal, key_to_paint
from kvlab.course.chapters import Chapter, chapters
from kvlab.game.controller import GameController
from kvlab.game.defense.attack_replay import DEFEND
from kvlab.game.level import level_of
from kvlab.game.view_model import View
from kvlab.lab.game import cursor
from kvlab.lab.game.autoplay import LATE_S
from kvlab.lab.game.draw_context import OFFER_KEYS, keys_of
from kvlab.lab.game.level_navigation import Levels

ROUNDS = 3
AT_MOST = 2
"""Times a key in the lab."""
ANSWER_AT_MOST = 100
"""Times a move."""
ARROW_KEYS = {"up": "\x1b[A", "down": "\x1b[B", "right": "\x1b[C", "left": "\x1b[D"}
BANNER_CHARS = 70
"""Of a banner, to know it by. A longer part could wrap."""


def measure() -> Iterator[Figure]:
    solutions = {number: _keys(of) for number, of in chapters().items()}
    rounds = []
    with tempfile.TemporaryDirectory() as folder, contextlib.chdir(folder):  # no workspace gets these wins
        for _ in range(ROUNDS):
            took_ms: dict[str, list[float]] = {"key": in_the_lab(), "move": [], "undo": [], "answer": []}
            for number, keys in solutions.items():
                with _new_game(number) as game:
                    _play(game, number, keys, took_ms)
                if level_of(chapters()[number]).defense is not None:
                    took_ms["answer"] += _defend(number, keys)
            rounds.append(took_ms)
    for name, of_all in (("median", median), ("p95", p95)):
        key_ms = [of_all(took_ms["key"]) for took_ms in rounds]
        for what in ("move", "undo"):
            ours_ms = [of_all(took_ms[what]) for took_ms in rounds]
            yield Ratio(
                f"game: {what} to picture / key in the lab, {name}", divided(ours_ms, key_ms), at_most=AT_MOST
            )
            yield Figure(f"game: {what} to picture, {name}", ours_ms, "ms")
    yield Figure("game: the slowest move", [max(took_ms["move"]) for took_ms in rounds], "ms")
    move_ms = [median(took_ms["move"]) for took_ms in rounds]
    answers_ms = {
        "median": [median(took_ms["answer"]) for took_ms in rounds],
        "slowest": [max(took_ms["answer"]) for took_ms in rounds],
    }
    for name, answer_ms in answers_ms.items():
        ratios = divided(answer_ms, move_ms)
        yield Ratio(f"game: answer to a choice / move, {name}", ratios, at_most=ANSWER_AT_MOST)
        yield Figure(f"game: answer to a choice, {name}", answer_ms, "ms")


def p95(took_ms: list[float]) -> float:
    return quantiles(took_ms, n=20)[-1]


def in_the_lab() -> list[float]:
    lab = Terminal("lab", "4")
    lab.wait_for(AT_REST, lab.started)
    lab.watch(2)
    took_ms = key_to_paint(lab)
    lab.close()
    return took_ms


def _keys(of: Chapter) -> list[str]:
    """Return the keys for each move of the solution. A move in a menu takes two."""
    play, keys = GameController(level_of(of)), []
    for line in play.level.solution:
        move, typed = play.game.find(line), ""
        assert move is not None, line
        for wanted in (f"menu {move.kind}", move.line):
            if wanted in (ids := [offer.id for offer in play.view().offers]):
                typed += OFFER_KEYS[ids.index(wanted)]
                play.choose(wanted)
        keys.append(typed)
    play.close()
    return keys


@contextlib.contextmanager
def _new_game(number: int) -> Iterator[Terminal]:
    """Open a level with an empty state folder, so it doesn't go on from an earlier game."""
    with (
        tempfile.TemporaryDirectory() as folder,
        patch.dict(os.environ, XDG_STATE_HOME=folder),
        contextlib.closing(Terminal("break", str(number), "--play")) as game,
    ):
        game.wait_for("Undo", game.started)
        game.watch(0.5)
        yield game


def _play(game: Terminal, number: int, keys: list[str], took_ms: dict[str, list[float]]) -> None:
    """Make each move, take it back, and make it again."""

    def press(typed: str) -> float:
        for key in typed:
            pressed = time.perf_counter()
            game.press(key)
            took_s = game.last_output(pressed)
        return 1000 * took_s

    for typed in keys:
        took_ms["move"].append(press(typed))
        took_ms["undo"].append(press("u"))
        took_ms["move"].append(press(typed))
    game.press("q")
    game.wait_for(f"You won level {number}.", game.started)


def _defend(number: int, keys: list[str]) -> list[float]:
    """Win, and then try each setting and each extra power of each boss."""
    with _new_game(number) as game, contextlib.closing(Levels(chapters()[number], lambda *_: "")) as twin:
        for key in "".join(keys):
            game.press(key)
            game.last_output(game.started)
            twin.choose(twin.view().offers[OFFER_KEYS.index(key)].id)
        took_ms = []
        while not twin.view().is_finished:
            took_ms.append(_answer(game, twin, twin.view().main))
            untried = [cell.offer.id for cell in cursor.cells_of(twin.view()) if cell.mark is None]
            took_ms += [_answer(game, twin, offer) for offer in untried]
    return took_ms


def _answer(game: Terminal, twin: Levels, offer: str) -> float:
    """Return the ms from a choice to kvlab's answer. The `twin` is the same game, and knows that answer."""
    for arrow in _arrows_to(twin.view(), offer):
        game.press(ARROW_KEYS[arrow])
        game.last_output(game.started)
    twin.choose(offer)
    while (view := twin.view()).phase == "searching":
        twin.work()
    pressed = time.perf_counter()
    game.press("\r")
    took_ms = 1000 * game.wait_for(view.banner[:BANNER_CHARS], pressed)
    game.watch(LATE_S + QUIET_S)  # until then, the game ignores keys
    if view.defense is None:
        game.press(keys_of(view)[DEFEND])
        game.last_output(game.started)
        twin.choose(DEFEND)
    return took_ms


def _arrows_to(view: View, offer: str) -> list[str]:
    """Return the fewest arrows that lead the cursor to this offer."""
    ways: dict[str, list[str]] = {cursor.start(view): []}
    for _ in cursor.choices_of(view):
        for at, arrow in product(list(ways), ARROW_KEYS):
            ways.setdefault(cursor.moved(view, at, arrow), [*ways[at], arrow])
    return ways[offer]
