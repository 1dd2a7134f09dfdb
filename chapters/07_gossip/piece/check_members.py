"""Checks for chapter 7: rows, time awake, one node's table, what a node sends, then a cluster that
gossips."""

from __future__ import annotations

from contextlib import suppress
from functools import partial
from itertools import accumulate, product
from math import inf
from random import Random
from types import SimpleNamespace

import members as piece
from members import AwakeClock, Members, Membership, newer
from msgspec.structs import replace

from kvlab.config import ClusterConfig
from kvlab.core import membership as reference
from kvlab.core.detectors import Belief, TimeoutDetector
from kvlab.course.checking import (
    Received,
    Seen,
    about,
    begin,
    call,
    done,
    hold,
    known_wrong,
    part,
    play,
    same,
    saw,
    true,
    watch,
)
from kvlab.course.compare import agree, for_sequences, unwatched
from kvlab.errors import OperationError, PeerRefused, PeerSilent
from kvlab.messages import Gossip, Gossiped, Member, NodeId, RingSpec, Row

N1, N2, N3, N4, N5 = (NodeId(f"n{i}") for i in range(1, 6))
N10 = NodeId("n10")
PERIOD, SUSPECT, FAIL = 100, 600, 1200
START = 50_000
"""What the wall clock shows when a node starts. A real one never shows 0."""
ALIVE, SUSPECTED, FAILED = Belief.ALIVE, Belief.SUSPECT, Belief.FAILED
GENERATIONS_WITH_IS = "do you compare generations with `is`? That works only for small numbers. Use `==`."
"""As in a message, int("30000") is another object than 30000."""


def detector(heard_ms):
    return TimeoutDetector(heard_ms, SUSPECT, FAIL)


def with_kvlabs_clock(*args):
    """Make a table that works although the reader's clock doesn't yet."""
    piece.AwakeClock = reference.AwakeClock
    return Membership(*args)


def clock_works():
    """Return whether the reader's clock is right. If it isn't, its own checks say so, not those of part 1."""
    times = list(accumulate((0, 30, 2 * PERIOD, 60_000, -4000, 30, -1), initial=START))
    ours = reference.AwakeClock(PERIOD, START)
    try:
        return list(map(AwakeClock(PERIOD, START).read, times)) == list(map(ours.read, times))
    except Exception:
        return False


def table_of_n1(generation=0, now_ms=0):
    """Make a table, and record every use of it."""
    kind = Membership if clock_works() else with_kvlabs_clock
    return watch(kind, N1, generation, 7001, PERIOD, detector, now_ms, name="table")


def row_about(rows, node):
    return next((row for row in rows if row.node == node), None)


def field_about(rows, node, field):
    return getattr(row_about(rows, node), field, None)


def nodes_in(rows):
    """Return the node of each row. The starter leaves open in which order the others follow the first."""
    nodes = [row.node for row in rows]
    return nodes[:1] + sorted(nodes[1:])


def row_in(table, node, now_ms):
    """Return the row about this node, as the table would send it."""
    return part(row_about, table.table(now_ms), node)


def sent(table, node, field, now_ms=0):
    """Return one field of that row."""
    return part(field_about, table.table(now_ms), node, field)


def keeps_its_detector(table, row, now):
    """Hear a row. Return whether its node still has the same detector."""
    before = table.entries[row.node].detector
    table.hear(row, now)
    return table.entries[row.node].detector is before


def stays_convicted(table, row, now):
    """Convict a node, and hear a row about it. Return whether it's still convicted."""
    table.entries[row.node].convicted = True
    table.hear(row, now)
    return bool(table.entries[row.node].convicted)


def accusers_of(table, node):
    return sorted(table.entries[node].accusers)


def believed(table, node, now):
    """Let the table judge. Return what it believes about this node then, however it reports that."""
    return dict(table.judge(now) or ()).get(node) or table.belief(node)


# -- generated calls -----------------------------------------------------------------------------


def some_row(random, nodes, round_):
    """Make up a row. It's often a little older than the one before, or only has other accusers."""
    node = random.choice(nodes)
    generation = max(0, round_ // 12 + random.choice((-1, 0, 0, 0, 0, 0, 1)))
    heartbeat = 8 + round_ % 12 // 4 + random.choice((0, 0, 1))
    others = sorted({N1, N3, N10, *nodes} - {node})
    accusers = tuple(one for one in others if random.random() < 0.6) if random.random() < 0.6 else ()
    age_ms = random.choice((0, 0, 30, 550, 700, 1150, 1300, 1300))
    return Row(node, generation, heartbeat, age_ms, accusers, random.random() < 0.04, 7000 + int(node[1:]))


def some_step_ms(random):
    """Make up how far the wall clock moves between two calls."""
    return random.choice((0, 30, PERIOD, PERIOD, 2 * PERIOD, 2 * PERIOD + 1, 60_000, -4000))


def same_table(table, ours, now_ms, why):
    """Compare two tables, row by row. Of a node that has left, the starter promises only some fields."""
    got, expected = table.table(now_ms), ours.table(now_ms)
    if got == expected:
        return
    true(isinstance(got, tuple) and all(isinstance(row, Row) for row in got), "a tuple of rows", got)
    same(part(nodes_in, got), nodes_in(expected), why)
    for row in expected:
        if row.left:
            for field in ("left", "generation", "address"):
                same(part(field_about, got, row.node, field), getattr(row, field), why)
        else:
            same(part(row_about, got, row.node), row, why)


def in_any_order(changes):
    return sorted(changes) if isinstance(changes, list) else changes


def both_tables():
    """Make the reader's table, and kvlab's to compare it with."""
    ours = reference.Membership(N1, 0, 7001, period_ms=PERIOD, detector=detector, now_ms=START)
    return table_of_n1(now_ms=START), ours


def some_rows(random):
    """Make up rows about other nodes, each with the time since the one before."""
    nodes = random.choice(([N2], [N2, N10]))
    return [(some_row(random, nodes, i), random.choice((0, 30, PERIOD))) for i in range(0, 36, 2)]


def hear_like_ours(steps):
    """Let both tables hear these rows, and compare them after each one."""
    table = table_of_n1(now_ms=START)
    # kvlab's table can't hear without judging. So its detectors never lose patience.
    patient = partial(TimeoutDetector, suspect_ms=inf, fail_ms=inf)
    ours = reference.Membership(N1, 0, 7001, period_ms=PERIOD, detector=patient, now_ms=START)
    now = 0
    for row, step_ms in steps:
        now += step_ms
        table.hear(row, now)
        ours.merge([row], START + now)
        why = f"the node started at {START} on the wall clock, so it has been awake for {now} ms"
        same_table(table, ours, START + now, why)


def some_calls(random):
    """Make up the life of a table: (the method, its arguments, how far the wall clock has moved)."""
    nodes = random.choice(([N2], [N2, N3], [N2, N3, N10], [N1, N2, N3], [N1]))
    calls = []
    for i in range(30):
        method = random.choices(("merge", "tick", "table", "expect", "leave"), (30, 8, 4, 1, 1))[0]
        rows = {
            row.node: row for row in (some_row(random, nodes, i) for _ in range(random.choice((1, 1, 3))))
        }
        args = {"merge": [list(rows.values())], "expect": [nodes], "leave": [random.choice(nodes)]}
        calls.append((method, args.get(method, []), some_step_ms(random)))
    return calls


def live_like_ours(calls):
    """Make these calls on both tables. Compare what each returns, and the rows in the end."""
    table, ours = both_tables()
    now_ms = START
    for method, args, step_ms in [*calls, ("table", [], 0)]:
        now_ms += step_ms
        why = f"a period is {PERIOD} ms. A detector says SUSPECT after {SUSPECT} ms, and FAILED after {FAIL}"
        if method == "table":
            same_table(table, ours, now_ms, why)
        else:
            agree(getattr(table, method), getattr(ours, method), *args, now_ms, view=in_any_order, why=why)


# -- part 1: the table ---------------------------------------------------------------------------


@about("newer")
def check_newer_prefers_the_higher_heartbeat():
    """In the same generation, only a higher heartbeat makes a row newer.

    Likely: did you write `>=` instead of `>`, or compare ages? An old heartbeat can have a low age, if the
    row came quickly.
    """
    begin()
    same(call(newer, Row(N2, 0, 5, 0), Row(N2, 0, 4, 0)), True)
    same(call(newer, Row(N2, 0, 4, 0), Row(N2, 0, 5, 0)), False)
    same(call(newer, Row(N2, 0, 5, 0), Row(N2, 0, 5, 900)), False, "both have the same heartbeat")
    same(
        call(newer, Row(N2, 0, 4, 0), Row(N2, 0, 5, 900)),
        False,
        "its age is lower, but its heartbeat is lower too",
    )


@about("newer")
def check_newer_prefers_the_higher_generation():
    """A row with a higher generation is newer, even if its heartbeat is lower.

    Likely: did you compare only heartbeats? A restarted node counts from 1 again. Until it passes its old
    count, everyone would think that it's dead.
    """
    begin()
    same(call(newer, Row(N2, 1, 1, 0), Row(N2, 0, 97, 0)), True)
    same(call(newer, Row(N2, 0, 97, 0), Row(N2, 1, 1, 0)), False)


@about("newer")
def check_newer_prefers_left():
    """In the same generation, a row that says `left` is newer than any heartbeat.

    Likely: do you compare `left` before the heartbeat? If not, an old table can bring back a node that has
    left.
    """
    begin()
    gone = Row(N2, 1, 5, 0, (), True)
    same(call(newer, gone, Row(N2, 1, 9, 0)), True)
    same(call(newer, Row(N2, 1, 9, 0), gone), False)
    same(call(newer, Row(N2, 2, 1, 0), gone), True)
    if known_wrong():
        return
    rows = [
        Row(N2, life, beat, 0, (), left)
        for life, beat, left in product((9, 10), (9, 10, 70_000), (False, True))
    ]
    for a, b in product(rows, rows):
        begin()
        same(call(newer, a, b), reference.newer(a, b))


@about("Membership.table")
def check_table_starts_with_its_own_row():
    """The first row is the node's own: age 0, no accusers, and its own address.

    Likely: did you leave out the node's own row? It's the only way for others to hear its heartbeat.
    """
    table = table_of_n1(generation=3)
    same(table.table(50), (Row(N1, 3, 0, 0, (), False, 7001),))
    table.departed = True
    gone = (
        "did you leave out `left`? It's `self.departed`. Otherwise the others never hear that you have left."
    )
    same(table.table(50), (Row(N1, 3, 0, 0, (), True, 7001),), "this node has left the cluster", gone)


@about("Membership.hear")
def check_hear_ignores_old_rows():
    """A row with an earlier heartbeat or generation changes nothing, however low its age.

    Likely: did you store every row that comes? A node that slept still has an old table. It would bring dead
    nodes back to life.
    """
    table = table_of_n1()
    table.hear(Row(N2, 1, 5, 0), 0)
    table.hear(Row(N2, 1, 4, 0), 100)
    table.hear(Row(N2, 0, 9, 0), 100)
    table.hear(Row(N2, 1, 5, 0), 100)
    same(
        row_in(table, N2, 100),
        Row(N2, 1, 5, 100),
        "the table still has heartbeat 5, which was heard 100 ms ago",
    )
    table.hear(Row(N2, 0, 5, 0, (N3,)), 100)
    same(
        sent(table, N2, "accusers"),
        (),
        "the accusation is about an earlier generation, with the same heartbeat number",
        likely=(
            "did you compare only the heartbeat before you added the accusers? The generation must be "
            "the same too. An old row changes nothing."
        ),
    )


@about("Membership.table", "Membership.hear")
def check_table_sends_the_age_of_now():
    """The table passes on what the node has heard, with the age that it has now.

    Likely: did you send the age as it came, or start again at 0? Then a dead node looks fresh for as long as
    others pass on its row. And `hear` has to tell the detector that the heartbeat came `age_ms` ago.
    """
    table = table_of_n1()
    table.hear(Row(N2, 0, 5, 250, (), False, 7002), 100)
    row = row_in(table, N2, 200)
    true(
        row is None or type(row.accusers) is tuple,
        "a row with a tuple of accusers",
        row,
        likely="did you send the entry's set? A row needs a sorted tuple of accusers.",
    )
    same(row, Row(N2, 0, 5, 350, (), False, 7002), "its age was 250 at time 100, so it's 350 at time 200")
    table = table_of_n1(now_ms=START)
    table.hear(Row(N2, 0, 5, 0), 0)
    wall = "does `table` calculate with `now_ms`? That's the wall clock. Use `self.clock.read(now_ms)`."
    same(row_in(table, N2, START + 50), Row(N2, 0, 5, 50), "the node has been awake for 50 ms", wall)
    age_ms = sent(table, N2, "age_ms", START + 99.75)
    whole = "did you round the age? Use `round`. A row with a fraction in it can't be sent."
    true(type(age_ms) is int and age_ms == 100, "100", age_ms, "99.75 ms, rounded", whole)


@about("Membership.hear")
def check_hear_resets_the_age_for_a_later_heartbeat():
    """A later heartbeat replaces the row, and tells the detector when it came.

    Likely: did you tell the detector? The heartbeat came at `now - row.age_ms`, not at `now`: the row
    was on its way for a while.
    """
    table = table_of_n1()
    table.hear(Row(N2, 0, 5, 0), 0)
    table.hear(Row(N2, 0, 8, 30), 100)
    same(row_in(table, N2, 150), Row(N2, 0, 8, 80), "heartbeat 8 was heard 30 ms before time 100")
    table.hear(Row(N2, 0, 9, 120), 160)
    same(
        row_in(table, N2, 160),
        Row(N2, 0, 9, 90),
        "heartbeat 8 was heard at time 70, so heartbeat 9 can't have been earlier",
        likely=(
            "did you tell the detector a time before its `heard_ms`? A node that slept can pass on a "
            "wrong age. Use the later of the two times."
        ),
    )
    new = "do you make a new detector for each heartbeat? Then it can't learn how often they come."
    same(call(keeps_its_detector, table, Row(N2, 0, 10, 0), 200), True, likely=new)


@about("Membership.hear")
def check_hear_starts_a_new_entry_for_a_new_generation():
    """After a restart, a node gets a new entry, without the old accusers.

    Likely: did you compare only heartbeats? The new generation starts at 1, which looks older than 97.
    """
    table = table_of_n1()
    table.hear(Row(N2, 0, 97, 0, (N3,)), 0)
    table.hear(Row(N2, 1, 1, 0), 100)
    same(row_in(table, N2, 100), Row(N2, 1, 1, 0), "no node has accused the new generation")
    same(call(keeps_its_detector, table, Row(N2, 2, 1, 0), 100), False, "a new generation gets a new one")
    same(call(stays_convicted, table, Row(N2, 3, 1, 0), 100), False, "a new Entry isn't convicted")


@about("Membership.hear")
def check_accusations_end_with_the_next_heartbeat():
    """After any rows, the table has the newest one of each node, with the accusers of that heartbeat.

    Likely: do you keep the accusers of earlier heartbeats? Sooner or later, each node has accused every
    other one once. Then a healthy node would be marked as failed.
    """
    table = table_of_n1()
    table.hear(Row(N3, 0, 5, 0, (N2,)), 0)
    table.hear(Row(N3, 0, 6, 0), 100)
    same(sent(table, N3, "accusers", 100), (), "n2 accused heartbeat 5, and may have heard heartbeat 6 since")
    table.hear(Row(N3, 0, 5, 0, (N2,)), 200)
    same(sent(table, N3, "accusers", 200), (), "this row is old: it's about heartbeat 5")
    table.hear(Row(N3, 0, 7, 0, (N5,)), 300)
    for accuser in (N4, N1, N2):
        table.hear(Row(N3, 0, 7, 0, (accuser,)), 300)
    same(
        sent(table, N3, "accusers"),
        (N1, N2, N4, N5),
        "all four accuse heartbeat 7",
        likely="did you add the new accusers to the ones that you had? Sort them when you send the row.",
    )
    again = "did you set `convicted` back to False? If not, a node that failed once fails again too early."
    same(call(stays_convicted, table, Row(N3, 0, 8, 0), 300), False, likely=again)
    if not known_wrong():
        for_sequences(some_rows, hear_like_ours, 30)


# -- part 2: the judgment ------------------------------------------------------------------------


@about("Membership.judge")
def check_judge_accuses_a_silent_node():
    """A node that is silent for too long becomes SUSPECT, and this node is among its accusers.

    Likely: did you add `self.me` to the accusers? The others need your accusation before the node can be
    marked as failed.
    """
    table = table_of_n1()
    table.hear(Row(N2, 0, 5, 0), 0)
    table.hear(Row(N3, 0, 9, 0), 700)
    same(
        call(believed, table, N2, 700),
        SUSPECTED,
        "n2 was silent for 700 ms",
        "does `judge` ask the detector of each entry?",
    )
    same(call(accusers_of, table, N2), [N1])


@about("Membership.judge")
def check_judge_reports_only_changes():
    """judge returns only the nodes about which the belief has changed.

    Likely: do you compare the new belief with `entry.belief`, and then store it there? Report a node that is
    alive again, too.
    """
    table = table_of_n1()
    table.hear(Row(N2, 0, 5, 0), 0)
    unchanged = "does `judge` return all nodes? Return only those about which the belief has changed."
    same(table.judge(599), [], "nothing has changed", unchanged)
    early = "do you check that the detector's opinion is FAILED? SUSPECT isn't enough."
    same(table.judge(600), [(N2, SUSPECTED)], "n2 was silent for only 600 ms of 1200", early)
    same(table.judge(800), [], "this was reported already")
    table.hear(Row(N2, 0, 6, 0), 850)
    same(table.judge(850), [(N2, ALIVE)])


@about("Membership.hear", "Membership.judge")
def check_judge_reports_a_restarted_node():
    """If a failed node restarts, `judge` reports that it's alive.

    Likely: did you make the new entry with ALIVE? Then `judge` sees no change and reports nothing. Keep the
    old entry's belief.
    """
    table = table_of_n1()
    table.hear(Row(N2, 0, 5, 0), 0)
    only_n1 = "which nodes have to accuse n2? Only the living ones, and here that's n1 alone."
    same(table.judge(1200), [(N2, FAILED)], "n1 is the only living node, and accuses n2", only_n1)
    table.hear(Row(N2, 1, 0, 0), 1300)
    same(table.judge(1300), [(N2, ALIVE)])


@about("Membership.judge")
def check_judge_ignores_accusers_of_a_node_it_has_heard():
    """If this node has heard from another one lately, it's ALIVE, even if others accuse it.

    Likely: did you suspect every node that has accusers? Then one node with a bad cable could make everyone
    else suspect n2.
    """
    table = table_of_n1()
    table.hear(Row(N2, 0, 5, 0, (N3,)), 0)
    same(table.judge(100), [])
    same(sent(table, N2, "accusers"), (N3,), "pass on n3's accusation, but don't add n1's")


@about("Membership.judge")
def check_one_accuser_is_not_enough():
    """A node isn't FAILED while another living node doesn't accuse it.

    Likely: did you return FAILED as soon as your own detector does? Maybe only your own cable is broken.
    """
    table = table_of_n1()
    table.hear(Row(N3, 0, 5, 0), 0)
    table.hear(Row(N2, 0, 50, 0), 5000)
    same(call(believed, table, N3, 5000), SUSPECTED, "n2 is alive and hasn't accused n3")


@about("Membership.judge")
def check_all_living_nodes_mark_a_node_as_failed():
    """A node is FAILED if it was silent for long enough and all living nodes accuse it.

    Likely: is a majority enough in your code? If one living node still hears n4, then n4 is alive.
    """
    for accusers, belief in (((N2, N3), SUSPECTED), ((N2, N3, N5), FAILED)):
        table = table_of_n1()
        table.hear(Row(N4, 0, 5, 0, accusers), 0)
        for node in (N2, N3, N5):
            table.hear(Row(node, 0, 50, 0), 5000)
        why = "now n1, n2, n3 and n5 all accuse n4" if N5 in accusers else "n5 is alive and hasn't accused n4"
        same(call(believed, table, N4, 5000), belief, why)


@about("Membership.judge")
def check_dead_nodes_do_not_have_to_accuse():
    """Only living nodes have to accuse. Don't wait for the silent ones.

    Likely: do you wait for every node in the table? If two nodes die together, neither can accuse the other,
    so neither would ever be FAILED.
    """
    table = table_of_n1()
    table.hear(Row(N2, 0, 5, 0), 0)
    table.hear(Row(N3, 0, 5, 0), 0)
    same(table.judge(1200), [(N2, FAILED), (N3, FAILED)])


@about("Membership.judge")
def check_extra_accusers_do_not_matter():
    """A node can accuse another one and then die itself. That changes nothing.

    Likely: did you compare the two sets with `==`? All living nodes must be among the accusers, but there
    can be more accusers: `living <= accusers`.
    """
    table = table_of_n1()
    table.hear(Row(N2, 0, 5, 0, (N3,)), 0)
    table.hear(Row(N3, 0, 5, 0), 0)
    same(table.judge(1200), [(N2, FAILED), (N3, FAILED)], "n3 accused n2, and is now silent itself")
    table = table_of_n1()
    table.hear(Row(N2, 0, 5, 0, (N3,)), 0)
    table.hear(Row(N4, 0, 5, 0), 1200)
    counted = (
        "do you count the accusers? A dead one can't take the place of a living one: `living <= accusers`."
    )
    same(table.judge(1200), [(N2, SUSPECTED)], "n3 accused n2, but the living n4 hasn't", counted)


@about("Membership.judge")
def check_suspect_has_time_until_the_fail_limit():
    """A node isn't FAILED before the detector says so, even if all other nodes accuse it.

    Likely: do you check that the detector's opinion is FAILED? SUSPECT isn't enough.
    """
    table = table_of_n1()
    table.hear(Row(N2, 0, 50, 0), 700)
    table.hear(Row(N3, 0, 5, 0, (N2,)), 0)
    same(table.judge(700), [(N3, SUSPECTED)], "all accuse it, but it was silent for only 700 ms of 1200")


@about("Membership.hear", "Membership.judge")
def check_failed_node_stays_failed_until_its_next_heartbeat():
    """A node stays FAILED until its next heartbeat. Then it's ALIVE.

    Likely: do you set `convicted` back to False in `judge`? A new node joins and hasn't accused anyone yet.
    That must not bring back the dead one.
    """
    table = table_of_n1()
    table.hear(Row(N3, 0, 5, 0), 0)
    same(table.judge(1200), [(N3, FAILED)])
    table.hear(Row(N2, 0, 1, 0), 1300)
    same(table.judge(1300), [], "n2 has just joined and knows nothing about n3")
    table.hear(Row(N3, 0, 6, 0), 1400)
    same(table.judge(1400), [(N3, ALIVE)])


@about("Membership.hear")
def check_old_table_does_not_revive_a_failed_node():
    """A row with the same heartbeat and no accusers doesn't make a failed node alive.

    Likely: did you forget your accusers because the row has none? The heartbeat is still the same, so they
    stay.
    """
    table = table_of_n1()
    table.hear(Row(N3, 0, 5, 0), 0)
    same(table.judge(1200), [(N3, FAILED)])
    table.hear(Row(N3, 0, 5, 0), 1200)
    same(table.judge(1200), [])
    same(sent(table, N3, "accusers"), (N1,))


@about("Membership.judge")
def check_node_that_left_is_never_accused():
    """A node that has left is LEFT, even if it's silent. The others don't wait for its accusation.

    Likely: did you ask the detector about a node that has left? It's silent, of course, and you would mark
    it as failed.
    """
    table = table_of_n1()
    table.hear(Row(N2, 0, 5, 0, (), True), 0)
    table.hear(Row(N3, 0, 5, 0), 0)
    same(table.judge(1200), [(N2, Belief.LEFT), (N3, FAILED)])
    same(sent(table, N2, "accusers"), ())


@about("AwakeClock.read")
def check_awake_clock_counts_short_steps():
    """A step of up to two periods counts as it is.

    Likely: did you add one period for each reading? The clock is read with every message, so several times
    per period.
    """
    clock = watch(AwakeClock, 100, 5000, name="clock")
    awake_ms = clock.read(5000)
    wall = "did you return the time on the wall clock? Return how long the node has been awake."
    same(awake_ms, 0, "no time has passed since the start", wall if awake_ms == 5000 else "")
    same(clock.read(5030), 30)
    same(clock.read(5100), 100)
    same(clock.read(5300), 300, "a busy machine can need two periods for a step")


@about("AwakeClock.read")
def check_awake_clock_skips_time_asleep():
    """A step of more than two periods means that the node was asleep. It counts as one period.

    Likely: did you add the whole step, or nothing? Add one period. If a minute of sleep counted, the node
    would think that everyone else is dead.
    """
    clock = watch(AwakeClock, 100, 5000, name="clock")
    same(clock.read(5100), 100)
    same(clock.read(65100), 200, "the node slept for a minute, and that counts as one period")
    same(
        clock.read(65150),
        250,
        "the next step starts where the last one ended",
        likely=(
            "did you skip `now_ms` after a long step? Remember it after every reading. Otherwise the "
            "next step is too long as well."
        ),
    )
    same(clock.read(65400), 350, "250 ms are more than two periods")


def read_like_ours(steps_ms):
    for period_ms in (PERIOD, 30):
        clock, ours = (
            watch(AwakeClock, period_ms, START, name="clock"),
            reference.AwakeClock(period_ms, START),
        )
        for now_ms in accumulate(steps_ms, initial=START):
            agree(clock.read, ours.read, now_ms)


@about("AwakeClock.read")
def check_awake_clock_goes_on_after_it_is_set_back():
    """If the clock is set back, that step counts as one period. The next step counts as usual.

    Likely: did you remember `now_ms` after the step back? If you don't, your clock stops until
    `now_ms` has caught up, and you notice no dead node.
    """
    clock = watch(AwakeClock, 100, 5000, name="clock")
    same(clock.read(5100), 100)
    same(clock.read(1100), 200)
    same(clock.read(1150), 250)
    same(clock.read(1149), 350, "the clock was set back by 1 ms, and that counts as one period too")
    if not known_wrong():
        for_sequences(lambda random: [some_step_ms(random) for _ in range(8)], read_like_ours, 20)


@about("Membership.hear_of_me")
def check_accused_node_raises_its_heartbeat():
    """If this node is accused, it raises its heartbeat above the accused one.

    Likely: did you skip the row about yourself? You know that you're alive. The others only know it from
    your next heartbeat.
    """
    table = table_of_n1()
    table.hear_of_me(Row(N1, 0, 0, 700, (N2,)))
    same(sent(table, N1, "heartbeat"), 1, "the accusation was about heartbeat 0")
    table.hear_of_me(Row(N1, 0, 0, 700, (N2, N3)))
    same(sent(table, N1, "heartbeat"), 1, "heartbeat 1 is already higher than the accused one")
    table.hear_of_me(Row(N1, 0, 4, 0))
    same(
        sent(table, N1, "heartbeat"),
        4,
        "the others know heartbeat 4, so this node must not be behind it",
        likely=(
            "did you raise the heartbeat only if there are accusers? After a restart, a node may have "
            "forgotten its count. Take the row's heartbeat if it's higher."
        ),
    )
    table.hear_of_me(Row(N1, 0, 2, 900, (N2,)))
    same(
        sent(table, N1, "heartbeat"),
        4,
        "this accusation is old: heartbeat 4 is already higher",
        likely=(
            "did you always take the row's heartbeat plus 1? An old accusation must not set this node back. "
            "Use the higher of the two."
        ),
    )
    table = table_of_n1(generation=30000)
    table.hear_of_me(Row(N1, int("30000"), 4, 0))
    same(sent(table, N1, "heartbeat"), 4, likely=GENERATIONS_WITH_IS)


@about("Membership.hear_of_me")
def check_node_with_a_forgotten_generation_takes_the_next():
    """If others know a later generation of this node, it takes the next one after that.

    Likely: did you take the row's generation without adding 1? With heartbeat 0, your own row then looks
    older than the one that the others have.
    """
    table = table_of_n1()
    table.hear_of_me(Row(N1, 4, 97, 0))
    same(row_in(table, N1, 0), Row(N1, 5, 0, 0, (), False, 7001))
    table.hear_of_me(Row(N1, 2, 200, 0, (N2,)))
    same(
        row_in(table, N1, 0),
        Row(N1, 5, 0, 0, (), False, 7001),
        "this row is about an earlier generation, so it changes nothing",
        likely=(
            "did you raise the heartbeat without comparing generations? An earlier generation doesn't "
            "matter: yours is newer anyway."
        ),
    )
    table.hear_of_me(Row(N1, 2, 200, 0, (), True))
    same(
        row_in(table, N1, 0),
        Row(N1, 5, 0, 0, (), False, 7001),
        "an earlier generation has left, and that's true",
        likely=(
            "did you look at `left` without comparing generations? Then your generation goes backwards, "
            "and the others ignore you."
        ),
    )


@about("Membership.hear_of_me")
def check_node_denies_that_it_has_left():
    """If others say that this node has left, but it hasn't, it starts a new generation.

    Likely: did you ignore `left` in the row about yourself? Others ignore every heartbeat of a generation
    that has left.
    """
    table = table_of_n1(generation=2)
    table.hear_of_me(Row(N1, 2, 30, 0, (), True))
    same(row_in(table, N1, 0), Row(N1, 3, 0, 0, (), False, 7001))
    table.leave(N1, 0)
    table.hear_of_me(Row(N1, 3, 0, 0, (), True))
    same(
        sent(table, N1, "generation"),
        3,
        "now it really has left",
        likely=(
            "did you check `self.departed`? Without it, a node that really leaves comes back at once, "
            "in a new generation."
        ),
    )
    table = table_of_n1(generation=30000)
    table.hear_of_me(Row(N1, int("30000"), 4, 0, (), True))
    same(sent(table, N1, "generation"), 30001, likely=GENERATIONS_WITH_IS)


@about("Membership.tick", "Membership.merge")
def check_merge_reads_rows_and_tick_raises_the_heartbeat():
    """merge reads each row, and tick raises the heartbeat. Both call `judge` with the time awake.

    Likely: did you give the row about this node to `hear`? Then the node has an entry for itself. Give it to
    `hear_of_me`.
    """
    wall = "does `{}` pass on `now_ms`? That's the wall clock. Pass on `self.clock.read(now_ms)`."
    table = table_of_n1(now_ms=START)
    table.hear(Row(N2, 0, 1, 0), 0)
    same(table.tick(START + 100), [], "n2 was heard 100 ms ago", wall.format("tick"))
    same(table.merge([], START + 150), [], "n2 was heard 150 ms ago", wall.format("merge"))
    table.merge([Row(N1, 0, 1, 0, (N2,)), Row(N3, 0, 1, 650)], START + 200)
    same(part(nodes_in, table.table(START + 200)), [N1, N2, N3])
    table.merge([Row(Received(N1), 0, 1, 0)], START + 200)
    name = "do you compare names with `is`? A name in a new message is another object. Use `==`."
    same(part(nodes_in, table.table(START + 200)), [N1, N2, N3], likely=name)
    for_sequences(some_calls, live_like_ours, 80)


# -- part 3: the rounds --------------------------------------------------------------------------


HANDED_OVER = []
"""What an env was given for later. It is held here, since what is let go without having run looks to the
grader like a forgotten await."""


class Alone:
    """The Env of a node whose peers are scripted: each answers what the check says. Work for later is
    only collected."""

    me, generation, address = N1, 0, 7001

    def __init__(self):
        self.answers = {}
        self.random = Random(1)
        self.left_for_later, self.asked = [], []
        self.time_ms, self.believed = START, []

    def will_answer(self, peer, rows):
        """Let this peer answer with these rows. None: it refuses. The other peers don't answer."""
        self.answers[peer] = PeerRefused(peer, "Busy", "not now") if rows is None else Gossiped(RING, rows)

    def wait(self, ms):
        self.time_ms += ms

    def now_ms(self):
        return self.time_ms

    def note(self, event, peer, belief, told_by=""):
        self.believed.append((peer, belief))

    def reach(self, peer, address):
        return

    def later(self, work):
        self.left_for_later.append(work)
        HANDED_OVER.append(work)

    async def ask(self, peer, request, timeout_ms=None):
        self.asked.append((peer, request))
        answer = self.answers.get(peer) or PeerSilent(peer, 500)
        if isinstance(answer, Exception):
            raise answer
        return answer


RING = RingSpec(1, tuple(map(Member, (N1, N2, N3, N4))), 16)


def members_of_n1(env, fanout):
    """Make n1 without a cluster. It knows n2, n3 and n4 by name."""
    while HANDED_OVER:
        HANDED_OVER.pop().close()
    transfer = SimpleNamespace(ring=RING, learn=lambda ring: None)
    config = ClusterConfig(stage=7, gossip_ms=PERIOD, suspect_ms=SUSPECT, fail_ms=FAIL, fanout=fanout)
    members = Members(env, config, transfer)
    env.left_for_later.clear()  # the loop that calls round
    return members


def alone(fanout=2):
    env = watch(Alone, name="env")
    return env, watch(members_of_n1, env, fanout, name="members", after=env)


def asked_in_a_round(members):
    """Do a round, and the exchanges that it leaves for later. Return the nodes that they ask, sorted."""
    env = members.env
    env.asked.clear()

    async def whole_round():
        await members.round()
        while env.left_for_later:
            with suppress(OperationError):  # another check is about silent peers
                await env.left_for_later.pop(0)

    done(whole_round())
    return sorted(peer for peer, _ in env.asked)


def asked_in_rounds(members, count):
    """Return the nodes that are asked in any of so many rounds, sorted."""
    return sorted({peer for _ in range(count) for peer in asked_in_a_round(members)})


def heartbeats(said):
    """Return the heartbeat of each node in a Gossip or a Gossiped."""
    return {row.node: row.heartbeat for row in said.rows}


def epoch_of_the_ring(said):
    return said.ring.epoch


def some_news(random):
    """Make up what n1 hears between its rounds: nodes join, fail, leave and come back. None: nothing."""
    nodes = [N2, N3, N4, N5, N10]
    rows = [replace(some_row(random, nodes, i), left=random.random() < 0.4) for i in range(0, 36, 3)]
    return [random.choice((row, row, None)) for row in rows]


def only_the_living(members, asked, others):
    """Name the mistake, if the rounds have left out nodes, and all of those are suspected or failed."""
    left_out = [node for node in others if node not in asked]
    if not left_out or any(unwatched(members).membership.belief(node) == ALIVE for node in left_out):
        return ""
    return Seen(
        "did you pick only from the living nodes? Pick suspected and failed ones too. After a partition, "
        "each half thinks that the other is dead. If neither half speaks first, they never find out."
    )


def take_turns(fanout, news):
    _, members = alone(fanout)
    others = [N2, N3, N4]
    for row in [*news, None]:
        if row is not None:
            members.hear(Gossiped(RING, (row,)))
            others = sorted(members.membership.others())
        asked, count = call(asked_in_a_round, members), min(fanout, len(others))
        twice = "you picked a node twice. `random.choices` can do that, and `random.sample` can't."
        everyone = (
            "did you send your table to all nodes? With a thousand, that's a million messages per round."
        )
        true(
            len(asked) == len(set(asked) & set(others)) == count,
            f"{count} different nodes of {others}",
            asked,
            likely=saw(len(set(asked)) < len(asked) and count == len(asked), twice)
            or saw(asked == others, everyone)
            or only_the_living(members, asked, others),
        )
    # By chance, one of five nodes is left out of 100 rounds once in a billion times.
    asked = call(asked_in_rounds, members, 100 // fanout)
    always = "do you pick the same nodes again and again? If they are dead, you never hear any news."
    likely = only_the_living(members, asked, others) or saw(len(asked) == fanout, always)
    same(asked, others, "each node must get its turn", likely)


@about("Members.round")
def check_round_gives_each_node_its_turn():
    """round starts exchanges with `fanout` different nodes. Sooner or later, each node gets its turn."""
    for fanout in (2, 1, 3):
        for_sequences(some_news, partial(take_turns, fanout), 2)


@about("Members.round")
def check_round_picks_all_if_there_are_few():
    """If there are fewer other nodes than `fanout`, round picks all of them.

    Likely: `random.sample` raises an error if you ask for more than there are. Use `min(self.config.fanout,
    len(others))`.
    """
    _, members = alone(fanout=5)
    same(call(asked_in_a_round, members), [N2, N3, N4])
    members.hear(Gossiped(RING, tuple(Row(node, 0, 1, 0, (), True) for node in (N2, N3, N4))))
    same(call(asked_in_a_round, members), [], "all others have left")


def heartbeats_sent_in_a_round(members):
    """Return n1's own heartbeat in each table that it sends."""
    asked_in_a_round(members)
    return [request.rows[0].heartbeat for _, request in members.env.asked]


@about("Members.round")
def check_round_raises_the_heartbeat():
    """Each round raises the heartbeat by one, before the table is sent.

    Likely: did you call `tick` first? Without it, you send the same old table again and again.
    """
    _, members = alone()
    for heartbeat in (1, 2):
        sent = call(heartbeats_sent_in_a_round, members)
        true(set(sent) == {heartbeat}, f"each table has heartbeat {heartbeat}", sent)


@about("Members.round")
def check_round_reports_changed_beliefs():
    """round reports the changes that `tick` returns.

    Likely: did you pass the list from `tick` to `self.tell`? The lab shows these changes.
    """
    env, members = alone()
    for _ in range(3):
        env.wait(2 * PERIOD)
        call(asked_in_a_round, members)
    same(env.believed, [(N2, SUSPECTED), (N3, SUSPECTED), (N4, SUSPECTED)], "no heartbeat came for 600 ms")


@about("Members.round")
def check_round_does_not_wait():
    """round returns at once. The exchanges run in the background.

    Likely: did you write `await self.exchange(peer)`? Each dead peer then delays your heartbeat until the
    timeout, and soon the others think that you are dead.
    """
    env, members = alone()
    same(call(asked_before_round_returns, members), 0, "an exchange begins when `self.env.later` runs it")
    same(call(left_for_later, env), 2, "one for each exchange")


def asked_before_round_returns(members):
    done(members.round())
    return len(members.env.asked)


def left_for_later(env):
    return len(env.left_for_later)


@about("Members.round")
def check_round_picks_failed_nodes_too():
    """Failed nodes can be picked like all others.

    Likely: did you pick only from the living nodes? After a partition, each half thinks that the other is
    dead. If neither half speaks first, they never find out.
    """
    env, members = alone(fanout=3)
    members.hear(Gossiped(RING, (Row(N2, 0, 1, 9000, (N3, N4)),)))
    same(env.believed, [(N2, FAILED)])
    same(call(asked_in_a_round, members), [N2, N3, N4])


def sent_in_an_exchange(members, peer):
    """Do an exchange. Return (peer, the kind of request, the heartbeats in it) for each request."""
    members.env.asked.clear()
    done(members.exchange(peer))
    return [
        (to, type(request).__name__, {row.node: row.heartbeat for row in getattr(request, "rows", ())})
        for to, request in members.env.asked
    ]


@about("Members.exchange")
def check_exchange_sends_a_table_and_reads_the_answer():
    """exchange sends what this node knows, and takes what is new in the answer.

    Likely: did you use the answer? Pass it to `self.hear`. Without it, news spreads much more slowly.
    """
    env, members = alone()
    env.will_answer(N2, (Row(N2, 0, 7, 0), Row(N3, 0, 9, 10)))
    same(call(sent_in_an_exchange, members, N2), [(N2, "Gossip", {N1: 0, N2: 0, N3: 0, N4: 0})])
    known = {N1: 0, N2: 7, N3: 9, N4: 0}
    same(part(heartbeats, members.what_i_know()), known)
    same(call(sent_in_an_exchange, members, N2), [(N2, "Gossip", known)], "now it knows more")


@about("Members.exchange")
def check_exchange_ignores_a_silent_peer():
    """If the peer doesn't answer or refuses, exchange changes nothing and raises nothing.

    Likely: did you catch OperationError? Don't mark the peer as failed either: one missing answer proves
    nothing.
    """
    env, members = alone()
    before = members.what_i_know()
    first = call(sent_in_an_exchange, members, N2)
    env.will_answer(N2, None)
    same(call(sent_in_an_exchange, members, N2), first, "n2 didn't answer before, but it may now")
    same(members.what_i_know(), before)
    same(env.believed, [])


@about("Members.on")
def check_on_reads_the_table_before_it_answers():
    """on takes what is new in the request first, and then answers with its table.

    Likely: did you call `self.hear(request)` before you made the answer? Otherwise the answer is already
    old.
    """
    _, members = alone()
    answer = done(members.on(N2, Gossip(RING, (Row(N2, 0, 7, 0), Row(N3, 0, 9, 10)))))
    true(isinstance(answer, Gossiped), "a Gossiped", answer)
    same(part(heartbeats, answer), {N1: 0, N2: 7, N3: 9, N4: 0})
    old_ring = replace(RING, epoch=0)
    answer = done(members.on(N2, Gossip(old_ring, ())))
    same(part(epoch_of_the_ring, answer), 1, "n2 has an old ring, so it needs yours")


# -- in a cluster --------------------------------------------------------------------------------


def check_cluster_notices_a_death_and_a_restart():
    """In a cluster, all nodes notice that one has died, and that it's back."""
    play("""
        cluster stage=7 nodes=5 gossip=100ms suspect=600ms fail=1200ms seed=7
        wait    1s
        kill    n3
        wait    until n1 sees n3 = suspect within 2s
        wait    until n1 sees n3 = failed within 2s
        wait    until n5 sees n3 = failed within 1s
        expect  n1 sees n2 = alive
        expect  n5 sees n4 = alive
        restart n3
        wait    until n1 sees n3 = alive within 1s
        wait    until n5 sees n3 = alive within 1s
    """)


@about("Membership.table", "Membership.hear")
def check_one_cut_cable_harms_no_node():
    """If only the cable between n1 and n3 is cut, both stay ALIVE: the others pass on their heartbeats."""
    play("""
        cluster stage=7 nodes=5 gossip=100ms suspect=600ms fail=1200ms seed=7
        wait    1s
        lose    n1 n3 100%
        wait    3s
        expect  n1 sees n3 = alive
        expect  n3 sees n1 = alive
    """)


@about("AwakeClock.read", "Membership.tick", "Membership.merge")
def check_paused_node_accuses_no_node():
    """A node that was paused for ten seconds still believes that the others are alive.

    Likely: do you measure silence with the wall clock? Use `self.clock.read(now_ms)`: it leaves out the time
    asleep.
    """
    play("""
        cluster stage=7 nodes=4 gossip=100ms suspect=600ms fail=1200ms seed=7
        wait    1s
        partition n1 | n2 n3 n4
        pause   n1
        wait    until n2 sees n1 = failed
        wait    10s
        heal
        resume  n1
        expect  n1 sees n2 = alive
        expect  n1 sees n3 = alive
        wait    200ms
        expect  n1 sees n4 = alive
        wait    until n2 sees n1 = alive within 1s
    """)


@about("Membership.hear_of_me")
def check_wiped_node_comes_back():
    """A node that has lost its data, and its generation, is alive again for the others within a second."""
    play("""
        cluster stage=7 nodes=4 gossip=100ms suspect=600ms fail=1200ms seed=7
        wait    5s
        kill    n2
        wait    until n1 sees n2 = failed
        restart n2 empty
        skew    n2 -1m
        wait    until n1 sees n2 = alive within 1s
        wait    until n3 sees n2 = alive within 1s
    """)


@about("Members.round")
def check_both_sides_of_a_partition_find_each_other():
    """After a partition, both sides find each other again.

    Likely: did you pick only living nodes in `round`? Each side thinks that the other is dead. One of them
    has to speak first.
    """
    play("""
        cluster stage=7 nodes=4 gossip=100ms suspect=600ms fail=1200ms seed=7
        wait    1s
        partition n1 n2 | n3 n4
        wait    until n1 sees n3 = failed
        wait    until n4 sees n2 = failed
        expect  n1 sees n2 = alive
        heal
        wait    until n1 sees n3 = alive within 1s
        wait    until n4 sees n2 = alive within 1s
    """)


@about("Members.round")
def check_dead_nodes_do_not_delay_heartbeats():
    """Half of the nodes are dead, and timeouts are long. Still, no living node is suspected.

    Likely: did you `await` the exchanges in `round`? Then each dead peer delays your heartbeat. Use
    `self.env.later`.
    """
    play("""
        cluster stage=7 nodes=6 gossip=100ms suspect=1s fail=2s timeout=3s seed=7
        wait    1s
        kill    n4
        kill    n5
        kill    n6
        wait    until n1 sees n6 = failed within 5s
        wait    1s
        expect  n1 sees n2 = alive
        expect  n2 sees n3 = alive
        expect  n3 sees n1 = alive
    """)


def check_it_keeps_the_promises_of_stage_7():
    """With many clients and many faults, your nodes keep all promises of stage 7."""
    hold(ClusterConfig(stage=7, nodes=4, n=3, r=2, w=2, timeout_ms=200, gossip_ms=400), 2)
