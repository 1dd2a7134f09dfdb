"""What a player chooses to win a level."""

from __future__ import annotations

from kvlab.course.pieces import loader
from kvlab.game.controller import GameController
from kvlab.game.level import level_of


def way_to_win(number: int, *, second: bool = False) -> list[str]:
    """Return the ids of the offers that play the level's solution, with the menus on the way."""
    level = level_of(loader.chapter(number), second=second)
    play, chosen = GameController(level), []

    def offered() -> list[str]:
        return [offer.id for offer in play.view().offers]

    for line in level.solution:
        for menu in [offer for offer in offered() if offer.startswith("menu ") and line not in offered()]:
            play.choose(menu)
            if line in offered():
                chosen.append(menu)
                break
            play.choose("close")
        play.choose(line)
        chosen.append(line)
    assert play.view().phase == "won"
    play.close()
    return chosen
