"""All rules, the most important first.

A rule is a function that takes the Findings, and yields Statements, its best one first. The rules take two
turns each. The page takes each statement that still fits, and at last sorts them by their place in the run.

To add a rule:

1. Write the function next to similar ones. End its docstring with an example, as the others do.
2. Give it a row in RULES. The page tells one thing about each step of a node. So if another rule tells of
   the same step, only the one that comes first is told.
3. Add a small run that shows the example to tests/explain/cases.py, and run `make generated-golden`.
4. If its sentence has a new form, teach that to tests/explain/sentences.py, which holds it against a plain
run.

Invariant: a rule goes through the record a few times at most for each statement. It yields them one by one,
    so only those that we ask for cost time.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from itertools import islice
from typing import NamedTuple

from kvlab.explain.analysis.failure_facts import Findings
from kvlab.explain.rules import (
    auxiliary_state,
    causes,
    failed_assertions,
    faults,
    no_effect,
    outcome,
    value_flow,
)
from kvlab.explain.statement import Statement


class Rule(NamedTuple):
    """A rule, and how many statements it may offer in each turn."""

    tell: Callable[[Findings], Iterator[Statement]]
    first_turn: int
    second_turn: int


RULES = (
    Rule(outcome.crash, 1, 0),
    Rule(outcome.answers_to_clients, 2, 2),
    Rule(outcome.errors_of_calls, 2, 1),
    Rule(outcome.stuck_methods, 2, 0),
    Rule(failed_assertions.last_news, 2, 1),
    Rule(failed_assertions.last_message, 1, 0),
    Rule(faults.rot, 2, 0),
    Rule(auxiliary_state.kept_answer, 2, 0),
    Rule(auxiliary_state.guards, 3, 1),
    Rule(value_flow.drops, 2, 2),
    Rule(value_flow.turned_away, 1, 2),
    Rule(value_flow.arrivals, 2, 2),
    Rule(failed_assertions.stored_there, 4, 0),
    Rule(faults.restarts, 1, 2),
    Rule(auxiliary_state.added, 2, 2),
    Rule(no_effect.idle_messages, 1, 1),
    Rule(no_effect.still_in_an_inbox, 1, 1),
    Rule(value_flow.other_writes, 1, 1),
    Rule(value_flow.missing_exchange, 1, 1),
    Rule(faults.wrong_clocks, 1, 1),
    Rule(faults.first_answers, 1, 0),
    Rule(faults.late_or_repeated, 1, 1),
    Rule(causes.roles, 2, 2),
    Rule(causes.going_back, 2, 2),
    Rule(value_flow.idle_background, 1, 1),
    Rule(faults.lines_of_the_scenario, 4, 12),
    Rule(causes.rare_changes, 0, 2),
)


def offered(findings: Findings) -> Iterator[Statement]:
    """Yield the statements of all rules, the most important first."""
    statements = {rule: rule.tell(findings) for rule in RULES}
    for rule in RULES:
        yield from islice(statements[rule], rule.first_turn)
    for rule in RULES:
        yield from islice(statements[rule], rule.second_turn)
