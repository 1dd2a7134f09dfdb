"""The gift card in the picture: what was paid from it, and what `w` does with it."""

import asyncio
import re
from pathlib import Path

import pytest

from kvlab.course.pieces import loader
from kvlab.lab.book.scenario_runs import simulate
from kvlab.lab.picture.animation import Film
from kvlab.lab.picture.scene import scene_of
from kvlab.lab.sample_writes import next_value
from kvlab.script.validate import read_scenario
from kvlab.trace.cluster_state import Model
from tests.lab.filming import painted, picture

CHAPTERS = Path(__file__).parents[3] / "chapters"
OBVIOUS_RULE = """
def committed(log, term, stored):
    return max(log.committed, sorted(stored, reverse=True)[majority(len(stored)) - 1])
"""


def watched(name, code=None):
    """Return the frames of a lesson's scenario, as the book plays it."""

    async def run():
        scenario = read_scenario(CHAPTERS / f"{name}.scenario")
        driver = (await simulate(scenario, (), scenario.lines, code=code)).driver
        film, seen = Film(Model(driver.config)), []
        film.scripted = True
        film.read(driver.timeline, driver.timeline.end)
        await driver.close()
        while film.busy or not seen:
            film.advance(1.5)
            seen.append("\n".join(painted(scene_of(film)).text()))
        return seen

    return asyncio.run(run())


@pytest.mark.long
def test_the_obvious_commit_rule_ends_with_130_paid(tmp_path):
    piece = tmp_path / "raft.py"
    piece.write_text((CHAPTERS / "10_leader/solution.py").read_text("utf-8") + OBVIOUS_RULE, "utf-8")
    last = watched("10_leader/erased", loader.all_own_code(10, {10: piece}, completed=True))[-1]
    assert "$130 of $100 spent" in last
    assert re.search("wrote +40 .*wrote +30 ", last)
    assert (last.count("40 if 100"), last.count("30 if 100")) == (1, 2), "each payment is once in a log"


@pytest.mark.long
@pytest.mark.parametrize(
    ("name", "totals"),
    [
        ("10_leader/erased", [70]),
        ("10_leader/two_payments", [130, 60]),
        ("02_cap/gift_card_ap", [130]),
        ("02_cap/fast_clock", [130]),
        ("02_cap/same_moment", [130]),
    ],
)
def test_a_scenario_shows_what_its_lesson_says_was_paid(name, totals):
    seen = [int(total) for total in re.findall(r"\$(\d+) of \$100 spent", "".join(watched(name)))]
    assert set(totals) <= set(seen)
    assert max(seen) == max(totals)


@pytest.mark.long
def test_a_number_under_another_key_is_no_money():
    assert "spent" not in picture(10, "put likes 100", "put likes 40 if 100", nodes=3)


@pytest.mark.long
@pytest.mark.parametrize("amount", [100, 120])
def test_writing_as_much_or_more_is_no_payment(amount):
    assert "spent" not in picture(10, "put card:7 100", f"put card:7 {amount}", nodes=3)


@pytest.mark.long
def test_a_card_replaces_the_idea_of_a_stage_only_if_it_is_overdrawn():
    lines = "put card:7 100", "get card:7 as ben", "put card:7 40"
    assert "refuse writes" in picture(2, *lines, "put card:7 60 as ben")
    assert "$101 of $100 spent" in picture(2, *lines, "put card:7 59 as ben")


@pytest.mark.parametrize(
    ("key", "values", "written"),
    [
        (b"card:7", [b"$100"], "$90"),
        (b"card:7", [b"40", b"30"], "20"),
        (b"card:7", [b"$10"], "$0"),
        (b"card:7", [b"$0"], "$100"),
        (b"card:7", [], "$100"),
        (b"voucher", [b"$40"], "$30"),
        (b"cart:42", [b"milk"], "milk,bread"),
    ],
)
def test_w_pays_from_a_gift_card_and_fills_a_cart(key, values, written):
    assert next_value(key, values) == written
