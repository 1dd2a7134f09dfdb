// The reader's own database: one file for each chapter, which begins as a copy. The finale's optional steps count on from 10.
// A copy is stored with the first change, so a look at a later chapter leaves nothing behind.
import { MYDB, MYDB_STEPS, OPTIONAL_STEPS } from "./chapters.js";
import { isDone, kept } from "./work.js";

/** Return the reader's file of this chapter: {chapter, key, text}. An unchanged copy is none, unless it has passed. */
export function ownFile(chapter) {
  const key = MYDB_STEPS[chapter - 1];
  if (!key) return undefined;
  const { text, origin } = kept(key), isOnlyACopy = text === origin?.text && !isDone(key, "build");
  return text === undefined || isOnlyACopy ? undefined : { chapter, key, text };
}

/** Return the reader's newest finished file, as `newest_step` in kvlab/course/finale does. */
export function newestFile() {
  const passed = OPTIONAL_STEPS.filter((key) => isDone(key, "build"));
  return passed.map((key) => ownFile(MYDB_STEPS.indexOf(key) + 1)).findLast(Boolean) ?? ownFile(MYDB.length);
}

/** Return the name of the step with this number, as it stands after "your file of". */
export function stepName(number) {
  if (number <= MYDB.length) return `chapter ${number}`;
  return OPTIONAL_STEPS.length === 1 ? "the finale" : MYDB_STEPS[number - 1];
}

/** Return what this chapter would begin with now: {text, isOurs}. `ours` is our file of the chapter before. */
export function originOf(chapter, ours, prefersOurs = kept(MYDB_STEPS[chapter - 1]).prefersOurs) {
  const own = prefersOurs ? undefined : ownFile(chapter - 1);
  return { text: own?.text ?? ours, isOurs: !own };
}
