"""The texts after a win or a loss."""

from __future__ import annotations

from msgspec.structs import replace

from kvlab.course.breaking import Became
from kvlab.game.diagrams import Ring
from kvlab.game.move_history import Game
from kvlab.game.view_model import View


def after_a_win(view: View, game: Game) -> View:
    """If no defense or cure follows, this has the cure's text too."""
    text = _why(game, has_more=not view.is_finished)
    return replace(view, phase="won", outcome="win", banner=_praise(game), text=text)


def after_a_loss(view: View, game: Game) -> View:
    return replace(view, phase="lost", outcome="loss", banner="Not this time.", text=_why_not(game))


def _praise(game: Game) -> str:
    moves, par = len(game.made), game.level.par
    if moves == par:
        return f"You broke it in {moves} moves! That's par: ours takes {par} too."
    return f"You broke it in {moves} moves! Our solution takes {par}: that's the par."


def _why(game: Game, *, has_more: bool) -> str:
    position, cure = game.position, game.level.cure
    assert position.verdict is not None
    proof = "" if position.seen else f"A later read shows it: {position.verdict.sentence}."
    return " ".join(filter(None, [proof, game.level.why, "" if has_more else cure.text]))


def _why_not(game: Game) -> str:
    position = game.position
    assert position.verdict is not None
    told = [position.stopped] if position.stopped else []
    for customer in position.picture.customers:
        if done := [errand.text for errand in customer.errands if errand.state in ("ok", "no ok")]:
            told.append(f"{customer.name} {', then '.join(done)}.")
        if position.stopped and any(errand.state == "waiting" for errand in customer.errands):
            told.append(f"{customer.name} is still waiting.")
        elif game.level.piece and not position.stopped and not done:
            told.append(
                f"{customer.name} hasn't heard ok yet, and until then, a read may find the old value."
            )
    if game.level.hidden and isinstance(ring := position.picture.sketch, Ring):
        told += [cart.story for cart in ring.carts]
    if game.level.wins is not None:
        told.append(f"{position.verdict.sentence[0].upper()}{position.verdict.sentence[1:]}.")
    elif position.verdict.became is not Became.HELD:
        told.append("That doesn't show a broken promise.")
    elif position.seen:
        told.append("In the end, all replicas agree. So the store has kept its promise.")
    else:
        told.append("So the store has kept its promise.")
    return " ".join([*told, "Undo a move, or start again."])
