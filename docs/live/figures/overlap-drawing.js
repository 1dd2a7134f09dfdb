// Draws three replicas with places for stickers, the stickers that aren't placed yet, and what Ann sees in the end.
import { icon, press, svg } from "./shapes.js";

const KINDS = ["bread", "phone"];

/** Return the moment before the first click. Each sticker is on a replica, or "" while it lies below. */
export const start = (first, w = first.w, r = first.r) => ({
  stickers: [...Array(w).fill("bread"), ...Array(r).fill("phone")].map((kind) => ({ kind, on: "" })),
  chosen: 0, // the sticker that a click on a replica places
});

/** Return the replicas with a sticker of this kind. */
export const placed = (first, now, kind) =>
  first.replicas.filter((node) => now.stickers.some((one) => one.kind === kind && one.on === node));

/** Return what Ann sees, once all stickers are placed. */
export const end = (first, now) => first.ends[KINDS.map((kind) => placed(first, now, kind).join(" ")).join("|")];

const phone = (x, y) =>
  `<rect class="kv-phone" x="${x}" y="${y}" width="18" height="30" rx="4"/><rect class="kv-screen" x="${x + 3}" y="${y + 4}" width="12" height="20" rx="1"/>`;

/** Draw the sticker of a write ("bread") or of a read ("phone"), 40 pixels high. `middle` is that of its picture. */
export const sticker = (kind, x, y, w, middle = x + w / 2) =>
  `<rect class="kv-paper kv-${kind}" x="${x}" y="${y}" width="${w}" height="40" rx="${kind === "phone" ? 20 : 6}"/>` +
  (kind === "phone" ? phone(middle - 9, y + 5) : icon("bread", middle - 15, y + 4, 1.9));

/** Draw the empty place for a sticker. */
export const place = (kind, x, y, w) => `<rect class="kv-place" x="${x}" y="${y}" width="${w}" height="40" rx="${kind === "phone" ? 20 : 6}"/>`;

/** Draw Ann's phone with her cart, and a line to it from each replica that answers. */
function answer(first, now, width, top, middleOf) {
  const { found } = end(first, now),
    x = width / 2;
  const lines = placed(first, now, "phone").map((node) => `<path class="kv-answer-line" d="M${middleOf(node)} ${top - 16}L${x} ${top + 6}"/>`);
  const bread = found
    ? icon("bread", x + 6, top + 30, 2)
    : `<g class="kv-gone"><rect class="kv-place" x="${x + 6}" y="${top + 30}" width="32" height="32" rx="5"/><path class="kv-snip" d="M${x + 14} ${top + 38}l16 16m0-16l-16 16"/></g>`;
  return (
    `${lines.join("")}<rect class="kv-phone" x="${x - 64}" y="${top}" width="128" height="112" rx="14"/>` +
    `<rect class="kv-screen" x="${x - 57}" y="${top + 9}" width="114" height="103" rx="6"/>` +
    `<text x="${x}" y="${top + 25}" text-anchor="middle" class="kv-small">Ann's cart</text>` +
    `${icon("milk", x - 38, top + 30, 2)}${bread}` +
    `<text x="${x}" y="${top + 84}" text-anchor="middle" class="kv-name ${found ? "kv-saved" : "kv-failed"}">${found ? "✓ bread" : "✕ no bread"}</text>`
  );
}

export function picture(first, now, width, role) {
  const gap = width >= 560 ? 20 : 10,
    card = Math.min(180, (width - gap * 2) / 3),
    inset = 10,
    w = card - 2 * inset,
    left = (width - 3 * card - 2 * gap) / 2;
  const on = (node, kind) => now.stickers.findIndex((one) => one.on === node && one.kind === kind);
  const draw = (i, x, y, where, wide = w) =>
    `<g ${press(`sticker ${i}`, `${now.stickers[i].kind}, ${where}`, `kv-sticker${now.chosen === i ? " kv-chosen" : ""}`)}>` +
    `${sticker(now.stickers[i].kind, x, y, wide)}</g>`;
  const replicas = first.replicas.map((node, n) => {
    const x = left + n * (card + gap),
      has = KINDS.filter((kind) => on(node, kind) >= 0);
    const places = KINDS.map((kind, k) => (on(node, kind) < 0 ? place(kind, x + inset, 44 + k * 48, w) : ""));
    const stickers = KINDS.map((kind, k) => (on(node, kind) < 0 ? "" : draw(on(node, kind), x + inset, 44 + k * 48, `on ${node}`)));
    return (
      `<g ${press(`replica ${node}`, `${node} ${has.length === 2 ? "both" : has.join() || "no sticker"}. Put a sticker here`, has.length === 2 ? "kv-both" : "")}>` +
      `<rect class="kv-card" x="${x + 1}" y="1" width="${card - 2}" height="144" rx="10"/>` +
      `<text x="${x + inset + 2}" y="27" class="kv-name">${node}</text> ` +
      `${has.length === 2 ? `<text x="${x + card - inset}" y="27" text-anchor="end" class="kv-bold">both</text>` : ""}${places.join("")}</g>${stickers.join("")}`
    );
  });
  const waiting = now.stickers.flatMap((one, i) => (one.on ? [] : [i])),
    perRow = width >= 560 ? 6 : 3;
  const tray = waiting.map((i, n) => {
    const row = Math.floor(n / perRow),
      inRow = Math.min(perRow, waiting.length - row * perRow),
      step = Math.min(w + 12, width / perRow);
    return draw(i, width / 2 - (inRow * step) / 2 + (n % perRow) * step + 3, 170 + row * 48, "not placed. Choose it", step - 6);
  });
  const middleOf = (node) => left + first.replicas.indexOf(node) * (card + gap) + card / 2;
  return svg(
    width,
    270,
    `Three replicas, and stickers to put on them.${waiting.length ? "" : ` Ann's phone shows ${end(first, now).found ? "milk and bread" : "milk, and no bread"}.`}`,
    replicas.join("") + (waiting.length ? tray.join("") : answer(first, now, width, 160, middleOf)),
    role,
  );
}

/** Show the stickers before the first one is placed. */
export const still = (first, width) => picture(first, start(first), width, "img");
