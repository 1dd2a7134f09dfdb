// Draws what a check has measured next to its goal: a Measurement of kvlab/course/verdict.py.
import { drawing, element } from "../game/elements.js";
import { colorOf, onCircle } from "./shapes.js";

const MIDDLE = 130; // of the ring's square

const amount = (number, unit) => `${number}${unit === "%" ? "" : " "}${unit}`;

/** Return a figure with the number in words, its bars, and its ring if it has one. */
export function drawMeasurement({ what, value, goal, unit, bars = [], ring = [], ours = null }) {
  const caption = element("figcaption", "", `${what[0].toUpperCase()}${what.slice(1)}: `, element("b", "", amount(value, unit)), `. The goal is at most ${amount(goal, unit)}.`);
  return element("figure", "kv-measurement", caption, drawBars(bars.length ? bars : [["yours", value]], goal, unit, ours ? [ours] : []), ...(ring.length ? drawRing(ring) : []));
}

/** A line goes through all bars at the goal. */
function drawBars(bars, goal, unit, ours) {
  const most = Math.max(goal, ...[...bars, ...ours].map(([, number]) => number)) || 1, share = (number) => `${(100 * number) / most}%`;
  const row = (label, number, kind) => {
    const bar = element("span", kind);
    bar.style.width = share(number);
    return [element("span", "", label), element("span", "kv-measured-amount", amount(number, unit)), element("span", "kv-measured-track", bar)];
  };
  const rows = bars.flatMap(([label, number]) => row(label, number, number > goal ? "kv-is-over" : "kv-is-within"));
  const made = element("div", "kv-measured-bars", ...rows, ...row("goal", goal, "kv-is-goal"), ...ours.flatMap(([label, number]) => row(label, number, "kv-is-ours")));
  made.style.setProperty("--kv-goal-at", share(goal));
  return made;
}

function drawRing(keys) {
  const moved = keys.filter(({ owner, new_owner }) => owner !== new_owner);
  const tick = ({ position }, from, to) => `M${onCircle(MIDDLE, MIDDLE, from, position)}L${onCircle(MIDDLE, MIDDLE, to, position)}`;
  const owned = keys.map((key) => `<path stroke="${colorOf(key.owner)}" d="${tick(key, 90, 112)}"/>`).join("");
  const moves = `<path class="kv-measured-moves" d="${moved.map((key) => tick(key, 117, 128)).join("")}"/>`;
  const count = `${moved.length} of ${keys.length}`;
  const words = `<text x="${MIDDLE}" y="${MIDDLE}" font-size="22" font-weight="700">${count}</text><text x="${MIDDLE}" y="${MIDDLE + 22}" font-size="15">carts move</text>`;
  const legend = `Each line is a cart at its hash, in the color of its old owner. The ${moved.length} that move have a mark outside.`;
  return [drawing(2 * MIDDLE, 2 * MIDDLE, owned + moves + words, "kv-measured-ring"), element("p", "", legend)];
}
