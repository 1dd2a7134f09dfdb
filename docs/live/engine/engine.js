// The page's side of the engine: Python and the store run in a worker, and all figures of a page share it. An engine
// with the reader's own code has a worker of its own. If that one has to be ended, the figures live on.
import { startWorker } from "./start-worker.js";

export class Engine {
  /** `code` is the reader's: {stage, pieces}, or {} for the workbench. Without it, the figures run kvlab's. */
  constructor(code = null) {
    this.code = code;
    /** How far it has loaded. `state` is idle, loading, starting, ready or failed; `loaded` and `total` are bytes. */
    this.loading = { state: "idle", loaded: 0, total: 0, error: "" };
    this.watchers = new Set();
    this.requests = new Map();
    this.count = 0;
  }

  /** Call `callback` with `loading` now and at each change. Return a function that stops the calls. */
  watch(callback) {
    this.watchers.add(callback);
    callback(this.loading);
    return () => this.watchers.delete(callback);
  }

  report(change) {
    Object.assign(this.loading, change);
    for (const callback of this.watchers) callback(this.loading);
  }

  /** Load the engine. Later calls do nothing, but after a failure they try again. */
  start() {
    if (this.worker) return;
    this.report({ state: "loading", loaded: 0, error: "" });
    const hear = (data) => (data.state ? this.report(data) : this.answer(data));
    // A new Python doesn't know what the figures show, so the page begins again. That would disturb a reader's editor.
    const restart = this.code ? null : () => location.reload();
    this.worker = startWorker("worker.js", hear, (error) => this.fail(error), restart);
    this.worker.postMessage({ code: this.code });
  }

  /** Return whether Python runs, and has no request to work on. */
  isIdle() {
    return Boolean(this.worker) && this.loading.state === "ready" && !this.requests.size;
  }

  /** Run other code from now on. If the old code still works on an answer, it may never end, so its worker does. */
  run(code) {
    this.code = code;
    if (this.requests.size) this.end("your code has changed");
    this.worker?.postMessage({ code });
  }

  answer({ id, result, error }) {
    const { resolve, reject } = this.requests.get(id);
    this.requests.delete(id);
    if (error === undefined) resolve(JSON.parse(result));
    else reject(new Error(error));
  }

  fail(error) {
    this.end(`${this.code ? "your code" : "the database"} didn't load: ${error}`);
    this.report({ state: "failed", error });
  }

  /** End the worker. Requests that still wait for it fail, and say why. */
  end(why) {
    this.worker?.terminate();
    this.worker = null;
    for (const { reject } of this.requests.values()) reject(new Error(why));
    this.requests.clear();
  }

  /** Call a figure's method in Python, and return its result. Loads the engine first; requests wait in line. */
  ask(figure, method, details = {}) {
    this.start();
    return new Promise((resolve, reject) => {
      this.requests.set(++this.count, { resolve, reject });
      this.worker.postMessage({ id: this.count, figure, method, details: JSON.stringify(details) });
    });
  }
}

/** The engine that all figures of the page share. */
export const shared = new Engine();

let own = null;

/** Return the engine that runs this code. All figures with the same code share it. */
export function engineWith(code) {
  if (JSON.stringify(own?.code) !== JSON.stringify(code)) {
    own?.end('your code has changed. Turn "Run your code" off and on again');
    own = new Engine(code);
  }
  return own;
}
