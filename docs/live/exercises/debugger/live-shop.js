// The shop's cluster in Run: a Shop of kvlab/web/debugger/live_shop.py, with servers, cables and phones to click.
// It uses the drawing of the lessons, in a lower layout: the debugger needs room below it.
import { box, cable, pairs, phone, server, serverLabel, signal } from "../../figures/cluster-drawing.js";
import { TOP } from "../../figures/server-drawing.js";
import { element, update } from "../../game/elements.js";
import { escapeHtml } from "../../text.js";

const WIDTH_MAX = 560;
const CARD = { w: 98, h: 66 }; // with one value
const PHONE = { h: 140, apart: 8, edge: 14 };
const CABLE_MIN = 40; // what stays visible of a cable between two cards
const RING_MIN = 60; // from the highest card to the lowest

const PHONE_CONTROLS = `<label>at <select></select></label>
  <button type="button" class="kv-reset" value="put"></button>
  <button type="button" class="kv-reset" value="get">Read</button>`;

/** Let a <select> offer these servers. Its choice stays, if that server is still there. */
export function offerServers(select, names, usual) {
  const chosen = names.includes(select.value) ? select.value : usual;
  update(select, ...names.map((name) => new Option(name)));
  select.value = chosen;
}

export class LiveShop {
  stage = document.createElementNS("http://www.w3.org/2000/svg", "svg");
  legend = element("p", "kv-live-legend");
  element = element("div", "kv-live-shop");
  controls = {}; // on each phone, by its owner

  /** `act` takes an Action of live_run.py. */
  constructor(act) {
    this.act = act;
    this.stage.classList.add("kv-stage");
    this.stage.setAttribute("role", "group");
    this.stage.setAttribute("aria-label", "Servers and cables");
    // The second click of a double click would undo the first.
    this.stage.addEventListener("click", ({ target, detail }) => detail > 1 || this.press(target));
    this.stage.addEventListener("keydown", (event) => this.useKey(event));
    this.element.append(this.addPhone("Ann"), this.addPhone("Ben"), this.stage, this.legend);
    new ResizeObserver(() => requestAnimationFrame(() => this.draw())).observe(this.element);
  }

  addPhone(client) {
    const controls = Object.assign(element("div", "kv-live-phone"), {
      innerHTML: PHONE_CONTROLS,
      role: "group",
    });
    const select = controls.querySelector("select");
    select.ariaLabel = `${client}'s server`;
    select.addEventListener("change", () => this.draw());
    for (const button of controls.querySelectorAll("button"))
      button.addEventListener("click", ({ detail }) => {
        const { key, offers } = this.shop;
        if (detail > 1 && button.value === "put") return; // it may offer the next product by now
        this.act({ do: button.value, client, node: select.value, key, value: offers[client].value });
      });
    this.controls[client] = controls;
    return controls;
  }

  /** Return the server that this customer talks to. */
  serverOf(client) {
    return this.controls[client].querySelector("select").value;
  }

  show(shop) {
    this.shop = shop;
    const names = Object.keys(shop.servers);
    for (const [client, controls] of Object.entries(this.controls)) {
      const { status, items } = shop.phones[client];
      offerServers(controls.querySelector("select"), names, names.at(client === "Ann" ? 0 : -1));
      controls.querySelector("[value=put]").textContent = shop.offers[client].label;
      controls.ariaLabel = [`${client}'s phone`, status, items].filter(Boolean).join(", ");
    }
    this.legend.replaceChildren(
      element("span", "", `${shop.key} in each store`),
      element("span", "", shop.tally),
    );
    this.draw();
  }

  draw() {
    const width = Math.min(this.element.clientWidth, WIDTH_MAX);
    if (!this.shop || !width) return;
    const { stage } = this;
    const { servers, phones } = this.shop;
    const names = Object.keys(servers);
    const figure = { replicas: names, compact: true };
    const plan = layout(width, servers, figure);
    const middle = (name) => {
      const { x, top, bottom } = box(plan, name, servers[name], figure);
      return { x, y: (top + bottom) / 2 };
    };
    const at = ({ x, y }) => `transform="translate(${x} ${y})"`;
    const cables = pairs(names);
    if (!cables.map(String).includes(this.tabStop)) this.tabStop = String(cables[0]);

    const drawnCables = cables.map(([a, b]) => {
      const isCut = this.actionOnCable(a, b).do !== "cut_cable";
      const [state, does] = isCut ? ["cut", "fix"] : ["whole", "cut"];
      const label = `Cable from ${a} to ${b}, ${state}. Press Enter to ${does} it. Arrow keys go to the next cable.`;
      return `<g class="kv-cable ${servers[a].up && servers[b].up ? "" : "kv-dead"}" data-cable="${a},${b}"
        role="button" tabindex="${this.tabStop === `${a},${b}` ? 0 : -1}" aria-label="${label}"
        >${cable(middle(a), middle(b), isCut)}</g>`;
    });
    const drawnServers = Object.entries(servers).map(
      ([
        name,
        now,
      ]) => `<g class="kv-server ${now.up ? "" : "kv-down"}" data-node="${name}" ${at(plan.servers[name])}
        role="button" tabindex="0" aria-label="${escapeHtml(serverLabel(name, now, figure))}"
        >${server(name, now, figure, plan)}</g>`,
    );
    const drawnPhones = Object.entries(plan.phones).map(
      ([owner, place]) => `<g data-owner="${owner}" ${at(place)}>${phone(owner, phones[owner], place)}</g>`,
    );
    const signals = Object.keys(phones).map((owner) => signal(plan, owner, this.serverOf(owner)));

    const next = stage.cloneNode();
    next.innerHTML = [...signals, ...drawnCables, ...drawnServers, ...drawnPhones].join("");
    const focused = stage.contains(document.activeElement) && document.activeElement.dataset;
    update(stage, ...next.children); // a dead server that stays doesn't fall again
    if (focused) this.focus(`[data-node="${focused.node}"], [data-cable="${focused.cable}"]`);
    stage.setAttribute("viewBox", `0 0 ${width} ${plan.height}`);
    stage.setAttribute("width", width);
    for (const [owner, { x, w, h }] of Object.entries(plan.phones))
      Object.assign(this.controls[owner].style, { left: `${x}px`, width: `${w}px`, height: `${h}px` });
  }

  focus(selector) {
    this.stage.querySelector(selector)?.focus({ preventScroll: true });
  }

  /** A cable is also cut if a server at one end is cut off. Then a click rejoins that server. */
  actionOnCable(node, peer) {
    const cutOff = [node, peer].filter((name) => this.shop.cut_off.includes(name));
    if (cutOff.length === 1) return { do: "join", node: cutOff[0] };
    const isCut = this.shop.cut_cables.map(String).includes(`${node},${peer}`);
    return { do: isCut ? "fix_cable" : "cut_cable", node, peer };
  }

  press(target) {
    const { node, cable: ends } = target.closest("[role=button]")?.dataset ?? {};
    if (node) this.act({ do: this.shop.servers[node].up ? "kill" : "restart", node });
    else if (ends) this.act(this.actionOnCable(...ends.split(",")));
  }

  useKey(event) {
    const { key, target } = event;
    if (key === "Enter" || key === " ") this.press(target);
    else if (key.startsWith("Arrow") && target.dataset.cable) {
      const cables = pairs(Object.keys(this.shop.servers)).map(String);
      const step = /Right|Down/.test(key) ? 1 : -1;
      this.tabStop = cables.at((cables.indexOf(target.dataset.cable) + step) % cables.length);
      this.draw();
      this.focus(`[data-cable="${this.tabStop}"]`);
    } else return;
    event.preventDefault();
  }
}

/** Return a plan for cluster-drawing.js: two phones, and below them a ring that is just high enough for its cards. */
function layout(width, servers, figure) {
  const names = Object.keys(servers);
  const angles = names.map((_, i) => (-2 * Math.PI * (i + 0.5)) / names.length); // n1 is below Ann's phone
  const xs = spread(angles.map(Math.sin), 0.5).map((part) => CARD.w / 2 + 4 + (width - CARD.w - 8) * part);
  const parts = spread(
    angles.map((angle) => -Math.cos(angle)),
    0,
  );
  const heights = names.map((name) => {
    const { top, bottom } = box({ servers: { [name]: { y: 0 } } }, name, servers[name], figure);
    return bottom - top;
  });
  const tallest = Math.max(CARD.h, ...heights);
  const needed = pairs([...names.keys()])
    .filter(([a, b]) => Math.abs(xs[a] - xs[b]) < CARD.w + CABLE_MIN && Math.abs(parts[a] - parts[b]) > 0.1)
    .map(([a, b]) => (tallest + CABLE_MIN) / Math.abs(parts[a] - parts[b]));
  const ys = parts.map((part) => PHONE.h + 16 - TOP + part * Math.max(RING_MIN, ...needed));
  const w = (width - PHONE.apart) / 2;
  const held = (x) => ({ x, y: 0, w, h: PHONE.h, small: true, both: true, column: w / 2 - PHONE.edge });
  return {
    height: Math.max(...ys) + TOP + tallest + 6,
    card: CARD.w,
    servers: Object.fromEntries(names.map((name, i) => [name, { x: xs[i], y: ys[i] }])),
    phones: { Ann: held(0), Ben: held(width - w) },
  };
}

/** Stretch these numbers from 0 to 1. If all are the same, each becomes `alike`. */
function spread(numbers, alike) {
  const [low, high] = [Math.min(...numbers), Math.max(...numbers)];
  return numbers.map((one) => (high - low < 0.01 ? alike : (one - low) / (high - low)));
}
