"""Small programs that must give the same result on real asyncio and inside a node.

This file is both a module and a design. No result depends on the speed of the machine: a timeout either
limits a wait that never ends, or is an hour long.
"""

import asyncio
import json

import kvlab

SOON, NEVER = 0.002, 3600
PROGRAMS = {}


def program(function):
    PROGRAMS[function.__name__] = function
    return function


async def after(turns, result):
    """Let others have some turns. Then return the result, or raise it."""
    for _ in range(turns):
        await asyncio.sleep(0)
    if isinstance(result, Exception):
        raise result
    return result


async def forever(say, name="forever"):
    try:
        await asyncio.Event().wait()
    except asyncio.CancelledError as error:
        say(f"{name} canceled {error.args}")
        raise
    finally:
        await asyncio.sleep(0)
        say(f"{name} cleaned up")


async def outcome(work):
    try:
        return repr(await work)
    except (Exception, asyncio.CancelledError) as error:
        return type(error).__name__


def raised(function, *args):
    try:
        return repr(function(*args))
    except (Exception, asyncio.CancelledError) as error:
        return type(error).__name__


@program
async def sleep_returns_its_result(say):
    say([await asyncio.sleep(0, "a"), await asyncio.sleep(SOON, result="b"), await asyncio.sleep(-1)])


@program
async def gather_starts_before_it_is_awaited(say):
    queue = asyncio.Queue()
    work = asyncio.gather(queue.put(1), queue.put(2))
    say([queue.qsize(), await queue.get(), await queue.get(), await work, await asyncio.gather()])


@program
async def gather_keeps_the_order_of_its_arguments(say):
    twice, done = after(1, "twice"), asyncio.Future()
    done.set_result("done")
    say(await asyncio.gather(after(3, "slow"), twice, done, twice))


@program
async def gather_returns_errors(say):
    (canceled := asyncio.create_task(after(9, "late"))).cancel()
    results = await asyncio.gather(after(1, KeyError()), canceled, after(2, 2), return_exceptions=True)
    say([type(result).__name__ for result in results])


@program
async def gather_raises_the_first_error_and_the_others_go_on(say):
    slow = asyncio.create_task(after(9, "slow"))
    say(await outcome(asyncio.gather(after(3, KeyError()), after(1, ValueError()), slow)))
    say([slow.done(), await slow])


@program
async def canceling_a_gather_cancels_its_parts(say):
    for return_exceptions in (False, True):
        work = asyncio.gather(forever(say, "a"), forever(say, "b"), return_exceptions=return_exceptions)
        await after(1, None)
        say([work.cancel(), await outcome(work), work.cancel(), isinstance(work, asyncio.Future)])


@program
async def a_gather_whose_parts_have_ended_ignores_a_cancel(say):
    work = asyncio.gather(part := asyncio.Future())
    part.set_result(1)
    say([work.cancel(), await work])


@program
async def locks_and_semaphores_skip_a_canceled_waiter(say):
    async def use(lock, name):
        async with lock:
            say(name)
            await after(2, None)

    for lock in (asyncio.Lock(), asyncio.Semaphore(2), asyncio.BoundedSemaphore(1)):
        tasks = [asyncio.create_task(use(lock, name)) for name in "abcd"]
        await after(1, None)
        tasks[2].cancel()
        say([lock.locked(), [await outcome(task) for task in tasks], raised(lock.release)])


@program
async def an_event_wakes_all_that_wait(say):
    event = asyncio.Event()
    waiting = asyncio.gather(event.wait(), event.wait())
    say(await outcome(asyncio.wait_for(event.wait(), SOON)))
    event.set()
    say(await waiting)


@program
async def queues_have_their_order_and_their_errors(say):
    for kind in (asyncio.Queue, asyncio.LifoQueue, asyncio.PriorityQueue):
        queue = kind(3)
        say([raised(queue.get_nowait), *(raised(queue.put_nowait, item) for item in (2, 1, 3, 4))])
        putting, joined = asyncio.create_task(queue.put(0)), asyncio.create_task(queue.join())
        for _ in range(4):
            say([await queue.get(), joined.done()])
            await putting
            queue.task_done()
        await joined
    say([asyncio.QueueEmpty.__name__, asyncio.QueueFull.__name__])


@program
async def a_queue_can_shut_down_where_python_has_that(say):
    say(hasattr(asyncio, "QueueShutDown"))
    if hasattr(asyncio, "QueueShutDown"):
        getting = asyncio.create_task((queue := asyncio.Queue()).get())
        await after(1, None)
        queue.shutdown()
        say(await outcome(getting))


@program
async def a_condition_gets_its_lock_back_after_a_timeout(say):
    condition, items = asyncio.Condition(), []

    async def take(seconds):
        async with condition, asyncio.timeout(seconds):
            return await condition.wait_for(lambda: items)

    taking = asyncio.create_task(take(NEVER))
    say([await outcome(take(SOON)), condition.locked()])
    async with condition:
        items.append("milk")
        condition.notify_all()
    say(await taking)


@program
async def a_barrier_opens_or_breaks(say):
    barrier = asyncio.Barrier(2)
    say(sorted(await asyncio.gather(barrier.wait(), barrier.wait())))
    waiting = asyncio.create_task(barrier.wait())
    await barrier.abort()
    say(await outcome(waiting) == asyncio.BrokenBarrierError.__name__)


@program
async def a_future_ends_once(say):
    for end in ("set_result", "set_exception", "cancel"):
        future = asyncio.get_running_loop().create_future()
        say(raised(future.result) == asyncio.InvalidStateError.__name__)
        asyncio.get_running_loop().call_soon(getattr(future, end), KeyError())
        say([await outcome(future), future.cancelled(), raised(future.set_result, 1)])


@program
async def callbacks_run_in_order_unless_removed(say):
    def removed(_):
        say("removed")

    task = asyncio.create_task(after(1, "result"), name="mine")
    task.add_done_callback(lambda done: say([done is task, done.result()]))
    task.add_done_callback(removed)
    task.add_done_callback(lambda done: say(done.get_name()))
    say([task.remove_done_callback(removed), await task])
    task.add_done_callback(lambda _: say("late"))
    say("first")
    await after(1, None)


@program
async def the_loop_calls_later_unless_canceled(say):
    loop, rung = asyncio.get_running_loop(), asyncio.Event()
    loop.call_later(SOON / 2, say, "canceled").cancel()
    loop.call_at(loop.time() + SOON, rung.set)
    say(await rung.wait())


@program
async def a_task_starts_at_the_next_await(say):
    async def report():
        say(asyncio.current_task() is task)

    task = asyncio.create_task(report())
    say([task.done(), raised(task.result), isinstance(task, asyncio.Task), asyncio.current_task() is task])
    say([await task, task.done(), task.cancel(), raised(task.set_result, 1), raised(task.set_exception, 1)])
    say([raised(asyncio.create_task, report), raised(asyncio.ensure_future, 1)])


@program
async def a_task_keeps_its_error(say):
    task = asyncio.create_task(after(0, KeyError(1)))
    await after(3, None)
    say([repr(task.exception()), raised(task.result), await outcome(task), await outcome(task)])


@program
async def a_canceled_task_cleans_up(say):
    for turns in (0, 1):
        task = asyncio.create_task(forever(say))
        await after(turns, None)
        say([task.cancel("why"), task.cancelled(), task.cancelling()])
        say([await outcome(task), task.cancelled()])


@program
async def a_task_can_refuse_a_cancel_or_cancel_itself(say):
    async def refuse():
        return [await outcome(forever(say)), asyncio.current_task().uncancel(), await after(1, "went on")]

    async def give_up(work):
        asyncio.current_task().cancel()
        return work and await work

    task = asyncio.create_task(refuse())
    await after(1, None)
    task.cancel()
    say(await task)
    for work in (None, asyncio.Future()):
        say([await outcome(asyncio.create_task(give_up(work))), work and work.cancelled()])


@program
async def any_awaitable_can_become_a_task(say):
    class Awaitable:
        def __await__(self):
            return after(1, "awaited").__await__()

    task = asyncio.ensure_future(Awaitable())
    say([asyncio.ensure_future(task) is task, await task])


@program
async def wait_for_cancels_what_is_late(say):
    say(await outcome(asyncio.wait_for(forever(say), SOON)))
    task = asyncio.create_task(forever(say))
    await after(1, None)
    say([await outcome(asyncio.wait_for(task, timeout=0)), task.cancelled()])


@program
async def wait_for_passes_on_what_is_in_time(say):
    task = asyncio.create_task(after(1, "in time"))
    say([await asyncio.wait_for(task, limit) for limit in (NEVER, None)])
    asyncio.get_running_loop().call_soon(say, "a later turn")
    say(await asyncio.wait_for(task, 0))
    say(await outcome(asyncio.wait_for(after(1, KeyError()), NEVER)))


@program
async def only_the_timeout_that_expires_raises(say):
    async def nested(outer_s, inner_s):
        async with asyncio.timeout(outer_s) as outer:
            try:
                async with asyncio.timeout(inner_s) as inner:
                    await forever(say)
            except TimeoutError:
                say("inner")
            finally:
                say([outer.expired(), inner.expired()])

    for limits in ((SOON, NEVER), (NEVER, SOON), (0, 0), (None, 0)):
        say([await outcome(nested(*limits)), asyncio.current_task().cancelling()])


@program
async def a_timeout_can_move_and_ends_with_its_block(say):
    async def moved():
        async with asyncio.timeout_at(None) as limit:
            limit.reschedule(asyncio.get_running_loop().time() + SOON)
            await forever(say)

    async with asyncio.timeout(0) as ended:  # noqa: ASYNC100
        pass
    async with asyncio.timeout(0) as lifted:
        lifted.reschedule(None)
        say([await after(3, "lifted"), lifted.when()])
    say([await outcome(moved()), raised(ended.reschedule, 1), await outcome(ended.__aenter__())])


@program
async def a_timeout_works_while_a_canceled_task_cleans_up(say):
    async def careful():
        try:
            await forever(say)
        finally:
            say(await outcome(asyncio.wait_for(asyncio.Future(), SOON)))

    task = asyncio.create_task(careful())
    await after(1, None)
    task.cancel()
    say(await outcome(task))


@program
async def a_shield_keeps_a_cancel_away(say):
    inner = asyncio.Future()
    say(await outcome(asyncio.wait_for(asyncio.shield(inner), SOON)))
    inner.set_result("kept")
    say([await asyncio.shield(inner), await asyncio.shield(after(1, "passed on"))])
    say(await outcome(asyncio.shield(after(1, KeyError()))))
    outer = asyncio.shield(inner := asyncio.Future())
    inner.cancel()
    say(await outcome(outer))


@program
async def wait_returns_when_it_is_told_to(say):
    for when in (asyncio.FIRST_COMPLETED, asyncio.FIRST_EXCEPTION, asyncio.ALL_COMPLETED):
        tasks = [asyncio.create_task(work) for work in (after(1, 1), after(9, KeyError()), after(19, 3))]
        done, pending = await asyncio.wait(tasks, return_when=when)
        say([sorted(map(tasks.index, done)), len(pending), [await outcome(task) for task in tasks]])
    say([len(part) for part in await asyncio.wait([asyncio.Future()], timeout=SOON)])


@program
async def as_completed_yields_the_fastest_first(say):
    works = [after(9, "slow"), after(1, "fast"), after(5, KeyError())]
    say([await outcome(next_one) for next_one in asyncio.as_completed(works)])
    say([await outcome(next_one) for next_one in asyncio.as_completed([asyncio.Future()], timeout=SOON)])


@program
async def a_task_group_waits_for_all_or_cancels_the_rest(say):
    async with asyncio.TaskGroup() as group:
        tasks = [group.create_task(after(turns, turns), name=f"t{turns}") for turns in (3, 1)]
    say([[task.get_name(), task.result()] for task in tasks])
    say(await outcome(group.__aenter__()))
    try:
        async with asyncio.TaskGroup() as group:
            group.create_task(forever(say, "sibling"))
            group.create_task(after(2, KeyError()))
            await forever(say, "parent")
    except* KeyError as errors:
        say(len(errors.exceptions))


@program
async def a_cancel_reaches_the_tasks_that_a_group_waits_for(say):
    async def parent():
        async with asyncio.TaskGroup() as group:
            group.create_task(forever(say))

    task = asyncio.create_task(parent())
    await after(3, None)
    task.cancel()
    say(await outcome(task))


@program
async def a_task_group_lets_an_exit_pass(say):
    try:
        async with asyncio.TaskGroup():
            raise SystemExit(3)
    except SystemExit as error:
        say(error.code)


@program
async def a_task_group_takes_tasks_only_while_it_runs(say):
    def add():
        say(raised(group.create_task, work := after(0, None)))
        work.close()

    group = asyncio.TaskGroup()
    add()
    async with group:
        pass
    add()
    try:
        async with asyncio.TaskGroup() as group:
            group.create_task(after(0, KeyError()))
            await outcome(asyncio.Future())
            add()
    except* KeyError:
        pass


@program
async def wait_takes_a_generator(say):
    done, _ = await asyncio.wait(asyncio.create_task(after(turns, turns)) for turns in (1, 2))
    say(len(done))


@program
async def async_for_over_as_completed_yields_the_tasks(say):
    tasks = [asyncio.create_task(work) for work in (after(9, "slow"), after(1, "fast"))]
    say([tasks.index(task) async for task in asyncio.as_completed(tasks)])
    say(await outcome(anext(asyncio.as_completed([asyncio.Future()], timeout=SOON))))


@program
async def as_completed_loses_no_result_to_a_canceled_wait(say):
    results = asyncio.as_completed([future := asyncio.Future()])
    say(await outcome(asyncio.wait_for(next(results), SOON)))
    future.set_result("late")
    say([await result for result in results])


@program
async def a_timeout_works_after_a_task_group_has_failed(say):
    async def limited():
        async with asyncio.timeout(None) as limit:
            try:
                async with asyncio.TaskGroup() as group:
                    group.create_task(after(2, KeyError()))
            except* KeyError:
                limit.reschedule(0)
            await asyncio.Future()

    say(await outcome(limited()))


@program
async def a_canceled_task_group_ends_without_an_error(say):
    async with asyncio.TaskGroup() as group:
        task = group.create_task(asyncio.sleep(NEVER))
        group.cancel()
        await asyncio.Future()
    (early := asyncio.TaskGroup()).cancel()
    async with early:
        await asyncio.Future()
    async with asyncio.TaskGroup() as finished:
        pass
    finished.cancel()
    say([task.cancelled(), asyncio.current_task().cancelling()])


class Interpreter:
    """Runs a program that is given as nested lists, and notes each step's outcome in the order of time."""

    def __init__(self, say):
        self.say, self.tasks = say, []
        self.event, self.queue, self.future = asyncio.Event(), asyncio.Queue(1), asyncio.Future()
        self.condition = asyncio.Condition()
        self.locks = {"lock": asyncio.Lock(), "semaphore": asyncio.Semaphore(2), "condition": self.condition}

    async def main(self, bodies, seconds):
        """Run each body as a task. Then cancel what is stuck, in the order in which it began."""
        for number, body in enumerate(bodies):
            self.start(body, str(number))
        await after(100, None)
        await asyncio.sleep(seconds)
        while stuck := [task for task in self.tasks if not task.done()]:
            stuck[0].cancel()
            await after(10, None)
            if not stuck[0].done() and self.condition.locked():
                self.condition.release()  # a canceled `Condition.wait` ends only when it has its lock back
        self.say([await outcome(task) for task in self.tasks])

    def start(self, body, name):
        self.tasks.append(task := asyncio.create_task(self.run(body, name)))
        task.add_done_callback(lambda _: self.say(f"{name} ends with {raised(task.result)}"))
        return task

    async def run(self, body, name):
        for number, step in enumerate(body):
            self.say(f"{name}.{number}: {await self.step(step, f'{name}.{number}')}")
        return name

    async def step(self, step, name):
        match step:
            case ["sleep", seconds]:
                return await asyncio.sleep(seconds)
            case ["raise"]:
                raise KeyError(name)
            case ["set"]:
                return self.event.set()
            case ["wait"]:
                return await self.event.wait()
            case ["put"]:
                return await self.queue.put(name)
            case ["get"]:
                return await self.queue.get()
            case ["resolve"]:
                return self.future.set_result(name)
            case ["future"]:
                return await self.future
            case ["notify"]:
                return self.condition.notify()
            case ["notified"]:
                return await self.condition.wait()
            case ["cancel", number]:
                return self.tasks[number % len(self.tasks)].cancel()
        return await self.block(step, name)

    async def block(self, step, name):
        match step:
            case ["try", body]:
                return await outcome(self.run(body, name))
            case ["start", body]:
                return self.start(body, name).done()
            case ["await", body]:
                return await self.start(body, name)
            case ["with", lock, body]:
                async with self.locks[lock]:
                    return await self.run(body, name)
            case ["timeout", seconds, body]:
                async with asyncio.timeout(seconds):
                    return await self.run(body, name)
            case ["wait_for", seconds, body]:
                return await asyncio.wait_for(self.start(body, name), seconds)
            case ["group", child, body]:  # asyncio would cancel two children in the order of their addresses
                async with asyncio.TaskGroup() as group:
                    self.tasks.append(group.create_task(self.run(child, f"{name}a")))
                    await self.run(body, name)
                return asyncio.current_task().cancelling()
            case ["gather", return_exceptions, left, right]:
                parts = self.start(left, f"{name}a"), self.start(right, f"{name}b")
                results = await asyncio.gather(*parts, return_exceptions=return_exceptions)
                return [type(result).__name__ for result in results]
        raise SystemExit(f"there is no step {step}")


async def said_by(request):
    """Run a program, given by its name or as JSON. Return what it has said."""
    said = []
    if request in PROGRAMS:
        await PROGRAMS[request](said.append)
    else:
        await Interpreter(said.append).main(*json.loads(request))
    return json.dumps(said)


class Programs(kvlab.Node):
    async def put(self, key, value):
        self.store[key] = await said_by(value)

    async def get(self, key):
        return self.store.get(key)
