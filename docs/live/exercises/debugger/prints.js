// Draws what a design has printed: Prints of kvlab/world/print_capture.py.
import { element } from "../../game/elements.js";

/** Return a box with all lines, or "" if there are none. */
export function drawPrints({ lines = [], dropped = 0, uncounted = false } = {}) {
  if (!lines.length) return "";
  const count = (uncounted ? "more than " : "") + (lines.length + dropped).toLocaleString("en");
  const title = dropped ? `Your code printed ${count} lines. These are the last ones` : "Your code printed";
  const rows = lines.map(({ at_ms, node, line, text }) => {
    const place = `${Math.round(at_ms).toLocaleString("en")} ms, ${node}${line ? `, line ${line}` : ""}: `;
    return element("div", "", element("span", "kv-print-place", place), text);
  });
  const box = Object.assign(element("div", "kv-listing", ...rows), {
    tabIndex: 0,
    role: "group",
    ariaLabel: title,
  });
  requestAnimationFrame(() => box.scrollTo(0, box.scrollHeight)); // the last ones are nearest to the failure
  return Object.assign(element("details", "kv-prints", element("summary", "", title), box), { open: true });
}
