"""Dirty tracking: find the rows of `disk` and `disk.log` that the next save must write.

A row is *due* if its value may differ from what the disk has. It's marked before it changes, and also when
the node's code gets a value that it could change in place. The mark stays while the code holds a part of it,
unless write_barrier.py will report each change.

Invariant: a mark too many costs time, but never data. So an interrupt may come at any point.
"""

from __future__ import annotations

import sys
from collections.abc import Callable, Hashable, Sized
from dataclasses import dataclass, field
from typing import Any, TypeAlias

from kvlab.design.disk.aliases import can_change, held
from kvlab.design.disk.old_formats import may_be_older
from kvlab.design.disk.serialize import Packer
from kvlab.design.disk.write_barrier import WriteBarrier
from kvlab.env import Env
from kvlab.errors import UserError

GONE: Any = object()
"""The value of a row that was deleted."""

HELD_MANY, SLOW_SAVES = 100, 100
"""A save is slow if it must pack this many held parts again. After this many slow saves, the node warns."""


class Rows:
    """One table of the disk."""

    def __init__(
        self,
        table: str,
        title: Callable[[Any], str],
        name: Callable[[Any], bytes],
        value: Callable[[Any], object],
    ) -> None:
        """For a key, the functions return what the reader calls its row, its name on disk, and its value."""
        self.table, self.title, self.name, self.value = table, title, name, value
        self.saved: dict[Hashable, tuple[bytes, bytes]] = {}
        """The name and the data of each row on the disk."""
        self.due: dict[Hashable, None] = {}
        self.changeable: set[Hashable] = set()
        """The rows whose values can be changed in place."""


Row: TypeAlias = tuple[Rows, Hashable]


@dataclass
class Held:
    """A part that the node's code holds, and the rows that have it.

    If several do, only the part is packed before each save, and compared with `packed`.
    """

    part: object
    rows: dict[Row, None] = field(default_factory=dict)
    packed: bytes | None = None


class Saver:
    """The tables of one node."""

    def __init__(self, env: Env, packer: Packer, frozen_is_fixed: bool) -> None:
        self._env, self.packer, self._frozen_is_fixed = env, packer, frozen_is_fixed
        self._tables: list[Rows] = []
        self._held: dict[int, Held] = {}  # by the id of the part
        self._assigned: dict[int, dict[Row, None]] = {}  # the rows that have each object, by its id
        self._parts_of: dict[Row, list[int]] = {}  # the ids that each row has in these two
        self._barrier, self._slow_saves = WriteBarrier(self._mark_assigned), 0

    def load(self, rows: Rows, key_of: Callable[[bytes], Hashable]) -> dict[Any, object]:
        """Return the values of a table. Raises UserError if they no longer fit the reader's file."""
        self._tables.append(rows)
        values = {}
        for name, data in self._env.kept(rows.table).items():
            key = GONE
            try:
                if (key := key_of(name)) in values:
                    raise TypeError("two saved keys are now the same")
                values[key] = self.packer.unpack(data)
            except Exception as error:
                title = "`disk`" if key is GONE else rows.title(key)
                raise UserError(
                    f"{self._env.me} can't start, because your file no longer fits its {title}: "
                    f"{error}. The disk is unchanged. Undo that edit, or start the node empty"
                ) from None
            if may_be_older(data):  # save it with all names, before an edit comes
                rows.due[key] = None
            elif can_change(values[key], self._frozen_is_fixed):
                rows.changeable.add(key)
                data = self._packed(values[key]) or data  # after an edit, a mere read must not save it again
            rows.saved[key] = name, data
        return values

    def tables(self) -> list[str]:
        return [rows.table for rows in self._tables]

    def marks(self) -> list[Sized]:
        """Return collections that are all empty whenever nothing can have changed."""
        return [*(rows.due for rows in self._tables), self._held]

    def keep_changes(self) -> None:
        """Hand each changed row to the `Env`. Raises TypeError."""
        if self._held:
            self._mark_held()
        for rows in self._tables:
            if rows.due:
                for key in [*rows.due]:
                    self._keep(rows, key)
                rows.due.clear()

    def _mark_held(self) -> None:
        if len(self._held) >= HELD_MANY:
            self._note_slow_save()
        for at, hold in [*self._held.items()]:
            if len(hold.rows) < 2 or hold.packed is None or hold.packed != self._packed(hold.part):
                for rows, key in hold.rows:
                    rows.due[key] = None
                del self._held[at]

    def _note_slow_save(self) -> None:
        self._slow_saves += 1
        if self._slow_saves == SLOW_SAVES:
            print(
                f"Warning: {self._env.me} is slow. Each save packs {len(self._held)} values of `disk` or its "
                "log again, because your code also holds them. Hold copies, or save tuples",
                file=sys.stderr,
            )

    def _mark_assigned(self, at: int) -> None:
        for rows, key in self._assigned.get(at, ()):
            rows.due[key] = None

    def _keep(self, rows: Rows, key: Hashable) -> None:
        if self._parts_of:
            self._unwatch((rows, key))
        name, before = rows.saved.get(key) or (rows.name(key), None)
        values = [rows.value(key)]  # a variable would be a reference that `held` doesn't expect
        try:
            data = None if values[0] is GONE else self.packer.pack(values[0], to_save=True)
        except Exception as error:
            raise TypeError(f"{rows.title(key)} was changed, and now {error}") from error
        if data != before:
            rows.saved[key] = name, b""  # until the next line has ended, the disk may have either
            self._env.keep(rows.table, name, data)
        if data is None:
            rows.saved.pop(key, None)
        else:
            rows.saved[key] = name, data
        if data is not None and can_change(values[0], self._frozen_is_fixed):
            rows.changeable.add(key)
            self._watch((rows, key), values)
        else:
            rows.changeable.discard(key)

    def _watch(self, row: Row, values: list[object]) -> None:
        """See to it that the row is marked if the node's code changes a part that it holds."""
        if not (parts := held(values, self._frozen_is_fixed)):
            return
        if self._frozen_is_fixed and (objects := self._barrier.set_on(values[0])) is not None:
            self._parts_of[row] = objects
            for at in objects:
                self._assigned.setdefault(at, {})[row] = None
            return
        self._parts_of[row] = [id(part) for part in parts]
        for part in parts:
            hold = self._held.setdefault(id(part), Held(part))
            if hold.rows and hold.packed is None:
                hold.packed = self._packed(part)
            hold.rows[row] = None

    def _unwatch(self, row: Row) -> None:
        for at in self._parts_of.pop(row, ()):
            if at in self._held:
                self._held[at].rows.pop(row, None)
            if at in self._assigned:
                self._assigned[at].pop(row, None)
                if not self._assigned[at]:
                    del self._assigned[at]

    def _packed(self, part: object) -> bytes | None:
        try:
            return self.packer.pack(part)
        except Exception:  # its rows are packed then, and report the error if it's theirs too
            return None
