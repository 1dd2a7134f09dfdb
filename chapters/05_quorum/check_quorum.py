"""The checks of chapter 5: counting on its own, and then a cluster with your coordinator in each node."""

from __future__ import annotations

from functools import reduce

from hypothesis import given
from hypothesis import strategies as st
from quorum import Answers, QuorumNode, Tally

from kvlab.check.claims import Fault
from kvlab.config import ClusterConfig
from kvlab.copies import Version
from kvlab.core.versions import newest
from kvlab.course.checking import begin, done, hold, play, same, watch
from kvlab.errors import PeerRefused, PeerSilent
from kvlab.messages import Fetched, Kept, NodeId

N1, N2, N3 = NODES = [NodeId(f"n{i}") for i in (1, 2, 3)]
NO_ANSWER = PeerSilent("n2", 500)
REFUSED = PeerRefused("n3", "Busy", "not now")
OLD, NEW = Version(b"old", 100), Version(b"new", 200)


# -- counting ------------------------------------------------------------------------------------


def check_add_returns_true_once_enough_have_confirmed():
    """add returns True as soon as `need` replicas have confirmed, and False before.

    Likely: did you write `>` or `==`? It's `>=`. And compare with `need`, not with the number of replicas.
    """
    tally = watch(Tally, 2, NODES)
    same(tally.add(N1, Kept()), False)
    same(tally.add(N2, Kept()), True)
    same(tally.add(N3, Kept()), True, "a third confirmation changes nothing")


def check_a_replica_counts_once():
    """A replica counts once, however often it answers.

    Likely: did you add 1 for each answer? A message can arrive twice. You need `need` *different* replicas
    that have the value.
    """
    tally = watch(Tally, 2, NODES)
    same(tally.add(N1, Kept()), False)
    same(tally.add(N1, Kept()), False, "n1 answered twice, but it's still one replica")


def check_an_error_does_not_count():
    """A replica that refuses or doesn't answer has confirmed nothing.

    Likely: did you count every answer? `async for` gives you errors too.
    """
    tally = watch(Tally, 1, NODES)
    same(tally.add(N2, NO_ANSWER), False)
    same(tally.add(N3, REFUSED), False)
    same(tally.add(N1, Kept()), True)


def check_a_write_that_all_refused_is_not_done():
    """If all replicas refused, maybe_done returns False: certainly nothing was written.

    Likely: do you treat every error as "maybe"? Look at the error's `outcome`. FAILED means that this replica
    certainly did nothing, so the client can try again at once.
    """
    tally = watch(Tally, 2, NODES)
    for node in NODES:
        tally.add(node, PeerRefused(node, "Busy", "not now"))
    same(tally.maybe_done(), False)


def check_a_replica_without_an_answer_may_have_the_write():
    """If a replica didn't answer, maybe_done returns True: it may have the write.

    Likely: did you treat no answer like a refusal? Maybe the replica stored the value, and only its answer
    was lost.
    """
    tally = watch(Tally, 2, NODES)
    tally.add(N3, REFUSED)
    tally.add(N2, NO_ANSWER)
    same(tally.maybe_done(), True)


def check_a_write_on_one_replica_is_maybe_done():
    """If even one replica has confirmed, maybe_done returns True.

    Likely: did you treat "too few" like "nothing"? One replica still has the value, and a later read may find
    it there.
    """
    tally = watch(Tally, 2, NODES)
    tally.add(N1, Kept())
    tally.add(N2, PeerRefused("n2", "Busy", "not now"))
    tally.add(N3, REFUSED)
    same(tally.maybe_done(), True)


def check_having_nothing_is_an_answer():
    """A replica that says "I have nothing" has answered, and counts.

    Likely: did you write `if answer.copy`? Then you can never find out that a key is missing: you wait for
    answers that won't come.
    """
    answers = watch(Answers, 2, NODES)
    same(answers.add(N1, Fetched(None)), False)
    same(answers.add(N2, Fetched(None)), True)
    same(answers.agreed(), None)
    same(answers.behind(), [], "no replica has anything, so none is behind")


versions = st.none() | st.builds(
    Version, st.none() | st.sampled_from([b"a", b"b", b"c"]), st.integers(1, 4), st.none()
)


@given(st.lists(versions, min_size=1, max_size=5), st.randoms(use_true_random=False))
def check_the_newest_copy_wins_in_any_order(copies, random):
    """agreed returns the newest copy so far, whatever order the answers came in.

    Likely: did you return the first copy, or the last one? Use `newest`. Or did you skip tombstones? Then a
    deleted value comes back.
    """
    order = list(range(len(copies)))
    random.shuffle(order)
    answers = watch(Answers, len(copies), [NodeId(f"n{i + 1}") for i in order])
    expected = None
    for i in order:
        answers.add(NodeId(f"n{i + 1}"), Fetched(copies[i]))
        expected = newest(expected, copies[i])
    same(answers.agreed(), expected)
    if hasattr(Answers, "only_newest"):
        return  # it was written when Answers had no `merge`
    merged = watch(Answers, len(copies), answers.tally.of, both)
    for node, copy in zip(merged.tally.of, copies, strict=True):
        merged.add(node, Fetched(copy))
    same(
        merged.agreed(),
        reduce(both, copies, None),
        "`both` keeps both values",
        "did you call `newest`? Call `self.merge`: chapter 6 needs another function.",
    )


def both(a, b):
    """Merge two copies as chapter 6 does: keep both values."""
    if a is None or b is None:
        return a or b
    return Version(b" ".join(sorted({*(a.value or b"").split(), *(b.value or b"").split()})), 9)


@given(st.lists(versions, min_size=1, max_size=5))
def check_behind_lists_replicas_without_the_newest_copy(copies):
    """behind returns the replicas that answered and don't have the newest copy.

    Likely: did you forget the replicas that have nothing? They are behind too. Or did you list one that
    didn't answer? You don't know what it has.
    """
    nodes = [NodeId(f"n{i + 1}") for i in range(len(copies))]
    answers = watch(Answers, len(copies) + 1, [*nodes, NodeId("n9")])
    best = None
    for node, copy in zip(nodes, copies, strict=True):
        answers.add(node, Fetched(copy))
        best = newest(best, copy)
    answers.add(NodeId("n9"), PeerSilent("n9", 500))
    same(sorted(answers.behind()), [n for n, copy in zip(nodes, copies, strict=True) if copy != best])


# -- the node ------------------------------------------------------------------------------------


def check_a_client_never_gets_a_tombstone():
    """get returns None for a key that was deleted.

    Likely: do you return what `read` returned? That can be a tombstone, because repairs need it. Check
    `alive` first.
    """

    class Node(QuorumNode):
        def __init__(self, found):
            self.r, self.found = 2, found

        async def read(self, key, r):
            return self.found

    begin()
    for found, expected in ((NEW, NEW), (Version(None, 200), None), (None, None)):
        node = watch(Node, found, name="node")
        whole = "does get return only the value? Return the whole Version." if expected else ""
        same(done(node.get(b"k")), expected, likely=whole)


# -- in a cluster --------------------------------------------------------------------------------


def check_you_can_read_what_you_wrote():
    """What you write through one node, you can read through another. That includes deletes.

    Likely: does get return the value? It has to return the whole Version. Or does it return None though there
    is one?
    """
    play("""
        cluster stage=5 nodes=5 n=3 r=2 w=2 seed=5
        expect  get cart:42 via n1 = missing
        put     cart:42 milk via n1
        expect  result = ok
        expect  get cart:42 via n4 = milk
        put     cart:42 bread via n2
        expect  get cart:42 via n5 = bread
        del     cart:42 via n3
        expect  get cart:42 via n1 = missing
    """)


def check_a_write_goes_to_all_replicas():
    """A write goes to all replicas. `w` only says how many answers you wait for.

    Likely: did you ask only w replicas? The others then get the value only when a client reads it. If the w
    replicas die first, it's gone.
    """
    play("""
        cluster stage=5 nodes=5 n=3 r=2 w=1 read-repair=off seed=5
        put     cart:42 milk via cart:42#out
        wait    1s
        expect  cart:42 at cart:42#1 = milk
        expect  cart:42 at cart:42#2 = milk
        expect  cart:42 at cart:42#3 = milk
    """)


def check_a_dead_replica_does_not_delay_a_write():
    """With w=2, two of three replicas are enough, whichever two.

    Likely: do you wait for all answers before you count, or stop at the first error? Return as soon as `add`
    returns True. Or do you `await` the repair? Run it with `self.env.later`.
    """
    script = """
        cluster stage=5 nodes=5 n=3 r=2 w=2 timeout=500ms seed=5
        kill    cart:42#1
        put     cart:42 milk via cart:42#out
        expect  result = ok
        expect  get cart:42 via cart:42#out = milk
    """
    play(script, within_ms=400, why="two replicas answered quickly. Only the dead one takes 500 ms")


def check_too_few_answers_are_an_error():
    """With too few answers, a read or write raises QuorumNotReached, and the write is "unknown".

    Likely: what happens after your loop? If it ends without enough answers, raise `too_few`. If you just
    return, the client hears "ok".
    """
    play("""
        cluster stage=5 nodes=5 n=3 r=2 w=2 seed=5
        kill    cart:42#2
        kill    cart:42#3
        put     cart:42 milk via cart:42#1
        expect  result = QuorumNotReached
        expect  result = unknown
        get     cart:42 via cart:42#1
        expect  result = QuorumNotReached
    """)


def check_a_request_can_bring_its_own_r_and_w():
    """If a request brings its own r or w, use that instead of the cluster's.

    Likely: did you always use `self.w`? Look at the argument first. It's None if the request says nothing.
    """
    play("""
        cluster stage=5 nodes=5 n=3 r=2 w=2 seed=5
        kill    cart:42#3
        put     cart:42 milk via cart:42#1 w=3
        expect  result = unknown
        put     cart:42 bread via cart:42#1 w=1
        expect  result = ok
        get     cart:42 via cart:42#1 r=3
        expect  result = QuorumNotReached
        get     cart:42 via cart:42#1 r=1
        expect  result = ok
    """)


def check_a_read_finds_the_last_write():
    """With r + w > n, a read returns the last acknowledged write, whichever replicas answer.

    Likely: did you return the first answer? Wait for r of them, and return the newest copy.
    """
    play("""
        cluster stage=5 nodes=4 n=3 r=2 w=2 read-repair=off seed=5
        put     k old via k#out w=3
        partition k#3 | k#1 k#2 k#out
        put     k new via k#out
        expect  result = ok
        heal
        slow    k#1 100ms
        expect  get k via k#3 = new
        expect  get k via k#out = new
    """)


def check_a_value_with_a_ttl_expires_on_every_replica():
    """A value with a time to live disappears from every replica.

    Likely: did you make the version without the item's `expires_ms`?
    """
    play("""
        cluster stage=5 nodes=5 n=3 r=2 w=2 seed=5
        put     session:ann secret via n1 ttl=500ms
        expect  get session:ann via n2 = secret
        wait    600ms
        expect  get session:ann via n2 = missing
    """)


def check_a_read_repairs_replicas_that_are_behind():
    """After a read, the replicas that were behind get the newest copy.

    Likely: did you forget `self.repair.after(key, answers, asked)`? It only runs if you hand it to
    `self.env.later`.
    """
    play("""
        cluster stage=5 nodes=4 n=3 r=3 w=2 seed=5
        put     k old via k#out w=3
        partition k#3 | k#1 k#2 k#out
        put     k new via k#out w=2
        heal
        expect  k at k#3 = old
        get     k via k#out
        wait    until k at k#3 = new within 2s
    """)


def check_a_slow_replica_is_repaired_too():
    """A replica that answers after the read is done gets repaired too.

    Likely: what did you pass as `asked`? Pass the same object that your loop went through. The late answers
    are still in it.
    """
    play("""
        cluster stage=5 nodes=4 n=3 r=2 w=2 seed=5
        put     k old via k#out w=3
        partition k#3 | k#1 k#2 k#out
        put     k new via k#out
        heal
        slow    k#3 50ms
        get     k via k#out
        wait    until k at k#3 = new within 2s
    """)


def check_a_read_asks_each_replica_once():
    """A read asks each replica once. The repair goes on with the answers to the same question.

    Likely: did you call `self.ask_for(key)` again for the repair? Save what it returns in `asked`. Loop over
    `asked`, and pass the same `asked` to the repair.
    """
    script = """
        cluster stage=5 nodes=4 n=3 r=2 w=2 seed=5
        put     k milk via k#out w=3
        get     k via k#out
        wait    1s
    """
    play(script, fetches=3, why="the key has three replicas")


def check_a_client_does_not_wait_for_repairs():
    """A read returns as soon as it has enough answers. The repair runs in the background.

    Likely: did you write `await self.repair.after(...)`? That waits for every late answer. Use
    `self.env.later(...)`, without `await`.
    """
    script = """
        cluster stage=5 nodes=4 n=3 r=2 w=2 timeout=2s seed=5
        put     k milk via k#out w=3
        slow    k#3 500ms
        get     k via k#out
        expect  result = ok
    """
    play(script, within_ms=400, why="two replicas answered quickly. Only the third one is slow")


def check_reads_never_go_back_with_write_back():
    """With read_write_back, no read returns an older value than a read before it.

    Likely: do you write back in the background? Do it *before* you return. And write to w replicas, not only
    to the ones that answered.
    """
    play("""
        cluster stage=5 nodes=4 read-write-back=on read-repair=off chance=named seed=5
        put     k old via k#out w=3
        lose    Keep of late from k#out to k#2
        lose    Keep of late from k#out to k#3
        put     k new via k#out as late
        expect  result = unknown
        slow    k#1 k#3 200ms
        get     k via k#1
        get     k via k#3
        check   linearizable
    """)


def check_a_missing_key_is_not_written_back():
    """With read_write_back, a read of a key that no replica has returns None and writes nothing.

    Likely: did you write back without checking for None first?
    """
    play("""
        cluster stage=5 nodes=4 r=1 w=3 read-write-back=on seed=5
        expect  get k via k#out = missing
    """)


def check_a_plain_read_writes_nothing():
    """Without read_write_back and read_repair, a read changes no replica.

    Likely: do you always write back? Then a read costs as much as a write, and fails when a write would. Look
    at `self.config` first.
    """
    play("""
        cluster stage=5 nodes=4 r=3 w=3 read-repair=off seed=5
        put     k old via k#1
        partition k#3 | k#1 k#2 k#out
        put     k new via k#1 w=2
        heal
        expect  get k via k#1 = new
        wait    1s
        expect  k at k#3 = old
    """)


def check_it_keeps_the_promises_of_stage_5():
    """With many clients and many faults, your nodes keep all promises of stage 5 with r + w > n.

    Likely: one of the rules above, in a case that its own check didn't try. The diagram shows which one.
    """
    config = ClusterConfig(stage=5, nodes=5, n=3, r=2, w=2, timeout_ms=200)
    hold(config, 10)
    hold(config, 25, faults=(Fault.LOSS, Fault.PARTITION, Fault.PAUSE, Fault.DELAY))
