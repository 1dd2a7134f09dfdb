"""Each tour, taken with Enter in the whole lab, on real processes."""

import pytest

from kvlab.cli.lab import driver_for
from kvlab.lab.defaults import default_config
from kvlab.lab.tours.definitions import TOURS
from tests.lab.pilot import lab, text, until

STEP_S = 60.0


@pytest.mark.processes
@pytest.mark.corpus
@pytest.mark.parametrize("stage", sorted(TOURS, reverse=True))
def test_enter_leads_through_the_whole_tour(stage):
    async def press_enter(pilot, app):
        touring = app.controls.touring

        def has_reached(number):
            offer = touring.offer()
            return not touring.busy and (offer.number == number or offer.over or offer.stopped is not None)

        def offers_a_step():
            return f"({touring.offer().number} of" in text(app) and "Enter" in text(app)

        await until(pilot, app, lambda: touring.runner.ready and has_reached(1), "the first write", STEP_S)
        steps = touring.offer().of
        for number in range(2, steps + 2):
            await until(pilot, app, offers_a_step, "the caption's offer", STEP_S)
            await pilot.press("enter")
            await until(pilot, app, lambda number=number: has_reached(number), f"step {number}", STEP_S)
            assert touring.offer().stopped is None, text(app)
        assert touring.offer().over, text(app)

    lab(press_enter, driver_for(default_config(stage), "process"))
