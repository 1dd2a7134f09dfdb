"""The fuzzer's film speaks plain words, and none of a scenario's."""

import pytest

from kvlab.errors import Outcome
from kvlab.script.parse import parse_line
from kvlab.script.step_result import Step
from kvlab.web.cluster.fuzz_sentences import sentence_of


@pytest.mark.parametrize(
    ("line", "outcome", "sentence"),
    [
        ("get k1 via n1 as r6", Outcome.OK, "A customer reads k1 at n1, and gets an answer."),
        ("get k1 as r6", Outcome.FAILED, "A customer reads k1, but the read fails."),
        ("put k1 a4 via n2 as w4", Outcome.OK, "A customer writes a4 to k1 at n2, and hears ok."),
        ("put k1 a4 via n2", Outcome.FAILED, "A customer writes a4 to k1 at n2, but the shop refuses."),
        ("del k1", Outcome.UNKNOWN, "A customer deletes k1, but can't tell whether it has worked."),
        ("at 5ms kill n2", None, "n2 dies."),
        ("restart n2", None, "n2 restarts."),
        ("restart n2 empty", None, "n2 restarts with an empty disk."),
        ("restart n2 backup", None, "n2 restarts from an old backup."),
        ("partition n1 n2 | n3", None, "A partition separates n1 and n2 from n3."),
        ("heal", None, "The network heals."),
    ],
)
def test_step_gets_a_sentence(line, outcome, sentence):
    assert sentence_of(Step(parse_line(line), 0, outcome=outcome)) == sentence
