"""NumberPrompt: which number means which node."""

from __future__ import annotations

import pytest

from kvlab.errors import UserError
from kvlab.lab.actions import find
from kvlab.lab.node_picker import NumberPrompt
from kvlab.lab.tabs.view_model import View
from tests.lab.sample_events import births, death, view


def question(seen: View) -> NumberPrompt:
    kill = find("kill")
    assert kill.nodes is not None
    return NumberPrompt(kill, kill.nodes(seen))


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
