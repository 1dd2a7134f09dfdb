"""`:help` explains every command."""

from __future__ import annotations

import re

import pytest

from kvlab.script.conditions import CONDITION_USAGE
from kvlab.script.help import EXPLAINED, help_on
from kvlab.script.parse import ScriptError, parse_line


def test_every_command_is_explained() -> None:
    assert all(text.endswith(".") for text in EXPLAINED.values())


def test_command_with_a_condition_lists_all_conditions() -> None:
    assert set(CONDITION_USAGE.values()) <= set(help_on("expect").paragraphs)
    assert not set(CONDITION_USAGE.values()) & set(help_on("kill").paragraphs)


def test_command_with_a_node_says_how_to_name_nodes() -> None:
    assert "cart:42#1" in " ".join(help_on("kill").paragraphs)
    assert "cart:42#1" not in " ".join(help_on("say").paragraphs)


def test_help_on_an_unknown_command_names_the_nearest() -> None:
    with pytest.raises(ScriptError, match="The nearest is `expect`"):
        help_on("assert")


def test_help_offers_less_and_more_only_where_a_condition_takes_them():
    said = " ".join(help_on("expect").paragraphs)
    assert "All accept = and !=. Numbers also accept < <= > >=" in said
    for usage in CONDITION_USAGE.values():
        words = {"KEY": "k", "NODE": "n1", "NODE|total": "n1", "=": "<"}
        words |= {"NODE|max": "max", "mean|p50|p99": "p99"}
        line = "expect " + " ".join(words.get(word, word) for word in re.sub(r"\[.*?]", "", usage).split())
        if usage.split()[-1][0].isdigit():
            assert str(parse_line(line)) == line
        else:
            with pytest.raises(ScriptError, match="`<` makes no sense here"):
                parse_line(line)
