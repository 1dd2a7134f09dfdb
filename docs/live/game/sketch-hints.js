// Draws the sloppy quorum of chapter 8 on the game's board: the replicas, and below them the stand-ins with their hints.
import { hintNote } from "../figures/server-drawing.js";
import { icon, ICONS } from "../figures/shapes.js";
import { escapeHtml } from "../text.js";
import { drawing, element, spoken } from "./elements.js";
import { drawGroup, drawServers } from "./servers.js";

const NOTE = { w: 98, h: 54 };

/** Return a hint as the notes of its card say it. */
const inWords = ({ owner, value }) => `hint for ${owner}: ${value}`;

function drawHint(hint) {
  const { owner, value } = hint, left = 14 - NOTE.w / 2, isProduct = Object.hasOwn(ICONS, value);
  const inside = `${isProduct ? icon(value, left, 26) : ""}<text x="${isProduct ? left + 20 : left}" y="39">${escapeHtml(value)}</text>`;
  const note = `<g transform="translate(${NOTE.w / 2} 0)">${hintNote(owner, NOTE.w, 2, inside)}</g>`;
  return element("span", "kv-kept-hint", drawing(NOTE.w, NOTE.h, note), spoken(`${inWords(hint)} `));
}

export function drawHints({ replicas, stand_ins: standIns, hints }, cards, offers) {
  const keptBy = (name) => hints.filter(({ keeper }) => keeper === name);
  const withoutHints = (card) => ({ ...card, notes: card.notes.filter((note) => !keptBy(card.name).map(inWords).includes(note)) });
  const named = (names) => names.flatMap((name) => cards.filter((card) => card.name === name)).map(withoutHints);
  const hintsOf = ({ name }) => {
    if (keptBy(name).length) return element("span", "kv-kept-hints", ...keptBy(name).map(drawHint));
    return standIns.includes(name) && element("span", "kv-kept-hints", element("i", "", "no hint"));
  };
  const others = cards.filter(({ name }) => !replicas.includes(name) && !standIns.includes(name));
  return [
    drawGroup("The cart's replicas", named(replicas), offers, hintsOf),
    standIns.length > 0 && element("div", "kv-stand-ins", drawGroup("Stand-ins: the next servers on the ring", named(standIns), offers, hintsOf)),
    ...drawServers(others, offers),
  ];
}
