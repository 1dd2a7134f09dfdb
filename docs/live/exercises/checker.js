// Python for the exercises, seen from the page. It runs in a worker of its own, because the reader's code may hang it.
import { startWorker } from "../engine/start-worker.js";

const LIMIT_S = 60; // how long a check may take without an answer. Its own guard ends a loop after seconds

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
      this.hear(news);
    }
    this.watch();
  }

  /** End Python if it doesn't answer for too long. A timer that waits for a second misses the time that a laptop sleeps. */
  watch() {
    clearInterval(this.timer);
    if (!this.ready || !this.requests.size) return;
    const why = `Python didn't answer for ${LIMIT_S} seconds, so we stopped it. Maybe one line asks for far too much, such as 10 ** 10 ** 10.`;
    let waited = 0;
    this.timer = setInterval(() => ++waited < LIMIT_S || this.stop(why), 1000);
  }

  ask(method, details) {
    if (!this.worker) this.start(); // it has failed before
    return new Promise((resolve, reject) => {
      this.requests.set(++this.count, { resolve, reject });
      this.worker.postMessage({ id: this.count, method, ...details });
      this.watch();
    });
  }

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
