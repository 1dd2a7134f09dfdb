// <kv-exercise> for a project: it has a letter, and no solution.
import { element } from "../game/elements.js";
import { ROOT } from "../path.js";
import { link } from "../ways.js";
import { downloadWork, storageWarning } from "./backup.js";
import { DesignExercise } from "./design-exercise.js";
import { goToUnwritten } from "./editor.js";
import { button, setMain } from "./button.js";

/** Return the elements of another page of the site that match the `selector`. */
export async function taskFrom(address, selector) {
  const found = await fetch(new URL(address, ROOT)).catch(() => null);
  if (!found?.ok) return [element("p", "", "The task didn't load. Reload the page to try again.")];
  const page = new DOMParser().parseFromString(await found.text(), "text/html");
  for (const anchor of page.querySelectorAll(".headerlink")) anchor.remove();
  for (const one of page.links) one.href = new URL(one.getAttribute("href"), found.url);
  return page.querySelectorAll(selector);
}

export class ProjectExercise extends DesignExercise {
  get heading() {
    return [link("projects/", "", "All projects"), "Project"];
  }

  layOut() {
    super.layOut();
    this.giveUpButton.hidden = true;
    this.$(".kv-brief summary").textContent = "The letter";
  }

  open() {
    super.open();
    goToUnwritten(this.editor);
  }

  /** Show the letter without its last paragraph, which links to this page. */
  async showTask() {
    this.task.append(
      ...(await taskFrom(`letters/${this.about.folder}/`, "article > h1 ~ :not(p:last-of-type)")),
    );
  }

  passed() {
    super.passed();
    this.$(".kv-extras").replaceChildren(storageWarning());
    setMain(this.checkButton, !this.checked);
  }

  waysOn() {
    // On a later visit, the code may not be the one that passed.
    if (!this.checked) return ["This project has passed before. Check it again before you hand it in."];
    const said = element("b", "", "This project has passed. Is it homework? Then hand in the zip.");
    return [
      said,
      button("kv-main", "Download the zip", downloadWork),
      link("projects/", "kv-quiet", "The other projects"),
    ];
  }
}
