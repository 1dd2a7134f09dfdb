"""The figures run the reader's own code."""

from __future__ import annotations

import json
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from kvlab.course.pieces import loader
from kvlab.errors import OwnCodeFailed
from kvlab.web import figures, json_api
from kvlab.web.cluster import simulation

FIGURES = {1: ["one_server", "three_slots"], 2: ["gift_card"], 3: ["moved_keys", "virtual_nodes", "one_copy"],
           4: ["three_copies", "all_or_one"], 5: ["slow_clock"], 6: ["two_phones"], 7: ["one_cable", "rumor"],
           8: ["stand_ins", "halves"], 9: ["lost_note", "trees"]}  # fmt: skip


@pytest.fixture(autouse=True)
def own_engine(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[None]:
    """The engine keeps the reader's code until the page closes. So remove it after each test."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(json_api, "_make", figures.make)
    yield
    simulation.own_code.clear()


def begin(name: str) -> Any:
    return json.loads(json_api.ask(name, "begin"))


def solution(chapter: int) -> str:
    return loader.chapter(chapter).file("solution.py").read_text(encoding="utf-8")


def run(pieces: dict[int, str]) -> None:
    json_api.run_pieces(max(pieces), json.dumps(pieces))


@pytest.mark.long
@pytest.mark.corpus
@pytest.mark.parametrize("chapter", FIGURES)
def test_figures_with_the_solution_show_what_they_show_without_it(chapter: int) -> None:
    before = [begin(name) for name in FIGURES[chapter]]
    run({number: solution(number) for number in range(1, chapter + 1) if number != 2 or chapter == 2})
    assert [begin(name) for name in FIGURES[chapter]] == before


@pytest.mark.long
def test_the_obvious_commit_rule_pays_out_130_in_the_storm() -> None:
    obvious = "def committed(log, term, stored):\n    return max(log.committed, sorted(stored)[1])\n"
    run({10: f"{solution(10)}\n\n{obvious}"})
    begin("pencil_and_ink")
    *_, last = (json_api.ask("pencil_and_ink", "act", '{"action": {"do": "step"}}') for _ in range(5))
    assert "$130 from a $100 card" in last


def test_picture_changes_with_the_reader_s_ring() -> None:
    before = begin("virtual_nodes")
    half = solution(3).replace("range(vnodes * member.weight)", "range(vnodes * member.weight // 2 + 1)")
    assert half != solution(3)
    run({3: half})
    assert len(begin("virtual_nodes")["rings"][-1]["tokens"]) < len(before["rings"][-1]["tokens"])


@pytest.mark.long
def test_kvlabs_functions_stand_in_until_yours_are_written() -> None:
    begun = loader.chapter(3).starter.read_text(encoding="utf-8")
    before = [begin(name) for name in FIGURES[3]]
    run({1: loader.chapter(1).starter.read_text(encoding="utf-8"), 3: f"{begun}\n# mine\n"})
    assert [begin(name) for name in FIGURES[3]] == before


@pytest.mark.parametrize(
    ("chapter", "figure", "broken"),
    [
        (5, "slow_clock", "async def put(*_):\n    1 / 0\nQuorumNode.put = put"),
        (6, "two_phones", "def written(*_):\n    1 / 0"),
    ],
)
def test_servers_say_what_the_reader_s_code_raised(chapter: int, figure: str, broken: str) -> None:
    run({chapter: f"{solution(chapter)}\n{broken}\n"})
    begin(figure)
    action = {"do": "press", "phone": "Ann", "button": "add"}
    said = json_api.ask(figure, "act", json.dumps({"action": action}))
    assert "Your code in n" in said
    assert "ZeroDivisionError" in said or "division by zero" in said


def test_piece_that_is_not_written_is_refused() -> None:
    with pytest.raises(OwnCodeFailed):
        run({3: "tokens = 1"})
