"""Actions: the command that each key writes, and why a key doesn't work."""

from __future__ import annotations

from collections import Counter

import msgspec
import pytest

from kvlab.config import NODES_MAX
from kvlab.lab.actions import ACTIONS, DESIGNING, Action, find, find_word, footer
from kvlab.lab.drivers.seek_targets import Moment
from kvlab.lab.tabs.view_model import View
from kvlab.messages import NodeId
from kvlab.script.parse import ScriptError, parse_line
from kvlab.trace.cluster_state import TracedNode
from kvlab.trace.events import NodePaused, Shown
from tests.lab.keyboard import open_lab
from tests.lab.sample_events import births, cut, death, messages_in_flight, put, view

WELL = view(births(), put())
WOUNDED = view(births(), put(), death("n3", 400), [NodePaused(401, NodeId("n2"))], cut(402))


@pytest.mark.parametrize("seen", [WELL, WOUNDED], ids=["well", "wounded"])
@pytest.mark.parametrize(
    "action", [action for action in ACTIONS if action.line], ids=lambda action: action.name
)
def test_each_action_writes_a_valid_command(action: Action, seen: View) -> None:
    assert action.line is not None
    seen = msgspec.structs.replace(seen, wire=view(births(), messages_in_flight()).wire)
    seen = msgspec.structs.replace(seen, nodes=(*seen.nodes, TracedNode(NodeId("n6"), "z2", state="up")))
    for node in action.nodes(seen) if action.nodes else [NodeId("")]:
        for line in action.line(seen, node).splitlines():
            assert line == "cluster choice=ap" or str(parse_line(line)) == line


def test_no_two_actions_share_a_key_or_a_name() -> None:
    actions = (*ACTIONS, *DESIGNING)
    uses = Counter(one for action in actions for one in ((action.key, action.tabs), action.name))
    assert [one for one, count in uses.items() if count > 1] == [], "another action has this key or name"


def test_each_help_fits_the_second_column_of_a_small_terminal() -> None:
    too_long = [one.help for one in (*ACTIONS, *DESIGNING) if len(one.help) > 31]
    assert too_long == [], "at 80 columns, the list of all keys cuts a help after 31 characters"


def test_each_action_does_something() -> None:
    with open_lab(1) as lab:
        handled = {*lab.controls.handlers, "skip_step", "full_text"}  # the book and `act` have these two
    idle = [one.name for one in ACTIONS if not (one.is_command or one.tab or one.name in handled)]
    assert idle == [], "give it a `line`, or add its name to `handlers` in kvlab/lab/input_controller.py"


def test_each_write_adds_something_to_the_cart() -> None:
    line = find("put").line
    assert line is not None
    assert (line(view(births()), ""), line(WELL, "")) == ("put cart:42 milk", "put cart:42 milk,bread")


def keys_of(seen: View) -> str:
    return " ".join(action.shown_key or action.key for action in footer(seen))


def test_the_footer_has_the_keys_that_you_need_now() -> None:
    assert keys_of(WELL) == "w g k r p ? q"
    assert keys_of(WOUNDED) == "w g O h k ? q"
    assert keys_of(view(births(), moment=Moment(kind="sim", paused=True))) == "space b n w g ? q"
    assert keys_of(view(births(), tab="load")) == "l k w g p ? q"
    assert keys_of(view(births(), more_keys=("lesson",))) == "w g k p Tab ? q"


def test_the_footer_of_stage_3_says_how_to_add_a_server() -> None:
    assert keys_of(view(births(), stage=3, more_keys=("lesson",))) == "w g k a Tab ? q"
    assert keys_of(view(births(), cut(400), stage=3)) == "w g O h k ? q"


@pytest.mark.parametrize(
    ("stage", "what"), [(3, "ring"), (5, "quorum"), (6, "clocks"), (8, "gossip"), (9, "trees")]
)
def test_one_key_shows_the_mechanism_of_the_stage_and_the_servers_again(stage: int, what: str) -> None:
    line = find("mechanism").line
    assert line(view(births(), stage=stage), "") == f"show {what}"
    assert line(view(births(), [Shown(300, NodeId(""), what)], stage=stage), "") == "show servers"


def test_each_action_has_its_own_word_to_type() -> None:
    for action in ACTIONS:
        if not action.is_command and action.name not in ("command", "save"):
            assert find_word(action.word) is action
            if find_word(action.word, shown="ring") is action:
                with pytest.raises(ScriptError):
                    parse_line(action.word)  # or the lab would take a command away from the cluster
    words = [action.word for action in ACTIONS if action.word]
    assert len(set(words)) == len(words)


def test_an_action_offers_only_nodes_in_the_right_state() -> None:
    assert find("kill").nodes(WOUNDED) == ["n1", "n2", "n4", "n5"]
    assert find("restart").nodes(WOUNDED) == ["n3"]
    freeze = find("pause").line
    assert freeze is not None
    assert (freeze(WOUNDED, "n2"), freeze(WOUNDED, "n1")) == ("resume n2", "pause n1")


@pytest.mark.parametrize(
    ("name", "seen", "why"),
    [
        ("restart", WELL, "no node is dead"),
        ("heal", WELL, "the network is fine"),
        ("partition", WOUNDED, "already"),
        ("step", WELL, "--world sim"),
        ("put", view(births(), ready=False), "still starting"),
        ("slow", view(births(1), stage=1, nodes=1), "one node"),
        ("add", view(births(1), stage=1, nodes=1), "no ring"),
        ("remove", view(births(1), stage=1, nodes=1), "no ring"),
        ("add", view(births(NODES_MAX), nodes=NODES_MAX), "a cluster has at most 12 nodes"),
        ("mechanism", view(births(3), stage=2, nodes=3), "only chapters 3 to 9"),
        ("mechanism", view(births(), tab="load"), "open the picture first"),
        ("earlier", WELL, "no other operation"),
        ("show_messages", view(births(1), stage=1, nodes=1), "sends no messages"),
    ],
)
def test_an_action_says_why_it_does_not_work(name: str, seen: View, why: str) -> None:
    assert why in find(name).refusal(seen)
