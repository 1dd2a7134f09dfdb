"""Whole stories, as a reader sees them."""

from pathlib import Path

import pytest

from kvlab.explain.text.event_rows import event_rows
from tests.explain.cases import CASES
from tests.explain.sentences import falsehoods
from tests.explain.small import explain


@pytest.mark.long
@pytest.mark.corpus
@pytest.mark.parametrize("case", CASES)
def test_small_run_gets_its_story_and_that_is_true(case, scenario_of, golden):
    methods, lines = CASES[case]
    scenario = scenario_of(methods, lines, cluster="chance=named" if "lose keep of" in lines else "")
    found = explain(scenario)
    text = "\n".join([found.headline, *(row.text for row in event_rows(found.events, 80)), ""])
    path = Path(__file__).parent / "golden" / (case.replace("'", "").replace(" ", "_") + ".txt")
    golden(path, text)
    assert falsehoods(scenario, found) == []
