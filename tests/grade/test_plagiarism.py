"""Find copies: which files match, which don't, and what the instructor reads about them."""

import re
from html import unescape
from unittest.mock import patch

import pytest

from kvlab.course.catalog import find_exercise
from kvlab.course.engine.run_checks import run_checks
from kvlab.course.mydb.solutions import solution_text
from kvlab.course.mydb.step import mydb
from kvlab.design.examples import example
from kvlab.grade.output.similarity_report import NAMES_MAX, not_compared
from kvlab.grade.plagiarism import matches
from kvlab.grade.plagiarism.base_code import tip_hashes
from kvlab.grade.plagiarism.tokens import token_sequences
from kvlab.grade.plagiarism.winnowing import WINDOW, K, all_hashes, fingerprints
from kvlab.grade.roster.lookup import Student
from kvlab.grade.submissions import Submission
from tests.grade.disguises import DISGUISES, independent_files, with_all_disguises
from tests.helpers.fake_grading import OUT, grade, points, said
from tests.helpers.seeds import sample

__all__ = ["grade"]  # a fixture

pytestmark = pytest.mark.long

RINGS, QUORUMS = independent_files("mydb-3"), independent_files("mydb-5")
PAGE = OUT / "similar.html"
METADATA = """
submission_1:
  :submitters:
  - :name: Ann Lee
submission_2:
  :submitters:
  - :name: Ben Roe
  - :name: Cy Doe
"""
"""Who has handed in what, as Gradescope says it."""


def ours(key):
    return find_exercise(key).solution_file.read_text(encoding="utf-8")


def compared(key, files):
    of = find_exercise(key)
    every = [
        Submission(Student(name), {key: {text.encode(): of.piece}}, name=name) for name, text in files.items()
    ]
    return matches.compare(every, of)


def pairs(key, files):
    """Return the two names of each match. Our solution has that of its exercise."""
    found = [(match.first, match.second) for match in compared(key, files).matches]
    return [tuple(one.solves.key if one.solves else one.authors[0].name for one in pair) for pair in found]


def notes():
    return points(place=-1)


def kinds(code):
    return [[token.kind for token in tokens] for tokens in token_sequences(code.encode()) if tokens]


# -- tokens and fingerprints ---------------------------------------------------------------------


@pytest.mark.parametrize(
    ("other", "is_same"),
    [
        ("def g(b: list) -> int:\n    'Doc.'\n    y: int = len(b.other)\n    return y.pop('z')", True),
        (
            "import os\ndef f(a):\n    print(a)\n    x = len(a.mine)\n    pass\n    'a'\n    return x.pop(1)",
            True,
        ),
        ("def f(a):\n    unread = a + 1\n    x = len(a.mine)\n    return x.pop(1)", True),
        ("def f(a):\n    a.calls += 1\n    x = len(a.mine)\n    return x.pop(1)", True),
        ("def f(a):\n    a[0] = 1\n    x = len(a.mine)\n    return x.pop(1)", False),
        ("def f(a):\n    x = max(a.mine)\n    return x.pop(1)", False),
        ("def f(a):\n    x = len(a.store)\n    return x.pop(1)", False),
        ("def f(a):\n    x = len(a.mine)\n    return x.get(1)", False),
    ],
)
def test_only_what_a_student_can_change_freely_leaves_the_tokens_equal(other, is_same):
    assert (kinds(other) == kinds("def f(a):\n    x = len(a.mine)\n    return x.pop(1)")) is is_same


@pytest.mark.parametrize(
    ("first", "second", "is_same"),
    [
        ("a[0] = len(a); b.pop()", "b.pop(); a[0] = len(a)", True),
        ("a.pop(); return -a", "return -a; a.pop()", False),
        ("x = len(a); y = -x; print(x); return y", "return -len(a)", True),
        ("x = len(a); return x + x", "return len(a) + len(a)", False),
        ("x = len(a); x = -a; return x", "return -a", False),
        ("a = -a", "pass", False),
        ("b.pop(a); a = -b", "b.pop(a)", False),
    ],
)
def test_order_of_simple_lines_and_a_name_that_is_used_once_dont_count(first, second, is_same):
    one, other = (kinds(f"def f(a, b): ; {body}".replace("; ", "\n    ")) for body in (first, second))
    assert (one == other) is is_same


@pytest.mark.parametrize(
    "code",
    [
        "def f(NAME):\n    return len(NAME) + NAME",
        "def f(a):\n    for NAME in a:\n        a.pop(NAME)",
        "def f(a):\n    try: a.pop()\n    except KeyError as NAME: return NAME",
        "def f(NAME):\n    return NAME + NAME\ndef g(a):\n    return max(a)",
        "def f(a):\n    return max(a, key=lambda NAME: -NAME)",
        "def f(a):\n    return max([NAME for NAME in a])",
        "def f(NAME):\n    return lambda: NAME",
        "def NAME(a):\n    return -a\ndef f(a):\n    return NAME(a)",
        "from bisect import bisect as NAME\ndef f(a):\n    return NAME(a)",
        "class A:\n    @staticmethod\n    def f():\n        return [NAME for NAME in N]",
        "class A:\n    def NAME(self, a):\n        return max(a)",
    ],
)
def test_variable_that_is_named_like_a_builtin_is_a_name_like_any_other(code):
    assert kinds(code.replace("NAME", "max")) == kinds(code.replace("NAME", "mine"))


@pytest.mark.parametrize(("name", "is_same"), [("items", True), ("store", False)])
def test_attribute_of_your_node_may_be_named_like_a_method_of_a_dict(name, is_same):
    code = "class A:\n    def f(me, a):\n        return me.NAME(a.items())"
    assert (kinds(code.replace("NAME", name)) == kinds(code.replace("NAME", "mine"))) is is_same
    assert ".items" in kinds(code)[0]


HELPERS = """
def trace(text):
    if DEBUG: print(text)
def twice(text):
    trace(text); trace(text)
async def say(self, text):
    if not DEBUG: return
    logging.debug(text)
def error(a):
    a.pop()
def later():
    pass
"""


@pytest.mark.parametrize(
    ("line", "is_ignored"),
    [
        ("if DEBUG: print(a)", True),
        ("if a:\n        if DEBUG: print(a)\n    else: pass", True),
        ("DEBUG and print(a)", True),
        ("print(a) if DEBUG else None", True),
        ("for one in a: pprint(one)", True),
        ("began = a.now(); print(a.now() - began, began)", True),
        ("if DEBUG:\n        text = str(a)\n        print(text)", True),
        ("logging.debug('%s', a)", True),
        ("log = logging.getLogger(); log.info(a); log.warning(a)", True),
        ("sys.stderr.write(a)", True),
        ("twice(a)", True),
        ("await a.say(1)", True),
        ("if DEBUG: print(a); a.pop()", False),
        ("if DEBUG: print(a)\n    else: a.pop()", False),
        ("DEBUG and a.pop()", False),
        ("print(a) if DEBUG else a.pop()", False),
        ("a.write(1)", False),
        ("error(a)", False),
        ("later()", False),
    ],
)
def test_debug_output_does_not_count(line, is_ignored):
    code = "async def f(a):\n    x = len(a)\n    {}\n    return -x\n" + HELPERS
    assert (kinds(code.format(line)) == kinds(code.format("pass"))) is is_ignored


def test_a_run_of_enough_equal_tokens_shares_a_fingerprint_wherever_it_stands():
    words = [f"w{number}" for number in range(100)]
    whole = fingerprints(token_sequences(" ".join(words).encode()))
    for start in range(len(words) - K - WINDOW):
        run = words[start : start + K + WINDOW - 1]
        assert whole.keys() & fingerprints(token_sequences(" ".join(["a", *run, "b"]).encode()))
    assert len(whole) < len(all_hashes(token_sequences(" ".join(words).encode())))


def test_code_in_an_indented_tip_of_a_piece_is_base_code():
    tip = "async for replica, answer in asked:\n    if answers.add(replica, answer):\n        break\n"
    assert all_hashes(token_sequences(tip.encode())) & tip_hashes(find_exercise(5))


# -- which files match ---------------------------------------------------------------------------


@pytest.mark.parametrize(("key", "too_short"), [("mydb-3", 2), ("mydb-5", 1)])
def test_twenty_independent_files_have_no_match(key, too_short):
    found = compared(key, independent_files(key))
    assert (found.files, len(found.too_short), found.matches) == (20, too_short, [])


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("chapter", "student"), sample([(chapter, student) for chapter in (3, 5) for student in RINGS], one_in=40)
)
def test_independent_file_is_right(chapter, student, tmp_path):
    (piece := tmp_path / mydb(chapter).piece).write_text(independent_files(f"mydb-{chapter}")[student])
    assert all(check.passed for check in run_checks(mydb(chapter), piece, shrinks=False))


@pytest.mark.corpus
@pytest.mark.parametrize("disguise", DISGUISES)
def test_disguised_copy_matches_its_original(disguise):
    too_short = {one.authors[0].name for one in compared("mydb-3", RINGS).too_short}
    copies = {name: f"copy of {name}" for name in RINGS.keys() - too_short}
    files = RINGS | {copy: disguise(RINGS[name]) for name, copy in copies.items()}
    assert set(pairs("mydb-3", files)) >= set(copies.items())


def test_each_of_many_copies_gets_a_match_without_comparing_all_pairs():
    files = RINGS | {f"copy {number}": RINGS["s13"] for number in range(60)}
    with patch.object(matches, "Match", wraps=matches.Match) as match:
        named = {name for pair in pairs("mydb-3", files) for name in pair}
    assert named == {"s13", *(f"copy {number}" for number in range(60))}
    assert match.call_count < 16 * len(files)  # with our nine solutions. All pairs would be 40 for each file


def test_the_starter_and_the_tips_make_no_match():
    """Each has all of our lines, and their own ones besides."""
    files = {name: f"{ours('mydb-5')}\n{QUORUMS[name]}" for name in ("s11", "s12")}
    found = compared("mydb-5", files | {"a": mydb(5).starter_text, "b": mydb(5).starter_text})
    assert (found.files, found.too_short, found.matches) == (2, [], [])


def test_in_a_project_our_examples_make_no_match():
    abd = example("abd").read_text(encoding="utf-8")
    assert pairs("too-big", {"ann": abd, "bo": abd, "cy": RINGS["s11"], "di": RINGS["s11"]}) == [("cy", "di")]


def test_our_file_of_an_earlier_chapter_makes_no_match():
    assert pairs("mydb-9", {"ann": ours("mydb-2"), "bo": ours("mydb-2")}) == []


@pytest.mark.parametrize("key", ["mydb-1", "mydb-8", 3])
def test_disguised_solution_matches_ours(key):
    assert pairs(key, {"ann": with_all_disguises(ours(key))}) == [("ann", key)]


@pytest.mark.parametrize(
    ("key", "before", "after"),
    [
        ("mydb-3", "(value,) = answers.values()", "value = next(iter(answers.values()))"),
        ("mydb-5", "_, value = newest\n        return value", "return newest[1]"),
        ("mydb-7", "self.beats[self.me] += 1", "self.count()"),
    ],
)
def test_solution_with_one_changed_statement_is_similar_to_ours(grade, key, before, after):
    piece = find_exercise(key).piece
    graded(grade, {f"ann/{piece}": ours(key).replace(before, after)}, key)
    note = (
        rf"{piece} is similar to kvlab's solution of {key} \(9\d%\). All last tips together show most of it"
    )
    assert re.fullmatch(note, notes()["ann"])


def test_most_lines_of_the_tips_without_one_method_are_no_match():
    *_, nearly_all, _, _ = dict.fromkeys(
        solution_text(6, done + 1) for done in range(len(mydb(6).milestones))
    )
    assert pairs("mydb-6", {"ann": nearly_all}) == []


@pytest.mark.parametrize(("key", "later"), [("mydb-5", "mydb-7"), ("mydb-grows", "mydb-load")])
def test_our_file_of_a_later_chapter_matches_too(key, later):
    assert pairs(key, {"ann": ours(later)}) == [("ann", later)]


@pytest.mark.parametrize("key", ["mydb-grows", "mydb-load"])
@pytest.mark.parametrize(("step", "milestones"), [(9, 16), (10, 5), (11, 6)])
def test_our_lines_of_either_optional_step_make_no_match(key, step, milestones):
    text = solution_text(step, milestones)
    assert pairs(key, {"ann": text, "bo": text}) == []


@pytest.mark.parametrize(
    ("key", "earlier"),
    [("mydb-load", "mydb_9.py"), ("mydb-load", "mydb_grows.py"), ("mydb-grows", "mydb_load.py")],
)
def test_own_file_that_an_optional_step_began_with_makes_no_match(grade, key, earlier):
    together, piece = (
        "\n".join(QUORUMS[name] for name in ("s11", "s12", "s13", "s16")),
        find_exercise(key).piece,
    )
    files = {f"ann/{piece}": f"{together}\n{QUORUMS['s14']}", f"bo/{piece}": f"{together}\n{QUORUMS['s17']}"}
    graded(grade, files | {f"ann/{earlier}": together, f"bo/{earlier}": together}, key)
    assert not PAGE.exists()


@pytest.mark.parametrize("broken", ["\nif", f"\ndef f():\n    return {'-' * 2000}1"], ids=["syntax", "depth"])
def test_files_that_python_cannot_read_are_compared_by_their_words(broken):
    files = {name: RINGS[name[:3]] + broken for name in ("s11", "s11 again", "s12")}
    assert pairs("mydb-3", files) == [("s11", "s11 again")]


# -- a class -------------------------------------------------------------------------------------


def graded(grade, files, key="mydb-3"):
    return grade(files, "", "--chapter", key, "--out", str(OUT))


def test_only_the_instructor_hears_of_a_copy_and_it_keeps_its_points(grade):
    copy = with_all_disguises(RINGS["s11"])
    texts = {"ann": RINGS["s11"], "bo": copy, "cy": RINGS["s12"], "di": RINGS["s12"], "ed": RINGS["s13"]}
    done = graded(grade, {f"{name}/mydb_3.py": f"{text}#6" for name, text in texts.items()})
    assert (done.exit_code, set(points().values())) == (0, {"6"})
    assert notes()["bo"] == "mydb_3.py is similar to the file of ann (100%)"
    assert notes().keys() == {"ann", "bo", "cy", "di"}
    assert (
        "ann and bo have similar code in mydb_3.py (100%) cy and di have the same code in mydb_3.py"
        in said(done)
    )
    assert str(PAGE) in said(done)
    assert "Not compared" not in said(done)
    for path in [*(OUT / "feedback").iterdir(), OUT / "class.html"]:
        assert not re.search("same code|similar", path.read_text(encoding="utf-8"))


def test_page_shows_both_files_as_text_and_marks_their_shared_lines(grade):
    copy = f"# </pre><script>\f\n{RINGS['s11']}"
    graded(grade, {"ann/mydb_3.py": RINGS["s11"], "b<i>o/mydb_3.py": copy})
    page = PAGE.read_text(encoding="utf-8")
    assert not re.search("<script>|<i>", page)
    marked = []
    for listing, text in zip(re.findall("(?s)<pre.*?</pre>", page), (RINGS["s11"], copy), strict=True):
        lines = re.findall(r'<(\w+) data-line="[\d=]+">(.*?)</\1>', listing)
        assert "".join(f"{unescape(line)}\n" for _, line in lines) == text
        marked.append([line for tag, line in lines if tag == "mark"])
    assert marked[0] == marked[1]
    assert len(marked[0]) > 10
    numbers = re.findall(r'<mark data-line="(\d+)=(\d+)"', page)
    assert {int(other) - int(own) for own, other in numbers[: len(marked[0])]} == {1}
    assert not any(line.lstrip().startswith(("#", "import")) for line in marked[0])


def test_page_goes_away_with_the_last_match(grade):
    graded(grade, {"ann/mydb_3.py": RINGS["s11"], "bo/mydb_3.py": RINGS["s11"]})
    assert PAGE.exists()
    done = graded(grade, {"ann/mydb_3.py": RINGS["s11"], "bo/mydb_3.py": RINGS["s12"]})
    assert (PAGE.exists(), PAGE.name in said(done), notes()) == (False, False, {})


@pytest.mark.parametrize(
    ("key", "ending"),
    [
        ("mydb-3", "of mydb-3. All last tips together show most of it"),
        ("mydb-4", "of mydb-4. That can be chance, because the chapter adds few lines"),
        ("3", "of chapter 3"),
    ],
)
def test_note_about_our_solution_says_what_it_means(grade, key, ending):
    piece = find_exercise(key).piece
    graded(grade, {f"ann/{piece}": ours(key)}, key)
    assert notes() == {"ann": f"{piece} has the same code as kvlab's solution {ending}"}


def test_note_about_our_solution_repeats_what_the_first_line_admits(grade):
    graded(grade, {"ann/mydb_3.py": f"# I read it\x1b[2J{'!' * 200}\n{ours('mydb-3')}"})
    assert notes()["ann"].endswith(f"Its first line is: # I read it[2J{'!' * 86}")


def test_equal_files_with_little_own_code_get_no_note(grade):
    files = {"ann": QUORUMS["s01"], "bo": QUORUMS["s01"], "cy": QUORUMS["s11"]}
    done = graded(grade, {f"{name}/mydb_5.py": text for name, text in files.items()}, "mydb-5")
    assert "a match means nothing: mydb_5.py: 2 of 3 (ann; bo)" in said(done)
    assert notes() == {}


@pytest.mark.parametrize(
    ("students", "line"), [(1, ""), (2, "mydb_5.py: 2 of 2 (0; 1)"), (NAMES_MAX + 1, "mydb_5.py: 11 of 11")]
)
def test_short_files_are_named_if_they_are_few_and_there_is_another_one(students, line):
    assert not_compared(compared("mydb-5", dict.fromkeys(map(str, range(students)), QUORUMS["s01"]))) == line


def test_team_matches_only_students_outside_it(grade):
    files = {"submission_metadata.yml": METADATA, "submission_2/mydb_3.py": RINGS["s11"]}
    graded(grade, files)
    assert (len(points()), PAGE.exists()) == (2, False)
    graded(grade, {**files, "submission_1/mydb_3.py": RINGS["s11"]})
    assert sum("same code" in note for note in notes().values()) == 3
    assert PAGE.read_text(encoding="utf-8").count("<h2") == 1


@pytest.mark.parametrize(("hands_it_in", "is_match"), [(True, False), (False, True)])
def test_own_file_of_the_chapter_before_makes_no_match(grade, hands_it_in, is_match):
    """They were a team in chapter 4, and have written chapter 5 alone."""
    together = "\n".join(QUORUMS[name] for name in ("s11", "s12", "s13", "s16"))
    files = {
        "ann/mydb_5.py": f"{together}\n{QUORUMS['s14']}",
        "bo/mydb_5.py": f"{together}\n{QUORUMS['s17']}",
    }
    earlier = {"ann/mydb_4.py": together, "bo/mydb_4.py": together} if hands_it_in else {}
    graded(grade, files | earlier, "mydb-5")
    assert PAGE.exists() is is_match


def test_copy_does_not_hide_behind_itself_as_the_file_before(grade):
    graded(grade, dict.fromkeys(["ann/mydb_5.py", "bo/mydb_4.py", "bo/mydb_5.py"], QUORUMS["s11"]), "mydb-5")
    assert "same code as the file of ann" in notes()["bo"]
