// Draws the milestones of a step of mydb, and marks the lines that have changed since the last one.
import { drawMeasurement } from "../figures/measurement.js";
import { element } from "../game/elements.js";

const CHANGED = "kv-changed-line";

const DIFF_TAGS = { "+": "ins", "-": "del" };

const plain = (text) => text.replaceAll("`", "");
const fromHtml = (innerHTML) => Object.assign(element("div", "kv-milestone"), { innerHTML });

/** Return the task of a milestone: its sentence, its example and its notes. */
export function drawMilestone({ label, rule, example, notes }) {
  const card = fromHtml(rule + example + notes);
  card.prepend(element("h2", "", label));
  return card;
}

/** Return the tasks of a milestone that fails again, and of the reader's. The notes of the first may be outdated. */
export function drawBoth(broken, kept) {
  const again = drawMilestone({ ...broken, label: `${broken.label} fails again`, notes: "" });
  return kept ? [again, drawMilestone({ ...kept, label: `${kept.label}: you are still here` })] : [again];
}

export const drawSoFar = (text) => element("p", "kv-so-far", plain(text));

/** Return a list of the milestones that have passed before they were ever the task. */
export function drawSkipped({ heading, rules }) {
  const items = rules.map(({ number, rule }) =>
    Object.assign(element("li", "", plain(rule)), { value: number }),
  );
  return element("div", "kv-skipped", element("p", "", heading), element("ol", "", ...items));
}

/** Return a milestone that the reader hasn't begun, with what their file does there. */
export function drawNext(milestone, { soFar, measurement }) {
  const card = drawMilestone(milestone);
  card.append(measurement ? drawMeasurement(measurement) : drawSoFar(soFar));
  return card;
}

export const drawSolved = (rule) => element("p", "kv-reached", `✓ ${plain(rule)}`);

/** Return a fold with the lines that the reader has changed since a failing milestone passed. */
export function drawChanges({ title, words, diff }) {
  const rows = diff.map((row) => element(DIFF_TAGS[row[0]] ?? "span", "", `${row.slice(1)}\n`));
  const code = element("pre", "kv-diff", element("code", "", ...rows));
  return element("details", "", element("summary", "", title), element("p", "", words), code);
}

/** A fold with the task of each milestone that the reader has reached. */
export class ReachedMilestones {
  list = element("div");
  element = element(
    "details",
    "kv-reached-list",
    element("summary", "", "The milestones that you have reached"),
    this.list,
  );

  /** `earlierNotes` stands below the notes of a milestone that is behind the reader. */
  constructor({ milestones, earlierNotes }) {
    this.folds = milestones.map(({ rule, example, notes }, index) => {
      const details = fromHtml(example + notes || "<p>It asks for nothing new.</p>");
      if (notes) details.append(element("p", "kv-earlier-notes", earlierNotes));
      const title = element("summary", "", `${index + 1}. ${fromHtml(rule).textContent.trim()}`);
      return element("details", "", title, details);
    });
    this.list.append(...this.folds);
  }

  /** `place` is the index of the reader's milestone. */
  showUpTo(place) {
    this.element.hidden = !place;
    for (const [index, fold] of this.folds.entries()) {
      fold.hidden = index > place;
      fold.classList.toggle("kv-is-behind", index < place);
    }
  }

  /** Open the task with this index, and return its fold. Return null if it isn't in the list. */
  open(index) {
    const fold = this.folds[index];
    if (this.element.hidden || fold.hidden) return null;
    this.element.open = true;
    for (const one of this.folds) one.open = one === fold;
    return fold;
  }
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
