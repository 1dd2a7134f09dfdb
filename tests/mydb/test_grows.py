"""The finale's optional step: its place in the course, what its checks catch, and the card."""

from pathlib import Path

import pytest

from kvlab.cli.progress.next_step import after_pass, way_lines
from kvlab.course.catalog import find_exercise
from kvlab.course.curriculum import FINALE, Step, Stop, Track, way
from kvlab.course.engine.counterexample_text import counterexample_lines
from kvlab.course.engine.run_checks import run_checks
from kvlab.course.finale import finale_command
from kvlab.course.finale.check_groups import passed_groups
from kvlab.course.mydb.step import mydb
from kvlab.course.progress import current_exercise, starting_file
from kvlab.course.progress.file import PROGRESS
from kvlab.course.verdict import CheckOutcome
from kvlab.course.workspace import Workspace
from tests.mydb.edits import edited
from tests.mydb.grows_mistakes import BY_CHECK, TOMBSTONE

GROWS = find_exercise("mydb-grows")


@pytest.fixture
def mine(tmp_path, monkeypatch):
    """A reader whose chapter 9 has passed."""
    monkeypatch.chdir(tmp_path)
    Path(PROGRESS).touch()
    mine = Workspace(tmp_path)
    starting_file.begin(mine, mydb(9))
    mine.piece(mydb(9)).write_text("nine = 1\n")
    mine.note_checked(mydb(9), mine.version(mydb(9)), True)
    return mine


def test_it_begins_with_your_chapter_9_and_only_then_needs_a_newer_kvlab(mine):
    assert "format 5" in Path(PROGRESS).read_text()
    starting_file.begin(mine, GROWS)
    assert mine.piece(GROWS).read_text() == "nine = 1\n"
    assert mine.piece(GROWS).with_name("shop.py").is_file()
    assert "format 6" in Path(PROGRESS).read_text()


@pytest.mark.long
def test_a_pass_leads_to_the_fuzzer_which_then_attacks_that_file(mine):
    starting_file.begin(mine, GROWS)
    mine.note_hints(GROWS.key, 1, GROWS.milestones[0])
    assert way(mine.progress()).on == Stop(9, Step.REPAIR)
    assert finale_command(Track.MYDB, mine.noted()).startswith("kvlab fuzz mydb-9 ")
    mine.note_checked(GROWS, mine.version(GROWS), True)
    assert way(mine.progress()).on == FINALE
    assert finale_command(Track.MYDB, mine.noted()).startswith("kvlab fuzz mydb-grows ")


def test_command_without_a_name_means_the_optional_step_that_was_only_opened(mine):
    assert current_exercise.chosen(mine, None).key == "mydb-9"
    starting_file.begin(mine, GROWS)
    assert current_exercise.chosen(mine, None) is GROWS


def test_a_finished_reader_stays_finished_and_is_offered_a_new_card(mine):
    mine.note(*FINALE.marks[0])
    starting_file.begin(mine, GROWS)
    assert FINALE.is_done(mine.done())
    assert "For a new card: kvlab fuzz mydb-grows" in "".join(line for line, _ in after_pass(mine, GROWS))


def test_the_terminal_offers_it_before_the_fuzzer_until_it_has_passed(mine):
    def offered():
        return any("kvlab watch mydb-grows" in line for line, _ in way_lines(way(mine.progress(), FINALE)))

    assert offered()
    mine.note(GROWS.key, "build")
    assert not offered()


def test_a_pass_that_is_not_saved_yet_already_leads_to_the_attack_on_that_file(mine):
    said = " ".join(line for line, _ in after_pass(mine, GROWS))
    assert "kvlab fuzz mydb-grows" in said
    assert "kvlab watch mydb-grows" not in said


@pytest.mark.long
@pytest.mark.corpus
def test_the_card_knows_which_days_our_chapter_9_survives():
    days = passed_groups(mydb(9).solution_file)
    assert days == {"new disk": False, "sixth server": True, "delete": False}


@pytest.mark.long
@pytest.mark.corpus
@pytest.mark.parametrize(("name", "mistake"), [(name, one) for name in BY_CHECK for one in BY_CHECK[name]])
def test_check_catches_the_mistake(name, mistake, tmp_path):
    piece = edited(GROWS.number, BY_CHECK[name][mistake], tmp_path)
    (check,) = run_checks(GROWS, piece, only=[name], shrinks=False)
    assert check.outcome is (CheckOutcome.RAISED if "crashes" in mistake else CheckOutcome.FAILED)


@pytest.mark.long
@pytest.mark.corpus
def test_the_report_of_a_lost_empty_string_names_no_server_that_lacks_it(tmp_path):
    reuses_a_dot = {TOMBSTONE: f"{TOMBSTONE}\n        self.counts.clear()"}
    piece = edited(GROWS.number, reuses_a_dot, tmp_path)
    (check,) = run_checks(GROWS, piece, only=["deletes_what_was_seen"])
    report = " ".join(line for line, _ in counterexample_lines(check, 200, 40))
    assert "Ann writes '' at n1, and hears ok." in report
    assert "store it" not in report.partition("Ann writes ''")[2]


@pytest.mark.long
@pytest.mark.corpus
def test_the_report_of_a_wrong_answer_of_delete_shows_its_line(tmp_path):
    piece = edited(GROWS.number, {"return bool(values)": "return True"}, tmp_path)
    (check,) = run_checks(GROWS, piece, only=["deletes_what_was_seen"])
    report = " ".join(line for line, _ in counterexample_lines(check, 200, 40))
    assert "Expected False from `delete` at n1, but found True." in report
    assert "return True  -> True" in report


@pytest.mark.long
@pytest.mark.corpus
@pytest.mark.parametrize(
    ("mistake", "milestone"),
    [
        ("it counts on from the customer's context", "writes_right_after_the_start"),
        ("it asks a quorum how far it had counted", "writes_with_one_peer"),
        ("it asks a peer how many disks it has had", "writes_after_a_second_disk"),
        ("a moved copy is never dropped", "moves_one_cart"),
        ("a replica that has the cart ignores a moved copy", "merges_a_moved_cart"),
        ("a moved copy is sent once, and dropped", "moves_the_last_copy"),
        ("a delete waits for one server", "deletes_a_cart"),
        ("a delete removes unseen writes", "spares_unseen_values"),
        ("no tombstone if a read finds nothing", "deletes_what_a_read_misses"),
        ("tombstones expire too soon", "remembers_a_delete"),
    ],
)
def test_mistake_fails_its_check_at_the_milestone_about_it(mistake, milestone, tmp_path):
    name = GROWS.milestone(milestone).check
    piece = edited(GROWS.number, BY_CHECK[name][mistake], tmp_path)
    (check,) = run_checks(GROWS, piece, only=[name], shrinks=False)
    assert check.milestone == milestone


def test_each_check_of_a_group_has_a_planted_mistake():
    assert [check.name for check in GROWS.checks if check.group] == [*BY_CHECK]
