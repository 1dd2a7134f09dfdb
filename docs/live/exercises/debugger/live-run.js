// The button Run: the reader's file on live servers, which they click in the shop's picture.
// Python carries out each action (kvlab/web/debugger/live_run.py), and the debugger shows the run so far.
import { element } from "../../game/elements.js";
import { DesignPictures } from "../design-pictures.js";
import { sentence } from "./debugger.js";
import { LiveShop, offerServers } from "./live-shop.js";

const FIRST_ACTION = { do: "put", client: "Ann", key: "cart:42", value: "milk", node: "n1" };
const STOPPED = "You stopped it.";
const STOP_AFTER_MS = 1000; // a quick action needs no button to stop it

const TYPED = `autocomplete="off" autocapitalize="off" spellcheck="false"`;
// The tools stand above the shop, so they stay in place when it grows.
const MARKUP = `<div class="kv-live-tools">
    <button type="button" class="kv-quiet kv-wait">Wait 2 seconds</button>
    <button type="button" class="kv-quiet kv-undo">Undo</button>
    <button type="button" class="kv-quiet kv-start-again">Start again</button>
    <button type="button" class="kv-quiet kv-more" aria-expanded="false">More actions</button>
  </div>
  <div class="kv-live-more" hidden>
    <form class="kv-live-request">
      <label>Key <input name="key" value="cart:42" ${TYPED}></label>
      <label>Value <input name="value" value="bread" ${TYPED}></label>
      <span><select name="client" aria-label="Customer"><option>Ann</option><option>Ben</option></select>
        <button class="kv-reset" value="put">Write</button><button class="kv-reset" value="get">Read</button>
        <button class="kv-reset kv-optional" value="delete">Delete</button></span>
    </form>
    <div class="kv-live-servers">
      <select aria-label="Server"></select>
      <button type="button" class="kv-reset kv-cut-off"></button>
      <button type="button" class="kv-reset" value="wipe">Empty its disk</button>
      <button type="button" class="kv-reset kv-optional" value="retire">Retire it</button>
      <button type="button" class="kv-reset kv-optional" value="add">Add a server</button>
    </div>
  </div>
  <div class="kv-live-status">
    <p class="kv-live-said"></p>
    <p class="kv-run-trouble" role="status"></p>
    <div class="kv-live-tools"><button type="button" class="kv-quiet kv-stop" hidden>Stop the servers</button></div>
    <div role="status"><p class="kv-run-note kv-waiting" hidden>
      Your code is still running … <span aria-hidden="true"></span>
      <small>Is it an endless loop? A ring with many tokens is slow too: each server places 1,000 keys for its picture.</small>
    </p></div>
  </div>`;

export class LiveRun {
  element = Object.assign(element("section", "kv-live"), { innerHTML: MARKUP, ariaLabel: "Your servers" });
  actions = [FIRST_ACTION]; // they run again on the next version of the code
  done = 0; // how many of them have run. After a crash, the others wait for a fix
  text = null; // the code that the servers run
  turn = 0; // counts the starts. An answer for an earlier one is dropped
  queue = Promise.resolve();
  pictures = new DesignPictures();
  shop = new LiveShop((action) => this.act(action));

  /** `page` is a Layout. `file` is the name of the reader's file, and `chapter` that of its exercise, if any. */
  constructor(page, engine, { file, chapter }) {
    Object.assign(this, { page, engine, file, chapter });
    const form = this.$("form");
    form.addEventListener("submit", (event) => {
      event.preventDefault();
      const request = Object.fromEntries(new FormData(form));
      this.act({ ...request, node: this.shop.serverOf(request.client), do: event.submitter.value });
    });
    const server = this.$(".kv-live-servers select");
    server.addEventListener("change", () => this.offerCut());
    for (const button of this.element.querySelectorAll(".kv-live-servers button"))
      button.addEventListener("click", ({ detail }) => {
        if (detail <= 1) this.act({ do: button.value, node: server.value }); // a double click counts once
      });
    this.$(".kv-more").addEventListener("click", ({ target }) => {
      target.ariaExpanded = !this.$(".kv-live-more").toggleAttribute("hidden");
    });
    this.$(".kv-wait").addEventListener("click", () => this.act({ do: "wait" }));
    this.$(".kv-undo").addEventListener("click", () =>
      this.inTurn(() => this.restart(this.actions.slice(0, Math.max(0, this.done - 1)))),
    );
    this.$(".kv-start-again").addEventListener("click", () => this.inTurn(() => this.restart([])));
    this.$(".kv-stop").addEventListener("click", () => this.stop());
    this.$(".kv-live-status").before(this.shop.element);
    this.element.append(this.pictures.element);
  }

  $(selector) {
    return this.element.querySelector(selector);
  }

  get isOpen() {
    return this.element.isConnected;
  }

  /** Start the servers on the editor's code, and repeat the reader's actions. */
  start() {
    this.close();
    const { length } = this.actions;
    this.page.say(
      length > 1
        ? `Your servers start, and your ${length} actions run again …`
        : "Your servers are starting …",
    );
    this.queue = Promise.resolve();
    return this.inTurn(() => this.restart(this.actions));
  }

  /** Drop the presses that wait, too: each of them may hang again. */
  stop() {
    if (this.text === null) this.forgetActions(); // one of them may hang each start
    this.close();
    this.page.showStopped(STOPPED);
  }

  close() {
    if (!this.$(".kv-stop").hidden) this.engine.end(STOPPED); // nothing else could run behind it
    this.endWaiting();
    this.turn++;
    this.text = null;
    this.element.classList.add("kv-has-no-servers");
    this.element.remove();
  }

  /** Another design has opened. */
  forgetActions() {
    this.actions = [FIRST_ACTION];
  }

  /** Offer this button next to the others, or none. */
  setWayBack(wayBack) {
    this.wayBack?.remove();
    this.wayBack = wayBack;
    if (wayBack) this.$(".kv-stop").before(wayBack);
  }

  /** Each press counts, also if the one before it still runs. */
  inTurn(work) {
    const { turn } = this;
    this.queue = this.queue.then(() => turn === this.turn && work());
    return this.queue;
  }

  async restart(actions) {
    const text = this.page.editor.getValue();
    const answer = await this.ask("start", { file: this.file, chapter: this.chapter, text, actions });
    if (!answer) return false;
    Object.assign(this, { actions, text, done: answer.done });
    this.show(answer);
    return true;
  }

  act(action) {
    return this.inTurn(async () => {
      const isCurrent = this.text === this.page.editor.getValue();
      if (!isCurrent && !(await this.restart(this.actions))) return;
      const answer = await this.ask("act", { action });
      if (answer?.refusal) this.$(".kv-run-trouble").textContent = answer.refusal;
      if (!answer?.run) return;
      this.actions = [...this.actions, action];
      this.done = this.actions.length;
      this.show(answer);
    });
  }

  /** Return Python's answer. Return nothing if it's too late, or if the code can't run: then the page says why. */
  async ask(method, details) {
    const { turn, page } = this;
    const began = performance.now();
    const timer = setInterval(() => turn === this.turn && this.showWaiting(began), STOP_AFTER_MS);
    const answer = await this.engine
      .ask("debugger", method, details)
      .catch(({ message }) => ({ problem: message }));
    clearInterval(timer);
    if (turn !== this.turn) return undefined;
    if (document.activeElement === this.$(".kv-stop")) this.$(".kv-undo").focus();
    this.endWaiting();
    this.$(".kv-run-trouble").textContent = "";
    if (!answer.problem) return answer;
    this.text = null;
    if (method === "start") this.actions = details.actions.slice(0, answer.done); // the next one would fail again
    if (this.element.matches(".kv-has-no-servers")) this.element.remove();
    page.showProblem(answer.problem, answer.line, details.text);
    return undefined;
  }

  showWaiting(began) {
    if (this.engine.loading.state !== "ready") return; // the page says how far Python has loaded
    if (!this.isOpen) this.place();
    this.$(".kv-stop").hidden = false;
    this.$(".kv-waiting").hidden = false;
    this.$(".kv-waiting span").textContent = `${Math.round((performance.now() - began) / 1000)} s`;
  }

  endWaiting() {
    for (const part of [".kv-stop", ".kv-waiting"]) this.$(part).hidden = true;
  }

  place() {
    this.page.$(".kv-room").prepend(this.element);
  }

  /** After a crash, there is no `shop`, and the debugger says what happened. */
  show({ run, shop, pictures }) {
    const { page } = this;
    if (!this.isOpen) this.place();
    this.element.classList.remove("kv-has-no-servers");
    if (!shop && this.element.contains(document.activeElement)) this.$(".kv-undo").focus();
    this.element.classList.toggle("kv-has-crashed", !shop);
    this.$(".kv-live-said").replaceChildren(...sentence("p", "", shop ? run.headline : "").childNodes);
    if (shop) this.showShop(shop);
    else page.say("This run has ended with a crash.", "failed");
    this.pictures.show(pictures);
    page.showRun(run, this.text);
  }

  showShop(shop) {
    const names = Object.keys(shop.servers);
    if (names.length === 1) this.page.say("Your code runs on one server. Click it.");
    else this.page.say(`Your code runs on ${names.length} servers. Click one, or a cable.`);
    this.shop.show(shop);
    offerServers(this.$(".kv-live-servers select"), names, names[0]);
    for (const button of this.element.querySelectorAll(".kv-optional")) {
      const isOffered = shop.optional_actions.includes(button.value);
      if (!isOffered && button === document.activeElement) this.$(".kv-more").focus();
      button.hidden = !isOffered;
    }
    this.$(".kv-cut-off").hidden = names.length === 1;
    this.cutOff = shop.cut_off;
    this.offerCut();
  }

  offerCut() {
    const isCutOff = this.cutOff.includes(this.$(".kv-live-servers select").value);
    const [value, textContent] = isCutOff ? ["join", "Rejoin it"] : ["cut", "Cut it off"];
    Object.assign(this.$(".kv-cut-off"), { value, textContent });
  }
}
