"""A design of your own in the lab: its picture, its sentences, and the fuzzer that runs when you save."""

import asyncio
import re

import psutil
import pytest
from click.testing import CliRunner

from kvlab.cli import main
from kvlab.design.examples import example
from kvlab.design.loader import declared
from kvlab.lab.defaults import default_config
from kvlab.lab.design import background_fuzz
from kvlab.lab.drivers.replay import ReplayDriver
from kvlab.lab.drivers.simulated import SimDriver
from kvlab.lab.picture.scene import scene_of
from kvlab.script.parse import parse_line
from kvlab.trace.recording import Recording
from kvlab.world.sim import SimWorld
from tests.lab.filming import frames
from tests.lab.headless_lab import Reader
from tests.lab.pilot import lab, shows, text, type_line, until

ODD = """import kvlab
print("the file runs")
class Odd(kvlab.Node):
    async def put(self, key, value):
        await self.call("n2", self.Gossip, key, value)
    async def get(self, key):
        return await self.call("n2", self.ok, key)
    async def Gossip(self, key, value):
        self.store[key] = value
    async def ok(self, key):
        return self.store[key]
"""
MUTE = """import kvlab
class Mute(kvlab.Node):
    async def put(self, key, value):
        await self.until(lambda: False)
    async def get(self, key):
        await self.until(lambda: False)
"""


@pytest.fixture
def mine(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (path := tmp_path / "mine.py").write_text(ODD, encoding="utf-8")
    return path


def source(name):
    return example(name).read_text(encoding="utf-8")


# -- the picture ---------------------------------------------------------------------------------


@pytest.mark.long
def test_cards_have_labels_and_calls_have_names():
    seen = frames(declared(example("primary_backup")), "put cart:42 milk", "wait 15s", nodes=3)
    assert re.search(r"primary .* backup .* backup .*\n.* milk .* milk .* milk", seen[-1])
    assert "keep milk ▶" in seen[-1]
    assert any("● ping" in frame for frame in seen)
    assert "ping" not in "".join(seen[:4])
    assert all(frame.count("ping") <= 2 for frame in seen), "one caller at a time"


@pytest.mark.parametrize(
    ("fault", "said"),
    [
        ("heal", "n1 calls Gossip('cart:42', 'milk') on n2."),
        ("heal", "On n2, Gossip returns None."),
        ("lose n2 100%", "n1 calls Gossip('cart:42', 'milk') on n2. It never reaches n2."),
        ("cut from n2 to n1", "On n2, Gossip returns None. The answer of n2 is lost."),
        ("duplicate n2 100%", "The call of Gossip from n1 arrives at n2 a second time."),
    ],
)
def test_a_sentence_says_what_became_of_a_call(mine, fault, said):
    with Reader(declared(mine), nodes=3) as reader:
        reader.do(fault)
        reader.do("put cart:42 milk")
        reader.watch()
    assert said in reader.said


@pytest.mark.long
def test_a_read_may_find_either_of_two_writes_that_overlap():
    with Reader(declared(example("abd")), nodes=3) as reader:
        reader.run.world.submit(lambda _: reader.run.do(parse_line("put k milk via n2")))
        reader.run.world.submit(lambda _: reader.run.do(parse_line("put k eggs via n1")))
        reader.do("wait 1s")
        reader.do("get k via n3")
        reader.watch()
    assert re.fullmatch(r"Ann gets eggs from n3 in [\d.]+ ms\.", reader.said[-1])


def test_named_operations_are_clients_and_the_one_that_waits_stays():
    with Reader(declared(example("abd")), nodes=3, chance="named") as reader:
        reader.do("slow n1 900ms")
        reader.run.world.submit(lambda _: reader.run.do(parse_line("put k1 v1 via n1 as w1")))
        reader.do("get k1 via n2 as r2")
        reader.do("get k1 via n2 as r3")
        reader.watch()
    assert "R3 asks n2 for k1." in reader.said
    assert [phone.name for phone in scene_of(reader.film).phones] == ["R3", "W1"]


@pytest.mark.parametrize("nodes", [1, 2, 7])
@pytest.mark.parametrize("code", [ODD, MUTE], ids=["odd", "mute"])
def test_the_tour_ends_for_any_design(mine, code, nodes):
    mine.write_text(code, encoding="utf-8")
    with Reader(declared(mine), nodes=nodes) as reader:
        lines = " ".join(line for offer in reader.offers() for line in offer.lines)
    assert all(verb in lines for verb in ("put", "kill", "partition", "heal"))


# -- the fuzzer ----------------------------------------------------------------------------------


@pytest.fixture
def in_this_process(monkeypatch):
    async def search(path):
        return next(filter(None, background_fuzz.searching(path)))

    monkeypatch.setattr(background_fuzz, "in_a_process", search)
    monkeypatch.setattr(background_fuzz, "SEEDS", range(1, 2))


@pytest.mark.long
def test_save_then_watch_the_failure_then_load_the_repair(mine, in_this_process):
    mine.write_text(source("one_server").replace("self.store[key] = value", "pass"), encoding="utf-8")

    async def test(pilot, app):
        await shows(pilot, app, "fuzzer: it fails", "linearizable", "Watch the run in which")
        own = app.driver
        await pilot.press("enter")
        await shows(pilot, app, "the fuzzer's run", "Next mark")
        await pilot.press("escape", "escape")
        await shows(pilot, app, "q quits")
        assert app.driver is own
        await pilot.press("escape")

        mine.write_text("class Mine(kvlab.Node:", encoding="utf-8")
        await shows(pilot, app, "doesn't load", "mine.py, line 1", "Fix the file")
        mine.unlink()
        await shows(pilot, app, "mine.py is gone")
        mine.write_text(source("abd"), encoding="utf-8")
        await shows(pilot, app, "found nothing in", "runs on 3 nodes", "Load your edit")
        await pilot.press("u")
        await shows(pilot, app, "Now n1, n2, n3, n4 and n5 have milk", "Kill n5")
        await pilot.press("f")
        await shows(pilot, app, "has no failed run")

    lab(test, SimDriver(SimWorld(default_config(declared(mine)))))


@pytest.mark.long
def test_cluster_that_keeps_its_data_offers_a_restart_for_an_edit(mine, in_this_process):
    mine.write_text(source("one_server"), encoding="utf-8")

    async def test(pilot, app):
        await shows(pilot, app, "fuzzer")
        app.driver.fixed = "It has a data folder"
        mine.write_text(source("abd"), encoding="utf-8")
        await shows(pilot, app, "when you restart it")

    lab(test, SimDriver(SimWorld(default_config(declared(mine)))))


@pytest.mark.long
def test_a_second_save_ends_the_first_search_and_so_does_quitting(mine, monkeypatch):
    begun, cancelled = [], []

    async def endless(path):
        begun.append(path)
        try:
            await asyncio.Event().wait()
        finally:
            cancelled.append(path)

    async def test(pilot, app):
        await until(pilot, app, lambda: len(begun) == 1, "the first search")
        mine.write_text(MUTE, encoding="utf-8")
        await until(pilot, app, lambda: (len(begun), len(cancelled)) == (2, 1), "the second search")
        await shows(pilot, app, "fuzzing")

    monkeypatch.setattr(background_fuzz, "in_a_process", endless)
    lab(test, SimDriver(SimWorld(default_config(declared(mine)))))
    assert cancelled == [mine, mine]


@pytest.mark.processes
def test_the_fuzzers_process_reports_and_ends_when_cancelled(mine):
    def fuzzers():
        return [one for one in psutil.Process().children() if background_fuzz.__name__ in one.cmdline()]

    async def test():
        found = await background_fuzz.in_a_process(mine)
        mine.write_text("while True: pass", encoding="utf-8")
        search = asyncio.ensure_future(background_fuzz.in_a_process(mine))
        while not (running := fuzzers()):  # noqa: ASYNC110
            await asyncio.sleep(0)
        search.cancel()
        await asyncio.gather(search, return_exceptions=True)
        return found, running

    found, running = asyncio.run(test())
    assert found.kind == "failure"
    assert "KeyError" in found.sentence
    assert found.scenario.startswith("cluster stage=mine.py")
    assert not psutil.wait_procs(running, timeout=20)[1]


# -- a crash, and its recording ------------------------------------------------------------------


@pytest.mark.long
@pytest.mark.parametrize("afterward", [ODD, "print('the file runs'", None], ids=["same", "changed", "gone"])
def test_a_replay_shows_a_crash_at_a_peer_and_never_runs_the_file(mine, afterward, monkeypatch):
    mine.with_name("s.scenario").write_text("cluster stage=mine.py nodes=3\nget a\n", encoding="utf-8")
    run = CliRunner().invoke(main, "run s.scenario --world sim --record s.kvlab")
    assert "the file runs" in run.output
    mine.unlink() if afterward is None else mine.write_text(afterward + "\n", encoding="utf-8")
    ran = []
    monkeypatch.setattr("kvlab.usercode.load_file.compiled", lambda *file: ran.append(file))
    told = CliRunner().invoke(main, "replay s.kvlab --plain").output
    assert "n1 calls ok('a') on n2." in told
    assert "n2 failed in your mine.py, line 11: KeyError" in told

    async def test(pilot, app):
        await pilot.press("end", "6")
        await shows(pilot, app, "line 11, Odd.ok" if afterward == ODD else "can't read it")
        for line in ("cluster stage=mine.py", "cluster nodes=4"):
            await type_line(pilot, line)
        await shows(pilot, app, "this is a recording")
        assert "fuzz" not in text(app)

    lab(test, ReplayDriver(Recording(mine.with_name("s.kvlab"))), first_put=False)
    assert not ran


@pytest.mark.long
def test_picture_of_the_page_has_siblings_and_none_of_our_clocks():
    lines = "put cart:42 milk as ann", "put cart:42 eggs as ben"
    assert "and also" in (last := frames(declared(example("dynamo")), *lines, nodes=5)[-1])
    assert "clocks" not in last


@pytest.mark.long
def test_step_of_mydb_is_never_said_to_be_fuzzed(mine, monkeypatch):
    async def test(pilot, app):
        await until(pilot, app, lambda: app.controls.view().design is not None, "the file's watcher")
        await shows(pilot, app, "cart:42")
        assert "fuzzing" not in text(app)

    monkeypatch.setattr(background_fuzz, "in_a_process", lambda _: asyncio.Event().wait())
    lab(test, SimDriver(SimWorld(default_config(declared(mine.rename(mine.with_name("mydb_4.py")))))))


def test_step_of_mydb_is_not_judged_by_the_promises_in_its_class(mine):
    (found,) = background_fuzz.searching(mine.rename(mine.with_name("mydb_6.py")))
    assert found == background_fuzz.FuzzResult("skipped", "")
