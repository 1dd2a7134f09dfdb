"""A failure leads to the mistake: its tip names it, and the editor opens there."""

import re

import pytest

from kvlab.course.chapters import chapter, chapters
from kvlab.course.pieces.error_hints import of_another_kind
from kvlab.course.pieces.fallbacks import unwritten
from kvlab.course.runner.job import CheckOptions
from kvlab.course.runner.piece_checker import PieceChecker
from tests.helpers.pasting import isolated

pytestmark = pytest.mark.long


def first_failure(of, path, check):
    with isolated():
        return (
            PieceChecker(of, path, CheckOptions(only=[check], shrink=False, tick_s=0, restricted=False))
            .verdict()
            .first.failure
        )


@pytest.fixture
def failure_with(tmp_path):
    def changed(number, old, new, check):
        """Return how our solution fails with this change, and the line at which the editor opens."""
        of = chapter(number)
        text = of.file("solution.py").read_text(encoding="utf-8")
        assert text.count(old) == 1
        (path := tmp_path / of.piece).write_text(text := text.replace(old, new), encoding="utf-8")
        failure = first_failure(of, path, f"check_{check}")
        return failure, text.split("\n")[failure.edit_line - 1]

    return changed


@pytest.mark.corpus
@pytest.mark.parametrize(
    ("number", "code", "call", "check"),
    [
        (2, "= await self.ready()", "self.ready()", "a_restarted_node_asks_the_others_first"),
        (2, "  await self.ready()", "self.ready()", "a_node_that_has_just_started_takes_writes"),
        (5, "await self.timestamp(", "self.timestamp(...)", "you_can_read_what_you_wrote"),
        (5, "await self.read(", "self.read(...)", "a_client_never_gets_a_tombstone"),
        (7, "await self.env.ask(", "self.env.ask(...)", "exchange_sends_a_table_and_reads_the_answer"),
        (8, "await send(", "send(...)", "hand_back_forgets_what_the_owner_confirmed"),
    ],
)
def test_call_without_await_is_named_with_its_line(number, code, call, check, failure_with):
    failure, line = failure_with(number, code, code.replace("await ", ""), check)
    assert f"`{call}` never runs" in failure.likely
    assert "`await`" in failure.likely
    assert failure.likely.startswith(f"Line {failure.edit_line}: ")
    assert code.replace("await ", "") in line


@pytest.mark.parametrize(
    "handed", ["self.env.later(self.exchange(peer))", "work = self.exchange(peer); self.env.later(work)"]
)
def test_call_that_is_left_for_later_needs_no_await(handed, failure_with):
    old = "self.env.later(self.exchange(peer))"
    failure, _ = failure_with(7, old, f"{handed}; 1 / 0", "round_does_not_wait")
    assert "never runs" not in failure.likely


def test_call_that_has_run_is_not_blamed(failure_with):
    awaited_later = "box.calls = [send([])]; await box.calls[0]"
    failure, _ = failure_with(
        8, "await send(chunk)", awaited_later, "hand_back_forgets_what_the_owner_confirmed"
    )
    assert "never runs" not in failure.likely


OTHERS = "others = self.membership.others()"
LIVING = "others = [n for n in self.membership.others() if self.membership.belief(n) is Belief.ALIVE]"
TURNS, ZONES = "round_gives_each_node_its_turn", "stand_in_prefers_a_zone_without_a_copy"


@pytest.mark.corpus
@pytest.mark.parametrize(
    ("number", "old", "new", "check", "tip"),
    [
        (7, OTHERS, LIVING, TURNS, "only from the living"),
        (7, OTHERS, f"{OTHERS}[: self.config.fanout]", TURNS, "the same nodes again"),
        (8, "places.values())", "[])", ZONES, "n4 and n6 are missing"),
        (8, "places.values())", "replicas)", ZONES, "n3 is dead"),
        (6, "tuple(single)", "single", "compacted_moves_dots_into_the_clock", "`dots` is a list"),
        (
            6,
            "tuple(sorted(siblings",
            "(sorted(siblings",
            "first_write_leaves_one_sibling",
            "`siblings` is a list",
        ),
    ],
)
def test_tip_is_about_the_mistake(number, old, new, check, tip, failure_with):
    assert tip in failure_with(number, old, new, check)[0].likely


def test_list_is_blamed_only_if_all_else_is_right():
    assert "an item of the result is a list" in of_another_kind((["x", 2],), (("x", 2),))
    assert not of_another_kind((["x", 1],), (("x", 2),))
    assert not of_another_kind([1], (1, 2))


@pytest.mark.corpus
@pytest.mark.parametrize(
    ("number", "old", "new", "check", "opens"),
    [
        (8, "await send(chunk)", "pass", "hand_back_forgets_what_the_owner_confirmed", "def hand_back("),
        (8, "places.values())", "[])", ZONES, "def stand_ins("),
        (8, "not in zones", "in zones", ZONES, "def stand_in("),
        (8, "not in zones", "in zone", ZONES, "in zone)"),
        (
            4,
            "def preference_list(",
            "def preference_list(ring, slot, n): return ()\ndef _(",
            "the_first_node_is_the_owner",
            "def preference_list(",
        ),
    ],
)
def test_editor_opens_the_function_that_failed(number, old, new, check, opens, failure_with):
    assert opens in failure_with(number, old, new, check)[1]


@pytest.mark.corpus
@pytest.mark.parametrize("number", chapters())
def test_file_lesson_tips_and_first_check_agree_on_where_to_start(number):
    of = chapter(number)
    functions, asked = list(unwritten(of.starter)), first_failure(of, of.starter, of.check_names[0]).got
    (first,) = [name for name in functions if asked.startswith(f"{name} is not written yet")]
    names = first.split(".")
    page, heading = ("lesson.md", "Build it") if of.optional else ("further.md", "Inside our database")
    lesson = of.file(page).read_text(encoding="utf-8").partition(f"## {heading}")[2]
    start = re.compile(r"(?:Start (?:at the top, )?with|\*\* Write) (?:[^.`]*`|the )(\w+)")
    names.append(first.removesuffix("_of"))  # "Start with the tokens"
    for text in (of.starter_text, lesson) if len(functions) > 1 else ():
        assert start.search(text)[1] in names
    assert set(start.findall(of.hints[0].text)) <= set(names)
