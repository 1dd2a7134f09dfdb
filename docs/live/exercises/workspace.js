// <kv-workspace>: the reader's work as a file. "Download" makes a zip that `kvlab init --from` continues, and "Load"
// reads such a zip, a zipped workspace, or a single piece.
import { add, EXERCISES, inWords, kept, NO_ROOM, replaced, undo } from "../work.js";
import { downloadWork, storageWarning } from "./backup.js";

class Workspace extends HTMLElement {
  connectedCallback() {
    if (this.$) return;
    this.$ = (what) => this.querySelector(what);
    this.innerHTML = `<div class="kv-controls">
      <button type="button" class="kv-quiet kv-download">Download my work</button>
      <button type="button" class="kv-quiet kv-open" disabled>Load my work</button>
      <input type="file" accept=".zip,.py" aria-label="A zip of your work, or one of its files" hidden>
      <span class="kv-moved" role="status"></span>
      <button type="button" class="kv-quiet kv-undo" hidden>Undo</button></div>`;
    this.append(storageWarning());
    this.$(".kv-download").addEventListener("click", () => this.say(downloadWork()));
    this.$(".kv-open").addEventListener("click", () => this.$("input").click());
    this.$("input").addEventListener("change", ({ target }) => {
      this.load(target.files[0]);
      target.value = ""; // lets the reader choose the same file again
    });
    this.$(".kv-undo").addEventListener("click", () => {
      if (undo("Your work from before is back.")) location.reload();
      else this.say(NO_ROOM);
    });
    this.say(replaced());
    this.$(".kv-undo").hidden = !replaced();
  }

  say(text) {
    this.$(".kv-moved").textContent = text;
  }

  /** Read a file, and put its work into this browser. Asks first if that replaces something. */
  async load(file) {
    const exercise = this.closest("kv-exercise");
    let work;
    try {
      const data = new Uint8Array(await file.arrayBuffer());
      work = await exercise.checker.ask("unpack", { chapter: exercise.chapter, name: file.name, data });
    } catch (error) {
      return this.say(error.message.replace(/^[\w.]+: /, "")); // without the name of Python's class
    }
    const numbers = work.chapters.filter((one) => "text" in one || "scenario" in one).map(({ number }) => number);
    const isEmpty = !work.chapters.length && !work.progress.length && !Object.keys(work.entries).length;
    if (isEmpty) return this.say(`${file.name} has only starters, so there is nothing to load.`);
    const differs = ({ number, text, scenario }) => {
      const now = kept(number);
      return (text && now.text && text !== now.text) || (scenario && now.scenario && scenario !== now.scenario);
    };
    const lost = work.chapters.filter(differs).map(({ number }) => number);
    const question = `${file.name} has other code for ${inWords(lost)} than this browser. Do you want to replace yours? You can undo it.`;
    if (work.hasOtherName) {
      const asOpen = `No exercise has a file ${file.name}. Do you want to load it here, as your ${exercise.about.file}? You can undo it.`;
      if (!(await exercise.confirm(asOpen, "Load it here"))) return;
    } else if (lost.length && !(await exercise.confirm(question, "Replace"))) return;
    const said = `${file.name} is loaded: ${inWords(numbers) || "your progress"}. ${work.leftOut ?? ""}`;
    if (!add(work, said.trimEnd())) return this.say(NO_ROOM);
    const here = numbers.includes(exercise.chapter) ? exercise.chapter : numbers.findLast((key) => EXERCISES.includes(key));
    location.assign(`?chapter=${here ?? exercise.chapter}`);
  }
}
customElements.define("kv-workspace", Workspace);
