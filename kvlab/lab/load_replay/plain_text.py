"""Print a recorded load as a table, with a row for each sample."""

from __future__ import annotations

from collections.abc import Iterator

from kvlab.facts.load import summarize
from kvlab.lab.experiment.facts import busiest_of
from kvlab.lab.load_replay.recording import LoadRecording
from kvlab.text.wrapping import wrapped

ROW = "{:>7} {:>8} {:>8} {:>7} {:>7}  {:<7} {:>4} {:>6}  {}"
LEGEND = (
    "Offered, retries and served count requests a second. A served request may have arrived in an earlier "
    "row. p99 is - unless 99% of the requests were served."
)


def table_lines(run: LoadRecording, columns: int) -> Iterator[str]:
    yield from wrapped(run.story, columns=columns).splitlines()
    yield ""
    yield ROW.format(
        "from", "offered", "retries", "served", "p99 ms", "busiest", "busy", "queue", ""
    ).rstrip()
    labels = {len(run.samples) - 1 - mark.age: mark.label for mark in run.marks}
    for index, sample in enumerate(run.samples):
        summary = summarize([sample])
        rates = (f"{rate:,.0f}" for rate in (summary.offered_rate, summary.retry_rate, summary.served_rate))
        p99 = "-" if summary.p99_ms is None else f"{summary.p99_ms:,.0f}"
        busiest = busiest_of(summary.servers)
        server = (busiest.node, f"{busiest.busy:.0%}", f"{busiest.queued:,}") if busiest else ("-",) * 3
        time = f"{run.seconds(index)[0]:.2f} s"
        yield ROW.format(time, *rates, p99, *server, labels.get(index, "")).rstrip()
    yield ""
    for paragraph in (LEGEND, run.result):
        yield from wrapped(paragraph, columns=columns).splitlines()
