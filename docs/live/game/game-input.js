// Turns taps, clicks and keys into presses on the game's offers. An offer is any element with `data-offer`.

/** The key of each tool, as in a terminal. */
export const TOOL_KEYS = { undo: "u", again: "r", hint: "h", mine: "m" };
const PAGE_KEYS = ["n", "p", ".", ","]; // with these, the site's theme turns to another page
const DOUBLE_TAP_MS = 400, DOUBLE_TAP_PX = 30;

/** Call `press` with each offer in `game` that the player chooses. */
export function listen(game, press) {
  ignoreSecondTaps(game);
  game.addEventListener("click", ({ target }) => press(target.closest("[data-offer]")));
  // The theme listens on the window, which hears of a key after the document.
  document.addEventListener("keydown", (event) => {
    if (event.ctrlKey || event.metaKey || event.altKey || event.defaultPrevented || !hasKeys(game, event.target)) return;
    const offer = offerFor(event, game);
    if (!offer && !PAGE_KEYS.includes(event.key)) return;
    event.stopPropagation();
    event.preventDefault();
    if (!event.repeat) press(offer);
  });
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
  if (/^[1-9]$/.test(key)) return game.querySelector(`.kv-offers [data-key="${key}"]`);
  if (key === "Escape") return game.querySelector('[data-offer="close"], [data-offer="stop"]');
  if (key === "Enter" || key === " ") return target.closest("[data-offer]:not(button)"); // a button clicks itself
  const tool = Object.keys(TOOL_KEYS).find((id) => TOOL_KEYS[id] === key);
  return tool && game.querySelector(`.kv-tools [data-offer="${tool}"]`);
}
