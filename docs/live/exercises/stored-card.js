// The finale's last card, kept in this browser together with the code that has earned it.
import { stored } from "../storage.js";
import { tryToWrite } from "../work.js";

const ENTRY = "kvlab-card";
const FORMAT = 1;

let unsaved = null; // the entry, if the browser has no room for it

function read() {
  try {
    const entry = unsaved ?? JSON.parse(stored(ENTRY));
    const { svg, days, passed_groups } = entry.card;
    return entry.format === FORMAT && svg && Number.isInteger(days) && passed_groups ? entry : null;
  } catch {
    return null; // there is none, or it's damaged
  }
}

function write(code, card) {
  const entry = { format: FORMAT, code, card };
  unsaved = tryToWrite(ENTRY, JSON.stringify(entry)) ? null : entry;
}

/** Return whether there is a card, of whatever code. */
export const hasCard = () => read() !== null;

/** Return whether the card will still be there after a reload. */
export const isCardSaved = () => unsaved === null;

/** Return the card of exactly this code, or null. */
export function cardOf(code) {
  const entry = read();
  return entry && JSON.stringify(entry.code) === JSON.stringify(code) ? entry.card : null;
}

const amountTried = ({ days, passed_groups }) => days + Object.keys(passed_groups).length;

/** Keep this card, unless an earlier attack on the same code came further. */
export function keepCard(code, card) {
  const earlier = cardOf(code);
  if (!earlier || amountTried(card) >= amountTried(earlier)) write(code, card);
}

export function dropCard(code) {
  if (cardOf(code)) write(null, null);
}
