"""Time, chance and work in the background belong to the node, also where it asks Python for them."""

import signal
import sys

import pytest

TOP = "import asyncio, random, time, uuid\nfrom time import monotonic"


@pytest.mark.parametrize(
    ("lines", "expected"),
    [
        ("await self.sleep(250)", "250 None"),
        ("await asyncio.sleep(0.25)", "250 None"),
        ("await self.until(lambda: True)", "0 True"),
        ("await self.until(lambda: self.flag)", "100 True"),
        ("await self.until(lambda: self.flag, 60)", "60 False"),
        ("await self.until(lambda: self.flag, timeout_ms=900)", "100 True"),
        ("await self.until(lambda: self.uptime() > began + 28)", "30 True"),
        ("await self.until(lambda: time.time() > wall + 0.028)", "30 True"),
        ("await self.until(lambda: self.flag and self.uptime() > began + 128)", "130 True"),
        ("await self.event.wait()", "100 True"),
        ("await asyncio.gather(self.after(30), self.after(20))", "30 [30, 20]"),
        ("await asyncio.gather(self.after(-1), self.after(20), return_exceptions=True)", "20 [Failed(), 20]"),
    ],
)
def test_a_wait_ends_when_it_should(start, lines, expected):
    body = f"""
    async def get(self, key):
        self.flag, self.event, began, wall = False, asyncio.Event(), self.uptime(), time.time()
        self.spawn(self.raise_flag, 100)
        result = {lines}
        return f"{{self.uptime() - began:.0f}} {{result}}"

    async def raise_flag(self, ms):
        await self.sleep(ms)
        self.flag = True
        self.event.set()

    async def after(self, ms):
        if ms < 0:
            raise kvlab.Failed
        await self.sleep(ms)
        return ms
    """
    assert start(body, TOP, nodes=1).get("k").value == expected


def test_gather_raises_the_first_error_without_waiting_for_the_others(start):
    body = """
    async def put(self, key, value):
        await asyncio.gather(self.sleep(99_000), self.refuse())

    async def refuse(self):
        raise kvlab.Failed("full")
    """
    assert start(body, TOP, nodes=1).put("k", "v").outcome == "failed"


def test_a_skewed_clock_moves_the_time_of_day_but_not_the_steady_clock(start):
    body = """
    async def get(self, key):
        return str([self.now(), time.time() * 1000, self.uptime(), monotonic()])
    """
    cluster = start(body, TOP)
    before = eval(cluster.get("k").value)
    cluster.skew("n1", "-5s")
    cluster.wait("1s")
    moved = [after - earlier for after, earlier in zip(eval(cluster.get("k").value), before, strict=True)]
    assert moved == pytest.approx([-4000, -4000, 1000, 1], abs=0.1)


@pytest.mark.parametrize(
    "date",
    [
        "time.gmtime({})",
        "time.localtime({})",
        "time.ctime({})",
        "time.asctime(*map(time.localtime, [{}]))",
        "time.strftime('%c', *map(time.localtime, [{}]))",
    ],
)
def test_a_date_is_that_of_the_nodes_clock_unless_you_give_a_time(start, date):
    today, at_now, at_zero = map(date.format, ("", "self.now() / 1000", "0"))
    cluster = start(f"async def get(self, key):\n    return str({today} == {at_now} != {at_zero})", TOP)
    cluster.skew("n1", "-50s")
    assert cluster.get("k", via="n1").value == "True"


def test_chance_follows_the_seed_also_after_seeding_it_with_nothing(start):
    body = """
    async def get(self, key):
        random.seed(0) if key == "zero" else random.seed()
        return str(random.random())
    """
    first, again, other = (start(body, TOP, seed=seed) for seed in (1, 1, 2))
    assert first.get("k").value == again.get("k").value != other.get("k").value
    assert first.get("zero").value == other.get("zero").value


@pytest.mark.long
def test_chance_follows_the_seed_and_differs_between_nodes(start):
    body = """
    async def get(self, key):
        return f"{self.random.random()} {random.random()} {random.Random().random()} {uuid.uuid4()}"
    """
    first, again, other = (start(body, TOP, seed=seed) for seed in (1, 1, 2))
    drawn = first.get("k", via="n1").value
    assert drawn == again.get("k", via="n1").value
    for differing in (first.get("k", via="n2").value, other.get("k", via="n1").value):
        assert set(drawn.split()).isdisjoint(differing.split())


@pytest.mark.processes
def test_a_hash_is_the_same_in_every_process(start):
    body = "async def get(self, key):\n    return f'{self.hash(key)} {hash(key)} {hash((key, None, b\"x\"))}'"
    real = start(body, world="process", nodes=1).get("cart:42").value
    assert real == start(body).get("cart:42").value
    assert len(set(real.split())) == 2
    assert real.startswith("1618059682 1618059682 ")


def test_a_hash_tells_apart_what_differs_and_nothing_else(start):
    body = """
    async def get(self, key):
        same = hash(frozenset("ab")) == hash(frozenset("ba")), hash(Role.A) == hash("A"), hash(1) == hash(1.0)
        return f"{same} {hash((1, 'b')) == hash(('b', 1))} {hash(None)} {hash((7,)) == (7,).__hash__()}"
    """
    top = "import enum\nRole = enum.Enum('Role', 'A')"
    assert start(body, top).get("k").value == "(True, True, True) False 0 True"


def test_work_in_the_background_ends_with_a_kill(start):
    body = """
    async def run(self):
        self.spawn(self.tick)

    async def tick(self):
        try:
            while self.me == "n1":
                await self.sleep(100)
                self.send("n2", self.add)
        finally:
            self.send("n2", self.add)

    async def add(self):
        if self.caller == "n1":
            self.store["k"] = self.store.get("k", "") + "x"
    """
    cluster = start(body)
    cluster.wait("250ms")
    cluster.kill("n1")
    cluster.wait("1s")
    assert cluster.stored("k", at="n2") == ["xx"]


def test_a_wait_that_has_ended_leaves_no_timer(simulate):
    body = """
    async def run(self):
        await self.until(lambda: self.store, timeout_ms=3_600_000)
    """
    world, _ = simulate(body, nodes=1)
    world.run(world.put(b"k", b"v"))
    while world.step():
        pass
    assert world.at_ms() < 3_600_000


def test_clock_and_chance_work_at_the_top_of_the_file_and_a_seed_of_your_own_counts(start):
    body = """
    async def get(self, key):
        import random as again
        own = [random.Random(5).random() for _ in range(2)]
        return f"{BORN <= time.time()} {0 <= LUCK < 1} {own[0] == own[1]} {again is random}"
    """
    assert (
        start(body, f"{TOP}\nBORN, LUCK = time.time(), random.random()").get("k").value
        == "True True True True"
    )


@pytest.mark.parametrize(
    "body",
    [
        "def __init__(self):\n    signal.raise_signal(signal.SIGINT)",
        "async def put(self, key, value):\n    signal.raise_signal(signal.SIGINT)",
        "async def run(self):\n    await self.until(lambda: self.store and next(PRESSES, None))",
    ],
)
def test_ctrl_c_in_your_code_ends_the_run_and_is_no_bug_of_the_node(simulate, body):
    def use():
        world, _ = simulate(body, "import signal\nPRESSES = map(signal.raise_signal, [signal.SIGINT])")
        world.run(world.put(b"k", b"v"))
        world.run(world.sleep(1))

    before = signal.signal(signal.SIGINT, signal.default_int_handler)
    try:
        with pytest.raises(KeyboardInterrupt):
            use()
    finally:
        signal.signal(signal.SIGINT, before)


@pytest.mark.skipif(sys.version_info < (3, 15), reason="lazy imports are new in Python 3.15")
@pytest.mark.parametrize(
    "top",
    [
        "lazy from time import time\nlazy from asyncio import sleep",
        "__lazy_modules__ = ['time', 'asyncio']\nfrom time import time\nfrom asyncio import sleep",
    ],
)
def test_a_lazy_import_gets_the_nodes_clock(start, top):
    body = "async def get(self, key):\n    return await sleep(0.1, str(round(time() * 1000 - self.now())))"
    assert start(body, top).get("k").value == "0"
