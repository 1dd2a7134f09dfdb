"""Windows 10 and later, with a 64-bit Python.

Each child is in a job object, and only its parent has that job's handle. When the parent ends, however that
happens, Windows closes the handle and kills the job's processes, even paused ones.
"""

from __future__ import annotations

import _winapi
import asyncio
import errno
import faulthandler
import getpass
import glob
import io
import msvcrt
import os
import re
import shlex
import shutil
import signal
import socket
import subprocess
import sys
import time
import weakref
from collections.abc import Callable, Iterator, Sequence
from contextlib import AbstractContextManager, contextmanager, nullcontext, suppress
from functools import partial
from pathlib import Path
from types import FrameType
from typing import IO, Any, BinaryIO, NoReturn, override

from kvlab.system import win32
from kvlab.system.interface import Clock, Environment, Limits, SignalHandler, System, TerminalProcess

assert sys.platform == "win32"

POLL_S = 0.01
REPLACE_S = 1.0
"""How long to wait for a program that has a file open for a moment, such as a virus scanner."""
SELECT_SOCKETS_MAX = 512
"""The most sockets that Python's `select` takes."""
SQLITE_LOCK_PAGE = 2**30, 512
"""The offset and the length of the bytes that SQLite locks in a database file."""

CREATION_FLAGS = 5
"""The index of that argument of CreateProcess."""

KILLED = 0xC000013A
"""STATUS_CONTROL_C_EXIT, the exit code after Ctrl-Break or a closed window. We use it for our own kills."""
_FROM_OUTSIDE = (KILLED, 1, 0xFFFFFFFF, signal.SIGTERM)
"""The exit codes after a kill: ours, Task Manager's, Stop-Process's and psutil's."""
_OWN_EXIT = 72
"""The exit code of a limited process whose code calls os._exit with one of those codes."""


class _Child(subprocess.Popen[bytes]):
    """This Python, in a job that ends with this object or this process."""

    def __init__(self, arguments: Sequence[str], env: Environment, **options: Any) -> None:
        # A venv's python.exe only starts the real one, so we'd pause the wrong process. multiprocessing also
        # skips it in this way.
        real = getattr(sys, "_base_executable", sys.executable)
        venv = {"__PYVENV_LAUNCHER__": sys.executable} if real != sys.executable else {}
        super().__init__([real, *arguments], env={**env, **venv}, **options)
        try:
            self.job = win32.new_job(self.pid, win32.JOB_OBJECT_LIMIT_KILL_ON_JOB_CLOSE)
        except OSError:
            self.terminate()
            self.wait()
            raise
        weakref.finalize(self, win32.close, self.job)

    @override
    def kill(self) -> None:
        """End its job. After Popen's `kill`, `wait` can return while a dying process still has its files."""
        win32.terminate_job(self.job, KILLED)

    @override
    def wait(self, timeout: float | None = None) -> int:
        """Wait in short steps, because Ctrl-C doesn't interrupt a wait for a process."""
        while timeout is None:
            with suppress(subprocess.TimeoutExpired):
                return super().wait(10 * POLL_S)
        return super().wait(timeout)


class _ResettableSocket(socket.socket):
    """A killed process resets its connections. asyncio would print the error of the `shutdown` after that."""

    @override
    def shutdown(self, how: int) -> None:
        with suppress(ConnectionError):
            super().shutdown(how)


class _NodeLoop(asyncio.SelectorEventLoop):
    """Python's default loop closes a listening socket if a client is killed while it connects."""

    @override
    async def sock_connect(self, sock: socket.socket, address: Any) -> None:
        win32.connect_only_once(sock.fileno())
        await super().sock_connect(sock, address)


class Windows(System):
    is_windows = True
    can_fork = False
    out_of_cpu = 1816  # ERROR_NOT_ENOUGH_QUOTA
    usual_editors = ("notepad",)

    def __init__(self) -> None:
        # Windows itself never sends these two, so they are free.
        self.timer_signals = {Clock.WALL: signal.SIGTERM, Clock.CPU: signal.SIGABRT}

    # -- this process ----------------------------------------------------------------------------

    @override
    def prepare_process(self) -> None:
        if os.isatty(0) and win32.console_mode(msvcrt.get_osfhandle(0)) is None:
            empty, other_end = os.pipe()  # in place of NUL, which `isatty` takes for a terminal
            os.dup2(empty, 0)
            os.close(empty)
            os.close(other_end)
        # A console must be told to show colors. And Python 3.14 writes the code page to a pipe or a file.
        for stream in (sys.__stdout__, sys.__stderr__):
            if not isinstance(stream, io.TextIOWrapper):
                continue
            handle = msvcrt.get_osfhandle(stream.fileno())
            if (mode := win32.console_mode(handle)) is not None:
                win32.SetConsoleMode(handle, mode | win32.ENABLE_VIRTUAL_TERMINAL_PROCESSING)
            elif "PYTHONIOENCODING" not in os.environ:
                stream.reconfigure(encoding="utf-8", errors="backslashreplace")

    @override
    def expanded_argv(self) -> list[str]:
        """Only * makes a pattern, because no name has one. click would also change $a, %a% and [a]."""

        def matches(word: str) -> list[str]:
            pattern = glob.escape(os.path.expanduser(word)).replace("[*]", "*")  # noqa: PTH111
            return sorted(glob.glob(pattern)) if "*" in word else []  # noqa: PTH207

        return [name for word in sys.argv[1:] for name in matches(word) or [word]]

    @override
    def restart(self, env: Environment) -> NoReturn:
        """After `os.execve`, the shell would take its prompt back. So this process waits for the new one."""
        for number in self.ending_signals():
            signal.signal(number, lambda *_: None)  # the new one gets them too
        child = _Child(sys.orig_argv[1:], env, close_fds=False)
        # An editor that it starts must stay open. Its nodes and graders have jobs of their own.
        flags = win32.JOB_OBJECT_LIMIT_KILL_ON_JOB_CLOSE | win32.JOB_OBJECT_LIMIT_SILENT_BREAKAWAY_OK
        win32.set_job_limits(child.job, flags)
        os._exit(_signed(child.wait()))

    @override
    def lower_priority(self) -> None:
        import psutil

        psutil.Process().nice(psutil.BELOW_NORMAL_PRIORITY_CLASS)

    @override
    def watch_parent(self, parent: int = 0) -> Callable[[], bool]:
        return lambda: False  # its parent's job would have ended it

    @override
    def user_name(self) -> str:
        try:
            return getpass.getuser()
        except OSError:
            return "its user"

    # -- child processes -------------------------------------------------------------------------

    @override
    def start_python(
        self, arguments: Sequence[str], env: Environment, **options: Any
    ) -> subprocess.Popen[bytes]:
        utf_8 = {**env, "PYTHONUTF8": "1"}  # or a print() would fail for a letter that the code page lacks
        return _Child(arguments, utf_8, creationflags=subprocess.CREATE_NEW_PROCESS_GROUP, **options)

    @override
    def kill_group(self, process: subprocess.Popen[bytes]) -> None:
        assert isinstance(process, _Child)
        win32.terminate_job(process.job, KILLED)

    @override
    def ended_from_outside(self, exit_code: int) -> str:
        return f"exit code {exit_code}" if exit_code in _FROM_OUTSIDE else ""

    @override
    @contextmanager
    def ctrl_c_held_back(self) -> Iterator[None]:
        """Start each child in a group of its own, which gets no Ctrl-C. `multiprocessing` can't do that.

        A child would also inherit `SetConsoleCtrlHandler(NULL, TRUE)`, but that discards our own Ctrl-C.
        """
        create, held = _winapi.CreateProcess, []

        def create_in_own_group(*arguments: Any) -> tuple[int, int, int, int]:
            changed = list(arguments)
            changed[CREATION_FLAGS] |= subprocess.CREATE_NEW_PROCESS_GROUP
            return create(*changed)

        handler = signal.signal(signal.SIGINT, lambda number, _: held.append(number))
        vars(_winapi)["CreateProcess"] = create_in_own_group
        try:
            yield
        finally:
            vars(_winapi)["CreateProcess"] = create
            signal.signal(signal.SIGINT, handler)
            if held:
                signal.raise_signal(signal.SIGINT)

    @override
    def shell_command(self, words: Sequence[str]) -> str:
        """The shell is cmd.exe. Quotes keep a word together, and ^ keeps cmd.exe from reading it."""
        program, *arguments = words
        escaped = [re.sub(r'[()%!^"<>&|]', r"^\g<0>", _in_quotes(word)) for word in arguments]
        return " ".join([f'"{program}"', *escaped])

    @override
    def tie_descendants(self) -> None:
        win32.new_job(os.getpid(), win32.JOB_OBJECT_LIMIT_KILL_ON_JOB_CLOSE)  # open until this process ends

    @override
    def fork(self) -> int:
        raise OSError(errno.ENOSYS, "Windows can't fork")

    @override
    def kill_fork(self, pid: int) -> None:
        raise OSError(errno.ENOSYS, "Windows can't fork")

    # -- nodes -----------------------------------------------------------------------------------

    @override
    def start_node(
        self, arguments: Sequence[str], env: Environment, sockets: Sequence[socket.socket], log: IO[Any]
    ) -> subprocess.Popen[bytes]:
        win32.use_fine_timers()
        process = self.start_python(arguments, env, stdin=subprocess.PIPE, stdout=log, stderr=log)
        assert process.stdin is not None
        with process.stdin as pipe:  # it has room for all of them, so this doesn't wait for the child
            pipe.write(b"".join(_with_length(one.share(process.pid)) for one in sockets))
        return process

    @override
    def become_node(self, arguments: Sequence[str]) -> list[socket.socket]:
        win32.use_fine_timers()
        sockets = []
        while length := sys.stdin.buffer.read(2):
            sockets.append(_without_delay(socket.fromshare(sys.stdin.buffer.read(int.from_bytes(length)))))
        return sockets

    @override
    def new_event_loop(self) -> asyncio.AbstractEventLoop:
        return _NodeLoop()

    @override
    def on_termination(self, callback: Callable[[], object]) -> None:
        """Do nothing, because Windows ends a process without asking."""

    @override
    def pause(self, pid: int) -> None:
        import psutil

        with suppress(psutil.NoSuchProcess):  # its supervisor is about to notice
            psutil.Process(pid).suspend()

    @override
    def resume(self, pid: int) -> None:
        import psutil

        with suppress(psutil.NoSuchProcess):
            psutil.Process(pid).resume()

    # -- limits ----------------------------------------------------------------------------------

    @override
    def limit_process(self, limits: Limits, traceback: IO[str] | None = None) -> None:
        """Windows has no limit for the size of a file. The limit of time bounds it."""
        win32.SetErrorMode(win32.SEM_NO_ERROR_DIALOGS)
        if traceback is not None:
            # No signal can ask for it later. With one core, the CPU time can't run out before this moment.
            faulthandler.dump_traceback_later(limits.cpu_s, file=traceback)
        if limits.memory_mb:
            with suppress(OSError):  # then the watchdog ends it
                win32.new_job(os.getpid(), win32.JOB_OBJECT_LIMIT_PROCESS_MEMORY, limits.memory_mb * 2**20)
        exit_now = os._exit
        vars(os)["_exit"] = lambda status: exit_now(_OWN_EXIT if status % 2**32 in _FROM_OUTSIDE else status)

    @override
    def enforces(self, pid: int, limits: Limits) -> bool:
        return False  # we set no CPU limit, and Wine ignores the limit of memory

    @override
    def cpu_seconds(self, pid: int) -> float:
        """Add up its threads. Asked about a whole process, Wine answers with the caller's time."""
        import psutil

        return sum(thread.user_time + thread.system_time for thread in psutil.Process(pid).threads())

    @override
    def end_with_traceback(self, process: subprocess.Popen[bytes]) -> None:
        assert isinstance(process, _Child)
        win32.terminate_job(process.job, self.out_of_cpu)

    @override
    def open_files_limit(self) -> int | None:
        return SELECT_SOCKETS_MAX

    # -- signals ---------------------------------------------------------------------------------

    @override
    def ending_signals(self, *, despite_nohup: bool = False) -> list[int]:
        return [signal.SIGINT, signal.SIGBREAK]

    @override
    def add_signal_handler(self, number: int, callback: Callable[[], object]) -> None:
        loop = asyncio.get_running_loop()

        def handle(*_: object) -> None:
            if loop.is_closed():
                raise KeyboardInterrupt
            loop.call_soon_threadsafe(callback)

        signal.signal(number, handle)

    @override
    def start_timer(self, clock: Clock, interval_s: float, handler: SignalHandler) -> Callable[[], object]:
        """No timer counts CPU time. So that one looks at the CPU time five times in each interval.

        Deviation: the signal doesn't interrupt a wait, such as `time.sleep`. It's handled after that.
        """
        due_s = time.process_time() + interval_s

        def if_due(number: int, frame: FrameType | None) -> None:
            nonlocal due_s
            if time.process_time() >= due_s:
                due_s = time.process_time() + interval_s
                handler(number, frame)

        number = self.timer_signals[clock]
        signal.signal(number, handler if clock is Clock.WALL else if_due)
        if not interval_s:
            return lambda: None
        period_s = interval_s if clock is Clock.WALL else interval_s / 5
        return partial(win32.stop_timer, win32.start_timer(number, max(1, round(period_s * 1000))))

    # -- files -----------------------------------------------------------------------------------

    @override
    def state_home(self) -> str:
        return os.environ.get("LOCALAPPDATA") or "~/AppData/Local"

    @override
    def is_own_file(self, owner: int) -> bool:
        return True  # each user has their own temporary folder

    @override
    def replace(self, source: Path, target: Path) -> None:
        """Windows refuses this while any program has one of the files open."""
        deadline = time.monotonic() + REPLACE_S
        while time.monotonic() < deadline:
            with suppress(PermissionError):
                source.replace(target)
                return
            time.sleep(POLL_S)
        source.replace(target)

    @override
    @contextmanager
    def lock_folder(self, folder: Path, *, wait: bool) -> Iterator[None]:
        """A folder can't be locked, and a lock file would stay in it. So we claim a name on this machine."""
        found = folder.stat()
        identity = found.st_ino or str(folder.resolve()).lower().replace("\\", "/")[-200:]
        while (claim := win32.claim_name(f"Global\\kvlab-{found.st_dev}-{identity}")) is None:
            if not wait:
                raise BlockingIOError(errno.EAGAIN, "the folder is locked", str(folder))
            time.sleep(POLL_S)
        try:
            yield
        finally:
            win32.close(claim)

    @override
    @contextmanager
    def lock_database(self, file: BinaryIO) -> Iterator[None]:
        handle = msvcrt.get_osfhandle(file.fileno())
        if not win32.lock_file(handle, *SQLITE_LOCK_PAGE):
            raise BlockingIOError(errno.EAGAIN, "the file is locked")
        try:
            yield
        finally:
            win32.unlock_file(handle, *SQLITE_LOCK_PAGE)  # after a close alone, Windows may take its time

    @override
    def sync(self, descriptor: int) -> None:
        os.fsync(descriptor)

    @override
    def sync_folder(self, folder: Path) -> None:
        """Do nothing. Windows documents no way to sync a folder, and SQLite doesn't either."""

    # -- sockets ---------------------------------------------------------------------------------

    @override
    def socket_pair(self) -> tuple[socket.socket, socket.socket]:
        """Here, that's TCP on loopback.

        Deviation: after a kill, Windows discards what has arrived at the other end, but wasn't read yet.
        """
        one, other = (_ResettableSocket(fileno=end.detach()) for end in socket.socketpair())
        return _without_delay(one), _without_delay(other)

    @override
    def probe_port(self, port: int) -> None:
        """Here, SO_REUSEADDR would take a port from its program. And closed connections block no port."""
        for address in ("::1", "::", "0.0.0.0", "127.0.0.1"):
            try:
                with socket.socket(socket.AF_INET6 if ":" in address else socket.AF_INET) as probe:
                    probe.bind((address, port))  # only for a moment, and it never listens
            except OSError as error:
                # Windows forbids a port that a program wants for itself alone, or that Hyper-V has reserved.
                if error.errno == errno.EADDRINUSE or isinstance(error, PermissionError):
                    raise OSError(errno.EADDRINUSE, error.strerror) from None

    @override
    def port_mark(self) -> tuple[socket.socket, str]:
        return socket.socket(socket.AF_INET, socket.SOCK_DGRAM), "127.0.0.1"

    # -- the terminal ----------------------------------------------------------------------------

    @override
    def single_keys(self) -> AbstractContextManager[None]:
        return nullcontext()  # msvcrt always reads them that way

    @override
    def has_input(self, stream: IO[Any], wait_s: float) -> bool:
        """`select` takes only sockets here."""
        handle, deadline = msvcrt.get_osfhandle(stream.fileno()), time.monotonic() + wait_s
        is_console = win32.console_mode(handle) is not None
        while not msvcrt.kbhit() if is_console else win32.would_block(handle):
            if time.monotonic() >= deadline:
                return False
            time.sleep(POLL_S)
        return True

    @override
    def read_key(self) -> bytes:
        typed = msvcrt.getch()
        while msvcrt.kbhit():  # it wouldn't see the second half of a key that `getwch` has begun to read
            typed += msvcrt.getch()
        if len(typed) > 1 and typed[0] in (0x00, 0xE0):  # an arrow key, for example
            return b"\x1b"
        key = typed.decode(os.device_encoding(0) or "utf-8", "replace")
        return key.replace("\r", "\n").replace("\x1a", "\x04").encode()  # Ctrl-Z ends the input here

    @override
    def discard_keys(self) -> None:
        while msvcrt.kbhit():
            msvcrt.getch()

    @override
    def prepare_textual(self) -> None:
        """For a browser's tab, Textual waits for input without a timeout here.

        So it would hold Escape back until the next key, and its process would stay after the tab has closed.
        """
        from textual.drivers._input_reader import InputReader

        def chunks(reader: InputReader) -> Iterator[bytes]:
            while not reader._exit_event.is_set():
                if not self.has_input(sys.__stdin__ or sys.stdin, reader.timeout):
                    yield b""
                elif data := os.read(reader._fileno, 1024):
                    yield data
                else:
                    return

        InputReader.__iter__ = chunks  # type: ignore[method-assign]

    @override
    def watch_terminal(self) -> None:
        """Do nothing, because Windows ends all processes of a console that closes."""

    @override
    def terminal_restored(self) -> AbstractContextManager[None]:
        return nullcontext()

    @override
    def suspend_job(self, terminal_released: AbstractContextManager[None]) -> bool:
        return False

    @override
    @contextmanager
    def terminal_lent(self) -> Iterator[None]:
        before = {number: signal.signal(number, lambda *_: None) for number in self.ending_signals()}
        try:
            yield
        finally:
            for number, handler in before.items():
                signal.signal(number, handler)

    @override
    @contextmanager
    def run_on_terminal(
        self, module: str, arguments: Sequence[str], env: Environment, cwd: Path | None
    ) -> Iterator[TerminalProcess]:
        pipe = subprocess.PIPE
        process = self.start_python(
            ["-m", "kvlab.system.piped_terminal", module, *arguments],
            env, stdin=pipe, stdout=pipe, stderr=subprocess.STDOUT, cwd=cwd, bufsize=0,
        )  # fmt: skip
        keys, output = process.stdin, process.stdout
        assert keys is not None
        assert output is not None

        async def read() -> bytes:
            while not self.has_input(output, 0):  # noqa: ASYNC110  # the loop can't wait for such a pipe
                await asyncio.sleep(5 * POLL_S)
            return output.read(65536)

        def interrupt() -> None:
            with suppress(OSError):  # it has ended
                keys.write(b"\x03")

        with process:
            try:
                yield TerminalProcess(read, interrupt, partial(self.kill_group, process))
            finally:
                self.kill_group(process)

    # -- editors ---------------------------------------------------------------------------------

    @override
    def split_command(self, line: str) -> list[str]:
        words = shlex.shlex(line, posix=True)
        words.whitespace_split, words.commenters, words.escape = True, "", ""  # a backslash is part of a path
        return list(words)

    @override
    async def start_program(self, words: Sequence[str]) -> asyncio.subprocess.Process:
        """VS Code's `code` is a batch file, and only the shell runs those."""
        program = shutil.which(words[0]) or words[0]
        if program.lower().endswith((".cmd", ".bat")):
            return await asyncio.create_subprocess_shell(self.shell_command([program, *words[1:]]))
        return await asyncio.create_subprocess_exec(program, *words[1:])


def _in_quotes(word: str) -> str:
    """Quote a word as C programs read it, even if it has no space."""
    escaped = re.sub(r'(\\*)"', r'\1\1\\"', word)
    return '"' + re.sub(r"(\\+)$", r"\1\1", escaped) + '"'


def _signed(exit_code: int) -> int:
    """Return an exit code as `os._exit` takes it."""
    return exit_code - 2**32 if exit_code >= 2**31 else exit_code


def _with_length(data: bytes) -> bytes:
    return len(data).to_bytes(2) + data


def _without_delay(connection: socket.socket) -> socket.socket:
    """Turn Nagle's algorithm off, which could hold a message for 200 ms. Accepted sockets inherit that."""
    connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    return connection
