// Draws a run into the editor: its marks, and the values of one call.
// None of it is in the document, so it can't be saved or copied. It needs the text that has run.
import { methodAt } from "./annotations.js";
import { InlineValues } from "./inline-values.js";

const range = (row, lastRow) => new ace.Range(row, 0, lastRow, Number.MAX_SAFE_INTEGER);

export class EditorOverlay {
  view = null;
  method = null; // the one that the slider is in
  erasers = []; // one for each marker and each sign in the gutter

  /** `openValues` gets the annotation whose values were clicked, and `openMethod` a method whose name was. */
  constructor(editor, { openValues, openMethod }) {
    Object.assign(this, { editor, session: editor.session, values: new InlineValues(editor, openValues) });
    editor.on("click", (click) => {
      const method = this.methodNamedAt(click.getDocumentPosition());
      if (method) openMethod(method);
    });
  }

  /** Begin with a new run, and scroll to its current call. */
  open(view, annotations) {
    this.clear();
    this.view = view;
    this.draw(annotations);
    const current = annotations.find(({ isCurrent }) => isCurrent) ?? view.marked[0];
    if (current) this.reveal(current, { always: true });
  }

  /** Draw a run again, while the reader is typing. */
  reopen(view, annotations) {
    this.view = view;
    this.keepingCursor(() => this.draw(annotations));
  }

  draw(annotations) {
    const current = annotations.find(({ isCurrent }) => isCurrent);
    const method = current && methodAt(this.view, current.line);
    if (method) this.session.unfold(range(method.line - 1, method.last_line - 1));
    for (const erase of this.erasers.splice(0)) erase();
    for (const annotation of annotations) this.markLine(annotation);
    for (const one of this.view.methods) this.addMarker(this.nameOf(one), "kv-method-name", "text");
    this.values.show(annotations, { keepsRoom: method === this.method });
    this.method = method;
  }

  clear() {
    this.keepingCursor(() => {
      for (const erase of this.erasers.splice(0)) erase();
      this.values.show([]);
    });
    this.view = null;
  }

  // -- marks -------------------------------------------------------------------------------------

  markLine({ line, last_line, isMarked, isCurrent }) {
    const isError = line <= this.view.error_line && this.view.error_line <= last_line; // that has its own color
    const kinds = [isMarked && "kv-marked-line", isCurrent && "kv-current-line"].filter(Boolean);
    for (const kind of kinds) {
      if (!isError) this.addMarker(range(line - 1, last_line - 1), kind, "fullLine");
      this.session.addGutterDecoration(line - 1, `${kind}-number`);
      this.erasers.push(() => this.session.removeGutterDecoration(line - 1, `${kind}-number`));
    }
  }

  addMarker(where, kind, type) {
    const marker = this.session.addMarker(where, kind, type);
    this.erasers.push(() => this.session.removeMarker(marker));
  }

  nameOf({ name, line }) {
    const column = this.session.getLine(line - 1).indexOf(`def ${name}`) + "def ".length;
    return new ace.Range(line - 1, column, line - 1, column + name.length);
  }

  methodNamedAt({ row, column }) {
    return this.view?.methods.find((method) => this.nameOf(method).contains(row, column));
  }

  // -- scrolling ---------------------------------------------------------------------------------

  /** Return how far below the top of the file a line begins, in pixels. */
  topOf(line) {
    return this.session.documentToScreenRow(line - 1, 0) * this.editor.renderer.lineHeight;
  }

  /** Return where a statement ends, with its values. */
  bottomOf({ last_line }) {
    return this.topOf(last_line) + this.session.getRowLength(last_line - 1) * this.editor.renderer.lineHeight;
  }

  get height() {
    return this.editor.container.clientHeight;
  }

  /** Center the statement's method, unless it's in view. If it's too long, only the statement counts. */
  reveal(statement, { always = false } = {}) {
    const method = methodAt(this.view, statement.line) ?? statement;
    const part = this.bottomOf(method) - this.topOf(method.line) <= this.height ? method : statement;
    const [top, bottom, scrolled] = [this.topOf(part.line), this.bottomOf(part), this.session.getScrollTop()];
    if (always || top < scrolled || bottom > scrolled + this.height)
      this.session.setScrollTop(Math.max(0, (top + bottom - this.height) / 2));
  }

  /** The line in which the reader types must not jump when the rows above it change. */
  keepingCursor(change) {
    if (!this.view) return change();
    const line = this.editor.getCursorPosition().row + 1;
    const before = this.topOf(line) - this.session.getScrollTop();
    change();
    this.session.setScrollTop(Math.max(0, this.topOf(line) - before));
  }
}
