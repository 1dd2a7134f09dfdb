"""Exam questions have one right answer in each case, and the paper doesn't show it."""

from __future__ import annotations

import re
from collections import Counter
from itertools import combinations, permutations
from math import inf
from pathlib import Path
from string import Template

import pytest
from click.testing import CliRunner
from msgspec.structs import replace

from kvlab.cli import main
from kvlab.course.mydb.step import mydb
from kvlab.course.pieces import loader
from kvlab.errors import KvlabError
from kvlab.grade.exams import generate
from kvlab.grade.exams.theory import theory_questions
from tests.helpers.seeds import each_seed, sample

pytestmark = pytest.mark.long

CHAPTERS = loader.chapters()


@pytest.mark.corpus(chapter="number")
@pytest.mark.parametrize("number", CHAPTERS)
def test_other_numbers_give_other_answers(number: int) -> None:
    """Each case is run. `fill` refuses a question that has no right choice, or more than one."""
    templates = generate.templates(CHAPTERS[number].file("exam.toml"))
    assert len(generate.paper_templates(CHAPTERS[number])) == (6 if number == 10 else 5)
    for asked in templates:
        found = [generate.fill(CHAPTERS[number], asked, case, 57 + i) for i, case in enumerate(asked.cases)]
        assert len({one.choices[one.right] for one in found}) > 1, asked.text
        assert not [said for one in found for said in one.choices if re.match("missing$|[<>] ", said)]
        assert not [one.text for one in found if "$" in one.text or "  " in one.text]
        assert not [one.text for one in found if re.search(r"\b(is|are) of\b", one.text)]


@pytest.mark.corpus(chapter="number")
@pytest.mark.parametrize("number", CHAPTERS)
def test_questions_name_checks_of_the_piece_and_of_the_readers_database(number):
    every = generate.templates(CHAPTERS[number].file("exam.toml"))
    named = {name for asked in every for name in asked.checks}
    of_piece = set(re.findall(r"def (check_\w+)", CHAPTERS[number].checks_file.read_text()))
    of_database = set(mydb(number).check_names) if number < 10 else set()
    assert named <= of_piece | of_database
    assert named & of_database or number == 10


@pytest.mark.parametrize("number", sample(CHAPTERS, one_in=10))
@each_seed(5)
def test_the_answer_does_not_depend_on_the_cart_that_the_paper_does_not_name(number, seed):
    for asked in generate.templates(CHAPTERS[number].file("exam.toml")):
        if "$at_cart" not in asked.text:
            case, cart = generate.draw(CHAPTERS[number], asked, seed)
            one, other = (generate.fill(CHAPTERS[number], asked, case, key) for key in (cart, 42))
            assert one.right == other.right, (one.text, cart)


def question_about(number: int, words: str) -> generate.Asked:
    (asked,) = [one for one in generate.templates(CHAPTERS[number].file("exam.toml")) if words in one.text]
    return asked


def test_the_degrees_on_the_paper_decide_who_stores_the_cart() -> None:
    asked = question_about(3, "360 degrees")
    for seed in range(1, 200):  # 57 drew a cart in the same degree as a token
        one = generate.question(CHAPTERS[3], asked, seed)
        *tokens, cart = map(int, re.findall(r"(\d+)°", one.text))
        assert len({*tokens, cart}) == len(tokens) + 1, one.text
        assert one.right == tokens.index(min(tokens, key=lambda token: (token - cart) % 360))


def test_the_answer_does_not_depend_on_a_race_that_the_paper_does_not_show() -> None:
    asked = question_about(5, "Its own answer comes first")
    assert {generate.fill(CHAPTERS[5], asked, asked.cases[0], cart).right for cart in generate.CARTS} == {0}


def test_an_entry_of_an_older_term_is_safe_only_behind_one_of_the_leaders_term() -> None:
    asked = question_about(10, "n1 wins term 3")
    found = [generate.fill(CHAPTERS[10], asked, case, 11) for case in asked.cases]
    assert [one.choices[one.right] for one in found] == ["100", "100", "40", "40"]
    assert "check_the_card_never_pays_130" in asked.checks


def test_a_stand_in_is_asked_about_only_after_the_handoff_and_no_replica_by_its_place():
    """Our stage keeps hints apart, and the reader's database doesn't. Both delete them in the end."""
    asked = question_about(8, "Then the dead replica comes back")
    found = [generate.fill(CHAPTERS[8], asked, case, 42) for case in asked.cases]
    answers = {re.search(r"under the cart on (.*)\?", one.text)[1]: one.choices[one.right] for one in found}
    assert answers == {"the stand-in": "nothing", "the replica that was dead": "bread"}


@pytest.mark.parametrize("place", range(4))
def test_gossip_question_has_the_same_choices_and_answer_for_the_readers_database(place):
    """Our stage also has suspects, and skips the time of a pause. The reader's database does neither."""
    asked = generate.paper_templates(CHAPTERS[7])[place]
    on_mydb = replace(
        asked, run=asked.run.replace("7 nodes=5 n=3 r=2 w=2", f"{mydb(7).solution_file} nodes=5")
    )
    assert on_mydb.run != asked.run
    for case in asked.cases:
        ours, theirs = (generate.fill(CHAPTERS[7], one, case, 42) for one in (asked, on_mydb))
        assert (ours.choices, ours.right) == (("alive", "failed"), theirs.right)
        assert "suspect" not in ours.text


def test_key_names_the_letter_of_a_released_paper_that_had_more_choices():
    _, key = generate.exam_pages([CHAPTERS[7]], 7, "A")
    assert re.findall(r"<b>\d\. (.*?)</b>(.*?)<br>", key.replace("\n", "")) == [
        ("A: alive", ""),
        ("B: failed", " (C, if your paper has 3 choices)"),
        ("A: alive", ""),
        ("A: alive", ""),
        ("A: ok", ""),
    ]


def test_question_about_a_value_does_not_call_its_write_an_addition():
    """After "Ann adds bread", a student expects milk and bread. But the run replaces the milk."""
    for chapter in CHAPTERS.values():
        for asked in generate.templates(chapter.file("exam.toml")):
            added = re.findall(r"\badds? (bread|eggs|butter)", asked.text)
            assert [item for item in added if item in asked.answer] == [], asked.text


def test_no_question_says_one_times() -> None:
    for chapter in CHAPTERS.values():
        for asked in generate.templates(chapter.file("exam.toml")):
            texts = [Template(asked.text).safe_substitute(case) for case in asked.cases]
            assert [text for text in texts if re.search(r"\b1 (times|copies|servers)", text)] == []


def test_paper_and_key_name_their_group_and_the_paper_keeps_the_seed_secret(tmp_path: Path) -> None:
    def titles(*options: str) -> list[str]:
        assert CliRunner().invoke(main, ["exam", "4", "--out", str(tmp_path), *options]).exit_code == 0
        paper, key = ((tmp_path / name).read_text(encoding="utf-8") for name in ("exam.html", "key.html"))
        assert "471" not in paper, "with the seed, a student can print the key"
        return [re.search("<h1>(.*)</h1>", page)[1] for page in (paper, key)]

    paper, key = titles("--seed", "4711")
    assert paper.removeprefix("Exam, ") in key
    assert titles("--seed", "4712")[0] != paper
    assert titles("--seed", "4711", "--group", "<B>")[0] == "Exam, group &lt;B&gt;"


def test_each_exam_has_a_long_seed_of_its_own_and_earlier_ones_stay_in_pairs(tmp_path, monkeypatch):
    def write(*options):
        assert CliRunner().invoke(main, ["exam", "4", "--out", str(tmp_path), *options]).exit_code == 0
        return {path.name: path.read_text(encoding="utf-8") for path in tmp_path.glob("*.html")}

    monkeypatch.setattr(generate, "paper_templates", lambda _: [])
    (tmp_path / "exam.1.html").write_text("last year's")
    first, second = write(), write()
    assert (second["exam.2.html"], second["key.2.html"]) == (first["exam.html"], first["key.html"])
    assert second["exam.1.html"] == "last year's"
    (old,), (new,) = (re.findall(r"<h1>.* seed (\d{12})<", one["key.html"]) for one in (first, second))
    assert old != new
    assert write("--seed", new) == second


DRAWN = {
    1: [(4, 97), (1, 15), (3, 91), (4, 59), (1, 54)],
    2: [(0, 12), (1, 41), (0, 75), (1, 12), (1, 57)],
    3: [(2, 53), (1, 94), (1, 43), (1, 62), (1, 68)],
    4: [(1, 25), (1, 11), (1, 62), (0, 64), (1, 72)],
    5: [(4, 23), (2, 55), (3, 65), (3, 91), (0, 74)],
    6: [(0, 92), (1, 85), (0, 76), (0, 81), (1, 56)],
    7: [(0, 69), (2, 37), (2, 94), (0, 12), (0, 82)],
    8: [(1, 81), (0, 39), (1, 51), (1, 17), (0, 35)],
    9: [(1, 56), (0, 79), (2, 33), (2, 84), (2, 40)],
}
"""The case and the cart of each question with --seed 7, in version 0.2.0."""


def test_a_seed_gives_the_questions_that_it_gave_in_the_last_release() -> None:
    """A teacher prints the paper in October, and the key again in December."""
    for number, before in DRAWN.items():
        every = generate.paper_templates(CHAPTERS[number])
        drawn = [generate.draw(CHAPTERS[number], asked, 7) for asked in every]
        assert drawn == [(asked.cases[case], cart) for asked, (case, cart) in zip(every, before, strict=True)]


def test_exam_has_no_answers_and_the_key_has_runs_that_prove_them(tmp_path: Path) -> None:
    def write(seed: int, folder: str) -> tuple[str, str]:
        out = tmp_path / folder
        done = CliRunner().invoke(main, ["exam", "1", "5", "--seed", str(seed), "--out", str(out)])
        assert done.exit_code == 0, done.output
        return tuple((out / name).read_text(encoding="utf-8") for name in ("exam.html", "key.html"))

    paper, key = write(7, "a")
    assert paper.count('class="question"') == key.count('class="question"') == 11
    assert "cluster stage" not in paper
    assert re.findall("<h2>(.*)</h2>", paper) == [CHAPTERS[1].title, CHAPTERS[5].title, "Work it out"]
    assert write(7, "b") == (paper, key)
    assert write(8, "c")[0] != paper, "another group gets other numbers"
    runs = re.findall(r"<pre>(.+?)</pre>", key, re.DOTALL)
    (tmp_path / "run").write_text(runs[5].replace("&gt;", ">").replace("&lt;", "<"))
    assert CliRunner().invoke(main, ["run", str(tmp_path / "run"), "--world", "sim"]).exit_code == 0


def test_names_of_the_readers_database_give_the_exam_of_their_chapters(monkeypatch):
    def chapters_of(*names):
        assert CliRunner().invoke(main, ["exam", *names]).exit_code == 0
        return asked_for.pop()

    def write_exam(out, chapters, seed, group):
        asked_for.append([chapter.number for chapter in chapters])
        return []

    asked_for = []
    monkeypatch.setattr("kvlab.cli.exam.write_exam", write_exam)
    assert chapters_of("mydb-5", "3", "MYDB_8", "5") == [5, 3, 8]
    assert chapters_of("mydb") == [1, 2, 3, 4, 5, 6, 7, 8, 9]


@pytest.mark.parametrize("name", ["mydb-10", "mydb-grows", "zombie", "5.0"])
def test_an_exercise_without_questions_is_refused(name, tmp_path):
    done = CliRunner().invoke(main, ["exam", name, "--out", str(tmp_path)])
    assert done.exit_code == 2
    assert f"there are no exam questions for {name}" in done.output


def test_question_without_a_right_choice_is_refused() -> None:
    asked = generate.Asked("?", "cluster stage=1\nput a 1", "{result}: failed | unknown", "", [{}])
    with pytest.raises(KvlabError, match="not exactly one right choice"):
        generate.fill(CHAPTERS[1], asked, {}, 11)


def test_the_key_fits_a_paper_of_the_last_release_and_goes_on_with_clocks_and_a_history():
    paper, key = generate.exam_pages([CHAPTERS[5], CHAPTERS[6]], 7, "A")
    letters = " ".join(map("".join, re.findall(r"<b>(\d+)\. (\w):", key)))
    released = "1C 2B 3A 4B 5C 6A 7C 8A 9C 10C"
    assert letters == f"{released} 11B 12A 13G"
    assert re.findall(r'"question">(\d+)', paper) == [str(number) for number in range(1, 14)]
    assert re.findall("<table.*?</table>", paper) == re.findall("<table.*?</table>", key)
    assert "<td>milk<td>{n2: 1, n3: 5}" in paper
    assert "<td>read 2<td>120 ms<td>130 ms<td>eggs<tr>" in paper
    for reason in ("dominates", "must find"):
        assert (reason in paper, reason in key) == (False, True)


@pytest.mark.parametrize("chapter", [5, 6])
def test_no_letter_is_a_good_guess_for_clocks_or_histories(chapter):
    for of_a_kind in zip(*(theory_questions(chapter, seed) for seed in range(100)), strict=True):
        wins = Counter(one.right for one in of_a_kind)
        assert len(wins) == len(of_a_kind[0].choices)
        assert max(wins.values()) < 100 / len(wins) + 12


def test_the_printed_clocks_decide_which_values_stay():
    def kept(question):
        seen = {
            value: {
                (node, write)
                for node, count in re.findall(r"(n.): (.)", clock)
                for write in range(int(count))
            }
            for value, clock in question.table[1:]
        }
        assert all(one != other for one, other in combinations(seen.values(), 2))
        for newer, older in permutations(seen, 2):
            assert (f"{newer} dominates that of the {older}" in question.why) == (seen[newer] > seen[older])
        return [value for value in seen if not any(seen[value] < other for other in seen.values())]

    for seed in range(60):
        two, three = theory_questions(6, seed)
        assert two.choices[two.right].startswith("both" if len(kept(two)) == 2 else f"the {kept(two)[0]}")
        assert re.findall("milk|bread|eggs", three.choices[three.right]) == kept(three)
        assert three.choices[three.right].startswith("only") == (len(kept(three)) == 1)


def is_possible(rows):
    """Return whether the requests of a printed history can take effect in this order."""
    value, now = "milk", 0
    for _, request, begins, ends, answer in rows:
        now = max(now, int(begins.split()[0]))
        if now > (inf if answer == "unknown" else int(ends.split()[0])):
            return False
        if request.startswith("write"):
            value = request.split()[1]
        elif answer != value:
            return False
    return True


def test_the_printed_history_decides_which_read_is_impossible():
    for seed in range(100):
        [question] = theory_questions(10, seed)
        rows = question.table[1:]
        assert len({time for row in rows for time in row[2:4]}) == 10
        impossible = []
        for last in (1, 2, 3):
            so_far = [row for row in rows if row[1].startswith("write") or row[1] <= f"read {last}"]
            if not any(map(is_possible, permutations(so_far))):
                impossible.append(last)
        assert question.right == min(impossible, default=0), rows


def test_a_question_for_the_lecture_has_its_first_case_with_each_seed():
    chapter = loader.chapter(8)
    asked = next(one for one in generate.templates(chapter.file("exam.toml")) if not one.on_paper)
    assert all(generate.draw(chapter, asked, seed)[0] == asked.cases[0] for seed in range(1, 20))
