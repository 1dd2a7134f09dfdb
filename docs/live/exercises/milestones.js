// Draws the milestones of a step of mydb, and marks the lines that have changed since the last one.
import { drawMeasurement } from "../figures/measurement.js";
import { element } from "../game/elements.js";

const CHANGED = "kv-changed-line";

/** Return the task of a milestone: its sentence, its example and its API. */
export function drawMilestone({ label, html }) {
  const card = Object.assign(element("div", "kv-milestone"), { innerHTML: html });
  card.prepend(element("h2", "", label));
  return card;
}

export const drawSoFar = (text) => element("p", "kv-so-far", text.replaceAll("`", ""));

/** Return a milestone that the reader hasn't begun, with what their file does there. */
export function drawNext(milestone, { soFar, measurement }, lastPassed) {
  const card = drawMilestone(milestone);
  if (lastPassed) card.prepend(element("p", "kv-reached", `✓ ${lastPassed.replaceAll("`", "")}`));
  if (measurement) card.append(drawMeasurement(measurement));
  else card.append(drawSoFar(soFar));
  return card;
}

/** The signs in the editor's gutter. `legend` says what they mean. */
export class ChangedLines {
  lines = [];
  legend = Object.assign(element("span", "kv-changed-legend"), { hidden: true });

  constructor(editor) {
    this.session = editor.session;
    editor.on("change", ({ start, end }) => start.row !== end.row && this.show([])); // the lines have moved
  }

  /** `milestone` is the number of the last one that the file has reached, or 0. */
  show(lines, milestone) {
    for (const line of this.lines) this.session.removeGutterDecoration(line - 1, CHANGED);
    for (const line of lines) this.session.addGutterDecoration(line - 1, CHANGED);
    this.lines = lines;
    this.legend.hidden = !lines.length;
    this.legend.textContent = milestone ? `changed since milestone ${milestone}` : "changed in this chapter";
  }
}
