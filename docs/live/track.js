// What the reader writes in Build: their own database, or pieces of ours. It follows `track_of` in kvlab/course/curriculum.py.
import { MYDB } from "./chapters.js";
import { TRACKS, WHICH_TRACK, WORDS } from "./stops.js";
import { isNoted, kept, noteOf, notePlace } from "./work.js";

const element = (tag, properties) => Object.assign(document.createElement(tag), properties);

export const chosenTrack = () => noteOf("build", "with");
const choose = (name) => notePlace("build", "with", name);

const hasBegunPiece = (chapter) =>
  kept(chapter).text !== undefined || Object.keys(WORDS).some((word) => WORDS[word] === "Build" && isNoted(chapter, word));

/** Return "mydb" or "pieces". A reader who has begun the pieces is "undecided" until they choose. */
export const track = () => chosenTrack() || (MYDB.some((_, before) => hasBegunPiece(before + 1)) ? "undecided" : "mydb");

/** Return the exercise that is Build in this chapter. */
export const buildKey = (chapter) => (track() === "mydb" && MYDB[chapter - 1]) || chapter;

/** Note a new reader's track, so a piece that they write later raises no question. */
export function keepDefaultTrack() {
  if (!chosenTrack() && track() === "mydb") choose("mydb");
}

/** Return the question for an undecided reader, and a button for each answer. `then` is called after the choice. */
export function trackQuestion(then) {
  const answer = ([name, textContent]) => {
    const button = element("button", { type: "button", className: "kv-reset", textContent });
    button.addEventListener("click", () => {
      choose(name);
      then();
    });
    return button;
  };
  return [element("b", { textContent: WHICH_TRACK }), ...Object.entries(TRACKS).map(answer)];
}

/** Follow a teacher's link, such as chapters/?build=pieces, and say what it has done. */
export function takeTrackFromAddress() {
  const address = new URL(location.href), asked = address.searchParams.get("build");
  if (asked === null) return;
  const say = (textContent) => document.querySelector("article").prepend(element("p", { className: "kv-advice", textContent }));
  if (!Object.hasOwn(TRACKS, asked)) return say("This link has a mistake, so Build stays as it was. It must end with build=mydb or build=pieces.");
  choose(asked);
  if (chosenTrack() !== asked) return say("This browser can't store what this link chooses, so Build stays as it was.");
  say(`This link has chosen what you write in Build. ${TRACKS[asked]}.`);
  address.searchParams.delete("build"); // going back to this page must not undo a later choice
  history.replaceState(null, "", address);
}
