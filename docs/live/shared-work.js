// Offers the work that a page of 0.11.0 or older has saved since this course took its copy: see storage.js.
// That page may be an open tab or an offline copy of this course, or another course. Only the reader can tell.
import { button } from "./exercises/button.js";
import { element } from "./game/elements.js";
import { changedShared, markSharedSeen, sharedText, stored } from "./storage.js";
import {
  add,
  CHANGED_NOTE,
  entry,
  inWords,
  isLoose,
  kept,
  NO_ROOM,
  PROGRESS,
  progress,
  WRITABLE,
} from "./work.js";

const OF_THE_PLACE = ["at", "learn", "with"];

const sharedWork = (key) => JSON.parse(sharedText(entry(key))) ?? {};

/** Return the new lines of the shared progress. A pass only holds for the code that `textOf` gives afterwards. */
function newLines(textOf) {
  const lines = sharedText(PROGRESS).split("\n").filter(Boolean);
  return lines
    .filter((line) => !progress().includes(line))
    .map((line) => {
      const [key, word] = line.split(" ");
      const { text, changedSincePass } = sharedWork(key);
      return word === "build" && (changedSincePass || text !== textOf(key))
        ? `${key} build ${CHANGED_NOTE}`
        : line;
    });
}

/** Return that work, as `add` takes it. */
function lateWork() {
  const names = changedShared().filter((name) => sharedText(name) !== stored(name));
  const textOf = (key) => (names.includes(entry(key)) && sharedWork(key).text) || kept(key).text;
  const chapters = WRITABLE.filter((key) => names.includes(entry(key))).map((number) => {
    const earlier = JSON.parse(sharedText(`kvlab-earlier-${number}`)) ?? [];
    return { ...sharedWork(number), number, earlier };
  });
  return {
    chapters,
    passesHold: true,
    progress: names.includes(PROGRESS) ? newLines(textOf) : [],
    entries: Object.fromEntries(names.filter(isLoose).map((name) => [name, sharedText(name)])),
  };
}

/** Return in words what that work has, or "" if it only has the reader's place. */
function described({ chapters, progress, entries }) {
  const hasProgress = progress.some((line) => !OF_THE_PLACE.includes(line.split(" ")[1]));
  const code = inWords(chapters.map(({ number }) => number));
  return code || (hasProgress || Object.keys(entries).length ? "your progress" : "");
}

const offer = element("div", "kv-shared-work");

function load() {
  const work = lateWork();
  if (!add(work, `The work from the older page is loaded: ${described(work)}.`)) return offer.append(NO_ROOM);
  location.reload();
  markSharedSeen();
}

function leave() {
  offer.remove();
  markSharedSeen();
}

/** Ask at the top of the page, if there is such work. */
export function offerSharedWork() {
  const what = described(lateWork());
  if (!what) return offer.remove();
  const question = `A page with an older kvlab has saved more work: ${what}. Is it for this course? Its code would replace yours here, and the editor can undo that.`;
  const answers = [
    button("kv-reset", "Yes, load it", load),
    button("kv-quiet", "No, it's for another course", leave),
  ];
  offer.replaceChildren(element("p", "", question), element("p", "kv-ways", ...answers));
  document.querySelector("article").prepend(offer);
}
