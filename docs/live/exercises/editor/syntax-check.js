// Marks a syntax error before the reader presses Check. kvlab/web/syntax_check.py compiles the text.
// It uses none of Ace's annotations. Those are one list, and it belongs to `mark` in editor.js.
import { element } from "../../game/elements.js";

const PAUSE_MS = 600; // after the last key, until Python is asked
const UNFINISHED_MS = 3000; // more time for a statement that the reader may still be writing

class SyntaxCheck {
  version = 0; // counts the changes of the text

  constructor(editor, engine) {
    Object.assign(this, { editor, engine });
    this.notice = element("div", "kv-syntax");
    this.notice.setAttribute("aria-live", "polite");
    editor.container.after(this.notice);
    editor.on("change", () => this.restart());
    editor.on("blur", () => this.show());
    editor.selection.on("changeCursor", () => this.cursorRow === this.typedRow || this.show());
    this.restart();
  }

  get cursorRow() {
    return this.editor.getCursorPosition().row;
  }

  restart() {
    this.version++;
    this.waiting = null; // the error that is known, but not shown yet
    this.erase?.();
    this.after(PAUSE_MS, () => this.ask());
  }

  after(ms, work) {
    clearTimeout(this.timer);
    this.timer = setTimeout(work, ms);
  }

  /** Ask only an idle Python. A request would start one that isn't loaded, or hide that one is stuck. */
  async ask() {
    const { editor, engine, version } = this;
    const isChoosingName = editor.completer?.activated;
    if (!engine.isIdle() || isChoosingName) return this.after(PAUSE_MS, () => this.ask());
    const error = await this.firstError(editor.getValue());
    if (!error || version !== this.version) return;
    this.waiting = error;
    this.typedRow = this.cursorRow;
    // An unfinished statement is an error in its own line or further down, as a `try` without its `except` is.
    const mayBeUnfinished = editor.isFocused() && error.line - 1 >= this.typedRow;
    if (mayBeUnfinished) this.after(UNFINISHED_MS, () => this.show());
    else this.show();
  }

  async firstError(text) {
    try {
      return await this.engine.ask("syntax", "first_error", { text });
    } catch {
      // Thousands of operators in a row overflow the browser's stack. That Python could never check again.
      if (this.engine.isIdle()) this.engine.end("Python couldn't read your code");
      return null;
    }
  }

  show() {
    if (!this.waiting) return;
    const { editor, notice } = this;
    const { session } = editor;
    const range = this.rangeOf(this.waiting);
    const { row, column } = range.start;
    const link = element(
      "button",
      "",
      element("b", "", `Syntax error in line ${row + 1}: `),
      this.waiting.message,
    );
    link.addEventListener("click", () => {
      editor.gotoLine(row + 1, column, false);
      editor.focus();
    });
    this.waiting = null;

    const showsCursor = editor.isRowFullyVisible(this.cursorRow);
    notice.replaceChildren(link);
    editor.resize(); // the notice has taken some of its height
    if (showsCursor && editor.isFocused()) editor.renderer.scrollCursorIntoView();
    const marker = session.addMarker(range, "kv-syntax-underline", "text");
    session.addGutterDecoration(row, "kv-syntax-line");
    this.erase = () => {
      notice.replaceChildren();
      session.removeMarker(marker);
      session.removeGutterDecoration(row, "kv-syntax-line");
      this.erase = null;
    };
  }

  /** Return the line from the error on, with one character at least. */
  rangeOf({ line, column }) {
    const { session } = this.editor;
    const row = Math.min(line, session.getLength()) - 1;
    const end = Math.max(session.getLine(row).trimEnd().length, 1);
    return new ace.Range(row, Math.min(column, end) - 1, row, end);
  }
}

export const addSyntaxCheck = (editor, engine) => new SyntaxCheck(editor, engine);
