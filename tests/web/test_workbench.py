"""Designs in a page: the figures of Dynamo on one page, the finale's shop, and the workbench's fuzzer."""

import json

import pytest

from kvlab.design.examples import DAYS, STEPS, example
from kvlab.web import json_api

CABLES = [["n1", "n2"], ["n1", "n3"]]
ONE_SERVER = example("one_server").read_text(encoding="utf-8")


@pytest.fixture(autouse=True)
def in_an_empty_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def ask(name, method, /, **details):
    return json.loads(json_api.ask(name, method, json.dumps(details)))


def act(name, **action):
    [scene] = ask(name, "act", action=action)["scenes"]
    return scene


def said(scene):
    return " ".join(one["text"] for one in scene["said"])


@pytest.mark.long
def test_cut_gives_two_primaries_and_loses_the_eggs():
    ask("two_primaries", "begin")
    cut = act("two_primaries", do="cut", cables=CABLES)
    assert [one["label"] for one in cut["frames"][-1]["servers"].values()] == ["primary", "primary", "backup"]
    assert said(cut).endswith("reach the others. n2 now says “primary”.")
    assert cut["flights"] == [], "pings aren't drawn"
    assert "Ann hears ok. n1 stores" in said(act("two_primaries", do="press", phone="Ann", button="add"))
    added = act("two_primaries", do="press", phone="Ben", button="add")
    assert "Ben hears ok. n2 and n3 store" in said(added)
    assert {one.get("word") for one in added["flights"]} == {None, "write", "keep", "ok"}
    act("two_primaries", do="join", cables=CABLES)
    read = said(act("two_primaries", do="press", phone="Ben", button="read"))
    assert read.endswith("Ben sees milk and bread. But the last write that got an ok was milk and eggs.")


def test_only_the_majority_says_ok():
    ask("two_of_three", "begin")
    act("two_of_three", do="cut", cables=CABLES)
    assert "Ann hears “unknown”." in said(act("two_of_three", do="press", phone="Ann", button="add"))
    assert "Ben hears ok." in said(act("two_of_three", do="press", phone="Ben", button="add"))
    act("two_of_three", do="join", cables=CABLES)
    read = said(act("two_of_three", do="press", phone="Ann", button="read"))
    assert read.endswith("Ann sees milk and eggs.")


def shop(text):
    """Return the finale's shop for this file."""
    return ask("finale", "save", text=text) or ask("finale", "begin")


@pytest.mark.long
def test_shop_runs_the_last_text():
    for node in ("n1", "n2"):
        opening = shop(ONE_SERVER.replace('"n1"', f'"{node}"'))["scenes"][0]
        assert said(opening) == f"Ann has saved milk. {node} stores it."
    assert said(act("finale", do="kill", node="n2")) == "n2 is dead."
    assert said(act("finale", do="restart", node="n2")) == "n2 is back, with what it had saved."


@pytest.mark.parametrize(
    ("wait_ms", "opening"), [(2500, "Ann has saved milk."), (60_000, "The first write gets no ok")]
)
def test_first_write_waits_for_a_design_that_starts_slowly(wait_ms, opening):
    refusing = f"if self.uptime() < {wait_ms}: raise kvlab.Failed('not yet')\n        await self.call"
    assert said(shop(ONE_SERVER.replace("await self.call", refusing, 1))["scenes"][0]).startswith(opening)


@pytest.mark.parametrize(
    ("old", "new", "line", "problem"),
    [
        ("async def keep", "async def def", 13, "can't read this"),
        ("[key] = value", "[key] = valeu", 14, "NameError"),
        ("    async def keep", "    def __init__(self): 1 / 0\n    async def keep", 13, "ZeroDivisionError"),
    ],
)
def test_mistake_names_its_line(old, new, line, problem):
    found = shop(ONE_SERVER.replace(old, new))
    assert (found["line"], problem in found["problem"]) == (line, True)


def test_a_design_that_stops_in_its_init_gets_its_own_error():
    init = "\n    def __init__(self): self.disk.setdefault('x', []).append(len)\n"
    assert "`disk['x']` was changed" in shop(ONE_SERVER + init)["problem"]


def fuzzed(old, new):
    ask("workbench", "save", text=ONE_SERVER.replace(old, new))
    return ask("workbench", "fuzz", seed=1)["run"]


@pytest.mark.long
def test_failure_that_the_fuzzer_finds_is_drawn_with_its_line():
    run = fuzzed('self.call("n1", self.read, key)', "self.read(key)")
    assert "linearizable" in run["headline"]
    assert 17 in [line["line"] for line in run["marked"]]
    assert (run["error_line"], run["diagram"]["rows"][-1]["is_wrong"]) == (0, True)


@pytest.mark.long
@pytest.mark.parametrize(
    ("old", "new", "line"),
    [
        ("self.store.get(key)", "self.stor.get(key)", 17),
        ("async def keep", "def __init__(self): 1 / 0\n    async def keep", 13),
    ],
)
def test_crash_that_the_fuzzer_finds_names_its_line(old, new, line):
    run = fuzzed(old, new)
    assert run["error_line"] == run["frame"]["line"] == line


@pytest.mark.long
def test_fuzzer_counts_the_runs_that_pass():
    ask("workbench", "save", text=example("chain").read_text(encoding="utf-8"))
    found = ask("workbench", "fuzz", seed=4)
    assert [*found] == ["runs"]
    assert found["runs"] > 1


def test_scenario_from_a_link_runs_no_design():
    ask("workbench", "save", text=ONE_SERVER)
    [problem] = ask("run", "run", text="cluster stage=mine.py", name="link")["problems"]
    assert "names code" in problem["why"]


@pytest.mark.long
def test_one_page_keeps_two_carts_until_a_customer_puts_them_together():
    assert ask("one_page", "begin")["replicas"] == ["n2", "n4", "n5"]
    act("one_page", do="press", phone="Ann", button="add")
    servers = act("one_page", do="press", phone="Ben", button="add")["frames"][-1]["servers"]
    assert [len(one.get("has", [])) for one in servers.values()] == [0, 2, 0, 2, 2]
    read = said(act("one_page", do="press", phone="Ann", button="read"))
    assert read.endswith("Ann gets 2 carts, and the phone puts them together: milk, bread and eggs.")
    servers = act("one_page", do="press", phone="Ann", button="add")["frames"][-1]["servers"]
    assert [len(one.get("has", [])) for one in servers.values()] == [0, 1, 0, 1, 1]


def day(number, name, old="", new=""):
    ask("workbench", "save", text=example(name).read_text(encoding="utf-8").replace(old, new))
    return ask("workbench", "day", number=number)


@pytest.mark.long
@pytest.mark.corpus
@pytest.mark.parametrize("number", DAYS)
def test_bad_day_is_drawn_as_a_failure_before_its_idea_and_passes_with_it(number):
    failed = day(number, STEPS[number - 1])
    assert failed["run"]["diagram"]["rows"][-1]["is_wrong"]
    passed = day(number, STEPS[number])
    assert "run" not in passed
    assert passed["lines"].startswith("cluster stage=mine.py nodes=5")


def test_bad_day_marks_the_line_of_a_crash_and_shows_prints():
    found = day(1, "dictionary", "self.store[key] = value", "print(key); 1 / 0")["run"]
    assert (found["error_line"], "ZeroDivisionError" in found["headline"]) == (11, True)
    assert [line["text"] for line in found["printed"]["lines"]] == ["cart:42"]


@pytest.mark.long
def test_bad_day_that_passes_shows_prints():
    found = day(1, "chapter_3", "self.store[key] = value", "print('kept'); self.store[key] = value")
    assert {line["text"] for line in found["printed"]["lines"]} == {"kept"}


def test_bad_day_says_what_it_needs_of_the_design():
    assert "@kvlab.replicas" in day(2, "dictionary")["run"]["headline"]


@pytest.mark.parametrize(
    ("design", "items", "status"), [("dictionary", "", "✕ empty"), ("one_server", "milk", "✓ just read")]
)
def test_bens_phone_begins_with_what_his_own_server_has_answered(design, items, status):
    ann, ben = shop(example(design).read_text(encoding="utf-8"))["scenes"][0]["frames"][-1]["phones"].values()
    assert (ann["items"], ann["status"]) == ("milk", "✓ saved")
    assert (ben["items"], ben["status"]) == (items, status)


def test_no_phone_says_saved_if_the_first_write_gets_no_ok():
    refusing = "raise kvlab.Failed('never')\n        await self.call"
    opening = shop(ONE_SERVER.replace("await self.call", refusing, 1))["scenes"][0]
    phones = opening["frames"][-1]["phones"].values()
    assert [(one["items"], one["status"]) for one in phones] == [("", ""), ("", "")]
