"""How often an explanation tells the act in which a real bug did its harm."""

import pytest

from kvlab.explain.pipeline import explain
from kvlab.script.validate import read_scenario
from tests.explain.pinning import assert_pinned
from tests.explain.sentences import falsehoods
from tests.helpers.seeds import sample
from tests.helpers.variants import design_file, design_files
from tests.real_bugs import HERE, WRONG, cites_the_bug, wrong_acts

pytestmark = pytest.mark.long

PINNED = design_files(HERE / "wrong")
BUGS = [*PINNED, *design_files(HERE / "unseen")]
NOT_TOLD = {
    "isr_watermark_before_cut",
    "raft_commits_old_term",
    "raft_commits_uncompared",
    "orswot_reuses_dot",
    "orswot_skips_equal_vector",
    "shard_acks_before_master",
    "shard_no_resync",
    "zab_acks_before_writing",
    "zab_diff_without_truncate",
    "zab_epoch_before_history",
}


def proof_of(wrong):
    return read_scenario(HERE / "proofs" / f"{wrong.stem}.scenario", trusted=True)


@pytest.mark.sweep
@pytest.mark.parametrize(
    "wrong", [*PINNED, *sample([one for one in WRONG if one not in PINNED], 4)], ids=lambda path: path.stem
)
def test_explanation_is_true_fits_and_tells_the_wrong_act_unless_it_is_known_not_to(wrong):
    """All in one test, because an explanation takes seconds."""
    scenario = proof_of(wrong)
    why = explain(scenario)
    if wrong in PINNED:
        assert_pinned(wrong.stem, why)
    assert falsehoods(scenario, why) == []
    page = why.lines(rows=1000)
    assert len(page) <= 34
    assert max(map(len, page)) <= 80
    if wrong.stem in NOT_TOLD or wrong not in BUGS:
        assert wrong_acts(wrong, scenario)[0], "a miss must not come from a label that never holds"
    if wrong in BUGS:
        assert cites_the_bug(why, wrong, scenario) == (wrong.stem not in NOT_TOLD)


def test_line_of_the_bug_does_not_count_where_it_did_no_harm():
    wrong = design_file(HERE / "wrong" / "raft_commits_old_term")
    scenario = proof_of(wrong)
    why = explain(scenario)
    (line,) = {act.line for act in wrong_acts(wrong, scenario)[0]}
    assert any(line in moment.lines for moment in why.moments)
    assert not cites_the_bug(why, wrong, scenario)


def test_page_on_the_mistakes_has_these_counts():
    told = [wrong.parent.name for wrong in BUGS if wrong.stem not in NOT_TOLD]
    page = (HERE.parent / "pitfalls" / "README.md").read_text(encoding="utf-8")
    assert f"for {told.count('unseen')} of the 10 bugs" in page
    assert f"for {told.count('wrong')} of the 20" in page
