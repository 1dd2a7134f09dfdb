// The addresses of the game. A page keeps the moves of its game in its address, one `move` for each.
// The entry in the browser's history says that they are the reader's own. A reload and Back keep that entry, and a copy
// of the address doesn't. So moves that come with a link are for watching. The entry also has this tab's checkpoint.

/** Return the address of a level, such as 5 or "5b", or of all levels. */
export const addressOf = (name) => new URL(`../../game/${name ? `?level=${name}` : ""}`, import.meta.url).href;

export const storyOf = (name) => new URL(`../../chapters/cases/${name}/story/`, import.meta.url).href;

/** Return an address with these moves in place of those that it has. */
export function withMoves(address, moves) {
  const url = new URL(address);
  url.searchParams.delete("move");
  for (const move of moves) url.searchParams.append("move", move);
  return url.href;
}

/** Return the game in the page's address. */
export function gameInAddress() {
  const moves = new URLSearchParams(location.search).getAll("move");
  return { moves, isShared: moves.length > 0 && !history.state?.isOwnGame, checkpoint: history.state?.checkpoint ?? "" };
}

/** Put a game into the page's address. It adds no entry to the history, so Back leaves the game in one step. */
export function keepInAddress(game) {
  if (JSON.stringify(game) === JSON.stringify(gameInAddress())) return;
  history.replaceState({ isOwnGame: !game.isShared, checkpoint: game.checkpoint }, "", withMoves(location.href, game.moves));
}
