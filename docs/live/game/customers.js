// Draws the customers of the game, each with their errands, and below them the promise that the store has broken.
import { element, spoken } from "./elements.js";

/** For each state of an errand: its sign, and what a screen reader says for that. */
const ERRANDS = {
  later: ["", "later"],
  waiting: ["…", "waits for the answer"],
  ok: ["✓", "done"],
  "no ok": ["✗", "got no ok"],
  wrong: ["✗ wrong:", "wrong"],
};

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

function drawBroken(sentence) {
  const broken = element("p", "kv-broken", element("b", "", "Broken: "), sentence);
  broken.setAttribute("role", "alert");
  return broken;
}

export const drawCustomers = (customers, broken) =>
  element("div", "kv-customers", customers.length > 0 && element("div", "kv-people", ...customers.map(drawCustomer)), broken && drawBroken(broken));
