"""Helpers to draw a view of the game, and to check that the screen shows all of it."""

import re
from collections import Counter
from functools import cache

from kvlab.course.chapters import chapters
from kvlab.game.diagrams import Clocks, Heartbeats, Hints, Overlap, Ring, Trees
from kvlab.game.view_model import Picture
from kvlab.lab.drawing import large_font
from kvlab.lab.drawing.theme import Theme
from kvlab.lab.game import cursor
from kvlab.lab.game.compose import Focus, compose
from kvlab.lab.game.draw_context import keys_of
from kvlab.lab.game.level_navigation import short_title, shown_tools
from tests.lab.game.playing import guided_views

SMALLEST = (80, 24)
LEVELS = [(number, False) for number in chapters()]
LEVELS += [(number, True) for number, of in chapters().items() if of.has_second_level]
"""Each chapter's number, and whether it's the second level."""
SIGNS_OF = {
    Ring: "0 [→>]",
    Overlap: "Write, W = ",
    Clocks: r"vector clocks|dominates|n\d +\d",
    Heartbeats: r"at +n1 +n2",
    Hints: "order of the ring",
    Trees: "top hash",
}
"""What a screen has if it shows this kind of sketch."""


def distinct(views):
    """Return each view once. A sketch has no hash."""
    return list({repr(view): view for view in views}.values())


@cache
def guided(number, second=False):
    return distinct(guided_views(number, second))


def busiest(number, second=False):
    return max(guided(number, second), key=lambda view: (len(view.offers), len(view.hint)))


def draw(view, size=SMALLEST, theme=None, chosen=None, **focus):
    return compose(view, size, theme or Theme(), Focus(chosen or cursor.start(view), **focus))


def words(*texts):
    return re.findall(r"[\w$']+", " ".join(texts))


def clickable(drawn, offer):
    """Return the text on which a click chooses this offer."""
    rows = drawn.canvas.chars
    return " ".join("".join(rows[y][start:end]) for y, start, end, other in drawn.places if other == offer)


def is_large(text, drawn):
    """Return whether the screen has this text in large letters, wide or narrow."""
    screen = "\n".join(map("".join, drawn.canvas.chars))
    sizes = (large_font.at_size(text, wide=wide) for wide in (True, False))
    return any(rows and all(row in screen for row in rows) for rows in sizes)


def check_whole(view, size, theme=None):
    """Every word of the view is on the screen, with its sketch, and each offer has its key and its label."""
    drawn, picture = draw(view, size, theme), view.picture
    if view.defense is not None:  # the desk stands in for the picture
        picture = Picture((), (), "")
    rows = drawn.canvas.text()
    screen = "\n".join(rows)
    assert "A part is hidden" not in screen, screen
    assert picture.sketch is None or re.search(SIGNS_OF[type(picture.sketch)], screen), screen
    title = view.title if view.title in rows[0] else short_title(view.title)
    prose = [title, view.whose, view.banner, view.text, view.saved, view.notice, view.hint]
    prose.append(view.goal)
    if not (view.banner or view.hint or view.notice):
        prose.append(view.rule)
    prose += [model.words for model in view.fault_models]
    has_moves = view.par and view.phase not in ("cure", "defending", "searching")
    texts = [*prose, picture.said, picture.broken, f"moves {view.moves} par {view.par}" if has_moves else ""]
    texts += [] if view.defense is None else _texts_on_the_desk(view.defense)
    for card in picture.servers:
        texts += _texts_of(card, picture.sketch, drawn)
    for customer in picture.customers:
        texts += [customer.name, *(errand.text for errand in customer.errands)]
    assert not Counter(words(*texts)) - Counter(words(screen)), screen
    if size == SMALLEST:
        assert all(" ".join(text.split()) in " ".join(screen.split()) for text in prose), screen
    _check_offers(view, drawn)
    assert all(
        tool.label in rows[-1] and tool.label in clickable(drawn, tool.id) for tool in shown_tools(view)
    )


def _texts_on_the_desk(defense):
    texts = [*defense.columns, *(row.label for row in defense.rows)]
    for cell in (cell for row in defense.rows for cell in row.cells):
        texts += [cell.mark.words if cell.mark else "try", *(cell.price if cell.is_chosen else ())]
    return texts


def _texts_of(card, sketch, drawn):
    is_stand_in = isinstance(sketch, Hints) and card.name in sketch.stand_ins
    texts = [card.name, "" if is_stand_in else card.role, card.trouble, *card.notes]
    texts += [f"{letter.sender} {letter.text}" for letter in card.inbox]
    may_be_large = list(card.values)
    if card.decides:
        texts.append(card.decides.label)
        may_be_large.append(card.decides.words)
    return [*texts, *(text for text in may_be_large if not is_large(text, drawn))]


def _check_offers(view, drawn):
    """An offer in a tree has its hashes in the place of its label."""
    sketch, keys = view.picture.sketch, keys_of(view)
    in_tree = {one.offer: one.hashes for one in sketch.rows[-1]} if isinstance(sketch, Trees) else {}
    for offer in view.offers:
        wanted = words(keys.get(offer.id, ""), offer.label)
        if offer.id in in_tree and len(sketch.rows) > 1:
            wanted = words(*in_tree[offer.id], keys[offer.id])
        on_screen = words(clickable(drawn, offer.id))
        assert not Counter(wanted) - Counter(on_screen), "\n".join(drawn.canvas.text())
