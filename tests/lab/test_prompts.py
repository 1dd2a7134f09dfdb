"""Prompts: which keys make which answer."""

from __future__ import annotations

import pytest

from kvlab.errors import UserError
from kvlab.lab.actions import find
from kvlab.lab.prompts import NumberPrompt, SidesPrompt, TextPrompt
from kvlab.lab.tabs.view_model import View
from tests.lab.sample_events import births, death, view


def question(seen: View) -> NumberPrompt:
    kill = find("kill")
    assert kill.nodes is not None
    return NumberPrompt(kill.label, kill.nodes(seen))


def test_one_digit_is_enough_if_no_longer_number_starts_with_it() -> None:
    assert question(view(births())).press("3") == "n3"


def test_enter_ends_a_number_and_backspace_deletes_a_digit() -> None:
    many = view(births(12), nodes=12)
    asked = question(many)
    assert asked.press("1") is None
    assert asked.press("2") == "n12"
    asked = question(many)
    asked.press("1")
    assert asked.press("enter") == "n1"
    asked.press("backspace")
    assert asked.press("7") == "n7"


def test_the_prompt_has_only_possible_nodes() -> None:
    asked = question(view(births(), death("n3", 400)))
    assert asked.prompt == "kill which node? 1 2 4 5   (Esc or q: none) "
    with pytest.raises(UserError, match="kill n3: that's not possible"):
        asked.press("3")


def answer(prompt: SidesPrompt | TextPrompt, keys: str) -> str | None:
    return [prompt.press(key, key) for key in keys.split()][-1]


@pytest.mark.parametrize(
    ("nodes", "keys", "sides"),
    [
        (4, "4 2 enter", "n2 n4 | n1 n3"),
        (4, "1 2 1 enter", "n2 | n1 n3 n4"),
        (4, "3 1 backspace enter", "n3 | n1 n2 n4"),
        (4, "enter", None),
        (2, "1 2 enter", None),
        (10, "1 enter", None),
        (10, "1 0 1 enter enter", "n1 n10 | n2 n3 n4 n5 n6 n7 n8 n9"),
    ],
)
def test_a_cut_needs_a_node_on_each_side(nodes: int, keys: str, sides: str | None) -> None:
    assert answer(SidesPrompt([f"n{i + 1}" for i in range(nodes)]), keys) == sides


def test_the_sides_say_what_enter_does_now() -> None:
    asked = SidesPrompt([f"n{i + 1}" for i in range(10)])
    for keys, said in (
        ("enter", "a number moves a node"),
        ("1", "1: a digit, or Enter"),
        ("0", "Enter cuts"),
    ):
        answer(asked, keys)
        assert said in asked.prompt


def test_a_click_answers_with_a_server_or_moves_it():
    assert NumberPrompt("kill", ["n1", "n10"]).click("n1") == "n1"
    with pytest.raises(UserError, match="kill n2: that's not possible"):
        NumberPrompt("kill", ["n1"]).click("n2")
    sides = SidesPrompt(["n1", "n2", "n3"])
    assert sides.click("n2") is None
    assert answer(sides, "enter") == "n2 | n1 n3"
