// Draws the defender's desk (`Defending` in kvlab/game/view.py): the dials, and the table of what the player has tried.
import { button, element, spoken } from "./elements.js";

/** The sign of each state of a wish, so that the table reads without its colors. */
const SIGNS = { broken: "✗", held: "✓", open: "?" };

/** Return whether an offer turns a dial to its next option. The dial stands for it, and shows its key. */
export const isTurn = ({ id }) => id.startsWith("turn ");

function drawDial({ name, options, chosen, means }, key, canTurn) {
  const buttons = options.map((option, at) => {
    const made = button({ ...option, enabled: option.enabled && canTurn }, "kv-option", option.label);
    made.setAttribute("aria-pressed", at === chosen);
    return made;
  });
  const title = element("p", "kv-dial-name", element("b", "", name), " ", means && element("small", "", means));
  if (key) title.dataset.key = key;
  const dial = element("div", "kv-dial", title, element("div", "kv-options", ...buttons));
  dial.setAttribute("role", "group");
  dial.setAttribute("aria-label", name);
  return dial;
}

/** Return the key of a view's first offer. A content boss leaves nothing to attack, but each dial keeps its key. */
export const firstKey = ({ defense }) => (defense?.is_done ? 2 : 1);

export function drawDials(view) {
  const { defense, offers, phase } = view, keys = offers.filter(isTurn).map((turn) => firstKey(view) + offers.indexOf(turn));
  return element("div", "kv-dials", ...defense.dials.map((dial, at) => drawDial(dial, keys[at], phase === "defending")));
}

/** Return how the dials stand, for a screen reader. */
export const settingsOf = ({ dials }) => dials.map(({ name, options, chosen }) => `${name}: ${options[chosen].label}.`);

const head = (scope, kind, ...children) => Object.assign(element("th", kind, ...children), { scope });

function drawMark({ state, words }) {
  const sign = element("b", "", SIGNS[state]), cell = element("td", "kv-wish", sign, " ", words);
  sign.setAttribute("aria-hidden", "true");
  cell.dataset.state = state;
  return cell;
}

function drawRow({ options, marks, price, is_chosen }) {
  const names = options.map((option) => head("row", "kv-setting", option));
  if (is_chosen) names.at(-1).append(spoken(" (your settings now)"));
  return element("tr", is_chosen ? "kv-is-now" : "", ...names, ...marks.map(drawMark), ...price.map((amount) => element("td", "kv-price", amount)));
}

export function drawTable({ dials, wishes, prices, table }) {
  const columns = (kind, names) => names.map((name) => head("col", kind, name));
  const heads = [...columns("kv-setting", dials.map(({ name }) => name)), ...columns("kv-wish", wishes), ...columns("kv-price", prices)];
  const nothing = Object.assign(element("td", "kv-no-rows", "Nothing yet. Each attack adds a row."), { colSpan: heads.length });
  const rows = table.length ? table.map(drawRow) : [element("tr", "", nothing)];
  return element("table", "kv-tried", element("thead", "", element("tr", "", ...heads)), element("tbody", "", ...rows));
}
