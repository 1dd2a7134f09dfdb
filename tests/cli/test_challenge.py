"""`kvlab check --challenge`, and what a terminal says about the search."""

import json

import pytest
from click.testing import CliRunner
from msgspec.structs import replace

from kvlab.cli import check, main
from kvlab.course.digests import digest
from kvlab.course.mydb.registry import LOAD
from kvlab.course.mydb.step import mydb_step
from kvlab.course.verdict import Challenge, Check, CheckOutcome, CheckStatus, DayAttempt
from kvlab.lab.progress import challenge_search
from kvlab.lab.progress.challenge_search import progress_lines, result_lines

# It keeps no promise, so three servers get through the day at once.
NO_MESSAGES = """
import kvlab

class Store(kvlab.Node):
    async def put(self, key, value):
        pass

    async def get(self, key):
        return None
"""


@pytest.fixture
def run(tmp_path, monkeypatch):
    """Take the checks as done, because they take half a minute."""
    monkeypatch.chdir(tmp_path)
    (file := tmp_path / "mine.py").write_text(NO_MESSAGES)
    step = mydb_step(LOAD)

    def invoke(*options, name=LOAD, outcome=CheckOutcome.PASSED):
        checks = tuple(Check(one, "", outcome, digest=digest(NO_MESSAGES)) for one in step.check_names)
        verdict = replace(step.empty_verdict(file, 1), checks=checks)
        monkeypatch.setattr(check, "check_piece", lambda *_, **__: verdict)
        return CliRunner().invoke(main, ["check", name, "--piece", "mine.py", *options])

    return invoke


def words(result, latest=None):
    return " ".join(" ".join(text for text, _ in result_lines(result, latest, 80)).split())


def test_pass_offers_the_challenge(run):
    assert "kvlab check mydb-load --piece mine.py --challenge" in run().output


@pytest.mark.processes
def test_result_stands_next_to_ours(run):
    done = run("--challenge")
    assert done.exit_code == 0
    assert "your file 3 " in " ".join(done.output.split())
    assert "our solution" in done.output
    assert json.loads(run("--challenge", "--json").stdout)["challenge"]["through"]["servers"] == 3


@pytest.mark.processes
def test_ctrl_c_says_how_far_it_got(run, monkeypatch):
    def interrupted(_of, _passed, _options, process, report):
        process.close()
        report(CheckStatus(attempt=DayAttempt(servers=9)))
        raise KeyboardInterrupt

    monkeypatch.setattr(challenge_search, "challenge_in_a_process", interrupted)
    done = run("--challenge")
    assert done.exit_code == 130
    assert "It was trying 9 servers. 3 to 8 servers are too few." in " ".join(done.output.split())


def test_challenge_needs_its_exercise_and_all_checks(run):
    assert "only mydb-load has a challenge" in run("--challenge", name="mydb-9").stderr
    assert "doesn't go with --only" in run("--challenge", "--only", "scales_out").stderr
    unfinished = run("--challenge", outcome=CheckOutcome.NOT_TRIED)
    assert unfinished.exit_code == 1
    assert "only for a file that passes all checks" in unfinished.stderr


def test_result_says_where_and_why_one_server_less_failed():
    through = DayAttempt(servers=12, is_through=True, p99_ms=181.0, messages_per_request=4.2)
    failed = DayAttempt(servers=11, period="the rush", is_over=True, losses="Most were late.")
    said = words(Challenge(through=through, last_failed=failed))
    assert "your file 12 181 ms 4.2" in said
    assert "With 11 servers, over 1% of the day's customers got no ok. Most were late." in said
    crashed = words(Challenge(through=through, last_failed=replace(failed, problem="n2 crashes.")))
    assert crashed.endswith('"the rush". n2 crashes.')


@pytest.mark.parametrize(
    ("servers", "said"), [(3, []), (4, ["3 servers are too few."]), (5, ["3 to 4 servers are too few."])]
)
def test_progress_names_the_sizes_that_have_failed(servers, said):
    _trying, *lines = progress_lines(DayAttempt(servers=servers), 80)
    assert [text for text, _ in lines] == said
