"""Write a design's values as short Python text, for events."""

from __future__ import annotations

import reprlib
from collections import Counter, OrderedDict, defaultdict
from typing import Any

from kvlab.design.disk.object_layout import FROZEN_DICTS, attributes, is_yours
from kvlab.design.disk.serialize import sendable
from kvlab.trace.events import PREVIEW

TEXT_MAX = 400
"""Characters of a saved value or a context."""


class _Short(reprlib.Repr):
    def repr_int(self, number: int, level: int) -> str:
        try:
            return super().repr_int(number, level)
        except ValueError:  # Python refuses to write thousands of digits
            return "<int>"


class _Detailed(_Short):
    def repr_instance(self, thing: Any, level: int) -> str:
        """Without a `__repr__`, Python would write only an address, which differs in each run."""
        kind: Any = type(thing)
        if kind in (Counter, OrderedDict, defaultdict, *FROZEN_DICTS):
            return self.repr_dict(thing, level)
        if not is_yours(kind) or kind.__repr__ is not object.__repr__:
            return super().repr_instance(thing, level)
        if level <= 0:
            return f"{kind.__name__}(...)"
        fields = [f"{name}={self.repr1(value, level - 1)}" for name, value in attributes(thing).items()]
        return f"{kind.__name__}({', '.join(fields)})"


_SHORT = _Short()
_SHORT.maxother = 60

_DETAILED = _Detailed()
_DETAILED.maxother, _DETAILED.maxstring = TEXT_MAX, 60
_DETAILED.maxdict = _DETAILED.maxlist = _DETAILED.maxtuple = _DETAILED.maxset = _DETAILED.maxfrozenset = 12


def briefly(*values: object) -> str:
    """Write the arguments of a call, or its result."""
    return sendable(", ".join(map(_SHORT.repr, values)))[:PREVIEW]


def quickly(*values: object) -> str:
    """Do the same for small values, but faster. The order of a set may differ from run to run."""
    try:
        return sendable(", ".join(map(repr, values)))[:PREVIEW]
    except Exception:  # of the design's own `__repr__`
        return briefly(*values)


def in_detail(value: object) -> str:
    """Write a saved value, or a context."""
    text = sendable(_DETAILED.repr(value))
    return text if len(text) <= TEXT_MAX else f"{text[:TEXT_MAX]}..."
