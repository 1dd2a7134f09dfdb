"""Explore the state space of a model up to a depth bound, and keep the shortest counterexample.

A simulated cluster can't restore a state. Backtracking costs a new cluster and a replay of the trace, while
one more transition is cheap. So the checker follows each trace to its end, and adds the transitions that it
skips to the frontier. Then it continues with the frontier's trace of the lowest rank.

It never reads a clock. The caller bounds the number of states, so every machine gets the same result.
"""

from __future__ import annotations

import heapq
from collections.abc import Callable, Hashable, Sequence
from typing import Generic, Protocol, TypeVar

Transition = TypeVar("Transition")


class Model(Protocol[Transition]):
    """A deterministic transition system, with one current state."""

    def reset(self) -> None:
        """Go to the initial state."""

    def apply(self, transition: Transition, /) -> None:
        """Take a transition that `transitions` has returned for this state, maybe before a reset."""

    def violates_invariant(self) -> bool:
        """Check the current state. In a terminal state, this may close the cluster."""

    def transitions(self) -> Sequence[Transition]:
        """Return the enabled transitions, the most promising first. A terminal state has none."""

    def fingerprint(self) -> Hashable:
        """Return a value that two states share only if each transition has the same effect in both."""


class ModelChecker(Generic[Transition]):
    """Call `step` until the state space `is_exhausted`, or until `states_explored` reaches your bound."""

    def __init__(
        self,
        model: Model[Transition],
        depth_max: int,
        *,
        skips_visited: bool = True,
        rank: Callable[[Sequence[Transition]], int] = len,
    ) -> None:
        """No trace has more than `depth_max` transitions. Only `skips_visited` needs fingerprints.

        Traces of a low `rank` come first. That only changes how soon a shortest counterexample is found.
        """
        self.counterexample: tuple[Transition, ...] | None = None
        """The shortest one so far."""
        self.states_explored = 0
        self._model, self._depth_max, self._skips_visited, self._rank = model, depth_max, skips_visited, rank
        self._visited: set[Hashable] = set()
        self._next: tuple[Transition, ...] | None = None  # the current trace, with one more transition
        self._frontier: list[tuple[int, int, tuple[Transition, ...]]] = [(0, 0, ())]  # rank, number, trace
        self._traces_queued = 0

    @property
    def is_exhausted(self) -> bool:
        """Return whether no trace within the bound is left that could be a shorter counterexample."""
        return self._next is None and not self._frontier

    def step(self) -> None:
        """Explore one more state."""
        trace = self._advance()
        self.states_explored += 1
        if self._model.violates_invariant():
            self.counterexample = trace
            self._frontier = sorted(entry for entry in self._frontier if len(entry[2]) < len(trace))
        elif (
            self._is_within_bound(len(trace) + 1)
            and (transitions := self._model.transitions())
            and self._is_new(len(trace))
        ):
            self._expand(trace, transitions)

    def _advance(self) -> tuple[Transition, ...]:
        """Bring the model to the next state, and return the trace that leads there."""
        trace, self._next = self._next, None
        if trace is not None:
            self._model.apply(trace[-1])
            return trace
        _, _, trace = heapq.heappop(self._frontier)
        self._model.reset()
        for transition in trace:
            self._model.apply(transition)
        return trace

    def _is_within_bound(self, depth: int) -> bool:
        return depth <= self._depth_max if self.counterexample is None else depth < len(self.counterexample)

    def _is_new(self, depth: int) -> bool:
        """A visited state counts as new at another depth, because it may lead to a shorter counterexample."""
        if not self._skips_visited:
            return True
        key = depth, self._model.fingerprint()
        is_new = key not in self._visited
        self._visited.add(key)
        return is_new

    def _expand(self, trace: tuple[Transition, ...], transitions: Sequence[Transition]) -> None:
        self._next = (*trace, transitions[0])
        for transition in transitions[1:]:
            self._traces_queued += 1
            longer = (*trace, transition)
            heapq.heappush(self._frontier, (self._rank(longer), self._traces_queued, longer))
