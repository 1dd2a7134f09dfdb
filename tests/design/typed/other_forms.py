"""The other forms that docs/node.md allows, and mistakes.

Each mistake has a `type: ignore`. In strict mode, mypy reports it if that line has no such error.
"""

import kvlab


class Plain(kvlab.Node):
    async def put(self, key: str, value: str) -> None:
        self.store[key] = value
        self.disk.log = [(key, value)]

    async def get(self, key: str) -> str | None:
        return self.store.get(key)

    async def delete(self, key: str) -> bool:
        return self.store.pop(key, None) is not None

    async def cas(self, key: str, old: str | None, new: str) -> bool:
        return False

    @kvlab.alive
    def alive(self, node: str) -> bool:
        return node in self.peers

    async def count(self, counts: dict[str, int]) -> int:
        return counts[self.caller]

    async def mistakes(self) -> None:
        await self.each(self.nodes, self.put)  # type: ignore[arg-type]
        await self.call("n1", self.get, 42)  # type: ignore[arg-type]
        self.send("n1", self.delete, "cart", "milk")  # type: ignore[arg-type]
        self.alive()  # type: ignore[call-arg]
        self.store[42] = "milk"  # type: ignore[index]


class WithSiblings(kvlab.Node):
    async def put(self, key: str, value: str, context: int | None) -> int | None:
        self.store[key] = (value,)
        return context

    async def get(self, key: str) -> tuple[tuple[str, ...], int]:
        return self.store.get(key, ()), 1

    async def delete(self, key: str, context: int | None) -> bool:
        return False


class Mistaken(kvlab.Node):
    async def put(self, key: int, value: str) -> None: ...  # type: ignore[override]

    async def get(self, key: str) -> list[str]:  # type: ignore[override]
        return []
