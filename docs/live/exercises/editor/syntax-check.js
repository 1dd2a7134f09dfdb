// Marks a syntax error, or else each undefined name, before the reader presses Check. kvlab/web/syntax_check.py finds them.
// It uses none of Ace's annotations. Those are one list, and it belongs to `mark` in editor.js.
import { getFile, listOfFiles } from "../../engine/download.js";
import { element } from "../../game/elements.js";

const PAUSE_MS = 600; // after the last key, until Python is asked
const UNFINISHED_MS = 3000; // more time for a statement that the reader may still be writing

/** Return the packed pyflakes, in base64. */
async function downloadPyflakes() {
  const { files } = await listOfFiles();
  const bytes = new Uint8Array(await getFile(files["editor.zip"]));
  return btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(""));
}

const syntaxError = ({ line, column, message }) => ({ line, column, title: "Syntax error", message });
const undefinedName = ({ line, column, name }) => ({
  line,
  column,
  title: "Undefined name",
  message: `'${name}'`,
  name,
});

class SyntaxCheck {
  version = 0; // counts the changes of the text
  hasTyped = false; // until then, pyflakes isn't loaded: the reader may want to check at once

  constructor(editor, engine) {
    Object.assign(this, { editor, engine });
    this.notice = element("div", "kv-syntax");
    this.notice.setAttribute("aria-live", "polite");
    editor.container.after(this.notice);
    editor.on("change", () => {
      this.hasTyped ||= editor.isFocused();
      this.restart();
    });
    editor.on("blur", () => this.show());
    editor.selection.on("changeCursor", () => this.cursorRow === this.typedRow || this.show());
    this.restart();
  }

  get cursorRow() {
    return this.editor.getCursorPosition().row;
  }

  restart() {
    this.version++;
    this.waiting = null; // the mistakes that are known, but not shown yet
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
    const mistakes = await this.mistakesIn(editor.getValue());
    if (version !== this.version) return;
    if (!mistakes) return this.installPyflakes();
    if (!mistakes.length) return;
    this.waiting = mistakes;
    this.typedRow = this.cursorRow;
    if (editor.isFocused() && mistakes.some((one) => this.mayBeUnfinished(one)))
      this.after(UNFINISHED_MS, () => this.show());
    else this.show();
  }

  /** An unfinished statement is an error in its own line or further down, as a `try` without its `except` is. */
  mayBeUnfinished({ line, name }) {
    return name ? line - 1 === this.typedRow : line - 1 >= this.typedRow;
  }

  /** Return null if Python lacks pyflakes. A new worker does, also after Stop. */
  async mistakesIn(text) {
    const error = await this.askPython("first_error", { text });
    if (error) return [syntaxError(error)];
    if (error === undefined || !this.hasTyped) return [];
    const names = await this.askPython("undefined_names", { text });
    return names === null ? null : (names ?? []).map(undefinedName);
  }

  /** Return undefined if Python has failed. */
  async askPython(method, details) {
    try {
      return await this.engine.ask("syntax", method, details);
    } catch {
      // Thousands of operators in a row overflow the browser's stack. That Python could never check again.
      if (this.engine.isIdle()) this.engine.end("Python couldn't read your code");
    }
  }

  /** The page downloads it, so Python stays free for a check meanwhile. After a failure, the next key tries again. */
  async installPyflakes() {
    const { version } = this;
    this.pyflakes ??= downloadPyflakes();
    try {
      const archive = await this.pyflakes;
      if (this.engine.isIdle() && !(await this.engine.ask("syntax", "install", { archive }))) return;
    } catch (error) {
      this.pyflakes = null;
      return console.info(`The editor marks no undefined names: ${error.message}`);
    }
    if (version === this.version) this.after(0, () => this.ask());
  }

  show() {
    if (!this.waiting) return;
    const { editor, notice } = this;
    const { session } = editor;
    const [first, ...others] = this.waiting;
    const ranges = this.waiting.map((one) => this.rangeOf(one));
    const { row, column } = ranges[0].start;
    const link = element(
      "button",
      "",
      element("b", "", `${first.title} in line ${row + 1}: `),
      first.message,
      others.length ? ` (and ${others.length} more)` : "",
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
    const markers = ranges.map((range) => session.addMarker(range, "kv-syntax-underline", "text"));
    const rows = new Set(ranges.map(({ start }) => start.row));
    for (const one of rows) session.addGutterDecoration(one, "kv-syntax-line");
    this.erase = () => {
      notice.replaceChildren();
      for (const marker of markers) session.removeMarker(marker);
      for (const one of rows) session.removeGutterDecoration(one, "kv-syntax-line");
      this.erase = null;
    };
  }

  /** Return a name's place, or the line from an error on, with one character at least. */
  rangeOf({ line, column, name }) {
    const { session } = this.editor;
    const row = Math.min(line, session.getLength()) - 1;
    if (name) return new ace.Range(row, column - 1, row, column - 1 + name.length);
    const end = Math.max(session.getLine(row).trimEnd().length, 1);
    return new ace.Range(row, Math.min(column, end) - 1, row, end);
  }
}

export const addSyntaxCheck = (editor, engine) => new SyntaxCheck(editor, engine);
