// Stores a win as the page of the exercises stores a typed one: as the chapter's scenario, and a line of the progress.
import { isDone, keep, kept, NOT_SAVED, note, replace } from "../../work.js";

const NO_BACKUP = "Not saved: this browser has no room for a copy of your earlier scenario, so that one stays.";

/** The scenarios that this page has won with, by chapter. */
const wonHere = new Map();

/** Return whether a chapter's step Break is done, by either level or by a typed scenario. */
export const isWon = (chapter) => isDone(chapter, "break");
export const isSecondWon = (chapter) => Boolean(kept(chapter).hasWonSecond);
const count = (chapter) => note(chapter, "break", "break.scenario");

/** Store the win of a level. Return a sentence on why that didn't work, or "". */
export function storeWin({ number, second, place, starter }, scenario) {
  const isTyped = Boolean(starter); // a case has only won scenarios, so none needs a copy
  if (!isTyped) keep(number, { scenario, ...place });
  else if (!replace(number, { scenario, ...place }, "you won the game", starter)) return NO_BACKUP;
  wonHere.set(number, scenario);
  const stored = [keep(number, second ? { hasWonSecond: true } : {}), count(number)].every(Boolean);
  return stored ? "" : NOT_SAVED;
}

// All chapters share one entry for the progress. A tab that writes it in the same moment hasn't seen our line yet.
addEventListener("storage", () => {
  for (const [chapter, scenario] of wonHere) if (!isWon(chapter) && kept(chapter).scenario === scenario) count(chapter);
});
