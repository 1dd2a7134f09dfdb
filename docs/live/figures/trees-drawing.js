// Draws the hashes of two Merkle trees, one level below the other, as far as the reader has gone down.
import { press, svg } from "./shapes.js";
import { escapeHtml } from "../text.js";

export const HIGH = 48; // a card
const GAP = 26, // the room between two levels
  BAR = 60; // what was compared, above the trees

/** Return the moment before the first click. `depth` is how many levels the reader has opened. */
export const start = () => ({ way: "equal", depth: 0 });

/** Return the position of each card of a level, in as many rows as fit. */
export function cards(count, width) {
  if (count === 1) return [{ x: width / 2 - 60, y: 0, w: 120 }];
  const columns = width >= 560 ? 16 : 8,
    step = width / columns;
  return Array.from({ length: count }, (_, i) => ({
    x: (i % columns) * step,
    y: Math.floor(i / columns) * (HIGH + 4),
    w: step - 3,
  }));
}

/** Draw a card with its `lines`, one above the other. */
export function hashCard(lines, x, y, w, high = HIGH) {
  const first = y + high / 2 + 14 - 9 * lines.length,
    texts = lines.map((line, i) => `<text x="${x + w / 2}" y="${first + 18 * i}" text-anchor="middle">${escapeHtml(line)}</text>`);
  return `<rect class="kv-card" x="${x + 1}" y="${y + 1}" width="${w - 2}" height="${high - 2}" rx="6"/>${texts.join(" ")}`;
}

/** Draw the shape that widens from the lower edge of an opened card to the cards below it. */
export const funnel = (above, left, right, top) =>
  `<path class="kv-funnel" d="M${above.x} ${above.y}H${above.x + above.w}L${right} ${top - 2}H${left}z"/>`;

/** Draw a level that isn't open yet. */
export const closedLevel = (text, y, width, high, kind = "kv-unseen") =>
  `<g class="${kind}"><rect x="1" y="${y}" width="${width - 2}" height="${high}" rx="6"/><text x="${width / 2}" y="${y + high / 2 + 5}" text-anchor="middle">${text}</text></g>`;

/** Draw how much the replicas have compared, to scale: all keys are the whole width. */
function compare({ keys }, count, width) {
  const part = (width * count) / keys,
    text = `${count.toLocaleString("en")} ${count === 1 ? "hash" : "hashes"} compared, for ${keys.toLocaleString("en")} keys`;
  return (
    `<text x="0" y="16" class="kv-name">${text}</text><rect class="kv-trough" y="24" width="${width}" height="16" rx="3"/>` +
    `<rect class="kv-compared" y="24" width="${part}" height="16"/>`
  );
}

/** Draw the levels that the reader hasn't opened, pale and without their hashes. */
function unseen({ below, fanout }, { depth, way }, width, top) {
  const high = cards(fanout, width).at(-1).y + HIGH,
    kind = way === "wiped" && depth ? "kv-unseen kv-all-differ" : "kv-unseen";
  return below
    .slice(depth)
    .map((text, i) => closedLevel(text, top + i * (high + GAP), width, high, kind))
    .join("");
}

export function picture(first, now, width, role) {
  const { levels, keys = [], compared } = first[now.way],
    last = now.depth === levels.length && keys.length;
  let top = BAR,
    above = null;
  const funnels = []; // shapes from an opened card to the cards below it. All cards cover them
  const widen = (left, right) => {
    if (above) funnels.push(funnel(above, left, right, top));
  };
  const parts = levels.slice(0, now.depth + 1).map((hashes, level) => {
    const places = cards(hashes.length, width),
      high = places.at(-1).y + HIGH,
      y = top;
    const opened = level < now.depth ? hashes.findIndex(([one, other]) => one !== other) : -1;
    widen(0, width);
    const drawn = hashes.map(([one, other], i) => {
      const { x, y: down, w } = places[i],
        differ = one !== other;
      const names = hashes.length === 1 ? ["n1 ", "n2 "] : ["", ""];
      return (
        `<g ${press(`${level} ${i}`, `${names[0]}${one} ${names[1]}${other}: hash ${i + 1} of ${hashes.length}, ${differ ? "different" : "equal"}`, differ ? "kv-differs" : "kv-same", differ)}>` +
        `${hashCard([names[0] + one, names[1] + other], x, y + down, w)}</g>`
      );
    });
    top += high + GAP;
    above = opened < 0 ? null : { x: places[opened].x, w: places[opened].w, y: y + places[opened].y + HIGH };
    return drawn.join("");
  });
  if (last) {
    const w = Math.min(150, (width - 8) / keys.length),
      left = (width - w * keys.length) / 2;
    widen(left, left + w * keys.length);
    for (const [i, [key, what]] of keys.entries()) {
      const x = left + i * w,
        differs = what === "differs";
      parts.push(
        `<g class="${differs ? "kv-differs" : "kv-same"}"><rect class="kv-card" x="${x + 2}" y="${top}" width="${w - 4}" height="${HIGH}" rx="6"/>` +
          `<text x="${x + w / 2}" y="${top + 20}" text-anchor="middle">${key}</text>` +
          `<text x="${x + w / 2}" y="${top + 38}" text-anchor="middle">${differs ? "✕ differs" : "✓ equal"}</text></g>`,
      );
    }
    top += HIGH + GAP;
  }
  return svg(
    width,
    BAR + HIGH + first.below.length * (cards(first.fanout, width).at(-1).y + HIGH + GAP) + 2,
    `Hashes of two trees. ${compared[Math.min(now.depth, compared.length - 1)]} compared.`,
    [compare(first, compared[Math.min(now.depth, compared.length - 1)], width), ...funnels, ...parts, unseen(first, now, width, top)].join(""),
    role,
  );
}

/** Show two equal trees. */
export const still = (first, width) => picture(first, start(), width, "img");
