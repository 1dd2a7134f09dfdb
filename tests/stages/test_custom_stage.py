"""A stage that kvlab doesn't know goes wherever the ten go. All of it is in eleventh.py."""

import json
import shutil
from pathlib import Path

import pytest
from click.testing import CliRunner

import kvlab
from kvlab.cli.fuzz import fuzz_command
from kvlab.cli.scorecard import scorecard_command
from kvlab.design.loader import declared
from kvlab.errors import UserError
from kvlab.script.validate import read_scenario
from kvlab.stage import Stage
from tests.lab.filming import frames
from tests.lab.headless_lab import Reader

FILE = Path(__file__).with_name("eleventh.py")


@pytest.mark.parametrize("world", ["sim", pytest.param("process", marks=pytest.mark.processes)])
def test_cluster_runs_it(world):
    with kvlab.Cluster(FILE, world=world, nodes=3) as cluster:
        assert cluster.put("cart:42", "milk", via="n1").ok
        cluster.kill("n1")
        assert cluster.get("cart:42", via="n3").value == "milk"
        with pytest.raises(UserError, match=r"eleventh\.py, has no time to live"):
            cluster.put("offer:1", "eggs", ttl="1s")


def test_the_picture_draws_its_message_with_its_word():
    film = frames(declared(FILE), "put cart:42 milk", nodes=3)
    assert any("shout" in frame for frame in film)
    assert film[-1].count("milk") >= 3
    assert "ring" not in film[-1]


def test_it_has_a_plain_tour():
    with Reader(declared(FILE), nodes=3) as reader:
        assert len(reader.offers()) == 6
        assert "kvlab fuzz" in reader.tour.offer(reader.model).ending
    said = " ".join(reader.said)
    assert "Ann gets milk" in said
    assert "Ben gets milk" in said


@pytest.mark.processes
def test_the_fuzzer_holds_it_to_its_promises_and_saves_a_run_that_finds_the_file(tmp_path):
    file = shutil.copy(FILE, tmp_path / "my stage.py")
    assert CliRunner().invoke(fuzz_command, [str(file), "--seeds", "4"]).exit_code == 0
    broken = CliRunner().invoke(
        fuzz_command, [str(file), "--check=linearizable", f"--out={tmp_path / 'out'}"]
    )
    assert (broken.exit_code, "my stage.py, breaks linearizable" in broken.output) == (1, True)
    [saved] = (tmp_path / "out").iterdir()
    assert read_scenario(saved, trusted=True).cluster.config().stage.name == "my stage.py"
    with pytest.raises(UserError, match="names code, and only `kvlab run` runs that"):
        read_scenario(saved)


@pytest.mark.long
def test_the_scorecard_measures_it():
    score = json.loads(CliRunner().invoke(scorecard_command, [str(FILE), "--json"]).stdout)
    assert (score["name"], score["nodes"], score["data"], score["moved"]) == ("eleventh.py", 5, 1, None)


def test_a_feature_that_does_not_exist_is_refused():
    with pytest.raises(UserError, match="there is no feature 'rings'"):
        Stage(name="x", path="X", features=("rings",))
