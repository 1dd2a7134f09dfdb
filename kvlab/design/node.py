"""Node: a store of your own design, in one file. Then type `kvlab lab FILE` or `kvlab fuzz FILE`.

    class Solo(kvlab.Node):
        async def put(self, key, value):
            await self.call("n1", self.keep, key, value)

        async def get(self, key):
            return await self.call("n1", self.read, key)

        async def keep(self, key, value):
            self.store[key] = value

        async def read(self, key):
            return self.store.get(key)

A message is a call of one of your `async` methods on another node. It can be late or lost. It can also arrive
twice, and then the method runs twice. Only one method runs at a time, until it awaits something.

`@kvlab.replicas` marks a method that says which servers keep a key, and `@kvlab.alive` one that says whether
a peer seems alive. And with a third parameter, `put` gets the context that `get` has returned next to its
siblings. docs/node.md explains all three.

Invariant: what is in `store` and `disk` is saved before any other node or client hears from you, all of it or
    none. A kill takes everything else.
Invariant: kvlab calls only the five methods that you write, and two that you mark. So your own names always
    win over those here, also over those that a later kvlab adds. Only `store` and `disk` can't be replaced.
"""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Iterable, Sequence
from random import Random
from typing import TYPE_CHECKING, Any, ClassVar, NoReturn, Self, TypeVar, TypeVarTuple

from kvlab.core.hashing import hash32
from kvlab.design.outside_a_cluster import Missing, made_by_hand, say_what_to_type

if TYPE_CHECKING:
    from kvlab.design.disk.containers import NodeDisk
    from kvlab.design.rpc import Calls

A = TypeVarTuple("A")
T = TypeVar("T")


class _Caller:
    """A property that, unlike Python's, gives way to an attribute of yours with the same name."""

    def __get__(self, node: Node | None, owner: type | None = None) -> str | Any:
        """With None in place of Any, a type checker would demand a test in methods that only nodes call."""
        calls: Calls | None = getattr(node, "_Node__calls", None)
        return None if calls is None else calls.tasks.caller


class _Given:
    """An attribute that a cluster gives to each node. Python asks this only about a node that lacks it."""

    def __get__(self, node: Node | None, owner: type) -> NoReturn:
        if node is None:
            raise AttributeError(f"only a running node has this, not the class {owner.__name__}. Use `self`")
        raise made_by_hand(owner)


class _Lasting:
    """An attribute that can't be replaced. Without a __get__, reading it is as fast as any other."""

    def __set_name__(self, owner: type, name: str) -> None:
        self.name = name

    def __set__(self, node: Node, value: object) -> None:
        if value is vars(node)[self.name]:  # `|=` has changed it already
            return
        raise AttributeError(
            f"kvlab gives each node its `{self.name}`, and saves it. Another one would be lost in a restart. "
            f"Leave this line out, or write self.{self.name}.update(...)"
        )


class Node:
    """One server. Write `put` and `get`. An `__init__` without arguments runs at each start."""

    promises: ClassVar[Sequence[str]] = ("linearizable",)
    """What the fuzzer checks."""

    survives: ClassVar[Sequence[str]] = (
        "delay", "loss", "duplication", "partition", "pause", "restart", "skew", "death",
    )  # fmt: skip
    """The faults that the fuzzer may use. Under them, the promises hold. After them, writes work again."""

    me: str
    """My name: n1, n2, ..."""
    nodes: list[str]
    """All names, in the same order on every node."""
    peers: list[str]
    """The names of the other nodes."""
    store: dict[str, Any]
    """My copies of the clients' values: each a str, or a tuple of siblings. Pictures and checks use them."""
    disk: NodeDisk
    """A dict for whatever else must survive a restart. `disk.log` is a list that does."""
    random: Random
    """My own random numbers, from the seed of the cluster."""
    caller = _Caller()
    """The node whose call I'm answering. None if a client has asked, and in the background."""

    __calls: Calls
    if not TYPE_CHECKING:
        store, disk = _Lasting(), _Lasting()
        me = nodes = peers = random = __calls = _Given()

        def __new__(cls, *_: object, **__: object) -> Self:
            node = super().__new__(cls)
            vars(node).update(store=Missing(cls), disk=Missing(cls))  # until `started` replaces them
            return node

    def __init_subclass__(cls, **options: Any) -> None:
        super().__init_subclass__(**options)
        say_what_to_type(cls)

    # -- what you write --------------------------------------------------------------------------
    # To a type checker, `*_: Any, **__: Any` means that yours may take more: the context.

    async def put(self, key: str, value: str, *_: Any, **__: Any) -> Any:
        """A client asks me to write. Returning means ok. Otherwise, raise Failed or Unknown."""
        raise NotImplementedError

    async def get(self, key: str) -> str | tuple[Sequence[str], Any] | None:
        """A client asks me to read. Return the value or None. With siblings, return them and a context."""
        raise NotImplementedError

    async def delete(self, key: str, *_: Any, **__: Any) -> bool:
        """Optional: delete, and return whether the key had a value."""
        raise NotImplementedError

    async def cas(self, key: str, old: str | None, new: str) -> bool:
        """Optional: write `new` only if the key has `old`, and return whether it had."""
        raise NotImplementedError

    async def run(self) -> None:
        """Optional: what I do by myself, from my start until I die. Usually a loop with a `sleep`."""

    # -- messages --------------------------------------------------------------------------------

    async def call(
        self, node: str, method: Callable[[*A], Awaitable[T]], *args: *A, timeout_ms: float | None = None
    ) -> T:
        """Run this method of mine on that node, and return its result.

        Raises Unknown if no answer comes in time: it may have run anyway. If the method raises Failed,
        Unknown or an exception of your file, so does this. A client hears unknown then, unless you catch it.
        """
        result: T = await self.__calls.one(node, method, args, timeout_ms)
        return result

    async def each(
        self,
        nodes: Iterable[str],
        method: Callable[[*A], Awaitable[T]],
        *args: *A,
        need: int | None = None,
        timeout_ms: float | None = None,
    ) -> dict[str, T]:
        """Call these nodes at once. Return the results that came in time, by node. One that raises has none.

        With `need`, return as soon as that many are here, and raise Unknown as soon as they can't come.
        """
        return await self.__calls.many(nodes, need, method, args, timeout_ms)

    async def majority(
        self, method: Callable[[*A], Awaitable[T]], *args: *A, timeout_ms: float | None = None
    ) -> list[T]:
        """Call all nodes at once, me too. Return the results of the first majority, or raise Unknown.

        Any result counts, False too. To say no, a node raises Failed.
        """
        nodes = self.__calls.nodes
        return list((await self.__calls.many(nodes, len(nodes) // 2 + 1, method, args, timeout_ms)).values())

    def send(self, node: str, method: Callable[[*A], Awaitable[object]], *args: *A) -> None:
        """Start this method on that node. No answer comes back."""
        self.__calls.send(node, method, args)

    # -- waiting ---------------------------------------------------------------------------------

    async def sleep(self, ms: float) -> None:
        """Wait this many milliseconds. Meanwhile, my other methods run."""
        await self.__calls.tasks.sleep(ms)

    async def until(self, condition: Callable[[], object], timeout_ms: float | None = None) -> bool:
        """Wait until `condition()` is true. Return False if the time is up first."""
        return await self.__calls.tasks.until(condition, timeout_ms)

    def spawn(self, function: Callable[[*A], Awaitable[object]], *args: *A) -> None:
        """Run this in the background, until it returns or I die. It must catch its own errors."""
        self.__calls.tasks.spawn(function, args)

    # -- the rest --------------------------------------------------------------------------------

    def now(self) -> float:
        """Return the time of my clock, in ms since 1970. It may be wrong, and it may jump."""
        return self.__calls.tasks.now()

    def uptime(self) -> float:
        """Return the ms since my start. This clock never jumps."""
        return self.__calls.tasks.uptime()

    def hash(self, text: str) -> int:
        """Return a number below 2**32 for this text: the same on every node, and on every machine."""
        if not isinstance(text, str):
            raise TypeError(f"expected a str, not {text!r}. Write self.hash(str(...))")
        return hash32(text.encode(errors="surrogateescape"))

    def show(self, label: str) -> None:
        """Write a word or two on my card in the picture, such as "primary"."""
        self.__calls.show(str(label))


def started(node_class: type[Node], calls: Calls, store: dict[str, str], disk: NodeDisk) -> Node:
    """Return a node with all that kvlab gives it. Its `__init__` hasn't run, and needs no `super()`."""
    node, me = node_class.__new__(node_class), calls.host.me
    peers = [name for name in calls.nodes if name != me]
    vars(node).update(me=me, nodes=[*calls.nodes], peers=peers, store=store, disk=disk)
    vars(node).update(random=calls.host.random, _Node__calls=calls)
    return node
