// <kv-game>: one level of the game. Python has all its rules (kvlab/web/game.py). This shows each view that it gets,
// and passes the id of the player's choice back.
import { CASES } from "../chapters.js";
import { drawDials, drawTable, settingsOf } from "./defense.js";
import { link } from "./elements.js";
import { gameInAddress, keepInAddress } from "./game-address.js";
import { showCode } from "./game-code.js";
import { animate, button, celebrate, drawOffers, drawPicture, element, update } from "./game-drawing.js";
import { listen, TOOL_KEYS } from "./game-input.js";
import { showFailure, showProgress, showWaiting } from "./game-loading.js";
import { linksBelow, waysOn } from "./game-ways.js";
import { ROOT, stopOf, stopsOf } from "../path.js";
import { storedRepair } from "./state/repair.js";
import { Session, WORK } from "./state/session.js";
import { whenever } from "../ways.js";
import { storeWin } from "./state/wins.js";
import { watch } from "../work.js";

const THINKING_MS = 150; // after this long without a choice, Python prepares the next one
const TO_YOUR_CODE = "repair"; // the offer that ends a film, as in kvlab/game/yours/check_play.py
/** What a film shows until Python has run it. */
const BLANK = {
  title: "", goal: "Your code runs …", rule: "", phase: "replay", moves: 0, par: 0, banner: "", text: "", saved: "", hint: "",
  picture: { servers: [], customers: [], said: "" }, offers: [], tools: [],
};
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

/** Return what the picture shows, without what you can tap in it. */
const stateOf = ({ picture }) => JSON.stringify(picture.servers, (field, value) => (field === "offer" ? undefined : value));

const drawTool = (tool) => Object.assign(button(tool, "kv-tool"), { ariaKeyShortcuts: TOOL_KEYS[tool.id] });

class Game extends HTMLElement {
  /** Whether it stands above a case's editor. That page has its own address, and its own ways on. */
  isAtEditor = false;

  connectedCallback() {
    if (this.$) return;
    this.$ = (what) => this.querySelector(what);
    this.innerHTML = `<section class="kv-game" aria-label="The game">
      <div class="kv-game-head"><p class="kv-level"></p><p class="kv-score"></p><p class="kv-whose"></p><p class="kv-goal" tabindex="-1"></p></div>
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
    whenever(() => this.showLinks());
    listen(this, (pressed) => this.press(pressed));
  }

  /** Whether Python has opened the level. */
  get ready() {
    return Boolean(this.session?.ready);
  }

  /** Show one of these `levels`, with the moves that the page's address has. `repair` is that of a Session. */
  open(level, levels, repair = storedRepair(level)) {
    Object.assign(this, { level, levels, stop: stopOf(`${level.number} break`), stored: {} });
    const lesson = new URL(stopsOf(this.stop.chapter).find(({ step }) => step === this.stop.step).address, ROOT);
    this.$(".kv-level").replaceChildren(link(lesson, "", this.stop.title), element("span", "kv-level-title", ` · ${level.second ? "Second level: " : ""}${level.first.title}`));
    this.showLinks();
    this.begin(this.isAtEditor ? { moves: [], isShared: false } : gameInAddress(), repair);
  }

  /** Show only the film that `repair` begins with, for an exercise without a level. The event "done" asks to close it. */
  openFilm(number, repair) {
    Object.assign(this, { level: { number, second: false, first: BLANK }, stored: {}, isOnlyFilm: true });
    this.begin({ moves: [], isShared: false }, repair);
  }

  /** Begin a session at `start`. Its first turn comes with this `remark`. */
  begin(start, repair, remark = "") {
    this.leave();
    this.session = new Session(this.level, start, () => this.showLoading(), repair);
    Object.assign(this, { inAddress: start, view: null });
    this.$(".kv-game-notice").replaceChildren(remark);
    this.show(this.level.first);
    this.setResuming(start.moves.length > 0 || Boolean(repair?.begins));
    if (this.isResuming) this.resume(remark);
  }

  /** End the session. */
  leave() {
    this.session?.close();
  }

  /** End a repair that doesn't answer, and go back to the game against the starter. */
  stopRepair() {
    if (this.isOnlyFilm) return this.dispatchEvent(new Event("done"));
    this.$(".kv-goal").focus({ preventScroll: true }); // the button that says "Stop" goes away
    this.begin(this.inAddress, { ...this.session.repair, begins: null }, "You stopped it. So the servers run the original.");
    this.load();
  }

  showLinks() {
    if (this.stop && !this.isAtEditor) this.$(".kv-game-links").replaceChildren(...linksBelow(this));
  }

  /** Load what the game needs. If the reader saves data, Python waits for the first choice that isn't recorded. */
  async load() {
    const { session } = this;
    await session.preload();
    if (!navigator.connection?.saveData) session.begin();
  }

  /** Show the game that the address has. */
  async resume(remark = "") {
    const { session } = this, turn = await session.resume();
    if (!turn || session !== this.session) return;
    this.setResuming(false);
    this.take({ ...turn, refusal: turn.refusal || remark });
  }

  /** Until the moves in the address are made, the offers on the screen aren't those of the game. */
  setResuming(isResuming) {
    this.isResuming = this.busy = isResuming;
    this.$(".kv-game").classList.toggle("kv-is-resuming", isResuming);
    this.showLoading();
  }

  /** Put the game into the page's address. */
  remember() {
    if (!this.hidden && !this.isAtEditor) keepInAddress(this.inAddress);
  }

  // -- choosing ----------------------------------------------------------------------------------

  /** Choose the offer of this button. A choice is about the view that the player saw, so only one waits at a time. */
  async press(pressed) {
    if (!pressed || pressed.hasAttribute("aria-disabled") || this.busy) return;
    if (pressed.dataset.offer === TO_YOUR_CODE) return this.dispatchEvent(new Event("done"));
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

  take({ view, moves, win, refusal, is_on_repair }) {
    const watchesLink = this.inAddress.isShared && view.phase === "solution"; // a reload plays the link again
    if (!watchesLink) this.inAddress = { moves, isShared: false };
    this.remember();
    this.isOnRepair = is_on_repair;
    if (win) this.stored = storeWin(this.level, win);
    update(this.$(".kv-game-notice"), ...[refusal || view.notice].filter(Boolean));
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
    this.$(".kv-score").hidden = !view.par || view.phase === "cure" || Boolean(view.defense); // those aren't the player's moves
    update(this.$(".kv-whose"), ...(view.whose ? ["Code: ", element("b", "", view.whose)] : []));
    if (this.isOnlyFilm) update(this.$(".kv-level"), view.title);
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
    this.$(".kv-game").classList.toggle("kv-has-code", Boolean(view.code));
    showCode(this.$(".kv-game-code"), view, before);
    if (focused && !focused.isConnected) this.refocus(focused);
  }

  /** Fewer offers must not move the first ones. Measuring is cheap only before anything has changed. */
  keepRoomForOffers(view, before) {
    const place = this.$(".kv-offers"), goesOn = view.phase === "playing" && before?.phase === "playing";
    place.style.setProperty("--kv-most", `${goesOn ? place.offsetHeight : 0}px`);
  }

  showDesk(view) {
    const { defense } = view;
    this.$(".kv-game").classList.toggle("kv-at-desk", Boolean(defense));
    this.$(".kv-scene").setAttribute("aria-label", defense ? "Your settings" : "The servers and the customers");
    this.$(".kv-game-table").hidden = !defense;
    if (!defense) return;
    update(this.$(".kv-game-picture"), drawDials(view));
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
    const { tools } = view, place = this.$(".kv-tools"), shown = [...place.children].map(({ dataset }) => dataset.offer);
    update(this.$(".kv-offers"), ...drawOffers(view, this.knowsMessages), ...waysOn(this));
    if (String(shown) !== String(tools.map(({ id }) => id))) place.replaceChildren(...tools.map(drawTool));
    for (const [at, { label, enabled }] of tools.entries()) {
      const tool = place.children[at];
      update(tool, label);
      if (enabled) tool.removeAttribute("aria-disabled");
      else tool.setAttribute("aria-disabled", "true");
    }
  }

  /** Tell a screen reader what is new. */
  announce(view, before) {
    if (view.phase === "searching" && before.phase === "searching") return; // or it would read out each number
    const scene = ({ defense, picture }) => (defense ? settingsOf(defense) : [picture.said]);
    const parts = (shown) => [shown.goal, shown.whose && `Code: ${shown.whose}.`, ...scene(shown), shown.banner, shown.text, this.saved(shown), shown.hint];
    const old = view.moves === before.moves ? parts(before) : parts(before).slice(0, 2);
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
    const line = this.$(".kv-game-load"), { error, isLoading, isSlow, engine } = this.session;
    line.classList.toggle("kv-has-failed", Boolean(error));
    line.classList.toggle("kv-is-slow", isSlow);
    if (error) showFailure(line, engine, error, () => this.retry());
    else if (isSlow) showWaiting(line, () => this.stopRepair());
    else if (isLoading) showProgress(line, engine, this.waiting());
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
  watch(level.number, () => {
    if (storedRepair(level) && !game.session.hasRepair) game.open(level, levels); // the reader has begun one meanwhile
  });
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
