// Shows one run of the reader's code: a RunView of kvlab/web/debugger/schema.py. Its styles are in debugger.css.
// Python has the record. Each step of the slider asks it for a frame, and all parts show that frame.
import { drawMeasurement } from "../../figures/measurement.js";
import { element, update } from "../../game/elements.js";
import { button } from "../button.js";
import { escapeHtml } from "../../text.js";
import { annotationsOf } from "./annotations.js";
import { CallList } from "./call-list.js";
import { EditorBinding } from "./editor-binding.js";
import { drawExcerpt } from "./excerpt.js";
import { drawPrints } from "./prints.js";
import { SequenceDiagram } from "./sequence-diagram.js";

// Only pages that can show a run download its styles. They arrive long before Python does.
const href = new URL("debugger.css", import.meta.url).href;
document.head.append(Object.assign(element("link"), { rel: "stylesheet", href }));

const STALE =
  "You've changed the code since this run. These lines and values are those of the code that ran.";

const NAME_OR_VALUE = /`([^`]+)`| '[^']*'| &#34;.*?&#34;/g;

const FIRST_LINE = /^([^'"]*?)line (\d+)(.*)$/s; // and not within a quoted value

const CALLEES_MAX = 2; // buttons. The list of calls has the others
const WORDS_MAX = 45; // above the picture. With more, the context moves down

const MARKUP = `<div class="kv-run-top"><p class="kv-run-situation"></p>
  <h2 class="kv-run-headline" tabindex="-1"></h2>
  <div class="kv-run-notes"></div>
  <div class="kv-run-picture"></div>
  <div class="kv-recorded">
    <div class="kv-stepper">
      <button type="button" class="kv-reset kv-step-back" aria-label="Previous step"></button>
      <input type="range" min="0" aria-label="Step of the run">
      <button type="button" class="kv-reset kv-step-on" aria-label="Next step"></button>
      <span class="kv-run-time"></span>
    </div>
    <div class="kv-run-place"><p class="kv-run-said"></p><div class="kv-callees"></div></div>
    <p class="kv-run-trouble" role="status"></p>
  </div></div>
  <div class="kv-run-details">
    <details class="kv-excerpt kv-recorded"><summary>Your lines, with their values</summary><div></div></details>
    <div class="kv-run-prints"></div>
    <details class="kv-variables kv-recorded" open><summary></summary>
      <label><input type="checkbox"> Show all variables in full</label>
      <div class="kv-listing" role="group" aria-label="Variables" tabindex="0"></div>
      <button type="button" class="kv-quiet kv-record-more">Record more of this run</button></details>
  </div>
  <div class="kv-run-story"></div>
  <details class="kv-legend kv-recorded"><summary>How to read this</summary><ul>
    <li>In the picture, time goes down. A filled box is a change of what a server has. A dashed box is no change.</li>
    <li>The picture leaves out most background messages, and the answers that arrive in time.</li>
    <li>Marked lines led to the failure. Most of them are right, and the mistake may also be in another line.</li>
    <li>The triangle is where the slider stands. It doesn't point at the mistake.</li>
    <li>All values are those of one call. A gray one belongs to a line that ends later in that call.</li>
    <li>A value with a border is the result of its line. The others are values that the line has used or set.</li>
    <li>Click an arrow, a server, a value or the name of a method to see more.</li></ul></details>
  <p class="kv-spoken" aria-live="polite"></p>`;

/** Python puts names from the code into backticks. Within a quoted value, they are only letters. */
export function sentence(tag, kind, text) {
  const innerHTML = escapeHtml(text).replace(NAME_OR_VALUE, (all, name) =>
    name ? `<code>${name}</code>` : all,
  );
  return Object.assign(element(tag, kind), { innerHTML });
}

const areManyWords = (...texts) => texts.join(" ").split(" ").length > WORDS_MAX;
const hasManyWords = ({ headline, context, notes }) => areManyWords(headline, context[0], ...notes);

function drawListing(lines) {
  const listing = element("div", "kv-listing", lines.join("\n"));
  return lines.length ? Object.assign(listing, { tabIndex: 0, role: "group", ariaLabel: "Details" }) : "";
}

export class Debugger {
  element = Object.assign(element("section", "kv-debugger"), { innerHTML: MARKUP, ariaLabel: "This run" });
  view = null;

  /** The `engine` has the run. Without an `editor`, or unless it `isEditorInView`, the excerpt is open. */
  constructor({ engine, editor, isEditorInView = () => false }) {
    Object.assign(this, { engine, isEditorInView });
    this.slider = this.$("[type=range]");
    this.inFull = this.$("[type=checkbox]");
    this.calls = new CallList(this);
    this.$(".kv-run-details").append(this.calls.element);
    this.slider.addEventListener("input", () => this.goTo(this.slider.valueAsNumber));
    this.$(".kv-step-back").addEventListener("click", () => this.goTo(this.wanted.step - 1));
    this.$(".kv-step-on").addEventListener("click", () => this.goTo(this.wanted.step + 1));
    for (const type of ["input", "click"]) this.$(".kv-stepper").addEventListener(type, () => this.uncover());
    this.inFull.addEventListener("change", () => this.goTo(this.wanted.step, this.wanted.node));
    this.$(".kv-record-more").addEventListener("click", () => this.recordMore());
    this.$(".kv-excerpt").addEventListener("toggle", () => this.view?.frame && this.showExcerpt());
    this.binding = editor && new EditorBinding(editor, this.actions, () => this.followStaleness());
  }

  $(selector) {
    return this.element.querySelector(selector);
  }

  actions = {
    goTo: (step) => this.goTo(step),
    inspect: (node) => this.openVariables(this.wanted.step, node),
    openMethod: (method) => this.calls.open(method),
    openValues: (annotation) => this.openValues(annotation),
    openLine: (annotation) => this.openLine(annotation),
  };

  // -- a run -------------------------------------------------------------------------------------

  /** Show a run of this `text` in this `place`. */
  open(place, view, text) {
    this.close();
    Object.assign(this, { text, annotations: [] });
    this.inFull.checked = false;
    place.append(this.element);
    this.$(".kv-run-prints").replaceChildren(drawPrints(view.printed));
    this.placeExcerpt(!this.isEditorInView());
    this.show(view);
    requestAnimationFrame(() => this.announce(view.headline));
  }

  /** Replace a failure's first words with its whole view. A headline that stays keeps its size and its place. */
  complete(view, engine) {
    this.engine = engine;
    if (view.headline === this.view.headline) view.isLong = hasManyWords(this.view);
    else this.announce(view.headline);
    this.$(".kv-run-prints").replaceChildren(drawPrints(view.printed));
    this.show(view, { staysInPlace: this.binding?.hasMoved });
  }

  showWords(view) {
    const { situation = "", headline, context, notes, isLong = hasManyWords(view) } = view;
    const others = context.map((text) => sentence("p", "kv-run-context", text));
    const isFull = isLong || areManyWords(situation, headline, context[0]);
    const above = [...others.splice(0, isFull ? 0 : 1), ...notes.map((note) => this.drawNote(note))];
    this.$(".kv-run-situation").replaceChildren(...sentence("p", "", situation).childNodes);
    this.$(".kv-run-headline").replaceChildren(...sentence("p", "", headline).childNodes);
    this.$(".kv-run-headline").classList.toggle("kv-is-long", isLong);
    this.$(".kv-run-notes").replaceChildren(...above);
    this.$(".kv-run-story").replaceChildren(...others);
  }

  /** The first line that a note names leads there. */
  drawNote(text) {
    const [, before, line, after] = text.match(FIRST_LINE) ?? [];
    if (!line || !this.binding) return sentence("p", "kv-run-note", text);
    const link = button("kv-quiet", `line ${line}`, () => this.openLine({ step: null, line: Number(line) }));
    return element("p", "kv-run-note", sentence("span", "", before), link, sentence("span", "", after));
  }

  show(view, { staysInPlace = false } = {}) {
    this.view = view;
    this.showWords(view);
    for (const part of this.element.querySelectorAll(".kv-recorded")) part.hidden = !view.frame;
    this.diagram = view.diagram && !view.measurement && new SequenceDiagram(view.diagram, this.actions);
    const picture = view.measurement ? drawMeasurement(view.measurement) : this.diagram?.element;
    this.$(".kv-run-picture").replaceChildren(picture || drawListing(view.listing));
    this.$(".kv-record-more").hidden = !view.can_record_more;
    this.calls.offer(view);
    this.slider.max = view.steps - 1;
    if (view.frame) {
      this.wanted = { step: view.frame.step, node: "" };
      this.showFrame(view.frame);
      if (this.diagram) this.diagram.reveal({ withTheEnd: true });
    }
    this.binding?.open(view, this.text, this.annotations, staysInPlace);
    if (this.binding?.isStale) this.followStaleness();
  }

  /** Python has numbered the steps of a view anew. It stays the same object, because the page may come back to it. */
  rearrange(view, changes) {
    Object.assign(view, changes);
    if (view === this.view) this.show(view);
  }

  async recordMore() {
    const { view, text } = this;
    this.inFull.focus();
    this.$(".kv-record-more").hidden = true;
    this.$(".kv-run-said").textContent = "Recording. That can take as long as the check …";
    try {
      this.rearrange(view, await this.ask("record_more", { text, step: this.wanted.step }));
      if (view === this.view && view.frame) this.openValues(view.frame);
    } catch (error) {
      if (view !== this.view) return;
      this.showTrouble(error);
      this.reveal(this.$(".kv-run-trouble"));
    }
  }

  close() {
    this.binding?.close();
    this.view = null;
    this.element.remove();
  }

  reveal(part) {
    part.scrollIntoView({ block: "nearest" });
  }

  takeFocus() {
    this.$(".kv-run-headline").focus({ preventScroll: true });
  }

  ask(method, details) {
    return this.engine.ask("debugger", method, { run: this.view.id, ...details });
  }

  showTrouble(error) {
    this.$(".kv-run-trouble").textContent = error ? `That didn't work: ${error.message}` : "";
  }

  announce(text) {
    this.$(":scope > .kv-spoken").textContent = text;
  }

  // -- the slider --------------------------------------------------------------------------------

  /** Below Run's shop, the slider sticks to the pane's edge and covers the picture. The slider doesn't move. */
  uncover() {
    const { bottom } = this.$(".kv-run-picture").getBoundingClientRect();
    const { top } = this.$(".kv-run-top > .kv-recorded").getBoundingClientRect();
    if (bottom > top) this.element.closest(".kv-pane")?.scrollBy(0, bottom - top);
  }

  /** Go to a step, with the variables of this `node`. While Python answers, only the last wish counts. */
  goTo(step, node = "") {
    this.wanted = {
      step: Math.max(0, Math.min(this.view.steps - 1, step)),
      node,
      in_full: this.inFull.checked,
    };
    this.slider.value = this.wanted.step;
    this.moving ??= this.catchUp().finally(() => {
      this.moving = null;
    });
    return this.moving;
  }

  async catchUp() {
    for (let asked; this.view?.frame && asked !== this.wanted;) {
      const { frame: first } = this.view; // it tells this view and its steps from later ones
      asked = this.wanted;
      try {
        const frame = await this.ask("frame", asked);
        if (first === this.view?.frame) this.moveTo(frame);
      } catch (error) {
        if (first === this.view?.frame) this.showTrouble(error);
      }
    }
  }

  moveTo(frame) {
    this.showFrame(frame);
    if (document.activeElement !== this.slider) this.announce(this.slider.ariaValueText);
    this.binding?.show(this.annotations);
    if (this.diagram) this.diagram.reveal(); // it measures, so it comes after all changes
  }

  showFrame(frame) {
    this.frame = frame;
    this.annotations = annotationsOf(this.view, frame);
    this.showTrouble(null);
    this.slider.value = this.wanted.step;
    const current = this.annotations.find(({ isCurrent }) => isCurrent);
    const code = current && this.text.split("\n")[frame.line - 1].trim();
    const line = current ? ` Line ${frame.line}: ${code}. ${current.parts.join(", ")}` : "";
    this.slider.ariaValueText = `${frame.time}. ${frame.said}${line}`;
    update(this.$(".kv-run-time"), frame.time);
    const where = frame.line ? `${frame.node} is at line ${frame.line}. ` : "";
    update(this.$(".kv-run-said"), element("b", "", where), frame.said);
    this.showCallees(frame);
    if (this.diagram) this.diagram.show(frame);
    this.showVariables(frame.variables);
    this.showExcerpt();
  }

  showCallees({ step, callees }) {
    const offer = (name) => button("kv-quiet", `Go into ${name}`, () => this.stepInto(step, name));
    this.$(".kv-callees").replaceChildren(...callees.slice(0, CALLEES_MAX).map(offer));
  }

  async stepInto(step, name) {
    const { view } = this;
    this.$(".kv-step-on").focus({ preventScroll: true });
    this.$(".kv-callees").replaceChildren(); // a second press would name a step that has moved
    try {
      this.rearrange(view, await this.ask("step_into", { step, name }));
      this.announce(this.slider.ariaValueText);
    } catch (error) {
      this.showTrouble(error);
    }
  }

  // -- variables, and the excerpt ----------------------------------------------------------------

  showVariables({ title, groups }) {
    update(this.$(".kv-variables summary"), `Variables of ${title}`);
    const drawGroup = ({ title, rows, is_change }) => {
      const head = element("div", "kv-listing-title", title);
      return element(
        "div",
        is_change ? "kv-is-change" : "",
        head,
        ...rows.map((row) => element("div", "", row)),
      );
    };
    update(this.$(".kv-variables .kv-listing"), ...groups.map(drawGroup));
  }

  async openVariables(step, node) {
    this.$(".kv-variables").open = true;
    await this.goTo(step, node);
    this.reveal(this.$(".kv-variables"));
  }

  openValues({ step }) {
    this.inFull.checked = true;
    this.openVariables(step);
  }

  /** Go to a line of the excerpt. A constant has no step. */
  async openLine({ step, line }) {
    if (step !== null) await this.goTo(step);
    if (this.binding && !this.binding.isStale) this.binding.edit(line);
    else this.$(`.kv-line-number[aria-label="Line ${line}"]`)?.focus(); // the excerpt is drawn again
  }

  /** Old values have left the editor, so they stand here. */
  followStaleness() {
    if (!this.view.frame) return;
    this.placeExcerpt(this.binding.isStale || !this.isEditorInView());
    this.showExcerpt();
  }

  /** While the editor shows the same, it's closed, and comes last. */
  placeExcerpt(isNeeded) {
    const excerpt = Object.assign(this.$(".kv-excerpt"), { open: isNeeded });
    if (isNeeded) this.$(".kv-run-details").prepend(excerpt);
    else this.$(".kv-run-details").append(excerpt);
  }

  showExcerpt() {
    const [excerpt, isStale] = [this.$(".kv-excerpt"), Boolean(this.binding?.isStale)];
    excerpt.classList.toggle("kv-is-stale", isStale);
    const note = isStale ? [element("p", "kv-run-note", STALE)] : [];
    const blocks = excerpt.open ? drawExcerpt(this.view, this.annotations, this.text, this.actions) : [];
    excerpt.lastChild.replaceChildren(...note, ...blocks);
  }
}
