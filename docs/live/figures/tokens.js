// <kv-tokens>: drag the number of tokens up, and see the ring become fair.
import { Drawn } from "./drawn.js";
import { picture } from "./tokens-drawing.js";

class KvTokens extends Drawn {
  static controls = `<label class="kv-slider">Tokens per server<input type="range" min="0"><output></output></label>`;
  static live = "These are the tokens and shares of the store's own ring.py.";

  listen() {
    this.slider = this.$("input");
    this.slider.max = this.first.rings.length - 1;
    this.slider.addEventListener("input", () => this.choose());
  }

  show() {
    this.slider.value = 0;
    this.choose();
  }

  get ring() {
    return this.first.rings[this.slider.value];
  }

  choose() {
    this.$("output").textContent = this.ring.vnodes;
    this.slider.setAttribute("aria-valuetext", this.ring.vnodes);
    this.draw();
    this.say(this.ring.said);
  }

  picture(width) {
    return picture(this.ring, width);
  }
}
customElements.define("kv-tokens", KvTokens);
