"""Strategies for Hypothesis: every command and condition."""

from __future__ import annotations

from hypothesis import strategies as st

from kvlab.check.stage_guarantees import GUARANTEES
from kvlab.script import commands as c
from kvlab.script import conditions as cond
from kvlab.script import noderef as ref
from kvlab.settings import SETTINGS, Takes
from kvlab.text.script_words import OPERATORS, RESERVED

keys = st.binary(min_size=1, max_size=12) | st.sampled_from([word.encode() for word in sorted(RESERVED)])
values = st.binary(max_size=12) | st.sampled_from([b"missing", b"within", b"=", b"#1", b'"', b"\xff\n"])
texts = st.text(st.characters(exclude_categories=["Cs"]), max_size=20)
counts = st.integers(0, 10**6)
positive = st.integers(1, 10**6)
times = st.integers(1, 3_600_000)
percents = st.integers(0, 10_000).map(lambda hundredths: hundredths / 100)
names = st.integers(1, 20).map(lambda i: ref.NodeName(f"n{i}"))
nodes = names | st.builds(ref.ReplicaOf, keys, st.integers(1, 12)) | st.builds(ref.Outside, keys)
nodes |= st.builds(ref.WithRole, st.integers(0, 6))
comparisons = st.sampled_from(OPERATORS)
equalities = st.sampled_from(["=", "!="])
value_lists = st.lists(values, max_size=3).map(tuple)

conditions = st.one_of(
    st.builds(cond.GetIs, keys, st.none() | nodes, equalities, value_lists),
    st.builds(cond.HeldIs, keys, nodes, equalities, value_lists),
    st.builds(cond.SiblingsAre, keys, comparisons, counts),
    st.builds(cond.ReplicasAre, keys, equalities, st.lists(nodes, min_size=1, max_size=4).map(tuple)),
    st.builds(cond.HintsAre, st.none() | nodes, comparisons, counts),
    st.builds(cond.KeysAre, nodes, comparisons, counts),
    st.builds(cond.RepairsAre, st.none() | nodes, comparisons, counts),
    st.builds(cond.Sees, nodes, nodes, equalities, st.sampled_from(cond.BELIEFS)),
    st.builds(cond.OverwrittenAre, keys, equalities, value_lists),
    st.builds(cond.LeaderIs, equalities, st.none() | nodes),
    st.builds(cond.TermIs, nodes, comparisons, counts),
    st.builds(cond.EntriesAre, nodes, comparisons, counts),
    st.builds(cond.Existed, equalities, st.sampled_from(["true", "false"])),
    st.builds(cond.HeldIs, st.sampled_from([b"leader", b"term"]), nodes, equalities, value_lists),
    st.builds(cond.ResultIs, equalities, st.sampled_from(["ok", "failed", "unknown", "QuorumNotReached"])),
)

written = {
    **{Takes.COUNT: positive, Takes.SEED: counts, Takes.MS: times, Takes.BYTES: positive},
    **{Takes.SWITCH: st.booleans(), Takes.FUNCTION: st.sampled_from(["siblings", "newest", "own:merge"])},
}
settings = {
    one.field: st.sampled_from(one.takes) if isinstance(one.takes, tuple) else written[one.takes]
    for one in SETTINGS
}
clusters = st.builds(c.StartCluster, st.integers(1, 9), st.fixed_dictionaries({}, optional=settings))

links = st.tuples(nodes, st.none() | nodes).filter(lambda ends: ends[0] != ends[1])


def slow(ends: tuple[ref.NodeRef, ref.NodeRef | None], delay: int, jitter: int) -> c.Slow:
    return c.Slow(ends[0], ends[1], (delay, jitter))


@st.composite
def partitions(draw: st.DrawFn) -> c.Partition:
    everyone = draw(st.lists(nodes | st.just(ref.Others()), min_size=2, max_size=8, unique=True))
    cut = draw(st.integers(1, len(everyone) - 1))
    return c.Partition((tuple(everyone[:cut]), tuple(everyone[cut:])))


calls = st.none() | st.sampled_from(["w1", "as", "r-2", "a_b.c"])
kinds = st.sampled_from(["Keep", "Fetched", "Nonsense"])

untimed = st.one_of(  # commands that can follow `cluster`
    st.builds(
        c.Put, keys, values, st.none() | nodes, calls, st.none() | positive, st.none() | times, st.booleans()
    ),
    st.builds(c.Get, keys, st.none() | nodes, calls, st.none() | positive),
    st.builds(c.Delete, keys, st.none() | nodes, calls),
    st.builds(c.LoseMessage, kinds, calls.map(lambda name: name or "w"), nodes, nodes),
    st.builds(c.Put, keys, values, only_if=st.lists(values, max_size=1).map(tuple)),
    st.builds(c.Put, keys, values, within=times),
    st.builds(c.Cut, nodes, nodes),
    st.builds(c.Begin, st.builds(c.Put, keys, values, name=calls) | st.builds(c.Get, keys, nodes)),
    st.builds(c.Inbox, st.lists(kinds, max_size=3).map(tuple)),
    *(
        st.builds(line, kinds, nodes, nodes, st.none() | positive)
        for line in (c.Deliver, c.LoseOne, c.Repeat)
    ),
    st.builds(
        c.Hold,
        kinds | st.just("all"),
        st.none() | nodes,
        st.none() | nodes,
        st.none() | times,
        st.none() | percents,
        st.none() | times,
        st.booleans(),
        st.booleans(),
        calls,
    ),
    st.builds(c.Release, calls.filter(bool)),
    st.builds(c.Elect, nodes),
    st.builds(c.WaitFor, kinds, st.none() | nodes, st.none() | nodes, st.none() | times),
    st.builds(c.Kill, nodes),
    st.builds(c.Blackout, st.none() | nodes),
    st.builds(c.Backup, nodes),
    st.builds(c.Restart, nodes, st.booleans()),
    st.builds(lambda node: c.Restart(node, backup=True), nodes),
    st.builds(c.Pause, nodes),
    st.builds(c.Resume, nodes),
    partitions(),
    st.just(c.Heal()),
    st.builds(slow, links, st.integers(0, 9999), st.integers(0, 999)),
    st.builds(lambda ends, percent: c.Lose(ends[0], ends[1], percent), links, percents),
    st.builds(lambda ends, percent: c.Duplicate(ends[0], ends[1], percent), links, percents),
    st.builds(c.Skew, nodes, st.integers(-3_600_000, 3_600_000)),
    st.builds(c.Rot, keys, nodes),
    st.builds(
        c.DecideMessage,
        st.builds("n{}.{}.{}".format, positive, st.integers(0, 9), positive),
        st.sampled_from(["now", "lost", "twice"]),
    ),
    st.just(c.StopLoad()),
    st.builds(c.Add, names, st.sampled_from([None, "z1", "sofia"]), st.none() | st.integers(1, 16)),
    st.builds(c.Remove, nodes),
    st.builds(c.Wait, times),
    st.builds(c.WaitUntil, conditions, st.none() | times),
    st.builds(c.Expect, conditions),
    st.builds(c.Check, st.sampled_from(list(GUARANTEES))),
    st.builds(
        c.Load, st.integers(1, 10_000), times, st.none() | percents, st.none() | positive, st.booleans()
    ),
    st.builds(c.Say, texts),
    st.builds(c.Predict, texts, texts),
)

lines = untimed | st.builds(
    c.At, times, untimed.filter(lambda command: not isinstance(command, c.Wait | c.WaitUntil | c.WaitFor))
)
lines |= st.builds(c.Then, untimed)
commands = clusters | lines
