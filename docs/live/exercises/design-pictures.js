// Draws the pictures of a reader's design: Pictures of kvlab/web/design_pictures/schema.py.
// Whatever Python says goes in as text. Its styles are in design-pictures.css.
import { colorOf, onCircle, receipt, SLIP } from "../figures/shapes.js";
import { arrow, BAND, band, diamond, disc, lead } from "../figures/tokens-drawing.js";
import { drawing, element } from "../game/elements.js";
import { escapeHtml } from "../text.js";

const href = new URL("design-pictures.css", import.meta.url).href;
document.head.append(Object.assign(element("link"), { rel: "stylesheet", href }));

const RING = { size: 240, r: 72, labels: 105, disc: 14 };
const KEY_LETTERS_MAX = 10; // in the middle of the ring
const RECEIPT_CIRCLES_MAX = 3;

/** A button for each picture, and the one that is open. Pressing its button again closes it. */
export class DesignPictures {
  buttons = Object.assign(element("div", "kv-design-buttons"), { role: "group", ariaLabel: "Pictures" });
  panel = element("div", "kv-design-panel");
  element = Object.assign(element("div", "kv-design", this.buttons, this.panel), { hidden: true });
  chosen; // its subject. undefined: the reader hasn't chosen yet

  /** `isEarlier`: the servers have moved on since. */
  show(pictures, { isEarlier = false } = {}) {
    this.element.hidden = !pictures;
    this.panel.classList.toggle("kv-is-earlier", isEarlier);
    if (!pictures || pictures === this.pictures) return;
    this.pictures = pictures;
    const titles = pictures.all.map(({ title }) => title).join();
    if (titles !== this.titles) this.buttons.replaceChildren(...pictures.all.map((one) => this.button(one)));
    this.titles = titles; // the same buttons stay, and so does the focus
    this.draw();
  }

  get subject() {
    return this.chosen === undefined ? this.pictures.first : this.chosen;
  }

  button({ subject, title }) {
    const onclick = () => {
      this.chosen = subject === this.subject ? null : subject;
      this.draw();
      this.element.scrollIntoView({ block: "nearest" });
    };
    return Object.assign(element("button", "", title), { type: "button", value: subject, onclick });
  }

  draw() {
    for (const button of this.buttons.children) button.ariaPressed = button.value === this.subject;
    const open = this.pictures.all.find(({ subject }) => subject === this.subject);
    this.panel.replaceChildren(...(open ? drawPicture(open) : []));
  }
}

function drawPicture({ subject, sentences, tables, ring }) {
  const words = sentences.join(" ");
  // Only a quorum's sentences name methods. In the others, a backtick belongs to the reader's key.
  const parts = subject === "quorum" ? words.split("`") : [words];
  const said = element("p", "", ...parts.map((part, at) => (at % 2 ? element("code", "", part) : part)));
  const drawn = element("div", "kv-design-tables", ...tables.map(drawTable));
  return [ring && drawRing(ring), element("div", "kv-design-words", words && said, drawn)].filter(Boolean);
}

function drawRing({ arcs, key, place, stops }) {
  const { size, r } = RING;
  const middle = size / 2;
  const apart = (2 * RING.disc + 2) / (2 * Math.PI * RING.labels);
  const ahead = stops.map(([turn, node]) => [turn < place ? turn + 1 : turn, node]);
  let last = -1;
  const labels = ahead.map(([turn, node]) => {
    last = Math.max(turn, last + apart); // arcs that lie close together get labels side by side
    const at = onCircle(middle, middle, RING.labels, last);
    const name = `<text y="4" text-anchor="middle" class="kv-bold">${escapeHtml(node)}</text>`;
    return `${lead(middle, middle, r, turn, at)}<g transform="translate(${at})">${disc(node, RING.disc)}${name}</g>`;
  });
  const lane = r - BAND / 2 - 10;
  const letters = [...key];
  const name = letters.length > KEY_LETTERS_MAX ? `${letters.slice(0, KEY_LETTERS_MAX - 1).join("")}…` : key;
  const inside = [
    band(middle, middle, r, arcs),
    arrow(middle, middle, lane, place, ahead.at(-1)?.[0] ?? place),
    diamond(...onCircle(middle, middle, lane, place)),
    ...labels,
    `<text x="${middle}" y="${middle + 5}" text-anchor="middle">◆ ${escapeHtml(name)}</text>`,
  ];
  const legend = element("figcaption", "", "Color: a cart's first replica");
  return element("figure", "kv-design-ring", drawing(size, size, inside.join("")), legend);
}

function drawTable({ caption, head, rows }) {
  const heading = (cell) => drawCell(cell.text ? "th" : "td", cell);
  const row = ([first, ...others]) =>
    element("tr", "", heading(first), ...others.map((one) => drawCell("td", one)));
  return element(
    "table",
    "kv-design-table",
    caption && element("caption", "", caption),
    head.length > 0 && element("thead", "", element("tr", "", ...head.map(heading))),
    element("tbody", "", ...rows.map(row)),
  );
}

function drawCell(tag, { text, tone, values = [], bar, node, answers, note }) {
  const cell = element(
    tag,
    bar === undefined ? "" : "kv-has-bar",
    text && element("span", tone && `kv-is-${tone}-cell`, text),
    ...values.map((value) => element("span", "kv-design-value", value)),
    bar !== undefined && element("span", "kv-design-bar"),
    answers && drawAnswers(answers),
    note && element("span", "kv-design-note", note),
  );
  if (node) cell.style.setProperty("--kv-node", colorOf(node));
  if (node && text) cell.classList.add("kv-has-node");
  if (bar !== undefined) cell.style.setProperty("--kv-part", bar);
  return cell;
}

function drawAnswers({ asked, needs, counted, is_ok }) {
  const says = `${counted.length} of ${asked}`;
  if (asked > RECEIPT_CIRCLES_MAX) return says;
  const slip = { copies: asked, needs, got: counted, state: is_ok ? "ok" : "failed", says };
  return drawing(SLIP.w + 4, SLIP.h + 6, receipt(slip, SLIP.w / 2 + 2, SLIP.h + 4));
}
