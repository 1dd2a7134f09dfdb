// The one layout of Build, Repair, projects and the workbench. Its styles are in editor.css.
// The code is on the left. Verdict, task and picture are on the right. A phone has task, code and verdict in one column.
import { NOT_SAVED } from "../work.js";
import { button } from "./button.js";
import { Debugger } from "./debugger/debugger.js";
import "./earlier.js";
import { editorIn, mark } from "./editor.js";

export const SIDE_BY_SIDE = matchMedia("(min-width: 1000px)"); // as in editor.css

export const CHANGED = "You've changed the code since it passed.";

const MARKUP = `<div class="kv-split">
  <div class="kv-heading"><p class="kv-step"></p></div>
  <div class="kv-code-side">
    <div class="kv-file">
      <span class="kv-file-name"></span><span class="kv-kept"></span>
      <kv-earlier hidden></kv-earlier>
      <button type="button" class="kv-quiet kv-over" disabled>Reset my code</button>
    </div>
    <div class="kv-editor"></div>
    <ol class="kv-printed-code"></ol>
    <div class="kv-toolbar">
      <span class="kv-editor-keys"><kbd>Enter</kbd> starts typing, <kbd>Esc</kbd> leaves</span>
    </div>
  </div>
  <div class="kv-result-side">
    <div class="kv-verdict-bar"><p class="kv-said kv-verdict" role="status">Loading the editor …</p></div>
    <div class="kv-pane" role="group" aria-label="Task and result" tabindex="0">
      <details class="kv-brief" open><summary>Your task</summary><div></div></details>
      <div class="kv-room"></div>
    </div>
  </div></div>
  <div class="kv-editor-foot"></div>
  <dialog class="kv-confirm" aria-labelledby="kv-question"><p id="kv-question"></p>
    <form method="dialog">
      <button class="kv-reset" value="">No</button> <button class="kv-main" value="yes"></button>
    </form>
  </dialog>`;

/**
 * The base class of <kv-exercise> and <kv-workbench>. A subclass has
 *   run()         what Ctrl-Enter does
 *   edited()      the reader has changed the code
 *   startOver()   what "Reset my code" does
 *   engine        the Python that runs the code
 *   runButton     if it can start live servers
 */
export class Layout extends HTMLElement {
  $(selector) {
    return this.querySelector(selector);
  }

  layOut() {
    const headline = document.querySelector("article h1");
    headline.querySelector(".headerlink")?.remove();
    this.headlineText = headline.lastChild; // the anchors of old links stand before it
    this.titleEnding = document.title.slice(this.headlineText.length); // the site's name
    this.innerHTML = MARKUP;
    const toCode = button("kv-quiet kv-to-code", "Go to the code", () => this.showCodeAndVerdict());
    this.$(".kv-heading").append(headline, toCode);
    this.$(".kv-over").addEventListener("click", () => this.startOver());
    SIDE_BY_SIDE.addEventListener("change", () => this.placeTask());
    this.placeTask();
  }

  placeTask() {
    if (SIDE_BY_SIDE.matches) this.$(".kv-pane").prepend(this.$(".kv-brief"));
    else this.$(".kv-heading").after(this.$(".kv-brief"));
  }

  /** Add a button below the code. It's disabled until `enableButtons`. */
  addButton(kind, label, onclick) {
    const added = button(kind, label, onclick);
    added.disabled = true;
    this.$(".kv-editor-keys").before(added);
    return added;
  }

  enableButtons() {
    for (const one of this.querySelectorAll(":is(.kv-code-side, .kv-experiment, .kv-editor-foot) button"))
      one.disabled = false;
  }

  /** Write the headline, which is also the tab's title, and the small line above it. */
  showHeadline(above, headline) {
    this.$(".kv-step").replaceChildren(above);
    this.headlineText.data = headline;
    document.title = headline + this.titleEnding;
  }

  // -- the code ----------------------------------------------------------------------------------

  /** Put the editor in its place, after `loadEditor`. */
  openEditor() {
    this.editor = editorIn(this.$(".kv-editor"), () => this.run());
    this.editor.on("change", () => this.isWriting || this.edited());
    addEventListener("beforeprint", () => this.listCodeForPrint());
  }

  /** The editor only draws the lines in view, so paper gets a copy of the whole file. */
  listCodeForPrint() {
    const lines = this.editor.getValue().trimEnd().split("\n");
    const items = lines.map((textContent) => Object.assign(document.createElement("li"), { textContent }));
    this.$(".kv-printed-code").replaceChildren(...items);
  }

  /** Put a text into the editor. Ctrl-Z undoes it. */
  write(text) {
    this.isWriting = true;
    if (text !== this.editor.getValue()) this.editor.setValue(text, -1);
    this.isWriting = false;
  }

  /** Show a text that the reader didn't ask for here. Ctrl-Z must not replace it, because that would be saved. */
  load(text) {
    if (text === this.editor.getValue()) return;
    this.write(text);
    this.editor.session.getUndoManager().reset();
  }

  showSaved(isSaved) {
    this.$(".kv-kept").textContent = isSaved ? "✓ Saved in this browser" : NOT_SAVED;
  }

  /** Ask before something that the reader may regret. */
  confirm(question, yes) {
    const dialog = this.$(".kv-confirm");
    dialog.querySelector("p").textContent = question;
    dialog.querySelector("[value=yes]").textContent = yes;
    dialog.returnValue = "";
    dialog.showModal();
    return new Promise((resolve) => {
      dialog.addEventListener("close", () => resolve(dialog.returnValue === "yes"), { once: true });
    });
  }

  // -- task and result ---------------------------------------------------------------------------

  get task() {
    return this.$(".kv-brief > div");
  }

  /** Write the line above the result. A verdict has an `outcome`: "passed", "failed" or "next". */
  say(text, outcome = "") {
    this.$(".kv-verdict").textContent = text;
    this.$(".kv-verdict-bar").dataset.outcome = outcome;
  }

  /** Draw a run of this text in the pane, and into the editor. The `engine` has its record. */
  showRun(view, text, engine = this.engine) {
    const { editor } = this;
    this.debugger ??= new Debugger({ engine, editor, isEditorInView: () => SIDE_BY_SIDE.matches });
    this.debugger.engine = engine;
    this.debugger.open(this.$(".kv-room"), view, text);
  }

  /** Say why this text can't run. */
  showProblem(problem, line, text) {
    this.closeRun();
    this.say(problem, "failed");
    if (text === this.editor.getValue()) mark(this.editor, line, problem);
  }

  /** The reader has ended live servers that didn't answer. Their controls are gone. */
  showStopped(why) {
    this.closeRun();
    this.say(why);
    this.runButton.focus();
  }

  closeRun() {
    this.debugger?.close();
  }

  /** Bring a new run into view. On a phone, the editor gives way: the run has its own lines. */
  revealRun({ expectsLines = false } = {}) {
    this.foldTask();
    const hasLines = expectsLines || Boolean(this.debugger.view?.frame);
    if (hasLines && !SIDE_BY_SIDE.matches && !this.editor.isFocused())
      this.$(".kv-result-side").scrollIntoView();
  }

  /** Scroll the page so that the code and the verdict are both in view. */
  showCodeAndVerdict() {
    if (SIDE_BY_SIDE.matches) scrollTo(0, 0);
    else this.$(".kv-code-side").scrollIntoView();
  }

  /** Make room for a result. On a phone, the task stays open: the code below it would jump. */
  foldTask() {
    if (SIDE_BY_SIDE.matches) this.$(".kv-brief").open = false;
    this.$(".kv-pane").scrollTop = 0;
  }

  /** On a phone, the task stands above the code. A reader who has scrolled past it stays at the code. */
  changeTask(change) {
    const top = () => this.$(".kv-code-side").getBoundingClientRect().top;
    const before = top();
    change();
    if (scrollY && before < innerHeight / 2) scrollBy({ top: top() - before, behavior: "instant" });
  }

  /** Scroll to a part that the reader has asked for. Next to the code, only its pane scrolls. */
  reveal(part, block = "nearest") {
    const pane = this.$(".kv-pane");
    if (SIDE_BY_SIDE.matches)
      pane.scrollTop += part.getBoundingClientRect().top - pane.getBoundingClientRect().top;
    else part.scrollIntoView({ block });
  }
}
