// <kv-rumor>: watch a rumor reach ten servers, and then ten times as many.
import { Drawn } from "./drawn.js";
import { picture, start } from "./rumor-drawing.js";

const CALLS_MS = 1500, // a round in which the reader can follow the calls
  ROUND_MS = 650;

class KvRumor extends Drawn {
  static controls = `<button type="button" class="kv-main">Start a rumor</button>
    <button type="button" class="kv-reset kv-ten">× 10 servers</button>`;
  static live =
    "Played with the store's own heartbeat tables (membership.py). A real node calls two others per round, and needs fewer rounds.";

  listen() {
    this.$(".kv-main").addEventListener("click", () => this.spread());
    this.$(".kv-ten").addEventListener("click", () => this.choose(this.first.runs[this.first.runs.indexOf(this.now.run) + 1]));
  }

  show(first) {
    this.now = start(first);
    this.choose(this.now.run);
  }

  choose(run) {
    clearTimeout(this.timer);
    Object.assign(this.now, { run, round: 0 });
    this.$(".kv-ten").disabled = run === this.first.runs.at(-1);
    this.$(".kv-ten").classList.remove("kv-next");
    this.draw();
    this.say(run.said[0]);
  }

  /** Play the rounds, one after the other. */
  spread() {
    clearTimeout(this.timer);
    const { now } = this;
    now.round = 0;
    const next = () => {
      now.round += 1;
      if (now.round < now.run.rounds) this.timer = setTimeout(next, now.run.calls.length ? CALLS_MS : ROUND_MS);
      else {
        if (!now.done.includes(now.run)) now.done.push(now.run);
        this.$(".kv-ten").classList.toggle("kv-next", now.run !== this.first.runs.at(-1));
      }
      this.draw();
      this.say(now.run.said[now.round]);
    };
    next();
  }

  picture(width) {
    return picture(this.first, this.now, width);
  }
}
customElements.define("kv-rumor", KvRumor);
