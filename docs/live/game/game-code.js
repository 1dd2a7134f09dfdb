// Shows the design of a case next to the game's picture, and marks the lines that the last move has run.
import { element, update } from "./game-drawing.js";

function drawLine(words, number, isYours) {
  const text = element("code", "", ...words.map(([word, kind]) => element("span", `kv-is-${kind}`, word)));
  return element("div", "kv-code-line", element("i", "", String(number)), element("b", "kv-plus", isYours && "+"), text);
}

/** Show a view's code in `place`. `before` is the view that it shows so far, or null. */
export function showCode(place, { code, picture }, before) {
  place.hidden = !code;
  if (!code) return;
  if (JSON.stringify(code) !== JSON.stringify(before?.code)) drawCode(place, code);
  markLines(place, code, picture.ran);
}

/** Fill `place` with this code (see kvlab/game/view_model.py). */
function drawCode(place, { file, lines, yours }) {
  const listing = element("div", "kv-code-lines", ...lines.map((words, at) => drawLine(words, at + 1, yours.includes(at + 1))));
  listing.tabIndex = 0;
  listing.setAttribute("role", "group");
  listing.setAttribute("aria-label", file);
  place.replaceChildren(element("p", "kv-code-title"), listing);
  if (yours.length) listing.scrollTop = listing.children[yours[0] - 1].offsetTop - listing.clientHeight / 3;
}

/** Mark what has run, and scroll to the line to point at. Only the listing scrolls, never the page. */
function markLines(place, { file }, ran) {
  const [title, listing] = place.children;
  update(title, element("b", "", file), ran ? `: ${ran.node} has just run line ${ran.line}` : "");
  for (const [at, line] of [...listing.children].entries()) {
    line.classList.toggle("kv-has-run", Boolean(ran?.lines.includes(at + 1)));
    line.classList.toggle("kv-is-last", ran?.line === at + 1);
  }
  const last = listing.querySelector(".kv-is-last");
  if (last) listing.scrollTop = last.offsetTop - (listing.clientHeight - last.offsetHeight) / 2;
}
