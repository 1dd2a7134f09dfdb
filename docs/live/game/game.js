// <kv-game>: one level of the game. Python has all its rules (kvlab/web/game.py). This shows each view that it gets,
// and passes the id of the player's choice back.
import { CASES } from "../chapters.js";
import { Autoplay, BACK, hasNextStep, LAST, NEXT, PAUSE, reducedMotion } from "./autoplay.js";
import { drawFaultModels, drawGrid } from "./defense.js";
import { link } from "./elements.js";
import { drawActions } from "./game-actions.js";
import { gameInAddress, keepInAddress } from "./game-address.js";
import { showCode } from "./game-code.js";
import { animate, celebrate, drawPicture, element, update } from "./game-drawing.js";
import { listen } from "./game-input.js";
import { showFailure, showProgress, showWaiting } from "./game-loading.js";
import { linkBelow, TO_YOUR_CODE } from "./game-ways.js";
import { ROOT, stopOf, stopsOf } from "../path.js";
import { storeCheckpoint, storedCheckpoint } from "./state/checkpoints.js";
import { storedRepair } from "./state/repair.js";
import { Session, WORK } from "./state/session.js";
import { whenever } from "../ways.js";
import { isWon, storeWin } from "./state/wins.js";
import { watch } from "../work.js";

const THINKING_MS = 150; // after this long without a choice, Python prepares the next one
const MARK_MS = 100; // a choice that takes this long gets a mark. For a quick one, drawing it would delay the result
const NEW_GAME = { moves: [], isShared: false, checkpoint: "" };
const GAME_NOT_SAVED = "Not saved: this browser can't store your game. It ends when you close this tab.";
const WIN_NOT_SAVED = "Not saved: this browser doesn't have this win. Play again to save it.";
const ABOUT_A_LINK = "kvlab is a textbook on databases that you can break. You're watching the moves of the player who shared this link. Then it's your turn.";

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

/** Keep a setting such as "W = 2" on one line. */
const unbroken = (text) => text.replaceAll(" = ", "\u00a0=\u00a0");

const afterPaint = (callback) => requestAnimationFrame(() => setTimeout(callback));

class Game extends HTMLElement {
  /** Whether it stands next to an editor. That page has its own address and ways on. The event "done" asks it to close the game. */
  isAtEditor = false;
  /** In the last frame. Measuring it during a move would make the browser lay out the page once more. */
  offersHeight = 0;

  connectedCallback() {
    if (this.$) return;
    this.$ = (what) => this.querySelector(what);
    this.innerHTML = `<section class="kv-game" aria-label="The game">
      <div class="kv-game-head"><p class="kv-level"></p><p class="kv-score"></p><p class="kv-whose"></p><p class="kv-about-link" hidden></p><p class="kv-goal kv-task" tabindex="-1"></p></div>
      <div class="kv-game-board">
        <div class="kv-scene" role="group" tabindex="0">
          <p class="kv-game-rule"></p><div class="kv-game-picture"></div></div>
        <p class="kv-sentence"></p></div>
      <div class="kv-game-hand">
        <div class="kv-outcome" role="group" aria-label="How it went" tabindex="0" hidden></div>
        <div class="kv-fault-models"></div>
        <p class="kv-game-hint" tabindex="0" hidden></p>
        <p class="kv-game-notice" role="status"></p>
        <div class="kv-game-load" role="status"></div>
        <div class="kv-offers" role="group" aria-label="Your moves"></div>
        <div class="kv-tools"></div></div>
      <div class="kv-game-code" hidden></div>
      <div class="kv-spoken kv-news" aria-live="polite" aria-atomic="true"></div></section>
      <p class="kv-game-links"></p>`;
    this.autoplay = new Autoplay(this.$(".kv-scene"), () => this.step());
    new ResizeObserver(([{ contentRect }]) => {
      this.offersHeight = contentRect.height;
    }).observe(this.$(".kv-offers"));
    whenever(() => this.showLinks());
    listen(this, (pressed) => this.press(pressed));
  }

  /** Whether Python has opened the level. */
  get ready() {
    return Boolean(this.session?.ready);
  }

  /** Show one of these `levels`, with the game of this tab, or else the stored one. `repair` is that of a Session. */
  open(level, levels, repair = storedRepair(level)) {
    Object.assign(this, { level, levels, stop: stopOf(`${level.number} break`), winTrouble: "" });
    this.showTitle();
    this.showLinks();
    if (this.isAtEditor) return this.begin(NEW_GAME, repair);
    const start = gameInAddress(), hasOwnGame = !start.isShared && (start.checkpoint || start.moves.length > 0);
    this.begin(hasOwnGame ? start : { ...start, checkpoint: storedCheckpoint(level) }, repair);
  }

  /** Begin a session at `start`. Its first turn comes with this `remark`. */
  begin(start, repair, remark = "") {
    this.leave();
    this.session = new Session(this.level, start, () => this.showLoading(), repair);
    Object.assign(this, { inAddress: start, moves: [], view: null, forNextVisit: "", isUnsaved: false });
    this.$(".kv-game-notice").replaceChildren(remark);
    this.show(this.level.first);
    this.setResuming(start.moves.length > 0 || Boolean(start.checkpoint || repair?.begins));
    if (this.isResuming) this.resume(remark);
  }

  /** End the session. */
  leave() {
    this.autoplay.stop();
    this.session?.close();
  }

  /** End a repair that doesn't answer, and go back to the game against the starter. */
  stopRepair() {
    this.$(".kv-goal").focus({ preventScroll: true }); // the button that says "Stop" goes away
    this.begin(this.inAddress, { ...this.session.repair, begins: null }, "You stopped it. So the servers run the original.");
    this.load();
  }

  /** Only the page of all levels doesn't say the step itself. There, a link leads to the lesson. */
  showTitle() {
    const { level, stop } = this;
    const title = `${level.second ? "Second level: " : ""}${level.first.title}`;
    if (!this.closest("[data-levels]")) return update(this.$(".kv-level"), title);
    const lesson = new URL(stopsOf(stop.chapter).find(({ step }) => step === stop.step).address, ROOT);
    update(this.$(".kv-level"), link(lesson, "", stop.title), element("span", "kv-level-title", ` · ${title}`));
  }

  showLinks() {
    if (this.stop && !this.isAtEditor) this.$(".kv-game-links").replaceChildren(linkBelow(this));
  }

  /** Load what the game needs. If the reader saves data, Python waits for the first choice that isn't recorded. */
  async load() {
    const { session } = this;
    await session.preload();
    if (!navigator.connection?.saveData) session.begin();
  }

  /** Show the game that the session starts with. */
  async resume(remark = "") {
    const { session } = this, turn = await session.resume();
    if (!turn || session !== this.session) return;
    this.setResuming(false);
    this.take({ ...turn, refusal: turn.refusal || remark });
  }

  /** Until that game is back, the offers on the screen aren't those of the game. */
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
    if (!pressed || pressed.hasAttribute("aria-disabled")) return;
    const { offer } = pressed.dataset;
    if (offer === PAUSE) return this.setPaused(!this.autoplay.isPaused);
    if (hasNextStep(this.view) && [BACK, NEXT, LAST].includes(offer)) this.setPaused(true);
    if (this.stepping && offer !== NEXT) await this.stepping; // the timer's step must not cost the player their press
    if (this.busy) return;
    if (offer === TO_YOUR_CODE) return this.dispatchEvent(new Event("done"));
    this.knowsMessages ||= pressed.matches(".kv-mail");
    await this.choose(offer, pressed);
  }

  /** Go to the next step of a replay that plays by itself. */
  async step() {
    if (this.busy) return;
    this.stepping = this.choose(NEXT);
    await this.stepping;
    this.stepping = null;
  }

  setPaused(isPaused) {
    this.autoplay.setPaused(isPaused);
    this.keepingFocus(() => this.showActions());
  }

  async choose(offer, pressed) {
    const { session } = this;
    this.busy = true;
    clearTimeout(this.thinking);
    const marking = setTimeout(() => pressed?.classList.add("kv-is-chosen"), MARK_MS);
    const turn = await session.choose(offer);
    clearTimeout(marking);
    pressed?.classList.remove("kv-is-chosen");
    if (session !== this.session) return;
    this.busy = false;
    if (!turn) return this.setPaused(true);
    this.take(turn, offer);
    this.thinking = setTimeout(() => session.prepare(), THINKING_MS);
  }

  /** Show a turn. All but the first have an offer that was `chosen`. */
  take(turn, chosen) {
    const { view, moves, win, refusal, is_on_repair } = turn;
    Object.assign(this, { moves, isOnRepair: is_on_repair });
    if (win) this.winTrouble = storeWin(this.level, win); // before the checkpoint, which may take the last room
    this.store(turn);
    this.keep(turn);
    const unsaved = this.isUnsaved && !this.whyUnsaved(view) && GAME_NOT_SAVED;
    update(this.$(".kv-game-notice"), ...[refusal || view.notice || unsaved].filter(Boolean));
    this.showLoading();
    this.autoplay.follow(view, chosen);
    this.show(view);
    if (win) this.won();
    if (view.phase === "searching") this.search();
  }

  /** Keep the game for the next visit, unless it's finished. Opening a game or watching a link replaces nothing. */
  store({ view, checkpoint }) {
    const before = this.forNextVisit, hasPlayed = this.session.choices.some((offer) => offer !== WORK);
    this.forNextVisit = view.is_finished && !this.isOnRepair ? "" : checkpoint;
    if (this.isAtEditor || !hasPlayed || this.forNextVisit === before) return;
    this.isUnsaved = !storeCheckpoint(this.level, this.forNextVisit) && Boolean(this.forNextVisit);
  }

  /** Keep the game for a reload of this tab. */
  keep({ moves, checkpoint, is_shared }) {
    const before = this.inAddress;
    // A reload plays a link again. And a lesson keeps its plain address until the reader plays.
    const keepsAddress = is_shared || (checkpoint === before.checkpoint && before.moves.length === 0);
    this.inAddress = { moves: keepsAddress ? before.moves : moves, isShared: is_shared, checkpoint };
    this.remember();
  }

  /** Let kvlab search for a moment more. The player can choose meanwhile, and then the answer to that choice counts. */
  async search() {
    const { session, view } = this, turn = await session.choose(WORK);
    if (turn && session === this.session && view === this.view && !this.busy) this.take(turn, WORK);
  }

  retry() {
    this.$(".kv-goal").focus({ preventScroll: true }); // the button that says "Try again" goes away
    if (this.isResuming) this.resume();
    else if (this.view.phase === "searching") this.search();
    else this.session.begin();
  }

  won() {
    if (!reducedMotion.matches) celebrate(this.$(".kv-banner"));
    afterPaint(() => this.dispatchEvent(new Event("won"))); // the lists below the game can wait
  }

  // -- showing -----------------------------------------------------------------------------------

  show(view) {
    this.keepingFocus(() => this.draw(view));
    if (this.isAtEditor) this.dispatchEvent(new Event("shown"));
  }

  draw(view) {
    const before = this.view;
    this.view = view;
    this.keepRoomForOffers(view, before);
    Object.assign(this.$(".kv-game").dataset, { phase: view.phase, outcome: view.outcome });
    this.$(".kv-game").classList.toggle("kv-has-ended", view.phase !== "playing" && !view.defense && !hasNextStep(view));
    this.$(".kv-game").classList.toggle("kv-has-fault-models", view.fault_models.length > 0);
    this.showAboutLink(view);
    update(this.$(".kv-score"), element("b", "", `${view.moves} ${view.moves === 1 ? "move" : "moves"}`), ` · par ${view.par}`);
    this.$(".kv-score").hidden = !view.par || view.phase === "cure" || Boolean(view.defense); // those aren't the player's moves
    update(this.$(".kv-whose"), ...(view.whose ? ["Code: ", element("b", "", view.whose)] : []));
    update(this.$(".kv-goal"), view.goal);
    update(this.$(".kv-game-rule"), unbroken(view.rule));
    update(this.$(".kv-sentence"), view.picture.said);
    update(this.$(".kv-game-hint"), view.hint);
    this.$(".kv-game-hint").hidden = !view.hint;
    this.$(".kv-game").classList.toggle("kv-has-new-tip", Boolean(view.hint) && view.hint !== before?.hint);
    this.showOutcome(view);
    update(this.$(".kv-fault-models"), ...drawFaultModels(view.fault_models));
    this.showActions();
    if (before) this.announce(view, before);
    this.showDesk(view, before);
    if (!view.defense) this.showPicture(view, before);
    this.$(".kv-game").classList.toggle("kv-has-code", Boolean(view.code));
    showCode(this.$(".kv-game-code"), view, before);
  }

  /** Tell a friend what they are watching. They may never have heard of kvlab. */
  showAboutLink({ title }) {
    const about = this.$(".kv-about-link");
    about.hidden = !this.inAddress.isShared;
    update(about, about.hidden ? "" : `${ABOUT_A_LINK} The goal of the level "${title}":`);
  }

  keepingFocus(change) {
    const focused = this.contains(document.activeElement) ? document.activeElement : null;
    change();
    if (focused && !focused.isConnected) this.refocus(focused);
  }

  /** Fewer offers must not move the first ones. */
  keepRoomForOffers(view, before) {
    const place = this.$(".kv-offers"), goesOn = view.phase === "playing" && before?.phase === "playing";
    place.style.setProperty("--kv-most", `${goesOn ? this.offersHeight : 0}px`);
  }

  showDesk(view, before) {
    const { defense } = view;
    this.$(".kv-game").classList.toggle("kv-at-desk", Boolean(defense));
    this.$(".kv-scene").setAttribute("aria-label", defense ? "Your settings" : "The servers and the customers");
    if (!defense) return;
    const picture = this.$(".kv-game-picture"), scene = this.$(".kv-scene");
    update(picture, ...drawGrid(defense));
    if (!before?.defense) scene.scrollTo(0, 0);
    this.scrollSceneTo(this.$(".kv-settings").offsetHeight < scene.clientHeight ? ".kv-settings" : ".kv-setting[aria-current]");
  }

  showPicture(view, before) {
    const picture = this.$(".kv-game-picture"), scene = this.$(".kv-scene");
    update(picture, ...drawPicture(view.picture, view.offers));
    if (!before) return scene.scrollTo(0, 0);
    scene.scrollTop = Math.max(scene.scrollTop, picture.offsetTop); // on a low screen, the rule gives way to the picture
    if (view.text || view.outcome) this.scrollSceneTo(".kv-customers"); // the words at the end are about them
    const goesBack = view.moves < before.moves; // then no server has sent anything
    if (!goesBack && stateOf(view) !== stateOf(before) && !reducedMotion.matches) animate(picture);
  }

  /** If the words below the scene leave too little room, scroll it down until this part of it is in view. */
  scrollSceneTo(part) {
    const scene = this.$(".kv-scene");
    scene.scrollTop += Math.max(0, this.$(part).getBoundingClientRect().bottom + 4 - scene.getBoundingClientRect().bottom);
  }

  /** Return why the win in this view isn't saved, or "". Only the page knows whether the browser has stored it. */
  whyUnsaved({ phase, saved }) {
    if (phase !== "won" || this.isOnRepair) return saved;
    return this.winTrouble || (isWon(this.level.number) ? "" : WIN_NOT_SAVED);
  }

  showOutcome(view) {
    const outcome = this.$(".kv-outcome");
    outcome.hidden = !view.banner && !view.text;
    update(outcome, element("p", "kv-banner", unbroken(view.banner)), element("p", "", unbroken(view.text)), element("p", "kv-unsaved", this.whyUnsaved(view)));
  }

  showActions() {
    const { offers, tools } = drawActions(this);
    update(this.$(".kv-offers"), ...offers);
    update(this.$(".kv-tools"), ...tools);
  }

  /** Tell a screen reader what is new. A step that plays by itself leaves time only for its sentence. */
  announce(view, before) {
    if (view.phase === "searching" && before.phase === "searching") return; // or it would read out each number
    const plays = hasNextStep(view) && !this.autoplay.isPaused;
    if (plays && hasNextStep(before)) return this.$(".kv-news").replaceChildren(view.picture.said);
    const parts = (shown) => [shown.goal, shown.whose && `Code: ${shown.whose}.`, !shown.defense && shown.picture.said, shown.banner, shown.text, this.whyUnsaved(shown), shown.hint];
    const old = view.moves === before.moves ? parts(before) : parts(before).slice(0, 2);
    const faultModels = view.phase !== "searching" && this.$(".kv-fault-models").textContent;
    const news = [plays && "It plays by itself. Space pauses.", ...parts(view), faultModels];
    this.$(".kv-news").replaceChildren(news.filter((part) => part && !old.includes(part)).join(" "));
  }

  /**
   * The focused button is gone. Go to the same offer, or else to the one that matters most. At the end of a replay, go
   * to its result: one more Enter was meant for a step.
   */
  refocus(gone) {
    const shown = [...this.querySelectorAll(".kv-game [data-offer], .kv-offer")].filter((choice) => choice.getClientRects().length);
    const alike = shown.filter((choice) => choice.classList[0] === gone.classList[0]);
    const same = alike.find((choice) => choice.dataset.offer === gone.dataset.offer);
    const main = this.$(`[data-offer="${PAUSE}"], .kv-main-action`) ?? this.$(".kv-setting[aria-current]");
    const result = this.autoplay.hasJustEnded ? this.$(".kv-outcome") : null;
    (result ?? same ?? main ?? alike[0] ?? shown[0] ?? this.$(".kv-goal")).focus({ preventScroll: true });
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
