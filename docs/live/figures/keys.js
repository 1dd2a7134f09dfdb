// <kv-keys>: 10,000 keys, colored by the server that stores them. Add a server, and see which keys move:
// first with hash % n, and then on a ring.
import { Figure } from "./figure.js";
import { spots } from "./keys-drawing.js";

const SWEEP_MS = 1500; // time for one turn around the ring
const HOVER = 8; // pixels from a key at which the mouse finds it
const number = (n) => n.toLocaleString("en");

class KvKeys extends Figure {
  static picture = `<div class="kv-rings"></div><div class="kv-owners"></div>`;
  static controls = `<button type="button" class="kv-main"></button>`;
  static live = "Counted by the store's own ring.py.";
  static engine = false;

  ready() {
    this.spots = spots(this.first.keys);
    this.$(".kv-rings").innerHTML = this.first.ways
      .map(({ name }) => `<div class="kv-ring"><canvas role="img"></canvas><div class="kv-count" aria-hidden="true"></div><code>${name}</code></div>`)
      .join("");
    this.rings = [...this.querySelectorAll(".kv-ring")];
    this.$(".kv-main").addEventListener("click", () => this.next());
    this.rings.forEach((ring, i) => {
      ring.addEventListener("pointermove", (event) => this.point(i, event));
      ring.addEventListener("pointerleave", () => this.draw());
    });
    new ResizeObserver(() => this.draw()).observe(this.rings[0]);
    new MutationObserver(() => this.draw()).observe(document.body, { attributeFilter: ["data-md-color-scheme"] });
  }

  show() {
    cancelAnimationFrame(this.frame);
    this.steps = this.first.ways.map(() => 0); // servers added, for each way
    this.sweeping = [];
    this.turn = 1;
    this.draw();
    this.describe(0);
  }

  /** Add a server with hash % n, and then one on the ring. Once readers know both ways, add it to both at once. */
  next() {
    const [first, second] = this.steps;
    this.sweeping = first > second ? [1] : first ? [0, 1] : [0];
    for (const way of this.sweeping) this.steps[way] += 1;
    this.sweep();
  }

  /** Go around the ring once, and show for each key whether it moves. */
  sweep() {
    cancelAnimationFrame(this.frame);
    const began = performance.now();
    const tick = (now) => {
      this.turn = this.reducedMotion.matches ? 1 : Math.min(1, Math.max(0, now - began) / SWEEP_MS);
      this.draw();
      if (this.turn < 1) this.frame = requestAnimationFrame(tick);
      else this.describe(...this.sweeping);
    };
    tick(began);
  }

  draw() {
    const style = getComputedStyle(this);
    this.first.ways.forEach((way, i) => this.drawRing(way, i, style));
  }

  drawRing(way, i, style) {
    const { spots } = this,
      { keys } = this.first,
      canvas = this.rings[i].querySelector("canvas"),
      size = canvas.clientWidth,
      step = this.steps[i];
    if (!size) return;
    const sharp = Math.min(devicePixelRatio || 1, 3),
      pixels = Math.round(size * sharp);
    if (canvas.width !== pixels) canvas.width = canvas.height = pixels;
    const context = canvas.getContext("2d"),
      half = size / 2,
      dot = size / 340,
      now = way.owners[step],
      before = way.owners[Math.max(0, step - 1)],
      waits = i > 0 && !step, // the other way isn't known yet
      turn = this.sweeping.includes(i) ? this.turn : 1,
      groups = {};
    let moved = 0;
    for (let key = 0; key < keys; key++) {
      const passed = step && key < turn * keys,
        moves = passed && now[key] !== before[key],
        fresh = moves && turn < 1 ? Math.max(0, 1 - (turn * keys - key) / 500) : 0;
      if (moves) moved += 1;
      (groups[waits || (passed && !moves) ? "rest" : moves ? "bad" : before[key]] ??= []).push(key, dot * (moves ? 1.45 + fresh * 1.6 : 0.95));
    }
    context.setTransform(sharp, 0, 0, sharp, 0, 0);
    context.clearRect(0, 0, size, size);
    for (const name of Object.keys(groups).sort((a, b) => (a === "bad") - (b === "bad"))) {
      const list = groups[name];
      context.fillStyle = style.getPropertyValue(`--kv-${name}`);
      context.beginPath();
      for (let at = 0; at < list.length; at += 2) {
        const x = half + spots[2 * list[at]] * (half - 6),
          y = half + spots[2 * list[at] + 1] * (half - 6);
        context.moveTo(x + list[at + 1], y);
        context.arc(x, y, list[at + 1], 0, 7);
      }
      context.fill();
    }
    this.count(i, waits ? "<b>?</b>" : step ? `<b>${number(moved)}</b>moved` : `<b>${number(keys)}</b>keys`);
  }

  /** Write into the middle of a ring. */
  count(i, html) {
    this.rings[i].querySelector(".kv-count").innerHTML = html;
  }

  /** Show which server has the key under the mouse, and which one had it before. */
  point(i, { clientX, clientY }) {
    const box = this.rings[i].querySelector("canvas").getBoundingClientRect(),
      half = box.width / 2,
      [x, y] = [clientX - box.left - half, clientY - box.top - half],
      step = this.steps[i],
      { owners } = this.first.ways[i];
    if (this.turn < 1 || (i && !step)) return;
    let [nearest, found] = [HOVER, -1];
    for (let key = 0; key < this.first.keys; key++) {
      const far = Math.hypot(this.spots[2 * key] * (half - 6) - x, this.spots[2 * key + 1] * (half - 6) - y);
      if (far < nearest) [nearest, found] = [far, key];
    }
    if (found < 0) return this.draw();
    const [now, before] = [owners[step][found], owners[Math.max(0, step - 1)][found]],
      name = (server) => `<i style="--kv-color:var(--kv-${server})">n${server}</i>`;
    this.count(i, `<b class="kv-owner">${now === before ? name(now) : `${name(before)} → ${name(now)}`}</b>${now === before && step ? "stayed" : "this key"}`);
  }

  /** Say how many keys moved, and what comes next. */
  describe(...which) {
    const { steps, first } = this,
      [one, two] = steps,
      servers = first.servers + Math.max(...steps),
      said = which.map((i) => first.ways[i].said[steps[i]]);
    this.$(".kv-main").textContent = one > two ? "Now on a ring" : one ? "Add another" : "Add a server";
    this.$(".kv-main").disabled = two + 1 === first.ways[0].owners.length;
    this.$(".kv-owners").innerHTML = (one ? [["rest", "stayed"], ["bad", "moved"]] : Array.from({ length: servers }, (_, i) => [i + 1, `n${i + 1}`]))
      .map(([color, text]) => `<span style="--kv-color:var(--kv-${color})">${text}</span>`)
      .join("");
    this.say(which.length > 1 ? first.both[two] : said[0]);
    this.rings.forEach((ring, i) => {
      const text = i && !steps[i] ? "Another way to divide the keys, not shown yet." : first.ways[i].said[steps[i]];
      ring.querySelector("canvas").setAttribute("aria-label", `A ring of 10,000 dots, one for each key. ${text}`);
    });
  }
}
customElements.define("kv-keys", KvKeys);
