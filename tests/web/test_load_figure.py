"""The load test's frames are those of a real run, also of the reader's file, and its lessons quote them."""

import json
import math
from functools import cache

import pytest

import kvlab
from kvlab.course.chapters import chapter
from kvlab.course.curriculum import BLACK_FRIDAY
from kvlab.web.figures import LOADS, make
from kvlab.web.json_api import ask
from kvlab.web.load_figure import KEYS, PATIENCE_MS, TEST_MS
from tests.chapters.lessons import ROOT
from tests.web.plain_store import STORE

pytestmark = pytest.mark.long


@cache
def result(name, label, is_on=False):
    labels = [setting.label for setting in LOADS[name].settings]
    return make(name).result(labels.index(label), is_on)


def lesson(number, page="lesson.md"):
    return chapter(number).file(page).read_text(encoding="utf-8")


def ms(latency_ms):
    """Round as the page does."""
    return f"{math.floor(latency_ms + 0.5)} ms"


def served(frame):
    return f"{math.floor(100 * frame.served_share)}%"


def frames(name, position=0, **details):
    """Return what the page gets, up to the last frame or a problem."""
    started = json.loads(ask(name, "start", json.dumps({"position": position, **details})))
    answers = [started] if started else []
    while not answers or not (answers[-1].get("problem") or answers[-1]["is_over"]):
        answers.append(json.loads(ask(name, "advance")))
    return answers


@pytest.fixture
def own_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


@pytest.mark.corpus
@pytest.mark.parametrize("name", LOADS)
def test_recording_is_the_end_of_the_first_test_and_its_lesson_shows_it(name):
    first = json.loads(ask(name, "begin"))
    recorded = (ROOT / f"docs/live/figures/recordings/{name}.json").read_text(encoding="utf-8")
    assert json.loads(recorded) == first, "run `make generated-stills`"
    assert frames(name)[-1] == first["frame"]
    if first["chapter"]:
        text = lesson(int(first["chapter"][:2]), "further.md" if LOADS[name].rush else "lesson.md")
    else:
        text = BLACK_FRIDAY.file.read_text(encoding="utf-8")
    assert f'data-figure="{name}"' in text
    assert f"{name}.svg)" in text


def test_queue_of_an_overloaded_server_grows_until_it_serves_none():
    seen = frames("more_customers", position=4)
    assert [frame["seconds"] for frame in seen] == [quarter / 4 for quarter in range(1, 25)]
    queues = [frame["servers"][0]["queued"] for frame in seen[3::4]]
    assert queues == sorted(set(queues))
    assert seen[0]["served"] > 150
    assert (seen[-1]["served"], seen[-1]["p50_ms"]) == (0, None)
    assert seen[-1]["unserved"] == pytest.approx(250, rel=0.1)


def test_no_server_is_called_full_before_a_second_has_passed():
    *early, second = frames("more_servers")[:4]
    assert all(frame["servers"][0]["busy"] > 0.95 for frame in early[1:])
    assert not any(frame["servers"][0]["is_full"] or "full" in frame["said"] for frame in early)
    assert second["servers"][0]["is_full"]
    assert second["said"].startswith("n1 is full")


def test_figure_measures_what_a_load_of_the_python_api_does():
    frame = result("more_customers", "100/s")
    with kvlab.Cluster(1, service_time="5ms") as cluster:
        figures = cluster.load(100, f"{TEST_MS}ms", keys=KEYS, arrivals="random", patience=f"{PATIENCE_MS}ms")
    assert frame.servers[0].busy == pytest.approx(figures.busy["n1"], abs=0.05)
    assert frame.p99_ms == pytest.approx(figures.p99_ms, rel=0.2)


@pytest.mark.corpus
def test_chapter_1_quotes_how_latency_bends_and_throughput_falls():
    half, nearly, beyond = (result("more_customers", f"{rate}/s") for rate in (100, 180, 250))
    assert f"p99 is {ms(half.p99_ms)} at 100 requests a second, and {ms(nearly.p99_ms)} at 180" in lesson(1)
    assert nearly.served_share == 1
    assert (beyond.served, beyond.servers[0].busy) == (0, 1)
    assert f"Customers leave after {PATIENCE_MS} ms" in lesson(1)
    assert [server.queued for server in result("more_customers", "50/s").servers] == [0]


@pytest.mark.corpus
def test_chapter_3_quotes_what_more_servers_serve():
    one, three, four, six = (result("more_servers", nodes) for nodes in "1346")
    assert one.served == 0
    assert one.servers[0].queued >= 200
    assert f"serve {served(three)} of the requests in time, four serve {served(four)}, and six" in lesson(3)
    assert six.served_share == 1


@pytest.mark.corpus
def test_chapter_3_quotes_what_a_hot_key_does_to_eight_servers():
    hot = result("more_servers", "8", is_on=True)
    share = LOADS["more_servers"].switch.hot
    assert f"With {share}% of the requests for one key, eight servers serve only {served(hot)}" in lesson(3)
    four = result("more_servers", "4", is_on=True)
    assert f"four serve {served(four)} of the requests, and eight serve {served(hot)}" in lesson(3)
    [full] = [server.name for server in hot.servers if server.is_full]
    assert hot.said.startswith(f"{full} is full")
    assert "for one key" in hot.said


@pytest.mark.corpus
def test_chapter_5_quotes_what_each_quorum_costs():
    one, two, three = (result("cost_of_waiting", need) for need in "123")
    slow_two, slow_three = (result("cost_of_waiting", need, is_on=True) for need in "23")
    text = lesson(5)
    assert f"Ann usually waits {ms(one.p50_ms)}" in text
    assert f"{ms(one.p50_ms)} for one answer, {ms(two.p50_ms)} for two, and {ms(three.p50_ms)}" in text
    assert f"p50 is {ms(slow_two.p50_ms)} for two, and {ms(slow_three.p50_ms)} for three" in text
    assert round(slow_two.p99_ms / two.p99_ms) == 2


@pytest.mark.corpus
def test_chapter_9_needs_more_than_five_servers():
    shares = [
        result("fifty_servers", store).served_share for store in ("hash map", "5 servers", "50 servers")
    ]
    assert shares == [0, 0, 1]
    assert "the hash map and five servers soon serve no request in time. Fifty serve all" in lesson(9)


def test_servers_recover_from_a_rush_only_without_retries():
    calm, retrying = (
        {frame["seconds"]: frame for frame in frames("after_the_rush", position)} for position in (0, 1)
    )
    assert calm[1]["served_share"] == retrying[1]["served_share"] == 1
    assert calm[2]["offered"] == pytest.approx(200, rel=0.1)
    assert calm[2]["said"] == "The rush is here: 200 requests a second."
    assert calm[3]["served_share"] < 0.5 < 0.9 < calm[4]["served_share"]  # "back in about two seconds"
    assert (calm[10]["served_share"], retrying[10]["served_share"]) == (1, 0)
    assert retrying[10]["offered"] == pytest.approx(70, rel=0.2)
    assert "Retries add" in retrying[10]["said"]
    after = [frame["said"] for seconds, frame in retrying.items() if seconds > 2]
    assert all(said.startswith("The rush is over. All 5 running servers are full") for said in after)


@pytest.mark.corpus
@pytest.mark.usefixtures("own_folder")
@pytest.mark.parametrize(
    ("name", "number", "position", "servers"),
    [("more_customers", 1, 0, 1), ("more_servers", 3, 4, 8), ("cost_of_waiting", 5, 0, 3)],
)
def test_solution_of_the_chapter_runs_as_the_readers_file(name, number, position, servers):
    text = (ROOT / f"docs/designs/chapter_{number}.py").read_text(encoding="utf-8")
    last = frames(name, position, text=text)[-1]
    assert (len(last["servers"]), last["served_share"]) == (servers, 1)


@pytest.mark.usefixtures("own_folder")
def test_readers_file_runs_in_place_of_ours_on_black_friday():
    last = frames("enough_servers", text=STORE)[-1]  # it sends no message, and ours serves nothing
    assert (len(last["servers"]), last["served_share"]) == (5, 1)


@pytest.mark.usefixtures("own_folder")
def test_chapter_1_explains_why_a_right_file_misses_writes():
    text = (ROOT / "docs/designs/chapter_1.py").read_text(encoding="utf-8")
    assert frames("more_customers", text=text)[-1]["said"].endswith("of reads missed a write.")
    assert "even a right file misses writes" in lesson(1)


@pytest.mark.usefixtures("own_folder")
@pytest.mark.parametrize(
    ("old", "new", "words"),
    [
        ("return self.store.get(key)", "return None", "of reads missed a write."),
        ("return self.store.get(key)", "await self.sleep(9000)", "of requests got no answer in time."),
        ("self.store[key] = value", "raise kvlab.Failed('no')", "of requests got an error."),
    ],
)
def test_sentence_says_if_a_file_is_fast_but_wrong(old, new, words):
    assert frames("more_customers", text=STORE)[-1]["said"].endswith("busy.")
    assert frames("more_customers", text=STORE.replace(old, new))[-1]["said"].endswith(words)


@pytest.mark.corpus
@pytest.mark.usefixtures("own_folder")
@pytest.mark.parametrize(
    ("old", "new", "words"),
    [
        ("def get(self, key):", "def get(self, key)", ["line 7", "expected ':'"]),
        ("self.store.get(key)", "self.store[key]", ["mydb_1.py, line 8", "KeyError"]),
        ("Node):\n", "Node):\n    def __init__(self): 1 / 0\n", ["line 4", "ZeroDivisionError"]),
        ("return self.store.get(key)", "while True: pass", ["line 8", "never returns"]),
        (STORE, "", ["kvlab.Node"]),
    ],
)
def test_file_that_fails_gets_its_line_and_the_next_file_runs(old, new, words):
    problem = frames("more_customers", text=STORE.replace(old, new))[-1]["problem"]
    assert [word for word in words if word not in problem] == [], problem
    assert frames("more_customers", text=STORE)[-1]["served_share"] == 1


@pytest.mark.usefixtures("own_folder")
def test_prints_of_a_file_under_load_do_not_flood_the_console(capsys):
    last = frames("more_customers", text=STORE.replace("return self", "print(key); return self"))[-1]
    assert last["served_share"] == 1
    assert capsys.readouterr().out == ""
