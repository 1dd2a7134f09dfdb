"""A question about a mutant of the reader's file, and the words that the lab, the site and a sheet share."""

from __future__ import annotations

import msgspec
from msgspec.structs import replace

from kvlab.course.mydb.mutation.mutants import Mutant

COUNT = 3
"""Questions about one file."""

INTRO = (
    "kvlab changes one line in a copy of your file, and you guess what happens. Some changes make no "
    "difference. Your file stays as it is."
)
ONE_INTRO = (
    "kvlab changes one line in a copy of your file, and you guess what happens. Your file stays as it is."
)
"""For a question about one milestone, whose change always makes a difference."""
SEARCHING = "kvlab is trying changes on a copy of your file ..."


class Wanted(msgspec.Struct, frozen=True, kw_only=True):
    """Which questions to search for."""

    seed: str
    earlier: str = ""
    """The reader's file of the chapter before, if it's known. Its lines aren't new, and neither are ours."""
    failed: tuple[str, ...] = ()
    """The milestones that it doesn't pass."""
    about: tuple[str, ...] = ()
    """If there are any, ask only about these milestones, and only about changes that do harm."""
    count: int = COUNT


class ChoiceQuestion(msgspec.Struct, frozen=True, kw_only=True):
    story: tuple[str, ...] = ()
    question: str
    choices: tuple[str, ...]
    answer: str
    """The choice that a run has given."""
    account: tuple[str, ...] = ()
    """The reason for that answer, in steps."""

    def verdict(self, guess: str) -> str:
        return f"Yes: {guess}." if guess == self.answer else f"You said: {guess}. But it's: {self.answer}."


class MutantQuestion(ChoiceQuestion, frozen=True, kw_only=True):
    mutant: Mutant
    usual: str
    """The answer of the unchanged file."""
    scenario: str
    """It fails if the two answers differ, unless they are about traffic."""

    @property
    def goes_wrong(self) -> bool:
        return self.answer != self.usual

    @property
    def change(self) -> tuple[tuple[str, str], tuple[str, str]]:
        """Return the line before and after, each with the words that lead to it."""
        return (f"Your line {self.mutant.line} is:", self.mutant.old), ("Suppose it were:", self.mutant.new)

    @property
    def comparison(self) -> str:
        if self.goes_wrong:
            return f"Without the change, it's: {self.usual}."
        return "Without the change, the answer is the same."

    @property
    def headline(self) -> str:
        """Return the sentence above its run."""
        return f"With the change, the answer is: {self.answer}. {self.comparison}"

    def verdict(self, guess: str) -> str:
        return f"{super().verdict(guess)} {self.comparison}"


class FileQuestions(msgspec.Struct, frozen=True):
    """Up to COUNT questions about one file."""

    questions: tuple[MutantQuestion, ...] = ()
    servers: str = ""
    """The part of each server in their stories."""
    setting: str = ""
    """What else those take for granted."""
    listing: tuple[int, ...] = ()
    """The numbers of the lines that you need for them."""
    problem: str = ""
    """Why there was no search, or why it didn't end."""
    error: str = ""
    """If that is a bug of ours: what to report. It doesn't belong on a sheet."""

    def followed_by(self, later: FileQuestions) -> FileQuestions:
        """Return the result of a longer search. If that one hasn't ended, keep what this one has found."""
        return replace(self, problem=later.problem, error=later.error) if later.problem else later

    @property
    def missing(self) -> int:
        return COUNT - len(self.questions)

    @property
    def none_about_milestone(self) -> str:
        """Say that a search about one milestone has found nothing."""
        because = f", because {self.problem}" if self.problem else ""
        return (
            f"kvlab has found no change of one line that makes a good question about this milestone{because}."
        )

    @property
    def shortage(self) -> str:
        """Say why some are missing, or return ""."""
        if not self.missing:
            return ""
        count = len(self.questions)
        found = f"only {count} good question{'s' * (count > 1)}" if count else "no good question"
        why = f"kvlab has found {found} about your file{f', because {self.problem}' if self.problem else ''}."
        others = "The last one is" if self.missing == 1 else "The others are" if count else "These are"
        return f"{why} {others} about the chapter."
