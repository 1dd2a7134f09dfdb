// The links of the path: one that goes on, and one that skips. And the bar that says where you are.
import { FINALE, goTo, ROOT, way } from "./path.js";

const OWN_DESIGN = "your-own-design/";

/** Return whether this way passes the end of a lesson. The reader sees that end first. */
const leavesChapter = (here, to) => ["Build", "Repair"].includes(here.step) && !here.againAfter && (to?.chapter !== here.chapter || to === FINALE);

export function link(address, kind, text) {
  return Object.assign(document.createElement("a"), { href: new URL(address, ROOT), className: kind, textContent: text });
}

/** Return a link to a step. A click notes that the reader is there. */
export function linkTo(stop, kind, text, address = stop.address) {
  const made = link(address, kind, text);
  made.addEventListener("click", () => goTo(stop));
  return made;
}

/** Return the link from `start` to the step `to`. Without `start`, the reader is at the end of a lesson. */
export function nextLink(start, to, kind = "kv-on") {
  if (start && leavesChapter(start, to)) return link(start.ending, kind, "Read how the chapter ends");
  return to ? linkTo(to, kind, `Next: ${to.name}`) : link(OWN_DESIGN, kind, "Next: Your own design");
}

/** Return the link that leaves out the step to do now, or "" if nothing is left to skip. */
export function skipLink({ here, on, skip, isDone }) {
  if (!on || (isDone && leavesChapter(here, on))) return "";
  if (leavesChapter(on, skip)) return link(on.ending, "kv-skip", "Skip to the end of the chapter");
  return skip ? linkTo(skip, "kv-skip", `Skip to ${skip.name}`) : "";
}

/** Return what stands after a step that is done. */
export function afterStep(stop) {
  const found = way(stop), { following, beyond } = found;
  const said = Object.assign(document.createElement("b"), { textContent: `${stop.title} is done.` });
  return [said, nextLink(stop, following), skipLink({ here: stop, isDone: true, on: following, skip: beyond })];
}

/** Call `callback` now, and whenever the progress may have changed. */
export function whenever(callback) {
  for (const event of ["storage", "pageshow", "kv-noted"]) addEventListener(event, callback);
  callback();
}

/** Show the bar at the bottom of the window. `current` returns its step, and whether all steps of the page lie above. */
export function showBar(current) {
  const bar = Object.assign(document.createElement("nav"), { className: "kv-path" });
  bar.setAttribute("aria-label", "Where you are");
  document.body.append(bar);
  let shown = "";
  function draw() {
    bar.classList.toggle("kv-gives-way", coversGame(bar));
    const { stop, isPast } = current(), found = way(stop), { following, isDone } = found;
    const onward = isPast || isDone ? nextLink(isPast ? null : stop, following, "kv-skip") : skipLink(found);
    if (onward) onward.textContent = onward.textContent.replace(/ \((Chapter \d+).*/, (_, chapter) => (chapter === `Chapter ${stop.chapter}` ? "" : ` (${chapter})`));
    if (onward) onward.textContent = onward.textContent.replace(FINALE.name, FINALE.step);
    if (onward?.href === new URL(stop.ending, ROOT).href && !isDone) onward.textContent = "Skip it";
    const title = `${stop.title}${isDone ? " ✓" : ""}`;
    if (shown === title + onward.outerHTML) return; // a link that has the focus must stay
    shown = title + onward.outerHTML;
    bar.replaceChildren(link("chapters/", "kv-where", title), onward);
  }
  whenever(draw);
  addEventListener("scroll", draw, { passive: true });
  new ResizeObserver(draw).observe(document.querySelector("article"));
}

/** Return whether the bar would cover the moves of the page's game. The game says where you are itself. */
function coversGame(bar) {
  const game = document.querySelector(".kv-game")?.getBoundingClientRect();
  return Boolean(game) && game.top < innerHeight / 4 && game.bottom > innerHeight - Number.parseFloat(getComputedStyle(bar).height);
}
