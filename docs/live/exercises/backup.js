// "Download my work": a zip with all that the reader wrote, laid out as a workspace. And why they need one.
import { ABOUT_OPTIONAL, CASES, MYDB, MYDB_STEPS, OPTIONAL_STEPS, PROJECTS } from "../chapters.js";
import { OURS, ownFile } from "../mydb.js";
import { stored, storedNames } from "../storage.js";
import { CHANGED_NOTE, CHAPTERS, DESIGNS, designOf, EXERCISES, earlier, hasChangedSincePass, inWords, isDone, isLoose, kept, progress, WRITABLE } from "../work.js";
import { zip } from "./zip.js";

const TITLE = "# Your progress in kvlab's chapters. `kvlab progress` shows it. You can edit this file.";
const CACHE = ".kvlab-cache"; // see kvlab/course/progress/checkpoints.py

// The rules are from MDN, "Storage quotas and eviction criteria". It names no exception from Safari's seven days.
const ALWAYS = "Your work is only in this browser. It's gone if you clear the browser's data, or close a private window.";
const UNLESS_PERSISTENT = "The browser may also delete it when your disk gets full.";
const IN_WEBKIT = "Safari, and other browsers on an iPhone or iPad, may delete it after seven days without a visit.";
const CAP =
  "Not all of your files have passed. A file that fails a main check gets less than half of the points, unless your teacher has turned that rule off.";

/** Return whether the reader has a text here that is more than a copy of ours. */
function hasOwnCode(key) {
  const work = kept(key);
  return MYDB_STEPS.includes(key) ? Boolean(ownFile(MYDB_STEPS.indexOf(key) + 1)) : work.text !== undefined && !work.isExample;
}

/** Return a line of the progress. If it's a pass whose file has changed, let it say so. */
function withChange(line) {
  const [key, word] = line.split(" ");
  return word === "build" && hasChangedSincePass(key) ? `${key} build ${CHANGED_NOTE}` : line;
}

/** Return the files that keep the milestones, and all that a workspace has no place for: see kvlab/web/saved_work.py. */
function cacheFiles() {
  const found = {}, exercises = {};
  for (const key of WRITABLE) {
    const { origin, prefersOurs, hasWonSecond, at, checkpoint } = kept(key), versions = earlier(key);
    if (checkpoint && hasOwnCode(key)) found[`${CACHE}/${key}.json`] = checkpoint;
    const state = { origin, prefersOurs, hasWonSecond, at, earlier: versions.length ? versions : undefined };
    if (Object.values(state).some(Boolean)) exercises[key] = state;
  }
  const entries = Object.fromEntries(storedNames().filter(isLoose).map((name) => [name, stored(name)]));
  return { ...found, [`${CACHE}/site.json`]: JSON.stringify({ format: 1, exercises, entries }), [`${CACHE}/.gitignore`]: "*\n" };
}

/** Return the progress, and a line for each optional step that didn't begin with the reader's file of chapter 9. */
function progressWithOrigins() {
  const copies = OPTIONAL_STEPS.filter((key) => hasOwnCode(key) && kept(key).copyOf);
  function origin({ copyOf, prefersOurs }) {
    if (copyOf !== OURS) return `yours of=${copyOf}`;
    return prefersOurs ? "ours chosen" : "ours";
  }
  return [...progress().map(withChange), ...copies.map((key) => `${key} from ${origin(kept(key))}`)];
}

/** Return the reader's files, by their paths in a workspace. */
function files() {
  const found = { "kvlab.txt": [TITLE, ...format(), ...progressWithOrigins(), ""].join("\n") };
  /** Add a text, and its earlier versions as a workspace names them: ring.py, ring.1.bak, ring.2.bak. */
  function add(key, field, path) {
    const work = kept(key);
    if (field === "text" ? hasOwnCode(key) : work[field] !== undefined && !work.isExample) found[path] = work[field];
    const versions = earlier(key).filter((version) => version.field === field);
    for (const [before, { text }] of versions.entries()) found[path.replace(/\w+$/, `${before + 1}.bak`)] = text;
  }
  for (const [home, keys] of Object.entries({ projects: PROJECTS, chapters: CHAPTERS, cases: CASES })) {
    for (const key of keys) {
      const { folder = key, file = "code.py" } = kept(key); // Undo can leave nothing but earlier versions
      add(key, "text", `${home}/${folder}/${file}`);
      add(key, "scenario", `${home}/${folder}/break.scenario`);
    }
  }
  for (const key of MYDB_STEPS) add(key, "text", `mydb/${key}/${key.replaceAll("-", "_")}.py`);
  for (const key of DESIGNS) add(key, "text", `workbench/${designOf(key)}.py`);
  return { ...found, ...cacheFiles() };
}

/** Return the line with the format of the progress, if it needs one: see kvlab/course/progress/file.py. */
function format() {
  const has = (names) => progressWithOrigins().some((line) => names.some((name) => line.startsWith(`${name} `) || line.endsWith(` of=${name}`)));
  const ofOptionalSteps = OPTIONAL_STEPS.filter((key) => has([key])).map((key) => ABOUT_OPTIONAL[key].progressFormat);
  if (ofOptionalSteps.length) return [`format ${Math.max(...ofOptionalSteps)}`];
  if (has([...MYDB, "build"]) || progress().some((line) => line.split(" ").includes("finale"))) return ["format 5"];
  if (progress().some((line) => ["learn", "at"].includes(line.split(" ")[1]))) return ["format 4"];
  if (has(CASES)) return ["format 3"];
  return has(PROJECTS) ? ["format 2"] : [];
}

/** Let the browser download the reader's work. Return what the reader can do with it. */
export function downloadWork() {
  const link = document.createElement("a");
  link.href = URL.createObjectURL(zip(files()));
  link.download = "kvlab-work.zip";
  link.click();
  URL.revokeObjectURL(link.href);
  const changed = EXERCISES.filter(hasChangedSincePass);
  const warning = changed.length ? `Your code of ${inWords(changed)} has changed since it passed, so check it again. ` : "";
  const cap = EXERCISES.some((key) => hasOwnCode(key) && !isDone(key, "build")) ? ` ${CAP}` : "";
  return `${warning}Is it homework? Hand in kvlab-work.zip.${cap} To go on in a terminal: kvlab init --from kvlab-work.zip ~/kv`;
}

/** Return an element that says when this browser may delete the reader's work. */
export function storageWarning() {
  const warning = Object.assign(document.createElement("span"), { className: "kv-storage" });
  function show(isPersistent) {
    const isWebKit = navigator.vendor.startsWith("Apple");
    warning.textContent = [ALWAYS, !isPersistent && UNLESS_PERSISTENT, isWebKit && IN_WEBKIT].filter(Boolean).join(" ");
  }
  show(false);
  navigator.storage?.persisted?.().then(show, console.info);
  addEventListener("kv-persistent", () => show(true));
  return warning;
}

/** Return that warning, and a button that downloads the work. */
export function backupOffer(label = "Download a copy of my work") {
  const offer = Object.assign(document.createElement("span"), { className: "kv-backup" });
  const button = Object.assign(document.createElement("button"), { type: "button", textContent: label });
  const said = Object.assign(document.createElement("span"), { className: "kv-storage", ariaLive: "polite" });
  button.addEventListener("click", () => said.replaceChildren(downloadWork()));
  offer.append(storageWarning(), button, said);
  return offer;
}
