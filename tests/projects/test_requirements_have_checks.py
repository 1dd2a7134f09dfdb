"""Each demand of a letter has a check that notices its breach, and each check has its demand."""

from __future__ import annotations

import pytest

from kvlab.course.projects.project import find

DEMANDS = {
    "always-open": {
        "answers every `put` and `get` within 100 ms": "answers",
        "from the moment it starts": "answers survives_a_restart",
        "dead, paused or cut off, even all of them": "survives_a_death survives_a_cut answers_alone",
        "may lose 30% of the messages, and deliver others late or twice": "survives_a_bad_network",
        "A write replaces what its server had": "shares agrees_after_a_restart",
        "Ann finds it there at once": "answers",
        "clocks are 60 seconds fast or slow": "ignores_wrong_clocks",
        "A restart loses nothing": "survives_a_restart",
        "restart in the middle of a cut": "agrees_after_a_restart",
        "Within 5 seconds on a healthy network": "shares agrees_afterwards agrees_after_anything",
        "Don't wait for a customer to read it": "agrees_afterwards",
        "or for a dead server to come back": "agrees_afterwards agrees_without_the_writer",
        "keep one of the two values": "agrees_afterwards",
        "may send 500 messages a second": "is_quiet_at_night",
    },
    "too-big": {
        "with `put` and `get`": "answers",
        "more than 80% of the carts": "fits_on_the_disks",
        "200 bytes for notes": "fits_on_the_disks",
        "Once we've said ok to a write": "shares serves_many_at_once",
        "or a customer has seen it": "comes_back",
        "messages get lost, or come late or twice": "survives_a_bad_network",
        "cut off, pause, restart or die": "survives_a_cut comes_back survives_anything",
        "their clocks are wrong": "comes_back survives_anything",
        "any one server is away": "survives_a_death survives_a_cut",
        "95% of them get their answer within 100 ms": "answers survives_a_death survives_a_cut",
        "goes or comes back, you have 3 seconds": "survives_a_death comes_back",
        "A restart loses nothing": "survives_a_restart",
        "may send 500 messages a second": "is_quiet_at_night",
        "If you raise `kvlab.Failed`": "comes_back survives_anything",
    },
    "gift-card": {
        "`put` sets what a card has, and `get` reads it": "answers shares",
        "only if the card still has `old`, and returns whether it did": "pays_once",
        "For a card that doesn't exist yet": "pays_once",
        "takes one request at a time": "serves_many_at_once",
        "messages get lost, or come late or twice": "survives_a_bad_network",
        "cut off, pause, restart or die": "survives_a_death survives_a_cut survives_anything",
        "their clocks are wrong": "survives_a_death survives_a_cut survives_anything",
        "while a majority of the servers is connected": "survives_a_death survives_a_cut",
        "95% of them get their answer within 100 ms": "answers survives_a_death survives_a_cut",
        "go or come back, you have 3 seconds": "survives_a_cut comes_back",
        "A restart loses nothing": "survives_a_restart",
        "may send 500 messages a second": "is_quiet_at_night",
        "may add 12 messages": "pays_with_few_messages",
        "may then take 65 ms. At the others, it may take 110 ms": "pays_in_one_round",
        "If you raise `kvlab.Failed`": "survives_a_death survives_anything",
    },
}


@pytest.mark.parametrize("name", DEMANDS)
def test_letter_and_checks_belong_together(name: str) -> None:
    project = find(name)
    letter = " ".join(f"{project.letter} {project.fine_print}".split())
    assert [words for words in DEMANDS[name] if words not in letter] == []
    assert set(" ".join(DEMANDS[name].values()).split()) == set(project.check_names)
