// All of a chapter that needs no code: <kv-predict>, <kv-break> and <kv-measure>. Each is a part of <kv-exercise>.
import { ABOUT } from "../chapters.js";
import { curve } from "./curve.js";
import { setMain } from "./button.js";
import { columnsOf, showLines } from "./report.js";
import { escapeHtml, marked } from "../text.js";
import { guessed, isDone, keep, keepGuess, kept, NOT_SAVED, note, watch } from "../work.js";

class Part extends HTMLElement {
  connectedCallback() {
    if (this.$) return;
    this.$ = (what) => this.querySelector(what);
    this.exercise = this.closest("kv-exercise");
    this.innerHTML = `<p class="kv-how">${this.constructor.how}</p>${this.constructor.picture}
      <div class="kv-controls"><button type="button" class="kv-main kv-start" disabled>${this.constructor.button}</button>
        ${this.constructor.controls}</div>
      <p class="kv-said" role="status"></p><pre class="kv-explained" tabindex="0" aria-label="The result" hidden></pre>`;
    this.$(".kv-start").addEventListener("click", () =>
      this.running ? this.exercise.checker.stop("You stopped it.") : this.start(this.exercise.chapter),
    );
  }

  /** Python is ready, and has told the page about the chapter. */
  open() {}

  say(text) {
    this.$(".kv-said").textContent = text;
  }

  explain(lines) {
    showLines(this.$(".kv-explained"), lines);
  }

  /** Run something in Python, and return its result, or undefined if it failed. Until then, the button stops it. */
  async ask(method, details) {
    const button = this.$(".kv-start"), name = button.textContent;
    this.running = true;
    button.textContent = "Stop";
    this.explain([]);
    this.say("Running …");
    try {
      const result = await this.exercise.checker.ask(method, { chapter: this.exercise.chapter, ...details }, (text) => this.say(text));
      this.say("");
      return result;
    } catch (error) {
      this.exercise.stopped = error.message;
      this.say(error.message);
    } finally {
      this.running = false;
      button.textContent = name;
    }
  }

  /** Save that the reader has done this exercise, and say so. */
  done(chapter, exercise, text, said) {
    const stored = note(chapter, exercise, text);
    this.say(stored ? said : `${said} This browser can't save your progress.`);
  }
}

class Predict extends Part {
  static how = "What will the cluster do? You guess first. Then it runs, and answers.";
  static picture = `<ol class="kv-questions"></ol>`;
  static button = "Ask me";
  static controls = "";

  async start(chapter) {
    this.$("ol").replaceChildren();
    const questions = await this.ask("predict");
    if (!questions) return;
    const again = this.$(".kv-start");
    again.hidden = true;
    let right = 0;
    const isRepeat = isDone(chapter, "predict"); // only then, the lesson's question comes again
    for (const [at, question] of questions.entries()) {
      const isLessons = at + 1 === ABOUT[chapter].guess && !isRepeat;
      const choice = await this.guess(question, isLessons ? guessed(chapter) : null);
      if (isLessons) keepGuess(chapter, choice.text);
      right += choice.correct;
    }
    this.done(chapter, "predict", `${right}/${questions.length}`, `${right} of ${questions.length} right.`);
    again.hidden = false;
    again.textContent = "Ask me again";
    this.$(".kv-to-lesson").classList.replace("kv-quiet", "kv-main");
    setMain(again, false);
  }

  /** Show a question, and return the reader's choice. If they have made it `earlier`, don't wait for it. */
  guess({ text, choices, told }, earlier) {
    const item = document.createElement("li");
    item.innerHTML = `<p>${marked(text)}</p><div class="kv-controls">${choices
      .map((choice) => `<button type="button" class="kv-reset">${escapeHtml(choice.text)}</button>`)
      .join("")}</div>`;
    this.$("ol").append(item);
    const buttons = [...item.querySelectorAll("button")];
    return new Promise((resolve) => {
      buttons.forEach((button, at) =>
        button.addEventListener("click", () => {
          const { answer, correct } = choices[at];
          for (const other of buttons) other.disabled = true;
          button.setAttribute("aria-pressed", "true");
          const said = document.createElement("div");
          said.tabIndex = -1;
          said.innerHTML = `<p class="kv-${correct ? "green" : "red"}">${escapeHtml(answer[0].toUpperCase() + answer.slice(1))}</p>
            ${told.map((line) => `<p>${marked(line)}</p>`).join("")}`;
          item.append(said);
          resolve(choices[at]);
          said.focus({ preventScroll: true }); // screen readers read the answer, and Tab goes to the next question
        }),
      );
      buttons.find((button) => button.textContent === earlier)?.click();
    });
  }
}

class Break extends Part {
  static how = "Write a scenario in which <em>our</em> store breaks its promise. The first lines say which one, and what you may use.";
  static picture = `<textarea class="kv-scenario" spellcheck="false" autocapitalize="off" aria-label="Your scenario" readonly></textarea>`;
  static button = "Run it";
  static controls = `<button type="button" class="kv-reset kv-over" disabled>Start over</button><kv-earlier hidden></kv-earlier>
    <a href="../scenario-commands/">All commands</a>`;

  connectedCallback() {
    super.connectedCallback();
    const { editor } = this, { chapter } = this.exercise;
    const game = `<a href="../game/?level=${chapter}">Play it as a game</a>, or type it here. `;
    if (ABOUT[chapter]?.level) this.$(".kv-how").insertAdjacentHTML("afterbegin", game);
    editor.value = kept(chapter).scenario ?? "";
    watch(chapter, ({ scenario = this.scenario ?? "" }) => {
      if (scenario !== editor.value) editor.value = scenario; // otherwise, the cursor would jump
    });
    editor.addEventListener("input", () => this.keep());
    editor.addEventListener("keydown", (event) => {
      if (event.key === "Enter" && (event.ctrlKey || event.metaKey) && !this.running) this.start(chapter);
    });
    this.$(".kv-over").addEventListener("click", () => this.$("kv-earlier").replace(this.scenario, "a reset"));
  }

  get editor() {
    return this.$("textarea");
  }

  open({ scenario, file, folder }) {
    Object.assign(this, { scenario, place: { file, folder } });
    this.editor.value ||= scenario;
    this.editor.readOnly = false;
    this.editor.rows = scenario.split("\n").length + 6;
    this.$("kv-earlier").open({
      chapter: this.exercise.chapter, field: "scenario", name: "scenario", starter: scenario, place: this.place,
      now: () => this.editor.value,
      show: (text) => {
        this.editor.value = text;
        this.keep();
      },
      say: (text) => this.say(text),
    });
  }

  keep() {
    const stored = keep(this.exercise.chapter, { scenario: this.editor.value, ...this.place });
    this.say(stored ? "" : NOT_SAVED);
  }

  async start(chapter) {
    const found = await this.ask("break_it", { text: this.editor.value, columns: columnsOf(this.$(".kv-explained")) });
    if (!found) return;
    this.explain(found.lines);
    if (found.broken) this.done(chapter, "break", "break.scenario", "You broke it. Well done!");
  }
}

class Measure extends Part {
  static how = "An experiment, with numbers from the simulator next to those of the theory. Guess before you look.";
  static picture = `<label class="kv-guess"><span></span><input type="range" step="1"><output></output></label><div class="kv-curve"></div>`;
  static button = "Measure";
  static controls = `<label class="kv-switch"><input type="checkbox">More exact (up to a minute)</label>`;

  open({ guess }) {
    const slider = this.$(".kv-guess input"),
      say = () => (this.$("output").value = `${slider.value}${guess.unit}`);
    this.unit = guess.unit;
    this.$(".kv-guess span").textContent = guess.question;
    slider.max = guess.unit === "%" ? 100 * guess.top : guess.top;
    slider.value = slider.max / 2;
    slider.addEventListener("input", say);
    say();
  }

  async start(chapter) {
    const columns = columnsOf(this.$(".kv-explained"));
    this.$(".kv-curve").replaceChildren();
    const found = await this.ask("measure", { quick: !this.$(".kv-switch input").checked, columns });
    if (!found) return;
    const picture = this.$(".kv-curve");
    picture.innerHTML = curve(found.curve, Number(this.$(".kv-guess input").value), this.unit, Math.min(680, picture.clientWidth));
    this.explain(found.lines);
    this.done(chapter, "measure", "", "");
  }
}

customElements.define("kv-predict", Predict);
customElements.define("kv-break", Break);
customElements.define("kv-measure", Measure);
