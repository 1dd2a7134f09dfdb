"""What follows the slider: the line, its values, and the servers' variables."""

import pytest

from kvlab.debugger.recorded_run import FOR_THE_BROWSER, run_of_scenario
from kvlab.debugger.sequence_diagram import diagram_of
from kvlab.errors import UserError
from kvlab.explain.events.selection import Recording
from kvlab.explain.pipeline import unexplained
from kvlab.explain.violation import WrongBelief
from kvlab.script.parse import parse
from kvlab.web.debugger.session import PARTIAL
from kvlab.web.debugger.stepping import LINES_MAX
from tests.game.debugging import COUNTS, Session
from tests.web.debugger.runs import Run, ask, copies, variables

SENDS = "await self.each(self.peers, self.keep, key, value)"


def parts(frame):
    return next(one for one in frame["values"] if one["line"] == frame["line"])["parts"]


@pytest.mark.long
def test_slider_begins_at_the_first_marked_line_and_each_mark_leads_to_its_values():
    run = Run.of()
    assert run.view["frame"]["step"] == run.view["marked"][0]["step"]
    for mark in run.view["marked"]:
        frame = run.frame(mark["step"])
        assert frame["line"] == mark["line"]


@pytest.mark.long
def test_each_step_has_at_most_eight_values_and_first_those_of_its_line_and_its_arguments():
    sums = "".join(f"        x{at + 1} = x{at} + len(key)\n" for at in range(12))
    run = Run.of(edits={"        found = None\n": f"        found = x0 = 0\n{sums}"})
    frames = run.frames()
    assert max(sum(len(one["parts"]) for one in frame["values"]) for frame in frames) == 8
    (frame,) = [frame for frame in frames if frame["line"] == run.line("x11 =")]
    shown = {run.code(one["line"]).split()[0]: one["parts"] for one in frame["values"]}
    assert (shown["async"], shown["x11"][0]) == (["key = 'cart'"], "44")
    later = [one for frame in frames for one in frame["values"] if one["is_later"]]
    assert not any(one["parts"] for one in later if not one["is_suspect"])


@pytest.mark.long
def test_diagram_has_a_server_that_only_the_violation_names(tmp_path):
    scenario = parse("cluster stage=1 nodes=7\nget cart via n1")
    record = run_of_scenario(scenario, Session(tmp_path).file, effort=FOR_THE_BROWSER).findings.record
    found = unexplained(WrongBelief(node="n2", peer="n7", believes_alive=False), tmp_path / "copies.py")
    assert diagram_of([], "", Recording(record, None, found), {}).nodes == ("n2", "n7")


@pytest.mark.long
def test_crash_is_about_the_key_of_its_request_and_comes_before_the_answer():
    run = Run.of(edits={"return found": "return 1 / 0"})
    crash, reply = run.rows[-2:]
    assert (run.view["diagram"]["key"], crash["label"], reply["kind"]) == ("cart", "n1 crashes", "reply")
    assert (run.view["frame"]["step"], run.code(run.view["frame"]["line"])) == (crash["step"], "return 1 / 0")


@pytest.mark.long
def test_message_leads_to_the_line_that_sends_it_before_it_has_any_effect():
    run = Run.of()
    message = run.row("keep('cart', 'bread')")
    sending, stored = run.frame(message["step"]), run.frame(message["cells"][0]["step"])
    assert (sending["node"], run.code(sending["line"]), copies(sending)["n2"]) == ("n1", SENDS, "no copy")
    assert sending["values"][-1]["is_later"]
    assert (stored["node"], run.code(stored["line"])) == ("n2", "self.store[key] = value")
    assert copies(stored)["n2"] == "bread"


@pytest.mark.long
def test_request_begins_at_its_def_with_its_arguments():
    run = Run.of()
    frame = run.frame(run.row("writes 'bread'")["step"])
    assert (run.code(frame["line"]), parts(frame)[1]) == (
        "async def put(self, key, value):",
        "value = 'bread'",
    )
    assert run.frame(frame["steps_of_lines"][str(run.line(COUNTS))])["line"] == run.line(COUNTS)


@pytest.mark.long
def test_step_of_a_row_says_its_sentence_and_any_other_names_its_call():
    run = Run.of()
    assert [run.frame(row["step"])["said"] for row in run.rows] == run.sentences
    assert run.frame(run.row("writes 'bread'")["step"] + 1)["said"].endswith("n1: put('cart', 'bread')")


@pytest.mark.long
def test_frame_is_the_same_in_both_directions():
    run = Run.of()
    assert run.frames() == [run.frame(step) for step in reversed(range(run.view["steps"]))][::-1]


@pytest.mark.long
def test_variables_are_those_of_the_running_server_or_of_the_chosen_one():
    run = Run.of()
    step = run.rows[-1]["step"]
    assert variables(run.frame(step))["self.store"] == ["store['cart'] = 'milk'"]
    assert variables(run.frame(step, node="n2"))["self.store"] == ["store['cart'] = 'bread'"]


@pytest.mark.long
def test_line_that_has_only_begun_has_not_set_its_variable():
    run = Run.of(edits={SENDS: f"answers = {SENDS}"})
    begun = run.frame(run.row("keep('cart', 'bread')")["step"])
    assert not any(row.startswith("answers") for row in variables(begun)["Variables of put"])


@pytest.mark.long
def test_long_value_is_cut_next_to_its_line_and_whole_on_request():
    long = "x" * 150
    run = Run.of(f"put cart {long} via n2\nexpect get cart via n1 = bread")
    step = run.rows[-1]["step"]
    whole = variables(run.frame(step, in_full=True))
    assert whole[f"Line {run.line('return found')}"] == [repr(long)]
    assert whole["self.store"] == [f"store['cart'] = {long!r}"]
    assert long not in str(run.frame(step)["values"])
    arguments = variables(run.frame(run.row("writes")["step"], in_full=True))[f"Line {run.line('def put')}"]
    assert arguments[1] == f"value = {long!r}"


@pytest.mark.long
def test_slider_steps_over_a_helper_and_through_only_the_ends_of_a_long_loop():
    loop = f"{COUNTS}\n        for turn in range(500):\n            pass"
    run = Run.of("put cart milk via n1", {COUNTS: loop})
    lines = [run.code(frame["line"]) for frame in run.frames() if frame["line"]]
    assert 'self.writes["all"] += 1' not in lines
    assert 0 < lines.count("pass") <= LINES_MAX / 2
    assert lines.count(SENDS) == 2  # when it sends, and when it goes on


@pytest.mark.long
def test_method_lists_its_calls_and_the_chosen_one_joins_the_slider():
    run = Run.of()
    methods = {method["name"]: method for method in run.view["methods"]}
    assert (methods["counted"]["calls"], methods["unused"]["calls"]) == ("2 calls", "never ran")
    assert not ask("calls", run=run.view["id"], line=methods["unused"]["line"], step=0)["offers"]
    first, _ = ask("calls", run=run.view["id"], line=methods["counted"]["line"], step=0)["offers"]
    entered = Run(ask("choose", run=run.view["id"], offer=first["id"])["run"], run.text)
    frame = entered.view["frame"]
    assert (frame["node"], entered.code(frame["line"])) == ("n2", 'self.writes["all"] += 1')
    assert entered.code(entered.frame(frame["step"] + 1)["line"]) == 'return self.writes["all"]'
    assert entered.sentences == run.sentences


@pytest.mark.long
def test_step_into_a_helper_keeps_the_rest_of_the_slider():
    run = Run.of("put cart milk via n1")
    frame = next(frame for frame in run.frames() if frame["callees"])
    assert (run.code(frame["line"]), frame["callees"]) == (COUNTS, ["counted"])
    entered = ask("step_into", run=run.view["id"], step=frame["step"], name="counted")
    assert run.code(entered["frame"]["line"]) == 'self.writes["all"] += 1'
    assert entered["steps"] == run.view["steps"] + 3  # the start of that line, and the helper's two


@pytest.mark.long
def test_start_does_not_change_a_log_that_the_design_never_uses():
    run = Run.of(edits={"return found": "return self.writes['all'] and None"})
    assert "disk.log" not in str([frame["variables"] for frame in run.frames()])


@pytest.mark.long
def test_long_list_of_calls_has_pages():
    run = Run.of(edits={COUNTS: "[self.counted() for _ in range(60)]"})
    menu = ask("calls", run=run.view["id"], line=run.line("def counted"), step=0)
    later = next(offer for offer in menu["offers"] if offer["label"].startswith("Later calls"))
    assert ask("choose", run=run.view["id"], offer=later["id"])["menu"]["offers"][0]["label"].startswith(
        "Earlier"
    )


@pytest.mark.long
def test_method_without_a_line_is_no_gap_in_the_record():
    run = Run.of(
        edits={"keep(self, key, value):\n        self.store[key] = value": "keep(self, key, value): ..."}
    )
    assert PARTIAL not in run.view["notes"]


def test_file_that_refuses_each_write_is_told_so_when_it_loses_none():
    run = Run.of("put cart milk via n1\nget cart via n1", {COUNTS: "raise kvlab.Failed('no')"})
    assert run.view["headline"].endswith("an ok: 1 of 2.")


@pytest.mark.long
def test_bug_in_the_drawing_does_not_hide_the_failure(monkeypatch):
    monkeypatch.setattr("kvlab.web.debugger.session.diagram_of", lambda *_: 1 / 0)
    view = Run.of().view
    assert (view["has_failed"], view["diagram"], "ZeroDivisionError" in view["notes"][-1]) == (
        True,
        None,
        True,
    )


@pytest.mark.long
def test_run_that_passes_has_no_marks_and_an_earlier_run_is_refused():
    failed, passed = Run.of(), Run.of("put cart milk via n2\nexpect get cart via n1 = milk")
    assert (passed.view["has_failed"], passed.view["marked"]) == (False, [])
    assert not any(row["is_wrong"] for row in passed.rows)
    with pytest.raises(UserError, match="no longer has this run"):
        failed.frame(0)


@pytest.mark.long
def test_slider_goes_through_the_lines_of_tasks_also_of_a_canceled_one():
    with_tasks = """import asyncio
        async def copy(peer):
            await self.sleep({"n2": 1, "n3": 900}[peer])
            await self.call(peer, self.keep, key, value)
        tasks = [asyncio.create_task(copy(peer)) for peer in self.peers]
        try:
            await asyncio.wait_for(asyncio.gather(*tasks), 0.1)
        except TimeoutError:
            pass"""
    run = Run.of("put cart bread via n1\nexpect get cart via n3 = bread\n", edits={SENDS: with_tasks})
    frames = run.frames()
    lines = {frame["line"] for frame in frames}
    assert {run.line("self.call(peer"), run.line("except TimeoutError")} <= lines
    assert "CancelledError" in str([frame["values"] for frame in frames if frame["line"] == run.line("900")])
    assert run.row("keep('cart', 'bread')")["cells"][0]["node"] == "n2"
