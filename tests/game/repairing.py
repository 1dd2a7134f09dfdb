"""A case's game with a file of the reader's, and ways to play it."""

import pytest

from kvlab.course.catalog import our_cases
from kvlab.game.controller import GameController
from kvlab.game.level import level_of
from kvlab.game.own_code.case_controller import RepairController
from tests.cases.repairs import repaired


class Table:
    """The reader's file, their game, and the wins that it has saved."""

    def __init__(self, folder, case, edits, saved_win):
        self.of, self.wins = our_cases()[case], []
        self.level, self.piece = level_of(self.of), folder / self.of.piece
        self.save(edits)
        starter = GameController(self.level, lambda scenario: self.wins.append(scenario) or "Saved.")
        self.play = RepairController(starter, self.piece, lambda: saved_win)

    def save(self, edits):
        self.piece.write_text(repaired(self.of.key, edits))

    def choose(self, *offers):
        for offer in offers:
            self.play.choose(offer)
        return self.play.view()


@pytest.fixture
def table(tmp_path):
    tables = []

    def opened(edits=(), case="stale-cache", saved_win=""):
        tables.append(Table(tmp_path, case, edits, saved_win))
        return tables[-1]

    yield opened
    for one in tables:
        one.play.close()


def wrong_errands(view):
    customers = view.picture.customers
    return [(one.name, errand.text) for one in customers for errand in one.errands if errand.state == "wrong"]
