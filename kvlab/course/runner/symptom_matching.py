"""Symptoms: let a check name a mistake only if it has seen that mistake fail in the same way.

A check has guesses: its `Likely:` paragraph, and each `likely=`. A chapter's wrong answers make the
mistakes that they guess at. symptoms.toml lists how each of them fails. If a reader's piece fails with the
same call and the same result, the check says its guess. Otherwise, it says nothing.

After you change a check or a wrong answer, write the list again, and read who gets which sentence:

    python -m kvlab.course.runner.symptom_matching [CHAPTER ...]
"""

from __future__ import annotations

import ast
import json
import re
import sys
from collections.abc import Iterator, Mapping
from hashlib import sha256
from pathlib import Path

from kvlab.course.chapters import chapter, chapters, read_toml
from kvlab.course.pieces.piece import Piece, rule_and_likely
from kvlab.course.runner.job import CheckOptions, Job
from kvlab.course.verdict import Failure, Verdict

FILE = "symptoms.toml"
LENGTH_MAX = 100
"""The most characters of a symptom. A digest stands for the rest."""

_CAUGHT = re.compile(r"^Caught by: (check_\w+)( \(no advice\))?$", re.MULTILINE)
_BY_CHANCE = re.compile(r"0x[0-9a-f]+|[\d.]+(?= (?:ms|s|steps|times)\b)")
"""What differs between two pieces with the same mistake: addresses, times and amounts of work."""


def symptom(failure: Failure, raised: type[BaseException] | None = None) -> str:
    """Describe a failure in one line. Of an error, only the type counts: each Python words it differently.

    A result with a hash or the time of day in it has no symptom: the same mistake may give another one.
    """
    got = raised.__name__ if raised else failure.got
    if re.search(r"\d{13}", got):
        return ""
    wanted = f", not {failure.expected}" if failure.expected else ""
    text = _BY_CHANCE.sub("_", " ".join(f"{failure.call} gives {got}{wanted}".split()))
    digest = sha256(text.encode(errors="replace")).hexdigest()[:8]
    return text if len(text) <= LENGTH_MAX else f"{text[:LENGTH_MAX]}... {digest}"


def is_known(of: Piece, check: str, found: str) -> bool:
    """Return whether one of the chapter's wrong answers fails this check with this symptom."""
    path = of.checks_file.with_name(FILE)
    return path.exists() and found in read_toml(path, dict[str, dict[str, str]]).get(check, {}).values()


# -- writing the list ----------------------------------------------------------------------------


def wrong_answers(of: Piece) -> list[Path]:
    return sorted(of.wrong_folder.glob("*.py"))


def caught_by(path: Path) -> dict[str, bool]:
    """Return the checks that must catch this wrong answer, and whether their guess is about its mistake."""
    return {check: not silent for check, silent in _CAUGHT.findall(path.read_text(encoding="utf-8"))}


def graded(of: Piece) -> dict[Path, Verdict]:
    """Run each wrong answer through the checks that it names."""
    from kvlab.course.runner.child_process import GraderProcess  # a browser has no processes

    wrong = wrong_answers(of)
    if unnamed := [path.name for path in wrong if not caught_by(path)]:
        raise ValueError(f"these don't say `Caught by: check_...` in their docstring: {unnamed}")
    files = {str(path): CheckOptions(only=[*caught_by(path)], shrink=False, tick_s=0.05) for path in wrong}
    output = GraderProcess().run(Job(of.number, files, limit_s=120))
    if len(output.verdicts) < len(wrong):
        raise ValueError(f"the grader ended at {wrong[len(output.verdicts)].name}: {output.stderr}")
    return dict(zip(wrong, output.verdicts, strict=True))


def as_toml(of: Piece, verdicts: Mapping[Path, Verdict]) -> str:
    """Return the text of symptoms.toml for these verdicts of the wrong answers."""
    tables: dict[str, list[str]] = {name: [] for name in of.check_names}
    for path, verdict in verdicts.items():
        for check in verdict.checks:
            if check.failure and check.failure.symptom and caught_by(path)[check.name]:
                text = json.dumps(check.failure.symptom, ensure_ascii=False)  # TOML quotes as JSON does
                tables[check.name].append(f"{path.stem} = {text}\n")
    head = (
        f"# How each wrong answer fails, from `python -m kvlab.course.runner.symptom_matching {of.number}`.\n"
    )
    return head + "".join(f"\n[{name}]\n{''.join(rows)}" for name, rows in tables.items() if rows)


def never_said(of: Piece, verdicts: Mapping[Path, Verdict]) -> Iterator[str]:
    """Yield the checks whose `Likely:` paragraph no wrong answer gets. No reader will see it either."""
    said = {one.failure.likely for verdict in verdicts.values() for one in verdict.checks if one.failure}
    for check in ast.parse(of.checks_file.read_text(encoding="utf-8")).body:
        if isinstance(check, ast.FunctionDef):
            _, likely = rule_and_likely(ast.get_docstring(check) or "")
            if likely and likely not in said:
                yield check.name


def main(numbers: list[str]) -> None:
    for of in [chapter(int(number)) for number in numbers] or chapters().values():
        verdicts, path = graded(of), of.checks_file.with_name(FILE)
        text = as_toml(of, verdicts)
        if not path.exists() or path.read_text(encoding="utf-8") != text:
            path.write_text(text, encoding="utf-8")
            verdicts = graded(of)
        for wrong, verdict in verdicts.items():
            mistake = (ast.get_docstring(ast.parse(wrong.read_text(encoding="utf-8"))) or "").split("\n")[0]
            print(f"{of.number} {wrong.stem}: {mistake}")
            for check in verdict.checks:
                print(f"    {(check.failure.likely or '-') if check.failure else f'PASSES {check.name}'}")
        for name in never_said(of, verdicts):
            print(f"{of.number} no wrong answer gets the `Likely:` of {name}")


if __name__ == "__main__":
    main(sys.argv[1:])
