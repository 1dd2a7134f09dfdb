"""The pictures of a reader's file say what it answers and does, also if that's wrong."""

import re

import pytest
from click.testing import CliRunner

from kvlab.cli import main
from kvlab.design.examples import example
from kvlab.design.loader import declared
from kvlab.errors import KvlabError
from kvlab.facts.design.placement import placement_of
from kvlab.facts.design.repair import repair_of
from kvlab.lab.captions.scene_caption import sentence
from kvlab.lab.drawing.theme import Theme
from kvlab.lab.picture.scene import scene_of
from kvlab.lab.tabs.message_rows import arrived
from tests.lab.filming import drawn, filmed, painted
from tests.lab.overdraw import no_overdraw
from tests.mydb.edits import edited

pytestmark = pytest.mark.long

MILK = "put cart:42 milk"
OWNERS = "return self.walk(key)[:N]"
TWO_DEAD = "kill cart:42#1", "kill cart:42#2", "wait 3s"


@pytest.fixture
def shown(tmp_path):
    """Return the picture and the sentence after these lines, on our file of a chapter with these edits."""

    def look(chapter, *lines, edits=None):
        look.film, _ = filmed(
            declared(edited(chapter, edits or {}, tmp_path)), *lines, nodes=5, timeout_ms=200
        )
        return drawn(look.film), sentence(look.film)

    return look


# -- the ring --------------------------------------------------------------------------------------


def test_the_ring_has_the_replicas_and_the_shares(shown):
    picture, said = shown(4, MILK, "show ring")
    assert "0 →" in picture
    assert [picture.count(node) for node in ("n1", "n2", "n4", "n5")] == [1, 3, 3, 3]
    assert re.findall(r"(n\d) replica \d has  milk", picture) == ["n2", "n4", "n5"]
    assert re.search(r"n3  █+ 71% +0\n", picture)
    assert said == "Your code puts cart:42 on n2, n4 and n5. Of 1,000 sample carts, a server gets 50% to 71%."


@pytest.mark.parametrize(
    ("edits", "is_ring", "is_clockwise"),
    [
        ({}, True, True),
        ({"TOKENS = 16": "TOKENS = 1"}, True, True),
        ({"TOKENS = 16": "TOKENS = 200"}, True, False),
        (
            {OWNERS: "return [self.nodes[(self.nodes.index(self.walk(key)[0]) + i) % 5] for i in range(N)]"},
            True,
            False,
        ),
        ({OWNERS: "return sorted(self.nodes, key=lambda node: self.hash(node + key))[:N]"}, False, False),
        ({OWNERS: "return [self.nodes[self.hash(key) % 5]]"}, False, True),
        ({OWNERS: "return ['n1']"}, False, True),
    ],
)
def test_there_is_a_circle_only_if_the_keys_lie_on_one(shown, edits, is_ring, is_clockwise):
    picture, said = shown(4, "show ring", edits=edits)
    sample = placement_of(shown.film.model).sample
    assert (sample.is_ring, sample.is_clockwise, "0 →" in picture) == (is_ring, is_clockwise, is_ring)
    assert len(re.findall(r"n\d .*\d%", picture)) == 5
    assert "ring" not in said


def test_a_method_that_fails_at_the_end_of_the_ring_is_drawn_so(shown):
    _, said = shown(4, "show ring", edits={OWNERS: f"1 / (self.hash(key) < 0.9 * 2**32); {OWNERS}"})
    sample = placement_of(shown.film.model).sample
    assert said == f"On n1, your method fails for {sample.errors} of 1,000 sample carts."
    assert 70 < sample.errors < 130
    assert (sample.owner_at(0.95), bool(sample.owner_at(0.5))) == ("", True)
    assert "!" in drawn(shown.film, theme=Theme(color=False))


def test_servers_with_different_rings_are_named(shown):
    edits = {'f"{node}#{i}"': "f\"{node}#{i}{self.me == 'n3'}\""}
    picture, said = shown(4, "show ring", edits=edits)
    assert re.fullmatch(r"n1 and n3 name different replicas for \d+ of 1,000 sample carts\.", said)
    assert re.search(r"n1's answers(?s:.*)n3\.", picture)
    n1 = shown.film.model.design.placements["n1"].answers[42]
    picture, _ = shown(4, f"{MILK} via n3", "kill n5", "show ring", edits=edits)
    assert re.findall(r"(n\d) replica", picture) == list(shown.film.model.design.placements["n1"].lists[n1])
    assert "The servers disagree on those." in shown(4, MILK, edits=edits)[0]
    assert shown(4, f"{MILK} via n3", "show ring", edits=edits)[1].startswith("n3 and n1 name different")


def test_a_key_outside_the_sample_has_its_replicas_on_the_ring(shown):
    picture, said = shown(4, "put order:1 milk", "show ring")
    assert len(replicas := re.findall(r"(n\d) replica \d has  milk", picture)) == 3
    assert re.findall(r"n\d", said) == replicas


def test_a_sixth_server_takes_its_share_and_the_copies_move(shown):
    fill = [f"put cart:{i} milk" for i in range(12)]
    picture, _ = shown(9, *fill, "show ring", "add n6", "wait 10s")
    placement = placement_of(shown.film.model)
    assert set(placement.new_copies) == {"n6"}
    assert f"{placement.sample.copies['n6']} of 3,000 sample copies must" in picture
    stored = dict(re.findall(r"(n\d)  █.*% +(\d+)\n", picture))
    assert (sum(map(int, stored.values())), stored["n6"] != "0") == (36, True)


def test_a_picture_that_needs_a_mark_names_it_and_claims_nothing_else():
    for subject, mark in (("ring", "@kvlab.replicas"), ("gossip", "@kvlab.alive")):
        with pytest.raises(KvlabError, match=f"kvlab can't see .*{mark}"):
            filmed(declared(example("abd")), f"show {subject}")


# -- quorums ---------------------------------------------------------------------------------------

APART = "kill n5", f"{MILK} via n1", "restart n5", "kill n2", "show quorum", "get cart:42 via n5"


def test_the_servers_picture_counts_the_answers(shown):
    assert "✓ ✓ ○  2 of 3 answered  (2 needed)" in shown(5, MILK)[0]


def test_a_write_along_a_chain_counts_each_link(shown):
    edits = {
        "await self.each(self.replicas(key), self.keep, key, value, need=N)": (
            "await self.pass_on(key, value, self.replicas(key))"
        ),
        "    async def get(": (
            "    async def pass_on(self, key, value, chain):\n"
            "        if self.me in self.replicas(key):\n"
            "            self.store[key] = value\n"
            "        if chain:\n"
            "            await self.call(chain[0], self.pass_on, key, value, chain[1:])\n\n"
            "    async def get("
        ),
    }
    picture, _ = shown(4, MILK, "show quorum", edits=edits)
    assert "Write: 3 of 3 answered `pass_on`, which n2 and n4 passed on." in picture
    assert picture.count("✓ answered") == 3
    assert "answered" not in shown(4, MILK, edits=edits)[0]


def test_a_read_meets_the_write(shown):
    picture, said = shown(5, *APART)
    assert said == "Ann gets milk. The write counted n2 and n4. The read counted n4 and n5. n4 is in both."
    assert picture.count("in both") == 1
    assert "Yes: 2 + 2 > 3" in picture
    assert re.search(r"got  milk +│ +│┃ +milk +┃│ +\(0, None\)", picture)


def test_a_read_with_too_few_answers_misses_it(shown):
    picture, said = shown(5, *APART, edits={"3, 2, 2": "3, 1, 2"})
    assert said == "Ann gets nothing. That misses Ann's [milk], which got an ok. Your file broke its promise."
    assert "in both" not in picture
    assert "No: 1 + 2 = 3" in picture


def test_there_is_no_rule_for_requests_that_ask_different_servers(shown):
    picture, _ = shown(8, MILK, *TWO_DEAD, "show quorum", "get cart:42")
    assert "R + W" not in picture
    assert (picture.count("not asked"), picture.count("the asker")) == (3, 1)


def test_no_server_seems_left_out_when_all_have_restarted(shown):
    picture, _ = shown(8, *TWO_DEAD, MILK, "show quorum", "add n6")
    assert set(shown.film.marks) == {"n1", "n3", "n5"}
    assert "stand-in" in picture
    assert "restarted" not in picture


# -- siblings --------------------------------------------------------------------------------------


def test_siblings_stand_side_by_side_with_the_saved_values(shown):
    picture, said = shown(6, f"{MILK} via n2", "show clocks", "put cart:42 eggs via n4 as ben", "wait 50ms")
    assert "store:  milk  |  eggs  2 siblings" in picture
    assert "disk['cart:42'] = ({('n2', 1): 'milk', ('n4', 1): 'eggs'}" in picture
    assert re.search(
        r"Ben wrote  eggs.*\n +sent the context None\n +got the context  \(\{'n4': 1\}, \[\]\)", picture
    )
    assert said == "Ben hears ok. n2, n4 and n5 keep 2 values of cart:42 side by side, as siblings."


def test_a_file_that_drops_a_sibling_has_one_value(shown):
    edits = {"self.store[key] = tuple(siblings.values())": "self.store[key] = tuple(siblings.values())[-1:]"}
    picture, said = shown(6, MILK, "put cart:42 eggs via n4 as ben", "show clocks", edits=edits)
    assert "siblings" not in picture
    assert said == "n2, n4 and n5 have one value of cart:42: eggs."


# -- beliefs ---------------------------------------------------------------------------------------


def test_a_death_is_noticed_after_a_while_and_a_return_spreads(shown):
    picture, said = shown(7, "show gossip", "wait 1s", "kill n3", "wait 3s")
    assert len(re.findall(r"n\d  ░+█+ +dead  at 1\.\d s", picture)) == 4
    assert "!" not in picture
    assert re.fullmatch(r"n3 is dead, and n1, n2, n4 and n5 think it's dead\. .* after 1\.\d s\.", said)
    picture, said = shown(7, "show gossip", "kill n3", "wait 3s", "restart n3", "wait 3s")
    assert len(re.findall(r"alive  at 0\.\d s, told by n\d", picture)) == 4
    assert said == "n3 is running, and n1, n2, n4 and n5 think it's alive."


def test_a_server_that_starts_later_is_not_said_to_have_noticed_late(shown):
    _, said = shown(7, "kill n2", "kill n4", "wait 3s", "restart n2", "wait 3s", "show gossip of n4")
    assert said == "n4 is dead, and n1, n2, n3 and n5 think it's dead."


def test_false_beliefs_are_drawn_as_they_are(shown):
    picture, _ = shown(7, "show gossip", "kill n3", "wait 3s", edits={"< DEAD_MS": "< DEAD_MS * 100"})
    assert picture.count("alive!") == 4
    picture, said = shown(7, "partition n1 | others", "wait 3s", "show gossip")
    assert picture.count("dead!") == 8
    assert said == "n1 is running, but n2, n3, n4 and n5 think it's dead."


# -- stand-ins and repair --------------------------------------------------------------------------

BACK = "restart n2", "restart n4", "wait 5s"


def test_a_stand_in_is_marked_until_it_has_handed_back(shown):
    picture, said = shown(8, *TWO_DEAD, MILK)
    assert re.search(r"stand-ins  n1  n3(?s:.*)Believe n4 dead: ●●● 3 of 3", picture)
    assert len(re.findall(r"│ +stand-in +│", picture)) == 2
    assert said.endswith("n1 and n3 stand in for replicas.")
    picture, said = shown(8, *TWO_DEAD, MILK, *BACK)
    assert "stand-in" not in picture
    assert re.fullmatch(r"n[13] deletes its copy of cart:42\. All replicas have it\.", said)


def test_a_stand_in_that_deletes_too_early_or_never_is_shown(shown):
    never_sends = {"await self.call(peer, self.keep, key, self.disk[key])": "pass"}
    _, said = shown(8, *TWO_DEAD, MILK, *BACK, edits=never_sends)
    assert said.endswith("while n2 and n4 have something else, or nothing.")
    picture, _ = shown(8, *TWO_DEAD, MILK, *BACK, edits={"if not self.hints[key]:": "if False:"})
    assert len(re.findall(r"│ no replica │", picture)) == 2


def test_an_old_hint_or_a_former_replica_is_no_stand_in(shown):
    keeps_hints = {"await self.hand_back(peer)": "pass"}
    _, said = shown(8, *TWO_DEAD, MILK, *BACK, "put cart:42 bread", edits=keeps_hints)
    assert said.endswith("have bread. n1 and n3 have copies, but are not replicas.")
    picture, _ = shown(7, *(f"put cart:{i} milk" for i in (0, 42)), "add n6", "get cart:0")
    assert ("no replica" in picture, "stand-in" in picture) == (True, False)


def test_each_side_of_a_cut_has_its_stand_in(shown):
    cut = "partition n1 n2 | others", "wait 3s"
    _, said = shown(8, *cut, f"{MILK} via n1", "put cart:42 eggs via n4 as ben")
    assert said.endswith("n1 and n3 stand in for replicas.")


def test_the_table_of_replicas_also_has_a_stand_ins_copy(shown):
    picture, _ = shown(8, *TWO_DEAD, MILK, "show trees")
    assert re.search(r"cart:42 +\(milk\) +nothing +\(milk\) +nothing +milk", picture)


MISSED = MILK, "partition n2 | others", "put cart:42 bread", "wait 300ms", "show trees"


def test_a_repair_has_its_messages_and_bytes(shown):
    picture, said = shown(9, *MISSED)
    assert re.search(r"cart:42 +· +milk +· +bread +bread", picture)
    assert said == "The replicas of the only key differ."
    picture, said = shown(9, *MISSED, "heal", "wait 5s")
    assert re.search(r"n2 stored cart:42 =  bread   after n[45] called keep", picture)
    counts = re.findall(r"^ (?:hear|hashes|keep) +(\d+) message", picture, re.MULTILINE)
    assert f"in use: {sum(map(int, counts))} messages" in said
    assert said.startswith("With no request, 1 copy was stored.")
    assert said.endswith("The replicas of the only key agree.")


def test_replicas_that_never_repair_go_on_differing(shown):
    picture, _ = shown(8, *MISSED, "heal", "wait 5s")
    assert "The replicas of the only key differ." in picture
    assert "with no request" not in picture


# -- all pictures ----------------------------------------------------------------------------------


def test_back_at_the_servers_the_sentence_is_about_them(shown):
    assert shown(5, MILK, "show ring", "show servers")[1] == "n2, n4 and n5 have one value of cart:42: milk."


def test_what_the_lab_has_forgotten_is_not_said_to_be_missing_or_equal(shown):
    flood = MILK, "load 400/s for 500ms fill=order:", "get cart:42"
    assert shown(5, *flood, "show clocks")[1].startswith("kvlab remembers only each server's last 64 keys")
    assert shown(5, *flood, "show trees")[1] == "The running replicas agree on all their keys."
    model = shown.film.model
    known = [key for key, nodes in model.placed.items() if all(key in model.items[node] for node in nodes)]
    assert repair_of(model, b"cart:42").compared == len(known)
    missed = "kill n4", MILK, "restart n4", flood[1], "show trees"
    assert shown(5, *missed)[1] == "n4 differs from n2 and n5."


def test_background_calls_keep_off_a_request(tmp_path):
    scenes = []
    film, _ = filmed(declared(edited(9, {}, tmp_path)), MILK, "wait 20s", nodes=5, each_frame=scenes.append)
    assert any(scene.chatter for scene in scenes)
    for scene in scenes:
        cables = {frozenset((one.sender, one.to)) for one in scene.flights}
        assert not any(scene.busy or frozenset((one.sender, one.to)) in cables for one in scene.chatter)
    assert not film.moves, "they stand still, so an idle lab seldom draws"
    assert {row.why for row in arrived(film.model)[:6]} == {"put 1"}


@pytest.mark.parametrize("nodes", [3, 12])
def test_each_picture_fits_any_window(nodes):
    lines = [
        MILK,
        "put cart:42 '\\x1b[2J,牛奶' via n2 as ben",
        "kill n3",
        "wait 2s",
        "get cart:42",
        "restart n3 empty",
    ]
    lines = [line.replace("'", '"') for line in (*lines, "wait 2s")]
    film, _ = filmed(declared(example("dynamo")), *lines, nodes=nodes)
    film.advance(10)
    for subject in ("servers", "ring", "quorum", "clocks", "gossip", "trees"):
        film.show(type(film.model.shown)(film.model.at_ms, "", subject))
        for size in ((20, 5), (60, 12), (80, 19), (120, 35)):
            for theme in (Theme(), Theme(color=False, ascii=True)):
                with no_overdraw():
                    text = "".join(painted(scene_of(film), size, theme).text())
                assert text.isprintable()
                assert not theme.ascii or text.isascii()


def test_a_recording_has_the_same_pictures(tmp_path):
    (scenario := tmp_path / "day.scenario").write_text(
        "\n".join([f"cluster stage={edited(9, {}, tmp_path).name} nodes=5", *MISSED, "show ring", "add n6"])
    )
    recording = str(tmp_path / "day.kvlab")
    assert (
        CliRunner().invoke(main, ["run", str(scenario), "--world", "sim", "--record", recording]).exit_code
        == 0
    )
    said = CliRunner().invoke(main, ["replay", recording, "--plain"]).output
    assert "The replicas of the only key differ." in said
    assert "Your code puts cart:42 on n2, n4 and n5." in said
    assert said.count("kvlab stops all servers") == 1
    assert "gets keep" not in said, "what a server finds on its disk came with no message"
