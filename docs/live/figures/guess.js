// <kv-guess>: a question of the lesson. The reader chooses an answer, and then sees in a film what really happens.
import { screen } from "./film.js";
import { escapeHtml, marked } from "../text.js";
import { link } from "../ways.js";
import { guessed, keepGuess } from "../work.js";

class KvGuess extends HTMLElement {
  connectedCallback() {
    if (this.buttons) return;
    this.classList.add("kv-figure");
    const { text, choices } = this.recorded;
    this.innerHTML = `<p class="kv-task">${marked(text)}</p>
      <div class="kv-choices">${choices.map((choice) => `<button type="button" class="kv-reset" aria-pressed="false">${escapeHtml(choice)}</button>`).join("")}</div>
      <p class="kv-said" role="status">What's your guess?</p>`;
    this.buttons = [...this.querySelectorAll("button")];
    this.film = screen({ ...this.recorded.film, plays: false });
    this.lastElementChild.before(this.film);
    this.film.seek(0); // how it is when the question is asked
    this.film.inert = true; // nothing in it can be pressed, and the answer is also in words
    this.film.addEventListener("kv-rest", () => {
      if (!this.chosen) return;
      this.tell();
      if (this.contains(document.activeElement)) this.lastElementChild.scrollIntoView({ block: "nearest" });
    });
    for (const button of this.buttons) button.addEventListener("click", () => this.choose(button));
    const earlier = this.buttons.find((button) => button.textContent === guessed(this.chapter));
    if (!earlier) return;
    this.press(earlier);
    this.tell();
  }

  press(chosen) {
    this.chosen = chosen.textContent;
    this.guess ??= guessed(this.chapter) ?? this.chosen; // only the first choice is a guess
    for (const button of this.buttons) button.setAttribute("aria-pressed", String(button === chosen));
  }

  /** Let the cluster answer. */
  choose(chosen) {
    this.press(chosen);
    if (guessed(this.chapter) === null) keepGuess(this.chapter, this.guess);
    this.lastElementChild.textContent = "Let's see …";
    this.film.playFrom(0);
  }

  /** Say what happened, and whether the reader expected it. */
  tell() {
    const { answer, told } = this.recorded;
    let said = this.guess === answer ? "You knew it" : "Surprised? The answer";
    if (this.chosen !== this.guess) said = `Your guess was: ${escapeHtml(this.guess)}. The answer`;
    for (const button of this.buttons) button.classList.toggle("kv-right", button.textContent === answer);
    this.lastElementChild.innerHTML = `<b>${said}: ${escapeHtml(answer)}.</b> ${told.map(marked).join(" ")} `;
    const optional = Object.assign(document.createElement("span"), { className: "kv-optional" });
    optional.append("Optional: ", link(`exercises/?chapter=${this.chapter}#predict`, "kv-quiet", "Guess 4 more"));
    this.lastElementChild.append(optional);
  }
}
customElements.define("kv-guess", KvGuess);

/** Replace the question of a lesson. If anything fails, its text stays. */
export async function askIn(place) {
  const response = await fetch(new URL(`guesses/${place.dataset.guess}.json`, import.meta.url));
  if (!response.ok) throw new Error(`there is no question for chapter ${place.dataset.guess}`);
  const element = document.createElement("kv-guess");
  element.chapter = place.dataset.guess;
  element.recorded = await response.json();
  place.replaceChildren(element);
}
