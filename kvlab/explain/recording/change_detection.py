"""Notice which variables of a node have changed, without looking at all of them.

We're asked after each line, and a node may have thousands of keys. So we look at its attributes and its log,
but only at those rows of `store` and `disk` that it has just written or recently read.

Invariant: if a change escapes us, `has_missed_a_change` says so. Then no sentence can be trusted.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any

from kvlab.design.node import Node
from kvlab.explain.recording.steps import LOG, Variable
from kvlab.explain.recording.value_snapshots import (
    MISSING,
    ValueCopy,
    copied,
    copy_of,
    extended,
    is_same,
    matches,
)

GIVEN = ("me", "nodes", "peers", "store", "disk", "random", "_Node__calls")
"""The attributes that kvlab gives each node."""
RECENT_ROWS = 50
"""How many rows to watch for a change in place. Only rows with a list, a dict or an object count."""

LARGE_WORK = 100
"""An attribute is large if one look at it takes this much work."""

_PLACES = ("log", "self", "store", "disk")
"""The order of the changes that one line makes."""


class NodeWatch:
    """One node, from a start to its end. `work` counts the parts that we have copied, or the same effort."""

    def __init__(self, node: Node, before: Iterable[Variable], scale: int = 1) -> None:
        """`before`: the variables that the node had before this start. `scale` is for `copy_of`."""
        self.work, self._scale = 0, scale
        self._attributes: dict[str, Any] = object.__getattribute__(node, "__dict__")
        self._before = [variable for variable in before if variable.place in _PLACES]
        self._copies: dict[Variable, ValueCopy] = {}
        self._keys: dict[Variable, object] = {}  # the node's own key for each row
        self._written: dict[Variable, None] = {}
        self._recent: dict[Variable, None] = {}  # the oldest first
        self._names: dict[Variable, None] = {}  # the attributes that it had at our last look
        self._ignored = [*GIVEN]
        self._expected: list[object] | None = None  # what `_watched` returns, as long as nothing changes
        self._watched_keys: list[object] = []
        self._work_to_compare = 0
        self._has_looked = self._has_missed = False

    def note_write(self, place: str, key: object) -> None:
        self._written[self._row(place, key)] = None

    def note_read(self, place: str, key: object) -> Variable:
        """Watch this row, because the node may change what it gets. Return the row's variable."""
        row = self._row(place, key)
        if row in self._recent:
            self._recent[row] = self._recent.pop(row)
        elif (copy := self._copies.get(row)) and copy.can_change:
            self._has_missed |= row not in self._written and self._is_stale(row)
            self._recent[row], self._expected = None, None
        return row

    def changes(self, *, is_thorough: bool) -> list[tuple[Variable, Any]]:
        """Return each variable that may have changed since the last call, with a copy of its value.

        Unless it `is_thorough`, a look begins with one fast `==`. That misses a new order, and True over 1.
        """
        self.work += self._work_to_compare
        is_equal = not self._written and matches(self._expected, self._watched())
        if is_equal and not (is_thorough and self._has_a_subtle_change()):
            return []
        names = {Variable("self", name): None for name in self._attributes if name not in self._ignored}
        due = {LOG: None} | self._names | names | self._written | self._recent
        if not self._has_looked:
            due = dict.fromkeys([*self._before, *self._all_rows()]) | due
        self.work += len(due)
        changed = [variable for variable in due if self._is_stale(variable)]
        changed.sort(key=lambda variable: _PLACES.index(variable.place))
        values = [(variable, self._copy(variable)) for variable in changed]
        self._has_looked, self._names, self._written = True, names, {}
        self._recent = dict.fromkeys([*self._recent][-RECENT_ROWS:])
        self._expect_no_change()
        return values

    def ignore_large(self) -> list[Variable]:
        """Stop looking at the attributes that are large by now, and return them."""
        if self._work_to_compare < LARGE_WORK:
            return []
        large = [name for name in self._names if self._copies[name].work_to_compare >= LARGE_WORK]
        for variable in large:
            del self._names[variable]
            self._ignored.append(variable.key)
        if large:
            self._expected, self._work_to_compare = None, 0
        return large

    def has_missed_a_change(self) -> bool:
        """Look at all rows. The node can change one through a reference that it has kept somewhere else."""
        known = [variable for variable in self._copies if variable.place in ("store", "disk")]
        unwatched = {*known, *self._all_rows()} - {*self._recent, *self._written}
        return self._has_missed or any(map(self._is_stale, unwatched))

    def _watched(self) -> list[object]:
        """Return all that we look at after each line. So one `==` can say that nothing has changed."""
        disk = self._attributes["disk"]
        return [
            self._attributes,
            self._live(LOG),
            *[dict.get(disk, key, MISSING) for key in self._watched_keys],
        ]

    def _has_a_subtle_change(self) -> bool:
        """If a copy isn't its own pattern, `==` has been thorough already."""
        copies = ((variable, self._copies[variable]) for variable in (LOG, *self._names, *self._recent))
        return any(copy.pattern is copy.value and self._is_stale(variable) for variable, copy in copies)

    def _expect_no_change(self) -> None:
        copies = [self._copies[variable] for variable in (LOG, *self._recent, *self._names)]
        self._work_to_compare = sum(copy.work_to_compare for copy in copies)
        self._watched_keys = [self._keys[row] for row in self._recent]
        attributes = {name: self._attributes[name] for name in self._ignored if name in self._attributes}
        attributes |= {variable.key: self._copies[variable].pattern for variable in self._names}
        self._expected = [attributes, *(self._copies[variable].pattern for variable in (LOG, *self._recent))]

    def _row(self, place: str, key: object) -> Variable:
        row = Variable(place, copied(key))  # after a restart, a key of the reader's class has a new class
        self._keys[row] = key
        return row

    def _all_rows(self) -> list[Variable]:
        return [
            self._row(place, key) for place in ("store", "disk") for key in dict.keys(self._attributes[place])
        ]

    def _live(self, variable: Variable) -> object:
        if variable == LOG:
            return vars(self._attributes["disk"])["log"]
        if variable.place == "self":
            return self._attributes.get(variable.key, MISSING)
        return dict.get(self._attributes[variable.place], self._keys.get(variable, MISSING), MISSING)

    def _is_stale(self, variable: Variable) -> bool:
        copy = self._copies.get(variable)
        return copy is None or not is_same(copy, self._live(variable))

    def _copy(self, variable: Variable) -> Any:
        live, before = self._live(variable), self._copies.get(variable)
        if before is not None and (copy := extended(before, live, self._scale)) is not None:
            self.work += copy.parts - before.parts + before.work_to_compare
        else:
            copy = copy_of(live, self._scale)
            self.work += copy.parts
        self._copies[variable] = copy
        self._recent.pop(variable, None)
        if variable.place == "disk" and copy.can_change:
            self._recent[variable] = None
        return copy.value
