// <kv-game>: one level of the game. Python has all its rules (kvlab/web/game.py). This shows each view that it gets,
// and passes the id of the player's choice back.
import { CASES } from "../chapters.js";
import { shared } from "../engine/engine.js";
import { drawCode, markLines } from "./game-code.js";
import { animate, button, celebrate, drawOffers, drawPicture, element, update } from "./game-drawing.js";
import { ROOT, stopOf, stopsOf, way } from "../path.js";
import { megabytes } from "../text.js";
import { nextLink, skipLink, whenever } from "../ways.js";
import { storeWin } from "./wins.js";
import { downloadWork } from "../exercises/workspace.js";

const THINKING_MS = 150; // after this long without a choice, Python prepares the next one
const reducedMotion = matchMedia("(prefers-reduced-motion: reduce)");

/** Return the address of a level, or of all levels. */
export const addressOf = (number) => new URL(`../../game/${number ? `?level=${number}` : ""}`, import.meta.url).href;

export const storyOf = (name) => new URL(`../../chapters/cases/${name}/story/`, import.meta.url).href;

/**
 * Return the "levels" or the "cases", each with its `number` or name, and its `first` view. If they don't load, say so in
 * `place`, and return none.
 */
export async function loadLevels(place, which = "levels") {
  const found = await fetch(new URL(`../${which}.json`, import.meta.url)).catch(() => null);
  if (found?.ok) return found.json();
  place.prepend(element("p", "", "The game didn't load. Check your connection, and reload the page."));
  return [];
}

export function link(address, kind, ...children) {
  return Object.assign(element("a", kind, ...children), { href: address });
}

/** Return what the picture shows, without what you can tap in it. */
const stateOf = ({ picture }) => JSON.stringify(picture.servers, (field, value) => (field === "offer" ? undefined : value));

class Game extends HTMLElement {
  connectedCallback() {
    if (this.$) return;
    this.$ = (what) => this.querySelector(what);
    this.innerHTML = `<section class="kv-game" aria-label="The game">
      <div class="kv-game-head"><p class="kv-level"></p><p class="kv-score"></p><p class="kv-goal" tabindex="-1"></p></div>
      <div class="kv-game-board">
        <div class="kv-scene" role="group" aria-label="The servers and the customers" tabindex="0">
          <p class="kv-game-rule"></p><div class="kv-game-picture"></div></div>
        <p class="kv-sentence"></p></div>
      <div class="kv-game-hand">
        <div class="kv-outcome" role="group" aria-label="How it went" tabindex="0" hidden></div>
        <p class="kv-game-hint" tabindex="0" hidden></p>
        <div class="kv-game-load" role="status"></div>
        <div class="kv-offers" role="group" aria-label="Your moves"></div>
        <div class="kv-tools"></div></div>
      <div class="kv-game-code" hidden></div>
      <div class="kv-spoken kv-news" aria-live="polite" aria-atomic="true"></div></section>
      <p class="kv-game-links"></p>`;
    whenever(() => this.offerToSkip());
    this.addEventListener("click", ({ target }) => this.press(target.closest("[data-offer]")));
    this.addEventListener("keydown", (event) => this.type(event));
    shared.watch(() => this.showLoading());
  }

  /** Show a level's first view. `next` is the level after it, if there is one. */
  open(level, next) {
    Object.assign(this, { level, next, view: null, begun: null, ready: false, busy: false, error: "", stored: {} });
    this.$(".kv-tools").replaceChildren(...level.first.tools.map((tool) => button(tool, "kv-tool")));
    const { code, title } = level.first;
    this.stop = stopOf(`${level.number} break`);
    const lesson = new URL(stopsOf(this.stop.chapter).find(({ step }) => step === this.stop.step).address, ROOT);
    this.$(".kv-level").replaceChildren(link(lesson, "", this.stop.title), element("span", "kv-level-title", ` · ${title}`));
    this.offerToSkip();
    this.$(".kv-game").classList.toggle("kv-has-code", Boolean(code));
    this.$(".kv-game-code").hidden = !code;
    if (code) drawCode(this.$(".kv-game-code"), code);
    this.show(level.first);
    this.showLoading();
  }

  /** Write the links below the game. */
  offerToSkip() {
    if (!this.stop) return;
    const isOwnPage = this.closest("[data-levels]"), ownPage = addressOf(this.level.number);
    const links = [skipLink(way(this.stop)), !isOwnPage && !this.level.first.code && link(ownPage, "", "This level on its own page"), link(addressOf(), "", "All levels")];
    this.$(".kv-game-links").replaceChildren(...links.filter(Boolean).flatMap((one) => [" · ", one]).slice(1));
  }

  /** Load Python, and begin the level there. After an error, begin again. */
  async begin() {
    const { level } = this;
    this.error = "";
    this.begun ??= this.ask("open", { number: level.number });
    this.showLoading();
    const turn = await this.begun;
    if (level !== this.level) return false;
    this.ready = Boolean(turn);
    this.showLoading();
    return this.ready;
  }

  /** Return Python's answer, or null after an error, or if another level is open by now. */
  async ask(method, details) {
    const { level } = this;
    try {
      const answer = await shared.ask("game", method, details);
      return level === this.level ? answer : null;
    } catch (error) {
      if (level !== this.level) return null;
      Object.assign(this, { error: error.message, begun: null, ready: false });
      this.showLoading();
      return null;
    }
  }

  // -- choosing ----------------------------------------------------------------------------------

  type(event) {
    if (!/^[1-9]$/.test(event.key) || event.ctrlKey || event.metaKey || event.altKey || event.repeat) return;
    this.press(this.querySelectorAll(".kv-offers [data-offer]")[event.key - 1]);
  }

  /** Choose the offer of this button. A choice is about the view that the player saw, so only one waits at a time. */
  async press(pressed) {
    if (!pressed || pressed.hasAttribute("aria-disabled") || this.busy) return;
    if (this.error) return this.retry();
    const { level } = this;
    this.busy = true;
    this.knowsMessages ||= pressed.matches(".kv-mail");
    clearTimeout(this.thinking);
    pressed.classList.add("kv-is-chosen");
    const turn = (this.ready || (await this.begin())) && (await this.ask("choose", { offer: pressed.dataset.offer }));
    pressed.classList.remove("kv-is-chosen");
    if (level === this.level) this.busy = false;
    if (!turn) return;
    if (turn.win) this.stored = storeWin(level, turn.win);
    this.show(turn.view);
    if (turn.win) this.won();
    this.thinking = setTimeout(() => this.ready && this.ask("prepare"), THINKING_MS);
  }

  retry() {
    this.$(".kv-goal").focus({ preventScroll: true }); // the button that says "Try again" goes away
    this.show(this.level.first);
    this.begin();
  }

  won() {
    if (!reducedMotion.matches) celebrate(this.$(".kv-game"));
    this.dispatchEvent(new Event("won"));
  }

  // -- showing -----------------------------------------------------------------------------------

  show(view) {
    const before = this.view, focused = this.contains(document.activeElement) ? document.activeElement : null;
    this.view = view;
    this.keepRoomForOffers(view, before);
    this.$(".kv-game").dataset.phase = view.phase;
    update(this.$(".kv-score"), element("b", "", `${view.moves} ${view.moves === 1 ? "move" : "moves"}`), ` · par ${view.par}`);
    update(this.$(".kv-goal"), view.goal);
    update(this.$(".kv-game-rule"), view.rule);
    update(this.$(".kv-sentence"), view.picture.said);
    update(this.$(".kv-game-hint"), view.hint);
    this.$(".kv-game-hint").hidden = !view.hint;
    this.$(".kv-game-hint").classList.toggle("kv-is-read", view.hint === before?.hint);
    this.showOutcome(view);
    this.showOffers(view);
    if (before) this.announce(view, before);
    this.showPicture(view, before);
    if (view.code) markLines(this.$(".kv-game-code"), view.code, view.picture.ran);
    if (focused && !focused.isConnected) this.refocus(focused);
  }

  /** Fewer offers must not move the first ones. Measuring is cheap only before anything has changed. */
  keepRoomForOffers(view, before) {
    const place = this.$(".kv-offers"), goesOn = view.phase === "playing" && before?.phase === "playing";
    place.style.setProperty("--kv-most", `${goesOn ? place.offsetHeight : 0}px`);
  }

  showPicture(view, before) {
    const picture = this.$(".kv-game-picture"), scene = this.$(".kv-scene");
    update(picture, ...drawPicture(view.picture, view.offers));
    picture.style.setProperty("--kv-servers", view.picture.servers.length);
    if (!before) return scene.scrollTo(0, 0);
    scene.scrollTop = Math.max(scene.scrollTop, picture.offsetTop); // on a low screen, the rule gives way to the picture
    if (stateOf(view) !== stateOf(before) && !reducedMotion.matches) animate(picture);
  }

  /** Return what became of the win. Only the page knows whether the browser has stored it. */
  saved({ saved }) {
    const { trouble, backup } = this.stored;
    return saved && (trouble ?? [saved, backup].filter(Boolean).join(" "));
  }

  showOutcome(view) {
    const outcome = this.$(".kv-outcome"), saved = this.saved(view);
    outcome.hidden = !view.banner && !view.text;
    outcome.classList.toggle("kv-is-short", !view.text);
    update(
      outcome,
      element("p", "kv-banner", view.banner),
      element("p", "", view.text),
      element("p", this.stored.trouble ? "kv-unsaved" : "kv-stored", saved),
    );
  }

  showOffers(view) {
    const { tools } = view;
    update(this.$(".kv-offers"), ...drawOffers(view, this.knowsMessages), ...this.waysOn(view));
    for (const [at, { label, enabled }] of tools.entries()) {
      const tool = this.$(".kv-tools").children[at];
      update(tool, label);
      if (enabled) tool.removeAttribute("aria-disabled");
      else tool.setAttribute("aria-disabled", "true");
    }
  }

  /** Return what the page itself offers after a win. */
  waysOn(view) {
    const sawCure = view.phase === "cure" && view.text; // only its last step has a text
    if (view.phase !== "won" && !sawCure) return [];
    const ways = this.wayOn(view);
    if (!this.stored.trouble) return ways;
    const download = Object.assign(element("button", "kv-offer", "Download my work"), { type: "button", onclick: downloadWork });
    return [...ways, download];
  }

  wayOn({ code }) {
    const kind = "kv-offer kv-way-on";
    if (code) return [link(new URL(`exercises/?chapter=${this.level.number}`, ROOT), kind, "Now repair it →")];
    const nextLevel = this.next && this.closest("[data-levels]") ? [link(addressOf(this.next.number), "kv-offer", "Next level")] : [];
    return [nextLink(this.stop, way(this.stop).following, kind), ...nextLevel];
  }

  /** Tell a screen reader what is new. */
  announce(view, before) {
    const parts = (shown) => [shown.picture.said, shown.banner, shown.text, this.saved(shown), shown.hint];
    const old = view.moves === before.moves ? parts(before) : [];
    this.$(".kv-news").replaceChildren(parts(view).filter((part) => part && !old.includes(part)).join(" "));
  }

  /** The focused button is gone. Go to the same offer, or else to the first one of its kind. */
  refocus(gone) {
    const shown = [...this.querySelectorAll("button.kv-mail, .kv-offer")].filter((choice) => choice.offsetParent);
    const alike = shown.filter((choice) => choice.classList[0] === gone.classList[0]);
    const same = alike.find((choice) => choice.dataset.offer === gone.dataset.offer);
    (same ?? alike[0] ?? shown[0] ?? this.$(".kv-tool")).focus({ preventScroll: true });
  }

  /** Show how far Python has loaded, or what to do if it didn't. */
  showLoading() {
    const line = this.$(".kv-game-load"), { state, loaded, total, error } = shared.loading;
    line.classList.toggle("kv-has-failed", Boolean(this.error));
    if (this.error) {
      const why = state === "failed" ? `The game didn't load: ${error}. Check your connection, or reload the page.` : `The game has stopped: ${this.error}.`;
      const again = Object.assign(element("button", "kv-tool", "Try again"), { type: "button", onclick: () => this.retry() });
      return line.replaceChildren(element("span", "", why), again);
    }
    if (this.ready || !this.begun) return line.replaceChildren();
    const bar = Object.assign(element("progress"), { max: total || 1, value: loaded });
    const amount = element("span", "", state === "loading" && total > 0 && `${megabytes(loaded)} of ${megabytes(total)} MB`, bar);
    amount.setAttribute("aria-hidden", "true"); // or a screen reader would read out each number
    const words = state === "loading" ? "Loading, once: " : "Starting the database … ";
    if (line.firstChild?.textContent === words) line.lastChild.replaceWith(amount);
    else line.replaceChildren(words, amount);
  }
}
customElements.define("kv-game", Game);

/** Put a level into its lesson or story. Python loads when the reader comes near, or with the first move if they save data. */
export async function playIn(place) {
  const isCase = CASES.includes(place.dataset.game), levels = await loadLevels(place, isCase ? "cases" : "levels");
  const at = levels.findIndex(({ number }) => String(number) === place.dataset.game);
  if (at < 0) return;
  const game = element("kv-game");
  document.body.classList.toggle("kv-case", isCase);
  place.replaceChildren(game);
  game.open(levels[at], levels[at + 1]);
  if (navigator.connection?.saveData) return;
  const near = new IntersectionObserver(
    (seen) => {
      if (!seen.some(({ isIntersecting }) => isIntersecting)) return;
      near.disconnect();
      game.begin();
    },
    { rootMargin: "300px" },
  );
  near.observe(game);
}
