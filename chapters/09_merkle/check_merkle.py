"""Checks for chapter 9: digests, the tree, the walk down two trees, then clusters whose replicas must
agree."""

from __future__ import annotations

import itertools

import merkle as piece
from hypothesis import example, given
from hypothesis import strategies as st
from merkle import MerkleTree, Walk, differing_keys, digest_of

from kvlab.config import ClusterConfig
from kvlab.copies import Actor, Context, Dot, Sibling, Siblings
from kvlab.core.merkle import EMPTY, hash_of
from kvlab.course.checking import begin, call, hold, play, raises, same, steps, true, watch

N1, N2 = Actor("n1"), Actor("n2")
D1, D2, D3 = b"1" * 16, b"2" * 16, b"3" * 16  # digests that can be read
MILK = Sibling(Dot(N1, 1), b"milk", 100)
BREAD = Sibling(Dot(N2, 1), b"bread", 100)
SEEN = Context(((N1, 1), (N2, 1)))


def keys_of_one_leaf(tree: MerkleTree, count: int) -> list[bytes]:
    """Return this many keys that belong to leaf bucket 0."""
    names = (b"k%d" % i for i in itertools.count())
    return list(itertools.islice((name for name in names if tree.bucket(name) == 0), count))


def filled(contents: dict[bytes, bytes], shape: tuple[int, int] = (16, 3)) -> MerkleTree:
    """Make a tree with these keys. A failure doesn't show these calls."""
    tree = MerkleTree(*shape)
    for key, digest in contents.items():
        tree.update(key, digest)
    return tree


def tree_of_keys(count: int) -> MerkleTree:
    """Make a tree with the keys k0, k1, ... in 4096 leaf buckets."""
    return filled({b"k%d" % i: D1 for i in range(count)})


# -- digests -------------------------------------------------------------------------------------


def check_digest_of_returns_the_same_16_bytes():
    """A digest has 16 bytes, and the same copy always has the same digest.

    Likely: did you use Python's `hash()` or `id()`? They return different numbers in each process. Use
    `hash_of`.
    """
    digest = call(digest_of, Siblings(SEEN, (MILK, BREAD)))
    same(
        type(digest),
        bytes,
        likely="did you return something other than bytes? `hash_of(data)` makes a digest.",
    )
    same(
        len(digest),
        16,
        likely="did you use another hash function? `hash_of(data)` makes a digest of 16 bytes.",
    )
    other = call(digest_of, Siblings(SEEN, (MILK, BREAD)))
    true(other == digest, "the same digest as in the previous call", other, "it's the same copy")


def check_digest_of_ignores_the_order():
    """The order of siblings, clock and dots doesn't change the digest.

    Likely: did you sort all three? Two replicas can get the same writes in a different order. With different
    digests, they repair each other forever.
    """
    one = call(digest_of, Siblings(SEEN, (MILK, BREAD)))
    other = call(digest_of, Siblings(SEEN, (BREAD, MILK)))
    true(other == one, "the same digest as in the previous call", other, "the siblings have changed places")
    turned = Context(tuple(reversed(SEEN.clock)))
    other = call(digest_of, Siblings(turned, (MILK, BREAD)))
    true(
        other == one, "the same digest as the first call", other, "the pairs in the clock have changed places"
    )
    single = (Dot(N1, 5), Dot(N2, 7))
    one = call(digest_of, Siblings(Context((), single), ()))
    other = call(digest_of, Siblings(Context((), (single[1], single[0])), ()))
    true(other == one, "the same digest as in the previous call", other, "the dots have changed places")


def check_digest_of_notices_every_difference():
    """Copies with a different value, dot, timestamp or context have different digests.

    Likely: did you hash only the values? The context, the dots and the timestamps belong to the copy too. If
    two replicas differ there, they must notice.
    """
    copies = {
        "milk": Siblings(SEEN, (MILK,)),
        "a different value": Siblings(SEEN, (Sibling(MILK.dot, b"silk", 100),)),
        "a different dot": Siblings(SEEN, (Sibling(Dot(N2, 1), b"milk", 100),)),
        "a different timestamp": Siblings(SEEN, (Sibling(MILK.dot, b"milk", 101),)),
        "a different clock": Siblings(Context(((N1, 1), (N2, 2))), (MILK,)),
        "one more single dot": Siblings(Context(SEEN.clock, (Dot(N2, 9),)), (MILK,)),
        "one more sibling": Siblings(SEEN, (MILK, BREAD)),
        "a tombstone": Siblings(SEEN, (Sibling(MILK.dot, None, 100),)),
        "an empty value": Siblings(SEEN, (Sibling(MILK.dot, b"", 100),)),
    }
    known: dict[bytes, str] = {}
    for name, copy in copies.items():
        digest = call(digest_of, copy)
        true(
            digest not in known,
            "a digest that no other copy has",
            digest,
            f"{name} gives the same digest as {known.get(digest)}",
        )
        known[digest] = name


def check_digest_of_notices_where_a_value_ends():
    """The values `ab` and `c` have a different digest from `a` and `bc`.

    Likely: did you join the values without marking where each one ends? Both give `abc`. `repr` puts quotes
    around each value.
    """
    copies = [
        Siblings(SEEN, (Sibling(Dot(N1, 1), one, 100), Sibling(Dot(N2, 1), other, 100)))
        for one, other in ((b"ab", b"c"), (b"a", b"bc"))
    ]
    first = call(digest_of, copies[0])
    true(call(digest_of, copies[1]) != first, "a different digest from the first call", first)


def check_digest_of_treats_expiring_values_as_tombstones():
    """A value that will expire has the same digest as its tombstone.

    Likely: is `expires_ms` set? Then hash None in place of the value. Two replicas never notice the expiry
    in the same millisecond, and the trees would differ in between.
    """
    brief = Siblings(SEEN, (Sibling(MILK.dot, b"milk", 100, 5000),))
    gone = brief.expired(5000)
    tombstone = call(digest_of, gone)
    other = call(digest_of, brief)
    true(other == tombstone, "the same digest as for the tombstone in the previous call", other)
    lasting = call(digest_of, Siblings(SEEN, (MILK,)))
    true(call(digest_of, brief) != lasting, "a different digest from a value that never expires", lasting)


# -- the tree ------------------------------------------------------------------------------------


def check_new_tree_is_empty():
    """Without keys, every hash is EMPTY, and no leaf has entries.

    Likely: return EMPTY itself for a bucket without keys. Don't compute a hash for it.
    """
    tree = watch(MerkleTree, 4, 2)
    same(tree.hash(0, 0), EMPTY, "the root")
    same(tree.hash(2, 15), EMPTY, "a leaf")
    same(tree.leaves(), [])
    same(tree.entries(3), [])
    same(tree.digest(b"k"), None)


def check_tree_stores_the_last_update():
    """digest, entries and leaves return what the last updates stored.

    Likely: did you sort the entries by key, and remove a key when its digest is None?
    """
    tree = watch(MerkleTree, 4, 2)
    a, b, c = keys_of_one_leaf(MerkleTree(4, 2), 3)
    for key, digest in ((c, D3), (a, D1), (b, D2), (c, D1)):
        tree.update(key, digest)
    same(tree.digest(c), D1)
    same(tree.entries(0), sorted([(a, D1), (b, D2), (c, D1)]), "sorted by key")
    tree.update(b, None)
    same(tree.digest(b), None)
    same(tree.entries(0), sorted([(a, D1), (c, D1)]))
    same(tree.leaves(), [0])


def check_same_keys_give_the_same_root():
    """Two trees with the same keys and digests have the same root, whatever happened before.

    Likely: did you sort the keys of a leaf before you hashed them?
    """
    a, b = keys_of_one_leaf(MerkleTree(4, 2), 2)
    one = watch(MerkleTree, 4, 2, name="one")
    other = watch(MerkleTree, 4, 2, name="other", after=one)
    one.update(a, D1)
    one.update(b, D2)
    other.update(b, D3)
    other.update(b, D2)
    other.update(a, D1)
    same(other.hash(0, 0), one.hash(0, 0))


def check_root_changes_with_every_update():
    """If a digest is added or changed, the root changes.

    Likely: does every update compute all hashes up to the root, even if the bucket had keys before?
    """
    tree = watch(MerkleTree, 4, 2)
    roots = {EMPTY}
    for key, digest in ((b"a", D1), (b"b", D1), (b"c", D2), (b"a", D2)):
        tree.update(key, digest)
        root = tree.hash(0, 0)
        true(root not in roots, "a new root", root, f"{key!r} has {digest.hex()[:6]} now")
        roots.add(root)


def check_update_changes_the_buckets_above_the_key():
    """An update changes the hashes from the key's leaf up to the root, and no others.

    Likely: did you skip a level? The bucket above is always `bucket // self.fanout`.
    """
    tree = filled({b"k%d" % i: D1 for i in range(200)}, (4, 3))

    def buckets_changed_by(key, digest):
        """Return (level, bucket) of each hash that has changed. The tree has 4 * 4 * 4 leaves and 200
        keys."""
        places = [(level, bucket) for level in range(4) for bucket in range(4**level)]
        before = [tree.hash(*place) for place in places]
        tree.update(key, digest)
        return [place for place, digest in zip(places, before, strict=True) if tree.hash(*place) != digest]

    begin()
    leaf = tree.bucket(b"k7")
    path = [(level, leaf // 4 ** (3 - level)) for level in range(4)]
    same(call(buckets_changed_by, b"k7", D2), path, f"(level, bucket) from the root down to leaf {leaf}")


def check_removed_keys_leave_no_trace():
    """If you remove all keys, the tree looks as if it had never had any.

    Likely: is the last key of a bucket gone? Then the bucket's hash is EMPTY again, and not the hash of zero
    bytes. Removing a key that isn't there changes nothing.
    """
    tree = watch(MerkleTree, 4, 2)
    tree.update(b"a", D1)
    tree.update(b"b", D2)
    tree.update(b"a", None)
    tree.update(b"b", None)
    tree.update(b"c", None)
    same(
        tree.leaves(),
        [],
        likely="did you keep the empty dict of a leaf? Remove it when its last key is gone.",
    )
    leaf = MerkleTree(4, 2).bucket(b"a")
    got = tree.hash(2, leaf)
    true(got == EMPTY, "EMPTY", got, "this is the leaf that had the key `a`")
    for level, bucket in ((1, leaf // 4), (0, 0)):
        got = tree.hash(level, bucket)
        likely = "did you hash the children, though all of them are EMPTY? Then this bucket is EMPTY too."
        true(got == EMPTY, "EMPTY", got, "all its children are EMPTY", likely)


def check_root_changes_if_keys_swap_digests():
    """If two keys swap their digests, or a key gets another name, the root changes.

    Likely: did you hash only the digests? Hash each key together with its digest.
    """
    a, b, c = keys_of_one_leaf(MerkleTree(4, 2), 3)
    one = watch(MerkleTree, 4, 2, name="one")
    other = watch(MerkleTree, 4, 2, name="other", after=one)
    for key, digest in ((a, D1), (b, D2)):
        one.update(key, digest)
    for key, digest in ((a, D2), (b, D1)):
        other.update(key, digest)
    root = one.hash(0, 0)
    true(other.hash(0, 0) != root, "a different root from `one`", root)
    other.update(a, D1)
    other.update(b, None)
    other.update(c, D2)
    true(other.hash(0, 0) != root, "a different root from `one`", root, "it has a different key")


def check_one_long_key_does_not_look_like_two():
    """A leaf with one long key has a different hash from a leaf with two short keys.

    Likely: did you join keys and digests without marking where a key ends? Write the length in front of each
    key. Clients choose their keys, and one of them could hide a difference on purpose.
    """
    shape = MerkleTree(2, 1)
    for i in itertools.count():
        digest = hash_of(b"%d" % i)
        a, b = keys_of_one_leaf(shape, 2)
        long = a + digest + b
        if a < b and shape.bucket(long) == 0:
            break
    two = watch(MerkleTree, 2, 1, name="two")
    one = watch(MerkleTree, 2, 1, name="one", after=two)
    two.update(a, digest)
    two.update(b, D2)
    one.update(long, D2)
    root = two.hash(0, 0)
    true(one.hash(0, 0) != root, "a different root from `two`", root)


def check_update_makes_few_hashes():
    """An update makes at most `levels + 1` hashes, and takes no longer if there are more keys.

    Likely: did you hash the whole tree again? With a million keys, each write would take seconds. Only the
    buckets above the key change.
    """
    made = []

    def counted(data):
        made.append(data)
        return hash_of(data)

    tree = watch(tree_of_keys, 300, name="tree")
    tree.hash(0, 0)  # some trees hash only when they're asked
    before = getattr(piece, "hash_of", None)
    try:
        piece.hash_of = counted
        tree.update(b"k7", D2)
        tree.hash(0, 0)
    finally:
        if before is None:
            del piece.hash_of
        else:
            piece.hash_of = before
    true(
        len(made) <= 4,
        "at most 4 hashes: the tree has 3 levels below the root",
        len(made),
        likely="did you hash more than the buckets on the way up? Don't hash each key of the leaf on its "
"own, and don't hash children that haven't changed." if len(made) < 100 else "",
    )  # fmt: skip
    few, many = (steps_of_an_update(count) for count in (30, 300))
    true(
        many < 2 * few,
        f"about {few} steps, as with 30 keys",
        many,
        "now there are 300 keys",
        "does `update`, or a method that it calls, go through all keys to find those of one leaf? Keep the "
        "keys of each leaf together.",
    )


def steps_of_an_update(count):
    tree = tree_of_keys(count)
    tree.hash(0, 0)
    return steps(lambda: (tree.update(b"k7", D2), tree.hash(0, 0)))


KEYS = st.sampled_from([b"k%d" % i for i in range(12)])
DIGESTS = st.sampled_from([D1, D2, D3])


@example([(b"k3", D1), (b"k2", D1)])  # both in one leaf, and not sorted: random examples can miss that
@given(st.lists(st.tuples(KEYS, st.none() | DIGESTS), max_size=20))
def check_random_updates_give_the_same_tree(steps):
    """After any updates, a tree has the same entries and root as a new tree with the same keys.

    Likely: you follow each rule, but one case is missing. Go through the calls below, and write down the
    tree after each one.
    """
    tree = watch(MerkleTree, 2, 2)
    held: dict[bytes, bytes] = {}
    for key, digest in steps:
        tree.update(key, digest)
        held.pop(key, None)
        if digest is not None:
            held[key] = digest
    entries = sorted(entry for leaf in tree.leaves() for entry in tree.entries(leaf))
    same(entries, sorted(held.items()), "the entries of all leaves")
    fresh = watch(MerkleTree, 2, 2, name="fresh", after=tree)
    for key, digest in sorted(held.items()):
        fresh.update(key, digest)
    same(tree.hash(0, 0), fresh.hash(0, 0), "the same root as the new tree")


# -- the walk ------------------------------------------------------------------------------------


def walked(walk: Walk, theirs: MerkleTree) -> list[int]:
    """Walk to the end. Return how many hashes were asked for at each level."""
    asked = []
    while walk.asking and len(asked) < 9:
        asked.append(len(walk.asking))
        walk.heard([theirs.hash(walk.level, bucket) for bucket in walk.asking])
    return asked


def walk_down(tree: MerkleTree) -> Walk:
    """Start a walk down this tree. A failure shows both."""
    return watch(Walk, tree, name="walk", after=tree)


def check_walk_ends_if_the_roots_are_equal():
    """If the roots are equal, the walk is over.

    Likely: what happens if no bucket differs? `asking` must be [] then.
    """
    tree = watch(tree_of_keys, 300, name="tree")
    walk = walk_down(tree)
    walk.heard([tree.hash(0, 0)])
    same(walk.asking, [])
    same(walk.leaves, [])
    same(
        walk.differed,
        [0],
        "no bucket differed at level 0",
        likely="did you append the number to `differed`? Do it even if it's 0.",
    )


def check_walk_asks_only_below_differences():
    """The walk asks only about the children of buckets that differ.

    Likely: did you ask about all buckets of the next level? Then you send thousands of hashes for a single
    key.
    """
    tree, theirs = watch(tree_of_keys, 300, name="tree"), tree_of_keys(300)
    theirs.update(b"k7", D2)

    def how_many_are_asked_for(walk):
        return walked(walk, theirs)

    walk = Walk(tree_of_keys(300))
    asked = call(how_many_are_asked_for, walk_down(tree))
    walked(walk, theirs)
    same(asked, [1, 16, 16, 16], "hashes for each level, if only k7 differs")
    same(walk.leaves, [theirs.bucket(b"k7")], "`leaves` at the end")
    same(walk.asking, [], "`asking` at the end")
    same(walk.differed, [1, 1, 1, 1], "how many buckets differed at each level")


def check_walk_counts_its_levels():
    """`level` is always the level of the buckets in `asking`.

    Likely: add 1 to `level` when you go down, and only then. At the leaves, it stays as it is.
    """
    tree = watch(MerkleTree, 2, 2, name="tree")
    tree.update(b"k7", D1)
    leaf = filled({}, (2, 2)).bucket(b"k7")
    half = leaf // 2
    walk = walk_down(tree)
    same((walk.level, walk.asking), (0, [0]))
    walk.heard([EMPTY])
    same((walk.level, walk.asking), (1, [0, 1]), "their tree is empty, and yours isn't")
    walk.heard([EMPTY, EMPTY])
    same((walk.level, walk.asking), (2, [2 * half, 2 * half + 1]), f"k7 is in leaf bucket {leaf}")
    walk.heard([EMPTY, EMPTY])
    same((walk.asking, walk.leaves), ([], [leaf]))


def check_walk_refuses_a_wrong_number_of_hashes():
    """If there are too many or too few hashes, heard raises ValueError.

    Likely: did you use `zip` without `strict=True`? It silently stops at the end of the shorter list.
    """
    walk = walk_down(watch(tree_of_keys, 300, name="tree"))
    raises(ValueError, lambda: walk.heard([]))
    raises(ValueError, lambda: walk.heard([D1, D2]))


CONTENT = st.dictionaries(KEYS, DIGESTS)


@given(CONTENT, CONTENT)
def check_walk_finds_every_difference(ours, theirs):
    """At the end, `leaves` has the buckets of all keys that differ, and no others.

    Likely: did you skip buckets that are empty in your own tree? The other side may have keys there that you
    have lost.
    """

    def leaves_found(ours, theirs):
        walk = Walk(filled(ours, (2, 3)))
        walked(walk, filled(theirs, (2, 3)))
        return walk.leaves

    begin()
    shape = filled({}, (2, 3))
    expected = {shape.bucket(key) for key in {*ours, *theirs} if ours.get(key) != theirs.get(key)}
    same(call(leaves_found, ours, theirs), sorted(expected), "your keys, and theirs, in 8 leaves")


def check_differing_keys_looks_at_both_sides():
    """A key differs if only one side has it, or if the digests differ.

    Likely: did you go through your own keys only? If you have lost a key, only the other side can tell you.
    """
    same(call(differing_keys, [(b"a", D1)], [(b"a", D1)]), [])
    same(call(differing_keys, [(b"a", D1)], [(b"a", D2)]), [b"a"])
    same(call(differing_keys, [(b"a", D1)], []), [b"a"])
    same(call(differing_keys, [], [(b"a", D1)]), [b"a"])
    same(call(differing_keys, [(b"c", D1), (b"a", D1)], [(b"b", D1), (b"a", D1)]), [b"b", b"c"], "sorted")


# -- in a cluster --------------------------------------------------------------------------------


def check_wiped_node_gets_its_keys_back():
    """A node that has lost all its data gets its keys back, even if no client reads.

    Likely: your pieces work alone, but not together. Run `kvlab lab 9 --mine`: tab 3 shows the walk down
    your trees.
    """
    play("""
        cluster stage=9 nodes=3 read-repair=off hints=off exchange=200ms seed=9
        load    200/s for 200ms reads=0% keys=30
        wait    100ms
        kill    n3
        restart n3 empty
        expect  keys at n3 = 0
        wait    3s
        expect  keys at n3 > 10
        check   convergence
    """)


def check_missed_writes_and_deletes_arrive():
    """A replica that was cut off gets the writes and deletes that it missed.

    Likely: does a tombstone have a different digest from a value? If not, the replica never notices the
    missed delete.
    """
    play("""
        cluster stage=9 nodes=4 read-repair=off hints=off exchange=200ms seed=9
        put     k one via k#1 w=3
        put     j one via j#1 w=3
        partition n1 | n2 n3 n4
        get     k via n2
        put     k two via n2
        get     j via n2
        del     j via n2
        heal
        wait    5s
        expect  get k via n2 = two
        expect  get j via n2 = missing
        check   convergence
    """)


def check_repairs_stop_when_nothing_differs():
    """When no client writes anymore, the repairs stop.

    Likely: do two equal copies have different digests? Then the same keys are repaired again and again.
    """
    play("""
        cluster stage=9 nodes=4 exchange=100ms seed=9
        at 0ms  put k one via k#1
        at 0ms  put k two via k#2
        at 0ms  put k three via k#3
        put     brief v via brief#1 ttl=2s
        wait    1s
        expect  siblings k = 3
        check   convergence
        wait    10s
        expect  repairs total <= 12
    """)


def check_deleted_key_stays_deleted():
    """A replica that was down for longer than tombstones are kept doesn't bring back a deleted value.

    Likely: do two equal tombstones have different digests? Then they are never removed. Do a tombstone and a
    value have the same digest? Then the replica never learns about the delete.
    """
    play("""
        cluster stage=9 nodes=4 durable=on hint-ttl=2s grace=4s exchange=200ms timeout=200ms seed=9
        put     k milk via k#1 w=3
        kill    k#3
        wait    until k#1 sees k#3 = failed
        del     k via k#1
        wait    20s
        restart k#3
        wait    until k at k#3 = missing
        wait    10s
        expect  get k via k#out = missing
        check   no-resurrection
        check   convergence
    """)


def check_it_keeps_the_promises_of_stage_9():
    """With many clients and many faults, your nodes keep all promises of stage 9.

    Likely: one of the rules above, in a case that its own check didn't try. The diagram shows which one.
    """
    hold(ClusterConfig(stage=9, nodes=5, n=3, r=2, w=2, timeout_ms=200), 5)
