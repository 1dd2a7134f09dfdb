"""What the READMEs that aren't generated say is true, and their links lead somewhere."""

import re
from pathlib import Path

import pytest

from kvlab.course.chapters import chapters
from kvlab.course.curriculum import STEPS

ROOT = Path(__file__).parents[2]
README = (ROOT / "README.md").read_text(encoding="utf-8")


def test_course_lists_each_chapter_with_its_bad_day():
    rows = re.findall(r"(?m)^\| \[(\d+)\. (.+?)\]\((.+?)\) \| (.+?) \| .+ \|$", README)
    assert rows == [
        (str(number), of.title, f"{of.place}/lesson.md", of.bad_day) for number, of in chapters().items()
    ]


def test_steps_are_those_of_the_path():
    assert re.findall(r"(?m)^\d\. \*\*(\w+)\.\*\*", README) == list(STEPS)


def test_each_part_of_the_manual_is_linked():
    parts = re.findall(r"(?m)^## (.+)", (ROOT / "docs/manual.md").read_text(encoding="utf-8"))
    linked = re.findall(r"\(docs/manual\.md#(.+?)\)", README)
    assert set(linked) == {part.lower().replace(" ", "-") for part in parts}


@pytest.mark.parametrize(
    "name", ["README.md", "CONTRIBUTING.md", "docs/designs/README.md", "kvlab/stages/README.md"]
)
def test_each_link_leads_to_a_file(name):
    page = ROOT / name
    links = re.findall(r"\]\(([^)#]+)", page.read_text(encoding="utf-8"))
    assert [link for link in links if not (page.parent / link).exists()] == []


@pytest.mark.parametrize("files", ["docs/designs/*.py", "kvlab/stages/[a-z]*.py"])
def test_readme_of_a_folder_links_each_file(files):
    text = (ROOT / files).with_name("README.md").read_text(encoding="utf-8")
    assert [path.name for path in ROOT.glob(files) if f"]({path.name})" not in text] == []


def test_figures_are_those_of_the_page_that_it_cites():
    page = (ROOT / "docs/fuzzing.md").read_text(encoding="utf-8")
    found, planted = re.search(r"finds (\d+) of (\d+) planted", README).groups()
    assert f"| no | {planted} | {found} |" in page
