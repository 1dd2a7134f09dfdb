// A run under load: its chart, what has filled the servers, and a button that plays it in the load figure's picture.
import { picture } from "../../figures/load-test-drawing.js";
import { element } from "../../game/elements.js";
import { button } from "../button.js";
import { chart, drawWork } from "./load-chart.js";

const SLOWDOWN = 2; // a check's load lasts only a few seconds
const OLDER_REQUESTS = "“Served” counts answers as they arrive, also those for earlier customers.";
const ANOTHER_WAY = "This time, the run went another way than in the check.";

const isSame = (interval, frame) => interval.offered === frame.offered && interval.served === frame.served;

export class LoadRun {
  chart = element("div");
  button = button("kv-reset", "Watch this run", () => (this.timer ? this.pause() : this.play()));
  slider = Object.assign(element("input"), {
    type: "range",
    min: 0,
    hidden: true,
    ariaLabel: "Time in the run",
  });
  news = Object.assign(element("p", "kv-load-news"), { role: "status" });
  servers = element("div");
  said = element("p", "kv-load-said");
  closing = new AbortController();
  replay = null; // a LoadReplay of kvlab/web/debugger/load_replay.py, which `record(signal)` returns
  timer = null;

  /** Only a run that has failed by its numbers has a `profile`. */
  constructor(profile, record) {
    Object.assign(this, { profile, record });
    if (profile) this.news.textContent = OLDER_REQUESTS;
    const controls = element("div", "kv-load-controls", this.button, this.slider);
    const parts = [this.chart, controls, this.servers, this.said, this.news, profile && drawWork(profile)];
    this.element = element("div", "kv-load-run", ...parts);
    this.slider.addEventListener("input", () => {
      this.pause();
      this.draw();
    });
    this.resizes = new ResizeObserver(() => this.chart.clientWidth !== this.width && this.draw());
    this.resizes.observe(this.element);
  }

  close() {
    this.closing.abort();
    this.resizes.disconnect();
    clearInterval(this.timer);
  }

  get position() {
    return this.slider.valueAsNumber;
  }

  get isAtEnd() {
    return this.position === this.replay.frames.length - 1;
  }

  async play() {
    if (!this.replay && !(await this.fetchReplay())) return;
    if (this.isAtEnd) this.slider.value = 0;
    this.timer = setInterval(() => this.advance(), SLOWDOWN * this.replay.frame_ms);
    this.button.textContent = "Pause";
    this.draw();
  }

  advance() {
    this.slider.stepUp();
    if (this.isAtEnd) this.pause();
    this.draw();
  }

  pause() {
    clearInterval(this.timer);
    this.timer = null;
    this.button.textContent = this.isAtEnd ? "Play it again" : "Play";
  }

  /** Let Python run it again. Return whether there is something to play. */
  async fetchReplay() {
    if (this.isFetching) return false;
    this.isFetching = true;
    this.news.textContent = "The run is simulated again, with the same seed …";
    const replay = await this.record(this.closing.signal).catch(({ message }) => ({
      frames: [],
      problem: `That didn't work: ${message}`,
    }));
    this.isFetching = false;
    const { frames, frame_ms, problem } = replay;
    this.news.textContent = problem && `There is nothing to watch. ${problem}`;
    if (!frames.length) return false;
    this.replay = replay;
    Object.assign(this.slider, { max: frames.length - 1, value: 0, hidden: false });
    const differs = this.profile?.intervals.some(
      (one, index) => frames[index] && !isSame(one, frames[index]),
    );
    const pace = `It plays in slow motion. The numbers cover ${frame_ms} ms each, and the squares are the queues. ${OLDER_REQUESTS}`;
    const end = problem && `It ends before this: ${problem}`;
    this.news.textContent = [differs && ANOTHER_WAY, pace, end].filter(Boolean).join(" ");
    return true;
  }

  draw() {
    this.width = this.chart.clientWidth;
    if (!this.width) return;
    if (this.replay) return this.drawFrame();
    if (!this.profile) return;
    const { intervals, duration_ms } = this.profile;
    this.chart.innerHTML = chart({ intervals, seconds: Math.round(duration_ms / 10) / 100 }, this.width);
  }

  drawFrame() {
    const { frames, patience_ms } = this.replay;
    const frame = frames[this.position];
    const intervals = frames.map((one, index) => ({
      ...one,
      is_judged: this.profile?.intervals[index]?.is_judged,
    }));
    this.chart.innerHTML = chart(
      { intervals, seconds: frames.at(-1).seconds, current: this.position },
      this.width,
    );
    const time = `${frame.seconds.toFixed(2)} s`;
    const rateMax = Math.max(1, ...frames.map(({ offered }) => offered));
    const about = { column: "Time", settings: [time], rate_max: rateMax, patience_ms };
    const now = {
      position: 0,
      isOn: false,
      frame,
      results: { off: [frame], on: [] },
      clockMs: performance.now(),
    };
    this.servers.innerHTML = picture(about, now, this.width);
    this.servers.classList.toggle("kv-flowing", Boolean(this.timer));
    this.said.textContent = frame.said;
    this.slider.ariaValueText = `${time}: ${frame.offered} requests a second offered, ${frame.served} served. ${frame.said}`;
  }
}
