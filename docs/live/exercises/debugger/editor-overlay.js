// Draws a run into the editor: marks, values, and folds over the code that took no part.
// None of it is in the document, so it can't be saved or copied. It needs the text that has run.
import { methodAt } from "./annotations.js";
import { InlineValues } from "./inline-values.js";

const FOLDED_MIN = 8; // lines. A short method costs little room, and may have the mistake

const range = (row, lastRow) => new ace.Range(row, 0, lastRow, Number.MAX_SAFE_INTEGER);

export class EditorOverlay {
  view = null;
  method = null; // the one that the slider is in
  erasers = []; // one for each marker and each sign in the gutter
  folds = [];

  /** `openValues` gets the annotation whose values were clicked, and `openMethod` a method whose name was. */
  constructor(editor, { openValues, openMethod }) {
    Object.assign(this, { editor, session: editor.session, values: new InlineValues(editor, openValues) });
    editor.on("click", (click) => {
      const method = this.methodNamedAt(click.getDocumentPosition());
      if (method) openMethod(method);
    });
    // The reader hasn't made these folds, and could delete their lines unseen. So they end with the first key.
    const unfold = () => this.hasFolds && this.keepingCursor(() => this.unfold());
    editor.commands.on("exec", unfold);
    editor.selection.on("changeSelection", () => {
      const selected = editor.getSelectionRange();
      if (this.folds.some((fold) => selected.containsRange(fold.range))) unfold();
    });
  }

  /** Begin with a new run, and show as many of its marked lines as fit. */
  open(view, annotations) {
    this.clear();
    this.view = view;
    this.draw(annotations);
    if (view.marked.length) this.fold();
    this.scrollToMostMarks(annotations);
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
      this.unfold();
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

  // -- folds -------------------------------------------------------------------------------------

  /** Fold what lies between the methods with marked lines, unless all those lines fit into the editor. */
  fold() {
    const { view, session } = this;
    const marked = view.marked.toSorted((a, b) => a.line - b.line);
    session.unfold();
    if (this.bottomOf(marked.at(-1)) - this.topOf(marked[0].line) <= this.height) return;
    const parts = marked.map((mark) => methodAt(view, mark.line) ?? mark);
    if (view.error_line) parts.push({ line: view.error_line, last_line: view.error_line });
    parts.sort((a, b) => a.line - b.line);
    let row = parts[0].last_line;
    for (const { line, last_line } of parts) {
      const count = line - 1 - row;
      if (count >= FOLDED_MIN) {
        const between = new ace.Range(row, 0, line - 2, session.getLine(line - 2).length);
        this.folds.push(session.addFold(`${count} more lines`, between));
      }
      row = Math.max(row, last_line);
    }
  }

  get hasFolds() {
    return this.session.getAllFolds().some((fold) => this.folds.includes(fold));
  }

  unfold() {
    if (this.hasFolds) this.session.unfold();
    this.folds = [];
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

  /** Scroll only if the statement isn't in view. */
  reveal(annotation) {
    const [top, scrolled] = [this.topOf(annotation.line), this.session.getScrollTop()];
    if (top < scrolled || this.bottomOf(annotation) > scrolled + this.height)
      this.session.setScrollTop(Math.max(0, top - this.height / 3));
  }

  /** The current line is always in view. Of the others, the more telling ones count more. */
  scrollToMostMarks(annotations) {
    const { view } = this;
    const first = annotations.find(({ isCurrent }) => isCurrent) ?? view.marked[0];
    if (!first) return;
    const fits = (top, one) => top <= this.topOf(one.line) && this.bottomOf(one) <= top + this.height;
    const score = (top) =>
      view.marked.reduce((sum, mark, rank) => sum + (fits(top, mark) ? 1 / (rank + 4) : 0), 0);
    const lines = [first, ...view.marked].flatMap(({ line }) => [methodAt(view, line)?.line ?? line, line]);
    const tops = [...lines.map((line) => this.topOf(line)), this.bottomOf(first) - this.height];
    tops.unshift(this.topOf(first.line) - this.height / 2); // if they all count the same, it's in the middle
    const best = tops.filter((top) => fits(top, first)).sort((a, b) => score(b) - score(a))[0];
    this.session.setScrollTop(Math.max(0, best ?? this.topOf(first.line)));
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
