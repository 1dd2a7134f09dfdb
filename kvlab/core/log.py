"""Raft's log: all commands of the clients, in one sequence. The first entry has the index 1.

Source: Ongaro and Ousterhout 2014, sections 5.3 and 7.
Invariant: a committed entry is never cut.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from kvlab.messages import START, Entry, Place


class Log:
    """The entries after `base`. Those up to it are forgotten, because a snapshot has what they did."""

    def __init__(self, entries: Iterable[Entry] = (), base: Place = START, committed: int = 0) -> None:
        self._entries = list(entries)
        self.base = base
        self.committed = max(committed, base.index)
        """Up to this index, no later leader will have other entries."""
        self.end = base.index + len(self._entries)
        """The index of the last entry."""
        self.unchanged = self.end
        """Up to this index, nothing was cut or appended since the owner last set it to `end`."""

    def __repr__(self) -> str:
        base = "" if self.base == START else f", base={self.base!r}"
        return f"Log({self._entries!r}{base}, committed={self.committed})"

    def __len__(self) -> int:
        """Return how many entries it has, without the forgotten ones."""
        return len(self._entries)

    def __getitem__(self, index: int) -> Entry:
        if not self.base.index < index <= self.end:
            raise IndexError(f"there is no entry {index}: the log has {self.base.index + 1} to {self.end}")
        return self._entries[index - self.base.index - 1]

    __iter__ = None  # Python would count from 0, and find nothing. Use `after`

    @property
    def last(self) -> Place:
        """Return where the log ends."""
        return self.place(self.end)

    def place(self, index: int) -> Place:
        """Return the term and the index of this entry, which may be `base`."""
        return self.base if index == self.base.index else Place(self[index].term, index)

    def has(self, place: Place) -> bool:
        """Return whether the entry at this index is from this term.

        A forgotten entry was committed, so every leader has the same one. Its term is gone with it, but terms
        never go back in a log: it wasn't newer than that of `base`.
        """
        if place.index < self.base.index:
            return place.term <= self.base.term
        return place.index <= self.end and self.place(place.index) == place

    def contradicted(self, after: Place, entries: Sequence[Entry] = ()) -> int | None:
        """Return the first committed index at which a leader has another entry. Raft allows none."""
        if after.index <= self.committed and not self.has(after):
            return after.index
        for index, entry in zip(range(after.index + 1, self.committed + 1), entries, strict=False):
            if not self.has(Place(entry.term, index)) or (index > self.base.index and self[index] != entry):
                return index
        return None

    def after(self, index: int, count: int | None = None) -> list[Entry]:
        """Return the entries that follow this index: all, or at most `count`."""
        first = max(0, index - self.base.index)
        return self._entries[first : None if count is None else first + count]

    def append(self, entry: Entry) -> None:
        """Add an entry at the end."""
        self._entries.append(entry)
        self.end += 1

    def cut(self, index: int) -> None:
        """Remove the entry at this index and all later ones, if there are any."""
        if index <= self.end:
            self.require_open(index)
            del self._entries[index - self.base.index - 1 :]
            self.end = index - 1
            self.unchanged = min(self.unchanged, self.end)

    def require_open(self, index: int) -> None:
        """Raise RuntimeError if this entry is committed. If a leader has another one there, that's a bug."""
        if index <= self.committed:
            raise RuntimeError(f"entry {index} is committed, and now it's about to be replaced")

    def retry_after(self, lacked: Place) -> int:
        """Return where a leader should try next, because this log lacks a place. Skip a whole term."""
        if lacked.index > self.end:
            return self.end
        self.require_open(lacked.index)
        index, term = lacked.index, self[lacked.index].term
        while index > self.committed and self[index].term == term:
            index -= 1
        return index

    def forget(self, place: Place) -> None:
        """Forget the entries up to this committed place, even if the log ends before it."""
        del self._entries[: place.index - self.base.index]
        self.base, self.end = place, max(self.end, place.index)
        self.committed, self.unchanged = max(self.committed, place.index), max(self.unchanged, place.index)
