// <kv-workbench>: the editor for a design of your own, which begins as one of the book's examples.
// A link can only name such an example. Any other code runs when the reader presses a button.
import { EXAMPLES as FINISHED, UNFINISHED } from "../../chapters.js";
import { element } from "../../game/elements.js";
import { ROOT } from "../../path.js";
import { designKey, keep, kept, watch } from "../../work.js";
import { backupOffer } from "../backup.js";
import { drawPrints } from "../debugger/prints.js";
import { extendEditor, loadEditor, mark } from "../editor.js";
import { button, setMain } from "../button.js";
import { CHANGED, Layout } from "../layout.js";
import { DAYS, taskOfDay } from "./days.js";
import { Runner } from "./runner.js";

const EXAMPLES = [...FINISHED, ...UNFINISHED];

const DAY_RESULTS = `<div class="kv-printed"></div>
  <details class="kv-day-lines" hidden><summary>The lines of this day</summary>
  <pre class="kv-explained" tabindex="0" aria-label="The lines of this day"></pre></details>`;

const hasWork = (name) => kept(designKey(name)).text !== undefined;

/** Only an old link or old work leads to the seven days. A new reader grows that file in the chapters. */
function offersDays(query) {
  return query.has("day") || UNFINISHED.some((name) => name === query.get("from") || hasWork(name));
}

/** Return the example that the reader has changed last. Work from older releases has no time. */
function lastChanged() {
  const at = (name) => kept(designKey(name)).at ?? 0;
  return EXAMPLES.filter(hasWork).sort((a, b) => at(b) - at(a))[0];
}

class Workbench extends Layout {
  async connectedCallback() {
    const query = new URLSearchParams(location.search);
    this.hasDays = offersDays(query);
    this.layOut();
    try {
      await loadEditor();
    } catch (error) {
      return this.say(error.message);
    }
    this.openEditor();
    this.editor.setReadOnly(true); // until a design is open, there's no place to keep what is typed
    this.runner = new Runner(this);
    extendEditor(this.editor, this.runner.engine);
    for (const entry of EXAMPLES.map(designKey)) {
      watch(entry, ({ text }) => {
        if (this.entry !== entry || text === undefined || text === this.editor.getValue()) return;
        this.load(text);
        this.runner.clear();
        this.say("Another window has changed this code.");
      });
    }
    const asked = query.get("from");
    this.examples.value = EXAMPLES.includes(asked) ? asked : (lastChanged() ?? EXAMPLES[0]);
    this.examples.addEventListener("change", () => this.open(this.examples.value));
    this.days.addEventListener("change", () => this.showTask());
    this.open(this.examples.value, Number(query.get("day")));
  }

  layOut() {
    super.layOut();
    this.showHeadline("Your own design", "Workbench");
    const names = this.hasDays ? EXAMPLES : FINISHED;
    this.examples = element("select", "", ...names.map((name) => new Option(name, name)));
    this.$(".kv-file-name").replaceWith(element("label", "kv-example", "Begin with ", this.examples));
    const download = button("kv-quiet", "Download this file", () => this.download());
    this.$(".kv-editor-foot").append(Object.assign(download, { disabled: true }));
    this.addButtons();
    this.$(".kv-room").before(element("p", "kv-code-warning"));
    this.$(".kv-pane").insertAdjacentHTML("beforeend", DAY_RESULTS);
    this.$(".kv-editor-foot").append(backupOffer("Download my work"));
  }

  addButtons() {
    this.days = element("select", "", ...DAYS.map((day) => new Option(`Day ${day}`, day)));
    this.days.setAttribute("aria-label", "The bad day");
    this.dayButton = this.addButton("kv-main", "Try this day", () => this.run("tryDay"));
    this.dayButton.after(this.days);
    this.runButton = this.addButton("kv-main", "Run", () => this.run());
    this.runButton.title = "Ctrl+Enter";
    this.addButton("kv-reset", "Fuzz", () => this.run("fuzz"));
    this.stopButton = this.addButton("kv-quiet", "Stop", () => this.runner.stop());
    for (const later of [this.days, this.dayButton, this.stopButton]) later.hidden = true;
  }

  /** The bad day that the reader has chosen, or 0 if this design has none. */
  get day() {
    return this.hasDays && this.name.startsWith("dynamo") ? Number(this.days.value) : 0;
  }

  /** Show the task of this design and day. They go into the address, so a reload opens the same. */
  showTask() {
    const { day, name } = this;
    const { title, html } = day ? taskOfDay(day) : { title: "Your task", html: this.introduction };
    this.$(".kv-brief summary").textContent = title;
    this.$(".kv-brief").open = true;
    this.$(".kv-pane").scrollTop = 0;
    this.task.innerHTML = html;
    for (const part of [this.days, this.dayButton]) part.hidden = !day;
    setMain(this.runButton, !day);
    history.replaceState(null, "", day ? `?from=${name}&day=${day}` : `?from=${name}`);
  }

  // -- the reader's code -------------------------------------------------------------------------

  /** Show an example, or what the reader has made of it. A file of the seven days begins at this `day`. */
  async open(name, day) {
    const found = await fetch(new URL(`designs/${name}.py`, ROOT)).catch(() => null);
    const example = found?.ok && (await found.text());
    if (name !== this.examples.value) return;
    if (!example) return this.say(`The example ${name} didn't load. Reload the page to try again.`);
    Object.assign(this, { name, example, entry: designKey(name) });
    this.days.value = DAYS.includes(day) ? day : (DAYS[UNFINISHED.indexOf(name)] ?? DAYS.at(-1));
    this.showTask();
    const { text = example } = kept(this.entry);
    this.openCode(text);
    this.runner.live.forgetActions();
    this.enableButtons();
    if (text === example) return this.runner.runLive();
    this.runner.clear();
    this.say(`This is your code from last time. Press ${this.day ? "Try this day" : "Run"}.`);
  }

  openCode(text) {
    this.write(text);
    this.editor.session.getUndoManager().reset();
    this.editor.setReadOnly(false);
    this.$(".kv-kept").textContent = "";
    this.labelExamples();
    this.$("kv-earlier").open({
      chapter: this.entry,
      field: "text",
      name: "code",
      starter: this.example,
      now: () => this.editor.getValue(),
      show: (other) => {
        this.write(other);
        this.edited();
        this.runner.clear();
      },
      say: (news) => this.say(news),
    });
  }

  edited() {
    const text = this.editor.getValue();
    this.showSaved(keep(this.entry, { text, at: Date.now(), isExample: text === this.example }));
    this.withdrawPass();
    this.labelExamples();
  }

  /** A pass is about the text that ran. */
  withdrawPass() {
    if (this.$(".kv-verdict-bar").dataset.outcome === "passed") this.say(CHANGED);
  }

  /** Show in the list where the reader's work is. */
  labelExamples() {
    for (const option of this.examples.options) {
      const { text, isExample } = kept(designKey(option.value));
      option.text = text === undefined || isExample ? option.value : `${option.value} (yours)`;
    }
  }

  startOver() {
    if (this.$("kv-earlier").replace(this.example, "a reset"))
      this.say("This is the example again. Press Run.");
  }

  download() {
    const href = `data:text/x-python;charset=utf-8,${encodeURIComponent(this.editor.getValue())}`;
    Object.assign(element("a"), { download: "mine.py", href }).click();
  }

  // -- the results -------------------------------------------------------------------------------

  get engine() {
    return this.runner.engine;
  }

  /** `work` is as in `Runner.begin`. Without it, the code runs on live servers. */
  async run(work) {
    this.foldTask();
    this.showCodeAndVerdict();
    if (work) this.runner.begin(work);
    else if (await this.runner.runLive()) this.revealRun();
  }

  clearResults() {
    this.closeRun();
    for (const part of [".kv-room", ".kv-code-warning", ".kv-printed"]) this.$(part).replaceChildren();
    this.$(".kv-day-lines").hidden = true;
    this.stopButton.hidden = true;
    mark(this.editor, 0);
  }

  /** Show the scenario of a bad day. It's open unless a picture shows its run. */
  showDay({ lines, printed, run }) {
    Object.assign(this.$(".kv-day-lines"), { hidden: false, open: !run?.diagram });
    this.$(".kv-day-lines pre").textContent = lines;
    this.$(".kv-printed").replaceChildren(drawPrints(printed));
  }
}
customElements.define("kv-workbench", Workbench);

const place = document.querySelector("[data-workbench]");
const introduction = place.querySelector("p").outerHTML;
place.replaceChildren(Object.assign(element("kv-workbench"), { introduction }));
