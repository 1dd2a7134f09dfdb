"""What a node of your own saves: `store` and `disk` are real dicts, and `disk.log` is a real list.

Invariant: a change checks its values first, then marks its rows as due (dirty_rows.py), and then happens in
    one call of `dict` or `list`. So it happens completely or not at all, whatever interrupts it.
Deviation: a loop over `store` or `disk` sees the keys from its start. So it may delete some, or await.
"""

from __future__ import annotations

from ast import literal_eval
from collections.abc import Callable, Hashable, ItemsView, Iterable, Iterator, KeysView, Sequence, ValuesView
from functools import lru_cache
from string.templatelib import Template
from typing import Any, Self, TypeVar

from kvlab.copies import Item, Key, Siblings
from kvlab.core.store import Store
from kvlab.design.disk.aliases import is_simple
from kvlab.design.disk.dirty_rows import GONE, Rows, Saver
from kvlab.design.disk.serialize import Packer, text_of
from kvlab.design.siblings import siblings_of
from kvlab.moved import also_takes
from kvlab.text.script_words import to_bytes

T = TypeVar("T")

_literal = lru_cache(maxsize=1024)(literal_eval)
"""Reads a key of `disk`. Each restart reads the same ones again."""

_LITERAL_DEPTH_MAX, _LITERAL_BITS_MAX = 16, 1024
"""Python's parser has limits for parentheses and for digits. These are well below them."""


class _View:
    def __reversed__(self: Any) -> Iterator[Any]:
        return iter([*self][::-1])


class _Keys(_View, KeysView[Any]): ...


class _Values(_View, ValuesView[Any]): ...


class _Items(_View, ItemsView[Any, Any]): ...


class _SavedDict(dict[Any, Any]):
    """A dict whose changes all pass `_check`, and make their keys due. Each copy of it is a plain dict."""

    _due: dict[Any, None]

    def _check(self, key: Any, value: Any) -> None:
        raise NotImplementedError

    def _mark(self, keys: Iterable[Any]) -> None:
        self._due.update(dict.fromkeys(keys))

    def _changed(self) -> None: ...

    def __new__(cls, *values: Any) -> Any:
        """`dataclasses.asdict` and others copy with `type(thing)(...)`. kvlab doesn't come through here."""
        return dict(*values)

    def __reduce_ex__(self, _: object) -> tuple[Any, ...]:
        return dict, (self.copy(),)

    def __iter__(self) -> Iterator[Any]:
        """Because this is replaced, `dict(self)`, `copy` and `|` get each value through `__getitem__`."""
        return iter([*dict.keys(self)])

    def keys(self) -> Any:
        return _Keys(self)

    def values(self) -> Any:
        return _Values(self)

    def items(self) -> Any:
        return _Items(self)

    def __setitem__(self, key: Any, value: Any) -> None:
        self._check(key, value)
        self._due[key] = None
        dict.__setitem__(self, key, value)
        self._changed()

    def update(self, other: Any = (), /, **more: Any) -> None:
        new = dict(other, **more)
        for key, value in new.items():
            self._check(key, value)
        self._mark(new)
        dict.update(self, new)
        self._changed()

    def __ior__(self, other: Any) -> Self:  # type: ignore[misc]
        self.update(other)
        return self

    def get(self, key: Any, default: Any = None) -> Any:
        """Unlike that of `dict`, this takes keywords."""
        return dict.get(self, key, default)

    def setdefault(self, key: Any, default: Any = None) -> Any:
        if key not in self:
            self[key] = default
        return self[key]

    def pop(self, key: Any, default: Any = GONE) -> Any:
        if key not in self:
            return self[key] if default is GONE else default
        self._due[key] = None
        value = dict.pop(self, key)
        self._changed()
        return value

    def __delitem__(self, key: Any) -> None:
        self.pop(key)

    def popitem(self) -> tuple[Any, Any]:
        if not self:
            raise KeyError("popitem(): dictionary is empty")
        return (key := next(reversed(self))), self.pop(key)

    def clear(self) -> None:
        self._mark(self)
        dict.clear(self)
        self._changed()


class Values(_SavedDict):
    """`Node.store`. Each change also goes to the Store that the rest of kvlab sees, which saves it."""

    def __init__(
        self, store: Store[Item | Siblings], report_gone: Callable[[Key], None], has_siblings: bool
    ) -> None:
        self._store, self._report_gone, self._has_siblings = store, report_gone, has_siblings
        self._due = {}

    def _check(self, key: Any, value: Any) -> None:
        are_siblings = self._has_siblings and type(value) is tuple
        for text in (key, *value) if are_siblings else (key, value):
            if not isinstance(text, str):
                how = "Use self.disk for that"
                if text is None:
                    how = "To delete a key, use self.store.pop(key, None)"
                elif isinstance(text, Template):
                    how = "To get a str, write f in place of t before the quote"
                elif self._has_siblings and isinstance(text, list | set):
                    how = "Siblings go into a tuple, such as self.store[key] = ('milk', 'eggs')"
                raise TypeError(
                    f"`store` has only the clients' keys and values, each a str, not {text!r}. {how}"
                )
            to_bytes(text)

    def _changed(self) -> None:
        """A save calls this too, in case it was interrupted."""
        for key in self._due:
            if key in self:
                value = self[key]
                copy = Item(to_bytes(value)) if isinstance(value, str) else siblings_of(value)
                self._store.put(to_bytes(key), copy, 0)
            elif not self._store.remove(to_bytes(key)):
                self._report_gone(to_bytes(key))
        self._due.clear()

    def _follow(self, key: Key, copy: Item | Siblings) -> None:
        """Take over what kvlab itself has put into the Store: a saved value, or one that has decayed."""
        if self._due:
            return
        if isinstance(copy, Item):
            dict.__setitem__(self, text_of(key), text_of(copy.value))
        else:
            dict.__setitem__(self, text_of(key), tuple(text_of(one.value or b"") for one in copy.siblings))


class NodeDisk(_SavedDict):
    """`Node.disk`: a dict that survives a restart."""

    log: list[Any]
    """A list that survives a restart."""
    _packer: Packer
    _changeable: set[Hashable]

    def __init__(self, saver: Saver) -> None:
        rows = Rows("own", lambda key: f"`disk[{key!r}]`", self._name, lambda key: dict.get(self, key, GONE))
        vars(self).update(_packer=saver.packer, _due=rows.due, _changeable=rows.changeable)
        vars(self).update(log=made(DiskLog, saver))
        dict.update(self, saver.load(rows, self._key))

    def __setattr__(self, name: str, value: Any) -> None:
        if name != "log":
            raise AttributeError(f"this wouldn't be saved. Write self.disk[{name!r}] = ...")
        if value is not self.log:  # `+=` has changed it already
            self.log[:] = value

    def __getitem__(self, key: Any) -> Any:
        if key in self._changeable:
            self._due[key] = None
        return dict.__getitem__(self, key)

    def get(self, key: Any, default: Any = None) -> Any:
        if key in self._changeable:
            self._due[key] = None
        return dict.get(self, key, default)

    def _check(self, key: Any, value: Any) -> None:
        if key not in self and not _is_literal(key) and self._key(self._name(key)) != key:
            raise TypeError(f"{key!r} can't be a key of `disk`: after a restart, no key would be equal to it")
        _check(self._packer, value)

    def _name(self, key: Hashable) -> bytes:
        return repr(key).encode() if _is_literal(key) else self._packer.pack(key, to_save=True)

    def _key(self, name: bytes) -> Any:
        return self._packer.unpack(name) if name.startswith(b"\x80") else _literal(name.decode())


class DiskLog(list[Any]):
    """`Node.disk.log`: a list with a row for each entry, so appending and cutting either end are cheap."""

    def __new__(cls, *values: Any) -> Any:
        return list(*values)

    def __init__(self, saver: Saver) -> None:
        self._packer = saver.packer
        self._rows = Rows("own log", lambda _: "`disk.log`", b"%d".__mod__, self._entry)
        entries = saver.load(self._rows, int)
        self._first: int = min(entries, default=0)
        list.extend(self, [entries[row] for row in sorted(entries)])

    def __reduce_ex__(self, _: object) -> tuple[Any, ...]:
        return list, (self[:],)

    def _entry(self, row: int) -> object:
        return list.__getitem__(self, row - self._first) if 0 <= row - self._first < len(self) else GONE

    # -- reading: the node's code gets entries that it may change ----------------------------------

    def __getitem__(self, index: Any) -> Any:
        try:
            found = list.__getitem__(self, index)
        except IndexError:
            raise IndexError(f"there is no log[{index}]: the length of the log is {len(self)}") from None
        if changeable := self._rows.changeable:
            rows = range(self._first, self._first + len(self))[index]
            self._mark(changeable.intersection(rows if isinstance(rows, range) else (rows,)))
        return found

    def __iter__(self) -> Iterator[Any]:
        """The log may change during the loop. So look at each entry's row only when its turn comes."""
        changeable = self._rows.changeable
        for index, entry in enumerate(list.__iter__(self)):
            if changeable and self._first + index in changeable:
                self._rows.due[self._first + index] = None
            yield entry

    def __reversed__(self) -> Iterator[Any]:
        return Sequence.__reversed__(self)

    def copy(self) -> Any:
        return self[:]

    def index(self, value: Any, start: Any = 0, stop: Any = None) -> int:
        """Unlike those of `list`, this and `count` take keywords."""
        return list.index(self, value, start, len(self) if stop is None else stop)

    def count(self, value: Any) -> int:
        return list.count(self, value)

    def __add__(self, other: Any) -> Any:
        return self[:] + other

    def __radd__(self, other: Any) -> Any:
        """Leave it to the other list, or its `+=` would make a new one."""
        # list.__add__ reads our entries directly, and the caller may change them.
        self._mark(self._rows.changeable)
        return NotImplemented

    def __mul__(self, times: Any) -> Any:
        return self[:] * times

    __rmul__ = __mul__

    # -- changing --------------------------------------------------------------------------------

    def __setitem__(self, index: Any, value: Any) -> None:
        if not isinstance(at := range(len(self))[index], range):
            self._replace(at, at + 1, [value])
        elif at.step == 1:
            self._replace(at.start, at.start + len(at), [*value])
        else:
            self.rewrite(list.__setitem__, index, value)

    def __delitem__(self, index: Any) -> None:
        if not isinstance(at := range(len(self))[index], range):
            self._replace(at, at + 1, [])
        elif at.step == 1:
            self._replace(at.start, at.start + len(at), [])
        else:
            self.rewrite(list.__delitem__, index)

    @also_takes(value="entry")
    def append(self, entry: Any) -> None:
        _check(self._packer, entry)
        self._rows.due[self._first + len(self)] = None
        list.append(self, entry)

    @also_takes(values="entries")
    def extend(self, entries: Iterable[Any]) -> None:
        new = [*entries]
        self._replace(len(self), len(self), new)

    def __iadd__(self, entries: Iterable[Any]) -> Self:  # type: ignore[misc]
        self.extend(entries)
        return self

    def __imul__(self, times: Any) -> Self:
        self[:] = self * times
        return self

    @also_takes(value="entry")
    def insert(self, index: Any, entry: Any) -> None:
        self[index:index] = [entry]

    def pop(self, index: Any = -1) -> Any:
        entry = self[index]
        del self[index]
        return entry

    @also_takes(value="entry")
    def remove(self, entry: Any) -> None:
        del self[self.index(entry)]

    def clear(self) -> None:
        del self[:]

    def reverse(self) -> None:
        self.rewrite(list.reverse)

    def sort(self, **how: Any) -> None:
        self[:] = sorted(self, **how)

    def rewrite(self, change: Callable[..., T], *arguments: Any) -> T:
        """Let a function change a plain copy of the list, and take that over."""
        result = change(entries := self[:], *arguments)
        self[:] = entries
        return result

    def _replace(self, start: int, stop: int, entries: list[Any]) -> None:
        for entry in entries:
            _check(self._packer, entry)
        first, length, more = self._first, len(self), len(entries) - (stop - start)
        if start or entries:
            self._mark(range(first + start, first + (length + max(0, more) if more else stop)))
            list.__setitem__(self, slice(start, stop), entries)
            return
        try:  # at the front, the other entries keep their rows
            self._mark(range(first, first + stop))
            list.__delitem__(self, slice(stop))
            self._first += stop
        except BaseException:
            self._mark(range(first, first + length))
            raise

    def _mark(self, rows: Iterable[Hashable]) -> None:
        self._rows.due.update(dict.fromkeys(rows))


def made(kind: type[T], *arguments: Any) -> T:
    """Return a new `store`, `disk` or log. Calling their classes gives a plain dict or list."""
    base: Any = list if kind is DiskLog else dict
    thing = base.__new__(kind)
    thing.__init__(*arguments)
    return thing  # type: ignore[no-any-return]


def _check(packer: Packer, value: object) -> None:
    """Raise TypeError now, at the reader's line, if a restart wouldn't bring this back."""
    if not is_simple(value):
        packer.pack_assigned(value)


def _is_literal(key: Any, depth: int = 0) -> bool:
    """Return whether Python can write this key as a text, and read it again."""
    if type(key) is tuple:
        return depth < _LITERAL_DEPTH_MAX and all(_is_literal(part, depth + 1) for part in key)
    return type(key) is str or (type(key) is int and key.bit_length() <= _LITERAL_BITS_MAX)
