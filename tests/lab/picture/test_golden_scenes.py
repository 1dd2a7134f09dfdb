"""One picture per scene."""

from __future__ import annotations

from pathlib import Path

import pytest

from kvlab.lab.demo.screen import compose
from kvlab.lab.drawing.theme import Theme
from tests.lab.scenes import SCENES

GOLDEN = Path(__file__).parents[1] / "golden"


@pytest.mark.parametrize("scene", SCENES)
def test_a_scene_looks_like_its_golden_picture(scene: str, golden) -> None:
    drawn = "\n".join(compose(SCENES[scene], (120, 40), Theme()).text()) + "\n"
    tab = SCENES[scene].tab
    name = scene if scene.startswith((tab, "demo", "help")) else f"{tab}-{scene}"
    golden(GOLDEN / f"{name}.txt", drawn)
