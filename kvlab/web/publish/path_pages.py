"""Write the path through the book for the site: a table for its scripts, and the page of all chapters."""

from __future__ import annotations

import json
from collections.abc import Iterator

from kvlab.course.chapters import chapter, chapters
from kvlab.course.exercises import exercise
from kvlab.course.path import (
    FINALE,
    FINALE_PAGE,
    SECTIONS,
    TRACKS,
    WHICH_TRACK,
    WORDS,
    Step,
    Stop,
    ending_of,
    path,
    steps_of,
)

STEPS = {
    Step.LEARN: "You read the lesson, make a guess, and watch the servers on their tour.",
    Step.BREAK: (
        "You play the network, and make our store break its promise. "
        "Then you choose its settings, and kvlab attacks."
    ),
    Step.BUILD: "You add the chapter's idea to your own database, and watch it survive the bad day.",
    Step.REPAIR: "You cause a bug of the kind that a real system had, and repair it. This step is optional.",
}


def _anchor(heading: str) -> str:
    return f"#{heading.lower().replace(' ', '-')}" if heading else ""


def _row(stop: Stop) -> dict[str, object]:
    of = chapter(stop.chapter)
    lesson = f"{of.place}/lesson/"
    row: dict[str, object] = {
        "chapter": stop.chapter,
        "step": stop.step,
        "where": stop.where,
        "title": stop.title,
        "name": stop.name,
        "advice": stop.advice,
        "key": str(stop.key),
        "at": stop.at,
        "marks": [f"{key} {word}" for key, word in stop.marks],
        "address": lesson + _anchor(SECTIONS.get(stop.step, "")),
        "ending": lesson + _anchor(ending_of(stop.chapter)),
    }
    if stop.again and of.hard_case is not None:
        row |= {"address": f"chapters/cases/{stop.key}/story/", "againAfter": of.hard_case.again_after}
    if stop == FINALE:
        row |= dict.fromkeys(("address", "ending"), f"{FINALE_PAGE.page}/")
    return row


def path_script() -> Iterator[str]:
    yield "// The steps of kvlab/course/path.py. `python -m kvlab.web.publish.reference` writes this file."
    yield "\n".join(["export const PATH = [", *(f"  {json.dumps(_row(stop))}," for stop in path()), "];"])
    yield f"export const WORDS = {json.dumps(WORDS)};"
    yield f"export const TRACKS = {json.dumps(TRACKS)};"
    yield f"export const WHICH_TRACK = {json.dumps(WHICH_TRACK)};"


def _link(stop: Stop) -> str:
    of = chapter(stop.chapter)
    link = f"[{stop.step}]({of.place}/lesson.md{_anchor(SECTIONS.get(stop.step, ''))})"
    return f"{link}: {exercise(stop.key).title} ({of.case_system})" if stop.step is Step.REPAIR else link


def chapters_page() -> Iterator[str]:
    yield "# The chapters"
    yield "Each chapter begins with a bad day at an online shop, and leads you through four steps:"
    yield "\n".join(f"{number}. **{step}.** {about}" for number, (step, about) in enumerate(STEPS.items(), 1))
    yield "<p data-go-on hidden></p>"
    for number, of in chapters().items():
        yield f"## {number}. {of.title}{' (optional)' * of.optional}"
        yield of.bad_day
        steps = " · ".join(_link(Stop(number, step)) for step in steps_of(number))
        yield f'<p markdown class="kv-steps-of">{steps}</p>'
        if number == FINALE.chapter:
            yield f"## {FINALE_PAGE.title}"
            yield FINALE_PAGE.about
            yield f'<p markdown class="kv-steps-of">[{FINALE.step}]({FINALE_PAGE.page}.md)</p>'
    yield "After that, try [your own design](your-own-design.md)."
