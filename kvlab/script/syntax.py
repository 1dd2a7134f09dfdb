"""Read, write and explain a line of the scenario language from the fields of its struct.

    class Rot(Command, frozen=True):
        '''Damages a value on one node.'''
        key: Annotated[Key, KEY, ""]
        node: Annotated[NodeRef, NODE, "at"]

This is `rot KEY at NODE`. Each field names its kind of word, and the word before it. Fields with a default
are options. They follow in any order: `via NODE`, `w=2`, or `blind` alone.
"""

from __future__ import annotations

from collections.abc import Callable
from functools import cache
from typing import Any, ClassVar, NamedTuple, Self, get_type_hints

import msgspec

from kvlab.script.token_reader import Reader


class WordKind(NamedTuple):
    """A kind of word: how to read it, how to write it, and what stands for it in the usage."""

    read: Callable[[Reader], object]
    write: Callable[[Any], str]
    shown: str


FLAG = WordKind(lambda _: True, lambda _: "", "")
"""A word that is there or not, such as `blind`."""


class Form(msgspec.Struct, frozen=True):
    """What every command and condition is."""

    called: ClassVar[str]
    """The words that it begins with: the name of its class, if it doesn't say."""

    def __init_subclass__(cls, **options: Any) -> None:
        super().__init_subclass__(**options)
        if "called" not in vars(cls):
            cls.called = cls.__name__.lower()

    def __str__(self) -> str:
        words = [self.called]
        for field, kind, before in _parts(type(self)):
            value = getattr(self, field)
            if not before or (value is not None and value is not False):
                words.append(_joined(before, kind.write(value)))
        return " ".join(filter(None, words))

    @classmethod
    def fits(cls, r: Reader) -> bool:
        """Return whether the next words begin this line. The first one was taken."""
        _, *following = cls.called.split()
        ahead = r.words[r.at : r.at + len(following)]
        return [word.text for word in ahead if not word.quoted] == following

    @classmethod
    def read(cls, r: Reader) -> Self:
        """Read the rest of the line, after its first word. Raises Misread."""
        for word in cls.called.split()[1:]:
            r.require(word)
        found: dict[str, object] = {}
        parts = _parts(cls)
        needed = len(parts) - len(cls.__struct_defaults__)
        for field, kind, before in parts[:needed]:
            if before:
                r.require(before)
            found[field] = kind.read(r)
        options = {before: (field, kind) for field, kind, before in parts[needed:]}
        for name in r.options(*options):
            field, kind = options[name]
            found[field] = kind.read(r)
        return cls(**found)

    @classmethod
    def usage(cls) -> str:
        """Return how to write this line."""
        parts = _parts(cls)
        needed = len(parts) - len(cls.__struct_defaults__)
        shown = [_joined(before, kind.shown) for _, kind, before in parts]
        return " ".join(
            filter(None, [cls.called, *shown[:needed], *(f"[{part}]" for part in shown[needed:])])
        )

    @classmethod
    def explained(cls) -> str:
        """Return what it does: the first paragraph of its docstring."""
        return " ".join((cls.__doc__ or "").partition("\n\n")[0].split())


def _joined(before: str, text: str) -> str:
    """Join `via` and `n1`, or `w=` and `2`."""
    return before + text if len(before) > 1 and before.endswith("=") else f"{before} {text}".strip()


@cache
def _parts(of: type[Form]) -> tuple[tuple[str, WordKind, str], ...]:
    """Return (field, kind, the word before it) for each field."""
    hints = get_type_hints(of, include_extras=True)
    notes = ((field, hints[field].__metadata__) for field in of.__struct_fields__)
    return tuple((field, kind, before) for field, (kind, before) in notes)
