"""Put settings into few words: for the rows of the table, and for the marks on the time axis."""

from __future__ import annotations

from collections.abc import Sequence

from kvlab.lab.drawing.format_values import counted
from kvlab.lab.experiment.settings import Setting


def words_of(setting: Setting) -> dict[str, str]:
    """Return the words for each part of a setting, the most important first."""
    words = {"rate": "no load", "store": setting.store, "servers": counted(setting.servers, "server")}
    if setting.quorums is not None:
        words |= {"w": f"W={setting.quorums[0]}", "r": f"R={setting.quorums[1]}"}
    if (demand := setting.demand) is not None:
        words |= {
            "rate": f"{'rush ' if setting.rush else ''}{demand.rate + setting.rush:,}/s",
            "hot": f"hot key {demand.hot:g}%" if demand.hot else "no hot key",
            "retries": {0: "no retry", 1: "1 retry"}.get(demand.retries, f"{demand.retries} retries"),
            "patience": f"patience {demand.patience} ms" if demand.patience else "patient",
            "reads": f"{demand.reads:g}% reads",
            "keys": f"{demand.keys:,} keys",
        }
    words["zones"] = counted(setting.zones, "zone")
    if setting.zones > 1:
        words["delay"] = f"{setting.zone_delay_ms} ms apart"
    words["service"] = f"{setting.service_ms} ms each" if setting.service_ms else "no model"
    words["world"] = "processes" if setting.has_processes else "simulated"
    return words


USUAL = ("no hot key", "no retry", "1 zone", "simulated")
"""Words that a row leaves out, because another row says what it has instead."""


def labels_of(settings: Sequence[Setting]) -> list[str]:
    """Return a label for each setting: its rate, its faults, and the parts in which the settings differ."""
    worded = [words_of(setting) for setting in settings]
    labels = []
    for setting, words in zip(settings, worded, strict=True):
        differing = [
            word
            for part, word in words.items()
            if part != "rate" and word not in USUAL and any(other.get(part, word) != word for other in worded)
        ]
        rate = words["rate"] + (" after the rush" if setting.is_after_rush else "")
        labels.append(", ".join([rate, *_few(setting.faults), *differing]))
    return labels


def _few(faults: Sequence[str]) -> Sequence[str]:
    down = [fault for fault in faults if fault.endswith(" down")]
    if len(down) <= 2:
        return faults
    return [f"{len(down)} down", *(fault for fault in faults if fault not in down)]


def change_between(before: Setting, after: Setting) -> str:
    """Name what has changed."""
    if begun := [fault for fault in after.faults if fault not in before.faults]:
        return begun[0]
    if before.faults != after.faults and words_of(before) == words_of(after):
        ended = next(fault for fault in before.faults if fault not in after.faults)
        return f"{ended.split()[0]} back" if ended.endswith(("down", "paused")) else "healed"
    if after.demand is not None and bool(before.rush) != bool(after.rush):
        return "rush" if after.rush else "ends"
    old = words_of(before)
    return next((word for part, word in words_of(after).items() if old.get(part) != word), "load")
