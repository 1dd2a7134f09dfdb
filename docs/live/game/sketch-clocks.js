// Draws the vector clocks of chapter 6 on the game's board: the newest versions side by side, and between them how their counts compare.
import { chip } from "../figures/server-drawing.js";
import { drawing, element, illustrated, spoken } from "./elements.js";
import { drawServers } from "./servers.js";

const CHIP = 46; // the width of a chip with one count. Each further letter needs 7 more

function drawCount(name, count, isAhead) {
  const width = CHIP + 7 * (count.length - 1);
  return element("span", isAhead ? "kv-clock-row kv-is-ahead" : "kv-clock-row", drawing(width + 2, 19, chip(name, count, 1, 1, width)));
}

const drawVersion = ({ value, counts, ahead, stays }, names) =>
  element(
    "div",
    stays ? "kv-version" : "kv-version kv-is-replaced",
    element("span", "kv-version-value", !stays && element("small", "", "replaced: "), element("span", "", ...illustrated(value))),
    ...names.map((name, row) => drawCount(name, counts[row], ahead[row])),
  );

const drawSigns = (signs) => element("div", "kv-signs", ...signs.map((sign) => element("span", "kv-clock-row", sign)));

/** Explain the first count that has a gap, such as "0 +2", as gap_legend does in kvlab/facts/version_clocks.py. */
function gapLegend(versions) {
  const gap = versions.flatMap(({ counts }) => counts).find((count) => count.includes("+"));
  if (!gap) return "";
  const [count, later] = gap.split(" +").map(Number);
  return `+${later}: saw write ${later}, but not ${count + 1}`;
}

export function drawClocks({ names, versions, signs, verdict }, cards, offers) {
  const columns = versions.flatMap((version, at) => [at > 0 && drawSigns(signs[at - 1]), drawVersion(version, names)]);
  const legend = gapLegend(versions);
  const clocks = element(
    "div",
    names.length > 2 ? "kv-clocks kv-is-long" : "kv-clocks",
    element("div", "kv-versions", ...columns),
    legend && element("p", "kv-caption", legend),
    element("p", verdict ? "kv-finding" : "kv-caption", verdict || "The cart, and its vector clock"),
  );
  clocks.setAttribute("aria-hidden", "true"); // the sketch's own words say it
  return [versions.length > 0 && clocks, legend && spoken(legend), ...drawServers(cards, offers)];
}
