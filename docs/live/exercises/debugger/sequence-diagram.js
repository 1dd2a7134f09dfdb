// Draws a Diagram of kvlab/web/debugger/schema.py: a column for each server, and a row for each event.
// It's HTML, so that its words can wrap and stay text. Each row and each box leads to its step.
import { face } from "../../figures/shapes.js";
import { element, shape, update } from "../../game/elements.js";

const CLIENT = -1; // the column of all customers
const PERSON = '<circle cx="8" cy="5" r="3.2"/><path d="M2 15a6 6 0 0 1 12 0z"/>';
const ARROWS = ["request", "reply", "message", "answer"];
const PINNED_SHARE = 0.45; // of the rows' height, at most
const KEYS = { ArrowUp: -1, ArrowLeft: -1, ArrowDown: 1, ArrowRight: 1 };

const heightOf = (rows) => rows.reduce((sum, row) => sum + row.offsetHeight, 0);

/** Return the indexes of the faults: those of messages, then those of servers, and last those that cost a copy. */
function faultsByWeight(rows) {
  const troublesAt = (at) => JSON.stringify(rows[at]?.troubles ?? {});
  const weight = (at) => {
    if (rows[at].cells.length) return 2;
    return troublesAt(at) === troublesAt(at - 1) ? 0 : 1;
  };
  return [...rows.keys()].filter((at) => rows[at].kind === "fault").sort((a, b) => weight(a) - weight(b));
}

/** Put a part at a column's line. The stylesheet turns `--kv-at` and `--kv-to` into lengths. */
function placed(part, column, to = column) {
  part.style.setProperty("--kv-at", column);
  part.style.setProperty("--kv-to", to);
  return part;
}

function stepButton(kind, step, name, ...children) {
  const made = Object.assign(element("button", kind, ...children), { type: "button", tabIndex: -1 });
  made.dataset.step = step;
  made.ariaLabel = name;
  made.title = name;
  return made;
}

export class SequenceDiagram {
  /** `goTo` gets the step that the reader has chosen, and `inspect` the name of a server. */
  constructor({ key, nodes, rows }, { goTo, inspect }) {
    Object.assign(this, { key, nodes });
    this.caption = element("div", "kv-sequence-caption");
    this.servers = nodes.map((node) => {
      const server = element("button", "kv-sequence-server");
      return Object.assign(server, { type: "button", onclick: () => inspect(node) });
    });
    this.head = element("div", "kv-sequence-head", this.caption, element("span"), ...this.servers);
    this.rows = rows.map((row, at) => this.drawRow(row, rows[at - 1]));
    this.faults = faultsByWeight(rows).map((at) => this.rows[at]);
    const body = element("div", "kv-sequence-rows", ...this.rows);
    body.addEventListener("click", ({ target }) => {
      const chosen = target.closest("[data-step]");
      if (chosen) goTo(Number(chosen.dataset.step));
    });
    body.addEventListener("keydown", (event) => this.moveFocus(event));
    this.element = element("div", "kv-sequence", this.head, body);
    this.body = body;
    this.element.style.setProperty("--kv-nodes", nodes.length);
    Object.assign(this.element, { role: "group", ariaLabel: "The run. Arrow keys move between its events." });
    body.addEventListener("scroll", () => this.showScrolled());
    this.buttons = [...body.querySelectorAll("button")];
  }

  /** Show where the slider is, and what the servers have there. */
  show(frame) {
    const caption = this.key && frame.servers.some(({ copy }) => copy);
    update(this.caption, caption ? `At ${frame.time}, the copies of ${this.key} in store` : "");
    for (const { node, trouble, copy, label } of frame.servers) {
      const server = this.servers[this.nodes.indexOf(node)];
      if (!server) continue;
      const name = element("span", "kv-sequence-name", shape(42, 24, face(0, 0, trouble !== "dead")), node);
      const state = element("span", "kv-sequence-trouble", trouble);
      update(
        server,
        name,
        " ",
        state,
        " ",
        element("span", "kv-sequence-role", label),
        " ",
        element("span", "kv-sequence-copy", copy),
      );
      server.ariaPressed = String(node === frame.variables.node);
    }
    this.current?.removeAttribute("aria-current");
    this.current = this.rows[frame.row];
    this.current?.setAttribute("aria-current", "step");
    if (!this.buttons.includes(document.activeElement))
      this.setTabStop(this.current?.querySelector("button"));
  }

  /** Scroll the current row into view. At first, also show as much as possible of the run's end. */
  reveal({ withTheEnd = false } = {}) {
    const { body, current } = this;
    if (withTheEnd) body.scrollTop = body.scrollHeight;
    for (const row of this.faults) row.classList.remove("kv-is-pinned"); // or it would have another offset
    const [top, pinned] = [current?.offsetTop, this.faultsToPin()];
    const above = (row) => heightOf(pinned.filter((one) => this.rows.indexOf(one) < this.rows.indexOf(row)));
    const below = (row) => heightOf(pinned.filter((one) => this.rows.indexOf(one) > this.rows.indexOf(row)));
    if (current) {
      const bottomInView = top + current.offsetHeight + below(current) - body.clientHeight;
      body.scrollTop = Math.min(top - above(current), Math.max(body.scrollTop, bottomInView));
    }
    const insets = pinned.map((row) => `${above(row)}px ${below(row)}px`);
    body.style.scrollPaddingBlock = `${heightOf(pinned)}px`; // so they cover no button that gets the focus
    for (const [at, row] of pinned.entries()) {
      row.style.setProperty("--kv-inset", insets[at]);
      row.classList.add("kv-is-pinned");
    }
    this.showScrolled();
  }

  /** The weightiest faults stay in view while the other rows scroll. */
  faultsToPin() {
    const room = this.body.clientHeight * PINNED_SHARE;
    return this.faults.filter((_, at) => heightOf(this.faults.slice(at)) <= room);
  }

  showScrolled() {
    const { scrollTop, scrollHeight, clientHeight } = this.body;
    const { classList } = this.element;
    classList.toggle("kv-has-earlier", scrollTop > 4);
    classList.toggle("kv-has-later", scrollTop + clientHeight < scrollHeight - 8);
  }

  // -- rows --------------------------------------------------------------------------------------

  drawRow(row, above) {
    const lifelines = this.nodes.map((node, column) => {
      const trouble = (row.troubles[node] ?? "").replace(" ", "-");
      return placed(element("span", `kv-lifeline${trouble && ` kv-is-${trouble}`}`), column);
    });
    const parts = ARROWS.includes(row.kind) ? this.drawArrow(row) : [this.drawNote(row)];
    const event = stepButton("kv-sequence-event", row.step, `${row.time}: ${row.sentence}`, ...parts);
    const kind = `kv-sequence-row kv-is-${row.kind}${row.is_wrong ? " kv-is-wrong" : ""}`;
    const made = element("div", kind, ...lifelines, event, ...this.drawCells(row));
    if (row.kind === "request" && above) made.classList.add("kv-begins");
    return made;
  }

  drawArrow({ kind, label, node, receivers, is_wrong }) {
    const column = this.nodes.indexOf(node);
    const from = kind === "request" ? CLIENT : column;
    const heads = { request: [{ column }], reply: [{ column: CLIENT }] }[kind] ?? [
      ...receivers.map((receiver) => ({ column: this.nodes.indexOf(receiver.node), fate: receiver.fate })),
    ];
    const columns = [from, ...heads.map((head) => head.column)];
    const [left, right] = [Math.min(...columns), Math.max(...columns)];
    const words = element("span", "kv-sequence-label", is_wrong ? `✗ ${label}` : label);
    return [
      this.alongside(words, left),
      placed(element("span", "kv-shaft"), left, right),
      left === CLIENT ? shape(16, 16, PERSON, "kv-client-icon") : "",
      from === CLIENT ? "" : placed(element("span", "kv-tail"), from),
      ...heads.filter((head) => head.column !== from).map((head) => this.drawHead(head, from)),
    ];
  }

  drawHead({ column, fate }, from) {
    const kind = { lost: "kv-cross", "in flight": "kv-in-flight" }[fate] ?? "kv-head";
    return placed(element("span", `${kind} ${column < from ? "kv-points-left" : "kv-points-right"}`), column);
  }

  /** Words begin at the left end of their arrow. They may use the room on both sides if they need it. */
  alongside(words, left) {
    return element("span", "kv-sequence-words", placed(element("span", "kv-sequence-indent"), left), words);
  }

  drawNote({ kind, label, node, is_wrong }) {
    const words = element("span", "kv-sequence-label", is_wrong ? `✗ ${label}` : label);
    return this.alongside(words, kind === "gap" || !node ? CLIENT : this.nodes.indexOf(node));
  }

  /** Below an arrow: what each server has, and what became of a message that didn't simply arrive. */
  drawCells({ cells, receivers, is_wrong, node: culprit }) {
    return this.nodes.flatMap((node, column) => {
      const fates = receivers.filter((receiver) => receiver.node === node && receiver.fate !== "arrives");
      const boxes = cells
        .filter((cell) => cell.node === node)
        .map(({ text, step, is_change }) => {
          const name = `${node} ${is_change ? "now has" : "has"}: ${text}`;
          const box = stepButton(`kv-stored${is_change ? " kv-is-new" : ""}`, step, name, text);
          box.classList.toggle("kv-is-culprit", is_wrong && node === culprit);
          return box;
        });
      const tags = fates.map(({ fate }) =>
        element("span", `kv-fate${fate === "lost" ? " kv-is-lost" : ""}`, fate),
      );
      const made = element("div", "kv-sequence-cell", ...tags, ...boxes);
      made.style.gridColumn = column + 2;
      return made.hasChildNodes() ? [made] : [];
    });
  }

  // -- the keyboard ------------------------------------------------------------------------------

  /** Tab stops at one button only, because a diagram can have a hundred. */
  setTabStop(button = this.buttons[0]) {
    if (this.tabStop) this.tabStop.tabIndex = -1;
    this.tabStop = button;
    if (button) button.tabIndex = 0;
  }

  moveFocus(event) {
    const next = this.buttons[this.buttons.indexOf(event.target) + KEYS[event.key]];
    if (!next) return;
    event.preventDefault();
    this.setTabStop(next);
    next.focus();
  }
}
