// The buttons of the editor's page. Their kinds are in buttons.css.
import { element } from "../game/elements.js";

export function button(kind, label, onclick) {
  return Object.assign(element("button", kind, label), { type: "button", onclick });
}

/** Make a button the main one of the screen, or an ordinary one. */
export function setMain(target, isMain) {
  target.classList.toggle("kv-main", isMain);
  target.classList.toggle("kv-reset", !isMain);
}
