// <kv-exercise>: the exercise of a chapter or a project, with an editor and the same checks as `kvlab check N`.
import { Checker } from "./checker.js";
import { columnsOf, fitToScreen } from "./split.js";
import "./earlier.js";
import { editorIn, fitFont, loadEditor, mark } from "./editor.js";
import "./experiments.js";
import "./running.js";
import { screen } from "../figures/film.js";
import { escapeHtml, inColors, linked, megabytes, paragraph } from "../text.js";
import { CASES, MYDB, PROJECTS } from "../chapters.js";
import { backupOffer } from "./backup.js";
import { buildOf, goTo, isStopDone, stopOf, way } from "../path.js";
import { buildKey, chosenTrack, keepDefaultTrack } from "../track.js";
import { afterStep, showBar, skipLink, whenever } from "../ways.js";
import { CHAPTERS, isDone, keep, kept, NOT_SAVED, note, noteOf, watch } from "../work.js";
import "./workspace.js";

const live = new URL("../", import.meta.url);
const PARTS = { write: "Build", predict: "Guess", break: "Type an attack", measure: "Measure" };
const PARTS_BESIDE_MYDB = { predict: PARTS.predict, write: "The piece", break: PARTS.break, measure: PARTS.measure };
const SIDE_BY_SIDE = matchMedia("(min-width: 1100px)"); // as in exercises.css

/** A case and a step of mydb go by the number of their chapter. */
const shortName = (key) => CASES.indexOf(key) + 1 || MYDB.indexOf(key) + 1 || key;

/** Return whether the address leads to the editor, and to no other part of a chapter's page. */
export const opensEditor = () => !["#predict", "#break", "#measure"].includes(location.hash);

/** A piece that has passed also counts for that chapter of mydb. */
const hasPassed = (key) => (MYDB.includes(key) ? isStopDone(buildOf(shortName(key))) : isDone(key, "build"));

export class Exercise extends HTMLElement {
  checks = []; // the results so far

  /** A project has a letter in place of a lesson, no solution, and only the part "Write it". */
  get isProject() {
    return PROJECTS.includes(this.chapter) || this.hasTask;
  }

  /** A case and a step of mydb are projects on the path, with a short task and an afterword. */
  get hasTask() {
    return this.isCase || MYDB.includes(this.chapter);
  }

  /** A case is a project with a starter to repair, and a story in place of its letter. */
  get isCase() {
    return CASES.includes(this.chapter);
  }

  get kind() {
    if (this.isCase) return { text: "story", page: (folder) => `../chapters/cases/${folder}/story/` };
    if (this.isProject) return { text: "letter", page: (folder) => `../letters/${folder}/` };
    return { text: "lesson", page: (folder) => `../chapters/${folder}/lesson/` };
  }

  /** Return the exercise that the list of chapters has for this one. From a piece, it leads to the other pieces. */
  listed(number) {
    if (MYDB.includes(this.chapter)) return MYDB[number - 1] ?? number;
    const isAtPiece = MYDB[this.chapter - 1] && opensEditor();
    return isAtPiece || number === this.chapter ? number : buildKey(number);
  }

  async connectedCallback() {
    // A piece is no step for a reader with mydb. But a teacher's link may lead a new reader straight to one.
    this.isFurther = !this.isProject && buildKey(this.chapter) !== this.chapter && Boolean(chosenTrack() || !opensEditor());
    const { chapter } = this,
      further = this.isFurther ? "write" : "break", // this part and those after it are no step of the path
      others = this.isCase ? "Case" : "Project",
      link = (number) =>
        `<a href="?chapter=${number}" ${number === chapter ? 'aria-current="page"' : ""}>${shortName(number)}${hasPassed(number) ? " ✓" : ""}</a>`;
    this.innerHTML = `
      <div class="kv-lists"><nav class="kv-chapters" aria-label="Chapters"><span>Chapter</span> ${CHAPTERS.map((number) => link(this.listed(number))).join("")}</nav>
      <nav class="kv-chapters kv-projects" aria-label="${others}s"><span>${others}</span> ${(this.isCase ? CASES : PROJECTS).map(link).join("")}</nav></div>
      <div class="kv-heading"><h2 class="kv-task"></h2>
      <div class="kv-choice kv-parts" role="radiogroup" aria-label="What to do">${Object.entries(this.isFurther ? PARTS_BESIDE_MYDB : PARTS)
        .map(([part, name]) => `${part === further ? "<span>Go further:</span>" : ""}<label><input type="radio" name="part" value="${part}">${name}</label>`)
        .join("")}</div></div>
      <section data-part="write" class="kv-split"><div>
      <p class="kv-how"><kbd>Ctrl</kbd> <kbd>Enter</kbd> checks your code.
        Without a mouse: <kbd>Enter</kbd> starts typing, and <kbd>Esc</kbd> leaves the editor.
        <a class="kv-lesson" hidden>Read the ${this.kind.text}</a></p>
      <div class="kv-editor"></div>
      <div class="kv-controls">
        <button type="button" class="kv-main" disabled>Check</button>
        <ol class="kv-squares" aria-label="Checks"></ol></div>
      <p class="kv-said" role="status">Loading Python …</p>
      <pre class="kv-explained" tabindex="0" aria-label="Why it fails" hidden></pre>
      <div class="kv-next" hidden><p class="kv-runs"><a class="kv-pictures">See your code in the lesson's pictures</a>
        <a href="../try/?stage=${chapter}&mine">Open the lab with your code</a></p><p class="kv-ways"></p></div>
      <div class="kv-hints" aria-live="polite"></div>
      <div class="kv-controls">
        <button type="button" class="kv-reset kv-hint" disabled>Tip</button>
        <button type="button" class="kv-reset kv-solve" disabled>Give up</button>
        <button type="button" class="kv-reset kv-over" disabled>Reset my code</button>
        <kv-earlier hidden></kv-earlier>
        <span class="kv-skips"></span><span class="kv-kept"></span></div>
      </div><kv-running></kv-running></section>
      <kv-predict data-part="predict"></kv-predict><kv-break data-part="break"></kv-break><kv-measure data-part="measure"></kv-measure>
      <kv-workspace></kv-workspace>
      <dialog><p></p><form method="dialog"><button class="kv-reset" value="">No</button> <button class="kv-main" value="yes"></button></form></dialog>`;
    this.$ = (what) => this.querySelector(what);
    this.stop = stopOf(`${chapter} build`); // a project is no step
    if (this.isProject) this.arrangeProject();
    if (this.stop) this.showPath();
    fitToScreen(this.$(".kv-split"));
    for (const [button, act] of Object.entries({
      ".kv-main": () => (this.checking ? this.checker.stop("You stopped it.") : this.check()),
      ".kv-hint": () => this.nextHint(),
      ".kv-solve": () => this.solve(),
      ".kv-over": () => this.startOver(),
    }))
      this.$(button).addEventListener("click", act);
    this.$(".kv-parts").addEventListener("change", ({ target }) => this.turnTo(target.value));
    this.turnTo(location.hash.slice(1));
    const about = fetch(new URL(`exercises/${chapter}.json`, live)).then((found) => found.json());
    try {
      await loadEditor();
      this.open(await about);
    } catch (error) {
      return this.say(error.message);
    }
    this.checker = new Checker((news) => this.hear(news)); // takes seconds. The reader is reading
  }

  /** Say which step this is, and offer to skip it until it's done. */
  showPath() {
    const { stop } = this;
    showBar(() => ({ stop: this.stopShown ?? stop }));
    whenever(() => {
      const found = way(stop);
      this.$(".kv-skips").replaceChildren(found.isDone || this.isFurther ? "" : skipLink(found));
    });
  }

  /** Write the heading: the step of the part that is shown, and the title once it has loaded. */
  showHeading() {
    const where = this.stopShown?.title ?? (this.stop ? `Chapter ${this.chapter}: Go further` : `Project ${this.chapter}`);
    document.querySelector("h1").firstChild.data = this.stopShown?.step ?? "Build";
    this.$(".kv-task").textContent = [where, this.called].filter(Boolean).join(" · ");
  }

  /** All that is to read stands next to the code: the letter, the run of a failure with its explanation, and the hints. */
  arrangeProject() {
    for (const part of this.hasTask ? [".kv-parts"] : [".kv-parts", ".kv-solve"]) this.$(part).style.display = "none";
    this.$(".kv-runs").textContent = "It works! Is it homework? Then download your work, and hand in the zip.";
    this.$("kv-running").outerHTML = `<div class="kv-result-side">
      <details class="kv-brief" open><summary>${this.hasTask ? "Your task" : "The letter"}</summary></details>
      <div class="kv-after" tabindex="-1" hidden></div><div class="kv-room"></div></div>`;
    this.$(".kv-result-side").append(this.$(".kv-explained"), this.$(".kv-hints"));
    this.$(".kv-split > div").prepend(this.$(".kv-heading"));
    this.$(".kv-split > div > .kv-controls").append(this.$(".kv-hint"), this.$(".kv-over"));
    this.$(".kv-split").classList.add("kv-fitted");
    if (!this.hasTask) return;
    SIDE_BY_SIDE.addEventListener("change", () => this.placeTask());
    this.placeTask();
  }

  /** If the task has no room next to the code, it stands above the code. */
  placeTask() {
    if (SIDE_BY_SIDE.matches) this.$(".kv-result-side").prepend(this.$(".kv-brief"));
    else this.$(".kv-heading").after(this.$(".kv-brief"));
  }

  /**
   * Take the letter from its own page, without its title and its last paragraph, which links to this page.
   * Of a story, take what follows the game.
   */
  async showLetter(address) {
    const found = await fetch(address).catch(() => null);
    if (!found?.ok) return this.$(".kv-brief").insertAdjacentHTML("beforeend", "<p>The letter didn't load. Reload the page to try again.</p>");
    const page = new DOMParser().parseFromString(await found.text(), "text/html");
    page.querySelector("#repair-it + p + p")?.remove();
    this.$(".kv-brief").append(...page.querySelectorAll(`article > ${this.isCase ? "#repair-it" : "h1"} ~ :not(p:last-of-type)`));
  }

  /** Show one of the four parts: write, predict, break or measure. */
  turnTo(asked) {
    const part = asked in PARTS && !this.isProject ? asked : "write";
    this.$(`[value=${part}]`).checked = true;
    for (const other of this.querySelectorAll("[data-part]")) other.hidden = other.dataset.part !== part;
    this.stopShown = stopOf(`${this.chapter} ${part === "write" ? "build" : part}`);
    if (this.isFurther && part === "write") {
      this.stopShown = undefined;
      keepDefaultTrack();
    }
    this.showHeading();
    dispatchEvent(new Event("kv-noted")); // the bar follows
    if (asked) history.replaceState(null, "", `#${part}`);
    if (part !== "write") return;
    this.editor?.resize(); // it may have been created while it was hidden
    this.$("kv-running")?.open(this.chapter, isDone(this.chapter, "build") ? kept(this.chapter).text : "");
  }

  // -- the editor --------------------------------------------------------------------------------

  openEditor() {
    this.editor = editorIn(this.$(".kv-editor"), () => this.checking || this.check());
    if (!this.isProject || this.hasTask) fitFont(this.editor, this.starter);
    this.write(this.storedText());
    this.editor.session.getUndoManager().reset();
    if (!this.hasTask) this.turnToWork();
    this.editor.on("change", () => {
      if (this.writing) return;
      this.keepText();
      if (this.stop && !this.isFurther) goTo(this.stop);
    });
    watch(this.chapter, () => this.followStorage());
  }

  storedText() {
    return kept(this.chapter).text ?? this.starter;
  }

  /** Show what another page has stored. */
  followStorage() {
    const text = this.storedText();
    if (text !== this.editor.getValue()) this.write(text);
  }

  keepText() {
    this.keep({ text: this.editor.getValue(), ...this.place });
  }

  /** Show the text that a reset or an earlier version has put in place of the reader's. */
  showReplaced(text) {
    this.write(text);
    this.keep({});
  }

  /** Fold what the file says at its top, and go to an unwritten function: the one to start with, or the first. */
  turnToWork() {
    const { editor } = this,
      lines = editor.getValue().split("\n"),
      end = lines.findIndex((line, row) => row && line.includes('"""')),
      start = editor.getValue().match(/Start with `(\w+)`/)?.[1],
      unwritten = [...lines.keys()].filter((row) => lines[row].includes("raise NotImplementedError")),
      headOf = (row) => lines.slice(0, row).findLastIndex((line) => /^ *(async )?def /.test(line)),
      open = unwritten.find((row) => lines[headOf(row)]?.includes(`def ${start}(`)) ?? unwritten[0] ?? -1;
    if (/^"""[^"]*$/.test(lines[0]) && end > 0)
      editor.session.addFold(" …", new ace.Range(0, lines[0].length, end, lines[end].length));
    if (open < 0) return;
    editor.gotoLine(open + 1, lines[open].search(/\S/), false);
    editor.renderer.updateFontSize(); // otherwise, it scrolls by the height that lines had before their style
    editor.scrollToLine(Math.max(0, headOf(open) - 1), false, false);
  }

  /** Put a text into the editor. Ctrl-Z undoes it. */
  write(text) {
    this.writing = true;
    this.editor.setValue(text, -1);
    this.writing = false;
  }

  /** Keep a change in this browser, and say so. */
  keep(change) {
    this.$(".kv-kept").textContent = keep(this.chapter, change) ? "✓ Saved in this browser" : NOT_SAVED;
  }

  // -- what Python says --------------------------------------------------------------------------

  say(text) {
    this.$(".kv-said").textContent = text;
  }

  /** Say it whatever the reader is looking at. */
  sayEverywhere(text) {
    for (const line of this.querySelectorAll(".kv-said:not(kv-running *, .kv-room *)")) line.textContent = text;
  }

  open(chapter) {
    const { title, file, folder, starter, hints, rules, after } = chapter;
    Object.assign(this, { place: { file, folder }, starter, hints, hintsShown: 0, rules, after });
    this.openEditor();
    this.list([]);
    this.called = title;
    this.showHeading();
    const lesson = new URL(this.kind.page(folder), live), section = MYDB[this.chapter - 1] ? "#inside-our-database" : "#build-it";
    Object.assign(this.$(".kv-lesson"), { href: this.isProject ? lesson : new URL(section, lesson), hidden: false });
    for (const button of this.querySelectorAll(".kv-controls button")) button.disabled = false;
    if (this.isProject) this.showLetter(lesson);
    else {
      this.$(".kv-pictures").href = new URL("?mine", lesson);
      for (const part of this.querySelectorAll("kv-predict, kv-break, kv-measure")) part.open(chapter);
    }
    this.$("kv-earlier").open({
      chapter: this.chapter, field: "text", name: "code", starter, place: this.place,
      now: () => this.editor.getValue(),
      show: (text) => this.showReplaced(text),
      say: (text) => this.say(text),
    });
    if (isDone(this.chapter, "build")) this.passed();
    this.showHints(this.hintsSeen);
  }

  hear({ state, loaded, total, check, told, failed }) {
    if (failed) return this.sayEverywhere(failed);
    if (told) return this.$("kv-measure").say(`${told} …`);
    if (check) {
      this.checks.push(check);
      this.list(this.checks);
      if (check.outcome === "passed") this.$("kv-running")?.run(this.checked);
      if (this.$(".kv-explained").hidden) this.explain(check.lines);
      const passed = this.checks.filter(({ outcome }) => outcome === "passed").length;
      return this.say(`Checking … ${passed} of ${this.checks.length} pass so far.`);
    }
    if (state === "loading") this.sayEverywhere(`Loading Python: ${megabytes(loaded)} of ${megabytes(total)} MB`);
    if (state === "starting") this.sayEverywhere("Starting Python …");
    if (state !== "ready") return;
    this.sayEverywhere(this.stopped ? `${this.stopped} Your work is still here. You can try again.` : "");
    if (!this.stopped) this.say(this.checking ? "Checking …" : "Ready. Press Check to see the next task.");
  }

  async check() {
    const button = this.$(".kv-main");
    Object.assign(this, { checking: true, checks: [], stopped: "", checked: this.editor.getValue() });
    button.textContent = "Stop";
    mark(this.editor, 0);
    this.explain([]);
    this.list([]);
    this.say("Checking …");
    if (this.isProject) this.$(".kv-room").replaceChildren();
    try {
      const asked = { chapter: this.chapter, text: this.checked, columns: columnsOf(this.$(".kv-explained")) };
      const verdict = await this.checker.ask("check", asked, (text) => this.say(text));
      this.checking = false; // the board needs Python
      this.showVerdict(verdict, asked.text);
    } catch (error) {
      this.stopped = error.message;
      this.say(error.message);
    }
    this.checking = false;
    button.textContent = "Check";
  }

  showVerdict({ passed, said, line, lines, checks, hints, film, failure }, checked) {
    this.list(checks);
    this.fitHints(hints);
    if (film) this.$(".kv-room").append(screen(JSON.parse(film)));
    if (failure) this.$(".kv-room").append(this.boardButton("Watch it go wrong", () => checked, { failure }));
    this.explain(lines);
    if (line) mark(this.editor, line, lines.map(([text]) => text).join("\n").trim());
    this.say(`${said[0].toUpperCase()}${said.slice(1)}.`);
    if (this.isProject && !passed) this.$(".kv-next").hidden = true;
    if (this.isCase && !passed) this.$(".kv-after").hidden = true;
    if (!passed) return;
    note(this.chapter, "build");
    this.passed();
    this.$(this.isCase ? ".kv-after" : ".kv-next").scrollIntoView({ block: "nearest" });
  }

  /** Offer what a reader can do once the piece passes. */
  passed() {
    this.$(".kv-next").hidden = false;
    this.$(".kv-next > :last-child").replaceChildren(...(this.stop ? afterStep(this.stop) : []), backupOffer());
    this.$(".kv-solve").textContent = "Our solution";
    this.$("[aria-current]").textContent = `${shortName(this.chapter)} ✓`;
    if (!this.isCase) return;
    this.$(".kv-solve").style.display = "none";
    this.showAfter();
    this.$(".kv-after").prepend(this.boardButton("Try your attack on your repair", () => this.editor.getValue(), { attack: true }));
  }

  /** Return a button that runs a `text` on the game's board. */
  boardButton(label, text, begins) {
    const onclick = async () => {
      if (this.checking || !this.checker) return;
      const { Board } = await import("./board.js");
      this.board ??= new Board(this.checker, this.chapter);
      this.board.show(text(), begins, this.$(".kv-room"));
    };
    return Object.assign(document.createElement("button"), { type: "button", className: "kv-reset kv-to-board", textContent: label, onclick });
  }

  /** Show the afterword. A case's says what the real engineers did. */
  showAfter() {
    const after = this.$(".kv-after");
    after.innerHTML = linked(this.after.split(/\n\n+/).map(paragraph).join(""));
    after.hidden = this.$(".kv-brief").open = false;
  }

  explain(lines) {
    const explained = this.$(".kv-explained");
    explained.hidden = !lines.length;
    explained.innerHTML = inColors(lines);
    if (!lines.length) return;
    if (!this.isProject) return explained.scrollIntoView({ block: "nearest" });
    this.$(".kv-brief").open = false; // the failure needs its room
    this.$(".kv-result-side").scrollTop = explained.scrollTop = 0;
    this.$(".kv-result-side").scrollIntoView({ block: "nearest" });
  }

  /** Draw a square for each check. The first open one is explained in words. */
  list(checks) {
    const state = (outcome) => (outcome === "passed" ? "ok" : ["to do", "not tried", undefined].includes(outcome) ? "open" : "no");
    const outcomes = new Map(checks.map(({ rule, outcome }) => [rule, outcome]));
    this.$(".kv-squares").innerHTML = this.rules
      .map((rule) => [state(outcomes.get(rule)), rule.replaceAll("`", "")])
      .map(([is, rule]) => `<li class="kv-check-${is}" title="${escapeHtml(rule)}"><span>${is}: ${escapeHtml(rule)}</span></li>`)
      .join("");
  }

  // -- help --------------------------------------------------------------------------------------

  /** Take the hints for the part that fails now. A screen reader would read them out again, so only if they differ. */
  fitHints(hints) {
    if (JSON.stringify(hints) === JSON.stringify(this.hints)) return;
    this.hints = hints;
    this.showHints(this.hintsShown);
  }

  get hintsSeen() {
    return Number(noteOf(this.chapter, "hint"));
  }

  noteHints(count) {
    note(this.chapter, "hint", count);
  }

  nextHint() {
    this.showHints(this.hintsShown + 1);
    this.$(".kv-hints").lastElementChild.scrollIntoView({ block: "nearest" });
  }

  showHints(count) {
    const { hints } = this,
      shown = Math.min(count, hints.length);
    this.$(".kv-hints").innerHTML = hints
      .slice(0, shown)
      .map(({ title, text, html }, at) => `<h3>Tip ${at + 1} of ${hints.length}: ${escapeHtml(title)}</h3>${html ?? text.split(/\n\n+/).map(paragraph).join("")}`)
      .join("");
    if (shown > this.hintsShown) this.noteHints(shown);
    this.hintsShown = shown;
    this.$(".kv-hint").disabled = shown === hints.length;
    this.$(".kv-hint").textContent = shown ? "Next tip" : "Tip";
  }

  /** Ask before something that the reader may regret. */
  confirm(question, yes) {
    const dialog = this.$("dialog");
    dialog.querySelector("p").textContent = question;
    dialog.querySelector("[value=yes]").textContent = yes;
    dialog.returnValue = "";
    dialog.showModal();
    return new Promise((resolve) => {
      dialog.addEventListener("close", () => resolve(dialog.returnValue === "yes"), { once: true });
    });
  }

  async giveUpCase() {
    const question = "Do you want to read what the real engineers did? It tells the cause. A tip may be enough.";
    if (!(await this.confirm(question, "Show it"))) return;
    note(this.chapter, "solution", "before it passed");
    this.showAfter();
    this.$(".kv-after").focus();
  }

  async solve() {
    if (this.isCase) return this.giveUpCase();
    const question = "Do you want to see our solution? A tip may be enough. Your own code stays as it is.";
    if (!isDone(this.chapter, "build") && !(await this.confirm(question, "Show it"))) return;
    if (!isDone(this.chapter, "build")) note(this.chapter, "solution", "before it passed");
    const solution = await this.checker.ask("solution", { chapter: this.chapter });
    this.explain([["Our solution. There are others.", "bold"], ["", ""], ...solution.split("\n").map((line) => [line, ""])]);
    this.$(".kv-explained").focus();
  }

  async startOver() {
    const question = "Do you want to put the starter back? You can bring your code back afterwards.";
    if (!(await this.confirm(question, "Start over"))) return;
    if (this.$("kv-earlier").replace(this.starter, "a reset")) this.say("This is the starter again.");
  }
}
