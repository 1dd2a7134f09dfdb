"""The large picture of the ring: each mark is held against the nodes themselves."""

import re
from itertools import cycle
from math import atan2, hypot, tau
from random import Random

import pytest
from click.testing import CliRunner
from msgspec.structs import replace
from rich.cells import cell_len

from kvlab.cli import main
from kvlab.config import ClusterConfig
from kvlab.core.hashing import RING_SIZE, token
from kvlab.core.placement import Placement, preference_list
from kvlab.core.ring import Ring
from kvlab.errors import KvlabError
from kvlab.lab import diagrams
from kvlab.lab.captions.scene_caption import sentence
from kvlab.lab.defaults import default_config
from kvlab.lab.diagrams.ring import layout
from kvlab.lab.drawing.canvas import Canvas
from kvlab.lab.drawing.theme import ACCENT, BACKGROUND, BAD, DEAD, FAINT, Theme, faded, node_color
from kvlab.lab.picture.animation import Film
from kvlab.lab.picture.ring_circle import ARCS_MAX
from kvlab.lab.picture.scene import scene_of
from kvlab.script.parse import ScriptError
from kvlab.script.validate import validated
from kvlab.trace.cluster_state import Model, summary_events
from tests.helpers.seeds import each_seed
from tests.lab.filming import SMALL, filmed, picture
from tests.lab.headless_lab import Reader, demo_steps

MILK, SIXTY = "put cart:42 milk", "load 600/s for 100ms fill=key: value=eggs"
SIZES = (SMALL, (120, 34), (100, 16), (60, 15))
ASCII = Theme(color=False, ascii=True)


def drawn(scene, size=SMALL, theme=None):
    canvas = Canvas(size, theme or Theme())
    diagrams.draw(canvas, scene)
    return canvas


def words(*lines, stage=3, size=SMALL, **settings):
    """Return the panel of the last frame, and then what is written in the circle."""
    screen = Screen(scene_of(filmed(stage, *lines, **settings)[0]), size)
    return " ".join((screen.panel, *screen.circle))


class Truth:
    """What the running nodes have, and the newest ring that any of them uses."""

    def __init__(self, reader):
        world = reader.run.world
        self.n, self.hosts = reader.model.config.n, {name: world.host(name) for name in world.up()}
        self.spec = max((host.node.transfer.ring for host in self.hosts.values()), key=lambda one: one.epoch)
        self.ring = Ring(self.spec)
        self.replicas = Placement(self.ring, self.n).replicas
        self.stores = {name: dict(host.node.store.items(host.now_ms())) for name, host in self.hosts.items()}
        self.keys = {key for store in self.stores.values() for key in store}
        self.tokens = [(point / RING_SIZE, node) for point, node in self.ring.tokens()]

    def passed(self, key):
        """Return the tokens from the key to its last replica."""
        tokens = sorted(self.tokens, key=lambda one: (one[0] - place(key)) % 1)
        return tokens[: [node for _, node in tokens].index(self.replicas(key)[-1]) + 1]


def place(key):
    return token(key) / RING_SIZE


class Screen:
    """A drawn picture, read back."""

    def __init__(self, scene, size):
        self.canvas = drawn(scene, size)
        self.box, panel = layout(self.canvas)
        self.circle = ["".join(row[: panel.x]) for row in self.canvas.chars]
        # In ASCII, no number is in large letters.
        self.rows = [row[panel.x :] for row in drawn(scene, size, ASCII).text()]
        self.panel = " ".join(" ".join(self.rows).split())

    def polar(self, x, half_row):
        """Return the place of a point, and its distance from the middle."""
        dx, dy = x - self.box.middle, half_row - 2 * self.box.y - self.box.height
        return atan2(dx, -dy) / tau % 1, hypot(dx, dy)

    def is_near(self, x, y, there, columns):
        here, radius = self.polar(x + 0.5, 2 * y + 1)
        return abs((here - there + 0.5) % 1 - 0.5) * tau * radius <= columns

    def marks(self, pattern):
        """Yield the text, the middle cell, and the two colors of each such mark around the circle."""
        for y, row in enumerate(self.circle):
            for found in re.finditer(pattern, row):
                style = self.canvas.styles[y][found.start()]
                yield found[0], (found.start() + found.end() - 1) / 2, y, style.color.name, style.bgcolor.name

    def pixels(self):
        """Yield the place and the color of each half cell of the arcs."""
        for char, x, y, fg, bg in self.marks("[▀▄]"):
            halves = [(0.5, fg), (1.5, bg)] if char == "▀" else [(1.5, fg)]
            yield from ((self.polar(x + 0.5, 2 * y + dy)[0], c) for dy, c in halves if c != BACKGROUND)


def check_circle(screen, truth, lit):
    """Each arc has its owner's color, and is bright if it's `lit`. Each token and name is near a real one."""
    assert [(int(x), y) for _, x, y, _, _ in screen.marks(r"(?<!\S)0 →")] == [
        (screen.box.middle + 1, screen.box.y - 1)
    ]
    pixels = list(screen.pixels())
    assert len(pixels) > 3 * screen.box.width
    for there, color in pixels:
        owner = truth.ring.at(int(there * RING_SIZE))
        full = node_color(owner) if owner in truth.hosts else DEAD
        colors = {full if lit(there) and owner in truth.hosts else faded(full)}
        assert color in (colors | {FAINT} if len(truth.tokens) > ARCS_MAX else colors), (there, owner)
    for _, x, y, _, ground in screen.marks(r"●(?! a token)"):
        near = [node for there, node in truth.tokens if screen.is_near(x, y, there, 9)]
        assert ground in [faded(node_color(node) if node in truth.hosts else BAD) for node in near]
    for name, x, y, _, _ in screen.marks(r"n\d+✗?"):
        node = name.rstrip("✗")
        assert any(screen.is_near(x, y, there, 14) for there, owner in truth.tokens if owner == node)
        assert (name == node) == (node in truth.hosts)


def check_walk(scene, size, truth, key):
    passed, replicas = truth.passed(key), truth.replicas(key)
    way = (passed[-1][0] - place(key)) % 1
    screen = Screen(scene, size)
    check_circle(screen, truth, lambda there: truth.n == 1 or (there - place(key)) % 1 <= way)
    [(_, x, y, _, _)] = screen.marks("◆")
    assert screen.is_near(x, y, place(key), 1.2)
    assert f"{place(key):.3f}" in screen.panel
    for arrow, x, y, _, _ in screen.marks(r"(?<!0 )[→↓←↑]"):
        assert screen.is_near(
            x, y, place(key) + way / 2, 4 + way * tau / 2 * screen.polar(x + 0.5, 2 * y + 1)[1]
        )
        assert screen.is_near(x, y, "→↓←↑".index(arrow) / 4, 1.2 + screen.box.width * tau / 16)
    for _, x, y, color, _ in screen.marks(r"•(?! a key)"):
        held = [one for node, store in truth.stores.items() if node_color(node) == color for one in store]
        assert any(screen.is_near(x, y, place(one), 1.2) for one in held)
    if truth.n == 1:
        there, node = max(truth.tokens, key=lambda one: (one[0] - place(key)) % 1)
        assert "That's after" not in screen.panel or f"after {node}'s {there:.3f}." in screen.panel
        assert f"It's {replicas[0]}'s, at {passed[0][0]:.3f}." in screen.panel
    else:
        check_stops(screen, truth, key)
    for node, value in re.findall(
        r"(n\d+)(?:[^:\n]*: +\+ copy \d)? +has +(v\d+|nothing)", "\n".join(screen.rows)
    ):
        item = truth.stores[node].get(key)
        assert value == (item.value.decode() if item else "nothing")
    assert truth.n > 1 or (f"{replicas[0]} is dead" in screen.panel) == (replicas[0] not in truth.hosts)


def check_stops(screen, truth, key):
    replicas, owners = truth.replicas(key), [node for _, node in truth.passed(key)]
    stops = re.findall(
        r"\* (n\d+)(?: in (z\d))?: (?:\+ copy (\d)|skip, (?:has |needs )?([nz]\d+))", screen.panel
    )
    hidden = re.search(r"It skips (\d+)", screen.panel)
    assert [node for node, *_ in stops] == (replicas if hidden else owners)
    assert not hidden or int(hidden[1]) == len(owners) - len(replicas)
    taken = []
    for node, zone, copy, has_one in stops:
        assert zone in ("", truth.ring.members[node].zone)
        if copy:
            taken.append(node)
            assert (node, int(copy)) == (replicas[len(taken) - 1], len(taken))
        elif node in taken:
            assert has_one == node
        elif len({one.zone for one in truth.spec.members}) < truth.n:
            assert has_one not in [truth.ring.members[one].zone for one in taken]
        else:
            assert has_one == zone
            assert zone in [truth.ring.members[one].zone for one in taken]


def check_shares(scene, size, truth):
    screen = Screen(scene, size)
    check_circle(screen, truth, lambda _: True)
    columns = [Ring(replace(truth.spec, vnodes=vnodes)).shares() for vnodes in sorted({1, truth.spec.vnodes})]
    rows = {row.split()[0]: row for row in screen.rows if "%" in row and re.match(r"n\d", row)}
    assert list(rows) == list(truth.ring.members)
    bars = []
    for node, row in rows.items():
        assert re.findall(r"\d+%", row) == [f"{shares[node]:.0%}" for shares in columns]
        lengths = [bar.count("#") + bar.count("|") / 2 for bar in re.findall(r"[#|]+", row)]
        bars += zip(lengths, [shares[node] for shares in columns], strict=True)
    longest, largest = max(bars)[0], max(share for _, share in bars)
    assert all(abs(length - share / largest * longest) <= 0.5 for length, share in bars)


def check_moves(scene, size, before, truth):
    def gets_a_server(there):
        return set(replicas_at(before, there)) != set(replicas_at(truth, there))

    screen = Screen(scene, size)
    check_circle(screen, truth, gets_a_server)
    moved = {key for key in before.keys if set(before.replicas(key)) != set(truth.replicas(key))}
    if "sample" in screen.panel:
        assert max(map(len, before.stores.values())) > 64 or len(before.keys) > 64
    else:
        old, new = ([member.node for member in one.spec.members] for one in (before, truth))
        by_modulo = [
            {*(old * 2)[token(key) % len(old) :][: truth.n]}
            != {*(new * 2)[token(key) % len(new) :][: truth.n]}
            for key in before.keys
        ]
        counts = rf"Of {len(before.keys)} keys?, how many move\? on the ring with hash % n"
        assert re.search(rf"{counts} {len(moved)} {sum(by_modulo)}\b", screen.panel), screen.panel
    for name, source, to in re.findall(r"@ (\S+) (n\d+) > (n\d+)", screen.panel):
        key = name.encode()
        assert (source in before.replicas(key), to in before.replicas(key)) == (True, False)
        assert (source in truth.replicas(key), to in truth.replicas(key)) == (False, True)
        assert truth.n > 1 or (key in before.stores[source] and key in truth.stores[to])
    for mark, x, y, color, _ in screen.marks(r"[◆•](?! \d+ key)"):
        keys = moved if mark == "◆" else before.keys - moved
        assert any(screen.is_near(x, y, place(key), 1.2) for key in keys)
        assert (color == ACCENT) == (mark == "◆")


def replicas_at(truth, there):
    slot = sum(point < there for point, _ in truth.tokens) % len(truth.tokens)
    return preference_list(truth.ring, slot, truth.n)


def random_line(reader, random, number):
    nodes, up = reader.model.nodes, reader.run.world.up()
    down = [name for name, node in nodes.items() if node.state == "down"]
    lines = {
        f"put cart:{random.randrange(9)} v{number}": 3,
        f"del key:{random.randrange(9)}": 1,
        f"load 1000/s for {random.choice([40, 40, 300])}ms fill=key: value=v{number}": 2,
        f"kill {random.choice(up)}": 1 if len(up) > 2 else 0,
        f"restart {random.choice(down or up)}": 5 if down else 0,
        f"partition {up[0]} | others": 0.3,
        "heal": 2 if reader.model.groups else 0,
        f"add n{len(nodes) + 1} weight={random.choice([1, 1, 2])}": 3 if len(nodes) < 12 else 0,
        f"remove {random.choice([*up, *down])}": 2,
    }
    return random.choices(list(lines), list(lines.values()))[0]


def shown(reader, line):
    reader.do(line)
    reader.film.read(reader.run.timeline, reader.run.timeline.end)
    reader.film.skip()
    return scene_of(reader.film)


@pytest.mark.long
@pytest.mark.corpus
@each_seed(20, fixed=range(8))  # each has other settings
def test_each_mark_of_the_ring_agrees_with_the_nodes(seed):
    random, stage, changes = Random(seed), 3 + seed % 2, 0
    settings = {"nodes": random.choice([4, 5, 9]), "vnodes": (1, 1, 16, 8, 2, 16, 8, 3)[seed % 8]}
    sizes = cycle(SIZES)
    with Reader(stage, **settings, zones=random.randint(1, 3), timeout_ms=100) as reader:
        shown(reader, "show ring")
        for number in range(16):
            before, size = Truth(reader), next(sizes)
            try:
                scene = shown(reader, random_line(reader, random, number))
            except KvlabError:  # such as a join that a dead node blocks
                continue
            truth = Truth(reader)
            if truth.spec != before.spec:
                changes += 1
                check_moves(scene, size, before, truth)
            key = random.choice([b"never", *sorted(truth.keys)])
            check_walk(shown(reader, f"show ring of {key.decode()}"), size, truth, key)
            check_shares(shown(reader, "show ring part=shares"), size, truth)
    assert changes


# -- the story -----------------------------------------------------------------------------------


def test_the_key_gets_its_hash_then_lands_and_then_walks_to_its_server():
    seen = []

    def look(scene):
        text = "\n".join(drawn(scene, theme=ASCII).text())
        seen.append(("0.417" in text, "@" in text, text.count("<"), "belongs to" in text))

    filmed(3, "show ring of cart:42", each_frame=look, vnodes=1)
    steps = [step for step in dict.fromkeys(seen) if step[0]]
    assert steps[:2] == [(True, False, 0, False), (True, True, 0, False)]
    assert steps == sorted(steps)
    assert len(steps) > 6
    assert [arrived for *_, arrived in steps].count(True) == 1


@pytest.mark.long
def test_a_new_server_takes_one_arc_and_its_keys_have_names():
    seen = words(MILK, SIXTY, "show ring", "add n6", vnodes=1)
    assert "n6 joins, and takes the bright arc." in seen
    assert re.findall(r"@ key:(\d+) n5 > n6", seen) == ["60", "47", "34", "1", "32"]
    assert "5 keys move" in seen
    assert "56 keys stay" in seen


@pytest.mark.long
def test_the_new_token_is_there_before_its_keys_travel():
    seen = []

    def look(scene):
        seen.append(("n6 joins" in "\n".join(drawn(scene).text()), bool(scene.between_servers("Take"))))

    filmed(3, SIXTY, "show ring part=moves", "add n6", each_frame=look, vnodes=1)
    assert list(dict.fromkeys(seen)) == [(False, False), (True, False), (True, True)]
    assert seen.count((True, False)) > 3


def test_stage_4_skips_a_server_and_a_data_center():
    seen = words(MILK, "show ring", stage=4, nodes=6, zones=3)
    assert re.search(r"n6 in z3: skip, z3 has a copy .* n4 in z1: skip, n4 has a copy .* copy 3", seen)


@pytest.mark.parametrize(
    ("line", "seen"),
    [
        ("put cart:7 eggs", "Hash cart:7"),
        ("get key:7", "Hash key:7"),
        ("check no-lost-writes", "Fair is 20%"),
        ("kill n2", "Dead: n2."),
        ("pause n2", "Paused: n2."),
        ("slow n2 100ms", "Slow: n2."),
        ("partition n2 | others", "Cut: n2 | n1 n3 n4 n5."),
        ("lose n1 n2 100%", "1 cable cut."),
        ("remove n2", "n2 leaves"),
        ("add n6", "For more keys"),
        (SIXTY, "Fair is 20%"),
    ],
)
def test_the_ring_shows_what_the_reader_has_just_done(line, seen):
    assert seen in words(MILK, "show ring part=shares", line)


@pytest.mark.long
def test_the_ring_does_not_follow_the_requests_of_a_load():
    parts = set()
    with Reader(3) as reader:
        shown(reader, "show ring part=shares")
        reader.look = lambda text: (
            reader.said.append(text),
            parts.add(scene_of(reader.film).ring_focus.part),
        )
        lines = validated("cluster stage=3\nat 0ms load 200/s for 300ms\nat 100ms heal").lines
        reader.play([tuple(lines[1:])])
    assert reader.film.asked
    assert parts == {"shares"}


@pytest.mark.long
def test_a_join_that_was_aborted_moves_no_key():
    seen = words(SIXTY, "show ring part=moves", "kill n4", "add n6", careless=True)
    assert "if a server joins?" in seen


@pytest.mark.long
def test_what_the_events_do_not_tell_is_not_made_up():
    lines = [MILK, "load 1000/s for 400ms fill=key: value=eggs", "show ring part=moves", "add n6"]
    film, _ = filmed(3, *lines, nodes=3)
    assert "sample" in " ".join(drawn(scene_of(film)).text())
    assert "sampled keys" in sentence(film)
    late = Film(Model(film.model.config))  # a recording that begins after the join
    for event in (*summary_events(film.model), film.model.shown):
        late.show(event)
    assert scene_of(late).ring_focus.moves is None
    assert "n1 has ?" in words(*lines[:2], "show ring of cart:42", nodes=3, vnodes=16)


@pytest.mark.long
@pytest.mark.corpus
@pytest.mark.parametrize(("nodes", "change"), [(3, "add n4"), (12, "remove n3")])
@pytest.mark.parametrize("stage", [3, 4, 9])
def test_the_ring_fits_into_any_window_and_needs_no_unicode(stage, nodes, change):
    with Reader(stage, nodes=nodes, zones=3, gossip_ms=400) as reader:
        for line in ('show ring of "日本語 key with a very long name"', "show ring part=shares", change):
            scene = shown(reader, line)
            for size in (*SIZES, (60, 11), (200, 60), (59, 34)):
                assert all(cell_len(row) <= size[0] for row in drawn(scene, size).text())
                rows = drawn(scene, size, ASCII).text()
                assert "".join(rows).isascii()
                assert "日" in line or "?" not in "".join(rows).replace("move?", "")


@pytest.mark.parametrize(
    ("line", "why"),
    [
        ("show ring part=wheel", "Its parts are walk, moves and shares"),
        ("show ring of k part=shares", "is about all keys"),
        ("show servers of k", "Write only: show servers"),
        ("show servers part=walk", "Write only: show servers"),
    ],
)
def test_show_refuses_what_the_picture_does_not_know(line, why):
    with pytest.raises(ScriptError, match=why):
        validated(f"cluster stage=3\n{line}")


@pytest.mark.long
def test_the_tour_of_stage_3_ends_with_the_tokens_that_the_lab_and_every_cluster_begin_with():
    with Reader(3) as reader:
        configs = [offer.then.config for offer in reader.offers()]
    assert [(config.vnodes, config.nodes) for config in configs[:2]] == [(16, 5), (1, 5)]
    assert configs[-1].nodes == 6
    assert configs[-1].vnodes == default_config(3).vnodes == ClusterConfig(stage=3).vnodes


# -- any number of servers and data centers -------------------------------------------------------

CLUSTERS = [(5, 2), (10, 3)]
"""Servers and data centers. Any pair up to (12, 12) must pass."""


@pytest.mark.parametrize(
    ("key", "panel", "said"),
    [
        ("cart:42", "after n3's 0.819. The ring wraps from 1 to 0. 2", "is at 0.604"),
        ("key:26", "The ring wraps from 1 to 0. It's n1's, at 0.604", "is past 0, at 0.604"),
        ("key:77", "after n1's 0.604. 2", "is at 0.7"),
    ],
)
def test_the_ring_says_where_it_wraps(key, panel, said):
    with Reader(3, nodes=3, vnodes=1) as reader:
        scene = shown(reader, f"show ring of {key}")
        assert panel in Screen(scene, SMALL).panel
        assert said in sentence(reader.film)
    for size in SIZES:
        seen = Screen(scene, size).panel
        numbers = re.findall(r"after n\d's (0\.\d+)", seen) + re.findall(r"(?<!'s )0\.\d+", seen)
        assert seen.count("from 1 to 0.") == (numbers != sorted(numbers)), seen


@pytest.mark.long
@pytest.mark.parametrize(("nodes", "zones"), CLUSTERS)
def test_a_walk_skips_no_server_for_a_reason_that_also_fits_one_that_it_takes(nodes, zones):
    with Reader(4, nodes=nodes, zones=zones) as reader:
        ring = Ring(reader.model.ring)
        for key in (f"cart:{number}" for number in range(25, 45)):
            panel, said = Screen(shown(reader, f"show ring of {key}"), SMALL).panel, sentence(reader.film)
            used = [ring.members[node].zone for node in Placement(ring, 3).replicas(key.encode())]
            if len(set(used)) < len(used):
                assert not re.search(r"z\d+ has a copy|whose data|different data", f"{panel} {said}")
            for found in re.finditer(r"(z\d+) needs a copy", panel):
                assert found[1] == used[-1]
                assert f"in {found[1]}:" not in panel[: found.start()]
            assert re.findall(r"(z\d+) needs a copy", said) in ([], used[-1:])
            for skipped, plural in re.findall(
                r"(?:skips|, and) (n\d[n\d, ad]*), whose data center(s?)", said
            ):
                theirs = {ring.members[node].zone for node in re.findall(r"n\d+", skipped)}
                assert bool(plural) == (len(theirs) > 1)


def test_with_two_data_centers_the_last_copy_is_kept_for_the_one_that_has_none():
    with Reader(4, nodes=5, zones=2) as reader:
        panel = Screen(shown(reader, "show ring of cart:11"), SMALL).panel
        assert "3 servers, with at least one in each data center." in panel
        assert re.search(r"z1: \+ copy 2 .* in z1: skip, z2 needs a copy .* z2: \+ copy 3", panel)
        assert "because z2 needs a copy." in sentence(reader.film)
    assert "2 zones." in picture(4, "put cart:42 milk", size=(120, 34), zones=2)


@pytest.mark.long
def test_in_demo_3_the_nearest_token_is_behind_the_key_and_belongs_to_another_server():
    [scene] = [scene for said, scene in demo_steps(3) if "clockwise" in said]
    screen = Screen(scene, (100, 20))
    key, behind, ahead = map(float, re.findall(r"0\.\d+", screen.panel))
    neighbors = set(re.findall(r"(n\d)'s", screen.panel))
    assert len(neighbors) == 2
    assert 0 < key - behind < ahead - key
    assert {name for name, *_ in screen.marks(r"n\d")} == neighbors


@pytest.mark.long
def test_demo_3_answers_with_the_numbers_that_it_shows():
    [moves] = [scene.ring_focus.moves for said, scene in demo_steps(3) if "have to move?" in said]
    printed = CliRunner().invoke(main, "demo 3 --plain --world sim").output
    seen, answer = re.search(r"(.*)\n\n  ANSWER: (.*)", printed).groups()
    for said in (answer, seen):
        assert re.search(rf" {len(moves.moved)} of {len(moves.keys)}\b.* {moves.modulo}\.", said)


def test_with_one_data_center_the_rule_of_the_walk_is_only_about_servers():
    assert "3 servers, and take none of them twice." in words("show ring", stage=4)


def test_with_ten_servers_no_name_hides_the_0():
    said = words("show ring part=shares", nodes=10, vnodes=1)
    assert "0 →" in said
    assert " n9 " in said.partition("0 →")[0][-20:] + said.partition("0 →")[2]


@pytest.mark.parametrize("stage", [3, 4])
def test_the_small_ring_has_its_0_at_the_top_and_the_key_at_its_place(stage):
    rows = picture(stage, MILK).splitlines()
    [(zero_x, zero_y)] = [(row.index("0 →"), y) for y, row in enumerate(rows) if "0 →" in row]
    [(x, y)] = [(found.start(), y) for y, row in enumerate(rows) for found in re.finditer("◆(?! )", row)]
    middle_y = (zero_y + 1 + max(y for y, row in enumerate(rows) if "▀" in row)) / 2
    assert atan2(x - zero_x, 2 * (middle_y - y)) / tau == pytest.approx(place(b"cart:42"), abs=0.03)


def test_a_newcomers_first_ring_does_not_speak_of_another_chapter():
    assert "chapter" not in words("show ring", stage=4)
