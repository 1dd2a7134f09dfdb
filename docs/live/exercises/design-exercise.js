// What a case, a project and a step of mydb share: their failures are drawn, and their code can run on live servers.
import { element } from "../game/elements.js";
import { linked, marked, paragraph } from "../text.js";
import { CheckProgress } from "./check-progress.js";
import { Checker } from "./checker.js";
import { LiveRun } from "./debugger/live-run.js";
import { drawPrints } from "./debugger/prints.js";
import { DesignCheck } from "./design-check.js";
import { Exercise } from "./exercise.js";
import { button } from "./button.js";

const MEMORY_MIN_GB = 4; // for a second Python

/** Firefox and Safari don't tell their memory. There, a device with a mouse counts as large enough. */
function hasRoomForTwoWorkers() {
  const { hardwareConcurrency, deviceMemory } = navigator;
  const hasMemory = deviceMemory ? deviceMemory >= MEMORY_MIN_GB : matchMedia("(pointer: fine)").matches;
  return hardwareConcurrency > 1 && hasMemory;
}

/** Return what is left to show if Python couldn't finish the trace. */
function withoutTrace(verdict, why) {
  const { run, tracing, milestone } = verdict;
  const final = (text) => (text === tracing ? `The lines that led to this are missing. ${why}` : text);
  return {
    ...verdict,
    run: { ...run, headline: final(run.headline), notes: run.notes.map(final) },
    milestone: milestone && { ...milestone, soFar: final(milestone.soFar) },
  };
}

export class DesignExercise extends Exercise {
  progress = new CheckProgress();
  untilCleared = new AbortController(); // cancels the work that a check makes needless

  async connectedCallback() {
    await super.connectedCallback();
    if (!this.checker) return;
    // Python imports the debugger while the reader is still reading. A failure to start is reported elsewhere.
    this.engine.ask("debugger", "load").catch(() => {});
    this.warmUp(this.checker);
  }

  warmUp(checker) {
    checker.attempt("warm_up", { design: { chapter: this.chapter, text: "" } }).catch(() => {});
  }

  /** The second worker starts after the first, whose downloads are then in the cache. */
  hear(news) {
    super.hear(news);
    if (news.state !== "ready" || this.secondChecker || !hasRoomForTwoWorkers()) return;
    this.secondChecker = new Checker(() => {});
    this.warmUp(this.secondChecker);
    if (this.checking) this.lastCheck.addSecond(this.secondChecker);
  }

  layOut() {
    super.layOut();
    this.runButton = this.addButton("kv-reset", "Run", () => this.runLive());
    this.checkButton.after(this.runButton);
    this.$(".kv-room").before(this.progress.element, element("p", "kv-hotspot"));
    this.$(".kv-room").after(element("div", "kv-printed"));
  }

  // -- while the checks run ----------------------------------------------------------------------

  /** Earlier versions of the file, for the checks. A report prefers the lines that are new since then. */
  get history() {
    return {};
  }

  get isOutdated() {
    return this.checked !== this.editor.getValue();
  }

  /** After a change, the button checks the new text. That ends the old check too. */
  get offersStop() {
    return this.checking && !this.isOutdated;
  }

  edited() {
    super.edited();
    this.labelCheckButton();
    this.progress.showOutdated(this.isOutdated);
    if (this.stopped && !this.checking) this.withdrawMarks(); // those of a check that has no verdict
  }

  async check() {
    const { text, columns } = this.beginCheck();
    const check = new DesignCheck({
      request: { design: { chapter: this.chapter, text, ...this.history }, columns },
      parts: this.about.parts,
      current: this.currentSquare,
      last: this.lastCheck,
      onProgress: () => check.progress && this.showProgress(check),
      say: (news) => this.say(news),
    });
    Object.assign(this, { lastCheck: check, squareShown: null });
    this.progress.open(check);
    this.foldTask();
    try {
      const verdict = await check.verdict(this.checker, this.secondChecker);
      this.endCheck();
      if (verdict.tracing) this.trace(check, verdict, text);
      this.takeVerdict(verdict, text);
    } catch (error) {
      if (!check.isCancelled) this.endCheck(error.message);
    }
  }

  stopChecks(why) {
    this.lastCheck.cancel();
    this.endCheck(why);
  }

  endCheck(why) {
    super.endCheck(why);
    this.progress.close();
    if (why) this.$(".kv-brief").open = true;
  }

  showProgress({ progress, slow }) {
    this.progress.show(progress);
    this.showHotspot(slow);
    if (progress.square !== this.squareShown) this.showReached(progress);
    this.squareShown = progress.square;
  }

  /** All before this `square` have passed. */
  showReached({ square, soFar }) {
    this.say(soFar);
    this.showSquares(this.about.rules.slice(0, square).map((rule) => ({ rule, outcome: "passed" })));
  }

  showHotspot(slow) {
    this.$(".kv-hotspot").innerHTML = marked(slow?.said ?? "");
  }

  clearResults() {
    this.lastCheck?.cancel();
    this.untilCleared.abort();
    this.untilCleared = new AbortController();
    this.live?.close();
    this.closeRun();
    this.failure = null;
    this.showHotspot(null);
    this.$(".kv-printed").replaceChildren();
    super.clearResults();
  }

  // -- the verdict, and then its trace -----------------------------------------------------------

  takeVerdict(verdict, text) {
    if (this.isOutdated && verdict.passed) return this.sayChanged(); // the step isn't done with this text
    if (this.isOutdated) verdict.said = `before your last change: ${verdict.said}`;
    this.showHotspot(verdict.slow);
    this.showVerdict(verdict, text);
  }

  /** Servers that the reader has started meanwhile stay in view. */
  showVerdict(verdict, text) {
    super.showVerdict({ ...verdict, line: verdict.run ? 0 : verdict.line });
    this.$(".kv-printed").replaceChildren(drawPrints(verdict.printed));
    if (!verdict.run) return;
    this.failure = { verdict, text, said: this.$(".kv-verdict").textContent };
    if (this.live?.isOpen) this.offerFailure("Show the failure");
    else this.showFailure();
  }

  showFailure() {
    const { verdict, text, said } = this.failure;
    this.live?.close();
    this.$(".kv-room").replaceChildren();
    this.say(said, "failed");
    this.showRun(verdict.run, text, verdict.engine);
    this.revealRun({ expectsLines: Boolean(verdict.tracing) });
  }

  async trace(check, verdict, text) {
    const pane = Object.assign(this.$(".kv-pane"), { ariaBusy: "true" });
    const bar = Object.assign(element("progress", "kv-tracing"), { ariaLabel: verdict.tracing });
    this.$(".kv-verdict-bar").append(bar);
    const traced = await check.explained().catch(({ message }) => withoutTrace(verdict, message));
    pane.ariaBusy = null;
    bar.remove();
    if (check.isCancelled) return;
    if (JSON.stringify(traced.checks) === JSON.stringify(verdict.checks) && traced.run)
      return this.showTrace(verdict, traced);
    this.clearResults(); // the reader's code went another way this time
    this.takeVerdict(traced, text);
  }

  /** Complete this verdict, also where a button has kept it for later. */
  showTrace(verdict, { run, engine }) {
    if (this.debugger?.view === verdict.run) this.debugger.complete(run, engine);
    Object.assign(verdict, { run, engine, tracing: "" });
  }

  // -- live servers ------------------------------------------------------------------------------

  /** Start live servers. The result of the last check stays, and a button leads back to its failure. */
  async runLive() {
    const { file } = this.about;
    this.stopped = "";
    this.live ??= new LiveRun(this, this.engine, { file, chapter: this.chapter });
    this.makeRoomForRun();
    this.foldTask(); // if the start hangs, Stop is in view
    const hasStarted = await this.live.start();
    this.offerFailure("Back to the failure");
    const hasScrolled = this.$(".kv-pane").scrollTop > 0; // such as to a picture, before the first answer
    if (hasStarted && !hasScrolled) this.revealRun();
  }

  offerFailure(label) {
    this.live.setWayBack(this.failure && button("kv-quiet", label, () => this.backToFailure()));
  }

  showStopped(why) {
    if (this.checking) return super.showStopped("You stopped the servers. The checks go on.");
    this.stopped = why; // Python starts again, and then repeats it
    this.failure = null; // its record has ended with the old Python
    super.showStopped(why);
  }

  backToFailure() {
    this.showFailure();
    this.debugger.takeFocus();
  }

  /** Remove the pictures and texts that a new run replaces. */
  makeRoomForRun() {
    this.live?.close();
    this.closeRun();
    this.explain([]);
    this.$(".kv-printed").replaceChildren();
  }

  showAfterword() {
    const place = this.$(".kv-after");
    place.innerHTML = linked(this.about.after.split(/\n\n+/).map(paragraph).join(""));
    place.hidden = false;
    this.foldTask();
  }
}
