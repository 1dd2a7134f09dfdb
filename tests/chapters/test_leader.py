"""Chapter 10 can be written one part at a time, and the first nine chapters are a whole book without it."""

import json
import re
import shutil
import tarfile
from pathlib import Path

import pytest
from click.testing import CliRunner

from kvlab.cli import main
from kvlab.course import workspace
from kvlab.course.pieces import loader
from kvlab.course.progress import current_exercise
from kvlab.course.progress.file import EXERCISES
from kvlab.grade.load_class import gather
from tests.helpers.archives import AS_DATA
from tests.helpers.grader import run_grader

pytestmark = pytest.mark.long

LEADER = loader.chapter(10)
NINE = range(1, 10)


@pytest.fixture
def mine(tmp_path, monkeypatch):
    folder = workspace.begin(tmp_path / "kv")
    monkeypatch.chdir(folder.folder)
    return folder


def kvlab(*arguments):
    return CliRunner().invoke(main, arguments).output


def written_until(name):
    """Return a piece with our functions before this one, and the starter's from it on."""
    solution, starter = (path.read_text() for path in (LEADER.file("solution.py"), LEADER.starter))
    begin = re.compile(rf"^(async )?def {name}\(", re.MULTILINE)
    return solution[: begin.search(solution).start()] + starter[begin.search(starter).start() :]


@pytest.mark.processes
@pytest.mark.parametrize(("part", "unwritten"), [(0, "take"), (1, "committed"), (2, "campaign")])
def test_a_part_passes_its_checks_while_later_ones_are_unwritten(part, unwritten, tmp_path):
    (piece := tmp_path / LEADER.piece).write_text(written_until(unwritten))
    (verdict,) = run_grader(10, [str(piece)]).verdicts
    passed = [check.name for check in verdict.checks if check.passed]
    assert passed == LEADER.check_names[: LEADER.check_names.index(LEADER.parts[part].last) + 1]


@pytest.mark.processes
@pytest.mark.parametrize(
    ("check", "wrong"),
    [
        ("check_your_votes_elect_the_next_leader", "drops_the_orders"),
        ("check_an_old_leaders_entry_goes_when_the_cut_heals", "waits_for_all"),
        ("check_the_card_never_pays_130", "forgets_its_own_vote"),
    ],
)
def test_a_mistake_in_a_later_part_fails_no_earlier_one(check, wrong):
    (verdict,) = run_grader(10, [LEADER.wrong_folder / f"{wrong}.py"], only=[check]).verdicts
    assert verdict.passed


def test_the_obvious_commit_rule_tells_ann_and_ben_ok(mine):
    def payments():
        return re.findall(r"as (ann|ben) if 100 +(\w+)", kvlab(*LEADER.parts[2].watch.split()[1:]))

    mine.piece(LEADER).write_text(right := written_until("campaign"))
    assert dict(payments()) == {"ann": "unknown", "ben": "ok"}
    mine.piece(LEADER).write_text(right.replace(" and log[index].term == term", ""))
    assert dict(payments()) == {"ann": "ok", "ben": "ok"}


def test_stage_10_runs_your_store_and_your_rules_and_stage_9_the_rest(mine):
    for chapter in loader.chapters().values():
        shutil.copyfile(chapter.file("solution.py"), mine.piece(chapter))
        mine.note(chapter.number, "build")
    assert list(mine.running(9)) == [1, 3, 4, 5, 6, 7, 8, 9]
    (mine.folder / "day.scenario").write_text(
        "cluster stage=10 nodes=3 log=1kb\nput card:7 100\nkill follower\nload 200/s for 1s keys=20\n"
        "del card:7\nrestart follower empty\nwait 3s\ncheck convergence\ncheck linearizable\n"
    )
    said = kvlab("run", "day.scenario", "--world", "sim", "--mine")
    assert "yours: store, raft." in said
    assert "everything is as expected" in said


@pytest.fixture
def finished(mine, tmp_path):
    """A reader who has done all of the nine chapters that 53ca71a had."""
    with tarfile.open(Path(__file__).parents[1] / "released" / "pieces-53ca71a.txz") as archive:
        archive.extractall(released := tmp_path / "released", **AS_DATA)
    for chapter in map(loader.chapter, NINE):
        shutil.copyfile(released / chapter.piece, mine.piece(chapter))
        for exercise in EXERCISES:
            mine.note(chapter.number, exercise)
    return mine


def test_chapter_10_counts_for_a_reader_only_once_it_is_begun(finished):
    assert "27 of 27 steps are done" in kvlab("progress")
    assert list(json.loads(kvlab("progress", "--json"))["chapters"]) == list(map(str, NINE))
    assert current_exercise.next_after(finished, 9) is None
    finished.piece(LEADER).write_text(written_until("take"))
    assert "27 of 30 steps are done" in kvlab("progress")
    assert "Next: Build (Chapter 10, step 3 of 3): kvlab watch 10" in kvlab("progress")


def test_chapter_10_counts_for_a_class_only_if_it_is_named(finished, tmp_path):
    finished.piece(LEADER).write_text(written_until("take"))
    shutil.copytree(finished.folder, tmp_path / "class" / "ann")
    assert [chapter.number for chapter in gather([tmp_path / "class"]).chapters] == list(range(1, 10))
    assert list(gather([tmp_path / "class"], [10]).submissions[0].pieces) == [10]


def test_a_workspace_from_before_the_chapter_gets_it_with_an_update(mine):
    mine.add_chapters()
    shutil.rmtree(mine.chapter_folder(LEADER))
    kvlab("init", "--update", ".")
    assert (mine.chapter_folder(LEADER) / LEADER.piece).read_text() == LEADER.starter.read_text()
