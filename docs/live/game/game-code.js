// Shows the design of a case next to the game's picture, and marks the lines that the last move has run.
import { element, update } from "./game-drawing.js";

const drawLine = (words, at) =>
  element("div", "kv-code-line", element("i", "", String(at + 1)), element("code", "", ...words.map(([text, kind]) => element("span", `kv-is-${kind}`, text))));

/** Fill `place` with this code (see kvlab/game/view.py). */
export function drawCode(place, { file, lines }) {
  const listing = element("div", "kv-code-lines", ...lines.map(drawLine));
  listing.tabIndex = 0;
  listing.setAttribute("role", "group");
  listing.setAttribute("aria-label", file);
  place.replaceChildren(element("p", "kv-code-title"), listing);
}

/** Mark what has run, and scroll to the line to point at. Only the listing scrolls, never the page. */
export function markLines(place, { file }, ran) {
  const [title, listing] = place.children;
  update(title, element("b", "", file), ran ? `: ${ran.node} has just run line ${ran.line}` : "");
  for (const [at, line] of [...listing.children].entries()) {
    line.classList.toggle("kv-has-run", Boolean(ran?.lines.includes(at + 1)));
    line.classList.toggle("kv-is-last", ran?.line === at + 1);
  }
  const last = listing.querySelector(".kv-is-last");
  if (last) listing.scrollTop = last.offsetTop - (listing.clientHeight - last.offsetHeight) / 2;
}
