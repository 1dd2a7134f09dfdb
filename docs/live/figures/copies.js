// <kv-copies>: place three copies of Ann's cart on the ring, kill two servers, and compare with the store's rule.
import { homes, picture, start } from "./copies-drawing.js";
import { Drawn } from "./drawn.js";

class KvCopies extends Drawn {
  static controls = `<button type="button" class="kv-main">Let the store place them</button>`;
  static live = "The tokens are from the store's own ring.py, and its rule is from placement.py.";

  listen() {
    this.$(".kv-main").addEventListener("click", () => this.placeByRule());
  }

  show(first) {
    this.now = start();
    this.update(first.steps[0]);
  }

  update(text) {
    this.$(".kv-main").disabled = this.now.rule || this.now.copies.length < this.first.naive.length;
    this.draw();
    this.say(text);
  }

  picture(width) {
    return picture(this.first, this.now, width);
  }

  press(what) {
    const [kind, name] = what.split(" ");
    if (kind === "token") this.place(Number(name));
    else this.killOrRestart(name);
  }

  /** Place the next copy. Readers who skip a server that has one already know the store's rule. */
  place(token) {
    const { first, now } = this,
      count = now.copies.length,
      next = count ? now.copies.at(-1) + 1 : 0;
    if (count === first.naive.length || now.copies.includes(token)) return;
    const skips = [...homes(first, now), first.tokens[token][1]].join() === first.rule.slice(0, count + 1).join();
    if (token !== next && !skips) return this.say(first.too_far);
    now.copies.push(token);
    if (now.copies.length < first.naive.length) return this.update(first.steps[now.copies.length]);
    now.rule = homes(first, now).join() === first.rule.join();
    this.update(first.placed[this.way]);
  }

  get way() {
    return this.now.rule ? "rule" : "naive";
  }

  placeByRule() {
    const { tokens, rule, placed } = this.first;
    this.now = { copies: rule.map((node) => tokens.findIndex(([, owner]) => owner === node)), down: [], rule: true };
    this.update(placed.rule);
  }

  killOrRestart(node) {
    const { first, now } = this;
    if (now.copies.length < first.naive.length) return this.say(first.steps[now.copies.length]);
    if (now.down.includes(node)) now.down = now.down.filter((other) => other !== node);
    else if (now.down.length === 2) return this.say(first.enough);
    else now.down = [...now.down, node].sort();
    this.update(first.killed[this.way][now.down.join(" ")] ?? first.placed[this.way]);
  }
}
customElements.define("kv-copies", KvCopies);
