// Puts the path into a lesson, and into the story of a case: the number of each step, its button, and the way to the next.
import { ABOUT, MYDB } from "./chapters.js";
import { backupOffer } from "./exercises/backup.js";
import { buildOf, FINALE, isStopDone, stopOf, stopsOf, way } from "./path.js";
import { keepPlace } from "./place.js";
import { buildKey, keepDefaultTrack, track, trackQuestion } from "./track.js";
import { link, linkTo, nextLink, showBar, skipLink, whenever } from "./ways.js";
import { notePlace } from "./work.js";

const article = document.querySelector("article");
const element = (tag, className, textContent = "") => Object.assign(document.createElement(tag), { className, textContent });
const headingAt = (address) => (address.includes("#") ? document.getElementById(address.split("#")[1]) : article.querySelector("h1"));
const isReached = (heading) => heading.getBoundingClientRect().top < innerHeight / 2;

/** Write "Chapter 5, step 2 of 4" above the heading at which a step begins. */
function numberStep(stop) {
  const number = element("p", "kv-step");
  headingAt(stop.address).before(number);
  whenever(() => number.replaceChildren(`${stop.title}${isStopDone(stop) ? " ✓" : ""}`));
}

/** Fill `place` with the button that opens a step on its own page, and the link that skips it. */
function offerStep(stop, place, text, address) {
  place.className = "kv-ways";
  whenever(() => {
    const found = way(stop), advice = stop.step === "Repair" ? element("span", "kv-advice", stop.advice) : "";
    const isOnlyALook = stop.step === "Repair" && stop.chapter !== way().here.chapter;
    if (found.isDone) place.replaceChildren(linkTo(stop, "kv-skip", `${text} again`, address));
    else place.replaceChildren(advice, isOnlyALook ? link(address, "kv-on", text) : linkTo(stop, "kv-on", text, address), skipLink(found));
  });
}

const editorOf = (key) => `exercises/?chapter=${key}`;

/** Return a place for a button, above the commands for this exercise. */
function beforeCommands(key) {
  const isMeant = (block) => ["check", "watch"].some((command) => block.textContent.startsWith(`kvlab ${command} ${key} `));
  const place = element("p", "kv-ways");
  [...article.querySelectorAll(".highlight")].find(isMeant).before(place, element("p", "", "Or in a terminal:"));
  return place;
}

/** "Build it" is about the reader's own database. A reader with pieces learns at its top where their task is, or is asked. */
function offerTracks(build) {
  const { chapter } = build, key = MYDB[chapter - 1];
  const own = beforeCommands(key), question = element("p", "kv-ways kv-tracks"), pieces = element("div", ""), toPiece = element("p", "");
  const task = element("p", "", "You write the pieces, so your task is in ");
  task.append(link(new URL("#inside-our-database", location.href), "", "Inside our database"), ". The text below is for readers who grow their own.");
  pieces.append(task, toPiece);
  headingAt(build.address).after(question, pieces);
  question.append(...trackQuestion(() => (buildKey(chapter) === key ? own : toPiece).querySelector("a").focus({ preventScroll: true })));
  offerStep(build, own, "Write the code", editorOf(key));
  offerStep(build, toPiece, "Write the code", editorOf(chapter));
  whenever(() => {
    question.hidden = track() !== "undecided";
    pieces.hidden = track() !== "pieces";
    own.hidden = own.nextElementSibling.hidden = track() !== "mydb";
  });
  const further = link(editorOf(chapter), "kv-skip", "Write this piece in your browser");
  for (const event of ["click", "auxclick"]) further.addEventListener(event, keepDefaultTrack);
  beforeCommands(chapter).append(further);
}

/** Offer the next step above the picture of the next bad day. */
function offerWayOut(last) {
  const card = article.querySelector(".kv-next-day"), place = element("p", "kv-ways kv-way-out");
  card.before(place);
  const backup = backupOffer();
  whenever(() => {
    const { following, beyond } = way(last), on = nextLink(null, following);
    const skip = beyond ? linkTo(beyond, "kv-skip", `Skip to ${beyond.name}`) : "";
    place.replaceChildren(following?.advice ? element("span", "kv-advice", following.advice) : "", on, skip);
    if (isStopDone(buildOf(last.chapter))) place.append(backup);
    const { href } = card.querySelector("a");
    card.hidden = href !== on.href && href.endsWith("/lesson/"); // two ways on would be one too many
    card.classList.toggle("kv-also", href !== on.href);
  });
}

/** Learn is done when the reader has seen its guess, and then its last lines. */
function watchLearn(learn, nextHeading) {
  const guess = article.querySelector("[data-guess]"), end = nextHeading.previousElementSibling.previousElementSibling;
  let sawGuess = false;
  const watcher = new IntersectionObserver((seen) => {
    for (const { target, isIntersecting } of seen) {
      sawGuess ||= isIntersecting && target === guess;
      if (isIntersecting && target === end && sawGuess && !isStopDone(learn)) notePlace(learn.chapter, "learn");
    }
  });
  for (const part of [guess, end]) watcher.observe(part);
}

/** Return whether a reader who writes the pieces is at their task, which stands after the lesson's end. */
function isAtOwnPiece() {
  return track() === "pieces" && [...article.querySelectorAll(":scope > :is(h2, h3)")].findLast(isReached)?.id === "inside-our-database";
}

export function leadThroughLesson(chapter) {
  keepPlace(article);
  const stops = stopsOf(chapter), [learn, breakIt, build, repair] = stops, last = stops.at(-1);
  for (const stop of stops) numberStep(stop);
  if (MYDB[chapter - 1]) offerTracks(build);
  else offerStep(build, beforeCommands(chapter), "Write the code", editorOf(chapter));
  if (repair) offerStep(repair, article.querySelector("[data-case]"), "Open the case", `chapters/cases/${repair.key}/story/`);
  offerWayOut(last);
  watchLearn(learn, headingAt(breakIt.address));
  const current = () => ({ stop: stops.findLast(({ address }) => isReached(headingAt(address))) ?? learn, isPast: isReached(headingAt(last.ending)) });
  showBar(() => (isAtOwnPiece() ? { stop: build } : current()));
}

export function leadThroughCase(name) {
  const stop = stopOf(`${name} break`), { chapter } = stop, about = element("p", "kv-step");
  about.append(link(stopsOf(chapter).at(-1).address, "", `${stop.title} · ${ABOUT[chapter].system}`));
  article.querySelector("h1").before(about);
  article.querySelector("h1").after(element("p", "kv-advice", stop.advice));
  showBar(() => ({ stop }));
}

export function leadFromFinale() {
  numberStep(FINALE);
  const place = article.appendChild(element("p", "kv-ways kv-way-out"));
  whenever(() => {
    const { following } = way(FINALE);
    place.replaceChildren(element("span", "kv-advice", following?.advice), nextLink(null, following));
  });
  showBar(() => ({ stop: FINALE }));
}

/** The lab on a page is the tour of Learn, or with the reader's code the end of Build. */
export function leadFromTour() {
  const asked = new URLSearchParams(location.search);
  const stop = asked.has("mydb") ? buildOf(Number(asked.get("mydb"))) : stopOf(`${asked.get("stage")} ${asked.has("mine") ? "build" : "learn"}`);
  if (stop) showBar(() => ({ stop }));
}
