"""The film of a design's failure has its explanation's sentences, and rests on the wrong answer."""

import pytest

from kvlab.design.examples import example
from kvlab.explain.pipeline import explain
from kvlab.script.validate import validated
from kvlab.web.cluster.failure_playback import film_of

STALE = """cluster stage=mine.py nodes=3 seed=1
put other tea via n3
put cart milk via n1
wait 20ms
partition n2 | n1 n3
kill n3
wait 20ms
get cart via n2
heal
restart n3
put cart eggs via n1
check linearizable
"""


@pytest.fixture
def filmed(tmp_path):
    design = example("one_server").read_text(encoding="utf-8")
    reads_alone = design.replace('self.call("n1", self.read, key)', "self.read(key)")
    (tmp_path / "mine.py").write_text(reads_alone, encoding="utf-8")
    scenario = validated(STALE, folder=tmp_path)
    why = explain(scenario)
    return why, film_of(scenario, why)["scenes"][-1]


def test_film_says_each_moment_at_its_time(filmed):
    why, scene = filmed
    said = [(one["t"], one["text"]) for one in scene["said"][1:]]
    assert said == [(one.at_ms, one.text) for one in why.moments]


def test_film_rests_on_the_wrong_key_with_the_faults_in_place(filmed):
    _, scene = filmed
    last = scene["frames"][-1]
    assert last["cuts"] == [("n1", "n2"), ("n2", "n3")]
    assert [one["up"] for one in last["servers"].values()] == [True, True, False]
    assert [one["has"] for one in last["servers"].values()] == [["milk"], [], []]
    assert (scene["said"][-1]["who"], scene["said"][-1]["aloud"]) == ("n2", "I answer: nothing.")


def test_phone_belongs_to_the_client_that_asks(filmed):
    why, scene = filmed
    phones = [frame["phones"]["Phone"] for frame in scene["frames"]]
    assert {one["title"] for one in phones if one["items"]} == {f"{why.clients['n1']}'s phone"}
    assert (phones[-1]["title"], phones[-1]["via"]) == (f"{why.clients['n2']}'s phone", "n2")
    assert phones[-1]["state"] == "saved"
