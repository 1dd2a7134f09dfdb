"""Turn a counterexample of the model checker into a step-by-step replay."""

from __future__ import annotations

from msgspec.structs import replace

from kvlab.game.defense.configuration import Configuration, defense_of
from kvlab.game.defense.requirement_check import Finding, played
from kvlab.game.level import Extra
from kvlab.game.scripted_moves import ScriptedMoves
from kvlab.game.view_model import FaultModel, Offer

DEFEND = "defend"
"""The id of the offer that leads from an attack back to the desk."""


def attack_on_a_requirement(choice: Configuration, finding: Finding) -> ScriptedMoves:
    """Raises UserError."""
    game, requirement = played(choice, finding), finding.requirement.text
    first, *others = [position.picture for position in game.positions]
    first = replace(first, said=f"The start, with {choice.name}. Now kvlab is the network.")
    return ScriptedMoves(
        "cure",
        f"kvlab's attack on {choice.name}",
        [first, *others],
        f'With {choice.name}, kvlab breaks "{requirement}" in {finding.length}.',
        code=game.code,
        goal=f'kvlab tries to break "{requirement}".',
        rule=defense_of(choice.level).rule,
        leave=Offer(DEFEND, "Try another setting"),
        outcome="loss",
        fault_models=(FaultModel(requirement, finding.fault_model, finding.mark),),
    )


def attack_with_an_extra(choice: Configuration, finding: Finding, extra: Extra) -> ScriptedMoves:
    """Raises UserError."""
    return attack_on_a_requirement(choice, finding)._replace(
        last_banner=f"With {extra.power}, kvlab beats {choice.name}. Your win stays.",
        last_text=extra.why,
        goal=f'kvlab now has {extra.power}, and attacks "{extra.text}".',
        leave=Offer(DEFEND, "Back to the grid"),
        outcome="",
        leads_on=True,
        leads_to=extra.leads_to,
    )
