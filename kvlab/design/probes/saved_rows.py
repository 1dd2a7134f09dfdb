"""Report what a design's `disk` has about the clients' keys.

A row may have the key in its name, as `disk[key]` and `disk["count", key]` do. Or it's a dict with an entry
for the key, as in `disk["versions"][key]`. Of such a dict, only the entries of the last keys are reported.
"""

from __future__ import annotations

from collections.abc import Hashable, Iterator, Mapping
from typing import Any

from kvlab.design.disk.object_layout import DICTS
from kvlab.design.previews import in_detail
from kvlab.trace.events import PREVIEW, Saved
from kvlab.world.host import Host

RECENT_KEYS_MAX = 4
TABLES_MAX = 16
"""How many dicts may have entries for the keys. Those that have changed last are searched."""
INNER_TABLES_MAX = 16
"""A dict with at most this many entries may have a dict for each server: disk["hints"][node][key]."""


class SavedRowsProbe:
    """It reads `disk` as a plain dict, so no row becomes dirty, and it holds on to no value."""

    def __init__(self, host: Host, disk: dict[Any, Any], store: Mapping[str, object]) -> None:
        self._host, self._disk, self._store = host, disk, store
        self._recent: dict[str, None] = {}
        self._tables: dict[Hashable, None] = {}
        self._entries: dict[tuple[str, str], str] = {}  # as reported, by their name and key

    def begin(self, rows_max: int) -> None:
        """Report the last rows that the node has found on its disk."""
        for key in [*self._store][-RECENT_KEYS_MAX:]:
            self.touch(key)
        rows = [*dict.keys(self._disk)]
        for row in rows[:-rows_max]:
            self._note_table(row)
        self.saved(rows[-rows_max:])

    def touch(self, key: str) -> None:
        """Note that the node works on this key."""
        _remember(self._recent, key, RECENT_KEYS_MAX)

    def saved(self, rows: list[Hashable]) -> None:
        """Report these rows, which are on the disk now."""
        for row in rows:
            if texts := _texts_in(row):
                shown = in_detail(dict.get(self._disk, row)) if row in self._disk else ""
                self._report(_name(row), texts, shown)
            self._note_table(row)
        self._report_entries()

    def _note_table(self, row: Hashable) -> None:
        is_of_a_key = any(text in self._store for text in _texts_in(row))
        if isinstance(dict.get(self._disk, row), DICTS) and not is_of_a_key:
            _remember(self._tables, row, TABLES_MAX)
        else:
            self._tables.pop(row, None)

    def _report_entries(self) -> None:
        entries = {
            (f"{name}[{key!r}]", key): in_detail(table[key])
            for name, table in self._named_tables()
            for key in self._recent
            if key in table
        }
        for name, key in [*self._entries, *(entry for entry in entries if entry not in self._entries)]:
            if (shown := entries.get((name, key), "")) != self._entries.get((name, key)):
                self._report(name, [key], shown)
        self._entries = entries

    def _named_tables(self) -> Iterator[tuple[str, dict[Any, Any]]]:
        for row in self._tables:
            if not isinstance(table := dict.get(self._disk, row), DICTS):
                continue
            yield _name(row), table
            if len(table) > INNER_TABLES_MAX:
                continue
            for name, inner in table.items():
                if isinstance(inner, DICTS):
                    yield f"{_name(row)}[{in_detail(name)}]", inner

    def _report(self, name: str, texts: list[str], shown: str) -> None:
        about = tuple(text.encode(errors="replace") for text in texts)
        self._host.note(Saved, name, about, shown)


def _name(row: Hashable) -> str:
    """Write a row as the reader would: disk['count', 'cart:42']."""
    parts = row if type(row) is tuple and len(row) > 1 else (row,)
    return f"disk[{', '.join(map(in_detail, parts))}]"


def _texts_in(row: Hashable) -> list[str]:
    parts = row if isinstance(row, tuple) else (row,)
    return [part for part in parts if isinstance(part, str) and len(part) <= PREVIEW]


def _remember(known: dict[Any, None], name: Hashable, most: int) -> None:
    known.pop(name, None)
    known[name] = None
    if len(known) > most:
        del known[next(iter(known))]
