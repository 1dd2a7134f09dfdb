// Stores a half-played game for each level. Only Python reads what is in a checkpoint (kvlab/game/saved/checkpoint.py).
// Of two tabs, the one that has played last counts. Each also has its own in the history: see game-address.js.
import { stored } from "../../storage.js";
import { tryToWrite } from "../../work.js";

const entry = ({ name }) => `kvlab-game-${name}`;

/** Return the checkpoint of a level, or "". */
export const storedCheckpoint = (level) => stored(entry(level)) ?? "";

/** Return whether the browser has stored it. */
export const storeCheckpoint = (level, checkpoint) => tryToWrite(entry(level), checkpoint);
