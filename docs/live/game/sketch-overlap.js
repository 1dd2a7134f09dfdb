// Draws the overlap of chapter 5 on the game's board: a replica gets a sticker when it counts for the write, and one for the read.
import { place, sticker } from "../figures/overlap-drawing.js";
import { element, shape } from "./elements.js";
import { drawServers } from "./servers.js";

const WIDTH = 132;

/** Draw a sticker with its word, or else the place for it. */
function drawSticker(kind, word, isThere) {
  const inside = isThere
    ? `${sticker(kind, 1, 1, WIDTH - 2, 22)}<text x="41" y="27" class="kv-on-${kind}">${word}</text>`
    : `${place(kind, 1, 1, WIDTH - 2)}<text x="${WIDTH / 2}" y="27" text-anchor="middle" class="kv-muted">${word}?</text>`;
  return shape(WIDTH, 42, inside, "kv-stage");
}

const drawNumber = (kind, number, words) => element("span", `kv-number ${kind}`, element("b", "", number), " ", words, " ");

function drawVerdict(both) {
  const verdict = element("p", "kv-finding", both.length ? `In both groups: ${both.join(", ")}` : "No replica is in both groups");
  verdict.setAttribute("aria-hidden", "true"); // the sketch's own words say it
  return verdict;
}

const drawCaption = (words) => Object.assign(element("p", "kv-caption", words), { ariaHidden: "true" });

export function drawOverlap({ replicas, quorums: [n, r, w], confirmed, answered, both, caption }, cards, offers) {
  const stickersOf = ({ name }) =>
    replicas.includes(name) &&
    element("span", "kv-stickers", drawSticker("bread", "confirmed", confirmed.includes(name)), drawSticker("phone", "answered", answered.includes(name)));
  const numbers = element(
    "p",
    "kv-numbers",
    drawNumber("", `N = ${n}`, ""),
    drawNumber("kv-of-write", `W = ${w}`, "must confirm"),
    drawNumber("kv-of-read", `R = ${r}`, "must answer"),
  );
  return [numbers, ...drawServers(cards, offers, stickersOf), both && drawVerdict(both), caption && drawCaption(caption)];
}
