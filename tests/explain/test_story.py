"""The story of a report has each write, fault and request that its failure needs, before any code."""

import pytest

from kvlab.explain.events.fault_events import FAULTS_MAX
from kvlab.explain.recording import replay
from kvlab.explain.text.event_rows import LEFT_OUT
from kvlab.explain.text.report import report_rows
from kvlab.explain.text.rows import Role
from tests.explain.cases import GOSSIP, RETRIES
from tests.explain.small import COPIES, STALE, explain, story

PLACED = f"""{COPIES}
    @kvlab.replicas
    def owners(self, key):
        return self.nodes[:2]
"""
KEEPS_THE_FIRST = COPIES.replace("self.store[key] = value", "self.store.setdefault(key, value)")


def words(found, rows):
    report = report_rows(found, 80, rows)
    assert len(report) <= rows
    return " ".join(word for row in report for word in row.text.split())


@pytest.mark.long
def test_write_of_each_value_in_the_headline_is_told_however_old_it_is(found_in):
    others = "; ".join(f"put k v{number} via n1" for number in range(12))
    told = story(
        found_in(KEEPS_THE_FIRST, f"put k milk via n1; put k eggs via n2; {others}; expect k at n1 = eggs")
    )
    assert told[:3] == [
        "A customer writes 'milk' at n1, and hears ok. n1, n2 and n3 store it.",
        "A customer writes 'eggs' at n2, and hears ok. No server changes its value.",
        "4 other requests.",
    ]


def test_read_that_did_not_repair_and_the_time_after_it_are_told(found_in):
    lines = (
        "partition n3 | n1 n2; put k milk via n1; heal; get k via n3 as ben; wait 10s; expect k at n3 = milk"
    )
    assert story(found_in(COPIES, lines))[-2:] == [
        "Ben reads at n3, and gets nothing.",
        "For 10 seconds, no server changes store['k'].",
    ]


def test_design_that_does_not_use_the_store_is_not_said_to_change_nothing(found_in):
    found = found_in(
        COPIES.replace("self.store[key] =", "self.disk[key] ="), "put k milk; wait 2s; expect get k = milk"
    )
    assert story(found)[:2] == [
        "A customer writes 'milk' at n1, and hears ok.",
        "The servers run for 2 seconds.",
    ]


@pytest.mark.long
def test_many_reads_that_agree_do_not_push_a_write_out(found_in):
    reads = "get k via n2; " * 12
    told = story(found_in(KEEPS_THE_FIRST, f"put k milk; put k tea; {reads}expect get k via n3 = eggs"))
    assert "writes 'tea'" in told[1]
    assert len(told) < 7


@pytest.mark.long
@pytest.mark.parametrize(
    ("lines", "told"),
    [
        ("kill n3; restart n3; kill k#2", "n3 restarts. n2 is killed."),
        ("kill n3; restart n3; kill n3", "n3 restarts. n3 is killed."),
        ("kill n2; restart k#2 empty", "n2 restarts with an empty disk. n2 loses store['k']."),
        ("pause n3; wait 1ms; kill n3; restart n3", "n3 is paused. n3 is killed. n3 restarts."),
        ("pause n3; resume n3; kill n3; restart n3", "n3 is paused. n3 goes on. n3 restarts."),
        ("blackout n3; restart n3", "n3 loses power. n3 restarts."),
        (
            "kill n3; get k via n1; restart n3",
            "n3 is killed. A customer reads at n1, and gets 'tea'. n3 restarts.",
        ),
        ("backup k#1; partition n3 | others", "n1 gets a backup of its disk. n3 is cut off."),
        ("partition n3 | others; partition n2 | others", "n3 is cut off. Now only n2 is cut off."),
        ("add n4", "n1, n2 and n3 restart. n4 joins."),
        ("remove n3", "n3 is removed. n1 and n2 restart."),
        ("cut from n1 to n2", ""),
    ],
)
def test_faults_are_told_in_the_order_of_their_lines(found_in, lines, told):
    replicas, _, *rest = story(
        found_in(PLACED, f"put k tea via n1; wait 99ms; {lines}; expect k at n1 = eggs")
    )
    assert (replicas, " ".join(rest)) == ("For n1, k belongs on n1 and n2.", told)


def test_replicas_need_no_sentence_if_the_write_shows_them(found_in):
    methods = PLACED.replace("majority(", "each(self.owners(key), ")
    assert len(story(found_in(methods, "put k tea via n1; expect k at n1 = eggs"))) == 1


@pytest.mark.long
def test_loss_says_some_if_a_newer_hold_has_saved_a_message(found_in):
    lines = "hold all to n3 lost; hold all to n3 as h; put a eggs via n1; wait 9ms; release h; wait 9ms"
    found = found_in(
        COPIES, f"{lines}; put b eggs via n1; put k milk via n1; wait 9ms; expect k at n3 = milk"
    )
    assert story(found)[0].startswith("Some messages to n3 are lost.")


@pytest.mark.long
def test_small_screen_keeps_the_whole_story_and_drops_code(found_in):
    found = found_in(COPIES, "kill n2; wait 99ms; restart n2; wait 99ms; " * 6 + STALE)
    for rows in 9, 23, 39:
        rest = words(found, rows)
        for text in story(found):
            assert text in rest
            rest = rest.partition(text)[2]
    assert "[198 ms] n2 is killed." in words(found, 9), "a paragraph hides no long time"
    assert "ms]" not in words(found, 39)
    assert Role.CODE not in [row.role for row in report_rows(found, 80, 9)]
    assert words(found, 39).index("Ben reads at") < words(found, 39).index("return self.store.get(key)")


@pytest.mark.long
def test_story_that_cannot_fit_says_so_and_keeps_its_end(found_in):
    found = found_in(COPIES, "pause n2; wait 9ms; resume n2; wait 9ms; " * FAULTS_MAX + STALE)
    assert story(found)[0] == f"{FAULTS_MAX + 1} earlier faults."
    assert LEFT_OUT in words(found, 7)
    assert words(found, 7).endswith(story(found)[-1])
    assert story(found)[-2] in words(found, 7)


def test_step_has_its_lines_and_what_it_has_changed(found_in):
    _, _, keep, _, read, _ = found_in(COPIES, STALE).steps
    assert keep.text == "n1 to n2, n3 (lost) and n1: keep('k', 'milk'). n1 and n2 store 'milk'."
    assert (keep.node, keep.lines, keep.changed) == ("n1", (4, 8), ("store['k']",))
    assert read.text == "Ben reads at n3. n3 has no copy in `store`."


@pytest.mark.long
def test_read_of_a_check_does_not_get_the_name_of_a_client_that_reads_just_before(found_in):
    found = found_in(
        COPIES, "put k milk as ann; kill n1; restart n1 empty; get k via n1 as ann; check no-lost-writes"
    )
    assert "Later, Ben read nothing" in found.headline
    assert [text.split()[0] for text in story(found)[-2:]] == ["Ann", "Ben"]


def test_narration_is_a_step_and_the_very_last_fault_is_told(found_in):
    found = found_in(COPIES, "say Watch!; put k milk; wait 9ms; skew n2 -1s; expect k at n1 = eggs")
    assert (found.steps[0].text, story(found)[-1]) == ("Watch!", "n2's clock is a second behind.")


def test_write_of_a_long_value_that_times_out_is_told_once(found_in):
    found = found_in(COPIES, f"kill n2; kill n3; put k {'x' * 900} via n1 within 60ms; expect result = ok")
    assert " ".join(story(found)).count("hears unknown after 60 ms") == len(story(found)[1:]) == 1


def test_write_that_a_paused_node_answers_just_too_late_gets_no_ok(found_in):
    alone = COPIES.replace("self.majority(self.keep, ", "self.keep(")
    found = found_in(alone, "pause n2; put k milk via n2; resume n2; wait 9ms; expect k at n2 = eggs")
    assert "hears ok" not in str([found.events, found.steps])
    assert "no longer waits" in str(found.steps)


def test_story_of_a_crash_knows_that_a_client_has_given_up(found_in):
    lines = "pause n2; put k milk via n2; resume n2; wait 9ms; get k via n1"
    told = " ".join(story(found_in(COPIES.replace("self.store.get(key)", "1 / 0"), lines)))
    assert ("hears unknown" in told, "hears ok" in told) == (True, False)


COUNTS_READS = COPIES.replace("return self.store.get(key)", "return next(self.numbers)") + (
    "    def __init__(self):\n        self.numbers = iter('123')"
)


@pytest.mark.parametrize("second", ["Ann", "Ben"])
def test_read_that_has_waited_at_a_paused_node_is_not_taken_for_the_next_one(found_in, second):
    lines = f"pause n2; get k via n2 as ann; resume n2; get k via n2 as {second.lower()}; check linearizable"
    found = found_in(COUNTS_READS, lines)
    assert story(found)[-2:] == ["Ann's read arrives at n2.", f"{second} reads at n2, and gets '2'."]
    assert "gets '1'" not in str(found.steps)


@pytest.mark.long
def test_late_request_for_another_key_names_it(found_in):
    lines = "pause n2; at 0ms put j tea via n2 as ann; at 90ms resume n2; put k tea; expect k at n1 = eggs"
    assert "Ann's write of 'tea' to j arrives at n2." in story(found_in(COPIES, lines))


@pytest.mark.long
def test_copy_that_comes_from_an_answer_says_so(found_in):
    methods = COPIES.replace(
        "return self.store.get(key)", "self.store[key] = await self.call('n1', self.read, key)"
    )
    methods += "    async def read(self, key):\n        return 'tea'"
    found = found_in(methods, "slow n1 n2 90ms; get k via n2; expect k at n2 = eggs")
    assert "n2 gets the answer to `read` from n1, sent 9" in " ".join(story(found))


@pytest.mark.long
@pytest.mark.parametrize("start", ["at 10ms", "then"])
def test_story_ends_at_the_line_that_fails_though_other_lines_go_on(found_in, start):
    lines = "put k milk via n1; wait 9ms; cut from n1 to n2; put k tea via n1"
    found = found_in(COPIES, f"{lines}; {start} expect get k via n2 = tea; at 99ms put k eggs via n3")
    assert found.headline == "A customer read 'milk' from k at n2, instead of 'tea'."
    assert story(found)[-1] == "A customer reads at n2, and gets 'milk'."


@pytest.mark.parametrize(
    ("first", "next_one"), [("at 9ms", "at 99ms"), ("at 9ms", "at 9ms"), ("then", "then")]
)
def test_copy_is_the_one_that_the_failing_line_has_seen(found_in, first, next_one):
    lines = f"put k milk via n1; wait 9ms; {first} expect k at n2 = tea; {next_one} put k eggs via n2"
    found = found_in(COPIES.replace("await self.m", "self.store[key] = value; await self.m"), lines)
    assert (found.violation.found, len(story(found))) == (("milk",), 1)


def test_message_in_an_inbox_is_held_back_and_not_lost(found_in):
    methods = COPIES.replace("await self.majority(", "self.send('n2', ")
    found = found_in(methods, "inbox keep; put k milk via n1; expect k at n2 = milk")
    assert story(found)[0] == "Some messages (keep) are held back."
    assert found.first_line.outcome == "to n2"
    assert "lost" not in str(found.steps)


@pytest.mark.long
def test_message_is_not_lost_if_its_duplicate_is(found_in):
    methods = COPIES.replace(
        "await self.majority(self.keep, key, value", "self.send('n2', self.keep, key, 'a'"
    )
    lines = "inbox keep; put k milk via n1; repeat keep from n1 to n2; lose keep from n1 to n2"
    found = found_in(methods, f"{lines}; deliver keep from n1 to n2; expect k at n2 = milk")
    assert [line.outcome for call in found.calls if call.method == "put" for line in call.lines] == ["to n2"]


@pytest.mark.long
def test_kill_is_told_if_a_request_has_met_the_dead_node(found_in):
    found = found_in(COPIES, "kill n1; put k milk via n1 as ben; restart n1; expect k at n1 = milk")
    assert story(found)[0] == "n1 is killed."


@pytest.mark.long
@pytest.mark.parametrize(("first", "second", "blamed"), [("n3", "n1", "Ben"), ("n1", "n3", "Ann")])
def test_of_two_equal_writes_that_failed_the_headline_has_the_one_that_was_read(
    found_in, first, second, blamed
):
    methods = COPIES.replace("majority(self.keep, key, value)", "keep(key, value); raise kvlab.Failed('no')")
    methods += "    async def delete(self, key):\n        return bool(self.store.pop(key))"
    writes = f"put k milk via {first} as ann; put k milk via {second} as ben"
    found = found_in(
        methods, f"{writes}; get k via n1; del k via n1; put k milk via n1; check failed-is-failed"
    )
    assert found.headline.startswith(f"{blamed} wrote 'milk'")


@pytest.mark.long
def test_client_keeps_the_name_of_its_line_when_events_have_none(scenario_of):
    lines = "partition n3 | n1 n2; put k milk via n1 as zoe; get k via n3 as yan; check linearizable"
    found = explain(scenario_of(COPIES, lines, cluster="chance=named"))
    assert [text.split()[0] for text in story(found)[-2:]] == ["Zoe", "Yan"]


@pytest.mark.long
def test_last_message_has_no_arguments_if_a_partial_record_lacks_them(found_in, monkeypatch):
    monkeypatch.setattr(replay, "WHOLE_OPERATIONS_MAX", -1)
    found = found_in(GOSSIP, "wait 300ms; partition n1 | n2 n3; wait 2s; expect n1 sees n3 = alive")
    assert story(found)[0] == "n1 gets its last message from n3 before the failure: `hear`."


REFUSES_A_RETRY = RETRIES.replace("except kvlab.Failed", "except Taken").replace(
    'kvlab.Failed("taken")', "Taken"
)


def test_refusal_of_a_retry_is_told_and_its_line_is_shown(found_in):
    lines = (
        "hold all from n1 to n2 for 10ms lost as h; put k milk via n2; get k via n1; check failed-is-failed"
    )
    found = found_in(REFUSES_A_RETRY, lines, before="class Taken(Exception): pass")
    assert "On n1, keep raises Taken()." in story(found)
    assert 'raise kvlab.Failed("no")' in words(found, 24)


FETCHES = """
    async def put(self, key, value):
        await self.each(self.nodes, self.keep, key, value)
    async def keep(self, key, value):
        self.store[key] = value
    async def get(self, key):
        answers = await self.each(self.nodes, self.fetch, key)
        found = {}
        for answer in answers.values():
            found.update(answer)
        return found.get("cart")
    async def fetch(self, key):
        return ANSWER
"""


@pytest.mark.parametrize(
    ("answer", "told"), [("self.disk.get(key, {})", 3), ("{'typo': self.store[key]}", 0)]
)
def test_answer_gets_a_step_if_it_lacks_the_value_that_its_node_stores(found_in, answer, told):
    found = found_in(FETCHES.replace("ANSWER", answer), "put k milk via n1; get k via n2; check linearizable")
    answers = [step.text for step in found.steps if "fetch returns" in step.text]
    assert len(answers) == 3 if told else len(answers) < 3
    assert all("fetch returns {}" in text for text in answers[:told])
