"""Whole explanations, as a reader sees them. After an intended change, run this file with GOLDEN=write."""

import pytest

from kvlab.explain.analysis.failure_facts import Findings
from kvlab.explain.pipeline import explain, replay_of
from kvlab.explain.rules.table import RULES
from kvlab.script.validate import validated
from tests.explain.cases import CASES, STARTER
from tests.explain.pinning import assert_pinned
from tests.explain.sentences import falsehoods


def small_run(case, folder):
    methods, lines = CASES[case]
    (folder / "mine.py").write_text(f"import kvlab\nclass Mine(kvlab.Node):{methods}", encoding="utf-8")
    named = " chance=named" if "lose keep of" in lines else ""
    text = "\n".join([f"cluster stage=mine.py nodes=3 timeout=200ms{named}", *lines.split("; ")])
    return validated(text, folder=folder)


def starter_of(case):
    return STARTER if "self.cache" in CASES[case][0] or "self.heard" in CASES[case][0] else ""


@pytest.mark.long
@pytest.mark.parametrize("case", CASES)
def test_small_run_gets_its_explanation_and_that_is_true(case, tmp_path):
    scenario = small_run(case, tmp_path)
    why = explain(scenario, starter=starter_of(case))
    assert_pinned(case.replace("'", "").replace(" ", "_"), why)
    assert falsehoods(scenario, why) == []


@pytest.mark.long
def test_each_rule_says_its_example_in_one_of_the_small_runs(tmp_path):
    said = {rule: [] for rule in RULES}
    for case in CASES:
        findings = Findings(replay_of(small_run(case, tmp_path)), starter_of(case))
        for rule in RULES:
            said[rule] += [statement.text for statement in rule.tell(findings)]
    examples = {rule: " ".join(rule.tell.__doc__.rpartition("\n\n")[2].split()) for rule in RULES}
    assert [examples[rule] for rule in RULES if examples[rule] not in said[rule]] == []
