// <kv-earlier>: the versions of a piece, a design or a scenario that the page has replaced, and a button that brings one back.
import { earlier, NO_ROOM, replace } from "../work.js";

const when = new Intl.DateTimeFormat("en", { month: "short", day: "numeric", hour: "numeric", minute: "2-digit" });

function label({ text, why, at }) {
  const lines = text.trimEnd().split("\n").length;
  return [`Before ${why}`, at && when.format(at), `${lines} ${lines === 1 ? "line" : "lines"}`].filter(Boolean).join(" · ");
}

class Earlier extends HTMLElement {
  relist = () => this.list(); // one listener, however often it's opened

  /**
   * Look after one `field` of a chapter's work, `text` or `scenario`, which the reader calls their `name`.
   * `now()` returns what the editor has, `show(text, version)` changes that, and `say(text)` talks to the reader.
   */
  open({ chapter, field, name, starter, place, now, show, say }) {
    Object.assign(this, { chapter, field, starter, place, now, show, say });
    this.innerHTML = `<button type="button" class="kv-quiet kv-back">Bring my ${name} back</button>
      <select aria-label="Earlier versions of your ${name}"></select>`;
    this.choice = this.querySelector("select");
    this.querySelector("button").addEventListener("click", () => {
      const version = this.versions[this.choice.selectedIndex];
      if (this.replace(version.text, "you went back", this.starter, version)) say(`Your ${name} is back.`);
    });
    for (const event of ["storage", "pageshow"]) addEventListener(event, this.relist);
    this.list();
  }

  /** Offer each version that isn't in the editor, the latest first. */
  list() {
    const known = [this.starter, this.now()];
    this.versions = earlier(this.chapter).filter(({ field, text }) => field === this.field && !known.includes(text)).reverse();
    this.choice.replaceChildren(...this.versions.map((version) => new Option(label(version))));
    this.hidden = !this.versions.length;
    this.choice.hidden = this.versions.length < 2;
  }

  /** Put a text into the editor, and keep the one that was there, unless it's the `starter`. Return whether that worked. */
  replace(text, why, starter = this.starter, version = {}) {
    const done = replace(this.chapter, { [this.field]: text, ...this.place }, why, starter);
    if (done) this.show(text, version);
    else this.say(NO_ROOM);
    this.list();
    return done;
  }
}
customElements.define("kv-earlier", Earlier);
