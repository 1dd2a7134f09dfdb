// The button that gives a winner the link to their game.
import { element } from "./game-drawing.js";

/** Return a button that copies this address. `said` shows what became of it. */
export function shareButton(address, kind, said) {
  async function copy() {
    const field = Object.assign(element("input"), { readOnly: true, value: address, ariaLabel: "The link to your win" });
    try {
      await navigator.clipboard.writeText(address);
      said.replaceChildren("Link copied. Your friend can watch your win, and then play.");
    } catch {
      said.replaceChildren("Copy this link for your friend: ", field); // the browser allows no clipboard, as over plain HTTP
      field.select();
    }
  }
  return Object.assign(element("button", kind, "Share"), { ariaLabel: "Share your win", type: "button", onclick: copy });
}
