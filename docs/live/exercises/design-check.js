// One check of a design's text. It hands out the parts to the workers, and keeps their results.
// kvlab/web/design_checks.py answers the requests.
//
// Invariant: results count in the order of their parts. So the verdict is the same with one worker or two.

/** Return what Python needs of these [name, result] pairs. */
const checksOf = (results) =>
  Object.fromEntries([...results].filter(([, { check }]) => check).map(([name, { check }]) => [name, check]));

export class DesignCheck {
  results = null; // a Map by the name of the part, once we know which old ones still count
  running = new Map(); // by the name of the part: how many of its runs are done
  slow = null; // the hotspot so far
  began = performance.now();
  searching = new AbortController();
  explaining = new AbortController();
  sleepers = []; // each wakes a worker that has nothing to do

  /**
   * `request` has the design. `current` is the square that the reader works on, and `last` the check before this one.
   * `onProgress` is called when `progress` has changed, and `say` gets a sentence if Python is silent for long.
   */
  constructor({ request, parts, current, last, onProgress, say }) {
    Object.assign(this, { request, parts, current, onProgress, say });
    this.known = last?.results ? { text: last.request.design.text, results: last.results } : last?.known;
  }

  get seconds() {
    return ((this.ended ?? performance.now()) - this.began) / 1000;
  }

  /** The parts without a result that come before the first failure. */
  get wanted() {
    const failed = this.parts.findIndex(({ name }) => this.results?.get(name)?.passed === false);
    return this.parts
      .slice(0, failed < 0 ? undefined : failed)
      .filter(({ name }) => !this.results?.has(name));
  }

  /** The result that decides the verdict, once no part is wanted. */
  get failure() {
    return this.parts.map(({ name }) => this.results.get(name)).find(({ passed }) => !passed);
  }

  /** The first part that isn't done, and how far its milestone or check is. Null if none is left. */
  get progress() {
    const [part] = this.wanted;
    if (!part) return null;
    let [runs, runsDone] = [0, 0];
    for (const one of this.parts.filter(({ square }) => square === part.square)) {
      runs += one.runs;
      runsDone += this.results?.has(one.name) ? one.runs : (this.running.get(one.name) ?? 0);
    }
    return { ...part, runs, runsDone };
  }

  /** What the parts have measured, up to the first one that hasn't passed. */
  get measurements() {
    const found = [];
    for (const { name } of this.parts) {
      const result = this.results?.get(name);
      if (!result?.passed) break;
      if (result.measurement) found.push(result.measurement);
    }
    return found;
  }

  /** Return the verdict without its trace. `first` and `second` are Checkers, and the second may be missing. */
  async verdict(first, second) {
    this.first = first;
    try {
      return await new Promise((resolve, reject) => {
        this.work(first).then(resolve, reject);
        this.decide = resolve;
        if (second?.worker) this.addSecond(second);
      });
    } finally {
      this.searching.abort();
    }
  }

  /** A second worker only saves time. If it fails, the first one does its part. */
  addSecond(checker) {
    this.work(checker).then(this.decide, () => {});
  }

  /** Return the verdict with its trace. The worker that has found the failure still has its run. */
  async explained() {
    const { finder } = this.failure;
    const results = checksOf([...this.results].filter(([, one]) => one.passed || one.isExplained));
    const request = { ...this.request, results, seconds: this.seconds };
    const checker = finder.ready ? finder : this.first;
    const verdict = await checker.finish("explain", request, { signal: this.explaining.signal });
    for (const [name, check] of Object.entries(verdict.explained))
      this.results.set(name, { passed: false, isExplained: true, check, finder: checker });
    return { ...verdict, engine: checker.engine };
  }

  cancel() {
    this.searching.abort();
    this.explaining.abort();
    this.wake();
  }

  get isCancelled() {
    return this.explaining.signal.aborted;
  }

  /** Keep one worker busy until the verdict is certain, and return that. */
  async work(checker) {
    const { signal } = this.searching;
    const reused = await this.reuse(checker);
    this.results ??= reused;
    while (this.wanted.length) {
      signal.throwIfAborted();
      this.onProgress();
      const part = this.nextPart(checker);
      if (part) await this.runPart(checker, part);
      else await new Promise((resolve) => this.sleepers.push(resolve));
    }
    this.ended ??= performance.now();
    const request = { ...this.request, results: checksOf(this.results), seconds: this.seconds };
    return this.failure?.verdict ?? checker.finish("verdict", request, { signal });
  }

  /** Return the last check's results that still count. Each worker is asked, so it takes no part before it's free. */
  async reuse(checker) {
    const { text = "", results = new Map() } = this.known ?? {};
    const request = { ...this.request, lastText: text, results: checksOf(results) };
    const valid = await checker.finish("reusable", request, { signal: this.searching.signal, say: this.say });
    return new Map(Object.entries(valid).map(([name, check]) => [name, { ...results.get(name), check }]));
  }

  /**
   * The reader's current milestone will likely fail, so the second worker begins with it. Run never interrupts that one.
   * After the chapter's own milestones, the long parts come early. So both workers end at about one time.
   */
  nextPart(checker) {
    const { wanted } = this;
    const waiting = wanted.filter(({ name }) => !this.running.has(name));
    const current = waiting.find(({ isOwn, square }) => isOwn && square === this.current);
    if (current && checker !== this.first) return current;
    if (wanted[0].isOwn || wanted[0] === waiting[0]) return waiting[0];
    return waiting.sort((one, other) => other.runs - one.runs)[0];
  }

  /** If the worker is interrupted or fails, the part waits for the next free one. */
  async runPart(checker, { name }) {
    const hotspots = [...this.results.values()].map(({ hotspot }) => hotspot);
    const hear = ({ runs, slow }) => {
      this.running.set(name, runs);
      if (slow?.steps > (this.slow?.steps ?? 0)) this.slow = slow;
      this.onProgress();
    };
    this.running.set(name, 0);
    try {
      const options = { signal: this.searching.signal, hear, say: this.say };
      const result = await checker.attempt("run_part", { ...this.request, part: name, hotspots }, options);
      if (result) this.results.set(name, { ...result, finder: checker });
    } finally {
      this.running.delete(name);
      this.wake();
    }
  }

  wake() {
    for (const wake of this.sleepers.splice(0)) wake();
  }
}
