"""Every mark in the picture of the trees is true: read it off the screen, and compare it with the stores.

The truth shares only `MerkleTree` with the lab: its hashes come from new trees over what each node stored at
that moment, and its costs from the messages.
"""

import contextlib
import re
from copy import copy
from dataclasses import dataclass, field
from functools import lru_cache
from random import Random

import pytest
from msgspec.structs import replace

from kvlab.core.merkle import MerkleTree, digest_of
from kvlab.lab.captions.scene_caption import about
from kvlab.lab.drawing import large_font
from kvlab.lab.drawing.theme import Theme
from kvlab.lab.picture.scene import scene_of
from kvlab.lab.tabs import data
from kvlab.lab.tabs.build_view import view_of
from kvlab.messages import Entries, GetHashes, Hashes, KeyRange, Swap
from kvlab.services.anti_entropy import AntiEntropy
from kvlab.trace import events as e
from tests.helpers.seeds import each_seed
from tests.lab.filming import painted
from tests.lab.headless_lab import Reader
from tests.lab.sample_events import panel

SIZES = [(60, 15), (80, 19), (100, 16), (100, 20), (120, 34), (200, 50)]
LEVELS = {"top": 0, "level1": 1, "level2": 2, "level3": 3, "count": 3, "": 3}
NUMBER = r"(\d[\d,]*)"
HASH = r"[0-9a-f?]{2,6}"


def stored(service, replicas):
    """Return the digest of each copy that this node's store has in this range."""
    now_ms = service.env.now_ms()
    keys = [key for key in service.store.keys(now_ms) if service.replicas(key) == replicas]
    return {key: digest_of(service.store.peek(key, now_ms)) for key in keys}


@lru_cache(maxsize=64)
def tree_of(digests):
    tree = MerkleTree()
    for key, digest in digests:
        tree.update(key, digest)
    return tree


def hashes_of(service, request):
    tree = tree_of(frozenset(stored(service, request.range.replicas).items()))
    return {bucket: tree.hash(request.level, bucket) for bucket in request.buckets}


@dataclass
class Truth:
    """What has really happened in one exchange."""

    node: str
    peer: str
    hashes: list = field(default_factory=list)  # for each level: {node: {bucket: hash}}
    entries: list = field(default_factory=list)
    mine: set = field(default_factory=set)  # the keys of `node` at the end
    repaired: set = field(default_factory=set)

    def differing(self, level):
        ours, theirs = self.hashes[level][self.node], self.hashes[level][self.peer]
        return {bucket for bucket in ours if ours[bucket] != theirs[bucket]}

    @property
    def keys(self):
        return self.mine | self.repaired

    def below(self, level, buckets):
        return sum(MerkleTree().bucket(key) // 16 ** (3 - level) in buckets for key in self.keys)

    def sent(self, level):
        return len(self.hashes[level][self.peer])

    @property
    def size(self):
        hashes = [digest for level in self.hashes for digest in level[self.peer].values()]
        return sum(map(len, hashes)) + sum(len(key) + len(digest) for key, digest in self.entries)


class Tap:
    """The `Env` of one exchange. It notes the truth, and passes everything on."""

    def __init__(self, service, shared, truth, answered):
        self.service, self.shared, self.truth, self.answered = service, shared, truth, answered
        self.event = None

    def __getattr__(self, name):
        return getattr(self.service.env, name)

    async def ask(self, peer, request):
        if isinstance(request, Swap):
            self.truth.repaired |= {key for key, _ in request.copies}
        answer = await self.service.env.ask(peer, request)
        if isinstance(answer, Hashes):
            theirs = dict(zip(request.buckets, answer.hashes, strict=True))
            assert theirs in self.answered[peer]
            self.truth.hashes.append({self.me: hashes_of(self.service, request), peer: theirs})
        elif isinstance(answer, Entries):
            self.truth.entries += answer.entries
        return answer

    def note(self, event, *fields):
        if event is not e.Repaired:
            self.truth.mine = set(stored(self.service, self.shared.replicas))
            self.event = event(self.service.env.now_ms(), self.me, *fields)
        self.service.env.note(event, *fields)


@pytest.fixture
def exchanges(monkeypatch):
    """Collect the event and the truth of each exchange that ends."""
    ended, answered = [], {}
    exchange, on_get_hashes = AntiEntropy.exchange, AntiEntropy.on_get_hashes

    async def tapped(self, peer, shared):
        service = copy(self)
        service.env = tap = Tap(self, shared, Truth(self.env.me, peer), answered)
        await exchange(service, peer, shared)
        ended.append((tap.event, tap.truth))

    async def noted(self, sender, request: GetHashes):
        answered.setdefault(self.env.me, []).append(hashes_of(self, request))
        return await on_get_hashes(self, sender, request)

    monkeypatch.setattr(AntiEntropy, "exchange", tapped)
    monkeypatch.setattr(AntiEntropy, "on_get_hashes", noted)
    return ended


# -- reading the screen ----------------------------------------------------------------------------


def numbers(pattern, text):
    return [int(found.replace(",", "")) for found in re.findall(pattern, text)]


def check_tree(rows, truth):
    """Check each hash, cross and bracket of the levels. Return how many levels there are."""
    starts = [y for y, row in enumerate(rows) if re.match(r" *level \d +[┌├]", row)]
    buckets, columns = [0], []
    for level, y in enumerate(starts, start=1):
        first, last = re.search("[┌├]", rows[y]).start(), re.search("[┐┤]", rows[y]).start()
        joint = re.search("[├┤┼┴]", rows[y])
        below = rows[y + 1 : y + 3] if re.search(rf"\bn\d+ {HASH} +{HASH} ", rows[y + 1]) else []
        marks = rows[y + 1 + len(below)]
        words = "\n".join(row[: first - 1] for row in (*below, marks))
        assert numbers(r"(\d+) (?:of \d+ )?(?:differ|✗)", words)[0] == len(truth.differing(level))
        assert set(numbers(r"(?m)^ *(\d+) (?:hashes|sent)", words)) <= {truth.sent(level)}
        assert numbers(rf"drawn: 16 of {NUMBER}", rows[y]) == [truth.sent(level)] * (truth.sent(level) > 16)
        if joint is None:  # the way that was drawn has ended, because a write has made its hashes equal
            assert not truth.differing(level - 1) & set(buckets)
            assert not re.search("[✓✗]", marks[first - 1 :])
            buckets = []
            continue
        parent = 0 if level == 1 else buckets[columns.index(joint.start())]
        assert parent in truth.differing(level - 1)
        buckets, columns = range(16 * parent, 16 * parent + 16), range(first, last + 1, (last - first) // 15)
        for row in below:
            node, drawn = re.search(rf"\b(n\d+) ((?:{HASH} *){{16}})$", row).groups()
            for bucket, digits in zip(buckets, drawn.split(), strict=True):
                assert truth.hashes[level][node][bucket].hex().startswith(digits)
        check_marks(marks, dict(zip(columns, buckets, strict=True)), level, truth)
    return len(starts)


def check_marks(row, bucket_at, level, truth):
    """Each bucket has one mark: a cross if it differed, or else a check. A number is of the keys below."""
    marked = []
    for mark in re.compile("└.*?┘|[✓✗]").finditer(row, min(bucket_at) - 2):
        buckets = {bucket for x, bucket in bucket_at.items() if mark.start() <= x < mark.end()}
        marked += buckets
        if mark[0] == "✗":
            assert buckets <= truth.differing(level)
            continue
        assert "✓" in mark[0]
        assert not buckets & truth.differing(level)
        keys = [0] if "no keys" in mark[0] else numbers(NUMBER, mark[0])
        assert set(keys) <= {truth.below(level, buckets)}
    assert sorted(marked) == sorted(bucket_at.values())


def in_large(text, rows):
    """Return whether the rows have this text in large letters, wide or narrow."""
    wide = large_font.large(text, 1000)
    for drawn in (wide, large_font.large(text, len(wide[0]) - 1)):
        for y in range(len(rows) - large_font.ROWS + 1):
            for x in range(len(rows[y + 1])):
                if all(rows[y + i].ljust(300).startswith(row, x) for i, row in enumerate(drawn)):
                    return True
    return False


def check_top(rows, truth):
    text, differs = "\n".join(rows), bool(truth.differing(0))
    assert ("✗ differ" in text) == differs
    tops = {node: hashes[0].hex()[:6] for node, hashes in truth.hashes[0].items()}
    if names := re.findall(r"top hash of (n\d+)", text):
        middle = sum(re.search("└.*┘", next(row for row in rows if "└" in row)).span()) // 2
        for node, half in zip(names, (slice(middle), slice(middle, None)), strict=True):
            side = [row[half] for row in rows]
            assert tops[node] in "".join(side) or in_large(tops[node], side)
        assert numbers(rf"(?:equal:|somewhere in) {NUMBER} key", text) == [len(truth.keys)]
    else:
        assert dict(re.findall(r"\b(n\d+) ([0-9a-f]{6})\b", text)) == tops


def check_numbers(rows, truth, deepest):
    """Check the heading, what stands below the tree, and the sentence."""
    text, hashes = " ".join(rows), sum(map(truth.sent, range(len(truth.hashes))))
    whole = sum(len(key) + 16 for key in truth.keys)
    left = [truth.below(level, truth.differing(level)) for level in range(deepest + 1)]
    true = {
        rf"(?:trees of|instead of all|list of all|their|to check) {NUMBER} key": len(truth.keys),
        rf"(?:Found|to find) {NUMBER} key": len(truth.repaired),
        rf"(?:sent|needed) {NUMBER} hash": hashes,
        rf"hashes \+ {NUMBER} key": len(truth.entries),
        rf"(?:sent \d[^█▏]*[█▏]+|That took) {NUMBER} byte": truth.size,
        rf"(?:instead of all [^█▏]*[█▏]+|takes) {NUMBER} byte": whole,
        rf"That left {NUMBER} key": left[-1],
        rf"among the {NUMBER} left": left[-1],
        rf"On level {NUMBER},": deepest,
        rf"On level \d, {NUMBER} of": len(truth.differing(deepest)),
        rf"On level \d, \S+ of {NUMBER}": truth.sent(deepest),
    }
    for pattern, number in true.items():
        assert set(numbers(pattern, text)) <= {number}, pattern
    for differed, sent, level in re.findall(rf"{NUMBER} of {NUMBER} hashes differed on level (\d)", text):
        assert (differed, sent) == (f"{len(truth.differing(int(level))):,}", f"{truth.sent(int(level)):,}")
    if found := next((row for row in rows if re.search(r"Found .*: ", row)), ""):
        named = {name.encode() for name in re.findall(r"\w+:\d+", found)}
        assert named <= truth.repaired
        assert len(named) + sum(numbers(rf"and {NUMBER} more", found)) == len(truth.repaired)
    if "Keys left" in text:
        funnel = " → ".join(f"{keys:,}" for keys in left)
        assert funnel in text or in_large(funnel, rows)
    if any(re.fullmatch(r" *sent +not sent", row) for row in rows):
        kept = len(truth.keys) - left[-1]
        assert in_large(f"{hashes:,} hashes", rows)
        assert in_large(f"{kept:,} key{'s' * (kept != 1)}", rows)
    if bars := re.findall("█+(?= [\\d,]+ byte)|▏", text):
        lengths, most = [bar.count("█") for bar in bars], max(truth.size, whole)
        assert lengths == [round(max(lengths) * size / most) for size in (truth.size, whole)]


@contextlib.contextmanager
def showing(rows):
    try:
        yield
    except AssertionError as error:
        error.add_note("\n".join(rows))
        raise


def check(film, event, truth, random):
    """Draw this exchange in each part, and in tab 3. Return the text of all that was drawn."""
    film.model.exchanges, film.model.found, seen = {}, {}, []
    film.show(event)
    for part, level in LEVELS.items():
        film.show(shown := e.Shown(event.at_ms, "", "trees", b"", part))
        size, deepest = random.choice(SIZES), min(level, len(truth.hashes) - 1)
        rows = painted(scene_of(film), size, Theme(color=random.random() < 0.5)).text()
        with showing(rows):
            check_top(rows, truth)
            assert check_tree(rows, truth) == deepest
            check_numbers([*rows, about(film, shown)], truth, deepest)
        seen += rows
    size = random.choice([(80, 30), (120, 50), (160, 34)])
    rows = panel(data.draw, size, replace(view_of(film.model), tab="data"))
    rows = [row.partition("│")[2] if size[0] >= data.WIDE else row for row in rows]
    rows = rows[next(y for y, row in enumerate(rows) if "TREES" in row) :]
    with showing(rows):
        check_top(rows, truth)
        check_tree(rows, truth)
        check_numbers(rows, truth, deepest)
    return "\n".join([*seen, *rows])


def random_lines(random, nodes):
    """Yield a life with few differences, and with hundreds, with a load, and with a bad network."""
    names = [f"n{i + 1}" for i in range(nodes)]
    yield f"load 1000/s for {random.randint(300, 400)}ms fill=cart: value=milk"
    troubles = ["miss", "wipe", "load"]
    for trouble in random.sample(troubles, len(troubles)):
        node = random.choice(names[1:])
        if trouble == "miss":
            yield f"partition {node} | others"
            yield f"load 1000/s for {random.choice([1, 2, 20, 150])}ms fill=cart: value=eggs"
            yield from (f"del cart:{random.randint(1, 300)}", "wait 200ms", "heal")
        elif trouble == "wipe":
            yield from (f"kill {node}", f"restart {node} empty")
        else:
            yield from (f"slow {node} 40ms+-30ms", f"lose {node} 5%", f"duplicate {node} 10%")
            yield from ("load 60/s for 1500ms reads=10% keys=20", "heal")
        yield "wait 1500ms"


@pytest.mark.long
@pytest.mark.corpus
@each_seed(20, fixed=range(3))  # each has other settings
def test_each_mark_agrees_with_the_stores_and_the_messages(seed, exchanges):
    random, nodes = Random(seed), (3, 4, 3, 5, 12)[seed % 5]
    settings = {"hints": False, "read_repair": False, "antientropy_ms": 500, "gossip_ms": 400}
    with Reader(9, nodes=nodes, seed=seed, **settings) as reader:
        for line in random_lines(random, nodes):
            reader.do(line)
        reader.film.model = reader.model.copy()
    differed = [pair for pair in exchanges if pair[0].walk[0]]
    largest = max(differed, key=lambda pair: pair[0].keys)
    equal = [pair for pair in exchanges if not pair[0].walk[0]]
    for event, truth in [largest, *random.sample(differed, min(12, len(differed))), *random.sample(equal, 2)]:
        check(reader.film, event, truth, random)
    assert nodes > 3 or largest[0].keys >= 300


@pytest.mark.long
def test_the_way_down_can_end_while_other_buckets_still_differ(exchanges):
    """A write arrives between two levels. Then the picture has only counts for the levels below."""
    with Reader(9, nodes=3, hints=False, antientropy=False) as reader:
        for line in ("partition n3 | others", "put cart:42 milk", "put cart:1 milk", "wait 100ms", "heal"):
            reader.do(line)
        reader.do("slow n1 n3 100ms")
        world = reader.run.world
        asker, peer = (world.host(node).node.anti_entropy for node in ("n1", "n3"))
        asker.catch_up(), peer.catch_up()
        reader.do("wait 500ms")
        world.host("n1").later(asker.exchange("n3", KeyRange(0, ("n1", "n2", "n3"))))
        world.run(world.sleep(0.45))
        peer.store.put(b"cart:42", asker.store.peek(b"cart:42", 0), 0)
        reader.do("wait 2s")
        reader.film.model = reader.model.copy()
    ((event, truth),) = exchanges
    assert event.walk == (1, 2, 1, 1)
    assert "? unknown" in check(reader.film, event, truth, Random(1))
