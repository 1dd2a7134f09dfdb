// Puts the path into a lesson, and into the story of a case: the number of each step, its button, and the way to the next.
import { ABOUT } from "./chapters.js";
import { backupOffer } from "./exercises/backup.js";
import { isStopDone, stopOf, stopsOf, way } from "./path.js";
import { keepPlace } from "./place.js";
import { link, linkTo, nextLink, showBar, skipLink, whenever } from "./ways.js";
import { isDone, notePlace } from "./work.js";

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

/** Offer the next step above the picture of the next bad day. */
function offerWayOut(last) {
  const card = article.querySelector(".kv-next-day"), place = element("p", "kv-ways kv-way-out");
  card.before(place);
  const backup = backupOffer();
  whenever(() => {
    const { following, beyond } = way(last), on = nextLink(null, following);
    const skip = beyond ? linkTo(beyond, "kv-skip", `Skip to ${beyond.name}`) : "";
    place.replaceChildren(following?.advice ? element("span", "kv-advice", following.advice) : "", on, skip);
    if (isDone(last.chapter, "build")) place.append(backup);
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

export function leadThroughLesson(chapter) {
  keepPlace(article);
  const stops = stopsOf(chapter), [learn, breakIt, build, repair] = stops, last = stops.at(-1);
  for (const stop of stops) numberStep(stop);
  const commands = [...article.querySelectorAll(".highlight")].find((block) => block.textContent.startsWith(`kvlab check ${chapter} `));
  offerStep(build, commands.insertAdjacentElement("beforebegin", element("p", "")), "Write the code", `exercises/?chapter=${chapter}`);
  commands.before(element("p", "", "Or in a terminal:"));
  if (repair) offerStep(repair, article.querySelector("[data-case]"), "Open the case", `chapters/cases/${repair.key}/story/`);
  offerWayOut(last);
  watchLearn(learn, headingAt(breakIt.address));
  const current = () => ({ stop: stops.findLast(({ address }) => isReached(headingAt(address))) ?? learn, isPast: isReached(headingAt(last.ending)) });
  showBar(current);
}

export function leadThroughCase(name) {
  const stop = stopOf(`${name} break`), { chapter } = stop, about = element("p", "kv-step");
  about.append(link(stopsOf(chapter).at(-1).address, "", `${stop.title} · ${ABOUT[chapter].system}`));
  article.querySelector("h1").before(about);
  article.querySelector("h1").after(element("p", "kv-advice", stop.advice));
  showBar(() => ({ stop }));
}

/** The lab on a page is the tour of Learn, or with the reader's code the end of Build. */
export function leadFromTour() {
  const asked = new URLSearchParams(location.search), stop = stopOf(`${asked.get("stage")} ${asked.has("mine") ? "build" : "learn"}`);
  if (stop) showBar(() => ({ stop }));
}
