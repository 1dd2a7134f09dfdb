"""Run's picture of the shop: what it shows, its marks, and the finale's three days."""

import pytest

from kvlab.course.mydb.step import mydb
from kvlab.design.examples import example
from kvlab.web.debugger import live_run
from tests.web.debugger.runs import act, ask, edited, get, on, put

DYNAMO = example("dynamo").read_text(encoding="utf-8")
RING = mydb(4).solution_file.read_text(encoding="utf-8")
ADD, DELETE = {"do": "add"}, {"do": "delete", "node": "n1", "key": "cart"}
STALE = put("milk"), on("n2", "cut"), put("eggs"), get("n2")
MISSES = "Ben read 'milk' from cart at n2. That misses Ann's 'eggs', which got an ok."


def start(*done, text=None, chapter=None):
    file = f"{chapter or 'mine'}.py".replace("-", "_")
    return ask("start", file=file, text=text or edited({}), actions=done, chapter=chapter)


def stored(found):
    return {name: server["has"] for name, server in found["shop"]["servers"].items()}


def screen(found, owner):
    phone = found["shop"]["phones"][owner]
    return phone["items"], phone["status"]


@pytest.mark.long
def test_shop_shows_the_last_key_on_each_server_and_phone():
    found = start(put("eggs", key="other"), put("milk bread"), on("n3", "kill"))
    assert stored(found) == {"n1": [], "n2": ["milk bread"], "n3": ["milk bread"]}
    assert [server["up"] for server in found["shop"]["servers"].values()] == [True, True, False]
    assert not any(server.get("unknown") for server in found["shop"]["servers"].values())
    assert (screen(found, "Ann"), screen(found, "Ben")) == (("milk bread", "✓ saved"), ("", ""))
    found = act(get("n2", "other"))
    assert (screen(found, "Ann"), screen(found, "Ben")) == (("eggs", "✓ saved"), ("eggs", "✓ read"))


@pytest.mark.parametrize(
    ("value", "drawn", "label", "next_value"),
    [
        ("milk", "milk", "Add bread", "milk bread"),
        ("eggs butter bread milk", "eggs butter bread milk", "New cart", "milk"),
        ("milk milk", "“milk mi…”", "New cart", "milk"),
        ("tea, ”x”", '“tea, "x"”', "New cart", "milk"),
        ("", "“”", "New cart", "milk"),
    ],
)
def test_only_a_cart_is_drawn_as_products_and_can_grow(value, drawn, label, next_value):
    found = start(put(value))
    assert (stored(found)["n2"], screen(found, "Ann")[0]) == ([drawn], drawn)
    assert found["shop"]["offers"]["Ann"] == {"label": label, "value": next_value}


@pytest.mark.parametrize(("error", "status"), [("Failed", "✗ refused"), ("Unknown", "? not sure")])
def test_phone_keeps_its_cart_if_a_write_gets_no_ok(error, status):
    text = edited({"self.count = self.counted()": f"if value == 'eggs': raise kvlab.{error}('no')"})
    assert screen(start(put("milk"), put("eggs"), text=text), "Ann") == ("milk", status)


@pytest.mark.long
def test_old_value_is_marked_named_and_counted():
    found = start(*STALE)
    assert found["run"]["headline"] == f"{MISSES} Your file broke its promise of linearizable."
    assert screen(found, "Ben") == ("milk", "✗ old value")
    assert found["shop"]["tally"] == "3 answered · 0 refused · 1 old · 0 lost"
    assert screen(act(get("n3")), "Ben") == ("eggs", "✓ read")


@pytest.mark.long
@pytest.mark.parametrize(
    ("chapter", "verdict"),
    [
        ("too-big", " Your file broke its promise of linearizable."),
        ("never-agree", " Your file may do that during a cut."),
        ("always-open", ""),
    ],
)
def test_project_goes_by_its_own_promises_and_not_by_those_of_the_file(chapter, verdict):
    assert start(*STALE, chapter=chapter)["run"]["headline"] == MISSES + verdict


@pytest.mark.long
@pytest.mark.parametrize(
    ("chapter", "wiped", "ending"),
    [
        ("stale-cache", ["n1"], "Your file makes no promise after a server lost its data."),
        ("all-gone", ["n1"], "Your file broke its promise of read-your-writes."),
        ("all-gone", ["n1", "n1"], "Your file broke its promise of read-your-writes."),  # it was empty
        ("all-gone", ["n1", "n2", "n3"], "no server stores it."),  # a scenario of this case loses two disks
    ],
)
def test_case_excuses_only_a_fault_that_none_of_its_checks_has(chapter, wiped, ending):
    text = edited({}) if "n2" in wiped else example("one_server").read_text(encoding="utf-8")
    wipes = [on(node, "wipe") for node in wiped]
    found = start(put("milk"), *wipes, get("n1", client="Ann"), text=text, chapter=chapter)
    assert found["run"]["headline"].endswith(ending)


@pytest.mark.long
def test_value_that_no_customer_wrote_is_wrong():
    found = start(put("milk"), get("n2"), text=edited({"found = None": "return 'tea'"}))
    assert found["run"]["headline"].endswith(
        "No client has written 'tea' to this key. No fault excuses that."
    )
    assert screen(found, "Ben") == ("“tea”", "✗ wrong value")
    assert found["shop"]["tally"].endswith("0 lost · 1 wrong")


def test_empty_disk_loses_a_write_and_the_chapter_allows_that():
    text = mydb(1).solution_file.read_text(encoding="utf-8")
    found = start(put("milk"), on("n1", "wipe"), get("n1"), text=text, chapter="mydb-1")
    assert (stored(found), screen(found, "Ben")) == ({"n1": []}, ("", "✗ lost write"))
    assert found["run"]["headline"].endswith("Your file makes no promise after a server lost its data.")


@pytest.mark.long
def test_dead_server_restarts_with_an_empty_disk():
    found = start(put("milk"), on("n2", "kill"), on("n2", "wipe"))
    assert (found["shop"]["servers"]["n2"]["up"], stored(found)["n2"]) == (True, [])


@pytest.mark.parametrize("action", [ADD, DELETE, on("n1", "retire")])
def test_day_that_the_file_cannot_have_is_not_offered_and_not_replayed(action):
    found = start(put("milk"), action)
    assert (found["shop"]["optional_actions"], "Ann wrote" in found["run"]["headline"]) == ([], True)
    assert "refusal" in act(action)


@pytest.mark.long
def test_dynamo_deletes_a_cart():
    found = start(put("milk"), DELETE, text=DYNAMO, chapter="mydb-grows")
    assert found["shop"]["optional_actions"] == ["delete", "add", "retire"]
    assert (screen(found, "Ann"), any(stored(found).values())) == (("", "✓ deleted"), False)


@pytest.mark.long
def test_servers_join_up_to_a_limit_and_leave_with_their_cut_cables(monkeypatch):
    monkeypatch.setattr(live_run, "NODES_MAX", 6)
    found = start(on("n1", "cut_cable") | {"peer": "n2"}, ADD, text=RING)
    assert found["run"]["headline"] == "kvlab stopped all servers, and started them with n6."
    assert found["shop"]["optional_actions"] == ["retire"]
    found = act(on("n2", "retire"))
    assert (list(stored(found)), found["shop"]["cut_cables"]) == (["n1", "n3", "n4", "n5", "n6"], [])
    act(on("n6", "cut"))
    assert "Rejoin n6 first" in act(ADD)["refusal"]


@pytest.mark.long
def test_server_with_the_only_copy_stays():
    text = mydb(3).solution_file.read_text(encoding="utf-8")
    (owner,) = (name for name, has in stored(start(put("milk"), text=text)).items() if has)
    found = act(on(owner, "retire"))
    assert found["run"]["headline"].startswith(f"That didn't work: {owner} is the only running server")
    assert stored(found)[owner] == ["milk"]


@pytest.mark.long
def test_cable_is_cut_and_fixed():
    cable = {"node": "n1", "peer": "n2"}
    found = start(cable | {"do": "cut_cable"})
    assert found["run"]["headline"] == "You have cut the cable between n1 and n2."
    assert found["shop"]["cut_cables"] == [["n1", "n2"], ["n2", "n1"]]
    assert stored(act(put("milk")))["n2"] == []
    assert act(cable | {"do": "fix_cable"})["shop"]["cut_cables"] == []
    assert stored(act(put("eggs")))["n2"] == ["eggs"]


def test_pictures_begin_with_the_usual_cart():
    found = start()
    assert found["shop"]["key"] == "cart:42"
    assert found["pictures"]["all"][0]["tables"][0]["caption"] == "cart:42 in each store"


@pytest.mark.long
def test_chapter_5_shows_the_write_that_ben_overwrites():
    text = mydb(5).solution_file.read_text(encoding="utf-8")
    found = start(put("milk"), put("eggs") | {"client": "Ben"}, get("n2"), text=text, chapter="mydb-5")
    assert found["run"]["headline"].endswith(
        "Ann's 'milk' got an ok, but Ben overwrote it without seeing it. "
        "That breaks no promise: only one write can win."
    )
    assert screen(found, "Ben") == ("eggs", "! overwritten")
    assert found["shop"]["tally"] == "3 answered · 0 refused · 0 old · 1 lost (overwritten)"


def test_a_value_that_a_store_may_have_merged_is_not_checked():
    text = "import kvlab\n\nclass Merges(kvlab.Node):\n    promises = ['convergence']\n"
    text += "    async def put(self, key, value): ...\n    async def get(self, key): return 'eggs'\n"
    found = start(put("milk"), get("n2"), text=text)
    assert screen(found, "Ben") == ("eggs", "not checked")
    assert found["shop"]["tally"].endswith("some reads not checked")
