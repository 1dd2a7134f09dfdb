"""The search, on a game without a cluster: spell a word, letter by letter."""

from hypothesis import given
from hypothesis import strategies as st

from kvlab.modelcheck.search import Search


class Spelling:
    """Two words are the same position if `key` says so."""

    def __init__(self, wins, longest=4, key=str):
        self.wins, self.longest, self._key = wins, longest, key
        self.starts, self.visited = 0, []

    def start(self):
        self.word, self.starts = "", self.starts + 1

    def make(self, move):
        self.word += move

    def is_won(self):
        self.visited.append(self.word)
        return self.word in self.wins

    def moves(self):
        return "abc" if len(self.word) < self.longest else ""

    def key(self):
        return self._key(self.word)


def finished(table, moves_max=9, **options):
    search = Search(table, moves_max, **options)
    while not search.is_done:
        search.try_one()
    return search


def letters(word):
    return "".join(sorted(word))


def longest_first(game):
    return -len(game)


@given(st.sets(st.text("abc", min_size=1, max_size=4), min_size=1), st.sampled_from([len, longest_first]))
def test_finds_a_shortest_win_in_any_order(wins, rank):
    found = "".join(finished(Spelling(wins), rank=rank).shortest)
    assert found in wins
    assert len(found) == min(map(len, wins))


def test_without_a_win_it_visits_each_position_once_and_starts_once_for_each_game():
    search = finished(table := Spelling([]))
    assert search.shortest is None
    assert search.tried == len(set(table.visited)) == 1 + 3 + 9 + 27 + 81
    assert table.starts == 81


def test_after_a_win_it_only_tries_shorter_games():
    finished(table := Spelling(["aaa"]))
    assert max(map(len, table.visited[table.visited.index("aaa") + 1 :])) == 2


def test_games_of_a_high_rank_come_last():
    finished(table := Spelling([], longest=2), rank=lambda game: game.count("b"))
    assert table.visited[:7] == ["", "a", "aa", "c", "ca", "ac", "cc"]


def test_equal_positions_are_continued_once_unless_it_merges_none():
    merged, each = (finished(Spelling([], key=letters), merges=merges) for merges in (True, False))
    assert (merged.tried, each.tried) == (1 + 3 * (1 + 3 + 6 + 10), 121)


def test_shorter_way_to_a_known_position_is_continued():
    """Both aa and b lead there, and the search has met it first after aa."""
    table = Spelling(["aac", "bc"], key=lambda word: "there" if word in ("aa", "b") else word)
    assert finished(table).shortest == ("b", "c")


def test_no_game_is_longer_than_its_limit():
    assert finished(Spelling(["cccc"]), moves_max=3).shortest is None
    assert finished(Spelling(["cccc"]), moves_max=4).shortest == ("c",) * 4
