"""What the load tab says: the bottleneck, whether a failure outlasts its cause, and which key to try."""

from __future__ import annotations

from msgspec.structs import replace

from kvlab.facts.bottleneck import describe_bottleneck, find_bottleneck
from kvlab.facts.load import LoadFigures, percent
from kvlab.lab.drawing.format_values import counted
from kvlab.lab.experiment.facts import recent_summary
from kvlab.lab.experiment.settings import periods_of
from kvlab.lab.experiment.traffic import summary_of
from kvlab.lab.experiment.trials import BACKLOG_MS, SERVED_WELL
from kvlab.lab.tabs.view_model import View

JUDGED_MS_MIN = 1000
"""In less time, chance decides which server is the busiest."""
LASTS_MS = 10_000
STILL_QUEUED = 0.97
"""Queues that keep this share of their peak have not shrunk. Full ones vary a little."""
DOWN = 0.5
"""A store is down if it serves less than this share."""


def load_sentence(view: View) -> str:
    """Name the bottleneck of the last seconds. Returns "" if nothing is sampled."""
    summary = recent_summary(view.model, view.now_ms)
    if summary is None:
        is_sampled = view.setting.demand is not None and (view.model.load_samples or view.loading)
        return "Waiting for the load's figures." if is_sampled else ""
    if not view.in_state("up"):
        return "No node is up to take a request."
    if summary.duration_ms < JUDGED_MS_MIN:
        return "Waiting for the load's figures." if view.setting.demand is not None else ""
    found = find_bottleneck(summary)
    if summary.service_ms and found.measured < len(view.in_state("up")):  # it can't speak of all servers
        silent = len(view.in_state("up")) - found.measured
        return (
            f"{counted(silent, 'running server')} didn't report a queue in time. {_unserved(summary)}".strip()
        )
    if found.cause == "none" and _has_long_queue(summary):
        queued = sum(server.queued for server in summary.servers)
        return f"A queue is long: in all, {queued:,} messages wait. {_unserved(summary)}".strip()
    is_full = found.cause not in ("none", "unmeasured")
    more = _capacity(view, summary) if is_full and not summary.counts.held_back else _unserved(summary)
    return f"{describe_bottleneck(found)} {more}".strip()


def _has_long_queue(summary: LoadFigures) -> bool:
    """Return whether a server is far behind. Its utilization can hide that: it's a mean over two seconds."""
    return any(server.queued * server.service_ms > BACKLOG_MS for server in summary.servers)


def _capacity(view: View, summary: LoadFigures) -> str:
    """Say what the only server could do at best, if it gets more. Retries leave no room for it."""
    service_ms = summary.servers[0].service_ms
    if len(view.nodes) > 1 or summary.counts.retried or summary.offered_rate * service_ms <= 1000:
        return ""
    return f"It can handle at most {1000 / service_ms:,.0f} requests a second."


def _unserved(summary: LoadFigures) -> str:
    """Say why most of the unserved requests weren't served, unless they are few."""
    counts = summary.counts
    if summary.served_share is None or summary.served_share >= SERVED_WELL:
        return ""
    count, how = max(
        (counts.failed, "got an error"),
        (counts.late, "got no answer in time"),
        (counts.held_back, "were never sent: this machine is too slow"),
        (summary.waiting, "are still waiting"),
    )
    return f"Of the requests, {percent(count / summary.requests)} {how}."


def lasting_failure(view: View) -> str:
    """Say that the store is down at a setting that it has served before, or return "".

    That is only called metastable after LASTS_MS, and if the queues haven't shrunk in that time.
    """
    period, summary = periods_of(view.model, view.now_ms)[-1], recent_summary(view.model, view.now_ms)
    if summary is None or summary.served_share is None or summary.served_share >= DOWN:
        return ""
    same = replace(period.setting, is_after_rush=False)
    was_served = any(
        replace(trial.setting, is_after_rush=False) == same and trial.figures.served >= SERVED_WELL
        for trial in view.trials
        if trial.figures is not None and not trial.is_running
    )
    if not was_served or find_bottleneck(summary).cause != "abandoned":
        return ""
    seconds = int((view.now_ms - period.since_ms) // 1000)
    over = (
        f"The rush ended {seconds} s ago"
        if period.setting.is_after_rush
        else "It has served this load before"
    )
    last = [one for one in view.model.load_samples if one.at_ms >= view.now_ms - LASTS_MS]
    queued = [sum(server.queued for server in sample.servers) for sample in last]
    has_lasted = (
        seconds * 1000 >= LASTS_MS and (summary_of(last, with_servers=False).served_share or 0) < DOWN
    )
    if has_lasted and queued[-1] >= STILL_QUEUED * max(queued):
        return f"{over}, but the queues stay: a metastable failure."
    return f"{over}, but {queued[-1]:,} messages still wait."


def next_key(view: View) -> str:
    """Suggest a key for the running load."""
    summary = recent_summary(view.model, view.now_ms)
    if summary is None or not summary.servers or view.setting.rush:
        return ""
    if summary.counts.held_back and not view.simulated:
        return "Down sends fewer customers. With --world sim, time would slow down instead."
    cause = find_bottleneck(summary).cause
    if cause == "none" and (view.groups or view.in_state("down")):
        return "h heals the network." if view.groups else "r restarts a server, and so does a click."
    if cause == "none" and _has_long_queue(summary):
        return "Down sends fewer customers."
    if cause == "none":
        return "Up sends more customers, and B a short rush."
    if cause == "abandoned" and view.demand.retries:
        return "Down sends fewer customers, and T changes their retries."
    figures = view.trials[-1].figures if view.trials else None
    if cause == "abandoned" and figures is not None and figures.has_backlog:
        return "The old queues are still there. l stops the load, so they drain."
    if view.stage.nodes_min == view.stage.nodes_max or view.is_fixed:
        return "Would a faster server help? F tries it."
    if _has_tried_another_size(view):
        return "Did the number of servers matter? Compare the rows."
    return "Would more servers help? N tries it."


def _has_tried_another_size(view: View) -> bool:
    now = view.setting
    return any(
        one.setting.servers != now.servers
        and replace(one.setting, servers=now.servers, has_processes=now.has_processes) == now
        for one in view.trials
    )
