"""A failed check stays readable with many siblings, many replicas, or long keys and values."""

import pytest

from kvlab.check.convergence import convergence
from kvlab.check.durability import no_lost_writes
from kvlab.check.history import Operation, Verdict, abbreviate_list, in_words
from kvlab.check.linearizability import linearizable
from kvlab.check.sessions import read_your_writes
from kvlab.check.siblings import all_siblings
from tests.script.simulated import run

MANY = tuple(b"value%d" % number for number in range(500))
LONG = b"x" * 5000
BINARY = bytes(range(128, 256)) * 10


def sentence_of(held):
    return convergence({b"k": {f"n{number}": values for number, values in enumerate(held, 1)}}).sentence


def test_few_short_values_are_all_shown():
    assert in_words([b"milk", b"eggs", b"a b"]) == 'milk and eggs and "a b"'
    assert sentence_of([[b"a", b"b"], [b"a"], [b"a"]]) == "k: n1 has a and b, n2 has a, n3 has a"


@pytest.mark.parametrize("write", [in_words, abbreviate_list])
def test_values_that_are_left_out_are_counted(write):
    text = write(MANY)
    assert text.endswith(f" and {len(MANY) - text.count('value')} more")


@pytest.mark.parametrize("shared", [MANY, (LONG, BINARY)])
def test_replicas_show_the_sibling_in_which_they_differ(shared):
    assert sentence_of([(*shared, b"milk"), shared]) == (
        f"k: besides what all have (values: {len(shared)}), n1 has milk, n2 has nothing"
    )


def test_among_many_replicas_the_one_that_differs_is_shown():
    held = [[b"milk"]] * 70 + [[b"eggs"]] + [[b"milk"]] * 29
    assert sentence_of(held) == "k: n1 has milk, n71 has eggs (2 of 100 replicas shown)"
    assert len(sentence_of([[value] for value in MANY[:100]])) < 200


def test_long_values_that_differ_in_the_middle_look_different():
    assert in_words([LONG + b"a" + LONG]) != in_words([LONG + b"b" + LONG])


@pytest.mark.parametrize("found", [MANY, (LONG,), (BINARY,) * 9])
def test_each_report_is_short(found):
    put = Operation("put", LONG, "n1", 0, 1, value=BINARY + b"new")
    get = Operation("get", LONG, "n1", 2, 3, found=found)
    older = [Operation("put", LONG, "n1", -9, -8, value=value) for value in dict.fromkeys(found)]
    history = [*older, put, get]
    judgements = [
        no_lost_writes(history, {LONG: get}),
        all_siblings(history, {LONG: get}),
        read_your_writes(history),
    ]
    judgements.append(convergence({LONG: {"n1": found, "n2": (put.value,)}}))
    if len(found) == 1:
        judgements.append(linearizable(history))
    for judgement in judgements:
        assert judgement.verdict is Verdict.ILLEGAL
        assert max(len(str(line)) for line in (judgement.sentence, *judgement.witness)) < 400


@pytest.mark.parametrize("condition", ["get k = milk", "siblings k = 2", "k at n1 = milk"])
def test_failed_expect_shortens_what_it_found(condition):
    assert len(run(f"cluster stage=6\nput k {LONG.decode()} w=3\nexpect {condition}").failure.found) < 100
