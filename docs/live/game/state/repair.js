// The reader's repair of a case, for the game on the page of its story.
import { Engine } from "../../engine/engine.js";
import { kept } from "../../work.js";

let engine = null;

/**
 * Return the `repair` for a Session, or null if this browser has none. It runs in a Python of its own, which has the
 * whole standard library and can be ended. Its text comes from the editor's storage, never from an address.
 */
export function storedRepair({ number, first }) {
  if (!first.code || kept(number).text === undefined) return null;
  engine ??= new Engine({});
  return { engine, text: () => kept(number).text };
}
