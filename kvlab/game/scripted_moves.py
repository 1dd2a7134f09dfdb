"""A replay that the player steps through, such as the solution or an attack."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import NamedTuple

from msgspec.structs import replace

from kvlab.game.view_model import Code, FaultModel, Offer, Outcome, Phase, Picture, View


class ScriptedMoves(NamedTuple):
    """The frames of a replay, and the text above the last one."""

    phase: Phase
    banner: str
    pictures: Sequence[Picture]
    last_banner: str
    last_text: str = ""
    code: Code | None = None  # of a cure
    goal: str = ""
    rule: str = ""
    """They stand in for the level's."""
    leave: Offer = Offer("resume", "Back to your game")
    outcome: Outcome = ""
    fault_models: tuple[FaultModel, ...] = ()
    leads_on: bool = False
    """After it, the player goes on, and not back."""
    leads_to: str = ""

    @property
    def steps(self) -> int:
        return len(self.pictures) - 1

    def view(self, of_the_game: View, step: int) -> View:
        view = replace(of_the_game, phase=self.phase, picture=self.pictures[step])
        if self.phase == "solution":
            view = replace(view, moves=step)
        else:
            view = replace(view, goal=self.goal or view.goal, rule=self.rule, code=self.code)
        if step < self.steps:
            return replace(view, banner=f"{self.banner}: step {step} of {self.steps}")
        view = replace(view, banner=self.last_banner, text=self.last_text, outcome=self.outcome)
        return replace(view, fault_models=self.fault_models, leads_to=self.leads_to)


Choices = dict[Offer, Callable[[], ScriptedMoves | None]]
"""What each offer does. It may return something to watch."""
