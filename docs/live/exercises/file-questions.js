// Questions about the reader's own file. Python finds them and has all their words (kvlab/web/design_checks.py).
import { element } from "../game/elements.js";
import { button } from "./button.js";
import { Debugger, sentence } from "./debugger/debugger.js";

export class FileQuestions {
  element = Object.assign(element("section", "kv-file-questions"), {
    ariaLabel: "Questions about your file",
  });
  guesses = [];

  /**
   * The `checker` works on this `design`, until the `signal` ends that. `again` begins with other questions, and
   * `showLine` brings a line of the editor into view. With milestones to ask `about`, there is only one question.
   */
  constructor({ checker, design, file, about, seed, signal, again, showLine }) {
    Object.assign(this, { checker, file, signal, again, showLine });
    const search = (isFirst) => checker.finish("questions", { design, about, seed, isFirst }, { signal });
    this.first = search(true);
    this.all = about.length ? this.first : this.first.then(() => search(false)); // while the reader thinks about the first
    this.all.catch(() => {}); // `show` says why, if the reader gets that far
  }

  async show(number) {
    const waiting = Object.assign(element("progress"), { ariaLabel: "Searching" });
    this.fill(
      `Question ${number + 1}`,
      element("p", "", "kvlab is trying changes on a copy of your file …"),
      waiting,
    );
    try {
      const early = await this.first;
      const found = early.questions[number] ? early : await this.all;
      if (found.questions[number]) this.ask(found, number);
      else this.fill("No question", element("p", "", found.shortage));
    } catch (error) {
      if (!this.signal.aborted) this.fill("No question", element("p", "", error.message));
    }
  }

  fill(title, ...parts) {
    const head = Object.assign(element("h2", "", title), { tabIndex: -1 });
    const hadFocus =
      this.element.contains(document.activeElement) || document.activeElement === document.body;
    this.element.replaceChildren(head, ...parts);
    if (!hadFocus) return;
    head.focus({ preventScroll: true });
    this.element.scrollIntoView({ block: "nearest" });
  }

  ask(found, number) {
    const question = found.questions[number];
    if (question.line) this.showLine(question.line);
    const change = question.change.flatMap(([words, code]) => [
      element("p", "", words),
      element("pre", "", code),
    ]);
    const choices = question.choices.map((choice, place) =>
      button("kv-reset", choice, () => answers.replaceWith(this.drawVerdict(found, number, place))),
    );
    const answers = element("div", "kv-guess-row", ...choices);
    const finePrint = element(
      "details",
      "",
      element("summary", "", "The fine print"),
      sentence("p", "", found.setting),
    );
    this.fill(
      found.count > 1 ? `Question ${number + 1} of ${found.count}` : "A question about your file",
      number === 0 || !question.scenario
        ? element("p", "kv-so-far", question.scenario ? found.intro : found.shortage)
        : "",
      ...change,
      sentence("p", "", question.story),
      sentence("p", "kv-asked", question.question),
      answers,
      question.scenario ? finePrint : "",
    );
  }

  drawVerdict({ questions, count }, number, guess) {
    const question = questions[number];
    this.guesses[number] = guess === question.right;
    const verdict = Object.assign(element("p", "kv-guessed", question.verdicts[guess]), { tabIndex: -1 });
    verdict.dataset.outcome = this.guesses[number] ? "passed" : "failed";
    const room = element("div");
    const ways = element("div", "kv-guess-row");
    if (question.scenario) ways.append(button("kv-reset", "Watch the run", () => this.watch(question, room)));
    if (number + 1 < count) ways.append(button("kv-reset", "Next question", () => this.show(number + 1)));
    else if (count > 1)
      ways.append(
        button("kv-reset", "Three more", this.again),
        `${this.guesses.filter(Boolean).length} of ${count} right.`,
      );
    queueMicrotask(() => verdict.focus({ preventScroll: true }));
    const reason = element("ul", "kv-reason", ...question.reason.map((step) => sentence("li", "", step)));
    return element("div", "", verdict, reason, ways, room);
  }

  /** The run has its own lines, because the editor keeps the unchanged file. */
  async watch({ text, scenario, headline }, room) {
    const { engine } = this.checker;
    room.replaceChildren(element("p", "", "Recording the run …"));
    const asking = engine.ask("debugger", "replay", { file: this.file, text, scenario });
    const { run, problem } = await asking.catch(({ message }) => ({ problem: message }));
    room.replaceChildren(problem ? element("p", "", problem) : "");
    if (problem) return;
    new Debugger({ engine }).open(room, { ...run, headline }, text);
    room.querySelector(".kv-run-top").scrollIntoView({ block: "nearest" });
  }
}
