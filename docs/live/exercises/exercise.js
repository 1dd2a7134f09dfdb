// What all kinds of <kv-exercise> share: the reader's stored code, and the same checks as `kvlab check`.
import { element } from "../game/elements.js";
import { followSteps } from "../header.js";
import { goTo, stopOf, way } from "../path.js";
import { megabytes } from "../text.js";
import { afterStep, nextLink, skipLink, whenever } from "../ways.js";
import {
  hasChangedSincePass,
  hasEverPassed,
  isDone,
  keep,
  kept,
  note,
  noteOf,
  notePass,
  revokePass,
  watch,
} from "../work.js";
import { backupOffer } from "./backup.js";
import { Checker } from "./checker.js";
import { extendEditor, loadEditor, mark } from "./editor.js";
import { button, setMain } from "./button.js";
import { CHANGED, Layout } from "./layout.js";
import { columnsOf, drawSquares, showLines, showSolution } from "./report.js";
import { Tips } from "./tips.js";
import "./workspace.js";

const WHY = "Why it fails";
const RESULTS = `<pre class="kv-explained" tabindex="0" aria-label="${WHY}" hidden></pre>
  <div class="kv-after" tabindex="-1" hidden></div>
  <div class="kv-hints" aria-live="polite"></div>
  <pre class="kv-explained kv-solution" tabindex="0" aria-label="Our solution" hidden></pre>
  <p class="kv-ways kv-after-help"></p>
  <div class="kv-extras" hidden></div>`;

export async function loadAbout(key) {
  const found = await fetch(new URL(`${key}.json`, import.meta.url)).catch(() => null);
  if (!found?.ok) throw new Error("The exercise didn't load. Reload the page to try again.");
  return found.json();
}

/** Return a line of quiet links to what is no step of the path. */
export const goFurther = (...links) =>
  element("p", "kv-further", element("span", "", "Go further:"), ...links);

/** `chapter` is its key, such as 3, "mydb-3" or "too-big". A subclass has `showTask()`, `check()` and `stopChecks(why)`. */
export class Exercise extends Layout {
  async connectedCallback() {
    this.stop = stopOf(`${this.chapter} build`); // a project is no step
    this.layOut();
    this.showHeading();
    if (this.stop) this.showPath();
    try {
      [this.about] = await Promise.all([loadAbout(this.chapter), loadEditor()]);
    } catch (error) {
      return this.sayEverywhere(error.message);
    }
    this.open();
    this.say("Loading Python …");
    this.checker = new Checker((news) => this.hear(news)); // takes seconds. The reader is reading
    extendEditor(this.editor, this.checker.engine);
  }

  layOut() {
    super.layOut();
    this.$(".kv-verdict-bar").insertAdjacentHTML(
      "beforeend",
      '<ol class="kv-squares" aria-label="Checks"></ol>',
    );
    this.$(".kv-verdict-bar").insertAdjacentHTML("afterend", '<div class="kv-next" hidden></div>');
    this.$(".kv-pane").insertAdjacentHTML("beforeend", RESULTS);
    this.$(".kv-editor-foot").append(element("kv-workspace"));
    this.checkButton = this.addButton("kv-main", "Check", (click) => this.checkOrStop(click));
    this.checkButton.title = "Ctrl+Enter";
    const tipButton = this.addButton("kv-reset", "Tip", () => this.nextTip());
    this.tips = new Tips(this.$(".kv-hints"), tipButton);
    this.giveUpButton = this.addButton("kv-quiet", "Give up", () => this.giveUp());
  }

  get engine() {
    return this.checker.engine;
  }

  /** The line above the headline, and the headline's first word. */
  get heading() {
    return [this.stop.where, this.stop.step];
  }

  showHeading() {
    const [above, kind] = this.heading;
    this.showHeadline(above, this.about ? `${kind}: ${this.about.title}` : kind);
  }

  /** Say which step this is, and offer to go on without a check. */
  showPath() {
    const skips = element("span", "kv-skips");
    this.$(".kv-toolbar").append(skips);
    followSteps(() => this.stopShown ?? this.stop);
    whenever(() => {
      const found = way(this.stop);
      const onward = found.isDone ? nextLink(this.stop, found.following, "kv-quiet") : skipLink(found);
      if (!onward || this.isFurther) return skips.replaceChildren();
      onward.title = onward.textContent;
      onward.textContent = found.isDone ? "Go on" : "Skip it"; // fits a phone
      skips.replaceChildren(onward);
    });
  }

  /** Show the exercise, now that `about` has loaded. */
  open() {
    const { file, folder, hints } = this.about;
    this.place = { file, folder };
    this.$(".kv-file-name").textContent = file;
    this.openCode();
    this.showHeading();
    this.showTask();
    this.showSquares([]);
    this.enableButtons();
    this.tips.show(hints, this.tipsSeen);
    this.showStoredPass();
  }

  showStoredPass() {
    if (hasEverPassed(this.chapter)) this.passed();
    if (hasChangedSincePass(this.chapter)) this.offerWayOn(false);
  }

  // -- the reader's code -------------------------------------------------------------------------

  openCode() {
    this.openEditor();
    this.load(this.storedText());
    watch(this.chapter, () => this.followStorage());
    this.$("kv-earlier").open({
      chapter: this.chapter,
      field: "text",
      name: "code",
      starter: this.about.starter,
      place: this.place,
      now: () => this.editor.getValue(),
      show: (text, version) => this.showReplaced(text, version),
      say: (text) => this.say(text),
    });
  }

  edited() {
    const hadChanged = hasChangedSincePass(this.chapter);
    this.keepText();
    this.withdrawPass();
    if (hadChanged && isDone(this.chapter, "build") && !this.checking) {
      this.forgetResults();
      this.showStoredPass();
      this.say("This is the code that has passed.");
    }
    if (this.stop && !this.isFurther) goTo(this.stop);
  }

  storedText() {
    return kept(this.chapter).text ?? this.about.starter;
  }

  /** Show what another page has stored. */
  followStorage() {
    const text = this.storedText();
    if (text !== this.editor.getValue()) this.forgetResults();
    this.load(text);
  }

  keepText() {
    this.keep({ text: this.editor.getValue(), ...this.place });
  }

  keep(change) {
    this.showSaved(keep(this.chapter, change));
  }

  /** Show the text that a reset or an earlier version has put in place of the reader's. */
  showReplaced(text) {
    this.write(text);
    this.keep({});
    this.forgetResults();
    if (isDone(this.chapter, "build")) this.showStoredPass();
  }

  async startOver() {
    const question = "Do you want to put the starter back? You can bring your code back afterwards.";
    if (!(await this.confirm(question, "Start over"))) return;
    if (this.$("kv-earlier").replace(this.about.starter, "a reset")) this.say("This is the starter again.");
  }

  // -- the checks --------------------------------------------------------------------------------

  /** Say it whatever the reader is looking at. */
  sayEverywhere(text) {
    this.say(text);
  }

  /** Take news from the Checker. */
  hear({ state, loaded, total, failed }) {
    if (failed) this.sayEverywhere(failed);
    const why = this.stopped ? `${this.stopped} ` : "";
    if (state === "loading")
      this.sayEverywhere(`${why}Loading Python: ${megabytes(loaded)} of ${megabytes(total)} MB`);
    if (state === "starting") this.sayEverywhere(`${why}Starting Python …`);
    if (state !== "ready") return;
    this.sayEverywhere(this.stopped ? `${this.stopped} Your work is still here. You can try again.` : "");
    const changed = hasChangedSincePass(this.chapter) ? `${CHANGED} ` : "";
    if (!this.stopped)
      this.say(this.checking ? "Checking …" : `Ready. ${changed}Press Check to try your code.`);
  }

  /** Whether the main button says Stop. */
  get offersStop() {
    return this.checking;
  }

  labelCheckButton() {
    this.checkButton.textContent = this.offersStop ? "Stop" : "Check";
  }

  run() {
    if (!this.offersStop) this.check();
  }

  checkOrStop(click) {
    if (click.detail > 1) return; // a double click would stop what it has just begun
    if (this.offersStop) this.stopChecks("You stopped it.");
    else this.check();
  }

  /** Clear the page for a new check. Return the text, and the columns that its report may take. */
  beginCheck() {
    const text = this.editor.getValue();
    this.clearResults();
    Object.assign(this, { checking: true, stopped: "", checked: text });
    this.labelCheckButton();
    this.say("Checking …");
    this.showCodeAndVerdict();
    return { text, columns: columnsOf(this.$(".kv-explained")) };
  }

  /** `why` is for a check that ends without a verdict. */
  endCheck(why = "") {
    Object.assign(this, { checking: false, stopped: why });
    this.labelCheckButton();
    if (why) this.say(why);
  }

  /** A pass is about the text that was checked. A failure stays, because the reader is fixing it. */
  withdrawPass() {
    if (!this.$(".kv-next").hidden) this.sayChanged();
  }

  sayChanged() {
    this.say(`${CHANGED} Check it again.`);
    this.withdrawMarks();
    this.offerWayOn(false);
  }

  /** Remove what is green, because it's about another text. */
  withdrawMarks() {
    this.showSquares([]);
  }

  /** Remove what the page says about an earlier text. */
  clearResults() {
    mark(this.editor, 0);
    this.explain([]);
    this.showSquares([]);
    for (const part of [".kv-room", ".kv-after-help"]) this.$(part).replaceChildren();
    for (const part of this.querySelectorAll(".kv-after, .kv-solution")) part.hidden = true;
    this.offerWayOn(false);
  }

  /** Another text has replaced the one that was checked. */
  forgetResults() {
    if (this.checking) this.stopChecks("The file was replaced, so its checks have stopped.");
    else this.say("");
    this.clearResults();
    this.$(".kv-brief").open = true;
  }

  showVerdict(verdict) {
    const { passed, said, line, lines, checks } = verdict;
    this.showSquares(checks);
    this.fitTips(verdict);
    this.explain(lines);
    const words = lines.map(([text]) => text).join("\n");
    mark(this.editor, line, words.trim());
    this.say(`${said[0].toUpperCase()}${said.slice(1)}.`, passed ? "passed" : "failed");
    // A pass from an older zip doesn't say which code it was about.
    if (!passed && this.checked === kept(this.chapter).text && isDone(this.chapter, "build"))
      revokePass(this.chapter);
    if (!passed) return;
    notePass(this.chapter, this.checked);
    this.passed();
    this.foldTask();
  }

  showSquares(checks) {
    this.$(".kv-squares").replaceChildren(...drawSquares(this.about.rules, checks));
  }

  explain(lines) {
    showLines(this.$(".kv-explained"), lines);
    if (lines.length) this.foldTask();
  }

  /** Offer what a reader can do once the code has passed. */
  passed() {
    this.$(".kv-next").replaceChildren(element("p", "kv-ways", ...this.waysOn()));
    this.$(".kv-extras").replaceChildren(backupOffer());
    this.giveUpButton.textContent = "Our solution";
    this.offerWayOn(true);
  }

  waysOn() {
    return afterStep(this.stop);
  }

  /** The main action is either the way on, or Check. */
  offerWayOn(isOffered) {
    for (const part of [".kv-next", ".kv-extras"]) this.$(part).hidden = !isOffered;
    setMain(this.checkButton, !isOffered);
  }

  // -- help --------------------------------------------------------------------------------------

  /** Take the tips for the part that fails now. */
  fitTips({ hints }) {
    this.tips.show(hints, this.tips.shown);
  }

  get tipsSeen() {
    return Number(noteOf(this.chapter, "hint"));
  }

  noteTips(count) {
    note(this.chapter, "hint", count);
  }

  nextTip() {
    this.reveal(this.tips.next());
    this.noteTips(this.tips.shown);
  }

  async giveUp() {
    if (!hasEverPassed(this.chapter)) {
      const question = "Do you want to see our solution? A tip may be enough. Your own code stays as it is.";
      if (!(await this.confirm(question, "Show it"))) return;
      note(this.chapter, "solution", "before it passed");
    }
    const label = this.giveUpButton.textContent;
    this.giveUpButton.textContent = "Loading …"; // Python may be starting, or busy
    const solution = await this.checker.ask("solution", { chapter: this.chapter }).finally(() => {
      if (this.giveUpButton.textContent === "Loading …") this.giveUpButton.textContent = label;
    });
    const place = this.$(".kv-solution");
    showSolution(place, solution, this.editor.getValue());
    this.showHelp(place);
  }

  /** Go to what the reader gets for giving up, and say what they can do with it. */
  showHelp(place) {
    const back = button("kv-reset", "Back to your code", () => {
      this.showCodeAndVerdict();
      this.editor.focus();
    });
    const skip = isDone(this.chapter, "build") || this.isFurther ? "" : skipLink(way(this.stop));
    this.$(".kv-after-help").replaceChildren(back, skip);
    place.focus({ preventScroll: true });
    this.reveal(place, "start");
  }
}
