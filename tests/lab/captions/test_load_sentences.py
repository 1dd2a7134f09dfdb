"""No sentence of the load tab is false: hold each against the raw events of its run."""

from contextlib import contextmanager
from pathlib import Path
from random import Random

import pytest

from kvlab.design.loader import declared
from kvlab.lab.captions.words import COLUMNS, ROWS
from kvlab.lab.drawing.format_values import wrapped
from kvlab.lab.screen.load_captions import lasting_failure, load_sentence
from tests.helpers.seeds import each_seed
from tests.lab.captions.load_oracle import CLAUSES, RawRun
from tests.lab.captions.oracle import objection
from tests.lab.keyboard import open_lab

pytestmark = pytest.mark.long

CHAPTER_5 = Path(__file__).parents[3] / "docs" / "designs" / "chapter_5.py"


class Skeptic:
    """Lets time pass in the load tab, and checks what it says after each second."""

    def __init__(self, keys):
        self.keys, self.events = keys, [*keys.controls.driver.timeline]
        keys.controls.driver.world.watch(self.events.append)

    def watch(self, seconds):
        """Return the last sentences."""
        for _ in range(seconds):
            self.keys.wait(1000)
            view = self.keys.controls.view()
            said = f"{load_sentence(view)} {lasting_failure(view)}".strip()
            assert len(wrapped(load_sentence(view), COLUMNS)) <= ROWS, said
            assert not self.objection(said), (said, self.objection(said), self.keys.lines)
        return said

    def objection(self, said):
        return objection(RawRun(self.events, self.keys.controls.view().now_ms), said, CLAUSES)


@contextmanager
def under_load(stage, load, *before, **settings):
    with open_lab(stage, **settings) as keys:
        keys.leaves_loads = True
        reader = Skeptic(keys)
        keys.press("5")
        keys.type("service-time 20ms", *before, f"load {load}")
        keys.wait(1000)
        yield reader


@pytest.mark.corpus
@pytest.mark.parametrize(
    ("stage", "load", "before", "words"),
    [
        (1, "25/s", [], "n1 isn't full: it's 50% busy."),
        (1, "52/s reads=100%", [], "n1 is full, and 100% of its work is for get. It can handle at most 50"),
        (1, "100/s retries=1", [], "customers who have left. Retries add 100 requests"),
        (3, "80/s hot=80%", [], "for one key, key:1."),
        (3, "42/s hot=90%", [], "% busy, and 9"),  # nearly full, because of the hot key
        (5, "15/s", [], "No server is full. The busiest"),
        (5, "15/s", ["service-time 200ms at n2"], "n2 is full: it's slow, and takes 200 ms"),
        (5, "15/s", ["partition n1 n2 | n3 n4 n5"], "got no answer in time."),
        (5, "80/s", [], "All 5 running servers are full"),
        (CHAPTER_5, "80/s", [], "All 5 running servers are full"),
    ],
)
def test_each_bottleneck_is_named_as_the_events_have_it(stage, load, before, words):
    rate, _, options = load.partition(" ")
    stage = stage if isinstance(stage, int) else declared(stage)
    with under_load(stage, f"{rate} for 1m patience=750ms {options}", *before) as reader:
        assert words in reader.watch(3)


def test_a_long_queue_is_the_news_before_the_mean_utilization_shows_it():
    with under_load(1, "5/s for 1m patience=750ms") as reader:
        reader.watch(2)
        reader.keys.type("load set rate=200/s")
        assert reader.watch(1).startswith("A queue is long: ")
        assert "Down sends fewer customers" in reader.keys.screen


def test_the_oracle_objects_to_a_wrong_server_share_or_key():
    with under_load(3, "80/s for 1m patience=900ms hot=80%") as reader:
        said = reader.watch(2)
        other = "n2" if said.startswith("n1") else "n1"
        for wrong in (other + said[2:], said.replace("key:1", "key:2"), said.replace("and ", "and 1")):
            assert reader.objection(wrong).startswith("false"), wrong


@pytest.mark.parametrize(("retries", "is_metastable"), [(1, True), (0, False)])
def test_a_failure_is_only_called_metastable_if_it_lasts(retries, is_metastable):
    """Without retries, the same rush leaves a queue that needs longer than ten seconds, but shrinks."""
    options = f"patience=500ms retries={retries}"
    with under_load(1, f"35/s for 1m {options}") as reader:
        reader.watch(2)
        reader.keys.type(f"load 120/s for 2s {options}")
        assert "messages still wait" in reader.watch(7)
        said = reader.watch(6)
        assert "The rush ended 11 s ago" in said
        assert ("metastable" in said) == is_metastable


def test_a_load_that_was_never_served_is_not_called_metastable():
    with under_load(1, "60/s for 1m patience=200ms") as reader:
        reader.watch(2)
        reader.keys.type("load 10/s for 1s patience=200ms")
        assert "rush" not in reader.watch(12)


@pytest.mark.corpus
@each_seed(20, fixed=(0,))
@pytest.mark.parametrize("stage", [2, 4, 9, 10])
def test_each_sentence_about_a_random_load_agrees_with_the_events(stage, seed):
    random = Random(f"{stage} {seed}")
    options = f"hot={random.choice([0, 40, 90])}% reads={random.choice([10, 90])}%"
    load = f"{random.choice([5, 20, 40])}/s for 1m patience={random.choice([200, 900])}ms {options}"
    with under_load(stage, load, seed=seed) as reader:
        reader.watch(2)
        reader.keys.type(random.choice(["cut from n1 to n2", "slow n2 300ms", "load set hot=60%"]))
        reader.watch(3)
