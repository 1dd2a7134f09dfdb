// The steps of an explanation (kvlab/web/cluster/failure_playback.py). They follow the film, and a click goes to one.
import { mark } from "../exercises/editor.js";
import { escapeHtml } from "../text.js";

const cells = (tag, row) => `<tr>${row.map((text) => `<${tag}>${escapeHtml(text)}</${tag}>`).join("")}</tr>`;

const step = ({ at_ms, text, line, code }) =>
  `<li><button type="button"><span class="kv-ms">${Math.round(at_ms)} ms</span> <span>${escapeHtml(text)}</span>` +
  `${line ? `<code>${line}  ${escapeHtml(code)}</code>` : ""}</button></li>`;

/** Return the element for this explanation. `film` is its <kv-film>, and `editor` has the reader's code, if the page has one. */
export function stepsOf({ legend, steps, ending: [heading, ...rows] }, film, editor) {
  const element = document.createElement("div");
  element.className = "kv-why";
  element.innerHTML = `<p class="kv-how">Click a step to see that moment, and its line. ${escapeHtml(legend)}</p>
    <ol aria-label="The steps that lead to the failure">${steps.map(step).join("")}</ol>
    ${heading ? `<table class="kv-ending">${cells("th", heading)}${rows.map((row) => cells("td", row)).join("")}</table>` : ""}`;
  const list = element.querySelector("ol"), buttons = [...list.querySelectorAll("button")];
  let current, choosing;

  function show(number) {
    if (number === current) return;
    current = number;
    for (const [i, button] of buttons.entries()) button.setAttribute("aria-current", i === number && "step");
    if (!choosing) list.scrollTop = buttons[number]?.offsetTop ?? 0; // a phone may show only the list's top
  }

  function goTo(number) {
    const { line, code, text } = steps[number];
    choosing = true; // the list stays under the reader's finger
    film.seek(number === steps.length - 1 ? film.film.length : times()[number]);
    show(number); // several steps can share a moment
    choosing = false;
    if (editor) mark(editor, editor.session.getLine(line - 1).trim() === code ? line : 0, text, "info"); // unless it's been edited
  }

  const times = () => film.film.scenes.at(-1).said.slice(1).map(({ from }) => from);
  film.addEventListener("kv-moment", () => show(times().findLastIndex((from) => from <= film.at)));
  for (const [number, button] of buttons.entries()) {
    button.addEventListener("click", () => goTo(number));
    button.addEventListener("keydown", (event) => {
      const next = buttons[number + { ArrowDown: 1, ArrowUp: -1 }[event.key]];
      if (!next) return;
      event.preventDefault();
      next.focus();
      next.click();
    });
  }
  return element;
}
