"""A new milestone changes none of our files."""

import pytest

from kvlab.course.mydb import solutions
from tests.dynamo.renumber import renumbered


def files():
    return {(step, at): solutions.solution_text(step, at) for step in (5, 6, 7) for at in range(1, 20)}


@pytest.mark.parametrize("new", [2, 6, 13])
def test_new_milestone_repeats_the_file_before_it(new, tmp_path, monkeypatch):
    before, source = files(), tmp_path / "source.txt"
    source.write_text(renumbered(solutions.SOURCE.read_text(), 6, new))
    monkeypatch.setattr(solutions, "SOURCE", source)
    lines = solutions._read_source_lines.__wrapped__()  # noqa: SLF001
    monkeypatch.setattr(solutions, "_read_source_lines", lambda: lines)
    assert files() == {(step, at): before[step, at - (step == 6 and at >= new)] for step, at in before}


def test_margins_of_other_chapters_keep_their_form():
    assert renumbered("4     |a\n5.2   |b\n", 5, 3) == "4     |a\n5.2-5.3|b\n"
