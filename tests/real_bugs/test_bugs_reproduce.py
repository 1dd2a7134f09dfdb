"""Each design with a real bug is wrong, and its bug is the cause."""

from os.path import relpath

import pytest

from kvlab.check.history import Verdict
from kvlab.promises import GUARANTEES
from kvlab.script.run import config_of, run_scenario
from kvlab.script.validate import validated
from tests.helpers.worlds import run_in, why
from tests.real_bugs import HERE, WRONG, right_twin

each_bug = pytest.mark.parametrize("wrong", WRONG, ids=lambda path: path.stem)


def played(wrong, design):
    """Run the proof of a wrong design, with `design` in its place."""
    proof = HERE / "proofs" / f"{wrong.stem}.scenario"
    text = proof.read_text(encoding="utf-8")
    before, after = text.split(f"stage={relpath(wrong, proof.parent)}")
    scenario = validated(f"{before}stage={relpath(design, proof.parent)}{after}", folder=proof.parent)
    return run_in("sim", config_of(scenario), lambda world: run_scenario(scenario, world))


@pytest.mark.long
@pytest.mark.corpus
@each_bug
def test_proof_breaks_a_promise_of_its_wrong_design(wrong):
    report = played(wrong, wrong)
    assert not report.holds
    if report.failure.expected in GUARANTEES:
        assert report.failure.verdict is Verdict.ILLEGAL, why(report)
    else:
        assert report.history[-1].outcome != "ok", "without a check, a proof ends in a request that fails"


@pytest.mark.long
@pytest.mark.corpus
@each_bug
def test_same_scenario_passes_with_the_right_design(wrong):
    assert why(played(wrong, right_twin(wrong))) == ""


def test_each_bug_has_a_proof_and_a_row_in_the_readme():
    names = sorted(path.stem for path in WRONG)
    lines = (HERE / "README.md").read_text(encoding="utf-8").splitlines()
    assert sorted(path.stem for path in HERE.glob("proofs/*")) == names
    assert sorted(line.split("`")[1] for line in lines if line.startswith("| `")) == names
