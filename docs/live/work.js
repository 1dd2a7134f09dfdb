// What the reader did in the exercises. It's kept in this browser: for each chapter its work and its earlier versions,
// and one entry for the progress.
import { ABOUT, CASES, EXAMPLES, MYDB_STEPS, PROJECTS, SPLIT_FROM, UNFINISHED } from "./chapters.js";
import { fingerprint, onStored, store, stored } from "./storage.js";

export const PROGRESS = "kvlab-progress";
const REPLACED = "kvlab-replaced";
export const entry = (chapter) => `kvlab-exercise-${chapter}`;
const earlierEntry = (chapter) => `kvlab-earlier-${chapter}`;

export const CHAPTERS = Object.keys(ABOUT).map(Number);
export const EXERCISES = [...CHAPTERS, ...PROJECTS, ...CASES, ...MYDB_STEPS]; // a name stands wherever a chapter's number does
export const designKey = (name) => `design-${name}`; // each example of the workbench keeps its own text
export const designOf = (key) => String(key).replace(/^design-/, "");
export const DESIGNS = [...EXAMPLES, ...UNFINISHED].map(designKey);
export const WRITABLE = [...EXERCISES, ...DESIGNS];
export const NOT_SAVED = "Not saved: this browser can't store it. Download your work before you leave.";
export const NO_ROOM = "This browser can't store that much, so nothing has changed here.";

/** Texts that the browser didn't store, because its storage is full or blocked, and what each should have replaced. */
const unsaved = new Map();
const warn = (event) => event.preventDefault(); // the browser asks before it closes the page

/** Return a text, also if only this page has it. But if another page has stored a newer one, return that. */
function read(name) {
  const there = stored(name), { text, old } = unsaved.get(name) ?? { text: there, old: there };
  return there === old ? text : there;
}

let hasAskedToPersist = false;

/** Ask the browser to keep our storage when its disk gets full. Firefox asks the reader, so wait until there is some work. */
function askToPersist() {
  if (hasAskedToPersist) return;
  hasAskedToPersist = true;
  // Without HTTPS, there is no `navigator.storage`.
  navigator.storage?.persist?.().then((isGranted) => isGranted && dispatchEvent(new Event("kv-persistent")), console.info);
}

/** Store a text, or remove it if it's null. Return whether the browser has done so. */
function write(name, text) {
  try {
    store(name, text);
    unsaved.delete(name);
  } catch {
    unsaved.set(name, { text, old: stored(name) });
  }
  if (unsaved.size) addEventListener("beforeunload", warn);
  else removeEventListener("beforeunload", warn);
  return !unsaved.has(name);
}

/**
 * Return what is kept of a chapter: the `text` of its piece, the `scenario` of "Break it", and where the piece belongs in
 * a workspace: `folder` and `file`. A step of mydb also has its `origin`, and whether the reader `prefersOurs`: see mydb.js.
 * An optional step that began with the reader's file of another one has that step's key as `copyOf`. With our file, it's "ours".
 * Its `checkpoint` is the file at the last new milestone, as JSON: see Checkpoint in kvlab/course/verdict.py.
 * After a pass, `passedAs` is the fingerprint of that text, and `changedSincePass` says that `text` is another one.
 */
export const kept = (chapter) => JSON.parse(read(entry(chapter))) ?? {};

/** What this page has changed in each chapter, and no other page has replaced yet. */
const changedHere = new Map();

/** Change what is kept of a chapter. Return whether the browser has stored it. */
export function keep(chapter, change) {
  askToPersist();
  changedHere.set(chapter, { ...changedHere.get(chapter), ...change });
  const before = kept(chapter), after = { ...before, ...change };
  if (after.text !== before.text && hasEverPassed(chapter)) {
    if (!before.changedSincePass) after.passedAs = fingerprint(before.text);
    after.changedSincePass = fingerprint(after.text) !== after.passedAs;
  }
  const isStored = write(entry(chapter), JSON.stringify(after));
  if (Boolean(after.changedSincePass) !== Boolean(before.changedSincePass)) dispatchEvent(new Event("kv-noted"));
  return isStored;
}

/**
 * Call `callback` when another page may have changed this chapter: in another tab, or before the reader came back.
 * What the reader wrote in this page becomes an earlier version.
 */
export function watch(chapter, callback) {
  function follow() {
    const mine = changedHere.get(chapter) ?? {}, lost = onlyIn(mine, kept(chapter));
    changedHere.set(chapter, onlyIn(mine, lost));
    for (const { field, text } of earlier(chapter)) if (lost[field] === text) delete lost[field]; // the other page has kept it
    setAside(chapter, { ...lost, checkpoint: mine.checkpoint }, "a change in another tab");
    callback(kept(chapter));
  }
  onStored(entry(chapter), follow);
  addEventListener("pageshow", ({ persisted }) => persisted && follow());
}

/** Return what is done, as lines of a workspace's kvlab.txt: a chapter, an exercise, and maybe a note, as in `5 predict 4/5`. */
export const progress = () => (read(PROGRESS) ?? "").split("\n").filter(Boolean);

const isAbout = (line, chapter, exercise) => `${line} `.startsWith(`${chapter} ${exercise} `);

/** Return whether this exercise is in the progress. Its file may have changed since. */
export const isNoted = (chapter, exercise) => progress().some((line) => isAbout(line, chapter, exercise));

export const hasEverPassed = (chapter) => isNoted(chapter, "build");
export const hasChangedSincePass = (chapter) => hasEverPassed(chapter) && Boolean(kept(chapter).changedSincePass);

/** Return whether this exercise counts as done. A file that has changed since it passed doesn't. */
export const isDone = (chapter, exercise) => isNoted(chapter, exercise) && !(exercise === "build" && hasChangedSincePass(chapter));

/** The note of a pass that no longer holds, in a workspace's kvlab.txt. */
export const CHANGED_NOTE = "file=another";

/** Save that this text has passed. The reader may have changed it during the check. */
export function notePass(chapter, text, details = "") {
  keep(chapter, { passedAs: fingerprint(text), changedSincePass: (kept(chapter).text ?? text) !== text });
  note(chapter, "build", details);
}

/** Save that the text that is here isn't the one that has passed. */
export const revokePass = (chapter) => keep(chapter, { passedAs: undefined, changedSincePass: true });

/** Return the note of an exercise, or "". */
export function noteOf(chapter, exercise) {
  const line = progress().find((line) => isAbout(line, chapter, exercise)) ?? "";
  return line.split(" ").slice(2).join(" ");
}

/** Return the progress with this line. The order decides the reader's place, so a line that is there keeps its position. */
function withLine(chapter, word, text) {
  const isOld = (line) => isAbout(line, chapter, word), position = progress().findIndex(isOld);
  const lines = progress().filter((line) => !isOld(line));
  lines.splice(word === "at" || position < 0 ? lines.length : position, 0, `${chapter} ${word} ${text}`.trimEnd());
  return lines.join("\n");
}

/** Save that an exercise is done. Return whether the browser has stored it. */
export function note(chapter, exercise, text = "") {
  const isStored = write(PROGRESS, withLine(chapter, exercise, text));
  dispatchEvent(new Event("kv-noted"));
  return isStored;
}

/** Return how many tips of each milestone a note counts, as in `mydb-5 hint one=2 other=1`. Of two numbers, the larger one holds. */
function tipsIn(text) {
  const seen = {};
  for (const [, check, count] of text.matchAll(/(\w+)=(\d+)/g)) seen[check] = Math.max(Number(count), seen[check] ?? 0);
  return seen;
}

/** Return those counts for a step of mydb. A milestone without one has that of the milestone that it was split from. */
export function tipsSeen(key) {
  const seen = tipsIn(noteOf(key, "hint"));
  for (const [name, whole] of Object.entries(SPLIT_FROM)) {
    if (whole in seen) seen[name] ??= seen[whole];
  }
  return seen;
}

/** Add such a note to the tips that the reader has seen in a step of mydb. */
export function noteTips(key, text) {
  const seen = tipsIn(`${noteOf(key, "hint")} ${text}`);
  note(key, "hint", Object.entries(seen).map(([check, count]) => `${check}=${count}`).join(" "));
}

/** Return what the reader has guessed in a chapter's lesson, or null. */
export const guessed = (chapter) => read(`kvlab-guess-${chapter}`);

export function keepGuess(chapter, choice) {
  tryToWrite(`kvlab-guess-${chapter}`, choice);
}

/** Note where the reader is, or what they have read. That's no work, so the page may close if the browser can't store it. */
export function notePlace(chapter, word, text = "") {
  if (!unsaved.has(PROGRESS)) tryToWrite(PROGRESS, withLine(chapter, word, text));
  dispatchEvent(new Event("kv-noted"));
}

/** Store a text whose loss needn't keep the page from closing. Return whether the browser has done so. */
export function tryToWrite(name, text) {
  try {
    store(name, text);
    return true;
  } catch (error) {
    console.info(`${name} was not kept: ${error.message}`);
    return false;
  }
}

// -- earlier versions --------------------------------------------------------------------------------
//
// Whatever replaces the reader's work first adds it to the chapter's earlier versions. A version leaves that list only
// when it's back in the editor, and stored there.

/** The fields with the reader's work, and where version 0.2.0 kept the one version before a reset. */
const FIELDS = { text: "before", scenario: "scenarioBefore" };

/**
 * Return a chapter's earlier versions, the oldest first: each with its `field`, `text`, `why` it was replaced, and `at`.
 * A text of mydb also has its `checkpoint` and `copyOf`.
 */
export function earlier(chapter) {
  const work = kept(chapter),
    old = Object.entries(FIELDS).map(([field, before]) => ({ field, text: work[before], why: "a reset" }));
  return JSON.parse(read(earlierEntry(chapter))) ?? old.filter(({ text }) => text);
}

const withoutWork = (versions, work) => versions.filter(({ field, text }) => text !== work[field]);

/** Add this work to a chapter's earlier versions. Return whether the browser has stored them. */
function setAside(chapter, work, why) {
  const { checkpoint, copyOf } = work;
  const version = (field) => ({ field, text: work[field], why, at: Date.now(), checkpoint, copyOf });
  const added = Object.keys(FIELDS).filter((field) => work[field]).map(version);
  return !added.length || write(earlierEntry(chapter), JSON.stringify([...withoutWork(earlier(chapter), work), ...added]));
}

/** Forget the earlier versions that are the chapter's stored work again. */
function tidy(chapter) {
  const versions = earlier(chapter), others = withoutWork(versions, JSON.parse(stored(entry(chapter))) ?? {});
  if (others.length < versions.length) write(earlierEntry(chapter), JSON.stringify(others));
}

/**
 * Like `keep`, but set aside what the change replaces, unless that's the `starter`. Return false, and change nothing, if
 * there's no room for the copy of something that the browser has stored.
 */
export function replace(chapter, change, why, starter) {
  const now = kept(chapter), there = JSON.parse(stored(entry(chapter))) ?? {},
    lost = Object.keys(FIELDS).filter((field) => field in change && ![starter, change[field]].includes(now[field]));
  const waited = unsaved.get(earlierEntry(chapter));
  const copied = setAside(chapter, { ...Object.fromEntries(lost.map((field) => [field, now[field]])), checkpoint: now.checkpoint, copyOf: now.copyOf }, why);
  if (!copied && lost.some((field) => there[field] && there[field] !== starter)) {
    if (waited) unsaved.set(earlierEntry(chapter), waited);
    else write(earlierEntry(chapter), stored(earlierEntry(chapter))); // no copy waits to be stored
    return false;
  }
  keep(chapter, change);
  tidy(chapter);
  return true;
}

// -- the reader's own store --------------------------------------------------------------------------

/** Return the reader's code for a cluster of this stage: {stage, pieces}, with the text of each piece that passes. */
export function ownCode(stage) {
  const here = (chapter) => ABOUT[chapter].stages.includes(stage),
    passes = CHAPTERS.filter((chapter) => here(chapter) && hasEverPassed(chapter) && kept(chapter).text !== undefined);
  return passes.length ? { stage, pieces: Object.fromEntries(passes.map((chapter) => [chapter, kept(chapter).text])) } : null;
}

/** Say which parts of a cluster are the reader's. */
export function whose({ pieces }) {
  const names = Object.keys(pieces).map((chapter) => (kept(Number(chapter)).file ?? `chapter ${chapter}`).replace(".py", ""));
  return `Yours: ${names.join(", ")}. The rest is kvlab's.`;
}

// -- work that comes from a file ---------------------------------------------------------------------

const WORK = [PROGRESS, ...WRITABLE.map(entry)];
const copyOf = (names) => names.map((name) => [name, read(name)]);

/** Return whether this entry is progress that belongs to no exercise's entry. */
export const isLoose = (name) => /^kvlab-(guess-[\w-]+|game-[\w-]+|card|challenge)$/.test(name);

const listed = (items) => [items.slice(0, -1).join(", "), items.at(-1)].filter(Boolean).join(" and ");

/** Name these exercises, as in "step mydb-1, and chapters 3 and 4". */
export function inWords(keys) {
  const some = (kind, found) => (found.length ? [`${kind}${found.length > 1 ? "s" : ""} ${listed(found)}`] : []);
  const kinds = Object.entries({ step: MYDB_STEPS, chapter: CHAPTERS, project: PROJECTS, case: CASES, design: DESIGNS });
  return kinds.flatMap(([kind, all]) => some(kind, keys.filter((key) => all.includes(key)).map(designOf))).join(", and ");
}

/** Return what has replaced the reader's work, in words, or "". */
export const replaced = () => JSON.parse(read(REPLACED))?.said ?? "";

/** Return the chapter's work in a copy of all work. */
const workIn = (copy, chapter) => JSON.parse(copy[entry(chapter)] ?? null) ?? {};

/** Return the fields of some work that other work doesn't have. */
const onlyIn = (work, other) => Object.fromEntries(Object.entries(work).filter(([field, text]) => text !== other[field]));

/**
 * Do all of `change`, or nothing if the browser can't store all of it. Return whether it's done. Keeps a copy of all work
 * for `undo`, and `said` tells the reader what has replaced it. The next change replaces that copy, so each text also
 * becomes an earlier version. `loose` names the other entries that it may change.
 */
function whole(said, why, loose, change) {
  const before = copyOf([REPLACED, ...WORK, ...loose, ...WRITABLE.map(earlierEntry)]),
    work = Object.fromEntries(copyOf([...WORK, ...loose])),
    last = JSON.parse(read(REPLACED))?.work;
  for (const chapter of WRITABLE) {
    const versions = earlier(chapter);
    if (versions.length) write(earlierEntry(chapter), JSON.stringify(versions)); // `change` may drop those of 0.2.0
    const known = (field, text) => text === kept(chapter)[field] || versions.some((one) => one.text === text);
    const onlyInLast = Object.entries(workIn(last ?? {}, chapter)).filter(([field, text]) => !known(field, text));
    setAside(chapter, Object.fromEntries(onlyInLast), "an earlier file was loaded");
  }
  change();
  for (const chapter of WRITABLE) {
    const old = workIn(work, chapter);
    setAside(chapter, { ...onlyIn(old, kept(chapter)), checkpoint: old.checkpoint, copyOf: old.copyOf }, why);
    tidy(chapter);
  }
  const changed = Object.keys(work).some((name) => read(name) !== work[name]); // the same file again must not cost the way back
  write(REPLACED, JSON.stringify({ said, work: changed || !last ? work : last }));
  if (!unsaved.size) return true;
  const touched = before.filter(([name, text]) => read(name) !== text);
  for (const [name] of touched) write(name, null); // makes room for what was there
  for (const [name, text] of touched) write(name, text);
  return false;
}

/** Add the work on one exercise. What belongs to a text only comes together with that text. */
function addExercise({ number, earlier: versions = [], origin, checkpoint, copyOf, changedSincePass, ...work }) {
  const now = kept(number);
  const reached = (json) => JSON.parse(json || "{}").passed?.length ?? -1;
  if (work.text === undefined) keep(number, work);
  else if (work.text !== now.text) keep(number, { ...work, origin, checkpoint, copyOf });
  else {
    const further = reached(checkpoint) > reached(now.checkpoint) ? checkpoint : now.checkpoint;
    keep(number, { ...work, origin: now.origin ?? origin, checkpoint: further, copyOf: copyOf ?? now.copyOf });
  }
  const unknown = versions.filter(({ field, text }) => !earlier(number).some((one) => one.field === field && one.text === text));
  if (unknown.length) write(earlierEntry(number), JSON.stringify([...unknown, ...earlier(number)]));
}

/** Add a line of the progress. A pass that `holds` is about the code that is here now. */
function addLine(line, holds) {
  const [chapter, exercise, ...words] = line.split(" "), text = words.join(" ");
  if (exercise === "build") {
    if (holds(chapter) && text !== CHANGED_NOTE) notePass(chapter, kept(chapter).text, text);
    else if (!hasEverPassed(chapter)) {
      revokePass(chapter);
      note(chapter, "build");
    }
  } else if (exercise === "hint" && MYDB_STEPS.includes(chapter)) noteTips(chapter, text);
  else if (exercise === "hint" && Number(noteOf(chapter, exercise)) > Number(words[0])) return;
  else if (!progress().includes(line)) note(chapter, exercise, text);
}

/** Return the texts of the code that a card, or a result of the challenge, is about. */
function codeOf(json) {
  const { code, text } = JSON.parse(json);
  return code?.pieces ? Object.values(code.pieces) : [code?.text ?? text];
}

/** Return how much a card or a result of the challenge is worth keeping. One of code that isn't here is worth least. */
function worthOf(json) {
  try {
    const isCurrent = codeOf(json).every((text) => text && EXERCISES.some((key) => kept(key).text === text));
    const { card, result } = JSON.parse(json);
    if (!isCurrent) return 0;
    if (card) return 1 + card.days + Object.keys(card.passed_groups).length;
    return result ? 2 : 1;
  } catch {
    return -1; // there is none, or it's damaged
  }
}

/** Add a loose entry. A guess or an unfinished game that is here already stays. */
function addEntry(name, text) {
  const isResult = ["kvlab-card", "kvlab-challenge"].includes(name);
  if (isResult ? worthOf(text) > worthOf(read(name)) : !read(name)) write(name, text);
}

/**
 * Add work from elsewhere: `chapters`, `progress` and loose `entries`. Return whether the browser has stored it all.
 * A pass is about the text that comes with it, or else about the text here if `passesHold`.
 */
export function add({ chapters, progress: lines, entries, passesHold = false }, said) {
  const loose = Object.keys(entries).filter(isLoose);
  const textOf = (key) => chapters.find(({ number }) => String(number) === key)?.text;
  return whole(said, "you loaded a file", loose, () => {
    for (const work of chapters) addExercise(work);
    for (const line of lines) addLine(line, (key) => passesHold || textOf(key) === kept(key).text);
    for (const name of loose) addEntry(name, entries[name]);
  });
}

/** Go back to the work before `add`. A second call brings the other work back. Return whether the browser could store it. */
export function undo(said) {
  const { work } = JSON.parse(read(REPLACED));
  return whole(said, "Undo", Object.keys(work).filter(isLoose), () => {
    for (const [name, text] of Object.entries(work)) write(name, text);
  });
}
