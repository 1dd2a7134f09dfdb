"""A cure keeps each of its promises, and has the price that it names."""

import pytest

from kvlab.game.controller import solved
from kvlab.game.fix_replay import with_cure
from tests.advice import assert_quoted, claims_in, each_run
from tests.chapters.claims import assert_passes
from tests.game.builtin_levels import OF_CHAPTERS, cure_of, level
from tests.helpers.seeds import each_seed

CURES = claims_in("cures.toml")


@pytest.mark.parametrize("name", OF_CHAPTERS)
def test_each_word_of_a_cure_has_a_run(name):
    claims = CURES[name]
    assert_quoted(cure_of(name).text, claims)
    assert all(claim.run or claim.test for claim in claims)


@pytest.mark.long
@each_run(CURES)
@each_seed(10)
def test_cure_does_what_it_says(name, claim, seed):
    given = f"{cure_of(name).cluster} {claim.settings}"
    settings = {setting.partition("=")[0]: setting for setting in given.split()}
    kept = [setting for setting in settings.values() if not setting.endswith("=")]  # `name=` drops one
    assert_passes(f"cluster {' '.join(kept)}\n{claim.run}", seed)


@pytest.mark.long
def test_clock_without_a_limit_keeps_the_name_of_a_server_that_has_dropped_the_key():
    picture = with_cure(solved(level("6b"))).pictures[-1]
    assert {card.name: card.values for card in picture.servers if card.values} == dict.fromkeys(
        ["n1", "n3", "n5"], ("bread",)
    )
    assert "bread has the clock n1:2 n3:2 n4:1 n5:1." in picture.sketch.in_words
