"""The two documents of `kvlab grade --questions`: a sheet for each student, and the key."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from html import escape
from pathlib import Path
from string import ascii_uppercase

from kvlab.course.mydb.mutation.listing import numbered
from kvlab.course.mydb.mutation.question import COUNT, ChoiceQuestion, MutantQuestion
from kvlab.course.workspace import free_name
from kvlab.grade.output.html import page, sentence
from kvlab.grade.question_sheets import Sheet
from kvlab.text.cells import without_controls

SHEETS, KEY = "questions.html", "questions-key.html"

ONE_COLUMN_MAX = 60
"""The lines of code that fit on a page without two columns."""

_ABOUT_THE_KEY = (
    "kvlab has run each story twice, with the change and without it. Below each answer, you see what the "
    "changed line does, and the way to the answer. A good reason says the same in the student's own words: "
    "what the changed line does in this story, and how that reaches the answer, or why it has no effect. It "
    "needs no line numbers or exact values. The cart is cart:42, and T+56 is a timestamp from 56 ms into the "
    "story. A very long number is usually a hash."
)
_ROOM_FOR_A_REASON = '<p class="lines">Why?</p>' + 2 * '<p class="lines"></p>'
_STYLE = """<style>
@page { margin: 14mm; }
section h2 { display: flex; justify-content: space-between; gap: 1em; font-size: 1.25em; }
section h2 small { font-weight: normal; white-space: nowrap; }
section p { margin: 0.35em 0; } .question { margin: 0.9em 0; }
.change { display: grid; grid-template-columns: max-content 1fr; gap: 0.1em 0.7em; align-items: baseline; }
.change code { overflow-wrap: anywhere; }
.boxes span { margin-right: 1.4em; white-space: nowrap; display: inline-block; }
.lines { height: 1.8em; border-bottom: 1px solid #888; }
.listing { font: 0.8em/1.25 monospace; column-gap: 1.5em; }
.listing div { display: flex; min-height: 0.6em; white-space: pre-wrap; break-inside: avoid; }
.listing span:first-child { flex: 0 0 4ch; }
.listing span + span { padding-left: calc(var(--indent) * var(--scale, 1) + 1ch); text-indent: -1ch;
  overflow-wrap: anywhere; }
.listing .changed { font-weight: bold; } .listing .head { break-after: avoid; }
.key .question { break-inside: avoid; } .key ul { margin: 0.3em 0; } .key code { overflow-wrap: anywhere; }
@media print { body { font-size: 10pt; line-height: 1.3; padding: 0; } h1 { display: none; }
  section h2 { margin: 0 0 0.4em; break-after: avoid; } .key { margin-bottom: 1.5em; }
  .sheet + .sheet, .code { break-before: page; }
  .long { --scale: 0.5; columns: 2; column-fill: auto; font-size: 7pt; } }
</style>"""


def write_question_pages(out: Path, sheets: Sequence[Sheet]) -> Iterator[str]:
    """Write both documents. Yields what to say about them."""
    asked = [row for place, one in enumerate(sheets) for row in _sheet(place, one)]
    answered = [row for one in sheets for row in _key(one)]
    documents = {
        SHEETS: page("Questions about your own file", [_STYLE, *asked]),
        KEY: page("The key to the questions", [_STYLE, f"<p>{sentence(_ABOUT_THE_KEY)}</p>", *answered]),
    }
    for name, text in documents.items():
        path, data = out / name, text.encode(errors="replace")
        if path.is_file() and path.read_bytes() != data:  # it may be on paper already
            backup = path.rename(free_name(path, ".html"))
            yield f"The last {name} was different, so it's still there, as {backup}."
        path.write_bytes(data)
    count = "1 sheet" if len(sheets) == 1 else f"{len(sheets)} sheets"
    yield f"{out / SHEETS} has {count} to print, and {out / KEY} has the answers. They change no grade."
    for one in sheets:
        if one.found.missing:
            problem = ": ".join(filter(None, [one.found.problem, one.found.error]))
            why = f" ({problem})" if problem else ""
            missing = f"{one.found.missing} of the {COUNT} questions"
            yield f"{one.student}, {one.of.label}: kvlab took {missing} from the exam{why}."


def _head(sheet: Sheet) -> str:
    return f"<h2>{_text(sheet.student)} <small>{escape(sheet.of.label)}, sheet {sheet.code}</small></h2>"


def _text(text: str) -> str:
    return escape(without_controls(text))


def _sheet(place: int, sheet: Sheet) -> Iterator[str]:
    found = sheet.found
    name = "".join(f"\\{ord(letter):06x}" for letter in without_controls(sheet.student))  # CSS escapes
    footer = f'@bottom-right {{ content: "{name}"; font: 8pt sans-serif; }}'
    yield f'<section class="sheet" style="page: s{place}">{_head(sheet)}'
    yield f"<style>@page s{place} {{ {footer} }}</style>"
    if found.questions:
        yield (
            "<p>Each question changes one line of your file, and begins with new servers. Some changes make "
            "no difference. Tick one answer, and say why. Your code begins on the next page.</p>"
            f"<p>{sentence(found.setting)} {escape(found.servers)}</p>"
        )
    if found.missing:
        yield f"<p>{escape(found.shortage)}</p>"
    for number, question in enumerate(sheet.questions, start=1):
        boxes = "".join(f"<span>☐ {_choice(question, one)}</span> " for one in question.choices)
        yield (
            f'<div class="question"><p><b>Question {number}</b></p>{_change(question)}'
            f"<p>{sentence(' '.join(question.story))} <b>{sentence(question.question)}</b></p>"
            f'<p class="boxes">{boxes}</p>{_ROOM_FOR_A_REASON}</div>'
        )
    yield f'<div class="code">{_head(sheet)}'
    yield from _listing(sheet) if found.questions else ["<p>These questions need no code.</p>"]
    yield "</div></section>"


def _listing(sheet: Sheet) -> Iterator[str]:
    changed = {one.mutant.line for one in sheet.found.questions}
    yield "<p>This is the part of your file that the questions are about.</p>"
    yield f'<div class="listing{" long" * (len(sheet.found.listing) > ONE_COLUMN_MAX)}">'
    for line, row in numbered(sheet.text, sheet.found.listing):
        number, indent, code = re.split(r"(?<=\d) ( *)", row, maxsplit=1) if row else ("", "", "")
        kind = "changed" if line in changed else "head" if code.endswith(":") else ""
        style = f"--indent: {len(indent)}ch"
        yield f'<div class="{kind}" style="{style}"><span>{number}</span><span>{_text(code)}</span></div>'
    yield "</div>"


def _change(question: ChoiceQuestion) -> str:
    if not isinstance(question, MutantQuestion):
        return ""
    rows = (f"<span>{words}</span><code>{_text(code)}</code>" for words, code in question.change)
    return f'<div class="change">{"".join(rows)}</div>'


def _choice(question: ChoiceQuestion, choice: str) -> str:
    return f"{ascii_uppercase[question.choices.index(choice)]}: {escape(choice)}"


def _key(sheet: Sheet) -> Iterator[str]:
    yield f'<section class="key">{_head(sheet)}'
    for number, one in enumerate(sheet.questions, start=1):
        answer = f"<b>{_choice(one, one.answer)}.</b>"
        if isinstance(one, MutantQuestion):
            answer += f" {escape(one.comparison)}"
        steps = "".join(f"<li>{sentence(without_controls(step))}</li>" for step in one.account)
        asked = sentence(" ".join([*one.story, one.question]))
        yield (
            f'<div class="question"><p><b>{number}.</b> {asked}</p>{_change(one)}<p>{answer}</p>'
            f"<ul>{steps}</ul></div>"
        )
    yield "</section>"
