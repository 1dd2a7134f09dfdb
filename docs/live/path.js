// Where the reader is, and what comes next. It follows `way` in kvlab/course/curriculum.py, whose steps are in stops.js.
// tests/site/test_navigation.py compares the two.
import { MYDB, OPTIONAL_STEPS } from "./chapters.js";
import { PATH, WORDS } from "./stops.js";
import { hasChangedSincePass, isDone, notePlace, progress } from "./work.js";

export const ROOT = new URL("../", import.meta.url);

export const FINALE = PATH.find(({ step }) => step === "Finale");
export const buildOf = (chapter) => PATH.find((stop) => stop.chapter === chapter && stop.step === "Build");

const has = (lines, start) => lines.some((line) => `${line} `.startsWith(`${start} `));

const isDoneIn = (stop, lines) => stop.marks.some((mark) => has(lines, mark));

/** Return whether a step shows as done. A pass whose file has changed doesn't, but it still counts for the reader's place. */
export const isStopDone = (stop) => stop.marks.some((mark) => isDone(...mark.split(" ")));

function stillHolds(line) {
  const [key, word] = line.split(" ");
  return word !== "build" || !hasChangedSincePass(key);
}

/** Return the step that a line of the progress is about, such as "5 break". A project's line is about none. */
export function stopOf(line, lines = progress()) {
  const [key, word, ...rest] = line.split(" ");
  if (word === "at") return PATH.find((stop) => String(stop.chapter) === key && stop.at === rest.join(" "));
  if (OPTIONAL_STEPS.includes(key)) return word === "build" ? FINALE : undefined;
  if (MYDB.includes(key)) return WORDS[word] === "Build" ? buildOf(MYDB.indexOf(key) + 1) : undefined;
  const isMeant = (stop) => stop.key === key && (stop.step === "Repair" || stop.step === WORDS[word]);
  const isReached = (stop) => !stop.againAfter || has(lines, `${stop.chapter} at ${stop.at}`) || isDoneIn(buildOf(stop.againAfter), lines);
  return PATH.findLast((stop) => isMeant(stop) && isReached(stop));
}

/** Return the steps of a chapter. */
export const stopsOf = (chapter) => PATH.filter((stop) => stop.chapter === chapter && !stop.againAfter && stop !== FINALE);

/** Return the step that the reader chose last, or to which their work has led them from there. */
function place(lines) {
  let here = PATH[0], hasOnlyPlayed = true;
  const chosen = lines.findLastIndex((line) => line.split(" ")[1] === "at" && stopOf(line));
  for (let row = Math.max(chosen, 0); row < lines.length; row++) {
    const stop = stopOf(lines[row], lines.slice(0, row + 1)), word = lines[row].split(" ")[1];
    if (!stop) continue;
    if (hasOnlyPlayed || leadsOn(wayFrom(here, here, lines.slice(0, row)), stop, word)) here = stop;
    hasOnlyPlayed &&= word === "break";
  }
  return here;
}

/** Return whether a line about this step moves the place. In chapter 4, `1 build` and `10 break` don't. */
function leadsOn({ here, isDone, on, skip }, stop, word) {
  if (PATH.indexOf(stop) < PATH.indexOf(here)) return false;
  if (word === "build" || stop === on) return true;
  const isWriting = ["Build", "Repair"].includes(here.step) && !isDone;
  if (stop.step === "Learn") return stop === skip || !isWriting;
  return stop.chapter === here.chapter && stop.step !== "Repair";
}

/** If the reader only looks back at `here`, the cases before their `own` place aren't offered again. */
function wayFrom(here, own, lines) {
  const isDone = isDoneIn(here, lines);
  const isLeftOut = (stop) => stop.step === "Repair" && PATH.indexOf(stop) < PATH.indexOf(own);
  const [following, beyond] = PATH.slice(PATH.indexOf(here) + 1).filter((stop) => !isDoneIn(stop, lines) && !isLeftOut(stop));
  const sentence = isDone ? `${here.title} is done.` : here.title;
  return { here, isDone, following, beyond, sentence, on: isDone ? following : here, skip: isDone ? beyond : following };
}

/** Return the way from this step, or else from the reader's place: `on` is the step to do now, and `skip` the one after it. */
export function way(from, lines = progress()) {
  const own = place(lines);
  return wayFrom(from ?? own, own, lines.filter(stillHolds));
}

/** Note that the reader has chosen to go on at this step. At one that is done, they only look. */
export function goTo(stop) {
  if (isDoneIn(stop, progress())) return;
  const hasOnlyPlayed = progress().every((line) => line.split(" ")[1] === "break" || !stopOf(line)); // then any other line would move the place
  if (hasOnlyPlayed || place(progress()) !== stop) notePlace(stop.chapter, "at", stop.at);
}
