"""What a reader reads of each case, and the ways that lead there."""

import re

import pytest
from msgspec.structs import replace

import kvlab
from kvlab.course.catalog import our_cases
from kvlab.course.chapters import chapter
from kvlab.course.projects import starters
from kvlab.course.projects.project import find
from tests.chapters.lessons import ROOT

INCIDENTS = {
    "stale-cache": "their program kept reading the old one",
    "all-gone": "They deleted one Redis server",
    "moving-day": "in a test with four nodes",
    "never-agree": "ran into it every few runs",
    "still-down": "they had to restart the whole cluster",
}
"""The cases whose source reports an event, with the story's words for it."""

DANGERS = {
    "two-disks": "worked out an example",
    "dropped-write": "how a new write can vanish",
    "two-owners": "that you might not",
    "zombie": "a known danger, and no single accident",
}
"""Those whose source tells what can happen."""

each_case = pytest.mark.parametrize("case", our_cases().values(), ids=our_cases())


def test_chapters_1_to_9_each_have_a_case_and_lead_there():
    assert [case.chapters for case in our_cases().values()] == [(number,) for number in range(1, 10)]
    for number, name in enumerate(our_cases(), start=1):
        assert chapter(number).file("lesson.md").read_text().count(f"(../cases/{name}/story.md)") == 1


@each_case
def test_story_is_short_and_has_its_source(case):
    project = case
    assert "](https://" in project.letter
    assert "a bug like theirs" in project.letter
    assert project.after.startswith("What the real engineers did:")
    assert project.after not in case.task_markdown()
    assert len(project.hints) == 3


@pytest.mark.long
@each_case
def test_file_is_also_right_as_a_teachers(case):
    """We read our own without rehearsing their scenarios."""
    assert find(case.path) == replace(case, is_teachers=True)


@each_case
def test_letter_explains_each_part_of_a_node_that_the_starter_uses_and_no_message_that_it_does_not(case):
    offered = {*vars(kvlab.Node), *kvlab.Node.__annotations__} - {"put", "get", "delete"}
    used = set(re.findall(r"self\.(\w+)", case.starter_text))
    explained = set(re.findall(r"`self\.(\w+)", starters.explained(case.starter_text)))
    assert used & offered <= explained
    assert explained & {"call", "each", "majority", "send"} <= used
    assert starters.explained(case.starter_text) in case.task_markdown()
    assert "`await` waits" in case.task_markdown()


@each_case
def test_lesson_says_it_really_happened_only_of_an_incident(case):
    (number,) = case.chapters
    line = (
        chapter(number).file("lesson.md").read_text().partition("## Repair it\n\n")[2].partition("\n## ")[0]
    )
    assert f"cases/{case.key}/" in line
    assert chapter(number).case_system in case.letter
    assert line.startswith("**It really happened:**" if case.key in INCIDENTS else "**A known danger:**")
    assert (INCIDENTS | DANGERS)[case.key] in " ".join(case.letter.split())


def test_no_page_says_of_all_cases_that_they_really_happened():
    pages = [ROOT / "README.md", *ROOT.glob("docs/*.md"), *ROOT.glob("docs/live/**/*.js")]
    pages.remove(ROOT / "docs" / "writing-a-chapter.md")  # it says when a lesson may
    assert [page.name for page in pages if "really happened" in page.read_text()] == []


@each_case
def test_afterword_links_to_the_makers_of_the_storys_system(case):
    makers = re.search(r"https://github.com/\w+/", case.letter)[0]
    assert makers in case.after
