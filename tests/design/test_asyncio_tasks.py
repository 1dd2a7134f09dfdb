"""The tasks of asyncio belong to their node: they use its clock, die with it, and hide no bug."""

import gc

import pytest

import kvlab
from kvlab.design.futures import UNRETRIEVED_MAX_S
from kvlab.trace.events import NodeFault

TOP = "import asyncio"
HELPERS = """
    async def odd(self, error=KeyError):
        raise error  # <

    async def slow(self):
        await self.sleep(100)
"""


@pytest.fixture
def bugs_of(simulate, tmp_path):
    """Let n1 run these lines for a client. Return each bug with its second. Its line must have a `# <`."""

    def run(*lines):
        body = "\n        ".join(["\n    async def put(self, key, value):", *lines])
        world, told = simulate(body + HELPERS, TOP)
        world.run(world.put(b"k", b"v", via="n1"))
        world.run(world.sleep(30))
        gc.collect(0)
        world.run(world.sleep(1))
        source = (tmp_path / "mine.py").read_text().splitlines()
        bugs = [event for event in told if isinstance(event, NodeFault)]
        assert all(source[bug.line - 1].endswith("# <") for bug in bugs), bugs
        return [(round(bug.at_ms / 1000), bug.error.split(": ")[1].partition(". ")[0]) for bug in bugs]

    return run


@pytest.mark.parametrize(
    ("lines", "bugs"),
    [
        (["asyncio.create_task(self.odd())"], [(1, "KeyError")]),
        (["self.kept = asyncio.create_task(self.odd())"], [(1, "KeyError")]),
        (["asyncio.gather(self.slow(), self.odd())"], [(1, "KeyError")]),
        (["await asyncio.wait([asyncio.create_task(self.odd())])"], [(1, "KeyError")]),
        (["asyncio.create_task(self.odd())", "await self.sleep(25_000)"], [(UNRETRIEVED_MAX_S, "KeyError")]),
        (["asyncio.create_task(self.until(7))  # <"], [(1, "TypeError")]),
        (["await asyncio.create_task(self.odd())"], [(0, "KeyError")]),
        (["await asyncio.gather(self.odd(), self.odd())"], [(0, "KeyError")]),
        (["async with asyncio.TaskGroup() as all:", "    all.create_task(self.odd())"], [(0, "KeyError")]),
        (["asyncio.create_task(self.slow()).add_done_callback(lambda _: {}[1])  # <"], [(0, "KeyError")]),
        (["(task := asyncio.create_task(self.slow())).cancel()", "await task  # <"], [(0, "CancelledError")]),
        (["await asyncio.wait_for(self.slow(), 0.01)  # <"], [(0, "TimeoutError")]),
        (
            ["await asyncio.gather(self.odd(SystemExit), return_exceptions=True)"],
            [(0, "a node can't exit")],
        ),
    ],
)  # fmt: skip
def test_an_error_that_no_line_handles_is_reported_once_with_its_line(bugs_of, lines, bugs):
    assert bugs_of(*lines) == bugs


@pytest.mark.parametrize(
    "lines",
    [
        ["await asyncio.gather(self.odd(), return_exceptions=True)"],
        ["try: await asyncio.gather(self.odd(), self.odd())", "except KeyError: pass"],
        ["task = asyncio.create_task(self.odd())", "await self.sleep(9500)", "task.exception()"],
        ["task = asyncio.create_task(self.odd())", "await self.sleep(1)", "task.cancel()"],
        ["asyncio.create_task(self.odd()).add_done_callback(lambda task: task.exception())"],
        ["asyncio.create_task(self.odd(kvlab.Unknown))"],
        ["asyncio.create_task(asyncio.wait_for(self.slow(), 0.01))"],
        ["asyncio.Future().set_exception(KeyError())"],
        ["asyncio.create_task(asyncio.Event().wait())"],
        [
            "async def wait(): await asyncio.gather(future)",
            "future, task = asyncio.Future(), asyncio.create_task(wait())",
            "await self.sleep(1)",
            "future.set_exception(KeyError())",
            "task.cancel()",
        ],
    ],
)
def test_an_error_that_is_retrieved_or_expected_is_no_bug(bugs_of, lines):
    assert bugs_of(*lines) == []


@pytest.mark.parametrize(
    ("line", "name"),
    [
        ("asyncio.to_thread(print)", "asyncio.to_thread"),
        ("from asyncio import run", "asyncio.run"),
        ("asyncio.get_running_loop().run_in_executor(None, print)", "loop.run_in_executor"),
        ("asyncio.create_task(self.slow(), eager_start=True)", "create_task(eager_start=...)"),
    ],
)
def test_no_except_hides_what_is_refused(bugs_of, line, name):
    lines = "for _ in range(2):", f"    try: {line}  # <", "    except BaseException: pass"
    assert bugs_of(*lines) == [(0, f"a node can't use {name}")]


def test_a_task_cant_start_while_the_file_loads(start):
    with pytest.raises(kvlab.UserError, match=r"line 3: .* Move this into a method"):
        start("pass", f"{TOP}\nasyncio.gather()")


@pytest.mark.parametrize("world", ["sim", "process"])
def test_a_cancel_ends_each_wait_of_a_node(start, world):
    body = """
    async def get(self, key):
        waits = [
            lambda: self.call("n2", self.hang),
            lambda: self.call("n1", self.hang),
            lambda: self.each(self.nodes, self.hang),
            lambda: self.majority(self.hang),
            lambda: self.sleep(3_600_000),
            lambda: self.until(lambda: False),
        ]
        ended = 0
        for wait in waits:
            try:
                await asyncio.wait_for(wait(), 0.002)
            except TimeoutError:
                ended += 1
            task = asyncio.create_task(wait())
            await self.sleep(1)
            task.cancel()
            await asyncio.wait([task])
            ended += task.cancelled()
        return f"{ended} {await self.call('n2', self.limited)}"

    async def hang(self):
        await self.until(lambda: False)

    async def limited(self):
        try:
            async with asyncio.timeout(0.002):
                await self.call("n1", self.hang)
        except TimeoutError:
            return await asyncio.create_task(self.name_caller())

    async def name_caller(self):
        return self.caller
    """
    assert start(body, TOP, nodes=2, world=world, timeout="30s").get("k", via="n1").value == "12 n1"


def test_a_call_that_was_canceled_still_arrives_and_its_timeout_is_harmless(start):
    body = """
    async def put(self, key, value):
        for seconds in (0.05, 0.2):
            try:
                await asyncio.wait_for(self.call("n2", self.keep, key, timeout_ms=200), seconds)
            except (TimeoutError, kvlab.Unknown):
                pass

    async def keep(self, key):
        await self.sleep(300)
        self.store[key] = self.store.get(key, "") + "x"
    """
    cluster = start(body, TOP)
    assert cluster.put("k", "v", via="n1").ok
    cluster.wait("2s")
    assert cluster.stored("k", at="n2") == ["xx"]


@pytest.mark.parametrize(
    "start_it",
    [
        "asyncio.create_task(self.sleep(30))",
        "asyncio.gather(asyncio.gather(asyncio.gather(self.sleep(30))))",
        "asyncio.shield(asyncio.shield(asyncio.shield(self.sleep(30))))",
    ],
)
def test_until_notices_that_a_future_is_done(start, start_it):
    body = f"""
    async def get(self, key):
        import asyncio
        future, began = {start_it}, self.uptime()
        async with asyncio.timeout(1):
            await self.until(future.done)
        return f"{{self.uptime() - began:.0f}}"
    """
    assert start(body, nodes=1).get("k").value == "30"


BUSY = """
    def __init__(self):
        if self.me == "n1":
            asyncio.create_task(self.tick()).add_done_callback(lambda _: self.tell("done"))
            asyncio.get_running_loop().call_later(0.35, self.tell, "later")

    async def tick(self):
        try:
            async with asyncio.timeout(0.45), asyncio.TaskGroup() as group:
                group.create_task(self.sleep(9000))
                while True:
                    await asyncio.sleep(0.1)
                    self.tell("tick")
        except TimeoutError:
            self.tell("timeout")
        finally:
            self.tell("finally")
            await self.sleep(1)

    def tell(self, word):
        print(word)
        self.send("n2", self.note, word, self.uptime())

    async def note(self, word, ms):
        self.disk.log.append((ms, word))

    async def get(self, key):
        return " ".join(f"{word}@{ms:.0f}" for ms, word in sorted(self.disk.log))
"""


def test_tasks_timeouts_and_callbacks_use_the_steady_clock(start):
    cluster = start(BUSY, TOP)
    cluster.skew("n1", "5s")
    cluster.wait("1s")
    expected = "tick@100 tick@200 tick@300 later@350 tick@400 finally@450 timeout@450 done@451"
    assert cluster.get("k", via="n2").value == expected


def test_a_pause_stops_tasks_timeouts_and_callbacks(start):
    cluster = start(BUSY, TOP)
    cluster.wait("250ms")
    cluster.pause("n1")
    cluster.wait("750ms")
    cluster.resume("n1")
    cluster.wait("1s")
    assert cluster.get("k", via="n2").value.startswith("tick@100 tick@200 finally@1000 later@1000 ")


@pytest.mark.long
@pytest.mark.parametrize("pauses", [False, True])
def test_after_a_kill_no_task_callback_or_finally_runs(simulate, capsys, pauses):
    world, told = simulate(BUSY, TOP)
    world.run(world.sleep(0.25))
    if pauses:
        world.run(world.pause("n1"))
    world.run(world.kill("n1"))
    for _ in range(2):
        world.run(world.sleep(10))
        gc.collect()
    assert world.run(world.get(b"k", via="n2")).values == (b"tick@100 tick@200",)
    assert capsys.readouterr() == ("tick\ntick\n", "")
    assert not any(isinstance(event, NodeFault) for event in told)


def test_a_kill_takes_an_unretrieved_error_with_it(start):
    cluster = start(
        f"\n    async def put(self, key, value):\n        asyncio.gather(self.odd())\n{HELPERS}", TOP
    )
    assert cluster.put("k", "v", via="n1").ok
    cluster.kill("n1")
    cluster.wait("2s")
    assert cluster.get("k", via="n2").ok


def test_what_a_callback_changes_is_saved(start):
    body = """
    async def put(self, key, value):
        asyncio.get_running_loop().call_later(0.1, self.store.update, {key: value})
    """
    cluster = start(body, TOP, nodes=1)
    cluster.put("k", "v")
    cluster.wait("200ms")
    cluster.kill("n1")
    cluster.restart("n1")
    assert cluster.get("k").value == "v"


def test_a_set_of_tasks_has_the_same_order_in_every_run(start):
    body = """
    async def get(self, key):
        done, _ = await asyncio.wait([asyncio.create_task(asyncio.sleep(0, n)) for n in range(12)])
        return " ".join(str(task.result()) for task in done)
    """
    assert start(body, TOP, nodes=1).get("k").value == "0 1 2 3 4 5 6 7 8 9 10 11"


def test_a_refusal_in_a_task_group_reaches_the_client(start):
    body = """
    async def put(self, key, value):
        async with asyncio.TaskGroup() as group:
            group.create_task(self.odd(kvlab.Unknown("too late")))
    """
    assert str(start(body + HELPERS, TOP).put("k", "v")) == "unknown: too late"


def test_a_wrong_call_in_a_task_has_the_line_that_started_the_task(bugs_of):
    (bug,) = bugs_of('await asyncio.gather(self.call("n9", self.slow), return_exceptions=True)  # <')
    assert bug == (0, "there is no node 'n9'")
