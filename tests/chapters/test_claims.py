"""What the chapters say about the stages is what the stages do. claims/__init__.py explains the files."""

from __future__ import annotations

import re
from pathlib import Path

import msgspec
import pytest

from kvlab.course.pieces import loader
from kvlab.course.predict import ask_all, parts
from kvlab.grade.exams import generate as exam
from kvlab.script.commands import Predict, Say
from kvlab.script.validate import read_scenario
from tests.chapters.claims import FOLDER, assert_breaks, assert_passes
from tests.chapters.lessons import FENCE, LESSONS, ROOT, each_lesson
from tests.helpers.seeds import each_seed

CONDITION = re.compile(r"(?<!as )(?<!\"only )\b(if|unless)\b", re.IGNORECASE)
SENTENCE_END = re.compile(r"[.?!](?=[\")]*\s)|\n")
REAL_SYSTEMS = re.compile(r"^## Real systems.*?(?=^## |\Z)", re.DOTALL | re.MULTILINE)
GUARDED_PAGES = ("lesson.md", "demo.scenario", "predict.scenario")
EXAM_CART = 42
each_chapter = pytest.mark.parametrize(
    "chapter", loader.chapters().values(), ids=lambda chapter: chapter.title
)


class Claim(msgspec.Struct, forbid_unknown_fields=True):
    says: list[str]
    page: str = "lesson.md"
    run: str = ""
    file: str = ""
    breaks: str = ""
    python: str = ""


class Claims(msgspec.Struct, forbid_unknown_fields=True):
    not_about_a_stage: list[str]
    claim: list[Claim]
    exam: dict[str, list[str]]
    predict: dict[str, str]


def claims_of(chapter: Path) -> Claims:
    return msgspec.toml.decode((FOLDER / f"{chapter.name}.toml").read_bytes(), type=Claims)


def spoken_in(script: Path) -> str:
    """Return what a scenario says and asks, one text in each line."""
    texts = []
    for line in read_scenario(script).lines:
        match line.command:
            case Say(text):
                texts.append(text)
            case Predict(question, answer):
                texts += [question, answer]
    return "".join(f"{text}\n" for text in texts)


def file_beside(lesson: Path, name: str) -> Path:
    return loader.chapter(int(lesson.parent.name[:2])).file(name)


def prose_of(page: Path) -> str:
    """Return the words of a page, without its code, its links and its emphasis."""
    if page.suffix == ".scenario":
        return spoken_in(page)
    if page.name == "exam.toml":
        return "".join(f"{asked.text}\n{asked.why}\n" for asked in exam.templates(page))
    if page.name == "hints.md":  # its lines are wrapped
        return " ".join(page.read_text(encoding="utf-8").split())
    text = page.read_text(encoding="utf-8")
    if page.name == "lesson.md":  # a claim may stand on either page of the lesson
        text += page.with_name("further.md").read_text(encoding="utf-8")
    text = re.sub(r"</?span[^>]*>", "", FENCE.sub("", text))
    return re.sub(r"\[([^\[\]]+)\](\[\w+\]|\([^)]+\))", r"\1", text).replace("*", "")


def conditions_without_a_quote(prose: str, quotes: list[str]) -> list[str]:
    """Return each condition that is no part of a quote or of a question, up to the end of its sentence."""
    quoted = [found.span() for quote in quotes for found in re.finditer(re.escape(quote), prose)]
    left = []
    for condition in CONDITION.finditer(prose):
        end = SENTENCE_END.search(prose, condition.end())
        if end[0] != "?" and not any(first <= condition.start() < last for first, last in quoted):
            left.append(prose[condition.start() : end.end()])
    return left


def assert_shown(chapter: Path, claim: Claim, seed: int | None = None) -> None:
    script = (chapter / claim.file).read_text(encoding="utf-8") if claim.file else claim.run
    if claim.breaks:
        assert_breaks(script, claim.breaks, seed)
    else:
        assert_passes(script, seed)


def each_claim(wanted):
    cases = [
        pytest.param(lesson.parent, claim, id=f"{lesson.parent.name}: {claim.says[0][:60]}")
        for lesson in LESSONS
        for claim in claims_of(lesson.parent).claim
        if wanted(claim)
    ]
    return pytest.mark.parametrize(("chapter", "claim"), cases)


@pytest.mark.long
@pytest.mark.corpus(chapter="chapter")
@each_claim(lambda claim: not claim.python)
def test_a_scenario_shows_the_claim(chapter, claim):
    assert_shown(chapter, claim)


@pytest.mark.long
@pytest.mark.corpus(chapter="chapter")
@each_claim(lambda claim: claim.run and "seed=" not in claim.run)
@each_seed(5, fixed=(2,))
def test_the_claim_is_no_luck_of_one_seed(chapter, claim, seed):
    assert_shown(chapter, claim, seed)


@each_claim(lambda claim: claim.python)
def test_python_shows_the_claim(chapter, claim):
    exec(claim.python, {})


@each_lesson
def test_the_book_still_has_the_words_of_each_claim(lesson):
    claims = claims_of(lesson.parent)
    guarded = "".join(prose_of(lesson.parent / page) for page in GUARDED_PAGES)
    gone = [quote for quote in claims.not_about_a_stage if quote not in guarded]
    for claim in claims.claim:
        prose = prose_of(ROOT / claim.page if "/" in claim.page else file_beside(lesson, claim.page))
        gone += [quote for quote in claim.says if quote not in prose]
    assert gone == []


@each_lesson
def test_each_claim_has_one_run_that_can_fail(lesson):
    for claim in claims_of(lesson.parent).claim:
        [shown_by] = filter(None, (claim.run, claim.file, claim.python))
        if claim.file:
            shown_by = (lesson.parent / claim.file).read_text(encoding="utf-8")
        assert claim.breaks or re.search(r"\b(expect|until|check|takes|assert)\b", shown_by), claim.says


@each_lesson
@pytest.mark.parametrize("page", GUARDED_PAGES)
def test_each_condition_in_a_chapter_belongs_to_a_claim(lesson, page):
    claims = claims_of(lesson.parent)
    quotes = [quote for claim in claims.claim if claim.page == page for quote in claim.says]
    prose = REAL_SYSTEMS.sub("", prose_of(lesson.parent / page))
    left = conditions_without_a_quote(prose, quotes + claims.not_about_a_stage)
    assert left == [], f"add these to {FOLDER.relative_to(ROOT)}/{lesson.parent.name}.toml"


@pytest.mark.long
@pytest.mark.corpus
@each_chapter
def test_each_explanation_of_an_exam_goes_with_the_answers_that_it_explains(chapter):
    path = chapter.file("exam.toml")
    found = {}
    for asked in exam.templates(path):
        filled = [exam.fill(chapter, asked, case, EXAM_CART) for case in asked.cases]
        found[asked.why] = [question.choices[question.right] for question in filled]
    assert found == claims_of(path.parent).exam


@pytest.mark.long
@pytest.mark.corpus
@each_chapter
def test_each_explanation_of_a_prediction_goes_with_the_answer_that_it_explains(chapter):
    path = chapter.file("predict.scenario")
    scenario = read_scenario(path)
    explanations = [
        " ".join(line.command.text for line in lines if isinstance(line.command, Say))
        for question, lines in parts(scenario)
        if question is not None
    ]
    answers = [answered.answer for answered in ask_all(scenario, lambda question: None)]
    assert dict(zip(explanations, answers, strict=True)) == claims_of(path.parent).predict


def test_a_scenario_is_quoted_by_what_it_says_and_not_by_its_commands(tmp_path):
    script = tmp_path / "demo.scenario"
    script.write_text('cluster stage=10\nput a 1 if missing\nsay "If so."\npredict "Now?" = "Unless not."\n')
    assert conditions_without_a_quote(prose_of(script), []) == ["If so.", "Unless not."]


def test_a_new_condition_is_found_and_a_question_is_not():
    prose = "If n1 dies, n2 answers. What if both die? It works, unless both die.\n"
    assert conditions_without_a_quote(prose, ["If n1 dies, n2"]) == ["unless both die."]
