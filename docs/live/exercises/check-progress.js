// Draws what a design's checks are doing now, and for how long they have run.
import { element } from "../game/elements.js";
import { marked } from "../text.js";

const OUTDATED = "These checks are for the code before your last change. Press Check for your new code.";

export class CheckProgress {
  label = element("b");
  clock = element("span");
  bar = Object.assign(element("progress"), { ariaLabel: "This check so far" });
  rule = element("p", "kv-progress-rule");
  outdated = element("p", "kv-run-note", OUTDATED);
  element = element("div", "kv-check-progress");

  /** Follow this DesignCheck. The seconds go on even if Python says nothing. */
  open(check) {
    this.close();
    this.element.append(element("div", "", this.label, this.clock), this.bar, this.rule, this.outdated);
    const tick = () => {
      this.clock.textContent = `${Math.floor(check.seconds)} s`;
    };
    this.timer = setInterval(tick, 500);
    tick();
    this.show(check.progress);
    this.showOutdated(false);
  }

  show({ label, rule, runs, runsDone, unit }) {
    this.label.textContent = runs > 1 ? `${label} (${runsDone} of ${runs} ${unit} done)` : label;
    this.rule.innerHTML = marked(rule);
    this.bar.hidden = runs === 1;
    this.bar.value = runsDone / runs;
  }

  showOutdated(isOutdated) {
    this.outdated.hidden = !isOutdated;
  }

  close() {
    clearInterval(this.timer);
    this.element.replaceChildren();
  }
}
