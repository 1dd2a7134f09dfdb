// Draws what the checks have found: a square for each one, and the lines that explain a failure.
import { element } from "../game/elements.js";

const LETTER_EM = 0.61;
const BORDERS_PX = 4;
const COLUMNS_MIN = 32;
const COLUMNS_MAX = 78;

/** Return how many letters fit into a line of this <pre>. It may still be hidden. */
export function columnsOf(pre) {
  const { fontSize, paddingLeft } = getComputedStyle(pre);
  const room = pre.parentElement.clientWidth - 2 * Number.parseFloat(paddingLeft) - BORDERS_PX;
  const columns = Math.floor(room / (LETTER_EM * Number.parseFloat(fontSize)));
  return Math.max(COLUMNS_MIN, Math.min(COLUMNS_MAX, columns));
}

/** Python wraps sentences, but not code. If a line is still too long, its rest is indented below it. */
function drawLine([text, color]) {
  const line = element("span", `kv-${color || "plain"}`, `${text}\n`);
  line.style.setProperty("--kv-indent", `${text.search(/\S|$/) + 2}ch`);
  return line;
}

/** Fill a <pre> with lines, each a text and its color. Without lines, it's hidden. */
export function showLines(pre, lines) {
  pre.hidden = !lines.length;
  pre.replaceChildren(...lines.map(drawLine));
}

/** Fill a <pre> with our solution, and mark the lines that the reader's code doesn't have. */
export function showSolution(pre, solution, ownText) {
  const own = new Set(["", ...ownText.split("\n").map((line) => line.trim())]);
  const lines = solution.split("\n").map((line) => [line, own.has(line.trim()) ? "" : "new-line"]);
  showLines(pre, lines);
  pre.prepend(
    element("b", "", "# Our solution. There are others.\n# A bar marks each line that you don't have.\n\n"),
  );
}

function stateOf(outcome = "not tried") {
  if (outcome === "passed") return "ok";
  if (outcome === "passed before") return "earlier";
  return ["to do", "not tried"].includes(outcome) ? "open" : "no";
}

/** Return a square for each of the `rules`. `checks` are the results so far. */
export function drawSquares(rules, checks) {
  const outcomes = new Map(checks.map(({ rule, outcome }) => [rule, outcome]));
  return rules.map((rule) => {
    const state = stateOf(outcomes.get(rule));
    const title = (state === "earlier" ? "Has passed before: " : "") + rule.replaceAll("`", "");
    const words = state === "earlier" ? title : `${state}: ${title}`;
    return Object.assign(element("li", `kv-check-${state}`, element("span", "", words)), { title });
  });
}
