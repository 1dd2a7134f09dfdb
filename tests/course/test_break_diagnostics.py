"""The report of a typed attempt that has broken nothing: who answered, and what the replicas had."""

import re
from random import Random

import pytest

from kvlab.course.breaking import Became, report_lines, try_to_break
from kvlab.course.breaking.attempt import Attempt
from kvlab.course.breaking.diagnostics import OPERATIONS_MAX, look_inside
from kvlab.course.exercise_interface import Break
from kvlab.course.pieces import loader
from kvlab.script.parse import parse_line
from kvlab.script.validate import validated
from kvlab.trace.cluster_state import ITEMS_MAX


def tried(number, lines):
    """Add these lines to a chapter's starter, which writes milk or 100."""
    chapter = loader.chapter(number)
    starter = chapter.file("break.scenario").read_text(encoding="utf-8")
    return try_to_break(chapter, validated(f"{starter}{lines}\n"))


def about(number, lines, title):
    """Return the sentences of the last passage with these words in its title."""
    return [passage.sentences for passage in tried(number, lines).inside if title in passage.title][-1]


HALFWAY = "lose Keep of late from n2 to n3\nslow n4 2s\nput cart:42 bread via n2 as late"
HELD_BACK = "inbox Keep Kept Fetch\nbegin put cart:42 bread via n2\ndeliver Keep from n2 to n1"
CUT = "partition n1 | n2 n3\nput card:7 40 via n2"
STAND_IN = "kill n3\nwait 5s\nput cart:42 bread via n1 w=3"
REPAIR = "slow n4 3s\nwait 2500ms\nput cart:42 bread via n2\nheal\nwait 5s\nget cart:42 via n1 r=3"
NO_MAJORITY = "wait 300ms\npartition n1 | n2 n3\nput card:7 40 via n1"


@pytest.mark.long
@pytest.mark.parametrize(
    ("number", "lines", "title", "answers", "stored"),
    [
        (1, "get cart:42", "get", "n1 answered alone.", "n1 had milk."),
        (2, CUT, "put", "n2 and n3 confirmed. The message to n1 was lost in the cut.",
         "n1 had 100. n2 and n3 had 40."),
        (4, "get cart:42 via n2", "get", "n1 answered milk. No message went to n3 and n4.",
         "n1, n3 and n4 had milk."),
        (5, HALFWAY, "put", "n1 confirmed. The message to n3 was lost. n4 didn't confirm in time.",
         "n1 had bread. n3 and n4 had milk."),
        (5, f"{HALFWAY}\nget cart:42 via n1\nwait 5s", "get",
         "n1 answered bread. n3 answered milk. n4 answered bread, too late.",
         "n1 had bread. n3 and n4 had milk."),
        (6, "put cart:42 eggs via n2 w=3 as ben", "eggs", "n2 passed it on to n3. n1, n3 and n4 confirmed.",
         'n1, n3 and n4 had the siblings ["1 milk", eggs].'),
        (7, f"{REPAIR}\nwait 1s", "get",
         "n1 and n3 answered bread. n4 answered milk. n4 confirmed a repair afterward.",
         "n1 and n3 had bread. n4 had milk."),
        (8, STAND_IN, "bread", "n1 and n4 confirmed. n2 confirmed a hint for n3. No message went to n3.",
         "n1 and n4 had bread. n2 kept bread for n3. n3 (dead) had no value."),
        (9, "kill n3\nget cart:42 via n1\nwait 10ms", "get",
         "n1 and n4 answered milk. n3 didn't get the message (dead).",
         "n1 and n4 had milk. n3 (dead) had no value."),
        (10, NO_MAJORITY, "40 via", "n1 confirmed. The message to n2 and n3 was lost in the cut.",
         "n1 had 100, and 40 in the log. n2 and n3 had 100."),
        (10, "wait 300ms\nslow n3 50ms\nput card:7 40 via n2", "40 via",
         "n2 passed it on to n1. n1 and n2 confirmed. n3 didn't confirm in time.",
         "n1 had 40. n2 had 100, and 40 in the log. n3 had 100."),
        (10, "wait 300ms\npartition n1 n2 | n3\nget card:7 via n1\nwait 10ms", "get",
         "n1 and n2 confirmed who leads. The message to n3 was lost in the cut.", "n1, n2 and n3 had 100."),
    ],
)  # fmt: skip
def test_an_operation_has_its_answers_and_what_the_replicas_had(number, lines, title, answers, stored):
    assert about(number, lines, title) == (answers, f"When it ended: {stored}")


def test_an_operation_that_still_waits_is_there_too():
    assert about(5, f"{HELD_BACK}\nlose Kept from n1 to n2", "bread") == (
        "n3 and n4 hadn't confirmed yet. The answer from n1 was lost.",
        "It was still waiting when your scenario ended.",
    )


def test_reads_that_begin_at_the_same_time_each_show_what_the_replica_had_at_their_end():
    inside = tried(1, "get cart:42\nput cart:42 bread\nget cart:42").inside
    had = [passage.sentences[-1].removeprefix("When it ended: ") for passage in inside[:4]]
    assert had == ["n1 had milk.", "n1 had milk.", "n1 had bread.", "n1 had bread."]


@pytest.mark.long
def test_a_repair_after_the_scenario_is_told_apart_from_its_end():
    assert [(passage.title, *passage.sentences) for passage in tried(2, CUT).inside[-2:]] == [
        ("At the end of your scenario", "card:7: n1 had 100. n2 and n3 had 40."),
        ("Later, when kvlab judged the run", "card:7: n1, n2 and n3 had 40."),
    ]
    assert tried(2, "").inside[-1].title == "At the end of your scenario"


@pytest.mark.long
def test_a_replica_whose_copy_the_events_have_forgotten_is_left_out():
    others = "".join(f"put key:{number} 1\n" for number in range(ITEMS_MAX))
    assert about(1, f"{others}get cart:42", "get") == ("n1 answered alone.",)


def test_an_operation_with_too_many_events_is_told_without_its_answers(monkeypatch):
    monkeypatch.setattr("kvlab.trace.cluster_state.OPERATION_EVENTS_MAX", 5)
    assert about(5, "", "put") == ("When it ended: n1, n3 and n4 had milk.",)


def test_only_the_last_operations_are_told_and_a_long_value_is_cut():
    inside = tried(1, "get cart:42\n" * 20 + f"put cart:42 {'x' * 99}").inside
    assert len(inside) == OPERATIONS_MAX + 1
    assert inside[-1].sentences == (f"cart:42: n1 had {'x' * 24}....",)


@pytest.mark.parametrize("columns", [38, 80])
def test_the_report_fits_and_names_the_game(columns):
    failed = tried(5, HALFWAY)
    assert failed.became is Became.HELD
    lines = [line for line, _ in report_lines(loader.chapter(5), failed, columns)]
    assert max(map(len, lines)) <= columns
    assert "When it ended: n1 had bread. n3 and n4 had milk." in " ".join(" ".join(lines).split())
    assert lines[-1].endswith(" kvlab break 5 --play --second")


@pytest.mark.parametrize("stage", [2, 3, 4, 5, 6, 7, 8, 9, 10])
def test_what_the_report_says_of_the_end_is_what_the_nodes_have(stage):
    random, checked = Random(stage), 0
    faults = ["partition n1 | n2 n3", "partition n3 | n1 n2", "heal", "slow n2 700ms", "lose n1 50%"]
    lines = [f"cluster stage={stage} nodes=3"]
    for value in range(8):
        lines += [random.choice(faults), f"put k v{value} via n{random.randint(1, 3)}"]
    scenario = validated("\n".join(lines))
    with Attempt(Break("linearizable"), scenario) as attempt:
        attempt.run(scenario.lines)
        *_, end = look_inside(attempt.world.config, attempt.session.history, attempt.events, ())
        for nodes, values in re.findall(
            r"(n\d[n\d, and]*) had (no value|v\d|the siblings \[.*?\])", *end.sentences
        ):
            expected = " ".join(re.findall(r"v\d", values)) or "missing"
            for node in re.findall(r"n\d", nodes):
                step = attempt.world.run(attempt.session.do(parse_line(f"expect k at {node} = {expected}")))
                assert step.failure is None, end
                checked += 1
    assert checked == (1 if stage == 3 else 3)
