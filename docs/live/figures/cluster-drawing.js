// Pure functions that draw a cluster as SVG text. The live figure and the still picture both use them.
// One SVG unit is one CSS pixel at every width, so text keeps its size on a phone.

import { bars } from "./gossip.js";
import { cable, chip, hintNote, serverCard, TOP } from "./server-drawing.js";
import { colorOf, ICONS, SLIP, textWidth } from "./shapes.js";
import { escapeHtml } from "../text.js";

export { cable };

const MONEY = `<rect x="1" y="3.5" width="14" height="10" rx="2" fill="var(--kv-milk)"/><path d="M1 7h14" fill="none"/>`;

const BOX = `<rect x="3" y="3.5" width="10" height="10" rx="2" fill="var(--kv-milk)"/>`; // a value of the fuzzer, such as a47

const ROW = 22; // the height of a product in a card
const NOTE = 54; // the height of a note
const SHEET = 50; // the height of a cart that shows its time or its clock
const BETWEEN = 10; // the room between two carts in a message
const CARGO_MAX = 8; // the products of siblings that fit into a message
const SKEW_LETTERS_MAX = 8; // that fit on a card after the word "clock"
const APART = 24; // how far each part of a cut cluster moves, if there's a phone on both sides
const BUBBLE = 70; // the room below a phone for what its owner says
export const WIDE = 640; // the width that two phones need on both sides of the servers

const icon = (item, x, y) => `<g class="kv-icon" transform="translate(${x} ${y}) scale(1.15)">${Object.hasOwn(ICONS, item) ? ICONS[item] : /^[a-z]\d+$/.test(item) ? BOX : MONEY}</g>`;
const itemsIn = (value) => value?.match(/“[^”]*”|[^, ]+/g) ?? []; // what a reader has typed is one item, in quotes
const itemList = (value) => itemsIn(value).join(", ") || "nothing";
const row = (item, x, y, text = item) =>
  item.startsWith("“")
    ? `<text x="${x - 4}" y="${y}">${escapeHtml(text)}</text>`
    : icon(item, x, y - 14) + `<text x="${x + 24}" y="${y}">${escapeHtml(text)}</text>`;
const icons = (items, x, y) => items.map((item, i) => icon(item, x + i * 21, y)).join("");

/** Return whether a server isn't in the cluster: not yet, or no longer. */
export const isAbsent = ({ state }) => state === "removed" || state === "not added";

/** Return what a card says in red, a line for each fault. */
function faultsOf({ up, state, skew }) {
  const clock = skew?.length > SKEW_LETTERS_MAX ? ["clock", skew] : [`clock ${skew}`];
  return [...(state ? [state] : []), ...(up && skew ? clock : [])];
}

/** The cables: one between each two servers. */
export const pairs = (names) => names.flatMap((a, i) => names.slice(i + 1).map((b) => [a, b]));

/** Where everything is, in a picture `width` pixels wide that begins with this frame. */
export function layout(width, { servers, phones }, figure) {
  const names = Object.keys(servers),
    owners = Object.keys(phones),
    n = names.length,
    two = owners.length > 1,
    wide = width >= (two ? WIDE + (n < 5 ? 0 : 260) : 560), // or the servers between two phones would cover each other
    buttons = Math.max(0, ...owners.map((owner) => phones[owner].buttons.length)),
    top = figure.card ? 76 : 0, // the gift card is above everything
    card = n === 1 && wide ? 200 : wide ? 116 : 98,
    phoneHeight = wide ? 200 + 50 * buttons : 62 + 50 * buttons + (two ? 44 : 0),
    left = wide && owners.length ? (two ? 186 : 226) : 0, // room for a phone, and for messages
    right = wide && two ? left : 0,
    slip = wide && (two || figure.versions) && !figure.card ? SLIP.h : 0, // room for a receipt above the highest server
    highest = top - TOP + 4 + slip + (wide || !owners.length ? 0 : phoneHeight + BUBBLE),
    ry = n === 1 ? 0 : (figure.card || figure.versions) && wide ? 210 : n < 5 || figure.flat ? 180 : wide && owners.length ? 280 : 240;
  // The server that a phone talks to is next to it, so no other one stands between them.
  const asked = owners.map((owner) => {
      const near = [phones[owner].via, ...figure.tries].map((name) => names.indexOf(name));
      return near.reduce((a, b) => a + b) / near.length;
    }),
    mirrored = two && asked[0] < asked[1],
    turn = two ? 0.5 / n : owners.length ? (wide ? 0.75 : 0) - asked[0] / n : 0,
    around = names.map((_, i) => 2 * Math.PI * (i / n + turn)),
    spread = (list) => list.map((one) => (one - Math.min(...list)) / (Math.max(...list) - Math.min(...list) || 1)),
    across = n === 1 ? [0.5] : spread(around.map((angle) => Math.sin(angle) * (mirrored ? -1 : 1))),
    along = spread(around.map((angle) => -Math.cos(angle)));
  const places = Object.fromEntries(
    names.map((name, i) => [
      name,
      { x: left + card / 2 + 1 + (width - left - right - card - 2) * across[i], y: highest + (n === 1 && wide ? 90 : ry * along[i]) },
    ]),
  );
  const held = Object.fromEntries(
    owners.map((owner, i) => {
      const w = wide ? 136 : two ? (width - 8) / 2 : width;
      return [owner, { x: i ? width - w : 0, y: top + (wide ? 4 : 0), w, h: phoneHeight, small: !wide, both: two }];
    }),
  );
  const labels = figure.stage === 0 ? ROW : 0; // a design of your own may write on its cards
  const height = Math.max(highest + ry + 18 + (figure.versions ? 2 * SHEET + 20 : 4 * ROW) + labels, wide ? top + phoneHeight + BUBBLE + 4 : 0);
  return { width, height, top, wide, card, servers: places, phones: held };
}

/**
 * Move the parts of a cut cluster away from each other. `group` has the servers of one part, and `part` says how far
 * they are: 0 to 1.
 */
export function parted(plan, group, part) {
  const names = Object.keys(plan.servers),
    middle = (list) => list.reduce((sum, name) => sum + plan.servers[name].x, 0) / list.length,
    others = names.filter((name) => !group.includes(name)),
    side = Math.sign(middle(others) - middle(group));
  if (!part || !plan.wide || Object.keys(plan.phones).length < 2) return plan;
  const move = ([name, { x, y }]) => [name, { x: x + (group.includes(name) ? -side : side) * APART * part, y }];
  return { ...plan, servers: Object.fromEntries(Object.entries(plan.servers).map(move)) };
}

/** Draw the gap between the two parts of a cluster, if one is on Ann's side and the other on Ben's. */
export function gap(plan, group) {
  const edges = { left: [], right: [] };
  for (const [name, { x }] of Object.entries(plan.servers)) edges[group.includes(name) ? "left" : "right"].push(x);
  const [a, b] = Math.max(...edges.left) < Math.min(...edges.right) ? [edges.left, edges.right] : [edges.right, edges.left],
    from = Math.max(...a),
    to = Math.min(...b),
    top = plan.wide ? plan.top : Math.min(...Object.values(plan.servers).map(({ y }) => y)) - 40;
  if (Object.keys(plan.phones).length < 2 || to - from <= plan.card) return "";
  return `<path class="kv-gap" d="M${(from + to) / 2} ${top}V${plan.height}"/>`;
}

/** Return what a server's card shows below its header: lines of products, and lines between two carts. */
function shelf(name, now, figure) {
  if (figure.beliefs || isAbsent(now) || (!figure.replicas.includes(name) && !now.has.length)) return [];
  if (figure.versions && now.has.length) return now.has.map((cart, i) => ({ cart: itemsIn(cart), version: now.versions[i] }));
  const carts = now.has.length ? now.has : [""];
  const oneRow = (cart) => (itemsIn(cart).length > 1 ? { small: itemsIn(cart) } : { item: cart });
  if (figure.compact) return carts.flatMap((cart, i) => [...(i ? [{ or: true }] : []), oneRow(cart)]);
  if (carts.flatMap(itemsIn).length > 4) return carts.map((cart) => ({ small: itemsIn(cart) })); // only the pictures fit
  const lacks = now.lacks.map((item) => ({ item, lacks: true }));
  return [...carts.flatMap((cart, i) => [...(i ? [{ or: true }] : []), ...(cart ? itemsIn(cart).map((item) => ({ item })) : [{}])]), ...lacks];
}

/** Return the room that a server's card takes: its middle, width, top and bottom. `below` is free of its notes, too. */
export function box(plan, name, now, figure) {
  const { x, y } = plan.servers[name],
    rows = figure.beliefs ? 2.1 + faultsOf(now).length : shelf(name, now, figure).reduce((sum, one) => sum + (one.or ? 0.4 : one.cart ? SHEET / ROW : 1), faultsOf(now).length + (now.label ? 1 : 0));
  const bottom = y - TOP + (rows ? rows * ROW + 8 : 0);
  return { x, y, w: plan.card, top: y + TOP, bottom, below: bottom + now.notes.length * NOTE };
}

/** Draw a server. Its origin is the middle of its header. `before` is how it was when this scene began. */
export function server(name, now, figure, plan, before = now) {
  const w = plan.card,
    x = -w / 2,
    { top, bottom } = box(plan, name, now, figure),
    h = bottom - top,
    known = before.has.flatMap(itemsIn);
  let line = 38,
    inside = figure.beliefs && now.up ? bars(name, Object.keys(plan.servers), now.failed, w) : "";
  if (now.label) {
    const fits = Math.floor((w - 16) / 8), label = now.label.length > fits ? `${now.label.slice(0, fits - 1)}…` : now.label;
    inside += `<text x="${x + 12}" y="${line}" class="kv-bold">${escapeHtml(label)}</text>`;
    line += ROW;
  }
  if (figure.beliefs) line += 2.1 * ROW;
  for (const fault of faultsOf(now)) {
    inside += `<text x="${x + 12}" y="${line}" class="kv-downword">${fault}</text>`;
    line += ROW;
  }
  for (const { or, small, item, cart, version, lacks } of shelf(name, now, figure)) {
    if (cart) {
      const kind = before.versions.includes(version) ? "" : "kv-fresh";
      inside += sheet(cart, version, w - 14, [inside.includes("kv-sheet") ? 2 : -1, line - 16], kind);
      line += SHEET;
      continue;
    }
    if (or) inside += `<path class="kv-or" d="M${x + 8} ${line - 10}h${w - 16}"/>`;
    else if (small) inside += icons(small, x + 11, line - 13);
    else if (!item) inside += `<text x="${x + 12}" y="${line}" class="kv-muted">${now.unknown ? "data: ?" : "empty"}</text>`;
    else if (lacks) inside += `<g class="kv-lacks">${row(item, x + 12, line, `no ${item}`)}</g>`;
    else inside += `<g class="${known.includes(item) ? "" : "kv-fresh"}">${row(item, x + 12, line)}</g>`;
    line += or ? 0.4 * ROW : ROW;
  }
  const notes = now.notes.map((one, i) => hintNote(one.for, w, TOP + h - 3 + i * NOTE, icons(itemsIn(one.value), x + 13, 26)));
  return (
    serverCard(name, now.up || isAbsent(now), w, h, inside) +
    `${notes.join("")}${spill(now, { w, h, left: plan.servers[name].x - w / 2 > (plan.wide ? 170 : 34), size: w > 150 ? 2.4 : 1.4 })}`
  );
}

/** Draw a cart as a sheet of paper, with the time when it was written, or with its vector clock. */
function sheet(items, version, w, [x, y], kind) {
  const counts = version.split(" ").map((one) => one.split(":")),
    wanted = counts.map(([, count = ""]) => 44 + (count.includes("+") ? 8 * (count.length - 1) : 0)),
    before = (i) => wanted.slice(0, i).reduce((sum, one) => sum + one, 0),
    scale = Math.min(1, (w - 6) / before(counts.length)),
    chips = counts.map(([node, count], i) => chip(node, count, 4 + before(i) * scale, 4, wanted[i] * scale - 3)),
    top = /^\d/.test(version) ? time(version, 5, 17) : chips.join("");
  return (
    `<g class="${kind}"><g transform="translate(${x - w / 2} ${y}) rotate(${x / 2})">` +
    `<rect class="kv-sheet" width="${w}" height="${SHEET - 4}" rx="3"/>${top}${icons(items, 4, 24)}</g></g>`
  );
}

/** Draw a small clock, and the time next to it. */
const time = (shown, x, y) =>
  `<g class="kv-time-of" transform="translate(${x} ${y})"><circle cx="6" cy="-5" r="5.5"/><path d="M6 -8v3h2.5"/><text x="16">${shown}</text></g>`;

/** Draw the products that a server has lost with its memory. They lie on the floor. */
function spill({ spilled, spilled_from: from }, { w, h, left, size }) {
  const place = (i) => (left ? -w / 2 - 9 - size * (18 + i * 19) : w / 2 + 8 + size * i * 19),
    lie = (item, i) =>
      `<g transform="translate(${place(i)} ${h - 18 - size * 18}) scale(${size}) rotate(${i % 2 ? -70 : 80} 9 9)">${icon(item, 0, 0)}</g>`;
  return spilled
    ? `<g class="kv-spilled" style="--kv-side: ${left ? 1 : -1}">${itemsIn(spilled).map(lie).join("")}` +
        `<text x="${place(0) + 13}" y="${h - 48}">${from}</text></g>`
    : "";
}

/** Underline each server's name in its color. */
export const namesIn = (text) => text.replace(/\bn\d\b/g, (name) => `<i class="kv-who" style="--kv-color: ${colorOf(name)}">${name}</i>`);

/** Describe a server for screen readers. */
export function serverLabel(name, now, figure) {
  const press = figure.storm ? "" : ` Press Enter to ${now.up ? "kill" : "restart"} it.`;
  if (isAbsent(now)) return `${name}, ${now.state}.`;
  if (!now.up) return `${name}, dead.${press}`;
  const stores = now.has.length
    ? `stores ${now.has.map((cart, i) => itemList(cart) + (figure.versions ? `, ${figure.versions} ${now.versions[i]}` : "")).join(" and also ")}`
    : figure.replicas.includes(name)
      ? `stores ${now.unknown ? "something unknown, or nothing" : "nothing"}`
      : "doesn't store this cart";
  const thinks = now.failed.length ? `has marked ${now.failed.join(", ")} as failed` : "has marked no server as failed";
  const notes = now.notes.map((note) => `, keeps ${itemList(note.value)} for ${note.for}`).join("");
  const lacks = now.lacks.length ? `, lacks ${now.lacks.join(", ")}` : "",
    clock = now.skew ? `, its clock is ${now.skew}` : "";
  return `${name}, ${now.state ?? "up"}, ${now.label ? `${now.label}, ` : ""}${figure.beliefs ? thinks : stores}${lacks}${notes}${clock}.${press}`;
}

/** Draw the thread from a note to the server that should get it. */
export function thread(a, b) {
  const dx = b.x - a.x,
    dy = b.y - a.y,
    bend = 26 / (Math.hypot(dx, dy) || 1);
  const x = (a.x + b.x) / 2 - dy * bend,
    y = (a.y + b.y) / 2 + dx * bend;
  return `<path class="kv-thread" d="M${a.x} ${a.y}Q${x} ${y} ${b.x} ${b.y}"/>`;
}

/** Draw the way that some news took, from server to server. */
export const newsPath = (plan, way) =>
  `<path class="kv-way" d="M${way.map((name) => `${plan.servers[name].x} ${plan.servers[name].y}`).join("L")}"/>`;

/** Draw a phone at its place. */
export function phone(owner, now, at) {
  const { w, h, small, both, column = 66 } = at,
    edge = small ? 5 : 6,
    x = small ? 14 : 18;
  const items = itemsIn(now.items),
    soon = now.adding && !items.includes(now.adding) ? now.adding : "",
    all = [...items, ...(soon ? [soon] : [])];
  const place = (i) =>
    !small ? [x, 72 + i * 22] : both ? [x + (i % 2) * column, 72 + (i >> 1) * 20] : [x + (i % 2) * 76, 56 + (i >> 1) * 22];
  const cells = all
    .map((item, i) => `<g class="${item === soon ? "kv-soon" : ""}">${row(item, ...place(i))}</g>`)
    .join("");
  const beside = small && !both, // one phone on a narrow page: its buttons are next to its items
    width = beside ? 122 : w - 2 * x + 4;
  const buttons = now.buttons
    .map((button, i) => {
      const y = h - 50 * (now.buttons.length - i) - (small ? 6 : 12),
        left = beside ? w - 136 : x - 2;
      return (
        `<g class="kv-button${button.off ? " kv-off" : ""}" role="button" tabindex="0" data-phone="${owner}" ` +
        `data-button="${button.name}" aria-label="${escapeHtml(button.label)}, on ${owner}'s phone"` +
        `${button.off ? ` aria-disabled="true"` : ""}><rect x="${left}" y="${y}" width="${width}" height="44" rx="22"/>` +
        `<text x="${left + width / 2}" y="${y + 27}">${escapeHtml(button.label)}</text></g>`
      );
    })
    .join("");
  const status = both || !small ? [w / 2, small ? 48 : h - 50 * now.buttons.length - 24, "middle"] : [w - 75, 30, "middle"];
  return (
    `<rect class="kv-phone" width="${w}" height="${h}" rx="${small ? 18 : 20}"/>` +
    `<rect class="kv-screen" x="${edge}" y="${edge}" width="${w - 2 * edge}" height="${h - 2 * edge}" rx="14"/>` +
    (small ? "" : `<path class="kv-speaker" d="M${w / 2 - 12} 16h24"/>`) +
    `<text x="${x}" y="${small ? 29 : 44}" class="kv-name">${escapeHtml(now.title)}</text>${cells}` +
    `<text class="kv-status kv-${now.state}" x="${status[0]}" y="${status[1]}" text-anchor="${status[2]}">` +
    `${escapeHtml(now.status)}</text>${buttons}`
  );
}

/** Return the `room` that a message's carts take, and how to `draw` them: a line between siblings, or only their number. */
function cargo({ value, siblings = [] }) {
  const carts = [value, ...siblings].map(itemsIn),
    start = (i) => carts.slice(0, i).flat().length * 21 + i * BETWEEN;
  if (siblings.length && carts.flat().length > CARGO_MAX)
    return { room: 74, draw: (x) => `<text x="${x + 36}" y="4.5" text-anchor="middle">(${carts.length} carts)</text>` };
  const line = (x) => `<path d="M${x - BETWEEN / 2 - 1} -11v22" stroke="var(--kv-muted)" stroke-width="2"/>`,
    cart = (items, i, x, y) => `<g>${i ? line(x) : ""}${icons(items, x, y)}</g>`;
  return { room: start(carts.length) - BETWEEN, draw: (x, y) => carts.map((items, i) => cart(items, i, x + start(i), y)).join("") };
}

/** Draw a message in flight, with its content on it. */
export function message(flight) {
  const items = itemsIn(flight.value),
    { room, draw } = cargo(flight);
  const pill = (width, inside, kind) =>
    `<g class="kv-pill kv-${kind}"><rect x="${-width / 2}" y="-14" width="${width}" height="28" rx="14"/>${inside}</g>`;
  const textPill = (text, kind) =>
    pill(text.length * 7.5 + 20, `<text y="4.5" text-anchor="middle">${escapeHtml(text)}</text>`, kind);
  if (flight.word) return textPill(flight.word, { ok: "ok", no: "bad" }[flight.word] ?? "cart");
  switch (flight.kind) {
    case "ask": {
      const width = 46 + flight.value.length * 7;
      return items.length
        ? pill(width, `${icon(items[0], 9 - width / 2, -8)}<text x="10" y="4.5" text-anchor="middle">${escapeHtml(flight.value)}</text>`, "cart")
        : textPill("my cart?", "cart");
    }
    case "saved":
      return textPill("✓ ok", "ok");
    case "cart": // what a phone gets to see
      return room ? pill(14 + room, draw(1 - room / 2, -9), "ok") : textPill("empty", "bad");
    case "failed":
      return textPill("✕ error", "bad");
    case "unknown":
      return textPill("? not sure", "unsure");
    case "GetEntries":
    case "Entries":
      return pill(44, `<path class="kv-tree" d="M0 -8L-9 6M0 -8L9 6"/><circle cy="-7" r="4"/><circle cx="-9" cy="6" r="4"/><circle class="kv-wrong" cx="9" cy="6" r="4"/>`, "trees");
    case "Kept":
    case "TookBack":
    case "Forwarded":
    case "Pushed":
      return `<g class="kv-pill kv-ok"><circle r="11"/><path d="M-5 0l3.5 4L5 -4"/></g>`;
    case "KeepHint":
    case "HandBack": {
      const owner = flight.kind === "HandBack" ? flight.to : flight.for, // a note that got lost has none
        width = 64 + room;
      return (
        `<g class="kv-pill kv-letter"><path d="M${-width / 2} -15h${width}v22l-8 8h${8 - width}z"/>` +
        `<text x="${-width / 2 + 9}" y="4.5">${owner ? `for ${escapeHtml(owner)}` : "hint"}</text>${draw(-width / 2 + 57, -10)}</g>`
      );
    }
    case "Fetch":
    case "FindHint":
    case "Pull":
      return textPill("copy?", "cart");
    default: {
      const { version } = flight,
        width = 14 + room + (version ? 52 : 0);
      return room
        ? pill(width, draw(8 - width / 2, -9) + (version ? time(version, width / 2 - 54, 5) : ""), "cart")
        : /^F/.test(flight.kind) // what it found: Fetched, FoundHint
          ? textPill("empty", "cart")
          : `<g class="kv-pill kv-cart"><circle r="7"/></g>`;
    }
  }
}

/** Return where a phone sends to this server: the nearest point of its edge. It's a box without a size, for `edge`. */
export function antenna(plan, owner, to) {
  const { x, y, w, h, small } = plan.phones[owner],
    within = (low, value, high) => Math.max(low, Math.min(value, high)),
    at = small
      ? { x: within(x + 24, to.x, x + w - 24), y: y + h }
      : { x: to.x > x ? x + w : x, y: within(y + 30, to.y, y + h - 30) };
  return { ...at, w: 0, top: at.y, bottom: at.y };
}

/** Draw the line from a phone to the server that it talks to. */
export function signal(plan, owner, via) {
  const to = plan.servers[via];
  if (!to) return "";
  const from = antenna(plan, owner, to);
  return `<path class="kv-air" data-owner="${owner}" d="M${from.x} ${from.y}L${to.x} ${to.y}"/>`;
}

/** Return the middle and the lower edge of a receipt: above its server, or beside it if there's no room. */
export function slipAt(plan, { x, y, top }) {
  if (plan.wide && top > SLIP.h) return [x, top + 1];
  const side = x > plan.width / 2 + 1 ? -1 : 1;
  const places = Object.values(plan.servers);
  // Two phones write through the two highest servers. If their receipts don't fit between them, the right one goes lower.
  const isHighest = places.every((other) => other.y > y - 1);
  const isCrowded = places.some((other) => other.y < y + 1 && other.x < x && x - other.x < plan.card + 2 * SLIP.w);
  const lower = Object.keys(plan.phones).length > 1 && isHighest && isCrowded ? SLIP.h + 6 : 0;
  return [x + (side * (plan.card + SLIP.w)) / 2, top + SLIP.h + lower];
}

/** Draw the gift card: what each phone has paid with it, up to the black mark, and in red what is beyond. */
export function bill(phones, card, width) {
  const x = (dollars) => Math.min(width - 1, 1 + (dollars * (width - 2)) / (1.4 * card)),
    part = (from, to, kind, text, short) => {
      const w = x(to) - x(from),
        fits = textWidth(text) < w - 8 ? text : short;
      if (w <= 0) return "";
      return (
        `<g class="kv-part ${kind}"><rect x="${x(from)}" y="34" width="${w}" height="30"/>` +
        `<text x="${x(from) + w / 2}" y="54">${fits}</text></g>`
      );
    };
  let total = 0,
    parts = "";
  const add = (owner, dollars, kind, ask) => {
    const end = total + dollars,
      over = `$${end - Math.max(total, card)}${ask}`;
    parts +=
      `<g data-owner="${owner}">${part(total, Math.min(end, card), kind, `${owner} $${dollars}${ask}`, owner)}` +
      `${part(Math.max(total, card), end, kind || "kv-beyond", ask ? over : `${over} too much`, over)}</g>`;
    total = end;
  };
  for (const [owner, { paid }] of Object.entries(phones)) if (paid) add(owner, paid, "", "");
  const sure = total;
  for (const [owner, { unsure }] of Object.entries(phones)) if (unsure) add(owner, unsure, "kv-unsure", "?");
  return (
    `<text class="kv-total${sure > card ? " kv-toomuch" : ""}" y="22">$${sure}${total > sure ? ` to $${total}?` : ""} ` +
    `<tspan>of $${card}</tspan></text>` +
    `<rect class="kv-limit" x="1" y="34" width="${x(card) - 1}" height="30" rx="4"/>${parts}` +
    `<path class="kv-mark100" d="M${x(card)} 27v44"/><text class="kv-muted" x="${x(card)}" y="21" text-anchor="middle">$${card}</text>`
  );
}

/** Draw the first moment as one picture. The page shows it until the scripts run. */
export function still(figure, width, drawing = { layout, server }) {
  const { servers, cuts, phones } = figure.scenes[0].frames[0],
    names = Object.keys(servers),
    plan = drawing.layout(width, figure.scenes[0].frames[0], figure),
    cut = cuts.map(String);
  const wires = pairs(names).map(
    ([a, b]) => `<g class="kv-cable">${cable(plan.servers[a], plan.servers[b], cut.includes(`${a},${b}`))}</g>`,
  );
  const cards = names.map(
    (name) =>
      `<g class="kv-server" transform="translate(${plan.servers[name].x} ${plan.servers[name].y})">` +
      `${drawing.server(name, servers[name], figure, plan)}</g>`,
  );
  const held = Object.entries(phones).map(([owner, now]) => {
    const at = plan.phones[owner];
    return `<g data-owner="${owner}" transform="translate(${at.x} ${at.y})">${phone(owner, now, at)}</g>`;
  });
  const air = Object.entries(phones).map(([owner, now]) => signal(plan, owner, now.via));
  return (
    `<svg class="kv-stage" viewBox="0 0 ${plan.width} ${plan.height}" width="${plan.width}" ` +
    `height="${plan.height}" role="img" aria-label="${escapeHtml(figure.scenes[0].said[0].text)}">` +
    `<g>${air.join("")}${wires.join("")}</g>${cards.join("")}${held.join("")}` +
    `${figure.card ? bill(phones, figure.card, width) : ""}</svg>`
  );
}
