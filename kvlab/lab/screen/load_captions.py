"""What the load tab says: the bottleneck, whether a failure outlasts its cause, and which key to try."""

from __future__ import annotations

from msgspec.structs import replace

from kvlab.facts.bottleneck import Bottleneck, describe_bottleneck, find_bottleneck
from kvlab.facts.load import LoadSummary
from kvlab.lab.experiment.facts import recent_summary
from kvlab.lab.experiment.settings import periods_of
from kvlab.lab.experiment.traffic import summary_of
from kvlab.lab.experiment.trials import SERVED_WELL
from kvlab.lab.tabs.view_model import View

JUDGED_MS_MIN = 1000
"""In less time, chance decides which server is the busiest."""
LASTS_MS = 10_000
STILL_QUEUED = 0.9
"""Queues that keep this share of their peak have not shrunk. Full ones vary a little."""
DOWN = 0.5
"""A store is down if it serves less than this share."""


def load_sentence(view: View) -> str:
    """Name the bottleneck of the last seconds. Returns "" if no load is sampled."""
    summary = recent_summary(view.model, view.now_ms)
    if summary is None:
        return ""
    if not view.in_state("up"):
        return "No node is up to take a request."
    if summary.duration_ms < JUDGED_MS_MIN:
        return "The load has just begun."
    found = find_bottleneck(summary)
    return " ".join(
        filter(None, (describe_bottleneck(found), _unserved(summary, found), _capacity(view, summary, found)))
    )


def _capacity(view: View, summary: LoadSummary, found: Bottleneck) -> str:
    """Say what the only server could do at best, if it's full and gets more."""
    if (
        len(view.nodes) > 1
        or not summary.servers
        or not summary.servers[0].service_ms
        or found.retry_rate >= 1
    ):
        return ""
    most = 1000 / summary.servers[0].service_ms
    is_over = found.cause != "none" and summary.offered_rate > most
    return f"It can handle at most {most:,.0f} requests a second." if is_over else ""


def _unserved(summary: LoadSummary, found: Bottleneck) -> str:
    """Say that requests fail although no server is full. Without it, all would seem well."""
    share = summary.served_share
    if found.cause not in ("none", "unmeasured") or share is None or share >= SERVED_WELL:
        return ""
    how = "got an error" if summary.counts.failed > summary.counts.late else "got no answer in time"
    count = max(summary.counts.failed, summary.counts.late)
    return f"But {count / summary.latencies.ended:.0%} of the requests {how}." if count else ""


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
    has_lasted = seconds * 1000 >= LASTS_MS and (summary_of(last).served_share or 0) < DOWN
    if has_lasted and queued[-1] >= STILL_QUEUED * max(queued):
        return f"{over}, but the queues stay: a metastable failure."
    return f"{over}, but {queued[-1]:,} messages still wait."


def next_key(view: View) -> str:
    """Suggest a key for the running load."""
    summary = recent_summary(view.model, view.now_ms)
    if summary is None or not summary.servers or view.setting.rush:
        return ""
    cause = find_bottleneck(summary).cause
    if cause == "none" and (view.groups or view.in_state("down")):
        return "h heals the network." if view.groups else "r restarts a server, and so does a click."
    if cause == "none":
        return "Up sends more customers, and B a short rush."
    if cause == "abandoned" and view.demand.retries:
        return "Down sends fewer customers, and T changes their retries."
    if view.stage.nodes_min == view.stage.nodes_max or view.is_fixed:
        return "Would a faster server help? F tries it. Down sends fewer customers."
    return "Would more servers help? N tries it. Down sends fewer customers."
