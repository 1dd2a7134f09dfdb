"""The site's path needs no terminal, the lab's has its tour, and both play each run once."""

import re
from collections import Counter

import pytest

from kvlab.course.curriculum import Step
from kvlab.lab.book import markdown
from kvlab.lab.book.blocks import Button, Code, Fold, StepHere
from tests.chapters.lessons import LESSONS, ROOT, each_lesson
from tests.chapters.reading import TRANSCRIPT, path_in, text_in

PATH = [*LESSONS, *sorted(ROOT.glob("chapters/cases/*/story.md")), ROOT / "docs" / "your-database.md"]
TERMINAL = re.compile(
    r"terminal|\btour\b|\blab\b|--mine|^\$ |(?:`|^|<code>)kvlab \w+ (?:\d|mydb|chapters)", re.MULTILINE
)
each_place = pytest.mark.parametrize("place", ["site", "lab"])


@pytest.mark.parametrize("page", PATH, ids=lambda page: page.parent.name)
def test_the_site_names_the_terminal_only_under_go_further(page):
    assert TERMINAL.findall(path_in("site", page)) == []
    further = page.with_name("further.md") if page in LESSONS else page
    assert "terminal" in text_in("site", further).partition("# Go further")[2]


@each_lesson
def test_the_lab_offers_its_tour_once_and_each_run_above_its_folded_text(lesson):
    blocks = markdown.read(lesson)
    assert blocks.count(StepHere(Step.LEARN)) == 1
    folds = [at for at, one in enumerate(blocks) if isinstance(one, Fold) and one.title == "The run as text"]
    assert len(folds) >= path_in("lab", lesson).count("<run ")
    for at in folds:
        assert isinstance(blocks[at - 1], Button)
        assert isinstance(blocks[at].blocks[-1], Code)


@each_lesson
@each_place
def test_a_new_reader_meets_no_transcript(place, lesson):
    steps = TRANSCRIPT.sub("", text_in(place, lesson).partition("## Go further")[0])
    assert re.findall(r"\$ kvlab run|\w+:\d+#\w+", steps) == []


@each_place
def test_no_scenario_plays_twice_on_the_path(place):
    path = "".join(path_in(place, lesson) for lesson in LESSONS)
    played = Counter(re.findall(r'(?:<run |data-scenario=")([\w/]+)', path))
    assert [name for name, times in played.items() if times > 1] == []
