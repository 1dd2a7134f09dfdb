// The calls of one of the reader's methods. Python pages the list, and moves the slider to the chosen call.
import { element } from "../../game/elements.js";
import { button } from "../button.js";

export class CallList {
  select = Object.assign(element("select"), { ariaLabel: "Method" });
  list = Object.assign(element("div", "kv-listing"), { role: "group", ariaLabel: "Calls", hidden: true });
  element = element(
    "details",
    "kv-calls kv-recorded",
    element("summary", "", "The calls of your methods"),
    this.select,
    this.list,
  );

  /** `owner` is the Debugger. */
  constructor(owner) {
    this.owner = owner;
    this.select.addEventListener("change", () => this.load());
    this.element.addEventListener("toggle", () => this.element.open && this.list.hidden && this.load());
  }

  /** Offer the methods of a view. The list stays while it's the same run. */
  offer({ id, methods }) {
    if (id && id === this.run) return;
    this.run = id;
    this.select.replaceChildren(
      ...methods.map(({ name, line, calls }) => new Option(`${name}: ${calls}`, line)),
    );
    this.list.hidden = true;
    this.element.open = false;
  }

  async open(method) {
    this.select.value = method.line;
    this.list.hidden = false;
    this.element.open = true;
    await this.load();
    this.owner.reveal(this.element);
  }

  async load() {
    const { owner } = this;
    const { view, frame } = owner;
    try {
      const menu = await owner.ask("calls", { line: Number(this.select.value), step: frame.step });
      if (view === owner.view) this.show(menu);
    } catch (error) {
      owner.showTrouble(error);
    }
  }

  choose(offer) {
    const { owner } = this;
    const { view } = owner;
    return owner.ask("choose", { offer }).then(
      ({ menu, run }) => {
        if (run) return owner.rearrange(view, run);
        if (view !== owner.view) return;
        this.show(menu);
        this.list.querySelector("button")?.focus();
      },
      (error) => owner.showTrouble(error),
    );
  }

  show({ title, offers, main }) {
    const entries = offers.map(({ id, label }) => button("", label.trim(), () => this.choose(id)));
    this.list.hidden = false;
    this.list.replaceChildren(element("div", "kv-listing-title", title), ...entries);
    this.list.scrollTop =
      (entries[offers.findIndex(({ id }) => id === main)]?.offsetTop ?? 0) - this.list.clientHeight / 2;
  }
}
