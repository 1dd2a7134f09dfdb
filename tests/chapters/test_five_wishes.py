"""Chapter 9's table of the five wishes is what the scorecard measures."""

import pytest

from kvlab import scorecard
from kvlab.course.chapters import chapter
from kvlab.world.sim import SimWorld


@pytest.mark.long
@pytest.mark.corpus
def test_table_has_the_scores_of_one_hash_map_and_of_5_and_50_servers():
    scores = []
    for name, config in scorecard.entries([1, 9], seed=1, sizes=[5, 50]):
        world = SimWorld(config)
        scores.append(world.run(scorecard.score(name, world)))
    rows = [
        [f"{score.p99_ms:.0f} ms" for score in scores],
        [f"{score.dead:.0%}" for score in scores],
        [f"x{score.requests:.1f}" for score in scores],
        [f"x{score.data:.1f}" for score in scores],
        ["can't grow" if score.moved is None else f"{score.moved:.0%}" for score in scores],
    ]
    lesson = chapter(9).file("lesson.md").read_text(encoding="utf-8").replace("**", "")
    table = lesson.partition("| we want it to |")[2].splitlines()[2:7]
    assert [line.strip("| ").split(" | ")[1:] for line in table] == rows

    _, five, fifty = scores
    assert "more than six times as much of both" in lesson
    assert min(fifty.requests / five.requests, fifty.data / five.data) > 6
