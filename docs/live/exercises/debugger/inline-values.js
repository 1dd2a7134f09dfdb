// Puts the values of each line into the editor: next to the line if they fit there, or else in a row below it.
import { drawValues, OTHER_CALL } from "./annotations.js";

const LETTER_PX = 7.6; // of a value, in the font of debugger.css
const GAP_LETTERS = 2;
const CUT_MIN = 18; // letters. With less room, a value is left out instead of cut
const INDENT_MAX = 12; // letters. Deeper values would have no room on a phone

const lettersOf = (texts) => texts.reduce((sum, text) => sum + text.length + GAP_LETTERS, 0);

/** Return the first parts: those that have this much room, and one that the stylesheet cuts. */
function fitting(parts, room) {
  return parts.filter((_, at) => at === 0 || lettersOf(parts.slice(0, at)) + CUT_MIN <= room);
}

export class InlineValues {
  widgets = new Map(); // by row

  /** `open` gets the annotation whose values were clicked. */
  constructor(editor, open) {
    Object.assign(this, { editor, open });
    editor.renderer.on("resize", () => this.width === this.room || this.redraw());
  }

  get room() {
    return this.editor.renderer.scroller.clientWidth;
  }

  /** Keep the widgets that stay the same: the editor measures each new one. */
  show(annotations) {
    const withValues = annotations.filter(({ parts }) => parts.length);
    const wanted = new Map(withValues.map((one) => [one.last_line - 1, one]));
    const { widgetManager } = this.editor.session;
    for (const [row, widget] of this.widgets) {
      if (JSON.stringify(widget.annotation) === JSON.stringify(wanted.get(row))) continue;
      widgetManager.removeLineWidget(widget);
      this.widgets.delete(row);
    }
    this.width = this.room;
    for (const [row, annotation] of wanted) {
      if (this.widgets.has(row)) continue;
      const widget = { row, annotation, el: this.draw(annotation), fixedWidth: true };
      this.widgets.set(row, widgetManager.addLineWidget(widget));
    }
  }

  redraw() {
    const annotations = [...this.widgets.values()].map(({ annotation }) => annotation);
    this.show([]);
    this.show(annotations);
  }

  draw(annotation) {
    const { left, parts, isBeside } = this.layOut(annotation);
    const values = drawValues({ ...annotation, parts });
    values.classList.toggle("kv-is-beside", isBeside);
    values.classList.toggle("kv-is-one-row", !annotation.isCurrent);
    Object.assign(values.style, { marginLeft: `${left}px`, maxWidth: `${this.width - left}px` });
    values.title = "Click to see the variables in full";
    values.addEventListener("click", () => this.open(annotation));
    const widget = document.createElement("div");
    widget.ariaHidden = "true"; // the excerpt has the same, for screen readers and keyboards
    widget.append(values);
    return widget;
  }

  /** Next to its line, a marked one needs room for all of its values, and another one for the first. */
  layOut({ line, last_line, parts, when, isMarked, isCurrent, isOtherCall, isNearby }) {
    const { session, renderer } = this.editor;
    const roomFrom = (left) =>
      (this.width - left) / LETTER_PX - lettersOf([when, isOtherCall && OTHER_CALL].filter(Boolean));
    const columnAt = (row, letter) =>
      session.documentToScreenColumn(row - 1, session.getLine(row - 1).search(letter));
    const end = (columnAt(last_line, /$/) + GAP_LETTERS) * renderer.characterWidth;
    const isHead = /^\s*(async )?def /.test(session.getLine(line - 1));
    const needed = isMarked || isCurrent || isHead ? parts : parts.slice(0, 1);
    if (lettersOf(needed) <= roomFrom(end)) return { left: end, parts: needed, isBeside: true };
    if (isNearby) return { left: end, parts: roomFrom(end) < CUT_MIN ? [] : needed, isBeside: true }; // it gets no row
    const left = Math.min(INDENT_MAX, columnAt(line, /\S|$/)) * renderer.characterWidth;
    return { left, parts: isCurrent ? parts : fitting(needed, roomFrom(left)), isBeside: false };
  }
}
