"""Report to a level's author which configurations meet which requirements."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from kvlab.course.exercise_interface import Exercise
from kvlab.errors import UserError, listed
from kvlab.game.controller import reason_of
from kvlab.game.defense.configuration import Configuration
from kvlab.game.defense.cost import price_of
from kvlab.game.defense.requirement_check import Finding, finding_on, findings_on, is_content, wanted_by
from kvlab.game.fix_replay import with_cure
from kvlab.game.level import Cure, Defense, Round
from kvlab.game.move_history import Game

Table = Sequence[tuple[Configuration, Sequence[Finding]]]


def proofread_defense(won: Game, project: Exercise) -> tuple[list[str], bool]:
    """Try all settings. Return some sentences, and whether each boss can be content. Raises UserError."""
    defense = won.level.defense
    if defense is None:
        return [], True
    table = [(choice, _tried(won, choice)) for choice in Configuration.each(won.level)]
    said = [_of_round(number, boss, table) for number, boss in enumerate(defense.rounds, start=1)]
    can_be_won = all(any(is_content(boss, findings) for _, findings in table) for boss in defense.rounds)
    models = [f'Against "{one.requirement.text}", kvlab has: {one.fault_model}.' for one in table[0][1]]
    warnings = [*_warnings(defense, table), *_too_easy(defense, table)]
    return [*models, *said, *warnings, *_of_the_handout(table, project)], can_be_won


def _tried(won: Game, choice: Configuration) -> list[Finding]:
    """Do all that a player's choice does. The solution comes first: it meets an endless loop only once."""
    try:
        with_cure(won, Cure("", choice.name, cluster=choice.cluster))
        price_of(choice)
        return findings_on(choice)
    except UserError as error:
        raise UserError(f"its defense fails with {choice.name}: {reason_of(error)}") from error


def _of_round(number: int, boss: Round, table: Table) -> str:
    if answers := [choice.name for choice, findings in table if is_content(boss, findings)]:
        return f"In round {number} of its defense, kvlab finds no attack with {'; '.join(answers)}."
    reasons = []
    for choice, findings in table:
        broken = next(finding for finding in wanted_by(boss, findings) if finding.attack is not None)
        reasons.append(f'With {choice.name}, kvlab breaks "{broken.requirement.text}".')
    return " ".join([f"But round {number} of its defense can't be won.", *reasons])


def _warnings(defense: Defense, table: Table) -> Iterator[str]:
    for place, requirement in enumerate(defense.wishes):
        if all(findings[place].attack is None for _, findings in table):
            yield f'No setting breaks "{requirement.text}". Does it lack a fault in `may`, or `inbox = []`?'
        if crashed := [choice.name for choice, findings in table if findings[place].error]:
            yield f'Under "{requirement.text}", the code raises an error with {"; ".join(crashed)}.'
        if unfinished := [choice.name for choice, findings in table if not findings[place].is_done]:
            yield f'kvlab can\'t try all moves of "{requirement.text}" with {"; ".join(unfinished)}.'


def _too_easy(defense: Defense, table: Table) -> Iterator[str]:
    for choice, findings in table:
        if choice == Configuration.first(choice.level) and is_content(defense.rounds[0], findings):
            yield f"The defense begins with {choice.name}, which wins already. Begin with one that loses."
        for boss in defense.rounds:
            for extra in boss.extras:
                if is_content(boss, findings) and finding_on(choice, extra).attack is None:
                    yield f"With {extra.power}, kvlab doesn't beat {choice.name}."


def _of_the_handout(table: Table, project: Exercise) -> Iterator[str]:
    designs = {choice.design for choice, _ in table} - {project.starter_file}
    if names := sorted(design.name for design in designs if design is not None):
        folder = f"{project.checks_file.stem}.files"
        yield f"Copy {listed(names)} into the handout's {folder}, or students get no defense."
