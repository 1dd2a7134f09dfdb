"""What the site's editor asks Python about the reader's own database."""

import json
import shutil

import pytest

from kvlab.course import workspace
from kvlab.course.catalog import find_exercise
from kvlab.course.mydb.solutions import solution_text
from kvlab.course.mydb.step import mydb
from kvlab.course.progress import starting_file
from kvlab.web.exercises import Exercises
from kvlab.web.publish.mydb_tasks import task_for_page
from tests.mydb.edits import MODULO, edited
from tests.web.debugger.runs import ask
from tests.web.design_worker import DesignWorker
from tests.web.forgetful import FORGETFUL

pytestmark = pytest.mark.long


@pytest.fixture
def worker(tmp_path):
    return DesignWorker(tmp_path / "exercises")


def run_of(answer):
    return answer["run"]


def test_bad_day_says_how_it_ends_on_this_file(worker):
    failed, passed = (worker.ask("bad_day", "mydb-1", text) for text in (FORGETFUL, solution_text(1)))
    assert ("doesn't survive" in failed["said"], run_of(failed)["has_failed"]) == (True, True)
    assert ("survives" in passed["said"], json.loads(passed["survived"])["name"]) == (True, mydb(1).bad_day)
    assert "can't run" in worker.ask("bad_day", "mydb-1", "def (")["said"]


def test_page_gets_the_first_failure_or_else_the_survived_day(worker):
    ours = solution_text(1)
    failed, passed = (worker.check("mydb-1", text) for text in (FORGETFUL, ours))
    assert (run_of(failed)["has_failed"], "survived" in failed, passed["run"]) == (True, False, None)
    day = run_of(worker.ask("survival", "mydb-1", ours, survived=passed["survived"]))
    assert (day["has_failed"], day["marked"]) == (False, [])
    assert any("restarts" in row["label"] for row in day["diagram"]["rows"])


def test_failure_names_its_check_before_a_more_basic_rule(worker):
    run = run_of(worker.check("mydb-1", FORGETFUL))
    check, rule = run["context"]
    assert (check[:6], "restart" in check, rule[:5]) == ("Check:", True, "Rule:")
    assert "restart" in run["situation"]
    assert run["situation"] not in [row["label"] for row in run["diagram"]["rows"]]


def test_failure_is_drawn_from_the_record_of_its_check(worker, monkeypatch):
    monkeypatch.setattr("kvlab.web.debugger.check_views.run_of_check", lambda *_, **__: 1 / 0)
    assert run_of(worker.check("mydb-1", FORGETFUL))["diagram"]["rows"]


def test_value_that_is_too_long_for_a_report_is_whole_in_a_larger_record(worker):
    def variables(run):
        return str(ask("frame", run=run["id"], step=run["frame"]["step"], in_full=True)["variables"])

    text = FORGETFUL.replace("self.carts = {}", "self.carts, self.ring = {}, [*range(2000)]")
    run = run_of(worker.check("mydb-1", text))
    assert (run["can_record_more"], "1000, 1001" in variables(run)) == (True, False)
    more = ask("record_more", run=run["id"], text=text, step=run["frame"]["step"])
    assert (more["can_record_more"], "1000, 1001" in variables(more)) == (False, True)
    assert [mark["line"] for mark in more["marked"]] == [mark["line"] for mark in run["marked"]]


def test_larger_record_opens_where_the_slider_was(worker):
    def place(frame):
        return frame["time"], frame["line"], frame["said"]

    for step in range(run_of(worker.check("mydb-1", FORGETFUL))["steps"]):
        run = run_of(worker.check("mydb-1", FORGETFUL))
        before = ask("frame", run=run["id"], step=step)
        more = ask("record_more", run=run["id"], text=FORGETFUL, step=step)
        assert place(more["frame"]) == place(before)


def test_answer_and_crash_of_the_same_moment_always_have_the_same_order(worker, tmp_path):
    text = edited(6, {"return list(siblings.values()),": "return list(siblings),"}, tmp_path).read_text()
    for _ in range(6):  # the stops come from a set
        reply, crash = run_of(worker.check("mydb-6", text))["diagram"]["rows"][-2:]
        assert reply["step"] < crash["step"]


def test_wrong_number_of_keys_shows_the_key_that_a_write_has_evicted(worker, tmp_path):
    text = edited(1, {"len(order) > LIMIT": "len(order) >= LIMIT"}, tmp_path).read_text()
    rows = run_of(worker.check("mydb-1", text))["diagram"]["rows"]
    assert any(cell["text"].endswith("gone") for row in rows for cell in row["cells"])


def test_wrong_eviction_shows_the_last_read_of_the_evicted_cart(worker, tmp_path):
    text = edited(1, {"if key in self.store:": "if False:"}, tmp_path).read_text()
    rows = run_of(worker.check("mydb-1", text))["diagram"]["rows"]
    [evicted] = [cell["text"] for row in rows for cell in row["cells"] if cell["text"].endswith(": gone")]
    requests = [row["label"] for row in rows if row["kind"] == "request"]
    assert f"A customer reads {evicted.removesuffix(': gone')}" in requests


def test_cart_that_is_only_in_an_attribute_is_drawn_until_the_restart(worker):
    rows = run_of(worker.check("mydb-1", FORGETFUL))["diagram"]["rows"]
    assert [cell["text"] for row in rows for cell in row["cells"]][-2:] == ["carts: milk", "carts: gone"]


def test_measurement_is_the_picture_of_its_failure_and_comes_with_a_check_that_passes(worker, tmp_path):
    text = edited(3, {"": MODULO}, tmp_path).read_text()
    fair = worker.ask("run_part", "mydb-3", text, part="shares_fairly/0")
    assert (fair["passed"], bool(fair["measurement"])) == (True, True)
    found = worker.check("mydb-3", text)
    assert run_of(found)["measurement"]["ring"]


def test_failure_and_pass_have_their_prints(worker):
    def check(text):
        head = "async def get(self, key):"
        return worker.check("mydb-1", text.replace(head, f"{head}\n        print('hi')"))

    for printed in run_of(check(FORGETFUL))["printed"], check(solution_text(1))["printed"]:
        assert {line["text"] for line in printed["lines"]} == {"hi"}


@pytest.mark.parametrize(
    ("name", "text", "headline", "line"),
    [("mydb-1", "\ndef (", "Line 2: Python", 2), ("mydb-3", FORGETFUL, "Write a method", 0)],
)
def test_file_that_no_check_can_judge_gets_a_headline_without_a_picture(worker, name, text, headline, line):
    run = run_of(worker.check(name, text))
    assert (run["headline"].startswith(headline), run["error_line"], run["frame"]) == (True, line, None)


def test_editor_marks_fewer_lines_of_the_earlier_file(worker, tmp_path):
    def lines_of_the_ring(**more):
        marked = run_of(worker.check("mydb-5", text, **more))["marked"]
        lines = [text.splitlines()[one["line"] - 1] for one in marked]
        return sum(line in mydb(5).starter_text for line in lines)

    text = edited(5, {"max(answers.values())": "min(answers.values())"}, tmp_path).read_text()
    assert lines_of_the_ring(earlier=mydb(5).starter_text) < lines_of_the_ring()


def test_page_gets_each_milestone_with_its_own_tips():
    shown = task_for_page(mydb(3))
    assert "<table>" in shown["task"]
    assert all("<pre" in one["tips"][-1]["html"] for one in shown["milestones"])
    assert "<ins>    @kvlab.replicas\n</ins>" in shown["milestones"][0]["tips"][-1]["html"]


def test_copy_that_a_reader_only_looked_at_in_a_terminal_is_not_loaded(tmp_path):
    mine = workspace.begin(tmp_path / "kv")

    def loaded():
        return Exercises(tmp_path).unpack(shutil.make_archive(str(tmp_path / "work"), "zip", mine.folder))

    starting_file.begin(mine, mydb(1))
    mine.piece(mydb(1)).write_text(FORGETFUL)
    starting_file.begin(mine, mydb(2))
    for file in (mine.piece(mydb(2)), mine.piece(find_exercise(3))):  # as a formatter does
        file.write_text(file.read_text().replace("\nclass ", "\n\nclass "))
    found = loaded()
    assert [(one["number"], one["text"]) for one in found["chapters"]] == [("mydb-1", FORGETFUL)]
    assert "build with mydb" in found["progress"]
    assert not [line for line in found["progress"] if " from " in line]
    mine.note("mydb-2", "build")
    assert [one["number"] for one in loaded()["chapters"]] == ["mydb-1", "mydb-2"]
    file.write_text(file.read_text() + "# Ask Ben on Monday\n")
    assert [one["number"] for one in loaded()["chapters"]] == [3, "mydb-1", "mydb-2"]
