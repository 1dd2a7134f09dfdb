// <kv-run>: runs a scenario on the page, plays what happened, and lets the reader change it. A link shares what they wrote.
import { shared as engine } from "../engine/engine.js";
import { escapeHtml, megabytes } from "../text.js";

const COMMAND = /kvlab run (chapters\/\S+\.scenario)/;
const LAB = /^\s*kvlab lab (\d+)\s*$/m;
const WATCH = "Watch this run";

class Run extends HTMLElement {
  connectedCallback() {
    if (this.$) return;
    this.$ = (what) => this.querySelector(what);
    this.classList.add("kv-figure");
    this.innerHTML = `<div class="kv-screening"><div class="kv-screen-room"></div><ol class="kv-rows" aria-label="The scenario"></ol></div>
      <p class="kv-said" aria-live="polite"></p>
      <div class="kv-controls"><button type="button" class="kv-reset kv-play" disabled>Pause</button>
        <button type="button" class="kv-reset kv-change" aria-expanded="false">Change the lines</button></div>
      <div class="kv-edit" hidden>
        <textarea class="kv-scenario" spellcheck="false" autocapitalize="off" aria-label="Scenario ${this.path}"></textarea>
        <div class="kv-controls"><button type="button" class="kv-main kv-go">Run</button>
          <button type="button" class="kv-reset kv-share">Copy link</button>
          <button type="button" class="kv-reset kv-again">Start over</button></div></div>`;
    this.editor = this.$("textarea");
    this.editor.addEventListener("keydown", (event) => {
      if (event.key === "Enter" && (event.ctrlKey || event.metaKey)) this.attempt(this.run());
    });
    this.$(".kv-go").addEventListener("click", () => this.attempt(this.run()));
    this.$(".kv-play").addEventListener("click", () => this.playOrPause());
    this.$(".kv-rows").addEventListener("click", ({ target }) => {
      const button = target.closest("button");
      if (button) this.film.playFrom(Number(button.dataset.scene));
    });
    this.$(".kv-change").addEventListener("click", () => this.edit(this.$(".kv-edit").hidden));
    this.$(".kv-share").addEventListener("click", () => this.share());
    this.$(".kv-again").addEventListener("click", () => this.attempt(this.open()));
    this.stop = engine.watch(({ state, loaded, total, error }) => {
      const part = total ? `: ${megabytes(loaded)} of ${megabytes(total)} MB` : "";
      if (state === "loading" || state === "starting") this.say(`Loading the database${part} …`);
      if (state === "failed") this.say(`The database didn't load: ${error}. Reload the page to try again.`);
    });
    this.attempt(this.open(this.text));
  }

  disconnectedCallback() {
    this.stop();
  }

  say(text) {
    this.$(":scope > .kv-said").textContent = text;
  }

  /** Say why this fails, if it does. */
  attempt(work) {
    return work.catch((error) => this.say(`That didn't work: ${error.message}`));
  }

  /** Show this text, or the lesson's own scenario, and run it. */
  async open(text) {
    this.editor.value = text ?? (await engine.ask("run", "text", { path: this.path }));
    this.editor.rows = Math.min(24, this.editor.value.trimEnd().split("\n").length + 1);
    this.edit(text !== undefined);
    await this.run();
  }

  /** Show the text to change, or hide it. */
  edit(open) {
    this.$(".kv-edit").hidden = !open;
    this.$(".kv-change").setAttribute("aria-expanded", String(open));
  }

  /** Run the text, and play what it did. */
  async run() {
    this.say("Running …");
    const details = { text: this.editor.value, name: this.path },
      [{ rows, end, problems = [], proof = [], film }, { screen }] = await Promise.all([
        engine.ask("run", "run", details),
        import("./film.js"),
      ]);
    this.rows = rows;
    this.$(".kv-rows").innerHTML =
      rows.map(line).join("") +
      proof.map((one) => `<li class="kv-proof"><code>${escapeHtml(one)}</code></li>`).join("");
    const why = ({ line, text, why }) => (line ? `Line ${line}, ${text.trim()}: ${why}` : why);
    this.say(problems.length ? problems.map(why).join(" ") : end);
    this.$(".kv-play").disabled = !film;
    if (problems.length) this.edit(true);
    this.show(film && screen(film));
  }

  show(film) {
    this.film = film;
    this.$(".kv-screen-room").replaceChildren(...(film ? [film] : []));
    if (!film) return;
    film.addEventListener("kv-scene", ({ detail }) => this.follow(detail));
    film.addEventListener("kv-wish", ({ detail }) => this.write(detail));
    film.addEventListener("kv-rest", () => this.name());
    this.follow(0);
  }

  /** Mark the line that the film shows. */
  follow(scene) {
    this.name();
    const list = this.$(".kv-rows");
    for (const button of list.querySelectorAll("button")) {
      const now = Number(button.dataset.scene) === scene;
      if (now) button.setAttribute("aria-current", "step");
      else button.removeAttribute("aria-current");
      if (now) list.scrollTop = button.offsetTop - list.clientHeight / 2; // without moving the page
    }
  }

  name() {
    this.$(".kv-play").textContent = this.film.playing ? "Pause" : "Play";
  }

  playOrPause() {
    const { film } = this;
    if (film.playing) film.pause();
    else if (film.at < film.film.length) film.play();
    else film.playFrom(0);
    this.name();
  }

  /** The reader has clicked something in the film. Write it into the scenario, after the line that is shown. */
  write({ do: what, node, cables }) {
    const command = { kill: `kill ${node}`, restart: `restart ${node}` }[what],
      added = command
        ? [command]
        : cables.map(([a, b]) => `lose ${a} ${b} ${what === "cut" ? "100%" : "0%"}`),
      shown = this.rows.findLast(({ line, scene }) => line && scene <= this.film.scene)?.line ?? 1,
      lines = this.editor.value.split("\n");
    lines.splice(shown, 0, ...added);
    this.editor.value = lines.join("\n");
    this.edit(true);
    this.attempt(
      this.run().then(() => {
        const scene = this.rows.find(({ line }) => line === shown + 1)?.scene;
        if (scene) this.film.playFrom(scene);
      }),
    );
  }

  /** Put what the reader wrote into a link. */
  async share() {
    const link = new URL(location.href);
    link.hash = new URLSearchParams({ run: this.path, text: this.editor.value });
    try {
      await navigator.clipboard.writeText(link.href);
      this.say("The link is copied. It opens this page with your scenario.");
    } catch {
      history.replaceState(null, "", link);
      this.say("The link is in your browser's address bar now. Copy it from there.");
    }
  }
}
customElements.define("kv-run", Run);

/** Return a line of the scenario with its result. Readers press it to see it in the film. */
const line = ({ said, at, command, text, state, scene }) =>
  `<li><button type="button" data-scene="${scene}">${
    said
      ? `<span class="kv-told">${escapeHtml(said)}</span>`
      : `<i>${at}</i><code>${escapeHtml(command)}</code><span class="kv-result kv-is-${state}">${escapeHtml(text)}</span>`
  }</button></li>`;

/** Open the scenario below its button, or close it. */
function toggle(button, path, text) {
  const open = button.nextElementSibling;
  const isOpen = open instanceof Run;
  button.setAttribute("aria-expanded", String(!isOpen));
  button.textContent = isOpen ? WATCH : "Close this run";
  if (isOpen) {
    open.remove();
    return;
  }
  button.after(Object.assign(document.createElement("kv-run"), { path, text }));
  button.scrollIntoView(); // or the film would play below the screen
}

function watchButton(path, look) {
  const button = document.createElement("button");
  Object.assign(button, { type: "button", className: `${look} kv-run-here`, textContent: WATCH });
  button.dataset.path = path;
  button.setAttribute("aria-expanded", "false");
  button.addEventListener("click", () => toggle(button, path));
  return button;
}

/** A screen has one main action. It's no optional run, and not the second of two runs in a row. */
function isMainAction(transcript) {
  return !transcript.matches("[data-continues] *, #go-further ~ *, details *, .kv-transcript + p + *");
}

/** Put the button of a run before its folded transcript, or else after its command. */
function offerRun(path, block) {
  const transcript = block.closest(".kv-transcript");
  if (transcript) transcript.before(watchButton(path, isMainAction(transcript) ? "kv-main" : "kv-reset"));
  else if (block.matches("li")) block.append(watchButton(path, "kv-reset"));
  else block.after(watchButton(path, "kv-reset"));
}

function offerTour(stage, block) {
  const link = document.createElement("a");
  link.className = "kv-reset kv-run-here kv-needs-width";
  link.textContent = "Take the tour here, on simulated servers";
  link.href = new URL(`../../try/?stage=${stage}`, import.meta.url);
  block.after(link);
}

/** Open the scenario of a shared link. An older link may name one without a button, or one that has moved to "Go further". */
function openSharedRun(lesson) {
  const shared = new URLSearchParams(location.hash.slice(1));
  const path = shared.get("run");
  const isNamed = (code) => code.textContent.match(COMMAND)?.[1] === path;
  if (!path) return;
  if (![...lesson.querySelectorAll("code")].some(isNamed)) {
    const further = lesson.querySelector('a[href="../further/"]');
    if (further) location.replace(further.href + location.search + location.hash);
    return;
  }
  const offered = [...lesson.querySelectorAll(".kv-run-here")].find(({ dataset }) => dataset.path === path);
  const button = offered ?? lesson.appendChild(watchButton(path, "kv-reset"));
  button.closest("details")?.setAttribute("open", "");
  toggle(button, path, shared.get("text"));
}

/** Add a button to each command that the page can run, and open the scenario of a shared link. */
export function addButtons(lesson) {
  for (const code of lesson.querySelectorAll("code:not([data-only=lab] *)")) {
    const path = code.textContent.match(COMMAND)?.[1];
    const stage = code.textContent.match(LAB)?.[1];
    const block = code.closest(".highlight") ?? code.closest("pre, p, li");
    if (stage && block?.matches(".highlight, pre")) offerTour(stage, block);
    if (path && block) offerRun(path, block);
  }
  openSharedRun(lesson);
}
