// Draws a ring whose stretches are colored by owner, and each server's share as a bar.
import { arc, colorOf, onCircle, svg } from "./shapes.js";

const BAND = 26; // width of the ring's band

/** Return each server's stretches as [from, to, server]. A stretch belongs to the token at its end. */
function stretches(tokens) {
  const found = [[tokens.at(-1)[0] - 1, tokens[0][0], tokens[0][1]]];
  for (const [turn, node] of tokens.slice(1)) {
    const last = found.at(-1);
    if (last[2] === node) last[1] = turn;
    else found.push([last[1], turn, node]);
  }
  return found;
}

/** Draw the band. `tokens` are [turn, server], clockwise. */
export const band = (x, y, r, tokens) =>
  stretches(tokens)
    .map(
      ([from, to, node]) =>
        `<path class="kv-arc" style="stroke:${colorOf(node)}" stroke-width="${BAND}" d="${arc(x, y, r, from, to)}"/>`,
    )
    .join("");

/** Write the owner's name inside the ring, next to each stretch that is long enough. */
const names = (x, y, r, tokens) =>
  stretches(tokens)
    .filter(([from, to]) => to - from > 0.07)
    .map(([from, to, node]) => {
      const [nx, ny] = onCircle(x, y, r, (from + to) / 2);
      return `<text x="${nx}" y="${ny + 5}" text-anchor="middle" class="kv-name">${node}</text>`;
    })
    .join("");

export function picture(ring, width, role) {
  const wide = width >= 560,
    size = wide ? 290 : Math.min(width, 300),
    x = wide ? size / 2 : width / 2,
    r = size / 2 - BAND / 2 - 2;
  const left = wide ? size + 34 : 0,
    top = wide ? 84 : size + 22,
    room = width - left - 80,
    fair = left + 30 + room / 3;
  const bars = Object.entries(ring.shares).map(([node, share], i) => {
    const y = top + i * 38;
    return (
      `<text x="${left}" y="${y + 17}" class="kv-name">${node}</text>` +
      `<rect class="kv-trough" x="${left + 30}" y="${y}" width="${room}" height="24" rx="4"/>` +
      `<rect x="${left + 30}" y="${y}" width="${(room * share) / 100}" height="24" rx="4" fill="${colorOf(node)}"/>` +
      `<text x="${width}" y="${y + 17}" text-anchor="end" class="kv-name">${share}%</text>`
    );
  });
  const line = `<path class="kv-fair" d="M${fair} ${top - 6}V${top + 106}"/><text x="${fair}" y="${top + 120}" text-anchor="middle" class="kv-muted">a fair third</text>`;
  const each = ring.vnodes === 1 ? "token" : "tokens";
  return svg(
    width,
    wide ? size : top + 126,
    `The ring with ${ring.vnodes} ${each} per server. ${Object.entries(ring.shares)
      .map(([node, share]) => `${node} owns ${share}%`)
      .join(", ")}.`,
    `${band(x, size / 2, r, ring.tokens)}${names(x, size / 2, r - 30, ring.tokens)}` +
      `<text x="${x}" y="${size / 2 + 6}" text-anchor="middle" class="kv-large">${ring.vnodes}</text>` +
      `<text x="${x}" y="${size / 2 + 26}" text-anchor="middle" class="kv-muted">${each} each</text>${bars.join("")}${line}`,
    role,
  );
}

/** Show one token each, as the reader finds it. */
export const still = (first, width) => picture(first.rings[0], width, "img");
