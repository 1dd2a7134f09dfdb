"""A scenario with other keys and values is still the same attack."""

from random import Random

import mmh3
import pytest

from kvlab.course.projects.scenario_variants import varied
from kvlab.course.projects.teacher_scenario import parsed, problem_in

LINES = """put seat:1 ann via n1
at 5ms put seat:2 ben via n2
then del seat:1 via n3
put door "" via n1
expect get seat:2 via n1 = ben
wait until seat:1 at n2 != ann
"""


def other(text, seed, nodes=3):
    return varied(parsed(text, nodes), Random(seed), nodes).commands[1:]


@pytest.mark.parametrize("seed", range(10))
def test_each_line_gets_the_same_new_names_and_the_values_keep_their_order(seed):
    first, second, deleted, door, read, held = other(LINES, seed)
    second = second.command
    assert first.key == deleted.command.key == held.condition.key
    assert second.key == read.condition.key
    assert (held.condition.values, read.condition.values) == ((first.value,), (second.value,))
    assert first.value < second.value
    assert not {first.key, second.key, door.key, first.value, second.value} & set(LINES.encode().split())
    assert (first.key[:5], door.key[:4], door.value) == (b"seat:", b"door", b"")


@pytest.mark.long
@pytest.mark.parametrize("nodes", [3, 7, 9])
def test_key_stays_in_its_place(nodes):
    for seed in range(5):
        new, old = (mmh3.hash(key, signed=False) for key in (other(LINES, seed, nodes)[0].key, b"seat:1"))
        assert [new % slots for slots in (16, 15, nodes)] == [old % slots for slots in (16, 15, nodes)]
        assert [new * arcs // 2**32 for arcs in (3, 4)] == [old * arcs // 2**32 for arcs in (3, 4)]


@pytest.mark.long
def test_seed_decides():
    assert other(LINES, 1) == other(LINES, 1)
    assert len({other(LINES, seed)[0].key for seed in range(5)}) == 5


def test_numbers_stay_numbers_with_the_same_sums():
    whole, paid = other("put card 100\nput card 40 if 100", 1)
    assert paid.only_if == (whole.value,) != (b"100",)
    assert 40 * int(whole.value) == 100 * int(paid.value)


@pytest.mark.parametrize(
    ("line", "said"),
    [("load 10/s for 1s", "`load` makes its own keys"), ("expect get a = x,y", "no `put` has the value x,y")],
)
def test_line_that_would_change_its_meaning_is_refused_only_if_it_varies(line, said):
    text = f"put a x\n{line}\nexpect get a = x"
    number, why = problem_in(text, 3, varies=True)
    assert number == 2
    assert why.startswith(said)
    assert "`vary = false`" in why
    assert problem_in(text, 3) is None
