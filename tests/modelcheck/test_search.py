"""The model checker, on a model without a cluster: spell a word, letter by letter."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from kvlab.modelcheck.search import ModelChecker


class Spelling:
    """Two words are the same state if `key` says so."""

    def __init__(self, wins, longest=4, key=str):
        self.wins, self.longest, self._key = wins, longest, key
        self.starts, self.visited = 0, []

    def reset(self):
        self.word, self.starts = "", self.starts + 1

    def apply(self, move):
        self.word += move

    def violates_invariant(self):
        self.visited.append(self.word)
        return self.word in self.wins

    def transitions(self):
        return "abc" if len(self.word) < self.longest else ""

    def fingerprint(self):
        return self._key(self.word)


def finished(model, depth_max=9, **options):
    checker = ModelChecker(model, depth_max, **options)
    while not checker.is_exhausted:
        checker.step()
    return checker


def letters(word):
    return "".join(sorted(word))


def longest_first(game):
    return -len(game)


@pytest.mark.long
@given(st.sets(st.text("abc", min_size=1, max_size=4), min_size=1), st.sampled_from([len, longest_first]))
def test_finds_a_shortest_counterexample_in_any_order(wins, rank):
    found = "".join(finished(Spelling(wins), rank=rank).counterexample)
    assert found in wins
    assert len(found) == min(map(len, wins))


def test_without_a_counterexample_it_visits_each_state_once_and_starts_once_for_each_trace():
    checker = finished(model := Spelling([]))
    assert checker.counterexample is None
    assert checker.states_explored == len(set(model.visited)) == 1 + 3 + 9 + 27 + 81
    assert model.starts == 81


def test_after_a_counterexample_it_only_tries_shorter_traces():
    finished(model := Spelling(["aaa"]))
    assert max(map(len, model.visited[model.visited.index("aaa") + 1 :])) == 2


def test_traces_of_a_high_rank_come_last():
    finished(model := Spelling([], longest=2), rank=lambda game: game.count("b"))
    assert model.visited[:7] == ["", "a", "aa", "c", "ca", "ac", "cc"]


def test_equal_states_are_continued_once_if_it_skips_visited_ones():
    merged, each = (finished(Spelling([], key=letters), skips_visited=skips) for skips in (True, False))
    assert (merged.states_explored, each.states_explored) == (1 + 3 * (1 + 3 + 6 + 10), 121)


def test_shorter_way_to_a_known_state_is_continued():
    """Both aa and b lead there, and the search has met it first after aa."""
    model = Spelling(["aac", "bc"], key=lambda word: "there" if word in ("aa", "b") else word)
    assert finished(model).counterexample == ("b", "c")


def test_no_trace_is_longer_than_its_limit():
    assert finished(Spelling(["cccc"]), depth_max=3).counterexample is None
    assert finished(Spelling(["cccc"]), depth_max=4).counterexample == ("c",) * 4
