// <kv-lab>: the whole lab in a terminal on the page. It's the same program as `kvlab lab N`, on the simulator.
import { startWorker } from "../engine/start-worker.js";
import { buildKey } from "../track.js";
import { MYDB, MYDB_STEPS, OPTIONAL_STEPS } from "../chapters.js";
import { ownFile, stepName } from "../mydb.js";
import { stopsOf } from "../path.js";
import { megabytes } from "../text.js";
import { link } from "../ways.js";
import { CHAPTERS, ownCode, whose } from "../work.js";

const live = new URL("../", import.meta.url);
const TAPS = { "Next step": "\r", "Write": "w", "Read": "g", "Stop time": " " }; // for a tablet, which has no keys
const WIDE_ENOUGH = matchMedia("(min-width: 560px)"); // for the 60 columns that the lab needs. lab.css has it too

const inWords = (code) =>
  code.mydb ? `All servers run <a href="../exercises/?chapter=${code.mydb.key}">your file of ${stepName(code.mydb.chapter)}</a>.` : whose(code);

/** Return the reader's code for this stage, or null: their own database, or their pieces in ours. The address may say which. */
function codeFor(stage, asked) {
  const step = MYDB_STEPS.indexOf(OPTIONAL_STEPS.includes(asked.get("mydb")) ? asked.get("mydb") : MYDB[stage - 1]) + 1;
  const mydb = ownFile(step) ? { mydb: ownFile(step) } : null;
  if (asked.has("mydb")) return mydb;
  const wantsPieces = asked.has("mine") || buildKey(stage) === stage;
  return wantsPieces ? ownCode(stage) : (mydb ?? ownCode(stage));
}

class Lab extends HTMLElement {
  async connectedCallback() {
    if (this.terminal) return;
    this.innerHTML = `<nav class="kv-stages" aria-label="Chapters"></nav>
      <div class="kv-controls"><label class="kv-switch"><input type="checkbox" role="switch"><span>With my code</span></label>
        <span class="kv-whose"></span></div>
      <p class="kv-said" role="status">Loading the lab …</p><div class="kv-terminal"></div>
      <div class="kv-taps">${Object.entries(TAPS)
        .map(([name, keys]) => `<button type="button" class="kv-reset" data-keys="${keys}">${name}</button>`)
        .join("")}</div>`;
    this.querySelector(".kv-taps").addEventListener("click", ({ target }) => this.worker?.postMessage({ keys: target.dataset.keys }));
    this.showChapter();
    const mine = this.querySelector(".kv-switch input");
    mine.addEventListener("change", () => this.open(mine.checked ? this.code : null));
    const [{ Terminal }, { FitAddon }] = await Promise.all([
      import(new URL("vendor/xterm.mjs", live).href),
      import(new URL("vendor/addon-fit.mjs", live).href),
    ]);
    const style = document.createElement("link");
    Object.assign(style, { rel: "stylesheet", href: new URL("vendor/xterm.css", live).href });
    document.head.append(style);
    this.terminal = new Terminal({
      fontFamily: "'DejaVu Sans Mono', Menlo, Consolas, monospace",
      fontSize: 13,
      scrollback: 0,
      macOptionClickForcesSelection: true, // elsewhere, it's Shift
      theme: { background: "#101216" },
    });
    const fit = new FitAddon();
    this.terminal.loadAddon(fit);
    this.terminal.open(this.querySelector(".kv-terminal"));
    // Ctrl-C ends the lab in a terminal. In a browser, it copies. And Tab moves the focus, because here the lab has no lesson.
    this.terminal.attachCustomKeyEventHandler(({ ctrlKey, key }) => key !== "Tab" && !(ctrlKey && key.toLowerCase() === "c"));
    fit.fit();
    new ResizeObserver(() => fit.fit()).observe(this);
    this.scrollIntoView({ block: "end" }); // all of it: over the lab, the mouse wheel is the lab's
    this.terminal.onData((keys) => this.worker?.postMessage({ keys }));
    this.terminal.onResize(({ cols, rows }) => this.worker?.postMessage({ size: [cols, rows] }));
    this.open(mine.checked ? this.code : null);
  }

  /** Mark the lab's chapter, link to its lesson, and offer the reader's code of it. */
  showChapter() {
    const stageLink = (stage) => `<a class="kv-reset" href="?stage=${stage}" ${stage === this.stage ? 'aria-current="page"' : ""}>${stage}</a>`;
    const stages = this.querySelector(".kv-stages"), [learn] = stopsOf(this.stage);
    stages.innerHTML = `Chapter ${CHAPTERS.map(stageLink).join("")}`;
    if (learn) stages.append(link(learn.address, "kv-quiet", `Read chapter ${learn.chapter}`));
    Object.assign(this.querySelector(".kv-switch input"), { checked: this.mine && this.code !== null, disabled: this.code === null });
  }

  /** The reader has opened another chapter inside the lab. That runs our code. */
  follow(stage) {
    const asked = new URLSearchParams({ stage });
    history.replaceState(null, "", `?${asked}`);
    Object.assign(this, { stage, mine: false, code: codeFor(stage, asked) });
    this.showChapter();
    this.sayWhose(null);
    this.hear({ state: "ready" });
  }

  sayWhose(code) {
    this.firstKeys = code?.mydb ? "w to write a cart and g to read it" : "Enter for the next step";
    const passing = this.code ? "" : ` <a href="../exercises/?chapter=${buildKey(this.stage)}">Write some</a>, and yours runs here.`;
    this.querySelector(".kv-whose").innerHTML = code ? inWords(code) : `All servers run kvlab's code.${passing}`;
  }

  /** Start the lab with the reader's `code`, or with our own if it's null. */
  open(code) {
    this.sayWhose(code);
    this.worker?.terminate();
    this.terminal.reset();
    const fail = (error) => this.say(`The lab ended: ${error}. Reload the page to try again.`);
    this.worker = startWorker("../lab/lab-worker.js", (data) => this.hear(data), fail, () => location.reload());
    const { cols, rows } = this.terminal;
    this.worker.postMessage({ open: { stage: this.stage, pieces: code?.pieces ?? {}, mydb: code?.mydb, size: [cols, rows] } });
    this.terminal.focus();
  }

  hear({ text, opened, state, loaded, total }) {
    if (opened) return this.follow(opened);
    if (text !== undefined) return this.terminal.write(text);
    this.say(
      {
        loading: `Loading the lab: ${megabytes(loaded)} of ${megabytes(total)} MB`,
        starting: "Starting the lab …",
        ready: `Click into the lab, and press ${this.firstKeys}. A click on a server kills it. ? shows the keys, and Tab leaves the lab.`,
        ended: "The lab has ended. Reload the page to open it again.",
      }[state],
    );
  }

  say(text) {
    this.querySelector(".kv-said").textContent = text;
  }
}
customElements.define("kv-lab", Lab);

/** Say that this screen is too narrow, and lead to the lesson. Open the lab if the screen gets wider. */
function offerLesson(place, lab) {
  const why = document.createElement("p");
  why.textContent = "The lab needs a wider screen, and a keyboard. The lesson's figures show the same ideas, and they work here.";
  const [learn] = stopsOf(CHAPTERS.includes(lab.stage) ? lab.stage : 1);
  place.replaceChildren(why, link(learn.address, "kv-main", `Go to the figures of chapter ${learn.chapter}`));
  WIDE_ENOUGH.addEventListener("change", () => place.replaceChildren(lab), { once: true });
}

const place = document.querySelector("[data-lab]");
if (place) {
  const lab = document.createElement("kv-lab");
  const asked = new URLSearchParams(location.search);
  lab.stage = OPTIONAL_STEPS.includes(asked.get("mydb")) ? MYDB.length : Number(asked.get("mydb") ?? asked.get("stage")) || 8;
  lab.mine = asked.has("mine") || asked.has("mydb");
  lab.code = codeFor(lab.stage, asked);
  if (WIDE_ENOUGH.matches) place.replaceChildren(lab);
  else offerLesson(place, lab);
}
