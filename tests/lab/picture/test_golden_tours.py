"""One picture of each stage's tour, at 80x24."""

from pathlib import Path

import pytest
from msgspec.structs import replace

from kvlab.config import ClusterConfig
from kvlab.config_check import checked
from kvlab.lab.picture.animation import Film
from kvlab.lab.picture.scene import scene_of
from kvlab.lab.picture.stage_insets import inset_of
from kvlab.trace.cluster_state import Model
from tests.lab.filming import painted
from tests.lab.headless_lab import Reader

GOLDEN = Path(__file__).parents[1] / "golden"
PRESSES = {1: 4, 2: 6, 3: 3, 4: 5, 5: 4, 6: 2, 7: 2, 8: 2, 9: 6, 10: 6}
"""How often to press Enter until the stage shows its idea."""


@pytest.mark.long
@pytest.mark.parametrize("stage", PRESSES)
def test_a_stage_looks_like_its_golden_picture(stage, golden):
    with Reader(stage) as reader:
        for _ in range(1 + PRESSES[stage]):  # the first write needs no Enter
            reader.enter()
        drawn = "\n".join(painted(scene_of(reader.film)).text()) + "\n"
    golden(GOLDEN / f"stage-{stage}.txt", drawn)


@pytest.mark.parametrize("number", range(2, 11))
def test_a_stage_without_a_number_gets_the_inset_of_its_features(number):
    scene = scene_of(Film(Model(checked(ClusterConfig(stage=number)))))
    assert inset_of(replace(scene, stage=replace(scene.stage, number=0))) is inset_of(scene) is not None
