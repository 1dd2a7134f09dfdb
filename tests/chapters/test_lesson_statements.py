"""A lesson says no more than its reader can see, or its numbers show."""

import re

import pytest

from kvlab.course.chapters import chapter
from tests.chapters.lessons import each_lesson

ON_THE_SITE = re.compile(r'<figure.*?</figure>|<span data-only="site">.*?</span>', re.DOTALL)
NEEDS_A_LIVE_FIGURE = re.compile(
    r"watch the figure|\bbuttons?\b|\bslider\b|than you expected\?", re.IGNORECASE
)


def test_wait_of_fifty_clients_follows_from_the_measured_throughput():
    further = chapter(1).file("further.md").read_text(encoding="utf-8")
    measured = re.findall(r"(\d+) clients? +GET: ([\d.]+) requests per second", further)
    one_ms, fifty_ms = (1000 * int(clients) / float(rate) for clients, rate in measured)
    assert f"waits {fifty_ms / one_ms:.0f} times as long" in further
    assert f"every {one_ms:.2} ms. Each of the fifty gets one every {fifty_ms:.2} ms" in further


@each_lesson
@pytest.mark.parametrize("page", ["lesson.md", "further.md"])
def test_only_the_site_asks_you_to_play_with_a_figure(lesson, page):
    in_the_lab = ON_THE_SITE.sub("", lesson.with_name(page).read_text(encoding="utf-8"))
    assert NEEDS_A_LIVE_FIGURE.findall(in_the_lab) == []
