// <kv-game>: one level of the game. Python has all its rules (kvlab/web/game.py). This shows each view that it gets,
// and passes the id of the player's choice back.
import { CASES } from "../chapters.js";
import { shared } from "../engine/engine.js";
import { drawDials, drawTable, settingsOf } from "./defense.js";
import { addressOf, gameInAddress, keepInAddress, storyOf, withMoves } from "./game-address.js";
import { drawCode, markLines } from "./game-code.js";
import { animate, button, celebrate, drawOffers, drawPicture, element, update } from "./game-drawing.js";
import { listen, TOOL_KEYS } from "./game-input.js";
import { showFailure, showProgress } from "./game-loading.js";
import { shareButton } from "./game-share.js";
import { ROOT, stopOf, stopsOf, way } from "../path.js";
import { Session, WORK } from "./session.js";
import { nextLink, skipLink, whenever } from "../ways.js";
import { storeWin } from "./wins.js";
import { downloadWork } from "../exercises/workspace.js";

const THINKING_MS = 150; // after this long without a choice, Python prepares the next one
const reducedMotion = matchMedia("(prefers-reduced-motion: reduce)");

/**
 * Return the "levels" or the "cases", as `about` in kvlab/web/game.py describes each. If they don't load, say so in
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

const drawTool = (tool) => Object.assign(button(tool, "kv-tool"), { ariaKeyShortcuts: TOOL_KEYS[tool.id] });

class Game extends HTMLElement {
  connectedCallback() {
    if (this.$) return;
    this.$ = (what) => this.querySelector(what);
    this.innerHTML = `<section class="kv-game" aria-label="The game">
      <div class="kv-game-head"><p class="kv-level"></p><p class="kv-score"></p><p class="kv-goal" tabindex="-1"></p></div>
      <div class="kv-game-board">
        <div class="kv-scene" role="group" tabindex="0">
          <p class="kv-game-rule"></p><div class="kv-game-picture"></div></div>
        <p class="kv-sentence"></p></div>
      <div class="kv-game-hand">
        <div class="kv-outcome" role="group" aria-label="How it went" tabindex="0" hidden></div>
        <p class="kv-game-hint" tabindex="0" hidden></p>
        <p class="kv-game-notice" role="status"></p>
        <div class="kv-game-load" role="status"></div>
        <div class="kv-offers" role="group" aria-label="Your moves"></div>
        <div class="kv-tools"></div></div>
      <div class="kv-game-table" role="group" aria-label="What you have tried" tabindex="0" hidden></div>
      <div class="kv-game-code" hidden></div>
      <div class="kv-spoken kv-news" aria-live="polite" aria-atomic="true"></div></section>
      <p class="kv-game-links"></p>`;
    whenever(() => this.offerToSkip());
    listen(this, (pressed) => this.press(pressed));
    shared.watch(() => this.showLoading());
  }

  /** Whether Python has opened the level. */
  get ready() {
    return Boolean(this.session?.ready);
  }

  /** Show one of these `levels`, with the moves that the page's address has. */
  open(level, levels) {
    const start = gameInAddress();
    this.session?.close();
    this.session = new Session(level, start, () => this.showLoading());
    Object.assign(this, { level, levels, inAddress: start, view: null, busy: false, stored: {} });
    this.$(".kv-tools").replaceChildren(...level.first.tools.map(drawTool));
    this.$(".kv-game-notice").replaceChildren();
    const { code, title } = level.first;
    this.stop = stopOf(`${level.number} break`);
    const lesson = new URL(stopsOf(this.stop.chapter).find(({ step }) => step === this.stop.step).address, ROOT);
    this.$(".kv-level").replaceChildren(link(lesson, "", this.stop.title), element("span", "kv-level-title", ` · ${level.second ? "Second level: " : ""}${title}`));
    this.offerToSkip();
    this.$(".kv-game").classList.toggle("kv-has-code", Boolean(code));
    this.$(".kv-game-code").hidden = !code;
    if (code) drawCode(this.$(".kv-game-code"), code);
    this.show(level.first);
    this.setResuming(start.moves.length > 0);
    if (this.isResuming) this.resume();
  }

  /** Write the links below the game. */
  offerToSkip() {
    if (!this.stop) return;
    const isOwnPage = this.closest("[data-levels]"), ownPage = addressOf(this.level.name);
    const links = [skipLink(way(this.stop)), !isOwnPage && !this.level.first.code && link(ownPage, "", "This level on its own page"), link(addressOf(), "", "All levels")];
    this.$(".kv-game-links").replaceChildren(...links.filter(Boolean).flatMap((one) => [" · ", one]).slice(1));
  }

  /** Load what the game needs. If the reader saves data, Python waits for the first choice that isn't recorded. */
  async load() {
    const { session } = this;
    await session.preload();
    if (!navigator.connection?.saveData) session.begin();
  }

  /** Show the game that the address has. */
  async resume() {
    const { session } = this, turn = await session.resume();
    if (!turn || session !== this.session) return;
    this.setResuming(false);
    this.take(turn);
  }

  /** Until the moves in the address are made, the offers on the screen aren't those of the game. */
  setResuming(isResuming) {
    this.isResuming = this.busy = isResuming;
    this.$(".kv-game").classList.toggle("kv-is-resuming", isResuming);
    this.showLoading();
  }

  /** Put the game into the page's address. */
  remember() {
    if (!this.hidden) keepInAddress(this.inAddress);
  }

  // -- choosing ----------------------------------------------------------------------------------

  /** Choose the offer of this button. A choice is about the view that the player saw, so only one waits at a time. */
  async press(pressed) {
    if (!pressed || pressed.hasAttribute("aria-disabled") || this.busy) return;
    const { session } = this;
    this.busy = true;
    this.knowsMessages ||= pressed.matches(".kv-mail");
    clearTimeout(this.thinking);
    pressed.classList.add("kv-is-chosen");
    const turn = await session.choose(pressed.dataset.offer);
    pressed.classList.remove("kv-is-chosen");
    if (session !== this.session) return;
    this.busy = false;
    if (!turn) return;
    this.take(turn);
    this.thinking = setTimeout(() => session.prepare(), THINKING_MS);
  }

  take({ view, moves, win, refusal }) {
    const watchesLink = this.inAddress.isShared && view.phase === "solution"; // a reload plays the link again
    if (!watchesLink) this.inAddress = { moves, isShared: false };
    this.remember();
    if (win) this.stored = storeWin(this.level, win);
    update(this.$(".kv-game-notice"), ...(refusal ? [refusal] : []));
    this.showLoading();
    this.show(view);
    if (win) this.won();
    if (view.phase === "searching") this.search();
  }

  /** Let kvlab search for a moment more. The player can choose meanwhile, and then the answer to that choice counts. */
  async search() {
    const { session, view } = this, turn = await session.choose(WORK);
    if (turn && session === this.session && view === this.view && !this.busy) this.take(turn);
  }

  retry() {
    this.$(".kv-goal").focus({ preventScroll: true }); // the button that says "Try again" goes away
    if (this.isResuming) this.resume();
    else if (this.view.phase === "searching") this.search();
    else this.session.begin();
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
    this.showDesk(view);
    if (!view.defense) this.showPicture(view, before);
    if (view.code) markLines(this.$(".kv-game-code"), view.code, view.picture.ran);
    if (focused && !focused.isConnected) this.refocus(focused);
  }

  /** Fewer offers must not move the first ones. Measuring is cheap only before anything has changed. */
  keepRoomForOffers(view, before) {
    const place = this.$(".kv-offers"), goesOn = view.phase === "playing" && before?.phase === "playing";
    place.style.setProperty("--kv-most", `${goesOn ? place.offsetHeight : 0}px`);
  }

  showDesk({ defense, offers }) {
    this.$(".kv-game").classList.toggle("kv-at-desk", Boolean(defense));
    this.$(".kv-scene").setAttribute("aria-label", defense ? "Your settings" : "The servers and the customers");
    this.$(".kv-game-table").hidden = !defense;
    if (!defense) return;
    update(this.$(".kv-game-picture"), drawDials(defense, offers));
    update(this.$(".kv-game-table"), drawTable(defense));
  }

  showPicture(view, before) {
    const picture = this.$(".kv-game-picture"), scene = this.$(".kv-scene");
    update(picture, ...drawPicture(view.picture, view.offers));
    if (!before) return scene.scrollTo(0, 0);
    scene.scrollTop = Math.max(scene.scrollTop, picture.offsetTop); // on a low screen, the rule gives way to the picture
    if (view.text) this.showCustomers(scene);
    if (stateOf(view) !== stateOf(before) && !reducedMotion.matches) animate(picture);
  }

  /** The words at the end of a game take room from the picture. They are about the customers, so those stay in view. */
  showCustomers(scene) {
    scene.scrollTop += Math.max(0, this.$(".kv-customers").getBoundingClientRect().bottom + 4 - scene.getBoundingClientRect().bottom);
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
    if (!["won", "defending"].includes(view.phase) && !sawCure) return [];
    const ways = [...this.wayOn(view), ...(view.phase === "won" ? [this.share()] : [])];
    if (!this.stored.trouble) return ways;
    const download = Object.assign(element("button", "kv-offer", "Download my work"), { type: "button", onclick: downloadWork });
    return [...ways, download];
  }

  wayOn({ code }) {
    const kind = "kv-offer kv-way-on", { number, second } = this.level;
    if (code) return [link(new URL(`exercises/?chapter=${number}`, ROOT), kind, "Now repair it →")];
    const harder = !second && this.levels.find((other) => other.number === number && other.second);
    const next = this.closest("[data-levels]") && this.levels.find((other) => other.number > number && !other.second);
    return [
      nextLink(this.stop, way(this.stop).following, kind),
      harder && link(addressOf(harder.name), "kv-offer kv-extra", "A harder level"),
      next && link(addressOf(next.name), "kv-offer kv-extra", "Next level"),
    ].filter(Boolean);
  }

  /** A friend gets the game's own page, also if this game stands in a lesson. A case has only its story. */
  share() {
    const { name, first } = this.level, page = first.code ? storyOf(name) : addressOf(name);
    return shareButton(withMoves(page, this.inAddress.moves), this.$(".kv-game-notice"));
  }

  /** Tell a screen reader what is new. */
  announce(view, before) {
    if (view.phase === "searching" && before.phase === "searching") return; // or it would read out each number
    const dials = ({ defense }) => (defense ? settingsOf(defense) : []);
    const parts = (shown) => [shown.goal, ...dials(shown), shown.picture.said, shown.banner, shown.text, this.saved(shown), shown.hint];
    const old = view.moves === before.moves ? parts(before) : [before.goal];
    this.$(".kv-news").replaceChildren(parts(view).filter((part) => part && !old.includes(part)).join(" "));
  }

  /** The focused button is gone. Go to the same offer, or else to the first one of its kind. */
  refocus(gone) {
    const shown = [...this.querySelectorAll(".kv-game-picture [data-offer], .kv-offer")].filter((choice) => choice.getClientRects().length);
    const alike = shown.filter((choice) => choice.classList[0] === gone.classList[0]);
    const same = alike.find((choice) => choice.dataset.offer === gone.dataset.offer);
    (same ?? alike[0] ?? shown[0] ?? this.$(".kv-tool")).focus({ preventScroll: true });
  }

  showLoading() {
    const line = this.$(".kv-game-load"), { error, isLoading } = this.session ?? {};
    line.classList.toggle("kv-has-failed", Boolean(error));
    if (error) showFailure(line, error, () => this.retry());
    else if (isLoading) showProgress(line, this.waiting());
    else line.replaceChildren();
  }

  /** Return what can't go on without Python, or "". */
  waiting() {
    if (this.isResuming) return this.inAddress.isShared ? "This shared game" : "Your game";
    return this.busy ? "Your move" : "";
  }
}
customElements.define("kv-game", Game);

/** Put a level into its lesson or story. It loads when the reader comes near. */
export async function playIn(place) {
  const isCase = CASES.includes(place.dataset.game), levels = await loadLevels(place, isCase ? "cases" : "levels");
  const level = levels.find(({ name }) => name === place.dataset.game);
  if (!level) return;
  const game = element("kv-game");
  document.body.classList.toggle("kv-case", isCase);
  place.replaceChildren(game);
  game.open(level, levels);
  addEventListener("popstate", () => game.remember()); // a link to a heading makes a new entry in the history
  if (game.inAddress.isShared) game.scrollIntoView();
  const near = new IntersectionObserver(
    (seen) => {
      if (!seen.some(({ isIntersecting }) => isIntersecting)) return;
      near.disconnect();
      game.load();
    },
    { rootMargin: "300px" },
  );
  near.observe(game);
}
