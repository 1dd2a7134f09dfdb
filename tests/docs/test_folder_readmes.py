"""The README of each folder in chapters/ leads somewhere. test_generated_reference.py keeps it up to date."""

import re
import shlex
from pathlib import Path

import pytest

from kvlab.cli import main
from kvlab.course.catalog import find_exercise
from kvlab.web.publish.folder_readmes import READMES

ROOT = Path(__file__).parents[2]
each_readme = pytest.mark.parametrize("name", READMES)


def text_of(name):
    return "\n".join(READMES[name]())


def test_each_folder_of_the_chapters_has_one():
    folders = {path.parent for path in ROOT.glob("chapters/*/*.toml")} | {ROOT / "chapters" / "cases"}
    assert {(ROOT / name).parent for name in READMES} == folders


@each_readme
def test_each_link_leads_to_a_file(name):
    links = re.findall(r"\]\(([^)]+)\)", text_of(name))
    assert links
    assert [link for link in links if not ((ROOT / name).parent / link).exists()] == []


@each_readme
def test_each_command_is_accepted(name):
    commands = re.findall(r"`kvlab ([^`]+)`", text_of(name))
    assert commands
    for typed in commands:
        word, key, *options = shlex.split(typed)
        main.get_command(None, word).make_context(word, [key, *options])
        assert str(find_exercise(key).key) == key


def test_a_chapter_leads_to_its_own_files_with_the_database_before_the_piece():
    links = re.findall(r"\]\(([^)]+)\)", text_of("chapters/05_quorum/README.md"))
    assert [Path(link).name for link in links] == [
        *("lesson.md", "s05_quorum.py", "level.toml", "story.md", "further.md"),
        *("mydb-5.toml", "quorum.py", "chapter_5.py", "demo.md"),
        *("quorum.py", "check_quorum.py", "hints.md", "solution.py"),
    ]


def test_build_is_the_piece_only_where_the_database_has_no_step():
    assert "`kvlab watch mydb-9`" in text_of("chapters/09_merkle/README.md")
    assert "`kvlab watch 10`" in text_of("chapters/10_leader/README.md")
    assert "mydb" not in text_of("chapters/10_leader/README.md")
