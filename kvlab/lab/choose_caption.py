"""Choose what stands below the picture: one sentence, and the one step that Enter takes."""

from __future__ import annotations

from msgspec.structs import replace

from kvlab.lab.captions.background_events import starting
from kvlab.lab.captions.own_code_errors import first_error
from kvlab.lab.captions.scene_caption import repair_advice, sentence
from kvlab.lab.drivers.seek_targets import Moment
from kvlab.lab.picture.animation import Film
from kvlab.lab.screen.advice import advice_after
from kvlab.lab.screen.last_load import at_last_load, last_load_sentence
from kvlab.lab.screen.load_captions import lasting_failure, load_sentence, next_key
from kvlab.lab.tabs.view_model import Caption, View
from kvlab.lab.tour_runner import TourRunner
from kvlab.lab.tours.tour import GO_BACK, NO_TOUR, Offer
from kvlab.trace.events import Shown


def caption_of(view: View, film: Film, touring: TourRunner) -> Caption:
    """Return the sentence about the open tab, with the most urgent thing that you could do next."""
    caption = _of_the_film(view, film, touring)
    return _in_the_load_tab(view, caption, touring) if view.tab == "load" and view.ready else caption


def _in_the_load_tab(view: View, usual: Caption, touring: TourRunner) -> Caption:
    """Name the bottleneck. The step is about the load too, unless time stands still or the tour runs it."""
    said = load_sentence(view)
    caption = replace(usual, sentence=said or usual.sentence)
    if view.moment.kind == "replay":
        return replace(caption, advice=lasting_failure(view))
    if view.moment.in_past or view.moment.paused or touring.busy or touring.runner.visiting:
        return caption
    if touring.is_alone and view.trials:
        then = None if view.loading else at_last_load(view)
        return caption if then is None else replace(caption, sentence=last_load_sentence(then))
    if view.setting.demand is not None:
        return Caption(caption.sentence, lasting_failure(view) or next_key(view))
    if view.loading or not view.in_state("up"):
        return caption
    return Caption(said or "No load runs.", f"Send {view.demand.rate:,} customers a second.", "load", "or l")


def _of_the_film(view: View, film: Film, touring: TourRunner) -> Caption:
    if not view.ready and not view.moment.in_past:
        return Caption(starting(view.model))
    said = sentence(film)
    if view.moment.in_past:
        return Caption(said, _in_the_past(view.moment))
    if view.tab == "messages" and view.simulated and view.message:
        return Caption(said, "Enter delivers the chosen message, d loses it, t repeats it.")
    if view.moment.paused:
        return Caption(said, "Let time go on.", "pause_view", "or space")
    if touring.waiting:
        return Caption(said, touring.waiting)
    if view.slow_motion or touring.busy or (film.op is not None and not film.op.outcome):
        return Caption(said, do="skip_film")
    if touring.runner.visiting:
        return Caption(said, "Go back to your own cluster.", "come_back")
    if advice := repair_advice(view.model):
        is_about_a_picture = isinstance(film.news, Shown)  # then "Fix it" wouldn't say what
        return Caption(first_error(view.model) if is_about_a_picture else said, advice)
    usual = (
        Caption(said, NO_TOUR) if view.has_data_dir else _of_offer(touring.offer(), said, touring.has_checked)
    )
    is_yours = touring.runner.own_line == touring.runner.lines_begun
    return replace(usual, advice=advice_after(view, film.op)) if is_yours else usual


def _of_offer(offer: Offer, said: str, has_checked: bool) -> Caption:
    if offer.task_check is not None and (offer.over or not has_checked):
        step = "Run the check that shows why." if offer.task_check else "Run the checks."
        said = str(offer.stopped or offer.ending or said)
        return Caption(
            said, step, f"run_check {offer.task_check}", ends_tour=offer.over and not offer.task_check
        )
    if offer.check is not None:
        return Caption(
            str(offer.stopped), "The tour stops here. Check your code.", f"check_piece {offer.check}"
        )
    if offer.text == GO_BACK:  # your own experiment comes first
        return Caption(said, do="tour", aside=f"Enter: {GO_BACK}")
    if not offer.over:
        said = offer.ending or str(offer.stopped or said)
        return Caption(said, offer.text, "tour", f"{offer.number} of {offer.of}" if offer.number else "")
    if offer.next_stage is None:
        return Caption(offer.ending or said, ends_tour=True)
    return Caption(offer.ending or said, "That was the tour.", aside="t: the next chapter's", ends_tour=True)


def _in_the_past(at: Moment) -> str:
    match at.kind:
        case "live":
            return "The servers keep running. space returns to the present."
        case "sim" if at.again is not None:
            return f"Repeating everything up to step {at.step}. Your branch begins there."
        case "sim":
            return f"Your next command begins a branch at step {at.step}. space returns to step {at.steps}."
        case _ if at.place == at.end:
            return "The recording ends here. space plays it again."
        case _:
            return "< and > jump to the news before and after."
