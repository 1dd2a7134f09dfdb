"""Ann and Ben: who acts, at which server, with which context, and what the lab counts."""

import re

import pytest

from kvlab import Cluster
from kvlab.lab.drawing.theme import BAD
from kvlab.lab.sample_writes import next_value
from kvlab.lab.screen.tally_row import tally_line
from kvlab.stages import STAGES
from tests.lab.keyboard import LARGE, open_lab
from tests.monitor.files import READS_ONE, saved


def values(keys):
    return {keys.model.holdings(node).values(b"cart:42") for node in ("n2", "n3", "n4")}


@pytest.mark.long
def test_keys_alone_make_two_siblings_show_them_and_resolve_them():
    with open_lab(6) as keys:
        assert "O opposite" in keys.press("p")
        assert "Ann is at n2, and Ben at n3, across the cut" in keys.press("O")
        assert "Press W twice, for W = 1." in keys.press("w")
        keys.press("W W c g w h")
        assert "These are siblings" in keys.press("g")
        assert "w merges them" in keys.screen
        assert {frozenset(one) for one in values(keys)} == {frozenset((b"milk,bread", b"milk,eggs"))}
        assert "Ben had read both siblings" in keys.press("w")
        assert values(keys) == {(b"milk,bread,eggs",)}


@pytest.mark.long
def test_ann_keeps_her_context_at_another_server_and_a_saved_script_does_too():
    with open_lab(6) as keys:
        keys.press("V 5 w w")
        assert keys.lines[1:] == [
            "put cart:42 milk,bread via n5 roaming",
            "put cart:42 milk,bread,eggs via n5",
        ]
        assert values(keys) == {(b"milk,bread,eggs",)}
    with Cluster(6) as cluster:
        cluster.run("\n".join(keys.lines))
        assert cluster.get("cart:42").value == "milk,bread,eggs"


@pytest.mark.long
def test_a_customer_whose_server_dies_stays_on_their_side():
    with open_lab(5) as keys:
        keys.press("p c V 2 k 2 g")
        assert keys.lines[-1] == "get cart:42 via n1 as ben"


@pytest.mark.long
def test_a_click_chooses_the_customer_and_then_their_server():
    with open_lab(6) as keys:
        assert "▶ Ben" in keys.click("Ben")
        assert "connect Ben to which node?" in keys.click("Ben")
        assert "Ben now talks to n4." in keys.click("n4")
        assert "w Ben writes" in keys.press("g")
        assert keys.lines[-1] == "get cart:42 via n4 as ben"


@pytest.mark.parametrize(
    ("keys_pressed", "why"),
    [
        ("O", "the network has no two sides"),
        ("p O O", "on opposite sides already"),
        ("p k 1 k 2 O", "only one side"),
    ],
)
def test_opposite_sides_says_why_it_cannot_work(keys_pressed, why):
    with open_lab(5) as keys:
        assert why in keys.press(keys_pressed)


@pytest.mark.long
@pytest.mark.parametrize("stage", [stage.number for stage in STAGES if stage.nodes_max > 1])
def test_each_stage_takes_a_write_from_each_side(stage):
    with open_lab(stage) as keys:
        keys.press("p O w c w")
        ann, ben = list(keys.model.operations.values())[-2:]
        assert (ann.client, ben.client) == ("", "ben")
        assert (ann.via in keys.model.groups[0], ben.via in keys.model.groups[1]) == (True, True)


@pytest.mark.long
@pytest.mark.parametrize(
    ("stage", "pressed", "advice"),
    [
        (5, "p O g", "n1 reaches too few servers. Press R twice, for R = 1."),
        (5, "P 1 enter w", "No replica is on Ann's side. P cuts elsewhere, and h heals."),
        (5, "k 2 k 3 k 4 w", "r restarts a server."),
        (5, "z 2 z 3 z 4 w", "z wakes a server up."),
        (4, "p w", "V moves Ann to another server, and h heals the network."),
        (2, "p w", "X starts over with AP, which takes such a write."),
    ],
)
def test_a_refusal_names_the_key_that_helps(stage, pressed, advice):
    with open_lab(stage) as keys:
        assert advice in keys.press(pressed)


@pytest.mark.long
@pytest.mark.parametrize(
    ("stage", "lines", "advice"),
    [
        (6, ["put cart:42 eggs as ben"], "g reads the siblings. Then w merges them."),
        (2, ["put card:7 0"], "The card is empty. A write now loads it with $100."),
        (
            2,
            ["partition n1 | n2 n3", "put cart:42 eggs via n2", "get cart:42 via n1"],
            "The last write got no ok. A read may miss it, and doesn't count as old.",
        ),
        (
            5,
            ["partition n2 | others", "put cart:42 eggs via n3", "heal", "get cart:42 via n2 r=1"],
            "The read has repaired a copy. g reads again.",
        ),
    ],
)
def test_an_ok_that_may_surprise_says_what_to_do_or_why(stage, lines, advice):
    with open_lab(stage) as keys:
        assert advice not in keys.type(*lines[:-1], "wait 1ms")
        assert advice in keys.type(lines[-1])


@pytest.mark.long
def test_a_read_names_the_answers_that_counted_and_a_request_its_own_quorum():
    with open_lab(6, LARGE) as keys:
        assert "N=3 W=3 via n3" in keys.press("W w")
        screen = keys.press("V 2 g")
    assert "N=3 R=2 via n2" in screen
    assert re.search(r"3 of 3 answered \(n2 and n\d counted\)", screen)


@pytest.mark.long
def test_the_death_of_the_only_copy_is_no_comfort_and_no_read_helps():
    with open_lab(5, w=1) as keys:
        keys.type("partition n3 | others", "put cart:42 eggs via n3")
        assert "n3 is dead. [eggs] got an ok, but no server has it now." in keys.press("k 3")
        screen = keys.press("h r 3 V 3 g")
    assert "is lost" in screen
    assert "g reads again" not in screen


@pytest.mark.long
def test_a_copy_with_a_replaced_sibling_and_a_new_one_is_only_partly_old():
    with open_lab(6, (120, 40)) as keys:
        screen = keys.press("p O W W w c w")
    assert (screen.count("partly old"), screen.count("old copy")) == (2, 0)


@pytest.mark.long
def test_two_siblings_on_a_small_card_do_not_look_like_one_cart():
    with open_lab(6) as keys:
        assert keys.press("p O W W w c w").count("and also") == 2


def test_a_read_of_one_value_gets_no_advice():
    with open_lab(6) as keys:
        assert "merges" not in keys.press("g")


@pytest.mark.long
def test_a_fresh_cluster_begins_with_ann():
    with open_lab(2) as keys:
        keys.press("c X w")
        assert keys.lines == ["put cart:42 milk", "put cart:42 milk,bread"]


def test_ben_pays_from_a_gift_card_that_he_has_not_read_yet():
    with open_lab(6) as keys:
        keys.type("put card:7 100")
        keys.press("c w")
        assert keys.lines[-1] == "put card:7 80 via n5 as ben"


@pytest.mark.long
def test_narrow_row_keeps_the_bad_news():
    with open_lab(5, r=1, w=1) as keys:
        keys.press("p O w c g")
        rows = ["".join(span.text for span in tally_line(keys.controls.view(), width)) for width in (30, 10)]
    assert re.fullmatch(r"\d answered · 1 old · 0 lost", rows[0])
    assert rows[1] == "1 old"


@pytest.mark.parametrize(
    ("known", "merges", "value"),
    [
        ([b"eggs", b"tea"], True, "eggs,tea"),
        ([b"tea", b"coffee"], True, "coffee,tea"),
        ([b"eggs,tea"], True, "milk,eggs,tea"),
        ([b"hello"], True, "milk"),
        ([b"hello", b"world"], False, "milk"),
    ],
)
def test_merge_keeps_items_that_the_reader_has_typed(known, merges, value):
    assert next_value(b"cart:42", known, merges=merges) == value


@pytest.mark.long
def test_only_a_count_of_bad_answers_is_red():
    with open_lab(5, r=1, w=1) as keys:
        keys.press("p O w c g")
        line = tally_line(keys.controls.view(), 80)
    assert [span.text for span in line if span.fg == BAD] == ["1 old"]


@pytest.mark.long
def test_a_tour_gives_no_advice_and_keeps_no_count_while_all_is_well():
    with open_lab(4) as keys:
        screen = keys.press("enter enter enter enter")
    assert "gets no ok" in screen
    assert "restarts a server" not in screen
    assert "refused" not in screen


@pytest.mark.long
def test_the_count_compares_cp_and_ap_after_the_same_cut():
    with open_lab(2) as keys:
        keys.press("p O")
        keys.wait(5000)
        assert "1 answered · 2 refused · 0 old · 0 lost" in keys.press("w c w")
        keys.press("X y p O w c w h")
        assert "3 answered (CP: 1) · 0 refused (CP: 2) · 0 old (CP: 0) · 1 lost (CP: 0)" in keys.wait(5000)


@pytest.mark.long
def test_a_stale_read_of_a_chapters_file_is_marked_on_the_card(tmp_path):
    with open_lab(saved(tmp_path, *READS_ONE)) as keys:
        keys.type("show servers")
        screen = keys.press("P 2 enter V 4 w V 2 g")
        assert "your file chooses how many answers it needs" in keys.press("W")
    assert "✗ old value" in screen
    assert "✓ read" not in screen
    assert "That misses Ann's [milk, bread], which got an ok. Your file broke its promise." in screen


@pytest.mark.parametrize(
    ("key", "known", "options", "value"),
    [
        (b"cart:42", [], {}, "milk"),
        (b"cart:42", [b"\xff"], {}, "milk"),
        (b"cart:42", [b"milk"], {"is_ben": True}, "milk,eggs"),
        (b"cart:42", [b"milk"], {"everywhere": [b"milk,bread"]}, "milk,eggs"),
        (b"cart:42", [b"milk,bread", b"milk,eggs"], {}, "milk,bread,eggs,butter"),
        (b"cart:42", [b"milk,bread", b"milk,eggs"], {"merges": True}, "milk,bread,eggs"),
        (b"cart:42", [b"milk,bread,eggs,butter"], {"merges": True}, "milk"),
        (b"card:7", [b"$40"], {"is_ben": True}, "$20"),
        (b"card:7", [b"40"], {"everywhere": [b"40", b"30"]}, "35"),
        (b"card:7", [b"10"], {"is_ben": True}, "0"),
        (b"card:7", [b"0"], {}, "100"),
    ],
)
def test_what_a_customer_writes_next(key, known, options, value):
    assert next_value(key, known, **options) == value


@pytest.mark.parametrize(("stage", "rows"), [(2, (True, False)), (4, (False, False)), (5, (False, True))])
def test_the_first_page_of_help_has_the_chapters_own_keys(stage, rows):
    with open_lab(stage) as keys:
        screen = keys.press("question_mark")
        assert ("X Start over" in screen, "W R Change" in screen) == rows
        assert ("o See the ring" in screen) == (stage > 2)


@pytest.mark.long
def test_a_read_that_finds_the_write_without_an_ok_gets_no_excuse():
    with open_lab(2) as keys:
        screen = keys.type("partition n1 | n2 n3", "put cart:42 eggs via n2", "get cart:42 via n2")
    assert "Ann gets eggs" in screen
    assert "may miss it" not in screen


@pytest.mark.long
def test_an_error_that_no_cut_and_no_dead_replica_explains_gets_no_advice():
    with open_lab(5) as keys:
        screen = keys.type("kill n5", "lose n3 100%", "put cart:42 eggs via n3")
    assert "gets no ok" in screen
    assert "restarts a server" not in screen


@pytest.mark.long
def test_stand_ins_count_toward_the_quorum_that_the_advice_names():
    with open_lab(8, w=3) as keys:
        assert "Press W twice, for W = 2." in keys.press("p w")
