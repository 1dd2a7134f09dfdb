// The last text of mydb-load that has passed its checks in this browser, with its result in the open challenge.
import { stored } from "../../storage.js";
import { tryToWrite } from "../../work.js";

export const LOAD_STEP = "mydb-load";

const ENTRY = "kvlab-challenge";
const FORMAT = 1;

let unsaved = null; // the entry, if the browser has no room for it

function entryOf(text) {
  try {
    const entry = unsaved ?? JSON.parse(stored(ENTRY));
    return entry.format === FORMAT && entry.text === text ? entry : null;
  } catch {
    return null; // there is none, or it's damaged
  }
}

/** Return whether exactly this text has passed all checks. */
export const hasPassed = (text) => entryOf(text) !== null;

/** Return the result of exactly this text, if it has one: its `last` DayAttempt, and the one `before` that. */
export const resultOf = (text) => entryOf(text)?.result;

/** Note that this text has passed. It keeps the result that it has. */
export function keepPassed(text, result = resultOf(text)) {
  const entry = { format: FORMAT, text, result };
  unsaved = tryToWrite(ENTRY, JSON.stringify(entry)) ? null : entry;
}
