// The game's board in a dialog above the editor: for the run of a check, or for an attack on a case's repair.
import { CASES } from "../chapters.js";
import { element } from "../game/elements.js";
import { loadLevels } from "../game/game.js";

/** Return the checks' Python as a game's engine. It runs already, and there a loop over a set goes as in the check. */
const engineOf = (checker) => ({
  loading: { state: "ready", loaded: 0, total: 0 },
  watch: () => () => {},
  ask: async (_, asked, details = {}) => JSON.parse(await checker.ask("game", { asked, details: JSON.stringify(details) })),
  end: () => checker.stop("You stopped it."),
});

export class Board {
  constructor(checker, key) {
    Object.assign(this, { key, engine: engineOf(checker), game: Object.assign(element("kv-game"), { isAtEditor: true }) });
    const close = Object.assign(element("button", "kv-tool", "Back to the editor"), { type: "button", onclick: () => this.dialog.close() });
    this.dialog = Object.assign(element("dialog", "kv-game-dialog", close, this.game), { ariaLabel: "Your code on the board" });
    this.dialog.addEventListener("close", () => this.dialog.open || this.game.leave()); // the event comes a moment later
    this.game.addEventListener("done", () => this.dialog.close());
    document.querySelector("article").append(this.dialog);
  }

  /** Run this text on the board. `begins` is {attack: true}, or {failure} as a check returned it. If the level doesn't load, say so in `place`. */
  async show(text, begins, place) {
    const isCase = CASES.includes(this.key), repair = { engine: this.engine, text: () => text, begins };
    const levels = isCase ? await loadLevels(place, "cases") : [], level = levels.find(({ name }) => name === this.key);
    if ((isCase && !level) || this.dialog.open) return;
    this.dialog.showModal();
    if (isCase) this.game.open(level, levels, repair);
    else this.game.openFilm(this.key, repair);
    this.game.$(".kv-goal").focus();
  }
}
