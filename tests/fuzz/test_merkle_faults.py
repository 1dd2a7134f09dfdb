"""`check exact-trees` and the drill find the mistakes in a Merkle tree that convergence misses."""

from __future__ import annotations

from pathlib import Path

import pytest
from click.testing import CliRunner
from msgspec.structs import replace

from kvlab.cli.fuzz import fuzz_command
from kvlab.course.pieces import loader
from kvlab.fuzz.judge import Judged, Kind, judge
from kvlab.fuzz.plan import plan
from kvlab.fuzz.report import counterexample
from kvlab.fuzz.search import hurried
from kvlab.fuzz.shrink import shrink
from tests.helpers.wrong_answers import wrong_answer

CHAPTERS = loader.chapters()
DRILLED = plan(hurried(9), 6)
ONLY_THE_DRILL = replace(DRILLED, operations=(), episodes=(), settle_ms=1500)


def drilled(name: str, folder: Path) -> Judged:
    piece = folder / "merkle.py"
    piece.write_text(wrong_answer(CHAPTERS[9], name))
    return judge(replace(ONLY_THE_DRILL, own_code=loader.own_code(9, piece)))


@pytest.mark.long
def test_kvlabs_trees_are_exact_and_so_are_those_of_all_solutions_together() -> None:
    solutions = {number: CHAPTERS[number].file("solution.py") for number in (1, *range(3, 10))}
    assert DRILLED.ending
    assert judge(ONLY_THE_DRILL).kind is Kind.HOLDS
    assert judge(replace(ONLY_THE_DRILL, own_code=loader.all_own_code(9, solutions))).kind is Kind.HOLDS


@pytest.mark.long
@pytest.mark.parametrize(
    ("name", "said"),
    [
        ("differing_keys_misses_lost_keys", "it misses t28"),
        ("digest_of_hashes_only_values", "it misses t14"),
        ("digest_of_ignores_expiry", "but needs only 1"),
        ("digest_of_uses_sha256", "with digests of 16"),
        ("walk_does_not_note_zero", "but says what differed at 0"),
        ("walk_never_ends", "but needs only 1"),
    ],
)
def test_a_wrong_tree_is_found(name: str, said: str, tmp_path: Path) -> None:
    judged = drilled(name, tmp_path)
    assert (judged.kind, judged.violated) == (Kind.VIOLATED, "exact-trees")
    assert said in judged.sentence


@pytest.mark.long
def test_the_report_shows_the_drill_that_found_the_mistake(tmp_path: Path) -> None:
    report = counterexample(shrink(drilled("differing_keys_misses_lost_keys", tmp_path)), "again")
    assert "put t28 same" in report
    assert "no message was lost" not in report


@pytest.mark.parametrize(("given", "said"), [("8", "Merkle trees"), ("9 --world process", "--world sim")])
def test_it_needs_trees_and_the_simulator(given: str, said: str) -> None:
    done = CliRunner().invoke(fuzz_command, [*given.split(), "--check", "exact-trees"])
    assert done.exit_code == 2
    assert said in " ".join(done.output.split())
