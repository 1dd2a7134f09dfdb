// Small parts that several drawings share. All are pure functions that return SVG text.
import { escapeHtml } from "../text.js";

/** The products, in a square of 16 pixels. */
export const ICONS = {
  milk: `<path d="M4 6l2-4h4l2 4v8.5H4z" fill="var(--kv-milk)"/><path d="M4 6h8M4 10h8" fill="none"/>`,
  bread:
    `<path d="M3 14V8.5C.6 7.5 1.5 3 4.5 3h7c3 0 3.9 4.5 1.5 5.500V14z" fill="var(--kv-bread)"/>` +
    `<path d="M6.5 6v2M9.5 6v2" fill="none"/>`,
  eggs:
    `<ellipse cx="10.6" cy="9" rx="3.6" ry="4.8" fill="var(--kv-eggs)"/>` +
    `<ellipse cx="5.4" cy="10" rx="3.4" ry="4.3" fill="var(--kv-eggs)"/>`,
  butter:
    `<path d="M1.5 7.500L5 4.500h9.500v5L11 13H1.500z" fill="var(--kv-butter)"/>` +
    `<path d="M1.5 7.500H11V13M11 7.500l3.5-3" fill="none"/>`,
};

/** Draw a product in a square of 16 * `size` pixels. */
export const icon = (item, x, y, size = 1) =>
  `<g class="kv-icon" transform="translate(${x} ${y}) scale(${size})">${ICONS[item]}</g>`;

/** Draw a server's face: a screen of 42 x 24 pixels. `look` moves its eyes. */
export const face = (x, y, up = true) =>
  `<g class="kv-face" transform="translate(${x} ${y})"><rect width="42" height="24" rx="8"/>` +
  (up
    ? `<g class="kv-eyes"><circle cx="14" cy="12" r="4"/><circle cx="28" cy="12" r="4"/></g></g>`
    : `<path d="M10.5 8.5l7 7m0-7l-7 7M24.5 8.5l7 7m0-7l-7 7"/></g>`);

/** Return how far the eyes of a face at `a` move to look at `b`. They look at the reader if there's no `b`. */
export function look(a, b) {
  const far = b ? Math.hypot(b.x - a.x, b.y - a.y) || 1 : 1;
  return b ? `translate(${((5 * (b.x - a.x)) / far).toFixed(1)} ${((4 * (b.y - a.y)) / far).toFixed(1)})` : "";
}

/** Return about how wide a text is, in any sans serif font. */
export const textWidth = (text, size = 14) =>
  size * [...text].reduce((sum, c) => sum + (/[iljtfr.,:;'!| ]/.test(c) ? 0.32 : /[mwMW]/.test(c) ? 0.86 : /[A-Z]/.test(c) ? 0.7 : 0.58), 0);

/** Break a text into two lines of about the same width, if one would be wider than this. */
function lines(text, widest) {
  const broken = [...text.matchAll(/ /g)].map(({ index }) => [text.slice(0, index), text.slice(index + 1)]),
    width = ([a, b]) => Math.max(textWidth(a), textWidth(b)) * (/[.!?]$/.test(a) ? 0.8 : 1); // rather after a sentence
  return textWidth(text) <= widest ? [text] : broken.reduce((a, b) => (width(b) < width(a) ? b : a));
}

/** Break what somebody says into lines, and return them with the size of the bubble. */
function words(text) {
  const said = lines(text, 190);
  return { said, w: Math.max(...said.map((line) => textWidth(line))) + 26, h: said.length * 19 + 13 };
}

/** Return a bubble's left and upper edge. `spot` is how far it hangs to the side, -1 to 1, and whether it's above. */
function corner({ w, h }, { x, top, below }, picture, [side, above]) {
  const left = x - w / 2 + side * (w / 2 - 20);
  return [Math.max(0, Math.min(picture.width - w, left)), above ? top - h - 13 : below + 13];
}

/** Return the room that a bubble takes, in the same form as a speaker. */
export function bubbleBox(text, who, picture, spot) {
  const { w, h } = words(text),
    [left, top] = corner({ w, h }, who, picture, spot);
  return { x: left + w / 2, w, top, below: top + h };
}

/** Return the best spot for a bubble: inside the picture, and over as little as possible of what it should `avoid`. */
export function freeSpot(text, who, picture, avoid) {
  const size = words(text),
    common = (from, to, low, high) => Math.max(0, Math.min(to, high) - Math.max(from, low)),
    cost = (spot) => {
      const [left, top] = corner(size, who, picture, spot),
        out = top < 0 || top + size.h > picture.height ? 1e5 : 0,
        hidden = avoid.map((one) => common(left, left + size.w, one.x - one.w / 2, one.x + one.w / 2) * common(top, top + size.h, one.top, one.below));
      return hidden.reduce((sum, area) => sum + area, out) + 60 * Math.abs(spot[0]) + (spot[1] ? 90 : 0);
    },
    spots = [false, true].flatMap((above) => [0, -0.5, 0.5, -1, 1].map((side) => [side, above]));
  return spots.reduce((best, spot) => (cost(spot) < cost(best) ? spot : best));
}

/** Draw what somebody says, at this spot next to them. `x` is their middle, and they reach from `top` to `below`. */
export function bubble(text, who, picture, spot, kind = "") {
  const { said, w, h } = words(text),
    above = spot[1],
    foot = above ? who.top - 3 : who.below + 3,
    [left, top] = corner({ w, h }, who, picture, spot).map((edge, i) => edge - [who.x, foot][i]);
  return (
    `<g class="kv-bubble ${kind}" transform="translate(${who.x} ${foot})"><g>` +
    `<path d="M0 0l9 ${above ? -11 : 11}h-18z"/><rect x="${left}" y="${top}" width="${w}" height="${h}" rx="10"/>` +
    said.map((line, i) => `<text x="${left + w / 2}" y="${top + 21 + i * 19}">${escapeHtml(line)}</text>`).join("") +
    `</g></g>`
  );
}

export const SLIP = { w: 84, h: 50 }; // the size of a receipt

/**
 * Draw a receipt: a circle for each copy that was sent. Plum waits for those before the line, and the others still come.
 * `got` has the servers that have confirmed, and `state` is "open", "ok" or "failed". While it's open, --kv-left says how
 * much time is left, from 1 to 0. `x` is the receipt's middle, and `y` its lower edge. `says` replaces its words.
 */
export function receipt({ copies, needs, got, state, owners = got, says }, x, y) {
  const { w, h } = SLIP,
    teeth = `l${w / 16} -5l${w / 16} 5`.repeat(8),
    gap = needs < copies ? 7 : 0, // room for the line
    middle = (i) => (i - (copies - 1) / 2) * 21 + (i < needs ? -gap : gap) / 2,
    line = gap ? `<path class="kv-enough" d="M${(middle(needs - 1) + middle(needs)) / 2} 7v20"/>` : "",
    circles = Array.from({ length: copies }, (_, i) => {
      const at = `translate(${middle(i)} 17)`,
        kind = `${i === got.length - 1 ? " kv-last" : ""}${owners.includes(got[i]) ? "" : " kv-standin"}`;
      return i < got.length
        ? `<g class="kv-tick${kind}" transform="${at}"><g><circle r="8"/><path d="M-3.5 0.5l2.5 3 4.5-6"/></g></g>`
        : `<g class="kv-open${i < needs ? "" : " kv-extra"}" transform="${at}"><circle r="8"/><circle class="kv-clock" r="2.5" transform="rotate(-90)"/></g>`;
    });
  return (
    `<g class="kv-receipt kv-is-${state}" transform="translate(${x} ${y - h})">` +
    `<path class="kv-slip" d="M${-w / 2} ${h}V3${teeth}V${h}z"/>${circles.join("")}${line}` +
    `<text y="42">${says ?? (state === "ok" ? "saved" : `${got.length} of ${needs}`)}</text></g>`
  );
}

/** Return where the line from a box's origin to `b` leaves the box. The box reaches from `top` to `bottom`, and is `w` wide. */
export function edge(a, b) {
  const dx = b.x - a.x,
    dy = b.y - a.y,
    across = dx ? a.w / 2 / Math.abs(dx) : Infinity,
    along = dy ? (dy > 0 ? a.bottom - a.y : a.top - a.y) / dy : Infinity,
    part = Math.min(across, along, 1);
  return { x: a.x + dx * part, y: a.y + dy * part };
}

/**
 * Return where a message is, from the edge of one box to the edge of another, after this part of its way: 0 to 1.
 * It grows when it leaves, and shrinks when it arrives.
 */
export function onItsWay(a, b, part) {
  const from = edge(a, b),
    to = edge(b, a),
    eased = part * part * (3 - 2 * part);
  return {
    x: from.x + (to.x - from.x) * eased,
    y: from.y + (to.y - from.y) * eased,
    size: Math.min(1, 0.3 + part * 6, 0.3 + (1 - part) * 6),
  };
}

/**
 * Return the attributes of something to press. Its first child is the shape that shows the keyboard's focus.
 * The label begins with the text that's drawn on it, so people who speak to their browser can name it.
 */
export const press = (what, label, kind = "", tab = true) =>
  `class="kv-touch ${kind}" data-press="${what}" role="button" tabindex="${tab ? 0 : -1}" aria-label="${label}"`;

/** Return the whole picture. In the page it has buttons inside, so it's a group. As a still, it's an image. */
export const svg = (width, height, label, inside, role = "group") =>
  `<svg class="kv-stage" viewBox="0 0 ${width} ${height}" width="${width}" height="${height}" role="${role}" ` +
  `aria-label="${label}">${inside}</svg>`;

/** Return a server's color. Keys that it stores have this color too. */
export const colorOf = (node) => `var(--kv-${escapeHtml(node.slice(1))})`;

/** Return a point on a circle. Turns count from 0 at the top, clockwise, to 1. */
export const onCircle = (x, y, r, turn) =>
  [x + r * Math.sin(2 * Math.PI * turn), y - r * Math.cos(2 * Math.PI * turn)].map((n) => Math.round(n * 10) / 10);

/** Return the path of an arc, clockwise from one turn to another. */
export function arc(x, y, r, from, to) {
  const big = to - from > 0.5 ? 1 : 0;
  return `M${onCircle(x, y, r, from)}A${r} ${r} 0 ${big} 1 ${onCircle(x, y, r, to)}`;
}
