"""The workspace: it's made, filled and found again, and the reader's files are never overwritten."""

from __future__ import annotations

import json
import re
import shutil
import subprocess
import sys
from pathlib import Path

import click
import msgspec
import pytest
from click.testing import CliRunner, Result

from kvlab.cli import main
from kvlab.cli.watch import Progress
from kvlab.course import workspace
from kvlab.course.curriculum import TRACK, Step, Stop, Track, way
from kvlab.course.pieces import loader
from kvlab.course.progress import current_exercise
from kvlab.course.verdict import Check, CheckOutcome, Failure, PieceVerdict

STORE = loader.chapter(1)
REFERENCE = STORE.file("solution.py")


@pytest.fixture
def mine(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> workspace.Workspace:
    """Make a new workspace, and go there."""
    found = workspace.begin(tmp_path / "kv")
    monkeypatch.chdir(found.folder)
    return found


def kvlab(*arguments: str, typed: str = "") -> Result:
    return CliRunner().invoke(main, arguments, input=typed)


@pytest.mark.long
def test_init_copies_the_starters_and_says_what_comes_next(tmp_path: Path) -> None:
    done = kvlab("init", str(tmp_path / "kv"))
    assert done.exit_code == 0
    assert "kvlab watch" in done.output
    copied = tmp_path / "kv" / "chapters" / "01_hashmap" / "store.py"
    assert copied.read_bytes() == STORE.starter.read_bytes()
    assert not list((tmp_path / "kv").rglob("check_*")), "the checks stay in kvlab"
    assert not list((tmp_path / "kv").rglob("*solution*"))
    assert (copied.parent / "lesson.md").exists()
    assert (copied.parent / "demo.scenario").exists(), "the lesson tells you to run it"


@pytest.mark.long
def test_copied_lesson_contains_the_code_that_the_site_includes_and_no_links_to_docs(
    mine: workspace.Workspace,
) -> None:
    lesson = (mine.chapter_folder(STORE) / "lesson.md").read_text()
    further = (mine.chapter_folder(STORE) / "further.md").read_text()
    assert "async def put(self, key: Key, item: Item, w: int | None = None) -> None:\n" in further
    assert '\n"""Measure one write of 100 bytes:' in lesson
    assert "These programs are its **clients**." in lesson
    mine.add_all()
    for path in *mine.folder.rglob("lesson.md"), *mine.folder.rglob("further.md"):
        assert not re.search(r"--8<--|\[(glossary|leaders|start)\]", path.read_text()), path
        for link in re.findall(r"\]\(([\w./-]+\.md)", path.read_text()):
            assert (path.parent / link).is_file(), (path, link)


def test_older_workspace_has_the_task_of_a_piece_in_its_lesson_until_an_update(
    mine: workspace.Workspace,
) -> None:
    def said() -> str:
        return " ".join(line for line, _ in stand(CheckOutcome.TO_DO).screen(mine.piece(STORE)))

    mine.piece(STORE).with_name("further.md").unlink()
    assert re.search(r'Read "Inside our database" in \S+/lesson.md', said())
    mine.update()
    assert re.search(r'Read "Inside our database" in \S+/further.md', said())


@pytest.mark.long
def test_init_refuses_a_folder_with_files(tmp_path: Path) -> None:
    (tmp_path / "thesis.txt").write_text("mine")
    assert "isn't empty" in kvlab("init", str(tmp_path)).output
    kvlab("init", str(tmp_path / "kv"))
    assert "a workspace already" in kvlab("init", str(tmp_path / "kv")).output


def test_init_update_adds_new_files_and_changes_none(mine: workspace.Workspace) -> None:
    mine.piece(STORE).write_text("mine")
    gone = mine.chapter_folder(STORE) / "break.scenario"
    gone.unlink()
    assert kvlab("init", str(mine.folder), "--update").exit_code == 0
    assert gone.exists()
    assert mine.piece(STORE).read_text() == "mine"


def test_outside_a_workspace_every_command_says_how_to_make_one(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    commands = (
        ["check"],
        ["hint"],
        ["reset", "1"],
        ["solution", "1"],
        ["progress"],
        ["watch"],
        ["break", "1"],
    )
    for command in commands:
        done = kvlab(*command)
        assert done.exit_code == 2, command
        assert "kvlab init" in done.output or "FILE" in done.output, done.output


def test_workspace_is_found_from_a_folder_inside_it(mine: workspace.Workspace) -> None:
    assert workspace.find(mine.chapter_folder(STORE)).folder == mine.folder.resolve()


@pytest.mark.processes
def test_check_saves_what_passes_and_goes_on_to_the_next_chapter(mine: workspace.Workspace) -> None:
    mine.choose_track(Track.PIECES)
    assert kvlab("check").exit_code == 1
    assert mine.done() == {TRACK: "pieces"}
    shutil.copyfile(REFERENCE, mine.piece(STORE))
    assert kvlab("check", "1").exit_code == 0
    assert (1, "build") in mine.done()
    assert current_exercise.current(mine) != 1


@pytest.mark.processes
def test_check_goes_on_with_the_piece_that_was_saved_last(mine: workspace.Workspace) -> None:
    mine.choose_track(Track.PIECES)
    ring = loader.chapter(3)
    assert "chapter 1: " in kvlab("check").output
    mine.piece(ring).write_text(ring.starter.read_text() + "ROOM = 3\n")
    assert "chapter 3: " in kvlab("check").output
    shutil.copyfile(ring.file("solution.py"), mine.piece(ring))
    assert "hand in chapters/03_ring/ring.py" in kvlab("check").output
    assert "chapter 4: " in kvlab("check").output
    assert current_exercise.next_after(mine, 9) == 1


@pytest.mark.parametrize("command", ["check", "hint", "watch"])
def test_chapter_0_is_refused_and_does_not_mean_the_current_one(
    command: str, mine: workspace.Workspace
) -> None:
    assert "chapter 0 isn't in the book" in kvlab(command, "0").output


def test_hint_whose_number_was_edited_away_is_shown_again(mine: workspace.Workspace) -> None:
    mine.note(1, "hint", "seen")
    assert "Tip 1 of 3" in kvlab("hint", "1").output


@pytest.mark.long
def test_init_names_the_python_that_has_kvlab(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("PATH", str(Path(sys.executable).parent))
    assert "type python3." in kvlab("init", str(tmp_path / "own")).output
    monkeypatch.setenv("PATH", str(tmp_path))
    assert f"type {sys.executable}." in kvlab("init", str(tmp_path / "shared")).output


@pytest.mark.processes
def test_failing_cluster_is_saved_as_a_scenario(mine: workspace.Workspace) -> None:
    of = loader.chapter(5)
    text = of.file("solution.py").read_text(encoding="utf-8")
    mine.piece(of).write_text(text.replace('        raise too_few("the write", tally)', "        return"))
    done = kvlab("check", "5")
    (kept_file,) = (mine.folder / "failures").iterdir()
    here = kept_file.relative_to(mine.folder)
    assert str(here) == "failures/05_too_few_answers.scenario"
    assert f"kvlab run {here} --world sim --mine" in done.output
    assert kvlab("run", str(kept_file), "--world", "sim", "--mine").exit_code == 1
    assert kvlab("run", str(kept_file), "--world", "sim").exit_code == 0


@pytest.mark.processes
def test_command_after_a_failure_shows_the_same_failure(mine: workspace.Workspace) -> None:
    text = REFERENCE.read_text(encoding="utf-8")
    mine.piece(STORE).write_text(text.replace("self.bytes -= footprint(key, self.held[key])", "pass"))
    first = kvlab("check", "1", "--seed", "7").output
    (again,) = re.findall(r"^  again     kvlab (check .*)$", first, re.MULTILINE)
    explained = first[first.index("\n\n", first.index("  no  ")) : first.index("  again  ")]
    assert explained in kvlab(*again.split()).output


@pytest.mark.processes
def test_wrong_call_of_tell_is_reported_with_the_name_that_you_wrote(mine: workspace.Workspace) -> None:
    text = REFERENCE.read_text(encoding="utf-8")
    mine.piece(STORE).write_text(text.replace('self.tell(key, item, "put")', 'self.tell("put")'))
    said = " ".join(kvlab("check", "1").output.split())
    assert "TypeError: tell() missing 2 required positional arguments" in said
    assert 'as in `self.tell(key, item, "put")`' in said


@pytest.mark.long
@pytest.mark.parametrize(
    ("old", "new", "said"),
    [
        ("def footprint(", "def footprint((", "store.py, line 18: Python can't read"),
        ("    def peek(", "    def look(", "store.py: expected Store.peek(self, key, now_ms)"),
        ("def footprint(", "import nowhere\n\n\ndef footprint(", "there is no module nowhere here"),
        (
            "def footprint(",
            "import sys\n\nsys.exit(0)\n\n\ndef footprint(",
            "line 20: loading this file raises SystemExit",
        ),
    ],
)
@pytest.mark.parametrize("command", [["lab", "1", "--plain"], ["up", "1"], ["run", "play", "--world", "sim"]])
def test_every_command_reports_a_piece_that_cannot_run_in_one_sentence(
    command: list[str], old: str, new: str, said: str, mine: workspace.Workspace
) -> None:
    mine.piece(STORE).write_text(REFERENCE.read_text(encoding="utf-8").replace(old, new, 1))
    (mine.folder / "play").write_text("cluster stage=1\nput k v\n")
    done = kvlab(*command, "--mine")
    assert done.exit_code in (1, 2)
    assert said in done.output
    assert "Traceback" not in done.output


def test_hints_come_one_at_a_time(mine: workspace.Workspace) -> None:
    titles = [kvlab("hint", "1").output.splitlines()[0] for _ in range(4)]
    assert titles == [
        "Tip 1 of 3: A nudge", "Tip 2 of 3: The idea", "Tip 3 of 3: Nearly there",
        "Tip 3 of 3: Nearly there",
    ]  # fmt: skip
    assert "`kvlab solution 1 --give-up` shows" in kvlab("hint", "1", "--again").output
    assert kvlab("hint", "1", "--again").output.count("Tip ") == 3
    assert mine.done() == {(1, "hint"): "3"}


def test_reset_keeps_a_backup(mine: workspace.Workspace) -> None:
    for number in (1, 2):
        mine.piece(STORE).write_text(f"try {number}")
        assert f"store.{number}.bak" in kvlab("reset", "1").output
    folder = mine.chapter_folder(STORE)
    assert [(folder / f"store.{n}.bak").read_text() for n in (1, 2)] == ["try 1", "try 2"]
    assert mine.piece(STORE).read_bytes() == STORE.starter.read_bytes()


@pytest.mark.long
def test_solution_is_shown_to_readers_who_have_one_or_give_up(mine: workspace.Workspace) -> None:
    assert kvlab("solution", "1").exit_code == 2
    assert kvlab("solution", "1", "--give-up").output == REFERENCE.read_text(encoding="utf-8")
    mine.note(1, "build")
    assert kvlab("solution", "1").exit_code == 0
    assert "`kvlab solution 1` shows" in [kvlab("hint", "1").output for _ in range(3)][-1]


def test_progress_can_be_edited_and_mistakes_in_it_are_reported(mine: workspace.Workspace) -> None:
    path = mine.folder / workspace.PROGRESS
    path.write_text("# mine\n1 build   # at last\n5 predict 4/5\n")
    assert mine.done() == {(1, "build"): "", (5, "predict"): "4/5"}
    found = json.loads(kvlab("progress", "--json").output)["chapters"]
    assert (found["1"]["build"], found["5"]["predict"], found["5"]["break"]) == (True, True, False)
    path.write_text("one build\n")
    done = kvlab("progress")
    assert done.exit_code == 2
    assert "line 1: expected a chapter and one of build" in done.output


@pytest.mark.long
def test_progress_draws_the_store_and_marks_your_parts(mine: workspace.Workspace) -> None:
    mine.choose_track(Track.PIECES)
    assert "0 of 8 are yours" in kvlab("progress").output
    for number in (1, 3):
        of = loader.chapter(number)
        shutil.copyfile(of.file("solution.py"), mine.piece(of))
    mine.note(1, "build")
    mine.note(9, "build")  # its file is a starter again
    shown = kvlab("progress").output
    assert "1 of 8 are yours" in shown
    assert re.findall(r"\[ +(\w+) +\]", shown) == ["store"]
    assert all(of.module in shown for of in loader.chapters().values() if of.runs_in(9))


@pytest.mark.long
def test_progress_tells_a_piece_that_is_begun_from_a_starter(mine):
    mine.choose_track(Track.PIECES)
    mine.piece(STORE).write_text(STORE.starter.read_text() + "\nROOM = 3\n")
    shown = kvlab("progress").output
    assert re.search(r"1 +Hash map +- +- +begun ", shown)
    assert shown.count("begun") == 1


@pytest.mark.processes
def test_piece_that_changed_since_it_passed_is_not_done_until_it_passes_again(
    mine: workspace.Workspace,
) -> None:
    shutil.copyfile(REFERENCE, mine.piece(STORE))
    assert kvlab("check", "1").exit_code == 0
    assert "Check again" not in kvlab("fuzz", "1", "--mine", "--seeds", "1").output
    right = mine.piece(STORE).read_text()
    mine.piece(STORE).write_text(right.replace("return item", "return None"))
    shown = kvlab("progress").output
    assert re.search(r"1 +Hash map +- +- +changed", shown)
    assert "0 of 8 are yours" in shown
    assert "Check it again: `kvlab check 1`" in shown
    assert "Check again what has changed since it passed: `kvlab check 1`" in " ".join(
        kvlab("fuzz", "1", "--mine", "--seeds", "1").output.split()
    )
    assert kvlab("check").output.startswith("chapter 1: ")
    assert kvlab("solution", "1").exit_code == 0, "it did pass"
    mine.piece(STORE).write_text(right)
    assert (1, "build") in mine.done()


@pytest.mark.processes
def test_piece_that_fails_is_not_done_whatever_an_earlier_kvlab_noted(mine: workspace.Workspace) -> None:
    mine.piece(STORE).write_text(REFERENCE.read_text().replace("return item", "return None"))
    mine.note(1, "build", "seed=1")
    assert (1, "build") in mine.done()
    assert kvlab("check", "1").exit_code == 1
    assert (1, "build") not in mine.done()


@pytest.mark.processes
@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16"])
def test_workspace_works_whatever_editor_you_use(encoding: str, mine: workspace.Workspace) -> None:
    """Notepad marks each file that it saves. An untouched starter stays one."""
    (mine.folder / workspace.PROGRESS).write_text("3 build\n", encoding=encoding)
    scenario = mine.chapter_folder(STORE) / "break.scenario"
    for path in (mine.piece(STORE), scenario):
        path.write_text(path.read_text(encoding="utf-8"), encoding=encoding, newline="\r\n")
    assert "0 of 16 checks pass" in kvlab("check").output
    assert "Tip 1 of 3" in kvlab("hint", "1").output
    assert "Not broken" in kvlab("break", "1").output
    assert mine.done() == {(3, "build"): "", (1, "hint"): "1"}
    assert mine.begun(3) == {}


def test_lab_mine_needs_a_workspace_and_a_stage(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    assert "kvlab init" in kvlab("lab", "1", "--mine", "--plain").output
    assert "which stage is your piece for" in kvlab("lab", "--mine").output


def test_starter_in_a_cluster_is_reported_as_not_written(mine: workspace.Workspace) -> None:
    done = kvlab("run", str(STORE.file("demo.scenario")), "--world", "sim", "--mine")
    assert done.exit_code == 2
    assert "Store.__init__ is not written yet" in done.output


# -- predict, break ------------------------------------------------------------------------------


@pytest.mark.long
def test_predict_asks_questions_and_counts_right_answers(mine: workspace.Workspace) -> None:
    done = kvlab("predict", "5", typed="1\n1\n1\n3\n1\n")
    assert done.exit_code == 1
    assert "no, it's: missing" in done.output
    assert mine.done() == {(5, "predict"): "4/5"}
    again = done.output[done.output.index("kvlab run ") :].partition("\n")[0].split()
    assert "Answer: missing" in kvlab(*again[1:]).output
    assert "type the number of a choice, 1 to 3" in kvlab("predict", "5", typed="milk\n0\n").output
    left = kvlab("predict", "5", typed="1\nq\n").output
    assert "\n2. " in left
    assert "\n3. " not in left
    assert "type the number" not in left
    assert "expected 5 numbers" in kvlab("predict", "5", "--answers", "1,2").output
    assert "the number of a choice, 1 to " in kvlab("predict", "5", "--answers", "9,1,1,1,1").output


@pytest.mark.long
def test_measure_explains_itself_before_it_begins(mine: workspace.Workspace) -> None:
    said = kvlab("measure", "1", "--quick").output
    assert said.index("Chapter 1's experiment") < said.index("room for 10 of") < said.index("The hit rate")


@pytest.mark.long
def test_break_finds_the_broken_promise_or_says_why_not(mine: workspace.Workspace) -> None:
    held = kvlab("break", "5").output
    assert "Not broken: in this run, the store keeps its promise (linearizable)." in held
    assert re.search(r"What happened:\n  0 to \d+ ms  put cart:42 milk via n2  ok\n", held)
    assert "All commands: kvlab run --help" in held
    of = loader.chapter(5)
    done = kvlab("break", "5", str(of.file("break_solution.scenario")))
    assert done.exit_code == 0
    assert "linearizable is broken" in done.output
    assert "You won!" in done.output
    assert "All commands" not in done.output
    assert "client" in done.output, "the diagram"
    assert (5, "break") in mine.done()


@pytest.mark.long
@pytest.mark.parametrize(
    ("script", "said"),
    [
        ("cluster stage=4\nput k v\n", "it runs stage 4, but you want to break stage 5"),
        ("cluster stage=5 r=1\nput k v\n", "its cluster has r=1, but it must have r=2"),
        ("cluster stage=5\nput k v\nskew n1 +5s\n", "all clocks must be right"),
        (
            "cluster stage=5\nput k v\nexpect get k = w\n",
            "stops before it breaks linearizable: line 3 expects get k = w",
        ),
        ("cluster stage=5\nputt k v\n", "putt"),
    ],
)
def test_break_says_why_a_scenario_proves_nothing(script: str, said: str, mine: workspace.Workspace) -> None:
    (mine.folder / "my.scenario").write_text(script)
    done = kvlab("break", "5", "my.scenario")
    assert done.exit_code != 0
    assert said in done.output


# -- watch ---------------------------------------------------------------------------------------


def stand(*outcomes: CheckOutcome, in_project: bool = False) -> Progress:
    failure = Failure(got="f is not written yet")
    checks = tuple(
        Check(f"check_{i}", f"Rule {i}.", outcome, 0.0, None if outcome is CheckOutcome.PASSED else failure)
        for i, outcome in enumerate(outcomes)
    )
    verdict = PieceVerdict(1, "A store", "store.py", 1, checks)
    onward = way({(1, "build"): ""} if verdict.passed else {}, Stop(1, Step.BUILD))
    return Progress(STORE, verdict, None if in_project else onward)


def test_watch_shows_only_the_keys_that_work_now() -> None:
    assert list(stand(CheckOutcome.TO_DO, CheckOutcome.TO_DO).keys) == ["enter", "s", "h", "q"]
    assert list(stand(CheckOutcome.FAILED, CheckOutcome.FAILED).keys) == ["enter", "s", "h", "a", "q"]
    assert list(stand(CheckOutcome.PASSED).keys) == ["enter", "n", "s", "o", "q"]
    assert list(stand(CheckOutcome.PASSED, in_project=True).keys) == ["enter", "o", "q"]


def test_first_screen_says_that_no_check_passes_yet() -> None:
    where, first, *_ = stand(CheckOutcome.TO_DO, CheckOutcome.TO_DO).screen(Path("store.py"))
    assert where[0] == "Chapter 1, step 3 of 4: Build"
    assert "No check passes yet" in first[0]
    assert "No check" not in stand(CheckOutcome.PASSED, CheckOutcome.TO_DO).screen(Path("store.py"))[1][0]


@pytest.mark.parametrize(
    ("done", "said"),
    [([1], "Your code for chapter 1 passes."), ([1, 3], "Your code for chapters 1 and 3 passes.")],
)
def test_first_screen_of_a_later_chapter_says_what_is_done(done: list[int], said: str) -> None:
    now = msgspec.structs.replace(stand(CheckOutcome.TO_DO), chapter=loader.chapter(2), done=done)
    assert " ".join(line for line, _ in now.screen(Path("cap.py"))[1:]).startswith(said)


def test_small_terminal_gets_a_verdict_without_the_list_of_checks() -> None:
    now = stand(*[CheckOutcome.PASSED] * 20, CheckOutcome.FAILED, *[CheckOutcome.TO_DO] * 12)
    lines = [line for line, _ in now.screen(Path("store.py"), rows=24)]
    assert len(lines) < 24
    assert lines[3] == "  kvlab check 1 --all lists all 33 checks"
    assert len(now.screen(Path("store.py"), rows=80)) == len(now.screen(Path("store.py"))) > 24
    assert lines[-1] == now.screen(Path("store.py"))[-1][0]


@pytest.mark.processes
def test_watch_checks_at_once_and_ends_with_q(mine: workspace.Workspace) -> None:
    done = subprocess.run(
        [sys.executable, "-m", "kvlab", "watch", "1"],
        input="q\n", capture_output=True, text=True, timeout=60, check=False,
    )  # fmt: skip
    assert done.returncode == 0
    assert "0 of 16 checks pass" in done.stdout


# -- help -----------------------------------------------------------------------------------------


def test_every_command_of_the_course_has_help() -> None:
    names = ("init", "watch", "check", "hint", "reset", "solution", "progress", "predict", "break", "measure")
    for name in (*names, "grade"):
        done = kvlab(name, "--help")
        assert done.exit_code == 0, name
        assert main.get_command(click.Context(main), name) is not None
