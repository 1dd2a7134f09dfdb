// Puts the path into a lesson, its page "Go further", the story of a case and the finale: each step's number, its button,
// and the way on.
import { ABOUT, MYDB } from "./chapters.js";
import { backupOffer } from "./exercises/backup.js";
import { followSteps } from "./header.js";
import { buildOf, FINALE, goTo, isStopDone, stopOf, stopsOf, way } from "./path.js";
import { buildKey, keepDefaultTrack, track, trackQuestion } from "./track.js";
import { link, linkTo, nextLink, skipLink, whenever } from "./ways.js";
import { notePlace } from "./work.js";

const article = document.querySelector("article");
const isReached = (heading) => heading.getBoundingClientRect().top < innerHeight / 2;
const editorOf = (key) => `exercises/?chapter=${key}`;

function element(tag, className, textContent = "") {
  return Object.assign(document.createElement(tag), { className, textContent });
}

function headingOf(stop) {
  const anchor = stop.address.split("#")[1];
  return anchor ? document.getElementById(anchor) : article.querySelector("h1");
}

/** Write "Chapter 5, step 2 of 4" above the heading at which a step begins. */
function numberStep(stop) {
  const number = element("p", "kv-step");
  headingOf(stop).before(number);
  whenever(() => number.replaceChildren(isStopDone(stop) ? `${stop.title} ✓` : stop.title));
}

/** Return a place for a button, at the end of the section with which this step begins. */
function endOfSection(stop) {
  const place = element("p", "kv-ways");
  article.querySelector(`#${headingOf(stop).id} ~ :is(h2, .kv-step)`).before(place);
  return place;
}

/** Fill `place` with the button that opens a step on its own page, and the link that skips it. */
function offerStep(stop, place, text, address) {
  place.className = "kv-ways";
  whenever(() => {
    const found = way(stop);
    if (found.isDone) {
      place.replaceChildren(linkTo(stop, "kv-quiet", `${text} again`, address));
      return;
    }
    const isRepair = stop.step === "Repair";
    const isOnlyALook = isRepair && stop.chapter !== way().here.chapter;
    const open = isOnlyALook ? link(address, "kv-main", text) : linkTo(stop, "kv-main", text, address);
    place.replaceChildren(isRepair ? element("span", "kv-advice", stop.advice) : "", open, skipLink(found));
  });
}

/** Link to the editor of the chapter's piece, above its commands. */
function offerPiece(chapter) {
  const open = link(editorOf(chapter), "kv-quiet", "Write this piece in your browser");
  for (const event of ["click", "auxclick"]) open.addEventListener(event, keepDefaultTrack);
  const place = element("p", "kv-ways");
  place.append(open);
  const blocks = [...article.querySelectorAll(".highlight")];
  const commands = blocks.find((block) => block.textContent.match(`^kvlab (check|watch) ${chapter} `));
  commands.before(place);
}

/** Return the note for a reader who writes the pieces: their task isn't the one under "Build it". */
function noteOnPieces(build) {
  const task = element("p", "", "You write the pieces, so your task is in ");
  const section = link(new URL("../further/#inside-our-database", location.href), "", "Inside our database");
  task.append(section, ". The text below is for readers who grow their own.");
  const button = element("p", "");
  offerStep(build, button, "Write the code", editorOf(build.chapter));
  const note = element("div", "");
  note.append(task, button);
  return note;
}

/** Offer the reader's own database or the piece, whichever they write. If that isn't known, ask. */
function offerTracks(build) {
  const key = MYDB[build.chapter - 1];
  const own = endOfSection(build);
  offerStep(build, own, "Write the code", editorOf(key));
  const pieces = noteOnPieces(build);
  const focusChosen = () => {
    const chosen = buildKey(build.chapter) === key ? own : pieces;
    chosen.querySelector(".kv-ways a").focus({ preventScroll: true });
  };
  const question = element("p", "kv-ways kv-tracks");
  question.append(...trackQuestion(focusChosen));
  headingOf(build).after(question, pieces);
  whenever(() => {
    question.hidden = track() !== "undecided";
    pieces.hidden = track() !== "pieces";
    own.hidden = track() !== "mydb";
  });
}

/** Repair begins with the section "Real systems", and its button stands in the next one. */
function offerCase(repair) {
  const plan = element("p", "kv-advice", "First you see how real systems do it. Then you ");
  plan.append(link(new URL("#repair-it", location.href), "", "repair a bug"), " yourself.");
  headingOf(repair).after(plan);
  const story = `chapters/cases/${repair.key}/story/`;
  offerStep(repair, article.querySelector("[data-case]"), "Open the case", story);
}

/** Offer the next step below the picture of the next bad day. */
function offerWayOut(last) {
  const card = article.querySelector(".kv-next-day");
  const nextDay = card.querySelector("a");
  const place = card.appendChild(element("p", "kv-ways kv-way-out"));
  const backup = backupOffer();
  nextDay.addEventListener("click", () => {
    const { following } = way(last);
    if (following) goTo(following);
  });
  whenever(() => {
    const { following, beyond } = way(last);
    const next = nextLink(null, following);
    place.replaceChildren(element("span", "kv-advice", following?.advice), next);
    if (following?.advice && beyond) place.append(linkTo(beyond, "kv-quiet", `Skip to ${beyond.name}`));
    if (isStopDone(buildOf(last.chapter))) place.append(backup);
    nextDay.closest("ul").hidden = nextDay.href !== next.href; // two ways on would be one too many
  });
}

/** Return the button to the step after this one, with these links behind it. */
function wayOnFrom(last, ...links) {
  const place = element("p", "kv-ways kv-way-out");
  whenever(() => {
    const { following } = way(last);
    const advice = element("span", "kv-advice", following?.advice);
    place.replaceChildren(advice, nextLink(null, following), ...links);
  });
  return place;
}

/** Learn is done when the reader has seen its guess, and then its last lines. */
function watchLearn(learn, nextHeading) {
  const guess = article.querySelector("[data-guess]");
  let end = nextHeading.previousElementSibling;
  while (end.matches(".kv-step") || !end.offsetHeight) end = end.previousElementSibling;
  let sawGuess = false;
  const watcher = new IntersectionObserver((changes) => {
    for (const { target } of changes.filter((change) => change.isIntersecting)) {
      sawGuess ||= target === guess;
      if (target === end && sawGuess && !isStopDone(learn)) notePlace(learn.chapter, "learn");
    }
  });
  watcher.observe(guess);
  watcher.observe(end);
}

/** Return whether a reader who writes the pieces is at their task. */
function isAtOwnPiece() {
  const headings = [...article.querySelectorAll(":scope > h2")];
  return track() === "pieces" && headings.findLast(isReached)?.id === "inside-our-database";
}

/** Note what print.css writes on paper: the lesson's address, and which figures have left their start. */
function prepareForPrint() {
  article.dataset.address = location.origin + location.pathname;
  for (const figure of article.querySelectorAll("[data-figure]")) {
    const notePlay = () => figure.toggleAttribute("data-played", true);
    for (const event of ["pointerup", "keydown"]) figure.addEventListener(event, notePlay);
  }
}

export function leadThroughLesson(chapter) {
  prepareForPrint();
  const stops = stopsOf(chapter);
  const [learn, breakIt, build, repair] = stops;
  for (const stop of stops.slice(1)) numberStep(stop);
  if (MYDB[chapter - 1]) offerTracks(build);
  else offerStep(build, endOfSection(build), "Write the code", editorOf(chapter));
  if (repair) offerCase(repair);
  offerWayOut(stops.at(-1));
  watchLearn(learn, headingOf(breakIt));
  followSteps(() => stops.findLast((stop) => isReached(headingOf(stop))) ?? learn);
}

export function leadThroughFurther(chapter) {
  prepareForPrint();
  const last = stopsOf(chapter).at(-1);
  if (MYDB[chapter - 1]) offerPiece(chapter);
  article.append(wayOnFrom(last, link(last.ending, "kv-quiet", "Back to the lesson")));
  followSteps(() => (isAtOwnPiece() ? buildOf(chapter) : undefined), last);
}

export function leadThroughCase(name) {
  const stop = stopOf(`${name} break`);
  const heading = article.querySelector("h1");
  heading.before(element("p", "kv-step", `${stop.title} · ${ABOUT[stop.chapter].system}`));
  // Otherwise the lesson has said this already.
  if (stop.againAfter) {
    const advice = element("p", "kv-ways");
    advice.append(element("span", "kv-advice", stop.advice), skipLink(way(stop)));
    heading.after(advice);
  }
  followSteps(() => stop);
}

export function leadFromFinale() {
  article.insertBefore(wayOnFrom(FINALE), document.getElementById("go-further"));
  followSteps(() => FINALE);
}
