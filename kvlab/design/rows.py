"""Rows: find what has changed in a node's `disk` and `disk.log`, for its next save.

A row is *due* if its value may differ from what the disk has. It's marked before it changes, and also when
the node's code gets a value that it could change in place. The mark stays while the code holds a part of it.

Invariant: a mark too many costs time, but never data. So an interrupt may come at any point.
"""

from __future__ import annotations

from collections.abc import Callable, Hashable, Sized
from dataclasses import dataclass, field
from typing import Any, TypeAlias

from kvlab.design.packing import UNNAMED, Packer
from kvlab.design.parts import can_change, held
from kvlab.env import Env
from kvlab.errors import UserError

GONE: Any = object()
"""The value of a row that was deleted."""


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
        self._parts_of: dict[Row, list[int]] = {}

    def load(self, rows: Rows, key_of: Callable[[bytes], Hashable]) -> dict[Any, object]:
        """Return the values of a table. Raises UserError if they no longer fit the reader's file."""
        self._tables.append(rows)
        values = {}
        for name, data in self._env.kept(rows.table).items():
            title = "`disk`"
            try:
                title = rows.title(key := key_of(name))
                if key in values:
                    raise TypeError("two saved keys are now the same")
                values[key] = self.packer.unpack(data)
            except Exception as error:
                raise UserError(
                    f"{self._env.me} can't start, because your file no longer fits its {title}: "
                    f"{error}. The disk is unchanged. Undo that edit, or start the node empty"
                ) from None
            if UNNAMED in data:  # save it with names, before an edit comes
                rows.due[key] = None
            elif can_change(values[key], self._frozen_is_fixed):
                rows.changeable.add(key)
                data = self._packed(values[key]) or data  # after an edit, a mere read must not save it again
            rows.saved[key] = name, data
        return values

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
        for at, one in [*self._held.items()]:
            if len(one.rows) < 2 or one.packed is None or one.packed != self._packed(one.part):
                for rows, key in one.rows:
                    rows.due[key] = None
                del self._held[at]

    def _keep(self, rows: Rows, key: Hashable) -> None:
        for at in self._parts_of.pop((rows, key), ()):
            if at in self._held:
                self._held[at].rows.pop((rows, key), None)
        name, before = rows.saved.get(key) or (rows.name(key), None)
        values = [rows.value(key)]  # a variable would be a reference that `held` doesn't expect
        try:
            data = None if values[0] is GONE else self.packer.pack(values[0])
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
            self._watch((rows, key), held(values, self._frozen_is_fixed))
        else:
            rows.changeable.discard(key)

    def _watch(self, row: Row, parts: list[object]) -> None:
        if parts:
            self._parts_of[row] = [id(part) for part in parts]
        for part in parts:
            one = self._held.setdefault(id(part), Held(part))
            if one.rows and one.packed is None:
                one.packed = self._packed(part)
            one.rows[row] = None

    def _packed(self, part: object) -> bytes | None:
        try:
            return self.packer.pack(part)
        except Exception:  # its rows are packed then, and report the error if it's theirs too
            return None
