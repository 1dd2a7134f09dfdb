// Draws a defense (`Defending` in kvlab/game/view_model.py): the grid of settings, and the fault models of a result.
import { button, element, spoken } from "./elements.js";

/** The sign of each state of a mark, so it reads without its color. */
const SIGNS = { broken: "✗", partly: "✗", held: "✓", open: "?" };
const SPOKEN = { broken: "broken", partly: "partly broken", held: "held", open: "undecided" };
const COLUMNS_WITH_PRICES = 3; // more leave no room for a price in each cell

function drawSign({ state }) {
  return Object.assign(element("span", "", `${SIGNS[state]} `), { ariaHidden: "true" });
}

const withRole = (role, kind, ...children) => Object.assign(element("div", kind, ...children), { role });

function drawCell({ offer, mark, price, is_chosen }, showsPrice) {
  const result = element("b", "", mark && drawSign(mark), mark?.words ?? "try");
  const amounts = showsPrice && price.length > 0 && element("small", "", ...price.flatMap((amount) => [" ", element("span", "", amount)]));
  const made = button(offer, "kv-setting", spoken(`${offer.label}: ${mark ? `${SPOKEN[mark.state]}, ` : ""}`), result, amounts);
  if (mark) made.dataset.state = mark.state;
  if (is_chosen) made.ariaCurrent = "true";
  return withRole("cell", "", made);
}

/** Return the elements of the grid. It's made of divs, so `update` keeps each cell that hasn't changed, with its focus. */
export function drawGrid({ columns, rows, legend }) {
  const showsPrices = columns.length <= COLUMNS_WITH_PRICES;
  const heads = columns.some(Boolean) && withRole("row", "", withRole("cell", ""), ...columns.map((head) => withRole("columnheader", "", head)));
  const drawRow = ({ label, cells }) => withRole("row", "", withRole("rowheader", "", label), ...cells.map((cell) => drawCell(cell, showsPrices)));
  const grid = withRole("table", "kv-settings", heads, ...rows.map(drawRow));
  grid.ariaLabel = "Settings to try";
  grid.style.setProperty("--kv-options", columns.length);
  grid.classList.toggle("kv-is-dense", !showsPrices);
  const chosen = rows.flatMap(({ cells }) => cells).find(({ is_chosen }) => is_chosen);
  const price = !showsPrices && chosen?.price.length > 0 && element("p", "kv-chosen-price", `${chosen.offer.label}: ${chosen.price.join(", ")}`);
  return [grid, price, legend && element("p", "kv-grid-legend", legend)].filter(Boolean);
}

function drawFaultModel({ requirement, words, mark }) {
  const name = element("b", "", mark && drawSign(mark), requirement, mark && spoken(` (${SPOKEN[mark.state]})`), ": ");
  if (mark) name.dataset.state = mark.state;
  return element("p", "", name, `${words}. `);
}

/** Return the elements that say what kvlab was allowed to do. */
export const drawFaultModels = (models) => (models.length ? [element("p", "kv-may-title", "How kvlab tested it", spoken(": ")), ...models.map(drawFaultModel)] : []);
