"""When GitHub's workflows publish the site, and which runs cancel each other."""

import re
from pathlib import Path
from types import SimpleNamespace

import pytest

WORKFLOWS = Path(__file__).parents[2] / ".github" / "workflows"
BOOK = (WORKFLOWS / "book.yml").read_text(encoding="utf-8")
TESTS = (WORKFLOWS / "tests.yml").read_text(encoding="utf-8")


def evaluate(expression, **github):
    """Evaluate one of GitHub's expressions. Its `&&` and `||` work like Python's `and` and `or`."""
    python = expression.replace("&&", "and").replace("||", "or")
    return eval(f"({python})", {"github": SimpleNamespace(**github)})


def publishes(event_name, **test_run):
    (condition,) = re.findall(r"if: >-\n((?: {6}.+\n)+)", BOOK)
    event = SimpleNamespace(workflow_run=SimpleNamespace(**test_run))
    return evaluate(condition, event_name=event_name, event=event, sha="newest")


def concurrency_group(event_name, run_id, ref="refs/heads/main"):
    (group,) = re.findall(r"\nconcurrency:\n  group: \$\{\{(.+)\}\}\n  cancel-in-progress: true\n", TESTS)
    return evaluate(group, event_name=event_name, run_id=run_id, ref=ref)


def test_book_waits_for_the_workflow_of_the_tests():
    (name,) = re.findall(r"(?m)^name: (\w+)", TESTS)
    assert f"workflow_run: {{ workflows: [{name}], types: [completed], branches: [main] }}" in BOOK


@pytest.mark.parametrize(
    ("event", "conclusion", "commit", "expected"),
    [
        ("push", "success", "newest", True),
        ("push", "failure", "newest", False),
        ("push", "cancelled", "newest", False),
        ("push", "success", "older", False),
        ("pull_request", "success", "newest", False),
        ("schedule", "success", "newest", False),
    ],
)
def test_only_the_newest_push_that_passed_is_published(event, conclusion, commit, expected):
    assert publishes("workflow_run", event=event, conclusion=conclusion, head_sha=commit) is expected


def test_manual_run_publishes_without_tests():
    assert publishes("workflow_dispatch")


@pytest.mark.parametrize("event", ["push", "pull_request"])
def test_push_cancels_the_earlier_run_of_its_own_branch_only(event):
    earlier = concurrency_group(event, run_id=1, ref="one")
    assert concurrency_group(event, run_id=2, ref="one") == earlier
    assert concurrency_group(event, run_id=2, ref="another") != earlier


@pytest.mark.parametrize("sweep", ["schedule", "workflow_dispatch"])
@pytest.mark.parametrize("later", ["push", "schedule", "workflow_dispatch"])
def test_no_later_run_cancels_a_sweep(sweep, later):
    assert concurrency_group(sweep, run_id=1) != concurrency_group(later, run_id=2)


def test_each_week_runs_all_targets_of_ci_without_a_sample():
    root = WORKFLOWS.parents[1]
    (job,) = re.findall(r"(?s)\n  everything:\n    if: (.+?)\n.+?\.ci/run test-everything\n\n", TESTS)
    assert evaluate(job, event_name="schedule")
    (of_ci,) = re.findall(r"then targets=\((.+)\)", (root / ".ci" / "run").read_text(encoding="utf-8"))
    assert f"for target in {of_ci}; do KVLAB_SAMPLE= " in (root / "Makefile").read_text(encoding="utf-8")


def test_windows_runs_the_same_tests_as_wine():
    makefile = (WORKFLOWS.parents[1] / "Makefile").read_text(encoding="utf-8").replace("\\\n", "")
    (under_wine,) = re.findall(r"(?m)^BY_SYSTEM := (.+)", makefile)
    (job,) = re.findall(r"(?s)\n  windows:\n(.+?)\n\n", TESTS)
    assert re.findall(r"tests/\S+", job) == under_wine.split()
