// The line below the game that says how far Python has loaded, or what to do if it didn't.
import { shared } from "../engine/engine.js";
import { megabytes } from "../text.js";
import { element } from "./game-drawing.js";

/** Say what went wrong, next to a button that calls `retry`. */
export function showFailure(line, error, retry) {
  const didntLoad = `The game didn't load: ${shared.loading.error}. Check your connection, or reload the page.`;
  const why = shared.loading.state === "failed" ? didntLoad : `The game has stopped: ${error}.`;
  line.replaceChildren(element("span", "", why), Object.assign(element("button", "kv-tool", "Try again"), { type: "button", onclick: retry }));
}

/** Show the progress of the download. `what` is what the player waits for, or "" if they can play on. */
export function showProgress(line, what) {
  const { state, loaded, total } = shared.loading;
  const bar = Object.assign(element("progress"), { max: total || 1, value: loaded });
  const amount = element("span", "", state === "loading" && total > 0 && `${megabytes(loaded)} of ${megabytes(total)} MB`, bar);
  amount.setAttribute("aria-hidden", "true"); // or a screen reader would read out each number
  const doing = what ? `${what} waits for the database` : "You can play while the database loads";
  const words = state === "loading" ? `${doing}: ` : `${doing} … `;
  if (line.firstChild?.textContent === words) line.lastChild.replaceWith(amount);
  else line.replaceChildren(words, amount);
}
