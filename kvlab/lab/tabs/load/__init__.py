"""The load tab: the settings, charts of throughput and latency, the servers, and the settings tried.

`draw_facts` needs only a canvas and `LoadFacts`. `kvlab.lab.experiment` works those out.
"""

from __future__ import annotations

from kvlab.lab.captions.tabs import latency_summary
from kvlab.lab.drawing.canvas import Canvas
from kvlab.lab.drawing.format_values import fit
from kvlab.lab.drawing.theme import BAD, DIM, GOOD
from kvlab.lab.experiment.facts import LoadFacts, facts_of
from kvlab.lab.experiment.traffic import last_second
from kvlab.lab.tabs.load import charts, knob_row, server_bars, trial_table
from kvlab.lab.tabs.view_model import View
from kvlab.trace.request_counts import merge_latencies

CHARTS_ROWS_MIN = 9
CHARTS_WIDTH_MAX = 128
"""Columns that show a minute. The model keeps no more."""
SERVERS_SHARE = 0.375
"""Of the columns."""
TRIALS_SHARE = 0.34
"""Of the rows, at most."""


def draw(canvas: Canvas, view: View) -> None:
    width, height = canvas.size
    knob_row.draw(canvas, view)
    most = min(round(height * TRIALS_SHARE), height - 1 - CHARTS_ROWS_MIN)
    rows = min(max(len(view.trials), 4) + 2, most) if view.trials and most >= 3 else 1
    facts = facts_of(view.model, view.now_ms, takes_clicks=not view.why_not_do)
    draw_facts(canvas.part(0, 1, width, height - 1 - rows), facts)
    if rows > 1:
        trial_table.draw(canvas.part(0, height - rows), view.trials)
    else:
        _last_second(canvas.part(0, height - 1), view)


def draw_facts(canvas: Canvas, facts: LoadFacts) -> None:
    """Draw the charts, and the servers on their right."""
    left = min(CHARTS_WIDTH_MAX, canvas.width - round(canvas.width * SERVERS_SHARE))
    charts.draw(canvas.part(0, 0, left), facts)
    server_bars.draw(canvas.part(left, 0), facts)


def _last_second(canvas: Canvas, view: View) -> None:
    """Count the operations of the last second as their coordinators ended them, whichever client asked."""
    last = last_second(view.model, view.now_ms)
    x = canvas.put(1, 0, "last second: ", DIM)
    for name, color in (("ok", GOOD), ("failed", BAD), ("unknown", BAD)):
        count = sum(getattr(quarter, name) for quarter in last)
        x = canvas.put(x, 0, f"{count} {name}  ", color if count else DIM, bold=count > 0)
    summary = latency_summary(merge_latencies(quarter.latencies for quarter in last))
    canvas.put(x, 0, fit(summary, canvas.width - x - 1))
