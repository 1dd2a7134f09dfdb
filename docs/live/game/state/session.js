// One visit to a level. Returns the turn for each choice: from the level's recorded opening until Python is there,
// and then from Python (kvlab/web/game.py).
import { shared } from "../../engine/engine.js";
import { kept } from "../../work.js";
import { loadOpening, turnAfter } from "./opening.js";

/** The choice that lets kvlab's search go on for a moment, as in kvlab/web/game.py. */
export const WORK = "work";

const SLOW_S = 4; // after this long without an answer, the player can stop their repair

export class Session {
  /** Whether Python has opened the level. */
  ready = false;
  /** Why Python didn't answer, or "". */
  error = "";
  /** The offers that the player has chosen. With them, Python can catch up, also after an error. */
  choices = [];
  /** Whether the reader's repair may be what keeps Python from answering. */
  isSlow = false;
  /** How many requests wait for an answer. */
  asked = 0;

  /**
   * `start` is the game to go on with: {moves, isShared, checkpoint}. `changed` hears when Python's state changes.
   * A case may have a `repair`: the `engine` for it, a function that returns its `text`, and maybe the film that it `begins` with.
   */
  constructor(level, start, changed, repair) {
    Object.assign(this, { level, start, changed, repair, engine: repair?.engine ?? shared });
    this.unwatch = this.engine.watch(() => this.opened && changed());
  }

  get hasRepair() {
    return Boolean(this.repair);
  }

  /** Whether the session waits for Python to open the level. */
  get isLoading() {
    return Boolean(this.opened) && !this.ready;
  }

  /** Fetch the opening. That comes before Python, whose download would slow it down. */
  preload() {
    this.opening ??= this.hasRepair ? null : loadOpening(this.level); // it was recorded without one
    return this.opening;
  }

  /** Load Python, and bring it to where the player is. Return that turn, or null after an error. */
  begin() {
    const { number, second } = this.level, { moves, isShared, checkpoint } = this.start;
    this.error = "";
    const yours = this.repair && { repair: this.repair.text(), saved_win: kept(number).scenario, ...this.repair.begins };
    this.opened ??= this.ask("open", { number, second, moves, shared: isShared, checkpoint, choices: this.choices, ...yours }).then((turn) => {
      this.ready = Boolean(turn);
      this.changed();
      return turn;
    });
    this.changed();
    return this.opened;
  }

  /** Return the turn at the start, or null after an error. */
  async resume() {
    const recorded = await this.recorded([]);
    return recorded ? { ...recorded, win: "" } : this.begin(); // an earlier win must not replace what is stored by now
  }

  /** Return the turn after this offer, or null after an error. */
  async choose(offer) {
    let turn = this.ready ? null : await this.recorded([...this.choices, offer]);
    if (turn && this.opened) this.ask("choose", { offer }); // it waits in line until Python has loaded
    if (!turn && (this.ready || (await this.begin()))) turn = await this.ask("choose", { offer, repair: this.repair?.text() });
    if (turn) this.choices.push(offer);
    return turn;
  }

  /** Let Python use the time in which the player thinks. */
  prepare() {
    if (this.ready) this.ask("prepare");
  }

  /** Python has only one level open, so a session must not ask it once the next one has begun. A repair may never answer. */
  close() {
    if (this.isClosed) return;
    this.isClosed = true;
    this.unwatch();
    if (this.hasRepair && this.asked > 0) this.engine.end("you stopped it");
  }

  async recorded(choices) {
    const opening = await this.preload();
    return opening && !this.start.isShared ? turnAfter(opening, this.start, choices) : null;
  }

  async ask(method, details) {
    if (this.isClosed) return null;
    let waited = 0;
    const tick = () => {
      if (this.engine.loading.state === "ready" && ++waited === SLOW_S) this.setSlow(true);
    };
    const timer = this.hasRepair && setInterval(tick, 1000);
    this.asked++;
    try {
      return await this.engine.ask("game", method, details);
    } catch (error) {
      Object.assign(this, { error: error.message, opened: null, ready: false });
      this.changed();
      return null;
    } finally {
      this.asked--;
      clearInterval(timer);
      if (this.isSlow && !this.asked) this.setSlow(false);
    }
  }

  setSlow(isSlow) {
    this.isSlow = isSlow;
    this.changed();
  }
}
