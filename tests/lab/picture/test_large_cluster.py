"""The lab with more servers than it can draw: it shows those that the key touches, and says so."""

import re

import pytest

from kvlab.design.loader import declared
from kvlab.facts.ring import shares_of
from kvlab.facts.server_phrases import in_ranges
from kvlab.lab.actions import pictures_of
from kvlab.lab.captions.plain_text import Narrator
from kvlab.lab.prompts import NumberPrompt, SidesPrompt
from tests.lab.headless_lab import Reader
from tests.lab.keyboard import open_lab
from tests.lab.overdraw import no_overdraw

pytestmark = pytest.mark.long

SIZES = ((80, 24), (120, 40), (200, 50))
HUNDRED = [f"n{number}" for number in range(1, 101)]


def cards(keys):
    return set(re.findall(r"[│╎] ?(n\d+) +[●✗]", "\n".join(keys.canvas.text())))


def replicas(keys):
    return keys.controls.view().copies.replicas


def test_cards_are_the_coordinator_and_the_replicas():
    with open_lab(5, nodes=100) as keys:
        assert cards(keys) == {"n1", *replicas(keys)}
        assert "4 of 100 servers: those that cart:42 touches. Tab 5 has all." in keys.screen
        keys.type("get cart:7 via n100")
        assert cards(keys) == {"n100", *replicas(keys)}


def test_twelve_servers_all_have_a_card():
    with open_lab(5, (200, 30), nodes=12) as keys:
        assert len(cards(keys)) == 12
        assert "4 of 14 servers" in keys.press("a a g")


def test_the_simulator_takes_no_server_beyond_a_hundred():
    with open_lab(3, nodes=100) as keys:
        assert "a cluster has at most 100 nodes." in keys.press("a")


def test_a_stand_in_gets_a_card():
    with open_lab(8, nodes=14) as keys:
        keys.type(f"kill {replicas(keys)[0]}", "wait 5s", "put cart:42 eggs")
        (keeper,) = (name for name, hints in keys.model.kept_hints.items() if hints)
        assert cards(keys) == {"n1", keeper, *replicas(keys)}


def test_faults_of_hidden_servers_are_named():
    with open_lab(5, nodes=100) as keys:
        assert "Dead: n57." in keys.press("k 5 7")
        assert "Also dead: n57." in keys.type(f"kill {replicas(keys)[0]}")
        assert "Behind a cut: n99 and n100." in keys.type("partition n99 n100 | others")


def test_a_click_between_two_cards_cuts_the_whole_cluster():
    with open_lab(5, nodes=20) as keys:
        cut = next(action for _, action in keys.clicks() if action.startswith("!partition"))
        keys.do(lambda: keys.controls.act(cut))
        assert sorted(map(len, keys.model.groups)) == [1, 19]


def test_a_key_on_more_servers_than_cards_is_counted():
    with open_lab(declared("docs/designs/chapter_2.py"), nodes=20) as keys:
        assert "8 of 20 servers. cart:42 touches 20." in keys.screen
        assert "and 15 more servers milk is in the store of 20 servers." in keys.press("3")
        keys.press("1")
        assert "2 of 20 servers, with all that cart:7 touches." in keys.type("get cart:7 via n9")


def test_gossip_shows_what_each_server_believes():
    with open_lab(7, nodes=14) as keys:
        assert "✓ “alive”: 12 - not running: 1" in keys.type("kill n2", "show gossip of n14")
        keys.type("kill n14", "wait 5s")
        assert "believes about n14 ✗ dead ✗ “dead”: 12 - not running: 1 n1 ✗ n2 - n3 ✗" in keys.screen


def test_events_of_a_large_cluster_have_no_heartbeat_tables():
    for nodes, rows in ((12, 12), (13, 1)):
        with open_lab(7, nodes=nodes) as keys:
            keys.wait(500)
            assert {len(sent.rows) for sent in keys.model.tables.sent.values()} == {rows}


def test_shares_name_the_largest_and_the_smallest():
    with open_lab(3, nodes=100) as keys:
        screen, shares = keys.type("show ring part=shares"), shares_of(keys.model.ring)
        for extreme in (max, min):
            node = extreme(shares, key=shares.get)
            assert re.search(rf"{node} [█▌]+ [\d.]+% [█▌]+ {shares[node]:.1%}", screen)
        listed = len(re.findall(r"n\d+ [█▌]+ ", screen))
        assert f"The other {100 - listed} lie in between." in screen


def test_tabs_name_the_copies_and_the_servers_in_trouble():
    with open_lab(5, nodes=100) as keys:
        assert " ".join(f"■ {node}" for node in replicas(keys)) in keys.press("3")
        keys.type("kill n100", "slow n99 50ms")
        screen = keys.press("p 7")
        assert "5 of 100 servers" in screen
        assert "n100 ✗ dead" in screen
        assert "CUT n1-n50 | n51-n100" in screen


def test_a_tour_says_that_it_needs_fewer_servers():
    with open_lab(5, nodes=100) as keys:
        assert "The tour needs at most 12 servers." in keys.screen


def test_prompts_name_ranges():
    assert in_ranges(["n1", "n2", *HUNDRED[9:]]) == "n1 n2 n10-n100"
    kill = NumberPrompt("kill", [name for name in HUNDRED if name != "n57"])
    assert kill.prompt.startswith("kill which node? 1-56 58-100 ")
    assert [kill.press(key) for key in "100"] == [None, None, "n100"]
    assert len(NumberPrompt("kill", HUNDRED[::2]).prompt) < 76
    cut = SidesPrompt(HUNDRED)
    cut.click("n57")
    assert cut.prompt.startswith("cut n57 | n1-n56 n58-n100 ")


@pytest.mark.parametrize(
    ("stage", "nodes", "zones"), [(3, 100, 1), (6, 100, 3), (9, 13, 1), ("docs/designs/chapter_9.py", 13, 1)]
)
def test_no_picture_or_tab_draws_over_text(stage, nodes, zones):
    with no_overdraw(), open_lab(declared(stage), nodes=nodes, zones=zones) as keys:
        keys.type("load 100/s for 200ms", f"kill n{nodes}")
        keys.press("p w")
        for keys.controls.size in SIZES:
            for picture in (*pictures_of(keys.controls.view().stage), "ring part=shares", "servers"):
                keys.type(f"show {picture}")
            assert f"of {nodes} servers" in keys.screen
            keys.press("2 3 4 6 7 1")


def test_plain_text_has_one_sentence_for_a_burst_of_beliefs():
    with Reader(7, nodes=20) as reader:
        reader.do("kill n7")
        reader.do("wait 4s")
        narrator = Narrator()
        said = [line for event in reader.run.timeline for line in narrator.take(reader.model, event)]
    assert said[0].endswith("20 servers are up.")
    assert "19 servers have marked n7 as failed" in said[-1]
    assert len(said) <= 6


def test_a_design_is_asked_for_its_placement_on_only_a_few_servers():
    with open_lab(declared("docs/designs/chapter_9.py"), nodes=13) as keys:
        assert [*keys.model.design.placements] == ["n1", "n2", "n3"]
        assert "Believe n9 dead: 12 of 12" in keys.type("kill n9", "wait 3s")
