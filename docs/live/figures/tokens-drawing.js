// Draws a ring whose stretches are colored by owner, one key's walk to the next token, and each server's share as a bar.
import { arc, colorOf, onCircle, svg } from "./shapes.js";

export const BAND = 26; // width of the ring's band
const AROUND = 22; // room outside the band, for the 0 and the walk
export const MARKED = 24; // the most tokens that all get a mark
const ARROW = 0.018; // the shortest walk that has room for an arrow, in turns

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

/** Mark each token, while there are few enough to tell apart. */
const marks = (x, y, r, tokens) =>
  (tokens.length > MARKED ? [] : tokens).map(([turn]) => mark(x, y, r, turn)).join("");

function mark(x, y, r, turn) {
  const [cx, cy] = onCircle(x, y, r, turn);
  return `<circle class="kv-ring-token" cx="${cx}" cy="${cy}" r="6"/>`;
}

/** Draw the line from a token's place on the band to its label. */
export const lead = (x, y, r, turn, [labelX, labelY]) =>
  `<path class="kv-lead" d="M${onCircle(x, y, r - BAND / 2, turn)}L${onCircle(x, y, r + BAND / 2, turn)}L${labelX} ${labelY}"/>`;

/** Draw the disc behind a token's label, around the origin. */
export const disc = (node, r) => `<circle r="${r}" class="kv-card" style="stroke:${colorOf(node)}"/>`;

/** Draw the diamond that stands for a key. */
export const diamond = (x, y) => `<path class="kv-pin" d="M${x} ${y - 8}l8 8l-8 8l-8 -8z"/>`;

/** Draw an arrow along a circle, clockwise from one turn to another, if there's room for it. */
export function arrow(x, y, r, from, to) {
  const [tx, ty] = onCircle(x, y, r, to),
    head = `<path class="kv-pin" transform="translate(${tx} ${ty}) rotate(${(360 * to).toFixed(1)})" d="M2 0l-12 -7v14z"/>`;
  return to - from > ARROW ? `<path class="kv-walk" d="${arc(x, y, r, from, to - 0.008)}"/>${head}` : "";
}

/** Draw the key outside the band, and an arrow from there to the next token. */
function walk(x, y, r, { key, from, to }) {
  const lane = r + BAND / 2 + 11,
    [kx, ky] = onCircle(x, y, lane, from);
  return `${arrow(x, y, lane, from, to)}${mark(x, y, r, to)}${diamond(kx, ky)}<text x="${kx + 10}" y="${ky + 20}" class="kv-name">${key}</text>`;
}

export function picture(ring, width, role) {
  const wide = width >= 560,
    size = wide ? 320 : Math.min(width, 330),
    x = wide ? size / 2 : width / 2,
    r = size / 2 - BAND / 2 - AROUND;
  const left = wide ? size + 34 : 0,
    top = wide ? 110 : size + 52,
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
  const { key, node } = ring.walk,
    owner = `${key} walks to the next token: ${node}'s.`;
  return svg(
    width,
    wide ? size : top + 126,
    `The ring with ${ring.vnodes} ${each} per server. ${Object.entries(ring.shares)
      .map(([node, share]) => `${node} owns ${share}%`)
      .join(", ")}. ${owner}`,
    `${band(x, size / 2, r, ring.tokens)}${names(x, size / 2, r - 30, ring.tokens)}` +
      `${marks(x, size / 2, r, ring.tokens)}${walk(x, size / 2, r, ring.walk)}` +
      `<text x="${x - 4}" y="15" class="kv-muted">0 →</text>` +
      `<text x="${left}" y="${top - 22}">${owner}</text>` +
      `<text x="${x}" y="${size / 2 + 6}" text-anchor="middle" class="kv-large">${ring.vnodes}</text>` +
      `<text x="${x}" y="${size / 2 + 26}" text-anchor="middle" class="kv-muted">${each} each</text>${bars.join("")}${line}`,
    role,
  );
}

/** Show one token each, as the reader finds it. */
export const still = (first, width) => picture(first.rings[0], width, "img");
