// One visit to a level. Returns the turn for each choice: from the level's recorded opening until Python is there,
// and then from Python (kvlab/web/game.py).
import { shared } from "../engine/engine.js";
import { loadOpening, turnAfter } from "./opening.js";

/** The choice that lets kvlab's search go on for a moment, as in kvlab/web/game.py. */
export const WORK = "work";

export class Session {
  /** Whether Python has opened the level. */
  ready = false;
  /** Why Python didn't answer, or "". */
  error = "";
  /** The offers that the player has chosen. With them, Python can catch up, also after an error. */
  choices = [];

  /** `start` is the game in the page's address: {moves, isShared}. `changed` hears when Python's state changes. */
  constructor(level, start, changed) {
    Object.assign(this, { level, start, changed });
  }

  /** Whether the session waits for Python to open the level. */
  get isLoading() {
    return Boolean(this.opened) && !this.ready;
  }

  /** Fetch the opening. That comes before Python, whose download would slow it down. */
  preload() {
    this.opening ??= loadOpening(this.level);
    return this.opening;
  }

  /** Load Python, and bring it to where the player is. Return that turn, or null after an error. */
  begin() {
    const { number, second } = this.level, { moves, isShared } = this.start;
    this.error = "";
    this.opened ??= this.ask("open", { number, second, moves, shared: isShared, choices: this.choices }).then((turn) => {
      this.ready = Boolean(turn);
      this.changed();
      return turn;
    });
    this.changed();
    return this.opened;
  }

  /** Return the turn that the moves in the address lead to, or null after an error. */
  async resume() {
    const recorded = await this.recorded([]);
    return recorded ? { ...recorded, win: "" } : this.begin(); // an earlier win must not replace what is stored by now
  }

  /** Return the turn after this offer, or null after an error. */
  async choose(offer) {
    let turn = this.ready ? null : await this.recorded([...this.choices, offer]);
    if (turn && this.opened) this.ask("choose", { offer }); // it waits in line until Python has loaded
    if (!turn && (this.ready || (await this.begin()))) turn = await this.ask("choose", { offer });
    if (turn) this.choices.push(offer);
    return turn;
  }

  /** Let Python use the time in which the player thinks. */
  prepare() {
    if (this.ready) this.ask("prepare");
  }

  /** Python has only one level open, so a session must not ask it once the next one has begun. */
  close() {
    this.isClosed = true;
  }

  async recorded(choices) {
    const opening = await this.preload(), { moves, isShared } = this.start;
    return opening && !isShared ? turnAfter(opening, moves, choices) : null;
  }

  async ask(method, details) {
    if (this.isClosed) return null;
    try {
      return await shared.ask("game", method, details);
    } catch (error) {
      Object.assign(this, { error: error.message, opened: null, ready: false });
      this.changed();
      return null;
    }
  }
}
