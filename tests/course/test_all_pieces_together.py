"""All of the reader's pieces run together in one cluster: their own database."""

from __future__ import annotations

import shutil
from pathlib import Path
from xml.etree import ElementTree

import pytest
from click.testing import CliRunner
from msgspec.structs import replace

from kvlab import scorecard
from kvlab.cli import main
from kvlab.cli.fuzz import fuzz_command
from kvlab.cli.run import run_command
from kvlab.course import workspace
from kvlab.course.pieces import loader
from kvlab.course.workspace import Workspace
from kvlab.fuzz.judge import judge
from kvlab.fuzz.plan import plan
from kvlab.fuzz.search import hurried
from kvlab.trace.events import NodeKilled
from kvlab.usercode.load_file import PieceError
from tests.helpers.wrong_answers import wrong_answer

pytestmark = pytest.mark.long

CHAPTERS = loader.chapters()
TEXT = "{http://www.w3.org/2000/svg}text"


@pytest.fixture
def mine(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Workspace:
    """A reader who has written everything. The folder has no lessons, because no test here reads one."""
    folder = Workspace(tmp_path)
    for of in CHAPTERS.values():
        folder.chapter_folder(of).mkdir(parents=True)
        shutil.copyfile(of.file("solution.py"), folder.chapter_folder(of) / of.piece)
    (tmp_path / workspace.PROGRESS).write_text("".join(f"{number} build\n" for number in CHAPTERS))
    monkeypatch.chdir(folder.folder)
    return folder


@pytest.fixture
def _short_scorecard(monkeypatch: pytest.MonkeyPatch) -> None:
    """For a test that reads whose rows a card has, and none of their numbers."""
    monkeypatch.setattr(scorecard, "LOAD", replace(scorecard.LOAD, ms=300))


def change(mine: Workspace, number: int, old: str, new: str) -> None:
    path = mine.piece(CHAPTERS[number])
    text = path.read_text()
    assert old in text
    path.write_text(text.replace(old, new))


def fuzzed(*arguments: str) -> str:
    return CliRunner().invoke(fuzz_command, [*arguments, "--mine"]).output


@pytest.mark.corpus
@pytest.mark.parametrize("stage", range(3, 10))
def test_whole_store_survives_the_fuzzer(stage: int, mine: Workspace) -> None:
    assert "2 of 2 seeds: 2 ok" in fuzzed(str(stage), "--seeds", "2")


@pytest.mark.corpus
@pytest.mark.parametrize(
    ("number", "old"),
    [
        (1, "        item = self.held.get(key)\n        if item is None:"),
        (3, "        return bisect_left(self.points"),
        (4, "    walk: list[NodeId] = []"),
        (5, "        return len(self.heard) >= self.need"),
        (6, "    held = held or Siblings"),
    ],
)
def test_mistake_in_an_earlier_piece_is_found_and_named(number: int, old: str, mine: Workspace) -> None:
    indent = old[: len(old) - len(old.lstrip())]
    change(mine, number, old, f"{indent}1 / 0\n{old}")
    line = mine.piece(CHAPTERS[number]).read_text().split("\n").index(f"{indent}1 / 0") + 1
    script = mine.folder / "x.scenario"
    script.write_text("cluster stage=9\nput k v\nget k\n")
    said = CliRunner().invoke(run_command, [str(script), "--world", "sim", "--mine"]).output
    assert f"{CHAPTERS[number].piece}, line {line}: ZeroDivisionError" in " ".join(said.split())


@pytest.mark.corpus
@pytest.mark.parametrize(
    ("number", "function", "yours"),
    [
        (1, "collect(", "store (only footprint)"),  # a store only works as a whole
        (2, "get(", "cap (without get)"),
        (3, "left(", "ring (without left)"),
        (5, "read(", "quorum (without read)"),
        (6, "merged(", "clocks (without merged)"),
        (7, "judge(", "members (without judge)"),
        (8, "hand_back(", "handoff (without hand_back)"),
        (9, "differing_keys(", "merkle (without differing_keys)"),
    ],
)
def test_kvlabs_code_stands_in_for_functions_that_are_not_written(
    number: int, function: str, yours: str, mine: Workspace
) -> None:
    path = mine.piece(CHAPTERS[number])
    before, head, rest = path.read_text().partition(f"def {function}")
    arguments, colon, body = rest.partition(":\n")
    indent = body[: len(body) - len(body.lstrip(" "))]
    path.write_text(f"{before}{head}{arguments}{colon}{indent}raise NotImplementedError\n{body}")
    (mine.folder / workspace.PROGRESS).write_text("")
    (mine.folder / "x.scenario").write_text(f"cluster stage={number}\nput k v\nexpect get k = v\n")
    done = CliRunner().invoke(main, ["run", "x.scenario", "--world", "sim", "--mine"])
    assert done.stderr.startswith(f"yours: {yours}. kvlab's: the rest")
    assert done.exit_code == 0, done.output


def test_mistake_that_no_request_meets_is_shown_too(mine: Workspace) -> None:
    change(mine, 7, "        self.heartbeat += 1\n", "        self.heartbeat += 1 / 0\n")
    (mine.folder / "x.scenario").write_text("cluster stage=7\nwait 1s\n")
    said = CliRunner().invoke(main, ["run", "x.scenario", "--world", "sim", "--mine"]).output
    during, _, summary = said.partition("x.scenario fails")
    assert during.count("has a bug: members.py, line") == summary.count("has a bug: members.py, line") == 1
    assert "ZeroDivisionError" in said


def test_a_seed_gives_the_readers_code_the_same_random_numbers(mine: Workspace) -> None:
    beat = "        self.heartbeat += 1\n"
    change(mine, 7, beat, f"{beat}        print(__import__('random').random())\n")
    (mine.folder / "x.scenario").write_text("cluster stage=7\nwait 1s\n")
    command = ["run", "x.scenario", "--world", "sim", "--mine"]
    said, again = (CliRunner().invoke(main, command).output for _ in range(2))
    assert " prints: 0." in said
    assert said == again


def test_ring_without_what_only_later_stages_need_works_there_too(mine: Workspace) -> None:
    change(mine, 3, "        self.epoch = spec.epoch\n", "")
    assert "2 of 2 seeds: 2 ok" in fuzzed("9", "--seeds", "2")


@pytest.mark.corpus
@pytest.mark.parametrize(
    ("number", "wrong", "stage", "seed"),
    [
        (2, "last_copy_to_arrive_wins", 2, 5),
        (3, "random_tokens", 5, 2),
        (5, "counts_errors", 5, 9),
        (6, "merged_keeps_replaced_siblings", 6, 1),
    ],
)
def test_fuzzer_names_the_piece_that_breaks_a_promise(
    number: int, wrong: str, stage: int, seed: int, mine: Workspace
) -> None:
    mine.piece(CHAPTERS[number]).write_text(wrong_answer(CHAPTERS[number], wrong))
    said = fuzzed(str(stage), "--seeds", f"{seed}..{seed}", "--card", "store.svg")
    assert f"Look at your {CHAPTERS[number].piece}: with kvlab's code in its place, this run is fine." in said
    assert "store.svg isn't drawn: a card shows a store that has kept its promises." in said
    assert not Path("store.svg").exists()


def test_fuzzer_names_two_pieces_that_only_fail_together(mine: Workspace) -> None:
    """This list of replicas only works with kvlab's ring."""
    change(mine, 4, "    walk: list[NodeId] = []", "    walk = 1 / 0 if hasattr(ring, 'points') else []")
    said = fuzzed("4", "--seeds", "1")
    assert "Look at your ring.py and placement.py. They fail together" in " ".join(said.split())


def test_card_shows_what_happened_in_its_run(mine: Workspace) -> None:
    assert "1 of 1 seeds: 1 ok" in fuzzed("9", "--seeds", "8..8", "--card", "store.svg")
    shown = ["".join(text.itertext()) for text in ElementTree.parse("store.svg").iter(TEXT)]
    events = judge(plan(hurried(9), 8), recorded=True).events
    killed = sum(isinstance(event, NodeKilled) for event in events)
    assert killed > 1
    assert {"1", "bad day.", f"{killed} servers killed", "all 8", "parts are mine"} <= {*shown}
    assert "kvlab fuzz 9 --mine --seeds 8..8" in shown
    assert (9, "finale") in mine.noted()


def test_card_says_which_parts_are_yours(mine: Workspace) -> None:
    (mine.folder / workspace.PROGRESS).write_text("3 build\n5 build\n")
    said = fuzzed("5", "--seeds", "1", "--card", "store.svg")
    assert "1 of 1 seeds: 1 ok" in said
    drawn = Path("store.svg").read_text()
    assert "2 of 4" in drawn
    assert "1</text>" in drawn


@pytest.mark.parametrize(
    ("arguments", "why"),
    [
        ("--mine --card no/folder/store.svg", "No such file or directory"),
        ("--mine --card store.png", "ends in .svg"),
        ("--card store.svg", "Add --mine"),
    ],
)
def test_card_that_cannot_be_drawn_is_refused_before_the_run(
    arguments: str, why: str, mine: Workspace
) -> None:
    done = CliRunner().invoke(main, ["fuzz", "5", "--seeds", "1", *arguments.split()])
    assert done.exit_code in (1, 2)
    assert why in " ".join(done.stderr.split())
    assert "seeds" not in done.stdout


def whose(*arguments: str) -> str:
    return CliRunner().invoke(main, [*arguments, "--mine"]).stderr.partition("\n")[0]


@pytest.mark.usefixtures("_short_scorecard")
def test_only_pieces_that_passed_run_and_you_hear_which(mine: Workspace) -> None:
    """The stage's own piece also runs when it's half written, because you are working on it."""
    progress = mine.folder / workspace.PROGRESS
    progress.write_text("3 build\n4 build\n6 build\n")
    shutil.copyfile(CHAPTERS[6].starter, mine.piece(CHAPTERS[6]))
    (mine.folder / "x.scenario").write_text("cluster stage=5\nput k v\n")
    said = (
        "yours: ring, placement, quorum. kvlab's: the rest. More of yours runs when it passes `kvlab check 1`"
    )
    assert whose("run", "x.scenario", "--world", "sim") == said
    assert whose("fuzz", "5", "--seeds", "1") == said
    assert whose("demo", "5", "--world", "sim", "--step") == said
    assert whose("lab", "5", "--world", "sim", "--plain") == said
    assert whose("scorecard", "3").startswith("yours: ring. kvlab's: the rest.")
    assert list(mine.running(6)) == [3, 4], "kvlab's clocks run in place of a starter"
    assert list(mine.running(2)) == [2]
    progress.write_text("")
    shutil.copyfile(CHAPTERS[9].starter, mine.piece(CHAPTERS[9]))
    assert whose("fuzz", "9", "--seeds", "1").startswith("yours: nothing yet. kvlab's: the rest.")


def test_later_stage_says_which_functions_of_the_quorum_it_leaves_out(mine: Workspace) -> None:
    (mine.folder / workspace.PROGRESS).write_text("5 build\n")
    said = " ".join(fuzzed("6", "--seeds", "1").split())
    assert "quorum (without put get write read)" in said


def test_piece_runs_in_later_stages_whatever_its_file_is_called(tmp_path: Path) -> None:
    path = tmp_path / "second try.py"
    shutil.copyfile(CHAPTERS[6].file("solution.py"), path)
    assert loader.own_code(9, path).files == {6: str(path)}
    with pytest.raises(PieceError, match="the piece of chapter 6, and stage 5 doesn't use it"):
        loader.own_code(5, path)
    for number, of in CHAPTERS.items():
        assert loader.chapter_of(of.file("solution.py"), 9).number == number


@pytest.mark.usefixtures("_short_scorecard")
def test_scorecard_has_your_row_only_below_stages_that_use_the_piece() -> None:
    piece = str(CHAPTERS[3].file("solution.py"))
    done = CliRunner().invoke(main, ["scorecard", "1", "3", "--piece", piece])
    assert done.exit_code == 0
    assert [line.split()[0] for line in done.stdout.splitlines()[2:5]] == ["1", "3", "yours"]
