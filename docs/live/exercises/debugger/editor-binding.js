// Keeps a run and the editor together: it shows the overlay only while the editor has the text that has run.
// Above the editor, a row of buttons leads to the marked lines.
import { element } from "../../game/elements.js";
import { button } from "../button.js";
import { mark, markInPlace } from "../editor.js";
import { methodAt } from "./annotations.js";
import { EditorOverlay } from "./editor-overlay.js";

const WITHDRAWN = "You've changed the code, so its marks and values are gone.";

export class EditorBinding {
  jumps = Object.assign(element("div", "kv-jumps"), {
    hidden: true,
    role: "group",
    ariaLabel: "Marked lines",
  });
  view = null;
  isStale = false;

  /** `actions` are those of the Debugger. `staleChanged` hears when the text leaves the run's, or comes back. */
  constructor(editor, actions, staleChanged) {
    Object.assign(this, { editor, actions, staleChanged, overlay: new EditorOverlay(editor, actions) });
    editor.container.before(this.jumps);
    // This event comes before the editor has done its own part.
    editor.on("change", () => queueMicrotask(() => this.followEdit()));
  }

  /** Whether the reader has scrolled, or moved the cursor, since this view was opened. */
  get hasMoved() {
    return this.place !== this.openedAt;
  }

  get place() {
    return JSON.stringify([this.editor.session.getScrollTop(), this.editor.getCursorPosition()]);
  }

  /** The editor scrolls to the current call, unless it `staysInPlace`. */
  open(view, text, annotations, staysInPlace) {
    const { editor } = this;
    Object.assign(this, { view, text, annotations, isStale: editor.getValue() !== text });
    if (this.isStale) return this.withdraw();
    if (staysInPlace) return this.restoreInPlace();
    this.showJumps();
    editor.resize(); // the row of buttons has taken some of its room
    mark(editor, view.error_line, view.headline);
    if (view.frame) this.overlay.open(view, annotations);
    this.openedAt = this.place;
  }

  close() {
    if (!this.view) return;
    Object.assign(this, { view: null, isStale: false });
    this.jumps.hidden = true;
    this.editor.resize();
    this.withdraw();
  }

  /** Show another step of the same run. */
  show(annotations) {
    this.annotations = annotations;
    if (this.isStale) return;
    this.pressCurrentJump();
    this.overlay.draw(annotations);
    const current = annotations.find(({ isCurrent }) => isCurrent);
    if (current) this.overlay.reveal(current);
  }

  /** Put the cursor at the start of a line. */
  edit(line) {
    const { editor } = this;
    editor.gotoLine(line, editor.session.getLine(line - 1).search(/\S|$/), false);
    editor.container.scrollIntoView({ block: "nearest" });
    editor.focus();
  }

  /** Undo can bring the text back, and then its values return. */
  followEdit() {
    if (!this.view || this.isStale === (this.editor.getValue() !== this.text)) return;
    this.isStale = !this.isStale;
    if (this.isStale) this.withdraw();
    else this.restore();
    this.staleChanged();
  }

  /** The row of buttons stays, so the line in which the reader types doesn't move. */
  withdraw() {
    this.overlay.clear();
    mark(this.editor, 0);
    this.jumps.replaceChildren(element("span", "", WITHDRAWN));
  }

  restore() {
    this.showJumps();
    markInPlace(this.editor, this.view.error_line, this.view.headline);
    if (this.view.frame) this.overlay.reopen(this.view, this.annotations);
  }

  /** The row of buttons pushes the editor down. Scrolling as far keeps each line where it was. */
  restoreInPlace() {
    const { editor, jumps } = this;
    const height = jumps.offsetHeight;
    this.restore();
    editor.resize();
    editor.session.setScrollTop(editor.session.getScrollTop() + jumps.offsetHeight - height);
  }

  // -- the buttons -------------------------------------------------------------------------------

  showJumps() {
    const { marked } = this.view;
    const nameOf = ({ line }) => methodAt(this.view, line)?.name ?? "constant";
    const methods = [...new Set(marked.map(nameOf))].map((name) => {
      const lines = marked.filter((one) => nameOf(one) === name).sort((a, b) => a.line - b.line);
      return element("span", "kv-jumps-method", name, ...lines.map((one) => this.drawJump(one)));
    });
    this.jumps.replaceChildren(element("span", "", "Led to the failure:"), ...methods);
    this.jumps.hidden = !marked.length;
    this.pressCurrentJump();
  }

  /** A constant has no step. */
  drawJump(marked) {
    const { line, step } = marked;
    const onclick = () => (step === null ? this.overlay.reveal(marked) : this.actions.goTo(step));
    const jump = button("", String(line), onclick);
    jump.ariaLabel = `Line ${line}`;
    jump.dataset.line = line;
    return jump;
  }

  pressCurrentJump() {
    const current = this.annotations.find(({ isCurrent }) => isCurrent);
    for (const jump of this.jumps.querySelectorAll("[data-line]"))
      jump.ariaPressed = String(Number(jump.dataset.line) === current?.line);
  }
}
