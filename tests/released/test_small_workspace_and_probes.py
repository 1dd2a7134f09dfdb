"""What came with 04043527: a small workspace, its record of edits, mydb-grows, and the probes' events."""

import json
import shutil
import tarfile
from collections import Counter
from hashlib import sha256
from pathlib import Path

import msgspec
import pytest

from kvlab.trace.recording import Recording
from tests.cases.fixtures import kvlab
from tests.helpers.archives import AS_DATA
from tests.released.asking import is_within, progress

HERE = Path(__file__).parent
THEN = json.loads((HERE / "expected-04043527.json").read_bytes())


@pytest.fixture(autouse=True)
def _in_an_empty_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


@pytest.fixture
def then(monkeypatch):
    """Go to the workspace. All its files have one time, so only .kvlab-edits knows the last edit."""
    unpack("workspace")
    monkeypatch.chdir("kv")
    return THEN["workspace"]


def unpack(kind):
    with tarfile.open(HERE / f"{kind}-04043527.txz") as archive:
        archive.extractall(**AS_DATA)


def text_of(file):
    return Path(file).read_text(encoding="utf-8")


def digest(file):
    return sha256(Path(file).read_bytes()).hexdigest()


def assert_progress(shown, lines):
    assert is_within(shown, progress())
    assert set(lines) <= set(text_of("kvlab.txt").splitlines())


@pytest.mark.processes
def test_small_workspace_keeps_its_work_and_its_folders_through_an_update(then):
    assert_progress(then["progress"], then["lines"])
    folders = set(Path().glob("*/*/"))
    assert kvlab("init --update .").exit_code == 0
    assert set(Path().glob("*/*/")) == folders
    assert_progress(then["progress"], then["lines"])
    assert kvlab(f"check {then['passes']}").exit_code == 0
    assert {name: digest(name) for name in then["files"]} == then["files"]


@pytest.mark.long
def test_stored_digests_recognize_code_with_a_new_comment(then):
    for name in sorted(then["files"], key=lambda name: then["passes"] in name):  # the passed file is newest
        Path(name).write_text(f"{text_of(name)}\n# a comment\n", encoding="utf-8")
    assert_progress(then["progress"], then["lines"])


@pytest.mark.long
def test_download_of_the_site_brings_all_that_the_browser_had(monkeypatch):
    browser = json.loads((HERE / "browser-04043527.json").read_bytes())
    shutil.copy(HERE / "workspace-04043527.zip", "work.zip")
    assert kvlab("init --from work.zip kv").exit_code == 0
    monkeypatch.chdir("kv")
    assert_progress(THEN["site"]["progress"], browser["kvlab-progress"].splitlines())
    newest = json.loads(browser["kvlab-exercise-mydb-grows"])
    [earlier] = json.loads(browser["kvlab-earlier-mydb-grows"])
    assert text_of("mydb/mydb-grows/mydb_grows.py") == newest["text"]
    assert text_of("mydb/mydb-grows/mydb_grows.1.bak") == earlier["text"]


@pytest.mark.long
@pytest.mark.parametrize("name", THEN["recordings"])
def test_recording_of_a_design_keeps_each_field_of_each_event(name):
    unpack("recordings")
    then, file = THEN["recordings"][name], Path("recordings", name)
    recording = Recording(file)
    events = json.loads(msgspec.json.encode(list(recording)))
    assert (recording.header.world, recording.header.seed) == (then["world"], then["seed"])
    assert Counter(event["type"] for event in events) == then["events"]
    assert is_within([json.loads(line) for line in file.read_bytes().splitlines()[1:]], events)
    assert then["key"] in kvlab(f"replay {file} --plain").stdout
    assert digest(file) == then["sha256"]
