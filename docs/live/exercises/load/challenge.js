// The open challenge of mydb-load: how few servers get a text through a busy day? See fewest_servers.py in kvlab/course/finale.
import { element } from "../../game/elements.js";
import { button } from "../button.js";
import { hasPassed, keepPassed, resultOf } from "./stored-challenge.js";

const START = "Find my fewest servers";
const COLUMNS = ["servers", "p99", "messages for each request"];

function header(text, scope) {
  return Object.assign(element("th", "", text), { scope });
}

function drawRow(name, attempt, servers = `${attempt.servers}`) {
  const numbers = attempt?.is_through
    ? [`${Math.round(attempt.p99_ms)} ms`, attempt.messages_per_request.toFixed(1)]
    : ["?", "?"];
  return element(
    "tr",
    "",
    header(name, "row"),
    ...[servers, ...numbers].map((one) => element("td", "", one)),
  );
}

/** Return the table. `yours` is the last attempt of a search, if there is one. */
function drawTable(yours, ours) {
  const withoutSuccess = yours ? `over ${yours.servers}` : "?";
  const rows = [
    drawRow("your file", yours, yours?.is_through ? undefined : withoutSuccess),
    ...Object.entries(ours).map(([name, attempt]) => drawRow(name, attempt)),
  ];
  const titles = element("tr", "", header("file", "col"), ...COLUMNS.map((name) => header(name, "col")));
  return element("table", "kv-fewest", element("thead", "", titles), element("tbody", "", ...rows));
}

function whyNot({ servers, period, problem, losses = "" }) {
  const why = problem
    ? `the day ended during “${period}”. ${problem}`
    : `too many customers were lost. ${losses}`;
  return `With ${servers} servers, ${why}`;
}

function inWords({ last, before }) {
  if (!last.is_through) return `No cluster of up to ${last.servers} servers gets through. ${whyNot(last)}`;
  const smaller = before ? whyNot(before) : "No smaller cluster is tried.";
  return `Your file gets through the day with ${last.servers} servers. ${smaller}`;
}

export class Challenge {
  said = Object.assign(element("p", "kv-challenge-said"), { role: "status", tabIndex: -1 });
  bar = Object.assign(element("progress"), { hidden: true, ariaLabel: "The day so far" });
  period = element("span");
  table = element("div");
  button = button(
    "kv-reset",
    START,
    ({ detail }) => detail < 2 && (this.searching ? this.stop() : this.search()),
  );
  searching = null; // an AbortController

  /** `about` is from kvlab/web/publish/challenge_rules.py. `simulateDay(servers, options)` returns how that day ends for the `text`. */
  constructor(about, text, simulateDay) {
    Object.assign(this, { about, text, simulateDay });
    this.element = element(
      "section",
      "kv-challenge",
      element("h2", "", "How few servers can you do it with?"),
      element("p", "", `This challenge has no points. ${about.rules}`),
      element("div", "kv-load-controls", this.button, this.bar, this.period),
      this.said,
      this.table,
    );
    this.button.disabled = !hasPassed(text);
    this.showResult(
      hasPassed(text)
        ? `kvlab tries ${about.sizes[0]} servers, and then one more each time. That can take minutes.`
        : "Press Check first. The challenge is for a file that passes all checks.",
    );
  }

  takeFocus() {
    const canStart = !this.button.hidden && !this.button.disabled;
    (canStart ? this.button : this.said).focus({ preventScroll: true });
  }

  showResult(otherwise) {
    const result = resultOf(this.text);
    this.said.textContent = result ? inWords(result) : otherwise;
    this.table.replaceChildren(drawTable(result?.last, this.about.ours));
    this.button.hidden = Boolean(result); // the day is always the same
  }

  setSearching(searching) {
    this.searching = searching;
    this.button.textContent = searching ? "Stop" : START;
    this.bar.hidden = !searching;
    this.period.textContent = "";
  }

  stop() {
    this.searching?.abort(new Error("You stopped it, so there is no result."));
  }

  async search() {
    this.setSearching(new AbortController());
    try {
      const result = await this.tryEachSize(this.searching.signal);
      keepPassed(this.text, result);
      if (document.activeElement === this.button) this.said.focus();
      this.showResult();
    } catch ({ message }) {
      this.said.textContent = message;
    }
    this.setSearching(null);
  }

  /** Each size is a request of its own, so an interruption repeats only one day. */
  async tryEachSize(signal) {
    const hear = ({ share_done, period }) => {
      this.bar.value = share_done;
      this.period.textContent = period;
    };
    let [last, before] = [];
    for (const servers of this.about.sizes) {
      before = last;
      this.said.textContent = `Trying ${servers} servers … ${before ? `${before.servers} are too few.` : ""}`;
      hear({ share_done: 0, period: "" });
      last = await this.simulateDay(servers, { signal, hear });
      if (last.is_through) break;
    }
    return { last, before };
  }
}
