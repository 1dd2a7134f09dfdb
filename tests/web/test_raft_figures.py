"""The figures of stage 10: what readers do, and what the logs, the crowns and the phones then show."""

from __future__ import annotations

import json
import random

import pytest

from kvlab.web.figures import around
from kvlab.web.json_api import ask
from kvlab.web.run_scenario import run

CUT, JOIN = ({"do": do, "cables": around("n1", 3)} for do in ("cut", "join"))
ANN, BEN = ({"do": "press", "phone": owner, "button": "pay"} for owner in ("Ann", "Ben"))
STEP = {"do": "step"}


class Reader:
    """Gets what the page gets. `scene` is the last one."""

    def __init__(self, name):
        self.name = name
        self.ask("begin")

    def ask(self, method, **details):
        self.scene = json.loads(ask(self.name, method, json.dumps(details)))["scenes"][-1]
        self.frame = self.scene["frames"][-1]
        self.pages = {node: server["log"] for node, server in self.frame["servers"].items()}
        self.said = " ".join(one["text"] for one in self.scene["said"])
        return self

    def does(self, *actions):
        for action in actions:
            self.ask("act", action=action)
        return self

    def payments(self, node):
        return [
            (line["text"], "refused" if line.get("refused") else "ink" if line.get("ink") else "pencil")
            for line in self.pages[node]["lines"]
            if "owner" in line
        ]

    def crowns(self):
        return {node: page["term"] for node, page in self.pages.items() if page["role"] == "leader"}

    def phones(self):
        return [(phone["status"], phone["paid"]) for phone in self.frame["phones"].values()]


@pytest.mark.long
def test_one_row_pays_out_130_until_the_payments_say_only_if() -> None:
    reader = Reader("one_row").does({"do": "pay"})
    assert reader.phones() == [("✓ paid $60", 60), ("✓ paid $70", 70)]
    assert "$130 from a $100 card" in reader.said
    reader.ask("turn", on=True)
    assert reader.phones() == [("✓ paid $60", 60), ("✕ not paid", 0)]
    for node in reader.pages:
        assert reader.payments(node) == [("Ann $60", "ink"), ("Ben $70", "refused")]
    assert "the card has $40" in reader.said


def test_the_server_whose_timer_runs_out_wins_with_the_vote_that_flies_to_it() -> None:
    reader = Reader("three_votes").does(CUT)
    [(winner, term)] = [crown for crown in reader.crowns().items() if crown[0] != "n1"]
    [vote] = [flight for flight in reader.scene["flights"] if flight["raft"]["says"] == "vote"]
    assert (term, reader.pages[winner]["votes"]) == (2, [winner, vote["from"]])
    running = {
        one["node"]: one["due"] for one in reader.scene["timers"] if one["t"] <= reader.scene["from_ms"]
    }
    assert running[winner] < min(running[vote["from"]], vote["sent"])


@pytest.mark.long
def test_an_old_leader_keeps_its_crown_but_its_receipt_never_fills() -> None:
    reader = Reader("three_votes").does(CUT, ANN, BEN)
    assert sorted(reader.crowns().values()) == [1, 2]
    receipts = {one["at"] == "n1": (len(one["confirmed"]), one["ok"]) for one in reader.scene["receipts"]}
    assert receipts == {True: (1, False), False: (2, True)}
    assert reader.payments("n1") == [("Ann $60", "pencil")]
    assert reader.phones() == [("? not sure", 0), ("✓ paid $70", 70)]
    reader.does(JOIN)
    assert "n1" not in reader.crowns()
    assert (reader.payments("n1"), reader.pages["n1"]["erased"]["text"]) == ([("Ben $70", "ink")], "Ann $60")


def test_one_server_of_three_gets_no_crown_and_takes_no_payment() -> None:
    reader = Reader("three_votes").does({"do": "kill", "node": "n2"}, {"do": "kill", "node": "n1"})
    assert (reader.crowns(), "none leads" in reader.said) == ({}, True)
    assert "knows no leader" in reader.does(ANN).said


@pytest.mark.long
def test_a_payment_on_two_of_three_servers_is_erased() -> None:
    reader = Reader("pencil_and_ink").does(STEP, STEP, STEP)
    assert [reader.payments(node) for node in reader.pages] == [*2 * [[("Ann $60", "pencil")]], []]
    assert "stays in pencil" in reader.said
    assert "n3's log ends in term 2, and n2's in term 1. So it's a yes." in reader.does(STEP).said
    assert "n2 erases Ann's payment" in reader.said
    reader.does(STEP)
    assert [reader.payments(node) for node in reader.pages] == 3 * [[("Ben $70", "ink")]]
    assert "Ann looks at the card: $30. Ann hasn't paid." in reader.said
    assert reader.phones() == [("just read", 0), ("✓ paid $70", 70)]


@pytest.mark.long
def test_an_entry_of_the_leaders_own_term_saves_the_payment() -> None:
    reader = Reader("pencil_and_ink").ask("turn", on=True).does(STEP, STEP, STEP)
    assert reader.payments("n1") == [("Ann $60", "ink")]
    assert "n2 says no: n3's log is behind" in reader.does(STEP).said
    assert reader.does(STEP).payments("n3") == [("Ann $60", "ink"), ("Ben $70", "refused")]


@pytest.mark.long
@pytest.mark.parametrize("seed", range(6))
def test_whatever_the_reader_does_ink_stays_and_the_card_is_never_overdrawn(seed: int) -> None:
    rng, reader, inked = random.Random(seed), Reader("three_votes"), {}
    actions = [{"do": do, "node": node} for node in reader.pages for do in ("kill", "restart", "restart")]
    actions += [CUT, JOIN, ANN, BEN] * 2
    for done in range(14):
        early = done and rng.random() < 0.4
        past = {"at_ms": reader.scene["from_ms"] + rng.uniform(0, 6), "done": done} if early else {}
        reader.ask("act", action=rng.choice(actions), **past)
        assert reader.said
        assert all(len(one.get("aloud", "")) < 60 for one in reader.scene["said"]), "too long for a bubble"
        assert sum(paid for _, paid in reader.phones()) <= 100
        inked = {} if early else inked  # the reader has changed the past
        for line in (line for page in reader.pages.values() for line in page["lines"] if line.get("ink")):
            assert inked.setdefault(line["index"], line["term"]) == line["term"]


def test_a_film_of_stage_10_shows_the_logs_with_all_keys() -> None:
    text = (
        "cluster stage=10 nodes=3\nelect n1\nput card:7 100\nput cart:42 milk\nput card:7 40 if 99\nwait 1s"
    )
    film = run(text, "logs.scenario")["film"]
    assert film["logs"]
    for server in film["scenes"][-1]["frames"][-1]["servers"].values():
        lines = [(line["text"], line.get("only_if"), line.get("refused")) for line in server["log"]["lines"]]
        assert lines == [("100", None, None), ("cart:42 milk", None, None), ("40", "if 99", True)]
