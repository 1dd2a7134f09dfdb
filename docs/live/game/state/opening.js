// The first turns of a level, as the site's build has recorded them (kvlab/web/publish/bundle/game_openings.py).

/** Return the value at this place, with all its parts. */
function valueAt(parts, place) {
  const part = parts[place];
  if (Array.isArray(part)) return part.map((inner) => valueAt(parts, inner));
  if (part === null || typeof part !== "object") return part;
  return Object.fromEntries(Object.entries(part).map(([name, inner]) => [name, valueAt(parts, inner)]));
}

/** Return the turn after these choices of offers, or null if it isn't recorded. They begin at the checkpoint, or else after the moves. */
export function turnAfter({ after, parts }, { moves, checkpoint }, choices) {
  const isStart = (place) => {
    const turn = parts[place];
    if (!checkpoint) return JSON.stringify(valueAt(parts, turn.moves)) === JSON.stringify(moves);
    return parts[turn.checkpoint] === checkpoint && !parts[parts[turn.view].hint] && parts[parts[turn.view].phase] === "playing"; // as Python restores it
  };
  const start = Object.keys(after).find(isStart); // the first such turn has no tip and no open menu
  const place = choices.reduce((before, offer) => after[before]?.[parts.indexOf(offer)], start);
  return place === undefined ? null : valueAt(parts, place);
}

/** Return the opening of a level. Without it, the game still works: each choice waits for Python. */
export async function loadOpening({ name }) {
  try {
    const found = await fetch(new URL(`../../openings/${name}.json`, import.meta.url));
    if (!found.ok) throw new Error(`the server answered ${found.status}`);
    return await found.json();
  } catch (error) {
    console.info(`the opening of level ${name} didn't load: ${error.message}`);
    return null;
  }
}
