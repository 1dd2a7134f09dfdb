"""Each mark of a chapter's picture in the game is true, and none gives the answer away."""

import re
from math import atan2, tau

import pytest

from kvlab.lab.drawing.theme import BAD, Theme
from kvlab.lab.game.draw_context import keys_of
from tests.lab.game.layout import SMALLEST, clickable, draw, guided, is_large
from tests.lab.game.playing import solved_views

PLAIN = Theme(color=False)
SIZES = [SMALLEST, (100, 28), (120, 40)]


def board_of(view, size=SMALLEST, theme=PLAIN):
    """Return the rows of the screen, all equally long."""
    return ["".join(row) for row in draw(view, size, theme).canvas.chars]


def find(rows, pattern):
    """Return the column of its middle, the row and the text of each match."""
    found = ((y, match) for y, row in enumerate(rows) for match in re.finditer(pattern, row))
    return [((match.start() + match.end() - 1) / 2, y, match.group()) for y, match in found]


# -- the ring ------------------------------------------------------------------------------------


def around_the_ring(view, size, pattern):
    """Return what matches in the ring's part of the screen, clockwise from its 0."""
    rows = board_of(view, size)
    [(zero, top, _)] = find(rows, "0(?= →)")
    right = min(x for x, _, _ in find(rows, "[╭┌┏]"))
    rows = [row[: int(right)] for row in rows]
    arcs = [y for x, y, _ in find(rows, r"[\d●◆○]{4,}") if y > top and abs(x - zero) < 8]
    rows, middle = rows[: max(arcs) + 2], (top + 1 + max(arcs)) / 2
    marks = [
        (atan2(x + 0.5 - zero, 2 * (middle - y)) % tau, text)
        for x, y, text in find(rows, pattern)
        if y >= top
    ]
    return [text for _, text in sorted(marks)]


@pytest.mark.long
@pytest.mark.parametrize("size", SIZES)
@pytest.mark.parametrize("number", [3, 4])
def test_tokens_and_carts_stand_in_the_order_of_the_ring(number, size):
    for view in (view for view in guided(number) if view.phase == "playing"):  # a hint makes it smaller
        ring = view.picture.sketch
        names, marks = [], [(cart.place, "◆") for cart in ring.carts]
        for place, node in ring.tokens:
            cross = "✗" if node in ring.dead else ""
            names.append((place, f"{node}{cross} {ring.zones.get(node, '')}".strip()))
            marks.append((place, "●"))
        names += [(place, f"+{node}") for place, node in ring.spare]
        marks += [(place, "○") for place, _ in ring.spare]
        assert around_the_ring(view, size, r"\+?n\d✗?( z\d)?") == [name for _, name in sorted(names)]
        assert around_the_ring(view, size, "[●○◆](?! a | if )") == [mark for _, mark in sorted(marks)]
        owners = [cart.owner for cart in sorted(ring.carts, key=lambda cart: cart.place)]
        assert around_the_ring(view, size, "Ann|Ben") == owners


@pytest.mark.long
def test_the_walk_and_the_carts_stay_hidden_until_the_end():
    *playing, won = solved_views(4)
    for view in playing:
        screen = "".join(board_of(view)[4:-1])
        assert not re.search("[←↑]|milk|empty|'s cart", screen)
    assert re.search("[←↑]", "".join(board_of(won)[:-1]))
    canvas = draw(won, theme=PLAIN).canvas
    reversed_parts = [part.text for row in canvas.rows() for part in row if part.style.reverse]
    lit = re.findall(r"n\d✗(?= z)", " ".join(reversed_parts))
    assert sorted(lit) == sorted(f"{node}✗" for node in won.picture.sketch.carts[0].replicas)


# -- quorums, clocks and hints -------------------------------------------------------------------


@pytest.mark.long
@pytest.mark.parametrize("second", [False, True])
def test_a_replica_is_marked_in_the_row_for_which_it_has_counted(second):
    for view in solved_views(5, second):
        rows, overlap = board_of(view), view.picture.sketch
        cards = find(rows, r"n\d(?= replica)")
        for label, did, counted in (
            ("Write, W", "confirmed", overlap.confirmed),
            ("Read, R", "answered", overlap.answered),
        ):
            [row] = [row for row in rows if label in row]
            marked = [max(card for card in cards if card[0] < x)[2] for x, _, _ in find([row], f"✓ {did}")]
            assert marked == sorted(counted)
    assert "in both: none" in "".join(board_of(solved_views(5)[-1]))


@pytest.mark.long
def test_each_count_of_a_clock_is_on_the_screen_with_its_sign():
    for view in solved_views(6):
        clocks, screen = view.picture.sketch, "\n".join(board_of(view))
        for row, name in enumerate(clocks.names):
            cells = [clocks.versions[0].counts[row]]
            for signs, version in zip(clocks.signs, clocks.versions[1:], strict=True):
                cells += [signs[row], version.counts[row]]
            assert re.search(" +".join([name, *cells]), screen), screen
        assert clocks.verdict in screen


@pytest.mark.long
def test_the_clocks_are_larger_than_the_carts():
    for view in solved_views(6)[:-1]:
        drawn = draw(view)
        assert all(is_large(name, drawn) for name in view.picture.sketch.names)
        assert not is_large("milk", drawn)


@pytest.mark.long
def test_an_arrow_leads_from_each_hint_to_its_replica():
    view = solved_views(8)[-1]
    rows, hints = board_of(view), view.picture.sketch
    cards = find(rows, r"n\d(?= (replica|stand-in) [─━]*[╮┓])")
    assert [name for _, _, name in cards] == [*hints.replicas, *hints.stand_ins]
    assert len(hints.hints) == 2
    for hint in hints.hints:
        [row] = [row for row in rows if f"hint for {hint.owner}: {hint.value}" in row]
        ends = [max(card for card in cards if card[0] < row.index(end))[2] for end in "╮▼"]
        assert ends == [hint.keeper, hint.owner]


# -- heartbeats ----------------------------------------------------------------------------------


@pytest.mark.long
def test_each_cell_has_the_age_the_belief_and_the_cable_of_its_two_servers():
    for view in solved_views(7):
        rows, sketch = board_of(view, (100, 28)), view.picture.sketch
        [(left, top, _)] = find(rows, r"a(?=t +n1 +n2)")
        cut = [set(cable.ends) for cable in sketch.cables if cable.cut]
        pitch = rows[top].rindex("n2") - rows[top].rindex("n1")
        for beat in sketch.beats:
            [y] = [y for y in range(top, len(rows)) if rows[y][int(left) :].startswith(f"{beat.node} ")][:1]
            x = int(left) + 3 + pitch * sketch.nodes.index(beat.about)
            age, belief = (row[x : x + pitch] for row in rows[y : y + 2])
            assert f"{beat.age_ms // 100 / 10}s" in age
            assert ("░" not in age) == (beat.age_ms >= sketch.fail_ms)
            assert ("✗" in age) == ({beat.node, beat.about} in cut)
            assert belief.strip().startswith(beat.belief)
            assert (beat.brought_by in belief) == (beat.brought_by != beat.about)


@pytest.mark.long
@pytest.mark.parametrize("theme", [PLAIN, Theme(color=False, ascii=True)])
def test_a_click_on_a_cable_cuts_the_one_between_its_two_servers(theme):
    view = solved_views(7)[0]
    drawn, rows, keys = draw(view, theme=theme), board_of(view, theme=theme), keys_of(view)
    graph = [row[:25] if 4 <= y < 18 else "" for y, row in enumerate(rows)]
    spots = {name: (x, y) for x, y, name in find(graph, r"n\d")}
    labels = find(graph, r"(?<!n)\d|[✗X]")
    for cable in view.picture.sketch.cables:
        (ax, ay), (bx, by) = (spots[end] for end in cable.ends)
        way = [(ax + (bx - ax) * step / 50, ay + (by - ay) * step / 50) for step in range(51)]
        on_it = [
            (x, y, text) for x, y, text in labels if any(abs(x - a) < 1 and abs(y - b) < 0.6 for a, b in way)
        ]
        if cable.cut:
            assert {"✗", "X"} & {text for _, _, text in on_it}
        else:
            [(x, y)] = [(int(x), y) for x, y, text in on_it if text == keys[cable.offer]]
            assert drawn.offer_at(x, y) == cable.offer


# -- trees ---------------------------------------------------------------------------------------


@pytest.mark.long
def test_only_the_pairs_that_you_have_opened_are_marked():
    for view in solved_views(9):
        parts = [part for row in draw(view).canvas.rows() for part in row]
        red = [part.text for part in parts if part.style.bgcolor.name == BAD and len(part.text) == 3]
        opened = [branch for row in view.picture.sketch.rows for branch in row if branch.opened]
        assert red == [digits for branch in opened for digits in branch.hashes]


@pytest.mark.long
def test_each_offer_has_its_key_below_its_hashes_and_only_the_chosen_one_a_line():
    view = solved_views(9)[1]
    branches, keys = view.picture.sketch.rows[-1], keys_of(view)
    drawn = draw(view, theme=PLAIN, chosen=branches[11].offer)
    rows = drawn.canvas.text()
    [y] = [y for y, row in enumerate(rows) if row.strip().startswith("look below")]
    for branch in branches:
        x = rows[y].rindex(keys[branch.offer]) - 1
        assert (rows[y - 2][x : x + 3], rows[y - 1][x : x + 3]) == branch.hashes
        assert {drawn.offer_at(x, row) for row in (y - 2, y - 1, y)} == {branch.offer}
    assert "▶c" in rows[y]
    assert ["Look below dc7" in row for row in rows if "Look below" in row] == [True]


@pytest.mark.long
def test_a_window_that_is_too_narrow_for_the_tree_lists_its_offers():
    view = solved_views(9)[1]
    drawn = draw(view, (72, 24))
    assert all(offer.label in clickable(drawn, offer.id) for offer in view.offers)


@pytest.mark.long
def test_the_back_row_can_read_the_chosen_pair():
    for view in solved_views(9)[1:4]:
        branch = next(branch for branch in reversed(view.picture.sketch.rows[-1]) if branch.offer)
        drawn = draw(view, (100, 28), chosen=branch.offer)
        assert all(is_large(digits, drawn) for digits in branch.hashes)
