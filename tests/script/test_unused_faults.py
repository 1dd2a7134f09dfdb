"""A fault that meets no message is reported, so a pass doesn't look like a repair."""

import json

import pytest
from click.testing import CliRunner

from kvlab.cli import main
from kvlab.web import run_scenario as in_a_page
from tests.script.simulated import run

WRITE = "put k a via n1 as w1; wait 50ms"


def idle_lines(lines, chance="named"):
    report = run("\n".join([f"cluster stage=5 nodes=3 chance={chance}", *lines.split("; ")]))
    return [fault.line for fault in report.idle]


@pytest.mark.parametrize(
    ("hits", "misses"),
    [
        ("lose Keep of w1 from n1 to n2", "lose Keep of w2 from n1 to n2"),
        ("lose Keep of w1 from n1 to n2", "lose Keep of w1 from n3 to n2"),
        ("hold Keep to n2 lost", "hold Fetch to n2 lost"),
        ("hold Keep to n2 late=5ms", "hold Keep to n2 share=0% late=5ms"),
        ("hold Keep copies as again", "hold Keep to n1 copies as again"),
        ("cut from n1 to n2", "cut from n3 to n2"),
        ("lose n2 100%", "lose n2 n3 100%"),
        ("slow n2 5ms", "slow n2 n3 5ms"),
        ("duplicate n2 n1 100%", "duplicate n2 n3 100%"),
        ("partition n1 n2 | n3", "partition n1 n2 | n3; heal"),
        ("at 0ms kill n3", "at 0ms restart n3"),
    ],
)
def test_a_fault_is_idle_only_if_it_meets_nothing(hits, misses):
    assert idle_lines(f"{hits}; {WRITE}") == []
    assert idle_lines(f"{misses}; {WRITE}") == [2]


def test_a_fault_gets_no_credit_for_what_happens_before_it_or_after_its_end():
    cut = "cut from n1 to n2"
    assert idle_lines(f"{cut}; heal; {cut}; {WRITE}; heal; {cut}") == [2, 8]
    assert idle_lines(f"partition n1 | n2 n3; partition n1 n2 | n3; {WRITE}") == [2]
    assert idle_lines(f"{WRITE}; lose Keep of w1 from n1 to n2") == [4]


def test_a_line_that_ends_a_fault_is_not_idle():
    assert idle_lines("slow n1 0ms; lose n1 0%; duplicate n1 0%; heal") == []


def test_in_a_scenario_of_your_own_only_lines_that_name_a_message_are_reported():
    assert idle_lines("partition n1 | n2 n3; at 0ms restart n1; hold Keep lost", chance="stream") == [4]


SAVED = "cluster stage=5 nodes=3 chance=named\nlose Fetch of w1 from n1 to n2\nput k a via n1 as w1\n"


def test_a_saved_failure_that_passes_without_its_fault_says_so(tmp_path):
    (tmp_path / "a.scenario").write_text(SAVED)
    arguments = ["run", str(tmp_path / "a.scenario"), "--world", "sim"]
    ran = CliRunner().invoke(main, arguments)
    said = " ".join(ran.output.split())
    assert ran.exit_code == 0
    assert "But line 2 (lose Fetch of w1 from n1 to n2) had no effect" in said
    assert "doesn't show that the bug is gone" in said
    report = json.loads(CliRunner().invoke(main, [*arguments, "--json"]).output.splitlines()[-1])
    assert (report["holds"], report["idle"]) == (True, [2])


def test_a_page_says_so_too():
    assert "But line 2 (lose Fetch" in in_a_page.run(SAVED, "a.scenario")["end"]


def test_many_idle_lines_are_named_by_their_numbers():
    end = in_a_page.run(SAVED + "hold Keep lost\ncut from n1 to n2\n", "a.scenario")["end"]
    assert "But lines 2, 4 and 5 had no effect" in end
