// <kv-exercise> for mydb-load. A run under load gets a chart in place of a diagram, and a pass opens the challenge.
import { element } from "../../game/elements.js";
import { link } from "../../ways.js";
import { button } from "../button.js";
import { OptionalExercise } from "../optional-exercise.js";
import { Challenge } from "./challenge.js";
import { LoadRun } from "./load-run.js";
import { keepPassed } from "./stored-challenge.js";

export class LoadExercise extends OptionalExercise {
  words = { day: "bad day", back: "Back to the finale" };

  layOut() {
    super.layOut();
    const href = new URL("load.css", import.meta.url).href;
    document.head.append(Object.assign(element("link"), { rel: "stylesheet", href }));
  }

  showTask() {
    super.showTask();
    this.task.lastChild.prepend(link("black-friday/", "", "The lesson"), " · ");
  }

  /** Ask `DesignChecks` about this text, in the background. */
  askAbout(text, method, details, options) {
    return this.checker.finish(method, { design: { chapter: this.chapter, text }, ...details }, options);
  }

  // -- a run under load --------------------------------------------------------------------------

  showRun(view, text, engine) {
    this.closeRun();
    super.showRun(view, text, engine);
    this.showLoad(view, text);
  }

  showTrace(verdict, traced) {
    const isShown = this.debugger?.view === verdict.run;
    super.showTrace(verdict, traced);
    if (isShown) this.showLoad(traced.run, this.debugger.text);
  }

  showLoad({ load }, text) {
    if (!load) return;
    const record = (signal) => this.askAbout(text, "replay_load", { scenario: load.scenario }, { signal });
    this.loadRun = new LoadRun(load.profile, record);
    this.debugger.$(".kv-run-picture").append(this.loadRun.element);
  }

  closeRun() {
    this.loadRun?.close();
    this.loadRun = null;
    super.closeRun();
  }

  async showDay(text, day) {
    const isShown = await super.showDay(text, day);
    if (isShown) this.loadRun?.play();
    return isShown;
  }

  // -- the open challenge ------------------------------------------------------------------------

  showVerdict(verdict, text) {
    if (verdict.passed) keepPassed(text);
    super.showVerdict(verdict, text);
  }

  /** The challenge stands below the measurements, where a reader might miss it. */
  waysOn() {
    const goThere = () => {
      this.reveal(this.challenge.element, "start");
      this.challenge.takeFocus();
    };
    return [...super.waysOn(), button("kv-reset", "The open challenge", goThere)];
  }

  passed() {
    super.passed();
    const text = this.editor.getValue();
    const simulateDay = (servers, options) => this.askAbout(text, "simulate_day", { servers }, options);
    this.challenge = new Challenge(this.about.challenge, text, simulateDay);
    this.$(".kv-extras").prepend(this.challenge.element);
  }

  /** The challenge goes out of view with the way on: after a change, and during a check. */
  offerWayOn(isOffered) {
    super.offerWayOn(isOffered);
    if (!isOffered) this.challenge?.stop();
  }
}
