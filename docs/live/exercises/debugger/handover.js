// Carries the scenario of a failure from the finale to the editor, within one tab. No address can set it.
import { ownName } from "../../storage.js";

const nameOf = (chapter) => ownName(`kvlab-failure-${chapter}`);

export function handOver(chapter, scenario) {
  try {
    sessionStorage.setItem(nameOf(chapter), scenario);
  } catch (error) {
    console.info(`the editor opens without this failure: ${error.message}`);
  }
}

/** Return that scenario once, or null. */
export function handedOver(chapter) {
  try {
    const scenario = sessionStorage.getItem(nameOf(chapter));
    sessionStorage.removeItem(nameOf(chapter));
    return scenario;
  } catch {
    return null; // then the finale couldn't store one either
  }
}
