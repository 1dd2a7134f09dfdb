"""Hold each sentence of a story against the events of a plain run. An unknown form is a false one."""

import ast
import math
import re
from itertools import pairwise, product, takewhile
from pathlib import Path

from kvlab.check.history import Verdict
from kvlab.check.linearizability import linearizable
from kvlab.explain.recording.replay import run_world
from kvlab.script.run import config_of
from kvlab.trace import events
from kvlab.world.sim import SimWorld

NODES = r"n\d+(?:(?:, | and | or )n\d+)*"
CLIENT = r"(?:A customer|[A-Z]\w*)"
SPAN = r"(?:[\d.]+ (?:ms|seconds|minutes|hours|days)|an? (?:second|minute|hour|day))"
UNIT_MS = {"ms": 1, "second": 1000, "minute": 60_000, "hour": 3_600_000, "day": 86_400_000}
AT_ONCE_MS, SLACK_MS, IN_FLIGHT_MS = 50, 0.02, 3
FAULTS = {
    "(?:is|are) killed|loses? power": events.NodeKilled,
    "restarts?|joins": events.NodeStarting,
    "(?:is|are) removed": events.NodeLeft,
    "(?:is|are) paused": events.NodePaused,
    "go(?:es)? on": events.NodeResumed,
    "crashes": events.NodeFault,
}
FORMS = {}


def falsehoods(scenario, found):
    """Return each sentence that the run doesn't bear out."""
    assert found.no_steps is None
    run = Run(scenario, found)
    false = [] if run.has_the_headline() else [found.headline]
    false += [after.text for one, after in pairwise(found.events) if after.at_ms < one.at_ms]
    for event in found.events:
        run.ms = event.at_ms
        for sentence in re.split(r"(?<!\.\.)\. ", event.text.removesuffix(".")):
            matches = ((check, re.fullmatch(pattern, sentence)) for pattern, check in FORMS.items())
            if not any(match and check(run, *match.groups()) for check, match in matches):
                false.append(f"{event.at_ms:.1f} {sentence}")
    return false


def form(pattern):
    return lambda check: FORMS.setdefault(pattern, check)


def lasts(text, ms):
    count, unit = text.split()
    count, unit_ms = 1 if count in ("a", "an") else float(count), UNIT_MS.get(unit) or UNIT_MS[unit[:-1]]
    return abs(ms / unit_ms - count) <= (0.51 if unit == "ms" or count >= 10 else 0.051)


def nodes_in(text):
    return re.findall(r"n\d+", text)


def spells(text, values):
    if text and text.endswith("..."):  # a long value is cut, and has no closing quote
        return any(value.decode().startswith(text.strip()[1:-3]) for value in values)
    return sorted(re.findall(r"'(.*?)'", text or "")) == sorted(value.decode() for value in values)


def has_ended_as(result, ended):
    if result.startswith("gets"):
        return ended.outcome == "ok" and spells(result, ended.values)
    return result == f"hears {'no' if ended.error == 'ValueDiffers' else ended.outcome}"


class Run:
    def __init__(self, scenario, found):
        world = SimWorld(config_of(scenario))
        self.report, self.events, *_ = run_world(scenario, world)
        self.source = Path(world.stage.file).read_text(encoding="utf-8")
        self.found, self.ms, self.request = found, 0, None
        self.end_ms = found.steps[-1].at_ms
        self.arrivals, self.drops = {}, {}
        for one in self.events:
            if isinstance(one, events.Delivered):
                self.arrivals.setdefault(one.msg, []).append(one.at_ms)
            elif isinstance(one, events.MessageDropped):
                self.drops[one.msg] = one.at_ms

    def now(self, kind, node=None, within_ms=SLACK_MS):
        of_the_node = (one for one in self.events if isinstance(one, kind) and node in (None, one.node))
        return [one for one in of_the_node if -SLACK_MS < one.at_ms - self.ms < within_ms]

    def values_at(self, node, key, ms, before=None):
        earlier = takewhile(lambda one: one is not before, self.events)
        saved = (one for one in earlier if isinstance(one, events.Stored | events.Removed))
        last = [one for one in saved if (one.node, one.key) == (node, key) and one.at_ms < ms][-1:]
        return [
            value for one in last if isinstance(one, events.Stored) for value in (one.value, *one.siblings)
        ]

    def next_change_ms(self, key):
        for one in self.now(events.Stored | events.Removed, within_ms=math.inf):
            before, after = (self.values_at(one.node, key, one.at_ms + by) for by in (-SLACK_MS, SLACK_MS))
            if one.key == key and one.at_ms > self.ms + SLACK_MS and before != after:
                return one.at_ms
        return math.inf

    def has_the_headline(self):
        """The operations that it tells must exist, in its order, and break the promise by themselves."""
        story, verdict, _ = self.found.headline.partition(". That breaks linearizable.")
        if not verdict:
            return True
        told = story.split(". ")

        def fits(op, sentence):
            values = op.found if op.kind == "get" else [*filter(None, [op.value]), *(op.expected or ())]
            return spells(sentence.replace("wasn't", ""), values) and (op.kind == "get") == (
                " read " in sentence
            )

        def follows(sentence, pair):
            return sentence.startswith(("Later", "After that")) == (pair[0].end_ms < pair[1].start_ms)

        return any(
            all(map(follows, told[1:], pairwise(ops))) and linearizable(ops).verdict is Verdict.ILLEGAL
            for ops in product(*([op for op in self.report.history if fits(op, one)] for one in told))
        )

    # -- requests and copies -----------------------------------------------------------------------

    @form(
        rf"{CLIENT} (reads|writes|deletes)( '.*?(?:'|\.\.\.))?.* at (n\d+)"
        rf"(?:, and (.*?)(?: after ({SPAN}))?)?"
    )
    def asks(self, verb, value, node, result, took):
        for started in self.now(events.OpStarted, node):
            ends = [one for one in self.now(events.OpEnded, node, math.inf) if one.op == started.op]
            ends = [one for one in ends if self.events.index(one) > self.events.index(started)][:1]
            is_it = (started.kind == "get") == (verb == "reads") and spells(
                value, filter(None, [started.value])
            )
            ends = [one for one in ends if not took or lasts(took, one.at_ms - self.ms)]
            if is_it and (
                not result
                or any(has_ended_as(result, one) for one in ends)
                or self.sends(value, node, result.removeprefix("hears "), took)
            ):
                self.request = started
                return True
        return False

    @form(rf"{CLIENT} ((?:gets|hears) .*?) from (n\d+)(?: for ('.*'))?")
    def hears(self, result, node, value):
        ops = {one.op for one in self.now(events.OpEnded, node) if has_ended_as(result, one)}
        starts = (one for one in self.events if isinstance(one, events.OpStarted) and one.op in ops)
        self.request = next((one for one in starts if spells(value, filter(None, [one.value]))), None)
        return self.request

    @form(rf"{CLIENT} sends a \w+(?: of ('.*'))? to (n\d+)(?:, and hears (\w+)(?: after ({SPAN}))?)?")
    def sends(self, value, node, error, took):
        ops = [
            op
            for op in self.report.history
            if abs(op.start_ms - self.ms) < SLACK_MS and op.session.startswith(node)
        ]
        ops = [op for op in ops if not took or lasts(took, op.end_ms - op.start_ms)]
        return any(spells(value, filter(None, [op.value])) and op.outcome == (error or "ok") for op in ops)

    @form(rf"{CLIENT}'s \w+(?: of ('.*'))?(?: (?:of|to) \S+)? arrives at (n\d+)")
    def arrives(self, value, node):
        return any(self.asks(verb, value, node, None, None) for verb in ("reads", "writes"))

    @form(r"([\d,]+) (?:other requests|requests for other keys)")
    def other_requests(self, count):
        return self.now(events.OpStarted) and len(self.now(events.OpStarted, None, math.inf)) >= int(
            count.replace(",", "")
        )

    @form(rf"For (n\d+), \S+ belongs on ({NODES})")
    def belongs(self, node, replicas):
        return any([*one.replicas] == nodes_in(replicas) for one in self.now(events.OpStarted, node))

    @form(rf"({NODES}) stores? (it|'.*?')(?: in \S+)?(?: in place of ('.*'))?")
    def stores(self, nodes, values, lost):
        values = repr(self.request.value.decode()) if values == "it" and self.request else values

        def is_it(one):
            before = self.values_at(one.node, one.key, math.inf, before=one)
            has_lost = not lost or any(repr(value.decode()) in lost for value in before)
            return has_lost and spells(values, [one.value, *one.siblings])

        return all(any(map(is_it, self.now(events.Stored, node, AT_ONCE_MS))) for node in nodes_in(nodes))

    @form(rf"({NODES}) (delete|lose)s? store\[('.*')\]")
    def deletes(self, nodes, verb, key):
        key = ast.literal_eval(key).encode()
        if verb == "lose":
            return all(self.now(events.NodeStarting, node) for node in nodes_in(nodes))
        return all(
            key in [one.key for one in self.now(events.Removed, node, AT_ONCE_MS)] for node in nodes_in(nodes)
        )

    @form(rf"({NODES}) shows? '(.*)'")
    def shows(self, nodes, label):
        return all(
            label in [one.label for one in self.now(events.Labeled, node, AT_ONCE_MS)]
            for node in nodes_in(nodes)
        )

    @form("No server changes its value")
    def changes_nothing(self):
        return self.request and self.next_change_ms(self.request.key) >= self.end_ms - SLACK_MS

    @form(rf"(?:For|The servers run for) ({SPAN})(?:, no server changes store\['(.*)'\])?")
    def time_passes(self, span, key):
        until_ms = min(self.end_ms, self.next_change_ms(key.encode()) if key else math.inf) + SLACK_MS
        ends_ms = [self.end_ms, *(one.at_ms for one in self.events)]
        return any(lasts(span, ms - self.ms) for ms in ends_ms if ms <= until_ms)

    # -- faults ------------------------------------------------------------------------------------

    @form(rf"({NODES}) (.*?)(?: with an (empty) disk| from its (backup))?")
    def stops_or_starts(self, nodes, words, empty, backup):
        lines = " ".join(one.line for one in self.now(events.ScriptLine))
        kinds = [kind for pattern, kind in FAULTS.items() if re.fullmatch(pattern, words)]
        has_happened = any(all(self.now(kind, node) for node in nodes_in(nodes)) for kind in kinds)
        return has_happened and (empty or backup or "") in lines

    @form(r"(n\d+) (?:gets a (backup) of its disk|has a bad disk)")
    def has_a_line(self, node, backup):
        return any(
            re.fullmatch(f"{backup or 'rot'} .*{node}", one.line) for one in self.now(events.ScriptLine)
        )

    @form(rf"(n\d+)'s clock is (?:right|({SPAN}) (ahead|behind))")
    def clock(self, node, span, way):
        skews = [one.skew_ms for one in self.now(events.ClockSkewed, node)]
        return any(lasts(span or "0 ms", ms if way == "ahead" else -ms) for ms in skews)

    @form(r"(?:Now only )?(n\d+) is cut off|(?:A|Now the) cut separates (.*)|The cut heals")
    def cut(self, node, sides):
        cuts = [[*map(set, one.groups)] for one in self.now(events.Partitioned)]
        if not node and not sides:
            return any(len(groups) < 2 for groups in cuts)
        return any(
            all({*nodes_in(side)} in groups for side in (node or sides).split("from")) for groups in cuts
        )

    # -- messages ----------------------------------------------------------------------------------

    def sent(self, sender, to, method=""):
        messages = (one for one in self.events if isinstance(one, events.Sent))
        return [one for one in messages if (one.node, one.to) == (sender, to) and one.kind.startswith(method)]

    @form(rf"(n\d+) gets (?:the answer to )?`(\w+)` from (n\d+)( again)?(?:, sent ({SPAN}) ago)?")
    def gets(self, node, method, sender, again, age):
        sent = [one for one in self.sent(sender, node, method) if not age or lasts(age, self.ms - one.at_ms)]
        arrivals = (ms for one in sent for ms in self.arrivals.get(one.msg, [])[1 if again else 0 :])
        return any(abs(ms - self.ms) < SLACK_MS for ms in arrivals)

    def arrivals_ms(self, sender, to, method=""):
        arrivals = (ms for one in self.sent(sender, to, method) for ms in self.arrivals.get(one.msg, []))
        return [ms for ms in arrivals if ms <= self.end_ms]

    @form(r"(n\d+) gets its last message from (n\d+) before the failure: (?:the answer to )?`?(\w+).*")
    def gets_the_last(self, node, sender, method):
        last_ms = max(self.arrivals_ms(sender, node))
        return abs(last_ms - self.ms) < SLACK_MS and last_ms in self.arrivals_ms(sender, node, method)

    @form(r"(n\d+) has had no message from (n\d+)")
    def gets_none(self, node, sender):
        return not self.arrivals_ms(sender, node)

    @form(r"On n\d+, (\w+) raises .*")
    def raises(self, method):
        """A node's answer to itself has no event, so only the golden stories check more of this."""
        return f"def {method}(" in self.source

    @form(r"The (?:message|answer to) `(\w+)` from (n\d+) to (n\d+) is lost")
    def one_is_lost(self, method, sender, to):
        return any(
            one.msg in self.drops for one in self.sent(sender, to, method) if one in self.now(events.Sent)
        )

    @form(rf"(n\d+)'s (\w+)\(.*\) doesn't reach ({NODES}) before the failure")
    def is_in_flight(self, sender, method, receivers):
        sent = [one for one in self.now(events.Sent, sender, AT_ONCE_MS) if one.kind == method]
        late = {one.to for one in sent if self.arrivals.get(one.msg, [math.inf])[0] > self.end_ms - SLACK_MS}
        return {*nodes_in(receivers)} <= late

    @form(
        r"(Some m|M)essages(?: \((.*?)\))?(.*?) "
        r"(are lost|can get lost|are held back|can be late|can arrive twice)(?:, until (\d+) ms|( for .*))?"
    )
    def messages(self, some, kinds, ways, how, until, long):
        end_ms, pairs = int(until) - 0.51 if until else self.end_ms, self._pairs(ways)
        sent = [one for one in self.events if isinstance(one, events.Sent) and (one.node, one.to) in pairs]
        sent = [one for one in sent if not kinds or one.kind in kinds.split(", ")]

        def is_hit(one):
            ends = self.arrivals.get(one.msg, [math.inf])
            if "lost" in how:
                return self.drops.get(one.msg, -1) >= self.ms
            return len(ends) > 1 if "twice" in how else ends[0] > one.at_ms + IN_FLIGHT_MS

        arrive = [
            one for one in sent if self.ms < one.at_ms < self.arrivals.get(one.msg, [math.inf])[0] < end_ms
        ]
        is_for_all = some == "M" and how.startswith("are") and not long
        return any(map(is_hit, sent)) and not (is_for_all and arrive)

    def _pairs(self, ways):
        everyone, pairs = {one.node for one in self.events}, set()
        for way in re.split(r"(?<!to) and (?=between|from|to)", ways.strip()):
            if both := re.fullmatch(rf"between (n\d+) and ({NODES})|to and from ({NODES})", way):
                ends = [*product(nodes_in(both[1] or both[3]), nodes_in(both[2]) if both[2] else everyone)]
                pairs |= {*ends, *(pair[::-1] for pair in ends)}
            else:
                sender, to = re.fullmatch(rf"(?:from (n\d+) ?)?(?:to ({NODES}))?", way).groups()
                pairs |= {*product([sender] if sender else everyone, nodes_in(to) if to else everyone)}
        return pairs
