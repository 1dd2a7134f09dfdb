// The finale (kvlab/web/finale.py): the fuzzer attacks the reader's database, a shop runs on it, and it gets a card.
// The reader's code may hang Python. So it runs only when they press a button, and in a worker that the page can end.
import { Debugger } from "./debugger/debugger.js";
import { handOver } from "./debugger/handover.js";
import "./own-cluster.js";
import { BadDays } from "./bad-days.js";
import { showCard } from "./card.js";
import { GROWS, MYDB_STEPS } from "../chapters.js";
import { Engine } from "../engine/engine.js";
import { ownFile } from "../mydb.js";
import { megabytes } from "../text.js";
import { buildKey, track } from "../track.js";
import { link } from "../ways.js";
import { isDone, note, ownCode } from "../work.js";

const CHAPTER = 9, EDITOR = `../exercises/?chapter=${buildKey(CHAPTER)}`;
const place = (name) => document.querySelector(`[data-finale=${name}]`);

/** Return the reader's newest finished file, as `newest_step` in kvlab/course/finale does. */
const newestFile = () => (isDone(GROWS, "build") && ownFile(MYDB_STEPS.length)) || ownFile(CHAPTER);

/** Return what the reader has built: the `text` and `key` of that file, their `pieces`, or nothing. Of both, their track decides. */
function built() {
  const file = newestFile(), pieces = ownCode(CHAPTER)?.pieces;
  if (file && !(pieces && track() === "pieces")) return { text: file.text, key: file.key };
  return pieces && track() !== "mydb" ? { pieces } : undefined;
}

/** Put a button here that runs `work`, with a line for its news and room for its result. */
function offer(where, label, work) {
  where.innerHTML = `<div class="kv-controls"><button type="button" class="kv-main">${label}</button>
    <button type="button" class="kv-reset" hidden>Stop</button></div>
    <p class="kv-verdict" role="status"></p><div class="kv-room"></div>`;
  const [start, stop] = where.querySelectorAll("button"), room = where.querySelector(".kv-room"), engine = new Engine({});
  const say = (text) => (where.querySelector(".kv-verdict").textContent = text);
  let name; // of the object in Python, which knows the file's step
  const ask = async (method, details) => {
    const answer = await engine.ask(name, method, details);
    if (answer.problem) throw new Error(answer.problem);
    return answer;
  };
  engine.watch(({ state, loaded, total }) => {
    if (state === "loading" && total) say(`Loading Python: ${megabytes(loaded)} of ${megabytes(total)} MB`);
  });
  stop.addEventListener("click", () => engine.end("You stopped it."));
  start.addEventListener("click", async () => {
    [start.disabled, stop.hidden] = [true, false];
    room.replaceChildren();
    say("Your database is starting …");
    try {
      const { key, ...mine } = built();
      name = key ? `finale/${key}` : "finale";
      await work({ ask, say, room, engine, name, key, mine });
    } catch ({ message }) {
      say(message);
    }
    [start.disabled, stop.hidden] = [false, true];
  });
}

async function attack({ ask, say, room, engine, key, mine }) {
  showNoCard();
  const { file } = await ask("start", mine);
  say(`The fuzzer attacks your ${file ?? "pieces"}. That can take a few minutes.`);
  const badDays = new BadDays(room);
  for (let isOver = false; !isOver; ) {
    const answer = await ask("attack", { with_film: badDays.wantsFilm });
    if (answer.headline) {
      say(answer.run ? "The fuzzer has found a bad day that your database doesn't survive." : answer.headline);
      room.replaceChildren();
      showFailure(room, answer, { engine, key, text: mine.text });
      return;
    }
    badDays.show(answer);
    isOver = answer.is_over;
  }
  if (file) say("For the card, your file now gets a new disk, a sixth server and a delete …");
  const card = await ask("card");
  note(CHAPTER, "finale");
  await showCard(card);
  say(`✓ Your database has survived ${card.days} bad days. That's no proof, because other days exist. Its card is below.`);
}

/** Draw the `run`, with a link that opens it in the editor. Pieces only have a `diagram`. */
function showFailure(room, { run, scenario, diagram }, { engine, key, text }) {
  if (run) {
    room.innerHTML = `<p><a href="../exercises/?chapter=${key}">Fix it in your file</a>, and attack again.</p>`;
    room.querySelector("a").addEventListener("click", () => handOver(key, scenario));
    new Debugger({ engine }).open(room, run, text);
  } else if (diagram) {
    room.append(Object.assign(document.createElement("pre"), { className: "kv-explained", tabIndex: 0, textContent: diagram }));
  }
}

function showNoCard() {
  place("card").innerHTML = "<p>Your card appears here when your database has survived the attack.</p>";
}

async function openShop({ ask, say, room, engine, name, mine }) {
  await ask("save", mine);
  const picture = document.createElement("kv-own-cluster");
  Object.assign(picture, { name, first: await ask("begin"), engine });
  say("");
  room.append(picture);
}

/** Offer the optional step. It's the main action until it has passed, or the reader has gone on without it. */
function offerToGrow() {
  const hasPassed = isDone(GROWS, "build"), isNext = !hasPassed && !isDone(CHAPTER, "finale") && track() === "mydb";
  const open = link(`exercises/?chapter=${GROWS}`, isNext ? "kv-main" : "kv-reset", "Let Plum grow");
  place("grows").classList.add("kv-ways");
  place("grows").replaceChildren(open, hasPassed ? "✓ Your file has passed." : "");
}

offerToGrow();
const mine = built();
if (ownCode(CHAPTER)) document.querySelector("[data-parts]").closest("details").open = true;
if (mine) {
  offer(place("attack"), "Attack my database", attack);
  showNoCard();
  if (!mine.pieces) offer(place("shop"), "Open the shop", openShop);
} else {
  place("attack").innerHTML = `<p>This browser has no file of yours for chapter 9 yet. <a href="${EDITOR}">Write it</a>, and come back.
    Until then, the picture below runs kvlab's database.</p>`;
}
