"""A program gives the same result inside a node as on real asyncio, in both worlds."""

import asyncio
import json
import sys
from contextlib import ExitStack
from functools import cache

import pytest
from hypothesis import example, given
from hypothesis import strategies as st

import kvlab
from kvlab.world.sim.loop import SimLoop
from tests.design import asyncio_programs
from tests.design.asyncio_programs import NEVER, PROGRAMS, said_by

WITHOUT_ARGUMENTS = ("raise", "set", "wait", "put", "get", "resolve", "future", "notify", "notified")
BLOCKS_WITH_A_LIMIT = ("timeout", "wait_for")
HAS_OUR_ASYNCIO = sys.version_info >= (3, 15, 1)
SAID_BY_OUR_ASYNCIO = {
    "wait_takes_a_generator": [2],
    "async_for_over_as_completed_yields_the_tasks": [[1, 0], "TimeoutError"],
    "as_completed_loses_no_result_to_a_canceled_wait": ["TimeoutError", ["late"]],
    "a_timeout_works_after_a_task_group_has_failed": ["TimeoutError"],
    "a_canceled_task_group_ends_without_an_error": [[True, 0]],
}
"""An older asyncio says something else here. A node says the same on every Python."""
NEEDS_ITS_LOCK_BACK = [[("with", "condition", [("notified",)])], [("with", "condition", [("wait",)])]]
"""No cancel ends the first task while the second one has the lock."""


def programs(sleeps, limits):
    """Return a strategy for what `Interpreter` runs, with these durations in seconds."""

    def with_blocks(steps):
        body = st.lists(steps, min_size=1, max_size=3)
        return st.one_of(
            st.tuples(st.sampled_from(["try", "start", "await"]), body),
            st.tuples(st.just("with"), st.sampled_from(["lock", "semaphore", "condition"]), body),
            st.tuples(st.sampled_from(BLOCKS_WITH_A_LIMIT), st.sampled_from(limits), body),
            st.tuples(st.just("gather"), st.booleans(), body, body),
            st.tuples(st.just("group"), body, body) if HAS_OUR_ASYNCIO else st.nothing(),
        )

    simple = st.one_of(
        st.tuples(st.just("sleep"), st.sampled_from(sleeps)),
        st.tuples(st.sampled_from(WITHOUT_ARGUMENTS)),
        st.tuples(st.just("cancel"), st.integers(0, 5)),
    )
    body = st.lists(st.recursive(simple, with_blocks, max_leaves=6), min_size=1, max_size=4)
    return st.lists(body, min_size=2, max_size=4)


@pytest.fixture(scope="module")
def clusters():
    """Start one cluster for each world, when a test first asks for it."""
    with ExitStack() as started:

        @cache
        def cluster_in(world):
            cluster = kvlab.Cluster(asyncio_programs.__file__, nodes=1, world=world, timeout="30s")
            return started.enter_context(cluster)

        yield cluster_in


def said_in(cluster, request):
    result = cluster.put("said", request)
    assert result.ok, result
    return json.loads(cluster.get("said").value)


@pytest.mark.corpus
@pytest.mark.parametrize("world", ["sim", "process"])
@pytest.mark.parametrize("name", PROGRAMS)
def test_a_program_says_the_same_as_on_asyncio(clusters, world, name):
    if name in SAID_BY_OUR_ASYNCIO and not HAS_OUR_ASYNCIO:
        expected = SAID_BY_OUR_ASYNCIO[name]
    else:
        expected = json.loads(asyncio.run(said_by(name)))
    assert expected
    assert said_in(clusters(world), name) == expected


@pytest.mark.long
@given(bodies=programs(sleeps=[0, 1 / 256, 3 / 256], limits=[None, 0, 1 / 256, 2 / 256]))
def test_random_programs_take_the_same_turns_on_virtual_time(bodies):
    """These durations are exact as floats. So timers that end together do so in both runs."""
    request = json.dumps([bodies, 1 / 4])
    expected = json.loads(SimLoop().run_until_complete(said_by(request)))
    with kvlab.Cluster(asyncio_programs.__file__, nodes=1) as cluster:
        assert said_in(cluster, request) == expected


@pytest.mark.processes(sometimes=True)
@example(bodies=NEEDS_ITS_LOCK_BACK)
@given(bodies=programs(sleeps=[0], limits=[None, 0, NEVER]))
def test_random_programs_take_the_same_turns_on_a_real_loop(clusters, bodies):
    request = json.dumps([bodies, 0])
    assert said_in(clusters("process"), request) == json.loads(asyncio.run(said_by(request)))
