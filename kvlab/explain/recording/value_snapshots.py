"""Copy the value of a variable. The copy is equal to the original, until that changes.

Invariant: a copy has a limited size. Where it leaves something out, it has UNSEEN.
Invariant: a copy refers to no part that can change. design/disk/aliases.py counts references to those.
Invariant: copying runs none of the reader's code: no `__getattr__`, no `__iter__` and no property.
"""

from __future__ import annotations

from collections import OrderedDict, defaultdict, deque
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass
from enum import Enum
from functools import cache, lru_cache
from itertools import islice
from operator import is_
from string.templatelib import Template
from types import FunctionType, MemberDescriptorType, SimpleNamespace
from typing import Any, NamedTuple

from kvlab.design.disk.object_layout import FROZEN_DICTS, SENTINELS, is_named_tuple, is_plain, is_yours
from kvlab.design.node import Node

MISSING: Any = object()
"""The value of a variable that doesn't exist."""
UNSEEN: Any = ...
"""What a copy has in place of parts that are too many or too deep, or that contain themselves."""

PARTS_MAX, DEPTH_MAX = 1000, 20
"""The largest value that we copy whole."""
PARTS_OF_AN_OBJECT = 5
"""What an object counts besides its fields, because it takes longer to look into."""
COMPARED_PER_COPIED = 10
"""How many parts we can compare in the time that it takes to copy one."""
LAST_ENTRIES = 8
"""Entries to keep of a list or dict that is too long."""

PLAIN = frozenset({str, int, float, bool, bytes, type(None)})
_SETS = (set, frozenset)
_CONTAINERS = (dict, tuple, list, deque, *_SETS)
_IMMUTABLE = (tuple, frozenset, *FROZEN_DICTS)
_MORE_THAN_FIELDS = (Node, str, int, float, bytes, bytearray)


@dataclass(frozen=True, eq=False)
class ObjectCopy:
    """The copy of an object of the reader's own class, or of an exception."""

    kind: str
    fields: dict[str, Any]
    """The arguments of an exception have numbers for names."""
    takes_its_fields: bool = False
    """Its class can be called with these fields."""
    is_constant: bool = False
    """It's a member of an enum or a sentinel, and `kind` is its name."""

    def __eq__(self, other: object) -> bool:
        if type(other) is ObjectCopy:
            return self.kind == other.kind and self.fields == other.fields
        return self.kind == type(other).__name__ and self.fields == _fields(other)

    def __hash__(self) -> int:
        return hash((self.kind, *(field for field in self.fields.values() if type(field) in PLAIN)))


@dataclass(frozen=True, eq=False)
class Foreign:
    """An object that we don't look into, such as a lock, a function or a Decimal."""

    original: object

    def __eq__(self, other: object) -> bool:
        thing = other.original if type(other) is Foreign else other
        is_comparable = is_plain(type(thing)) and type(thing) is type(self.original)
        return self.original is thing or (is_comparable and self.original == thing)

    def __hash__(self) -> int:
        return hash(type(self.original).__name__)


class SubclassCopy:
    """A mixin for the copy of a named tuple, an OrderedDict or the like. Its class has the same name."""

    call: str
    """How to make one from its entries, such as "defaultdict(list, {})". It's empty if we don't know."""
    names: tuple[str, ...]
    """The fields of a named tuple."""


class _HashableDict(dict[Any, Any]):
    """The base of a frozendict's copy. Reports treat it as any dict, but it can be a key."""

    def __hash__(self) -> int:  # type: ignore[override]
        return hash(frozenset(self.items()))


class Field(NamedTuple):
    name: str


class ValueCopy(NamedTuple):
    """A copied `value`, and what we have learned about its original."""

    value: Any
    parts: int
    can_change: bool
    """The original can change in place."""
    pattern: object
    """`pattern == original` is a fast test for a change. It misses those that only `are_same` sees."""
    work_to_compare: int


class _SameEnd:
    """The pattern of a long list, such as a log."""

    def __init__(self, last: list[object]) -> None:
        self._last = last

    def __eq__(self, original: Any) -> bool:
        is_long = issubclass(type(original), list) and list.__len__(original) > LAST_ENTRIES
        return is_long and are_same(self._last, _last_entries(original, list))


class _SameCopy:
    """The pattern of a value with a gap or an enum in it. It's slow, because it copies the value again."""

    def __init__(self, value: object, scale: int) -> None:
        self._value, self._scale = value, scale

    def __eq__(self, original: object) -> bool:
        return are_same(self._value, _Copier(self._scale).copy(original))


def copy_of(original: object, scale: int = 1) -> ValueCopy:
    """Copy a value. Of a list or dict with more than `scale` times PARTS_MAX parts, copy only the end."""
    copier = _Copier(scale)
    value = copier.copy(original)
    pattern, work = value, copier.parts // COMPARED_PER_COPIED
    if copier.inexact == 1 and type(value) is list and value[0] is UNSEEN and len(value) > LAST_ENTRIES:
        pattern = _SameEnd(value[1:])
    elif copier.inexact:
        pattern, work = _SameCopy(value, scale), copier.parts
    return ValueCopy(value, copier.parts, copier.can_change, pattern, work)


def extended(before: ValueCopy, original: Any, scale: int = 1) -> ValueCopy | None:
    """If a list has only grown since it was copied, copy only its new entries. Otherwise return None."""
    is_exact_list = type(original) is list and type(before.value) is list and before.pattern is before.value
    if not is_exact_list or not is_same(before, original[: len(before.value)]):
        return None
    new = copy_of(original[len(before.value) :], scale)
    parts = before.parts + new.parts - 1
    if new.pattern is not new.value or parts > scale * PARTS_MAX:
        return None
    value = before.value + new.value
    return ValueCopy(value, parts, True, value, parts // COMPARED_PER_COPIED)


def copied(original: object) -> Any:
    """Return an equal value that later steps can't change."""
    return original if type(original) in PLAIN else _Copier().copy(original)


def matches(pattern: object, original: object) -> bool:
    """After a change, Python may ask the reader's own `__eq__`, which doesn't expect a copy."""
    try:
        return bool(pattern == original)
    except Exception:
        return False


def is_same(copy: ValueCopy, original: object) -> bool:
    """Return whether a value is as it was copied."""
    return are_same(copy.value, original) if copy.pattern is copy.value else copy.pattern == original


def are_same(copy: Any, other: Any) -> bool:
    """Compare a copy with another one, or with an original. Unlike `==`, tell True from 1, and mind order."""
    if copy is other:
        return True
    kind = type(copy)
    if kind is not type(other):
        if kind is ObjectCopy:
            return copy.kind == type(other).__name__ and are_same(copy.fields, _fields(other))
        if kind is not _class_of_copy(other) or (is_yours(type(other)) and _fields(other)):
            return kind is Foreign and copy == other
        base = _base_of(kind)
        other = dict(_dict_class(other).items(other)) if base is dict else base(base.__iter__(other))
    if isinstance(copy, dict):
        if not all(map(is_, copy, other)) and not all(map(are_same, copy, other)):
            return False
        copy, other = copy.values(), other.values()
    elif isinstance(copy, _SETS):
        members = {one: one for one in copy}
        return len(copy) == len(other) and are_same([members.get(one, MISSING) for one in other], [*other])
    elif kind is ObjectCopy:
        return copy.kind == other.kind and are_same(copy.fields, other.fields)
    elif not isinstance(copy, _CONTAINERS):
        return bool(copy == other)
    return len(copy) == len(other) and (all(map(is_, copy, other)) or all(map(are_same, copy, other)))


def leaves(value: object) -> Iterator[object]:
    """Yield all that is in a copy, and has no parts of its own. That includes the keys of a dict."""
    if isinstance(value, ObjectCopy):
        value = [*value.fields.values()]
    if isinstance(value, dict):
        value = [*value, *value.values()]
    if isinstance(value, tuple | list | deque | set | frozenset):
        for part in value:
            yield from leaves(part)
    else:
        yield value


def changed_part(old: Any, new: Any) -> tuple[list[object], Any, Any]:
    """Go into two copies as long as only one part differs. Return the way there, and that part of each.

    The way has the keys of dicts, the indexes of long lists, and a Field for each attribute of an object.
    """
    path: list[object] = []
    while True:
        is_object = type(old) is type(new) is ObjectCopy and old.kind == new.kind
        before, after = (old.fields, new.fields) if is_object else (old, new)
        if type(old) is type(new) is list and len(old) == len(new) > LAST_ENTRIES and old[0] is not UNSEEN:
            before, after = dict(enumerate(old)), dict(enumerate(new))
        if not all(isinstance(one, dict) and UNSEEN not in one for one in (before, after)):
            return path, old, new
        keys = [
            key for key in before | after if not are_same(before.get(key, MISSING), after.get(key, MISSING))
        ]
        if len(keys) != 1:
            return path, old, new
        path.append(Field(keys[0]) if is_object else keys[0])
        old, new = before.get(keys[0], MISSING), after.get(keys[0], MISSING)


def contains(value: object, text: str | None) -> bool:
    """Return whether a copy contains this string. False doesn't prove its absence from the original."""
    return text is not None and any(type(leaf) is str and leaf == text for leaf in leaves(value))


def is_stored(value: object, row: object) -> bool:
    """Return whether a row of `store` has this value, alone or as one of its siblings."""
    return row == value or (type(row) is tuple and value in row)


def is_whole(value: object) -> bool:
    """Return whether a copy shows all of its original, so no change can have escaped us."""
    return not any(leaf is UNSEEN or isinstance(leaf, Foreign) for leaf in leaves(value))


def smaller(left: Any, right: Any) -> bool:
    """Compare two counters, versions or ballots. Anything else is never smaller."""
    heads = [value[0] if isinstance(value, tuple) and value else value for value in (left, right)]
    with suppress(TypeError):
        return all(type(head) in (int, float) for head in heads) and bool(left < right)
    return False


class _Copier:
    """Copies one value. It uses the methods of `dict` and `list`, because a subclass may replace them."""

    def __init__(self, scale: int = 1) -> None:
        self.parts, self.can_change = 0, False
        self._parts_max = scale * PARTS_MAX
        self.inexact = 0  # how many parts of the copy aren't equal to their originals
        self._inside: set[int] = set()  # the ids of the containers around the part that we copy now

    def copy(self, original: Any) -> Any:
        self.parts += 1
        if type(original) in PLAIN or original is MISSING or original is UNSEEN:
            return original
        self.can_change |= type(original) not in _IMMUTABLE
        address = id(original)  # each call of `id` calls the audit hook
        if self.parts > self._parts_max or len(self._inside) > DEPTH_MAX or address in self._inside:
            return self._inexact(UNSEEN)
        self._inside.add(address)
        value = self._copy_by_kind(original)
        self._inside.remove(address)
        return value

    def _inexact(self, value: Any) -> Any:
        self.inexact += 1
        return value

    def _copy_by_kind(self, original: Any) -> Any:
        kind = type(original)
        if kind in _CONTAINERS:
            entries = self._copy_container(original, kind)
            is_constant = kind is tuple and all(map(is_, entries, original))
            return original if is_constant else entries  # `is` then compares it at once
        if issubclass(kind, Enum):
            return self._inexact(
                ObjectCopy(f"{kind.__name__}.{_fields(original).get('_name_')}", {}, True, True)
            )
        if kind in SENTINELS:
            return self._inexact(ObjectCopy(original.__name__, {}, True, True))
        if kind is Template:
            parts = {"strings": original.strings, "values": self.copy(original.values)}
            return self._inexact(ObjectCopy("Template", parts))
        if base := _base_of(kind):
            entries = self._copy_container(original, base)
            if not is_yours(kind) or not (fields := self._copy_fields(original)):
                return _class_of_copy(original)(entries)
            return self._inexact(ObjectCopy(kind.__name__, {"entries": entries} | fields))
        if issubclass(kind, BaseException):
            arguments = self.copy(vars(BaseException)["args"].__get__(original))
            numbered = {str(at): one for at, one in enumerate([UNSEEN] if arguments is UNSEEN else arguments)}
            return self._inexact(ObjectCopy(kind.__name__, numbered or self._copy_fields(original)))
        if kind is SimpleNamespace or (is_yours(kind) and not issubclass(kind, _MORE_THAN_FIELDS)):
            fields = self._copy_fields(original)
            return ObjectCopy(kind.__name__, fields, kind is SimpleNamespace or _keywords(kind) == {*fields})
        return Foreign(original)

    def _copy_container(self, original: Any, base: Any) -> Any:
        if base is dict:
            return self._copy_dict(original)
        if base in _SETS:
            return self._copy_set(original, base)
        parts_before = self.parts
        last = [self.copy(entry) for entry in _last_entries(original, base)]
        others = base.__len__(original) - len(last)
        if not self._has_room(others, parts_before):
            return self._inexact(base([UNSEEN, *last]))
        entries = [self.copy(entry) for entry in islice(base.__iter__(original), others)] + last
        return deque(entries, original.maxlen) if type(original) is deque else base(entries)

    def _copy_dict(self, original: Any) -> Any:
        view = _dict_class(original).items(original)
        parts_before, length = self.parts, len(view)
        items = [self._copy_item(*item) for item in islice(reversed(view), LAST_ENTRIES)][::-1]
        others = length - len(items)
        if self._has_room(others, parts_before):
            items[:0] = [self._copy_item(*item) for item in islice(view, others)]
        while len(value := dict(items)) < len(items):  # the copies of two keys are equal
            del items[: len(items) // 2]
        return value if len(value) == length else self._inexact({UNSEEN: UNSEEN} | value)

    def _copy_item(self, key: object, entry: object) -> tuple[object, object]:
        return self._copy_key(key), self.copy(entry)

    def _copy_set(self, original: Any, base: Any) -> Any:
        """A set has no end that we could keep. Some of its members would look like its largest ones."""
        length = base.__len__(original)
        if self.parts + length <= self._parts_max:
            members = {self._copy_key(member) for member in base.__iter__(original)}
            if len(members) == length and UNSEEN not in members:  # the copies of two may be equal
                return base(members)
        return self._inexact(base([UNSEEN]))

    def _copy_key(self, key: object) -> object:
        """The copy of an object has another hash than the object, so `==` wouldn't find it."""
        return self.copy(key) if _is_plain_key(key) else self._inexact(self.copy(key))

    def _has_room(self, others: int, parts_before: int) -> bool:
        """Return whether the other entries fit, if they are as large as the last ones that we have copied."""
        parts_of_each = (self.parts - parts_before) / LAST_ENTRIES
        return others == 0 or self.parts + others * parts_of_each <= self._parts_max

    def _copy_fields(self, original: object) -> dict[str, Any]:
        self.parts += PARTS_OF_AN_OBJECT
        fields = _fields(original)
        copies = {name: self.copy(field) for name, field in islice(fields.items(), self._parts_max)}
        return copies if len(copies) == len(fields) else self._inexact(copies | {"others": UNSEEN})


def _base_of(kind: Any) -> Any:
    """Return the class of Python that the copy of a container extends. For a frozendict, that's `dict`."""
    if kind in _CONTAINERS:
        return kind
    if issubclass(kind, FROZEN_DICTS):
        return dict
    return next((base for base in _CONTAINERS if issubclass(kind, base)), None)


def _dict_class(original: object) -> Any:
    """After `move_to_end`, the methods of `dict` still give the old order."""
    return next(base for base in (OrderedDict, dict, *FROZEN_DICTS) if issubclass(type(original), base))


def _class_of_copy(original: Any) -> Any:
    """Return the class for the copy of a container. For `store` and `disk`, that's a plain dict."""
    kind: Any = type(original)
    base = _base_of(kind)
    if issubclass(kind, SubclassCopy) or base in (None, kind):
        return kind
    if not is_yours(kind) and not is_plain(kind):
        return base
    call = f"{kind.__name__}({{}})"
    if kind is defaultdict:
        factory = original.default_factory
        call = f"defaultdict({factory.__name__}, {{}})" if type(factory) is type else ""
    elif is_yours(kind) and (type(kind.__init__) is FunctionType or issubclass(kind, defaultdict | deque)):
        call = ""
    if issubclass(kind, FROZEN_DICTS):
        base = _HashableDict
    return _subclass(kind.__name__, base, call, kind._fields if is_named_tuple(kind) else ())


@cache
def _subclass(name: str, base: type, call: str, names: tuple[str, ...]) -> type:
    return type(name, (SubclassCopy, base), {"call": call, "names": names})


def _keywords(kind: Any) -> set[str]:
    """Return the names that the `__init__` of a class takes."""
    if type(kind.__init__) is not FunctionType:
        return set()
    code = kind.__init__.__code__
    return {*code.co_varnames[max(1, code.co_posonlyargcount) : code.co_argcount + code.co_kwonlyargcount]}


def _is_plain_key(key: Any) -> bool:
    return type(key) in PLAIN or (type(key) is tuple and all(map(_is_plain_key, key)))


def _last_entries(sequence: Any, base: Any) -> list[object]:
    if base is tuple:
        return [*tuple.__getitem__(sequence, slice(-LAST_ENTRIES, None))]
    return [*islice(base.__reversed__(sequence), LAST_ENTRIES)][::-1]


def _fields(thing: Any) -> dict[str, object]:
    """Return the slots and the attributes of an object."""
    kind: Any = type(thing)
    attributes: dict[str, object] = object.__getattribute__(thing, "__dict__") if kind.__dictoffset__ else {}
    if not (slots := _slots(kind)):
        return attributes
    fields = {}
    for slot in slots:
        with suppress(AttributeError):  # it isn't set
            fields[slot.__name__] = slot.__get__(thing)
    return fields | attributes


@lru_cache(maxsize=256)
def _slots(kind: Any) -> list[MemberDescriptorType]:
    """Return the slots that the reader's file gives a class, the inherited ones first."""
    members = [member for base in reversed(kind.__mro__) if is_yours(base) for member in vars(base).values()]
    return [member for member in members if type(member) is MemberDescriptorType]
