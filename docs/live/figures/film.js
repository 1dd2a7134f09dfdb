// <kv-film>: what a scenario did to its cluster, as a film. It has the servers and phones of the other figures.
import "./cluster.js";
import { escapeHtml } from "../text.js";

class KvFilm extends customElements.get("kv-cluster") {
  static live = "";
  static engine = false;

  offerOwnCode() {} // a scenario runs our code
  offerToPresent() {}

  ready() {
    super.ready();
    this.$(".kv-again").textContent = "Play it again";
  }

  /** Below the picture, a line explains the faulty cables. All its texts take their room, so nothing jumps. */
  load(film) {
    const texts = new Set(film.scenes.flatMap(({ frames }) => frames.map(({ faulty }) => inWords(faulty))));
    texts.delete("");
    const lines = [...texts].map((text) => `<span>${escapeHtml(text)}</span>`).join("");
    this.$(".kv-cable-faults")?.remove();
    if (lines) this.stage.insertAdjacentHTML("afterend", `<p class="kv-cable-faults">${lines}</p>`);
    super.load(film);
  }

  drawCables(servers, cut, faulty) {
    super.drawCables(servers, cut, faulty);
    const text = inWords(faulty);
    for (const line of this.querySelectorAll(".kv-cable-faults span")) line.classList.toggle("kv-unsaid", line.textContent !== text);
  }

  reset() {
    this.playFrom(0);
  }

  /** Another film takes this one's place. */
  disconnectedCallback() {
    this.pause();
  }

  fit() {
    if (this.isConnected) super.fit();
  }

  /** The film has ended. */
  rest() {
    if (!this.playing && this.at >= this.film.length) this.dispatchEvent(new Event("kv-rest"));
  }

  /** Nothing can be changed in a film. Whoever shows it may write the reader's action into the scenario. */
  act(action) {
    this.dispatchEvent(new CustomEvent("kv-wish", { detail: action }));
  }

  draw() {
    super.draw();
    const scene = this.film.scenes.indexOf(this.film.sceneAt(this.at));
    if (scene === this.scene) return;
    this.scene = scene;
    this.dispatchEvent(new CustomEvent("kv-scene", { detail: scene }));
  }

  /** Play from this scene on. */
  playFrom(scene) {
    this.at = this.film.scenes[scene].begins;
    this.play();
  }

  get playing() {
    return Boolean(this.frame || this.timer);
  }
}
customElements.define("kv-film", KvFilm);

/** Describe these faulty cables. Those with the same fault share a sentence. */
function inWords(faulty = []) {
  const sentence = (words) => {
    const cables = faulty.filter((one) => one.words === words).map(({ ends }) => ends.join("–"));
    return `${cables.length > 1 ? "Each of the cables" : "The cable"} ${cables.join(", ")} ${words}.`;
  };
  return [...new Set(faulty.map(({ words }) => words))].map(sentence).join(" ");
}

/** Return the element that plays this film: what kvlab/web/cluster/scenario_playback.py returned. */
export function screen(film) {
  const element = document.createElement("kv-film");
  element.first = film;
  return element;
}
