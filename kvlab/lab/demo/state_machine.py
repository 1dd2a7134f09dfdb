"""Presenter: turns a scenario into a talk, and says which lines are due. Pure: it runs no line itself.

A step has some text, maybe a question to the class, and the lines that show the point. Without a question,
the lines run at once. With a question, they wait until the class has voted, and then the answer appears.

    presenter = Presenter(steps_of(scenario))
    async for played in play(presenter.groups(), do): presenter.played(played.failure)
    presenter.next()                        after a key: run the lines of the question, or the next step

You can't undo lines. So to go back, you start a new cluster and repeat all steps before the one you want.
Their texts and questions stay hidden until then. The same happens if you have changed what the next step is
about.

A talk can have several scripts, such as one for CP and one for AP. Each begins with a new cluster.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Literal, TypeAlias

import msgspec

from kvlab.copies import Key
from kvlab.errors import listed
from kvlab.script.commands import At, Check, Expect, Predict, Say, Then, WaitUntil
from kvlab.script.parse import Line, Scenario
from kvlab.script.run import together
from kvlab.script.step_result import StepFailure

Phase: TypeAlias = Literal["asked", "doing", "failed", "done"]
"""asked: the class is voting. doing: lines are due. failed: one of them failed. done: you can go on."""

REPEATS = "A new cluster repeats the steps so far."
FIXED = "a demo needs the settings of its script. To try others, use kvlab lab"

CHECKS = (Expect, WaitUntil, Check)

Group: TypeAlias = tuple[Line, ...]
"""Lines that start together: a single line, or a timeline."""


def only_checks(lines: Group) -> bool:
    return all(isinstance(line.command, CHECKS) for line in lines)


class DemoStep(msgspec.Struct, frozen=True):
    """One step of the talk."""

    texts: tuple[str, ...] = ()
    question: str = ""
    answer: str = ""
    groups: tuple[Group, ...] = ()
    script: int = 0  # which script of the talk it's from

    @property
    def title(self) -> str:
        """Its first words, which give no answer away."""
        return next(iter(self.texts), self.question)

    @property
    def key(self) -> Key | None:
        """The first key that its lines write, read or check."""
        keys = (_key_of(line) for group in self.groups for line in group)
        return next(filter(None, keys), None)


def _key_of(line: Line) -> Key | None:
    command = line.command.command if isinstance(line.command, At | Then) else line.command
    return getattr(command.condition if isinstance(command, Expect | WaitUntil) else command, "key", None)


def steps_of(*scripts: Scenario) -> tuple[DemoStep, ...]:
    """Split scripts into steps. After a command, the next `say` or `predict` starts a new step."""
    return tuple(step for number, script in enumerate(scripts) for step in _steps(script, number))


def _steps(scenario: Scenario, number: int) -> list[DemoStep]:
    found = [DemoStep(script=number)]
    for lines in together(scenario.lines):
        command = lines[0].command
        if isinstance(command, Say | Predict) and (found[-1].groups or found[-1].question):
            found.append(DemoStep(script=number))
        last = found[-1]
        match command:
            case Say(text):
                found[-1] = msgspec.structs.replace(last, texts=(*last.texts, text))
            case Predict(question, answer):
                found[-1] = msgspec.structs.replace(last, question=question, answer=answer)
            case _:
                found[-1] = msgspec.structs.replace(last, groups=(*last.groups, tuple(lines)))
    return found


class Presenter:
    """The state of a talk."""

    def __init__(self, steps: Sequence[DemoStep]) -> None:
        self.steps = tuple(steps)
        self.at = 0  # the step whose lines run, from 0
        self.failure: StepFailure | None = None
        self.target: int | None = None
        """The step to reach before anything is shown again, or None if the class sees everything."""
        self.restarting = ""  # why a new cluster repeats the steps before the target, or "" if none does
        self._voted = False  # on the question of the step on the screen
        self._group = 0

    @property
    def step(self) -> DemoStep:
        return self.steps[self.at]

    @property
    def phase(self) -> Phase:
        if self.failure is not None:
            return "failed"
        if self.target is None and self.voting:
            return "asked"
        return "doing" if self._group < len(self.step.groups) else "done"

    @property
    def voting(self) -> bool:
        """Whether an open question is on the screen. The steps before it may still be repeating."""
        return self.failure is None and bool(self.steps[self.on_screen].question) and not self._voted

    @property
    def due(self) -> Group:
        """The lines to run now, or () if it waits for a key."""
        return self.step.groups[self._group] if self.phase == "doing" else ()

    @property
    def pauses(self) -> bool:
        """Whether the class gets a moment to see what the due lines did.

        If the next lines only check it, there is no pause, because a value could expire during the pause.
        """
        so_far, after = self.step.groups[: self._group + 1], self.step.groups[self._group + 1 :]
        if self.target is not None or (after and only_checks(after[0])):
            return False
        return not all(map(only_checks, so_far))

    @property
    def on_screen(self) -> int:
        """The step on the screen: the target, if there is one."""
        return self.at if self.target is None else self.target

    def groups(self) -> Iterator[Group]:
        """Yield the lines that are due, until it waits for a key. Call `played` after each group."""
        return iter(lambda: self.due, ())

    # -- after the lines ran ---------------------------------------------------------------------

    def played(self, failure: StepFailure | None = None) -> None:
        """Go on after the due lines. If one of them failed, wait for a decision."""
        self.failure = failure
        if failure is None:
            self._group += 1
            self._approach()

    def _approach(self) -> None:
        """Skip steps without lines that are due, up to the target."""
        if self.target is None:
            return
        while self.at < self.target and self._group == len(self.step.groups):
            self.at, self._group = self.at + 1, 0
        if self.at == self.target:
            self.target, self.restarting = None, ""

    # -- after a key -----------------------------------------------------------------------------

    def why_not_next(self) -> str:
        """Say why `next` doesn't work now, or "" if it does."""
        match self.phase:
            case "doing":
                return "the cluster is still working"
            case "failed":
                return "this step failed. Press r to try again, or c to skip it"
            case "done" if self.at == len(self.steps) - 1:
                return "this was the last step"
            case _:
                return ""

    def next(self, changes: Sequence[str] = ()) -> bool:
        """Run the lines of the question, or start the next step. Do nothing if `why_not_next` says why.

        `changes` names what you have changed since the last step. Returns whether it needs a new cluster.
        """
        asked = self.phase == "asked"
        if self.why_not_next():
            return False
        if changes or (not asked and self.steps[self.at + 1].script != self.step.script):
            return self.go_to(self.at if asked else self.at + 1, changes, voted=asked)
        self._voted = asked
        if not asked:
            self.at, self._group = self.at + 1, 0
        return False

    def skip(self) -> None:
        """Skip the failed line."""
        if self.phase == "failed":
            self.played()

    def go_to(self, step: int, changes: Sequence[str] = (), *, voted: bool = False) -> bool:
        """Go to any step. The lines before it in its script are due. Return whether that needs a new cluster.

        If the class has `voted` on the step's question, its lines are due, too.
        """
        step = min(max(0, step), len(self.steps) - 1)
        script = self.steps[step].script
        is_ahead = step > self.at and script == self.step.script
        again = bool(changes) or not is_ahead or self.phase in ("doing", "failed")
        if again:
            changed = f"Changed: {listed(changes)}. " if changes else ""
            first = next(i for i, one in enumerate(self.steps) if one.script == script)
            self.at, self._group, self.failure, self.restarting = first, 0, None, f"{changed}{REPEATS}"
        self.target, self._voted = step, voted
        self._approach()
        return again
