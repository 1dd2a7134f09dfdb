"""The moving pictures of the README."""

from __future__ import annotations

from pathlib import Path
from xml.etree import ElementTree

import pytest

from kvlab.lab.drawing import svg
from kvlab.lab.drawing.canvas import Canvas
from kvlab.lab.drawing.theme import Theme
from kvlab.lab.readme_animation import STAGE, movie, slide
from tests.lab.pilot import sim


def test_a_cell_is_written_once_for_all_frames_in_which_it_stays() -> None:
    frames = [Canvas((3, 1), Theme()) for _ in range(4)]
    for frame, text in zip(frames, ("a<", "a<", "ab", "ab"), strict=True):
        frame.put(0, 0, text)
    drawn = svg.animated(frames, 0.5, still=3, title="a & b")
    groups = ElementTree.fromstring(drawn).findall("{*}g")
    shown = [("".join(group.itertext()), group.get("visibility")) for group in groups]
    assert shown == [("<", "hidden"), ("a", None), ("b", None)]
    assert "@keyframes k2{0%{visibility:hidden}50.00%{visibility:visible}" in drawn


@pytest.mark.long
def test_the_movie_writes_on_each_side_of_a_cut_in_less_than_500_kb() -> None:
    driver = sim(STAGE)
    made = movie(driver).encode()
    *_, ann, ben, read = driver.model.operations.values()
    assert [(op.via, op.outcome) for op in (ann, ben)] == [("n1", "ok"), ("n4", "ok")]
    assert set(read.values) == {ann.value, ben.value}
    for drawn in (made, (Path(__file__).parents[2] / "docs/assets/images/lab.svg").read_bytes()):
        assert b"@keyframes" in drawn
        assert len(drawn) < 500_000


@pytest.mark.long
def test_slide_of_the_quorum_in_the_readme_is_what_the_lab_shows_for_the_readers_file():
    drawn = (Path(__file__).parents[2] / "docs/assets/images/lab-mydb.svg").read_text(encoding="utf-8")
    made = svg.animated([slide(5)], 1, still=0, title="")
    assert "mydb_5.py" in "".join(ElementTree.fromstring(made).itertext())
    for picture in (drawn, made):
        assert "inboth" in "".join(ElementTree.fromstring(picture).itertext())
