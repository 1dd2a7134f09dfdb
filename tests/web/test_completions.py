"""The site's editor offers the names that kvlab has."""

from __future__ import annotations

import kvlab
from kvlab.web.publish.completions import completions


def test_each_public_name_is_offered_with_one_line_of_help() -> None:
    found = completions()
    of_node = {name for name in [*dir(kvlab.Node), *kvlab.Node.__annotations__] if not name.startswith("_")}
    assert {entry["name"] for entry in found["node"]} == of_node
    assert [entry["name"] for entry in found["kvlab"]] == kvlab.__all__
    assert [entry for entry in found["node"] + found["kvlab"] if not 0 < len(entry["help"]) <= 110] == []


def test_entry_shows_how_to_call_a_method() -> None:
    sleep = {"name": "sleep", "help": "Wait this many milliseconds.", "usage": "await self.sleep(ms)"}
    assert sleep in completions()["node"]


def test_usage_leaves_out_what_is_only_there_for_type_checkers():
    usages = {one["name"]: one["usage"] for one in completions()["node"]}
    assert usages["put"] == "await self.put(key, value)"


def test_keywords_and_builtins_are_offered_once_but_none_of_the_prompt():
    names = [one["name"] for one in completions()["python"]]
    assert {"sorted", "ValueError", "await", "None"} <= set(names)
    assert not {"exit", "__name__"} & set(names)
    assert len(names) == len(set(names))
