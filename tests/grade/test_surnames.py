"""A surname such as Ring or Merkle isn't the name of a piece."""

from pathlib import Path

import pytest

from kvlab.course.chapters import chapter
from kvlab.course.mydb.solutions import solution_text
from kvlab.grade.load_class import gather
from tests.helpers.fake_grading import OUT, answer

pytestmark = pytest.mark.long

RING, STORE, MERKLE = (chapter(number).file("solution.py").read_text("utf-8") for number in (3, 1, 9))
MYDB = solution_text(1)
CODE = {"ring.py": RING, "store.py": STORE, "merkle.py": MERKLE, "mydb_1.py": MYDB}


@pytest.fixture(autouse=True)
def _in_an_empty_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    OUT.mkdir()


def hand_in(*paths, code=""):
    """Without `code`, each file has the piece that its name ends with."""
    for path in (Path("class", one) for one in paths):
        path.parent.mkdir(parents=True, exist_ok=True)
        text = code or next((text for name, text in CODE.items() if path.name.lower().endswith(name)), "")
        path.write_text(f"{text}\n# {path}\n", encoding="utf-8")


def gathered(class_list=""):
    """Return each student's number of files, and the names that kvlab asks about."""
    Path("list.csv").write_text(class_list, encoding="utf-8")
    found = gather([Path("class"), *([Path("list.csv")] if class_list else [])], (), OUT)
    found.answers.ask(found.questions)
    files = {one.name: len(one.files) for one in found.submissions if one.files and not one.is_unknown}
    return files, {one.name for one in found.submissions if one.is_unknown}


@pytest.mark.parametrize("piece", ["mydb_1.py", "ring.py", "store.py"])
@pytest.mark.parametrize("other", ["Anna Merkle", "Anna Zombie", "Anna Lee"])
def test_folders_with_one_first_name_are_two_students(other, piece):
    hand_in(f"Anna Ring/{piece}", f"{other}/{piece}")
    assert gathered() == ({"Anna Ring": 1, other: 1}, set())


@pytest.mark.parametrize("form", ["anna_{}", "lab3-anna-{}", "Anna Maria {} (1)"])
def test_folder_without_that_piece_keeps_its_whole_name(form):
    names = [form.format(word) for word in ("ring", "merkle")]
    hand_in(*(f"{name}/mydb_1.py" for name in names))
    assert gathered() == (dict.fromkeys(names, 1), set())


@pytest.mark.parametrize("code", [MYDB, STORE], ids=["design", "piece"])
@pytest.mark.parametrize("form", ["Anna {}.py", "{} Anna.py", "Anna {} - homework.py"])
def test_file_with_other_code_keeps_its_whole_name(form, code):
    names = [form.format(word) for word in ("Ring", "Merkle")]
    hand_in(*names, "old/notes.txt", code=code)
    assert gathered() == (dict.fromkeys([*names, "old"], 1), set())


def test_piece_at_the_end_of_a_name_leaves_the_surname_before_it():
    hand_in("Anna Ring - ring.py", "Anna Ring - merkle.py", "Anna Store - ring.py", "Anna Ring - mydb_1.py")
    assert gathered() == ({"Anna Ring": 3, "Anna Store": 1}, set())


@pytest.mark.parametrize(
    "paths",
    [
        ["ann_ring.py", "ann_store.py"],
        ["ann_ring/ring.py", "ann_store/store.py"],
        ["ann ring/ring.py", "ann store/store.py"],
        ["ann_ring.py", "ann_ring (1).py"],
        ["ann_ring/ring.py", "ann/store.py"],
        ["ann_mydb_1.py", "ann/mydb_1.py"],
    ],
)
def test_pieces_of_one_student_stay_together(paths):
    hand_in(*paths, "ben_ring.py")
    assert gathered() == ({"ann": 2, "ben": 1}, set())


@pytest.mark.parametrize(
    ("paths", "asked"),
    [
        (["Anna Ring/ring.py", "Anna Merkle/merkle.py"], {"Anna Ring", "Anna Merkle"}),
        (["anna_ring/ring.py", "anna/ring.py"], {"anna_ring"}),
        (["anna_ring/ring.py", "anna_merkle/essay.pdf"], {"anna_merkle"}),
        (
            [f"anna_{word}/{piece}" for word in ("ring", "store") for piece in ("ring.py", "store.py")],
            {"anna_ring", "anna_store"},
        ),
    ],
)
def test_what_may_be_one_student_or_two_is_a_question(paths, asked):
    hand_in(*paths)
    assert gathered()[1] == asked


@pytest.mark.parametrize(
    ("said", "files"), [("anna", {"anna": 2}), ("unlisted", {"anna": 1, "anna_ring": 1})]
)
def test_answer_joins_the_folders_or_keeps_them_apart(said, files):
    hand_in("anna_ring/ring.py", "anna/ring.py")
    gathered()
    answer(said)
    assert gathered() == (files, set())


LOGINS = "Name,Login\nAnna Lee,anna\nAnna Ring,aring\nBo Roe,broe1\n"
CLONES = "Name,GitHub username\nAnna Lee,anna\nA. Kern,anna-ring\nBo Roe,bo\nCy Orr,cy\n"


@pytest.mark.parametrize(
    ("path", "files", "asked"),
    [
        ("Anna Ring/mydb_1.py", {"Anna Ring": 1}, set()),
        ("Anna Ring/ring.py", {"Anna Ring": 1}, set()),
        ("anna_store/store.py", {"Anna Lee": 1}, set()),
        ("broe1_ring/store.py", {"Bo Roe": 1}, set()),
        ("Bo Roe ring/store.py", {"Bo Roe": 1}, set()),
        ("anna_ring/ring.py", {}, {"anna_ring"}),
        ("Anna Merkle/mydb_1.py", {}, {"Anna Merkle"}),
    ],
)
def test_login_that_is_a_first_name_takes_no_other_students_folder(path, files, asked):
    hand_in(path, "Anna Lee/essay.pdf")
    assert gathered(LOGINS) == (files | {"Anna Lee": files.get("Anna Lee", 0) + 1}, asked)


def test_name_is_no_question_if_both_readings_give_one_student():
    hand_in("anna_ring/ring.py", "Bo Roe/ring.py")
    assert gathered("Name,Login\nAnna Ring,anna\nBo Roe,bo\n") == ({"Anna Ring": 1, "Bo Roe": 1}, set())


def test_clone_goes_to_the_login_that_ends_like_a_piece():
    hand_in(*(f"hw1-{login}/mydb_1.py" for login in ("anna-ring", "bo", "cy")))
    assert gathered(CLONES) == ({"A. Kern": 1, "Bo Roe": 1, "Cy Orr": 1}, set())


def test_clone_that_fits_two_logins_is_a_question():
    hand_in(*(f"hw1-{login}/ring.py" for login in ("anna-ring", "bo", "cy")))
    assert gathered(CLONES) == ({"Bo Roe": 1, "Cy Orr": 1}, {"anna-ring"})
