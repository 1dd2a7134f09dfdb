// Draws the servers, which of them know the rumor, and below how many rounds each number of servers took.
import { onCircle, svg } from "./shapes.js";

const number = (n) => n.toLocaleString("en");

/** Return the moment before the first round. `done` are the runs that the reader has seen to the end. */
export const start = (first) => ({ run: first.runs[0], round: 0, done: [] });

const knows = (run, server, round) => parseInt(run.heard[server], 36) <= round;

/** Draw a few large servers in a circle, and the calls of this round. A thick line brought the rumor. */
function few({ run, round }, x, y) {
  const at = (server) => onCircle(x, y, y - 24, server / run.servers),
    calls = run.calls[round - 1] ?? [],
    news = calls.filter(([a, b]) => knows(run, a, round - 1) !== knows(run, b, round - 1)),
    line = (kind) => (call) => `<path class="${kind}" d="M${call.map(at).join("L")}"/>`;
  const servers = Array.from({ length: run.servers }, (_, server) => {
    const [sx, sy] = at(server);
    return (
      `<g class="${knows(run, server, round) ? "kv-knows" : ""}" transform="translate(${sx} ${sy})">` +
      `<circle class="kv-card" r="22"/><text y="5" text-anchor="middle" class="kv-name">n${server + 1}</text></g>`
    );
  });
  return [...calls.map(line("kv-call")), ...news.map(line("kv-call kv-news")), ...servers].join("");
}

/** Draw many servers as dots. Those that know the rumor are large. */
function many({ run, round }, width, high) {
  const columns = Math.ceil(Math.sqrt((run.servers * width) / high)),
    step = width / columns,
    rows = Math.ceil(run.servers / columns),
    top = (high - Math.min(high, rows * step)) / 2,
    grow = Math.min(1, high / (rows * step)),
    size = step * grow,
    paths = { know: "", rest: "" };
  for (let i = 0; i < run.servers; i++) {
    const x = ((i % columns) + 0.5) * step,
      y = top + (Math.floor(i / columns) + 0.5) * size;
    paths[knows(run, i, round) ? "know" : "rest"] += `M${Math.round(x * 10) / 10} ${Math.round(y * 10) / 10}h0`;
  }
  return (
    `<path class="kv-dots kv-rest" stroke-width="${size * 0.5}" d="${paths.rest}"/>` +
    `<path class="kv-dots kv-know" stroke-width="${size * 0.85}" d="${paths.know}"/>`
  );
}

export function picture(first, now, width, role) {
  const { run, round, done } = now,
    wide = width >= 560,
    high = wide ? 290 : 310,
    label = wide ? 120 : 108,
    most = Math.max(...first.runs.map(({ rounds }) => rounds)),
    block = (width - label - 92) / most;
  const lines = first.runs.map((one, row) => {
    const y = high + 20 + row * 28,
      shown = done.includes(one) ? one.rounds : one === run ? round : 0;
    const blocks = Array.from(
      { length: shown },
      (_, i) => `<rect x="${label + i * block}" y="${y}" width="${block - 3}" height="18" rx="3"/>`,
    );
    const text = done.includes(one) ? `${one.rounds} rounds` : shown ? `${shown} …` : "?";
    return (
      `<g class="kv-row${one === run ? " kv-current" : ""}"><text x="0" y="${y + 14}">${number(one.servers)} servers</text>${blocks.join("")}` +
      `<text x="${label + shown * block + 6}" y="${y + 14}" class="kv-name">${text}</text></g>`
    );
  });
  return svg(
    width,
    high + 20 + first.runs.length * 28,
    `${run.said[round]} ${done.map((one) => `${number(one.servers)} servers took ${one.rounds} rounds.`).join(" ")}`,
    (run.calls.length ? few(now, width / 2, high / 2) : many(now, width, high)) + lines.join(""),
    role,
  );
}

/** Show ten servers before the first round. */
export const still = (first, width) => picture(first, start(first), width, "img");
