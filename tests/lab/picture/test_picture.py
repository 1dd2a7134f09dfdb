"""The picture: what each stage shows, and that it can be drawn whatever happens."""

from __future__ import annotations

import ast
import asyncio
import itertools
import re
from random import Random

import pytest
from rich.cells import cell_len

from kvlab import stages
from kvlab.config import ClusterConfig
from kvlab.config_check import checked
from kvlab.facts.large_cluster import DRAWN_MAX
from kvlab.lab.animation_clock import Player
from kvlab.lab.drawing.theme import Theme
from kvlab.lab.drivers.simulated import SimDriver
from kvlab.lab.picture.animation import Film
from kvlab.lab.picture.scene import scene_of
from kvlab.script.parse import parse_line
from kvlab.world.sim import SimWorld
from tests.lab.filming import filmed, frames, painted, picture
from tests.lab.headless_lab import Reader

MILK, BREAD = "put cart:42 milk", "put cart:42 milk,bread"
SIZES = ((58, 15), (80, 19), (72, 26), (120, 34), (200, 55), (40, 8))
THEMES = (Theme(), Theme(color=False), Theme(ascii=True), Theme(color=False, ascii=True), Theme())


@pytest.mark.long
def test_a_value_travels_before_it_is_stored():
    on_cable = [frame for frame in frames(4, MILK) if "milk ▶" in frame and "0 of 3 confirmed" in frame]
    assert any(frame.count("empty") == 3 for frame in on_cable)


@pytest.mark.long
def test_confirmations_are_counted_one_by_one():
    counts = [found[1] for frame in frames(4, MILK) if (found := re.search(r"(\d) of 3 confirmed", frame))]
    assert list(dict.fromkeys(counts)) == ["0", "1", "2", "3"]


def test_the_film_is_slow_but_its_times_are_true():
    film, _ = filmed(4, MILK)
    assert film.now_s > 2
    assert film.op.took_ms < 20
    assert f"saved in {film.op.took_ms:.1f} ms" in "\n".join(painted(scene_of(film)).text())


def test_a_request_with_its_own_quorum_is_counted_against_that():
    assert "(3 needed)" in picture(5, f"{MILK} w=3")


def test_a_coordinator_that_is_a_replica_counts_its_own_answer():
    assert "2 of 3 answered" in picture(5, MILK, "kill n2", "get cart:42 via n3")


def test_a_dead_server_says_what_it_lost():
    assert re.search(r"DEAD.*\n.*lost milk", picture(5, MILK, "kill n3"))


@pytest.mark.parametrize(
    ("size", "end"), [((60, 15), "milk, b…"), ((60, 17), "bread,…"), ((120, 18), "butter")]
)
def test_a_low_card_shows_that_a_dead_server_lost_more_than_fits(size, end):
    shown = picture(4, "put cart:42 milk,bread,eggs,butter", "kill n3", size=size)
    assert [row.strip() for row in re.findall("╎(.*)╎", shown) if row.strip()][-1].endswith(end)


def test_a_dead_server_with_a_disk_has_lost_nothing():
    shown = picture(5, MILK, "kill n3", durable=True)
    assert "on disk:" in shown
    assert "lost" not in shown


def test_a_lost_message_stays_at_the_wall():
    shown = picture(5, MILK, "partition n3 | n1 n2 n4 n5", BREAD)
    assert re.search("[┴┬]✗ milk,bread", shown)
    assert shown.count("old copy") == 1


@pytest.mark.parametrize(("before", "click"), [("lose n1 n5 100%", "!heal"), ("heal", "!lose n1 n5 100%")])
def test_a_click_cuts_a_cable_and_the_next_one_heals_it(before, click):
    canvas = painted(scene_of(filmed(5, before)[0]))
    assert canvas.styles[-1][20].meta["@click"] == f"app.act({click!r})"
    assert ("cut" in canvas.text()[-1]) == (click == "!heal")


def test_stage_1_shows_what_expired_and_what_was_evicted():
    big = "x" * 600
    shown = picture(
        1, "put offer:1 eggs ttl=1s", "wait 2s", f"put a {big}", f"put b {big}", memory_bytes=1024
    )
    assert re.search(r"offer:1 +eggs +expired", shown)
    assert re.search(r" a +x+… +evicted", shown)


@pytest.mark.long
def test_stage_2_shows_the_write_that_was_lost_to_a_later_one():
    cut = "partition n1 n2 | n3", "wait 2s", BREAD, "put cart:42 milk,eggs via n3 as ben"
    shown = picture(2, MILK, *cut, "heal", "wait 3s", choice="ap")
    assert "lost bread" in shown
    assert re.search(r"wrote +milk +bread.*wrote +milk +eggs", shown)


def test_a_sibling_that_lacks_the_other_one_is_no_old_copy():
    cut = "partition n1 n2 n3 | n4 n5", "put cart:42 milk via n3", "put cart:42 eggs via n4 w=1"
    assert "old copy" not in picture(6, *cut)


@pytest.mark.long
def test_a_tombstone_is_not_an_empty_card():
    shown = picture(8, MILK, "kill n2", "wait 3s", "del cart:42")
    assert (shown.count("deleted  "), shown.count("a tombstone"), shown.count("empty")) == (4, 2, 0)


@pytest.mark.long
def test_stage_3_counts_the_keys_that_move():
    film, _ = filmed(3, "load 200/s for 1s reads=0% keys=60", "add n6")
    scene = scene_of(film)
    assert sum(flight.keys for flight in scene.between_servers("Take")) == film.model.nodes["n6"].keys > 0
    assert re.search(r"\d keys ▶", "\n".join(painted(scene).text()))


@pytest.mark.parametrize("theme", THEMES[:4])
@pytest.mark.parametrize("nodes", [3, 5, 6, 12])
def test_the_ring_is_round_at_80x24(theme, nodes):
    rows = painted(scene_of(filmed(3, MILK, nodes=nodes)[0]), theme=theme).text()
    [(y, x)] = [
        (y, found.start() + 4) for y, row in enumerate(rows) if (found := re.search("[◆@] cart:42", row))
    ]
    arc = "▀▄" if theme.blocks else "123456789ABC"
    for dx, dy in ((1, 0), (-1, 0), (0, 1), (0, -1)):
        cells = (rows[y + dy * i].ljust(99)[x + dx * i] for i in range(1, 14) if 0 <= y + dy * i < len(rows))
        assert any(cell in arc for cell in cells), f"no arc in the direction {dx}, {dy}"


@pytest.mark.parametrize("size", [(60, 19), (60, 34), (64, 34)])
def test_the_ring_stays_in_the_narrow_pane_next_to_a_lesson(size):
    shown = picture(4, MILK, size=size)
    assert "the ring" in shown
    assert size[0] < 64 or re.search(r"n3 +copy 1", shown)


@pytest.mark.long
def test_stage_4_shows_the_walk_past_a_second_token_and_zones_as_boxes():
    assert re.search(r"n4 +copy 2.*\n.*n4 +skipped.*\n.*n2 +copy 3", picture(4, MILK))
    assert re.findall(r"zone (z\d) ┐", picture(4, MILK, nodes=6, zones=3)) == ["z1", "z2", "z3"]


def test_stage_5_shows_timestamps_and_a_wrong_clock():
    shown = picture(5, "skew n1 +60m", MILK, size=(120, 34))
    assert "clock 1 h fast" in shown
    assert len(set(re.findall(r"written (\d\d:\d\d:\d\d)", shown))) == 1


@pytest.mark.long
def test_stage_7_counts_the_servers_that_are_sure_and_no_cable_tells_a_belief():
    seen = frames(7, "kill n3", "wait 4s")
    counts = [int(found[1]) for frame in seen if (found := re.search(r"is dead: \S+ (\d) of 4", frame))]
    assert list(dict.fromkeys(counts)) == [0, 1, 2, 3, 4]
    assert not any(re.search("[▶◀]", frame) for frame in seen)


@pytest.mark.long
def test_stage_8_shows_a_hint_until_it_is_carried_back():
    lines = [MILK, "kill n3", "wait 3s", BREAD]
    [note] = [note for server in scene_of(filmed(8, *lines)[0]).servers for note in server.hints]
    assert (note.owner, note.key, note.values) == ("n3", b"cart:42", (b"milk,bread",))
    scene = scene_of(filmed(8, *lines, "restart n3", "wait 3s")[0])
    assert [(flight.to, flight.values) for flight in scene.between_servers("HandBack")] == [
        ("n3", (b"milk,bread",))
    ]
    assert not any(server.hints for server in scene.servers)


def test_stage_5_shows_the_write_that_a_wrong_clock_lost():
    shown = picture(5, MILK, "skew n4 -60m", "put cart:42 milk,eggs via n4")
    assert shown.count("ignored eggs") == 3
    assert "This write's time: 23:00" in shown
    assert "an earlier day: it loses" in shown  # the simulator begins at midnight


@pytest.mark.long
def test_a_gift_card_needs_no_trees():
    assert "compare trees" in picture(9, MILK)
    assert "compare trees" not in picture(9, "put card:7 $100")


@pytest.mark.long
def test_a_lone_server_uses_its_room_for_keys():
    shown = picture(1, *(f"put key:{i} milk" for i in range(15)), size=(120, 35))
    assert all(f"key:{i} " in shown for i in range(15))


@pytest.mark.long
def test_two_payments_from_the_same_balance_are_added_up():
    reads = "put card:7 $100", "get card:7", "get card:7 as ben"
    assert "$130 of $100 spent" in picture(9, *reads, "put card:7 $30", "put card:7 $40 as ben")


BANK = "elect n1", "wait until leader = n1", "put card:7 $100 via n1"


@pytest.mark.long
def test_stage_10_writes_an_entry_in_pencil_and_then_in_ink():
    seen = frames(10, *BANK, "put card:7 $40 if $100 via n1", "wait 1s", nodes=3)
    pencils = [frame.count("✎$40 if $100") for frame in seen if re.search(r"\d .\$40 if", frame)]
    assert (pencils[0], max(pencils), pencils[-1]) == (1, 3, 0)


@pytest.mark.long
def test_a_narrow_log_counts_the_items_of_a_cart():
    assert picture(10, *BANK, BREAD, "wait 1s").count("3  2 items") == 5


@pytest.mark.long
def test_stage_10_counts_only_the_payment_that_went_through():
    shown = picture(10, *BANK, "put card:7 $40 if $100", "put card:7 $30 if $100 as ben", "wait 1s", nodes=3)
    assert "$60 of $100 spent" in shown
    assert "of 3 logged it" in shown  # "confirmed" would contradict Ben's "failed"
    assert len(re.findall(r"\$30 if \$100 +failed", shown)) == 3


@pytest.mark.long
def test_stage_10_shows_timers_votes_and_the_new_crown():
    seen = frames(10, *BANK, "kill n1", "wait until leader != none", nodes=3)
    after = [frame for frame in seen if "DEAD" in frame]
    assert any(re.search("timer ━+┈", frame) for frame in after)
    assert any("my vote" in frame for frame in after)
    assert ("♛" in after[0], after[-1].count("♛")) == (False, 1)
    assert "2 of 3 voted" in after[-1]


@pytest.mark.long
def test_stage_10_erases_the_entry_of_a_leader_that_was_cut_off():
    cut = "partition n1 | n2 n3", "put card:7 $40 if $100 via n1", "wait until leader != none"
    assert picture(10, *BANK, *cut, nodes=3).count("✎$40 if $100") == 1
    assert picture(10, *BANK, *cut, "heal", "wait 2s", nodes=3).count("✗ erased $40") == 1


@pytest.mark.long
def test_a_server_that_is_cut_off_for_long_lets_the_film_rest():
    busy = []
    filmed(
        10,
        *BANK,
        "partition n1 n2 | n3",
        "wait 20s",
        nodes=3,
        each_frame=lambda scene: busy.append(scene.busy),
    )
    assert not any(busy[-40:])


def test_a_still_picture_shows_the_same_servers_as_the_film():
    film, driver = filmed(5, MILK, "kill n3", BREAD)
    assert scene_of(Film.still(driver.timeline)).servers == scene_of(film).servers


@pytest.mark.long
def test_a_load_is_not_slowed_down():
    film, driver = filmed(5, MILK, "load 200/s for 2s")
    assert film.now_s < 8
    assert film.key == b"cart:42"
    assert film.model.items == driver.model.items


@pytest.mark.parametrize(("pause_s", "crowded"), [(0.01, True), (3, False)])
def test_a_person_who_types_into_a_redis_client_is_no_crowd(pause_s, crowded):
    with Reader(4) as reader:
        world = reader.run.world
        for i in range(6):  # no line of the lab comes between them
            world.run(world.put(b"k%d" % i, b"milk"))
            world.run(world.sleep(pause_s))
        reader.watch()
    assert reader.film.crowded == crowded
    assert (reader.film.key == b"k5") != crowded


@pytest.mark.long
def test_a_player_jumps_over_a_flood_of_requests_and_stays_in_the_crowd(monkeypatch):
    monkeypatch.setattr("kvlab.lab.drivers.simulated.BUDGET_S", 1e9)  # or a busy machine simulates less

    async def run():
        driver = SimDriver(SimWorld(checked(ClusterConfig(stage=4))))
        await driver.start()
        player, load = Player(driver), driver.do(parse_line("load 100/s for 4s"))
        models = []
        while not load.done():
            player.tick(0.25 if len(models) != 12 else 0.02)  # few events are folded, after many that weren't
            await asyncio.sleep(0)
            models.append(player.film.model)
            assert player.film.crowded or len(models) < 3
        player.skip()
        assert len(set(map(id, models))) > 5
        assert player.film.model.items == driver.model.items
        await driver.close()

    asyncio.run(run())


def test_a_film_that_begins_in_the_middle_shows_the_last_key():
    _, driver = filmed(4, "put card:7 $100")
    player = Player(driver)
    player.show(driver, since=driver.timeline.end)
    assert player.film.key == b"card:7"


def random_lines(random, nodes):
    names = [f"n{i + 1}" for i in range(nodes)]
    for _ in range(7):
        random.shuffle(names)
        one, other, cut = names[0], names[-1], random.randrange(nodes)
        value = random.choice(["milk", "milk,bread,eggs,butter", '""', "牛奶" * 9, "x" * 90, r'"\x1b[2J"'])
        yield random.choice(
            [
                *[f"put cart:42 {value} via {one}"] * 3,
                f"put {'k' * 70} {value}",
                f"get cart:42 via {one}",
                "del cart:42",
                f"kill {one}",
                f"restart {one}",
                f"pause {one}",
                f"skew {one} -60s",
                f"lose {one} {other} 100%" if cut else "heal",
                f"partition {' '.join(names[:cut])} | {' '.join(names[cut:])}" if cut else "heal",
                "heal",
            ]
        )


@pytest.mark.long
@pytest.mark.corpus
@pytest.mark.parametrize("stage", stages.STAGES, ids=lambda stage: str(stage.number))
@pytest.mark.parametrize("seed", range(2))
def test_every_frame_fits_and_every_click_is_a_command(stage, seed):
    random = Random(100 * seed + stage.number)
    most = min(stage.nodes_max, DRAWN_MAX if seed == 0 else 7)
    nodes = most if seed == 0 else random.randint(stage.nodes_min, most)
    looks, clicks = zip(itertools.cycle(SIZES), itertools.cycle(THEMES)), set()

    def look(scene):
        if random.random() < 0.6:
            return
        size, theme = next(looks)
        canvas = painted(scene, size, theme, large=seed == 1)
        assert all(cell_len(row) <= size[0] and row.isprintable() for row in canvas.text())
        assert not theme.ascii or all(row.isascii() for row in canvas.text())
        styles = {id(style): style for row in canvas.styles for style in row}.values()
        here = {ast.literal_eval(style.meta["@click"][7:]) for style in styles if style.meta}
        assert size[0] < 80 or all(f"!kill {name}" in here for name in scene.in_state("up"))
        clicks.update(here)

    zones = {"zones": random.randint(1, 3)} if stage.ring and stage.replicated else {}
    film, driver = filmed(
        stage.number, *random_lines(random, nodes), each_frame=look, careless=True, nodes=nodes, **zones
    )
    assert film.model.items == driver.model.items
    of_the_screen = ("!cluster ", "customer ", "server ")
    assert all(parse_line(click[1:]) for click in clicks if not click.startswith(of_the_screen))


@pytest.mark.parametrize("scripted", [False, True])
def test_a_film_that_would_lag_too_far_catches_up_unless_it_is_a_script(scripted):
    with Reader(1) as reader:
        for number in range(20):
            reader.do(f"put cart:42 v{number}")
    film, log = reader.film, reader.run.timeline
    film.scripted = scripted
    film.read(log, log.end)
    film.advance(0.2)
    assert (film.busy, film.model.items == log.model.items) == (scripted, not scripted)
