"""The search's index gets an entry for each term, which leads to its definition."""

import json

import pytest

from kvlab.course.chapters import chapters
from kvlab.web.publish.search_index import BOOST, index_terms

QUORUMS = "chapters/05_quorum/lesson/"
TERM = '<a href="../glossary/#5"><strong>read repair</strong></a>'
PAGES = {f"{of.place}/lesson/": "" for of in chapters().values()} | {
    "glossary/": "<dt><strong>R &amp; W</strong>, <strong>WR</strong></dt>\n<dd>\n<p>Two\nnumbers.</p></dd>",
    QUORUMS: f"<p>A <strong>rule</strong>.</p>\n<p>This is {TERM}.</p>\n<p>More {TERM}.</p>",
}


@pytest.fixture
def entries(tmp_path):
    for address, text in PAGES.items():
        (tmp_path / address).mkdir(parents=True)
        (tmp_path / address / "index.html").write_text(text)
    index = tmp_path / "search" / "search_index.json"
    index.parent.mkdir()
    index.write_text(json.dumps({"docs": [{"location": address} for address in PAGES]}))
    index_terms(tmp_path)
    return {entry.pop("location"): entry for entry in json.loads(index.read_text())["docs"]}


def test_term_gets_one_anchor_and_the_text_that_defines_it(entries, tmp_path):
    terms = {address: entry for address, entry in entries.items() if address not in PAGES}
    assert [(entry["title"], entry["text"]) for entry in terms.values()] == [
        ("R &amp; W", "<p>Two\nnumbers.</p>"),
        ("read repair", "<p>This is read repair.</p>"),
    ]
    for address in terms:
        page, anchor = address.split("#")
        assert (tmp_path / page / "index.html").read_text().count(f'id="{anchor}"') == 1


def test_lesson_is_listed_under_its_topic(entries):
    assert entries["chapters/10_leader/lesson/"] == {"title": "10. Raft", "boost": BOOST}
