// What stands next to the reader's lines at one step. The editor and the excerpt both draw this.
import { element } from "../../game/elements.js";

/**
 * Return an annotation for each marked statement, and each that the frame's call has run, in the order of the file.
 * If a marked line's values aren't those of that call, it says `when` it had them.
 *
 * With the slider at the second line of Ben's put, the first two lines show his values. A marked third line keeps
 * the values of its mark, with their time, because he hasn't run it yet. An unmarked one shows nothing.
 */
export function annotationsOf(view, frame) {
  const byLine = new Map(view.marked.map((mark) => [mark.line, ofMark(mark, view, frame)]));
  const isFirstFrame = frame.step === view.frame.step;
  // These values have no time next to them. At another step, they would look like those of that step.
  if (isFirstFrame) for (const other of view.nearby) byLine.set(other.line, { ...other, isNearby: true });
  for (const { line, last_line, parts, is_later } of frame.values) {
    const mark = view.marked.find((one) => one.line === line);
    const [step, isCurrent] = [frame.steps_of_lines[line], line === frame.line];
    // In a loop, the marked turn says more than the last one.
    const isOtherTurn = isFirstFrame && mark?.call === frame.call && mark.step !== step;
    if (!isCurrent && (is_later || isOtherTurn)) continue;
    const own = mark && mark.step === step ? mark.parts : parts; // a mark may know more
    const values = { parts: is_later ? [] : own, step: step ?? frame.step };
    byLine.set(line, { line, last_line, ...values, isMarked: Boolean(mark), isCurrent, isInCall: true });
  }
  return [...byLine.values()].sort((a, b) => a.line - b.line);
}

/** People read a method's values from top to bottom, as one call. So those of another call must say so. */
function ofMark(mark, view, frame) {
  const method = methodAt(view, mark.line);
  const { call } = [frame, ...view.marked].find(({ line }) => methodAt(view, line) === method);
  return { ...mark, isMarked: true, isOtherCall: Boolean(method) && mark.call !== call };
}

/** Return the innermost method that has this line, if there is one. */
export const methodAt = (view, line) =>
  view.methods.findLast((method) => method.line <= line && line <= method.last_line);

export const OTHER_CALL = "in another call:";

/** Make the values of a line. The first part of a marked or current line stands out. */
export function drawValues({ parts, when, isMarked, isCurrent, isOtherCall }) {
  const kind = `kv-inline-values${(isMarked || isCurrent) && !isOtherCall ? " kv-stands-out" : ""}`;
  const values = parts.flatMap((part) => [element("span", "kv-inline-value", part), " "]);
  const before = isOtherCall && element("span", "kv-when", OTHER_CALL);
  return element("div", kind, before, ...values, when && element("span", "kv-when", when));
}
