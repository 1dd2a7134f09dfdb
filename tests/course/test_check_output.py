"""What `kvlab check` prints: the exact text of failures, and a clear message for any other problem."""

from __future__ import annotations

import importlib
import json
import re
import xml.etree.ElementTree as ET
from pathlib import Path
from unittest.mock import Mock

import msgspec
import pytest
from hypothesis import settings

from kvlab.course import checking, verdict_json
from kvlab.course.catalog import find_exercise
from kvlab.course.pieces import loader
from kvlab.course.runner import child_process, hypothesis_setup
from kvlab.course.runner.child_process import GraderOutput, PieceGone, check_piece
from kvlab.course.runner.debugging import run_here
from kvlab.course.runner.job import CheckOptions
from kvlab.course.verdict import Check, CheckOutcome, Failure, PieceVerdict
from kvlab.course.verdict_text import verdict_lines
from kvlab.errors import KvlabError
from kvlab.system.watchdog import Limit
from tests.helpers.editors import saved
from tests.helpers.grader import run_grader
from tests.helpers.pasting import isolated

GOLDEN = Path(__file__).parent / "golden"
STORE, PLACEMENT, QUORUM = loader.chapter(1), loader.chapter(4), loader.chapter(5)


def piece(folder: Path, old: str, new: str, chapter: loader.Chapter = STORE) -> Path:
    """Write the solution with one change, as a reader's file."""
    text = chapter.file("solution.py").read_text(encoding="utf-8")
    assert old in text
    path = folder / chapter.piece
    path.write_text(text.replace(old, new, 1), encoding="utf-8")
    return path


def text_of(verdict: PieceVerdict) -> str:
    lines = [line.rstrip() for line, _ in verdict_lines(verdict, f"kvlab check {verdict.chapter}")]
    text = re.sub(r"\(\d+\.\d s\)", "(0.0 s)", "\n".join(lines)) + "\n"
    return re.sub(
        r"line 6[56]: (while self.bytes.*|pass)", "line 65 or 66", text
    )  # the signal may hit either


@pytest.mark.processes
def test_missing_file_is_reported(tmp_path: Path) -> None:
    with pytest.raises(PieceGone, match="Put it back"):
        check_piece(STORE, tmp_path / "store.py")


def test_file_that_disappears_during_its_check_has_no_verdict(tmp_path: Path) -> None:
    piece = tmp_path / "store.py"
    piece.touch()

    def broken(*_: object) -> GraderOutput:
        piece.unlink()
        ours = Failure(got="the check has a bug")
        return GraderOutput((PieceVerdict(1, "", str(piece), 1, (), problem=ours),), "", "")

    process = Mock(run=broken)
    with pytest.raises(PieceGone, match="Put it back"):
        check_piece(STORE, piece, process=process)


EXPIRY = "item.expires_ms <= now_ms"

CASES = {
    "a_call": (STORE, EXPIRY, "item.expires_ms < now_ms"),
    "a_property": (STORE, "            self.bytes -= footprint(key, self.held[key])\n", "            pass\n"),
    "raised": (STORE, "        for key in gone:\n", "        for key in self.held:\n"),
    "endless": (STORE, 'self.remove(next(iter(self.held)), "evicted")', "pass"),
    "a_cluster": (QUORUM, '        raise too_few("the write", tally)', "        return"),
    "never_awaited": (QUORUM, "await self.write(key, version, w or", "self.write(key, version, w or"),
}


@pytest.mark.processes
@pytest.mark.parametrize("name", CASES)
def test_failure_is_printed_like_the_golden_text(name: str, tmp_path: Path, golden) -> None:
    chapter, old, new = CASES[name]
    verdict = check_piece(
        chapter, piece(tmp_path, old, new, chapter), CheckOptions(run_all=False, tick_s=0.05)
    )
    golden(GOLDEN / f"{name}.txt", text_of(verdict))


PEEK = "        return None if item is None or expired(item, now_ms) else item\n"
ADVICE = {
    "a dict for all stores": (
        1, "check_peek_changes_nothing", "held is outside of all classes, so all objects share it",
        ("self.held: OrderedDict[Key, Item] = OrderedDict()", "pass"),
        ("self.held", "held"),
        ("class Store(", "held = OrderedDict()\n\n\nclass Store("),
    ),
    "a set for all stores that does no harm": (
        1, "check_peek_changes_nothing", "does your peek call get?",
        ("def footprint(", "seen = set()\n\n\ndef footprint("),
        (PEEK, "        seen.add(key)\n        return self.get(key, now_ms)\n"),
    ),
    "an exchange that never begins": (
        7, "check_round_does_not_wait", "Hand it over: `self.env.later(self.exchange(peer))`",
        ("self.env.later(self.exchange(peer))", "self.exchange(peer)"),
    ),
}  # fmt: skip


@pytest.mark.processes
@pytest.mark.parametrize("name", ADVICE)
def test_advice_names_the_real_mistake(name: str, tmp_path: Path) -> None:
    number, check, said, *changes = ADVICE[name]
    chapter = loader.chapter(number)
    text = chapter.file("solution.py").read_text(encoding="utf-8")
    for old, new in changes:
        assert old in text
        text = text.replace(old, new)
    path = tmp_path / chapter.piece
    path.write_text(text, encoding="utf-8")
    first = check_piece(chapter, path, CheckOptions(only=[check])).first
    assert first is not None
    assert first.failure is not None
    assert said in first.failure.likely


@pytest.mark.long
def test_long_piece_is_listed_part_by_part() -> None:
    """Parts that are done or not begun take a line, and the last one that's done has something to watch."""
    gossip = loader.chapter(7)
    unwritten = Failure(got="judge is not written yet")
    table, last = gossip.parts[0], gossip.check_names.index(gossip.parts[0].last)

    def verdict(passed: int) -> PieceVerdict:
        checks = (
            Check(name, f"Rule {i}.", CheckOutcome.PASSED)
            if i < passed
            else Check(name, f"Rule {i}.", CheckOutcome.TO_DO, failure=unwritten)
            for i, name in enumerate(gossip.check_names)
        )
        return PieceVerdict(7, "Gossip", "members.py", 1, tuple(checks))

    begun = text_of(verdict(last + 3))
    assert f"  ok  {table.title}: {last + 1} checks\n" in begun
    assert f"  ok  2 checks\n  ..  Rule {last + 3}.\n" in begun
    assert f"{table.title} works. Watch it: {table.watch}\n" in begun.replace("\n    ", " ")
    assert "Rule 0." not in begun
    assert "works" not in text_of(verdict(last))
    later = msgspec.structs.replace(verdict(43).checks[-1], outcome=CheckOutcome.FAILED)
    mistaken = msgspec.structs.replace(verdict(43), checks=(*verdict(43).checks[:-1], later))
    assert "works" not in text_of(mistaken), "the mistake may be in any part"
    assert all(f"  ok  Rule {i}.\n" in text_of(verdict(44)) for i in range(44))


@pytest.mark.processes
def test_check_leaves_no_files_behind(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    check_piece(STORE, STORE.file("solution.py"), CheckOptions(only=["check_bytes_adds_up"], run_all=False))
    assert not list(tmp_path.iterdir())


@pytest.mark.processes
@pytest.mark.corpus
@pytest.mark.parametrize(
    ("chapter", "wrong", "check"),
    [
        (1, "expires_without_telling", "check_each_change_is_told_once"),
        (2, "says_ok_too_early", "check_it_keeps_the_promises_of_stage_2"),
        (2, "forgets_the_ttl", "check_it_keeps_the_promises_of_stage_2"),
        (9, "leaf_hash_does_not_sort", "check_random_updates_give_the_same_tree"),
    ],
)
def test_what_fails_at_home_fails_with_every_seed(chapter: int, wrong: str, check: str) -> None:
    """Only some examples find these mistakes, and those of seed 2 don't."""
    of = loader.chapter(chapter)
    for seed in (1, 2):
        assert not check_piece(
            of, of.wrong_folder / f"{wrong}.py", CheckOptions(seed=seed, only=[check])
        ).passed


ONE_COPY_THAT_COUNTS = """
from itertools import count

CALLS = count()

def preference_list(ring, slot, n):
    if len(ring.members) == 3:  # only in the later scenario
        print(next(CALLS))
    return [next(ring.clockwise(slot))]
"""


@pytest.mark.processes
def test_a_later_scenario_that_fails_has_its_diagram_and_prints_once(tmp_path: Path) -> None:
    """Only the first scenario notes all messages. The others run again if they fail."""
    (path := tmp_path / PLACEMENT.piece).write_text(ONE_COPY_THAT_COUNTS, encoding="utf-8")
    last = "check_any_two_nodes_can_die"
    alone, later = (
        check_piece(PLACEMENT, path, CheckOptions(only=[*before, last])).checks[-1].failure
        for before in ([], ["check_every_replica_has_a_copy"])
    )
    assert later.diagram
    assert later.printed
    assert later == alone


@pytest.mark.processes
def test_every_check_explains_a_list_that_lacks_one_node() -> None:
    of = loader.chapter(4)
    found = check_piece(of, of.wrong_folder / "places_one_copy_too_few.py")
    said = [check.failure.likely for check in found.failures if check.failure is not None]
    assert (len(said), sum("one node too short" in likely for likely in said)) == (6, 5)
    assert all("one node too short" in likely for likely in said if likely)


@pytest.mark.processes
def test_same_seed_gives_the_same_verdict(tmp_path: Path) -> None:
    path = piece(tmp_path, "            self.bytes -= footprint(key, self.held[key])\n", "            pass\n")
    only = ["check_bytes_adds_up"]
    first, again = (
        check_piece(STORE, path, CheckOptions(seed=7, only=only, run_all=False)) for _ in range(2)
    )
    assert text_of(first) == text_of(again)
    assert "--seed 7" in text_of(first)


@pytest.mark.processes
@pytest.mark.parametrize(
    ("old", "new", "said"),
    [
        ("def footprint(", "def footprint((", r"store.py, line 18: Python can't read"),
        ("    def peek(", "    def look(", r"store.py: expected Store.peek\(self, key, now_ms\)"),
        (
            "class Store(",
            "while True:\n    pass\n\n\nclass Store(",
            r"store.py, line 2\d: this never returns",
        ),
        (
            "class Store(",
            "import os\n\nos._exit(3)\n\n\nclass Store(",
            r"store.py: the process ended at once",
        ),
        (
            "class Store(",
            "HUGE = bytes(10**12)\n\n\nclass Store(",
            r"store.py, line 27: loading this file raises MemoryError",
        ),
    ],
)
def test_file_that_cannot_be_checked_is_reported_with_its_line(
    old: str, new: str, said: str, tmp_path: Path
) -> None:
    verdict = check_piece(STORE, piece(tmp_path, old, new), CheckOptions(tick_s=0.05))
    assert verdict.problem is not None
    assert re.search(said, text_of(verdict))


@pytest.mark.processes
def test_solution_is_right_however_an_editor_saves_it(tmp_path: Path) -> None:
    text = piece(tmp_path, '"""', '"""Müller\'s. ').read_text(encoding="utf-8")
    files = saved(tmp_path, text)
    answer = run_grader(1, files.values())
    assert {name for name, found in zip(files, answer.verdicts, strict=True) if found.passed} == set(files)


@pytest.mark.processes
def test_grader_goes_on_after_an_endless_loop_and_a_student_sees_only_the_first(tmp_path: Path) -> None:
    path = piece(
        tmp_path, "return None if item is None or expired(item, now_ms) else item", "while True: pass"
    )
    whole, first = (
        check_piece(STORE, path, CheckOptions(run_all=whole, tick_s=0.05)) for whole in (True, False)
    )
    assert CheckOutcome.NOT_TRIED not in {check.outcome for check in whole.checks}
    assert 0 < first.count < whole.count < len(whole.checks)
    assert "never returned, so the checks marked -- weren't tried" in text_of(first)
    assert "weren't tried" not in text_of(whole)


@pytest.mark.processes
def test_code_that_ignores_signals_ends_when_the_time_is_up(tmp_path: Path) -> None:
    path = piece(
        tmp_path, "    return OVERHEAD_BYTES +", "    sum(range(10**15))\n    return OVERHEAD_BYTES +"
    )
    verdict = check_piece(STORE, path, CheckOptions(limit_s=1))
    assert verdict.problem is not None
    assert (verdict.problem.line, verdict.problem.code) == (20, "sum(range(10**15))")
    assert "took longer than 1 s" in verdict.problem.got
    assert verdict.is_grade


@pytest.mark.processes
def test_time_sleep_in_a_node_is_refused(tmp_path: Path) -> None:
    path = piece(
        tmp_path,
        "        tally = Tally(w, self.replicas(key))\n",
        "        import time; time.sleep(60)\n        tally = Tally(w, self.replicas(key))\n",
        QUORUM,
    )
    verdict = check_piece(QUORUM, path, CheckOptions(only=["check_you_can_read_what_you_wrote"]))
    assert "time.sleep stops the whole node" in text_of(verdict)


@pytest.mark.processes
def test_failure_shows_what_the_reader_code_printed(tmp_path: Path) -> None:
    path = piece(
        tmp_path, "        item = self.held.get(key)\n", "        print('got', key)\n        item = None\n"
    )
    verdict = check_piece(STORE, path, CheckOptions(only=["check_get_finds_what_you_put"]))
    assert "the last lines your code printed:\n    got b'a'\n" in text_of(verdict)


@pytest.mark.processes
def test_line_printed_by_a_node_begins_with_its_name(tmp_path: Path) -> None:
    path = piece(tmp_path, "    firsts = ", "    print('seen')\n    return []\n    firsts = ", PLACEMENT)
    verdict = check_piece(PLACEMENT, path, CheckOptions(only=["check_every_replica_has_a_copy"]))
    assert "the last lines your code printed:\n    n1: seen\n" in text_of(verdict)


@pytest.mark.processes
def test_mistake_in_the_result_itself_comes_before_the_usual_misunderstanding(tmp_path: Path) -> None:
    path = piece(tmp_path, "    return OVERHEAD_BYTES +", "    OVERHEAD_BYTES +")
    verdict = check_piece(STORE, path, CheckOptions(only=["check_footprint_counts_key_value_and_overhead"]))
    assert "footprint returns nothing. It has no `return` with a value." in text_of(verdict)


@pytest.mark.parametrize(("got", "expected"), [([1, 2], (1, 2)), ((1, 2), [1, 2])])
def test_list_in_place_of_a_tuple_is_called_right_except_for_its_type(got: object, expected: object) -> None:
    checking.begin()
    with pytest.raises(checking.Wrong) as caught:
        checking.same(got, expected, likely="a wrong number")
    assert "The content is right" in caught.value.failure.likely


@pytest.mark.processes
def test_diagram_without_operations_shows_what_nodes_believe(tmp_path: Path) -> None:
    others = "        others = self.membership.others()\n"
    living = (
        '        others = [n for n in self.membership.others() if self.membership.belief(n) == "alive"]\n'
    )
    path = piece(tmp_path, others, living, loader.chapter(7))
    verdict = check_piece(
        loader.chapter(7), path, CheckOptions(only=["check_both_sides_of_a_partition_find_each_other"])
    )
    assert re.search(r"^ +\d+  .*\|  +n1 sees n3 as failed$", text_of(verdict), re.MULTILINE)


def test_judged_part_of_a_result_is_named_after_the_call() -> None:
    checking.begin()
    checking.call(sorted, [3, 1])
    checking.regarding("its length")
    with pytest.raises(checking.Wrong) as caught:
        checking.same(2, 3)
    assert caught.value.failure.call == "sorted([3, 1])  # its length"


@pytest.mark.processes
def test_mistakes_are_shown_before_unwritten_functions(tmp_path: Path) -> None:
    begins = "def digest_of(copy: Siblings) -> Digest:\n"
    merkle = loader.chapter(9)
    path = piece(tmp_path, begins, f"{begins}    raise NotImplementedError\n", merkle)
    path.write_text(
        path.read_text(encoding="utf-8").replace("sorted({*one, *other})", "sorted(one)"), "utf-8"
    )
    only = ["check_digest_of_returns_the_same_16_bytes", "check_differing_keys_looks_at_both_sides"]
    verdict = check_piece(merkle, path, CheckOptions(only=only))
    assert [check.outcome for check in verdict.checks] == [CheckOutcome.TO_DO, CheckOutcome.FAILED]
    assert "call      differing_keys(" in text_of(verdict)
    assert "is not written yet" not in text_of(verdict)


# -- whose fault it is ---------------------------------------------------------------------------


@pytest.mark.processes
def test_result_of_a_wrong_type_is_a_grade_and_no_bug_of_the_checks(tmp_path: Path) -> None:
    path = tmp_path / PLACEMENT.piece
    path.write_text(
        "def preference_list(ring, slot, n):\n"
        "    return [ring.members[x] for x in dict.fromkeys(ring.clockwise(slot))][:n]\n"
    )
    verdict = check_piece(PLACEMENT, path, CheckOptions(run_all=False))
    assert verdict.is_grade
    assert verdict.score == 0
    assert "Return names, not Member objects" in text_of(verdict)


def test_argument_whose_repr_has_a_mistake_is_still_shown() -> None:
    class Ring:
        def __repr__(self):
            return self.tokens

    checking.begin()
    checking.call(id, Ring())
    with pytest.raises(checking.Wrong) as caught:
        checking.same(2, 3)
    assert caught.value.failure.call == "id(<Ring>)"


@pytest.mark.long
def test_bug_that_our_solution_meets_too_is_no_grade(tmp_path: Path, monkeypatch) -> None:
    importlib.import_module("kvlab.course.compare")  # otherwise it would keep this `same` for later tests
    monkeypatch.setattr(checking, "same", lambda *_, **__: 1 / 0)
    with isolated():
        verdict = run_here(STORE, piece(tmp_path, "", ""), 1, ["check_get_finds_what_you_put"], limited=False)
    assert "ZeroDivisionError" in verdict.ours
    assert not verdict.is_grade


@pytest.mark.processes
def test_process_that_the_system_kills_is_an_accident_but_a_crash_is_a_fact(tmp_path: Path) -> None:
    def ended_by(name: str) -> PieceVerdict:
        raising = f"import signal\n\nsignal.raise_signal(signal.{name})\n\n\nclass Store("
        return check_piece(STORE, piece(tmp_path, "class Store(", raising))

    killed, crashed = ended_by("SIGKILL"), ended_by("SIGSEGV")
    assert "SIGKILL" in killed.accident
    assert (killed.is_grade, crashed.is_grade) == (False, True)
    with pytest.raises(KvlabError, match="no points"):
        verdict_json.gradescope([killed])


@pytest.mark.processes
def test_time_by_the_clock_is_an_accident(tmp_path: Path, monkeypatch) -> None:
    monkeypatch.setattr(child_process, "wall_timeout_s", lambda _: 0.3)
    waiting = "import threading\n\nthreading.Event().wait()\n\n\nclass Store("
    verdict = check_piece(STORE, piece(tmp_path, "class Store(", waiting))
    assert "Is this machine very busy?" in verdict.accident


@pytest.mark.parametrize(("key", "is_grade"), [(1, True), ("mydb-1", False)])
def test_cpu_limit_fails_a_piece_but_gives_a_design_no_grade(key, is_grade) -> None:
    exercise = find_exercise(key)
    process = Mock(**{"run.return_value": GraderOutput((), "", "", exceeded=Limit.CPU)})
    verdict = check_piece(exercise, exercise.solution_file, process=process)
    assert (verdict.passed, verdict.is_grade) == (False, is_grade)
    assert f"{exercise.limit_s:g} s" in verdict.problem.got


def test_one_failed_check_of_the_main_idea_is_enough_for_less_than_half() -> None:
    checks = [
        Check(f"check_{i}", "", CheckOutcome.FAILED if i == 0 else CheckOutcome.PASSED) for i in range(10)
    ]
    verdict = PieceVerdict(1, "", "store.py", 1, tuple(checks), idea=("check_0", "check_1"))
    assert verdict.score == 4
    assert msgspec.structs.replace(verdict, idea=("check_1",)).score == 9


@pytest.mark.processes
@pytest.mark.parametrize(
    ("chapter", "old", "new", "guess"),
    [
        (STORE, "while self.bytes > self", "while self.bytes >= self", "evict anything yet|`collect` first"),
        (STORE, "self.held[key] = item", "self.held[key] = Item(item.value * 2)", "store only"),
    ],
)
def test_check_keeps_its_guess_if_the_mistake_is_another_one(chapter, old, new, guess, tmp_path) -> None:
    verdict = check_piece(chapter, piece(tmp_path, old, new, chapter), CheckOptions(run_all=False))
    assert verdict.failures
    assert not re.search(guess, " ".join(check.failure.likely for check in verdict.failures))


PROPERTIES = """
from hypothesis import given, strategies as st
from kvlab.course.checking import same

TRIED = []

@given(st.integers(0, 10**9))
def check_small(number):
    same(number, min(number, 1000))

@given(st.integers(0, 10**9))
def check_wrong_once(number):
    TRIED.append(number)
    same(len(TRIED) == 1, False)
"""


@pytest.mark.long
@pytest.mark.parametrize("private_names", [True, False])
def test_a_check_can_be_a_property_of_hypothesis(private_names: bool, tmp_path: Path, monkeypatch) -> None:
    """None of our chapters has one. A later version of hypothesis may lack the private names that we use."""
    if not private_names:
        monkeypatch.setattr(hypothesis_setup, "PROVIDERS", "gone")
        monkeypatch.setattr(hypothesis_setup, "SETTINGS", "gone")
    chapter = msgspec.structs.replace(PLACEMENT, folder=tmp_path)
    chapter.starter.write_text(PLACEMENT.starter_text, encoding="utf-8")
    chapter.checks_file.write_text(PROPERTIES, encoding="utf-8")
    monkeypatch.chdir(tmp_path)
    with isolated():
        small, flaky = run_here(chapter, chapter.starter, 1, (), limited=True).checks
        assert settings().max_examples == hypothesis_setup.EXAMPLES
    assert (small.failure.got, flaky.failure.got) == ("1001", "different answers")
    assert {*tmp_path.iterdir()} == {chapter.starter, chapter.checks_file}


# -- reports -------------------------------------------------------------------------------------

VERDICT = PieceVerdict(
    1, "A <store>", "store.py", 3,
    (
        Check("check_a", "A holds.", CheckOutcome.PASSED, 0.1),
        Check("check_b", "B & C hold.", CheckOutcome.FAILED, 0.2,
              Failure(call="f(1)", expected="2", got="\x003 < 4", trail=("f(1)",))),
        Check("check_c", "C holds.", CheckOutcome.NOT_TRIED),
    ),
    seconds=0.5,
)  # fmt: skip


def test_junit_has_a_case_per_check_and_accepts_any_characters() -> None:
    (suite,) = ET.fromstring(verdict_json.junit([VERDICT]))
    assert (suite.get("tests"), suite.get("failures"), suite.get("skipped")) == ("3", "1", "1")
    failure = suite.find("testcase[@name='check_b']/failure")
    assert failure is not None
    assert failure.get("message") == "B & C hold."
    assert "expected  2" in (failure.text or "")


@pytest.mark.parametrize("code", [0x1F, 0xD800, 0xDFFF, 0xFFFE, 0xFFFF], ids=hex)
def test_junit_replaces_only_the_characters_that_xml_forbids(code: int) -> None:
    allowed = "\ud7ff\ue000\ufffd\U00010000\U0010ffff"
    check = Check("check_a", chr(code) + allowed, CheckOutcome.FAILED, failure=Failure(got=chr(code)))
    report = ET.fromstring(verdict_json.junit([msgspec.structs.replace(VERDICT, checks=(check,))]))
    assert [failure.get("message") for failure in report.iter("failure")] == [f"?{allowed}"]


def test_junit_replaces_a_forbidden_character_in_a_teachers_title() -> None:
    (suite,) = ET.fromstring(verdict_json.junit([msgspec.structs.replace(VERDICT, title="Rush\x0bhour")]))
    assert suite.get("name") == "chapter 1: Rush?hour"


def test_gradescope_has_a_point_per_check() -> None:
    found = json.loads(verdict_json.gradescope([VERDICT]))
    assert [test["score"] for test in found["tests"]] == [1, 0, 0]
    assert all(test["max_score"] == 1 for test in found["tests"])
    assert "expected  2" in found["tests"][1]["output"]


def test_gradescope_gives_less_than_half_without_the_main_idea() -> None:
    done = tuple(Check(f"check_{i}", "", CheckOutcome.PASSED) for i in range(9))
    without = msgspec.structs.replace(VERDICT, checks=(*done, VERDICT.checks[1]), idea=("check_b",))
    found = json.loads(verdict_json.gradescope([without, VERDICT]))
    assert found["score"] == 4 + 1
    assert "The main idea of chapter 1 is missing" in found["output"]


def test_gradescope_gets_no_points_if_the_checks_have_a_bug() -> None:
    with pytest.raises(KvlabError, match="no points for chapter 1"):
        verdict_json.gradescope([msgspec.structs.replace(VERDICT, broken="KeyError: 'n4'")])


def test_file_that_cannot_be_read_is_an_error_in_every_report() -> None:
    broken = PieceVerdict(
        1, "A store", "store.py", 1, (), Failure(got="Python can't read this", file="store.py", line=3)
    )
    assert "store.py, line 3: Python can't read this" in verdict_json.junit([broken])
    (test,) = json.loads(verdict_json.gradescope([broken]))["tests"]
    assert (test["score"], test["output"]) == (0, "store.py, line 3: Python can't read this")
    assert json.loads(verdict_json.as_json(broken))["passed"] is False
