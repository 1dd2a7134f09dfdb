// The finale (kvlab/web/finale.py): the fuzzer attacks the reader's database, a shop runs on it, and it gets a card.
// The reader's code may hang Python. So it runs only when they press a button, and in a worker that the page can end.
import { Debugger } from "./debugger/debugger.js";
import { handOver } from "./debugger/handover.js";
import "./own-cluster.js";
import { BadDays } from "./bad-days.js";
import { drawCard } from "./card.js";
import { resultOf } from "./load/stored-challenge.js";
import { cardOf, dropCard, hasCard, isCardSaved, keepCard } from "./stored-card.js";
import { ABOUT_OPTIONAL, OPTIONAL_STEPS } from "../chapters.js";
import { Engine } from "../engine/engine.js";
import { element } from "../game/elements.js";
import { newestFile, stepsIn } from "../mydb.js";
import { megabytes } from "../text.js";
import { buildKey, track } from "../track.js";
import { link } from "../ways.js";
import { hasChangedSincePass, isDone, note, ownCode } from "../work.js";

const CHAPTER = 9, EDITOR = `../exercises/?chapter=${buildKey(CHAPTER)}`;
const STOPPED = "You stopped it.";
const FOUND = "The fuzzer has found a bad day that your database doesn't survive.";
const NEWER_RESULT = "After your next whole attack, the card also shows how few servers you need on Black Friday.";
const place = (name) => document.querySelector(`[data-finale=${name}]`);

/** Return what the reader has built: the `text` and `key` of that file, their `pieces`, or nothing. Of both, their track decides. */
function built() {
  const file = newestFile(), pieces = ownCode(CHAPTER)?.pieces;
  if (file && !(pieces && track() === "pieces")) return { text: file.text, key: file.key };
  return pieces && track() !== "mydb" ? { pieces } : undefined;
}

/** Return the DayAttempt with which exactly this code has got through the open challenge, if it has. */
function fewestOf(code) {
  const last = code?.text && resultOf(code.text)?.last;
  return last?.is_through ? last : undefined;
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
  stop.addEventListener("click", () => engine.end(STOPPED));
  start.addEventListener("click", async () => {
    [start.disabled, stop.hidden] = [true, false];
    room.replaceChildren();
    say("Your database is starting …");
    try {
      const code = built(), { key, ...mine } = code;
      name = key ? ["finale", ...stepsIn(key)].join("/") : "finale";
      await work({ ask, say, room, engine, name, code, mine });
    } catch ({ message }) {
      say(message);
    }
    [start.disabled, stop.hidden] = [false, true];
  });
}

const survived = ({ days }) => `Your database has survived ${days} bad ${days === 1 ? "day" : "days"}.`;

async function attack({ ask, say, room, engine, code, mine }) {
  let soFar = "There is no card: the attack ended before your database had survived a bad day.";
  function keep(card) {
    if (!card.problem) keepCard(code, card);
    const which = cardOf(code)?.days > card.days ? "The card of an earlier, longer attack" : "Its card";
    soFar = card.problem ?? `${survived(card)} ${which} is below.`;
  }
  let badDays;
  try {
    const { file } = await ask("start", { ...mine, fewest: fewestOf(code) });
    say(`The fuzzer attacks your ${file ?? "pieces"}. That can take a few minutes. Stop gives you the card for the days so far.`);
    badDays = new BadDays(room);
    let answer;
    do {
      answer = await ask("attack", { with_film: badDays.wantsFilm });
      if (answer.has_failed) {
        dropCard(code);
        soFar = `${FOUND} So there is no card. Attack again to see that day.`;
        return await explainFailure({ ask, say, room, engine, code });
      }
      badDays.show(answer);
      keep(answer.card);
    } while (!answer.is_over);
    if (answer.card.problem) {
      dropCard(code);
      return say(soFar);
    }
    note(CHAPTER, "finale");
    for (const [done, group] of answer.groups.entries()) {
      say(`${survived(answer)} Now the checks for badge ${done + 1} of ${answer.groups.length}: ${group}.`);
      badDays.showWaiting();
      keep(await ask("try_group", { group }));
    }
    say(`✓ ${survived(answer)} That's no proof, because other days exist. Its card is below.`);
  } catch (error) {
    if (error.message !== STOPPED) throw error;
    say(`${STOPPED} ${soFar}`);
  } finally {
    badDays?.endWaiting();
    await showCard();
  }
}

async function explainFailure({ ask, say, room, engine, code }) {
  showCard();
  say("A run fails. The fuzzer makes it smaller, so it's easier to read …");
  room.innerHTML = '<progress aria-label="The fuzzer is working"></progress>';
  const failure = await ask("failure").finally(() => room.replaceChildren());
  say(failure.run ? FOUND : failure.headline);
  showFailure(room, failure, { engine, ...code });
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

let newestDrawing;

/** Show the card of the reader's code as it is now, or say why there is none. */
async function showCard() {
  const card = cardOf(built()), drawing = card && drawCard(card).catch(() => null); // a stored picture may be damaged
  newestDrawing = drawing;
  const elements = await drawing;
  if (drawing !== newestDrawing) return;
  if (elements) {
    place("card").replaceChildren(...elements);
    if (fewestOf(built()) && !card.fewest_servers) place("card").append(element("p", "", NEWER_RESULT));
    if (!isCardSaved()) place("card").append(element("p", "", "This browser can't store your card. Download it before you leave."));
  } else if (!card && hasCard()) {
    place("card").innerHTML = "<p>Your code has changed since your last card. Attack it again for a new one.</p>";
  } else {
    place("card").innerHTML = "<p>Your card appears here when your database has survived the attack, or when you stop it.</p>";
  }
}

/** Call `show` now, and when the reader may have worked in another tab, or comes back from the editor. */
function keepCurrent(show) {
  show();
  addEventListener("storage", show);
  addEventListener("pageshow", ({ persisted }) => persisted && show());
}

async function openShop({ ask, say, room, engine, name, mine }) {
  await ask("save", mine);
  const picture = document.createElement("kv-own-cluster");
  Object.assign(picture, { name, first: await ask("begin"), engine });
  say("");
  room.append(picture);
}

/** Offer the optional steps. The first that hasn't passed is the main action, unless the reader has gone on without it. */
function offerOptionalSteps() {
  const isBuilding = !isDone(CHAPTER, "finale") && track() === "mydb";
  const next = isBuilding && OPTIONAL_STEPS.find((key) => !isDone(key, "build"));
  for (const key of OPTIONAL_STEPS) {
    const open = link(`exercises/?chapter=${key}`, key === next ? "kv-main" : "kv-reset", ABOUT_OPTIONAL[key].finaleButton);
    const passed = isDone(key, "build") ? "✓ Your file has passed." : "";
    place(key).replaceChildren(element("div", "kv-ways", open, hasChangedSincePass(key) ? "Your file has changed since it passed." : passed));
  }
}

keepCurrent(offerOptionalSteps);
const mine = built();
if (ownCode(CHAPTER)) document.querySelector("[data-parts]").closest("details").open = true;
if (mine) {
  offer(place("attack"), "Attack my database", attack);
  keepCurrent(showCard);
  if (!mine.pieces) offer(place("shop"), "Open the shop", openShop);
} else {
  place("attack").innerHTML = `<p>This browser has no file of yours for chapter 9 yet. <a href="${EDITOR}">Write it</a>, and come back.
    Until then, the picture below runs kvlab's database.</p>`;
}
