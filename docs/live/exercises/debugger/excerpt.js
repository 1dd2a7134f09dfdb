// The annotated lines as a list: for a phone, a screen reader, and for code that has changed since it ran.
import { element, spoken } from "../../game/elements.js";
import { button } from "../button.js";
import { drawValues, methodAt } from "./annotations.js";

/** Return a block for each method: first the one that runs, and then those with the most telling lines. */
export function drawExcerpt(view, annotations, text, actions) {
  const isHead = (one) => methodAt(view, one.line)?.line === one.line;
  const first = [annotations.find(({ isCurrent }) => isCurrent), ...view.marked].filter(Boolean);
  const methods = [...new Set(first.map(({ line }) => methodAt(view, line)))];
  const lines = text.split("\n");
  return methods.map((method) => {
    const own = annotations.filter(({ line }) => methodAt(view, line) === method);
    const head = own.find((one) => isHead(one) && !one.isCurrent);
    const rows = own.filter((one) => one !== head).map((one) => drawLine(one, view, lines, actions));
    return element("div", "kv-excerpt-block", drawHead(method, head, actions), ...rows);
  });
}

/** The `def` itself takes no row. Its `annotation` has the arguments. */
function drawHead(method, annotation, actions) {
  if (!method) return element("div", "kv-excerpt-head", "At the top of the file");
  const name = button("kv-quiet", method.name, () => actions.openMethod(method));
  name.title = method.calls;
  return element("div", "kv-excerpt-head", name, annotation && valuesOf(annotation, actions));
}

function valuesOf(annotation, actions) {
  if (!annotation.parts.length) return "";
  const values = drawValues(annotation);
  values.addEventListener("click", () => actions.openValues(annotation));
  return values;
}

function drawLine(annotation, view, lines, actions) {
  const { line, last_line, isMarked, isCurrent } = annotation;
  const indent = lines[line - 1].search(/\S|$/);
  const code = lines
    .slice(line - 1, last_line)
    .map((one) => one.replace(new RegExp(`^\\s{0,${indent}}`), ""));
  const number = button("kv-line-number", String(line), () => actions.openLine(annotation));
  number.ariaLabel = `Line ${line}`;
  const state = [isCurrent && "runs now", isMarked && "marked"].filter(Boolean).join(", ");
  const values = valuesOf(annotation, actions);
  const kind = `kv-excerpt-line${isMarked ? " kv-is-marked" : ""}${isCurrent ? " kv-is-current" : ""}`;
  const row = element(
    "div",
    kind,
    number,
    state && spoken(state),
    element("code", "", code.join("\n")),
    values,
  );
  row.classList.toggle("kv-is-error", line <= view.error_line && view.error_line <= last_line);
  return row;
}
