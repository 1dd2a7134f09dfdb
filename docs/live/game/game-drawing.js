// Draws the picture of the game: a row for each server with its inbox, and the customers (see kvlab/game/view.py).
// Whatever Python says goes in as text. Only our own shapes are markup.
import { face, icon, ICONS } from "../figures/shapes.js";

const PRODUCT = new RegExp(`\\b(${Object.keys(ICONS).join("|")})\\b`);
const COLORS = 8; // --kv-1 to --kv-8
const MOTION = { duration: 360 };
const ERRANDS = {
  later: ["", "later"],
  waiting: ["…", "waits for the answer"],
  ok: ["✓", "done"],
  "no ok": ["✗", "got no ok"],
};

/** Make an element. Its children are elements or texts. Those that are "" are left out. */
export function element(tag, kind, ...children) {
  const made = document.createElement(tag);
  if (kind) made.className = kind;
  made.append(...children.filter(Boolean));
  return made;
}

/** Give an element these children. Those that it has already stay: laying out their text again takes most of a move's time. */
export function update(place, ...children) {
  const old = [...place.childNodes];
  for (const [at, child] of children.entries()) {
    const made = typeof child === "string" ? new Text(child) : child, there = old[at];
    if (!there) place.append(made);
    else if (made.tagName === "DIV" && made.cloneNode().isEqualNode(there.cloneNode())) update(there, ...made.childNodes);
    else if (!made.isEqualNode(there)) there.replaceWith(made);
  }
  for (const gone of old.slice(children.length)) gone.remove();
}

const shapes = new Map(); // each one is parsed once

/** Make an element of one of our shapes. Screen readers skip it. */
export function shape(width, height, inside) {
  const markup = `<svg viewBox="0 0 ${width} ${height}" aria-hidden="true">${inside}</svg>`;
  if (!shapes.has(markup)) shapes.set(markup, Object.assign(element("span"), { innerHTML: markup }).firstChild);
  return shapes.get(markup).cloneNode(true);
}

/** Make words that only a screen reader says. */
export const spoken = (text) => element("span", "kv-spoken", text);

/** Make a button that chooses this offer. */
export function button({ id, enabled }, kind, ...children) {
  const made = element("button", kind, ...children);
  made.type = "button";
  made.dataset.offer = id;
  if (!enabled) made.setAttribute("aria-disabled", "true");
  return made;
}

/** Return a text in parts, with a small picture after each product. */
const illustrated = (text) =>
  text.split(PRODUCT).map((part) => (Object.hasOwn(ICONS, part) ? element("span", "kv-product", part, shape(16, 16, icon(part, 0, 0))) : part));

function drawErrand({ text, state }) {
  const [sign, words] = ERRANDS[state], mark = element("b", "", sign);
  mark.setAttribute("aria-hidden", "true");
  const errand = element("span", "kv-errand", sign && mark, text, spoken(`: ${words}. `));
  errand.dataset.state = state;
  return errand;
}

function drawCustomer({ name, errands }) {
  const row = element("div", "kv-customer", element("b", "kv-person", name), element("span", "kv-errands", ...errands.map(drawErrand)));
  row.dataset.owner = name;
  return row;
}

function drawCard({ name, up, role, values, notes, trouble, changed }) {
  const stored = values.length ? values.map((value) => element("span", "", ...illustrated(value), " ")) : [element("i", "", "nothing")];
  const card = element(
    "div",
    "kv-machine",
    element("span", "kv-machine-name", shape(42, 24, face(0, 0, up)), element("b", "", name), " ", role && element("small", "", role)),
    element("span", "kv-values", spoken(" has "), ...stored, " ", trouble && element("span", "kv-trouble", trouble)),
  );
  card.classList.toggle("kv-is-down", !up);
  card.classList.toggle("kv-is-changed", changed);
  return [card, notes.length > 0 && element("div", "kv-notes", ...notes.map((note) => element("span", "", note, " ")))];
}

/** Draw a message. If there's an `offer` for it, it's a button. */
function drawMessage({ sender, text, count, new: fresh }, offer) {
  const parts = [element("small", "", `from ${sender}`), " ", element("span", "", ...illustrated(text)), count > 1 && element("b", "kv-times", `×${count}`)];
  const message = offer ? button(offer, "kv-mail", ...parts) : element("span", "kv-mail", ...parts);
  if (offer) {
    message.title = offer.label;
    message.setAttribute("aria-label", `${offer.label} (from ${sender}: ${text}${count > 1 ? `, ${count} times` : ""})`);
  }
  if (fresh) message.dataset.from = sender;
  return message;
}

function drawServer(server, place, offers) {
  const offerFor = ({ offer }) => offers.find(({ id }) => id === offer);
  const inbox = element("div", "kv-inbox", ...server.inbox.map((message) => drawMessage(message, offerFor(message))));
  const [card, notes] = drawCard(server);
  const row = element("div", "kv-server-row", card, element("div", "kv-beside", notes, server.inbox.length > 0 && inbox));
  row.setAttribute("role", "group");
  row.setAttribute("aria-label", `Server ${server.name}`);
  row.dataset.server = server.name;
  row.style.setProperty("--kv-color", `var(--kv-${(place % COLORS) + 1})`);
  return row;
}

/** Return the elements of a picture. */
export const drawPicture = ({ customers, servers }, offers) => [
  element("div", "kv-server-rows", ...servers.map((server, place) => drawServer(server, place, offers))),
  element("div", "kv-customers", ...customers.map(drawCustomer)),
];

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
    const sender = rows.find((row) => row.dataset.server === message.dataset.from)?.firstChild ?? message;
    return { message, from: sender.getBoundingClientRect(), to: message.getBoundingClientRect() };
  });
  flights.forEach(fly); // after all are measured: each change would make the browser lay out the page again
  for (const card of picture.querySelectorAll(".kv-is-changed")) card.animate({ scale: [1, 1.06, 1] }, MOTION);
}

/** Throw the shop's products into the air. */
export function celebrate(place) {
  const products = Object.keys(ICONS), count = 16;
  const air = element("div", "kv-confetti", ...Array.from({ length: count }, (_, at) => shape(16, 16, icon(products[at % products.length], 0, 0))));
  place.append(air);
  const flights = [...air.children].map((product, at) => {
    const side = (at / (count - 1) - 0.5) * 320, height = 90 + ((at * 53) % 110);
    const way = [
      { transform: "none", easing: "ease-out" },
      { transform: `translate(${side * 0.6}px, ${-height}px) rotate(${side}deg)`, opacity: 1, easing: "ease-in" },
      { transform: `translate(${side}px, 20px) rotate(${2 * side}deg)`, opacity: 0 },
    ];
    return product.animate(way, { duration: 900 + 3 * height, fill: "forwards" }).finished;
  });
  Promise.allSettled(flights).then(() => air.remove());
}
