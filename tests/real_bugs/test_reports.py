"""Each kind of turning point leads a report to a real bug. `python -m bench reports` measures all bugs."""

import pytest

from tests.real_bugs import WRONG
from tests.real_bugs.reports import judged

pytestmark = pytest.mark.long

BUGS = {path.stem: path for path in WRONG}
TURNING_POINTS = {
    "a new role": "isr_stale_promoted",
    "a refusal": "raft_no_leader_is_failed",
    "a late message": "caspaxos_stale_promise",
    "saved data goes back": "zombie",
    "the answer is read": "raft_local_read",
}


@pytest.mark.corpus
@pytest.mark.parametrize("point", TURNING_POINTS)
def test_the_report_shows_the_faulty_line_where_it_did_harm(point):
    assert judged(BUGS[TURNING_POINTS[point]]).harm
