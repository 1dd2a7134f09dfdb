"""Say what the picture of two Merkle trees shows. It's enough without the picture, for `--plain`.

The comparison is over, and the trees may have changed since. So its sentences are in the past.
"""

from __future__ import annotations

from kvlab.facts.merkle_exchange import Level, TreeComparison, comparison_of, levels_shown
from kvlab.facts.server_phrases import names
from kvlab.lab.captions.words import fitted, thing
from kvlab.lab.drawing.format_values import amount
from kvlab.lab.picture.in_flight_message import Flight
from kvlab.trace import events as e
from kvlab.trace.cluster_state import Model


def is_of_trees(news: e.AnyEvent | Flight | None) -> bool:
    """Return whether the picture of the trees tells this news: itself, a comparison, or its repair."""
    if isinstance(news, Flight):
        return news.kind in ("Swap", "Swapped")
    return isinstance(news, e.Shown | e.Exchanged)


def trees_shown(model: Model) -> str:
    """Describe the part of the comparison that the picture is about."""
    comparison, part = comparison_of(model, model.shown), model.shown.part
    if comparison is None:
        if not model.config.antientropy:
            return "The replicas don't compare their trees, because antientropy is off."
        return "Each replica has a tree of hashes over its keys. Wait until two of them compare theirs."
    level = levels_shown(comparison, part)[-1]
    if level.number == 0:
        return _top(comparison)
    return _count(comparison) if part in ("", "count") else _level(comparison, level)


def _top(comparison: TreeComparison) -> str:
    pair, top = names(comparison.nodes), comparison.levels[0]
    keys = "keys" if comparison.covered is None else amount(comparison.covered, "key")
    if top.differed:
        return f"The top hashes of {pair} differed. So something differed among their {keys}, but where?"
    return (
        f"When {pair} compared, they had the same top hash. It's made from all that is below it, so one "
        f"hash was enough to check {keys}."
    )


def _level(comparison: TreeComparison, level: Level) -> str:
    said = (
        f"{names(comparison.nodes)} looked only below what differed. On level {level.number}, "
        f"{level.differed:,} of {level.sent:,} hashes differed."
    )
    return (
        said if level.keys_left is None else f"{said} That left {amount(level.keys_left, 'key')} to search."
    )


def _count(comparison: TreeComparison) -> str:
    found = thing(comparison.names[0]) if len(comparison.names) == 1 else amount(comparison.differing, "key")
    left = comparison.levels[-1].keys_left
    if left is not None and left > comparison.differing:  # equal keys share a bucket with one that differs
        found += f" among the {left:,} left to search"
    said = (
        f"{names(comparison.nodes)} needed {amount(comparison.hashes, 'hash')} to find {found}. That took "
        f"{amount(comparison.size, 'byte')}"
    )
    if comparison.covered is None or comparison.covered_size is None:
        return f"{said}."
    whole = (
        f"a list of all {amount(comparison.covered, 'key')} takes {amount(comparison.covered_size, 'byte')}"
    )
    return fitted(f"{said}, and {whole}.", f"{said}.")
