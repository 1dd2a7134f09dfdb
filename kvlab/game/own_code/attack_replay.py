"""Replay a win against the starter code on the student's repair."""

from __future__ import annotations

from collections.abc import Callable
from copy import copy
from typing import NamedTuple

from msgspec.structs import replace

from kvlab.course.breaking import Became
from kvlab.errors import UserError
from kvlab.game.controller import solved
from kvlab.game.fix_replay import Replay, with_cure
from kvlab.game.level import Cure, Level
from kvlab.game.move_history import Game
from kvlab.game.own_code.playback import RESUME, Ending, Playback
from kvlab.game.own_code.repair_snapshot import Repair
from kvlab.game.saved.verify import game_in
from kvlab.game.view_model import Offer, View
from kvlab.script.parse import parse


class Attack(NamedTuple):
    game: Game
    """It's won, on the starter."""
    name: str = "Your attack"
    remark: str = ""


def saved_attack(level: Level, saved_win: Callable[[], str]) -> Attack:
    """Return the saved win, or else our solution. A file that the win names never runs."""
    try:
        scenario = saved_win()
        if not scenario:
            return Attack(solved(level), "Our attack", "You have no saved win, so this is our attack.")
        game = game_in(level, parse(scenario))
    except UserError, OSError:
        game = None
    if game is None or not game.position.won:
        remark = "What you have saved isn't a win of this level, so this is our attack."
        return Attack(solved(level), "Our attack", remark)
    return Attack(game)


def film_of_attack(attack: Attack, repair: Repair) -> Playback:
    """Raises KvlabError if the repair can't start, or has an error on the way."""
    level, game = repair.level(), copy(attack.game)
    game.level = level
    replay = with_cure(game, Cure("", name="your repair", cluster=level.cluster))
    first = replace(replay.pictures[0], said=f"{attack.remark} {replay.pictures[0].said}".strip())
    frame = View(
        title=level.title,
        goal=level.goal,
        rule=level.rule,
        phase="replay",
        picture=first,
        moves=0,
        par=0,
        code=repair.code(),
        whose="your repair",
        banner=f"{attack.name} on your repair",
        offers=(Offer(RESUME, "Go to the game"),),
    )
    return Playback(frame, [first, *replay.pictures[1:]], _ending(attack.name, replay))


def _ending(name: str, replay: Replay) -> Ending:
    if replay.verdict.became is Became.BROKEN:
        return Ending(f"{name} also works on your repair.", "Step back, and watch your lines.", "loss")
    if replay.verdict.became is not Became.HELD:
        return Ending("This run doesn't show whether it works.", f"Why: {replay.verdict.sentence}.", "")
    text = "That was only one attack. The checks try more, and so can you."
    if replay.skipped:
        text = f"{replay.skipped} of its moves didn't fit your code. Another order of moves may still work."
    return Ending(f"With your repair, {name.lower()} fails.", text, "" if replay.skipped else "win")
