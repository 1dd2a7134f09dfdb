// <kv-trees>: change one of 10,000 keys, and find it by going down two trees where their hashes differ.
import { Drawn } from "./drawn.js";
import { picture, start } from "./trees-drawing.js";

class KvTrees extends Drawn {
  static controls = `<button type="button" class="kv-main" data-way="changed">Change one key</button>
    <button type="button" class="kv-reset" data-way="wiped">Wipe one side</button>`;
  static live = "These are the hashes of the store's own merkle.py.";

  listen() {
    for (const button of this.querySelectorAll("[data-way]"))
      button.addEventListener("click", () => this.begin({ way: button.dataset.way, depth: 0 }));
  }

  show() {
    this.begin(start());
  }

  begin(now) {
    this.now = now;
    this.draw();
    this.say(this.first[now.way].said[now.depth]);
  }

  picture(width) {
    return picture(this.first, this.now, width);
  }

  press(what) {
    const [level, i] = what.split(" ").map(Number),
      { levels, said } = this.first[this.now.way],
      [one, other] = levels[level][i];
    if (one === other) return this.say(this.now.way === "equal" ? said[0] : this.first.same);
    if (level === this.now.depth && said[level + 1]) this.begin({ ...this.now, depth: level + 1 });
  }
}
customElements.define("kv-trees", KvTrees);
