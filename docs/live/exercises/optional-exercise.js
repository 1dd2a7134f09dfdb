// <kv-exercise> for the finale's optional step, mydb-grows. It's no step of the path, and leads back to the finale.
import { element } from "../game/elements.js";
import { link } from "../ways.js";
import { MydbExercise } from "./mydb-exercise.js";

export class OptionalExercise extends MydbExercise {
  isFurther = true;
  words = { file: "the finale", day: "first bad day", back: "Back to the finale" };

  get labAddress() {
    return `try/?mydb=${this.chapter}`;
  }

  addLinksToParts() {} // no piece belongs to it

  waysOn() {
    const said = element("b", "", "From now on, the finale runs this file.");
    return [said, link(`${this.stop.address}#1-let-the-fuzzer-attack-it`, "kv-main", "Next: The fuzzer")];
  }
}
