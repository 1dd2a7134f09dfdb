// Where the reader is, and what comes next. It follows `way` in kvlab/course/path.py, whose steps are in stops.js.
// tests/site/test_path.py compares the two.
import { PATH, WORDS } from "./stops.js";
import { notePlace, progress } from "./work.js";

export const ROOT = new URL("../", import.meta.url);

const has = (lines, start) => lines.some((line) => `${line} `.startsWith(`${start} `));

export const isStopDone = (stop, lines = progress()) => stop.marks.some((mark) => has(lines, mark));

/** Return the step that a line of the progress is about, such as "5 break". A project's line is about none. */
export function stopOf(line, lines = progress()) {
  const [key, word, ...rest] = line.split(" ");
  if (word === "at") return PATH.find((stop) => String(stop.chapter) === key && stop.at === rest.join(" "));
  const isMeant = (stop) => stop.key === key && (stop.step === "Repair" || stop.step === WORDS[word]);
  const isReached = (stop) => !stop.againAfter || has(lines, `${stop.chapter} at ${stop.at}`) || has(lines, `${stop.againAfter} build`);
  return PATH.findLast((stop) => isMeant(stop) && isReached(stop));
}

/** Return the steps of a chapter. */
export const stopsOf = (chapter) => PATH.filter((stop) => stop.chapter === chapter && !stop.againAfter);

const place = (lines) => lines.map((line) => stopOf(line, lines)).findLast(Boolean) ?? PATH[0];

/** Return the way from this step, or else from the reader's place: `on` is the step to do now, and `skip` the one after it. */
export function way(from, lines = progress()) {
  const here = from ?? place(lines), isDone = isStopDone(here, lines);
  const [following, beyond] = PATH.slice(PATH.indexOf(here) + 1).filter((stop) => !isStopDone(stop, lines));
  const sentence = isDone ? `${here.title} is done.` : here.title;
  return { here, isDone, following, beyond, sentence, on: isDone ? following : here, skip: isDone ? beyond : following };
}

/** Note that this is the reader's step now. */
export function goTo(stop) {
  if (!progress().length || place(progress()) !== stop) notePlace(stop.chapter, "at", stop.at);
}
