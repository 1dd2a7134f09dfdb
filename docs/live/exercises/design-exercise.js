// What a case, a project and a step of mydb share: their failures are drawn, and their code can run on live servers.
import { linked, paragraph } from "../text.js";
import { LiveRun } from "./debugger/live-run.js";
import { drawPrints } from "./debugger/prints.js";
import { Exercise } from "./exercise.js";
import { button } from "./button.js";

export class DesignExercise extends Exercise {
  async connectedCallback() {
    await super.connectedCallback();
    // Python imports the debugger while the reader is still reading. A failure to start is reported elsewhere.
    this.checker?.engine.ask("debugger", "load").catch(() => {});
  }

  layOut() {
    super.layOut();
    this.runButton = this.addButton("kv-reset", "Run", () => this.runLive());
    this.checkButton.after(this.runButton);
    this.$(".kv-room").after(Object.assign(document.createElement("div"), { className: "kv-printed" }));
  }

  clearResults() {
    this.live?.close();
    this.closeRun();
    this.failure = null;
    this.$(".kv-printed").replaceChildren();
    super.clearResults();
  }

  showVerdict(verdict, text) {
    super.showVerdict({ ...verdict, line: verdict.run ? 0 : verdict.line });
    this.$(".kv-printed").replaceChildren(drawPrints(verdict.printed));
    if (!verdict.run) return;
    this.failure = { view: JSON.parse(verdict.run), text, said: this.$(".kv-verdict").textContent };
    this.showFailure();
  }

  showFailure() {
    const { view, text, said } = this.failure;
    this.live?.close();
    this.$(".kv-room").replaceChildren();
    this.say(said, "failed");
    this.showRun(view, text);
    this.revealRun();
  }

  /** Start live servers. The result of the last check stays, and a button leads back to its failure. */
  async runLive() {
    if (this.checking) return;
    const { file } = this.about;
    this.stopped = "";
    this.live ??= new LiveRun(this, this.engine, { file, chapter: this.chapter });
    this.makeRoomForRun();
    this.foldTask(); // if the start hangs, Stop is in view
    const hasStarted = await this.live.start();
    this.live.setWayBack(
      this.failure && button("kv-quiet", "Back to the failure", () => this.backToFailure()),
    );
    if (hasStarted) this.revealRun();
  }

  showStopped(why) {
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
