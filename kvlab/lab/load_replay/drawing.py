"""Draw a recorded load up to one of its samples. The place after the last one shows the check's result."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import accumulate

from kvlab.explain.load_profile import profile_of
from kvlab.explain.text.load_rows import load_rows
from kvlab.facts.load import summarize
from kvlab.lab.drawing.canvas import Canvas
from kvlab.lab.drawing.format_values import fit, shortened, wrapped
from kvlab.lab.drawing.theme import ACCENT, BAD, BAR, DIM, GOOD, TEXT, Theme
from kvlab.lab.experiment.facts import LoadFacts, ServerBar, busiest_of, work_of
from kvlab.lab.experiment.settings import Setting
from kvlab.lab.experiment.traffic import Traffic, traffic_of
from kvlab.lab.game.debugger.recheck import News
from kvlab.lab.load_replay.recording import LoadRecording
from kvlab.lab.screen.compose import too_small
from kvlab.lab.tabs.load import draw_facts
from kvlab.trace.events import LoadSampled

STORY_ROWS, CAPTION_ROWS = 2, 6
KEY_GAP = 2
Key = tuple[str, str]
"""A key's name, and what it does."""


def draw(canvas: Canvas, run: LoadRecording, place: int, keys: Sequence[Key], news: News | None) -> None:
    """Draw the whole screen. What has become of a save takes the place of the story."""
    if too_small(canvas):
        return
    width, height = canvas.size
    _header(canvas, run, place)
    top = shortened(wrapped(news.sentence if news else run.story, width - 2), STORY_ROWS, width - 2)
    color = {"win": GOOD, "loss": BAD, "": ACCENT}[news.outcome] if news else TEXT
    y, caption_y = canvas.write(1, 1, top, color), height - 1 - CAPTION_ROWS
    draw_facts(canvas.part(0, y, height=caption_y - y), facts_at(run, place))
    _caption(canvas.part(1, caption_y, width - 2, CAPTION_ROWS), run, place)
    canvas.fill(height - 1, BAR)
    x = 1
    for name, label in keys:
        x = canvas.put(x, height - 1, f"{canvas.theme.key(name)} ", ACCENT, BAR, bold=True)
        x = canvas.put(x, height - 1, label, TEXT, BAR) + KEY_GAP


def key_at(column: int, keys: Sequence[Key], theme: Theme) -> str:
    """Return the name of the key at this column of the footer, or "" to the right of the last one."""
    ends = accumulate(len(f"{theme.key(name)} {label}") + KEY_GAP for name, label in keys)
    return next((name for (name, _), end in zip(keys, ends, strict=True) if column < end), "")


def facts_at(run: LoadRecording, place: int) -> LoadFacts:
    """Return the charts up to this place. The bars and legends are about its time."""
    shown, count = _samples_at(run, place), len(run.samples)
    summary = summarize(shown)
    now = traffic_of(summary)
    if place == count and run.found is not None:
        # Hide the percentiles, because the report also counts the answers that came later.
        # `is_idle` keeps the legend from calling a hidden p99 "not served".
        now = now._replace(p50_ms=None, p99_ms=None, is_idle=now.p99_ms is not None)
    longest = {
        server.node: max(one.queued for sample in shown for one in sample.servers if one.node == server.node)
        for server in summary.servers
    }
    busiest = busiest_of(summary.servers)
    return LoadFacts(
        setting=Setting(store=run.piece, servers=len(summary.servers), service_ms=summary.service_ms),
        columns=[
            traffic_of(summarize([sample])) if index <= place else Traffic()
            for index, sample in enumerate(run.samples)
        ],
        duration_ms=1000 * run.seconds(-1)[1],
        now=now,
        marks=list(run.marks),
        servers=[
            ServerBar(node=one.node, zone="", state="up", click="", busy=one.busy, queued=longest[one.node])
            for one in summary.servers
        ],
        busiest=busiest.node if busiest else "",
        work=work_of(busiest) if busiest else [],
    )


def _indexes_at(run: LoadRecording, place: int) -> Sequence[int]:
    """Return the samples that a place is about: its own, or for a failure's result, the judged ones."""
    if place < len(run.samples) or run.profile is None:
        return [min(place, len(run.samples) - 1)]
    return [index for index, interval in enumerate(run.profile.intervals) if interval.is_judged]


def _samples_at(run: LoadRecording, place: int) -> list[LoadSampled]:
    return [run.samples[index] for index in _indexes_at(run, place)]


def _header(canvas: Canvas, run: LoadRecording, place: int) -> None:
    indexes = _indexes_at(run, place)
    time = f"{run.seconds(indexes[0])[0]:.2f} to {run.seconds(indexes[-1])[1]:.2f} s"
    if place == len(run.samples) and run.found is not None:
        time = f"judged: {time}"
    canvas.fill(0, BAR)
    end = canvas.width - len(time) - 1
    canvas.put(end, 0, time, ACCENT, BAR, bold=True)
    x = canvas.put(1, 0, "kvlab", ACCENT, BAR, bold=True) + 2
    canvas.put(x, 0, fit(f"{run.piece} under load, in slow motion", end - x - 2), TEXT, BAR, bold=True)


def _caption(canvas: Canvas, run: LoadRecording, place: int) -> None:
    y = 0
    if place == len(run.samples):
        y = canvas.write(0, 0, wrapped(run.result, canvas.width), BAD if run.found else GOOD, bold=True)
    shown = _samples_at(run, place)
    profile = profile_of(shown, shown[0].since_ms, shown[-1].at_ms)
    words = " ".join(row.text for row in load_rows(profile, canvas.width, rows=0))
    canvas.write(
        0, y, shortened(wrapped(words, canvas.width), canvas.height - y, canvas.width), DIM if y else TEXT
    )
