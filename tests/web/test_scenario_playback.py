"""Scenarios play as films on the site, and each chapter asks a question that a film answers."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import msgspec
import pytest

from kvlab.course.pieces import loader
from kvlab.web import run_scenario as runs
from kvlab.web.publish.predictions import ASKED, guess

ROOT = Path(__file__).parents[2]

STORY = """cluster stage=5 nodes=4 n=3 preset=weak seed=5
put cart:42 milk via n1 w=3
put other x via n1
partition n4 | n1 n2 n3
put cart:42 "milk, bread" via n1
wait 20ms
expect get cart:42 via n4 = milk
"""


def run(text: str) -> Any:
    return runs.run(text, "a scenario")


def servers(scene: Any) -> dict[str, list[str]]:
    return {name: server["has"] for name, server in scene["frames"][-1]["servers"].items()}


def test_a_film_shows_what_each_line_did_to_the_cart() -> None:
    found = run(STORY)
    scenes, rows = found["film"]["scenes"], found["rows"]
    milk, other, cut, bread, waited, read = (scenes[row["scene"]] for row in rows)
    assert servers(milk) == {"n1": ["milk"], "n2": [], "n3": ["milk"], "n4": ["milk"]}
    assert {flight["kind"] for flight in milk["flights"]} == {"ask", "Keep", "Kept", "saved"}
    assert not other["flights"], "the film is about the cart"
    assert cut["frames"][-1]["cuts"] == [("n1", "n4"), ("n2", "n4"), ("n3", "n4")]
    assert bread["frames"][-1]["phones"]["Phone"]["items"] == "milk bread"
    assert {frame["phones"]["Phone"]["items"] for frame in waited["frames"]} == {"milk bread"}
    assert servers(waited)["n4"] == ["milk"]
    assert read["frames"][-1]["phones"]["Phone"]["items"] == "milk"


def test_a_film_has_room_for_a_server_that_joins() -> None:
    scenes = run("cluster stage=3 nodes=3\nput cart:42 milk\nadd n4")["film"]["scenes"]
    assert [scene["frames"][-1]["servers"]["n4"]["up"] for scene in scenes] == [False, False, True]
    assert scenes[0]["frames"][-1]["servers"]["n4"]["state"] == "not added"


def last_frame(*lines: str) -> Any:
    start = "cluster stage=5 nodes=3 durable=on", "put cart:42 milk via n1 w=3"
    return run("\n".join([*start, *lines]))["film"]["scenes"][-1]["frames"][-1]


def test_a_cable_that_is_cut_one_way_is_neither_whole_nor_cut() -> None:
    frame = last_frame("cut from n2 to n1")
    words = "is cut from n2 to n1, but works from n1 to n2"
    assert (frame["cuts"], frame["faulty"]) == (
        [],
        [{"ends": ("n1", "n2"), "words": words, "cut_from": "n2"}],
    )
    frame = last_frame("cut from n2 to n1", "cut from n1 to n2")
    assert (frame["cuts"], frame.get("faulty")) == ([("n1", "n2")], None)
    assert "faulty" not in last_frame("cut from n2 to n1", "heal")


def test_an_unreliable_cable_says_what_it_does() -> None:
    (cable,) = last_frame("slow n1 n2 20ms", "lose n1 n2 30%")["faulty"]
    assert cable == {"ends": ("n1", "n2"), "words": "delays messages and loses 30% of messages"}


def test_a_hold_marks_its_cables_while_it_lasts() -> None:
    hold = "hold all to n2 for 50ms lost"
    assert last_frame(hold)["faulty"] == [
        {"ends": ends, "words": "may lose messages"} for ends in (("n1", "n2"), ("n2", "n3"))
    ]
    assert "faulty" not in last_frame(hold, "wait 1s")


@pytest.mark.parametrize(
    ("lines", "marks"),
    [
        (["pause n2"], {"state": "paused"}),
        (["pause n2", "resume n2"], {}),
        (["add n4", "remove n2"], {"state": "removed"}),
        (["skew n2 +1h"], {"skew": "1 h fast"}),
        (["skew n2 -200ms"], {"skew": "200 ms slow"}),
        (["blackout n2"], {"unknown": True}),
        (["put other x w=3", "kill n2", "restart n2 empty"], {}),
        ([*(f"put k{i} x w=3" for i in range(80)), "kill n2", "restart n2"], {"unknown": True}),
    ],
)
def test_a_card_has_a_mark_for_its_fault(lines: list[str], marks: dict[str, object]) -> None:
    card = last_frame(*lines)["servers"]["n2"]
    assert {name: card[name] for name in ("state", "skew", "unknown") if name in card} == marks


def test_a_wrong_line_is_explained_and_has_no_film() -> None:
    found = run("cluster stage=3\nkill n9")
    assert found["problems"][0]["line"] == 2
    assert "film" not in found


@pytest.mark.long
@pytest.mark.parametrize("chapter", ASKED)
def test_a_lesson_asks_a_question_that_the_simulator_answers(chapter: int) -> None:
    recorded = (ROOT / f"docs/live/figures/guesses/{chapter}.json").read_bytes()
    found = guess(chapter)
    assert json.loads(recorded) == json.loads(msgspec.json.encode(found)), (
        "run `python -m kvlab.web.publish.stills`"
    )
    assert found["answer"] in found["choices"]
    lesson = loader.chapter(chapter).file("lesson.md").read_text(encoding="utf-8")
    choices = "\n".join(f"* {choice}" for choice in found["choices"])
    assert f'<div markdown data-guess="{chapter}">\n\n**{found["text"]}**\n\n{choices}\n\n<span' in lesson


def test_a_run_names_its_servers_as_the_picture_does() -> None:
    found = run("cluster stage=3 nodes=5\nput cart:42 milk via cart:42#out\nkill cart:42#1")
    assert [row["command"] for row in found["rows"]] == ["put cart:42 milk via n2", "kill n1"]
    assert "cart:42#" not in json.dumps(found)


def test_the_phone_of_a_run_shows_its_owner_and_each_item() -> None:
    scenes = run("cluster stage=1\nput cart:42 milk\nput cart:42 milk,bread as ben")["film"]["scenes"]
    phones = [scene["frames"][-1]["phones"]["Phone"] for scene in scenes[1:]]
    assert [(one["title"], one["items"]) for one in phones] == [
        ("Ann's phone", "milk"),
        ("Ben's phone", "milk bread"),
    ]


def test_two_clients_at_one_server_each_get_their_own_answer() -> None:
    film = run("cluster stage=5\nat 0ms put k milk via n1\nat 1ms put k eggs via n1 as ben")["film"]
    phones = [frame["phones"]["Phone"] for scene in film["scenes"] for frame in scene["frames"]]
    saved = {(one["title"], one["items"]) for one in phones if one["state"] == "saved"}
    assert saved == {("Ann's phone", "milk"), ("Ben's phone", "eggs")}


def test_phone_says_when_its_read_found_nothing():
    scenes = run("cluster stage=1\nget cart:42\nput cart:42 milk\nget cart:42")["film"]["scenes"]
    said = [scene["frames"][-1]["phones"]["Phone"]["status"] for scene in scenes[-3:]]
    assert said == ["nothing found", "✓ ok", "just read"]


def test_anns_write_does_not_fly_from_bens_phone() -> None:
    film = run("cluster stage=1\nat 0ms put k milk\nat 0ms get k as ben\nwait 1s")["film"]
    senders = [flight["from"] for scene in film["scenes"] for flight in scene["flights"]]
    assert senders.count("Phone") == 1


def test_a_cable_that_still_works_in_one_direction_is_not_drawn_as_cut() -> None:
    text = "cluster stage=4 nodes=3\ncut from n1 to n2\ncut from n2 to n1"
    scenes = runs.run(text, "cut.scenario")["film"]["scenes"]
    assert [[*map(list, scene["frames"][-1]["cuts"])] for scene in scenes[-2:]] == [[], [["n1", "n2"]]]
