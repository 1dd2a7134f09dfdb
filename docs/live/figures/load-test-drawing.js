// Draws a load test: the requests that flow, each server with its queue, and a row of results for each setting.
// kvlab/web/load_figure.py says what a frame has.
import { escapeHtml } from "../text.js";
import { svg } from "./shapes.js";

const SIDE_BY_SIDE_PX = 600;
const PANEL_GAP = 28;
const LANES_HEIGHT = 62;
const SERVERS_HEIGHT = 178;
const CARD_HEIGHT = 50;
const CARDS_MAX = 8; // more servers become a grid
const GRID_COLUMNS = 10;
const JOB = 6; // the room for one square of a queue
const ROW_HEIGHT = 31;
const HEADER_HEIGHT = 40;
const FLOW_PX = 1200; // how far the dots of a lane move in FLOW_MS: see kv-flow in small.css
const FLOW_MS = 20000;
const REQUESTS_PER_DOT = 40;
const NOT_MEASURED = "Nothing is measured yet.";

const number = (n) => Math.round(n).toLocaleString("en");
const percent = (share) => `${Math.round(100 * share)}%`;
const milliseconds = (ms) => (ms === null ? "∞" : number(ms));
const text = (x, y, words, kind = "") => `<text x="${x}" y="${y}" class="${kind}">${words}</text>`;
const box = (x, y, width, height, kind, radius = 2) =>
  `<rect class="${kind}" x="${x}" y="${y}" width="${width}" height="${height}" rx="${radius}"/>`;
const moved = (x, y, inside) => `<g transform="translate(${x} ${y})">${inside}</g>`;

/** Draw requests on their way down to the servers, or back up. More requests are more dots. */
function lane(x, { rate, label, kind, isDown }, clockMs) {
  const [from, to] = isDown ? [4, 50] : [50, 4];
  const arrow = `<path class="kv-lane" d="M${x} ${from}V${to}m-6 ${isDown ? -6 : 6}L${x} ${to}l6 ${isDown ? -6 : 6}"/>`;
  const gap = ((FLOW_PX / FLOW_MS) * 1000 * REQUESTS_PER_DOT) / rate;
  const style = `stroke-dasharray:0 ${gap.toFixed(1)};animation-delay:-${Math.round(clockMs % FLOW_MS)}ms`;
  const way = `M${x} ${from}V${isDown ? to - 10 : to + 10}`;
  const dots = rate >= 0.5 ? `<path class="kv-requests ${kind}" style="${style}" d="${way}"/>` : "";
  return (
    arrow + dots + text(x + 13, 24, `${number(rate)}/s`, "kv-rate") + text(x + 13, 42, label, "kv-small")
  );
}

function lanes(frame, width, clockMs) {
  const all = [
    { rate: frame.offered, label: "offered", kind: "", isDown: true },
    { rate: frame.served, label: "served", kind: "kv-served", isDown: false },
    { rate: frame.unserved, label: "late or failed", kind: "kv-unserved", isDown: false },
  ];
  const step = (width - 104) / 2;
  const more = `${number(frame.waiting)} more wait`;
  const waiting = frame.waiting
    ? `<g text-anchor="end">${text(width - 4, 61, more, "kv-small kv-bold")}</g>`
    : "";
  return all.map((one, i) => lane(8 + i * step, one, clockMs)).join("") + waiting;
}

/** Draw a square for each job that waits, row above row, as far as there is room. `y` is the lower edge. */
function squares(jobs, x, y, columns, rowsMax) {
  const shown = Math.min(jobs, columns * rowsMax);
  let path = "";
  for (let row = 0; row * columns < shown; row++) {
    path += `M${x} ${y - (row + 0.5) * JOB}h${Math.min(columns, shown - row * columns) * JOB - 1}`;
  }
  return path && `<path class="kv-jobs" d="${path}"/>`;
}

/** Draw one of a few servers: its queue stands on its card, and the card fills up as the server gets busy. */
function card({ name, busy, queued, is_full: isFull }, width) {
  const top = SERVERS_HEIGHT - CARD_HEIGHT;
  const columns = Math.floor(width / JOB);
  const rowsMax = Math.floor((top - 22) / JOB);
  const rows = Math.min(rowsMax, Math.ceil(queued / columns));
  const isWide = width >= 90;
  const middle = width / 2;
  return (
    `<g class="kv-centered${isFull ? " kv-full" : ""}">` +
    squares(queued, (width - columns * JOB + 1) / 2, top - 3, columns, rowsMax) +
    text(middle, top - 8 - rows * JOB, `${number(queued)}${isWide ? " waiting" : ""}`, "kv-small") +
    box(0, top, width, CARD_HEIGHT, "kv-card", 6) +
    text(middle, top + 17, escapeHtml(name), "kv-name") +
    box(4, top + 22, width - 8, 8, "kv-trough") +
    box(4, top + 22, (width - 8) * busy, 8, "kv-utilization") +
    text(middle, top + 44, `${percent(busy)}${isWide ? " busy" : ""}`, "kv-tiny") +
    "</g>"
  );
}

/** Draw one of many servers: its name, its bar, and the front of its queue. */
function cell({ name, busy, queued, is_full: isFull }, width) {
  return (
    `<g class="kv-centered${isFull ? " kv-full" : ""}">` +
    squares(queued, 1, 7, Math.floor(width / JOB), 1) +
    box(0, 8, width, 25, "kv-card", 4) +
    text(width / 2, 21, escapeHtml(name), "kv-tiny") +
    box(3, 24, width - 6, 6, "kv-trough") +
    box(3, 24, (width - 6) * busy, 6, "kv-utilization") +
    "</g>"
  );
}

function servers(all, width) {
  if (all.length > CARDS_MAX) {
    const step = (width + 3) / GRID_COLUMNS;
    const rowHeight = SERVERS_HEIGHT / Math.ceil(all.length / GRID_COLUMNS);
    const place = (i) => [(i % GRID_COLUMNS) * step, Math.floor(i / GRID_COLUMNS) * rowHeight];
    return all.map((one, i) => moved(...place(i), cell(one, step - 3))).join("");
  }
  const step = Math.min(126, (width + 4) / all.length);
  const left = (width + 4 - step * all.length) / 2;
  return all.map((one, i) => moved(left + i * step, 0, card(one, step - 4))).join("");
}

/** Draw what a setting's test has measured: served inside offered, and p50 inside p99. */
function result(frame, first, [servedX, latencyX], barWidth) {
  const rateMax = Math.max(first.rate_max, frame.offered, frame.served); // a rush is above every setting
  const ofRate = (rate) => (barWidth * rate) / rateMax;
  const ofTime = (ms) => Math.max(2, barWidth * Math.min(1, (ms ?? Infinity) / first.patience_ms));
  const kind = (ms) => (ms === null ? " kv-endless" : "");
  return (
    text(servedX, 15, `${number(frame.served)}/s, ${frame.served_percent}`) +
    box(servedX, 19, ofRate(frame.offered), 7, "kv-outer") +
    box(servedX, 19, ofRate(frame.served), 7, "kv-inner kv-served") +
    text(latencyX, 15, `${milliseconds(frame.p50_ms)} and ${milliseconds(frame.p99_ms)}`) +
    box(latencyX, 19, ofTime(frame.p99_ms), 7, `kv-outer${kind(frame.p99_ms)}`) +
    box(latencyX, 19, ofTime(frame.p50_ms), 7, `kv-inner${kind(frame.p50_ms)}`)
  );
}

/** Return the table's rows. If there's a switch, each setting has two: without it, and with it. */
function rowsOf(first, { position, isOn, results }) {
  return first.settings.flatMap((label, at) => {
    const off = { label, frame: results.off[at], isCurrent: at === position && !isOn };
    const on = {
      label: `${label}, ${first.switch_name}`,
      frame: results.on[at],
      isCurrent: at === position && isOn,
    };
    return first.switch ? [off, on] : [off];
  });
}

function table(first, rows, width) {
  const labels = [first.column, ...rows.map(({ label }) => label)];
  const labelWidth = Math.max(...labels.map((label) => label.length)) * 7.5 + 20;
  const step = (width - labelWidth) / 2;
  const columns = [labelWidth, labelWidth + step];
  const header =
    text(6, 14, first.column, "kv-bold") +
    text(columns[0], 14, "Throughput", "kv-bold") +
    text(columns[0], 31, "and % served", "kv-tiny kv-muted") +
    text(columns[1], 14, "Latency, ms", "kv-bold") +
    text(columns[1], 31, "p50 and p99", "kv-tiny kv-muted");
  const drawn = rows.map(({ label, frame, isCurrent }, row) => {
    const hasEnded = frame && frame.served_share !== null;
    const measured = hasEnded
      ? result(frame, first, columns, step - 12)
      : columns.map((x) => text(x, 19, "?")).join("");
    const name = text(6, 19, label, isCurrent ? "kv-bold" : "");
    const mark = isCurrent ? box(0, 0, width, ROW_HEIGHT - 2, "kv-card", 6) : "";
    const beginsPair = first.switch && row % 2 === 0;
    const rule = beginsPair ? box(0, -1.5, width, 1, "kv-trough", 0) : "";
    return moved(0, HEADER_HEIGHT + row * ROW_HEIGHT, rule + mark + name + measured);
  });
  return header + drawn.join("");
}

function described(frame) {
  const latency = (ms) => (ms === null ? "endless" : `${number(ms)} ms`);
  return (
    `${number(frame.offered)} requests a second are offered, and ${number(frame.served)} served. ` +
    (frame.waiting ? `${number(frame.waiting)} more requests wait. ` : "") +
    `p50 is ${latency(frame.p50_ms)}, and p99 is ${latency(frame.p99_ms)}. ${escapeHtml(frame.said)}`
  );
}

/**
 * Return the picture. `now` has the slider's `position`, whether the switch `isOn`, the `frame` to show, the `results`
 * (`off` and `on`) by position, and `clockMs`, by which the dots go on where the last picture left them.
 */
export function picture(first, now, width) {
  const isWide = width >= SIDE_BY_SIDE_PX;
  const panel = isWide ? (width - PANEL_GAP) / 2 : width;
  const flowHeight = LANES_HEIGHT + SERVERS_HEIGHT + 2;
  const rows = rowsOf(first, now);
  const tableHeight = HEADER_HEIGHT + rows.length * ROW_HEIGHT;
  const [tableX, tableY] = isWide ? [panel + PANEL_GAP, 0] : [0, flowHeight + 14];
  const { frame } = now;
  const nothing = text(panel / 2, flowHeight / 2, NOT_MEASURED, "kv-centered kv-muted");
  const flow = frame
    ? lanes(frame, panel, now.clockMs) + moved(0, LANES_HEIGHT, servers(frame.servers, panel))
    : nothing;
  const inside = flow + moved(tableX, tableY, table(first, rows, panel));
  const label = frame ? described(frame) : NOT_MEASURED;
  return svg(width, Math.max(flowHeight, tableY + tableHeight), label, inside, "img");
}

/** Show the end of the first setting's test. */
export const still = (first, width) =>
  picture(
    first,
    { position: 0, frame: first.frame, isOn: false, results: { off: [first.frame], on: [] }, clockMs: 0 },
    width,
  );
