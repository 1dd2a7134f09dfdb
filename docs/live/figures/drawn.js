// The base of the small figures. Their picture is one SVG, drawn again after each change. Python worked out
// all their answers in advance, so they don't need the engine.
import { Figure } from "./figure.js";

/**
 * A subclass has
 *   picture(width)    the SVG of this moment
 *   press(what)       the reader clicked the part of the picture with this `data-press`, or pressed Enter on it
 * and from Figure: controls, live, listen() instead of ready(), show(first)
 */
export class Drawn extends Figure {
  static picture = `<div class="kv-picture"></div>`;
  static engine = false;

  ready() {
    const box = this.$(".kv-picture"),
      pressed = (event) => event.target.closest("[data-press]")?.dataset.press;
    box.addEventListener("click", (event) => pressed(event) && this.press(pressed(event)));
    box.addEventListener("keydown", (event) => {
      if (!pressed(event) || (event.key !== "Enter" && event.key !== " ")) return;
      event.preventDefault();
      this.press(pressed(event));
    });
    new ResizeObserver(() => box.clientWidth !== this.width && this.draw()).observe(box);
    this.listen();
  }

  listen() {}

  /** Draw the picture again. What had the keyboard's focus keeps it. */
  draw() {
    const box = this.$(".kv-picture"),
      focused = box.contains(document.activeElement) && document.activeElement.dataset.press;
    this.width = box.clientWidth;
    if (!this.width || !this.first) return;
    box.innerHTML = this.picture(this.width);
    if (focused) box.querySelector(`[data-press="${focused}"]`)?.focus({ preventScroll: true });
  }
}
