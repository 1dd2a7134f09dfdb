// <kv-exercise> for a case: the reader repairs a starter, and then reads what the real engineers did.
import { link } from "../ways.js";
import { element } from "../game/elements.js";
import { note } from "../work.js";
import { DesignExercise } from "./design-exercise.js";
import { button } from "./button.js";
import { taskFrom } from "./project-exercise.js";

/** What follows the game in a story, but for the links to this page and to the chapter. */
const TASK = "article > #repair-it ~ :not(#repair-it + p + p, p:last-of-type)";

export class CaseExercise extends DesignExercise {
  async showTask() {
    const story = `chapters/cases/${this.about.folder}/story/`;
    this.task.append(
      ...(await taskFrom(story, TASK)),
      element("p", "", link(story, "", "Back to the story")),
    );
  }

  passed() {
    super.passed();
    this.giveUpButton.hidden = true;
    this.showAfterword();
    const opener = button("kv-reset kv-to-run", "Try your attack on your repair", () => this.attack(opener));
    this.$(".kv-room").prepend(opener);
  }

  /** Open the game's board. It can't while the checks need Python. */
  async attack(opener) {
    const { Board } = await import("./board.js");
    if (this.checking) return;
    this.board ??= new Board(this);
    this.makeRoomForRun();
    await this.board.open(opener);
  }

  makeRoomForRun() {
    this.board?.close();
    super.makeRoomForRun();
  }

  clearResults() {
    this.board?.close();
    super.clearResults();
  }

  async giveUp() {
    const question =
      "Do you want to read what the real engineers did? It tells the cause. A tip may be enough.";
    if (!(await this.confirm(question, "Show it"))) return;
    note(this.chapter, "solution", "before it passed");
    this.showAfterword();
    this.showHelp(this.$(".kv-after"));
  }
}
