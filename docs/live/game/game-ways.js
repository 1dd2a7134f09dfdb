// Where a player can go from the game: the links below it, and what the page itself offers after a win.
import { downloadWork } from "../exercises/backup.js";
import { ROOT, way } from "../path.js";
import { nextLink, skipLink } from "../ways.js";
import { element, link } from "./elements.js";
import { addressOf, storyOf, withMoves } from "./game-address.js";
import { shareButton } from "./game-share.js";

const WAY_ON = "kv-offer kv-way-on";

export function linksBelow(game) {
  const { stop, level } = game, hasOwnPage = !game.closest("[data-levels]") && !level.first.code;
  const links = [skipLink(way(stop)), hasOwnPage && link(addressOf(level.name), "", "This level on its own page"), link(addressOf(), "", "All levels")];
  return links.filter(Boolean).flatMap((one) => [" · ", one]).slice(1);
}

/** Return the links and buttons that follow the offers of the game's view. */
export function waysOn(game) {
  const { phase, text, defense } = game.view;
  const sawCure = phase === "cure" && text; // only its last step has a text
  if (!["won", "failed"].includes(phase) && !sawCure && !defense?.is_done) return [];
  const ways = game.isAtEditor ? [] : nextSteps(game);
  if (phase === "won" && !game.isOnRepair) ways.push(share(game));
  if (game.stored.trouble) ways.push(Object.assign(element("button", "kv-offer", "Download my work"), { type: "button", onclick: downloadWork }));
  return ways;
}

function nextSteps(game) {
  const { level, levels, stop, session } = game, { number, second, first } = level;
  if (first.code) return [link(new URL(`exercises/?chapter=${number}`, ROOT), WAY_ON, session.hasRepair ? "Edit your repair →" : "Now repair it →")];
  const harder = !second && levels.find((other) => other.number === number && other.second);
  const next = game.closest("[data-levels]") && levels.find((other) => other.number > number && !other.second);
  return [
    nextLink(stop, way(stop).following, WAY_ON),
    harder && link(addressOf(harder.name), "kv-offer kv-extra", "A harder level"),
    next && link(addressOf(next.name), "kv-offer kv-extra", "Next level"),
  ].filter(Boolean);
}

/** A friend gets the game's own page, also if this game stands in a lesson. A case has only its story. */
function share(game) {
  const { name, first } = game.level, page = first.code ? storyOf(name) : addressOf(name);
  return shareButton(withMoves(page, game.inAddress.moves), game.$(".kv-game-notice"));
}
