// What a case, a project and a step of mydb share: their runs play on the game's board.
import { linked, paragraph } from "../text.js";
import { Exercise } from "./exercise.js";
import { button } from "./layout.js";

export class BoardExercise extends Exercise {
  /** Return a button that runs what `text` returns on the board. `begins` is as in `Board.show`. */
  boardButton(label, text, begins) {
    const opener = button("kv-reset kv-to-board", label, async () => {
      if (await this.openBoard(text(), begins)) this.board.takeFocus(opener);
    });
    return opener;
  }

  /** Return whether the board has opened. It can't while the checks need Python. */
  async openBoard(text, begins) {
    const { Board } = await import("./board.js");
    if (this.checking) return false;
    this.board ??= new Board(this);
    return this.board.show(text, begins);
  }

  clearResults() {
    this.board?.close();
    super.clearResults();
  }

  showVerdict(verdict, text) {
    super.showVerdict(verdict);
    const { failure } = verdict;
    if (failure) this.$(".kv-room").prepend(this.boardButton("Watch it go wrong", () => text, { failure }));
  }

  showAfterword() {
    const place = this.$(".kv-after");
    place.innerHTML = linked(this.about.after.split(/\n\n+/).map(paragraph).join(""));
    place.hidden = false;
    this.foldTask();
  }
}
