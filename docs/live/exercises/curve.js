// Draws an experiment: what was measured, what the theory says, and what the reader guessed.
import { svg, textWidth } from "../figures/shapes.js";
import { escapeHtml } from "../text.js";

const H = 300, TOP = 44, FOOT = 236;

/** `at` is the row that the guess was about. With the unit "%", the numbers are shares. */
export function curve({ x, labels, measured, theory, at }, guess, unit, width) {
  const scale = unit === "%" ? 100 : 1,
    numbers = !labels.some(isNaN), // between other things than numbers, there's no curve
    most = Math.max(guess, ...measured.map((one) => one * scale), ...theory.map((one) => one * scale)),
    step = width / labels.length,
    across = (row) => Math.round(step * (row + 0.5)),
    along = (value) => Math.round(FOOT - ((FOOT - TOP) * value) / most),
    shown = (value) => `${Math.round(value) || value.toPrecision(1)}${unit}`,
    points = (values) => values.map((value, row) => `${across(row)} ${along(value * scale)}`).join("L"),
    real = measured[at] * scale,
    near = Math.abs(along(real) - along(guess)) < 22,
    flag = (text, value, kind, up) => {
      const w = textWidth(text, 14) + 20,
        right = across(at) + 14 + w < width,
        y = along(value) + (near ? (up ? -13 : 13) : 0);
      return (
        `<g class="kv-flag ${kind}" transform="translate(${across(at) + (right ? 14 : -14 - w)} ${y})">` +
        `<rect y="-12" width="${w}" height="24" rx="12"/><text x="${w / 2}" y="5">${escapeHtml(text)}</text></g>`
      );
    };
  return svg(width, H, `You guessed ${guess}${unit}. It's ${shown(real)}.`, [
    `<path class="kv-axis" d="M0 ${FOOT}H${width}"/>`,
    ...(numbers
      ? [`<path class="kv-theory" d="M${points(theory)}"/><path class="kv-found" d="M${points(measured)}"/>`]
      : theory.map((value, row) => `<path class="kv-theory" d="M${across(row) - 9} ${along(value * scale)}h18"/>`)),
    ...measured.map((value, row) => `<circle class="kv-found" cx="${across(row)}" cy="${along(value * scale)}" r="4"/>`),
    ...labels.map((label, row) => `<text class="kv-label" x="${across(row)}" y="${FOOT + 22}">${step > textWidth(label, 13) || row === at ? escapeHtml(label) : ""}</text>`),
    `<text class="kv-label" x="${width / 2}" y="${FOOT + 46}">${numbers ? escapeHtml(x) : ""}</text>`,
    `<path class="kv-off-by" d="M${across(at)} ${along(guess)}V${along(real)}"/>`,
    `<circle class="kv-yours" cx="${across(at)}" cy="${along(guess)}" r="6"/>`,
    flag(`You: ${guess}${unit}`, guess, "kv-yours", guess > real),
    flag(`It's ${shown(real)}`, real, "", guess <= real),
  ].join(""), "img");
}
