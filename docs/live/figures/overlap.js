// <kv-overlap>: put W loaves and R phones on three replicas, and try to keep them apart.
import { Drawn } from "./drawn.js";
import { end, picture, start } from "./overlap-drawing.js";

const choice = (letter, what) =>
  `<span class="kv-choice" role="radiogroup" aria-label="${letter}: ${what}"><b>${letter}</b>${[1, 2, 3]
    .map((n) => `<label><input type="radio" name="kv-${letter}" value="${n}">${n}</label>`)
    .join("")}</span>`;

class KvOverlap extends Drawn {
  static own = false; // the exercise has this class in another form
  static controls = choice("W", "replicas that confirm a write") + choice("R", "replicas that answer a read");
  static live = "What Ann sees is decided by the store's own quorum.py.";

  listen() {
    this.$(".kv-controls").addEventListener("change", () => {
      const [w, r] = ["W", "R"].map((letter) => Number(this.$(`[name=kv-${letter}]:checked`).value));
      this.begin(start(this.first, w, r));
    });
    const box = this.$(".kv-picture");
    box.addEventListener("pointerdown", (event) => this.drag(event));
    // A finger on a sticker moves the sticker, not the page.
    box.addEventListener("touchmove", (event) => this.carrying && event.preventDefault(), { passive: false });
    // At the end of a drag, the browser reports a click. Ignore it.
    box.addEventListener("click", (event) => this.moved && event.stopPropagation(), { capture: true });
  }

  show(first) {
    this.$(`[name=kv-W][value="${first.w}"]`).checked = true;
    this.$(`[name=kv-R][value="${first.r}"]`).checked = true;
    this.begin(start(first));
  }

  begin(now) {
    this.now = now;
    this.draw();
    this.say(this.first.start);
  }

  picture(width) {
    return picture(this.first, this.now, width);
  }

  press(what) {
    const [kind, name] = what.split(" "),
      { now } = this;
    if (kind === "replica") return this.put(now.chosen, name);
    const [waits, there] = [now.stickers[now.chosen], now.stickers[name]];
    if (there.on && waits && !waits.on && waits.kind !== there.kind) return this.put(now.chosen, there.on);
    now.chosen = Number(name); // a placed sticker comes off, and can go somewhere else
    this.put(now.chosen, "");
  }

  /** Put a sticker on a replica, or back below. */
  put(i, node) {
    const { stickers } = this.now,
      { first } = this,
      one = stickers[i];
    if (!one) return;
    if (node && stickers.some((other) => other !== one && other.kind === one.kind && other.on === node)) {
      this.say(first.twice);
      return this.draw();
    }
    one.on = node;
    if (node) this.now.chosen = stickers.findIndex(({ on }) => !on);
    this.draw();
    this.say(stickers.every(({ on }) => on) ? end(first, this.now).said : first.start);
  }

  /** Let the pointer carry a sticker. Without a movement it's a click. */
  drag(event) {
    const picked = event.target.closest(".kv-sticker");
    this.moved = false;
    if (!picked || event.button) return;
    this.carrying = true;
    const from = [event.clientX, event.clientY],
      stop = new AbortController(),
      listen = (name, callback) => addEventListener(name, callback, { signal: stop.signal });
    const end = () => {
      stop.abort();
      this.carrying = false;
    };
    listen("pointermove", ({ clientX, clientY }) => {
      const [x, y] = [clientX - from[0], clientY - from[1]];
      this.moved ||= Math.hypot(x, y) > 6;
      if (!this.moved) return;
      picked.setAttribute("transform", `translate(${x} ${y})`);
      picked.classList.add("kv-carried");
    });
    listen("pointercancel", () => {
      end();
      this.draw();
    });
    listen("pointerup", ({ clientX, clientY }) => {
      end();
      if (!this.moved) return;
      const under = document
        .elementsFromPoint(clientX, clientY)
        .map((element) => element.closest('[data-press^="replica"]'))
        .find(Boolean);
      this.put(Number(picked.dataset.press.split(" ")[1]), under?.dataset.press.split(" ")[1] ?? "");
    });
  }
}
customElements.define("kv-overlap", KvOverlap);
