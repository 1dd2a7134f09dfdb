"""Stage 6 shows its idea: two clocks of which neither dominates, and then one that dominates both."""

import asyncio
import re
from functools import partial, reduce
from random import Random

import pytest

from kvlab.cli.lab import DEFAULTS
from kvlab.config import ClusterConfig
from kvlab.config_check import checked
from kvlab.copies import NOTHING, Siblings
from kvlab.core import clocks
from kvlab.facts.stale_replicas import values_on
from kvlab.facts.version_clocks import versions_of
from kvlab.lab.drivers.live import LiveDriver
from kvlab.lab.picture.animation import Film
from kvlab.lab.picture.scene import scene_of
from kvlab.lab.picture.shapes import most_important
from kvlab.lab.picture.vector_clocks import small
from kvlab.lab.tours.tour import Tour
from kvlab.script.parse import parse_line
from kvlab.trace.cluster_state import Model
from kvlab.world.process.supervisor import ProcessWorld
from tests.helpers.worlds import next_ports, until
from tests.lab.filming import filmed, painted, picture
from tests.lab.headless_lab import DEMO, Reader, demo_steps
from tests.lab.legible import DemoProofreader
from tests.lab.sample_events import config

SIBLINGS = ["n3 2 > 1", "n4 0 < 1", "neither dominates"]
MERGED = ["n3 2 < 3 > 1", "n4 0 < 1 = 1", "dominates both"]
IN_THE_TOUR = [[], ["n3 1 < 2", "the new one dominates"], SIBLINGS, SIBLINGS, MERGED]


def table(shown):
    """Return the rows of counts, and the verdict."""
    rows = re.findall(r"n\d(?: +\d[ +\d]*[<>=≠])+ +\d[ +\d]*", shown)
    verdict = re.findall(r"(?:neither |none |the new one )?dominates(?: both)?", shown)
    return [" ".join(row.split()) for row in (*rows, *verdict)]


@pytest.mark.long
@pytest.mark.parametrize(("size", "seed"), [((80, 19), 0), ((60, 19), 1), ((120, 34), 2)])
def test_the_tour_shows_the_same_clocks_whichever_replica_is_the_fastest(size, seed):
    seen = []
    with Reader(6, seed=seed) as reader:
        for _ in range(5):
            reader.enter()
            seen.append(table("\n".join(painted(scene_of(reader.film), size).text())))
    assert seen == IN_THE_TOUR


@pytest.mark.processes
def test_the_tour_shows_them_on_real_processes():
    async def run():
        world = ProcessWorld(checked(ClusterConfig(stage=6, **DEFAULTS)), port=next_ports())
        driver, tour, seen = LiveDriver(world), Tour(6), []
        try:
            await driver.start()
            for _ in IN_THE_TOUR:
                offer = tour.offer(driver.model)
                for line in offer.lines:
                    assert (await driver.do(parse_line(line))).failure is None
                await until(world, partial(all_stored, driver.model, offer.lines[-1]))
                tour.done(offer, driver.model)
                seen.append(table("\n".join(painted(scene_of(Film.still(driver.timeline))).text())))
        finally:
            await driver.close()
        return seen

    assert asyncio.run(run()) == IN_THE_TOUR


async def all_stored(model, line):
    """Return whether three replicas have reported the value of this line, if it writes one."""
    verb, _, value = line.split()[:3]
    return verb != "put" or sum(value.encode() in values_on(model, n, b"cart:42") for n in model.nodes) == 3


@pytest.mark.long
def test_the_demo_shows_no_siblings_next_to_the_cut_before_it_asks_about_them():
    """tests/lab/demo/test_legibility.py reads the large ones."""
    steps = demo_steps(6, DemoProofreader)
    seen = [table("\n".join(painted(scene, DEMO, large=True).text())) for _, scene in steps]
    assert seen[5] == ["n3 2 < 3", "n4 2 = 2", "the new one dominates"]


@pytest.mark.long
def test_two_siblings_that_one_server_numbered_differ_by_a_gap():
    lines = "put cart:42 milk via n3", "get cart:42 as ben", "put cart:42 bread via n3"
    assert table(picture(6, *lines, "put cart:42 eggs via n3 as ben")) == ["n3 2 ≠ 1 +3", "neither dominates"]


@pytest.mark.long
def test_writers_who_take_turns_have_seen_only_their_own_writes():
    turns = ["put cart:42 milk via n3", "put cart:42 eggs via n4 as ben"] * 3
    assert table(picture(6, *turns)) == ["n3 3 > 0", "n4 0 < 3", "neither dominates"]


def test_a_version_that_died_with_its_server_is_not_shown_as_replaced():
    cut = "partition n3 | n1 n2 n4 n5", "put cart:42 milk via n3 w=1", "put cart:42 eggs via n4 as ben"
    assert table(picture(6, *cut, "kill n3")) == []


def test_a_delete_is_a_version():
    shown = picture(6, "put cart:42 milk via n3", "del cart:42 via n3")
    assert re.search("milk +deleted", shown)
    assert table(shown) == ["n3 1 < 2", "the new one dominates"]


@pytest.mark.parametrize("seed", range(5))
def test_the_clocks_of_all_siblings_merge_into_what_the_replica_stores(seed):
    random, copy, contexts = Random(seed), None, [NOTHING] * 4
    for i in range(30):
        client, actor = random.randrange(4), random.choice(["n1", "n2"])
        seen = copy.context if copy and random.random() < 0.2 else contexts[client]
        copy, contexts[client] = clocks.written(copy, seen, actor, b"%d" % i, 0)
        versions, _ = versions_of(Model(config(6, 3)), b"k", [copy])
        alone = [Siblings(one.clock, (its,)) for one, its in zip(versions, copy.siblings, strict=True)]
        assert reduce(clocks.merged, alone) == copy
        assert all(clocks.sound(one.clock) for one in versions)


FOUR = [f"put p {value} as c{n} via n{n}" for n, value in enumerate(("ham", "corn", "figs", "tuna"), 1)]


@pytest.mark.long
def test_four_siblings_are_all_shown_or_the_verdict_counts_them():
    assert picture(6, *FOUR, "show clocks").count("✓ stays") == 4
    for tight in (picture(6, *FOUR), picture(6, *FOUR, "show clocks", size=(60, 19))):
        assert tight.count("✓ stays") == 3
        assert "3 of 4 siblings shown" in tight


@pytest.mark.long
def test_a_version_that_replaces_four_does_not_say_both():
    merge = *FOUR, "get p", "put p all"
    assert "dominates 4, 2 shown" in picture(6, *merge)
    assert picture(6, *merge, "show clocks", size=(120, 30)).count("✗ goes") == 4


@pytest.mark.long
@pytest.mark.parametrize("shown", ["servers", "clocks"])
def test_a_count_with_a_gap_has_a_legend(shown):
    first = f"show {shown}", "put p a via n2"
    assert "+2: saw write 2, but not 1" in picture(6, *first, "put p b as ben via n2")
    assert "saw write" not in picture(6, *first, "put p b via n2")


@pytest.mark.long
def test_a_low_table_says_what_it_leaves_out():
    film = filmed(6, *FOUR, "put p milk,bread,eggs,butter as c5 via n4")[0]

    def table(rows):
        lines = most_important(small(scene_of(film).versions, 38, rows, explained=True), 38, rows)
        return "\n".join("".join(span.text for span in line) for line in lines)

    assert re.search(r"(?s)2 more.*eggs.*butter.*n3.*n4.*siblings shown", table(7))
    assert re.search(r"(?s)4 items.*2 rows not shown.*siblings shown", table(4))
