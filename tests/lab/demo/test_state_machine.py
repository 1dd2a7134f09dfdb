"""The presenter as a state machine: which lines are due, and when it waits for a key."""

from __future__ import annotations

from kvlab.lab.demo.state_machine import REPEATS, Group, Phase, Presenter, steps_of
from kvlab.script.parse import parse
from kvlab.script.step_result import StepFailure

TALK = """
cluster stage=4
say     "One."
say     "Still one."
put     k a
expect  result = ok
predict "Two?" = "Yes."
kill    n1
expect  get k = a
say     "Three."
predict "Really?" = "No."
at 0ms  put k b
at 5ms  put k c
say     "Four, and the end."
"""
WRONG = StepFailure("get k = a", "missing")


def talk(text: str = TALK) -> Presenter:
    return Presenter(steps_of(parse(text)))


def lines(group: Group) -> list[str]:
    return [str(line.command) for line in group]


def phase(presenter: Presenter) -> Phase:
    """Read the phase in a function, or the type checker assumes that it never changes."""
    return presenter.phase


def do(presenter: Presenter) -> list[str]:
    """Pass all due lines, and return them."""
    done = []
    while group := presenter.due:
        done += lines(group)
        presenter.played()
    return done


def at(presenter: Presenter, step: int) -> Presenter:
    """Go to this step."""
    while presenter.at < step:
        do(presenter)
        presenter.next()
    return presenter


def test_text_or_a_question_after_a_command_starts_a_new_step() -> None:
    found = steps_of(parse(TALK))
    assert [step.texts for step in found] == [
        ("One.", "Still one."),
        (),
        ("Three.",),
        ("Four, and the end.",),
    ]
    assert [step.question for step in found] == ["", "Two?", "Really?", ""]
    assert [len(step.groups) for step in found] == [2, 2, 1, 0]


def test_lines_of_a_timeline_are_due_together() -> None:
    assert [len(group) for group in steps_of(parse(TALK))[2].groups] == [2]


def test_the_first_step_runs_at_once_and_then_waits_for_a_key() -> None:
    presenter = talk()
    assert (presenter.at, phase(presenter)) == (0, "doing")
    assert presenter.why_not_next() == "the cluster is still working"
    presenter.next()
    assert presenter.at == 0
    assert do(presenter) == ["put k a", "expect result = ok"]
    assert phase(presenter) == "done"


def test_a_question_waits_before_its_lines_run() -> None:
    presenter = at(talk(), 1)
    assert phase(presenter) == "asked"
    assert presenter.due == ()
    presenter.next()
    assert (presenter.at, phase(presenter)) == (1, "doing")
    assert do(presenter) == ["kill n1", "expect get k = a"]
    assert phase(presenter) == "done"


def test_the_last_step_has_no_next_one() -> None:
    presenter = at(talk(), 3)
    assert (phase(presenter), presenter.due) == ("done", ())
    assert presenter.why_not_next() == "this was the last step"
    presenter.next()
    assert presenter.at == 3


def test_a_failed_line_waits_for_a_decision() -> None:
    presenter = at(talk(), 1)
    presenter.next()
    presenter.played()
    presenter.played(WRONG)
    assert (phase(presenter), presenter.failure, presenter.due) == ("failed", WRONG, ())
    presenter.next()
    assert phase(presenter) == "failed", "the arrow key alone must not skip it"
    presenter.skip()
    assert (phase(presenter), presenter.failure) == ("done", None)


def test_retry_repeats_the_step_from_its_start_on_a_new_cluster() -> None:
    presenter = at(talk(), 1)
    presenter.next()
    presenter.played()
    presenter.played(WRONG)
    presenter.go_to(presenter.on_screen)
    assert (presenter.failure, presenter.restarting, presenter.on_screen) == (None, REPEATS, 1)
    assert do(presenter) == ["put k a", "expect result = ok"], "the steps before it"
    assert phase(presenter) == "asked"
    presenter.next()
    assert do(presenter) == ["kill n1", "expect get k = a"]


def test_going_back_repeats_earlier_steps_without_questions() -> None:
    presenter = at(talk(), 3)
    presenter.go_to(2)
    assert (presenter.at, presenter.on_screen, presenter.target) == (0, 2, 2)
    assert do(presenter) == ["put k a", "expect result = ok", "kill n1", "expect get k = a"]
    assert (presenter.at, presenter.target, phase(presenter)) == (2, None, "asked")
    presenter.next()
    assert do(presenter) == ["at 0ms put k b", "at 5ms put k c"]


def test_going_back_stops_at_the_first_step() -> None:
    for step in (0, -1):
        presenter = at(talk(), 1)
        presenter.go_to(step)
        assert (presenter.at, presenter.target, phase(presenter)) == (0, None, "doing")
        assert do(presenter) == ["put k a", "expect result = ok"]


def test_a_line_that_fails_on_the_way_back_waits_for_a_decision() -> None:
    presenter = at(talk(), 3)
    presenter.go_to(2)
    presenter.played(WRONG)
    assert (phase(presenter), presenter.on_screen) == ("failed", 2)
    presenter.skip()
    assert do(presenter) == ["expect result = ok", "kill n1", "expect get k = a"]
    assert (presenter.at, phase(presenter)) == (2, "asked")
    presenter.go_to(3)
    assert presenter.on_screen == 3
    do(presenter)
    assert (presenter.at, phase(presenter)) == (3, "done")


def test_jumping_ahead_runs_the_lines_in_between_on_the_same_cluster() -> None:
    presenter = talk()
    do(presenter)
    assert not presenter.go_to(2)
    assert not presenter.restarting
    assert do(presenter) == ["kill n1", "expect get k = a"]
    assert (presenter.at, phase(presenter)) == (2, "asked")
    assert not presenter.go_to(3)
    assert do(presenter) == ["at 0ms put k b", "at 5ms put k c"]
    assert (presenter.at, phase(presenter)) == (3, "done")


def test_jumping_from_an_unfinished_step_needs_a_new_cluster() -> None:
    presenter = talk()
    assert presenter.go_to(1)
    assert presenter.restarting
    assert do(presenter) == ["put k a", "expect result = ok"]
    assert (presenter.at, phase(presenter), presenter.restarting) == (1, "asked", "")
    presenter.next()
    presenter.played(WRONG)
    assert presenter.go_to(2)
    assert presenter.failure is None
    assert do(presenter) == ["put k a", "expect result = ok", "kill n1", "expect get k = a"]
    assert presenter.go_to(2), "the same step again"


def test_a_changed_cluster_is_replaced_before_the_class_votes() -> None:
    presenter = talk()
    do(presenter)
    assert presenter.next(["n3", "cart:42"])
    assert presenter.restarting == f"Changed: n3 and cart:42. {REPEATS}"
    assert (do(presenter), phase(presenter)) == (["put k a", "expect result = ok"], "asked")


def test_after_the_vote_a_changed_cluster_is_replaced_and_the_answer_follows() -> None:
    presenter = at(talk(), 1)
    assert presenter.next(["n3"])
    assert do(presenter) == ["put k a", "expect result = ok", "kill n1", "expect get k = a"]
    assert phase(presenter) == "done"
