// What happened in a cluster, in the time of the screen: messages fly in slow motion, and quiet stretches are short.

import { GOSSIP_PACE } from "./gossip.js";

const PACE = 420; // ms on the screen for each ms in the cluster, while a message is in flight
const IDLE_MS = 500; // longest time on the screen for a stretch without messages
const WAIT_MS = 1500; // the same, while a server waits for confirmations, or for its timer: readers see its clock run
const READ_MS = 1800; // shortest time for what somebody says
const LONGEST_MS = 4000; // longest film of one action, the first time. With elections, twice as long
const RUN_MS = 25000; // longest film of a whole run of the fuzzer
const START_MS = 600; // the beginning has this much of the film, so readers can go back to it
const SCENE_MS = 1200; // shortest time for what a reader did
export const FALL_MS = 700; // time for a lost message to fall

/** Return whether a message falls in the end: it's lost, or its cart is older than what the server has. */
export const falls = ({ lost, older }) => lost || older;

/** Return pairs: a time in the cluster, and when the screen shows it. `speed` is 2 for what readers have seen before. */
function timetable({ act, from_ms, frames, said, flights, receipts, gossip, timers }, begins, speed) {
  const kept = receipts.flatMap(({ begins, ends, confirmed }) => [begins, ends ?? begins, ...confirmed.map(({ t }) => t)]),
    moments = [from_ms, ...said.map(({ t }) => t), ...frames.map(({ t }) => t), ...flights.flatMap(({ sent, due }) => [sent, due]), ...kept],
    times = [...new Set(moments)].filter((t) => t >= from_ms).sort((a, b) => a - b),
    steps = times.slice(1).map((t, i) => {
      const before = times[i],
        moving = flights.some(({ sent, due }) => sent <= before && due >= t && t - sent < 20),
        waits = receipts.some(({ begins, ends }) => begins <= before && ends >= t) || timers?.some(({ due }) => Math.abs(t - due) < 5);
      if (gossip) return { before, t, takes: (t - before) * GOSSIP_PACE };
      return { before, t, takes: moving ? (t - before) * PACE : Math.min((t - before) * PACE, waits ? WAIT_MS : IDLE_MS) };
    });
  // What follows a bubble, or a step of a failure, takes longer if there's no time to read it.
  const aloud = said.filter((one, i) => one.aloud || (i && act.do === "run")).map(({ t }) => t);
  for (const [i, t] of aloud.entries()) {
    const during = steps.filter((step) => step.before >= t && step.t <= (aloud[i + 1] ?? Infinity)),
      length = during.reduce((sum, { takes }) => sum + takes, 0);
    if (length && length < READ_MS) for (const step of during) step.takes *= READ_MS / length;
  }
  const all = steps.reduce((sum, { takes }) => sum + takes, 0),
    longest = timers ? 2 * LONGEST_MS : LONGEST_MS,
    pace = Math.min(1, (act.do === "run" ? RUN_MS : longest) / all) / speed,
    table = [[from_ms, begins]];
  for (const { t, takes } of steps) table.push([t, table.at(-1)[1] + takes * pace]);
  return table;
}

/** Scenes, one after the other. Each is what followed from one action. All times that Film takes are on the screen. */
export class Film {
  scenes = [];
  length = 0;
  heard = new Set(); // what was said in each scene. The second time, it goes twice as fast

  constructor(scenes) {
    for (const scene of scenes) this.append(scene);
    const last = this.scenes.at(-1).said.findLast(({ aloud }) => aloud);
    if (last) this.length = Math.max(this.length, Math.min(last.from + READ_MS, this.scenes.at(-1).begins + LONGEST_MS));
  }

  append(scene) {
    const begins = this.length,
      { act } = scene,
      words = act.do + scene.said.map(({ aloud }) => aloud?.replace(/n\d/g, "") ?? ""), // another server is nothing new
      table = timetable(scene, begins, this.heard.has(words) ? 2 : 1),
      earlier = (t) => begins - (scene.from_ms - t) * PACE, // in flight since the scene before
      reached = (t) => table.find(([at]) => at === t)?.[1] ?? earlier(t),
      left = (t) => table.findLast(([at]) => at === t)?.[1] ?? earlier(t);
    this.heard.add(words);
    this.scenes.push({
      act,
      begins,
      gossip: scene.gossip,
      timers: scene.timers,
      next: scene.next,
      table,
      frames: scene.frames.map((value) => ({ from: reached(value.t), value })),
      said: scene.said.map((one) => ({ ...one, from: reached(one.t) })),
      receipts: scene.receipts.map((one) => ({
        ...one,
        from: reached(one.begins),
        to: one.ends === null ? Infinity : reached(one.ends),
        confirmed: one.confirmed.map(({ t, by }) => ({ by, from: reached(t) })).sort((a, b) => a.from - b.from),
      })),
      flights: scene.flights.map((flight) => ({ ...flight, leaves: left(flight.sent), lands: reached(flight.due) })),
    });
    const lastFall = Math.max(0, ...scene.flights.filter(falls).map(({ due }) => reached(due) + FALL_MS));
    this.length = act.do === "begin" ? START_MS : Math.max(table.at(-1)[1], lastFall, begins + SCENE_MS);
  }

  /** Drop everything after this moment. */
  cut(at) {
    while (this.scenes.at(-1).begins > at) this.scenes.pop();
    const last = this.scenes.at(-1);
    for (const part of ["frames", "said"]) last[part] = last[part].filter((one, i) => !i || one.from <= at);
    last.flights = last.flights.filter((flight) => flight.lands <= at);
    last.receipts = last.receipts.filter((one) => one.to <= at);
    this.length = at;
  }

  /** Return whether anything still happens after this moment. */
  goesOn(at) {
    return this.scenes.some(({ frames, flights }) => frames.some(({ from }) => from > at) || flights.some(({ lands }) => lands > at));
  }

  sceneAt(at) {
    return this.scenes.findLast(({ begins }) => begins <= at) ?? this.scenes[0];
  }

  /** Return the cluster's time at this moment. */
  clusterTime(at) {
    const { table } = this.sceneAt(at),
      i = table.findLastIndex(([, on]) => on <= at),
      [t, on] = table[Math.max(0, i)],
      [next, then] = table[i + 1] ?? [t, on];
    return t + ((next - t) * (at - on)) / (then - on || 1);
  }

  /** Return the cluster's time of the gossip, and when its scene ends. The gossip goes on after that. */
  gossipTime(at) {
    const [end, on] = this.sceneAt(at).table.at(-1);
    return [at > on ? end + (at - on) / GOSSIP_PACE : this.clusterTime(at), end];
  }

  /** Return when each sentence begins. */
  get sentences() {
    return this.scenes.flatMap(({ said }) => said.map(({ from }) => from));
  }
}
