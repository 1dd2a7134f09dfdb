// Turns taps, clicks and keys into presses on the game's offers. An offer is any element with `data-offer`.
import { BACK, NEXT, PAUSE } from "./autoplay.js";

/** The key of each tool, as in a terminal. */
export const TOOL_KEYS = { undo: "u", again: "r", hint: "h", mine: "m" };
const REPLAY_KEYS = { " ": PAUSE, ArrowLeft: BACK, ArrowRight: NEXT };
const PAGE_KEYS = ["n", "p", ".", ","]; // with these, the site's theme turns to another page
const DOUBLE_TAP_MS = 400, DOUBLE_TAP_PX = 30;

/** Call `press` with each offer in `game` that the player chooses. */
export function listen(game, press) {
  ignoreSecondTaps(game);
  ignoreLateSteps(game);
  game.addEventListener("click", ({ target }) => press(target.closest("[data-offer]")));
  // The theme listens on the window, which hears of a key after the document.
  document.addEventListener("keydown", (event) => {
    if (event.ctrlKey || event.metaKey || event.altKey || event.defaultPrevented || !hasKeys(game, event.target)) return;
    const offer = offerFor(event, game);
    const isLate = game.autoplay.hasJustEnded && event.key === " "; // it would scroll the page
    if (!offer && !isLate && !PAGE_KEYS.includes(event.key)) return;
    event.stopPropagation();
    event.preventDefault();
    if (!event.repeat) offer?.dispatchEvent(new MouseEvent("click", { bubbles: true, cancelable: true })); // it may be a link
  });
}

/** Drop a press that was meant for a step of a replay, if the replay has ended just before. */
function ignoreLateSteps(game) {
  const drop = (event) => {
    if (!game.autoplay.hasJustEnded || !event.target.closest(".kv-offers, .kv-tools") || event.target.dataset.offer === BACK) return;
    event.stopPropagation();
    event.preventDefault();
  };
  game.addEventListener("click", drop, { capture: true });
}

/** Drop the second half of a double tap or click, if the first half has put something else under the finger. */
function ignoreSecondTaps(game) {
  let last = null, isTouch = false;
  game.addEventListener("pointerdown", ({ pointerType }) => {
    isTouch = pointerType !== "mouse";
  });
  game.addEventListener(
    "click",
    (event) => {
      if (!event.detail) return; // it came from a key
      const { timeStamp, clientX, clientY } = event, offer = event.target.closest("[data-offer]")?.dataset.offer;
      const isNear = last && timeStamp - last.timeStamp < DOUBLE_TAP_MS && Math.hypot(clientX - last.clientX, clientY - last.clientY) < DOUBLE_TAP_PX;
      const isSecond = isTouch ? isNear : event.detail > 1; // not all phones count taps
      const isOnServer = event.target.closest(".kv-on-server"); // one wipe, and not two
      if (isSecond && last?.offer && (offer !== last.offer || isOnServer)) {
        event.stopPropagation();
        event.preventDefault();
      } else last = { timeStamp, clientX, clientY, offer };
    },
    { capture: true },
  );
}

/** Return whether keys are meant for the game: it has the focus, or the reader looks at it and types nowhere else. */
function hasKeys(game, focused) {
  const elsewhere = focused.closest("input:not([type=radio], [type=checkbox]), textarea, select, dialog, .kv-figure, .md-search");
  if (elsewhere && !elsewhere.contains(game)) return false;
  const { top, bottom, height } = game.getBoundingClientRect(), seen = Math.min(bottom, innerHeight) - Math.max(top, 0);
  return game.contains(focused) || seen > Math.min(height, innerHeight) / 2;
}

function offerFor({ key, target }, game) {
  if (/^[1-9]$/.test(key)) return game.querySelector(`.kv-game-hand [data-key="${key}"]`);
  if (key === "Escape") return game.querySelector('[data-offer="close"], [data-offer="stop"]');
  const hasOwnUse = target.closest(key === " " ? "button, summary, input" : ".kv-code-lines, input");
  const control = !hasOwnUse && game.querySelector(`.kv-control[data-offer="${REPLAY_KEYS[key]}"]`);
  if (control) return control;
  if (key === "ArrowLeft" && !hasOwnUse && ["solution", "cure", "replay", "failed"].includes(game.view.phase)) return toolOf(game, BACK);
  if (key === "Enter" || key === " ") return target.closest("[data-offer]:not(button)"); // a button clicks itself
  const tool = Object.keys(TOOL_KEYS).find((id) => TOOL_KEYS[id] === key);
  return tool && toolOf(game, tool);
}

const toolOf = (game, id) => game.querySelector(`.kv-tools [data-offer="${id}"]`);
