// Shows how far the reader is: a line on the home page, a mark at each finished chapter in the side bar, and the store
// in its parts.
import { ABOUT } from "./chapters.js";
import { face } from "./figures/shapes.js";
import { buildOf, isStopDone, ROOT, way } from "./path.js";
import { PATH } from "./stops.js";
import { nextLink, whenever } from "./ways.js";
import { isDone, progress } from "./work.js";

const ROWS = { "answers clients": [5, 6], "finds the servers": [3, 4, 7], "keeps the data": [1, 8, 9] }; // as kvlab progress has them

/** Draw the store. The reader's parts are awake. Each part leads to its code. */
function drawParts(place) {
  const part = (chapter) => {
    const mine = isDone(chapter, "build");
    return `<a class="kv-${mine ? "mine" : "asleep"}" href="../exercises/?chapter=${chapter}" aria-label="${ABOUT[chapter].part}, ${mine ? "yours" : "kvlab's"}">
      <svg width="42" height="24" aria-hidden="true">${face(0, 0)}</svg>${ABOUT[chapter].part}</a>`;
  };
  place.innerHTML = Object.entries(ROWS)
    .map(([does, chapters]) => `<span>${does}</span>${chapters.map(part).join("")}`)
    .join("");
}

const numberOf = (link) => Number(link.href.match(/\/chapters\/(\d\d)_/)?.[1]);

export function showProgress() {
  for (const place of document.querySelectorAll("[data-parts]")) drawParts(place);
  if (!progress().length) return; // a new reader
  const isFinished = (chapter) => isStopDone(buildOf(chapter));
  for (const lesson of document.querySelectorAll(".md-nav--primary a.md-nav__link"))
    if (lesson.pathname.endsWith("/lesson/") && isFinished(numberOf(lesson))) mark(lesson, "finished");
  for (const step of document.querySelectorAll(".kv-steps-of a"))
    if (PATH.some((stop) => step.href === new URL(stop.address, ROOT).href && isStopDone(stop))) mark(step, "done");

  const line = document.querySelector("[data-go-on]");
  if (!line) return;
  whenever(() => line.replaceChildren(nextLink(null, way().on, "")));
  line.hidden = false;
}

function mark(link, label) {
  link.insertAdjacentHTML("beforeend", ` <span class="kv-finished" role="img" aria-label="${label}">✓</span>`);
}
