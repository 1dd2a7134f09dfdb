"""Check the load tab's sentences against raw events, without the samples that they come from.

A queue has finished a message when that is Delivered. It has finished a request when the coordinator first
acts on it. An operation's name says which load sent it, and which try it is. Each load must have a
`patience` below the world's own timeout.
"""

import re
from collections import Counter, defaultdict
from functools import cached_property
from typing import NamedTuple

from kvlab.script.commands import Load, ServiceTime
from kvlab.script.parse import parse_line
from kvlab.trace import events as e

WINDOW_MS = 2000
CLOSE = 0.025
"""A sentence rounds, and a job may straddle an end of the window."""
FULL = 0.95


class Job(NamedTuple):
    node: str
    at_ms: float
    ms: float
    kind: str
    op: str
    key: bytes | None


class Attempt(NamedTuple):
    began_ms: float
    ended_ms: float  # for its client
    outcome: str  # ok, late, or an error's
    is_retry: bool
    is_last: bool


class RawRun:
    """What the events say about the two seconds before the last full quarter of a second."""

    def __init__(self, events, now_ms):
        self.events = [one for one in events if not isinstance(one, e.LoadSampled)]
        self.now_ms, self.end_ms, self.parsed, self.named = now_ms, now_ms // 250 * 250, {}, []
        lines = [one for one in self.of(e.ScriptLine) if not one.line.startswith("cluster")]
        self.commands = [(one.at_ms, parse_line(one.line)) for one in lines]
        self.loads = [(at_ms, one) for at_ms, one in self.commands if isinstance(one, Load)]
        self.start_ms = max(self.loads[0][0], self.end_ms - WINDOW_MS)
        self.up = {one.node for one in self.of(e.NodeReady)} - {one.node for one in self.of(e.NodeKilled)}

    def of(self, kind):
        return [one for one in self.events if isinstance(one, kind)]

    def service_ms(self, node):
        given = [one for _, one in self.commands if isinstance(one, ServiceTime)]
        return [one.ms for one in given if one.node is None or str(one.node) == node][-1]

    @cached_property
    def first_steps(self):
        """Return when each request has left its coordinator's queue."""
        starts, steps = {one.op: one for one in self.of(e.OpStarted)}, {}
        for one in self.events:
            start = starts.get(getattr(one, "op", ""))
            if start is not None and one.node == start.node and one.at_ms > start.at_ms:
                steps.setdefault(one.op, (start, one.at_ms))
        return steps

    @cached_property
    def jobs(self):
        sent = {one.msg: one for one in self.of(e.Sent)}
        keys = {one.op: one.key for one in self.of(e.OpStarted)}
        jobs = [
            Job(start.node, at_ms, self.service_ms(start.node), start.kind, op, start.key)
            for op, (start, at_ms) in self.first_steps.items()
        ]
        for one in self.of(e.Delivered):
            message = sent[one.msg]
            is_reply_of_design = message.answers and not one.kind[0].isupper()
            kind = sent[message.answers].kind if is_reply_of_design else one.kind
            ms = self.service_ms(one.node) * max(1, message.size / 4096)
            jobs.append(Job(one.node, one.at_ms, ms, kind, one.op, keys.get(one.op)))
        return [job for job in jobs if self.start_ms < job.at_ms <= self.end_ms]

    @cached_property
    def busy(self):
        busy = Counter(dict.fromkeys(self.up, 0.0))
        for job in self.jobs:
            if job.node in self.up:
                busy[job.node] += job.ms / (self.end_ms - self.start_ms)
        return busy

    @cached_property
    def attempts(self):
        """Play each client again: it waits for its coordinator's answer, or until its patience ends."""
        answers, attempts = {one.op: one for one in self.of(e.OpEnded)}, {}
        for start in self.of(e.OpStarted):
            if name := re.fullmatch(r"load(\d+)\.\d+(?:\.(\d+))?", start.op):
                load, retry = self.loads[int(name[1]) - 1][1], int(name[2] or 0)
                ended_ms, outcome = start.at_ms + load.patience, "late"
                if start.op in answers and answers[start.op].at_ms < ended_ms:
                    ended_ms, outcome = answers[start.op].at_ms, answers[start.op].outcome
                is_last = outcome == "ok" or retry == (load.retries or 0)
                attempts[start.op] = Attempt(start.at_ms, ended_ms, outcome, retry > 0, is_last)
        return attempts

    def outcomes(self, since_ms, until_ms):
        ended = (one for one in self.attempts.values() if one.is_last and since_ms < one.ended_ms <= until_ms)
        return Counter(one.outcome for one in ended)

    def is_abandoned(self, job):
        attempt = self.attempts.get(job.op)
        return attempt is not None and attempt.outcome != "ok" and attempt.ended_ms < job.at_ms

    def are_full(self, names, count=None):
        """Return whether exactly these are full. Later clauses are about them."""
        self.named = names or [node for node, _ in self.busy.most_common(count)]
        rest = self.up - set(self.named)
        unfinished = {node: self.service_ms(node) / (self.end_ms - self.start_ms) for node in self.named}
        are_full = all(self.busy[node] + unfinished[node] > FULL - CLOSE for node in self.named)
        return are_full and all(self.busy[node] < FULL + CLOSE for node in rest)

    def is_busy(self, node, percent):
        """Return whether it has this utilization. Later clauses are about it."""
        self.named = [node]
        return is_close(percent, self.busy[node])

    def has_share(self, percent, belongs):
        work = defaultdict(float)
        for job in self.jobs:
            if job.node in self.named:
                work[belongs(job)] += job.ms
        unseen = 0.03 if self.of(e.RoleChanged) else 0  # a leader's own read has no event until it's answered
        return is_close(percent, work[True] / sum(work.values()), unseen)


def is_close(percent, share, unseen=0):
    return abs(int(percent) / 100 - share) <= CLOSE + unseen


def is_retry_rate(run, rate):
    began = [one.began_ms for one in run.attempts.values() if one.is_retry]
    true = sum(run.start_ms < at_ms <= run.end_ms for at_ms in began) * 1000 / (run.end_ms - run.start_ms)
    return abs(int(rate.replace(",", "")) - true) <= 2 + CLOSE * true


def is_unserved(run, percent, how):
    outcomes = run.outcomes(run.start_ms, run.end_ms)
    count = outcomes["late"] if how != "an error" else outcomes.total() - outcomes["late"] - outcomes["ok"]
    return is_close(percent, count / (outcomes.total() + piled_up(run)))


def piled_up(run):
    """Return how many more requests have arrived than ended, unless that's only a few."""
    arrived = sum(
        run.start_ms < one.began_ms <= run.end_ms for one in run.attempts.values() if not one.is_retry
    )
    more = arrived - run.outcomes(run.start_ms, run.end_ms).total()
    return more if more > max(5, arrived * 100 / (run.end_ms - run.start_ms)) else 0


def is_piled_up(run, percent):
    return is_close(percent, piled_up(run) / (run.outcomes(run.start_ms, run.end_ms).total() + piled_up(run)))


def rush_ended_ms(run):
    since_ms, rush = run.loads[-1]
    return since_ms + rush.ms


def is_metastable(run):
    """The same load was served before the rush, hardly any of it in ten seconds since, and still isn't."""
    rush_ms = run.loads[-1][0]
    before, since = run.outcomes(rush_ms - 2000, rush_ms), run.outcomes(run.end_ms - 10_000, run.end_ms)
    has_lasted = run.now_ms >= rush_ended_ms(run) + 10_000
    return has_lasted and before["ok"] >= 0.95 * before.total() and since["ok"] < since.total() / 2


def is_waiting(run, count):
    """A message waits if it has arrived, and wasn't handled. So does a request that no node has begun."""
    gone = {one.msg for one in run.of(e.Delivered | e.MessageDropped) if one.at_ms <= run.end_ms}
    messages = sum(one.at_ms <= run.end_ms and one.msg not in gone for one in run.of(e.Sent))
    begun = {one.op for one in run.of(e.OpEnded) if one.error == "Overloaded"}
    begun |= {op for op, (_, at_ms) in run.first_steps.items() if at_ms <= run.end_ms}
    requests = sum(one.began_ms <= run.end_ms and op not in begun for op, one in run.attempts.items())
    return abs(int(count.replace(",", "")) - messages - requests) <= 15 + CLOSE * (messages + requests)


SHARE = r"(\d+)% of (?:its|their) work is for"
# fmt: off
RULES = {
    r"No node is up to take a request": lambda run: not run.up,
    r"No server is full": lambda run: max(run.busy.values()) < FULL + CLOSE,
    r"The busiest, (n\d+), is (\d+)% busy": lambda run, node, percent:
        run.is_busy(node, percent) and is_close(percent, max(run.busy.values())),
    r"(n\d+) isn't full: it's (\d+)% busy": lambda run, node, percent:
        run.up == {node} and run.is_busy(node, percent) and int(percent) <= 100 * FULL,
    r"(n\d+(?:(?:, | and )n\d+)*) (?:is|are) full": lambda run, names:
        run.are_full(re.findall(r"n\d+", names)),
    r"All (\d+) running servers are full": lambda run, count:
        int(count) == len(run.up) and run.are_full([*run.up]),
    r"(\d+) of (\d+) running servers are full": lambda run, count, of:
        int(of) == len(run.up) and run.are_full([], int(count)),
    r"it's slow, and takes (\d+) ms for each message": lambda run, ms:
        int(ms) == run.service_ms(*run.named) > min(map(run.service_ms, run.up)),
    rf"{SHARE} one key, (key:\d+)": lambda run, percent, key:
        run.has_share(percent, lambda job: job.key == key.encode()),
    rf"{SHARE} customers who have left": lambda run, percent: run.has_share(percent, run.is_abandoned),
    rf"{SHARE} (\w+)": lambda run, percent, kind: run.has_share(percent, lambda job: job.kind == kind),
    r"Retries add ([\d,]+) requests a second": is_retry_rate,
    r"It can handle at most (\d+) requests a second": lambda run, rate:
        abs(len(run.jobs) * 1000 / (run.end_ms - run.start_ms) - int(rate)) <= 0.06 * int(rate),
    r"Of the requests, (\d+)% got (an error|no answer in time)": is_unserved,
    r"Of the requests, (\d+)% are still waiting": is_piled_up,
    r"The rush ended (\d+) s ago": lambda run, seconds:
        int(seconds) == (run.now_ms - rush_ended_ms(run)) // 1000,
    r"(?:but )?the queues stay: a metastable failure": is_metastable,
    r"(?:but )?([\d,]+) messages still wait": is_waiting,
    r"A queue is long: in all, ([\d,]+) messages wait": is_waiting,
}
# fmt: on

CLAUSES = [(re.compile(pattern), rule) for pattern, rule in RULES.items()]
