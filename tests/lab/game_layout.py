"""Helpers to draw a view of the game, and to check that the screen shows all of it."""

import re
from collections import Counter
from functools import cache

from kvlab.lab.drawing import font
from kvlab.lab.drawing.theme import Theme
from kvlab.lab.game.compose import TOO_SMALL, Focus, compose
from tests.lab.playing import guided_views

SMALLEST = (80, 24)


@cache
def guided(number):
    return list(dict.fromkeys(guided_views(number)))


def busiest(number):
    return max(guided(number), key=lambda view: (len(view.offers), len(view.hint)))


def draw(view, size=SMALLEST, theme=None, **focus):
    return compose(view, size, theme or Theme(), Focus(view.offers[0].id, **focus))


def words(*texts):
    return re.findall(r"[\w$']+", " ".join(texts))


def clickable(drawn, offer):
    """Return the text on which a click chooses this offer."""
    rows = drawn.canvas.chars
    return " ".join("".join(rows[y][start:end]) for y, start, end, other in drawn.places if other == offer)


def check_whole(view, size, theme=None):
    """Every word of the view is on the screen, and all that you can choose has its whole label."""
    drawn = draw(view, size, theme)
    rows = drawn.canvas.text()
    screen = "\n".join(rows)
    assert TOO_SMALL not in screen, screen
    prose = [view.title, view.picture.said, view.banner, view.text, view.saved, view.hint]
    prose += [] if drawn.canvas.theme.blocks and size != SMALLEST else [view.goal]
    if not (view.banner or view.hint):
        prose.append(view.rule)
    texts = [*prose, f"moves {view.moves} par {view.par}", *(offer.label for offer in view.offers)]
    for card in view.picture.servers:
        texts += [card.name, card.role, card.trouble, *card.notes]
        texts += [f"{letter.sender} {letter.text}" for letter in card.inbox]
        for value in card.values:
            in_large = (font.large(value, width) for width in (22, 30, 38, 46, size[0]))
            if not any(
                large and all(row in "\n".join(map("".join, drawn.canvas.chars)) for row in large)
                for large in in_large
            ):
                texts.append(value)
    for customer in view.picture.customers:
        texts += [customer.name, *(errand.text for errand in customer.errands)]
    assert not Counter(words(*texts)) - Counter(words(screen)), screen
    if size == SMALLEST:
        assert all(" ".join(text.split()) in " ".join(screen.split()) for text in prose), screen
    for number, offer in enumerate(view.offers, start=1):
        on_screen = iter(words(clickable(drawn, offer.id)))  # its letter may stand between its lines
        assert all(word in on_screen for word in words(str(number), offer.label)), screen
    assert all(tool.label in rows[-1] and tool.label in clickable(drawn, tool.id) for tool in view.tools)
