// The buttons that offer questions about the reader's own file. file-questions.js asks them.
import { element } from "../game/elements.js";
import { button } from "./button.js";
import { FileQuestions } from "./file-questions.js";
import { drawSkipped } from "./milestones.js";

export class QuestionOffers {
  seed = 0;
  searching = new AbortController();

  /** `page` is the MydbExercise. */
  constructor(page) {
    this.page = page;
  }

  /** Return the list of skipped milestones. If one is easy to get wrong, a button offers a question about it. */
  withSkipped(skipped, text) {
    const list = drawSkipped(skipped);
    if (!skipped.pitfall) return list;
    const offer = this.offer("A question about it", text, [skipped.pitfall.name]);
    offer.prepend(`${skipped.pitfall.sentence} `);
    list.append(offer);
    return list;
  }

  /** Return a button for questions about this text. It has passed, or at least the milestones `about`. */
  offer(label, text, about = []) {
    const place = element("div", "kv-about-mine");
    place.append(button("kv-reset", label, () => this.ask(place, text, about)));
    return place;
  }

  /** Put questions into this place. Each time, they are other ones. */
  ask(place, text, about) {
    const { page } = this;
    if (page.checking) return;
    if (place.closest(".kv-after")) page.makeRoomForRun();
    this.seed += 1;
    const questions = new FileQuestions({
      checker: page.checker,
      design: { chapter: page.chapter, text, earlier: page.history.earlier },
      file: page.about.file,
      about,
      seed: this.seed,
      signal: this.searching.signal,
      again: () => this.ask(place, text, about),
      showLine: (line) => text === page.editor.getValue() && page.editor.scrollToLine(line - 1, true),
    });
    place.replaceChildren(questions.element);
    questions.show(0);
    questions.element.firstChild.focus();
  }

  /** End all searches, and remove the offers and their questions. */
  withdraw() {
    this.searching.abort();
    this.searching = new AbortController();
    for (const offer of this.page.querySelectorAll(".kv-about-mine")) offer.remove();
  }
}
