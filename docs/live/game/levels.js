// The page of the game: all levels with what the reader has won, and above them the level that its address names.
// Going to another level doesn't load the page again, so Python keeps running.
import { ABOUT } from "../chapters.js";
import { DAYS } from "../figures/days.js";
import { shared } from "../engine/engine.js";
import { element, shape } from "./game-drawing.js";
import { addressOf, storyOf } from "./game-address.js";
import { link } from "./elements.js";
import { loadLevels } from "./game.js";
import { isSecondWon, isWon } from "./state/wins.js";
import { drawSteps } from "../header.js";
import { stopOf } from "../path.js";
import { hasChangedSincePass, isDone } from "../work.js";
import { downloadWork, storageWarning } from "../exercises/backup.js";

const place = document.querySelector("[data-levels]"), title = document.title;
const loadingCases = loadLevels(element("div"), "cases"), levels = await loadLevels(place), cases = await loadingCases;
const firsts = levels.filter(({ second }) => !second), seconds = levels.filter(({ second }) => second);
const secondList = element("nav", "kv-levels"), caseList = element("nav", "kv-cases");
const game = element("kv-game"), tally = element("p", "kv-tally"), list = element("nav", "kv-levels");
const asked = () => new URLSearchParams(location.search).get("level");
const current = () => levels.find(({ name }) => name === asked());

function drawLevel(level) {
  const { number, name, second, first } = level, picture = shape(80, 64, DAYS[number - 1] ?? "");
  picture.classList.add("kv-stage");
  const won = second ? isSecondWon(number) : isWon(number);
  const state = element("small", "", [won && "✓ Won", second && "optional", `par ${first.par}`].filter(Boolean).join(" · "));
  const card = link(addressOf(name), won ? "kv-is-won" : "", picture, element("span", "", element("b", "", `${name}. ${first.title}`), " ", first.goal, " ", state));
  if (level === current()) card.setAttribute("aria-current", "page");
  return card;
}

/** A case begins with its story, so its card leads to that page. */
function drawCase({ number: name, first }, at) {
  const done = [isWon(name) && "✓ Broken", isDone(name, "build") && "✓ Repaired", hasChangedSincePass(name) && "Changed since it passed"].filter(Boolean);
  const state = element("small", "", [...done, ABOUT[at + 1].system, `chapter ${at + 1}`].join(" · "));
  return link(storyOf(name), isDone(name, "build") ? "kv-is-won" : "", element("span", "", element("b", "", first.title), " ", first.goal, " ", state));
}

/** Draw these levels into a list. The card that had the focus keeps it. */
function fill(place, shown) {
  const focused = [...place.children].indexOf(document.activeElement);
  place.replaceChildren(...shown.map(drawLevel));
  place.children[focused]?.focus({ preventScroll: true });
}

function showLevels() {
  drawSteps(current() && stopOf(`${current().number} break`));
  caseList.replaceChildren(...cases.map(drawCase));
  const won = firsts.filter(({ number }) => isWon(number)).length;
  const unknown = asked() !== null && !current() ? `There is no level "${asked()}". Choose one of these. ` : "";
  tally.textContent = `${unknown}You have won ${won} of ${firsts.length}.`;
  fill(list, firsts);
  fill(secondList, seconds);
}

/** Show what the address asks for. */
function follow() {
  const level = current();
  showLevels();
  game.hidden = !level;
  document.body.classList.toggle("kv-level-open", Boolean(level));
  document.title = level ? `Level ${level.name}: ${level.first.title} - ${title}` : title;
  if (!level) return;
  if (level === game.level) return game.remember();
  game.open(level, levels);
  game.load();
}

/** Go to the top of the page. On a low screen, go on until the whole level is in view. */
function scrollToGame() {
  scrollTo(0, 0);
  if (!game.hidden) game.scrollIntoView({ block: "nearest" });
}

function go(event) {
  const address = event.target.closest("a")?.href;
  if (!address?.startsWith(addressOf()) || event.ctrlKey || event.metaKey || event.shiftKey) return;
  event.preventDefault();
  if (address !== addressOf(asked())) history.pushState(null, "", address);
  follow();
  scrollToGame();
  (game.hidden ? list.firstChild : game.querySelector(".kv-goal")).focus({ preventScroll: true });
}

if (levels.length) {
  const said = element("span", "kv-moved"), download = element("button", "kv-reset", "Download my work");
  said.setAttribute("role", "status");
  download.addEventListener("click", () => said.replaceChildren(downloadWork()));
  document.body.classList.add("kv-all-levels");
  list.setAttribute("aria-label", "Levels");
  secondList.setAttribute("aria-label", "Second levels");
  const aboutSeconds = element("p", "kv-about-list", "Want more? These second levels are harder, and optional.");
  caseList.setAttribute("aria-label", "Cases");
  const aboutCases = element("p", "kv-about-list", cases.length ? "Each case is about a real system's bug. You cause it at Plum, and then you repair it." : "The cases didn't load. Reload the page to try again.");
  place.replaceChildren(game, tally, list, aboutSeconds, secondList, aboutCases, caseList, element("div", "kv-controls", download, said), storageWarning());
  place.addEventListener("click", go);
  game.addEventListener("won", showLevels);
  for (const event of ["storage", "pageshow"]) addEventListener(event, showLevels);
  addEventListener("popstate", follow);
  follow();
  if (!game.hidden) scrollToGame();
  if (game.hidden && !navigator.connection?.saveData) shared.start(); // while the reader chooses
}
