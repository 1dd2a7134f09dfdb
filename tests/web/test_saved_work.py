"""What the site takes from a zip: passes that hold, checkpoints, and what only the site keeps."""

import json
import zipfile
from pathlib import Path

import pytest

from kvlab.course.digests import version_of
from kvlab.web.saved_work import SITE_STATE, work_in

RELEASED = Path(__file__).parents[1] / "released"
PIECE, CHECKPOINT, TEXT = "mydb/mydb-1/mydb_1.py", ".kvlab-cache/mydb-1.json", "mine = 1\n"
ORIGIN = {"text": "ours = 1", "isOurs": True}


@pytest.fixture
def loaded(tmp_path):
    def load(files):
        with zipfile.ZipFile(tmp_path / "work.zip", "w") as packed:
            for name, text in ({"kvlab.txt": "", PIECE: TEXT} | files).items():
                packed.writestr(name, text)
        return work_in(tmp_path / "work.zip", 1)

    return load


@pytest.mark.parametrize(
    ("line", "holds"),
    [
        ("mydb-1 build", True),
        (f"mydb-1 build {version_of(TEXT + '# a comment')}", True),
        (f"mydb-1 build {version_of('mine = 2')}", False),
        (f"mydb-1 build {version_of(TEXT)} file=another", False),
        (f"mydb-2 build {version_of(TEXT)}", False),
    ],
)
def test_pass_holds_unless_it_names_other_code_than_the_zip_has(loaded, line, holds):
    assert loaded({"kvlab.txt": line})["progress"] == [line if holds else f"{line[:6]} build file=another"]


def test_checkpoint_and_the_sites_own_state_come_with_the_code(loaded):
    version = {"field": "text", "text": "old = 1", "why": "a reset"}
    state = {
        "exercises": {"mydb-1": {"origin": ORIGIN, "earlier": [version | {"checkpoint": "{damaged"}]}},
        "entries": {"kvlab-guess-3": "ok"},
    }
    files = {CHECKPOINT: json.dumps({"passed": ["first"], "text": TEXT}), SITE_STATE: json.dumps(state)}
    work = loaded(files)
    [step] = work["chapters"]
    assert (step["origin"], step["earlier"], work["entries"]) == (ORIGIN, [version], state["entries"])
    assert json.loads(step["checkpoint"])["passed"] == ["first"]
    [after_a_reset] = loaded(files | {"kvlab.txt": f"mydb-1 from ours {version_of('')}"})["chapters"]
    assert "origin" not in after_a_reset


@pytest.mark.parametrize(
    "state", [b"{", b'{"format": 2}', b'{"entries": {"kvlab-card": 1}}', b'{"entries": {"\xff": ""}}']
)
def test_code_loads_although_the_rest_is_damaged(loaded, state):
    work = loaded({SITE_STATE: state, CHECKPOINT: "{"})
    [step] = work["chapters"]
    assert (step["text"], "checkpoint" in step, SITE_STATE in work["leftOut"]) == (TEXT, False, True)


@pytest.mark.long
@pytest.mark.parametrize("path", sorted(RELEASED.glob("workspace-*.zip")), ids=lambda path: path.stem)
def test_zip_of_each_release_loads(path):
    work = work_in(path, 1)
    assert work["chapters"]
    assert work["progress"]
    assert "leftOut" not in work
