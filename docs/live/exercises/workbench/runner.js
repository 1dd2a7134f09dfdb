// Runs the workbench's code (kvlab/web/workbench.py): on live servers, under the fuzzer, or through a bad day.
import { Engine } from "../../engine/engine.js";
import { megabytes } from "../../text.js";
import { LiveRun } from "../debugger/live-run.js";
import { DAYS } from "./days.js";

const SEEDS = 30;
const PATIENCE_MS = 4000; // for the last request, before its worker is ended
const POLL_MS = 100;

export class Runner {
  engine = new Engine({});
  turn = 0; // counts what the reader has begun. Only the last one may go on
  text = ""; // the code that Python has

  /** `page` is the <kv-workbench> that has the code, and shows the results. */
  constructor(page) {
    this.page = page;
    this.live = new LiveRun(page, this.engine, { file: "mine.py" });
    this.engine.watch(({ state, loaded, total }) => {
      if (state === "loading" && total)
        page.say(`Loading Python: ${megabytes(loaded)} of ${megabytes(total)} MB`);
      if (state === "starting") page.say("Starting Python …");
    });
  }

  /** Forget what was running. */
  clear() {
    this.live.close();
    this.page.clearResults();
    this.turn++;
  }

  stop() {
    this.clear();
    this.page.say("You stopped it.");
    this.free();
  }

  /** End the worker if it still doesn't answer after a while. The next request starts another one. */
  async free() {
    const { engine } = this;
    const last = engine.count;
    const isBusy = () => engine.requests.has(last) && engine.loading.state === "ready";
    for (let ms = 0; isBusy() && ms < PATIENCE_MS; ms += POLL_MS) {
      await new Promise((resolve) => setTimeout(resolve, POLL_MS));
    }
    if (isBusy()) engine.end("you stopped it");
  }

  /** Return Python's answer. Throws if the code can't run, or if this `turn` is over. */
  async ask(turn, method, details) {
    const answer = turn === this.turn && (await this.engine.ask("workbench", method, details));
    if (turn !== this.turn) throw new Error("the reader has begun something else");
    if (answer.problem) throw Object.assign(new Error(answer.problem), { line: answer.line });
    return answer;
  }

  /** Start live servers, and return whether they run. */
  async runLive() {
    this.clear();
    const { turn } = this;
    await this.free();
    return turn === this.turn && this.live.start();
  }

  /** Give Python the code, and call `work`: "fuzz" or "tryDay". */
  async begin(work) {
    this.clear();
    const { page, turn } = this;
    page.say("Your code is starting …");
    page.stopButton.hidden = false;
    try {
      await this.free();
      const text = page.editor.getValue();
      this.text = text;
      const { warning } = await this.ask(turn, "save", { text });
      if (warning) page.$(".kv-code-warning").textContent = `Warning: ${warning}`;
      await this[work](turn);
      if (text !== page.editor.getValue()) page.withdrawPass();
    } catch ({ message, line }) {
      if (turn !== this.turn) return;
      page.showProblem(line === undefined ? `That didn't work: ${message}` : message, line, this.text);
    }
    page.stopButton.hidden = true;
  }

  async fuzz(turn) {
    const { page } = this;
    const undecided = [];
    let passed = 0;
    for (let seed = 1; seed <= SEEDS; seed++) {
      page.say(`The fuzzer tries seed ${seed} of ${SEEDS}. So far, ${passed} runs have passed.`);
      const found = await this.ask(turn, "fuzz", { seed });
      passed += found.runs;
      if (found.inconclusive) undecided.push(found.inconclusive);
      if (found.run) return this.showFailure(`The fuzzer has found a failure, with seed ${seed}.`, found.run);
    }
    if (undecided.length === SEEDS) return page.say(`This isn't a pass. ${undecided[0]}.`);
    const tried = `${passed} runs with three and five nodes have passed`;
    page.say(`The fuzzer gives up: ${tried}. That's no proof, because other runs exist.`, "passed");
  }

  async tryDay(turn) {
    const { page } = this;
    const number = page.day;
    page.say(`Five servers try day ${number} …`);
    const found = await this.ask(turn, "day", { number });
    page.showDay(found);
    if (found.run) return this.showFailure(`Day ${number} fails.`, found.run);
    const onward =
      number === DAYS.at(-1) ? "That was the last one. Now press Fuzz." : `Go on with day ${number + 1}.`;
    page.say(`✓ Day ${number} passes. ${onward}`, "passed");
  }

  showFailure(said, run) {
    const { page } = this;
    page.say(said, "failed");
    page.showRun(run, this.text);
    page.revealRun();
  }
}
