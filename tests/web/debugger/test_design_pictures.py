"""The pictures of the reader's design, next to Run and in the finale's shop."""

import msgspec
import pytest

from kvlab.course.mydb.registry import SOLUTION_NAMES
from kvlab.design.examples import example
from kvlab.usercode import loop_guard
from kvlab.web import figures
from kvlab.web.cluster.design_figure import DesignFigure
from kvlab.web.finale import SHOP
from tests.web.debugger.runs import act, ask, get, on, put

pytestmark = pytest.mark.long

MARKED = "    @kvlab.replicas\n    def replicas(self, key):\n"
CART = "cart:42"
MILK, WAIT = put("milk", key=CART), {"do": "wait"}
"""Our files put this cart on n2, n4 and n5."""


def start(chapter, *done, edit=("", ""), file=None):
    text = example(SOLUTION_NAMES[chapter]).read_text(encoding="utf-8")
    assert edit[0] in text
    return ask(
        "start", file=file or f"mydb_{chapter}.py", text=text.replace(*edit), actions=done, chapter=None
    )


def picture(answer, subject=None):
    pictures = answer["pictures"]
    return next(one for one in pictures["all"] if one["subject"] == (subject or pictures["first"]))


def rows(shown, table=0):
    def words(cell):
        return " ".join(filter(None, [cell.get("text", ""), *cell.get("values", ())]))

    return [[words(cell) for cell in row] for row in shown["tables"][table]["rows"]]


def test_ring_has_the_carts_replicas_and_the_shares():
    ring = picture(start(4, MILK))
    assert [node for _, node in ring["ring"]["stops"]] == ["n2", "n4", "n5"]
    assert next(node for end, node in ring["ring"]["arcs"] if end >= ring["ring"]["place"]) == "n2"
    assert [row[3] for row in rows(ring)] == ["", "replica 1", "", "replica 2", "replica 3"]
    assert sum(row[1]["bar"] for row in ring["tables"][0]["rows"]) == pytest.approx(3)


def test_file_that_hashes_in_another_way_has_only_shares():
    shares = picture(start(4, MILK, edit=("self.hash(key)", "self.hash(key + '!')")))
    assert (shares["title"], shares["ring"], len(rows(shares))) == ("Shares", None, 5)


def test_quorum_shows_which_server_was_in_both():
    done = on("n2", "kill"), MILK, on("n2", "restart"), on("n4", "kill"), get("n1", CART)
    quorum = picture(start(5, *done))
    assert rows(quorum) == [
        ["Write", "", "no answer", "✓ answered", "✓ answered"],
        ["Read", "", "✓ answered", "no answer", "✓ answered"],
        ["", "", "", "", "in both"],
    ]
    assert quorum["sentences"][0] == "Write: 2 of 3 answered `keep` (2 needed)."
    assert quorum["tables"][0]["head"][3]["text"] == "n4 (dead)"


def test_call_without_a_number_waits_for_all():
    (write,) = picture(start(2, MILK), "quorum")["tables"][0]["rows"]
    assert write[1]["answers"] | {"counted": 0} == {"asked": 2, "needs": 2, "counted": 0, "is_ok": True}


def test_siblings_stand_next_to_the_saved_rows_and_the_context():
    siblings = picture(start(6, MILK, put("<b>eggs", "n2", CART, "Ben"), get("n1", CART)))
    assert ["n4, n5", "milk <b>eggs"] in rows(siblings)
    assert ["", "disk['count', 'cart:42'] = 1"] in rows(siblings)
    assert [how for how, _ in rows(siblings, 1)] == ["got back"]


def test_false_belief_is_marked_until_the_server_notices():
    assert rows(picture(start(7, on("n2", "kill"))))[0][:4] == ["n1 believes", "", "alive!", "alive"]
    gossip = picture([act(WAIT), act(WAIT)][-1])
    assert [row[2] for row in rows(gossip)] == ["dead"] * 4
    last = max(row[2]["note"] for row in gossip["tables"][0]["rows"])
    assert gossip["sentences"][0].endswith(f"noticed {' '.join(last.split())}.")
    assert gossip["sentences"][0].startswith("n2 is dead, and n1, n3, n4 and n5 think it's dead.")


def test_stand_in_has_its_copy_until_it_hands_it_back():
    assert rows(picture(start(8, on("n2", "kill"), WAIT, MILK)))[-1][1:] == ["milk", "stand-in"]
    copies = picture([act(on("n2", "restart")), act(WAIT)][-1])
    assert rows(copies) == [[node, "milk", f"replica {at + 1}"] for at, node in enumerate(["n2", "n4", "n5"])]


def test_repair_shows_the_difference_and_then_its_cost():
    assert rows(picture(start(9, on("n2", "cut"), MILK))) == [[CART, "nothing", "milk", "milk"]]
    repair = picture([act(on("n2", "join")), act(WAIT)][-1])
    assert rows(repair)[0] == ["n2", "stored cart:42 milk"]
    assert "s ago, after n" in repair["tables"][0]["rows"][0][1]["note"]
    assert repair["sentences"][0] == "The replicas of the only key agree."
    assert int(next(row[1] for row in rows(repair, 1) if row[0] == "keep()")) > 0


def test_file_of_no_chapter_opens_no_picture_and_gets_only_those_that_are_known():
    pictures = start(2, MILK, file="mine.py")["pictures"]
    assert pictures["first"] is None
    assert [one["title"] for one in pictures["all"]] == ["Copies", "Quorum", "Saved", "Repair"]


def test_questions_of_the_probes_stay_out_of_the_run():
    """This method changes its node, so the probed servers would put the cart elsewhere."""
    counting = f"{MARKED}        self.disk['asked'] = self.disk.get('asked', 0) + 1\n"
    counting += "        if self.disk['asked'] > 500:\n            raise kvlab.Failed('too often')\n"
    found = start(4, MILK, edit=(MARKED, counting))
    assert found["run"]["headline"].endswith("heard ok.")
    assert (found["run"]["has_failed"], found["pictures"]) == (False, None)


def test_cut_cable_stays_cut_until_you_fix_it():
    cable = {"node": "n1", "peer": "n2"}
    found = start(2, cable | {"do": "cut_cable"}, on("n3", "cut"), on("n3", "join"), MILK)
    assert found["shop"]["cut_cables"] == [["n1", "n2"], ["n2", "n1"]]
    assert [row[1] for row in rows(picture(found))] == ["milk", "nothing", "milk"]
    act(cable | {"do": "fix_cable"})
    assert [row[1] for row in rows(picture(act(put("eggs", key=CART))))] == ["eggs"] * 3
    assert act({"do": "cut_cable", "node": "n1", "peer": "n1"}) == {
        "refusal": "There is no cable from n1 to n1."
    }


def test_shop_has_pictures_while_the_news_spreads_and_at_the_end_of_each_scene(tmp_path):
    (file := tmp_path / "mydb_9.py").write_bytes(example(SOLUTION_NAMES[9]).read_bytes())
    shop = DesignFigure(SHOP, file)
    *frames, last = shop.act({"do": "kill", "node": "n2"})["scenes"][0]["frames"]
    tables = [rows(picture(frame, "gossip")) for frame in frames if "pictures" in frame]
    assert [[row[2] for row in table].count("dead") for table in tables] == [0, 1, 2, 3, 4]
    assert "n1, n3, n4 and n5 think it's dead" in picture(last, "gossip")["sentences"][0]
    *_, last = shop.act({"do": "press", "phone": "Ann", "button": "add"})["scenes"][0]["frames"]
    stand_in, _, role = rows(picture(last, "servers"))[-1]
    assert role == "stand-in"
    *_, last = shop.act({"do": "restart", "node": "n2"})["scenes"][0]["frames"]
    server, did = picture(last, "trees")["tables"][0]["rows"][-1]
    assert (server["text"], server["note"]) == (stand_in, "not a replica")
    assert did["text"] == "deleted its copy of cart:42"


def test_shop_reports_a_method_that_loops_for_other_keys(tmp_path, monkeypatch):
    monkeypatch.setattr(loop_guard, "TICKS_MAX", 1)
    loops = f"{MARKED}        while key != {CART!r} and self.me == 'n1': pass\n"
    text = example(SOLUTION_NAMES[4]).read_text(encoding="utf-8")
    (file := tmp_path / "mydb_9.py").write_text(text.replace(MARKED, loops), encoding="utf-8")
    assert "never returns" in DesignFigure(SHOP, file).fault.error


def test_figure_of_a_lesson_has_no_probes():
    figure = figures.make(next(iter(figures.DESIGNS)))
    assert not figure.shop.world.probed
    assert b"pictures" not in msgspec.json.encode(figure.begin())
