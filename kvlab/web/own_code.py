"""Run the reader's own pieces in the book's figures. Only a worker that has kvlab's source can do that."""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path
from typing import Any

from kvlab.config import OwnCode
from kvlab.course.pieces import loader
from kvlab.stages import find
from kvlab.web.cluster import simulation


def own_code(stage: int, texts: Mapping[int, str]) -> OwnCode | None:
    """Let every node run these texts in place of kvlab's pieces, by chapter. Raises PieceError.

    kvlab's code stands in for functions that aren't written yet. None: nothing is written.
    """
    files = {}
    for number, text in texts.items():
        chapter = loader.chapter(number)
        if text != chapter.starter.read_text(encoding="utf-8"):
            files[number] = Path(chapter.piece).resolve()
            files[number].write_text(text, encoding="utf-8")
    return loader.all_own_code(stage, files, completed=True) if files else None


def figures_with(stage: int, texts: Mapping[int, str]) -> Any:
    """Return the module `kvlab.web.figures` with these pieces in it, by chapter. Raises PieceError.

    Figures that draw a ring or a tree use the reader's. Clusters of this stage run the reader's code in each
    server.
    """
    simulation.own_code.clear()
    if (code := own_code(stage, texts)) is not None:
        simulation.own_code[stage] = code
    files = code.files if code else {}
    return loader.copies_with(find(stage), files, completed=True).module("kvlab.web.figures")
