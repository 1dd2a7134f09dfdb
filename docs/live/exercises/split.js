// The split view: an editor, and next to it what the code does. exercises.css lays it out.

/** Tell the stylesheet where a split view begins on its page, so it can end where the first screen ends. */
export function fitToScreen(split) {
  const measure = () => split.hidden || split.style.setProperty("--kv-top", `${Math.round(split.getBoundingClientRect().top + scrollY)}px`);
  measure();
  new ResizeObserver(() => requestAnimationFrame(measure)).observe(document.body); // in the next frame, because it resizes the body
}

/** Return how many letters fit into a line of this <pre>. It may still be hidden. */
export function columnsOf(pre) {
  const letter = 0.61 * Number.parseFloat(getComputedStyle(pre).fontSize), // its width
    room = pre.parentElement.clientWidth - 44; // without the padding and a scroll bar
  return Math.max(32, Math.min(78, Math.floor(room / letter)));
}
