"""The runs that the model checker tries in an attack: no fault, each single fault, and then combinations.

A check has time for a few hundred runs, and two faults make thousands. So after a first fault, the search
only goes after the messages that this fault has caused, such as a retry.

Invariant: games and steps are counted, and chance is fixed. So no seed and no machine changes the outcome.
"""

from __future__ import annotations

import ast
from collections import Counter
from collections.abc import Collection, Hashable, Sequence
from functools import cache
from random import Random

from msgspec.structs import replace

from kvlab.course.engine.harness import CheckFailed, CheckRun
from kvlab.course.engine.step_budget import METER
from kvlab.course.projects.attacks.message_faults import Arrival, Move, Seen, moves_in
from kvlab.course.projects.attacks.run import play
from kvlab.course.projects.attacks.scenario import Lines, in_turns
from kvlab.course.projects.attacks.schema import AttackSpec
from kvlab.course.projects.attacks.shrink import shortened
from kvlab.design.rpc import words
from kvlab.modelcheck.search import ModelChecker

MOVES_MAX = 3
TURNS_OF_A_NEW_KIND = 3
"""How many moves on a type of message that the starter lacks come before one on each of the others."""


class AttackModel:
    """A `Model` whose transitions only change the scenario. `violates_invariant` runs it."""

    def __init__(
        self, check_run: CheckRun, attack: AttackSpec, lines: Lines, starter_text: str, only_follows_up: bool
    ) -> None:
        """Without `only_follows_up`, any later message can be the next move. That's for a long search."""
        self._check_run, self._attack, self._lines, self._only_follows_up = (
            check_run,
            attack,
            lines,
            only_follows_up,
        )
        self._starter_text = starter_text
        self._made: tuple[Move, ...] = ()
        self._seen: dict[tuple[Move, ...], Seen] = {}
        self.failure: CheckFailed | None = None

    def reset(self) -> None:
        self._made = ()

    def apply(self, move: Move) -> None:
        self._made += (move,)

    def fingerprint(self) -> Hashable:
        return self._made

    def violates_invariant(self) -> bool:
        try:
            with self._check_run.warmed_up_cluster() as shop:
                shop.situation = ". Then ".join([self._attack.about, *map(str, self._made)])
                self._seen[self._made] = play(shop, self._lines, self._made)
        except CheckFailed as failure:
            self.failure = failure
            return True
        return False

    def transitions(self) -> Sequence[Move]:
        seen = self._seen[self._made]
        moves = list(moves_in(self._lines.scenario, seen, self._attack.faults))
        if self._made:
            moves = [move for move in moves if move.arrival > self._made[-1].arrival]
        if self._made and self._only_follows_up:
            caused = _beyond(seen.arrivals, self._seen[self._made[:-1]].arrivals)
            moves = [move for move in moves if move.arrival in caused]
        return _mixed(moves, _kinds_in(self._starter_text))


def _beyond(arrivals: Sequence[Arrival], before: Sequence[Arrival]) -> set[Arrival]:
    """Return the messages that the game before didn't have. One that only comes later doesn't count."""
    left = Counter(arrival.message for arrival in before)
    more = set()
    for arrival in arrivals:
        left[arrival.message] -= 1
        if left[arrival.message] < 0:
            more.add(arrival)
    return more


def _mixed(moves: Sequence[Move], starters_kinds: Collection[str]) -> list[Move]:
    """Let the faults and the types of message take turns. Otherwise, heartbeats might use up all games.

    The messages that a repair has added get more turns. And the latest message comes first, because it has
    missed the most.
    """
    end = max((move.until for move in moves), default=0)
    turns: Counter[Hashable] = Counter()
    place = {}
    for move in sorted(Random(0).sample(moves, len(moves)), key=lambda move: move.until != end):
        kind = move.arrival.message.kind
        group = move.fault, move.reach, kind
        turns[group] += TURNS_OF_A_NEW_KIND if kind in starters_kinds else 1
        place[move] = turns[group]
    return sorted(place, key=place.__getitem__)


@cache
def _kinds_in(starter_text: str) -> Collection[str]:
    """Return the types of message that this design can have."""
    tree = ast.parse(starter_text)
    return words(node.name for node in ast.walk(tree) if isinstance(node, ast.AsyncFunctionDef)).keys()


def run_attack(
    check_run: CheckRun, attack: AttackSpec, starter_text: str, *, only_follows_up: bool = True
) -> None:
    """Search for faults in the design's messages that break this attack's scenario. Raises CheckFailed."""
    seed = check_run.config.seed if attack.seed is None else attack.seed
    # With `chance=named`, the name after `as` would be that of one request, and not a customer.
    own_run = CheckRun(check_run.requirements, replace(check_run.config, chance="stream", seed=seed))
    for lines in in_turns(attack, check_run.requirements.nodes):
        model = AttackModel(own_run, attack, lines, starter_text, only_follows_up)
        _play_games(own_run, model, attack.games)


def _play_games(check_run: CheckRun, model: AttackModel, games: int) -> None:
    checker = ModelChecker(model, MOVES_MAX, skips_visited=False)
    METER.renew()
    while not checker.is_exhausted and checker.states_explored < games:
        checker.step()
        if model.failure is not None:
            raise shortened(check_run, model.failure)
        if METER.is_half_used:  # it's our idea to play so often, so that must not end a busy design
            break
    METER.renew()
