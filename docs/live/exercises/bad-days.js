// What the page shows during the finale's attack: a count, and some of the fuzzer's runs as films.
import { screen } from "../figures/film.js";
import { element } from "../game/elements.js";

export class BadDays {
  /** A film costs a replay, so Python makes one only after the one before has ended. */
  wantsFilm = true;

  constructor(room) {
    this.bar = Object.assign(element("progress"), { ariaLabel: "The attack so far" });
    this.count = element("span");
    this.screen = element("div", "kv-bad-days");
    room.replaceChildren(element("p", "kv-days-survived", this.bar, this.count), this.screen);
    this.show({ days: 0, share: 0 });
  }

  /** Show an answer of `Finale.attack`. */
  show({ days, share, film }) {
    this.share = share;
    this.bar.value = share;
    this.count.textContent = `Bad days survived: ${days}`;
    if (!film) return;
    this.wantsFilm = false;
    const player = screen({ ...film, storm: [] }); // as in a storm, no server or cable can be pressed
    this.screen.replaceChildren(element("p", "", `How bad day ${days} began, for ${film.key}:`), player);
    player.querySelector(".kv-said").ariaLive = "off"; // it would talk for minutes
    // With reduced motion, the first one stands still and stays. Its slider shows each step.
    if (!player.reducedMotion.matches) player.addEventListener("kv-rest", () => this.afterFilm(player));
  }

  /** Let the bar move by itself, while Python works on something that has no count. */
  showWaiting() {
    this.bar.removeAttribute("value");
  }

  endWaiting() {
    this.bar.value = this.share;
  }

  afterFilm(player) {
    this.wantsFilm = !player.contains(document.activeElement); // the reader may be using its slider
  }
}
