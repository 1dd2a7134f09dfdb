"""A cure keeps each of its promises, and has the price that it names."""

import pytest

from kvlab.course.chapters import chapter, chapters
from kvlab.game.cure import with_cure
from kvlab.game.level import level_of
from kvlab.game.play import solved
from tests.advice import assert_quoted, claims_in, each_run
from tests.chapters.claims import assert_passes
from tests.helpers.sweeping import each_seed

CURES = claims_in("cures.toml")


@pytest.mark.parametrize("number", chapters())
def test_each_word_of_a_cure_has_a_run(number):
    claims = CURES[str(number)]
    assert_quoted(level_of(chapter(number)).cure.text, claims)
    assert all(claim.run or claim.test for claim in claims)


@each_run(CURES)
@each_seed(10)
def test_cure_does_what_it_says(name, claim, seed):
    given = f"{level_of(chapter(int(name))).cure.cluster} {claim.settings}"
    settings = {setting.partition("=")[0]: setting for setting in given.split()}
    assert_passes(f"cluster {' '.join(settings.values())}\n{claim.run}", seed)


def test_clock_without_a_limit_keeps_the_name_of_a_server_that_has_dropped_the_key():
    servers = with_cure(solved(level_of(chapter(6)))).pictures[-1].servers
    stored = {card.name: (card.values, card.notes[-1]) for card in servers if card.values}
    assert stored == dict.fromkeys(["n1", "n3", "n5"], (("bread",), "clock n1:2 n3:2 n4:1 n5:1"))
