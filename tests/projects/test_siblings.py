"""A teacher's project can ask for siblings, and let a design name its replicas."""

import pytest

from kvlab.course.engine.run_checks import run_checks
from kvlab.course.projects.project import find
from kvlab.design.examples import example
from kvlab.errors import UserError
from tests.dynamo.planted_bugs import MISTAKES

CARTS = '''
format = 2
title = "Carts"
piece = "carts.py"
letter = "Lose no cart."
promises = ["convergence", "all-siblings"]
replicas = 3
recover_s = 2
[[checks]]
name = "shares"
rule = "It shares."
trial = "shares"
[[checks]]
name = "keeps_both"
rule = "It keeps both carts."
trial = "scenario"
scenario = """
put k milk via n1
put k eggs via n1 blind
check all-siblings
"""
'''
RANDOM = '[[checks]]\nname = "anything"\nrule = "It keeps all."\ntrial = "random"\nfaults = ["loss"]\n'
CUT = '[[checks]]\nname = "cut"\nrule = "It agrees."\ntrial = "cut-and-restart"\n'


@pytest.fixture
def project(tmp_path):
    def write(text=CARTS):
        (tmp_path / "carts.toml").write_text(text, encoding="utf-8")
        return find(tmp_path / "carts.toml")

    return write


def failures(project, piece, **more):
    checks = run_checks(project, piece, shrinks=False, **more)
    return {check.name: check.failure.counterexample for check in checks if not check.passed}


@pytest.mark.long
def test_page_passes(project):
    assert failures(project(CARTS + CUT), example("dynamo")) == {}


@pytest.mark.long
def test_lost_sibling_fails_the_scenario_and_the_random_runs(project, tmp_path):
    piece = MISTAKES["clocks: a gap counts as seen"].planted(tmp_path)
    failed = failures(project(CARTS + RANDOM), piece, only=["keeps_both", "anything"])
    assert "never replaced" in failed["keeps_both"].violation.reason
    assert failed["anything"].violation.promise == "all-siblings"


@pytest.mark.long
@pytest.mark.parametrize(
    ("setting", "mistake", "said"),
    [
        ("replicas = 3", "replicas: one too few", "each key needs at least 3 servers here"),
        ("", "trees: only keys are hashed", "each key needs at least 5 servers here"),
        ("replicas = 3", "ring: each server draws its own", " belongs on "),
    ],
)
def test_design_can_t_name_fewer_servers_or_different_ones(project, tmp_path, setting, mistake, said):
    piece = MISTAKES[mistake].planted(tmp_path)
    failed = failures(project(CARTS.replace("replicas = 3", setting)), piece, only=["shares"])
    assert said in failed["shares"].headline


def test_starter_takes_a_context_and_a_piece_without_one_is_refused(project):
    assert "async def put(self, key, value, context):" in project().starter_text
    with pytest.raises(UserError, match="the shop can't tell what a customer has seen"):
        run_checks(project(), example("abd"))


@pytest.mark.parametrize(
    ("old", "new", "said"),
    [
        ('"convergence"', '"linearizable"', "That isn't linearizable"),
        ("check all-siblings", "check convergence", "no check would notice a lost sibling"),
        ("replicas = 3", "replicas = 6", "expected at most 5"),
        (', "all-siblings"', "", "needs all-siblings among"),
    ],
)
def test_project_that_can_t_work_is_refused(project, old, new, said):
    with pytest.raises(UserError, match=said):
        project(CARTS.replace(old, new))
