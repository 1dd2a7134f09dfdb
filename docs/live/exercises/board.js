// The game's board next to the editor: for an attack on a case's repair.
import { element } from "../game/elements.js";
import { loadLevels } from "../game/game.js";
import { mark } from "./editor.js";
import { button } from "./button.js";

/** Return whether the editor has the code of this view, line by line. */
function isInEditor(code, editor) {
  const lines = code.lines.map((words) => words.map(([word]) => word).join(""));
  return lines.every((line, row) => line.trim() === editor.session.getLine(row).trim());
}

export class Board {
  /** `page` is the <kv-exercise> in whose pane it stands. */
  constructor(page) {
    this.page = page;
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

  /** Play the attack on the editor's code. When the reader leaves the board, the focus goes back to the `opener`. */
  async open(opener) {
    const { page, game } = this;
    const text = page.editor.getValue();
    const levels = await loadLevels(page.$(".kv-room"), "cases");
    const level = levels.find(({ name }) => name === page.chapter);
    if (!level || page.checking) return;
    this.opener = opener;
    this.place.hidden = false;
    game.open(level, levels, { engine: page.engine, text: () => text, begins: { attack: true } });
    game.$(".kv-goal").focus({ preventScroll: true });
    page.reveal(this.place);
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
