// Draws the cache of chapter 1: products to click, three places, and a bar for each of the last ten reads.
import { icon, press, svg } from "./shapes.js";

/** Return the moment before the first click. `order` lists the keys in the cache, the next to evict first. */
export const start = (first) => ({
  products: first.products.slice(0, first.room),
  slots: Array(first.room).fill(""),
  order: "",
  read: "",
  hit: false,
  marks: [], // the last reads, the newest first: [product, hit]
});

const SECOND = 4; // pixels of a bar for each second

/** Draw how long each read took, to scale. A read from the database leaves the picture. */
function bars({ marks }, { last, seconds, times }, width, top) {
  const bar = ([product, hit], i) => {
    const high = i ? 9 : 24,
      y = top + (i ? 22 + i * 14 : 0),
      long = SECOND * (hit ? seconds.hit : seconds.miss),
      text = hit ? times.hit : `${times.miss}. The bar goes on, far outside this picture`;
    return (
      `<g class="${hit ? "kv-quick" : "kv-slow"}${i ? "" : " kv-newest"}">${icon(product, 1, y + high / 2 - (i ? 6 : 9), i ? 0.75 : 1.1)}` +
      `<rect x="26" y="${y}" width="${long}" height="${high}" rx="2"/>` +
      `${i ? "" : `<text x="${hit ? 38 : 36}" y="${y + 17}">${text}</text>`}</g>`
    );
  };
  return marks.slice(0, last).map(bar).join("");
}

const name = (text, x, y, kind = "") => `<text x="${x}" y="${y}" text-anchor="middle" class="${kind}">${text}</text>`;

export function picture(first, now, width, role) {
  const gap = 8,
    columns = first.products.length,
    button = (width - gap * (columns - 1)) / columns;
  const slot = (width - gap * (first.room - 1)) / first.room,
    full = !now.slots.includes("");
  const products = now.products.map((product, i) => {
    const x = i * (button + gap);
    return (
      `<g ${press(product, `Read the price of ${product}`, product === now.read ? "kv-just" : "")}>` +
      `<rect class="kv-card" x="${x + 1}" y="1" width="${button - 2}" height="58" rx="10"/>` +
      `${icon(product, x + button / 2 - 12, 7, 1.5)}${name(product, x + button / 2, 49, "kv-name")}</g>`
    );
  });
  const slots = now.slots.map((product, i) => {
    const x = i * (slot + gap),
      middle = x + slot / 2,
      just = product && product === now.read;
    const below =
      just ? (now.hit ? "✓ was here" : "new") : full && product === now.order.split(" ")[0] ? "forgotten next" : "";
    return (
      `<g class="${just ? (now.hit ? "kv-hit" : "kv-new") : ""}">` +
      `<rect class="kv-card${product ? "" : " kv-empty"}" x="${x + 1}" y="94" width="${slot - 2}" height="66" rx="10"/>` +
      (product
        ? `${icon(product, middle - 10 - product.length * 4.5, 105)}${name(product, middle + 11, 119, "kv-name")}${name(below, middle, 146, "kv-below")}`
        : name("empty", middle, 131, "kv-muted")) +
      `</g>`
    );
  });
  return svg(
    width,
    358,
    `A cache with room for ${first.room} products. It has ${now.slots.filter(Boolean).join(", ") || "nothing"}.`,
    `${products.join("")}<text x="2" y="84" class="kv-muted">Cache, with room for ${first.room}</text>${slots.join("")}` +
      `<text x="2" y="186" class="kv-muted">How long your last ${first.last} reads took</text>${bars(now, first, width, 196)}`,
    role,
  );
}

/** Read a product, and return the next moment. */
export function read(first, now, product) {
  const { hit, evicted, then } = first.reads[now.order][product],
    slots = [...now.slots];
  if (!hit) slots[slots.indexOf(evicted)] = product; // without an eviction: the first empty place
  return { ...now, slots, order: then, read: product, hit, marks: [[product, hit], ...now.marks].slice(0, first.last) };
}

/** Show the first round, and one read that finds its product. */
export function still(first, width) {
  const reads = [...first.products.slice(0, first.room), first.products[0]];
  return picture(
    first,
    reads.reduce((now, product) => read(first, now, product), start(first)),
    width,
    "img",
  );
}
