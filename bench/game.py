"""Measure the game in a terminal: from a move or an undo to the last byte of its picture.

Each round plays all ten solutions, and takes back each move once. It compares that with a key in the lab.
Then it lets kvlab attack each setting of each defense, and compares the time of that search with a move.
"""

from __future__ import annotations

import contextlib
import tempfile
import time
from collections.abc import Iterator
from statistics import median, quantiles

from bench.figure import Figure, Ratio, divided
from bench.lab import AT_REST, Terminal, key_to_paint
from kvlab.course.chapters import Chapter, chapters
from kvlab.game.defense.choice import Choice
from kvlab.game.defense.desk import ATTACK, DEFEND
from kvlab.game.level import level_of
from kvlab.game.play import Play
from kvlab.game.view import View
from kvlab.lab.game.levels import Levels
from kvlab.lab.game.room import OFFER_KEYS, keys_of

ROUNDS = 3
AT_MOST = 2
"""Times a key in the lab."""
ANSWER_AT_MOST = 100
"""Times a move."""


def measure() -> Iterator[Figure]:
    solutions = {number: _keys(of) for number, of in chapters().items()}
    rounds = []
    with tempfile.TemporaryDirectory() as folder, contextlib.chdir(folder):  # no workspace gets these wins
        for _ in range(ROUNDS):
            took_ms: dict[str, list[float]] = {"key": _in_the_lab(), "move": [], "undo": [], "answer": []}
            for number, keys in solutions.items():
                _play(number, keys, took_ms)
                took_ms["answer"] += _defend(number, keys)
            rounds.append(took_ms)
    for name, of_all in (("median", median), ("p95", _p95)):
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


def _p95(took_ms: list[float]) -> float:
    return quantiles(took_ms, n=20)[-1]


def _in_the_lab() -> list[float]:
    lab = Terminal("lab", "4")
    lab.wait_for(AT_REST, lab.started)
    lab.watch(2)
    took_ms = key_to_paint(lab)
    lab.close()
    return took_ms


def _keys(of: Chapter) -> list[str]:
    """Return the keys for each move of the solution. A move in a menu takes two."""
    play, keys = Play(level_of(of)), []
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


def _play(number: int, keys: list[str], took_ms: dict[str, list[float]]) -> None:
    """Make each move, take it back, and make it again."""
    game = Terminal("break", str(number), "--play")
    game.wait_for("Undo", game.started)
    game.watch(0.5)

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
    game.close()


def _defend(number: int, keys: list[str]) -> list[float]:
    """Win, and try all settings. A second game in this process knows which key does what."""
    game, took_ms = Terminal("break", str(number), "--play"), []
    game.wait_for("Undo", game.started)
    game.watch(0.5)
    twin = Levels(chapters()[number], lambda *_: "")

    def choose(offer: str) -> None:
        pressed = time.perf_counter()
        game.press(keys_of(twin.view())[offer])
        game.last_output(pressed)
        twin.choose(offer)

    for key in "".join(keys):
        choose(twin.view().offers[OFFER_KEYS.index(key)].id)
    choose("cure")
    for choice in Choice.each(level_of(twin.chapter)):
        for place, (dial, option) in enumerate(choice.by_dial()):
            while _chosen(twin.view(), place) != option:
                choose(f"turn {dial.name}")
        choose(ATTACK)
        key = keys_of(twin.view())[DEFEND]
        twin.choose(DEFEND)
        while twin.view().phase == "searching":
            twin.work()
        has_found = twin.view().defense is None
        pressed = time.perf_counter()
        game.press(key)
        took_ms.append(1000 * game.wait_for("kvlab's attack" if has_found else "found no attack", pressed))
        game.watch(0.1)
        if has_found:
            choose(DEFEND)
    game.close()
    twin.close()
    return took_ms


def _chosen(view: View, dial: int) -> str:
    assert view.defense is not None
    shown = view.defense.dials[dial]
    return shown.options[shown.chosen].label
