"""Adapt pieces that were written for an earlier release to today's starters."""

from __future__ import annotations

from types import ModuleType
from typing import Any

from kvlab.usercode.load_file import signature_of

RENAMED = {"CapNode.unlocked": "check_unlocked", "Tally.perhaps_done": "maybe_done", "later": "newer"}
"""Names in older starters, and what they are called now."""


def fit(module: ModuleType) -> None:
    """Give an older piece the names and the parameters of today."""
    for old, new in RENAMED.items():
        *owner, name = old.split(".")
        place = getattr(module, owner[0], None) if owner else module
        if name in vars(place or module) and not hasattr(place, new):
            setattr(place, new, getattr(place, name))
    box = getattr(module, "HintBox", None)
    if hasattr(box, "expire") and not hasattr(box, "overdue"):
        vars(module).update(HintBox=_without_expiry(box), hand_back=_without_time(module.hand_back))
    answers = getattr(module, "Answers", None)
    if isinstance(answers, type) and _takes(answers, 2) and not _takes(answers, 3):
        vars(module)["Answers"] = _only_newest(answers)


def _takes(function: Any, count: int) -> bool:
    """Return whether you can call this function with so many arguments."""
    try:
        signature_of(function).bind(*[None] * count)
    except TypeError, ValueError:
        return False
    return True


def _only_newest(theirs: Any) -> type:
    """Chapter 5's `Answers` had no `merge`, and always took the newest copy."""

    class Answers(theirs):  # type: ignore[misc]
        only_newest = True

        def __init__(self, need: int, of: Any, merge: object = None) -> None:
            super().__init__(need, of)

    return Answers


def _without_expiry(theirs: Any) -> type:
    """Chapter 8's hints expired, and then they were lost. Now they are overdue, and go to other replicas.

    So these methods hear that it's always time 0, when nothing has expired yet.
    """

    class HintBox(theirs):  # type: ignore[misc]
        def add(self, owner: Any, key: Any, copy: Any, now_ms: int) -> Any:
            known = self.find(owner, key)
            return super().add(
                owner, key, copy, now_ms if known is None else min(now_ms, known.overdue_ms - 1)
            )

        def get(self, key: Any, now_ms: int = 0) -> Any:
            return super().get(key, 0)

        def due(self, owner: Any, *most: int) -> Any:  # `hand_back` also gives the time
            return super().due(owner, 0, *most[-2:])

        def overdue(self, now_ms: int) -> list[Any]:
            places = (
                (owner, key, hint) for owner, hints in self.hints.items() for key, hint in hints.items()
            )
            return [(owner, key) for owner, key, hint in places if hint.overdue_ms <= now_ms]

    return HintBox


def _without_time(theirs: Any) -> Any:
    async def hand_back(box: Any, owner: Any, send: Any) -> Any:
        return await theirs(box, owner, send, 0)

    return hand_back
