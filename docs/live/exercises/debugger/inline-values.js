// Puts the values of each line into the editor: next to the line if they fit there, or else in a row below it.
import { element } from "../../game/elements.js";
import { drawValues } from "./annotations.js";

const LETTER_PX = 7.6; // of a value, in the font of debugger.css
const GAP_LETTERS = 2;
const INDENT_MAX = 12; // letters. Deeper values would have no room on a phone

const lettersOf = (texts) => texts.reduce((sum, text) => sum + text.length + GAP_LETTERS, 0);

/**
 * The values are in a layer of their own, and the editor only leaves room for them. If they were its line widgets,
 * it would lay out the page for each of them, and draw all its lines again, at each step of the slider.
 */
export class InlineValues {
  // The excerpt has the same, for screen readers and keyboards.
  layer = Object.assign(element("div", "kv-value-layer"), { ariaHidden: "true" });
  drawn = new Map(); // by row: an annotation, and its element
  spacers = new Map(); // by row: an empty line widget

  /** `open` gets the annotation whose values were clicked. */
  constructor(editor, open) {
    Object.assign(this, { editor, open, width: editor.renderer.scroller.clientWidth });
    editor.container.append(this.layer);
    editor.renderer.on("resize", () => this.followWidth());
    editor.renderer.on("afterRender", () => this.place());
  }

  /** With `keepsRoom`, no spacer shrinks. So the code stands still while the reader steps through a method. */
  show(annotations, { keepsRoom = false } = {}) {
    const withValues = annotations.filter(({ parts }) => parts.length);
    const wanted = new Map(withValues.map((one) => [one.last_line - 1, one]));
    for (const [row, { annotation, values }] of this.drawn) {
      if (JSON.stringify(annotation) === JSON.stringify(wanted.get(row))) continue;
      values.remove();
      this.drawn.delete(row);
    }
    for (const [row, annotation] of wanted) {
      if (this.drawn.has(row)) continue;
      this.drawn.set(row, { annotation, values: this.layer.appendChild(this.draw(annotation)) });
    }
    this.makeRoom(keepsRoom);
    this.editor.renderer.updateFrontMarkers(); // the least that makes it render
  }

  /** If the font size changes too, the editor has its new width before it wraps its lines again. */
  followWidth() {
    const width = this.editor.renderer.scroller.clientWidth;
    const wrapLimit = this.editor.session.getWrapLimit();
    if (width === this.width && wrapLimit === this.wrapLimit) return;
    Object.assign(this, { width, wrapLimit });
    const annotations = [...this.drawn.values()].map(({ annotation }) => annotation);
    this.show([]);
    this.show(annotations);
  }

  /** Give each row of values a spacer of its height. */
  makeRoom(keepsRoom) {
    const { widgetManager } = this.editor.session;
    const below = [...this.drawn].filter(([, { values }]) => !values.matches(".kv-is-beside"));
    const heights = new Map(below.map(([row, { values }]) => [row, values.offsetHeight]));
    for (const [row, spacer] of this.spacers) {
      const spare = spacer.pixelHeight - (heights.get(row) ?? 0);
      if (spare === 0 || (keepsRoom && spare > 0)) continue;
      widgetManager.removeLineWidget(spacer);
      this.spacers.delete(row);
    }
    for (const [row, pixelHeight] of heights)
      if (!this.spacers.has(row)) this.spacers.set(row, widgetManager.addLineWidget({ row, pixelHeight }));
  }

  /** Move the values to the end of their lines, wherever the editor has drawn those. */
  place() {
    const { session, renderer } = this.editor;
    this.layer.style.translate = `${renderer.gutterWidth}px ${-renderer.scrollTop}px`;
    for (const [row, { values }] of this.drawn) {
      const screenRow = session.documentToScreenRow(row, 0) + session.getRowLineCount(row);
      values.style.top = `${screenRow * renderer.lineHeight}px`;
      values.style.visibility = session.getFoldAt(row, 0) ? "hidden" : "";
    }
  }

  draw(annotation) {
    const { left, isBeside } = this.layOut(annotation);
    const values = drawValues(annotation);
    values.classList.toggle("kv-is-beside", isBeside);
    Object.assign(values.style, { left: `${left}px`, maxWidth: `${this.width - left}px` });
    values.title = "Click to see the variables in full";
    values.addEventListener("click", () => this.open(annotation));
    return values;
  }

  layOut({ line, last_line, parts }) {
    const { session, renderer } = this.editor;
    const columnAt = (row, letter) =>
      session.documentToScreenColumn(row - 1, session.getLine(row - 1).search(letter));
    const end = (columnAt(last_line, /$/) + GAP_LETTERS) * renderer.characterWidth;
    if (lettersOf(parts) * LETTER_PX <= this.width - end) return { left: end, isBeside: true };
    const left = Math.min(INDENT_MAX, columnAt(line, /\S|$/)) * renderer.characterWidth;
    return { left, isBeside: false };
  }
}
