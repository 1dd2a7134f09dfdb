"""The site has no tour on its path. So a picture of the lesson shows the idea of each step of the tour."""

from __future__ import annotations

import json
from collections.abc import Callable
from typing import Any, NamedTuple

import pytest

from kvlab.course.chapters import chapter
from kvlab.lab.tours.definitions import TOURS
from kvlab.web import figures
from kvlab.web import run_scenario as runs
from kvlab.web.load_figure import LoadFigure, LoadFrame
from tests.chapters.lessons import ROOT
from tests.chapters.reading import path_in


class Idea(NamedTuple):
    """The `steps` of a tour, by their first words, and the `picture` that does their job.

    After the reader's `actions`, it `shows` these facts, in this order. A picture without servers has a
    function that judges its recording instead.
    """

    steps: list[str]
    picture: str
    shows: list[str] | Callable[[Any], bool]
    actions: str = ""


def load_test(first: Any, setting: str) -> LoadFrame:
    """Return the end of a setting's test in chapter 1. The recording has only the first setting."""
    return LoadFigure(figures.LOADS["more_customers"]).result(first["settings"].index(setting))


# fmt: off
IDEAS = {
    1: [
        Idea(["Ann opens her cart"], "figure three_slots",
            lambda cache: cache["seconds"]["miss"] > 1000 * cache["seconds"]["hit"]),
        Idea(["Put eggs on offer"], "run 01_hashmap/offer", ["n1 has [eggs]", "n1 has []", "Phone idle []"]),
        Idea(["Start over, with memory", "The memory is full"], "figure three_slots",
            lambda cache: cache["reads"]["milk bread eggs"]["butter"]["evicted"] == "milk"),
        Idea(["Start over, at 5 ms"], "figure more_customers",
            lambda it: load_test(it, "180/s").p50_ms > 4 * it["service_ms"]),
        Idea(["It can do 200 a second"], "figure more_customers",
            lambda it: load_test(it, "250/s").served == 0),
    ],
    2: [
        Idea(["Kill {a}", "Restart {a}"], "run 02_cap/one_dies",
            ["n3 dead", "Phone idle [milk]", "n3 has []", "n3 has [milk]"]),
        Idea(["Cut {a} off"], "run 02_cap/gift_card", ["cut", "Phone failed"]),
        Idea(["Try the other choice", "Ann tries", "Ben adds eggs", "Heal"], "figure gift_card",
            ["cut", "n1 has [$40]", "n3 has [$30]", "n1 has [$30]"], "button, Ann pay, Ben pay, heal"),
    ],
    3: [
        Idea(["Why there?", "Let more customers in"], "figure virtual_nodes",
            lambda it: [it["rings"][0]["walk"]["to"], "n1"] in it["rings"][0]["tokens"]),
        Idea(["Add a server"], "figure moved_keys",
            lambda it: 0 < it["ways"][1]["moved"][1] < it["keys"] / 4),
        Idea(["Does each server have a fair", "Start over, and give"], "figure virtual_nodes",
            lambda it: max(it["rings"][0]["shares"].values()) > 50 > max(it["rings"][-1]["shares"].values())),
        Idea(["Kill {a}", "Restart {a}"], "guess 3", ["no copy", "Phone unknown"]),
    ],
    4: [
        Idea(["Why these three"], "figure three_copies", lambda it: len(set(it["rule"])) == 3),
        Idea(["Kill {a}", "Ann reads", "Start over, with six", "Data center"],
            "run 04_replication/zone_burns", ["n1 dead", "n4 dead", "Phone idle [milk]"]),
        Idea(["Can she add bread?", "Two of three copies"], "guess 4", ["n1 dead", "Phone unknown"]),
    ],
    5: [
        Idea(["Why two?", "Ann reads"], "run 05_quorum/weak",
            ["cut", "Phone saved [milk bread]", "Phone idle [milk]"]),
        Idea(["Now W = 2", "Heal"], "figure overlap",
            lambda it: it["ends"]["n1 n2|n2 n3"]["found"] and not it["ends"]["n1|n3"]["found"]),
        Idea(["Heal"], "run 05_quorum/eventual", ["cut", "Phone idle [milk]", "n4 has [milk,bread]"]),
        Idea(["Are 3 and 3"], "figure all_or_one", ["n3 dead", "Ann unknown"], "kill n3, Ann add"),
        Idea(["Are 3 and 3"], "run 05_quorum/two_or_three",
            ["n3 dead", "Phone saved [milk bread]", "Phone unknown"]),
        Idea(["Back to 2 and 2", "Ben looks again"], "figure slow_clock",
            ["n1 has [milk bread butter]", "n1 dropped [eggs]"],
            "Ann add, button, Ann add"),
    ],
    6: [
        Idea(["Ben opens", "Ben hasn't seen", "Ann opens", "Ann's app merges"], "figure two_phones",
            ["n2 has [eggs milk]", "n2 has [eggs bread | eggs milk]", "n2 has [eggs bread milk butter]"],
            "Ann add, Ben add, Ann read, Ann add"),
        Idea(["Kill {a} and {b}", "Ann reads", "She tries again"], "figure two_phones",
            ["n2 dead", "Ann failed", "Ann waiting", "Ann failed"], "kill n1, kill n2, Ann read, Ann read"),
    ],
    7: [
        Idea(["How do the other servers know", "Cut the cable"], "figure one_cable",
            ["cut", "in the end, n1 marks []"], "cut n1 n3"),
        Idea(["Kill {a}, and watch", "Restart {a}"], "figure one_cable",
            ["n3 dead", "n1 marks [n3]", "n1 marks []"], "kill n3, restart n3"),
        Idea(["Ann adds bread", "Kill {a} and {b}", "Ann adds eggs"], "run 07_gossip/told_at_once",
            ["n2 dead", "Phone unknown", "Phone failed"]),
    ],
    8: [
        Idea(["Kill {a} and {b}", "In chapter 7"], "guess 8", ["2 hints", "Phone saved"]),
        Idea(["Restart both, and watch"], "run 08_sloppy/handoff",
            ["n4 dead", "1 hints", "n4 has [milk,bread]", "0 hints"]),
        Idea(["Kill {a} again", "Now kill {keeper}", "Restart both. Does"], "figure stand_ins",
            ["n3 dead", "1 hints", "0 hints", "in the end, n3 has [milk]"],
            "switch, kill n3, Ann add, kill n4, restart n3"),
    ],
    9: [
        Idea(["Start over: three replicas"], "figure trees", lambda it: it["equal"]["compared"] == [1]),
        Idea(["Cut n3 off", "Heal the network. Are"], "figure lost_note",
            ["1 hints", "0 hints", "n3 has [milk bread]"], "switch, kill n3, Ann add, kill n2, restart n3"),
        Idea(["Go one level", "Go down again", "Go down to the last", "Which cart"], "figure trees",
            lambda it: it["changed"]["compared"] == [1, 17, 33, 49]),
        Idea(["Now n3 misses twenty"], "figure trees",
            lambda it: it["wiped"]["compared"][-1] > it["changed"]["compared"][-1]),
        Idea(["Five servers again", "Cut them apart", "Heal the network. What"], "run 09_merkle/gift_card",
            ["cut", "Phone saved [40]", "Phone saved [30]", "n1 has [30 | 40]"]),
    ],
    10: [
        Idea(["Start over", "Ann pays $60", "Ben saw $100"], "figure one_row",
            ["Ann saved", "Ben failed"], "switch, button"),
        Idea(["Kill n2"], "figure three_votes", ["n1 dead", "a leader in term 2"], "kill n1"),
        Idea(["Restart n2", "Ben pays", "Heal"], "run 10_leader/cut",
            ["cut", "Phone unknown", "Phone saved [30]", "n1 erased"]),
    ],
}
# fmt: on


def do(figure: Any, action: str) -> Any:
    match action.split():
        case ["switch"]:
            return figure.turn(not figure.on)
        case ["button"]:
            return figure.act(figure.plan.button["action"])
        case ["heal"]:
            return figure.act(figure.plan.button["action"] | {"do": "join"})
        case ["cut", *cable]:
            return figure.act({"do": "cut", "cables": [cable]})
        case ["kill" | "restart" as what, node]:
            return figure.act({"do": what, "node": node})
    phone, button = action.split()
    return figure.act({"do": "press", "phone": phone, "button": button})


def recorded(folder: str, name: str) -> Any:
    return json.loads((ROOT / "docs" / "live" / "figures" / folder / f"{name}.json").read_bytes())


def frames_of(idea: Idea) -> list[Any]:
    kind, name = idea.picture.split()
    if kind == "guess":
        films = [recorded("guesses", name)["film"]]
    elif kind == "run":
        films = [runs.run(runs.text(f"chapters/{name}.scenario"), name)["film"]]
    else:
        figure = figures.make(name)
        films = [do(figure, action) for action in idea.actions.split(", ")]
    return [frame for film in films for scene in film["scenes"] for frame in scene["frames"]]


def listed(values: list[str]) -> str:
    return f"[{' | '.join(sorted(values))}]"


def facts_in(frame: Any) -> list[str]:
    """Return what a frame draws."""
    alive = {name: server for name, server in frame["servers"].items() if server["up"]}
    facts = [f"{name} dead" for name in frame["servers"] if name not in alive]
    facts.append("cut" if frame["cuts"] else "connected")
    facts.append(f"{sum(len(server['notes']) for server in alive.values())} hints")
    if not any(server["has"] for server in alive.values()):
        facts.append("no copy")
    for name, server in alive.items():
        facts += [f"{name} has {listed(server['has'])}", f"{name} marks {listed(server['failed'])}"]
        facts.append(f"{name} dropped [{server['spilled']}]")
        if log := server.get("log"):
            facts.append(f"a {log['role']} in term {log['term']}")
            facts += [f"{name} erased"] if log["erased"] else []
    return facts + [f"{name} {phone['state']} [{phone['items']}]" for name, phone in frame["phones"].items()]


def story_of(frames: list[Any]) -> list[str]:
    """Return each fact when it appears, and then those of the last frame."""
    story: list[str] = []
    before: list[str] = []
    for facts in map(facts_in, frames):
        story += [fact for fact in facts if fact not in before]
        before = facts
    return story + [f"in the end, {fact}" for fact in before]


@pytest.mark.parametrize("stage", TOURS)
def test_each_step_of_a_tour_has_a_picture_on_the_path_of_its_lesson(stage: int) -> None:
    steps = [step.text for step in TOURS[stage].steps]
    beginnings = {words for idea in IDEAS[stage] for words in idea.steps}
    covered = [next((step for step in steps if step.startswith(words)), words) for words in beginnings]
    assert sorted(covered) == sorted(steps)
    path = path_in("site", chapter(stage).file("lesson.md"))
    for kind, name in (idea.picture.split() for idea in IDEAS[stage]):
        assert (f"<run {name}>" if kind == "run" else f'data-{kind}="{name}"') in path


@pytest.mark.long
@pytest.mark.parametrize(
    "idea", [one for ideas in IDEAS.values() for one in ideas], ids=lambda one: one.picture
)
def test_the_picture_shows_the_idea(idea: Idea) -> None:
    if callable(idea.shows):
        assert idea.shows(recorded("recordings", idea.picture.split()[1]))
        return
    story = story_of(frames_of(idea))
    rest = iter(story)
    for wanted in idea.shows:
        assert any(fact.startswith(wanted) for fact in rest), f"{wanted} is not next in {'; '.join(story)}"
