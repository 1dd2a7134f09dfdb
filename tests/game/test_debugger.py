"""The debugger's rules: where each command leads, and which values it shows there."""

import re

import pytest

from kvlab.course.catalog import find_exercise
from kvlab.course.engine.run_checks import run_checks
from kvlab.debugger.menus import PAGE
from kvlab.explain.text.client_names import OUR_NAMES
from kvlab.game.own_code.check_playback import CheckController
from tests.game.debugging import COUNTS, STALE, Session
from tests.mydb.edits import edited

SENDS = "await self.each(self.peers, self.keep, key, value)"
STORES, READS = "self.store[key] = value", "found = self.store.get(key)"


@pytest.fixture
def debug(tmp_path):
    """Begin at the last event, whichever line the report puts first."""
    return lambda *edits, **lines: Session(tmp_path, *edits, **lines).event()


@pytest.mark.long
def test_it_opens_on_a_marked_line_and_n_goes_round_all_of_them(tmp_path):
    session = Session(tmp_path)
    first = session.view.debugging.frame
    visited = [session.do("suspect line").view.debugging.frame for _ in range(20)]
    assert first in visited[1:]
    assert first != visited[0]
    assert all(one.is_suspect for frame in visited for one in frame.values if one.line == frame.line)


@pytest.mark.long
def test_events_go_forward_in_time_and_back_the_same_way(debug):
    session = debug()
    views = session.events()
    places = [view.debugging.place.split(" ms, ") for view in views]
    assert [event for _, event in places] == [f"event {at + 1} of {len(views)}" for at in range(len(views))]
    assert sorted(places, key=lambda place: int(place[0])) == places
    assert session.at == ("n1", "return found")
    assert session.do("next event").view.notice
    assert [session.do("previous event").view for _ in views[1:]] == views[-2::-1]


@pytest.mark.long
def test_request_stops_at_its_def_and_a_message_before_its_line_has_ended(debug):
    session = debug().event("writes 'bread'")
    assert (session.at[1], session.can("follow")) == ("async def put(self, key, value):", False)
    assert session.do("next line").at == ("n1", COUNTS)
    assert (session.do("next event").at[1], session.values[SENDS].is_later) == (SENDS, True)
    assert (session.do("next line").at[1], session.values[SENDS].is_later) == (SENDS, False)


@pytest.mark.long
def test_diagram_opens_at_any_line_and_stays_until_you_ask_for_a_line(debug):
    session = debug().call("counted")
    before = session.view
    assert (before.debugging.shows_diagram, session.do("diagram").view.debugging.shows_diagram) == (
        False,
        True,
    )
    assert session.do("diagram").view == before
    assert all(view.debugging.shows_diagram for view in session.do("diagram").events())
    assert not session.do("suspect line").view.debugging.shows_diagram


def test_run_in_which_nothing_happens_still_opens(debug):
    assert debug(lines="wait 1ms\n").call("__init__").at[0] == "n1"


@pytest.mark.long
def test_event_without_a_line_shows_the_diagram(debug):
    session = debug().event("n3 is killed")
    debugging = session.view.debugging
    assert (debugging.shows_diagram, [one.trouble for one in debugging.frame.servers]) == (
        True,
        ["", "", "dead"],
    )
    assert not any(map(session.can, ("next line", "previous line", "follow", "to the caller")))


@pytest.mark.long
def test_from_a_line_between_two_events_each_key_leads_to_its_neighbor(debug):
    session = debug().do("previous line")
    count = len(debug().events())
    assert session.view.debugging.place.endswith(f"after event {count - 1} of {count}")
    assert session.do("previous event").view.debugging.place.endswith(f", event {count - 1} of {count}")
    assert session.call("get").do("next event").view.debugging.place.endswith(f", event {count} of {count}")


@pytest.mark.long
def test_lines_go_through_each_turn_of_a_loop_in_both_directions(debug):
    session = debug().call("get")
    assert session.do("previous line").view.notice
    forward = [session.at, *(session.do("next line").at for _ in range(9))]
    assert not session.can("next line")
    assert " ".join(code.split()[0] for _, code in forward) == "found for if found for if for if for return"
    assert [session.do("previous line").at for _ in forward[1:]] == forward[-2::-1]


@pytest.mark.long
def test_line_of_an_earlier_turn_has_no_values_in_this_one(debug):
    session = debug().call("get").do("next line", "next line")
    assert (session.values["if node == self.me:"].parts[0], session.values[READS].is_later) == ("True", True)
    assert session.values["return found"].is_later
    assert not session.values["found = None"].is_later
    session.do(*["next line"] * 3)
    assert (session.values["if node == self.me:"].parts[0], READS in session.values) == ("False", False)
    session.do(*["next line"] * 4)
    assert (session.at[1], READS in session.values) == ("return found", False)
    assert session.values["async def get(self, key):"].parts == ("key = 'cart'",)


@pytest.mark.long
def test_line_of_a_later_turn_has_no_values_in_this_one(debug):
    session = debug(lines="put cart milk via n2\nexpect get cart via n2 = milk\n").call("get")
    assert (READS in session.values, "return found" in session.values) == (False, True)


@pytest.mark.long
def test_message_leads_to_its_method_on_another_server_and_back(debug):
    session = debug().call("put").do("next line", "follow")
    assert [entry.partition(" ms ")[2] for entry in sorted(session.entries, key=lambda entry: entry[4:])] == [
        "n1, for n2: keep('cart', 'milk')",
        "n3, for n2: keep('cart', 'milk')",
    ]
    assert session.pick("n3, for").at == ("n3", STORES)
    assert session.do("to the caller").at == ("n2", SENDS)
    assert session.do("to the caller").view.notice


@pytest.mark.long
def test_only_call_of_a_line_needs_no_menu(debug):
    assert debug().call("put", 1).do("next line", "follow").at == ("n2", STORES)


def test_message_that_never_arrives_leads_nowhere(debug):
    session = debug(lines="kill n1\nkill n3\nput cart milk via n2\nexpect get cart via n2 = milk\n")
    session.call("put").do("next line", "follow")
    assert (session.at, "starts no method" in session.view.notice) == (("n2", SENDS), True)


@pytest.mark.long
def test_spawned_method_leads_back_to_its_line(debug):
    session = debug({COUNTS: "self.spawn(self.unused)"}).call("put").do("follow")
    assert (session.at, session.do("to the caller").at) == (("n2", "pass"), ("n2", "self.spawn(self.unused)"))


@pytest.mark.long
def test_helper_returns_before_its_caller_assigns(debug):
    session = debug().call("put").do("follow", "next line")
    assert session.view.debugging.frame.call.endswith("put('cart', 'milk') > counted")
    assert session.variables("n2")["Attributes"] == ("self.writes = {'all': 1, 'none': 0}",)
    assert session.do("next line").at == ("n2", COUNTS)
    assert session.variables("n2")["Changed while line 9 ran"] == (
        *("self.writes['all'] = 1 (line 13)", "  was 0"),
        "self.count = 1 (line 9)",
    )


@pytest.mark.long
def test_methods_count_their_calls_and_one_that_never_ran_is_no_choice(debug):
    session = debug().do("methods")
    assert {"put line 8 2 calls", "get line 19 1 call", "unused line 26 never ran"} <= {*session.entries}
    before = session.view
    assert session.pick("unused").view == before
    assert session.pick("counted").entries[0].endswith("n2: counted() returns 1")
    assert session.do("close").view == before
    assert session.do("close").view.debugging.menu is None


@pytest.mark.long
def test_each_of_many_calls_can_be_reached_and_those_of_the_key_have_their_own_list(debug):
    writes = "".join(f"put other{number} eggs via n2\n" for number in range(3 * PAGE))
    session = debug(lines=writes + STALE).do("methods").pick("put ")
    assert len(session.pick("Only the calls about").entries) == 2
    session.do("close").pick("The first calls")
    calls = []
    for _ in range(5):
        calls += [entry for entry in session.entries if "put(" in entry]
        if not any("Later calls" in entry for entry in session.entries):
            break
        session.pick("Later calls")
    assert len(calls) == len({*calls}) == 3 * PAGE + 2
    assert f"other{3 * PAGE - 1}" in str(session.pick("Earlier calls").entries)


@pytest.mark.long
def test_variables_of_each_server_go_back_in_time(debug):
    session = debug()
    assert session.variables("n2")["self.store"] == ("store['cart'] = 'bread'",)
    assert session.variables("n1")["Variables of get"] == ("key = 'cart'", "found = 'milk'", "node = 'n3'")
    assert "Variables of get" not in session.variables("n2")
    session.call("put")
    assert session.variables("n1")["self.store"] == ("(empty)",)
    assert session.do("next line").variables("n1")["Changed while line 10 ran"] == (
        "store['cart'] = 'milk' (line 17)",
    )


@pytest.mark.long
def test_true_over_a_one_is_a_change(debug):
    session = debug({COUNTS: "self.writes = {'all': 5, 'none': False}"}).call("put")
    assert "self.writes['none'] = False (line 9)" in session.variables("n2")["Changed while line 9 ran"]


@pytest.mark.long
def test_two_names_of_one_list_change_together(debug):
    session = debug({"found = None": "one = two = []\n        one.append(1)\n        found = None"})
    assert {"one = [1]", "two = [1]"} <= {*session.variables("n1")["Variables of get"]}


@pytest.mark.long
def test_variable_has_the_value_that_the_current_line_gave_it(debug):
    assert debug().call("get").variables("n1")["Variables of get"] == ("key = 'cart'", "found = None")


@pytest.mark.long
def test_large_disk_has_the_rows_of_the_key_first_and_is_cut_only_next_to_the_code(debug):
    fills = "self.disk.update(dict.fromkeys(range(20), 0)); self.disk.log.append(1); self.writes = "
    session = debug({"self.writes = ": fills})
    variables = session.variables("n1")
    assert (variables["Saved about 'cart'"], len(variables["self.disk"])) == (("store['cart'] = 'milk'",), 20)
    assert variables["self.disk.log"] == ("disk.log = [1]",)
    brief = {group.title: group.rows for group in session.view.debugging.frame.variables.groups}
    assert brief["self.disk"][-1] == "and 12 more"
    assert "Saved about 'cart'" not in debug().variables("n1")


@pytest.mark.long
def test_dead_server_has_only_what_it_has_saved(debug):
    session = debug().do("variables")
    titles = [session.do("next server").view.debugging.frame.variables.title for _ in range(3)]
    assert ["dead" in title for title in titles] == [False, True, False]
    variables = session.do("close").variables("n3")
    assert (variables["self.store"], variables["Attributes"]) == (("store['cart'] = 'milk'",), ("(empty)",))


@pytest.mark.long
def test_server_without_a_change_in_this_line_shows_its_last_one(debug):
    (_, (title, rows), *_) = debug().variables("n1").items()  # the line's own values come first
    assert (title.startswith("Last change"), rows[-1]) == (True, "self.count = 1 (line 9)")


@pytest.mark.long
@pytest.mark.parametrize(
    ("value", "end"),
    [
        ("list(range(5000))", str(list(range(5000)))),
        ("{'k' * 99: (0.123456789, 10**30)}", str({"k" * 99: (0.123456789, 10**30)})),
        ("[{2, 1}, (1,), set(), ValueError('no')]", "[{1, 2}, (1,), set(), ValueError('no')]"),
        ("list(range(50_000))", "at most 10,000 parts and 20 levels of a value)"),
        ("'x' * 10**6", "left out after 100,000 characters)"),
        ("2**20_000", "<an int of 20,001 bits>"),
    ],
    ids=["long", "exact", "kinds", "too many parts", "too long", "huge int"],
)
def test_value_is_uncut_or_says_what_is_left_out(debug, value, end):
    rows = debug({"self.writes = ": f"self.big = {value}\n        self.writes = "}).variables("n1")
    (row,) = [row for row in rows["Attributes"] if row.startswith("self.big")]
    assert row.endswith(end)


@pytest.mark.long
def test_looking_runs_no_repr_of_the_reader(debug):
    shy = "class Shy:\n    def __repr__(self):\n        raise SystemExit\n\n\nclass Copies"
    edits = {"class Copies": shy, "found = None": "found = self.shy = Shy(); found.size = 3"}
    session = debug(edits).call("get")
    assert "self.shy = Shy(size=3)" in session.variables("n1")["Attributes"]
    assert "__repr__ line 5 never ran" in session.do("methods").entries


@pytest.mark.long
def test_methods_say_if_calls_were_left_out(debug, monkeypatch):
    monkeypatch.setattr("kvlab.explain.recording.record.EXECUTIONS_MAX", 4)
    entries = debug().do("methods").entries
    assert "put line 8 at least 1 call, but only a part is recorded" in entries
    assert "get line 19 ran, but isn't recorded" in entries


def test_run_that_passes_begins_at_its_start_and_has_no_suspect(tmp_path):
    session = Session(tmp_path, lines="put cart milk via n2\nexpect get cart via n1 = milk\n")
    assert (session.view.outcome, session.can("previous event")) == ("win", False)
    assert not session.can("suspect line")
    assert session.call("keep").at[1] == STORES


def test_crash_opens_on_its_line(tmp_path):
    session = Session(tmp_path, {STORES: "self.store[key] = value / 0"})
    assert session.values[session.at[1]].parts[0] == "raises TypeError"


@pytest.mark.long
@pytest.mark.corpus
@pytest.mark.parametrize(
    ("chapter", "edits"),
    [
        (1, {"pop(0)": "pop(1)"}),
        (3, {"TOKENS = 16": "TOKENS = 1"}),
        (3, {"range(TOKENS)": "range(TOKEN)"}),
        (4, {"N = 3": "N = 4"}),
        (5, {", need=need": ""}),
        (
            5,
            {"_, value = newest": "while newest:\n            key = key\n        _, value = newest"},
        ),
        (6, {"(self.me, count)": '("all", count)'}),
        (7, {"self.random.sample(self.peers, 2)": "self.peers"}),
    ],
    ids=["eviction", "measurement", "start", "marked method", "slow", "endless", "siblings", "traffic"],
)
def test_failed_check_opens_on_the_line_and_the_values_of_its_report(tmp_path, chapter, edits):
    of, file = find_exercise(f"mydb-{chapter}"), edited(chapter, edits, tmp_path)
    check = next(check for check in run_checks(of, file) if not check.passed)
    found, text = check.failure.counterexample, file.read_text(encoding="utf-8")
    view = CheckController(of, text, check).view()
    assert (view.debugging.frame.line, view.debugging.verdict) == (found.first_line.number, found.headline)
    assert repr(view).count(repr(found.headline)) == 1
    (values,) = [one for one in view.debugging.frame.values if one.line == found.first_line.number]
    assert all(value.text[-20:] in " ".join(values.parts) for value in found.first_line.values[:1])


@pytest.mark.long
def test_clients_have_the_names_that_they_have_in_the_report(tmp_path):
    of, file = find_exercise("mydb-5"), edited(5, {"N, R, W = 3, 2, 2": "N, R, W = 3, 1, 2"}, tmp_path)
    check = next(check for check in run_checks(of, file) if not check.passed)
    play = CheckController(of, file.read_text(encoding="utf-8"), check)
    seen = ""
    for _ in range(20):
        seen += repr(play.view())
        play.choose("previous event")
    told = repr(check.failure.counterexample)
    assert {*re.findall(r"\w+", seen)} & {*OUR_NAMES} == {*re.findall(r"\w+", told)} & {*OUR_NAMES}


@pytest.mark.long
def test_loop_that_is_recorded_again_later_isnt_another_call(debug):
    loop = """async def run(self):
        while True:
            await self.sleep(20)
            for key, value in list(self.store.items()):
                self.send("n1", self.keep, key, "old")"""
    session = debug(
        {"async def unused(self):\n        pass": loop},
        "wait 5m\nput cart milk via n2\nwait 50ms\nexpect get cart via n1 = milk\n",
    )
    assert "run line 26 at least 3 calls, but only a part is recorded" in session.do("methods").entries
    assert sum("run goes on" in entry for entry in session.pick("run ").entries) > 0
