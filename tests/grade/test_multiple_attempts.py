"""Which of a student's files is their work, among several attempts and under any name."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from kvlab.course import released_files
from kvlab.course.catalog import find_exercise
from kvlab.course.digests import code_digest
from kvlab.course.pieces import loader
from kvlab.grade.load_class import gather
from kvlab.grade.submissions import Submission
from kvlab.grade.uploads.piece_names import is_design
from tests.helpers.fake_grading import OUT, grade, points, rows, said

__all__ = ["grade"]  # a fixture

STARTER, CARD = loader.chapter(1).starter_text, find_exercise("gift-card").starter_text
GOOD, POOR = "a = 1 #16", "a = 2 #4"
DESIGN = "import kvlab\nclass Shop(kvlab.Node):\n    async def put(self, key, value): ...\n"
BETTER = f"{DESIGN}    async def get(self, key): ...\n"


def on(day: int, name: str) -> str:
    return f"7-551 - Nora Vale - Dec {day}, 2026 340 PM/{name}"


def handed_in(folder: Path, files: dict[str, str], *named: str) -> Submission:
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text, encoding="utf-8")
    (mine,) = gather([folder], named or ["gift-card"]).submissions
    return mine


@pytest.mark.parametrize("options", [(), ("--chapter", "1", "--out", "reports")])
@pytest.mark.parametrize("nothing", [STARTER, f"# soon\n{STARTER}", ""], ids=["starter", "comment", "empty"])
def test_later_attempt_without_work_replaces_no_work(nothing, options, grade):
    done = grade({on(1, "store.py"): GOOD, on(2, "store.py"): POOR, on(3, "store.py"): nothing}, "", *options)
    assert (done.exit_code, points()) == (0, {"Nora Vale": "4"})
    assert "store.py is from an earlier attempt. kvlab finds no work for it in the later" in said(done)
    assert [row[-1] for row in rows(OUT / "files.csv")[1:]] == ["an older attempt", "graded", "not begun"]


def test_starter_of_an_earlier_version_replaces_no_work(grade, monkeypatch):
    old = "class Store:\n    pass\n"
    before = released_files.Released(contents={"store.py": [code_digest(old)]})
    monkeypatch.setattr(released_files, "released", lambda _: before)
    grade({on(1, "store.py"): GOOD, on(2, "store.py"): old.replace("    ", "\t")})
    assert points() == {"Nora Vale": "16"}


def test_starter_in_a_later_folder_replaces_no_work(grade):
    Path("later/Nora Vale").mkdir(parents=True)
    Path("later/Nora Vale/store.py").write_text(STARTER, encoding="utf-8")
    done = grade({"Nora Vale/store.py": GOOD}, "Name\nNora Vale\n", "later")
    assert points() == {"Nora Vale": "16"}
    assert "store.py is from an earlier attempt" in said(done)


def test_later_attempt_with_code_that_is_no_piece_is_named(grade):
    done = grade({on(1, "store.py"): GOOD, on(2, "fixed.py"): "def evict(): ..."})
    assert "no work for it in the later fixed.py" in said(done)


@pytest.mark.parametrize(
    "files",
    [
        {on(1, "store.py"): STARTER, on(2, "store.py"): GOOD},
        {on(1, "store.py"): GOOD, on(2, "ring.py"): GOOD, on(2, "notes.txt"): "Hello"},
        {on(1, "scratch.py"): "", on(2, "store.py"): GOOD, on(2, "helper.py"): ""},
    ],
)
def test_attempts_that_leave_no_doubt_get_no_note(files, grade):
    assert grade(files).exit_code == 0
    assert (points(), rows(OUT / "table.csv")[1][-1]) == ({"Nora Vale": "16"}, "")


@pytest.mark.parametrize(("reply", "counts"), [("ok", BETTER), ("ignore", DESIGN)], ids=["ok", "ignore"])
@pytest.mark.parametrize("beside", [{}, {on(2, "gift_card.py"): CARD}], ids=["alone", "with the starter"])
def test_later_design_under_another_name_replaces_the_piece_if_you_say_so(beside, reply, counts, tmp_path):
    files = {on(1, "gift_card.py"): DESIGN, on(2, "mine.py"): BETTER} | beside
    assert list(handed_in(tmp_path / "in", files).questions) == [on(2, "mine.py")]
    (tmp_path / "answers.csv").write_text(f'what,student\n"{on(2, "mine.py")}",{reply}\n')
    (mine,) = gather([tmp_path / "in"], ["gift-card"], tmp_path).submissions
    assert (mine.pieces, mine.questions) == ({"gift-card": counts.encode()}, {})


@pytest.mark.parametrize(("first", "then"), [("mine.py", "mine.py"), ("gift_card.py", "gift_card_2.py")])
def test_work_next_to_the_starter_is_no_question_if_it_keeps_its_name(first, then, tmp_path):
    mine = handed_in(tmp_path, {on(1, first): DESIGN, on(2, "gift_card.py"): CARD, on(2, then): BETTER})
    assert (mine.pieces, mine.questions) == ({"gift-card": BETTER.encode()}, {})


def test_design_under_another_name_is_an_older_attempt_too(tmp_path):
    mine = handed_in(tmp_path, {on(1, "mine.py"): BETTER, on(2, "gift_card.py"): DESIGN})
    assert (mine.pieces, mine.notes) == ({"gift-card": DESIGN.encode()}, [])
    assert [one.result for one in mine.files] == ["an older attempt", ""]


def test_design_next_to_the_begun_piece_is_named_because_canvas_tells_no_attempts(tmp_path):
    mine = handed_in(tmp_path, {"valenora_7_901_gift_card.py": DESIGN, "valenora_7_955_final.py": BETTER})
    assert mine.versions == {"gift-card": {DESIGN.encode(): "gift_card.py"}}
    assert mine.notes == ["final.py isn't graded, because there's work in gift_card.py"]


@pytest.mark.parametrize(
    "text",
    [
        "import kvlab\nclass Notes: ...\nclass Shop(Notes, kvlab.Node): ...",
        "import kvlab as kv\nclass Shop(kv.Node): ...",
        "from kvlab import Node as Server\nclass Shop(Server): ...",
        "from kvlab import *\nclass Shop (\n    Node,  # mine\n): ...",
        "import kvlab\nBase = kvlab.Node\nif True:\n    class Läden(Base): ...",
        "import kvlab\nclass Node(kvlab.Node): ...",
        "import kvlab as kv\nclass Shop(kv.Node):\nwrong indent",
    ],
)
@pytest.mark.parametrize("name", ["mine.py", "MINE.PY", "mine.py.txt"])
def test_design_is_found_however_it_names_its_base(name, text, tmp_path):
    mine = handed_in(tmp_path, {on(1, "gift_card.py"): CARD, on(1, name): text})
    assert (mine.pieces, mine.questions) == ({"gift-card": text.encode()}, {})


@pytest.mark.parametrize(
    ("name", "text"),
    [
        ("tree.py", "class Node: ...\nclass Leaf(Node): ..."),
        ("help.py", '"""\nclass Shop(kvlab.Node):\n"""\nclass Oops(Exception): ...'),
        ("try.py", "import kvlab\nprint(kvlab.Node)"),
        ("broken.py", "class Leaf(Tree:"),
        ("notes.txt", "My class is a kvlab.Node, as you asked."),
    ],
)
def test_file_that_only_speaks_of_a_node_is_no_design(name, text):
    assert not is_design(name, text.encode())


@pytest.mark.long
def test_no_piece_of_a_chapter_is_a_design():
    texts = [of.file(name) for of in loader.chapters().values() for name in (of.piece, "solution.py")]
    assert [path for path in texts if is_design(path.name, path.read_bytes())] == []


def test_design_that_may_be_for_either_project_is_a_question(tmp_path):
    files = {on(1, "gift_card.py"): CARD, on(1, "too_big.py"): DESIGN, on(1, "mine.py"): BETTER}
    assert list(handed_in(tmp_path, files, "gift-card", "too-big").questions) == [on(1, "mine.py")]


def test_later_piece_under_another_name_is_no_question_because_its_code_says_what_it_is(grade):
    done = grade(
        {on(1, "store.py"): POOR, on(2, "final.py"): f"def footprint(): ...\nclass Store: ...\n{GOOD}"}
    )
    assert (done.exit_code, points()) == (0, {"Nora Vale": "16"})


@pytest.mark.long
@pytest.mark.parametrize("name", ["store", "Store.txt", "store (1)", "my_store_final"])
@pytest.mark.parametrize("day", [1, 2], ids=["next to the starter", "later"])
def test_piece_that_has_lost_its_ending_is_graded(name, day, grade):
    done = grade(
        {on(1, "store.py"): POOR if day == 2 else STARTER, on(day, name): f"class Store: ...\n{GOOD}"}
    )
    assert (done.exit_code, points()) == (0, {"Nora Vale": "16"})
    assert f"{name} is graded as store.py" in said(done)


def test_design_that_has_lost_its_ending_is_graded(tmp_path):
    mine = handed_in(tmp_path, {on(1, "gift_card.py"): DESIGN, on(2, "gift_card"): BETTER})
    assert (mine.pieces, mine.questions) == ({"gift-card": BETTER.encode()}, {})


@pytest.mark.parametrize("name", ["store", "store.txt"])
def test_words_about_the_piece_are_no_piece(name, grade):
    done = grade({on(1, "store.py"): POOR, on(1, name): GOOD})
    assert (done.exit_code, points(), rows(OUT / "table.csv")[1][-1]) == (0, {"Nora Vale": "4"}, "")


@pytest.mark.parametrize(
    ("name", "beside"),
    [
        ("store", {}),
        ("Homework 1.pdf", {}),
        ("notes.txt", {}),
        ("store.docx", {on(2, "ring.py"): GOOD}),
        ("fixed.py.bak", {on(2, "ring.py"): GOOD}),
    ],
)
def test_later_file_that_may_be_meant_as_the_piece_is_named(name, beside, grade):
    grade({on(1, "store.py"): POOR, on(2, name): "Hello"} | beside, "", "--chapter", "1", "--out", "reports")
    assert points() == {"Nora Vale": "4"}
    assert rows(OUT / "table.csv")[1][-1].endswith(f"no work for it in the later {name}")


def test_late_names_the_chapter_if_several_are_graded(grade):
    files = {"roebo_102_9001_store.py": "a = 1 #8", "roebo_LATE_102_9002_ring.py": "a = 1 #8"}
    options = "--chapter", "1", "--chapter", "3", "--out", "reports"
    assert "Late:\n  roebo (chapter 3)\n" in grade(files, "", *options).output
    assert points(place=-1) == {"roebo": "late (chapter 3)"}
    assert json.loads(grade(files, "", *options, "--json").stdout)["late"] == [3]
