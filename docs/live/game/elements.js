// Makes the elements of the game's page. Whatever Python says goes in as text. Only our own shapes are markup.
import { icon, ICONS } from "../figures/shapes.js";

const SMALLEST_TEXT_PX = 12;
const BOXES = ["DIV", "SPAN"];
const PRODUCT = new RegExp(`\\b(${Object.keys(ICONS).join("|")})\\b`);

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
    else if (!made.isEqualNode(there)) change(there, made);
  }
  for (const gone of old.slice(children.length)) gone.remove();
}

/** Make the node `there` equal to `made`. A box stays if only its children or its later classes differ. */
function change(there, made) {
  const isSameKind = BOXES.includes(made.tagName) && there instanceof Element && made.classList[0] === there.classList[0];
  if (isSameKind && there.className !== made.className) there.setAttribute("class", made.className);
  if (isSameKind && made.cloneNode().isEqualNode(there.cloneNode())) update(there, ...made.childNodes);
  else there.replaceWith(made);
}

/** Make an element of a drawing. Each text in it must be escaped. Screen readers skip it. */
export function drawing(width, height, inside, kind = "kv-stage") {
  const markup = `<svg class="${kind}" viewBox="0 0 ${width} ${height}" aria-hidden="true">${inside}</svg>`;
  return Object.assign(element("span"), { innerHTML: markup }).firstChild;
}

const shapes = new Map(); // each one is parsed once

/** Make an element of a small drawing that comes again and again. */
export function shape(width, height, inside, kind = "") {
  const key = `${width} ${height} ${kind} ${inside}`;
  if (!shapes.has(key)) shapes.set(key, drawing(width, height, inside, kind));
  return shapes.get(key).cloneNode(true);
}

/** Make words that only a screen reader says. */
export const spoken = (text) => element("span", "kv-spoken", text);

export const link = (address, kind, ...children) => Object.assign(element("a", kind, ...children), { href: address });

/** Make a button that chooses this offer. */
export function button({ id, enabled }, kind, ...children) {
  const made = element("button", kind, ...children);
  made.type = "button";
  made.dataset.offer = id;
  if (!enabled) made.setAttribute("aria-disabled", "true");
  return made;
}

/**
 * Make a drawing that takes the room that is left on the board, with `buttons` over it.
 * It shrinks only until its smallest letters, of `fontSize`, are drawn with SMALLEST_TEXT_PX.
 */
export function fitted({ width, height, fontSize }, kind, inside, buttons = []) {
  const made = element("div", `kv-sketch ${kind}`, element("div", "", ...buttons, drawing(width, height, inside)));
  made.style.setProperty("--kv-aspect", width / height);
  made.style.setProperty("--kv-least", `${Math.ceil((height * SMALLEST_TEXT_PX) / fontSize)}px`);
  return made;
}

/** Make a button that lies over a drawing of this size. Its middle is at `x` and `y` there. */
export function buttonOver({ width, height }, { x, y, w, h }, offer, kind, ...children) {
  const made = button(offer, kind, ...children, spoken(offer.label)), share = (part, whole) => `${((100 * part) / whole).toFixed(2)}%`;
  Object.assign(made.style, { left: share(x, width), top: share(y, height) }, w && { width: share(w, width), height: share(h, height) });
  return made;
}

/** Return a text in parts, with a small picture after each product. Between two products, it takes the place of the comma. */
export const illustrated = (text) =>
  text.split(PRODUCT).map((part) => {
    if (Object.hasOwn(ICONS, part)) return element("span", "kv-product", part, shape(16, 16, icon(part, 0, 0)));
    return part === "," ? " " : part;
  });
