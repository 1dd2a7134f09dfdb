"""Our file of chapter 6, with a type for everything."""

from bisect import bisect
from collections.abc import Awaitable, Callable
from typing import TypeVar, TypeVarTuple

import kvlab

Dot = tuple[str, int]
Context = tuple[dict[str, int], list[Dot]]
Copy = tuple[dict[Dot, str], Context]
Arguments = TypeVarTuple("Arguments")
Result = TypeVar("Result")

N, R, W = 3, 2, 2
TOKENS = 16
NOTHING: Context = ({}, [])
EMPTY: Copy = ({}, NOTHING)


def has_seen(context: Context, dot: Dot) -> bool:
    (clock, dots), (node, count) = context, dot
    return count <= clock.get(node, 0) or dot in dots


def joined(a: Context, b: Context) -> Context:
    (clock_a, dots_a), (clock_b, dots_b) = a, b
    clock = dict(clock_a)
    dots: list[Dot] = []
    for node, count in clock_b.items():
        clock[node] = max(count, clock.get(node, 0))
    for node, count in sorted({*dots_a, *dots_b}):
        if count == clock.get(node, 0) + 1:
            clock[node] = count
        elif count > clock.get(node, 0):
            dots.append((node, count))
    return clock, dots


def merged(*copies: Copy) -> Copy:
    kept: dict[Dot, str] = {}
    context = NOTHING
    for siblings, seen in copies:
        kept.update(siblings)
        context = joined(context, seen)
    for siblings, seen in copies:
        for dot in kept.keys() - siblings.keys():
            if has_seen(seen, dot):
                del kept[dot]
    return dict(sorted(kept.items())), context


class Dynamo(kvlab.Node):
    promises = ("all-siblings", "no-lost-writes", "read-your-writes")
    store: dict[str, tuple[str, ...]]

    def __init__(self) -> None:
        self.ring = sorted((self.hash(f"{node}#{i}"), node) for node in self.nodes for i in range(TOKENS))

    async def put(self, key: str, value: str, context: Context | None) -> Context:
        count: int = self.disk.get(("count", key), 0) + 1
        self.disk["count", key] = count
        dot = (self.me, count)
        context = joined(context or NOTHING, ({}, [dot]))
        await self.ask(W, self.keep, key, ({dot: value}, context))
        return context

    async def get(self, key: str) -> tuple[list[str], Context]:
        answers = await self.ask(R, self.fetch, key)
        newest = merged(*answers.values())
        for node, answer in answers.items():
            if answer != newest:
                self.send(node, self.keep, key, newest)
        siblings, context = newest
        return list(siblings.values()), context

    async def ask(
        self, need: int, method: Callable[[str, *Arguments], Awaitable[Result]], key: str, *more: *Arguments
    ) -> dict[str, Result]:
        return await self.each(self.replicas(key), method, key, *more, need=need)

    @kvlab.replicas
    def replicas(self, key: str) -> list[str]:
        start = bisect(self.ring, (self.hash(key),))
        clockwise = self.ring[start:] + self.ring[:start]
        return list(dict.fromkeys(node for _, node in clockwise))[:N]

    async def fetch(self, key: str) -> Copy:
        copy: Copy = self.disk.get(key, EMPTY)
        return copy

    async def keep(self, key: str, copy: Copy) -> None:
        siblings, _ = self.disk[key] = merged(self.disk.get(key, EMPTY), copy)
        self.store[key] = tuple(siblings.values())
