"""Refuse what a design or a piece could damage by accident: files, processes and connections.

Python reports each such call to an audit hook, which looks up the stack for the code that has asked for it.
The standard library only does what it's told. So do the modules that the reader's file has imported. All
other code has its own rights, even if it runs inside a call of the reader's: kvlab, a debugger, or a signal
handler of the program that uses `kvlab.Cluster`.

Deviation: this is no sandbox. C code reports nothing, and code that wants to can get around it.
Deviation: `atexit.unregister` doesn't find a handler of the reader's, because that is wrapped.
"""

import atexit
import os
import sys
import threading
import weakref
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager
from functools import cache, partial, partialmethod
from types import FrameType, ModuleType
from typing import Any

type Blame = Callable[[str], Exception]
"""Turns a message into an error that names a line of the reader's."""
type Rule = Callable[[str, tuple[Any, ...]], None]
"""Gets an audit event with its arguments, and raises an error if it's forbidden."""

PROCESSES = "your code can't start or end processes"
FILES = "your code can't write files, or delete them. To debug, use print"
NETWORK = "your code can't open connections. Reach other nodes through the objects that you were given"
REFUSED = {
    **dict.fromkeys(("os.fork", "os.forkpty", "os.exec", "os.posix_spawn", "os.spawn"), PROCESSES),
    **dict.fromkeys(("subprocess.Popen", "_posixsubprocess.fork_exec", "os.system", "pty.spawn"), PROCESSES),
    **dict.fromkeys(("os.kill", "os.killpg", "_winapi.TerminateProcess"), PROCESSES),
    **dict.fromkeys(("os.startfile", "_winapi.CreateProcess"), PROCESSES),
    **dict.fromkeys(("_winapi.CreateFile", "_winapi.CopyFile2", "_winapi.CreateJunction"), FILES),
    **dict.fromkeys(("winreg.CreateKey", "winreg.SetValue", "winreg.DeleteKey", "winreg.DeleteValue"), FILES),
    **dict.fromkeys(("os.remove", "os.rename", "os.rmdir", "os.mkdir", "os.link", "os.symlink"), FILES),
    **dict.fromkeys(("os.truncate", "os.chmod", "os.chown", "os.utime", "shutil.rmtree"), FILES),
    **dict.fromkeys(("socket.connect", "socket.bind", "socket.sendto", "socket.sendmsg"), NETWORK),
}
"""The audit events that are forbidden with any arguments, and the message for each."""
WRITING = os.O_WRONLY | os.O_RDWR | os.O_CREAT | os.O_TRUNC | os.O_APPEND
WRITE_IN_C = ("_dbm", "_gdbm")
"""Modules that open files without telling Python. Without them, dbm and shelve use `open`."""

_TERMINAL = (os.devnull, "/dev/stdout", "/dev/stderr", "/dev/tty")
_DEBUGGERS = ("bdb", "pdb", "ipdb", "pudb", "debugpy", "pydevd", "pydevd_pycharm")
_HOUSEKEEPING = ("SourceFileLoader.set_data", "finalize.__call__", "RotatingFileHandler.doRollover")
"""Where the standard library works for others: it saves bytecode, cleans up after garbage, or rotates a log.
"""
_GUARDED = "__kvlab_guarded__"
"""The global that marks a module of the reader's. So the same file has all rights if it runs as a program."""

_imported_by_reader: set[str] = set()
_rules: dict[str, tuple[Rule, ...]] = {}
"""The rules for each audit event. Python can't remove an audit hook, so the hook looks here."""


def guard(module: ModuleType, error: Callable[[int, str], Exception]) -> None:
    """Raise `error(line, message)` when this module's code writes a file, starts a process or connects."""
    vars(module)[_GUARDED] = error
    _install()


@contextmanager
def extra_rule(events: Iterable[str], rule: Rule) -> Iterator[None]:
    """In this block, also apply `rule` to these audit events. It comes before the usual one."""
    _install()
    before = _rules.copy()
    _rules.update({event: (rule, *before.get(event, ())) for event in events})
    try:
        yield
    finally:
        for event in _rules:
            _rules[event] = before.get(event, ())


def call_for[T](blame: Blame, function: Callable[..., T], /, *args: object, **options: object) -> T:
    """Call a function that the reader's code has left for later, with the rights of that code."""
    return function(*args, **options)


@cache
def _install() -> None:
    _rules.update(dict.fromkeys((*REFUSED, "open", "sqlite3.connect"), (_refuse_damage,)))
    _rules["import"] = (_follow_import,)
    _rules["_thread.start_joinable_thread"] = (_follow_thread,)
    # These two have no audit event.
    atexit.register = partial(_follow_exit_handler, atexit.register)
    weakref.finalize.__init__ = partialmethod(_follow_finalizer, weakref.finalize.__init__)  # type: ignore[method-assign, assignment]
    sys.addaudithook(_hook)


def _hook(event: str, args: tuple[Any, ...]) -> None:
    if event in _rules:  # most events are calls of `id` and looks at a frame, so this must be quick
        for rule in _rules[event]:
            rule(event, args)


def _refuse_damage(event: str, args: tuple[Any, ...]) -> None:
    if not _is_harmless(event, args) and (blame := _find_blame()):
        raise blame(REFUSED.get(event, FILES))


def _is_harmless(event: str, args: tuple[Any, ...]) -> bool:
    if event == "open":
        file, _, flags = args
        is_open_already = isinstance(file, int)
        return not flags & WRITING or is_open_already or os.fsdecode(file) in _TERMINAL
    return event == "sqlite3.connect" and args[0] == ":memory:"


def _follow_import(_: str, args: tuple[Any, ...]) -> None:
    """Note a package that the reader's code is the first to import."""
    package = args[0].partition(".")[0]
    if package not in sys.modules and _find_blame():
        if package in WRITE_IN_C:
            raise ImportError(FILES)
        _imported_by_reader.add(package)


def _follow_thread(_: str, args: tuple[Any, ...]) -> None:
    """Guard a thread that the reader's code starts. Its stack may have no line of that code."""
    thread: Any = getattr(args[0], "__self__", None)
    if isinstance(thread, threading.Thread) and (blame := _find_blame()):
        vars(thread)["run"] = partial(call_for, blame, thread.run)


def _follow_exit_handler(register: Callable[..., Any], handler: Any, /, *args: Any, **options: Any) -> Any:
    """Do what `atexit.register` does, and guard a handler that the reader's file registers."""
    if blame := _blame_of(sys._getframe(1)):
        register(call_for, blame, handler, *args, **options)
        return handler
    return register(handler, *args, **options)


def _follow_finalizer(
    finalizer: Any, init: Callable[..., None], target: Any, function: Any, /, *args: Any, **options: Any
) -> None:
    """Do what `weakref.finalize` does, and guard a function that the reader's file gives it."""
    if blame := _blame_of(sys._getframe(1)):
        function = partial(call_for, blame, function)
    init(finalizer, target, function, *args, **options)


def _find_blame() -> Blame | None:
    """Find the reader's line that has caused the current audit event. Return None if other code has."""
    frame: FrameType | None = sys._getframe()
    while frame is not None:
        if blame := _blame_of(frame):
            return blame
        if _has_own_rights(frame):
            return None
        frame = frame.f_back
    return None


def _blame_of(frame: FrameType) -> Blame | None:
    if frame.f_code is call_for.__code__:
        blame: Blame = frame.f_locals["blame"]
        return blame
    names = frame.f_globals
    if _GUARDED in names and names.get("__file__") == frame.f_code.co_filename:
        return partial(names[_GUARDED], frame.f_lineno or 0)
    return None


def _has_own_rights(frame: FrameType) -> bool:
    """Return whether this call decides by itself what it does, whatever code has led to it."""
    names, code = frame.f_globals, frame.f_code
    if names is globals() or _GUARDED in names or "__name__" not in names:
        return False  # the hook itself, or text that `exec` runs
    if code.co_name == "__import__":
        return False  # kvlab's stand-in for Python's
    package = str(names["__name__"]).partition(".")[0]
    if package in _DEBUGGERS or code.co_qualname in _HOUSEKEEPING:
        return True
    return package not in sys.stdlib_module_names and package not in _imported_by_reader
