"""What came with f7638ab5: loads in recordings, skipped milestones, and work with a default seed."""

import csv
import html
import json
import re
import tarfile
from hashlib import sha256
from pathlib import Path

import msgspec
import pytest
import redis

from kvlab import Cluster
from kvlab.trace.recording import Recording
from tests.cases.fixtures import kvlab
from tests.helpers.archives import AS_DATA, unpacked_data
from tests.released.asking import is_within, passing, progress

HERE = Path(__file__).parent
THEN = json.loads((HERE / "expected-f7638ab5.json").read_bytes())


@pytest.fixture(autouse=True)
def _in_an_empty_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def unpack(kind):
    with tarfile.open(HERE / f"{kind}-f7638ab5.txz") as archive:
        archive.extractall(**AS_DATA)


def text_of(file):
    return Path(file).read_text(encoding="utf-8-sig")


def digests(files):
    return {file: sha256(Path(file).read_bytes()).hexdigest() for file in files}


def json_lines(command):
    result = kvlab(f"{command} --json")
    assert result.exit_code == 0, result.output
    return [json.loads(line) for line in result.stdout.splitlines()]


def steps_of(scenario):
    return [line for line in json_lines(f"run {scenario} --world sim") if line["type"] == "step"]


def tips_seen(step):
    """Return the counts of tips by milestone. A piece has one count, without a name."""
    notes = [line.split() for line in text_of("kvlab.txt").splitlines() if line.startswith(f"{step} hint ")]
    counts = [word.rpartition("=") for note in notes for word in note[2:]]
    return {name: int(count) for name, _, count in counts}


def passed_milestones(step):
    milestones = json.loads(kvlab(f"check {step} --json").stdout)["milestones"]
    return {one["name"] for one in milestones if one["outcome"] == "passed"}


@pytest.mark.long
@pytest.mark.parametrize("name", THEN["recordings"])
def test_recording_with_a_load_keeps_each_field_of_each_event(name):
    unpack("recordings")
    then, file = THEN["recordings"][name], Path("recordings", name)
    events = json.loads(msgspec.json.encode(list(Recording(file))))
    assert is_within([json.loads(line) for line in file.read_bytes().splitlines()[1:]], events)
    in_order = ".*".join(map(re.escape, then["words"]))
    assert re.search(in_order, kvlab(f"replay {file} --plain").stdout, re.DOTALL)
    assert digests([file]) == {file: then["sha256"]}


@pytest.mark.processes
def test_workspace_keeps_its_checkpoints_tips_and_edits_through_an_update(monkeypatch):
    unpack("workspace")
    monkeypatch.chdir("kv")
    then = THEN["workspace"]
    assert is_within(then["progress"], progress())
    assert kvlab("init --update .").exit_code == 0
    assert is_within(then["progress"], progress())
    assert digests(then["files"]) == then["files"]
    assert {step: tips_seen(step) for step in then["tips"]} == then["tips"]
    assert is_within(then["demo"]["steps"], steps_of(then["demo"]["file"]))
    assert set(then["ring"]) <= set(passing(3))

    assert set(then["checkpoints"]["mydb-1"]["passed"]) <= passed_milestones("mydb-1")
    for step, checkpoint in then["checkpoints"].items():
        reached = json.loads(kvlab(f"milestones {step} --json").stdout)
        assert set(checkpoint["passed"]) <= {one["name"] for one in reached}
        # If kvlab couldn't read a checkpoint, a check replaces it.
        assert is_within(checkpoint, json.loads(text_of(f".kvlab-cache/{step}.json")))


@pytest.mark.processes
def test_download_of_the_site_becomes_a_workspace_with_its_code_tips_and_win(monkeypatch):
    then = THEN["download"]
    assert kvlab(f"init --small --from '{HERE / 'workspace-f7638ab5.zip'}' kv").exit_code == 0
    monkeypatch.chdir("kv")
    assert digests(then["files"]) == then["files"]
    assert is_within(then["progress"], progress())
    assert tips_seen("mydb-1") == then["tips"]
    assert kvlab(f"break {THEN['site']['level']}").exit_code == 0
    assert set(THEN["site"]["milestones"]) <= passed_milestones("mydb-1")


@pytest.mark.processes
def test_class_that_was_graded_without_a_seed_keeps_its_grades(monkeypatch):
    """One of the files has its points only with seed 1, which was the default."""
    unpack("class")
    monkeypatch.chdir("class")
    then = THEN["class"]
    for _ in range(2):
        students = json_lines(f"grade subs list.csv {' '.join(then['options'])} --jobs 1")
        assert is_within(then["students"], students)
        assert list(csv.reader(text_of(f"{then['folder']}/grades.csv").splitlines()))[1:] == then["grades"]
        assert digests(then["files"]) == then["files"]


def questions_in(file):
    """Return the markup of each question, by its number."""
    pattern = r'class="question"[^>]*>(?:<\w+>)*(\d+)\. (.*?)(?=class="question"|\Z)'
    return dict(re.findall(pattern, text_of(file), re.DOTALL))


@pytest.mark.long
def test_seed_of_a_printed_exam_gives_its_key_again():
    unpack("exam")
    then = THEN["exam"]
    assert (
        kvlab(f"exam {' '.join(map(str, then['chapters']))} --seed {then['seed']} --out new").exit_code == 0
    )
    assert then["group"] in text_of("new/exam.html")
    again = questions_in("new/key.html")
    assert {number: text[0] for number, text in again.items()} == then["letters"]
    for number, text in questions_in("exam/key.html").items():
        for run in re.findall(r"<pre>(.*?)</pre>", text, re.DOTALL):
            assert re.search(r"seed=\d+", run)[0] in again[number]
            Path("question.scenario").write_text(html.unescape(run), encoding="utf-8")
            assert all(step["holds"] for step in steps_of("question.scenario"))


@pytest.mark.processes
def test_data_that_was_never_synced_has_each_write_on_each_replica(tmp_path):
    then, folder = THEN["data"], unpacked_data("f7638ab5-wal", tmp_path) / "data"
    with Cluster(stage=6, nodes=3, world="process", data_dir=folder, timeout="5s") as cluster:
        for key, values in then["values"].items():
            for node in cluster.replicas(key):  # before a read can repair it
                assert len(cluster.stored(key, at=node)) == len(values)
            assert sorted(value.hex() for value in cluster.get(key, r=3).raw) == values
        key, context = then["siblings"]["key"], then["siblings"]["context"]
        with redis.Redis("127.0.0.1", cluster.ports["n1"]) as client:
            client.execute_command("KV.PUT", key, "merged", "CONTEXT", context)
        assert list(cluster.get(key, r=3).values) == ["merged"]


@pytest.mark.long
def test_scenario_that_the_lab_saved_has_the_same_outcomes():
    assert is_within(THEN["scenario"], steps_of(f"'{HERE / 'saved-f7638ab5.scenario'}'"))
