// <kv-exercise> for one chapter of the reader's own database, such as mydb-5.
import { MYDB, MYDB_STEPS } from "../chapters.js";
import { drawMeasurement } from "../figures/measurement.js";
import { element } from "../game/elements.js";
import { fileBefore, originOf, ownFile, stepName, stepOfOrigin } from "../mydb.js";
import { marked } from "../text.js";
import { keepDefaultTrack } from "../track.js";
import { link } from "../ways.js";
import { hasChangedSincePass, hasEverPassed, isDone, kept, noteTips, tipsSeen, watch } from "../work.js";
import { handedOver } from "./debugger/handover.js";
import { DesignExercise } from "./design-exercise.js";
import { goFurther, loadAbout } from "./exercise.js";
import { button } from "./button.js";
import {
  ChangedLines,
  drawBoth,
  drawChanges,
  drawMilestone,
  drawNext,
  drawSoFar,
  drawSolved,
  ReachedMilestones,
} from "./milestones.js";
import { linksToParts } from "./piece-exercise.js";
import { QuestionOffers } from "./question-offers.js";

const firstCheckpoint = (text) => JSON.stringify({ passed: [], text });
const sentence = (text) => Object.assign(element("p"), { innerHTML: marked(text) });

export class MydbExercise extends DesignExercise {
  words = { day: "chapter's bad day", back: "Back to the lesson" };
  questions = new QuestionOffers(this);

  get labAddress() {
    return `try/?mydb=${this.number}`;
  }

  get number() {
    return MYDB_STEPS.indexOf(this.chapter) + 1;
  }

  async connectedCallback() {
    await super.connectedCallback();
    if (!this.checker) return;
    const scenario = handedOver(this.chapter);
    if (scenario) this.replay(scenario);
    else this.runBadDay();
  }

  /** Run the finale's failure on the editor's code. A button does that again, after a fix. */
  async replay(scenario) {
    if (this.checking) return;
    this.clearResults();
    this.replayButton ??= this.addButton("kv-reset", "The finale's day", () => this.replay(scenario));
    this.replayButton.disabled = false;
    const [text, showing] = [this.editor.getValue(), Symbol("run")];
    this.dayShown = showing;
    this.say("The finale's bad day runs on your code …");
    const asking = this.engine.ask("debugger", "replay", { file: this.about.file, text, scenario });
    const { run, problem, line } = await asking.catch(({ message }) => ({ problem: message }));
    if (this.dayShown !== showing) return;
    if (problem) return this.showProblem(problem, line, text);
    this.say("This is the bad day that the finale's fuzzer has found.", run.has_failed ? "failed" : "");
    this.showRun(run, text);
    this.revealRun();
  }

  layOut() {
    super.layOut();
    this.$(".kv-editor").before(element("p", "kv-origin"));
    this.$(".kv-extras").before(element("div", "kv-measured"));
    this.$(".kv-room").after(element("div", "kv-now-checking"));
    this.$(".kv-hints").before(element("div", "kv-changes"));
    this.$(".kv-squares").ariaLabel = "Milestones";
    this.$(".kv-squares").addEventListener("click", ({ target }) =>
      this.openMilestoneOf(target.closest("li")),
    );
    this.addLinksToParts();
  }

  addLinksToParts() {
    const further = linksToParts(this.number);
    for (const event of ["click", "auxclick"]) further.addEventListener(event, keepDefaultTrack);
    this.$(".kv-editor-foot").prepend(further);
  }

  open() {
    super.open();
    this.changedLines = new ChangedLines(this.editor);
    this.$(".kv-kept").after(this.changedLines.legend);
    this.showStoredMilestone();
    this.showOrigin();
    this.showTipsOf(undefined);
    for (const key of this.possibleOrigins) watch(key, () => this.followStorage());
  }

  /** The keys of the steps whose files this one can begin with. */
  get possibleOrigins() {
    return this.number > 1 ? [MYDB_STEPS[this.number - 2]] : [];
  }

  showTask() {
    const badDay = element(
      "div",
      "kv-bad-day",
      sentence(`The ${this.words.day} is about to run on this file …`),
    );
    badDay.ariaLive = "polite";
    const lesson = link(this.stop.address, "", this.words.back);
    const whole = Object.assign(element("details", "kv-whole-task"), { innerHTML: this.about.task });
    whole.prepend(element("summary", "", "The whole task"));
    this.reachedList = new ReachedMilestones(this.about);
    this.task.replaceChildren(element("div", "kv-current"), badDay, this.reachedList.element, whole);
    this.task.append(element("p", "", lesson, " · ", link("node/", "", "All that a node can do")));
  }

  // -- milestones --------------------------------------------------------------------------------

  /** The file at the last new milestone, as JSON. It's "" for a file that this browser hasn't seen grow. */
  get checkpoint() {
    const stored = kept(this.chapter).checkpoint ?? "";
    if (ownFile(this.number)) return stored;
    const copy = this.shownOrigin?.text ?? ""; // it may pass some milestones as it is
    return JSON.parse(stored || "{}").text === copy ? stored : firstCheckpoint(copy);
  }

  /** The names of the milestones that have ever passed. */
  get everPassed() {
    return JSON.parse(this.checkpoint || "{}").passed ?? [];
  }

  /** The index of the milestone after the last one that has ever passed. */
  get currentSquare() {
    const { everPassed } = this;
    return this.about.milestones.findLastIndex(({ name }) => everPassed.includes(name)) + 1;
  }

  showStoredMilestone() {
    const { passed, text } = JSON.parse(this.checkpoint || "{}");
    this.showMilestone(passed && this.about.milestones[this.currentSquare]);
    const isChecked = text === this.editor.getValue();
    this.showSquares(isChecked ? this.squaresOf(passed, "passed") : []);
  }

  /** Return this outcome for each of the required milestones with these names. */
  squaresOf(names, outcome) {
    const { rules, milestones } = this.about;
    return rules
      .filter((_, index) => names.includes(milestones[index].name))
      .map((rule) => ({ rule, outcome }));
  }

  /** A milestone that has no result now still shows if it has passed before. */
  showSquares(checks) {
    const tried = checks.filter(({ outcome }) => outcome !== "not tried");
    super.showSquares([...this.squaresOf(this.everPassed, "passed before"), ...tried]);
    const isFinished = hasEverPassed(this.chapter);
    this.reachedList.showUpTo(Math.max(this.currentSquare, isFinished ? this.about.rules.length : 0));
  }

  /** Open the task of the milestone with this square, if the reader has reached it. */
  openMilestoneOf(square) {
    const fold = square && this.reachedList.open([...square.parentElement.children].indexOf(square));
    if (!fold) return;
    this.$(".kv-brief").open = true;
    this.reveal(fold, "start");
  }

  /** Make this milestone the task. Without one, the whole task is open. */
  showMilestone(milestone) {
    this.showTasks(milestone ? [drawMilestone(milestone)] : []);
  }

  showTasks(cards, title = "Your task") {
    this.changeTask(() => {
      this.$(".kv-current").replaceChildren(...cards);
      this.$(".kv-whole-task").open = !cards.length;
      this.$(".kv-brief > summary").textContent = title;
    });
  }

  followMilestone({ reached, place, checkpoint, changed }, text) {
    const { milestones, rules } = this.about;
    const hasStoredProgress = JSON.parse(kept(this.chapter).checkpoint || "{}").passed?.length > 0;
    if (ownFile(this.number) || (reached > 0 && !hasStoredProgress)) this.keep({ checkpoint });
    const title = milestones[place] && `Your two tasks: milestones ${reached + 1} and ${place + 1}`;
    if (place > reached) this.showTasks(drawBoth(milestones[reached], milestones[place]), title);
    else this.showMilestone(milestones[reached]);
    const count = Math.min(place, rules.length); // not the optional one
    if (text === this.editor.getValue()) this.changedLines.show(changed, count);
  }

  /** Show the task of a milestone that the reader hasn't begun. Its failure is one click away. */
  showNext(verdict, text) {
    const { reached, solved, skipped } = verdict.milestone;
    super.showVerdict({ ...verdict, run: null, line: 0, lines: [] }, text);
    this.say(this.$(".kv-verdict").textContent, "next");
    const card = drawNext(this.about.milestones[reached], verdict.milestone);
    card.prepend(solved ? drawSolved(solved) : "", skipped ? this.questions.withSkipped(skipped, text) : "");
    const showWhy = () => {
      card.remove();
      this.live?.close();
      super.showVerdict(verdict, text);
      this.debugger.takeFocus();
    };
    if (verdict.run) card.append(button("kv-reset", "Why does my file do that?", showWhy));
    if (!this.live?.isOpen) this.live?.close(); // it may be starting
    this.$(this.live?.isOpen ? ".kv-now-checking" : ".kv-room").replaceChildren(card);
    this.$(".kv-measured").replaceChildren();
    this.foldTask();
  }

  showTrace(verdict, traced) {
    super.showTrace(verdict, traced);
    this.$(".kv-so-far")?.replaceWith(drawSoFar(traced.milestone.soFar));
  }

  // -- what the file begins with -----------------------------------------------------------------

  /** What the file is a copy of. That's unknown for a file from a zip, and for an earlier version. */
  get origin() {
    return ownFile(this.number) ? kept(this.chapter).origin : originOf(this.number, this.about.starter);
  }

  get history() {
    return { earlier: this.shownOrigin?.text ?? "", checkpoint: this.checkpoint };
  }

  storedText() {
    this.shownOrigin = this.origin;
    return ownFile(this.number)?.text ?? this.shownOrigin.text;
  }

  followStorage() {
    const before = this.editor.getValue();
    super.followStorage();
    if (before !== this.editor.getValue()) this.showStoredMilestone();
    this.showOrigin();
  }

  keepText() {
    keepDefaultTrack();
    this.keep({
      text: this.editor.getValue(),
      origin: this.shownOrigin,
      copyOf: this.shownOrigin ? this.shownOrigin.of : kept(this.chapter).copyOf,
      checkpoint: this.checkpoint,
      ...this.place,
    });
    this.showOrigin();
  }

  showReplaced(text, { checkpoint, copyOf }) {
    this.write(text);
    this.shownOrigin = undefined;
    this.editor.session.getUndoManager().reset(); // Ctrl-Z would bring back a text with another origin
    this.keepText();
    this.keep({ checkpoint, copyOf: copyOf ?? kept(this.chapter).copyOf });
    this.forgetResults();
    this.showStoredMilestone();
    if (isDone(this.chapter, "build")) this.showStoredPass();
  }

  /** Say whose file this is a copy of, and offer the other one. */
  showOrigin() {
    const before = this.number - 1;
    const own = fileBefore(this.number);
    const origin = this.shownOrigin;
    const line = this.$(".kv-origin");
    const offer = (whose, step, isOurs) =>
      button("kv-quiet", `Begin with ${whose} file of ${stepName(step)}`, () => this.startOver(isOurs));
    line.hidden = !before;
    line.replaceChildren(this.originInWords(origin));
    if (own && (origin?.isOurs || own.text !== origin?.text))
      line.append(" ", offer("my", own.chapter, false));
    if (!origin?.isOurs) line.append(" ", offer("kvlab's", before, true));
  }

  copyInWords(origin) {
    const step = stepName(stepOfOrigin(this.number, origin));
    return `a copy of ${origin.isOurs ? "kvlab's" : "your"} file of ${step}`;
  }

  originInWords(origin) {
    if (!origin) return `This is your file of ${stepName(this.number)}.`;
    const copy = `You ${ownFile(this.number) ? "began" : "begin"} with ${this.copyInWords(origin)}`;
    const own = ownFile(stepOfOrigin(this.number, origin));
    if (origin.isOurs)
      return own || fileBefore(this.number) ? `${copy}.` : `${copy}, because yours isn't in this browser.`;
    if (own?.text !== origin.text) return `${copy}, which has changed since.`;
    if (hasChangedSincePass(own.key)) return `${copy}, which you changed after it had passed.`;
    return isDone(own.key, "build") ? `${copy}.` : `${copy}, which hasn't passed yet.`;
  }

  async startOver(prefersOurs = kept(this.chapter).prefersOurs) {
    const origin = originOf(this.number, this.about.starter, prefersOurs);
    const what = this.number === 1 ? "the empty class" : this.copyInWords(origin);
    const question = `Do you want to begin again with ${what}? You can bring your code back afterwards.`;
    if (ownFile(this.number) && !(await this.confirm(question, "Start over"))) return;
    const onlyACopy = ownFile(this.number) ? undefined : kept(this.chapter).text;
    if (!this.$("kv-earlier").replace(origin.text, "a reset", onlyACopy)) return;
    this.shownOrigin = origin;
    this.keep({ origin, copyOf: origin.of, prefersOurs, checkpoint: firstCheckpoint(origin.text) });
    this.showStoredMilestone();
    this.showOrigin();
    this.say(`This is ${what}.`);
    this.runBadDay();
  }

  // -- the bad day, and the checks ---------------------------------------------------------------

  /** Run only the chapter's bad day, and offer to watch it. The task stays open. */
  async runBadDay() {
    const text = this.editor.getValue();
    const place = this.$(".kv-bad-day");
    const { signal } = this.untilCleared;
    const { said, ...day } = await this.checker
      .finish("bad_day", { design: { chapter: this.chapter, text } }, { signal })
      .catch((error) => ({ said: error.message }));
    if (signal.aborted) return;
    place.replaceChildren(
      sentence(said),
      day.run || day.survived ? this.dayButton("Watch the bad day", text, day) : "",
    );
  }

  dayButton(label, text, day) {
    return button("kv-reset kv-to-run", label, async () => {
      if (!(await this.showDay(text, day))) return;
      this.revealRun();
      this.debugger.takeFocus();
    });
  }

  /** Show the `run` of a bad day, or first record one that the text has `survived`. Return whether it's shown. */
  async showDay(text, { run, survived }) {
    if (this.checking) return false;
    const showing = Symbol("run");
    this.dayShown = showing;
    const request = { design: { chapter: this.chapter, text }, survived };
    const { signal } = this.untilCleared;
    const recording = run ? { run } : this.checker.finish("survival", request, { signal });
    const found = await Promise.resolve(recording).catch(
      ({ message }) => this.dayShown === showing && this.say(message),
    );
    if (!found || this.dayShown !== showing) return false;
    if (this.live?.isOpen) this.say(`This is the ${this.words.day}.`);
    this.live?.close();
    this.showRun(found.run, text);
    return true;
  }

  makeRoomForRun() {
    this.dayShown = null;
    super.makeRoomForRun();
  }

  clearResults() {
    super.clearResults();
    this.dayShown = null;
    this.changedLines.show([]);
    this.questions.withdraw();
    for (const part of [".kv-bad-day", ".kv-measured", ".kv-now-checking", ".kv-changes"])
      this.$(part).replaceChildren();
  }

  forgetResults() {
    super.forgetResults();
    this.showMilestone(undefined);
    this.showTipsOf(undefined);
  }

  showReached(progress) {
    super.showReached(progress);
    this.showMeasurements();
    this.showNowChecking(progress.square);
    if (!progress.isOwn) this.keepReached(progress.square);
  }

  /** The page has said that these pass. If a new check ends this one and breaks one of them, that's news. */
  keepReached(count) {
    if (count <= this.currentSquare || !ownFile(this.number)) return;
    const { milestones } = this.about;
    const passed = milestones.slice(0, count).map(({ name }) => name);
    const skipped = passed.filter((_, index) => index > this.placeAtCheck && milestones[index].example);
    this.keep({ checkpoint: JSON.stringify({ passed, text: this.checked, skipped, format: 2 }) });
  }

  beginCheck() {
    this.placeAtCheck = this.currentSquare;
    return super.beginCheck();
  }

  endCheck(why) {
    super.endCheck(why);
    this.$(".kv-now-checking").replaceChildren();
    const reached = Math.max(this.currentSquare, this.squareShown ?? 0);
    if (why && this.checkpoint) this.showMilestone(this.about.milestones[reached]);
  }

  withdrawMarks() {
    super.withdrawMarks();
    this.$(".kv-measured").replaceChildren();
  }

  /** The bad day that has ended well was that of another text. */
  sayChanged() {
    super.sayChanged();
    this.$(".kv-room .kv-to-run")?.remove();
    this.questions.withdraw(); // they have the line numbers of that text
    if (this.dayShown) this.closeRun();
    this.dayShown = null;
  }

  /** A new milestone can take long, so its task and tips come first. The earlier ones would only flicker by. */
  showNowChecking(index) {
    const milestone = this.about.milestones[index];
    if (!milestone || index < this.currentSquare) return;
    this.showMilestone(milestone);
    this.showTipsOf(milestone);
    this.$(".kv-now-checking").replaceChildren(drawMilestone(milestone));
  }

  /** Several milestones may measure the same thing. The last one has the hardest situation. */
  showMeasurements() {
    const latest = new Map(this.lastCheck.measurements.map((one) => [one.what, one]));
    this.$(".kv-measured").replaceChildren(
      ...[...latest.values()].reverse().map((one) => drawMeasurement(one)),
    );
  }

  showVerdict(verdict, text) {
    this.showMeasurements();
    if (verdict.passed && !ownFile(this.number)) this.keepText(); // the copy has passed as it is
    if (verdict.milestone) this.followMilestone(verdict.milestone, text);
    if (verdict.milestone?.isNext) return this.showNext(verdict, text);
    super.showVerdict(verdict, text);
    if (!verdict.passed) return;
    this.showAfterword();
    const { skipped } = verdict.milestone;
    if (skipped) this.$(".kv-after").append(this.questions.withSkipped(skipped, text));
    const optional = this.about.milestones[verdict.milestone.reached];
    if (optional) this.$(".kv-after").append(drawNext(optional, verdict.milestone));
    else this.tips.button.disabled = true;
    if (MYDB.includes(this.chapter))
      this.$(".kv-after").append(this.questions.offer("Three questions about my file", text));
    if (!verdict.survived) return;
    this.$(".kv-room").prepend(this.dayButton("Watch it survive the bad day", text, verdict));
  }

  passed() {
    super.passed();
    const lab = link(this.labAddress, "", "Run it in the lab");
    const further = goFurther(lab);
    further.classList.add("kv-needs-width");
    if (ownFile(this.number)) this.$(".kv-extras").prepend(further);
  }

  // -- tips --------------------------------------------------------------------------------------

  /** The tips belong to a milestone, so that must be known. If one fails again, the reader's changes come first. */
  async nextTip() {
    if (!this.failing && !this.changes && !this.checking && !this.earlierTips) await this.check();
    await this.earlierTips;
    if (this.changes && !(this.changes.open && this.failing)) return this.openChanges();
    if (this.failing) super.nextTip();
  }

  get changes() {
    return this.$(".kv-changes details");
  }

  openChanges() {
    this.changes.open = true;
    this.reveal(this.changes);
    this.tips.button.disabled = this.tips.shown === this.tips.all.length;
  }

  fitTips({ milestone }) {
    if (!milestone) return;
    const { tipsOf, earlier, changes } = milestone;
    const index = this.about.milestones.findIndex(({ name }) => name === tipsOf);
    this.showTipsOf(earlier ? undefined : this.about.milestones[index]);
    if (earlier) this.earlierTips = this.showEarlierTips(earlier, this.about.milestones[index]);
    if (!changes && !earlier) return;
    const about = earlier
      ? `an earlier milestone: ${earlier.rule.replaceAll("`", "")}`
      : `milestone ${index + 1}.`;
    const label = index < 0 ? "" : element("p", "kv-tips-label", `The tips are for ${about}`);
    this.$(".kv-changes").replaceChildren(changes ? drawChanges(changes) : "", label);
    this.tips.button.disabled = false;
  }

  /** Show the tips of an earlier chapter's milestone, and then those of this chapter's `own`, which has repeated it. */
  async showEarlierTips({ step, nameThere, name, titles }, own) {
    const { signal } = this.untilCleared;
    const about = await loadAbout(step).catch(() =>
      this.say("The tips didn't load. Press Tip to try again."),
    );
    if (signal.aborted) return;
    this.earlierTips = null;
    if (!about) return;
    const { tips } = about.milestones.find((one) => one.name === nameThere);
    this.showTipsOf({ name, tips: [...tips, ...own.tips].map((tip, at) => ({ ...tip, title: titles[at] })) });
    if (this.changes) this.tips.button.disabled = false;
  }

  showTipsOf(milestone) {
    this.earlierTips = null;
    this.failing = milestone;
    this.tips.show(milestone?.tips ?? [], this.tipsSeen);
    if (!milestone) this.tips.button.disabled = false;
  }

  get tipsSeen() {
    const seen = tipsSeen(this.chapter); // up to 0.9.0, it counted the tips of whole checks
    return seen[this.failing?.name] ?? seen[this.failing?.check] ?? 0;
  }

  noteTips(count) {
    noteTips(this.chapter, `${this.failing.name}=${count}`);
  }
}
