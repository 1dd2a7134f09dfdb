// What stands next to the reader's lines at one step. The editor and the excerpt both draw this.
import { element } from "../../game/elements.js";

/** Return an annotation for each marked statement and each of the frame's call. Only the latter have values. */
export function annotationsOf(view, frame) {
  const byLine = new Map(view.marked.map((mark) => [mark.line, { ...mark, parts: [], isMarked: true }]));
  for (const { line, last_line, parts, is_later: isLater } of frame.values) {
    const [step, isCurrent] = [frame.steps_of_lines[line] ?? frame.step, line === frame.line];
    const isMarked = byLine.get(line)?.isMarked;
    if (isCurrent || parts.length)
      byLine.set(line, { line, last_line, parts, step, isMarked, isCurrent, isLater });
  }
  return [...byLine.values()].sort((a, b) => a.line - b.line);
}

/** Return the innermost method that has this line, if there is one. */
export const methodAt = (view, line) =>
  view.methods.findLast((method) => method.line <= line && line <= method.last_line);

/** Make the values of a line. The first part of a marked or current line stands out. */
export function drawValues({ parts, isMarked, isCurrent, isLater }) {
  const values = parts.flatMap((part) => [element("span", "kv-inline-value", part), " "]);
  const made = element("div", "kv-inline-values", ...values);
  if (isLater) made.classList.add("kv-is-later");
  else if (isMarked || isCurrent) made.classList.add("kv-stands-out");
  return made;
}
