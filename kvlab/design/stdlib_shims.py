"""Deterministic replacements for the standard library's clock, randomness and tasks, in a design's file.

With the real ones, a seed wouldn't repeat its run, `skew` wouldn't reach the node, and a task would outlive a
kill. So each of them works on the node's own, or says what to write instead.

Deviation: this prevents accidents. It's no sandbox, and code that wants to can get around it.
"""

from __future__ import annotations

import ast
import asyncio
import builtins
import contextlib
import heapq
import random
import sys
import time
import uuid
from collections.abc import Callable
from enum import Enum
from functools import lru_cache, partial
from types import CodeType, ModuleType
from typing import Any, NoReturn

import mmh3

from kvlab.design import asyncio_shim
from kvlab.design.disk.containers import DiskLog
from kvlab.design.disk.object_layout import FROZEN_DICTS, SENTINELS
from kvlab.design.disk.serialize import MODULE
from kvlab.design.event_loop import NOT_OFFERED, NodeLoop
from kvlab.design.tasks import Tasks
from kvlab.usercode.loop_guard import Endless

_FILES = "Nodes share no files. Use self.disk, or print for a log"
_THREADS = "It would outlive a kill of the node. Use self.spawn"
_CHANCE = "Its numbers don't follow the seed. Use self.random"
REFUSED = {
    **dict.fromkeys(("os", "pathlib", "tempfile", "shelve", "sqlite3", "dbm", "mmap"), _FILES),
    **dict.fromkeys(("threading", "_thread", "multiprocessing", "concurrent", "subprocess"), _THREADS),
    "socket": "The fuzzer couldn't cut it. Use self.call",
    "secrets": _CHANCE,
    "datetime": "Its clock isn't the node's. Use self.now()",
}
"""Modules that a node can't import, and why."""

_ENDS, _LIVES = "__kvlab_ends__", "__kvlab_lives__"
_ENDINGS = (GeneratorExit, KeyboardInterrupt, Endless)
_REPLACED = ("time", "random", "heapq", "uuid", "contextlib")


def builtins_for(tasks: Tasks | None) -> dict[str, object]:
    """Return the builtins for one run of the file. `tasks` is None if it only runs to be looked at."""
    modules: dict[str, ModuleType] = {}  # few files import one, and they take long to make

    def __import__(name: str, *rest: Any, **more: Any) -> ModuleType:
        top = name.partition(".")[0]
        if name == MODULE:  # `pickle` looks for a class there
            return sys.modules[MODULE]
        if top in REFUSED:
            raise ImportError(f"a node can't use {top}. {REFUSED[top]}")
        if top not in sys.stdlib_module_names and top not in ("kvlab", "mmh3"):
            raise ImportError(f"a design is one file, so it can't import {name}. Copy what you need from it")
        if top in _REPLACED and top not in modules:
            modules.update(_modules(tasks))
        if top == "asyncio" and top not in modules:
            modules[top] = _asyncio(tasks)
        return modules.get(top) or builtins.__import__(name, *rest, **more)

    def lives() -> bool:
        return tasks is None or not tasks.host.dead

    imports = {"__import__": __import__, "__lazy_import__": _import_now}
    own = {"hash": stable_hash, "open": _refusing("open", _FILES)}
    ends = {"exit": sys.exit, "quit": sys.exit, _ENDS: _ENDINGS, _LIVES: lives}
    return vars(builtins) | imports | own | ends  # Python's own `exit` would close the keyboard


def _import_now(name: str, file_globals: dict[str, Any], *rest: Any) -> Any:
    """Do a `lazy` import of Python 3.15 at once. Python would take its names from the real module."""
    return file_globals["__builtins__"]["__import__"](name, file_globals, *rest)


def parsed(text: str, path: str) -> ast.Module:
    """Read a node's file, so that an `except:` for everything lets a kill and the guard pass."""
    tree = ast.parse(text, path)
    for found in ast.walk(tree):
        if isinstance(found, ast.Try) and found.handlers:
            last = found.handlers[-1]
            if last.type is None or ast.unparse(last.type) == "BaseException":
                passing = ast.ExceptHandler(ast.Name(_ENDS, ast.Load()), None, [ast.Raise()])
                found.handlers.insert(-1, ast.copy_location(passing, last))
    if "asyncio" in text and any(map(_imports_asyncio, ast.walk(tree))):
        _prepare_for_tasks(tree)
    return ast.fix_missing_locations(tree)


def _imports_asyncio(part: ast.AST) -> bool:
    if isinstance(part, ast.Import):
        return any(alias.name.partition(".")[0] == "asyncio" for alias in part.names)
    return isinstance(part, ast.ImportFrom) and (part.module or "").partition(".")[0] == "asyncio"


def _prepare_for_tasks(tree: ast.Module) -> None:
    """Import asyncio before any method begins, so each is a task. And skip each `finally` after a kill.

    The garbage collector would run it at some later time. Cleaning up after a `cancel`, it often awaits.
    """
    for found in ast.walk(tree):
        if isinstance(found, ast.Try | ast.TryStar) and found.finalbody:
            if_alive = ast.If(ast.Call(ast.Name(_LIVES, ast.Load()), [], []), found.finalbody, [])
            found.finalbody = [ast.copy_location(if_alive, found.finalbody[0])]
    tree.body += ast.parse("__import__('asyncio')").body


@lru_cache(maxsize=16)
def compiled(text: str, path: str) -> CodeType:
    return compile(parsed(text, path), path, "exec", dont_inherit=True)


def stable_hash(thing: Any) -> int:
    """Do what `hash` does, but with the same result in every process."""
    if isinstance(thing, Enum):
        thing = thing.name
    if isinstance(thing, SENTINELS):
        thing = thing.__name__
    if isinstance(thing, FROZEN_DICTS):
        thing = frozenset(thing.items())
    if isinstance(thing, str):
        thing = thing.encode(errors="surrogatepass")
    if isinstance(thing, bytes):
        return mmh3.hash(thing, signed=False)
    if isinstance(thing, tuple | frozenset):
        parts = map(stable_hash, thing)
        return hash(tuple(parts) if isinstance(thing, tuple) else frozenset(parts))
    return 0 if thing is None else hash(thing)


def _modules(tasks: Tasks | None) -> dict[str, ModuleType]:
    chance = random.Random(0) if tasks is None else tasks.host.random
    now, uptime = (float, float) if tasks is None else (tasks.now, tasks.uptime)

    class Random(random.Random):
        def __init__(self, seed: Any = None) -> None:
            super().__init__(chance.getrandbits(64) if seed is None else seed)

    def seed(a: Any = None, version: int = 2) -> None:
        chance.seed(chance.getrandbits(64) if a is None else a, version)

    def dated(convert: Callable[[float], Any]) -> Callable[..., Any]:
        return lambda seconds=None: convert(now() / 1000 if seconds is None else seconds)

    def clock_s(clock: int) -> float:
        return (now() if clock == time.CLOCK_REALTIME else uptime()) / 1000

    class Suppress(contextlib.suppress):
        def __exit__(self, kind: Any, *rest: Any) -> bool:
            return not issubclass(kind or object, _ENDINGS) and super().__exit__(kind, *rest)

    clocks = {"time": now, "monotonic": uptime, "perf_counter": uptime}
    local = dated(time.localtime)
    return {
        "time": _standing_in(
            time,
            {name: lambda ms=clock: ms() / 1000 for name, clock in clocks.items()}
            | {f"{name}_ns": lambda ms=clock: int(ms() * 1e6) for name, clock in clocks.items()}
            | {"clock_gettime": clock_s, "clock_gettime_ns": lambda clock: int(clock_s(clock) * 1e9)}
            | {"localtime": local, "gmtime": dated(time.gmtime), "ctime": dated(time.ctime)}
            | {"asctime": lambda date=None: time.asctime(date or local())}
            | {"strftime": lambda form, date=None: time.strftime(form, date or local())}
            | {"sleep": _refusing("time.sleep", "It would stop all nodes. Write `await self.sleep(ms)`")},
        ),
        "random": _standing_in(
            random,
            {name: getattr(chance, name) for name in random.__all__ if hasattr(chance, name)}
            | {"seed": seed, "Random": Random, "SystemRandom": _refusing("SystemRandom", _CHANCE)},
        ),
        "heapq": _standing_in(
            heapq, {name: _also_for_a_log(getattr(heapq, name)) for name in heapq.__all__ if "heap" in name}
        ),
        "contextlib": _standing_in(contextlib, {"suppress": Suppress}),
        "uuid": _standing_in(
            uuid,
            {"uuid4": lambda: uuid.UUID(int=chance.getrandbits(128), version=4)}
            | {name: _refusing(name, _CHANCE) for name in ("uuid1", "uuid6", "uuid7", "uuid8")},
        ),
    }


def _also_for_a_log(change: Callable[..., Any]) -> Callable[..., Any]:
    """`heapq` is the one module that changes a list behind its back. `disk.log` wouldn't save that."""
    return lambda heap, *rest: heap.rewrite(change, *rest) if type(heap) is DiskLog else change(heap, *rest)


def _asyncio(tasks: Tasks | None) -> ModuleType:
    names = {name: getattr(asyncio, name) for name in asyncio_shim.UNCHANGED if hasattr(asyncio, name)}
    if tasks is None:
        names |= {name: getattr(asyncio, name) for name in asyncio_shim.CLASSES}
        for name in asyncio_shim.FUNCTIONS:
            names[name] = _refusing(f"asyncio.{name} while its file loads", "Move this into a method")
    else:
        own = asyncio_shim.Asyncio(loop := NodeLoop(tasks))
        names |= {name: getattr(own, name) for name in (*asyncio_shim.CLASSES, *asyncio_shim.FUNCTIONS)}

    def other(name: str) -> object:
        if name in asyncio.__all__:
            if tasks is not None:
                loop.refuse(f"asyncio.{name}")
            _refusing(f"asyncio.{name}", NOT_OFFERED)()
        return getattr(asyncio, name)

    return _standing_in(asyncio, names | {"__all__": [*names], "__getattr__": other})


def _standing_in(real: ModuleType, own: dict[str, Any]) -> ModuleType:
    """Return a module with these names, and the others of `real`."""
    module = ModuleType(real.__name__)
    vars(module).update({"__getattr__": partial(getattr, real)} | own)
    return module


def _refusing(name: str, instead: str) -> Callable[..., NoReturn]:
    def refuse(*_: object, **__: object) -> NoReturn:
        raise RuntimeError(f"a node can't use {name}. {instead}")

    return refuse
