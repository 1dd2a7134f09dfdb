// Python for the exercises, seen from the page. It runs in a worker of its own, because the reader's code may hang it.
import { startWorker } from "../engine/start-worker.js";

const QUIET_S = 60; // how long Python may work without news, before the page says so
const STILL_WORKING =
  `Python is still working, with no news for ${QUIET_S} seconds. A slow device can need that long, ` +
  "and so can a line such as 10 ** 10 ** 10. You can wait, or press Stop.";

/** Python in a worker. It can be ended at any time, and then starts again. */
export class Checker {
  requests = new Map();
  count = 0;

  /**
   * `hear` gets {state, loaded, total}, {check}: one result as soon as it's known, {told}: how far Python is, and
   * {failed}: why it didn't start.
   */
  constructor(hear) {
    this.hear = hear;
    this.start();
  }

  start() {
    this.ready = false;
    this.engine.loading.state = "loading";
    const restart = () => this.stop("Python stopped when you left this page.");
    this.worker = startWorker("../exercises/exercise-worker.js", (data) => this.receive(data), (error) => this.fail(error), restart);
  }

  receive({ id, result, error, ...news }) {
    if (id) {
      const { resolve, reject } = this.requests.get(id);
      this.requests.delete(id);
      if (error === undefined) resolve(result);
      else reject(new Error(error));
    } else {
      this.ready ||= news.state === "ready";
      if (this.ready) this.engine.loading.state = "ready";
      this.hear(news);
    }
    this.watch();
  }

  /**
   * Say so if Python doesn't answer for long. A clock can't tell a slow phone from code that hangs, so only the reader
   * ends it. A timer that waits for a second misses the time that a laptop sleeps.
   */
  watch() {
    clearInterval(this.timer);
    if (!this.ready || !this.requests.size) return;
    let waited = 0;
    this.timer = setInterval(() => {
      if (++waited === QUIET_S) for (const { say } of this.requests.values()) say?.(STILL_WORKING);
    }, 1000);
  }

  /** Return the result of a method of `Exercises`. If it takes long, `say` gets a sentence about that. */
  ask(method, details, say) {
    if (!this.worker) this.start(); // it has failed before
    return new Promise((resolve, reject) => {
      this.requests.set(++this.count, { resolve, reject, say });
      this.worker.postMessage({ id: this.count, method, ...details });
      this.watch();
    });
  }

  /** This Python with the methods of an Engine. It runs already, and there a loop over a set goes as in the check. */
  engine = {
    loading: { state: "loading", loaded: 0, total: 0 },
    watch: () => () => {},
    isIdle: () => Boolean(this.worker) && this.ready && !this.requests.size,
    ask: async (name, asked, details = {}) => JSON.parse(await this.ask("figure", { name, asked, details: JSON.stringify(details) })),
    end: () => this.stop("You stopped it."), // an Engine's reason is no sentence
  };

  fail(error) {
    const why = `Python didn't start: ${error}. Your code is saved. Press a button to try again.`;
    this.end(why);
    this.worker = null;
    this.hear({ failed: why });
  }

  /** End the worker, whatever it's doing, and start another one. */
  stop(why) {
    this.end(why);
    this.start();
  }

  end(why) {
    clearInterval(this.timer);
    this.worker.terminate();
    for (const { reject } of this.requests.values()) reject(new Error(why));
    this.requests.clear();
  }
}
