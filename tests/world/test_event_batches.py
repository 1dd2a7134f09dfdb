"""When a node's process reports its events. It runs on virtual time here, with no socket."""

import asyncio

import pytest

from kvlab.trace.events import BATCH_MS, Delivered, EventsLost, Said
from kvlab.world.process.event_batches import EventBatches
from kvlab.world.sim import SimLoop


def background(at_ms):
    return Delivered(at_ms, "n1", "n2.0.1", "n2", "hear")


def reports(events, *, is_design=True):
    """Return when each report leaves, and the times of its events."""
    loop, left = SimLoop(), []

    def send(told):
        left.append((round(1000 * loop.time()), [event.at_ms for event in told.events]))
        return True

    batches = EventBatches(send)
    batches.is_design = is_design

    async def live():
        for event in events:
            await asyncio.sleep(event.at_ms / 1000 - loop.time())
            batches.add(event)
        await asyncio.sleep(9)

    loop.run_until_complete(live())
    return left


def test_a_background_message_waits_for_the_timer_if_nothing_follows():
    assert reports([background(0), background(10)]) == [(BATCH_MS, [0, 10])]


def test_a_batch_leaves_with_a_later_message_and_the_next_one_gets_a_new_timer():
    half, later = BATCH_MS // 2, BATCH_MS - 10
    left = reports([background(0), background(half), background(later)])
    assert left == [(half, [0, half]), (later + BATCH_MS, [later])]


@pytest.mark.parametrize("news", [Said(5, "n1", "hi"), Delivered(5, "n1", "n2.0.2", "n2", "keep", "n2.0.1")])
def test_any_other_event_leaves_at_once_after_those_that_wait(news):
    assert reports([background(0), news]) == [(5, [0, 5])]


def test_a_stage_reports_each_message_at_once():
    assert reports([background(0), background(10)], is_design=False) == [(0, [0]), (10, [10])]


def test_events_that_the_supervisor_cannot_take_are_counted_once():
    frames, answers = [], iter([False, False, True, True])

    def send(told):
        frames.append(told.events)
        return next(answers)

    async def live():
        for at_ms in range(4):
            batches.add(background(at_ms))
            batches.flush()

    batches = EventBatches(send)
    SimLoop().run_until_complete(live())
    assert frames[2:] == [(EventsLost(2, "n1", 2), background(2)), (background(3),)]
