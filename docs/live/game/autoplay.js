// Plays an attack, a cure or a replay by itself: while a view offers its next step, a timer chooses that.

/** The ids of the offers that go through a replay, as in kvlab/game/controller.py. PAUSE is the page's own. */
export const NEXT = "next", LAST = "last", BACK = "undo", PAUSE = "pause";

const LOOK_MS = 1200, WORD_MS = 220; // for the picture of a step, and for each word of its sentence
const GUARD_MS = 700; // for so long after the last step, a press was still meant for a step

export const reducedMotion = matchMedia("(prefers-reduced-motion: reduce)");

export const hasNextStep = (view) => Boolean(view?.offers.some(({ id }) => id === NEXT));

export class Autoplay {
  isPaused = false;
  /** Whether the last step has only just put other buttons in the place of those that step. */
  hasJustEnded = false;
  isInView = false;
  /** The view whose next step is due, or null. */
  view = null;

  /** `step` chooses the next step. That waits while the reader can't see the element `board`. */
  constructor(board, step) {
    this.step = step;
    document.addEventListener("visibilitychange", () => this.schedule());
    const onChange = (changes) => {
      this.isInView = changes.at(-1).isIntersecting;
      this.schedule();
    };
    new IntersectionObserver(onChange, { rootMargin: "-15% 0px" }).observe(board);
  }

  /** Go on from this view, to which the offer `chosen` has led. With reduced motion, a replay begins paused. */
  follow(view, chosen) {
    if (!this.view) this.isPaused = reducedMotion.matches || chosen === BACK;
    this.view = hasNextStep(view) ? view : null;
    this.guard(!this.view && [NEXT, LAST].includes(chosen));
    this.schedule();
  }

  setPaused(isPaused) {
    this.isPaused = isPaused;
    this.schedule();
  }

  stop() {
    this.follow(null);
  }

  guard(hasJustEnded) {
    clearTimeout(this.guardTimer);
    this.hasJustEnded = hasJustEnded;
    if (hasJustEnded) this.guardTimer = setTimeout(() => this.guard(false), GUARD_MS);
  }

  schedule() {
    clearTimeout(this.timer);
    if (!this.view || this.isPaused || !this.isInView || document.hidden) return;
    this.timer = setTimeout(this.step, LOOK_MS + WORD_MS * this.view.picture.said.split(" ").length);
  }
}
