// Each page's entry: brings its figures to life. A lesson shows a still picture in
// <figure data-figure="NAME">. This replaces it with the element that plays the recording of that name, and
// later the real database.
import { addButtons } from "./figures/run.js";
import { keepPlace } from "./place.js";
import { changedShared } from "./storage.js";
import { takeTrackFromAddress } from "./track.js";

const here = new URL("./", import.meta.url);
const finale = document.querySelector("[data-finale]") && import("./exercises/finale.js");

/** Put the live element into a figure. If anything fails, the still picture stays. */
async function enliven(figure) {
  await finale; // it may put the reader's own shop in the figure's place
  if (!figure.isConnected) return;
  const name = figure.dataset.figure;
  const response = await fetch(new URL(`figures/recordings/${name}.json`, here));
  if (!response.ok) throw new Error(`there is no recording of the figure "${name}"`);
  const first = await response.json();
  await import(new URL(`figures/${first.element}.js`, here).href);
  const element = document.createElement(`kv-${first.element}`);
  element.name = name;
  element.first = first;
  figure.querySelector("img").hidden = true;
  figure.querySelector("figcaption").hidden = true; // it gives the answer away
  figure.prepend(element);
}

function lookForSharedWork() {
  if (changedShared().length) import("./shared-work.js").then(({ offerSharedWork }) => offerSharedWork());
}

takeTrackFromAddress();
lookForSharedWork();
addEventListener("focus", lookForSharedWork); // the reader may come from a tab that was open before an update
keepPlace(document.querySelector("article"));
Promise.allSettled([...document.querySelectorAll("[data-figure]")].map(enliven));
const guess = document.querySelector("[data-guess]");
if (guess) import("./figures/guess.js").then(({ askIn }) => askIn(guess));
const game = document.querySelector("[data-game]");
if (game) import("./game/game.js").then(({ playIn }) => playIn(game));
if (guess) import("./lesson.js").then(({ leadThroughLesson }) => leadThroughLesson(Number(guess.dataset.guess)));
else if (game) import("./lesson.js").then(({ leadThroughCase }) => leadThroughCase(game.dataset.game));
const continues = document.querySelector("[data-continues]")?.dataset.continues;
if (continues) import("./lesson.js").then(({ leadThroughFurther }) => leadThroughFurther(Number(continues)));
if (document.querySelector("[data-finale]")) import("./lesson.js").then(({ leadFromFinale }) => leadFromFinale());
if (document.querySelector("[data-levels]")) import("./game/levels.js");
if (document.querySelector("[data-lab]")) import("./lab/lab.js");
if (document.querySelector("[data-exercise]")) import("./exercises/exercise-page.js");
if (document.querySelector("[data-workbench]")) import("./exercises/workbench/workbench.js");
if (document.querySelector(".kv-days, .kv-map")) import("./figures/days.js");
if (document.querySelector(".kv-map")) import("./map.js");
if (document.querySelector("[data-parts]")) import("./progress.js");
addButtons(document.querySelector("article"));
if (document.querySelector("[data-offline]")) import("./offline/button.js");
