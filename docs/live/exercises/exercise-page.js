// Opens the exercise that the page's address names.
import { buildKey } from "../track.js";
import { MYDB } from "../chapters.js";
import { way } from "../path.js";
import { EXERCISES } from "../work.js";
import { Exercise, opensEditor } from "./exercise.js";
import { MydbExercise } from "./mydb-exercise.js";

const asked = new URLSearchParams(location.search).get("chapter");
const chapter = EXERCISES.find((key) => key === asked || key === Number(asked)) ?? (opensEditor() ? buildKey(way().here.chapter) : 1);

customElements.define("kv-exercise", MYDB.includes(chapter) ? MydbExercise : Exercise);
const exercise = Object.assign(document.createElement("kv-exercise"), { chapter, className: "kv-figure" });
document.querySelector("[data-exercise]").replaceChildren(exercise);
