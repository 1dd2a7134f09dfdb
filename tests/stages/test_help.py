"""What the help says about a stage is what the table of stages has."""

import re

import pytest

from kvlab import config_check
from kvlab.check.stage_guarantees import held_to
from kvlab.config import ClusterConfig
from kvlab.errors import UserError
from kvlab.promises import GUARANTEES, LINEAR
from kvlab.settings import SETTINGS
from kvlab.stages import STAGES

WITH_QUORUMS = [stage for stage in STAGES if stage.quorum]


def named_in(text):
    """Return the numbers in "Stages 2 and 7 to 10"."""
    found = re.search(r"[Ss]tages? ((?:\d+| to | and )+)", text)
    spans = re.findall(r"(\d+)(?: to (\d+))?", found[1] if found else "")
    return {number for first, last in spans for number in range(int(first), int(last or first) + 1)}


def promised(number, **settings):
    config = config_check.checked(ClusterConfig(stage=number, **settings))
    return {claim.guarantee for claim in held_to(config, [])}


def test_help_names_the_stages_that_have_a_setting():
    for setting in SETTINGS:
        if setting.needs:
            having = {stage.number for stage in STAGES if getattr(stage, setting.needs)}
            assert named_in(setting.help) == having, setting.name


def test_help_names_a_guarantee_only_with_the_stages_that_promise_it():
    sentences = [(setting, sentence) for setting in SETTINGS for sentence in setting.help.split(". ")]
    claims = [(*pair, name) for pair in sentences for name in GUARANTEES if name in pair[1]]
    assert claims
    for setting, sentence, name in claims:
        having = named_in(setting.help)
        assert named_in(sentence) == {one for one in having if name in promised(one, **{setting.field: True})}


@pytest.mark.parametrize("stage", WITH_QUORUMS, ids=lambda stage: stage.name)
def test_strong_preset_promises_the_last_write_only_where_the_stage_does(stage):
    said = config_check.preset_promise("strong", stage)
    assert ("returns the last" in said) == (LINEAR in promised(stage.number, preset="strong"))
    assert config_check.preset_promise("weak", stage) == config_check.PRESETS["weak"]


def test_refusal_of_small_quorums_promises_nothing_for_larger_ones():
    with pytest.raises(UserError, match=r"r \+ w > n") as raised:
        promised(8, r=1, w=1, read_write_back=True)
    assert LINEAR not in str(raised.value)
