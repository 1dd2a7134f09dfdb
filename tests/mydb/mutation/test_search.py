"""The situations, and the questions that the search chooses."""

import pytest

from kvlab.course.mydb.mutation import runs as runs_module
from kvlab.course.mydb.mutation import search
from kvlab.course.mydb.mutation.fallback import usual_questions
from kvlab.course.mydb.mutation.question import FileQuestions, Wanted
from kvlab.course.mydb.mutation.reason import compare
from kvlab.course.mydb.mutation.runs import Runs
from kvlab.course.mydb.mutation.search import questions_about
from kvlab.course.mydb.mutation.situations import SITUATIONS
from kvlab.course.mydb.solutions import solution_text
from kvlab.course.mydb.step import mydb
from kvlab.debugger.recorded_run import FOR_THE_BROWSER, Result, run_of_scenario
from kvlab.debugger.source_file import saved_as
from kvlab.script.parse import parse
from tests.helpers.seeds import FIRST, sample
from tests.mydb.mutation.changes import NAMED, mutant_of


def about(chapter, text=None, seed="1", **wanted):
    return questions_about(mydb(chapter), text or solution_text(chapter), Wanted(seed=seed, **wanted))


def only_these(monkeypatch, text, *changes):
    mutants = [mutant_of(text, *change) for change in changes]
    by_line = {one.line: [other for other in mutants if other.line == one.line] for one in mutants}
    monkeypatch.setattr(search, "mutants_by_line", lambda *_: by_line)


def result_of(chapter, text, scenario):
    with saved_as(mydb(chapter).piece, text) as file:
        return run_of_scenario(parse(scenario), file, effort=FOR_THE_BROWSER).result


@pytest.mark.long
@pytest.mark.corpus
@pytest.mark.parametrize("chapter", range(1, 10))
def test_our_file_has_the_usual_answer_in_its_situations_and_in_the_basic_ones(chapter, tmp_path):
    runs = Runs(mydb(chapter), solution_text(chapter), tmp_path)
    own = [one for one in SITUATIONS if one.chapter == chapter]
    assert len(own) >= 3
    assert {one.milestone for one in own} <= {one.name for one in mydb(chapter).required_milestones}
    for one in (*own, *(one for one in SITUATIONS if one.is_basic and one.chapter < chapter)):
        assert runs.answer(None, one) == one.usual, one.steps.__name__
    for one in own:
        assert runs.answer(None, one, variation=3) == one.usual, one.steps.__name__


STORIES = {
    "a_read_in_between": "Ann writes milk into cart:42. Ann writes milk into cart:1. Ann writes milk into "
    "cart:2. Ben reads cart:42. Ann writes milk into cart:3. A customer reads cart:42. What does that "
    "customer get? milk | no cart | an error",
    "a_read_with_one_replica": "Ann writes milk at n4. n2 is cut off from all other servers. Ann writes "
    "bread at n4. A customer reads the cart at n2. What does that customer get? "
    "milk | bread | no cart | an error",
    "a_restart_between_writes": "Ann writes milk at n2. n2 restarts. Ben writes eggs at n2. What does n4 "
    "have in its `store` now? milk | eggs | eggs and milk | nothing",
    "a_cut_cable": "The cable between n2 and n4 is cut. We wait 5 s. What does your method `alive` on "
    "n2 say about n4 now? alive | dead",
    "replicas_that_agree": "Ann writes milk at n2. We wait 5 s. We watch the network for the next 5 s. While "
    "we watch, does milk travel from one server to another? yes | no",
    "a_write_after_two_deaths": "n2 and n4 die. We wait 5 s. Ann writes milk at n5. What does she hear? "
    "ok | failed | unknown",
    "a_write_during_a_handoff": "n2 and n4 die. We wait 5 s. Ann writes milk at n5. Ann writes bread at n5, "
    "but what n5 sends to n1 is held up. n5 and n3 die. n2 comes back. n1 hands the cart back to n2. Before "
    "n1 has the answer, what was held up reaches n1. We wait 10 s. What does n2 have in its `store` now? "
    "milk | bread | bread and milk | nothing",
}


@pytest.mark.long
@pytest.mark.corpus
@pytest.mark.parametrize("name", STORIES)
def test_story_is_told_in_these_words_and_its_scenario_passes(name, tmp_path):
    chapter = NAMED[name].chapter
    played = Runs(mydb(chapter), solution_text(chapter), tmp_path).played(None, NAMED[name])
    ending = played.ending
    assert " ".join([*played.sentences, ending.question, " | ".join(ending.choices)]) == STORIES[name]
    assert result_of(chapter, solution_text(chapter), played.scenario) is Result.PASSES


@pytest.mark.long
def test_write_during_a_handoff_is_lost_if_it_is_not_owed_again(tmp_path):
    text = solution_text(8)
    runs = Runs(mydb(8), text, tmp_path)
    runs.limit = 10
    mutant = mutant_of(text, "self.hints[key] = set(replicas)", "self.hints.setdefault(key, set(replicas))")
    assert runs.answer(mutant, NAMED["a_write_during_a_handoff"]) == "milk"
    never = mutant_of(text, "await self.hand_back(peer)", "pass")
    assert runs.answer(never, NAMED["a_write_during_a_handoff"]) is None  # the story would be false
    assert runs.answer(never, NAMED["a_handoff"]) == "milk"


@pytest.mark.long
def test_three_questions_change_new_lines_and_their_runs_give_the_answers():
    text, found = solution_text(5), about(5)
    assert (
        len({one.story for one in found.questions}) == len({one.mutant.line for one in found.questions}) == 3
    )
    assert (found.shortage, found.servers) == (
        "",
        "The cart's replicas are n2, n4 and n5, in this order.",
    )
    for one in found.questions:
        assert one.mutant.old not in solution_text(4)
        assert one.mutant.line in found.listing
        assert f"changed line {one.mutant.line}" in " ".join(one.account)
        assert "rule" not in one.account[-1]
        result = result_of(5, one.mutant.applied_to(text), one.scenario)
        assert result is (Result.FAILS if one.goes_wrong else Result.PASSES)


@pytest.mark.long
@pytest.mark.corpus
@pytest.mark.parametrize("seed", "12")
def test_one_of_three_changes_is_harmless_and_its_reason_says_why(seed):
    (harmless,) = [one for one in about(6, seed=seed).questions if not one.goes_wrong]
    assert "has the same result as the old line" in " ".join(harmless.account)


@pytest.mark.long
def test_question_without_a_good_reason_is_asked_only_about_a_given_milestone(monkeypatch):
    monkeypatch.setattr(compare, "WORDS_MAX", 5)
    assert about(1).questions == ()
    assert about(1, about=("counts_a_read_as_a_use",), count=1).questions


@pytest.mark.long
def test_belief_is_asked_by_the_name_of_the_readers_method(tmp_path):
    text = solution_text(7).replace("def alive(", "def is_up(").replace("self.alive(", "self.is_up(")
    played = Runs(mydb(7), text, tmp_path).played(None, NAMED["a_death"])
    assert played.ending.question == "What does your method `is_up` on n2 say about n4 now?"


@pytest.mark.long
def test_seed_alone_decides_and_a_smaller_count_gives_the_first_questions():
    found = about(1)
    assert about(1, count=1).questions == found.questions[:1]
    assert about(1, seed="2").questions != found.questions


@pytest.mark.long
def test_only_passed_milestones_and_lines_that_are_new_for_this_reader_are_asked_about():
    found = about(1, failed=("evicts_the_oldest_write", "counts_a_read_as_a_use", "remembers_the_order"))
    assert [len(one.story) for one in found.questions] == [4]
    assert "only 1 good question about your file. The others are about the chapter." in found.shortage
    assert about(1, earlier=solution_text(1)) == FileQuestions()


@pytest.mark.long
@pytest.mark.corpus
@pytest.mark.parametrize("seed", "123")
def test_question_about_a_given_milestone_has_a_change_that_does_harm(seed):
    (one,) = about(1, seed=seed, about=("counts_a_read_as_a_use",)).questions
    assert "Ben reads cart:42." in one.story
    assert one.goes_wrong
    assert about(1, seed=seed, about=("has_no_situation",)) == FileQuestions()


KEEP = "self.disk[key] = max(self.disk.get(key, NEVER), version)"


@pytest.mark.long
@pytest.mark.corpus
@pytest.mark.parametrize(
    "change",
    [
        pytest.param((KEEP, "self.disk[key] = version if version[1] == 'milk' else 1 / 0"), id="crashes"),
        pytest.param((KEEP, "while True: pass"), id="never ends"),
        pytest.param((KEEP, f"{KEEP}; open('/dev/zero')"), id="reads a file"),
        pytest.param(("_, self.store[key] = self.disk[key]", "pass"), id="breaks the chapter before"),
        pytest.param(("if answer != newest:", "if True:"), id="never matters"),
        pytest.param((KEEP, f"{KEEP} if key != 'cart:42' else version"), id="depends on the cart"),
    ],
)
def test_no_question_has_a_mutant_that(change, monkeypatch):
    only_these(monkeypatch, solution_text(5), change)
    assert about(5).questions == ()


SWAPS = """\
import kvlab


class Shop(kvlab.Node):
    async def put(self, key, value):
        await self.keep({key: (self.now(), value)})
        await self.each(self.peers, self.keep, dict(self.disk))

    async def get(self, key):
        return self.store.get(key)

    async def keep(self, versions):
        for key, version in versions.items():
            if key not in self.disk or version > self.disk[key]:
                self.disk[key], self.store[key] = version, version[1]

    async def run(self):
        while True:
            await self.sleep(800)
            for peer in self.peers:
                self.send(peer, self.keep, dict(self.disk))
"""


@pytest.mark.long
def test_no_question_is_about_servers_that_keep_swapping_their_values(monkeypatch, tmp_path):
    change, situation = ("key not in self.disk or", "True or"), NAMED["writes_on_both_sides"]
    runs, mutant = Runs(mydb(2), SWAPS, tmp_path), mutant_of(SWAPS, *change)
    runs.limit = 10
    assert {runs.answer(mutant, situation, one) for one in runs_module.VARIATIONS} == {"milk"}  # by chance
    only_these(monkeypatch, SWAPS, change)
    assert about(2, SWAPS, about=(situation.milestone,)).questions == ()


@pytest.mark.long
def test_variations_force_each_order_of_two_answers_also_after_a_cut(tmp_path):
    text = solution_text(5)
    runs, first = Runs(mydb(5), text, tmp_path), "newest = next(iter(answers.values()))"
    runs.limit = 10
    mutant = mutant_of(text, "newest = max(answers.values())", first)
    assert "heal\nslow" in runs.played(mutant, NAMED["a_repair"], 1).scenario
    assert [runs.answer(mutant, NAMED["a_repair"], variation) for variation in (1, 5)] == ["milk", "bread"]


@pytest.mark.long
def test_mutant_that_crashes_in_one_situation_is_asked_in_none(monkeypatch):
    crashes_in_a_repair = "self.disk[key] = version if self.caller != 'n1' or version[1] == 'milk' else 1 / 0"
    only_these(monkeypatch, solution_text(5), (KEEP, crashes_in_a_repair))
    assert about(5).questions == ()


@pytest.mark.long
def test_mutant_is_not_asked_if_the_file_hides_its_crash(monkeypatch):
    repair = "self.send(node, self.keep, key, newest)"
    text = solution_text(5).replace(repair, f"with suppress(Exception): {repair}")
    text = text.replace("import kvlab", "from contextlib import suppress\nimport kvlab")
    only_these(monkeypatch, text, (repair, "self.send(node, self.keep, key, newest[2])"))
    assert about(5, text).questions == ()
    only_these(monkeypatch, text, (repair, "pass"))
    assert about(5, text, count=1).questions


@pytest.mark.long
def test_listing_has_a_function_that_only_the_mutant_reaches(monkeypatch):
    text = solution_text(7)
    only_these(monkeypatch, text, ("if self.alive(node)]", "if True]"))
    others = tuple(one.name for one in mydb(7).milestones if one.name != "refuses_a_write")
    found = about(7, failed=others)
    assert [one.usual for one in found.questions] == ["failed"]
    assert mutant_of(text, "async def ask(", "").line in found.listing


@pytest.mark.long
def test_harmless_change_is_not_asked_if_its_line_does_something_else(monkeypatch):
    line = "if answer != newest:"
    only_these(monkeypatch, solution_text(5), (line, "if True:"), (line, "if False:"))
    assert [one.mutant.new for seed in "123" for one in about(5, seed=seed).questions] == ["if False:"] * 3


@pytest.mark.long
def test_same_code_in_other_words_is_no_question_and_no_mutant_is_asked_twice(monkeypatch):
    line = "if answer != newest:"
    only_these(monkeypatch, solution_text(5), (line, "if not answer == newest:"), (line, "if False:"))
    assert [one.mutant.new for one in about(5).questions] == ["if False:"]


@pytest.mark.long
def test_harmless_change_names_a_story_in_which_it_matters(monkeypatch):
    only_these(monkeypatch, solution_text(7), ("if len(servers) < need:", "if len(servers) <= need:"))
    asked = (one for seed in "123" for one in about(7, seed=seed, count=1).questions)
    first = next(one for one in asked if not one.goes_wrong)
    assert first.verdict(first.answer) == f"Yes: {first.answer}. Without the change, the answer is the same."
    assert first.account[-1] == (
        "The same change does matter in another story: “n2 dies. We wait 5 s. Ann writes milk at n4. "
        "What does she hear?” There, it's “failed” with the change, and “ok” without it."
    )


@pytest.mark.long
def test_harmless_change_names_a_story_of_an_earlier_chapter_if_it_matters_only_there(monkeypatch):
    line = "if dot in siblings or not has_seen(seen, dot):"
    merge = f"""def merged(*copies):
    kept, context = {{}}, NOTHING
    for siblings, seen in copies:
        old, kept = kept, {{dot: one for dot, one in siblings.items() if not has_seen(context, dot)}}
        for dot in old:
            {line}
                kept[dot] = old[dot]
        context = joined(context, seen)
    return dict(sorted(kept.items())), context


class Dynamo"""
    text = solution_text(6).replace("def merged(", "def unused(").replace("class Dynamo", merge)
    only_these(monkeypatch, text, (line, "if False or not has_seen(seen, dot):"), (line, "if True:"))
    (harmless,) = [one for one in about(6, text).questions if not one.goes_wrong]
    assert harmless.account[-1].endswith("There, it's “no cart” with the change, and “milk” without it.")


@pytest.mark.long
@pytest.mark.corpus
@pytest.mark.parametrize("seed", "123")
def test_shortest_story_that_shows_the_damage_is_asked(seed, monkeypatch):
    only_these(monkeypatch, solution_text(7), ("self.beats[self.me] += 1", "pass"))
    assert about(7, seed=seed, count=1).questions[0].story == ("We wait 5 s.",)


@pytest.mark.long
@pytest.mark.corpus
@pytest.mark.parametrize("seed", "123456")
def test_change_is_not_called_harmless_if_it_does_damage_that_the_question_leaves_out(seed, monkeypatch):
    only_these(
        monkeypatch, solution_text(2), ("await self.each(self.peers, self.keep, key, self.disk[key])", "pass")
    )
    (question,) = about(2, seed=seed).questions
    assert question.question != "What does she hear?"  # she hears ok, but n2 lacks her write


@pytest.mark.long
def test_replicas_are_named_plainly_unless_a_change_moves_them(monkeypatch):
    only_these(monkeypatch, solution_text(4), ("need=N", "need=1"))
    assert about(4).servers == "The cart's replicas are n2, n4 and n5, in this order."
    only_these(monkeypatch, solution_text(4), ("[:N]", "[:4]"))
    assert about(4).servers.startswith("In your unchanged file, the cart's replicas are n2, n4 and n5")


@pytest.mark.long
@pytest.mark.corpus
@pytest.mark.parametrize(
    ("chapter", "name", "change", "answer"),
    [
        (8, "after_all_handoffs", ("owed.remove(peer)", "pass"), "its three replicas, and others too"),
        (8, "after_all_handoffs", ("if peer in owed:", "if False:"), "not all of its replicas"),
        (8, "a_restart_of_the_stand_ins", ("for key in self.store:", "for key in []:"), "no cart"),
        (9, "replicas_that_agree", ("theirs.get(child) == digest", "False"), "yes"),
    ],
)
def test_question_asks_about_the_damage(chapter, name, change, answer, tmp_path):
    runs = Runs(mydb(chapter), solution_text(chapter), tmp_path)
    runs.limit = 10
    assert runs.answer(mutant_of(runs.text, *change), NAMED[name]) == answer


@pytest.mark.long
def test_hint_in_another_table_is_not_looked_for_in_the_store(tmp_path):
    runs = Runs(mydb(8), solution_text(7), tmp_path)  # there, no stand-in has a copy
    assert runs.played(None, NAMED["after_all_handoffs"]) is None


@pytest.mark.long
def test_search_ends_with_its_budget(monkeypatch):
    monkeypatch.setattr(search, "RUNS_MAX", 1)
    assert about(1).questions == ()


def test_usual_questions_fill_up_with_their_answers():
    first, second = usual_questions(5, 2)
    assert (first.answer, second.answer) == ("ok", "missing")
    assert first.verdict("failed") == "You said: failed. But it's: ok."
    assert first.account[0].startswith("Any two of three are enough.")


@pytest.mark.long
@pytest.mark.sweep
@pytest.mark.parametrize("seed", sample(range(FIRST + 1, FIRST + 31), one_in=30))
def test_answers_also_hold_in_variations_that_the_search_has_not_tried(seed, monkeypatch, tmp_path):
    chapter, tried = 4 + seed % 6, len(runs_module.IDLE_MS)
    found = about(chapter, seed=str(seed))
    assert len(found.questions) == 3
    monkeypatch.setattr(runs_module, "IDLE_MS", [1 + (seed + 431 * step) % 3000 for step in range(tried + 5)])
    runs = Runs(mydb(chapter), solution_text(chapter), tmp_path)
    runs.limit = 1000
    for one in found.questions:
        own = [each for each in SITUATIONS if each.chapter == chapter and each.usual == one.usual]
        (situation,) = [each for each in own if runs.played(None, each).sentences == one.story]
        assert {runs.answer(one.mutant, situation, tried + more) for more in range(5)} == {one.answer}, one
