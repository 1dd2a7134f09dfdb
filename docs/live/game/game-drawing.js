// Draws the board of the game (see kvlab/game/view_model.py): the sketch of the chapter's idea, the servers and the customers.
import { drawCustomers } from "./customers.js";
import { button, element, shape, spoken, update } from "./elements.js";
import { drawServers } from "./servers.js";
import { drawClocks } from "./sketch-clocks.js";
import { drawHeartbeats } from "./sketch-heartbeats.js";
import { drawHints } from "./sketch-hints.js";
import { drawOverlap } from "./sketch-overlap.js";
import { drawRing } from "./sketch-ring.js";
import { drawTrees } from "./sketch-trees.js";

export { button, element, shape, update };

const MOTION = { duration: 360 };

/** Each takes a sketch, the servers' cards and the offers. It returns the elements of the sketch and of the servers. */
const SKETCHES = { ring: drawRing, overlap: drawOverlap, clocks: drawClocks, heartbeats: drawHeartbeats, hints: drawHints, trees: drawTrees };

/** Return the elements of a picture. */
export function drawPicture({ sketch, servers, customers, broken, clicks = [] }, listed) {
  const draw = SKETCHES[sketch?.kind], offers = [...listed, ...clicks];
  const parts = draw ? [spoken(sketch.in_words.join(" ")), ...draw(sketch, servers, offers)] : drawServers(servers, offers);
  const board = element("div", "kv-board", ...parts);
  if (draw) board.dataset.sketch = sketch.kind;
  return [board, drawCustomers(customers, broken)];
}

/**
 * Return the list of moves, with a cue on what to tap in the picture. Cables and hashes are too many for the list.
 * Messages are in it where there's room, because they get a key there.
 */
export function drawOffers(view, knowsMessages) {
  const { offers, picture: { servers, sketch } } = view;
  const among = (parts = []) => offers.filter(({ id }) => parts.some(({ offer }) => offer === id));
  const messages = among(servers.flatMap(({ inbox }) => inbox)), cables = among(sketch?.cables), hashes = among(sketch?.rows?.flat());
  const listed = offers.filter((offer) => !cables.includes(offer) && !hashes.includes(offer));
  const needsCue = messages.length > 0 && (!knowsMessages || messages.length === offers.length);
  const draw = (offer, at) => {
    const made = button(offer, "kv-offer kv-reset", offer.label);
    made.classList.toggle("kv-in-picture", messages.includes(offer));
    made.dataset.key = at + 1;
    return made;
  };
  return [
    ...listed.map(draw),
    needsCue && element("p", "kv-cue", "Tap a message to deliver it."),
    cables.length > 0 && element("p", "kv-cue kv-only-way", "Tap the scissors on a cable to cut it."),
    hashes.length > 0 && element("p", "kv-cue kv-only-way", "Tap a pair of hashes to look below it."),
  ].filter(Boolean);
}

/** Let a message come from its sender. Only its shadow flies: the button is in its place at once, for a quick thumb. */
function fly({ message, from, to }) {
  const start = { opacity: 1, transform: `translate(${from.x - to.x}px, ${from.y - to.y}px) scale(.4)`, easing: "ease-out" };
  message.animate([start, { opacity: 1, transform: "none", offset: 0.7 }, { opacity: 0 }], { ...MOTION, pseudoElement: "::after" });
  const unseen = { color: "transparent", backgroundColor: "transparent", boxShadow: "none" };
  message.animate([unseen, unseen], 0.7 * MOTION.duration);
}

/** Show what the last move did: each new message comes from its sender, and a server that has changed jumps. */
export function animate(picture) {
  const rows = [...picture.querySelectorAll("[data-server]")];
  const flights = [...picture.querySelectorAll("[data-from]")].map((message) => {
    const sender = rows.find((row) => row.dataset.server === message.dataset.from)?.querySelector(".kv-machine") ?? message;
    return { message, from: sender.getBoundingClientRect(), to: message.getBoundingClientRect() };
  });
  flights.forEach(fly); // after all are measured: each change would make the browser lay out the page again
  for (const card of picture.querySelectorAll(".kv-is-changed")) card.animate({ scale: [1, 1.06, 1] }, MOTION);
}

/** Let the words of a win rise into their place. */
export function celebrate(banner) {
  banner.animate({ opacity: [0.3, 1], translate: ["0 8px", "0 0"] }, MOTION);
}
