"""Take an explanation apart, and hold each claim against the evidence. An unknown form is a false one."""

import ast
import math
import re
from collections import defaultdict
from itertools import pairwise, product
from pathlib import Path

from kvlab.check.durability import stale_reads
from kvlab.check.history import Verdict
from kvlab.check.linearizability import linearizable
from kvlab.trace import events
from tests.explain.evidence import ABSENT, LOG, SHOWS, Evidence, events_of, fits, has, hides, near

NODES = r"n\d+(?:(?:, | and | or )n\d+)*"
VARIABLE = r"self\.\w+|disk\.log|(?:store|disk)\[.*?\]"
LINE = r" \(line (\d+)(?:, from line (\d+))?\)"
SPAN = r"(?:[\d.]+ (?:ms|seconds|minutes|hours|days)|an? (?:second|minute|hour|day))"
WHEN = rf"(?i:at \d+ ms|at once|{SPAN} later|{SPAN} earlier)"
UNTIL = rf"(, until \d+ ms| for a moment| for {SPAN})?"
UNIT_MS = {"ms": 1, "second": 1000, "minute": 60_000, "hour": 3_600_000, "day": 86_400_000}
MESSAGE = r"(\w+)(?: with (.+?))? from (n\d+) to (n\d+)"
IN_FLIGHT_MS = 3


def falsehoods(scenario, explanation):
    """Return each sentence that the evidence doesn't bear out, with the reason."""
    times = {moment.at_ms for moment in explanation.moments} | times_of_the_others(scenario, explanation)
    run, found = Evidence(scenario, times), []
    whole = Whole(run, explanation)
    checks = [(explanation.headline, whole.headline), (explanation.legend, whole.legend)]
    checks += [("The moments are in the order of time.", whole.order), (str(explanation.ending), whole.table)]
    checks.append((explanation.others, whole.others))
    for moment in explanation.moments:
        checks.append(
            (f"{moment.at_ms:.1f} {moment.text}", lambda moment=moment: whole.moment(moment, times))
        )
    for text, check in checks:
        if reason := objection(check):
            found.append(f"{text} <- {reason}")
    return found


def times_of_the_others(scenario, explanation):
    """Return when the nodes that "do the same" may have done it: a bit earlier or later."""
    alike = [moment.at_ms for moment in explanation.moments if "the same." in moment.text]
    if not alike:
        return set()
    return {one.at_ms for one in events_of(scenario) for ms in alike if abs(one.at_ms - ms) < 10}


class Untrue(Exception):
    pass


def need(evidence, reason):
    if not evidence:
        raise Untrue(reason)
    return evidence


def objection(check):
    try:
        check()
    except Untrue as error:
        return str(error)
    return ""


def parts(pattern, text):
    return need(re.fullmatch(pattern, text), f"unknown form: {text}").groups()


def span_of(text):
    """Return the least and the most ms that a rounded duration can stand for."""
    count, unit = text.lower().split()
    count, unit_ms = 1 if count in ("a", "an") else float(count), UNIT_MS.get(unit) or UNIT_MS[unit[:-1]]
    slack = 0.51 if unit == "ms" or count >= 10 else 0.051
    return (count - slack) * unit_ms, (count + slack) * unit_ms


def is_within(ms, span):
    return span[0] <= ms <= span[1]


def nodes_in(text):
    return re.findall(r"n\d+", text)


def text_of(data):
    return ABSENT if data is None else data.decode()


def spelled(data):
    text = repr(data.decode())
    return text if len(text) <= 36 else f"{text[:33]}..."


def via(op):
    return op.session.split()[0]


def is_named(text, name):
    if text in ("shows", "disk.log"):
        return name == (SHOWS if text == "shows" else LOG)
    if text.startswith("self."):
        return name == ("self", text[5:])
    place, key = parts(r"(store|disk)\[(.*)\]", text)
    return name[0] == place and fits(key if key[0] != "(" or key[-1] == ")" else f"({key})", name[1])


def value_in(held, text):
    return next((of for name, of in held.items() if is_named(text, name)), ABSENT)


def is_saved(name):
    return name[0] in ("store", "disk", "log")


def saves(held, value, finds=has):
    return any(finds((name[1:], of), value) for name, of in held.items() if is_saved(name))


def is_at(ran, line, caller):
    return ran.lines[0] == int(line) and (caller is None or int(caller) in ran.lines[1:])


def is_line(*words):
    return lambda one: isinstance(one, events.ScriptLine) and one.line.startswith(words)


IS_FAULT = {
    "restarts": lambda one: isinstance(one, events.NodeStarting) and one.at_ms > 0,
    "kills": lambda one: isinstance(one, events.NodeKilled) and not one.power,
    "power failures": lambda one: isinstance(one, events.NodeKilled) and one.power,
    "pauses": lambda one: isinstance(one, events.NodePaused),
    "wrong clocks": lambda one: isinstance(one, events.ClockSkewed) and one.skew_ms,
    "partitions": lambda one: isinstance(one, events.Partitioned),
    "backups": is_line("backup"),
    "damaged values": is_line("rot"),
    "late messages": is_line("hold", "slow"),
    "repeated messages": is_line("hold", "duplicate"),
    "lost messages": lambda one: isinstance(one, events.Sent) or is_line("hold", "cut", "lose")(one),
}


class Whole:
    """The headline, the legend and the table."""

    def __init__(self, run, explanation):
        self.run, self.explanation = run, explanation
        self.nodes_of = defaultdict(set)
        for node, client in explanation.clients.items():
            self.nodes_of[client].add(node)
        for client, nodes in re.findall(rf"(\w+) uses ({NODES})", explanation.legend):
            self.nodes_of[client] |= set(nodes_in(nodes))
        self.last_ms = explanation.moments[-1].at_ms if explanation.moments else 0
        self.end_ms = run.end_ms if "The end breaks" in explanation.headline else self.last_ms

    def headline(self):
        failure, text = self.run.report.failure, self.explanation.headline
        if self.run.world.bug:
            return need(text == f"{self.run.world.bug}.", "the crash is another one")
        story, end = parts(r"(.*?)(?:(?:^| )((?:That |The end |At the end, |Expected ).*))?", text)
        deeds = re.split(r"(?<=\.) (?=[A-Z])", story) if story else []
        told = [parts(r"(?:(Later|After that|Meanwhile|Before that), )?(\w+) (.*)\.", one) for one in deeds]
        choices = [
            need([op for op in self.run.report.history if self._did(op, who, deed)], f"nobody {deed}")
            for _, who, deed in told
        ]
        whens = [when for when, _, _ in told[1:]]
        stories = [ops for ops in product(*choices) if all(map(self._follows, whens, pairwise(ops)))]
        need(stories, "the operations are in another order")
        if not end:
            return need(failure is None, "it doesn't say what fails")
        if match := re.fullmatch(r"That breaks ([\w-]+)\.", end):
            need(match[1] == failure.expected, "another promise is broken")
            need(any(ops[-1] == failure.wrong for ops in stories), "the last operation isn't the wrong one")
            if match[1] == "linearizable":
                illegal = [ops for ops in stories if linearizable(ops).verdict is Verdict.ILLEGAL]
                need(illegal, "these operations alone are linearizable")
            return None
        if end.startswith("At the end, "):
            return need(end == f"At the end, {failure.found}.", "the failure is another one")
        if end == "That read misses the write.":
            stale = stale_reads(self.run.report.history)
            return need(any(ops[-1] in stale for ops in stories), "the read has missed no write")
        promise, found = parts(r"(?:The end breaks|Expected) (.*?)(?::|, but found) (.*)\.", end)
        return need(promise == failure.expected and found in failure.found, "the failure is another one")

    def _did(self, op, who, deed):
        key, heard = op.key.decode(), op.outcome
        forms = [f"couldn't read {key}"] if op.kind == "get" else [f"deleted {key} and heard {heard}"]
        if op.kind == "get" and heard == "ok":
            found = spelled(op.found[0]) if op.found else "nothing"
            forms = [f"read {found}", f"read {found} from {key}"]
        elif op.kind == "put":
            forms = [f"wrote {spelled(op.value)}{to} and heard {heard}" for to in ("", f" to {key}")]
        elif op.kind == "cas" and op.value is not None:
            old = repr(op.expected[0].decode()) if op.expected else "missing"
            heard = "that it wasn't" if heard == "ok" and (op.mismatch or op.found != op.expected) else heard
            new = repr(op.value.decode())
            forms = [f"wrote {new} only if {it} was {old}, and heard {heard}" for it in ("it", key)]
        return via(op) in self.nodes_of[who] and deed in forms

    @staticmethod
    def _follows(when, pair):
        first, second = pair
        later, earlier = first.end_ms < second.start_ms, second.end_ms < first.start_ms
        truth = ("Later", "After that") if later else ("Before that",) if earlier else ("Meanwhile",)
        return first.key == second.key and first is not second and when in truth

    def legend(self):
        uses, file = parts(r"(?:(.*?)\. )?Lines are in (\S+)\.", self.explanation.legend)
        script = "\n".join(one.line for one in self.run.of(events.ScriptLine))
        given = {name.title() for name in re.findall(r" as (\w+)", script)}
        for use in re.split(r"(?:, | and )(?=[A-Z])", uses) if uses else ():
            client, nodes = parts(rf"(\w+) uses ({NODES})", use)
            for node in nodes_in(nodes):
                names = {
                    op.session.partition(" as ")[2].title()
                    for op in self.run.report.history
                    if via(op) == node
                }
                names |= {name.title() for name in re.findall(rf"via {node} as (\w+)", script)}
                is_ours = (
                    "" in names
                    and client not in given
                    and (given or self.explanation.clients[node] == client)
                )
                need(is_ours or client in names, "that client uses another node")
        need(file == Path(self.run.file).name, "the file is another one")

    def others(self):
        """Each listed fault happens. And each restart is in the list or in a moment."""
        text, named = self.explanation.others, set()
        found = re.findall(r"(?:: |, | and )([a-z ]+) \((.*?) ms\)", text)
        need(re.fullmatch(r"(Other faults: (.*? \(.*? ms\)(, | and |\.$))+)?", text), "unknown form")
        for kind, times in found:
            happened = [one for one in self.run.events if IS_FAULT[kind](one)]
            if many := re.fullmatch(r"(\d+) times from (\d+) to (\d+)", times):
                during = [one for one in happened if int(many[2]) - 1 <= one.at_ms <= int(many[3]) + 1]
                need(len(during) >= int(many[1]), f"there are fewer {kind}")
                named |= {id(one) for one in during}
            for nodes, ms in re.findall(r"((?:n\d+ )*)at (\d+)", times):
                then = need(
                    [one for one in happened if abs(one.at_ms - int(ms)) <= 0.51], f"no {kind} at {ms}"
                )
                hit = {one.node or one.line.split()[-1] for one in then if nodes}
                need(set(nodes.split()) <= hit, f"the {kind} hit other nodes")
                named |= {id(one) for one in then if one.node in nodes.split()}
        for one in self.run.events:
            if one.at_ms < self.last_ms and id(one) not in named and IS_FAULT["restarts"](one):
                moments = [m.text for m in self.explanation.moments if m.at_ms <= one.at_ms < m.at_ms + 10]
                need(any("restarts" in m and one.node in m for m in moments), f"it leaves out {one}")

    def order(self):
        need(all(a.at_ms <= b.at_ms + 0.006 for a, b in pairwise(self.explanation.moments)), "they aren't")

    def table(self):
        """The end is the wrong answer or the crash. Without these, it's the end of the run."""
        run, failure = self.run, self.run.report.failure
        ends = [(ms, held, event) for ms, event, held in run.looks if near(ms, self.last_ms)]
        ends += [] if run.world.bug or (failure and failure.wrong) else [(run.end_ms, run.end)]
        reasons = [objection(lambda end=end: self._table_at(*end)) for end in ends]
        need(not self.explanation.ending or "" in reasons, reasons[-1])

    def _table_at(self, ms, held, event=None):
        later = self.run.events[self.run.events.index(event) :] if event else []  # also in the same ms
        (corner, *columns), *rows = self.explanation.ending or [("At the end",)]
        need(corner == "At the end", f"unknown form: {corner}")
        for at, column in enumerate(columns, 1):
            node, down = parts(r"(n\d+)( \(dead\))?", column)
            lives = self.run.of(events.NodeStarting | events.NodeKilled | events.NodeDied, node)
            last = [one for one in lives if one.at_ms <= ms and one not in later][-1]
            need(bool(down) != isinstance(last, events.NodeStarting), f"{node} is {last}")
            for row in rows:
                value = (
                    ABSENT if down and row[0].startswith(("shows", "self.")) else value_in(held[node], row[0])
                )
                if row[at] == "?":
                    true = True
                elif match := re.fullmatch(r"(has|no) ('.*')", row[at]):
                    text = ast.literal_eval(match[2])
                    true = has(value, text) if match[1] == "has" else not hides(value, text)
                else:
                    true = value in (ABSENT, "") if row[at] == "-" else fits(row[at], value)
                need(true, f"{node} has {value!r} in {row[0]}")

    def moment(self, moment, times):
        text, others = parts(rf"(.*?)(?: ({NODES}) do(?:es)? the same\.)?", moment.text)
        cited = {int(line) for line in re.findall(r"line (\d+)", text)}
        need(cited == set(moment.lines), f"its field `lines` is {moment.lines}")
        need(not moment.node or text.startswith(f"{moment.node} "), "its field `node` is another one")
        Claims(self, moment.node, moment.at_ms).check(
            text.removeprefix(f"{moment.node} ") if moment.node else text
        )
        for other in nodes_in(others or ""):
            self._does_the_same(other, text.split(" ", 1)[1], moment.at_ms, times)

    def _does_the_same(self, node, text, at_ms, times):
        reasons = set()
        for ms in sorted(times, key=lambda ms: abs(ms - at_ms)):
            if abs(ms - at_ms) < 10:
                reasons.add(objection(lambda ms=ms: Claims(self, node, ms).check(text)))
            if "" in reasons:
                return
        raise Untrue(f"{node} doesn't do the same: {reasons}")


FORMS = []


def form(pattern):
    """Register a method that checks a claim. The claim after it begins where the pattern ends."""

    def register(method):
        FORMS.append((re.compile(pattern), method))
        return method

    return register


class Claims:
    """The claims of one moment, from left to right. A later one may refer to an earlier one."""

    def __init__(self, whole, node, ms):
        self.whole, self.run, self.node, self.ms = whole, whole.run, node, ms
        self.method = self.op = self.question = self.given = self.write = None
        self.writes = [one for one in self.run.writes if self._is_now(one.ran)]
        self.writes_told, self.until_ms, self.hit = 0, math.inf, []

    def check(self, text):
        while text:
            matches = ((pattern.match(text), method) for pattern, method in FORMS)
            match, method = need(next((one for one in matches if one[0]), None), f"unknown form: {text}")
            method(self, *match.groups())
            text = text[match.end() :].lstrip()

    def _when(self, text):
        """Return the first and the last time that these words can stand for."""
        if text == " for a moment":
            return self.ms, self.ms + 1
        if counted := re.search(r"(?:[Aa]t|until) (\d+ ms)", text):
            return span_of(counted[1])
        least, most = span_of("0 ms" if text.lower() == "at once" else re.search(SPAN, text.lower())[0])
        return (self.ms - most, self.ms - least) if "earlier" in text else (self.ms + least, self.ms + most)

    def _is_now(self, ran):
        return ran.node == self.node and near(ran.ms, self.ms)

    def _ran(self, node, line, caller, begin_ms, end_ms, word=""):
        lines = [
            one for one in self.run.ran if one.node == node and begin_ms - 0.006 < one.ms < end_ms + 0.006
        ]
        need(any(is_at(one, line, caller) for one in lines), f"{node} doesn't run line {line} then")
        need(re.search(word, self.run.source[int(line) - 1]), f"line {line} has no {word}")

    def _held_now(self):
        return [held[self.node] for ms, _, held in self.run.looks if near(ms, self.ms)] + [
            one.held for one in self.writes
        ]

    # -- what starts a step ------------------------------------------------------------------------

    @form(
        rf"(?:runs|gets) (\w+)(\(.*?\))?(?: from (n\d+)( again)?(?: \(sent ({SPAN}) ago\))?)? and (?=[a-z])"
    )
    def message(self, method, data, sender, again, age):
        calls = [one for one in self.run.called if one.node == self.node and one.functions[0] == method]
        calls = need([one for one in calls if one.ms < self.ms + 0.006], "that method isn't called")
        calls = [one for one in calls if self._is_now(one)]
        if data:
            said = f"{data[:-1]},)" if data != "()" else data
            calls = need([one for one in calls if fits(said, one.data)], "the arguments are others")
        self.method, self.given = method, need(calls, "that method isn't called now")[0].data
        if sender:
            come = [one.msg for one in self.run.of(events.Delivered, self.node, self.ms)]
            sent = [one for one in map(self.run.sent.get, come) if (one.node, one.kind) == (sender, method)]
            sent = [one for one in sent if not age or is_within(self.ms - one.at_ms, span_of(age))]
            self.question = need(sent, "no such message arrives")
            copies = [sum(ms < self.ms + 0.006 for ms in self.run.arrivals[one.msg]) for one in sent]
            need(not again or max(copies) > 1, "it arrives for the first time")

    @form(rf"hears ({NODES}) answer (\w+), and ")
    def hears(self, nodes, method):
        self._answers(self.node, method, dict.fromkeys(nodes_in(nodes)), None, 0, self.ms)

    def _answers(self, asker, method, said, line, begin_ms, end_ms):
        """Find one call of `asker` that all these nodes have answered, with these values if there are any."""
        run, heard = self.run, {}
        for answer in run.sent.values():
            question = run.sent.get(answer.answers)
            if question and question.node == asker and method in (None, question.kind):
                in_time = any(ms < end_ms + 0.006 for ms in run.arrivals[answer.msg])
                if in_time and question.at_ms > begin_ms - 0.006 and line in (None, str(question.line)):
                    heard.setdefault((question.at_ms, question.kind), {})[answer.node] = answer.at_ms
        own = [(one.ms, one.functions[0]) for one in run.called if one.node == asker and near(one.ms, end_ms)]

        def gave(node, kind, first_ms, last_ms):
            ends = [one for one in run.returned if (one.node, one.functions[0]) == (node, kind)]
            ends = [one for one in ends if first_ms - 0.006 < one.ms < last_ms + 0.006]
            return any(said[node] is None or fits(said[node], one.data) for one in ends)

        for (ms, kind), by in ({call: {} for call in own if call[1] == method} | heard).items():
            spans = {node: (at_ms, at_ms) for node, at_ms in by.items()} | {asker: (ms, end_ms)}
            if all(node in spans and gave(node, kind, *spans[node]) for node in said):
                return
        raise Untrue("no call has these answers")

    # -- what a step does --------------------------------------------------------------------------

    @form(rf"sets (self\.\w+)\['(n\d+)'\] = (.*?){LINE}\. That stays so until the end\.")
    def sets_an_entry(self, name, peer, value, line, caller):
        writes = [one for one in self.writes if is_named(name, one.name) and is_at(one.ran, line, caller)]
        need(any(fits(value, one.new.get(peer)) for one in writes), "that line doesn't set it")
        need(fits(value, value_in(self.run.end[self.node], name)[peer]), "it changes again")

    @form(r"gets its last message from (n\d+)\.")
    def last_message(self, peer):
        come = [one.at_ms for one in self.run.of(events.Delivered, self.node) if one.sender == peer]
        need(come and near(come[-1], self.ms), f"they come at {come}")

    @form(rf"((?:sets|changes(?! nothing)|deletes|adds|drops|shows|no longer shows) .*?){LINE}(?:, then |\.)")
    def changes(self, text, line, caller):
        ours = [one for one in self.writes if self.method in (None, *one.ran.functions)]
        firsts = []
        for deed in re.split(r"(?:, | and )(?=sets |changes |deletes |adds |drops |shows )", text):
            name, true = self._change(deed)
            writes = [one for one in ours if is_named(name, one.name)]
            spans = [writes[a:b] for b in range(len(writes) + 1) for a in range(b)]
            spans = [span for span in spans if true(span[0].old, span[-1].new)]
            need(spans, f"{name} goes through {[(one.old, one.new) for one in writes]}"[:300])
            there = [one for span in spans for one in span if is_at(one.ran, line, caller)]
            need(there, f"{name} changes at {[one.ran.lines for one in writes]}")
            later = [one for one in there if ours.index(one) >= self.writes_told]
            self.write = need(later, f"{name} changes before that, and not after it")[0]
            firsts.append(ours.index(self.write))
        self.writes_told = min(firsts)

    @staticmethod
    def _change(deed):
        """Return the variable, and a test of its old and new value."""

        def are(text, entries):
            entry, more = parts(r"(.*?)(?: and (\d+) more)?", text)
            return len(entries) == 1 + int(more or 0) and any(fits(entry, one) for one in entries)

        def lacking(these, those):
            return [one for one in these if one not in those]

        if said := re.fullmatch(rf"sets ({VARIABLE}) = (.*)", deed):
            return said[1], lambda _, new: fits(said[2], new)
        if said := re.fullmatch(rf"changes ({VARIABLE}) from (.*) to (.*)", deed):
            return said[1], lambda old, new: said[2] != said[3] and fits(said[2], old) and fits(said[3], new)
        if said := re.fullmatch(rf"deletes ({VARIABLE}), which was (.*)", deed):
            return said[1], lambda old, new: fits(said[2], old) and new is ABSENT
        if said := re.fullmatch(r"adds (.*) to disk\.log", deed):
            return "disk.log", lambda old, new: new[: len(old)] == old and are(said[1], new[len(old) :])
        if said := re.fullmatch(r"drops (.*) from disk\.log(?: for (.*))?", deed):
            return (
                "disk.log",
                lambda old, new: (
                    are(said[1], lacking(old, new))
                    and (are(said[2], lacking(new, old)) if said[2] else not lacking(new, old))
                ),
            )
        gone, label = parts(r"(no longer )?shows (.*)", deed)
        return "shows", lambda old, new: fits(label, old) and not new if gone else fits(label, new)

    @form(r"Its disk has no ('.*?')\.")
    def lacks(self, value):
        need(not saves(self.write.held, ast.literal_eval(value), hides), "it has")

    @form(rf"It had stored that before, ({WHEN})\.")
    def stored_before(self, when):
        stored = self.run.of(events.Stored, self.node)
        now = {(one.key, one.value) for one in stored if near(one.at_ms, self.ms)}
        then = [
            one for one in stored if is_within(one.at_ms, self._when(when)) and (one.key, one.value) in now
        ]
        need(then, "it hadn't")

    @form(r"changes nothing\.")
    def changes_nothing(self):
        changed = [one.name for one in self.writes if self.method in one.ran.functions]
        need(not changed, f"it changes {changed}")

    @form(r"saves (?:nothing|only what it already had)\.")
    def saves_nothing(self):
        saved = [one for one in self.writes if is_saved(one.name) and self.method in one.ran.functions]
        need(not saved, f"it changes {[one.name for one in saved]}")

    @form(rf"(?:First, it|Next, it|It) finds (the larger )?(.*?) in ({VARIABLE})(?:{LINE})?\.")
    def finds(self, larger, text, name, line, caller):
        values = [value_in(held, name) for held in self._held_now()]
        value = need([one for one in values if fits(text, one)], f"it has {values[:1]}")[0]
        need(
            not larger or any(type(one) is type(value) and one < value for one in self.given), "it's smaller"
        )
        if line:
            self._ran(
                self.node, line, caller, self.ms, self.ms, r"\blog\b" if name == "disk.log" else name[:4]
            )

    @form(r"The message is from line (\d+)\.")
    def message_line(self, line):
        if self.question:
            need(int(line) in [one.line for one in self.question], f"it's from line {self.question[0].line}")
        else:
            self._ran(self.node, line, None, self.ms, self.ms, r"self\.")

    @form(rf"still waits at the end{LINE}\.")
    def waits(self, line, caller):
        self._ran(self.node, line, caller, self.ms, self.ms, "await")
        asked = {one.msg for one in self.question or ()}
        answers = [one for one in self.run.sent.values() if one.answers in asked]
        need(all(one.at_ms >= self.whole.last_ms for one in answers), "it has answered")

    @form(rf"answers (?![A-Z]\w*: )(.*?){LINE}\.")
    def returns(self, text, line, caller):
        ends = [one for one in self.run.returned if self._is_now(one) and one.functions[0] == self.method]
        need(any(fits(text, one.data) and is_at(one, line, caller) for one in ends), f"it returns {ends}")
        asked = {one.msg for one in self.question}
        need(any(one.answers in asked for one in self.run.sent.values()), "it sends no answer")

    @form(rf"raises (\w+)(\(.*?\))?{LINE}\.")
    def raises(self, kind, text, line, caller):
        raised = [one for one in self.run.raised if self._is_now(one) and is_at(one, line, caller)]
        raised = need([one.data for one in raised if type(one.data).__name__ == kind], "it doesn't")
        need(any(fits(f"{text[:-1]},)" if text else "()", one.args) for one in raised), f"it raises {raised}")

    @form(rf"waits in (\w+) from here on{LINE}\.")
    def sleeps(self, method, line, caller):
        self._ran(self.node, line, caller, self.ms, self.ms, "await")
        later = [one for one in self.run.ran if one.node == self.node and self.ms + 0.006 < one.ms]
        need(
            not any(one.functions[-1] == method and one.ms < self.whole.end_ms for one in later), "it goes on"
        )

    @form(rf"returns from run{LINE}\.")
    def ends(self, line, caller):
        self._ran(self.node, line, caller, self.ms, self.ms)
        later = [one for one in self.run.ran if one.node == self.node and one.ms > self.ms + 0.006]
        need(not any(one.functions[-1] == "run" for one in later), "it goes on")

    @form(rf"gets no message (?:with ('.*?') )?from ({NODES}) from here on\.")
    def gets_nothing(self, value, nodes):
        come = [one for one in self.run.of(events.Delivered, self.node) if one.sender in nodes_in(nodes)]
        come = [self.run.sent[one.msg] for one in come if self.ms <= one.at_ms <= self.whole.end_ms]
        need(not [one for one in come if not value or value[1:-1] in one.shown], f"it gets {come[:1]}")

    @form(r"crashes(?: \(line (\d+)\))?\.")
    def crashes(self, line):
        faults = self.run.of(events.NodeFault, self.node, self.ms)
        need(any(one.line == int(line or 0) for one in faults), f"the crashes are {faults}")

    # -- what a client hears -----------------------------------------------------------------------

    def _operation(self, client, is_it):
        need(self.node in self.whole.nodes_of[client], "that client uses another node")
        ops = [op for op in self.run.report.history if via(op) == self.node and near(op.end_ms, self.ms)]
        self.op = need([op for op in ops if is_it(op)], f"the operations are {[str(op) for op in ops]}")[0]
        return [one for one in self.run.of(events.OpEnded, self.node, self.ms) if one.key == self.op.key]

    @form(r"answers ([A-Z]\w+): (nothing|'.*?')\.")
    def answers(self, client, text):
        def is_it(op):
            return (op.kind, op.outcome) == ("get", "ok") and fits(text, text_of(next(iter(op.found), None)))

        need(self._operation(client, is_it), "the node gives no answer")

    @form(rf"tells (\w+) that the (?:write of ('.*?(?:'|\.\.\.))|(read|delete)) ([a-z ]+?)(?:{LINE})?\.")
    def tells(self, client, value, kind, end, line, _):
        def is_it(op):
            differs = op.kind == "cas" and op.outcome == "ok" and (op.mismatch or op.found != op.expected)
            truth = {"ok": "is ok", "failed": "has failed", "unknown": "is unknown"}[op.outcome]
            named = fits(value, text_of(op.value)) if value else op.kind == kind.replace("read", "get")
            return named and end == ("has found another value" if differs else truth)

        ended = need(self._operation(client, is_it), "the node gives no answer")
        need(not line or int(line) in [one.line for one in ended], "another line has raised that")

    @form(r"doesn't answer (\w+)\.")
    def is_silent(self, client):
        need(not self._operation(client, lambda op: op.outcome != "ok"), "it does")

    @form(rf"It still waits for (n\d+) to answer (\w+){LINE}\.")
    def waits_for(self, node, method, line, caller):
        if node != self.node:
            self.got_no_answer(method, node, line, caller)
        self._ran(self.node, line, caller, self.op.start_ms, self.ms, "await")

    @form(rf"It's saved (at least )?on (no node|{NODES})\.")
    def saved_on(self, at_least, nodes):
        value = text_of(self.op.value or self.op.found[0])
        looks = [held for ms, event, held in self.run.looks if event and near(ms, self.ms)]
        finds = has if at_least else hides
        holders = [[node for node, own in held.items() if saves(own, value, finds)] for held in looks]
        fit = [some for some in holders if set(nodes_in(nodes)) <= set(some)] if at_least else []
        need(fit or nodes_in(nodes) in holders, f"it's saved on {holders}")

    @form(rf"(n\d+) has waited for ({NODES}){LINE}\.")
    def waited(self, node, nodes, line, caller):
        self._ran(node, line, caller, self.op.start_ms, self.ms, "await")
        self._answers(node, None, dict.fromkeys(nodes_in(nodes)), line, self.op.start_ms, self.ms)

    @form(rf"(\w+) got no answer from ({NODES}){LINE}\.")
    def got_no_answer(self, method, nodes, line, _):
        run, during = self.run, (self.op.start_ms - 0.006, self.ms + 0.006)
        answered = {
            one.answers for one in run.sent.values() if min(run.arrivals[one.msg], default=math.inf) < self.ms
        }
        calls = [one for one in run.sent.values() if (one.kind, one.line) == (method, int(line))]
        silent = {one.to for one in calls if during[0] < one.at_ms < during[1] and one.msg not in answered}
        need(set(nodes_in(nodes)) - {self.node} <= silent, f"only {silent} give none")

    @form(rf"(\w+) got the error (\w+)(?:\(.*?\))? from (n\d+){LINE}\.")
    def got_an_error(self, method, kind, node, line, caller):
        during = self.op.start_ms - 0.006, self.ms + 0.006
        raised = [
            one for one in self.run.raised if is_within(one.ms, during) and type(one.data).__name__ == kind
        ]
        need(
            any(one.node == node and method in one.functions for one in raised), f"{node} doesn't raise that"
        )
        ran = [one for one in self.run.ran if is_within(one.ms, during) and is_at(one, line, caller)]
        need(ran and "self." in self.run.source[int(line) - 1], f"line {line} makes no call")

    @form(rf"(It|n\d+) looked in (self\.\w+){LINE}\.")
    def looked_in_an_attribute(self, who, name, line, caller):
        self._ran(self.node if who == "It" else who, line, caller, self.op.start_ms, self.ms, name)

    @form(rf"(It|n\d+) got (.*? from {NODES}){LINE}\.")
    def got(self, who, text, line, caller):
        node, said = self.node if who == "It" else who, {}
        for value, nodes in re.findall(rf"(.*?) from ({NODES})(?:, and |$)", text):
            said |= dict.fromkeys(nodes_in(nodes), value)
        self._ran(node, line, caller, self.op.start_ms, self.ms, "await")
        self._answers(node, None, said, line, self.op.start_ms, self.ms)

    @form(rf"(?:It looked in its own|(n\d+) looked in its) store{LINE}\.")
    def looked(self, node, line, caller):
        self._ran(node or self.node, line, caller, self.op.start_ms, self.ms, "store")

    # -- faults of a node --------------------------------------------------------------------------

    def _script(self, ms, slack_ms=0.006):
        return [one.line for one in self.run.of(events.ScriptLine) if abs(one.at_ms - ms) <= slack_ms]

    def _lasts(self, until, ends):
        """The first of these events comes at `until`. Without that, none comes before the last moment."""
        end_ms = min((one.at_ms for one in ends), default=math.inf)
        need(
            is_within(end_ms, self._when(until)) if until else end_ms >= self.whole.last_ms,
            f"it ends at {end_ms}",
        )
        self.until_ms = end_ms

    def _after(self, event, kind, node=None):
        later = self.run.events[self.run.events.index(event) + 1 :]
        return [one for one in later if isinstance(one, kind) and node in (None, one.node)]

    @form(rf"(Each node )?(is dead|has no power|is paused){UNTIL}\.")
    def stops(self, each, how, until):
        kind = events.NodePaused if how == "is paused" else events.NodeKilled
        begun = need(self.run.of(kind, None if each else self.node, self.ms), "it isn't")[-1]
        need(how != "has no power" or begun.power, "it has")
        ends = events.NodeStarting | events.NodeResumed | events.NodeKilled
        self._lasts(until, self._after(begun, ends, None if each else self.node))

    @form(r"has a bad disk: store\[('.*?')\] was ('.*?'), and is now ('.*?')\.")
    def rots(self, key, old, new):
        key, old, new = map(ast.literal_eval, (key, old, new))
        need(f"rot {key} at {self.node}" in self._script(self.ms), "it hasn't")
        stored = [one for one in self.run.of(events.Stored, self.node) if one.at_ms < self.ms + 0.006]
        values = [one.value.decode() for one in stored if one.key == key.encode()]
        need(values[-2:] == [old, new], f"it has stored {values}")

    @form(r"gets a backup of its disk\.")
    def backup(self):
        need(f"backup {self.node}" in self._script(self.ms), "it doesn't")

    @form(r"restarts(?: with an (empty) disk| from its (backup))?\.")
    def restarts(self, empty, backup):
        begun = need(self.run.of(events.NodeStarting, self.node, self.ms), "it doesn't")
        need(begun[-1] != self.run.of(events.NodeStarting, self.node)[0] or self.ms, "that's its first start")
        lines = [line for line in self._script(self.ms) if line.startswith(f"restart {self.node}")]
        for word, said in (("empty", empty), ("backup", backup)):
            need(any(word in line for line in lines) == bool(said), f"the script says {lines}")

    @form(rf"({NODES}) restarts? too\.")
    def restart_too(self, nodes):
        for node in nodes_in(nodes):
            need(self.run.of(events.NodeStarting, node, self.ms), f"{node} doesn't")

    @form(rf"(?!.* too\.)({VARIABLE}) also changes on ({NODES})\.")
    def forget_too(self, name, nodes):
        for node in nodes_in(nodes):
            Claims(self.whole, node, self.ms).forgets(name, None, None, None, None)

    @form(rf"({VARIABLE}) (?:has changed|was (.*?), and is now (.*?))(?:{LINE})?\.(?= |$)")
    def forgets(self, name, old, new, line, caller):
        before = value_in(self.run.restarts[self.ms, self.node], name)
        now = [value_in(held, name) for held in self._held_now()]
        need(not old or (old != new and fits(old, before)), f"it was {before!r}")
        need(any(fits(new, one) if new else one != before for one in now), "it's something else now")
        writes = [one for one in self.writes if is_named(name, one.name)]
        need(
            not line or any(is_at(one.ran, line, caller) for one in writes), f"line {line} doesn't change it"
        )

    @form(rf"now has a clock that is ({SPAN}) (ahead|behind)\. It reads it ({WHEN}){LINE}\.")
    def clock(self, skew, how, when, line, caller):
        first_ms, last_ms = self._when(when)
        skews = self.run.of(events.ClockSkewed, self.node)
        need(self.run.of(events.ClockSkewed, self.node, self.ms), "its clock doesn't change")
        last = [one for one in skews if one.at_ms <= last_ms][-1]
        off_ms = last.skew_ms if how == "ahead" else -last.skew_ms
        need(is_within(off_ms, span_of(skew)), f"then it's {last.skew_ms} ms off")
        self._ran(self.node, line, caller, first_ms, last_ms, "now|time")

    # -- faults of the network ---------------------------------------------------------------------

    @form(rf"A partition (?:cuts ({NODES}) off|splits the nodes){UNTIL}\.")
    def partition(self, nodes, until):
        begun = self.run.of(events.Partitioned, None, self.ms)
        if nodes:
            begun = [one for one in begun if set(nodes_in(nodes)) in map(set, one.groups)]
        self._lasts(until, self._after(need(begun, "there is no such partition")[-1], events.Partitioned))
        lost = [one for one in self.run.of(events.MessageDropped) if one.why == "partition"]
        self.hit = [self.run.sent[one.msg] for one in lost if self.ms <= one.at_ms <= self.until_ms]

    @form(rf"The message {MESSAGE} is lost\.")
    def one_is_lost(self, *message):
        sent = self.run.of(events.Sent, None, self.ms)
        self.hit = [one for one in sent if self.run.drops[one.msg] and not self.run.arrivals[one.msg]]
        self.hits(None, *message)

    @form(rf"The message {MESSAGE} waits in its inbox from here on\.")
    def one_waits(self, *message):
        def has_left(one):
            ends = [*self.run.arrivals[one.msg], *(drop.at_ms for drop in self.run.drops[one.msg])]
            return any(ms <= self.whole.last_ms for ms in ends)

        self.hit = [one for one in self.run.of(events.Sent, None, self.ms) if not has_left(one)]
        self.hits(None, *message)

    @form(
        r"(Some m|M)essages(?: \((.*?)\))?(.*?) "
        rf"(are lost|can get lost|are held back|can be late|can arrive twice){UNTIL}\."
    )
    def messages(self, some, kinds, ways, how, until):
        run, pairs = self.run, self._pairs(ways)
        end_ms = self._end_of_the_fault(until) if until else self.whole.last_ms
        sent = [one for one in run.sent.values() if (one.node, one.to) in pairs and one.at_ms <= end_ms + 0.5]
        sent = [one for one in sent if not kinds or one.kind in kinds.split(", ")]

        def is_hit(one):
            arrivals, drops = run.arrivals[one.msg], run.drops[one.msg]
            if "lost" in how:
                return any(drop.why == "loss" and self.ms <= drop.at_ms <= end_ms + 0.5 for drop in drops)
            ends = [*arrivals, *(drop.at_ms for drop in drops)] or [math.inf]
            odd = len(ends) > 1 if "twice" in how else ends[0] > one.at_ms + IN_FLIGHT_MS
            return odd and max(ends) >= self.ms

        self.hit = need([one for one in sent if is_hit(one)], "that happens to no message")
        if some == "M" and how in ("are lost", "are held back"):
            during = [one for one in sent if one.at_ms > self.ms]
            come = [one for one in during if any(ms < end_ms - 0.51 for ms in run.arrivals[one.msg])]
            need(not come, f"this one arrives: {come[:1]}")

    def _end_of_the_fault(self, until):
        lasting = re.findall(r" for (\d+)(m?s)", " ".join(self._script(self.ms)))
        ends = [self.ms + int(count) * (1 if unit == "ms" else 1000) for count, unit in lasting]
        is_end = is_line("heal", "release", "slow", "lose", "cut", "duplicate")
        ends += [one.at_ms for one in self.run.events if is_end(one)]
        return need([ms for ms in ends if is_within(ms, self._when(until))], "nothing ends it then")[0]

    def _pairs(self, ways):
        everyone, pairs = [*self.run.world.nodes], set()
        for way in re.split(r"(?<!to) and (?=between|from|to)", ways.strip()):
            if both := re.fullmatch(rf"between (n\d+) and ({NODES})|to and from (n\d+)", way):
                ends = [*product([both[1] or both[3]], nodes_in(both[2]) if both[2] else everyone)]
                pairs |= {*ends, *(pair[::-1] for pair in ends)}
            else:
                sender, to = parts(rf"(?:from (n\d+) ?)?(?:to ({NODES}))?", way)
                pairs |= {*product([sender] if sender else everyone, nodes_in(to) if to else everyone)}
        return pairs

    @form(rf"({WHEN}), that hits {MESSAGE}\.")
    def hits(self, when, kind, value, sender, to):
        hit = [one for one in self.hit if (one.kind, one.node, one.to) == (kind, sender, to)]
        hit = need(
            [one for one in hit if not when or is_within(one.at_ms, self._when(when))],
            "no such message is hit",
        )
        is_cut = any("..." in one.shown or len(one.shown) == events.PREVIEW for one in hit)
        need(not value or is_cut or any(value in one.shown for one in hit), "it has no such value")
