"""The tours: a few steps at Plum for each stage, as data. To give a new stage its tour, add a row.

A step's text is an order or a question, never a promise: the narrator says what came of it. Words in braces
come from placeholders.py. Ann is the client without a name, so the reader's own keys are hers too.

The text stands below the result of the step before. If that screen has the answer, give an order.

A step `expects` all that the later steps and the last words rely on. If that doesn't happen, or if one of its
waits runs out, the tour stops. Expect only what is certain on real processes too.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

import msgspec

from kvlab.config import BOOK_SERVICE_MS, NODES_MAX
from kvlab.facts.stale_replicas import kept_hints, values_on
from kvlab.lab.sample_writes import CART, GROCERIES
from kvlab.lab.tours.claims import Claim
from kvlab.lab.tours.expectations import (
    Expectation,
    gets_no_ok,
    has_joined,
    have,
    hints_for,
    keeps_trusting,
    keys_follow_the_ring,
    no_timeout,
    reads,
    sees,
    trees_are_equal,
    trees_lead_to_one_key,
    writes,
)
from kvlab.trace.cluster_state import Model


class TourStep(msgspec.Struct, frozen=True):
    """One press of Enter."""

    text: str
    lines: tuple[str, ...]  # to watch
    setup: tuple[str, ...] = ()  # before them, at full speed
    fresh: dict[str, object] = {}  # settings for a fresh cluster, before the setup
    needs: Callable[[Model], bool] | None = None  # what a read, or the time, can have spoiled
    expects: tuple[Expectation, ...] = ()
    claims: tuple[Claim, ...] = ()  # of a chapter's task
    is_about_load: bool = False  # it opens the load tab
    check: str = ""  # of that task. It shows why this step has stopped the tour


SAVED, BEN_SAVED = writes(), writes(who="Ben")
REPLICAS = "{a} {b} {c}"
MILK_IS_SAVED = (SAVED, have(REPLICAS, b"milk"))
OPENING = TourStep("Ann puts milk into her cart.", ("put cart:42 milk {ann}",), expects=MILK_IS_SAVED)
SUMMARY = TourStep("Sum it up.", ())


class TourPlan(msgspec.Struct, frozen=True, kw_only=True):
    """The tour of one stage. `fixed` and `broken` are its last words."""

    steps: tuple[TourStep, ...]
    opening: TourStep = OPENING  # it needs no Enter
    fixed: str = ""
    broken: str = ""
    ending: str = ""  # two lines, in place of those. `{file}` names what the servers run
    settings: dict[str, object] = {}  # without these, the tour would go another way
    nodes: range = range(1, NODES_MAX + 1)
    invariants: tuple[Expectation, ...] = ()  # of all steps
    has_checks: bool = False  # it's the tour of a chapter's file


def step(text: str, *lines: str, **more: Any) -> TourStep:
    return TourStep(text, lines, **more)


def noticed(node: str, belief: str, *observers: str) -> tuple[str, ...]:
    """Return lines that wait until these servers believe this about the node."""
    return tuple(f"wait until {one} sees {node} = {belief} {{within}}" for one in observers)


def stored(value: str, *nodes: str) -> tuple[str, ...]:
    """Return lines that wait until these servers have this cart."""
    return tuple(f"wait until cart:42 at {node} = {value} {{within}}" for node in nodes)


def elected(node: str) -> tuple[str, ...]:
    """Return lines that make this server the leader. First, it gets time to copy the whole log."""
    return (
        "wait until leader != none {within}", "wait 500ms", f"elect {node}", "wait 100ms",
        f"wait until leader = {node} {{within}}",
    )  # fmt: skip


def trees(part: str) -> str:
    """Return the line that shows this part of a comparison of n3's tree."""
    return f"show trees of n3 part={part}"


def _n2_leads(model: Model) -> bool:
    return [node.node for node in model.leaders()] == ["n2"]


def _a_hint(model: Model) -> bool:
    return bool(kept_hints(model))


def _an_old_copy(model: Model) -> bool:
    return any(values_on(model, node, CART) == (b"milk",) for node in model.nodes)


def ben_has_seen_only_milk(model: Model) -> bool:
    reads = (op for op in model.operations.values() if (op.kind, op.client) == ("get", "ben"))
    return all(op.values in ((), (b"milk",)) for op in reads)


READ = "get cart:42 {ann}"
READ_AT_A = "get cart:42 via {a}"
BREAD = "put cart:42 milk,bread {ann}"
EGGS = "put cart:42 milk,bread,eggs {ann}"
OTHER_CARTS = tuple(f"put cart:{i + 1} {GROCERIES[(i + 1) % 4]}" for i in range(13))
CUSTOMERS = "load 120/s for 500ms fill=key: value=bread"
IMPATIENT = "arrivals=random patience=300ms"
WALK, SHARES, SERVERS = "show ring of cart:42", "show ring part=shares", "show servers"
CUT = "partition {not_a} | {a}"
CUT_N3 = "partition n1 n2 | n3"
KILL_TWO = (
    "kill {a}", "kill {b}",
    *noticed("{a}", "failed", "{front}", "{c}"), *noticed("{b}", "failed", "{front}", "{c}"),
)  # fmt: skip
KILL_ONE = ("kill {a}", *noticed("{a}", "failed", "{front}", "{b}", "{c}"))
A_IS_BACK = noticed("{a}", "alive", "{front}", "{b}", "{c}")
MIRROR_CUT = (CUT, *noticed("{a}", "suspect", "{front}", "{b}"), *noticed("{front}", "suspect", "{a}"))
SIBLINGS = (b"milk,bread", b"milk,eggs")
BOTH_SEE_100 = (reads(b"$100"), reads(b"$100", who="Ben"))

QUORUM: dict[str, object] = {"n": 3, "r": 2, "w": 2, "read_repair": True, "read_write_back": False}
CLOCKS = QUORUM | {"resolve": "siblings"}
ONE_TREE = CLOCKS | {
    "nodes": 3, "zones": 1, "memory_bytes": None, "hints": True, "antientropy": True, "antientropy_ms": 1000,
    "scan_ms": 0,
}  # fmt: skip
"""A node has a tree for each range. Here, all nodes are replicas of all keys, so one tree has every cart."""

PLAIN = TourPlan(
    steps=(
        step("Kill {a}. Can Ann still read her cart?", "kill {a}", READ),
        step("Restart {a}, and cut it off. Can Ann add bread?", "restart {a}", CUT, "wait 1s", BREAD),
        step("Ben is on the other side. What does he see?", "get cart:42 via {a} as ben"),
        step("Heal the network. What does Ben see now?", "heal", "wait 1s", "get cart:42 via {a} as ben"),
    ),
    ending="That was one run. Now break it yourself.\nOr type: kvlab fuzz {file}",
    nodes=range(2, NODES_MAX + 1),
)
"""The tour of a stage that has none of its own."""

# fmt: off
TOURS: dict[int, TourPlan] = {
    1: TourPlan(
        settings={"durable": False, "memory_bytes": None},
        steps=(
            step("Ann opens her cart. How long does she wait?", READ, expects=(reads(b"milk"),)),
            step("Put eggs on offer, for three seconds only.", "put offer:1 eggs ttl=3s", "wait 3200ms",
                expects=(SAVED, have("n1", key=b"offer:1"))),
            TourStep("Start over, with memory for only 13 carts, and fill it.", OTHER_CARTS[-1:],
                setup=OTHER_CARTS[:-1], fresh={"memory_bytes": 1024},
                expects=(SAVED, have("n1", b"bread", key=b"cart:1"))),
            step("The memory is full. Is there room for Ann's milk?", "put cart:42 milk",
                expects=(SAVED, have("n1", b"milk"), have("n1", key=b"cart:1"))),
            TourStep("Start over, at 5 ms a request. Do 180 a second wait?",
                (f"load 60/s for 3s {IMPATIENT}", f"load 180/s for 4s {IMPATIENT}"),
                fresh={"memory_bytes": None, "service_ms": BOOK_SERVICE_MS}, is_about_load=True),
            step("It can do 200 a second. How many of 400 does it serve?",
                f"load 400/s for 4s {IMPATIENT}", is_about_load=True),
        ),
        fixed="one server with everything in memory answers very fast.",
        broken="one server fills up, drowns in a rush, or dies with all carts.",
    ),
    2: TourPlan(
        settings={"choice": "cp"},
        steps=(
            step("Kill {a}. Does Ann still have her milk?", "kill {a}", READ, expects=(reads(b"milk"),)),
            step("Restart {a}. Where does it get the cart from?",
                "restart {a} {empty}", *stored("milk", "{a}"), *A_IS_BACK),
            step("Cut {a} off. Then Ann tries to add bread.", *MIRROR_CUT, BREAD,
                expects=(writes("failed"), have(REPLICAS, b"milk"))),
            TourStep("Try the other choice: servers that always say yes (AP).", MIRROR_CUT,
                setup=(*OPENING.lines, *stored("milk", "{a}", "{b}")), fresh={"choice": "ap"}),
            step("Ann tries to add bread again.", BREAD,
                expects=(SAVED, no_timeout, have("{front}", b"milk,bread"))),
            step("Ben adds eggs, on the other side of the cut.", "put cart:42 milk,eggs via {a} as ben",
                expects=(BEN_SAVED, have("{a}", b"milk,eggs"))),
            step("Heal the network. Which cart survives?", "heal", *stored("milk,eggs", "{front}", "{b}"),
                expects=(have(REPLICAS, b"milk,eggs"),)),
        ),
        fixed="a server can die, because all three have every cart.",
        broken="a cut stops all writes (CP), or can lose one (AP).",
    ),
    3: TourPlan(
        settings={"durable": False, "memory_bytes": None},
        nodes=range(3, NODES_MAX),
        invariants=(keys_follow_the_ring,),
        steps=(
            TourStep("Why there? Start over, with one token for each server.", (WALK,),
                setup=OPENING.lines, fresh={"vnodes": 1}, expects=(SAVED,)),
            TourStep("Let more customers in. Where does {moving} go?", ("show ring of {moving}",),
                setup=(CUSTOMERS, "put {moving} eggs"), expects=(SAVED,)),
            TourStep("Add a server. Which keys have to move?", ("add {new}",),
                setup=("show ring part=moves",), expects=(has_joined("{new}"),)),
            step("Does each server have a fair share?", SHARES),
            TourStep("Start over, and give each of them 16 tokens.", (SHARES,),
                setup=OPENING.lines, fresh={"vnodes": 16}, expects=(SAVED,)),
            TourStep("Kill {a}, the server with Ann's cart. Can she read it?", ("kill {a}", READ),
                setup=(SERVERS,), expects=(gets_no_ok("get"),)),
            step("Restart {a}. Is the cart back?", "restart {a}", READ, expects=(reads(),)),
        ),
        fixed="servers share the keys, and a new one takes only its own part.",
        broken="each key has one copy, and it dies with its server.",
    ),
    4: TourPlan(
        settings={"n": 3, "w": None, "memory_bytes": None},
        nodes=range(4, NODES_MAX + 1),
        invariants=(keys_follow_the_ring,),
        steps=(
            step("Why these three servers? Follow the cart around the ring.", WALK),
            TourStep("Kill {a}, one of the three servers with Ann's cart.", ("kill {a}",), setup=(SERVERS,)),
            step("Ann reads her cart. Does she notice anything?", READ, expects=(reads(b"milk"),)),
            step("Can she add bread?", BREAD, expects=(gets_no_ok("put"),)),
            TourStep("Start over, with six servers in three data centers.", (WALK,),
                setup=OPENING.lines, fresh={"nodes": 6, "zones": 3}, expects=(SAVED,)),
            TourStep("Data center {zone} loses power. Is the cart safe?", ("kill {mate}", "kill {a}", READ),
                setup=(SERVERS,), expects=(reads(b"milk"),)),
            step("Two of three copies are fine. Can Ann add bread?", BREAD, expects=(gets_no_ok("put"),)),
        ),
        fixed="with three copies, a cart survives a server or a data center.",
        broken="a write needs all three, so one dead server stops it.",
    ),
    5: TourPlan(
        settings=QUORUM,
        steps=(
            TourStep("Why two? Try W = 1 and R = 1. Cut {a} off, and add bread.",
                ("quorum r=1 w=1", CUT, BREAD, *stored("milk,bread", "{b}", "{c}")),
                setup=(*stored("milk", "{a}", "{b}", "{c}"), "show quorum"), expects=(SAVED, no_timeout)),
            # A replica hears its own answer first, so it's certain that the old copy counts.
            step("Ann reads her cart, and this time she asks {a}.", READ_AT_A, expects=(reads(b"milk"),)),
            step("Now W = 2 and R = 2. Ann saves her bread again.", "quorum r=2 w=2", BREAD,
                expects=(SAVED, no_timeout)),
            TourStep("Heal the network. Ann asks {a} again, and needs two answers.",
                ("heal", READ_AT_A, *stored("milk,bread", "{a}")), needs=_an_old_copy,
                expects=(reads(b"milk,bread"),)),
            step("Are 3 and 3 even better? Kill {a}. Ann saves, and reads.",
                "quorum r=3 w=3", "kill {a}", "put cart:42 milk,bread,butter {ann}", READ,
                expects=(writes("unknown"), gets_no_ok("get"))),
            TourStep("Back to 2 and 2. Ben adds eggs, but {b}'s clock is slow.",
                ("skew {b} -60m", "put cart:42 milk,bread,eggs via {b} as ben"),
                setup=("restart {a}", BREAD, "quorum r=2 w=2", SERVERS), expects=(BEN_SAVED,)),
            step("Ben looks again. Does Plum warn him?", "get cart:42 via {b} as ben",
                expects=(reads(b"milk,bread", who="Ben"),)),
        ),
        fixed="with R + W > N, a read meets the last ok, and a server can die.",
        broken="clocks pick the winner, so a wrong clock loses a write.",
    ),
    6: TourPlan(
        settings=CLOCKS,
        # Ann and Ben each write at a replica, so it's certain which server numbers which write.
        opening=step(OPENING.text, "put cart:42 milk via {a}", expects=MILK_IS_SAVED),
        steps=(
            step("Ben opens the cart too. Then Ann adds bread.",
                "get cart:42 via {b} as ben", "put cart:42 milk,bread via {a}",
                expects=(reads(b"milk", who="Ben"), SAVED, have(REPLICAS, b"milk,bread"))),
            step("Ben hasn't seen the bread, and adds eggs. Who wins?",
                "put cart:42 milk,eggs via {b} as ben", needs=ben_has_seen_only_milk,
                expects=(BEN_SAVED, have(REPLICAS, *SIBLINGS))),
            step("Ann opens her cart.", "get cart:42 via {a}", expects=(reads(*SIBLINGS),)),
            step("Ann's app merges the two carts, and writes the result.",
                "put cart:42 milk,bread,eggs via {a}", expects=(SAVED, have(REPLICAS, b"milk,bread,eggs"))),
            step("Kill {a} and {b}. No one tells the other servers.", "kill {a}", "kill {b}"),
            step("Ann reads her cart. How long does she wait?", READ, expects=(gets_no_ok("get"),)),
            step("She tries again. Has {front} learned anything?", READ, expects=(gets_no_ok("get"),)),
        ),
        fixed="if two writers don't see each other, both carts are kept.",
        broken="every request waits for the same dead servers again.",
    ),
    7: TourPlan(
        settings=CLOCKS,
        steps=(
            step("How do the other servers know that {a} is alive?", "show gossip of {a}", "wait {round}",
                expects=(sees("{front}", "{a}", "alive"),)),
            step("Cut the cable between {front} and {a}. Will {front} give {a} up?",
                "lose {front} {a} 100%", "wait {notice}", expects=(keeps_trusting("{front}", "{a}"),)),
            step("Kill {a}, and watch its number on the other servers.", *KILL_ONE,
                expects=(sees("{front}", "{a}", "failed"),)),
            TourStep("Ann adds bread. Does any server still try {a}?", (BREAD,), setup=("show servers",),
                expects=(SAVED, no_timeout)),
            TourStep("Restart {a}, with a new cable. What ends the accusations?",
                ("restart {a} {empty}", *A_IS_BACK), setup=("heal", "show gossip of {a}"),
                expects=(sees("{front}", "{a}", "alive"),)),
            TourStep("Kill {a} and {b}, two of the cart's three replicas.", KILL_TWO,
                setup=("show servers",)),
            step("Ann adds eggs. How long does she wait for her answer?", EGGS,
                expects=(writes("failed"), no_timeout)),
        ),
        fixed="each server sees whose heartbeat has stopped, so it doesn't wait.",
        broken="with two of a cart's three replicas dead, writes stop.",
    ),
    8: TourPlan(
        settings=CLOCKS | {"hints": True, "hint_ttl_ms": 60_000},
        nodes=range(4, NODES_MAX + 1),
        steps=(
            step("Kill {a} and {b}, two of the cart's three replicas.", *KILL_TWO),
            step("In chapter 7, Ann couldn't add bread now. Can she here?", BREAD,
                expects=(SAVED, hints_for("{covered}", on="{keepers}"))),
            TourStep("Restart both, and watch the hints.",
                ("restart {a} {empty}", "restart {b} {empty}", "wait until hints total = 0 {within}",
                    *A_IS_BACK, *noticed("{b}", "alive", "{front}", "{c}")), needs=_a_hint,
                expects=(have("{covered}", b"milk,bread"), hints_for("", on=""))),
            step("Kill {a} again. Then Ann adds eggs.", *KILL_ONE, EGGS, "wait until hints total = 1",
                expects=(SAVED, hints_for("{a}", on="{keeper}"))),
            TourStep("Now kill {keeper}, the stand-in with the hint.", ("kill {keeper}",), needs=_a_hint),
            step("Restart both. Does {a} get the cart this time?",
                "restart {keeper} {empty}", "restart {a} {empty}", "wait 1s", expects=(have("{a}"),)),
        ),
        fixed="stand-ins take the writes for dead replicas, and deliver them later.",
        broken="a hint can die too. Then a replica stays empty until a read.",
    ),
    9: TourPlan(
        steps=(
            TourStep("Start over: three replicas, 1,000 carts. Are they equal?",
                (trees("next"), "wait 1200ms"), fresh=ONE_TREE,
                setup=("load 2000/s for 500ms fill=cart: value=milk", "put cart:42 milk w=3",
                    "wait until keys at n2 = 1000 {compared}", "wait until keys at n3 = 1000 {compared}"),
                expects=(trees_are_equal,)),
            TourStep("Cut n3 off. Ann adds bread, and n3 misses it.",
                (CUT_N3, BREAD, "wait 200ms"), setup=("show servers",), expects=(SAVED,)),
            TourStep("Heal the network. Are the top hashes still equal?",
                ("heal", "wait until cart:42 at n3 = milk,bread {compared}"), setup=(trees("next"),),
                expects=(trees_lead_to_one_key,)),
            step("Go one level down. Which of the 16 hashes differs?", trees("level1")),
            step("Go down again, but only below that hash.", trees("level2")),
            step("Go down to the last level.", trees("level3")),
            step("Which cart is it? And how much did they send?", trees("count")),
            TourStep("Now n3 misses twenty writes. What does that cost?",
                ("heal", "wait until cart:20 at n3 = eggs {compared}", trees("level1"), trees("level2"),
                    "show trees of n3"),
                setup=(CUT_N3, "load 1000/s for 20ms fill=cart: value=eggs", "wait 200ms", trees("next"))),
            TourStep("Five servers again. Ann and Ben share a gift card of $100.",
                ("get card:7 {ann}", "get card:7 via {far} as ben"), setup=("put card:7 $100 {ann} w=3",),
                fresh={"nodes": 5}, expects=BOTH_SEE_100),
            step("Cut them apart. Ann pays $60. Can Ben still pay $70?",
                "partition {left} | {right}", "wait {notice}",
                "put card:7 $40 {ann}", "put card:7 $30 via {far} as ben", expects=(SAVED, BEN_SAVED)),
            step("Heal the network. What is left on the card?",
                "heal", "wait until hints total = 0 {within}", "wait {notice}", "get card:7 {ann}",
                expects=(reads(b"$40", b"$30"),)),
        ),
        fixed="replicas compare trees of hashes, and repair each other.",
        broken="both sides of a cut say ok, so a $100 card can pay $130.",
    ),
    10: TourPlan(
        steps=(
            TourStep("Start over: three servers, and a gift card of $100.",
                ("get card:7", "get card:7 via n3 as ben"),
                setup=(*elected("n2"), "put card:7 $100"),
                fresh={"nodes": 3, "pre_vote": True, "check_quorum": True}, expects=BOTH_SEE_100),
            step("Ann pays $60, but only if the card still has $100.", "put card:7 $40 if $100",
                expects=(SAVED,)),
            step("Ben saw $100 too. Can he still pay $70?", "put card:7 $30 via n3 as ben if $100",
                expects=(writes("failed", who="Ben"),)),
            TourStep("Kill n2, the leader. Which server takes over?",
                ("kill n2", "wait until leader != none {within}"), needs=_n2_leads),
            # The write must follow the cut at once, because a leader that hears no one steps down.
            TourStep("Restart n2, let n1 lead, and cut it off. Can Ann pay $15?", ("put card:7 $25 if $40",),
                setup=("restart n2", *elected("n1"), "partition n1 | n2 n3"), expects=(gets_no_ok("put"),)),
            step("Ben pays the last $40, on the larger side. Can he?", "put card:7 $0 via n3 as ben if $40",
                expects=(BEN_SAVED,)),
            step("Heal the network. What becomes of Ann's payment?",
                "heal", "wait until card:7 at n1 = $0 {within}"),
        ),
        fixed="one log orders all writes, so no money is spent twice.",
        broken="the smaller side of a cut can't write, and can't even read.",
    ),
}
# fmt: on
