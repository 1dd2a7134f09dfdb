"""Ask questions about a chapter, with other numbers for each seed. Runs give the answers.

A chapter's exam.toml has a template for each question: a text, the scenario behind it, and cases. A case says
what stands in place of $name. The seed chooses the cases, so two groups get different papers.
theory.py adds questions about clocks and histories.

Invariant: exactly one choice is right, and the paper says all that decides which. Where our stage and the
reader's database differ, the question states the rule.
"""

import random
import re
from collections.abc import Mapping, Sequence
from html import escape
from itertools import count
from pathlib import Path
from string import Template

import msgspec

from kvlab.core.hashing import RING_SIZE, token
from kvlab.course.chapters import read_toml
from kvlab.course.pieces.loader import Chapter
from kvlab.course.predict import ask_all
from kvlab.errors import KvlabError
from kvlab.grade.exams.theory import theory_questions
from kvlab.grade.output.html import choices, page, sentence, small_table
from kvlab.grade.private_folder import gitignore_patterns, make_private
from kvlab.script.parse import parse
from kvlab.text.backups import back_up, has_text

PAPER, KEY = "exam.html", "key.html"
CARTS = range(11, 99)
"""The numbers of carts. Each lies on other servers."""
PHOTO = "x" * 260
"""A value so large that 1,024 bytes have room for three."""


class Asked(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """The template of a question."""

    text: str
    run: str
    """The scenario that answers it."""
    answer: str
    """The condition, and the choices: `{result}: ok | failed | unknown`."""
    why: str
    """An explanation for the key. It's true in all cases."""
    cases: list[dict[str, str]]
    checks: list[str] = []
    """The checks that fail if you don't understand this: those of the piece, and of the reader's database."""
    on_paper: bool = True
    """False: only the class's page asks it, so the questions of a released exam keep their numbers. It asks
    the first case, which must be the one that its checks are about."""
    shown: dict[str, str] = {}
    """What to print in place of a choice."""
    seeded_by: str = ""
    """The text that it had when it was released, if it has another now. Then a seed gives the same case."""
    released_choices: list[str] = []
    """The choices that it had when it was released, if it has others now. Then the key names both letters."""


class ExamQuestion(msgspec.Struct, frozen=True):
    """A question with its numbers, and the answer of a run."""

    text: str
    choices: tuple[str, ...]
    right: int
    why: str
    run: str
    """A scenario that shows it, and checks the answer."""


def templates(path: Path) -> list[Asked]:
    found: list[Asked] = read_toml(path, dict[str, list[Asked]])["question"]
    return found


def paper_templates(chapter: Chapter) -> list[Asked]:
    return [asked for asked in templates(chapter.file("exam.toml")) if asked.on_paper]


def draw(chapter: Chapter, asked: Asked, seed: int) -> tuple[dict[str, str], int]:
    """Choose a case and a cart."""
    chance = random.Random(f"{seed} {chapter.number} {asked.seeded_by or asked.text}")
    case = chance.choice(asked.cases) if asked.on_paper else asked.cases[0]
    cart = chance.choice(CARTS)
    # In the same whole degree, the paper can't show whether the cart or the token comes first.
    while "$at_cart" in asked.text and _degrees(f"cart:{cart}") in _tokens().values():
        cart = chance.choice(CARTS)
    return case, cart


def question(chapter: Chapter, asked: Asked, seed: int) -> ExamQuestion:
    """Choose a case, and run it."""
    return fill(chapter, asked, *draw(chapter, asked, seed))


def fill(chapter: Chapter, asked: Asked, case: Mapping[str, str], cart: int) -> ExamQuestion:
    """Put a case into the template, and let a run answer it. Raises KvlabError unless one choice is right."""
    names = {"cart": f"cart:{cart}", "photo": PHOTO, "at_cart": _degrees(f"cart:{cart}")}
    names |= _tokens()
    names |= {name: Template(text).substitute(names) for name, text in case.items()}
    text, run, answer = (Template(one).substitute(names) for one in (asked.text, asked.run, asked.answer))
    cluster, _, commands = run.strip().partition("\n")
    cluster, commands = f"{cluster.rstrip()} seed={cart}", re.sub(r"\n\s*\n", "\n", commands.strip())
    script = f'{cluster}\npredict "?" = "{answer}"\n{commands}\n'
    (found,) = ask_all(parse(script, f"question of chapter {chapter.number}"), lambda _: None)
    if len(found.right) != 1:
        raise KvlabError(f"not exactly one right choice, but {found.answer or 'none'}:\n{script}")
    proved = [f"expect {condition}" for condition in found.question.conditions[found.right[0]]]
    proof = "\n".join([cluster, commands, *proved])
    said = tuple(asked.shown.get(one) or _said(one) for one in found.question.choices)
    return ExamQuestion(" ".join(text.split()), said, found.right[0], asked.why, proof)


def _tokens() -> dict[str, str]:
    """Return where the first token of each node is, by its name in a template."""
    return {f"at_n{number}": _degrees(f"n{number}#0") for number in range(1, 6)}


def _degrees(name: str) -> str:
    """Return where a key or a node's first token is on the ring, if the circle has 360 degrees."""
    return f"{token(name.encode()) * 360 // RING_SIZE}°"


def _said(choice: str) -> str:
    """Write a choice for people."""
    if choice == "missing":
        return "nothing"
    return choice.replace("< ", "fewer than ").replace("> ", "more than ")


def _released_letter(asked: Asked, one: ExamQuestion) -> str:
    """Name the right letter on a paper that an older version has printed, or return "" if it's the same."""
    before = asked.released_choices
    if not before or (place := before.index(one.choices[one.right])) == one.right:
        return ""
    return f" ({chr(ord('A') + place)}, if your paper has {len(before)} choices)"


def group_of(seed: int) -> str:
    """Return a name for the group that writes this exam. Millions of secret seeds have the same one."""
    return "".join(random.Random(f"group {seed}").choices("BCDFGHJKLMNPRSTVWXZ", k=4))


def write_exam(out: Path, chapters: Sequence[Chapter], seed: int, group: str = "") -> list[Path]:
    """Write PAPER and KEY into a folder. If it has those of another exam, return their backups."""
    paper, key = exam_pages(chapters, seed, group or group_of(seed))
    pages = {out / PAPER: paper, out / KEY: key}
    make_private(out, gitignore_patterns(PAPER, KEY))
    is_other = any(path.exists() and not has_text(path, text) for path, text in pages.items())
    backups = back_up(list(pages)) if is_other else []
    for path, text in pages.items():
        path.touch(mode=0o600)  # others may be able to read the folder
        path.write_text(text, encoding="utf-8")
    return backups


def exam_pages(chapters: Sequence[Chapter], seed: int, group: str) -> tuple[str, str]:
    """Return the paper for the students, and the key. Both name their group."""
    paper = [
        '<p class="fill">Name <span></span> Number <span></span></p>',
        "<p>Each question has one right answer. It's about the store of the chapter above it, without the ",
        "ideas of later chapters. If a write ends as <b>failed</b>, the store is certain that nothing was ",
        "written. <b>Unknown</b> means that it can't tell.</p>",
    ]
    answers = [
        "<p>A run in the simulator has answered each question about a cluster. To see it, save its lines ",
        "as a file, and type <code>kvlab run FILE --world sim</code>.</p>",
    ]
    places = count(1)
    for chapter in chapters:
        for rows in (paper, answers):
            rows.append(f"<h2>{escape(chapter.title)}</h2>")
        for asked in paper_templates(chapter):
            place, one = next(places), question(chapter, asked, seed)
            paper.append(f'<div class="question">{place}. {sentence(one.text)}{choices(one.choices)}</div>')
            answers += [
                f'<div class="question"><b>{place}. {chr(ord("A") + one.right)}: ',
                f"{escape(one.choices[one.right])}</b>{_released_letter(asked, one)}<br>",
                f"{sentence(one.text)}<br>{sentence(one.why)}",
                f"<details><summary>The run</summary><pre>{escape(one.run)}</pre></details></div>",
            ]
    # These come last. So a paper that was printed without them has the same numbers as today's key.
    theory = [one for chapter in chapters for one in theory_questions(chapter.number, seed)]
    if theory:
        for rows in (paper, answers):
            rows.append("<h2>Work it out</h2>")
        answers += [
            "<p>Did you print the exam with an older version of kvlab? Then it may lack this part. ",
            "The answers above still fit it.</p>",
        ]
    for place, task in zip(places, theory, strict=False):
        given = f"{sentence(task.text)}{small_table(task.table)}"
        paper.append(f'<div class="question">{place}. {given}{choices(task.choices)}</div>')
        answers += [
            f'<div class="question"><b>{place}. {chr(ord("A") + task.right)}: ',
            f"{escape(task.choices[task.right])}</b><br>{given}{sentence(task.why)}</div>",
        ]
    key_title = f"Key to the exam of group {group}, with seed {seed}"
    return page(f"Exam, group {group}", paper), page(key_title, answers)
