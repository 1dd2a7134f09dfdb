// Where a player can go from the game: the link below it, and what the page itself offers after a win.
import { downloadWork } from "../exercises/backup.js";
import { ROOT, way } from "../path.js";
import { linkTo, nextLink, skipLink } from "../ways.js";
import { hasNextStep } from "./autoplay.js";
import { button, element, link } from "./elements.js";
import { addressOf, storyOf, withMoves } from "./game-address.js";
import { shareButton } from "./game-share.js";

/** The classes of the one main action, and of all others. */
export const MAIN = "kv-offer kv-main-action kv-main", LINK = "kv-small-link kv-quiet";
/** The page's own offer that closes the game next to an editor. */
export const TO_YOUR_CODE = "repair";

/** Return the link below the game, or "". A lesson goes on right there, so it needs none that skips. */
export function linkBelow(game) {
  const { stop, level } = game;
  const isInLesson = !game.closest("[data-levels]") && !level.first.code;
  return isInLesson ? link(addressOf(level.name), "", "This level on its own page") : skipLink(way(stop));
}

const editorOf = ({ number }) => new URL(`exercises/?chapter=${number}`, ROOT);

/** Return the main action of a level that has nothing more to show. */
export function wayOn({ isAtEditor, level, stop, session }) {
  if (isAtEditor) return button({ id: TO_YOUR_CODE, enabled: true }, MAIN, "Back to your code");
  if (level.first.code) return link(editorOf(level), MAIN, session.hasRepair ? "Edit your repair →" : "Now repair it →");
  return nextLink(stop, way(stop).following, MAIN);
}

/** Return the small links that the page adds to those of the game's view. */
export function otherWays(game) {
  const { view } = game;
  if (hasNextStep(view) || view.phase === "searching") return [];
  const isWon = view.phase === "won";
  const download = isWon && game.winTrouble && Object.assign(element("button", LINK, "Download my work"), { type: "button", onclick: downloadWork });
  const links = game.isAtEditor ? [] : [skip(game), ...otherLevels(game)];
  return [...links, isWon && !game.isOnRepair && share(game), download].filter(Boolean);
}

function skip({ view, level, stop, session }) {
  const canSkip = ["won", "failed", "defending"].includes(view.phase) && !view.is_finished;
  if (!canSkip) return null;
  if (level.first.code) return link(editorOf(level), LINK, session.hasRepair ? "Edit your repair" : "Skip to Repair");
  const { following } = way(stop);
  return following && linkTo(following, LINK, `Skip to ${following.chapter === stop.chapter ? following.step : `chapter ${following.chapter}`}`);
}

function otherLevels(game) {
  const { view, levels, level: { number, second, first } } = game, to = (other, label) => other && link(addressOf(other.name), LINK, label);
  if (first.code) return [];
  if (view.leads_to) return [to(levels.find(({ name }) => name === view.leads_to), `Play level ${view.leads_to}`)];
  const harder = (view.phase === "won" || view.is_finished) && !second && levels.find((other) => other.number === number && other.second);
  const next = view.is_finished && game.closest("[data-levels]") && levels.find((other) => other.number > number && !other.second);
  return [to(harder, "Harder level"), to(next, "Next level")];
}

/** A friend gets the game's own page, also if this game stands in a lesson. A case has only its story. */
function share(game) {
  const { name, first } = game.level, page = first.code ? storyOf(name) : addressOf(name);
  return shareButton(withMoves(page, game.moves), LINK, game.$(".kv-game-notice"));
}
