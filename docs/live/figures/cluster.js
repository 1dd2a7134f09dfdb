// <kv-cluster>: servers you can kill, cables you can cut, and phones.
// Python returns what happened as scenes. This element plays them. Each picture depends only on the moment shown.
import * as carts from "./cluster-drawing.js";
import { Figure } from "./figure.js";
import { FALL_MS, falls, Film } from "./slow-motion.js";
import { BAR, envelopes, level } from "./gossip.js";
import * as logs from "./logs-drawing.js";
import { oneWayCable } from "./server-drawing.js";
import { bubble, bubbleBox, colorOf, freeSpot, look, onItsWay, receipt, SLIP } from "./shapes.js";
import { escapeHtml } from "../text.js";

const SVG = "http://www.w3.org/2000/svg";
const REST_MS = 5000; // what moves by itself stops after this time, until the reader comes back
const PART_MS = 400; // how long the parts of a cut cluster take to move apart

class Cluster extends Figure {
  static picture = `
    <svg class="kv-stage" role="group" aria-label="Servers, cables and phones">
      <g class="kv-wires"></g><g class="kv-threads"></g><g class="kv-servers"></g><g class="kv-phones"></g>
      <g class="kv-bill"></g>
      <g class="kv-over" aria-hidden="true"><g class="kv-gossip"></g><g class="kv-receipts"></g><g class="kv-flights"></g>
        <g class="kv-bubbles"></g></g>
      <path class="kv-slash"/>
    </svg>`;
  static controls = `
    <label class="kv-time"><span>Back in time</span>
      <span class="kv-track"><span class="kv-marks" aria-hidden="true"></span>
        <input type="range" min="0" max="0" value="0" step="1" disabled></span>
      <span class="kv-now">now</span></label>`;

  ready() {
    const { switch: rule, button } = this.first;
    const reset = this.$(".kv-reset");
    if (rule)
      reset.insertAdjacentHTML(
        "beforebegin",
        `<label class="kv-switch kv-rule"><input type="checkbox" role="switch"${rule.starts ? " checked" : ""}>` +
          `<span>${escapeHtml(rule.label)}</span></label>`,
      );
    if (button) {
      const texts = this.first.storm ?? [button.label, button.undo].filter(Boolean),
        labels = texts.map((text) => `<span>${escapeHtml(text)}</span>`); // all take their room
      reset.insertAdjacentHTML("beforebegin", `<button type="button" class="kv-main">${labels.join("")}</button>`);
      this.$(".kv-main").addEventListener("click", () => this.useButton());
    }
    this.stage = this.$("svg.kv-stage");
    this.range = this.$("input[type=range]");
    this.flights = new Map();
    this.pressed = new Set(); // phones whose button waits for the database
    this.range.addEventListener("input", () => this.seek(Number(this.range.value)));
    this.range.addEventListener("keydown", (event) => this.step(event));
    this.$(".kv-rule input")?.addEventListener("change", () => this.turnRule());
    if (!this.first.storm) this.listen();
    else this.stage.addEventListener("click", () => this.skip());
    if (this.first.beliefs) for (const event of ["pointerenter", "focusin"]) this.addEventListener(event, () => this.rest());
    new ResizeObserver(() => this.fit()).observe(this);
  }

  // -- the film --------------------------------------------------------------------------------

  /** Show the beginning. If it has a story, play it once. With reduced motion, show its end. */
  show(first) {
    const box = this.$(".kv-rule input");
    if (box) box.checked = this.first.switch.starts;
    this.load(first);
    this.wake(REST_MS);
    if (first.plays && !this.reducedMotion.matches) {
      this.at = 0;
      this.play();
    } else this.rest();
  }

  /** Load another film, and show its end. */
  load({ replicas, scenes }) {
    this.pause();
    this.replicas = replicas;
    this.film = new Film(scenes);
    this.at = this.film.length;
    this.names = Object.keys(this.beginning.servers);
    this.plan = null;
    this.timeline();
    this.fit();
  }

  /** What draws the servers: with their carts, or with their logs. */
  get drawing() {
    return this.first.logs ? logs : carts;
  }

  /** The cluster before the first action. */
  get beginning() {
    return this.film.scenes[0].frames[0].value;
  }

  play() {
    this.pause();
    let last = performance.now();
    this.wake();
    const finish = () => {
      this.wake(0);
      this.frame = this.timer = 0;
      this.draw();
      this.rest();
    };
    const glide = (now) => {
      this.at = Math.min(this.film.length, this.at + Math.min(now - last, 60));
      last = now;
      this.draw();
      if (this.at < this.film.length) this.frame = requestAnimationFrame(glide);
      else finish();
    };
    const jump = () => {
      // reduced motion: from one sentence to the next
      this.at = this.film.sentences.find((at) => at > this.at) ?? this.film.length;
      this.draw();
      if (this.at < this.film.length) this.timer = setTimeout(jump, 1800);
      else finish();
    };
    if (this.reducedMotion.matches) this.timer = setTimeout(jump, 1800);
    else this.frame = requestAnimationFrame(glide);
    this.draw();
  }

  /** Let the servers blink: for this long, or while something happens. */
  wake(ms = Infinity) {
    clearTimeout(this.sleep);
    this.classList.toggle("kv-awake", ms > 0);
    if (ms > 0 && ms < Infinity) this.sleep = setTimeout(() => this.wake(0), ms);
  }

  /** Let the gossip go on for a while when nothing else happens. */
  rest() {
    const { gossip } = this.film.scenes.at(-1),
      began = performance.now();
    if (!gossip || this.frame || this.timer || this.at < this.film.length || this.reducedMotion.matches) return;
    cancelAnimationFrame(this.resting);
    const beat = (now) => {
      this.drawGossip(gossip, this.at + now - began);
      if (now - began < REST_MS) this.resting = requestAnimationFrame(beat);
    };
    this.resting = requestAnimationFrame(beat);
  }

  pause() {
    this.wake(0);
    cancelAnimationFrame(this.resting);
    cancelAnimationFrame(this.frame);
    clearTimeout(this.timer);
    this.frame = this.timer = 0;
  }

  /** Show the end: whoever has seen enough clicks on the picture. */
  skip() {
    this.pause();
    this.at = this.film.length;
    this.draw();
  }

  

  seek(at) {
    this.pause();
    this.at = at;
    this.draw();
  }

  /** Move to the next or previous sentence with the arrow keys. */
  step(event) {
    if (!event.key.startsWith("Arrow")) return;
    event.preventDefault();
    const moments = [0, ...this.film.sentences, this.film.length];
    const to = /Left|Down/.test(event.key)
      ? moments.findLast((at) => at < this.at - 1)
      : moments.find((at) => at > this.at + 1);
    if (to !== undefined) this.seek(to);
  }

  timeline() {
    const marks = { kill: "✕", restart: "↑", press: "+", cut: "✂", join: "∞", clock: "◷", pay: "+", step: "›" };
    const { scenes, length } = this.film;
    this.range.max = Math.ceil(length);
    this.range.disabled = scenes.length < 2;
    this.$(".kv-marks").innerHTML = scenes
      .slice(1)
      .map((one) => `<i style="left:${(100 * one.begins) / length}%">${marks[one.act.do] ?? ""}</i>`)
      .join("");
  }

  // -- what the reader does ----------------------------------------------------------------------

  /** Do this at the moment shown. */
  act(action) {
    if (this.pressed.has(action.phone)) return; // the second click of a double click
    if (action.phone) this.pressed.add(action.phone);
    this.pause();
    if (this.engine.loading.state !== "ready") this.sayWaiting(action);
    else if (action.node) this.mark(action.node);
    this.inTurn(() => this.perform(action));
  }

  /** Do this after everything that still waits for the database. If it fails, say why. */
  inTurn(work) {
    this.turn = (this.turn ?? Promise.resolve()).then(work).catch((error) => {
      this.draw();
      this.say(`That didn't work: ${error.message}`);
    });
  }

  async perform(action) {
    this.pause();
    const { at, film } = this,
      ahead = film.goesOn(at),
      past = ahead ? { at_ms: film.clusterTime(at), done: film.scenes.indexOf(film.sceneAt(at)) } : {};
    const { scenes } = await this.ask("act", { action, ...past }).finally(() => this.pressed.delete(action.phone));
    this.at = ahead ? at : film.length; // the reader may have moved the slider since
    film.cut(this.at);
    for (const scene of scenes) film.append(scene);
    this.timeline();
    this.play();
  }

  /** Say that an action waits for the database. */
  sayWaiting(action) {
    const effects = { kill: `${action.node} goes down`, press: "The phone sends this", cut: "The cable is cut" };
    this.draw();
    this.say(`The database is still loading. ${effects[action.do] ?? "It happens"} as soon as it's there.`);
    if (action.node) this.mark(action.node);
  }

  /** Show at once that a click has arrived. */
  mark(node) {
    this.stage.querySelector(`[data-node=${node}]`).classList.add("kv-pending");
  }

  reset() {
    this.inTurn(() => this.restart());
  }

  runCode(piece) {
    this.inTurn(() => super.runCode(piece)); // clicks wait until it has run
  }

  /** Do everything again under the other rule, and play the last part. */
  turnRule() {
    this.pause();
    this.inTurn(async () => {
      this.load(await this.ask("turn", { on: this.$(".kv-rule input").checked }));
      const { scenes } = this.film;
      if (scenes.length === 1) return;
      this.at = scenes.at(-1).begins;
      this.play();
    });
  }

  /** The figure's own button does something, and then undoes it. */
  useButton() {
    const { action } = this.first.button;
    if (this.first.storm) this.nextStep(action);
    else if (!this.undo) this.act(action);
    else this.act(action.do === "cut" ? { do: "join", cables: this.cuts } : { ...action, hours: 0 });
  }

  /** Go on with a storm. A step begins where the one before it has ended, so first show that one's end. */
  nextStep(action) {
    this.inTurn(async () => {
      const next = this.film.scenes.indexOf(this.film.sceneAt(this.at)) + 1,
        known = this.film.scenes[next]; // the reader has gone back in time
      if (known) {
        this.at = known.begins;
        return this.play();
      }
      this.skip();
      if (next > this.first.storm.length) return;
      if (this.engine.loading.state !== "ready") this.sayWaiting(action);
      await this.perform(action);
    });
  }

  // -- the picture -----------------------------------------------------------------------------

  fit() {
    const room = Math.floor(Math.min(this.clientWidth - 2 * parseFloat(getComputedStyle(this).paddingLeft), 760)),
      flat = room >= 500 && Boolean(this.closest(".kv-room")), // next to an editor, it has to fit the screen's height
      width = flat ? Math.max(room, carts.WIDE) : room;
    if (width < 200 || width === this.plan?.width) return;
    this.home = this.plan = this.drawing.layout(width, this.beginning, { ...this.first, replicas: this.replicas, flat });
    this.build();
    this.draw();
  }

  /** Create one group for each server, cable and phone. Later draws reuse them, which keeps the keyboard focus. */
  build() {
    const { plan, names } = this,
      pressable = (first) => (this.first.storm ? `role="img"` : `role="button" tabindex="${first ? 0 : -1}"`);
    const groups = (selector, markup) => (this.$(selector).innerHTML = markup.join(""));
    this.stage.classList.toggle("kv-watched", Boolean(this.first.storm));
    this.stage.setAttribute("viewBox", `0 0 ${plan.width} ${plan.height}`);
    this.stage.setAttribute("width", plan.width);
    this.stage.setAttribute("height", plan.height);
    groups(".kv-wires", [
      `<g class="kv-signals"></g>`,
      ...this.drawing.pairs(names).map(([a, b], i) => `<g class="kv-cable" ${pressable(!i)} data-cable="${a},${b}"></g>`),
    ]);
    groups(
      ".kv-servers",
      names.map(
        (name) =>
          `<g class="kv-server" ${pressable(true)} data-node="${name}" ` +
          `transform="translate(${plan.servers[name].x} ${plan.servers[name].y})"></g>`,
      ),
    );
    groups(
      ".kv-phones",
      Object.entries(plan.phones).map(([owner, { x, y }]) => `<g data-owner="${owner}" transform="translate(${x} ${y})"></g>`),
    );
    this.drawn = {};
    this.flights.clear();
    this.$(".kv-flights").replaceChildren();
  }

  /** Draw this part again if it has changed. */
  update(name, element, html) {
    if (this.drawn[name] === html) return false;
    const focused = element.contains(document.activeElement) && document.activeElement.dataset.button;
    this.drawn[name] = html;
    element.innerHTML = html;
    if (focused) element.querySelector(`[data-button=${focused}]`)?.focus();
    return true;
  }

  draw() {
    if (!this.plan) return;
    const { at } = this,
      scene = this.film.sceneAt(at),
      latest = (list) => list.findLast((one) => one.from <= at) ?? list[0],
      { servers, cuts, phones, faulty = [] } = latest(scene.frames).value,
      before = scene.frames[0].value.servers,
      figure = { ...this.first, replicas: this.replicas },
      cut = cuts.map(String),
      playing = this.frame || this.timer,
      plan = this.part(scene);
    this.cuts = cuts;
    this.boxes = Object.fromEntries(this.names.map((name) => [name, this.drawing.box(plan, name, servers[name], figure)]));
    this.drawCables(servers, cut, faulty);
    for (const g of this.$(".kv-servers").children) {
      const name = g.dataset.node,
        { x, y } = plan.servers[name];
      g.setAttribute("transform", `translate(${x} ${y})`);
      g.classList.toggle("kv-down", !servers[name].up && !carts.isAbsent(servers[name]));
      g.classList.toggle("kv-absent", carts.isAbsent(servers[name]));
      g.classList.toggle("kv-paused", servers[name].state === "paused");
      const known = [...g.querySelectorAll("[data-once]")].map((one) => one.dataset.once);
      if (this.update(name, g, this.drawing.server(name, servers[name], figure, plan, before[name]))) {
        g.setAttribute("aria-label", this.drawing.serverLabel(name, servers[name], figure));
        // A card is drawn again and again, but each stamp should only fall once.
        for (const one of g.querySelectorAll("[data-once]")) one.classList.toggle("kv-arrives", !known.includes(one.dataset.once));
      }
      g.classList.remove("kv-pending");
    }
    for (const g of this.$(".kv-phones").children)
      this.update(g.dataset.owner, g, this.drawing.phone(g.dataset.owner, phones[g.dataset.owner], plan.phones[g.dataset.owner]));
    const signals = Object.entries(phones).map(([owner, phone]) => this.drawing.signal(plan, owner, phone.via));
    this.update("signals", this.$(".kv-signals"), signals.join(""));
    const threads = this.names.flatMap((name) =>
      servers[name].notes.map((note) => this.drawing.thread(plan.servers[name], plan.servers[note.for])),
    );
    const { way } = scene.said.findLast((one) => one.from <= at) ?? {};
    if (way?.length) threads.push(this.drawing.newsPath(plan, way));
    threads.push(this.rift);
    if (figure.storm) {
      const struck = cuts.filter((pair) => scene.frames.some(({ from, value }) => from <= at && !value.cuts.map(String).includes(String(pair))));
      threads.push(...struck.map(([a, b]) => logs.lightning(plan.servers[a], plan.servers[b])));
    }
    this.update("threads", this.$(".kv-threads"), threads.join(""));
    if (scene.gossip) this.drawGossip(scene.gossip, at);
    if (scene.timers) this.drawTimers(scene.timers);
    if (figure.card) this.update("bill", this.$(".kv-bill"), this.drawing.bill(phones, figure.card, plan.width));
    this.drawReceipts(scene);
    this.drawFlights(scene);
    this.drawBubble(scene, servers);
    this.tell(scene.said);
    if (this.first.button) this.labelButton(scene, servers, cut);
    this.range.value = Math.round(at);
    this.range.setAttribute("aria-valuetext", latest(scene.said).text);
    this.$(".kv-now").textContent = at >= this.film.length || playing ? "now" : "earlier";
    this.classList.toggle("kv-past", at < this.film.length && !playing);
  }

  /** Draw each cable: whole, cut in both directions or in one, or unreliable. */
  drawCables(servers, cut, faulty) {
    const places = this.plan.servers;
    for (const g of this.querySelectorAll("[data-cable]")) {
      const name = g.dataset.cable,
        [a, b] = name.split(","),
        isCut = cut.includes(name),
        fault = faulty.find(({ ends }) => String(ends) === name),
        from = fault?.cut_from,
        state = isCut ? "cut" : "whole",
        keys = ` Press Enter to ${isCut || from ? "fix" : "cut"} it. Arrow keys go to the next cable.`,
        label = `Cable from ${a} to ${b}${fault ? `. It ${fault.words}` : `, ${state}`}.${this.first.storm ? "" : keys}`;
      const middle = onItsWay(this.boxes[a], this.boxes[b], 0.5); // of the part that no card covers
      const drawn = from ? oneWayCable(places[from], places[from === a ? b : a], middle) : this.drawing.cable(places[a], places[b], isCut);
      this.update(name, g, drawn);
      if (g.ariaLabel !== label) g.setAttribute("aria-label", label);
      g.classList.toggle("kv-unreliable", Boolean(fault) && !from);
      g.classList.toggle("kv-dead", !servers[a].up || !servers[b].up);
      g.classList.toggle("kv-unplugged", [servers[a], servers[b]].some(carts.isAbsent));
    }
  }

  /** Let the figure's own button say what it does next. */
  labelButton(scene, servers, cut) {
    const { button: { action }, storm } = this.first,
      button = this.$(".kv-main"),
      done = this.film.scenes.indexOf(scene);
    this.undo = action.do === "cut" ? action.cables.every((pair) => cut.includes(String(pair))) : !!servers[action.node]?.clock_h;
    const shown = storm ? Math.min(done, storm.length - 1) : Number(this.undo);
    [...button.children].forEach((label, i) => label.classList.toggle("kv-unsaid", i !== shown));
    if (storm) button.setAttribute("aria-disabled", done >= storm.length); // unlike `disabled`, it keeps the focus
  }

  /** Let each follower's timer run down. */
  drawTimers(timers) {
    const now = this.film.clusterTime(this.at);
    for (const g of this.$(".kv-servers").children) g.style.setProperty("--kv-timer", logs.left(timers, g.dataset.node, now).toFixed(3));
  }

  /** Return the plan of this moment: cut cables move the two parts of a cluster apart. */
  part({ begins, frames }) {
    const { film, at, home } = this,
      now = frames.findLast((one) => one.from <= at)?.value.group ?? [],
      before = film.sceneAt(begins - 1).frames.at(-1).value.group,
      moved = Math.min(1, (at - begins) / PART_MS),
      group = now.length ? now : before,
      apart = now.length ? (before.length ? 1 : moved) : 1 - moved;
    this.rift = "";
    if (!group.length || !apart) return (this.plan = home);
    this.plan = this.drawing.parted(home, group, apart);
    this.rift = this.drawing.gap(this.plan, group);
    return this.plan;
  }

  /** Show what has been said since the reader's action, and the newest sentence in any case. */
  tell(said) {
    const line = this.$(".kv-said");
    if (line.children.length !== said.length || said.some(({ text }, i) => line.children[i].textContent !== text))
      line.innerHTML = said.map(({ text }) => `<span>${this.drawing.namesIn(escapeHtml(text))}</span>`).join(" ");
    const latest = Math.max(0, said.findLastIndex(({ from }) => from <= this.at));
    [...line.children].forEach((sentence, i) => {
      sentence.classList.toggle("kv-before", i < latest);
      sentence.classList.toggle("kv-later", i > latest);
      sentence.style.order = latest - i; // the newest comes first, and old ones that don't fit are hidden
    });
  }

  /** Show which messages fly, and how lately each server has heard of the others. */
  drawGossip(gossip, at) {
    const [t, end] = this.film.gossipTime(at);
    this.$(".kv-gossip").innerHTML = envelopes(gossip, t, end, this.boxes);
    for (const bar of this.querySelectorAll(".kv-level")) {
      const node = bar.closest("[data-node]").dataset.node,
        part = bar.closest(".kv-out") ? 1 : level(gossip, t, end, node, bar.dataset.peer);
      bar.setAttribute("height", (BAR * part).toFixed(1));
      bar.setAttribute("y", (BAR * (1 - part)).toFixed(1));
    }
  }

  /** Show who has confirmed a write, on the server that waits for it. */
  drawReceipts({ receipts }) {
    const { at } = this,
      shown = receipts.filter((one) => one.from <= at && (this.drawing.kept?.(one, at) ?? true)),
      html = shown.map((one) => {
        const state = at < one.to ? "open" : one.ok ? "ok" : "failed",
          got = one.confirmed.filter(({ from }) => from <= at).map(({ by }) => by);
        const says = this.drawing.count?.({ ...one, got, state });
        return receipt({ ...one, got, state, says, owners: this.replicas }, ...this.drawing.slipAt(this.plan, this.boxes[one.at]));
      });
    this.slips = shown.map((one) => {
      const [x, below] = this.drawing.slipAt(this.plan, this.boxes[one.at]);
      return { x, w: SLIP.w, top: below - SLIP.h, below };
    });
    const box = this.$(".kv-receipts");
    this.update("receipts", box, html.join(""));
    shown.forEach(({ from, to }, i) => box.children[i].style.setProperty("--kv-left", to === Infinity ? 0 : Math.max(0, 1 - (at - from) / (to - from || 1))));
  }

  /** Show the newest thing that a server or a phone says, next to it. In the end, show where to click next. */
  drawBubble({ said, next }, servers) {
    const { at, plan } = this,
      spoken = said.findLast((one) => one.aloud && one.from <= at),
      hint = at >= this.film.length ? next : {},
      phones = Object.entries(plan.phones).map(([owner, { x, y, w, h }]) => [owner, { x: x + w / 2, w, top: y, below: y + h }]),
      cards = Object.entries(this.boxes).map(([name, card]) => [name, this.drawing.around?.(card, servers[name]) ?? card]),
      all = Object.fromEntries([...cards, ...phones]),
      taken = [...Object.values(all), ...this.slips],
      say = (one, text, kind) => {
        one.spot ??= freeSpot(text, all[one.who], plan, taken); // it doesn't jump when a card grows
        taken.push(bubbleBox(text, all[one.who], plan, one.spot));
        return bubble(text, all[one.who], plan, one.spot, kind);
      },
      bubbles = [spoken && spoken.who !== hint.who && say(spoken, spoken.aloud), hint.who && say(hint, hint.text, "kv-hint")];
    this.update("bubble", this.$(".kv-bubbles"), bubbles.filter(Boolean).join(""));
  }

  drawFlights(scene) {
    const { plan, at, boxes } = this,
      seen = new Set(),
      used = new Set(),
      coming = {}, // where the message is that each server looks at
      place = (name, other) => boxes[name] ?? this.drawing.antenna(plan, name, boxes[other]);
    // Reduced motion: show every message of this sentence, standing still a third of the way.
    const still = this.reducedMotion.matches,
      until = still ? (scene.said.find((one) => one.from > at)?.from ?? this.film.length) : at;
    for (const flight of scene.flights) {
      const past = at - flight.lands;
      if (until < flight.leaves || past > (falls(flight) && !still ? FALL_MS : 0) || (past >= 0 && (still || !falls(flight))))
        continue;
      seen.add(flight.id);
      let g = this.flights.get(flight.id);
      if (!g) {
        g = document.createElementNS(SVG, "g");
        g.innerHTML = this.drawing.message(flight);
        if (plan.phones[flight.from]) g.dataset.owner = flight.from;
        else g.style.setProperty("--kv-from", colorOf(flight.from));
        this.$(".kv-flights").append(g);
        this.flights.set(flight.id, g);
      }
      const part = Math.min(1, Math.max(0, (at - flight.leaves) / (flight.lands - flight.leaves || 1))),
        reach = flight.lost === "loss" ? 0.5 : falls(flight) ? 0.88 : 1, // as far as the cut, or almost to the dead server
        { x, y, size } = onItsWay(place(flight.from, flight.to), place(flight.to, flight.from), (still ? 0.4 : part) * reach),
        fall = Math.max(0, past) / FALL_MS;
      g.setAttribute(
        "transform",
        `translate(${x.toFixed(1)} ${(y + fall * fall * 60).toFixed(1)}) rotate(${(fall * 40).toFixed(0)}) scale(${size.toFixed(2)})`,
      );
      g.setAttribute("opacity", Math.max(0, 1 - fall * fall).toFixed(2));
      g.classList.toggle("kv-shrunk", size < 1);
      g.classList.toggle("kv-lost", fall > 0);
      if (!fall) used.add([flight.from, flight.to].sort().join());
      coming[flight.to] ??= { x, y };
      coming[flight.from] ??= { x, y };
    }
    for (const g of this.querySelectorAll("[data-cable]")) g.classList.toggle("kv-used", used.has(g.dataset.cable));
    for (const g of this.$(".kv-servers").children)
      g.querySelector(".kv-eyes")?.setAttribute("transform", look(boxes[g.dataset.node], coming[g.dataset.node]));
    for (const [id, g] of this.flights)
      if (!seen.has(id)) {
        g.remove();
        this.flights.delete(id);
      }
  }

  // -- clicks, drags and keys ------------------------------------------------------------------

  press(target) {
    const node = target.closest("[data-node]"),
      wire = target.closest("[data-cable]"),
      button = target.closest("[data-button]");
    if (node?.classList.contains("kv-absent")) return;
    if (node && !node.classList.contains("kv-pending"))
      this.act({ do: node.classList.contains("kv-down") ? "restart" : "kill", node: node.dataset.node });
    else if (wire) this.cut([wire.dataset.cable]);
    else if (button && !button.classList.contains("kv-off"))
      this.act({ do: "press", phone: button.dataset.phone, button: button.dataset.button });
    else if (this.frame || this.timer) this.skip();
  }

  /** Cut these cables. If all are cut, fix them. */
  cut(cables) {
    const whole = cables.filter((name) => !this.drawn[name].includes("kv-cut"));
    this.act({ do: whole.length ? "cut" : "join", cables: (whole.length ? whole : cables).map((name) => name.split(",")) });
  }

  listen() {
    const { stage } = this,
      slash = this.$(".kv-slash");
    let path = null;
    const point = (event) => {
      const box = stage.getBoundingClientRect(),
        { width, height } = this.plan,
        k = Math.max(width / box.width, height / box.height); // a low box shrinks the picture, around its middle
      return [(event.clientX - box.left - box.width / 2) * k + width / 2, (event.clientY - box.top) * k];
    };
    const extent = ([[x, y], ...points]) => Math.max(0, ...points.map(([u, v]) => Math.hypot(u - x, v - y)));
    stage.addEventListener("pointerdown", (event) => {
      const held = event.target.closest("[data-node], [data-owner]"); // drags from here don't cut cables
      if (!event.button) path = { points: [point(event)], target: event.target, held };
    });
    window.addEventListener("pointermove", (event) => {
      if (!path) return;
      path.points.push(point(event));
      if (!path.held && extent(path.points) > 10) slash.setAttribute("d", `M${path.points.map((p) => p.map(Math.round)).join("L")}`);
    });
    const done = (event) => {
      if (!path) return;
      const { points, target, held } = path;
      path = null;
      slash.removeAttribute("d");
      if (event.type === "pointercancel") return;
      if (extent(points) <= 10 || held?.contains(event.target)) return this.press(target);
      if (held) return;
      const crossed = this.drawing
        .pairs(this.names)
        .filter(([a, b]) => points.some((p, i) => i && crosses(points[i - 1], p, this.plan.servers[a], this.plan.servers[b])));
      const plugged = crossed.map(String).filter((name) => !this.$(`.kv-unplugged[data-cable="${name}"]`));
      if (plugged.length) this.cut(plugged);
    };
    window.addEventListener("pointerup", done);
    window.addEventListener("pointercancel", done);
    stage.addEventListener("keydown", (event) => {
      if (event.key === "Enter" || event.key === " ") {
        event.preventDefault();
        this.press(event.target);
      }
      const wire = event.target.closest("[data-cable]");
      if (!wire || !event.key.startsWith("Arrow")) return;
      event.preventDefault();
      const all = [...this.querySelectorAll("[data-cable]:not(.kv-unplugged)")],
        next = all.at((all.indexOf(wire) + (/Right|Down/.test(event.key) ? 1 : -1)) % all.length);
      wire.tabIndex = -1;
      next.tabIndex = 0;
      next.focus();
    });
  }
}

/** Return whether the line between two points crosses the cable from a to b. */
function crosses([x1, y1], [x2, y2], a, b) {
  const side = (px, py, qx, qy, rx, ry) => Math.sign((qx - px) * (ry - py) - (qy - py) * (rx - px));
  return (
    side(x1, y1, x2, y2, a.x, a.y) !== side(x1, y1, x2, y2, b.x, b.y) &&
    side(a.x, a.y, b.x, b.y, x1, y1) !== side(a.x, a.y, b.x, b.y, x2, y2)
  );
}

customElements.define("kv-cluster", Cluster);
