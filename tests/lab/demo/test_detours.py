"""A lecturer leaves the script: the lab speaks instead of it, and all that it says is true."""

import re
import string
from random import Random

import pytest

from kvlab.lab.drawing.format_values import wrapped
from kvlab.trace import events as e
from tests.helpers.seeds import each_seed
from tests.lab.captions.oracle import Facts, objection
from tests.lab.keyboard import open_demo

DETOURS = ("w", "w", "g", "g", "c", "p", "O", "h", "W", "R", "k {}", "r {}", "V {}", "D {}")


@pytest.mark.long
def test_the_labs_caption_replaces_a_headline_that_may_be_false():
    with open_demo(2) as keys:
        assert "The cable to n1 is cut" in keys.press("right right right")
        screen = keys.press("h")
        assert "The cable to n1 is cut" not in screen
        assert keys.controls.view(captioned=True).caption.sentence in screen
        assert "Both sides still answer reads" in keys.press("right")


@pytest.mark.long
def test_an_open_question_stays_during_a_detour_and_a_picture_is_none():
    with open_demo(5) as keys:
        assert "Ann's cart has three replicas" in keys.press("o")
        keys.press("right")
        screen = keys.press("W")
    assert "Writes wait for W = 3" in screen
    assert "Can she here?" in screen


@pytest.mark.long
def test_the_read_that_goes_back_in_time_is_not_blamed_on_the_clock():
    with open_demo(5) as keys:
        assert "Butter: back in time!" in keys.press("j 1 1 right")
        screen = keys.press("g")
    assert "That goes back in time: another read had found Ann's [milk]." in screen
    assert "wrong clock" not in screen
    assert "3 old · 1 lost" in screen


@pytest.mark.long
def test_a_long_notice_takes_the_room_of_the_next_key():
    with open_demo(5) as keys:
        assert "h (heal) doesn't work now: the network is fine." in keys.press("h")
        assert "the network has no two sides." in keys.press("O")


@pytest.mark.long
@pytest.mark.parametrize("chapter", [6, 8])
def test_ann_goes_on_with_the_context_of_the_script(chapter):
    with open_demo(chapter) as keys:
        keys.press("w V 1 w")
        assert {keys.model.holdings(node).values(b"cart:42") for node in keys.model.nodes} == {
            (),
            (b"milk,bread,eggs",),
        }


@pytest.mark.long
def test_a_step_starts_over_if_ben_has_seen_more_than_it_says():
    with open_demo(6) as keys:
        assert "Both. Ben hadn't seen the milk." in keys.press("c g right right")


@pytest.mark.long
def test_the_customers_keys_wait_for_a_step_that_runs():
    with open_demo(2) as keys:
        keys.press("right right")
        screen = keys.do(lambda: (keys.controls.press("right"), keys.controls.press("w", "w")))
        assert "w (write) doesn't work now: this step still acts" in keys.controls.runner.notices.kept[0]
    assert "This step failed" not in screen


@pytest.mark.long
def test_the_steps_have_titles_and_no_answers():
    with open_demo(2) as keys:
        screen = keys.press("j")
        assert "4 Both sides still answer reads" in screen
        assert "Neither" not in screen
        assert "4 of 12" in keys.click("Both sides")


@pytest.mark.long
def test_no_arrow_leaves_a_dead_server():
    with open_demo(7) as keys:
        sender = senders_of_arrows(keys.press("right right right right"))[0]
        keys.press(f"k {sender}")
        assert sender not in senders_of_arrows(keys.wait(4000))


def senders_of_arrows(screen):
    """Return the numbers of the servers from whose card an arrow leaves. n3 is the one in question."""
    edges = re.findall(r"[╰└][─╌┬▲]{18}[╯┘]", screen)
    return [number for number, edge in zip((1, 2, 4, 5), edges, strict=True) if "┬" in edge]


@pytest.mark.long
def test_two_siblings_in_large_letters_stand_apart():
    with open_demo(6, (200, 50)) as keys:
        assert (
            keys.press("right right 7").count(" │ ") == 3 * 4
        )  # on each replica, in each row of the letters


@pytest.mark.long
def test_each_key_changes_the_screen():
    with open_demo(5) as keys:
        for key in string.ascii_letters + string.digits:
            before = keys.press("escape escape escape end escape")
            assert keys.press(key) != before, key
            if keys.controls.driver.paused:
                keys.press("end")


@pytest.mark.long
@pytest.mark.corpus
@each_seed(20)
@pytest.mark.parametrize("chapter", range(1, 11))
def test_each_sentence_of_a_random_detour_is_true_and_the_script_goes_on(chapter, seed):
    random = Random(f"{chapter} {seed}")
    with open_demo(chapter) as keys:
        for _ in range(3):
            keys.press("right " * random.randint(1, 3))
            assert keys.controls.view().narration.failed is None
            keys.type("get cart:42")  # the oracle knows no other values than the shop's
            for _ in range(4):
                keys.press(random.choice(DETOURS).format(random.randint(1, min(3, len(keys.model.nodes)))))
                keys.controls.close_prompts()
                hold_against_the_events(keys)


def hold_against_the_events(keys):
    view, film, log = (
        keys.controls.view(captioned=True),
        keys.controls.runner.player.film,
        keys.controls.driver.timeline,
    )
    sentence = view.caption.sentence
    if not view.narration.has_left or log.first or film.crowded:
        return
    assert wrapped(sentence, 78)[0] in keys.screen
    facts = Facts(keys.model.config, list(log))
    for event in log:
        facts.take(event)
    facts.op = film.news.op if isinstance(film.news, e.OpStarted | e.OpEnded) else ""
    facts.key = facts.start.key if facts.op else film.key
    assert not objection(facts, sentence), keys.lines


@pytest.mark.long
def test_a_demo_does_not_compare_the_counts_of_two_different_scripts():
    with open_demo(2) as keys:
        assert "5 answered · 0 refused" in keys.press("j 1 0 right w")
