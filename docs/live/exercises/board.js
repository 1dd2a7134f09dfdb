// The game's board next to the editor: for a run that fails, or for an attack on a case's repair.
import { CASES } from "../chapters.js";
import { element } from "../game/elements.js";
import { loadLevels } from "../game/game.js";
import { mark } from "./editor.js";
import { button, SIDE_BY_SIDE } from "./layout.js";

/** Return whether the editor has the code of this view, line by line. */
function isInEditor(code, editor) {
  const lines = code.lines.map((words) => words.map(([word]) => word).join(""));
  return lines.every((line, row) => line.trim() === editor.session.getLine(row).trim());
}

export class Board {
  /** `page` is the <kv-exercise> or <kv-workbench> in whose pane it stands. The `engine` runs the reader's code. */
  constructor(page, engine = page.checker.engine) {
    this.page = page;
    this.engine = engine;
    this.game = Object.assign(element("kv-game"), { isAtEditor: true });
    const close = button("kv-quiet", "Close the board", () => this.leave());
    this.place = Object.assign(element("div", "kv-editor-board", close, this.game), { hidden: true });
    page.$(".kv-room").before(this.place);
    this.game.addEventListener("done", () => this.leave());
    this.game.addEventListener("shown", () => this.markLine());
    page.editor.on("change", () => this.markLine());
    document.addEventListener("keydown", ({ key, target, defaultPrevented }) => {
      if (key === "Escape" && !defaultPrevented && this.place.contains(target)) this.leave(); // the game comes first
    });
  }

  /**
   * Run this text, and return whether it has begun. `begins` is {attack: true}, {failure} as a check returned it, or
   * {run} as the workbench did.
   */
  async show(text, begins) {
    const { page, game } = this;
    const repair = { engine: this.engine, text: () => text, begins };
    const isCase = CASES.includes(page.chapter);
    const levels = isCase ? await loadLevels(page.$(".kv-room"), "cases") : [];
    const level = levels.find(({ name }) => name === page.chapter);
    if ((isCase && !level) || page.checking) return false;
    this.place.hidden = false;
    if (isCase) game.open(level, levels, repair);
    else game.openFilm(page.chapter ?? "workbench", repair);
    if (SIDE_BY_SIDE.matches) page.reveal(this.place);
    return true;
  }

  /** Lead the reader to the board. When they leave it, the focus goes back to the `opener`. */
  takeFocus(opener) {
    this.opener = opener;
    this.game.$(".kv-goal").focus({ preventScroll: true });
    this.page.reveal(this.place);
  }

  /** Mark the line that has just run in the editor. If that has other code by now, the board lists its own. */
  markLine() {
    if (this.place.hidden) return;
    const { code, picture } = this.game.view;
    const { editor } = this.page;
    const isSame = Boolean(code) && isInEditor(code, editor);
    this.place.classList.toggle("kv-marks-editor", isSame);
    mark(editor, isSame ? picture.ran?.line : 0, picture.said, "info");
  }

  close() {
    this.place.hidden = true;
    this.game.leave();
    mark(this.page.editor, 0);
  }

  leave() {
    const { page, opener } = this;
    this.close();
    page.$(".kv-pane").scrollTop = 0;
    (opener?.isConnected ? opener : page.checkButton).focus();
  }
}
