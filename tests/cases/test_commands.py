"""A case in a workspace and in a class: one of ours, and a teacher's own."""

import json
import shutil
import zipfile
from pathlib import Path

import pytest

from kvlab.course import workspace_zip
from kvlab.course.catalog import find_exercise, our_cases
from kvlab.course.engine.run_checks import run_checks
from kvlab.course.progress import current_exercise
from kvlab.course.runner.design_checker import DesignChecker
from kvlab.course.runner.job import CheckOptions
from kvlab.errors import UserError
from kvlab.game.level import level_of
from kvlab.grade import batch
from kvlab.grade.autograder import write_autograder
from kvlab.grade.manual_review import SavedAnswers
from kvlab.grade.roster.lookup import Student
from kvlab.grade.similarity import is_begun, is_small_repair
from kvlab.grade.submissions import SubmittedFile, submission
from kvlab.grade.uploads.archives import files_in
from kvlab.usercode.load_file import PieceError
from kvlab.web.exercises import Exercises
from tests.cases.fixtures import (
    CACHE,
    LEVEL,
    REPAIR,
    SEATS,
    SOLUTION,
    STARTER,
    WITH_LEVEL,
    kvlab,
    put,
    teachers,
)
from tests.cases.fixtures import mine as mine
from tests.helpers.fake_grading import OUT, points, said
from tests.lab.game.playing import digits

pytestmark = pytest.mark.long


def graded(of, text, seed=1):
    return DesignChecker(
        of, put("../handed/in.py", text).resolve(), CheckOptions(seed=seed, restricted=False)
    ).verdict()


# -- ours ------------------------------------------------------------------------------------------


def test_each_case_arrives_with_the_lesson_that_links_to_it(mine):
    for number, of in enumerate(our_cases().values(), start=1):
        lesson = mine.existing_folder(find_exercise(number)) / "lesson.md"
        assert (mine.chapter_folder(of) / of.piece).read_text() == of.starter_text
        assert "What the real engineers did" not in (mine.chapter_folder(of) / "letter.md").read_text()
        assert f"(../../cases/{of.key}/letter.md)" in lesson.read_text()


def test_update_adds_the_cases_to_an_older_workspace_and_reset_brings_the_starter_back(mine):
    mine.add_chapters()
    mine.update()
    shutil.rmtree("cases")
    assert "new files: 27," in said(kvlab("init --update ."))
    mine.piece(CACHE).write_text(REPAIR)
    kvlab("init --update .")
    assert mine.piece(CACHE).read_text() == REPAIR
    assert "stale_cache.1.bak" in said(kvlab("reset stale-cache"))
    assert mine.piece(CACHE).read_text() == CACHE.starter_text


def test_win_is_saved_and_noted_and_runs_on_your_own_file(mine):
    mine.piece(CACHE).write_text(REPAIR)  # the game begins with the starter
    result = kvlab("break stale-cache --play --plain", "\n".join([*digits("stale-cache"), "2", ""]))
    assert result.exit_code == 0
    assert "n2 has just run line 27: return self.cache[key]" in result.output
    assert result.output.endswith("To check stale_cache.py, type `kvlab watch stale-cache`.\n")
    assert "The input has ended" not in result.output
    assert "stale-cache: begun" in kvlab("progress").output
    mine.note("zombie", "break")
    assert "zombie: broken" in kvlab("progress").output
    cases = json.loads(kvlab("progress --json").output)["cases"]
    assert cases["stale-cache"] == {"break": True, "build": False}
    assert list(cases) == list(our_cases())
    repaired_run = kvlab("run cases/stale-cache/break.scenario --world sim").output
    kvlab("reset stale-cache")
    starters_run = kvlab("run cases/stale-cache/break.scenario --world sim").output
    assert ["This attack works" in run for run in (starters_run, repaired_run)] == [True, False]


def test_plain_game_prints_the_code_with_its_indents():
    assert (
        " 29         self.cache[key] = value\n" in kvlab("break stale-cache --play --plain", "c\nq\n").output
    )


def test_case_without_a_win_leads_to_its_game_and_a_project_has_none():
    assert "Type `kvlab break zombie --play`" in said(kvlab("break zombie"))
    assert "project too-big has no promise to break" in said(kvlab("break too-big --play"))


def test_progress_gets_the_format_that_its_lines_need(mine):
    def formats():
        return [line for line in Path("kvlab.txt").read_text().splitlines() if line.startswith("format")]

    mine.note("too-big", "hint", "1")
    assert formats() == ["format 2"]
    mine.note("zombie", "hint", "1")
    mine.note("gift-card", "hint", "1")
    assert formats() == ["format 3"]
    assert len(mine.noted()) == 3


def test_what_the_engineers_did_comes_after_the_repair_or_if_you_give_up():
    refusal = said(kvlab("solution zombie"))
    assert "doesn't pass yet" in refusal
    assert "our solution" not in refusal  # a case has none
    assert kvlab("solution zombie --give-up").output.startswith("What the real engineers did:")


@pytest.mark.processes(sometimes=True)
@pytest.mark.usefixtures("shared_verdicts")
def test_check_tells_what_the_engineers_did_only_when_all_passes(mine):
    failed = kvlab("check stale-cache")
    assert (failed.exit_code, "engineers" in failed.output) == (1, False)
    mine.piece(CACHE).write_text(REPAIR)
    passed = kvlab("check")
    assert (passed.exit_code, "What the real engineers did" in passed.output) == (0, True)
    assert "stale-cache: done" in kvlab("progress").output


def test_zip_brings_a_repair_and_a_win_to_a_workspace_and_to_the_site(mine, tmp_path):
    mine.piece(CACHE).write_text(REPAIR)
    put("cases/zombie/break.scenario", "won")
    made = Path(shutil.make_archive(str(tmp_path / "work"), "zip", mine.folder))
    assert workspace_zip.unpack(made, tmp_path / "new").piece(CACHE).read_text() == REPAIR
    found = Exercises(tmp_path / "page").unpack(str(made))["chapters"]
    assert [(work["number"], work.get("text"), work.get("scenario")) for work in found] == [
        ("stale-cache", REPAIR, None),
        ("zombie", None, "won"),
    ]


@pytest.mark.processes
def test_class_gets_points_for_a_case_only_if_you_name_it_and_is_not_said_to_copy():
    touched = CACHE.starter_text.replace("self.cache = {}", "self.cache = {}\n        self.nothing = 0")
    pieces = {"ann": REPAIR, "ben": REPAIR, "cy": CACHE.starter_text, "di": CACHE.starter_text, "ed": touched}
    for student, text in pieces.items():
        put(f"class/{student}/stale_cache.py", text)
    kvlab("grade class")
    assert points() == {}
    assert "counts only with --case stale-cache" in (OUT / "files.csv").read_text()
    result = kvlab("grade class --case stale-cache")
    assert points("case-stale-cache/table.csv") == {"ann": "5", "ben": "5", "cy": "0", "di": "0", "ed": "0"}
    assert "same code" not in said(result) + (OUT / "case-stale-cache" / "table.csv").read_text()


# -- a teacher's -----------------------------------------------------------------------------------


def test_loading_runs_no_code():
    of = teachers(WITH_LEVEL, starter=f"open('ran', 'w').close()\n{STARTER}")
    assert kvlab("reset ../teacher/seats.toml").exit_code == 0
    assert Path("projects/seats/seats.py").read_text() == of.starter_text
    assert not list(Path("..").rglob("ran"))


@pytest.mark.parametrize(
    ("old", "new", "why"),
    [
        ('starter = "seats.py"', 'starter = "gone.py"', "line 4: starter: there is no file"),
        ('starter = "seats.py"', 'starter = "../teacher/seats.py"', "in this file's folder"),
        ('starter = "seats.py"', 'starter = "/seats.py"', "in this file's folder"),
        ('starter = "seats.py"', 'starter = "level.toml"', "such as starter.py"),
        ('starter = "seats.py"', 'level = "level.toml"', "level: a level needs a design to break"),
        ('starter = "seats.py"', "", "or any read would be right"),
        ('trial = "answers"', 'trial = "answers"\nvary = true', "vary: only the trial scenario"),
        ('trial = "answers"', 'trial = "answers"\nseeds = 2', "seeds: only the trial random"),
        ('trial = "scenario"', 'trial = "scenario"\nvary = false\nseeds = 2', "a scenario with `vary`"),
        ("= missing", "= nobody", "line 23: scenario: no `put` has the value nobody"),
    ],
)
def test_mistake_in_the_file_is_named(old, new, why):
    with pytest.raises(UserError, match=why):
        teachers(SEATS.replace(old, new))


@pytest.mark.parametrize(
    ("starter", "why"),
    [("def (", "Python can't read seats.py"), ("#" * 1_000_001, "more than")],
    ids=["syntax", "size"],
)
def test_starter_that_is_no_design_is_refused(starter, why):
    with pytest.raises(UserError, match=why):
        teachers(starter=starter)


def test_points_begin_with_the_first_check_that_the_starter_fails():
    of = teachers()
    pieces = (STARTER, f"{STARTER}\nUNUSED = 1\n", SOLUTION)
    assert [(one.count, one.score) for one in (graded(of, text) for text in pieces)] == [
        (1, 0),
        (1, 0),
        (2, 2),
    ]


def test_starter_that_passes_everything_earns_nothing():
    assert graded(teachers(starter=SOLUTION), SOLUTION).score == 0


def test_starter_may_lack_a_method():
    of = teachers(starter=STARTER.replace("def delete", "def later"))
    with pytest.raises(PieceError, match="expected `async def delete"):
        run_checks(of, of.starter_file)
    assert graded(of, SOLUTION).score == 2


@pytest.mark.parametrize("seed", range(1, 6))
def test_design_that_knows_the_key_fails_unless_the_scenario_does_not_vary(seed):
    dodge = STARTER.replace("if EVERYWHERE", 'if key == "seat:1"')
    assert not graded(teachers(), dodge, seed).passed
    assert graded(teachers(SEATS.replace('"scenario"', '"scenario"\nvary = false')), dodge, seed).passed


def test_scenario_of_a_project_without_a_starter_varies_only_if_you_ask():
    project = SEATS.replace('starter = "seats.py"', "").replace("no-resurrection", "linearizable")
    dodge = STARTER.replace("if EVERYWHERE", 'if key == "seat:1"')
    assert "async def delete" in teachers(project).starter_text
    assert graded(teachers(project), dodge).passed
    assert not graded(teachers(project.replace('"scenario"', '"scenario"\nvary = true')), dodge).passed


def test_a_changed_constant_is_work_but_a_comment_is_not_and_only_a_rewrite_can_be_a_copy():
    of = teachers()
    assert [is_begun(text.encode(), of) for text in (SOLUTION, f"# mine\n{STARTER}", "")] == [
        True,
        False,
        False,
    ]
    ten, eleven = (STARTER + "".join(f"a{at} = 1\n" for at in range(lines)) for lines in (10, 11))
    assert [is_small_repair(text.encode(), of) for text in (ten, eleven)] == [True, False]


def test_few_equal_lines_can_be_a_copy_in_a_project_without_a_starter():
    of = find_exercise("too-big")
    assert not is_small_repair(f"{of.starter_text}\nN = 3\n".encode(), of)


def test_repair_gets_no_figures_of_a_design():
    assert graded(CACHE, REPAIR).measured == {}


def test_saved_verdict_is_of_one_starter():
    before = batch.fingerprint(b"", teachers(), batch.Limits())
    assert batch.fingerprint(b"", teachers(starter=SOLUTION), batch.Limits()) != before


def test_handout_works_without_the_teachers_files_also_if_the_starter_has_the_name_of_the_piece():
    teachers(WITH_LEVEL)
    kvlab("reset ../teacher/seats.toml")
    shutil.rmtree("../teacher")
    put("projects/seats/seats.py", SOLUTION)
    assert find_exercise(current_exercise.resolved("seats")).starter_text == STARTER
    assert "You broke it" in kvlab("break seats --play --plain", "1\n1\nq\n").output
    assert "stage=seats.py" in Path("projects/seats/break.scenario").read_text()
    kvlab("reset seats")
    assert Path("projects/seats/seats.py").read_text() == STARTER


def test_win_without_the_cases_folder_says_how_to_get_it():
    teachers(WITH_LEVEL)
    result = kvlab("break ../teacher/seats.toml --play --plain", "1\n1\nq\n")
    assert "your workspace doesn't have project seats" in said(result)


def test_update_renews_a_corrected_starter_only_if_it_is_untouched():
    teachers()
    kvlab("reset ../teacher/seats.toml")
    piece = Path("projects/seats/seats.py")
    teachers(starter=f"# second\n{STARTER}")
    kvlab("init --update .")
    assert piece.read_text().startswith("# second")
    piece.write_text(commented := f"# mine\n{STARTER}")
    kvlab("init --update .")
    assert piece.read_text() == commented
    teachers(starter=f"{STARTER}\nROOM = 3\n")
    kvlab("init --update .")
    assert ("ROOM" in piece.read_text(), piece.with_name("seats.1.bak").read_text()) == (True, commented)
    piece.write_text(SOLUTION)
    teachers(starter=f"# third\n{STARTER}")
    kvlab("init --update .")
    assert piece.read_text() == SOLUTION


@pytest.mark.processes(sometimes=True)  # git, in a clone
def test_autograders_take_the_starter_along(tmp_path):
    of = teachers(WITH_LEVEL)
    write_autograder("gradescope", [of], 1, tmp_path / "scope")
    write_autograder("github", [of], 1, tmp_path / "hub")
    with zipfile.ZipFile(tmp_path / "scope" / "autograder.zip") as archive:
        archive.extractall(tmp_path / "scope")
    shutil.rmtree("../teacher")
    for folder in ("scope", "hub"):
        assert find_exercise(str(next((tmp_path / folder).rglob("seats.toml")))).starter_text == STARTER


def test_new_copies_a_case_with_its_files_or_nothing():
    put("rush_level.toml", "mine")
    assert "rush_level.toml exists already" in said(kvlab("new rush.toml --from zombie"))
    assert not Path("rush.toml").exists()
    assert "Wrote late.toml, late_starter.py and late_level.toml" in said(
        kvlab("new late.toml --from zombie")
    )
    assert find_exercise("late.toml").starter_text == find_exercise("zombie").starter_text
    assert "Bring the milk back" in kvlab("break late.toml --play --plain", "q\n").output


@pytest.mark.processes
@pytest.mark.parametrize(
    ("change", "code", "told"),
    [
        ({}, 0, "The starter fails 1 of 2 checks: frees. The level's solution wins"),
        ({"starter": SOLUTION}, 1, "The starter passes all checks"),
        ({"starter": STARTER.replace("had = key", "had = kye")}, 1, "crash? seats.py, line 14: NameError"),
        ({"starter": "import nowhere"}, 1, "The starter doesn't run"),
        ({"level": LEVEL.replace("via n2", "via n1")}, 1, "The level's solution doesn't win"),
        ({"level": LEVEL.replace('"begin del', '"del')}, 1, "move 1 of the solution"),
        ({"level": LEVEL.replace("linearizable", "fine")}, 1, "line 10: guarantee: expected one of"),
        ({"level": f'cluster = "stage=other.py"\n{LEVEL}'}, 1, "line 1: cluster: leave out `stage=`"),
        ({"level": f'shows = {{ cash = "cash" }}\n{LEVEL}'}, 1, "n1 has no such attribute"),
    ],
)
def test_teacher_sees_in_one_run_that_the_solution_passes_and_the_starter_fails(change, code, told):
    teachers(WITH_LEVEL, **change)
    result = kvlab(f"check ../teacher/seats.toml --piece {put('solution.py', SOLUTION)}")
    assert "all 2 checks pass" in result.output
    assert (result.exit_code, told in said(result)) == (code, True), result.output


@pytest.mark.parametrize(
    ("old", "new", "why"),
    [
        ("goal =", "gaol =", "line 3: gaol: there is no such setting. Did you mean `goal`"),
        ("why =", 'roles = { n7 = "a" }\nwhy =', "line 8: roles: there is no server n7, only n1, n2 and n3"),
        (
            '"linearizable" }',
            '"linearizable" }\n[may]\nkill = { nodes = ["n4"] }',
            "line 11: may: there is no",
        ),
        ('["get seat:1 via n2"]', '[["get seat:1 via n4"]]', "line 9: customers: there is no server n4"),
        ('["get seat', '["gte seat', "line 9: customers: in `gte seat:1 via n2`, there is no command gte"),
        ("ann via n1", "ann via n5", "line 5: setup: there is no server n5"),
        ("why =", 'inbox = ["keep_ok", "kep"]\nwhy =', "line 8: inbox: there is no message kep"),
    ],
)
def test_mistake_in_the_level_is_named_with_its_line(old, new, why):
    with pytest.raises(UserError, match=why):
        level_of(teachers(WITH_LEVEL, level=LEVEL.replace(old, new)))


def test_piece_is_not_said_to_be_like_the_starter_while_some_checks_are_not_tried():
    verdict = DesignChecker(
        CACHE, CACHE.starter_file, CheckOptions(run_all=False, restricted=False)
    ).verdict()
    assert (verdict.count, verdict.stopped_early, verdict.like_starter) == (1, True, False)


def test_starter_that_fails_only_the_last_check_is_not_promised_a_point_without_all():
    of = teachers()
    assert (
        DesignChecker(of, of.starter_file, CheckOptions(run_all=False, restricted=False))
        .verdict()
        .like_starter
    )


@pytest.mark.parametrize(
    ("files", "wanted", "taken"),
    [
        ({"projects/seats/seats.py": SOLUTION, "projects/seats/seats.toml": ""}, "too-big", []),
        ({"projects/seats/seats.files/first.py": STARTER}, "too-big", []),
        ({"mine.py": SOLUTION}, "too-big", [SOLUTION]),
        ({"mine.py": SOLUTION}, "stale-cache", []),
        ({"mine.py": REPAIR}, "stale-cache", [REPAIR]),
    ],
    ids=["handout", "copy of a starter", "any design", "another design", "a repair"],
)
def test_design_with_another_name_counts_only_if_it_can_be_work_on_this_project(files, wanted, taken):
    for name, text in files.items():
        put(f"one/{name}", text)
    folder = Path("one")
    handed_in = [SubmittedFile(file, folder, file.path) for file in files_in(folder)]
    found = submission(Student("ann"), handed_in, [find_exercise(wanted)], SavedAnswers())
    assert [text.decode() for text in found.versions.get(wanted, ())] == taken


@pytest.mark.processes
def test_case_needs_no_level():
    teachers()
    result = kvlab(f"check ../teacher/seats.toml --piece {put('solution.py', SOLUTION)}")
    assert (result.exit_code, "level" in result.output) == (0, False)
    with pytest.raises(UserError, match="has no level"):
        level_of(teachers())


def test_error_in_a_starter_is_told_in_the_game():
    teachers(WITH_LEVEL, starter=STARTER.replace("self.store.pop(key, None)", "1 / 0"))
    assert "n1 raises an error in line 22" in said(
        kvlab("break ../teacher/seats.toml --play --plain", "1\nq\n")
    )


@pytest.mark.processes
def test_repair_gets_no_zero_if_the_starter_passes_everything_with_this_seed():
    teachers(starter=SOLUTION)
    put("class/ann/seats.py", f"{SOLUTION}N = 1\n")
    result = kvlab("grade class --case ../teacher/seats.toml --out reports")
    assert (result.exit_code, points(), "Try another --seed" in said(result)) == (1, {}, True)
