// <kv-exercise> for a chapter's piece of our database. Its address also has the chapter's parts that need no code.
import { MYDB } from "../chapters.js";
import { element } from "../game/elements.js";
import { stopOf, stopsOf } from "../path.js";
import { paragraph } from "../text.js";
import { buildKey, chosenTrack, keepDefaultTrack } from "../track.js";
import { link } from "../ways.js";
import { hasEverPassed, kept } from "../work.js";
import { goToUnwritten } from "./editor.js";
import { Exercise, goFurther } from "./exercise.js";
import "./experiments.js";
import "./running.js";

const EXPERIMENTS = { predict: "Guess", break: "Type an attack", measure: "Measure" };
const PARTS = { write: "Write our database's piece", ...EXPERIMENTS };

/** Return whether the address leads to the editor, and to no other part of a chapter's page. */
export const opensEditor = () => !Object.hasOwn(EXPERIMENTS, location.hash.slice(1));

/** Return links to the parts of a chapter's page, but for the one that is `shown`. */
export function linksToParts(chapter, shown) {
  const others = Object.entries(PARTS).filter(([part]) => part !== shown);
  return goFurther(...others.map(([part, name]) => link(`exercises/?chapter=${chapter}#${part}`, "", name)));
}

/** Return the paragraphs with which a starter begins, up to the commands for a terminal. */
function introductionOf(starter) {
  const [text] = starter.split('"""')[1].split(/\n+ {4}kvlab /);
  const paragraphs = text.split(/\n\n+|\n(?= *\d\. )/); // each numbered line is one, too
  return paragraphs.map((one) => paragraph(one.trim().replace(/ {2,}/g, " · "))).join("");
}

export class PieceExercise extends Exercise {
  checks = []; // the results so far

  layOut() {
    super.layOut();
    // A piece is no step for a reader with mydb. But a teacher's link may lead a new reader straight to one.
    this.isFurther = buildKey(this.chapter) !== this.chapter && Boolean(chosenTrack() || !opensEditor());
    this.lesson = stopsOf(this.chapter)[0].address;
    this.experiments = Object.keys(EXPERIMENTS).map((part) => element(`kv-${part}`, "kv-experiment"));
    this.$(".kv-split").after(...this.experiments);
    for (const one of this.experiments)
      one.append(link(this.lesson, "kv-quiet kv-to-lesson", "Back to the lesson"));
    this.$(".kv-extras").before(element("kv-running"));
    this.$(".kv-editor-foot").prepend(goFurther());
    addEventListener("hashchange", () => {
      if (location.hash && !Object.hasOwn(PARTS, location.hash.slice(1))) return; // a heading of this page
      this.showPart();
      scrollTo(0, 0);
    });
    this.showPart();
  }

  get heading() {
    return [
      this.stopShown?.where ?? `Chapter ${this.chapter}: Go further`,
      EXPERIMENTS[this.partShown] ?? "Build a piece",
    ];
  }

  /** Show the part that the address names. */
  showPart() {
    const hasEditor = opensEditor();
    this.partShown = hasEditor ? "write" : location.hash.slice(1);
    this.classList.toggle("kv-has-no-code", !hasEditor);
    for (const one of this.experiments) one.hidden = one.localName !== `kv-${this.partShown}`;
    this.$(".kv-editor-foot .kv-further").replaceWith(linksToParts(this.chapter, this.partShown));
    this.stopShown = hasEditor ? this.stop : stopOf(`${this.chapter} ${this.partShown}`);
    if (this.isFurther && hasEditor) {
      this.stopShown = undefined;
      keepDefaultTrack();
    }
    this.showHeading();
    dispatchEvent(new Event("kv-noted")); // the header's steps follow
    if (!hasEditor) return;
    this.editor?.resize(); // it may have been created while it was hidden
    this.$("kv-running").open(this.chapter, hasEverPassed(this.chapter) ? kept(this.chapter).text : "");
  }

  open() {
    super.open();
    goToUnwritten(this.editor);
    for (const one of this.experiments) one.open(this.about);
  }

  showTask() {
    const section = MYDB[this.chapter - 1] ? "../further/#inside-our-database" : "#build-it";
    const lesson = link(this.lesson + section, "", "Read the lesson");
    this.task.innerHTML = introductionOf(this.about.starter);
    this.task.append(element("p", "", "The top of the file says more. ", lesson));
  }

  sayEverywhere(text) {
    for (const one of [this, ...this.experiments]) one.say(text);
  }

  hear(news) {
    super.hear(news);
    if (news.told) this.$("kv-measure").say(`${news.told} …`);
    if (news.check) this.showCheck(news.check);
  }

  async check() {
    const { text, columns } = this.beginCheck();
    this.checks = [];
    try {
      const asked = { chapter: this.chapter, text, columns };
      this.showVerdict(await this.checker.ask("check", asked, (news) => this.say(news)));
      if (text !== this.editor.getValue()) this.withdrawPass();
      this.endCheck();
    } catch (error) {
      this.endCheck(error.message);
    }
  }

  stopChecks(why) {
    this.checker.stop(why);
  }

  /** Show one result, while the other checks still run. */
  showCheck(check) {
    this.checks.push(check);
    this.showSquares(this.checks);
    if (this.$(".kv-explained").hidden) this.explain(check.lines);
    const passed = this.checks.filter(({ outcome }) => outcome === "passed");
    this.say(`Checking … ${passed.length} of ${this.about.rules.length} pass so far.`);
    if (check.outcome === "passed") this.$("kv-running").run(this.checked);
  }

  forgetResults() {
    super.forgetResults();
    this.$("kv-running").sleep();
  }

  passed() {
    super.passed();
    const pictures = link(`${this.lesson}?mine`, "", "See your code in the lesson's pictures");
    const lab = link(`try/?stage=${this.chapter}&mine`, "kv-needs-width", "Run it in the lab");
    this.$(".kv-extras").prepend(goFurther(pictures, lab));
  }
}
