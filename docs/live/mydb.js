// The reader's own database: one file for each chapter, which begins as a copy. The finale's optional steps count on from 10.
// A copy is stored with the first change, so a look at a later chapter leaves nothing behind.
import { MYDB, MYDB_STEPS, OPTIONAL_STEPS } from "./chapters.js";
import { hasEverPassed, kept } from "./work.js";

export const OURS = "ours"; // as `copyOf`: see work.js

const numberOf = (key) => MYDB_STEPS.indexOf(key) + 1;

/** Return the reader's file of this chapter: {chapter, key, text}. An unchanged copy is none, unless it has passed. */
export function ownFile(chapter) {
  const key = MYDB_STEPS[chapter - 1];
  if (!key) return undefined;
  const { text, origin } = kept(key), isOnlyACopy = text === origin?.text && !hasEverPassed(key);
  return text === undefined || isOnlyACopy ? undefined : { chapter, key, text };
}

/** Return this step, and the optional steps whose work its file began with: the reader's, or ours. */
export function stepsIn(key) {
  if (kept(key).copyOf === OURS) return [key, ...OPTIONAL_STEPS.slice(0, OPTIONAL_STEPS.indexOf(key))];
  const steps = [key];
  for (let of = kept(key).copyOf; OPTIONAL_STEPS.includes(of) && !steps.includes(of); of = kept(of).copyOf) steps.push(of);
  return steps;
}

/** Return the reader's newest finished file, as kvlab/course/progress/newest_file.py does. It has no work of the step `without`. */
export function newestFile(without = "") {
  const passed = OPTIONAL_STEPS.filter((key) => hasEverPassed(key) && !stepsIn(key).includes(without));
  const files = passed.map((key) => ownFile(numberOf(key))).filter(Boolean);
  const isContinued = ({ key }) => files.some((other) => kept(other.key).copyOf === key);
  return files.findLast((file) => !isContinued(file)) ?? files.at(-1) ?? ownFile(MYDB.length);
}

/** Return the name of the step with this number, as it stands after "your file of". */
export const stepName = (number) => (number <= MYDB.length ? `chapter ${number}` : MYDB_STEPS[number - 1]);

/** Return the reader's file that this step would begin with now, if they have one. */
export const fileBefore = (number) => (number <= MYDB.length ? ownFile(number - 1) : newestFile(MYDB_STEPS[number - 1]));

/**
 * Return what this step would begin with now: {text, isOurs, of}. `ours` is our file of the step before.
 * `of` becomes the `copyOf` of an optional step.
 */
export function originOf(chapter, ours, prefersOurs = kept(MYDB_STEPS[chapter - 1]).prefersOurs) {
  const own = prefersOurs ? undefined : fileBefore(chapter);
  if (!own) return { text: ours, isOurs: true, of: chapter > MYDB.length ? OURS : undefined };
  return { text: own.text, isOurs: false, of: own.chapter > MYDB.length ? own.key : undefined };
}

/** Return the number of the step whose file the `origin` of this step is. */
export function stepOfOrigin(number, { isOurs, of }) {
  if (isOurs) return number - 1;
  return of ? numberOf(of) : Math.min(number - 1, MYDB.length);
}
