// Shows the steps of a chapter in the header: where the reader is, and what is done.
import { FINALE, stopsOf } from "./path.js";
import { labelStep, linkTo, whenever } from "./ways.js";

const steps = document.querySelector(".kv-path");
let shown = [];

function stopsAround(stop) {
  if (!stop) return [];
  if (stop === FINALE) return [FINALE];
  // A case that the path offers again is a stop of its own.
  return stopsOf(stop.chapter).map((other) => (other.step === stop.step ? stop : other));
}

/** Show the steps of the chapter of `near`, and mark the `current` one. Without either, the header has none. */
export function drawSteps(current, near = current) {
  const stops = stopsAround(near);
  // A link that has the focus must stay.
  if (stops.at(-1) !== shown.at(-1)) steps.replaceChildren(...stops.map(linkToStep));
  shown = stops;
  steps.hidden = !near;
  for (const [index, stop] of stops.entries()) labelStep(steps.children[index], stop, current);
}

function linkToStep(stop) {
  const made = linkTo(stop, "", stop.step);
  made.title = stop.title;
  if (made.pathname === location.pathname) {
    // Otherwise the browser would load this page again.
    made.search = location.search;
    made.hash ||= "top";
  }
  return made;
}

/** Keep the header up to date while the reader scrolls and works. `currentStop` returns where they are. A page that is no step names one `near` it. */
export function followSteps(currentStop, near) {
  const draw = () => drawSteps(currentStop(), near);
  whenever(draw);
  addEventListener("scroll", draw, { passive: true });
  new ResizeObserver(draw).observe(document.querySelector("article"));
}
