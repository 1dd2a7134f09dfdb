"""Checks for chapter 6: clocks, contexts, writes and merges, then a cluster that runs on them."""

from __future__ import annotations

from functools import partial, reduce

from clocks import (
    compacted,
    contains,
    descends,
    incremented,
    joined,
    merged,
    merged_clocks,
    next_dot,
    order,
    with_dot,
    written,
)
from msgspec.structs import replace

from kvlab.config import ClusterConfig
from kvlab.copies import NOTHING, Actor, Context, Dot, Sibling, Siblings
from kvlab.core import clocks as reference
from kvlab.core.clocks import Order
from kvlab.course.checking import (
    Received,
    about,
    begin,
    call,
    hold,
    known_wrong,
    part,
    play,
    same,
    saw,
    true,
)
from kvlab.course.compare import for_sequences

X, Y, Z = map(Actor, ("x", "y", "z"))
ACTORS = tuple(map(Actor, ("n1", "n10", "n2")))
"""The actors of generated calls. As in a real cluster, one name begins with another."""


def alone(function, *args):
    """Forget the earlier calls, then call. A failure shows only this call."""
    begin()
    return call(function, *args)


def some_writes(random):
    """Make up what two clients have seen: (client, dot, whether it has also seen all writes before it)."""
    actors, counts = (
        random.choice((ACTORS, ACTORS[:2], ACTORS[:1])),
        random.choice((range(1, 6), range(8, 13))),
    )
    return [
        (random.randrange(2), Dot(random.choice(actors), random.choice(counts)), random.random() < 0.3)
        for _ in range(random.randint(2, 10))
    ]


def for_contexts(compare):
    """Call `compare` with generated pairs of contexts."""

    def run(writes):
        contexts = [NOTHING, NOTHING]
        for client, dot, all_before in writes:
            seen = Context(((dot.actor, dot.count),)) if all_before else reference.with_dot(NOTHING, dot)
            contexts[client] = reference.joined(contexts[client], seen)
        compare(*contexts)

    for_sequences(some_writes, run, 80)


def for_clocks(compare):
    """Call `compare` with generated pairs of clocks. Each count is the highest in a context."""

    def clock_of(context):
        return reference.merged_clocks(context.clock, tuple((dot.actor, dot.count) for dot in context.dots))

    for_contexts(lambda a, b: (compare(clock_of(a), clock_of(b)), compare(a.clock, clock_of(a))))


def like_ours(function, *args):
    """Check that a function of the reader's returns the same as kvlab's function of this name."""
    same(alone(globals()[function], *args), getattr(reference, function)(*args))


def dots_near(context):
    """Return the last dots that a context has seen, and those next to them."""
    last = [*(Dot(*pair) for pair in context.clock), *context.dots]
    return [Dot(dot.actor, dot.count + step) for dot in last for step in (-1, 0, 1) if dot.count + step]


# -- clocks --------------------------------------------------------------------------------------


@about("descends")
def check_descends_compares_each_count():
    """descends(a, b) is True if every count in a is at least as high as in b.

    Likely: did you look at every actor in `b`? If `a` doesn't list an actor, its count there is 0.
    """
    enough = "did you write `>`? It has to be `>=`: equal counts are enough."
    same(
        alone(descends, ((X, 2), (Y, 1)), ((X, 2),)),
        True,
        "a has seen the same two writes of x, and one of y",
        enough,
    )
    same(alone(descends, ((X, 2),), ((X, 2), (Y, 1))), False, "a has seen no write of y")
    same(alone(descends, ((X, 2),), ((X, 2),)), True, "both have seen the same", enough)
    same(alone(descends, ((X, 5),), ((X, 1), (Y, 1))), False, "a has seen five writes of x, but none of y")
    same(alone(descends, (), ()), True)
    for_clocks(partial(like_ours, "descends"))


@about("order")
def check_order_has_four_answers():
    """order returns BEFORE, AFTER, EQUAL or CONCURRENT.

    Likely: did you return AFTER whenever it isn't BEFORE? Two writers may not know each other's writes.
    That's CONCURRENT.
    """
    tuples = (
        "did you compare the clocks with `<`? Python then compares tuples, pair by pair. Call "
        "`descends` twice: a with b, and b with a."
    )
    same(alone(order, ((X, 1),), ((X, 2),)), Order.BEFORE)
    same(alone(order, ((X, 2), (Y, 1)), ((X, 2),)), Order.AFTER)
    same(alone(order, ((X, 1),), ((X, 1),)), Order.EQUAL)
    same(alone(order, ((Y, 1),), ((X, 1), (Y, 1))), Order.BEFORE, "b has seen the write of x too", tuples)
    same(alone(order, ((X, 2), (Y, 1)), ((X, 2), (Z, 1))), Order.CONCURRENT)
    same(
        alone(order, ((X, 3),), ((Y, 1),)),
        Order.CONCURRENT,
        "more writes don't help: neither has seen the other's",
    )
    for_clocks(partial(like_ours, "order"))


@about("merged_clocks")
def check_merged_clocks_takes_the_higher_counts():
    """merged_clocks takes the higher count of each actor, sorted by actor, without zeros.

    Likely: did you add the counts? If both have seen two writes of x, that's still the same two writes.
    """
    last = "did the second clock overwrite the first? Compare the counts, and keep the higher one."
    zero = "did you keep a count of 0? Leave it out. Otherwise two clocks can mean the same and not be equal."
    a, b = ((Y, 1), (Z, 3)), ((X, 2), (Z, 1))
    same(alone(merged_clocks, ((X, 2),), ((X, 2),)), ((X, 2),))
    same(
        alone(merged_clocks, a, b),
        ((X, 2), (Y, 1), (Z, 3)),
        "the first clock has seen three writes of z",
        last,
    )
    same(alone(merged_clocks, ((X, 2),), ((Y, 0),)), ((X, 2),), "y's count is 0, so it isn't listed", zero)
    same(alone(merged_clocks, ((X, 0),), ((Y, 2),)), ((Y, 2),), "x's count is 0, so it isn't listed", zero)
    for_clocks(partial(like_ours, "merged_clocks"))


@about("incremented")
def check_clocks_match_the_example_in_the_paper():
    """Your clocks give the same results as figure 3 of the Dynamo paper.

    Likely: `incremented` adds 1 to one actor and keeps all others. A new actor starts at 1.
    """
    begin()
    same(d1 := call(incremented, (), "Sx"), (("Sx", 1),))
    same(d2 := call(incremented, d1, "Sx"), (("Sx", 2),))
    first = "Sy writes for the first time, after two writes of Sx"
    same(d3 := call(incremented, d2, "Sy"), (("Sx", 2), ("Sy", 1)), first)
    same(d4 := call(incremented, d2, "Sz"), (("Sx", 2), ("Sz", 1)))
    same(call(order, d3, d4), Order.CONCURRENT)
    same(both := call(merged_clocks, d3, d4), (("Sx", 2), ("Sy", 1), ("Sz", 1)))
    same(d5 := call(incremented, both, "Sx"), (("Sx", 3), ("Sy", 1), ("Sz", 1)))
    same(call(order, d5, d4), Order.AFTER)
    same(
        call(incremented, (("Sy", 1),), "Sx"),
        (("Sx", 1), ("Sy", 1)),
        "a clock is sorted by actor",
        likely=(
            "did you add the new actor at the end? Sort the clock. Otherwise two replicas can have the "
            "same counts in a different order, and their clocks aren't equal."
        ),
    )
    for_clocks(lambda a, _: [like_ours("incremented", a, actor) for actor in ACTORS])


# -- contexts ------------------------------------------------------------------------------------


@about("contains")
def check_contains_looks_at_the_clock_and_the_dots():
    """contains is True if the clock counts that far, or if the write is one of the single dots.

    Likely: did you look at both the clock and the single dots? A single dot x:4 means that write 4 was seen.
    It says nothing about write 3.
    """
    context = Context(((X, 2), (Y, 1)), (Dot(X, 4),))
    for count, seen in ((1, True), (2, True), (3, False), (4, True), (5, False)):
        same(alone(contains, context, Dot(X, count)), seen)
    same(alone(contains, context, Dot(Z, 1)), False, "this context has seen no write of z")
    for_contexts(lambda a, b: [like_ours("contains", a, dot) for dot in dots_near(reference.joined(a, b))])


def compact_like_ours(a, b):
    dots = [*reversed(b.dots), *dots_near(b), *a.dots]
    given = dots.copy()
    same(alone(compacted, a.clock, given), reduce(reference.with_dot, dots, Context(a.clock)))
    true(given == dots, "the list of dots is as it was", given, "it belongs to the caller")


@about("compacted")
def check_compacted_moves_dots_into_the_clock():
    """compacted moves dots without a gap into the clock. The others stay single dots, sorted.

    Likely: did you sort the dots first? x:3 only fits into the clock after x:2.
    """
    once = "did you keep a dot that the clock has already, or the same dot twice? Skip these."
    same(
        alone(compacted, ((X, 1),), [Dot(X, 3), Dot(X, 2)]),
        Context(((X, 3),)),
        "x:2 closes the gap before x:3",
    )
    same(alone(compacted, (), [Dot(X, 1), Dot(Y, 2)]), Context(((X, 1),), (Dot(Y, 2),)))
    same(
        alone(compacted, ((Y, 2),), [Dot(Y, 5), Dot(X, 3), Dot(Y, 1), Dot(Y, 5)]),
        Context(((Y, 2),), (Dot(X, 3), Dot(Y, 5))),
        "the clock has y:1 already, and y:5 came twice",
        once,
    )
    large = "do you compare counts with `is`? That works only for small numbers. Use `==`."
    same(alone(compacted, ((X, 30_000),), [Dot(X, 30_001)]), Context(((X, 30_001),)), likely=large)
    for_contexts(compact_like_ours)


@about("with_dot")
def check_with_dot_adds_only_that_write():
    """with_dot adds this one write, and not the ones before it.

    Likely: did you set the count in the clock to the dot's count? Then the writer seems to have seen x:2 as
    well, and its next write would replace x:2 unseen.
    """
    gap = alone(with_dot, Context(((X, 1),)), Dot(X, 3))
    same(gap, Context(((X, 1),), (Dot(X, 3),)))
    same(
        alone(with_dot, gap, Dot(X, 2)),
        Context(((X, 3),)),
        "x:2 closes the gap, so x:3 goes into the clock too",
    )
    for_contexts(lambda a, b: [like_ours("with_dot", a, dot) for dot in (*dots_near(a)[-3:], *b.dots)])


@about("next_dot")
def check_next_dot_is_always_new():
    """next_dot returns one more than the highest number of this actor.

    Likely: did you look only at the clock? The numbers of single dots are taken too. If two writes get the
    same dot, they count as one, and one of them is lost.
    """
    same(alone(next_dot, NOTHING, X), Dot(X, 1), "writes are counted from 1")
    same(alone(next_dot, Context(((X, 2), (Y, 7))), X), Dot(X, 3))
    same(alone(next_dot, Context(((X, 2),), (Dot(X, 5), Dot(Y, 9))), X), Dot(X, 6), "x:5 is taken already")
    name = "do you compare actors with `is`? A name in a new message is another object. Use `==`."
    same(alone(next_dot, Context((), (Dot(Received(X), 5),)), X), Dot(X, 6), likely=name)
    for_contexts(lambda a, _: [like_ours("next_dot", a, actor) for actor in ACTORS])


@about("joined")
def check_joined_has_the_writes_of_both():
    """joined has seen the writes of both contexts and no others. The same writes give an equal context.

    Likely: do you build the result with `compacted`? Single dots have to be sorted, and none may be in the
    clock as well. Otherwise replicas with the same writes look different forever.
    """
    both = Context(((X, 3),))
    same(alone(joined, Context((), (Dot(X, 2),)), both), both, "the second clock has x:2 already")
    for_contexts(partial(like_ours, "joined"))


# -- writing -------------------------------------------------------------------------------------


def some_history(rare, random):
    """Make up what three clients do with three replicas: (what, replica, a client or another replica, value).

    The values are often equal, empty or None. Their timestamps come from clocks that disagree.
    """
    doing = ("write",) * 5 + ("merge",) * 3 + ("read", "read", "expire", *rare)
    replicas = random.choice((2, 3))
    steps = []
    for _ in range(24):
        value = random.choice((b"milk", b"milk", b"bread", b"", None))
        times = random.choice((40, 50, 50.5)), None if value is None else random.choice((None, 900))
        steps.append((random.choice(doing), random.randrange(replicas), random.randrange(3), (value, *times)))
    return steps


def for_histories(on_write=None, on_merge=None, in_the_end=None):
    """Play generated histories with kvlab's functions. Pass on the arguments of each write or merge, or the
    three copies that are left."""

    def run(steps):
        copies, contexts, actors = [None] * 3, [NOTHING] * 3, list(ACTORS)
        for what, replica, other, value in steps:
            held = copies[replica]
            if what.startswith("write"):
                for _ in range(1 if what == "write" else 8):
                    args = copies[replica], contexts[other], actors[replica], *value
                    copies[replica], contexts[other] = reference.written(*args)
                if on_write:
                    on_write(*args)
            elif what == "merge":
                copies[replica] = reference.merged(held, copies[other])
                if on_merge:
                    on_merge(held, copies[other])
            elif what == "wipe":
                copies[replica], actors[replica] = None, Actor(f"{actors[replica]}.1")
            elif what == "read" and held is not None:
                contexts[other] = reference.joined(contexts[other], held.context)
            elif what == "expire" and held is not None:
                copies[replica] = held.expired(900)
                if on_merge:
                    on_merge(held, copies[replica])
                    on_merge(copies[replica], held)
        if in_the_end:
            in_the_end(*copies)

    for rare in ((), ("write eight times", "wipe")):  # low counts first: they are easier to read
        for_sequences(partial(some_history, rare), run, 30)


def with_other_values(thing):
    """If this is a copy, give each of its siblings a value that no other has."""
    if isinstance(thing, Siblings):
        return replace(thing, siblings=tuple(replace(s, value=repr(s.dot).encode()) for s in thing.siblings))
    return thing


def lost_by_value(got, expected, function, args):
    """Explain a copy that lacks siblings, if the same call is right with other values."""
    if not isinstance(got, Siblings) or not set(got.siblings) < set(expected.siblings):
        return ""
    args = [*map(with_other_values, args)]
    return saw(
        globals()[function](*args) == getattr(reference, function)(*args),
        "a sibling is gone because of its value. Keep it even if it's a tombstone, or if another sibling has "
        "the same value. Only the dots decide.",
    )


def write_like_ours(*args):
    got, expected = alone(written, *args), reference.written(*args)
    copy = got[0] if isinstance(got, tuple) and got else None
    likely = lost_by_value(copy, expected[0], "written", args)
    same(got, expected, "the replica's copy, and the writer's context", likely)


def merge_like_ours(a, b):
    got, expected = alone(merged, a, b), reference.merged(a, b)
    same(got, expected, likely=expected and lost_by_value(got, expected, "merged", (a, b)))


def the_copy(result):
    """Return the replica's copy, from what `written` or `merged` has returned."""
    return result[0] if isinstance(result, tuple) else result


def the_replicas_context(result):
    return the_copy(result).context


def the_writers_context(result):
    return result[1]


def the_values(result):
    """Return the values of the siblings, whatever their order is."""
    return sorted(sibling.value for sibling in the_copy(result).siblings)


def the_dots(result):
    return [] if result is None else sorted(sibling.dot for sibling in the_copy(result).siblings)


MILK = Siblings(Context(((X, 1),)), (Sibling(Dot(X, 1), b"milk", 0),))
EMPTY_IS_NOT_NONE = "do you treat a copy without siblings like None? Its context still says what it has seen."


@about("written")
def check_first_write_leaves_one_sibling():
    """The first write of a key leaves one sibling, with the actor's first dot."""
    got = alone(written, None, NOTHING, X, b"milk", 7, 900)
    seen = Context(((X, 1),))
    same(
        got,
        (Siblings(seen, (Sibling(Dot(X, 1), b"milk", 7, 900),)), seen),
        "the replica's copy, and the writer's context",
        "did you make the sibling without `expires_ms`? Then the value never expires.",
    )


@about("written")
def check_write_replaces_what_its_writer_has_seen():
    """A write replaces the siblings that its writer has seen, and no others. The replica remembers them.

    Likely: does the replica's new context still have the replaced writes? It needs them. Without them, an
    old copy would bring the milk back.
    """
    got = part(the_copy, alone(written, MILK, MILK.context, Y, b"bread", 0))
    same(got, Siblings(Context(((X, 1), (Y, 1))), (Sibling(Dot(Y, 1), b"bread", 0),)))


@about("contains", "written")
def check_write_keeps_what_its_writer_has_not_seen():
    """A write keeps the siblings that its writer hasn't seen, even if the same actor numbered them.

    Likely: the milk is gone, although its writer and this one knew nothing of each other. Ask
    `contains(context, sibling.dot)` for each sibling, and keep it if the answer is False.
    """
    for actor in (X, Y):
        got = part(the_values, alone(written, MILK, NOTHING, actor, b"bread", 9))
        same(got, [b"bread", b"milk"], "this writer has not seen the milk")


@about("written")
def check_write_gets_a_new_number():
    """A new write's number is higher than all numbers that the replica or the writer has seen.

    Likely: did you take the number from the writer's context alone? A writer that has seen nothing would get
    x:1 again. Two writes with the same dot count as one.
    """
    held = Siblings(Context(((X, 3),)), (Sibling(Dot(X, 3), b"milk", 0),))
    got = part(the_dots, alone(written, held, NOTHING, X, b"bread", 0))
    same(got, [Dot(X, 3), Dot(X, 4)], "the replica has seen x:3")
    got = part(the_dots, alone(written, replace(held, siblings=()), NOTHING, X, b"bread", 0))
    same(got, [Dot(X, 4)], "the replica has seen x:3, although it has no sibling left", EMPTY_IS_NOT_NONE)
    got = part(the_dots, alone(written, None, Context(((X, 3),)), X, b"bread", 0))
    replica = (
        "did you take the number from the replica's context alone? The writer may have read a later "
        "write from another replica. Join the two contexts first."
    )
    same(got, [Dot(X, 4)], "the writer has seen x:3", replica)


@about("written")
def check_replica_learns_what_the_writer_has_seen():
    """After a write, the replica has seen all that the writer had seen. It's not the other way round.

    Likely: did you add only the new dot to the replica's context? Add the writer's context too. Otherwise
    the milk, which the writer replaced, comes back at the next merge.
    """
    replica = (
        "did you give the replica the writer's context? The replica has seen more: its own writes, "
        "the writer's, and the new dot."
    )
    writer = (
        "did you give the writer the replica's context? Then its next write would replace a value "
        "that it was never shown."
    )
    got = part(the_replicas_context, alone(written, None, MILK.context, Y, b"milk and bread", 0))
    same(got, Context(((X, 1), (Y, 1))), "the writer had read x:1 from another replica")
    got = part(the_replicas_context, alone(written, MILK, NOTHING, X, b"bread", 0))
    same(got, Context(((X, 2),)), "the replica has seen both writes", replica)
    seen = part(the_writers_context, alone(written, MILK, NOTHING, X, b"bread", 0))
    same(seen, Context((), (Dot(X, 2),)), "the writer has seen x:2, but never x:1", writer)


@about("written")
def check_delete_leaves_a_tombstone():
    """A delete leaves a tombstone: a sibling with the value None.

    Likely: did you drop the sibling when `value` is None? Store it like any other value. A copy that missed
    the delete has to learn about it.
    """
    gone = part(the_copy, alone(written, MILK, MILK.context, X, None, 5))
    same(gone, Siblings(Context(((X, 2),)), (Sibling(Dot(X, 2), None, 5),)))


@about("written")
def check_two_writers_leave_two_siblings():
    """Two writers take turns and never read. Each replaces its own last value, so two values stay.

    Likely: did you compare whole clocks? Neither writer has seen everything, but each has seen its own last
    write. Ask `contains(context, sibling.dot)` for each sibling.
    """
    held, contexts, said = None, {"ann": NOTHING, "ben": NOTHING}, []
    for i in range(12):
        for writer in contexts:
            said.append(f"{writer} {i}".encode())
            args = held, contexts[writer], X, said[-1], 0
            got = part(the_values, alone(written, *args))
            same(got, sorted(said[-2:]), "each writer has seen its own writes, and none of the other's")
            held, contexts[writer] = reference.written(*args)


# -- merging -------------------------------------------------------------------------------------

OLD = Siblings(Context(((X, 1),)), (Sibling(Dot(X, 1), b"old", 0),))
NEW = Siblings(Context(((X, 1), (Y, 1))), (Sibling(Dot(Y, 1), b"new", 0),))


@about("merged")
def check_merge_drops_replaced_siblings():
    """If the other copy has seen a sibling but no longer has it, merged drops it.

    Likely: did you keep all siblings of both copies? Then a replica that missed a write keeps the old value
    forever.
    """
    same(alone(merged, OLD, NEW), NEW)
    same(alone(merged, NEW, OLD), NEW, "the order of the two doesn't matter")
    empty, why = replace(NEW, siblings=()), "one copy has seen x:1, and no longer has it"
    same(alone(merged, OLD, empty), empty, why, EMPTY_IS_NOT_NONE)
    same(alone(merged, empty, OLD), empty, why, EMPTY_IS_NOT_NONE)


@about("contains", "merged")
def check_merge_keeps_concurrent_siblings():
    """merged keeps both writes if neither writer had seen the other's.

    Likely: did you pick one of the two? Each copy has a write that the other missed, so keep both.
    """
    bread = Siblings(Context(((Y, 1),)), (Sibling(Dot(Y, 1), b"bread", 9),))
    same(part(the_values, alone(merged, MILK, bread)), [b"bread", b"milk"])
    same(part(the_values, alone(merged, bread, MILK)), [b"bread", b"milk"])


@about("merged")
def check_merge_decides_for_each_sibling():
    """merged decides for each sibling on its own: some stay, others go.

    Likely: did you compare the two contexts and take the newer copy? Here, neither is newer. Ask about each
    sibling.
    """
    begin()
    a = Siblings(
        Context(((X, 2), (Y, 1))), (Sibling(Dot(X, 2), b"replaces x:1", 0), Sibling(Dot(Y, 1), b"y", 0))
    )
    b = Siblings(Context(((X, 1), (Z, 1))), (Sibling(Dot(X, 1), b"replaced", 0), Sibling(Dot(Z, 1), b"z", 0)))
    got = call(merged, a, b)
    same(part(the_dots, got), [Dot(X, 2), Dot(Y, 1), Dot(Z, 1)])
    same(part(getattr, got, "context"), Context(((X, 2), (Y, 1), (Z, 1))))


@about("merged")
def check_merge_with_none_changes_nothing():
    """merged returns the other copy if one of them is None.

    Likely: None means that this replica has never heard of the key. It has replaced nothing, so keep the
    other copy as it is.
    """
    same(alone(merged, None, OLD), OLD)
    same(alone(merged, OLD, None), OLD)
    same(alone(merged, None, None), None)


@about("merged")
def check_merge_keeps_the_tombstone_of_an_expired_write():
    """If a write has expired on one replica only, merged keeps the tombstone.

    Likely: did you always take the sibling of `a`? Then each replica keeps its own form forever. If one of
    the two has the value None, keep that one.
    """
    there = Siblings(Context(((X, 1),)), (Sibling(Dot(X, 1), b"milk", 0, 500),))
    gone = Siblings(Context(((X, 1),)), (Sibling(Dot(X, 1), None, 0),))
    same(alone(merged, there, gone), gone)
    same(alone(merged, gone, there), gone)


def keeps_like_ours(function, *args):
    """Judge only which writes are left."""
    same(part(the_dots, alone(globals()[function], *args)), the_dots(getattr(reference, function)(*args)))


@about("written", "merged")
def check_random_writes_are_kept_until_replaced():
    """After any mix of writes, reads and merges, a write is there until a writer that saw it replaces it."""
    if known_wrong():
        for_histories(
            on_write=partial(keeps_like_ours, "written"), on_merge=partial(keeps_like_ours, "merged")
        )
    else:
        for_histories(on_write=write_like_ours, on_merge=merge_like_ours)


def merge_in_any_order(a, b, c):
    both, others = reference.merged(a, b), reference.merged(b, c)
    begin()
    for pair, why in (
        ((a, b), ""),
        ((b, a), "the two copies changed places (commutative)"),
        ((both, b), "this copy was merged already (idempotent)"),
        ((both, c), ""),
        ((a, others), "the same three, grouped differently (associative)"),
    ):
        same(call(merged, *pair), reference.merged(*pair), why)


@about("merged")
def check_merge_gives_the_same_copy_in_any_order():
    """merged gives exactly the same copy in any order, any grouping, and any number of times.

    Likely: did you sort the siblings by dot at the end? Otherwise two replicas with the same writes look
    different.
    """
    bread = Siblings(Context(((Y, 1),)), (Sibling(Dot(Y, 1), b"bread", 9),))
    merge_in_any_order(MILK, bread, None)
    if not known_wrong():
        for_histories(in_the_end=merge_in_any_order)


# -- in a cluster --------------------------------------------------------------------------------


@about("written", "merged")
def check_cluster_keeps_both_carts():
    """In a cluster, Ann's milk and Ben's bread both survive, and a wrong clock changes nothing."""
    play("""
        cluster stage=6 nodes=4 seed=6
        put     cart:42 milk via cart:42#1
        put     cart:42 bread via cart:42#3
        expect  siblings cart:42 = 2
        skew    cart:42#2 -1m
        get     cart:42 via cart:42#2
        put     cart:42 "milk, bread, eggs" via cart:42#2
        expect  get cart:42 via cart:42#1 = "milk, bread, eggs"
        check   all-siblings
    """)


@about("written", "merged")
def check_missed_delete_stays_deleted():
    """If a replica misses a delete, it can't bring the value back."""
    play("""
        cluster stage=6 nodes=4 seed=6
        put     k milk via k#1 w=3
        partition k#3 | k#1 k#2 k#out
        del     k via k#1
        heal
        expect  k at k#3 = milk
        get     k via k#out r=3
        wait    until k at k#3 = missing
        check   no-resurrection
    """)


@about("written")
def check_wiped_replica_loses_no_write():
    """A replica loses its data and comes back. Its next write gets a new name and isn't lost."""
    play("""
        cluster stage=6 nodes=4 durable=on seed=6
        put     k one via k#1
        put     k two via k#1
        put     k three via k#1
        wait    100ms
        kill    k#1
        restart k#1 empty
        put     k four via k#1 blind
        expect  result = ok
        wait    100ms
        check   all-siblings
    """)


def check_it_keeps_the_promises_of_stage_6():
    """With many clients and many faults, your nodes keep all promises of stage 6."""
    hold(ClusterConfig(stage=6, nodes=4, n=3, r=2, w=2, timeout_ms=200), 4)
