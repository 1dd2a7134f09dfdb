"""Gradescope's results.json: its numbers add up, and its texts stay text."""

import msgspec
import pytest
from msgspec.structs import replace

from kvlab.course.chapters import chapters
from kvlab.course.verdict import CaseVerdict, Check, CheckOutcome, Failure
from kvlab.course.verdict_json import gradescope
from tests.helpers.fake_grading import OUT
from tests.helpers.fake_grading import grade as grade
from tests.helpers.gradescope import Results

CHECKS = [
    Check(name, "A rule.", CheckOutcome.FAILED if name == "b" else CheckOutcome.PASSED) for name in "abcde"
]
FOUR = CaseVerdict(3, "Ring", "ring.py", 1, tuple(CHECKS), points=5)


@pytest.mark.parametrize(
    ("changes", "by_hand", "total"),
    [
        ({}, {}, 4),
        ({"idea": ("b",)}, {}, 2),
        ({"like_starter": True}, {}, 0),
        ({}, {3: 4.5}, 4.5),
        ({}, {4: 7}, 11),
        ({"checks": (), "problem": Failure(got="no file")}, {3: 1}, 1),
    ],
    ids=["plain", "no main idea", "like the starter", "corrected", "only a correction", "can't run"],
)
def test_points_of_the_tests_add_up_to_the_total(changes, by_hand, total):
    results = msgspec.json.decode(gradescope([replace(FOUR, **changes)], by_hand, "Why."), type=Results)
    assert sum(test.score or 0 for test in results.tests) == results.score == total
    assert sum(test.max_score or 0 for test in results.tests) == 5
    assert all(test.output for test in results.tests if test.score == 0)


@pytest.mark.parametrize(("named", "counted"), [((1, 2, 3), (1, 2, 3)), ((), (1, 2))])
def test_most_points_include_what_is_only_corrected_and_what_you_asked_for(named, counted, grade):
    OUT.mkdir()
    (OUT / "corrections.csv").write_text("ann,2,3,On paper\n")
    files = {"ann/store.py": "a = 1 #16", "bo/ring.py": "a = 1 #4"}
    grade(files, "", "--out=reports", *(f"--chapter={number}" for number in named))
    results = msgspec.json.decode((OUT / "feedback" / "ann.gradescope.json").read_bytes(), type=Results)
    assert sum(test.max_score for test in results.tests) == sum(chapters()[one].points for one in counted)
    assert sum(test.score for test in results.tests) == results.score == 19


def test_check_that_passes_without_a_point_says_so():
    results = msgspec.json.decode(gradescope([replace(FOUR, like_starter=True)]), type=Results)
    assert ["no point yet" in test.output for test in results.tests] == [check.passed for check in CHECKS]


def test_teachers_reason_is_not_read_as_html():
    results = msgspec.json.decode(gradescope([], {3: 17}, "You test a<b."), type=Results)
    assert (results.output, results.output_format) == ("You test a<b.", "text")
