// Python for the exercises, seen from the page. It runs in a worker of its own, because the reader's code may hang it.
import { newToken, revoke } from "../engine/cancel-token.js";
import { startWorker } from "../engine/start-worker.js";

const GRACE_S = 3; // how long a cancelled request may go on, before its worker is replaced
const QUIET_S = 60; // how long Python may work without news, before the page says so
const STILL_WORKING =
  `Python is still working, with no news for ${QUIET_S} seconds. A slow device can need that long, ` +
  "and so can a line such as 10 ** 10 ** 10. You can wait, or press Stop.";

/** Python in a worker. It can be ended at any time, and then starts again. */
export class Checker {
  requests = new Map(); // by their id. One is `running`, and the others wait for their turn
  count = 0;
  hasTokens = true; // false in a browser whose workers can't read them

  /**
   * `hear` gets {state, loaded, total}, {check}: one result as soon as it's known, {told}: how far Python is, and
   * {failed}: why it didn't start.
   */
  constructor(hear) {
    this.hear = hear;
    this.start();
  }

  start({ isQuiet = false } = {}) {
    Object.assign(this, { ready: false, running: null, isQuiet });
    this.engine.loading.state = "loading";
    const restart = () => this.stop("Python stopped when you left this page.");
    this.worker = startWorker("../exercises/exercise-worker.js", (data) => this.receive(data), (error) => this.fail(error), restart);
  }

  receive({ id, result, error, activity, ...news }) {
    if (id) {
      const { resolve, reject } = this.running;
      this.requests.delete(id);
      this.running = null;
      if (error === undefined) resolve(result);
      else reject(new Error(error));
    } else if (activity) {
      if (!this.running.isCancelled) this.running.hear?.(activity);
    } else {
      this.ready ||= news.state === "ready";
      if (this.ready) this.engine.loading.state = "ready";
      if (!(this.isQuiet && news.state)) this.hear(news);
    }
    this.sendNext();
    if (!this.running?.isCancelled) this.watch();
  }

  /** What the reader waits for comes before the work in the background. */
  sendNext() {
    if (this.running || !this.ready) return;
    const waiting = [...this.requests.values()];
    this.running = waiting.find(({ interrupt }) => !interrupt) ?? waiting[0];
    if (this.running) this.worker.postMessage(this.running.message);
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
      if (waited >= GRACE_S && this.running?.isCancelled) this.replaceWorker();
    }, 1000);
  }

  /** Return the result of a method of `Exercises`. If it takes long, `say` gets a sentence about that. */
  ask(method, details, say) {
    this.running?.interrupt?.();
    return this.enqueue({ message: { method, ...details }, say });
  }

  /**
   * Ask `DesignChecks` in the background. Return null if an `ask` has interrupted it.
   * The `signal` cancels it, and `hear` gets how far it is.
   */
  async attempt(asked, details, { signal, hear, say } = {}) {
    signal?.throwIfAborted();
    const token = this.hasTokens ? newToken() : "";
    let isInterrupted = false;
    const interrupt = () => {
      isInterrupted = true;
      revoke(token);
    };
    const message = { method: "design", asked, request: JSON.stringify(details), token };
    const request = { message, interrupt, hear, say };
    const cancel = () => this.cancel(request, signal.reason);
    signal?.addEventListener("abort", cancel);
    try {
      const answer = JSON.parse(await this.enqueue(request));
      if (!answer && !isInterrupted) this.hasTokens = false;
      return answer;
    } finally {
      signal?.removeEventListener("abort", cancel);
      revoke(token);
    }
  }

  /** Like `attempt`, but begin again after each interruption. */
  async finish(...request) {
    return (await this.attempt(...request)) ?? this.finish(...request);
  }

  enqueue(request) {
    if (!this.worker) this.start(); // it has failed before
    return new Promise((resolve, reject) => {
      request.message.id = ++this.count;
      this.requests.set(this.count, Object.assign(request, { resolve, reject }));
      this.sendNext();
    });
  }

  cancel(request, reason) {
    request.isCancelled = true;
    request.interrupt();
    request.reject(reason);
    if (request === this.running) this.watch();
    else this.requests.delete(request.message.id);
  }

  /** One long call, such as 10 ** 10 ** 10, never looks at its token. The requests behind it get a new Python. */
  replaceWorker() {
    clearInterval(this.timer);
    this.requests.delete(this.running.message.id);
    this.worker.terminate();
    this.start({ isQuiet: true });
  }

  /** This Python with the methods of an Engine. It runs already, and there a loop over a set goes as in the check. */
  engine = {
    loading: { state: "loading", loaded: 0, total: 0 },
    watch: () => () => {},
    isIdle: () => Boolean(this.worker) && this.ready && !this.requests.size,
    ask: async (name, asked, details = {}) => JSON.parse(await this.ask("figure", { name, asked, details: JSON.stringify(details) })),
    end: () => this.stopForeground("You stopped it."), // an Engine's reason is no sentence
  };

  fail(error) {
    const why = `Python didn't start: ${error}. Your code is saved. Press a button to try again.`;
    this.end(why);
    Object.assign(this, { worker: null, ready: false });
    this.hear({ failed: why });
  }

  /** End the worker, whatever it's doing, and start another one. */
  stop(why) {
    this.end(why);
    this.start();
  }

  /** Like `stop`, but the work in the background goes on in the next worker. */
  stopForeground(why) {
    const background = [...this.requests].filter(([, { interrupt, isCancelled }]) => interrupt && !isCancelled);
    for (const [id] of background) this.requests.delete(id);
    this.end(why);
    this.requests = new Map(background);
    this.start({ isQuiet: background.length > 0 });
  }

  end(why) {
    clearInterval(this.timer);
    this.worker.terminate();
    for (const { reject } of this.requests.values()) reject(new Error(why));
    this.requests.clear();
  }
}
