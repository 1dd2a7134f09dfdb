"""The page about a class counts only what the checks have tried."""

from __future__ import annotations

from pathlib import Path

import pytest

from kvlab.course.pieces import loader
from kvlab.course.verdict import Check, CheckOutcome, Failure, PieceVerdict
from kvlab.grade import batch
from tests.helpers.fake_grading import OUT, grade, said

__all__ = ["grade"]  # a fixture


def checked(chapter: loader.Chapter, piece: Path, *_: object) -> PieceVerdict:
    """Stand in for two checks: the piece says what became of each."""
    if (text := piece.read_text()) == "broken":
        return chapter.empty_verdict(piece, 1, Failure(got="SyntaxError"))
    checks = (
        Check(f"check_{at}", f"Rule {at}.", CheckOutcome(one)) for at, one in enumerate(text.split(","))
    )
    return PieceVerdict(chapter.number, chapter.title, str(piece), 1, tuple(checks))


@pytest.fixture
def about(grade, monkeypatch):
    monkeypatch.setattr(batch, "check_piece", checked)

    def run(*texts: str) -> tuple[str, str]:
        done = grade({f"student {at}/store.py": text for at, text in enumerate(texts)})
        return said(done), (OUT / "class.html").read_text(encoding="utf-8")

    return run


@pytest.mark.long
def test_check_is_counted_among_the_pieces_that_it_could_try(about):
    output, page = about(
        "passed,failed", "passed,passed", "passed,to do", "endless,not tried", "to do,to do", "broken"
    )
    assert "6 handed in <code>store.py</code>: 1 with all points, and 3 with none." in page
    assert '"--part: 50%">1 of 2<td>Rule 1.' in page
    assert '"--part: 25%">1 of 4<td>Rule 0.' in page
    assert "1 of 2: Rule 1." in output


@pytest.mark.long
def test_class_that_has_not_written_the_piece_is_not_told_to_go_on(about):
    assert "Go on" not in about("passed,passed", "to do,to do", "broken")[1]
    assert "Go on" in about("passed,passed")[1]
