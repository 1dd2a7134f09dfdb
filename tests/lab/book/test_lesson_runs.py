"""A lesson's run is the story beside it, with the same people, amounts and ending."""

import asyncio
import re

import pytest

from kvlab.course.chapters import chapter, chapters
from kvlab.lab.book import markdown
from kvlab.lab.book.scenario_runs import simulate
from kvlab.lab.captions.scene_caption import sentence
from kvlab.lab.picture.animation import Film
from kvlab.script.commands import Delete, Get, Predict, Put, Say, Skew
from kvlab.script.find_demos import chapters_folder
from kvlab.script.run import config_of
from kvlab.script.validate import read_scenario
from tests.chapters.lessons import both_pages
from tests.helpers.seeds import FIRST

RUN = re.compile(r'(?:kvlab run chapters/|title="chapters/|data-scenario=")(\d\d_\w+/\w+)\.scenario')
BEN_ACTS = re.compile(r"\bBen (?:pays|adds|reads?|writes?|looks|wants|hasn't|is on)\b")

# fmt: off
STORIES = {
    "01_hashmap/restart": ("the cart is empty", "Ann gets nothing"),
    "02_cap/gift_card_ap": ("$130, from a card with $100", "taken $130"),
    "02_cap/same_moment": ("Plum takes $130 again", "taken $130"),
    "02_cap/gift_card": ("How much is left on the card?", "$10 is left"),
    "02_cap/fast_clock": ("wins against a write that came *after* it", "a second after Ann, and her"),
    "02_cap/likes": ("the counter went up by one", "the counter went up by one"),
    "02_cap/allowance": ("he can only pay $30 there", "paid $30 each"),
    "03_ring/fifth_server": ("with 100 keys", "of 100 keys have to move"),
    "03_ring/one_token": ("n1 owns 78%", "n1 owns 78%"),
    "03_ring/demo": ("In the demo", "only one copy of each key"),
    "03_ring/owner_leaves": ("she still finds her milk", "to its new owner"),
    "03_ring/owner_dies": ("that one just died", "no other server has a copy"),
    "04_replication/one_copy": ("there's nothing in the cart", "Ann gets nothing"),
    "04_replication/three_servers": ("walk on to n2", "Ann gets milk"),
    "04_replication/zone_burns": ("can still read her milk", "Ann gets milk"),
    "04_replication/trust_one": ("Only n3 had the eggs", "eggs] got an ok, but is lost"),
    "04_replication/two_orders": ("they will disagree", "n3 has bread, n4 has milk"),
    "04_replication/empty_first": ("a replica that came back empty", "Ann gets nothing. That misses"),
    "04_replication/back_in_time": ("later the old milk again", "Ann gets milk. That goes back in time"),
    "05_quorum/one_dead": ("adds eggs, and waits for one copy", "have milk, bread and eggs"),
    "05_quorum/weak": ("One replica misses the bread", "gets milk. That misses Ann's [milk, bread]"),
    "05_quorum/eventual": ("was behind, and repaired it", "Ann gets milk and bread"),
    "05_quorum/slow_clock": ("her cart has no eggs", "[butter, eggs] got an ok, but is lost"),
    "05_quorum/fast_clock": ("the third one comes late enough", "Ann gets butter"),
    "05_quorum/one_empty": ("is read as *missing*", "Ann gets nothing"),
    "06_clocks/two_carts": ("There's bread, and no milk", "bread, and no milk"),
    "06_clocks/two_phones": ("her next write replaces them", "Ann gets eggs, milk and bread"),
    "06_clocks/taken_out": ("the eggs come back", "Ann gets bread, eggs and milk"),
    "06_clocks/both_carts": ("You lost nothing", "Ann gets milk, bread and eggs"),
    "06_clocks/in_turns": ("each writes four more times", "ten writes, there are two siblings"),
    "06_clocks/deleted_meanwhile": ("the one value that's left: Ben's", "gets milk and eggs"),
    "06_clocks/cut_contexts": ("it stands next to `5 milk`", "[1 milk] and [5 milk]"),
    "07_gossip/asked_in_vain": ("half a second for each error", "500 ms again, and gets an error"),
    "07_gossip/three_taps": ("Ann taps **Add bread**, and waits", "gets no ok"),
    "07_gossip/one_cable": ("When the cut heals", "alive again"),
    "08_sloppy/refused": ("Ten of your twelve servers are fine", "Ten of twelve servers are fine"),
    "08_sloppy/stale_read": ("Ben reads it", "Ben gets milk and bread"),
    "08_sloppy/handoff": ("it gets its bread", "n4 got Ann's cart"),
    "08_sloppy/keeper_dies": ("is missing", "never gets the bread"),
    "08_sloppy/strict": ("you get the refusals back", "Ben gets milk in"),
    "09_merkle/keeper_dies": ("gets its bread within a second", "has the bread"),
    "09_merkle/both_forget": ("bring the milk back", "Ann gets milk"),
    "10_leader/two_payments": ("and twice with it", "Ben's write is refused"),
    "10_leader/election": ("they elect one of them", "elected a new leader"),
    "10_leader/cut": ("n1 erases it", "n1 erases its entry for 40"),
    "10_leader/erased": ("replays the storm with our rule", "only Ben has paid"),
    "10_leader/blackout": ("the card is back at $100", "Ann gets 100"),
    "10_leader/alone": ("she can't even look at her cart", "gets an error"),
    "10_leader/late": ("her payment happens all the same", "Ann gets 40"),
}
"""For each run: what its lesson says, and the last sentence of its film. Watch a run before you add it."""
# fmt: on


def lesson(number):
    return markdown.SITE_ONLY.sub("", both_pages(chapter(number).file("lesson.md")))


RUNS = [(number, name) for number in chapters() for name in dict.fromkeys(RUN.findall(lesson(number)))]
FIRST_RUNS = [RUN.findall(lesson(number))[0] for number in chapters()]
GUESSES = [f"{of.folder.name}/predict" for of in chapters().values()]


def scenario(name):
    return read_scenario(chapters_folder() / f"{name}.scenario")


def commands(name):
    """Return the commands of a run, without `at` and `then`."""
    return [getattr(line.command, "command", line.command) for line in scenario(name).lines]


async def ending(name):
    lines = [line for line in scenario(name).lines if not isinstance(line.command, Predict)]
    run = await simulate(scenario(name), (), lines)
    run.driver.world.run_to(run.driver.world.at_ms() + 300)  # its servers keep running
    log = run.driver.timeline
    film = Film(log.model_at(run.since), run.since)
    film.scripted = True
    film.read(log, log.end)
    film.advance(1.0)
    while film.busy:
        film.advance(1.0)
    await run.driver.close()
    return run.failure or sentence(film)


def test_each_run_has_its_story():
    assert {name for _, name in RUNS} == set(STORIES)
    assert [name for number, name in RUNS if STORIES[name][0] not in lesson(number)] == []


@pytest.mark.long
@pytest.mark.sweep
@pytest.mark.corpus
@pytest.mark.parametrize("name", STORIES if FIRST else FIRST_RUNS)
def test_a_run_ends_as_its_lesson_says(name):
    assert STORIES[name][1] in asyncio.run(ending(name))


@pytest.mark.parametrize("name", [*dict.fromkeys(name for _, name in RUNS), *GUESSES])
def test_ben_does_what_a_run_says_that_he_does(name):
    """The lab draws a client without a name as Ann. So he must act before the next question."""
    owed = ""
    for command in commands(name):
        match command:
            case Predict(question=text):
                assert not owed
                owed = text if BEN_ACTS.search(text) else ""
            case Say(text=text) if BEN_ACTS.search(text):
                owed = text
            case Put(name="ben") | Get(name="ben") | Delete(name="ben"):
                owed = ""
    assert not owed


@pytest.mark.parametrize("number", chapters())
def test_a_bad_day_has_the_people_and_amounts_of_its_story(number):
    story = lesson(number).partition("<details markdown>")[0]
    for name in RUN.findall(story):
        writes = [command for command in commands(name) if isinstance(command, Put)]
        assert any(put.name == "ben" for put in writes) == bool(BEN_ACTS.search(story))
        paid = {100 - int(put.value) for put in writes if put.value.isdigit()} - {0}
        assert paid == {int(amount) for amount in re.findall(r"pays \$(\d+)", story)}
        for grocery in re.findall(r"\b[Aa]dds? (milk|bread|eggs|butter)", story):
            assert any(grocery.encode() in put.value for put in writes)
        assert ("twelve servers" in story) == (config_of(scenario(name)).nodes == 12)
        assert not any(isinstance(command, Skew) for command in commands(name))


@pytest.mark.parametrize("number", range(3, 10))
def test_a_bad_day_runs_without_the_cure(number):
    """Chapters 1 and 2 begin with a flaw of their own stage, and the story of 10 has its "only if"."""
    for name in RUN.findall(lesson(number).partition("<details markdown>")[0]):
        assert config_of(scenario(name)).stage < number


@pytest.mark.parametrize("number", chapters())
def test_in_the_terminal_a_lesson_points_to_no_figure(number):
    assert not re.findall(r"(?:this|the|first|second) figure\b|sim` does the same", lesson(number))
