"""The report of a failed check shows the reader's own line, for each kind of violation."""

import pytest
from msgspec.structs import replace

from kvlab.course.engine.check_parts import Part
from kvlab.course.engine.counterexample_text import counterexample_lines
from kvlab.course.engine.run_checks import PartRunner, run_checks
from kvlab.course.mydb.solutions import solution_text
from kvlab.course.mydb.step import mydb
from kvlab.course.verdict import CheckOutcome, MydbVerdict
from kvlab.course.verdict_text import Layout, verdict_lines
from kvlab.explain import violation as v
from kvlab.explain.counterexample import NoteKind
from kvlab.explain.events.event_list import MARKED_MAX
from kvlab.usercode.load_file import ERROR_MAX
from tests.mydb.edits import FAILED_FOR_UNKNOWN, SWALLOWS_ERRORS, edited

pytestmark = pytest.mark.long

ROWS = 21
"""A screen has 24, with the title, the next command and the prompt."""
SLIPS = {
    v.WrongEviction: (1, "evicts_the_least_recently_used", "pop(0)", "pop(1)"),
    v.WrongKeyCount: (1, "keeps_to_the_limit", "> LIMIT", ">= LIMIT"),
    v.Leftovers: (1, "keeps_to_the_limit", "store[key] =", "store[key] = self.disk[key] ="),
    v.Crash: (3, "names_an_owner", "self.ring[start:] + self.ring[:start]", "self.ring[start:][:]"),
    v.OverBudget: (3, "shares_fairly", "TOKENS = 16", "TOKENS = 1"),
    v.WrongMove: (3, "moves_few_carts", "in self.nodes", "in self.nodes[:5]"),
    v.WrongReplicas: (4, "names_three_replicas", "[:N]", "[: N - 1]"),
    v.WrongOutcome: (5, "confirms_two_copies", "self.ask(W,", "self.ask(1,"),
    v.NoAnswer: (5, "works_with_a_dead_replica", "self.ask(W,", "self.ask(3,"),
    v.TooSlow: (5, "works_with_a_dead_replica", ", need=need", ", timeout_ms=200"),
    v.WrongCopy: (5, "repairs_on_a_read", "key, newest)", "key, answer)"),
    v.WrongRead: (6, "replaces_what_was_seen", "context or NOTHING", "NOTHING or None"),
    v.WrongBelief: (7, "notices_a_death", "beat > self.beats", "beat >= self.beats"),
}


def checked(chapter, name, edits, folder):
    piece = edited(chapter, edits, folder)
    earlier = mydb(chapter).starter_text
    (check,) = run_checks(mydb(chapter), piece, only=[name], previous_text=earlier)
    return check


def report(check):
    return [line for line, _ in counterexample_lines(check, 80, ROWS)]


@pytest.mark.corpus
@pytest.mark.parametrize("kind", SLIPS, ids=lambda kind: kind.__name__)
def test_the_report_has_the_faulty_line(kind, tmp_path):
    chapter, name, right, wrong = SLIPS[kind]
    check = checked(chapter, name, {right: wrong}, tmp_path)
    assert type(check.failure.counterexample.violation) is kind
    rows = report(check)
    assert any(wrong in row for row in rows), "\n".join(rows)
    assert len(rows) <= ROWS
    assert max(map(len, rows)) <= 80


@pytest.mark.corpus
def test_a_request_that_the_reader_forgot_to_change_is_in_the_report(tmp_path):
    unchanged = "answers = await self.each(self.replicas(key), self.fetch, key, need=1)"
    assert unchanged in mydb(5).starter_text
    check = checked(
        5, "reads_the_newest", {"answers = await self.ask(R, self.fetch, key)": unchanged}, tmp_path
    )
    assert any(unchanged in row for row in report(check))


@pytest.mark.corpus
def test_in_a_list_of_failures_the_check_stands_above_its_prints(tmp_path):
    check = checked(
        5, "reads_the_newest", {"max(answers.values())": "print(key) or min(answers.values())"}, tmp_path
    )
    verdict = MydbVerdict("mydb-5", "", "", 1, (check,))
    lines = [line for line, _ in verdict_lines(verdict, "", Layout(whole=True, brief=True))]
    assert lines[lines.index("Your code printed:") - 1] == f"Check: {check.rule}"


@pytest.mark.parametrize("rows", [12, ROWS])
def test_a_fault_stays_in_a_report_that_has_no_room_for_all_lines(rows, tmp_path):
    check = checked(3, "waits_for_the_owner", {"": SWALLOWS_ERRORS}, tmp_path)
    assert any(" is killed." in row for row, _ in counterexample_lines(check, 80, rows))


@pytest.mark.corpus
def test_a_list_of_failures_names_the_check_that_has_found_a_broken_promise(tmp_path):
    check = checked(5, "survives_the_fuzzer", {"": FAILED_FOR_UNKNOWN}, tmp_path)
    lines = verdict_lines(MydbVerdict("mydb-5", "", "", 1, (check,)), "", Layout(whole=True, brief=True))
    assert f"Check: {check.rule}" in " ".join(line for line, _ in lines)


@pytest.mark.corpus
def test_a_wrong_eviction_shows_the_read_that_should_have_saved_the_cart(tmp_path):
    forgets = {"        if key in self.store:\n            self.use(key)\n": ""}
    found = checked(1, "evicts_the_least_recently_used", forgets, tmp_path).failure.counterexample
    (evicted,) = found.violation.evicted
    (read,) = (call for call in found.calls if call.method == "get")
    assert evicted in read.text


@pytest.mark.corpus
def test_a_wrong_eviction_begins_at_the_line_that_has_evicted(tmp_path):
    found = checked(
        1, "evicts_the_least_recently_used", {"pop(0)": "pop(1)"}, tmp_path
    ).failure.counterexample
    assert found.first_line.code == ("del self.store[order.pop(1)]",)


@pytest.mark.corpus
def test_too_few_carts_lead_to_an_eviction_before_the_last_write(tmp_path):
    early = (
        "if len(self.store) >= LIMIT:\n            del self.store[min(self.store)]\n        self.store[key] ="
    )
    found = checked(1, "keeps_to_the_limit", {"self.store[key] =": early}, tmp_path).failure.counterexample
    lines = sorted((line for call in found.calls for line in call.lines), key=lambda line: line.rank)
    assert {line.code[0] for line in lines[:2]} == {
        "if len(self.store) >= LIMIT:",
        "del self.store[min(self.store)]",
    }


@pytest.mark.corpus
def test_a_value_that_a_line_removes_from_a_local_dict_leads_to_that_line(tmp_path):
    check = checked(6, "replaces_what_was_seen", {"kept.keys() - siblings.keys()": "[*kept]"}, tmp_path)
    assert max(ranks_in(check)[line] for line in ("del kept[dot]", "if has_seen(seen, dot):")) < MARKED_MAX


@pytest.mark.parametrize("slip", ["del self.hints[key]", "del self.hints[key], self.disk[key]"])
def test_a_copy_that_stays_leads_to_the_line_that_deleted_its_key_elsewhere(slip, tmp_path):
    check = checked(8, "hands_back", {"del self.hints[key], self.store[key], self.disk[key]": slip}, tmp_path)
    assert any(slip in row for row in report(check))
    assert ranks_in(check)[slip] == 0


@pytest.mark.corpus
def test_a_value_that_was_written_twice_leads_to_the_write_that_the_node_has_missed(tmp_path):
    of, slip = mydb(9), "repr(self.store[key])"
    (piece := tmp_path / of.piece).write_text(solution_text(9, 2).replace("repr(siblings)", slip))
    milestone = of.milestone("repairs_an_equal_value")
    check = PartRunner(of, piece, 1, of.starter_text).explained(Part(milestone.check, milestone.name, ""))
    (keep,) = (one for one in check.failure.counterexample.calls if one.method == "keep" and not one.is_extra)
    assert "{('n1', 2): 'milk'}" in keep.text
    assert any(slip in row for row in report(check))


@pytest.mark.corpus
def test_the_finale_begins_at_the_counter_that_a_new_disk_resets(tmp_path):
    of = mydb(10)
    (piece := tmp_path / of.piece).write_text(of.starter_text)
    first = of.milestones[0]
    check = PartRunner(of, piece, 1, of.starter_text).explained(Part(first.check, first.name, ""))
    assert check.failure.counterexample.first_line.code[0].startswith("count = self.disk.get(")


@pytest.mark.corpus
def test_the_headline_and_the_story_have_the_same_wait(tmp_path):
    of = mydb(3)
    (piece := tmp_path / of.piece).write_text(solution_text(3).replace("self.store[key] = value", "pass"))
    checks = (PartRunner(of, piece, 1).explained(Part(one.check, one.name, "")) for one in of.milestones)
    found = next(check for check in checks if not check.passed).failure.counterexample
    assert (found.headline[:12], found.events[-1].text) == (
        "After 5.5 s,",
        "The servers run for 5.5 seconds.",
    )


def ranks_in(check):
    return {line.code[0]: line.rank for call in check.failure.counterexample.calls for line in call.lines}


@pytest.mark.corpus
def test_a_server_that_doesnt_exist_is_blamed_on_the_return_that_names_it(tmp_path):
    check = checked(3, "names_an_owner", {"return self.walk(key)[:1]": "return ['n9']"}, tmp_path)
    assert check.failure.code == "return ['n9']"
    assert f"line {check.failure.line}:" in check.failure.counterexample.headline


@pytest.mark.corpus
def test_too_many_messages_lead_to_the_lines_that_send_them(tmp_path):
    check = checked(7, "sends_few_messages", {"self.random.sample(self.peers, 2)": "self.peers"}, tmp_path)
    found = check.failure.counterexample
    assert (found.violation.method, found.violation.share) == ("hear", 1)
    assert found.first_line.code == ("self.send(peer, self.hear, self.beats)",)
    assert [note.kind for note in found.notes] == [NoteKind.TRAFFIC]
    assert all(call.is_background for call in found.calls if call.method == "gossip")
    assert not any(call.is_background for call in found.calls if call.method == "hear")
    assert any(call.is_background for call in found.calls)
    assert any("for peer in self.peers:" in row for row in report(check))
    assert any("|###" in row for row in report(check))


@pytest.mark.corpus
def test_a_failure_doesnt_stand_under_a_bar_that_meets_its_goal(tmp_path):
    check = checked(3, "moves_few_carts", {"in self.nodes": "in self.nodes[:5]"}, tmp_path)
    assert check.measurement.value <= check.measurement.goal
    assert not any("|" in row for row in report(check))


@pytest.mark.corpus
def test_a_loop_that_only_sends_is_one_without_an_await(tmp_path):
    """The long start has the same time and node, but it isn't that loop."""
    start = "def __init__(self):\n        for number in range(3000):\n            self.last = number\n"
    edits = {"def __init__(self):\n": start, "            await self.sleep(ROUND_MS)\n": ""}
    frugal = replace(mydb(7), steps=10_000_000)
    (check,) = run_checks(
        frugal, edited(7, edits, tmp_path), only=["knows_the_living"], previous_text=frugal.starter_text
    )
    found = check.failure.counterexample
    assert (check.outcome, found.violation.is_endless) == (CheckOutcome.ENDLESS, True)
    assert "without an `await`" in found.headline
    assert any("self.send(peer" in row for row in report(check))


@pytest.mark.corpus
def test_a_crash_in_the_start_shows_its_variables(tmp_path):
    found = checked(
        3, "names_an_owner", {"range(TOKENS)": "range(TOKENS / 2)"}, tmp_path
    ).failure.counterexample
    assert found.first_line.outcome == "raises TypeError"
    assert ("TOKENS", "16") in [(value.name, value.text) for value in found.first_line.values]


@pytest.mark.corpus
def test_a_crash_in_a_marked_method_is_asked_for_again(tmp_path):
    found = checked(
        7, "knows_the_living", {"self.heard[node] <": "self.heard[0] <"}, tmp_path
    ).failure.counterexample
    assert found.calls[-1].text == "kvlab asks n1: alive('n2')"
    assert found.first_line.outcome == "raises KeyError"


@pytest.mark.corpus
def test_a_client_has_one_name_in_the_headline_the_lines_and_the_steps(tmp_path):
    edits = {"max(answers.values())": "min(answers.values())"}
    found = checked(5, "reads_the_newest", edits, tmp_path).failure.counterexample
    assert found.headline.startswith("A customer read")
    assert (found.calls[-1].at_ms, found.calls[-1].text) == (
        found.steps[-1].at_ms,
        "n2 goes on for a customer: get('cart:42')",
    )
    assert "A customer gets" in found.steps[-1].text


@pytest.mark.corpus
def test_the_text_of_an_error_is_cut(tmp_path):
    check = checked(1, "finds_a_cart", {"self.store[key] = value": "raise ValueError('x' * 10**6)"}, tmp_path)
    assert len(check.failure.got) == ERROR_MAX
    assert len(report(check)) <= ROWS


@pytest.mark.corpus
def test_an_earlier_chapters_check_names_its_own_rule(tmp_path):
    found = checked(
        5, "keeps_earlier_promises", {"TOKENS = 16": "TOKENS = 1"}, tmp_path
    ).failure.counterexample
    assert found.rule == "No server owns more than 30% of the carts. (In a check of chapter 3.)"


KEEPS_THE_OLDEST = {"max(self.disk.get(key, NEVER), version)": "min(self.disk.get(key, version), version)"}
RULES = {
    "its own": (
        5,
        "works_with_a_dead_replica",
        {", need=need": ", timeout_ms=200"},
        "Rule: With one replica",
    ),
    "a wrong value in a check of speed": (
        5,
        "works_with_a_dead_replica",
        KEEPS_THE_OLDEST,
        "Rule: A read finds",
    ),
    "a crash": (5, "works_with_a_dead_replica", {"self.now()": "1 / 0"}, "Check: With one replica"),
    "an error in a check of size": (
        6,
        "keeps_clocks_small",
        {"        return context\n": "        raise kvlab.Unknown('why')\n"},
        "Rule: A request gets an ok",
    ),
    "before the handoff": (
        8,
        "repeats_a_lost_handoff",
        {"servers[:N]": "servers[:2]"},
        "Rule: A server stores",
    ),
    "a promise": (
        5,
        "survives_the_fuzzer",
        {"": FAILED_FOR_UNKNOWN},
        "Rule: After the faults end",
    ),
}


@pytest.mark.corpus
@pytest.mark.parametrize("case", RULES)
def test_the_report_names_only_a_rule_that_the_run_breaks(case, tmp_path):
    chapter, name, edits, rule = RULES[case]
    rows = report(checked(chapter, name, edits, tmp_path))
    (named,) = (row for row in rows if row.startswith(("Rule: ", "Check: ")))
    assert named.startswith(rule)


@pytest.mark.parametrize(
    "line", ["[key] = min(self.disk.get(key, version), version)", ".setdefault(key, version)"]
)
def test_a_write_without_effect_is_shown_in_its_own_call(line, tmp_path):
    """The same line has also run for the milk, where it did no harm."""
    edits = {"[key] = max(self.disk.get(key, NEVER), version)": line}
    rows = report(checked(5, "works_with_a_dead_replica", edits, tmp_path))
    faulty = next(at for at, row in enumerate(rows) if line in row)
    assert "'bread'" in next(row for row in reversed(rows[:faulty]) if " ms  " in row)
    assert "no change" in " ".join(rows[faulty : faulty + 2])


@pytest.mark.corpus
def test_prints_of_a_random_run_that_isnt_explained_have_their_line(tmp_path):
    piece = edited(2, {"while True:": "print('up')\n        while False:"}, tmp_path)
    (check,) = run_checks(mydb(2), piece, only=["survives_the_fuzzer"], shrinks=False)
    line = piece.read_text().splitlines().index("        print('up')") + 1
    assert {(one.line, one.text) for one in check.failure.counterexample.printed.lines} == {(line, "up")}


@pytest.mark.corpus
def test_a_crash_says_which_earlier_check_it_ends(tmp_path):
    edits = {"start = bisect(": "assert len(self.nodes) == 5; start = bisect("}
    assert "(In a check of chapter 3.)" in " ".join(
        report(checked(5, "keeps_earlier_promises", edits, tmp_path))
    )


@pytest.mark.corpus
def test_two_numbers_that_a_line_compares_dont_look_equal(tmp_path):
    edits = {"self.now()": "1000.4 - self.uptime() / 1000"}
    found = checked(5, "works_with_a_dead_replica", edits, tmp_path).failure.counterexample
    (keep,) = (call for call in found.calls if call.method == "keep")
    assert "(1000.38" in keep.text
    assert "(1000.39" in keep.lines[0].values[0].text


@pytest.mark.corpus
def test_an_error_that_you_raise_and_catch_by_its_name_isnt_hidden(tmp_path):
    def notes(line):
        catch = f"try:\n            {line}\n        except RuntimeError:\n            return"
        edits = {"self.store[key] = value": catch, "import kvlab": "import time, kvlab"}
        found = checked(1, "finds_a_cart", edits, tmp_path).failure.counterexample
        return [note.kind for note in found.notes if note.kind is NoteKind.CAUGHT_ERROR]

    assert (notes("raise RuntimeError"), notes("time.sleep(1)")) == ([], [NoteKind.CAUGHT_ERROR])


@pytest.mark.corpus
def test_too_many_carts_lead_to_the_condition_before_the_write(tmp_path):
    evicts = "if len(self.store) > LIMIT:\n            self.store.popitem()\n        self.store[key] = value"
    edits = {"self.store[key] = value": evicts, "len(order) > LIMIT": "False"}
    assert "if len(self.store) > LIMIT:" in "".join(report(checked(1, "keeps_to_the_limit", edits, tmp_path)))


@pytest.mark.corpus
def test_a_print_without_a_line_end_stays_with_its_server(tmp_path):
    edits = {"_, self.store[key] =": "print(self.me, end=''); _, self.store[key] ="}
    printed = checked(5, "works_with_a_dead_replica", edits, tmp_path).printed.lines
    assert len({one.node for one in printed}) > 1
    assert all(one.text == one.node for one in printed)


RING = """
class Ring:
    def __init__(self, nodes, hasher):
        self.hasher = hasher
        self.nodes = nodes

    def first(self):
        return self.nodes[0]
"""


@pytest.mark.corpus
def test_a_helper_object_shows_the_field_that_a_line_sets(tmp_path):
    edits = {"": RING, "self.walk(key)[:1]": "[Ring(self.peers, self.hash).first()]"}
    rows = report(checked(3, "names_an_owner", edits, tmp_path))
    assert any("-> self.nodes = ['n1', 'n3'" in row for row in rows), "\n".join(rows)


@pytest.mark.corpus
def test_chapter_2_neither_advises_replicas_nor_denies_a_lost_message(tmp_path):
    edits = {"while True": "while False"}
    failure = checked(2, "survives_the_fuzzer", edits, tmp_path).failure
    assert failure.counterexample.is_random
    assert "@kvlab.replicas" not in failure.got + failure.counterexample.headline
    assert "no fault" not in failure.why
