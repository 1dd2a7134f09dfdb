// Draws a cluster of stage 10, in which each server shows its log, its timer and its votes.
// It takes the place of cluster-drawing.js, and keeps what is the same: cables, phones and the gift card.
import * as carts from "./cluster-drawing.js";
import { serverName } from "./server-drawing.js";
import { colorOf, face, SLIP, textWidth } from "./shapes.js";
import { escapeHtml } from "../text.js";

export { antenna, bill, cable, namesIn, pairs, signal } from "./cluster-drawing.js";

const TOP = -18; // a card's top, from the middle of its header
const FIRST = 42; // the top of its first line
const LINE = 27;
const LINES = 4; // as in kvlab/web/cluster/raft_logs.py
const BOTTOM = FIRST + LINES * LINE + 4;
const CROWN = 40; // the room above a card
const FLOOR = 48; // the room below it, for what it has erased
const DIAL = 9; // the radius of a timer

const crown = (x, y, size, kind = "") =>
  `<path class="kv-crown ${kind}" transform="translate(${x} ${y}) scale(${size})" d="M-18 0l-4-25 13 10 9-16 9 16 13-10-4 25z"/>`;

const pencil = (x, y) =>
  `<g class="kv-graphite" transform="translate(${x} ${y}) rotate(-45)"><path d="M-5 -3h14v6h-14z"/><path d="M-5 -3l-5 3 5 3z"/></g>`;

/** Draw a server's vote. */
const token = (node, x, y) =>
  `<g class="kv-token" data-once="vote ${escapeHtml(node)}" transform="translate(${x} ${y})"><g><circle r="12.5" stroke="${colorOf(node)}"/>` +
  `<text y="4">${escapeHtml(node)}</text></g></g>`;

/** Shorten a text to this width. */
function fitted(text, width) {
  let letters = [...text];
  if (textWidth(text) <= width) return text;
  while (letters.length > 1 && textWidth(`${letters.join("")}…`) > width) letters = letters.slice(0, -1);
  return `${letters.join("")}…`;
}

/** Draw an entry, `w` wide, around its middle: in pencil or in ink. */
function entry({ index, term, text, only_if: onlyIf, owner, ink, refused }, w) {
  const x = -w / 2,
    room = w - 14 - (refused ? 16 : ink ? 0 : 14),
    words = text ? fitted(text, room) : `term ${term}`,
    both = onlyIf ? textWidth(words) + textWidth(` ${onlyIf}`, 12) : Infinity,
    condition = both <= w - (refused ? 30 : 10) ? ` <tspan>${escapeHtml(onlyIf)}</tspan>` : "",
    pencilled = !ink && (text ? !condition || both < room - 6 : w > 95), // if it's tight, the dashed edge has to say it
    stamp = `<g class="kv-stamp" data-once="stamp ${index}" transform="translate(${-x - (w > 120 ? 15 : 12)} 0) rotate(-12)"><g><rect x="-19" y="-13" width="38" height="26" rx="4"/><text y="6">NO</text></g></g>`;
  return (
    `<g class="kv-entry ${ink ? "kv-ink" : "kv-pencil"}${refused ? " kv-refused" : ""}" data-once="${index} ${ink}"${owner ? ` data-whose="${owner}"` : ""}>` +
    `<rect x="${x}" y="-11.5" width="${w}" height="23" rx="4"/>${text ? "" : crown(x + 15, 6, 0.36)}` +
    `<text x="${x + (text ? 7 : 27)}" y="5">${escapeHtml(words)}${condition}</text>` +
    `${pencilled ? pencil(-x - 10, 0) : ""}${refused ? stamp : ""}</g>`
  );
}

/** Where everything is. The servers stand in two rows, and three of them make a triangle between the phones. */
export function layout(width, { servers, phones }, figure) {
  const names = Object.keys(servers),
    owners = Object.keys(phones),
    wide = width >= 560 && names.length === 3,
    top = figure.card ? 84 : 0,
    card = Math.min(wide ? 180 : 140, Math.floor(width / Math.max(3, Math.ceil(names.length / 2))) - 6),
    w = wide ? 136 : Math.min(170, (width - 8) / 2),
    h = (wide ? 136 : 92) + 50 * Math.max(0, ...owners.map((owner) => phones[owner].buttons.length)),
    upper = top + CROWN - TOP + (wide || !owners.length ? 0 : h + 6),
    lower = names.length > 1 ? upper + BOTTOM + 76 : upper,
    across = (i) => (names.length > 1 ? i / (names.length - 1) : 0.5),
    place = (name, i) => [name, { x: card / 2 + 2 + (width - card - 4) * across(i), y: i % 2 ? upper : lower }],
    held = (owner, i) => [owner, { x: i ? width - w : 0, y: top, w, h, small: true, both: true, tall: wide }];
  return {
    width,
    height: lower + BOTTOM + FLOOR,
    top,
    wide,
    card,
    storm: Boolean(figure.storm),
    servers: Object.fromEntries(names.map(place)),
    phones: Object.fromEntries(owners.map(held)),
  };
}

/** Draw a phone. It's above its server, so it sends from its lower edge, like the small ones. */
export const phone = (owner, now, at) => carts.phone(owner, now, { ...at, small: !at.tall });

/** Draw the gap between two parts. A storm has up to three. */
export const gap = (plan, group) => (plan.storm ? "" : carts.gap(plan, group));

/** Draw the lightning that has just cut the cable between two servers. */
export const lightning = (a, b) =>
  `<g class="kv-lightning" transform="translate(${(a.x + b.x) / 2} ${(a.y + b.y) / 2})"><path d="M5 -20l-16 23h9l-4 17 17-24h-9z"/></g>`;

/** The servers stay where they are when a cable is cut. */
export const parted = (plan) => plan;

/** Return the room that a server's card takes. */
export function box(plan, name) {
  const { x, y } = plan.servers[name];
  return { x, y, w: plan.card, top: y + TOP, bottom: y + BOTTOM, below: y + BOTTOM };
}

/** Return what a bubble should leave free: a server with its crown, and with what it has erased. */
export const around = (card, { log }) => ({
  ...card,
  top: card.top - (log.votes.length ? CROWN - 8 : 0),
  below: card.below + (log.erased ? FLOOR - 6 : 0),
});

/** Return the middle and the lower edge of a receipt: next to the log of its server. */
export const slipAt = (plan, { x, y }) => [x + ((x > plan.width / 2 + 1 ? -1 : 1) * (plan.card + SLIP.w + 10)) / 2, y + FIRST + SLIP.h];

/** Return whether a receipt is still there. A server that no longer leads throws its open ones away. */
export const kept = ({ ok, to }, at) => ok || at < to;

/** Return what a receipt says. Enough copies only fail to make ink if the entry is from an earlier term. */
export const count = ({ got, copies, needs, state }) => (state === "ok" ? "in ink" : got.length < needs ? `${got.length} of ${copies}` : "old term");

/** Draw the votes that a server has, and the crown that enough of them make. */
function votes({ role, term, votes: voters }, servers, w, plain) {
  if (!voters.length) return "";
  if (plain && term === 1) return crown(-w / 2 + 27, TOP - 1, 1); // that election isn't part of the story
  const fit = Math.floor((w - 52) / 26), // votes beyond the majority are only shown if there's room
    places = Math.max(Math.min(voters.length, fit), Math.floor(servers / 2) + 1),
    step = Math.min(28, (w - 72) / Math.max(1, places - 1)),
    at = (i) => -w / 2 + 64 + i * step,
    number = role === "leader" ? `<text class="kv-term" x="${-w / 2 + 27}" y="${TOP - 4}">${term}</text>` : "",
    tokens = Array.from({ length: places }, (_, i) =>
      voters[i] ? token(voters[i], at(i), TOP - 17) : `<circle class="kv-no-token" cx="${at(i)}" cy="${TOP - 17}" r="11.5"/>`,
    );
  return crown(-w / 2 + 27, TOP - 1, 1, role === "leader" ? "" : "kv-wanted") + number + tokens.join("");
}

/** Draw a timer. --kv-timer says how much is left of it. */
const timer = (x) =>
  `<g class="kv-timer" transform="translate(${x} 1)"><path d="M-3 -13h6M0 -13v3"/><circle r="${DIAL + 1}"/>` +
  `<circle class="kv-left" r="${DIAL / 2}" stroke="var(--kv-edge)" stroke-width="${DIAL}" pathLength="1" transform="rotate(-90)"/></g>`;

/** Return how much a server's timer has left at this time of the cluster: 0 to 1. */
export function left(timers, node, now) {
  const running = timers.findLast((one) => one.node === node && one.t <= now);
  return running ? Math.max(0, (running.due - now) / running.full) : 1;
}

/** Draw a server. Its origin is the middle of its header. */
export function server(name, { up, log, state, skew }, figure, plan) {
  const w = plan.card,
    x = -w / 2,
    row = (i) => FIRST + LINE * (i + 0.5),
    ruled = Array.from({ length: LINES }, (_, i) => `M${x + 7} ${FIRST + i * LINE}h${w - 14}`),
    // In a storm, terms decide. A narrow card keeps the term, and leaves out the amount.
    dated = (line) => (figure.storm && line.owner ? { ...line, text: plan.wide ? line.text : line.owner, only_if: `term ${line.term}` } : line),
    lines = log.lines.map((line, i) => `<g transform="translate(0 ${row(i)})">${entry(dated(line), w - 14)}</g>`),
    plain = Boolean(figure.card), // a figure with the gift card is about the log, and not about elections
    timed = up && !state && log.role !== "leader" && !plain,
    role = state ?? (up ? log.role : "down"),
    absent = carts.isAbsent({ state }),
    erased = log.erased
      ? `<g class="kv-erased" data-once="erased ${log.erased.index} ${log.erased.term}" transform="translate(0 ${BOTTOM + 21}) rotate(-4)"><g>${entry({ ...log.erased, only_if: "" }, w - 14)}` +
        `<path d="M${x + 4} 0h${Math.min(w - 8, textWidth(log.erased.text) + 18)}"/>` +
        `<text class="kv-rubbed" x="${-x - 4}" y="${w > 140 ? 5 : 24}">erased</text></g></g>`
      : "";
  return (
    `<g class="kv-body"><rect class="kv-frame" x="${x - 5}" y="${TOP - 5}" width="${w + 10}" height="${BOTTOM - TOP + 10}" rx="15"/>` +
    votes(log, Object.keys(plan.servers).length, w, plain) +
    `<rect class="kv-card" x="${x}" y="${TOP}" width="${w}" height="${BOTTOM - TOP}" rx="10"/>` +
    `${face(x + 6, -12, up || absent)}${serverName(name, x + 55, 4)}` +
    (timed ? timer(-x - 17) : "") +
    `<text class="kv-role${role === "follower" ? "" : " kv-bold"}" x="${x + 8}" y="33"${w < 130 ? ` font-size="12" letter-spacing="-.4"` : ""}>${absent ? role : `${role}, term ${log.term}`}</text>` +
    (up && skew ? `<text class="kv-downword" y="${BOTTOM + 16}" text-anchor="middle">clock ${skew}</text>` : "") +
    `<path class="kv-ruled" d="${ruled.join("")}"/>${lines.join("")}</g>${erased}`
  );
}

/** Describe a server for screen readers. */
export function serverLabel(name, { up, log, state, skew }, figure) {
  if (carts.isAbsent({ state })) return `${name}, ${state}.`;
  const told = ({ term, text, ink, refused }) =>
      `${text ?? `the start of term ${term}`} in ${ink ? "ink" : "pencil"}${refused ? ", refused" : ""}`,
    voters = log.votes.length ? `, with the votes of ${log.votes.join(", ")}` : "",
    erased = log.erased ? ` It has erased ${log.erased.text}.` : "",
    clock = up && skew ? ` Its clock is ${skew}.` : "",
    press = figure.storm ? "" : ` Press Enter to ${up ? "kill" : "restart"} it.`;
  return `${name}, ${state ? `${state}, ` : ""}${up ? log.role : "down"}, term ${log.term}${voters}. Its log: ${log.lines.map(told).join("; ") || "empty"}.${erased}${clock}${press}`;
}

/** Draw a message in flight. */
export function message(flight) {
  const pill = (text, kind) => {
    const w = textWidth(text) + 24;
    return `<g class="kv-pill ${kind}"><rect x="${-w / 2}" y="-14" width="${w}" height="28" rx="14"/><text y="4.5" text-anchor="middle">${text}</text></g>`;
  };
  switch (flight.raft?.says) {
    case "vote for me":
      return pill("vote for me?", "kv-cart");
    case "vote":
      return `<g transform="scale(1.3)">${token(flight.from, 0, 0)}</g>`;
    case "no vote":
      return pill("✕ no", "kv-bad");
    case "entry":
      return entry({ ...flight.raft.line, only_if: "" }, 94);
    case "have it":
      return carts.message({ kind: "Kept" });
    case "in ink":
      return pill("ink it", "kv-inking");
    default: // between a phone and a server
      if (flight.kind === "ask" && !flight.value) return pill("what's there?", "kv-cart");
      if (flight.kind === "cart") return pill(escapeHtml(flight.value), "kv-ok");
      return flight.kind === "failed" ? pill("✕ no", "kv-bad") : carts.message(flight);
  }
}

/** Draw the first moment as one picture. */
export const still = (figure, width) => carts.still(figure, width, { layout, server });
