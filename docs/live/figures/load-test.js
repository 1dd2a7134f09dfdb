// <kv-load-test>: choose a setting, and watch a load test of it. Python simulates, and this asks it for one frame after
// the other, no faster than real time.
import { Engine, shared } from "../engine/engine.js";
import { MYDB_STEPS } from "../chapters.js";
import { newestFile, ownFile } from "../mydb.js";
import { megabytes } from "../text.js";
import { Drawn } from "./drawn.js";
import { picture } from "./load-test-drawing.js";

const MODEL_PAGE = new URL("../../load/", import.meta.url);
const SLOW = 1.2; // from this factor on, the figure says that it's slower than real time
const STUCK_S = 20; // how long the reader's code may work on one frame
const OLDER_REQUESTS =
  "Older requests also end in that time, so “served” or “late” can be more than “offered”.";

const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));

class KvLoadTest extends Drawn {
  static engine = true;
  static controls =
    `<label class="kv-slider"><span></span><input type="range" min="0"><output></output></label>
    <label class="kv-switch kv-rule"><input type="checkbox" role="switch"><span></span></label>
    <button type="button" class="kv-main"></button>`;

  /** The test that runs, or null. A newer one replaces it. */
  test = null;

  listen() {
    this.slider = this.$(".kv-slider input");
    this.switch = this.$(".kv-rule input");
    this.$(".kv-slider span").textContent = this.first.slider;
    this.$(".kv-rule span").textContent = this.first.switch;
    if (!this.first.switch) this.$(".kv-rule").remove();
    this.$(".kv-controls").insertAdjacentHTML(
      "afterend",
      `<p class="kv-clock-line"></p>
      <p class="kv-model">This is <a href="${MODEL_PAGE}">a model</a>: a server needs ${this.first.service_ms} ms for
      each request or small message. The squares are its queue. Customers leave after ${this.first.patience_ms} ms. If
      they leave, get an error or pile up, their latency counts as ∞.</p>`,
    );
    this.slider.addEventListener("input", () => this.run());
    this.switch.addEventListener("change", () => this.run());
    this.$(".kv-main").addEventListener("click", () => (this.test ? this.interrupt() : this.run()));
  }

  show(first) {
    const { frame = null } = first; // the reader's file has no recording
    this.results = { off: [frame], on: [] };
    this.slider.max = first.settings.length - 1;
    this.slider.disabled = first.settings.length === 1;
    this.slider.value = 0;
    this.$("output").style.minWidth = `${Math.max(...first.settings.map((label) => label.length))}ch`;
    this.switch.checked = false;
    this.frame = frame;
    this.setTest(null);
    this.update();
    this.say(frame?.said ?? "");
  }

  async restart() {
    this.show(this.first);
  }

  get position() {
    return Number(this.slider.value);
  }

  get shownResults() {
    return this.switch.checked ? this.results.on : this.results.off;
  }

  /** `results` has only whole tests. The one that runs is drawn over its row. */
  picture(width) {
    const { position, frame } = this;
    const isOn = this.switch.checked;
    const results = { off: [...this.results.off], on: [...this.results.on] };
    if (this.test && frame) results[isOn ? "on" : "off"][position] = frame;
    const clockMs = this.test ? performance.now() : 0;
    return picture(this.first, { position, isOn, frame, results, clockMs }, width);
  }

  update(slowdown = 1) {
    const setting = this.first.settings[this.position];
    const { seconds, window_s: windowS } = this.first;
    const passed = Math.floor(this.frame?.seconds ?? 0);
    const covered = ` The numbers cover the last ${windowS} s. ${OLDER_REQUESTS}`;
    const clock = `Second ${passed} of ${seconds}.${passed >= windowS ? covered : ""}`;
    const slow = ` Here it runs ${slowdown.toFixed(1)} times slower than real time, with the same results.`;
    this.$("output").textContent = setting;
    this.slider.setAttribute("aria-valuetext", setting);
    this.$(".kv-clock-line").textContent = slowdown >= SLOW ? clock + slow : clock;
    this.draw();
  }

  setTest(test) {
    this.test = test;
    this.classList.toggle("kv-flowing", Boolean(test));
    this.$(".kv-main").textContent = test ? "Stop" : "Run";
    this.$(".kv-said").setAttribute("aria-busy", Boolean(test)); // a screen reader says only the last sentence
  }

  /** End the test before its time, and say why. If it has no frame yet, show the last whole test again. */
  stop(why) {
    this.setTest(null);
    this.frame ??= this.shownResults[this.position] ?? null;
    this.update();
    this.say(why);
  }

  /** The reader presses Stop. */
  interrupt() {
    const { frame } = this;
    this.stop(frame ? `You stopped the test. ${frame.said}` : "You stopped the test before it began.");
  }

  /** Test the setting that the controls show. */
  async run() {
    const test = {};
    this.readOwnFile();
    this.frame = null;
    this.setTest(test);
    this.update();
    this.say(this.engine.loading.state === "ready" ? "The servers start …" : "Python loads …");
    try {
      await this.play(test);
    } catch (error) {
      if (this.test === test) this.stop(`That didn't work: ${error.message}`);
    }
    if (this.test === test) this.setTest(null);
  }

  async play(test) {
    await this.asking; // while the slider moves, only its newest position starts servers
    if (this.test !== test) return;
    await this.askInTime("start", {
      position: this.position,
      is_on: this.switch.checked,
      text: this.ownText,
    });
    const beganMs = performance.now();
    let dueMs = beganMs;
    while (this.test === test) {
      const frame = await this.askInTime("advance");
      dueMs = Math.max(dueMs + this.first.frame_ms, performance.now());
      await sleep(dueMs - performance.now());
      if (this.test !== test) return;
      this.frame = frame;
      if (frame.is_over) this.shownResults[this.position] = frame;
      this.update(frame.seconds >= 1 ? (dueMs - beganMs) / (1000 * frame.seconds) : 1);
      this.say(frame.said);
      if (frame.is_over) return;
    }
  }

  /** Return Python's answer. Throw its `problem`, or end a Python in which the reader's code is stuck. */
  async askInTime(method, details = {}) {
    const { engine } = this;
    let waitedS = 0;
    const countSecond = () => {
      if (engine !== shared && engine.loading.state === "ready") waitedS += 1;
      if (waitedS === STUCK_S)
        engine.end(`your code hasn't answered for ${STUCK_S} seconds. Is it an endless loop?`);
    };
    const timer = setInterval(countSecond, 1000);
    const asked = engine.ask(this.name, method, details).finally(() => clearInterval(timer));
    this.asking = Promise.allSettled([asked]);
    const answer = await asked;
    if (answer.problem) throw new Error(answer.problem);
    return answer;
  }

  /** The reader's file of this chapter. On Black Friday, it's that of the exercise, once they have changed it. */
  get savedFile() {
    if (this.first.chapter) return ownFile(Number.parseInt(this.first.chapter, 10));
    return ownFile(MYDB_STEPS.indexOf("mydb-load") + 1) ?? newestFile();
  }

  get savedText() {
    return this.savedFile?.text;
  }

  get ownHow() {
    const of = this.first.chapter ? "this chapter" : this.savedFile?.key;
    return `Each server runs your file of ${of}, as you last saved it, with its own constants.`;
  }

  /** Take the newest text of the reader's file, if that runs. The results of an older text go. */
  readOwnFile() {
    const text = this.engine === shared ? null : (this.savedText ?? "");
    if (text !== null && text !== this.ownText) this.results = { off: [], on: [] };
    this.ownText = text;
    if (text) this.$(".kv-how").textContent = this.ownHow;
  }

  /** Offer to test the reader's file of this chapter, if they have one. */
  offerOwnCode() {
    if (this.savedText === undefined) return;
    this.$(".kv-main").insertAdjacentHTML(
      "beforebegin",
      `<label class="kv-switch kv-own-file"><input type="checkbox" role="switch"><span>Run your file</span></label>`,
    );
    const own = this.$(".kv-own-file input");
    own.addEventListener("change", () => this.useOwnFile(own.checked));
  }

  /** Begin again with the reader's file, in a Python of its own, or with our database. */
  useOwnFile(isOwn) {
    if (this.engine !== shared) this.engine.end("you went back to our database");
    this.first = isOwn
      ? { ...this.recorded, settings: this.recorded.own_settings, frame: null }
      : this.recorded;
    this.$(".kv-how").textContent = this.first.how;
    this.follow(isOwn ? new Engine({}) : shared);
    this.show(this.first);
    if (isOwn) this.run();
  }

  progress(loading) {
    const { state, loaded, total, error } = loading;
    // After a failure, the picture may be that of a setting without a recording.
    if (this.engine === shared && state !== "failed") return super.progress(loading);
    const lines = {
      loading: `Loading a Python for your file: ${megabytes(loaded)} of ${total ? megabytes(total) : "?"} MB`,
      failed: `Python didn't load: ${error}. Press Run to try again.`,
    };
    const line = this.$(".kv-load");
    line.classList.remove("kv-busy");
    line.textContent = lines[state] ?? "This test is of your own file, in your browser.";
  }
}
customElements.define("kv-load-test", KvLoadTest);
