"""The buttons of the path: one that goes on, and one that skips."""

from __future__ import annotations

from kvlab.course.chapters import chapter
from kvlab.course.curriculum import OWN_DESIGN, Step, Stop, Track, Way
from kvlab.lab.book.blocks import Block, Button, Fold, Group, barred, said
from kvlab.lab.book.links import BeginStep, GoOn, OpenLesson, OpenPage, Skip, Unfold
from kvlab.lab.progress.after_tour import ENDING, leaves_chapter

BEGIN = {
    Step.LEARN: ("Take the tour", "You watch this chapter's servers."),
    Step.BREAK: ("Play the game", "You are the network."),
    Step.BUILD: ("Write the code", "It's checked each time you save."),
    Step.REPAIR: ("Open the case", "You cause the bug, and then you repair it."),
}
"""The button of each step in a lesson."""
OTHER_WAYS = Unfold(-1)  # a page numbers its own folds from 0


def step_in_lesson(way: Way) -> Block:
    """Return the button that begins this step. Once it's done, Enter reads past it."""
    here = way.here
    label, about = BEGIN[here.step]
    if way.is_done:
        return barred(Button(label, BeginStep(here), f"✓ {way.sentence}", optional=True))
    advice = [said(here.advice)] if here.step is Step.REPAIR else []
    buttons = [Button(label, BeginStep(here), about), skip_button(way)]
    return barred(Group([said(here.title, "bold"), *advice, *buttons], tight=True))


def build_in_lesson(way: Way, *, of_piece: bool) -> Block:
    """Return the button in one of a chapter's two texts on Build. Only that of your track begins the step."""
    if not way.here.has_tracks or of_piece == (way.track is Track.PIECES):
        return step_in_lesson(way)
    if of_piece:
        return barred(Button("Write this piece", OpenPage("piece"), "It's optional.", optional=True))
    about = "You write the pieces, so your task has its own page."
    return barred(Button("Go to my piece", GoOn(None, way.here), about, optional=way.is_done))


def skip_button(way: Way) -> Button:
    """Return the button that leaves out the step that you would do now."""
    if way.on is not None and leaves_chapter(way.on, way.skip):
        return Button("Skip it", Skip(way.here, way.skip), "Go to the end of the chapter.", optional=True)
    if way.skip is None:
        return Button("Skip it", Skip(way.here, None), "You have done all later steps.", optional=True)
    return Button(f"Skip to {way.skip.name}", Skip(way.here, way.skip), optional=True)


def after_step(way: Way) -> list[Block]:
    """Return the buttons after a step that is done."""
    if leaves_chapter(way.here, way.on):
        then = f"Then: {way.on.name}" if way.on is not None else ""
        return [Button(ENDING, GoOn(way.here, way.on), then)]
    return _next_and_skip(way, way.here)


def other_ways(*buttons: Button) -> Block:
    """Fold what else you can do with a file that passes, so the next step stands alone."""
    return Fold("See my code run, and more", OTHER_WAYS, [Group(buttons, tight=True)])


def end_of_lesson(way: Way) -> Block:
    """Return the way out of a chapter. `way` begins at its last step."""
    passed = Way(way.here, True, way.following, way.beyond)
    return barred(Group(_next_and_skip(passed, None), tight=True))


def _next_and_skip(way: Way, start: Stop | None) -> list[Block]:
    if way.on is None:
        return [Button(f"Go further: {OWN_DESIGN.title}", OpenLesson(OWN_DESIGN))]
    is_new_chapter = way.on.step is Step.LEARN
    about = [chapter(way.on.chapter).bad_day if is_new_chapter else "", way.on.advice]
    blocks: list[Block] = [Button(f"Next: {way.on.name}", GoOn(start, way.on))]
    if any(about):
        blocks.append(said(" ".join(filter(None, about)), "dim"))
    if start is not None:
        blocks.append(skip_button(way))
    elif way.skip is not None:
        blocks.append(Button(f"Skip to {way.skip.name}", Skip(None, way.skip), optional=True))
    return blocks
