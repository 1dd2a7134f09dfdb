// Shows how far the reader is: a line on the home page, a mark at each finished chapter in the side bar, and the store
// in its parts.
import { ABOUT } from "./chapters.js";
import { face } from "./figures/shapes.js";
import { CHAPTERS, isDone, kept, progress } from "./work.js";

const ROWS = { "answers clients": [5, 6], "finds the servers": [3, 4, 7], "keeps the data": [1, 8, 9] }; // as kvlab progress has them

/** Draw the store. The reader's parts are awake. Each part leads to its exercise. */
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
  const begun = (chapter) => kept(chapter).text !== undefined;
  if (!progress().length && !CHAPTERS.some(begun)) return; // a new reader
  const lessons = [...document.querySelectorAll(".md-nav--primary a.md-nav__link")].filter(numberOf);
  for (const link of lessons)
    if (isDone(numberOf(link), "build"))
      link.insertAdjacentHTML("beforeend", `<span class="kv-finished" role="img" aria-label="finished">✓</span>`);

  const line = document.querySelector("[data-go-on]"),
    now = CHAPTERS.find((chapter) => !isDone(chapter, "build") && (!ABOUT[chapter].optional || begun(chapter)));
  if (!line) return;
  const lesson = lessons.find((link) => numberOf(link) === now)?.href,
    place = begun(now) ? `exercises/?chapter=${now}` : lesson;
  line.innerHTML = now
    ? `You're in chapter ${now}: <a href="${place}">go on</a>`
    : `You're done: <a href="your-database/">run all pieces together</a>`;
  line.hidden = false;
}
