"""Show a load as it was in its last seconds. A tour and a demo wait for the reader after it has ended."""

from __future__ import annotations

from msgspec.structs import replace

from kvlab.lab.drawing.format_values import short_ms
from kvlab.lab.experiment.facts import facts_of, recent_summary
from kvlab.lab.screen.load_captions import load_sentence
from kvlab.lab.tabs.view_model import View


def at_last_load(view: View) -> View | None:
    """Return the view at the end of the last load that servers with queues have had. None: there was none."""
    samples = [*view.model.load_samples]
    while samples and not (samples[-1].counts.offered and samples[-1].servers):
        samples.pop()
    if not view.loading:
        del samples[-1:]  # the load has ended within that one, so its rate is too low
    if not samples:
        return None
    model = view.model.copy()
    model.load_samples.clear()
    model.load_samples.extend(samples)
    return replace(view, model=model, now_ms=samples[-1].at_ms)


def last_load_sentence(then: View) -> str:
    """Name the measured rate of a view from `at_last_load`, and its bottleneck."""
    summary = recent_summary(then.model, then.now_ms)
    assert summary is not None
    return f"Last measured: {summary.offered_rate:,.0f} a second. {load_sentence(then)}"


def last_load_report(then: View) -> str:
    """Describe the last load where no chart is shown: its sentence, the served requests, and their p99."""
    now = facts_of(then.model, then.now_ms).now
    waits = "" if now.p99_ms is None else f", and p99 is {short_ms(now.p99_ms)}"
    return f"{last_load_sentence(then)} {now.served:,.0f} a second are served{waits}."
