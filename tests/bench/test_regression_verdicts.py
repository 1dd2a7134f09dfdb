"""`make bench` judges only ratios, and only those whose rounds agree."""

import json
import re

import pytest
from click.testing import CliRunner

from bench.__main__ import BENCHMARKS, BY_NAME, DEFAULT, main
from bench.figure import Figure, Invariant, Ratio, Verdict


@pytest.fixture
def bench(monkeypatch):
    def run(*figures, options=()):
        monkeypatch.setitem(BENCHMARKS, "write", lambda: iter(figures))
        return CliRunner().invoke(main, ["write", *options], catch_exceptions=False)

    return run


@pytest.mark.parametrize(
    ("rounds", "goal", "verdict", "exit_code"),
    [
        ([1.5, 1.9, 2], {"at_most": 2}, Verdict.OK, 0),
        ([1.5, 1.9, 2.1], {"at_most": 2}, Verdict.TOO_CLOSE, 0),
        ([2, 2.5, 3], {"at_most": 2}, Verdict.TOO_CLOSE, 0),
        ([2.1, 2.5, 3], {"at_most": 2}, Verdict.MISSED, 1),
        ([2.1], {"at_most": 2}, Verdict.MISSED, 1),
        ([1, 4], {"at_least": 1}, Verdict.OK, 0),
        ([0.5, 0.9, 1.1], {"at_least": 1}, Verdict.TOO_CLOSE, 0),
        ([0.5, 0.9], {"at_least": 1}, Verdict.MISSED, 1),
    ],
)
def test_ratio_fails_only_if_every_round_misses_its_goal(rounds, goal, verdict, exit_code, bench):
    done = bench(Ratio("ours / bare", rounds, **goal))
    assert done.stdout.partition("ours")[0].strip() == verdict
    assert done.exit_code == exit_code


@pytest.mark.parametrize("figure", [Figure("start", [1e6, 2e6], "s"), Ratio("start / redis", [1e6, 2e6])])
def test_figure_without_a_goal_is_printed_without_a_verdict(figure, bench):
    done = bench(figure)
    assert done.stdout.split()[0] == "start"
    assert "1.5e+06" in done.stdout
    assert done.exit_code == 0


@pytest.mark.parametrize(("counts", "exit_code"), [([0], 0), ([1], 1), ([0, 1], 1)])
def test_wrong_result_is_never_too_close_to_call(counts, exit_code, bench):
    assert bench(Invariant("spent twice", counts, "dollars", at_most=0)).exit_code == exit_code


def test_figures_after_a_miss_are_printed_and_the_run_still_fails(bench):
    ratios = [Ratio("ours / bare", rounds, at_most=2) for rounds in ([3, 5], [1, 3], [1])]
    done = bench(*ratios, Figure("start", [9], "s"), options=["--json"])
    lines = [json.loads(line) for line in done.stdout.splitlines()]
    assert [line["verdict"] for line in lines] == ["MISSED", "too close to call", "ok", None]
    assert [line["value"] for line in lines] == [4, 2, 1, 9]
    assert done.exit_code == 1


def test_error_in_one_benchmark_fails_the_command_after_the_others_have_run(monkeypatch):
    monkeypatch.setitem(BENCHMARKS, "write", lambda: 1 / 0)
    monkeypatch.setitem(BENCHMARKS, "resp", lambda: iter([Figure("a request", [3], "ms")]))
    done = CliRunner().invoke(main, ["write", "resp"], catch_exceptions=False)
    assert (done.exit_code, "ZeroDivisionError" in done.stderr, "a request" in done.stdout) == (1, True, True)


def test_plain_run_leaves_out_the_long_benchmarks_and_names_them(monkeypatch):
    for name in BENCHMARKS:
        monkeypatch.setitem(BENCHMARKS, name, lambda name=name: iter([Figure(name, [1], "s")]))
    done = CliRunner().invoke(main, [], catch_exceptions=False)
    assert [line.split()[0] for line in done.stdout.splitlines()] == list(DEFAULT)
    assert set(BY_NAME) <= set(done.stderr.partition("left out")[2].split())
    assert done.exit_code == 0


@pytest.mark.parametrize("argument", ["--help", "no-such-name"])
def test_help_and_a_wrong_name_list_all_benchmarks(argument):
    assert set(BENCHMARKS) <= set(re.findall(r"[\w-]+", CliRunner().invoke(main, [argument]).output))
