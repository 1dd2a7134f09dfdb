// <kv-workbench>: write a node, watch it in the picture, and let the fuzzer try it (kvlab/web/workbench.py).
// A link can only name one of the book's examples. Any other code runs when the reader presses a button.
import { EXAMPLES as FINISHED, UNFINISHED } from "../chapters.js";
import { fitToScreen } from "./split.js";
import { backupOffer } from "./backup.js";
import "./earlier.js";
import "./own-cluster.js";
import { editorIn, loadEditor, mark } from "./editor.js";
import { Engine } from "../engine/engine.js";
import { screen } from "../figures/film.js";
import { stepsOf } from "../figures/steps.js";
import { megabytes } from "../text.js";
import { designKey, keep, kept, NOT_SAVED, watch } from "../work.js";

const EXAMPLES = [...FINISHED, ...UNFINISHED];
const DAYS = UNFINISHED.map((_, before) => before + 1); // one for each unfinished file
const SEEDS = 30;
const PATIENCE_MS = 4000; // for the last request, before its worker is ended

/** Only an old link or old work leads to the seven days. A new reader grows that file in the chapters. */
function offersDays() {
  const query = new URLSearchParams(location.search);
  return query.has("day") || UNFINISHED.some((name) => name === query.get("from") || kept(designKey(name)).text !== undefined);
}

/** Return the example that the reader has changed last. Work from older releases has no time. */
function lastChanged() {
  const at = (name) => kept(designKey(name)).at ?? 0,
    changed = EXAMPLES.filter((name) => kept(designKey(name)).text !== undefined);
  return changed.sort((a, b) => at(b) - at(a))[0];
}

class Workbench extends HTMLElement {
  engine = new Engine({});
  hasDays = offersDays();
  turn = 0; // counts what the reader has begun. Only the last one may go on

  async connectedCallback() {
    this.innerHTML = `<section class="kv-split kv-fitted"><div>
      <div class="kv-controls">
        <label class="kv-example">Begin with <select>${(this.hasDays ? EXAMPLES : FINISHED).map((name) => `<option value="${name}">${name}</option>`).join("")}</select></label>
        <button type="button" class="kv-reset kv-over" disabled>Reset my code</button>
        <button type="button" class="kv-reset kv-download" disabled>Download</button>
        <kv-earlier hidden></kv-earlier></div>
      <p class="kv-how"><kbd>Ctrl</kbd> <kbd>Enter</kbd> runs your code.
        Without a mouse: <kbd>Enter</kbd> starts typing, and <kbd>Esc</kbd> leaves the editor.</p>
      <div class="kv-editor"></div>
      <div class="kv-controls">
        <button type="button" class="kv-main kv-go" disabled>Run</button>
        <button type="button" class="kv-main kv-fuzz" disabled>Fuzz</button>
        <span class="kv-day" hidden>
          <select aria-label="The bad day">${DAYS.map((day) => `<option value="${day}">Day ${day}</option>`).join("")}</select>
          <button type="button" class="kv-main kv-try" disabled>Try this day</button></span>
        <button type="button" class="kv-reset kv-stop" hidden>Stop</button>
        <span class="kv-kept"></span></div>
      </div><div class="kv-result-side">
      <p class="kv-verdict" role="status">Loading the editor …</p>
      <div class="kv-room"></div>
      <details class="kv-diagram" hidden><summary>The messages of this run</summary>
        <pre class="kv-explained" tabindex="0" aria-label="The messages of this run"></pre></details>
      <details class="kv-day-lines" hidden><summary>The lines of this day</summary>
        <pre class="kv-explained" tabindex="0" aria-label="The lines of this day"></pre></details>
      <div class="kv-prints" hidden><p class="kv-how">What your nodes have printed, the newest line last:</p>
        <pre class="kv-explained" tabindex="0" aria-label="What your nodes have printed"></pre></div>
      </div></section>`;
    this.$ = (what) => this.querySelector(what);
    fitToScreen(this.$(".kv-split"));
    for (const [button, act] of Object.entries({
      ".kv-go": () => this.begin(this.watchIt),
      ".kv-fuzz": () => this.begin(this.fuzz),
      ".kv-try": () => this.begin(this.tryDay),
      ".kv-stop": () => this.stop(),
      ".kv-over": () => this.startOver(),
      ".kv-download": () => this.download(),
    }))
      this.$(button).addEventListener("click", act);
    try {
      await loadEditor();
    } catch (error) {
      return this.say(error.message);
    }
    this.editor = editorIn(this.$(".kv-editor"), () => this.begin(this.watchIt));
    this.editor.setReadOnly(true); // until a design is open, there's no place to keep what is typed
    this.editor.on("change", () => this.writing || this.keep());
    for (const entry of EXAMPLES.map(designKey)) watch(entry, ({ text }) => this.entry === entry && text !== undefined && this.write(text));
    this.engine.watch(({ state, loaded, total }) => {
      if (state === "loading" && total) this.say(`Loading Python: ${megabytes(loaded)} of ${megabytes(total)} MB`);
      if (state === "starting") this.say("Starting Python …");
    });
    const select = this.$(".kv-example select"), query = new URLSearchParams(location.search), asked = query.get("from");
    select.value = EXAMPLES.includes(asked) ? asked : (lastChanged() ?? EXAMPLES[0]);
    select.addEventListener("change", () => this.open(select.value));
    this.$(".kv-day select").addEventListener("change", () => this.noteInAddress());
    this.open(select.value, Number(query.get("day")));
  }

  // -- the text ----------------------------------------------------------------------------------

  /** Show an example, or what the reader has made of it. A file of the seven days begins at this `day`. */
  async open(name, day) {
    const found = await fetch(new URL(`../../designs/${name}.py`, import.meta.url)).catch(() => null),
      example = found?.ok && (await found.text());
    if (name !== this.$(".kv-example select").value) return;
    if (!example) return this.say(`The example ${name} didn't load. Reload the page to try again.`);
    Object.assign(this, { name, example, entry: designKey(name) });
    this.$(".kv-day").hidden = !this.hasDays || !name.startsWith("dynamo");
    this.$(".kv-day select").value = DAYS.includes(day) ? day : (DAYS[UNFINISHED.indexOf(name)] ?? DAYS.at(-1));
    this.noteInAddress();
    const { text = example } = kept(this.entry);
    this.write(text);
    this.editor.session.getUndoManager().reset();
    this.editor.setReadOnly(false);
    this.$(".kv-kept").textContent = "";
    this.labelExamples();
    this.$("kv-earlier").open({
      chapter: this.entry, field: "text", name: "code", starter: example,
      now: () => this.editor.getValue(),
      show: (text) => {
        this.write(text);
        this.keep();
        this.clear();
      },
      say: (text) => this.say(text),
    });
    for (const button of this.querySelectorAll("button")) button.disabled = false;
    if (text === example) return this.begin(this.watchIt, false);
    this.clear();
    this.say("This is your code from last time. Press Run.");
  }

  /** So a reload opens the same design, at the same day. */
  noteInAddress() {
    const day = this.$(".kv-day").hidden ? "" : `&day=${this.$(".kv-day select").value}`;
    history.replaceState(null, "", `?from=${this.name}${day}`);
  }

  write(text) {
    this.writing = true;
    if (text !== this.editor.getValue()) this.editor.setValue(text, -1);
    this.writing = false;
  }

  keep() {
    const text = this.editor.getValue(), stored = keep(this.entry, { text, at: Date.now(), isExample: text === this.example });
    this.$(".kv-kept").textContent = stored ? "✓ Saved in this browser" : NOT_SAVED;
    this.labelExamples();
  }

  /** Show in the list where the reader's work is. */
  labelExamples() {
    for (const option of this.$(".kv-example select").options) {
      const { text, isExample } = kept(designKey(option.value));
      option.text = text === undefined || isExample ? option.value : `${option.value} (yours)`;
    }
  }

  startOver() {
    if (this.$("kv-earlier").replace(this.example, "a reset")) this.say("This is the example again. Press Run.");
  }

  download() {
    const link = document.createElement("a");
    Object.assign(link, { download: "mine.py", href: `data:text/x-python;charset=utf-8,${encodeURIComponent(this.editor.getValue())}` });
    link.click();
  }

  // -- running it --------------------------------------------------------------------------------

  say(text) {
    this.$(".kv-verdict").textContent = text;
  }

  showPrints(lines = []) {
    const box = this.$(".kv-prints pre");
    this.$(".kv-prints").hidden = !lines.length;
    box.textContent = lines.join("\n");
    box.scrollTop = box.scrollHeight;
  }

  /** Forget what was running. Return the number of the new turn. */
  clear() {
    this.$(".kv-room").replaceChildren();
    for (const part of [".kv-stop", ".kv-diagram", ".kv-day-lines", ".kv-prints"]) this.$(part).hidden = true;
    mark(this.editor, 0);
    return ++this.turn;
  }

  /** End the worker if it still doesn't answer after a while. The next request starts another one. */
  async free() {
    const { engine } = this, last = engine.count, busy = () => engine.requests.has(last) && engine.loading.state === "ready";
    for (let ms = 0; busy() && ms < PATIENCE_MS; ms += 100) await new Promise((resolve) => setTimeout(resolve, 100));
    if (busy()) engine.end("you stopped it");
  }

  /** Give Python the text, and do this `work` with it. `scroll`: on a narrow page, show the result. */
  async begin(work, scroll = true) {
    const turn = this.clear();
    const ask = async (method, details) => {
      const answer = turn === this.turn && (await this.engine.ask("workbench", method, details));
      if (turn !== this.turn) throw new Error("the reader has begun something else");
      this.showPrints(answer.printed);
      if (answer.problem) throw Object.assign(new Error(answer.problem), { line: answer.line });
      return answer;
    };
    this.say("Your code is starting …");
    this.$(".kv-stop").hidden = false;
    try {
      await this.free();
      const { warning } = await ask("save", { text: this.editor.getValue() });
      if (warning) this.$(".kv-kept").textContent = `Warning: ${warning}`;
      await work.call(this, ask);
    } catch ({ message, line }) {
      if (turn !== this.turn) return;
      this.say(line === undefined ? `That didn't work: ${message}` : message);
      mark(this.editor, line, message);
    }
    this.$(".kv-stop").hidden = true;
    if (scroll) this.$(".kv-result-side").scrollIntoView({ block: "nearest" });
  }

  stop() {
    this.clear();
    this.say("You stopped it.");
    this.free();
  }

  async watchIt(ask) {
    const picture = document.createElement("kv-own-cluster");
    Object.assign(picture, { name: "workbench", first: await ask("begin"), engine: this.engine });
    this.say("");
    this.$(".kv-room").append(picture);
  }

  async fuzz(ask) {
    let passed = 0;
    const undecided = [];
    for (let seed = 1; seed <= SEEDS; seed++) {
      this.say(`The fuzzer tries seed ${seed} of ${SEEDS}. So far, ${passed} runs have passed.`);
      const { runs, inconclusive, headline, why, film, line, diagram } = await ask("fuzz", { seed });
      passed += runs;
      if (inconclusive) undecided.push(inconclusive);
      if (!headline) continue;
      Object.assign(this.$(".kv-diagram"), { hidden: !diagram, open: !why });
      this.$(".kv-diagram pre").textContent = diagram;
      return this.showFailure({ headline, why, film, line });
    }
    if (undecided.length === SEEDS) return this.say(`This isn't a pass. ${undecided[0]}.`);
    this.say(`The fuzzer gives up: ${passed} runs with three and five nodes have passed. That's no proof, because other runs exist.`);
  }

  async tryDay(ask) {
    const number = Number(this.$(".kv-day select").value);
    this.say(`Five servers try day ${number} …`);
    const { lines, headline, ...failure } = await ask("day", { number });
    Object.assign(this.$(".kv-day-lines"), { hidden: false, open: !failure.film });
    this.$(".kv-day-lines pre").textContent = lines;
    if (headline) return this.showFailure({ headline: `Day ${number} fails. ${headline}`, ...failure });
    const onward = number === DAYS.at(-1) ? "That was the last one. Now press Fuzz." : `Go on with day ${number + 1}.`;
    this.say(`✓ Day ${number} passes. ${onward}`);
  }

  showFailure({ headline, why, film, line }) {
    this.say(headline);
    mark(this.editor, line, headline);
    if (!film) return;
    const picture = screen(film);
    this.$(".kv-room").append(picture, stepsOf(why, picture, this.editor));
  }
}
customElements.define("kv-workbench", Workbench);

document.querySelector("[data-workbench]").replaceChildren(document.createElement("kv-workbench"), backupOffer("Download my work"));
