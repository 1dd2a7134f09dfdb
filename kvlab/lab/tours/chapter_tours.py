"""The tours of the reader's own database: each chapter's bad day, on that chapter's picture of their file.

The file may be wrong, or written in any style. So a step's text is an order or a question, and only the file
says which servers are the replicas. A step expects something only if its chapter's task demands it, and if a
later step makes no sense without it. What else the task demands of a step are its claims.
"""

from __future__ import annotations

from functools import lru_cache

import msgspec
from msgspec.structs import replace

from kvlab import stages
from kvlab.course.mydb.check_thresholds import AGREE_S, CARTS_MAX, HANDOFF_S, NOTICE_S, REPAIR_S
from kvlab.course.mydb.contract import SLACK
from kvlab.course.mydb.registry import StepEntry, step_of_file
from kvlab.lab.sample_writes import CART
from kvlab.lab.tours.claims import (
    Claim,
    believes_the_truth,
    ends,
    finds,
    finds_the_last_ok,
    first_replica_has_the_answer,
    gets_an_ok,
    is_the_only,
    is_within_the_limit,
    keeps_its_promise,
    misses_no_write,
    moves_few_carts,
    on_first_replica,
    on_replicas,
)
from kvlab.lab.tours.definitions import (
    CUT_N3,
    OPENING,
    SAVED,
    SERVERS,
    SIBLINGS,
    TourPlan,
    TourStep,
    ben_has_seen_only_milk,
    step,
)
from kvlab.trace.cluster_state import Model

EARLIER = "keeps_earlier_promises"


class ChapterTour(msgspec.Struct, frozen=True):
    steps: tuple[TourStep, ...]
    features: tuple[str, ...] = ()  # that its steps or its picture need
    opens: Claim | None = None  # about the first write
    replicas: int = 0  # how many of the cart's replicas its steps name. Then they also name one other server


def until(condition: str, limit_s: int) -> str:
    return f"wait until {condition} within {SLACK * limit_s}s"


FIRST, SECOND, OTHER = "cart:42#1", "cart:42#2", "cart:42#out"
MILK = "put cart:42 milk"
READ = f"get cart:42 via {OTHER}"
BREAD = f"put cart:42 milk,bread via {OTHER}"
"""In a script, Ann has a context for each server. So a `READ` comes before her first write there."""
NOTICE = f"wait {NOTICE_S}s"
CUT_OFF = f"partition {FIRST} | others"
OTHER_CARTS = "load 100/s for 300ms fill=order: value=eggs"

NO_OK = ("failed", "unknown")
ALL_THREE = b"milk,bread,eggs"

# fmt: off
CHAPTER_TOURS = {
    "mydb-1": ChapterTour(opens=Claim("a saved cart", "finds_a_cart", on_replicas(b"milk")), steps=(
        step("Kill n1, your only server.", "kill n1"),
        step("Restart it. Is Ann's milk still there?", "restart n1", "get cart:42",
            claims=(Claim("a restart", "survives_a_restart", finds(b"milk")),)),
        step(f"Ben saves {CARTS_MAX} other carts. Is there room for all?",
            *(f"put cart:{number + 1} eggs as ben" for number in range(CARTS_MAX)),
            claims=(Claim("the limit", "keeps_to_the_limit", is_within_the_limit),)),
        step("Ann opens her cart again. What does she get?", "get cart:42",
            claims=(Claim("evicting the oldest", "evicts_the_least_recently_used", finds()),)),
    )),
    "mydb-2": ChapterTour(opens=Claim("three copies", "copies_to_all", on_replicas(b"milk")), steps=(
        step("Cut n3 off. Can Ann add bread at n1?", CUT_N3, "put cart:42 milk,bread via n1"),
        step("Ben is at n3. What does he see?", "get cart:42 via n3 as ben"),
        step("Can Ben add eggs there?", "put cart:42 milk,eggs via n3 as ben",
            claims=(Claim("your promise in a cut", "keeps_its_promise_in_a_cut", keeps_its_promise),)),
        step(f"Heal the network, and wait {AGREE_S} s. Which cart does Ann get?",
            "heal", f"wait {AGREE_S}s", "get cart:42 via n1",
            claims=(Claim("recovery after the cut", "recovers_after_a_cut", finds_the_last_ok),)),
    )),
    "mydb-3": ChapterTour(features=("places",), replicas=1,
        opens=Claim("one owner", "stores_at_the_owner", on_replicas(b"milk")), steps=(
        step("100 more customers save a cart. Which servers get them?",
            "load 200/s for 500ms fill=order: value=eggs", "show ring of cart:42"),
        step("Ben asks another server for the cart. What does he get?", f"{READ} as ben",
            claims=(Claim("reads anywhere", "stores_at_the_owner", finds(b"milk")),)),
        step("Kill the cart's owner. Can Ann still read her cart?", f"kill {FIRST}", READ,
            claims=(Claim("no made-up answer", "waits_for_the_owner", ends("get", *NO_OK)),)),
        TourStep("Restart it, and add a server. How many carts must move?", ("add {new}", "wait 500ms"),
            setup=(f"restart {FIRST}",), claims=(Claim("few moves", "moves_few_carts", moves_few_carts),)),
    )),
    "mydb-4": ChapterTour(features=("places",), replicas=2,
        opens=Claim("three copies", "stores_three_copies", on_replicas(b"milk")), steps=(
        step("Kill the cart's first replica. Can Ann still read it?", f"kill {FIRST}", READ,
            claims=(Claim("one death", "survives_a_death", finds(b"milk")),)),
        step("Kill the second one too. Can she read it now?", f"kill {SECOND}", READ,
            claims=(Claim("two deaths", "survives_any_two_deaths", finds(b"milk")),)),
        step("Restart only the second one. Can Ann add bread?", f"restart {SECOND}", BREAD,
            claims=(Claim("no ok with two copies", "gives_no_false_answer", ends("put", *NO_OK)),)),
    )),
    "mydb-5": ChapterTour(features=("places",), replicas=2,
        opens=Claim("three copies", "agrees_on_a_tie", on_replicas(b"milk")), steps=(
        step("Kill the cart's first replica. Can Ann add bread?", f"kill {FIRST}", BREAD,
            claims=(gets_an_ok("a quick write", "works_with_a_dead_replica", "put"),)),
        step("Restart it, and kill the second. What does Ann read?",
            f"restart {FIRST}", f"kill {SECOND}", READ, claims=(
                gets_an_ok("a quick read", "works_with_a_dead_replica", "get"),
                Claim("the newest cart", "reads_the_newest", misses_no_write, applies=ends("get", "ok")))),
        step("Look at the servers. What does the first replica have now?", SERVERS,
            claims=(Claim("read repair", "repairs_on_a_read", first_replica_has_the_answer,
                applies=finds(b"milk,bread")),)),
        TourStep("Cut the first replica off. Can Ben add eggs there?",
            (CUT_OFF, f"put cart:42 milk,bread,eggs via {FIRST} as ben"), setup=("show quorum",),
            claims=(Claim("no ok alone", "confirms_two_copies", ends("put", *NO_OK)),)),
    )),
    "mydb-6": ChapterTour((
        step("Ben opens the cart too, at another server.", "get cart:42 via n2 as ben",
            claims=(Claim("a read", "replaces_what_was_seen", finds(b"milk")),)),
        step("Ann adds bread. What do the servers save about it?", "put cart:42 milk,bread",
            claims=(Claim("replacing her own cart", "replaces_what_was_seen", is_the_only(b"milk,bread")),)),
        TourStep("Ben adds eggs to the cart that he saw. Does the bread stay?",
            ("put cart:42 milk,eggs via n2 as ben",), needs=ben_has_seen_only_milk),
        step("Ann opens the cart. What does she get?", "get cart:42",
            claims=(Claim("both siblings", "keeps_concurrent_writes", finds(*SIBLINGS)),)),
        step("Ann saves milk, bread and eggs. What does that replace?", "put cart:42 milk,bread,eggs",
            claims=(Claim("the merge", "keeps_concurrent_writes", is_the_only(ALL_THREE)),)),
    )),
    "mydb-7": ChapterTour(features=("places", "watches"), replicas=2, steps=(
        TourStep(f"Kill the cart's first replica. Who notices within {NOTICE_S} s?",
            (f"kill {FIRST}", NOTICE), setup=(READ,),
            claims=(Claim("noticing a death", "notices_a_death", believes_the_truth),)),
        step("Kill the second one too.", f"kill {SECOND}", NOTICE,
            claims=(Claim("remembering it", "notices_a_death", believes_the_truth),)),
        TourStep("Ann adds bread. What does she hear, and how soon?", (BREAD,), setup=(SERVERS,),
            claims=(Claim("a quick no", "refuses_at_once", ends("put", "failed", at_once=True)),)),
        TourStep("Restart both. Which servers notice that?",
            (f"restart {FIRST}", f"restart {SECOND}", NOTICE), setup=("show gossip",),
            check="refuses_at_once",
            claims=(Claim("noticing a return", "notices_a_return", believes_the_truth),)),
    )),
    "mydb-8": ChapterTour(features=("places",), replicas=2, steps=(
        TourStep(f"Kill two of the cart's replicas, and wait {NOTICE_S} s.",
            (f"kill {FIRST}", f"kill {SECOND}", NOTICE), setup=(READ,)),
        step("Can Ann add bread? Which servers store it?", BREAD, expects=(SAVED,), check="uses_stand_ins",
            claims=(gets_an_ok("a quick write", "uses_stand_ins", "put"),)),
        step("Restart both. Do they get the bread, with no read?",
            f"restart {FIRST}", f"restart {SECOND}",
            until(f"cart:42 at {FIRST} = milk,bread", HANDOFF_S),
            until(f"cart:42 at {SECOND} = milk,bread", HANDOFF_S),
            until(f"cart:42 at {OTHER} = missing", HANDOFF_S), check="hands_back",
            claims=(Claim("the handoff", "hands_back", on_first_replica(b"milk,bread")),)),
    )),
    "mydb-9": ChapterTour(features=("places",), replicas=2, steps=(
        step("30 more customers save a cart. Do the replicas agree?",
            OTHER_CARTS, "wait 500ms", "show trees"),
        # The write follows the cut at once. Then no server has noticed it, and a hint is unlikely.
        TourStep("Cut the cart's first replica off. Then Ann adds bread.",
            (f"put cart:42 milk,bread via {SECOND}", "wait 500ms", "show trees"),
            setup=(f"get cart:42 via {SECOND}", CUT_OFF), expects=(SAVED,), check=EARLIER,
            claims=(gets_an_ok("a write during a cut", EARLIER, "put", at_once=False),)),
        step("Heal the network. Does it get the bread? At what cost?",
            "heal", until(f"cart:42 at {FIRST} = milk,bread", REPAIR_S), check="repairs_again_and_again",
            claims=(Claim("the repair", "repairs_again_and_again", on_first_replica(b"milk,bread")),)),
    )),
    "mydb-grows": ChapterTour(features=("places", "deletes"), replicas=1, steps=(
        TourStep("Ann adds bread through the first replica.", (f"put cart:42 milk,bread via {FIRST}",),
            setup=(OTHER_CARTS, f"get cart:42 via {FIRST}"), expects=(SAVED,), check=EARLIER),
        step("Give that server an empty disk. Does it fill up again?",
            f"kill {FIRST}", f"restart {FIRST} empty", NOTICE,
            until(f"cart:42 at {FIRST} = milk,bread", REPAIR_S), check="fills_a_new_disk",
            claims=(Claim("filling a new disk", "fills_a_new_disk", on_first_replica(b"milk,bread")),)),
        step("Ann adds eggs through it. What is in her cart then?",
            f"put cart:42 milk,bread,eggs via {FIRST}", READ,
            claims=(Claim("a write through it", "writes_through_a_new_disk", finds(ALL_THREE)),)),
        TourStep(f"Ann deletes her cart. Is it still gone after {NOTICE_S} s?",
            ("del cart:42", NOTICE, "get cart:42"), setup=("get cart:42",),
            claims=(Claim("a delete", "keeps_a_cart_deleted", finds()),)),
        step("Add a server. Then kill n2, and retire it. What moves?",
            "add {new}", NOTICE, "kill n2", "remove n2", NOTICE),
    )),
}
# fmt: on


def chapter_tour_of(model: Model) -> TourPlan | None:
    """Return the tour of this cluster's file. None: it's no chapter's, or the tour can't run on it.

    Only the first write makes the file name the cart's replicas, so ask again after that.
    """
    stage, nodes = stages.find(model.config.stage), model.config.nodes
    if not stage.calls or (file := step_of_file(stage.file)) is None or nodes != file.nodes:
        return None
    tour, named = CHAPTER_TOURS.get(file.name), model.placed.get(CART)
    if tour is None or not set(tour.features) <= set(stage.features):
        return None
    if tour.replicas and named is not None and not tour.replicas <= len(named) < nodes:
        return None
    return _plan(file, watches=stage.watches)


@lru_cache(maxsize=8)
def _plan(file: StepEntry, *, watches: bool) -> TourPlan:
    """A file that `watches` for failures may refuse writes until it has heard of the other servers."""
    peers = range(2, file.nodes + 1) if watches else ()
    heard = tuple(until(f"n1 sees n{peer} = alive", NOTICE_S) for peer in peers)
    tour = CHAPTER_TOURS[file.name]
    opening = replace(
        OPENING, setup=heard, lines=(MILK,), expects=(), claims=(tour.opens,) if tour.opens else ()
    )
    if file.picture != "servers":
        opening = replace(opening, setup=(*heard, MILK), lines=("wait 100ms", f"show {file.picture}"))
    return TourPlan(opening=opening, steps=tour.steps, has_checks=True)
