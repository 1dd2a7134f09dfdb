"""The button Run: the reader's file on servers that wait for their next action."""

import pytest

from kvlab.course.mydb.step import mydb
from kvlab.design.examples import example
from kvlab.web.debugger import live_run
from tests.web.debugger.runs import Run, act, ask, cells, copies, edited, fates, get, on, put

KEEPS = "self.store[key] = value"


def start(*done, edits=None, text=None, chapter=None):
    return ask("start", file="mine.py", text=text or edited(edits), actions=done, chapter=chapter)


@pytest.mark.long
def test_reader_writes_cuts_kills_and_reads_with_their_own_keys():
    start(put("milk"))
    assert act(on("n2", "cut"))["run"]["headline"] == "n2 is cut off from the others."
    act(put("two words", key="größe"))
    act(on("n3", "kill"))
    act(on("n3", "restart"))
    found = act(get("n3", "größe"))
    run = Run(found["run"], "")
    assert run.view["headline"] == "Ben read 'two words' from größe at n3."
    assert fates(run.row("keep('größe'")) == {"n2": "lost", "n3": "arrives"}
    assert cells(run.row("keep('cart'"))["n2"] == ("cart: milk", True)
    assert copies(run.view["frame"]) == {"n1": "no copy", "n2": "no copy", "n3": "two words"}
    assert found["shop"]["cut_off"] == ["n2"]
    assert act(on("n2", "join"))["run"]["headline"] == "The network has healed."


@pytest.mark.long
def test_box_without_a_change_is_about_the_key_of_its_own_request():
    run = Run(start(put("milk"), put("milk"), put("eggs", key="other"))["run"], "")
    assert cells(run.row("keep('cart'"))["n2"] == ("cart: milk", False)


def test_servers_that_are_cut_off_reach_each_other():
    run = Run(start(on("n1", "cut"), on("n2", "cut"), put("milk"), chapter="mydb-3")["run"], "")
    write = run.row("keep('cart'")
    assert [node for node, fate in fates(write).items() if fate == "arrives"] == ["n2"]
    assert write["troubles"] == {"n1": "cut off", "n2": "cut off"}


@pytest.mark.long
def test_same_actions_give_the_same_run_at_once_or_one_by_one():
    done = [put("milk"), on("n2", "kill"), put("eggs", "n3"), {"do": "wait"}, on("n2", "restart"), get("n2")]
    at_once = start(*done)["run"]
    start()
    *_, one_by_one = (act(action)["run"] for action in done)
    assert at_once | {"id": 0} == one_by_one | {"id": 0}


@pytest.mark.parametrize(
    ("action", "why"),
    [
        (put("milk", key=""), "Type a key"),
        (put("é" * 101), "at most 200 bytes"),
        (get("n2"), "n2 is dead"),
        (on("n2", "kill"), "n2 is dead"),
        (on("n1", "restart"), "running already"),
        (on("n9", "kill"), "no server n9"),
        (on("n1", "cut"), "other side"),
    ],
)
def test_action_that_makes_no_sense_is_refused_and_changes_nothing(action, why):
    before = start(on("n2", "kill"), on("n2", "cut"))["run"]["diagram"]["rows"]
    assert why in act(action)["refusal"]
    assert len(act({"do": "wait"})["run"]["diagram"]["rows"]) == len(before)


def test_run_has_a_limit(monkeypatch):
    monkeypatch.setattr(live_run, "ACTIONS_MAX", 2)
    assert "run" in start(put("milk"), get("n1"))
    assert "ends after 2 actions" in act(get("n1"))["refusal"]


def test_error_that_a_customer_hears_is_in_the_headline():
    found = start(put("milk"), edits={"self.count = self.counted()": "raise kvlab.Failed('full')"})
    assert ("heard failed" in found["run"]["headline"], found["run"]["has_failed"]) == (True, False)


@pytest.mark.parametrize(
    ("old", "new", "error"),
    [
        (KEEPS, "print('so far'); 1 / 0", "ZeroDivisionError"),
        ('self.writes = {"all": 0, "none": 0}', "print('so far'); [][0]", "IndexError"),
        pytest.param(
            KEEPS,
            "print('so far')\n        while True: pass",
            "never returns",
            marks=pytest.mark.long,
        ),
    ],
)
def test_crash_is_drawn_like_a_failed_check_and_ends_the_run(old, new, error):
    text = edited({old: new})
    found = start(put("milk"), get("n1"), text=text)
    run = Run(found["run"], text)
    assert (found["shop"], run.view["has_failed"], error in run.view["headline"]) == (None, True, True)
    assert run.code(run.view["error_line"]) == new.splitlines()[-1].strip()
    assert run.view["error_line"] in [mark["line"] for mark in run.view["marked"]]
    assert run.view["printed"]["lines"][0]["text"] == "so far"
    assert found["done"] == (0 if "Index" in error else 1)
    assert "crashed" in act(get("n1"))["refusal"]


@pytest.mark.long
def test_endless_loop_leaves_no_false_box_in_the_steps_before_it():
    view = start(put("milk"), get("n1"), edits={"found = None": "while True: pass"})["run"]
    assert "no copy" not in [cell["text"] for row in view["diagram"]["rows"] for cell in row["cells"]]
    assert "hasn't recorded all" in view["notes"][-1]


def test_value_that_reads_like_our_words_is_quoted():
    assert cells(Run(start(put("no copy"))["run"], "").row("keep"))["n2"] == ("'no copy'", True)


def test_file_that_python_cannot_read_names_its_line():
    found = start(text="import kvlab\ndef (")
    assert (found["line"], "can't read" in found["problem"]) == (2, True)


@pytest.mark.long
def test_each_print_is_shown_once_and_a_warning_is_a_note():
    edits = {KEEPS: f"{KEEPS}; print(value)", "def unused": "def Run"}
    start(put("milk"), edits=edits)
    view = act(put("eggs"))["run"]
    assert [line["text"] for line in view["printed"]["lines"]] == ["milk", "milk", "eggs", "eggs"]
    assert ["Did you mean `run`?" in note for note in view["notes"]] == [True]


@pytest.mark.long
@pytest.mark.parametrize(
    ("text", "chapter", "servers"),
    [
        (example("dictionary").read_text(encoding="utf-8"), None, 3),
        (example("chapter_4").read_text(encoding="utf-8"), None, 5),
        (mydb(1).solution_file.read_text(encoding="utf-8"), "mydb-1", 1),
    ],
    ids=["plain", "names its replicas", "a chapter"],
)
def test_cluster_fits_the_design_or_the_exercise(text, chapter, servers):
    assert len(start(text=text, chapter=chapter)["shop"]["servers"]) == servers


@pytest.mark.long
def test_each_customer_has_their_own_context():
    text = mydb(6).solution_file.read_text(encoding="utf-8")
    done = put("milk"), put("eggs", "n3", client="Ben"), put("bread"), get("n1")
    frame = start(*done, text=text, chapter="mydb-6")["run"]["frame"]
    assert {*"\n".join(copies(frame).values()).split("\n")} == {"eggs", "bread", "no copy"}


@pytest.mark.long
def test_server_shows_its_label_and_a_new_one_is_an_event():
    text = example("primary_backup").read_text(encoding="utf-8")
    run = Run(start(on("n1", "kill"), {"do": "wait"}, text=text)["run"], text)
    assert [server["label"] for server in run.view["frame"]["servers"]] == ["", "primary", "backup"]
    assert cells(run.rows[-2]) == {"n2": ("shows: primary", True)}


@pytest.mark.long
def test_repair_in_the_background_is_drawn_and_the_slider_stands_behind_it():
    text, wait = mydb(8).solution_file.read_text(encoding="utf-8"), {"do": "wait"}
    done = on("n2", "kill"), wait, put("milk", key="cart:42"), on("n2", "restart"), wait
    run = Run(start(*done, text=text, chapter="mydb-8")["run"], text)
    after_the_restart = run.rows[run.rows.index(run.row("n2 restarts")) :]
    assert {"n2": ("milk", True)} in map(cells, after_the_restart)
    assert copies(run.view["frame"])["n2"] == "milk"
