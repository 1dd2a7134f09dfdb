"""One picture per scene. After an intended change: make generated-golden"""

from __future__ import annotations

import os
from pathlib import Path

import pytest

from kvlab.lab.demo.screen import compose
from kvlab.lab.drawing.theme import Theme
from tests.lab.scenes import SCENES

GOLDEN = Path(__file__).parents[1] / "golden"


@pytest.mark.parametrize("scene", SCENES)
def test_a_scene_looks_like_its_golden_picture(scene: str) -> None:
    drawn = "\n".join(compose(SCENES[scene], (120, 40), Theme()).text()) + "\n"
    tab = SCENES[scene].tab
    golden = GOLDEN / (f"{scene}.txt" if scene.startswith((tab, "demo", "help")) else f"{tab}-{scene}.txt")
    if os.environ.get("GOLDEN") == "write":
        golden.write_text(drawn, encoding="utf-8")
    assert drawn == golden.read_text(encoding="utf-8")
