"""Give each run of a file its own loggers. With Python's, simulated nodes would share their handlers."""

from __future__ import annotations

import logging
from collections.abc import Mapping
from functools import cache
from importlib.util import module_from_spec
from types import FunctionType, ModuleType
from typing import Any


def with_own_logging(builtins: Mapping[str, Any]) -> dict[str, Any]:
    """Return these builtins, with an `import` that finds the file's own `logging` and `logging.config`."""
    own_logging = cache(_new_logging)

    def __import__(*arguments: Any, **options: Any) -> Any:
        module = builtins["__import__"](*arguments, **options)
        if module is logging:  # also after `import logging.handlers`
            return own_logging()
        return own_logging().config if module.__name__ == "logging.config" else module

    return {**builtins, "__import__": __import__}


def _new_logging() -> ModuleType:
    own, root = ModuleType("logging"), logging.RootLogger(logging.WARNING)
    root.manager = logging.Manager(root)

    @cache
    def submodule(name: str) -> object:
        real = getattr(logging, name)
        return _new_config(real, own) if name == "config" else real

    # dictConfig closes all handlers in `_handlerList`. Python's list has those of the whole process.
    vars(own).update(vars(logging), root=root, _handlerList=[], __getattr__=submodule)
    vars(own).pop("config", None)
    levels = ("debug", "info", "warning", "warn", "error", "exception", "critical", "fatal")
    for name in ("basicConfig", "disable", "log", *levels):
        real = getattr(logging, name)  # the same code, but it finds the new root
        copy = vars(own)[name] = FunctionType(real.__code__, vars(own), name, real.__defaults__)
        copy.__kwdefaults__ = real.__kwdefaults__
    vars(own)["getLogger"] = lambda name=None: (
        root.manager.getLogger(name) if name and name != root.name else root
    )
    return own


def _new_config(real: Any, own_logging: ModuleType) -> ModuleType:
    """Return a copy of `logging.config` that configures these loggers."""
    config = module_from_spec(real.__spec__)
    real.__spec__.loader.exec_module(config)
    vars(config)["logging"] = own_logging
    return config
