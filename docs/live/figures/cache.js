// <kv-cache>: click products through a cache that has room for three, and see how often they are in it.
import { picture, read, start } from "./cache-drawing.js";
import { Drawn } from "./drawn.js";

const STEP_MS = 300; // between two reads of "Click them in turn"
const READS = 12; // of "Click them in turn". Three and four both divide it, so the last round is complete

class KvCache extends Drawn {
  static controls = `<button type="button" class="kv-main">Click them in turn</button>
    <label class="kv-switch"><input type="checkbox">Sell butter too</label>`;
  static live = "Each answer is from the store's own store.py. The times are from the measurement above.";

  listen() {
    this.butter = this.$(".kv-switch input");
    this.$(".kv-main").addEventListener("click", () => this.clickInTurn());
    this.butter.addEventListener("change", () => {
      this.stop();
      this.now.products = this.first.products.slice(0, this.butter.checked ? undefined : -1);
      this.draw();
      if (this.butter.checked) this.say(this.first.butter);
    });
  }

  show(first) {
    this.stop();
    this.now = start(first);
    this.next = 0;
    this.butter.checked = false;
    this.draw();
    this.say(first.said);
  }

  picture(width) {
    return picture(this.first, this.now, width);
  }

  press(product) {
    this.stop();
    this.read(product);
  }

  read(product) {
    const { said } = this.first.reads[this.now.order][product];
    this.now = read(this.first, this.now, product);
    this.next = this.now.products.indexOf(product) + 1;
    this.draw();
    this.say(said);
  }

  /** Read the products in turn, and then say how it went. */
  clickInTurn() {
    this.stop();
    let left = READS;
    const step = () => {
      this.read(this.now.products[this.next % this.now.products.length]);
      left -= 1;
      if (left) this.timer = setTimeout(step, STEP_MS);
      else
        this.timer = setTimeout(() => this.say(this.first.rates[this.now.marks.filter(([, hit]) => hit).length]), 2 * STEP_MS);
    };
    step();
  }

  stop() {
    clearTimeout(this.timer);
  }
}
customElements.define("kv-cache", KvCache);
