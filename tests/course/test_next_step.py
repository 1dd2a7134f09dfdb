"""The path through the book: where a reader is, what comes next, and how the commands say it."""

import json
import re
import subprocess
import sys
import zipfile

import pytest
from click.testing import CliRunner

from kvlab.cli import main
from kvlab.cli.progress.next_step import after_pass, way_back, way_lines
from kvlab.course import workspace
from kvlab.course.catalog import find_exercise, our_cases
from kvlab.course.chapters import chapter, chapters
from kvlab.course.curriculum import FINALE, Step, Stop, path, way
from kvlab.course.progress import user_state
from kvlab.course.progress.file import done_in
from kvlab.course.workspace_zip import unpack
from kvlab.lab.progress.reader_progress import Reader
from tests.lab.game.playing import digits

AGAIN = Stop(1, Step.REPAIR, again=True)


@pytest.fixture
def mine(tmp_path, monkeypatch):
    made = workspace.begin(tmp_path / "kv")
    monkeypatch.chdir(made.folder)
    return made


def kvlab(line, typed=""):
    return CliRunner().invoke(main, line.split(), input=typed).output


def way_after(lines):
    return way(done_in(lines.replace(", ", "\n")))


def test_each_chapter_has_the_steps_in_order_and_its_own_case():
    for number in chapters():
        stops = [stop for stop in path() if stop.chapter == number and not stop.again and stop != FINALE]
        case = next((case for case in our_cases().values() if number in case.chapters), None)
        assert [stop.step for stop in stops] == list(Step)[: 4 if case else 3]
        assert [stop.where for stop in stops] == [
            f"Chapter {number}, step {at} of {len(stops)}" for at in range(1, len(stops) + 1)
        ]
        assert stops[-1].key == (case.key if case else number)


def test_reader_who_does_each_step_meets_each_once():
    noted, met = {}, []
    while (stop := way(noted).on) is not None:
        met.append(stop)
        noted[stop.marks[0]] = ""
    assert met == [stop for stop in path() if not stop.again]


def test_reader_who_skips_each_step_is_offered_the_first_case_again_after_chapter_2():
    noted, met = {}, [path()[0]]
    while (stop := way(noted).skip) is not None:
        met.append(stop)
        noted.pop((stop.chapter, "at"), None)
        noted[stop.chapter, "at"] = stop.at
    assert met == list(path())
    assert met[7:10] == [Stop(2, Step.REPAIR), AGAIN, Stop(3, Step.LEARN)]
    assert "three servers and a race" in Stop(1, Step.REPAIR).advice
    assert "chapter 1's Repair" in AGAIN.advice


@pytest.mark.parametrize(
    ("lines", "here", "on", "skip"),
    [
        ("", "1 learn", "1 learn", "1 break"),
        ("5 predict 3/5", "5 learn", "5 break", "5 build"),
        ("5 build, 5 break", "5 build", "5 repair", "6 learn"),
        ("5 break, 5 hint 1", "5 build", "5 build", "5 repair"),
        ("5 break, 3 measure, too-big build", "5 break", "5 build", "5 repair"),
        ("5 build, never-agree break", "5 repair", "5 repair", "6 learn"),
        ("1 build, stale-cache build", "1 repair", "2 learn", "2 break"),
        ("2 build, stale-cache hint 1", "2 build", "2 repair", "1 repair again"),
        ("2 build, all-gone build, stale-cache hint 1", "1 repair again", "1 repair again", "3 learn"),
        ("1 at repair again, stale-cache build", "1 repair again", "3 learn", "3 break"),
        ("4 break, 5 at nowhere, 77 build", "4 break", "4 build", "4 repair"),
        ("10 learn, 10 break", "10 break", "10 build", None),
        ("4 learn, 4 break, 1 build, 1 predict", "4 break", "4 build", "4 repair"),
        ("4 at build, 10 break, 9 learn, 5 hint 1", "4 build", "4 build", "4 repair"),
        ("5 at build, never-agree break", "5 build", "5 build", "5 repair"),
        ("4 at build, 6 build", "6 build", "6 repair", "7 learn"),
        ("4 at build, 2 at learn", "2 learn", "2 learn", "2 break"),
        ("3 at repair, 4 predict", "4 learn", "4 break", "4 build"),
        ("1 learn, 5 learn", "5 learn", "5 break", "5 build"),
        ("4 at learn, 4 break", "4 break", "4 build", "4 repair"),
        ("10 break, 1 learn", "1 learn", "1 break", "1 build"),
        ("5 break, mydb-5 hint a=1", "5 build", "5 build", "5 repair"),
        ("4 at build, mydb-4 build, mydb-7 from ours", "4 build", "4 repair", "5 learn"),
        ("mydb-2 build, all-gone build, stale-cache hint 1", "1 repair again", "1 repair again", "3 learn"),
        ("build with mydb, 5 build, 5 at break, 5 break", "5 break", "5 repair", "6 learn"),
        ("mydb-9 build", "9 build", "9 repair", "9 finale"),
        ("mydb-9 build, 9 finale", "9 finale", "10 learn", "10 break"),
        ("4 at build, 9 finale", "4 build", "4 build", "4 repair"),
        ("10 build", "10 build", None, None),
    ],
)
def test_way_begins_at_the_work_that_you_have_begun(lines, here, on, skip):
    found = way_after(lines)
    assert [stop and f"{stop.chapter} {stop.at}" for stop in (found.here, found.on, found.skip)] == [
        here,
        on,
        skip,
    ]


def test_only_a_case_and_the_first_step_of_chapter_10_are_called_optional():
    told = [stop for stop in path() if "optional" in stop.advice]
    assert told == [*(stop for stop in path()[4:] if stop.step is Step.REPAIR), Stop(10, Step.LEARN)]


def test_progress_file_names_the_oldest_format_that_can_hold_it(mine):
    mine.note("zombie", "hint", "1")
    assert "\nformat 3\n" in (mine.folder / "kvlab.txt").read_text()
    mine.note(1, "learn")
    mine.note("zombie", "hint", "2")
    assert (mine.folder / "kvlab.txt").read_text().splitlines()[1:] == [
        "zombie hint 2",
        "format 4",
        "1 learn",
    ]
    mine.go_to(Stop(2, Step.LEARN))
    mine.go_to(Stop(3, Step.LEARN))
    assert re.search(
        r"2\n1 learn\nformat 5\n3 at learn time=\S+Z\n$", (mine.folder / "kvlab.txt").read_text()
    )


@pytest.mark.long
def test_what_you_did_without_a_folder_survives_a_restart_and_goes_into_the_first_one(tmp_path):
    you = Reader(None)
    you.note(1, "learn")
    you.save_win(chapter(1), "kill n1\n")
    assert Reader(None).way().on == Stop(1, Step.BUILD)
    said = " ".join(kvlab(f"init {tmp_path / 'kv'}").split())
    assert "so far is now in this folder" in said
    assert "Next: Build (Chapter 1, step 3 of 4): kvlab watch mydb-1" in said
    assert (tmp_path / "kv" / "chapters" / "01_hashmap" / "break.scenario").read_text() == "kill n1\n"
    assert list(workspace.find(tmp_path / "kv").noted()) == [(1, "learn"), (1, "break")]
    assert (user_state.bookmark().notes, user_state.bookmark().wins) == ([], {})
    assert "so far" not in kvlab(f"init {tmp_path / 'other'}")


def test_win_that_waits_does_not_count_in_a_folder_that_lacks_it(mine):
    you = Reader(None)
    you.note(1, "learn")
    you.save_win(chapter(1), "kill n1\n")
    assert not Reader(mine).noted


def test_path_goes_on_with_a_home_that_cannot_be_written(tmp_path, monkeypatch):
    (tmp_path / "file").write_text("")
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path / "file"))
    you = Reader(None)
    you.note(1, "learn")
    you.look()
    assert you.way().on == Stop(1, Step.BREAK)


@pytest.mark.long
@pytest.mark.parametrize("damaged", ["nonsense", "77 break x", "format 99"])
def test_damaged_note_in_the_bookmark_costs_no_other_one(damaged, tmp_path):
    user_state.save(user_state.Bookmark(notes=[damaged, "1 learn"], wins={"77": "x"}))
    assert Reader(None).noted == {(1, "learn"): ""}
    assert "so far is now in this folder" in kvlab(f"init {tmp_path / 'kv'}")
    assert list(workspace.find(tmp_path / "kv").noted()) == [(1, "learn")]


def test_damaged_progress_file_is_named_and_not_written(mine):
    (mine.folder / "kvlab.txt").write_text("nonsense")
    you = Reader(mine)
    you.go_to(Stop(2, Step.LEARN))
    assert "line 1" in you.trouble
    assert (mine.folder / "kvlab.txt").read_text() == "nonsense"


@pytest.mark.long
def test_progress_has_the_four_steps_and_ends_with_the_way_on(mine):
    mine.note(5, "learn")
    mine.note(5, "break")
    shown = kvlab("progress").splitlines()
    assert shown[0].split() == ["1", "Learn", "2", "Break", "3", "Build", "4", "Repair", "(optional)"]
    assert shown[5].split() == ["5", "Quorum", "done", "done", "-", "never-agree"]
    assert shown[-4:] == [
        "2 of 27 steps are done, not counting the cases.",
        "Chapter 5, step 2 of 4: Break is done.",
        "Next: Build (Chapter 5, step 3 of 4): kvlab watch mydb-5",
        "Or skip to Repair (Chapter 5, step 4 of 4): kvlab watch never-agree",
    ]
    assert json.loads(kvlab("progress --json"))["next"] == {"chapter": 5, "step": "build"}


@pytest.mark.long
def test_progress_at_the_end_of_the_book_names_the_first_step_that_you_skipped(mine):
    mine.note(1, "learn")
    assert "skipped" not in kvlab("progress")
    mine.note(10, "build")
    shown = kvlab("progress")
    assert "No step comes after that" in shown
    assert "You have skipped Break (Chapter 1, step 2 of 4): kvlab break 1 --play" in shown


@pytest.mark.long
def test_predict_does_not_ask_again_what_the_lesson_has_asked(mine):
    user_state.save(user_state.Bookmark(guesses={5: ("missing", "missing")}))
    first = kvlab("predict 5", "1\n1\n3\n1\n")
    assert (first.count("or q to quit"), "In the lesson, you said: missing" in first) == (4, True)
    assert "5 of 5 right" in first
    assert "Next: Break (Chapter 5, step 2 of 4)" in first
    assert kvlab("predict 5", "1\n" * 5).count("or q to quit") == 5, "a repetition has all five"


@pytest.mark.long
def test_lesson_remembers_what_you_told_predict(mine):
    kvlab("predict 5 --answers 1,2,1,1,1")
    assert user_state.bookmark().guesses == {5: ("milk", "missing")}


@pytest.mark.long
def test_skipped_game_moves_your_place_and_is_not_done(mine):
    assert "Next: Build (Chapter 5, step 3 of 4)" in kvlab("break 5 --play", "s\n")
    assert mine.noted() == {(5, "at"): "build"}


@pytest.mark.long
@pytest.mark.parametrize(("cure", "step"), [([], Step.BUILD), (["1"], Step.REPAIR)])
def test_skip_after_a_win_leaves_out_the_cure_or_else_the_next_step(mine, cure, step):
    said = kvlab("break 1 --play", "\n".join([*digits(1), *cure, "s", ""]))
    assert f"s: Skip to {step}" in said
    assert Reader(mine).way().on == Stop(1, step)


@pytest.mark.parametrize(
    ("key", "place", "command"),
    [
        ("mydb-3", None, "kvlab watch moving-day"),
        (3, None, "kvlab watch moving-day"),
        ("moving-day", None, "kvlab predict 4"),
        ("zombie", None, "kvlab fuzz mydb-9"),
        ("too-big", None, "kvlab lab projects/too-big/too_big.py"),
        ("mydb-1", Stop(5, Step.BREAK), "kvlab break 5"),
    ],
)
def test_a_pass_ends_with_one_command(mine, key, place, command):
    if place:
        mine.note(key, "build")
        mine.go_to(place)
    said = " ".join(line for line, _ in after_pass(mine, find_exercise(key)))
    assert re.findall(r"kvlab \w+ \S+", said.partition("Is it homework?")[2]) == [command]


def test_a_pass_that_advises_to_skip_says_how(mine):
    said = " ".join(line for line, _ in after_pass(mine, find_exercise("mydb-1")))
    assert "Or skip to Learn" in said.partition("You can skip it")[2]


@pytest.mark.parametrize(
    ("lines", "command", "is_offered"),
    [
        ("4 build, 5 at build", "--build mydb", True),
        ("4 build, 5 at break", "--build mydb", False),
        ("mydb-4 build, 5 at build", "--build mydb", False),
        ("mydb-9 build, zombie build", "kvlab watch mydb-grows", True),
        ("mydb-9 build, mydb-grows build, zombie build, 9 at finale", "kvlab watch mydb-grows", False),
    ],
)
def test_way_offers_a_choice_only_where_it_is_open(mine, lines, command, is_offered):
    noted = done_in(lines.replace(", ", "\n"))
    assert (command in " ".join(line for line, _ in way_lines(way(noted), noted=noted))) == is_offered


def test_way_back_is_left_out_if_the_way_on_leads_there(mine):
    mine.go_to(Stop(4, Step.LEARN))
    you = Reader(mine)
    assert way_back(you, you.way(Stop(2, Step.LEARN)))
    assert not way_back(you, you.way(Stop(3, Step.REPAIR)))


@pytest.mark.processes
def test_watch_leads_from_a_piece_that_passes_through_the_next_steps(mine):
    mine.piece(chapter(1)).write_text(chapter(1).file("solution.py").read_text())
    checked = kvlab("check 1")
    assert "Next: Repair (Chapter 1, step 4 of 4): kvlab watch stale-cache\nThis case needs three" in checked
    done = subprocess.run(
        [sys.executable, "-m", "kvlab", "watch", "1"], input="S\nn\nS\nq\n", text=True, capture_output=True
    )
    seen = re.findall(r"(?m)^(?:Next: \w+ \()?(Chapter \d, step \d) of 4", done.stdout)
    assert seen == [
        f"Chapter {at}" for at in ("1, step 3", "1, step 4", "2, step 1", "2, step 2", "2, step 3")
    ]
    assert [stop.is_done(mine.noted()) for stop in path()[3:6]] == [False, True, False]


@pytest.mark.processes
def test_watch_without_a_chapter_begins_where_progress_says(mine):
    mine.piece(chapter(1)).write_text(chapter(1).file("solution.py").read_text())
    mine.note_checked(chapter(1), mine.version(chapter(1)), True)
    mine.note(5, "learn")
    done = subprocess.run(
        [sys.executable, "-m", "kvlab", "watch"], input="q\n", text=True, capture_output=True
    )
    assert done.stdout.startswith("Next: Break (Chapter 5, step 2 of 4)")


@pytest.mark.long
def test_zip_keeps_your_place_although_it_has_other_code(mine, tmp_path):
    mine.piece(chapter(3)).write_text("ROOM = 3\n")
    mine.note(5, "at", "break")
    with zipfile.ZipFile(tmp_path / "work.zip", "w") as packed:
        packed.write("kvlab.txt")
        packed.write("chapters/03_ring/ring.py")
    moved = unpack(tmp_path / "work.zip", tmp_path / "new")
    assert Reader(moved).way().on == Stop(5, Step.BREAK)


def test_going_to_where_you_are_writes_nothing(mine):
    mine.note(5, "hint", "1")
    Reader(mine).go_to(Stop(5, Step.BUILD))
    assert list(mine.noted()) == [(5, "hint")]
