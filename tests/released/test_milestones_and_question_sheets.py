"""What came with 6b2333b8: milestones with checkpoints and tips, sheets of questions, and anomalies."""

import csv
import json
import re
import tarfile
from collections import Counter
from hashlib import sha256
from pathlib import Path

import msgspec
import pytest

from kvlab.course.verdict import Checkpoint
from kvlab.grade import one_submission
from kvlab.trace.recording import Recording
from tests.cases.fixtures import kvlab
from tests.helpers.archives import AS_DATA
from tests.released.asking import is_within, progress

HERE = Path(__file__).parent
THEN = json.loads((HERE / "expected-6b2333b8.json").read_bytes())
REPORTS = Path("reports/mydb-1")


@pytest.fixture(autouse=True)
def _in_an_empty_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def unpack(kind):
    with tarfile.open(HERE / f"{kind}-6b2333b8.txz") as archive:
        archive.extractall(**AS_DATA)


def text_of(file):
    return Path(file).read_text(encoding="utf-8-sig")


def digest(file):
    return sha256(Path(file).read_bytes()).hexdigest()


def tips_seen(step):
    note = " ".join(line for line in text_of("kvlab.txt").splitlines() if line.startswith(f"{step} hint "))
    return Counter({name: int(count) for name, count in re.findall(r"(\w+)=(\d+)", note)})


@pytest.mark.processes
@pytest.mark.parametrize("step", THEN["workspace"]["steps"])
def test_checkpoint_and_tips_outlive_an_update_a_comment_and_a_check(step, monkeypatch):
    unpack("workspace")
    monkeypatch.chdir("kv")
    then, file = THEN["workspace"]["steps"][step], Path("mydb", step, f"{step.replace('-', '_')}.py")
    assert is_within(THEN["workspace"]["progress"], progress())
    assert kvlab("init --update .").exit_code == 0
    assert is_within(THEN["workspace"]["progress"], progress())
    assert digest(file) == then["sha256"]

    file.write_text(f"{text_of(file)}\n# a comment\n", encoding="utf-8")
    milestones = json.loads(kvlab(f"check {step} --json").stdout)["milestones"]
    assert {*then["checkpoint"]["passed"], *then["tips"]} <= {one["name"] for one in milestones}
    assert next(one["name"] for one in milestones if one["outcome"] != "passed") == then["current"]
    # If kvlab couldn't read the checkpoint, the check has replaced it.
    assert is_within(then["checkpoint"], json.loads(text_of(f".kvlab-cache/{step}.json")))

    assert tips_seen(step) == then["tips"]
    assert kvlab(f"hint {step}").exit_code == 0
    # If the current milestone has passed before, the tip is for the one after all that have.
    names, passed = [one["name"] for one in milestones], then["checkpoint"]["passed"]
    place = names[names.index(passed[-1]) + 1] if then["current"] in passed else then["current"]
    assert tips_seen(step) == Counter(then["tips"]) + Counter([place])


def test_checkpoint_of_the_browser_keeps_its_milestones_and_its_text():
    browser = json.loads((HERE / "browser-6b2333b8.json").read_bytes())
    checkpoint = Checkpoint.from_json(json.loads(browser["kvlab-exercise-mydb-1"])["checkpoint"])
    assert is_within(THEN["browser"]["checkpoint"], json.loads(msgspec.json.encode(checkpoint)))


@pytest.mark.processes
def test_class_keeps_its_grades_and_its_printed_sheets_also_with_another_seed(monkeypatch):
    unpack("class")
    monkeypatch.chdir("class")
    then = THEN["class"]
    for seed in (then["seed"], then["seed"] + 1):
        (REPORTS / "grades.csv").unlink()
        result = kvlab(f"grade subs list.csv --chapter mydb-1 --seed {seed} --questions --no-cap --jobs 1")
        assert result.exit_code == 0, result.output
        assert list(csv.reader(text_of(REPORTS / "grades.csv").splitlines()))[1:] == then["grades"]
        assert set(then["sheets"]) <= set(map(digest, REPORTS.glob("questions*.html")))


@pytest.mark.processes
def test_autograders_settings_still_give_the_points_without_the_cap():
    unpack("class")
    then = THEN["autograder"]
    with pytest.raises(SystemExit, match=r"^1$"):
        one_submission.main("class/settings.json", f"class/subs/{then['student']}", "summary.md")
    headline = text_of("summary.md").splitlines()[0]
    assert [int(number) for number in re.findall(r"\d+", headline)] == then["points"]


@pytest.mark.long
@pytest.mark.parametrize("name", THEN["recordings"])
def test_recording_with_anomalies_keeps_each_field_of_each_event(name):
    unpack("recordings")
    then, file = THEN["recordings"][name], Path("recordings", name)
    recording = Recording(file)
    events = json.loads(msgspec.json.encode(list(recording)))
    assert (recording.header.world, recording.header.seed) == (then["world"], then["seed"])
    assert Counter(event["type"] for event in events) == then["events"]
    assert is_within(then["anomalies"], [event for event in events if event["type"] == "AnomalyFound"])
    assert is_within([json.loads(line) for line in file.read_bytes().splitlines()[1:]], events)
    assert then["key"] in kvlab(f"replay {file} --plain").stdout
    assert digest(file) == then["sha256"]
