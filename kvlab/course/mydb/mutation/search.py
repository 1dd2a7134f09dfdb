"""Choose the questions about one file. The seed orders the candidates, and runs decide which are good.

A line is about the chapter's idea if one of its mutants is killed in a situation of this chapter, and in no
basic situation of an earlier one. A question shows that mutant, or a run in which a mutant of that line
makes no difference. At most one of the three is of that kind, so the story alone doesn't tell the answer.
We only ask a question if we can give a good reason for its answer.

Invariant: the result depends only on the arguments, and a smaller `count` gives its first questions. So the
    budget counts runs, and not seconds.
"""

from __future__ import annotations

import tempfile
from collections.abc import Callable, Iterator, Sequence
from itertools import islice, product, takewhile
from pathlib import Path
from random import Random
from typing import NamedTuple, TypeVar

from kvlab.course.mydb.harness import CART
from kvlab.course.mydb.mutation.listing import needed_lines
from kvlab.course.mydb.mutation.mutants import Mutant, mutants_by_line, new_lines
from kvlab.course.mydb.mutation.question import FileQuestions, MutantQuestion, Wanted
from kvlab.course.mydb.mutation.reason.compare import Reason, reason_for
from kvlab.course.mydb.mutation.runs import VARIATIONS, Runs
from kvlab.course.mydb.mutation.situations import SITUATIONS, Situation
from kvlab.course.mydb.mutation.story import about_servers, setting
from kvlab.course.mydb.step import MydbStep

RUNS_MAX = 150
"""The most new runs in the search for one question."""
REASON_RUNS = 25
"""How many of those runs a reason counts as. It records two runs line by line."""
MUTANTS_MAX = 6
"""The most of one line. Otherwise, a long line could use up those runs."""
LAST_ABOUT_THE_RING = 4
"""The chapter."""

DECISIONS = ("if ", "elif ", "while ", "return ")
"""How the lines begin for whose harmless change there can be a reason."""

T = TypeVar("T")


class _Candidate(NamedTuple):
    mutant: Mutant
    situation: Situation


class _Chosen(NamedTuple):
    asked: _Candidate
    reason: Reason
    harmed: Situation | None = None
    """If the change makes no difference in the question's story, one in which it does."""


def questions_about(task: MydbStep, text: str, wanted: Wanted) -> FileQuestions:
    """The text must be one that the checks could run."""
    own = [one for one in SITUATIONS if one.chapter == task.number and one.milestone not in wanted.failed]
    basic = [one for one in reversed(SITUATIONS) if one.chapter < task.number and one.is_basic]
    if not wanted.about:
        return _questions(task, text, wanted, own, basic)
    # The later the milestones notice a change, the better it shows what this one is for.
    earlier = [*takewhile(lambda one: one.milestone not in wanted.about, own)]
    own = [one for one in own if one.milestone in wanted.about]
    for count in sorted({len(earlier), len(earlier) // 2, 0}, reverse=True):
        if (found := _questions(task, text, wanted, own, [*earlier[:count], *basic])).questions:
            break
    return found


def _questions(
    task: MydbStep, text: str, wanted: Wanted, own: Sequence[Situation], basic: Sequence[Situation]
) -> FileQuestions:
    """Search for questions in the `own` situations, about changes that keep each `basic` one's answer."""
    new = new_lines(text, wanted.earlier) & new_lines(text, task.starter_text)
    with tempfile.TemporaryDirectory(prefix="kvlab-mutants-") as folder:
        runs = Runs(task, text, Path(folder).resolve())
        if task.number > LAST_ABOUT_THE_RING:
            new -= runs.lines_of_the_ring()
        search = _Search(runs, mutants_by_line(text, new), own, basic, Random(wanted.seed))
        found = islice(search.harmful() if wanted.about else search.chosen(), wanted.count)
        chosen = {one.asked: _question(task, runs, one, names_the_rule=bool(wanted.about)) for one in found}
        if not chosen:
            return FileQuestions()
        ran = {line for one in chosen for line in runs.lines_in(one.situation) | runs.trace_of(*one).lines}
        listing = needed_lines(text, ran, new, [one.mutant.line for one in chosen])
        servers = about_servers(
            runs.servers_of(CART)[0], may_change=any(runs.moves_the_cart(one.mutant) for one in chosen)
        )
        return FileQuestions(tuple(chosen.values()), servers, setting(task), listing)


def _question(task: MydbStep, runs: Runs, chosen: _Chosen, *, names_the_rule: bool) -> MutantQuestion:
    mutant, situation = chosen.asked
    played = runs.played(mutant, situation)
    assert played is not None
    account = [*chosen.reason.steps]
    if names_the_rule:
        account.append(f"The rule of this milestone is: {task.milestone(situation.milestone).rule}")
    elif chosen.harmed and (harm := runs.played(mutant, chosen.harmed)):
        story = " ".join([*harm.sentences, harm.ending.question])
        answers = f"“{harm.ending.answer}” with the change, and “{chosen.harmed.usual}” without it"
        account.append(f"The same change does matter in another story: “{story}” There, it's {answers}.")
    return MutantQuestion(
        mutant=mutant,
        story=played.sentences,
        question=played.ending.question,
        choices=played.ending.choices,
        answer=played.ending.answer,
        usual=situation.usual,
        scenario=played.scenario,
        account=tuple(account),
    )


class _Search:
    def __init__(
        self,
        runs: Runs,
        mutants: dict[int, list[Mutant]],
        own: Sequence[Situation],
        basic: Sequence[Situation],
        random: Random,
    ) -> None:
        self._runs, self._basic, self._random = runs, basic, random
        lines = sorted(mutants, key=self._rank)
        self._mutants = {line: self._shuffled(mutants[line])[:MUTANTS_MAX] for line in lines}
        self._situations = {
            line: sorted(self._shuffled(self._through(line, own)), key=self._length) for line in self._mutants
        }
        self._asked: list[_Candidate] = []
        self._reasons: dict[_Candidate, Reason] = {}

    def _rank(self, line: int) -> float:
        """A line that also runs in the basic situations is less likely to be about this chapter."""
        return self._random.random() + len(self._through(line, self._basic)) / (len(self._basic) or 1)

    def _length(self, situation: Situation) -> int:
        """Count its sentences. A longer story may have a fault that the answer doesn't depend on."""
        played = self._runs.played(None, situation)
        return len(played.sentences) if played else 0

    def _shuffled(self, items: Sequence[T]) -> list[T]:
        return self._random.sample(items, len(items))

    def _through(self, line: int, situations: Sequence[Situation]) -> list[Situation]:
        return [one for one in situations if line in self._runs.lines_in(one)]

    def chosen(self) -> Iterator[_Chosen]:
        """Yield up to three, of which at most one has a harmless change."""
        has_a_harmless_one = False
        for goes_wrong in self._shuffled([True, True, False]):
            found = self._next(self._harmful) if goes_wrong or has_a_harmless_one else None
            if not found and not has_a_harmless_one:
                found = self._next(self._harmless)
                has_a_harmless_one = found is not None
            if not found and not goes_wrong:
                found = self._next(self._harmful)
            if found:
                yield found

    def harmful(self) -> Iterator[_Chosen]:
        """Yield only those whose change gives another answer. Without a good reason, a weaker one will do."""
        while found := self._next(self._harmful) or self._next(self._refused):
            yield found

    def _next(self, kind: Callable[[list[_Candidate]], Iterator[_Chosen]]) -> _Chosen | None:
        """Find one more question of this kind. It shares no mutant and no situation with an earlier one."""
        self._runs.limit = self._runs.count + RUNS_MAX
        used = [one.mutant.line for one in self._asked]
        taken = {part for one in self._asked for part in one}
        for line in sorted(self._mutants, key=used.__contains__):
            free = [one for one in self._pairs(line) if taken.isdisjoint(one)]
            if found := next(kind(sorted(free, key=self._repeats_the_choices)), None):
                self._asked.append(found.asked)
                return found
        return None

    def _harmful(self, free: list[_Candidate]) -> Iterator[_Chosen]:
        for one in filter(self._is_killed, free):
            if reason := self._good_reason(one):
                yield _Chosen(one, reason)

    def _refused(self, free: list[_Candidate]) -> Iterator[_Chosen]:
        """Yield those that `_harmful` has passed over because of their reason."""
        return (
            _Chosen(one, self._reasons[one]) for one in free if one in self._reasons and self._is_killed(one)
        )

    def _harmless(self, free: list[_Candidate]) -> Iterator[_Chosen]:
        """The candidates must be of one line."""
        free = [one for one in free if one.mutant.old.startswith(DECISIONS)]
        if any(map(self._goes_the_usual_way, free)) and (killed := self._first_killed(free[0].mutant.line)):
            free.sort(key=lambda one: one.situation != killed.situation)  # that story can end both ways
            for one in filter(self._survives, free):
                harmed = self._first_killed(one.mutant.line, one.mutant) or self._basic_harm(one.mutant)
                # That search may have given the mutant up.
                if self._is_usual(one) and (reason := self._good_reason(one)):
                    yield _Chosen(one, reason, harmed and harmed.situation)

    def _good_reason(self, one: _Candidate) -> Reason | None:
        """Return None if its reason isn't good, or if the budget is used up."""
        runs = self._runs
        if one not in self._reasons and runs.count <= runs.limit:
            self._reasons[one] = reason_for(runs, *one)
            runs.limit -= REASON_RUNS
        reason = self._reasons.get(one)
        return reason if reason and reason.is_good else None

    def _repeats_the_choices(self, one: _Candidate) -> bool:
        """Return whether an earlier question has the same ones, such as milk or nothing."""
        played = [self._runs.played(None, each.situation) for each in (one, *self._asked)]
        own, *earlier = (each and each.ending.choices for each in played)
        return own in earlier

    def _pairs(self, line: int) -> list[_Candidate]:
        return [_Candidate(*pair) for pair in product(self._mutants[line], self._situations[line])]

    def _first_killed(self, line: int, mutant: Mutant | None = None) -> _Candidate | None:
        pairs = (one for one in self._pairs(line) if mutant in (None, one.mutant))
        return next(filter(self._is_killed, pairs), None)

    def _basic_harm(self, mutant: Mutant) -> _Candidate | None:
        """Return the shortest story of an earlier chapter in which it gives another answer."""
        situations = sorted(self._through(mutant.line, self._basic), key=self._length)
        pairs = (_Candidate(mutant, one) for one in situations)
        harmed = (one for one in pairs if self._runs.answer(*one) not in (None, one.situation.usual))
        return next(filter(self._is_fair, harmed), None)

    def _is_usual(self, one: _Candidate) -> bool:
        return self._runs.answer(*one) == one.situation.usual

    def _goes_the_usual_way(self, one: _Candidate) -> bool:
        """Return whether it has the usual answer, with as many messages as the unchanged file."""
        return self._is_usual(one) and not self._runs.differs(*one)

    def _survives(self, one: _Candidate) -> bool:
        """Return whether the mutant does no harm in this story, also none that the question doesn't ask for.

        It must still do something else than the file, or it may be the same code in other words.
        """
        runs = self._runs
        if not self._goes_the_usual_way(one) or runs.does_other_harm(*one):
            return False
        if not runs.takes_the_same_lines(*one) or not self._is_fair(one):
            return False
        return any(runs.differs(one.mutant, other) for other in self._situations[one.mutant.line])

    def _is_killed(self, one: _Candidate) -> bool:
        if self._runs.answer(*one) in (None, one.situation.usual):
            return False
        for basic in self._through(one.mutant.line, self._basic):
            if (answer := self._runs.answer(one.mutant, basic)) != basic.usual:
                if answer is not None:  # otherwise, the budget may only have run out
                    self._runs.give_up(one.mutant)
                return False
        return self._is_fair(one)

    def _is_fair(self, one: _Candidate) -> bool:
        """Return whether the mutant crashes nowhere, and each variation of the situation ends the same."""
        runs, answer = self._runs, self._runs.answer(*one)
        for situation in self._situations[one.mutant.line]:
            runs.played(one.mutant, situation)  # after a crash, it has no answers
        if not runs.trace_of(*one).errors <= runs.trace_of(None, one.situation).errors:
            return False
        is_stable = all(runs.answer(*one, variation) == answer for variation in VARIATIONS)
        return is_stable and not runs.has_a_race(*one)
