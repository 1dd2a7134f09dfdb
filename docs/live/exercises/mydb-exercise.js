// <kv-exercise> for one chapter of the reader's own database, such as mydb-5.
import { MYDB } from "../chapters.js";
import { drawMeasurement } from "../figures/measurement.js";
import { element } from "../game/elements.js";
import { originOf, ownFile } from "../mydb.js";
import { marked } from "../text.js";
import { keepDefaultTrack } from "../track.js";
import { link } from "../ways.js";
import { isDone, kept, noteTips, tipsSeen, watch } from "../work.js";
import { Exercise } from "./exercise.js";

const sentence = (text) => Object.assign(element("p"), { innerHTML: marked(text) });

export class MydbExercise extends Exercise {
  get number() {
    return MYDB.indexOf(this.chapter) + 1;
  }

  get kind() {
    return { text: "lesson", page: () => `../${this.stop.address}` };
  }

  async connectedCallback() {
    await super.connectedCallback();
    if (this.checker) this.runBadDay();
  }

  arrangeProject() {
    super.arrangeProject();
    this.$(".kv-editor").before(element("p", "kv-how kv-origin"));
    this.$(".kv-result-side").append(element("div", "kv-measured"));
    this.$(".kv-result-side > .kv-after").after(this.$(".kv-next"));
    this.$(".kv-runs").remove();
  }

  open(about) {
    this.about = about;
    super.open(about);
    this.showOrigin();
    if (this.number > 1) watch(MYDB[this.number - 2], () => this.followStorage());
  }

  showLetter(lesson) {
    const badDay = Object.assign(element("div", "kv-bad-day", sentence("The chapter's bad day is about to run on this file …")), { ariaLive: "polite" });
    this.$(".kv-brief").append(badDay);
    this.$(".kv-brief").insertAdjacentHTML("beforeend", this.about.task);
    this.$(".kv-brief").append(element("p", "", link(lesson, "", "Back to the lesson"), " · ", link("node/", "", "All that a node can do")));
  }

  // -- what the file begins with -----------------------------------------------------------------

  /** What the file is a copy of. That's unknown for a file from a zip, and for an earlier version. */
  get origin() {
    return ownFile(this.number) ? kept(this.chapter).origin : originOf(this.number, this.starter);
  }

  storedText() {
    this.shownOrigin = this.origin;
    return ownFile(this.number)?.text ?? this.shownOrigin.text;
  }

  followStorage() {
    if (this.storedText() !== this.editor.getValue()) this.forgetResults();
    super.followStorage();
    this.showOrigin();
  }

  keepText() {
    keepDefaultTrack();
    this.keep({ text: this.editor.getValue(), origin: this.shownOrigin, ...this.place });
    this.showOrigin();
  }

  showReplaced(text) {
    this.write(text);
    this.shownOrigin = undefined;
    this.editor.session.getUndoManager().reset(); // Ctrl-Z would bring back a text with another origin
    this.keepText();
    this.forgetResults();
  }

  /** Say whose file this is a copy of, and offer the other one. */
  showOrigin() {
    const before = this.number - 1, own = ownFile(before), origin = this.shownOrigin, line = this.$(".kv-origin");
    line.hidden = !before;
    const offer = (isOurs) =>
      Object.assign(element("button", "", `Begin with ${isOurs ? "kvlab's" : "my"} file of chapter ${before}`), { type: "button", onclick: () => this.startOver(isOurs) });
    const offers = [own && (origin?.isOurs || own.text !== origin?.text) && offer(false), !origin?.isOurs && offer(true)];
    line.replaceChildren(this.originInWords(origin, own), ...offers.filter(Boolean).flatMap((one) => [" ", one]));
  }

  originInWords(origin, own) {
    if (!origin) return `This is your file of chapter ${this.number}.`;
    const copy = `You ${ownFile(this.number) ? "began" : "begin"} with a copy of ${origin.isOurs ? "kvlab's" : "your"} file of chapter ${this.number - 1}`;
    if (origin.isOurs) return own ? `${copy}.` : `${copy}, because yours isn't in this browser.`;
    if (own?.text !== origin.text) return `${copy}, which has changed since.`;
    return isDone(own.key, "build") ? `${copy}.` : `${copy}, which hasn't passed yet.`;
  }

  async startOver(prefersOurs = kept(this.chapter).prefersOurs) {
    const origin = originOf(this.number, this.starter, prefersOurs);
    const what = this.number === 1 ? "the empty class" : `a copy of ${origin.isOurs ? "kvlab's" : "your"} file of chapter ${this.number - 1}`;
    const question = `Do you want to begin again with ${what}? You can bring your code back afterwards.`;
    if (ownFile(this.number) && !(await this.confirm(question, "Start over"))) return;
    const onlyACopy = ownFile(this.number) ? undefined : kept(this.chapter).text;
    if (!this.$("kv-earlier").replace(origin.text, "a reset", onlyACopy)) return;
    this.shownOrigin = origin;
    this.keep({ origin, prefersOurs });
    this.showOrigin();
    this.say(`This is ${what}.`);
    this.runBadDay();
  }

  // -- the bad day, and the checks ---------------------------------------------------------------

  /** Run only the chapter's bad day, and offer to watch it. The task stays open. */
  async runBadDay() {
    const text = this.editor.getValue(), place = this.$(".kv-bad-day"), run = Symbol("bad day");
    this.badDayRun = run;
    const { said, playable } = await this.checker.ask("bad_day", { chapter: this.chapter, text }).catch((error) => ({ said: error.message }));
    if (this.badDayRun !== run) return;
    place.replaceChildren(sentence(said), playable ? this.boardButton("Watch the bad day", () => text, { failure: playable }) : "");
  }

  /** Remove what the page says about an earlier text. */
  clearRuns() {
    this.badDayRun = null;
    for (const part of [".kv-bad-day", ".kv-room", ".kv-measured"]) this.$(part).replaceChildren();
    this.$(".kv-after").hidden = this.$(".kv-next").hidden = true;
  }

  /** Another text has replaced the one that was checked. */
  forgetResults() {
    if (this.checking) this.checker.stop("The file was replaced, so its checks have stopped.");
    else this.say("");
    this.clearRuns();
    this.explain([]);
    this.list([]);
    this.showTipsOf(undefined);
    this.$(".kv-brief").open = true;
  }

  async check() {
    this.clearRuns();
    await super.check();
  }

  hear(news) {
    super.hear(news);
    const { measurement, outcome } = news.check ?? {}, count = this.checks.length;
    if (measurement) this.$(outcome === "passed" ? ".kv-measured" : ".kv-room").prepend(drawMeasurement(measurement));
    if (outcome === "passed" && this.about.checks[count]?.isFuzzer)
      this.say(`${count} of ${this.rules.length} checks pass so far. Now the fuzzer attacks your file, which takes longer …`);
  }

  showVerdict(verdict, text) {
    const isFirstPass = verdict.passed && !isDone(this.chapter, "build");
    if (verdict.passed && !ownFile(this.number)) this.keepText(); // the copy has passed as it is
    super.showVerdict(verdict, text);
    if (verdict.checks.length) this.showTipsOf(this.about.checks[verdict.checks.findIndex(({ outcome }) => outcome !== "passed")]);
    if (!verdict.passed) return;
    this.$(".kv-hint").disabled = true;
    this.showAfter();
    const goodEnd = verdict.survived && this.boardButton("Watch it survive the bad day", () => text, { failure: verdict.survived });
    if (!goodEnd) return;
    this.$(".kv-after").prepend(goodEnd);
    if (isFirstPass && text === this.editor.getValue()) goodEnd.click();
  }

  passed() {
    super.passed();
    const lab = link(`try/?mydb=${this.number}`, "kv-on", "Run it in the lab");
    const what = this.number === 1 ? "There you can kill your server." : "There you can kill servers and cut cables.";
    this.$(".kv-to-lab")?.remove();
    if (ownFile(this.number)) this.$(".kv-next").prepend(element("p", "kv-ways kv-to-lab", lab, what));
  }

  // -- tips --------------------------------------------------------------------------------------

  /** The tips belong to the first check that fails, so that must be known. */
  async nextHint() {
    if (this.checking) return;
    if (!this.failing) await this.check();
    if (this.failing) super.nextHint();
  }

  fitHints() {} // showVerdict does it

  showTipsOf(check) {
    if (check && check === this.failing) return;
    Object.assign(this, { failing: check, hints: check?.tips ?? [] });
    this.hintsShown = this.hintsSeen;
    this.showHints(this.hintsShown);
  }

  showHints(count) {
    super.showHints(count);
    if (!this.failing) this.$(".kv-hint").disabled = false;
  }

  get hintsSeen() {
    return tipsSeen(this.chapter)[this.failing?.name] ?? 0;
  }

  noteHints(count) {
    noteTips(this.chapter, `${this.failing.name}=${count}`);
  }
}
