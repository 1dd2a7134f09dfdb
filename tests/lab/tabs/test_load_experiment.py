"""The load tab as an experiment: its keys, its marks, its servers, and the rows of the settings tried."""

import re
from contextlib import contextmanager
from pathlib import Path

import psutil
import pytest
from msgspec.structs import replace

from kvlab.facts.load import percent
from kvlab.lab.drawing.canvas import Canvas
from kvlab.lab.drawing.theme import Theme
from kvlab.lab.drivers.live import LiveDriver
from kvlab.lab.experiment.facts import facts_of
from kvlab.lab.experiment.knobs import RATES, stepped_rate
from kvlab.lab.experiment.setting_words import labels_of
from kvlab.lab.experiment.settings import Demand, Setting, periods_of
from kvlab.lab.tabs.load import draw_facts
from kvlab.messages import NodeId
from kvlab.trace.events import LoadSampled, NodeDied, NodeReady, ScriptLine, ServerSample, Used
from kvlab.trace.request_counts import RequestCounts
from kvlab.world.process.supervisor import ProcessWorld
from tests.lab.keyboard import open_lab
from tests.lab.pilot import config, lab, shows
from tests.lab.sample_events import births, model_of

GOLDEN = Path(__file__).parents[1] / "golden"
LOAD = "for 10m reads=80% keys=1000 arrivals=random patience=500ms"


@contextmanager
def load_tab(stage, **settings):
    with open_lab(stage, **settings) as keys:
        keys.leaves_loads = True
        keys.press("5")
        yield keys


def rows(keys):
    """Return the rows of the table, each as its label and its cells."""
    text = keys.canvas.text()
    first = next(y for y, row in enumerate(text) if "settings tried" in row) + 1
    found = (row.strip("│▶ ") for row in text[first:] if row.startswith("│"))
    return [re.split(r"  +", row) for row in found if row]


def labels(keys):
    return [label for label, *_ in rows(keys)]


def axis(keys):
    return next(row for row in keys.canvas.text() if "s ago" in row)


def lines(*timed):
    return [ScriptLine(at_ms, NodeId(""), line) for at_ms, line in timed]


# -- settings ------------------------------------------------------------------------------------


def test_the_rate_goes_to_the_next_step_and_stops_at_the_ends():
    assert (stepped_rate(200, 1), stepped_rate(200, -1), stepped_rate(230, -1)) == (300, 150, 200)
    assert (stepped_rate(RATES[0], -1), stepped_rate(RATES[-1], 1)) == (RATES[0], RATES[-1])


def test_a_second_load_is_a_rush_until_its_time_is_up():
    model = model_of(births(), lines((1000, "load 50/s for 9s"), (2000, "load 100/s for 3s")))
    periods = [
        (at_ms, s.demand and s.demand.rate, s.rush, s.is_after_rush) for at_ms, s in periods_of(model, 1e6)
    ]
    assert periods[1:] == [
        (1000, 50, 0, False),
        (2000, 50, 100, False),
        (5000, 50, 0, True),
        (10_000, None, 0, False),
    ]
    assert len(periods_of(model, 4999)) == 3


def test_a_line_that_changes_nothing_begins_no_period():
    given = (
        (1000, "load 50/s for 9s"),
        (2000, "load 9/s for 1s"),
        (4000, "get cart:42"),
        (5000, "no such line"),
    )
    assert [period.since_ms for period in periods_of(model_of(births(), lines(*given)), 6000)] == [
        0,
        1000,
        2000,
        3000,
    ]


def test_a_node_that_dies_without_a_command_gets_a_mark_which_stays_after_its_restart():
    events = [NodeDied(1000, NodeId("n3"), "signal 9"), NodeReady(3000, NodeId("n3"), 1)]
    marks = facts_of(model_of(births(), events), 5000).marks
    assert [tuple(mark) for mark in marks] == [(7, "n3 down", True), (3, "n3 back", False)]


def test_each_fault_and_setting_has_its_own_mark():
    given = ["add n6", "remove n6", "service-time 9ms at n2", "service-time 3ms", "slow n1 5ms", "heal"]
    model = model_of(births(), lines(*enumerate(given, start=1000)))
    assert [mark.label for mark in facts_of(model, 2000).marks] == [
        "6 servers", "5 servers", "n2 takes 9 ms", "3 ms each", "slow n1 5ms", "healed",
    ]  # fmt: skip
    assert periods_of(model, 2000)[-1].setting.faults == ()


def test_a_label_has_the_rate_the_faults_and_what_differs_from_other_rows():
    plain = Setting(store="chapter 5", servers=5, quorums=(2, 2), demand=Demand(rate=1000))
    hot = replace(plain, demand=Demand(rate=1000, hot=30, retries=2), has_processes=True, faults=("cut",))
    dead = replace(plain, faults=("n1 down", "n2 down", "n3 down"))
    assert labels_of([plain, hot, dead]) == [
        "1,000/s",
        "1,000/s, cut, hot key 30%, 2 retries, processes",
        "1,000/s, 3 down",
    ]


@pytest.mark.parametrize(
    ("share", "text"), [(0, "0%"), (0.0002, "0.1%"), (0.5, "50%"), (0.999, "99%"), (1, "100%")]
)
def test_only_none_is_0_percent_and_only_all_is_100(share, text):
    assert percent(share) == text


# -- keys ----------------------------------------------------------------------------------------


@pytest.mark.long
def test_keys_choose_the_next_load_and_change_the_running_one():
    with load_tab(5) as keys:
        assert "No load runs" in keys.press("down H T")
        keys.press("enter up H T W R F B")
        assert keys.lines[1:] == [
            "service-time 5ms",
            f"load 50/s {LOAD} retries=2 hot=30%",
            "load set rate=75/s",
            "load set hot=80%",
            "load set retries=5",
            "quorum w=3",
            "quorum r=3",
            "service-time 2ms",
            f"load 150/s {LOAD.replace('10m', '3s')} retries=5 hot=80%",
        ]
        assert "75+150/s H hot key 80% T retries 5 W=3 R=3" in keys.screen
        assert keys.screen.count("model") == 1
        assert "Wait for its end" in keys.press("up")


@pytest.mark.long
@pytest.mark.corpus
@pytest.mark.parametrize("stage", [1, 2, 3, 9, 10])
def test_the_first_load_is_served(stage):
    with load_tab(stage) as keys:
        keys.press("l")
        assert " full" in keys.wait(3000)
        assert not re.search(r"(?<!No server) (is|are) full", keys.screen)
        assert rows(keys)[0][1] == "100%"


@pytest.mark.parametrize(
    ("stage", "key", "why"),
    [
        (1, "N", "one node. F makes it faster"),
        (1, "Z", "one node"),
        (2, "N", "always has 3 nodes"),
        (5, "I", "one zone"),
        (5, "B", "no load runs"),
    ],
)
def test_a_key_says_why_it_does_not_work(stage, key, why):
    with load_tab(stage) as keys:
        assert why in keys.press(key)


def test_a_cluster_with_a_data_folder_is_never_replaced():
    with load_tab(5) as keys:
        keys.controls.driver.has_data_dir = True
        for key in "NZ":
            assert "this one's data stays" in keys.press(key)


@pytest.mark.long
def test_an_impossible_number_of_servers_leaves_the_cluster_and_its_load():
    with load_tab(5) as keys:
        assert "This ends the cluster and its data" in keys.press("l N")
        assert "needs 3 to 100 servers" in keys.press("1 0 1 enter")
        keys.press("escape")
        assert "cluster zones=0 zone-delay=40ms: expected" in keys.press("Z 0 enter")
        assert keys.lines == ["put cart:42 milk", "service-time 5ms", f"load 75/s {LOAD}"]


@pytest.mark.long
def test_a_fresh_cluster_goes_on_with_the_load_and_the_rows_stay():
    with load_tab(5) as keys:
        keys.press("down down W l")
        keys.wait(2500)
        keys.press("N enter")
        keys.wait(2500)
        assert keys.lines == ["service-time 5ms", "quorum r=2 w=3", f"load 20/s {LOAD}"]
        keys.press("Z enter I")
        keys.wait(2500)
        assert keys.lines[-1] == "partition n3 n6 n9 | n1 n2 n4 n5 n7 n8 n10"
        keys.controls.size = 120, 40
        keys.wait(0)
        assert labels(keys) == [
            "20/s, 5 servers",
            "20/s, 10 servers",
            "20/s, cut, 10 servers, 3 zones",
        ]


@pytest.mark.processes
def test_more_servers_than_processes_can_be_move_the_lab_to_the_simulator():
    async def grow(pilot, app):
        await shows(pilot, app, "3/3 up")
        await pilot.press("5", "l")
        await shows(pilot, app, "busy queue", " MB")
        old, pids = app.driver, [node.pid for node in app.driver.model.nodes.values()]
        await pilot.press("N", "1", "3", "enter")
        await shows(pilot, app, "13/13 up", "now uses the simulator", "l stop load")
        assert app.driver.kind == "sim"
        assert not any(psutil.pid_exists(pid) for pid in pids)
        assert not any(sample.counts.failed for sample in old.model.load_samples)

    lab(grow, driver=LiveDriver(ProcessWorld(config(nodes=3)), ProcessWorld), first_put=False)


def test_a_narrow_window_has_cpu_and_memory_once_the_load_has_ended():
    sample = LoadSampled(
        1250, NodeId(""), 1000, 5, RequestCounts(), (ServerSample(NodeId("n1"), 5, 125, 7, 0, 0, {}, ()),)
    )
    events = [*lines((500, "load 9/s for 1s")), Used(900, NodeId("n1"), 12.0, 34_000_000), sample]

    def first_server(now_ms):
        canvas = Canvas((80, 12), Theme(color=False))
        draw_facts(canvas, facts_of(model_of(births(), events), now_ms))
        return " ".join(canvas.text()[1][51:-1].split())

    assert first_server(1400) == "n1 ■■■■■■······ 50% 7"
    assert first_server(1600) == "n1 50% 7 12% 34 MB"
    assert "50%" not in first_server(2300), "an old sample isn't the present"


@pytest.mark.long
def test_a_failure_without_full_servers_is_not_blamed_on_the_rush():
    with load_tab(5, nodes=3, timeout_ms=50) as keys:
        keys.type("service-time 1ms", "load 20/s for 1m patience=500ms")
        keys.wait(3000)
        keys.type("load 20/s for 1s patience=500ms", "hold Fetched for 1m lost", "hold Kept for 1m lost")
        screen = keys.wait(12_000)
        assert "No server is full" in screen
        assert rows(keys)[-1][:2] == ["20/s after the rush", "0%"]
        assert "The rush ended" not in screen


@pytest.mark.long
def test_more_servers_are_suggested_against_a_hot_key_only_until_they_are_tried():
    with load_tab(3) as keys:
        keys.press("H H up up up l")
        assert "Would more servers help?" in keys.wait(3000)
        keys.press("N enter")
        assert "for one key, key:1" in keys.wait(3000)
        assert "Did the number of servers matter? Compare the rows." in keys.screen


@pytest.mark.long
def test_impossible_number_of_servers_is_asked_again():
    with load_tab(5) as keys:
        assert "This store needs 3 to 100 servers. How many?" in keys.press("N 1 enter")
        assert "This store needs" in keys.press("1 0 1 enter")
        assert "3/3 up" in keys.press("3 enter")


@pytest.mark.long
def test_processes_that_the_machine_cannot_load_point_to_the_simulator(monkeypatch):
    monkeypatch.setattr("kvlab.script.load_generator.MODELED_IN_FLIGHT_MAX", 1)
    with load_tab(1) as keys:
        keys.press("l")
        assert "--world sim" not in keys.wait(2000)
        monkeypatch.setattr("kvlab.lab.tabs.view_model.View.simulated", False)
        assert "With --world sim, time would slow down" in keys.wait(500)


# -- rows ----------------------------------------------------------------------------------------


@pytest.mark.long
def test_a_row_measures_only_its_own_setting():
    with load_tab(5, zones=3, zone_delay_ms=40, nodes=3, w=1) as keys:
        keys.press("down l")
        keys.wait(4000)
        keys.press("W W")  # W=2 is too short for a row
        keys.wait(3000)
        keys.press("k 3")
        keys.wait(5000)
        one, three, dead = rows(keys)
        assert [one[0], three[0], dead[0]] == ["20/s, W=1", "20/s, W=3", "20/s, n3 down, W=3"]
        assert max(map(float, one[3].split("/"))) < 40 < 80 < min(map(float, three[3].split("/")))
        assert (three[1], dead[3]) == ("100%", "✗/✗")
        assert re.search(r"▲20/s─+▲W=3─+▲n3 down", axis(keys))


@pytest.mark.long
def test_a_row_says_that_it_has_an_old_backlog_until_that_has_drained():
    with load_tab(1) as keys:
        keys.type("service-time 20ms", "load 100/s for 1m patience=500ms")
        assert "Would a faster server help?" in keys.wait(3000)
        keys.type("load set rate=10/s")
        assert "* has the queues of the setting before" in keys.wait(3000)
        assert "The old queues are still there" in keys.screen
        assert [row[:2] for row in rows(keys)][1] == ["10/s*", "0%"]
        assert "*" not in keys.wait(4000)
        assert [row[:2] for row in rows(keys)][1] == ["10/s", "100%"]
        keys.type("load set rate=100/s")
        keys.wait(3000)
        keys.type("load set rate=10/s")
        assert re.search(r"It has served this load before, but \d+ messages still wait", keys.wait(2500))


@pytest.mark.long
def test_a_row_outlasts_its_samples_also_while_another_tab_is_open():
    with load_tab(1) as keys:
        keys.type("load 5/s for 5m patience=500ms")
        keys.wait(3000)
        keys.press("up 1")
        keys.wait(65_000)
        keys.press("5")
        assert labels(keys) == ["5/s", "10/s"]


@pytest.mark.long
def test_the_past_has_its_own_settings_and_rows_and_a_branch_goes_on_from_them():
    with load_tab(1) as keys:
        keys.press("down down l")
        keys.wait(3000)
        keys.press("up")
        keys.wait(3000)
        assert labels(keys) == ["50/s", "75/s"]
        assert "↑↓ 50 customers/s" in keys.type("goto 3s")
        assert labels(keys) == ["50/s"]
        assert "n1 isn't full" in keys.screen
        keys.do(lambda: keys.begin(slow_down(keys.controls)))
        keys.wait(3000)
        assert labels(keys) == ["50/s", "20/s"]


async def slow_down(controls):
    await controls.driver.branch()
    controls.driver.resume()
    controls.press("down")


# -- the picture ---------------------------------------------------------------------------------


def test_the_title_of_a_grid_does_not_call_idle_servers_full():
    facts = facts_of(model_of(births(50), nodes=50), 1000)

    def title(busy):
        canvas = Canvas((80, 12), Theme(color=False))
        draw_facts(canvas, replace(facts, servers=[replace(one, busy=busy) for one in facts.servers[:50]]))
        return canvas.text()[0]

    assert "full" not in title(0.1)
    assert "50 servers  ! 50 full" in title(1.0)


def test_a_mark_never_covers_a_part_of_the_axis_label():
    model = model_of(births(), lines((1000, "load 50/s for 1m")))
    for now_ms in range(18_000, 23_000, 500):
        canvas = Canvas((80, 12), Theme(color=False))
        draw_facts(canvas, facts_of(model, now_ms))
        assert re.match(r"╰(21s ago|─+▲)", canvas.text()[-1]), canvas.text()[-1]


@pytest.mark.long
@pytest.mark.parametrize("nodes", [5, 20, 100])
def test_each_server_can_be_clicked_at_each_size_and_in_each_theme(nodes):
    with load_tab(3, nodes=nodes) as keys:
        keys.press("H H up up up l")
        keys.wait(2000)
        for size in ((60, 20), (80, 24), (120, 40), (200, 50)):
            for theme in (Theme(), Theme(color=False, ascii=True)):
                keys.controls.size, keys.controls.theme = size, theme
                assert "for one key, key:1" in keys.wait(0)
                kills = {action for _, action in keys.clicks() if action.startswith("!kill")}
                assert len(kills) == nodes, size
                has_bar = re.search(r"n\d+ [■#·-]+ +(100|9\d)%", keys.screen)
                assert has_bar or (nodes, size) == (100, (60, 20)), "only there, the grid takes all rows"
                assert "?" not in "".join(keys.canvas.text()[:-4]), "a sign has no ASCII form"
        keys.do(lambda: keys.controls.act("!kill n2"))
        assert "!restart n2" in {action for _, action in keys.clicks()}


@pytest.mark.long
def test_the_picture_of_a_collapse(golden):
    with load_tab(1) as keys:
        keys.controls.theme = Theme(color=False)
        keys.press("T l")
        keys.wait(4000)
        keys.press("B")
        keys.wait(14_000)
        golden(GOLDEN / "load-collapse.txt", "\n".join(keys.canvas.text()) + "\n")
        canvas = Canvas((80, 12), Theme())
        draw_facts(canvas, facts_of(keys.model, keys.model.at_ms))
        assert not any(segment.style.meta for row in canvas.rows() for segment in row)
