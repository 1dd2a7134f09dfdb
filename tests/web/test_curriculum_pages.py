"""The map and the headlines also serve a chapter whose chapter.toml has no topic or bad day."""

from msgspec.structs import replace

from kvlab.course.chapters import chapter
from kvlab.web.publish import curriculum_pages


def test_title_stands_in_for_topic_and_bad_day(monkeypatch):
    monkeypatch.setattr(curriculum_pages, "chapters", lambda: {3: replace(chapter(3), topic="", bad_day="")})
    row = '"title": "3. Ring", "label": "Chapter 3 · Ring", "headline": "Ring"'
    assert row in "".join(curriculum_pages.lessons_template())
    assert "## [Ring](chapters/03_ring/lesson.md)" in curriculum_pages.chapters_page()
