"""What kvlab needs from an operating system."""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Awaitable, Callable, Mapping, Sequence
from contextlib import AbstractContextManager
from enum import IntEnum
from pathlib import Path
from types import FrameType
from typing import IO, TYPE_CHECKING, Any, BinaryIO, NamedTuple, NoReturn

if TYPE_CHECKING:
    import asyncio
    import socket
    from subprocess import Popen

type Environment = Mapping[str, str]
type SignalHandler = Callable[[int, FrameType | None], object]


class Clock(IntEnum):
    """What a timer counts."""

    WALL = 0
    CPU = 1


class Limits(NamedTuple):
    """What a process may use from now on. 0 means no limit, but a watchdog needs one by the clock."""

    cpu_s: float = 0
    wall_s: float = 0
    memory_mb: int = 0
    file_bytes: int = 0


class TerminalProcess(NamedTuple):
    """A child that believes that it prints to a terminal."""

    read: Callable[[], Awaitable[bytes]]
    """Waits for its output. Returns b"" once it has ended."""
    interrupt: Callable[[], object]
    """Presses Ctrl-C for it."""
    terminate: Callable[[], object]


class System(ABC):
    """One operating system. A method raises OSError if the system refuses."""

    is_windows: bool
    """For messages that name a system's own programs. Everything else has a method."""

    # -- this process ----------------------------------------------------------------------------

    @abstractmethod
    def prepare_process(self) -> None:
        """Undo the settings that this process may have inherited, and that kvlab can't work with."""

    @abstractmethod
    def expanded_argv(self) -> list[str]:
        """Return the arguments of this program, with file names in place of each pattern that matches."""

    @abstractmethod
    def restart(self, env: Environment) -> NoReturn:
        """Run this Python's command line again, in place of this process."""

    @abstractmethod
    def lower_priority(self) -> None:
        """Let other processes compute first."""

    @abstractmethod
    def watch_parent(self, parent: int = 0) -> Callable[[], bool]:
        """Return a function that says whether this process has outlived this parent, or its present one."""

    @abstractmethod
    def user_name(self) -> str:
        """Return the name of the user who runs this process."""

    # -- child processes -------------------------------------------------------------------------

    @abstractmethod
    def start_python(self, arguments: Sequence[str], env: Environment, **options: Any) -> Popen[bytes]:
        """Start this Python in a new process group, which Ctrl-C doesn't reach. `options` are Popen's."""

    @abstractmethod
    def kill_group(self, process: Popen[bytes]) -> None:
        """Kill a process from `start_python`, and all that it started. Any thread may call this."""

    @abstractmethod
    def ended_from_outside(self, exit_code: int) -> str:
        """Name what ended a child, if that was a person or a lack of memory. Return "" for a crash."""

    @abstractmethod
    def ctrl_c_held_back(self) -> AbstractContextManager[None]:
        """Keep Ctrl-C from the `multiprocessing` children that start in this block, for their whole life.

        This process gets it after the block.
        """

    @abstractmethod
    def shell_command(self, words: Sequence[str]) -> str:
        """Return the line that runs this program with `shell=True`. Each word stays text."""

    @abstractmethod
    def tie_descendants(self) -> None:
        """End all descendants with this process, where `watch_parent` can't tell them that it's gone."""

    can_fork: bool

    @abstractmethod
    def fork(self) -> int:
        """Copy this process, if `can_fork`. Return the copy's ID, and 0 in the copy."""

    @abstractmethod
    def kill_fork(self, pid: int) -> None:
        """Kill a copy of this process, and wait until it's gone."""

    # -- nodes -----------------------------------------------------------------------------------

    @abstractmethod
    def start_node(
        self, arguments: Sequence[str], env: Environment, sockets: Sequence[socket.socket], log: IO[Any]
    ) -> Popen[bytes]:
        """Start this Python with copies of these sockets. Even a pause can't make it outlive this process."""

    @abstractmethod
    def become_node(self, arguments: Sequence[str]) -> list[socket.socket]:
        """Set up a process from `start_node`, and return its sockets. `arguments`: those that it added."""

    @abstractmethod
    def new_event_loop(self) -> asyncio.AbstractEventLoop:
        """Return the event loop for a node."""

    @abstractmethod
    def on_termination(self, callback: Callable[[], object]) -> None:
        """Let the running loop call this when another program asks this process to end."""

    @abstractmethod
    def pause(self, pid: int) -> None:
        """Freeze all threads of a process."""

    @abstractmethod
    def resume(self, pid: int) -> None:
        """Let a paused process go on."""

    # -- limits ----------------------------------------------------------------------------------

    @abstractmethod
    def limit_process(self, limits: Limits, traceback: IO[str] | None = None) -> None:
        """Set those limits of this process that the system has. watchdog.py enforces the others.

        If the time runs out, `traceback` gets the place of the code.
        """

    @abstractmethod
    def enforces(self, pid: int, limits: Limits) -> bool:
        """Return whether the system is known to hold this child to its limits of CPU time and memory."""

    @abstractmethod
    def cpu_seconds(self, pid: int) -> float:
        """Return how long a child has computed. Raises psutil.Error if it's gone."""

    @abstractmethod
    def end_with_traceback(self, process: Popen[bytes]) -> None:
        """End a child whose time is up. It has called `limit_process`."""

    out_of_cpu: int
    """The exit code of a child that `end_with_traceback` or its CPU limit has ended."""

    @abstractmethod
    def open_files_limit(self) -> int | None:
        """Return how many files and sockets a node may have open. None: there is no limit."""

    # -- signals ---------------------------------------------------------------------------------

    @abstractmethod
    def ending_signals(self, *, despite_nohup: bool = False) -> list[int]:
        """Return the signals that ask a program to end. The first one is Ctrl-C's."""

    @abstractmethod
    def add_signal_handler(self, number: int, callback: Callable[[], object]) -> None:
        """Let the running loop call this at each such signal."""

    timer_signals: Mapping[Clock, int]
    """The signal that each timer sends."""

    @abstractmethod
    def start_timer(self, clock: Clock, interval_s: float, handler: SignalHandler) -> Callable[[], object]:
        """Handle a signal after each interval, or never if that's 0. Return the function that stops this."""

    # -- files -----------------------------------------------------------------------------------

    @abstractmethod
    def state_home(self) -> str:
        """Return the folder in which programs keep their state. It may begin with ~."""

    @abstractmethod
    def is_own_file(self, owner: int) -> bool:
        """Return whether a file in the temporary folder with this `st_uid` belongs to this user."""

    @abstractmethod
    def replace(self, source: Path, target: Path) -> None:
        """Rename a file in one step, even if the target exists."""

    @abstractmethod
    def lock_folder(self, folder: Path, *, wait: bool) -> AbstractContextManager[None]:
        """Keep all others who lock this folder out of the block. Without `wait`, raise BlockingIOError.

        A browser and some network drives have no such locks. Then the block runs without one.
        """

    @abstractmethod
    def lock_database(self, file: BinaryIO) -> AbstractContextManager[None]:
        """Keep SQLite in other processes out of this open file. Raises BlockingIOError if it's in use."""

    @abstractmethod
    def sync(self, descriptor: int) -> None:
        """Wait until the disk itself has this open file."""

    @abstractmethod
    def sync_folder(self, folder: Path) -> None:
        """Wait until the disk itself has the names in this folder, where that's possible."""

    # -- sockets ---------------------------------------------------------------------------------

    @abstractmethod
    def socket_pair(self) -> tuple[socket.socket, socket.socket]:
        """Return two connected sockets that send at once."""

    @abstractmethod
    def probe_port(self, port: int) -> None:
        """Raise EADDRINUSE if a listener on 127.0.0.1 would share clients with another program."""

    @abstractmethod
    def port_mark(self) -> tuple[socket.socket, str]:
        """Return a new socket and an address. Bound there, it takes a port's number, but no client."""

    # -- the terminal ----------------------------------------------------------------------------

    @abstractmethod
    def single_keys(self) -> AbstractContextManager[None]:
        """Let `read_key` get each key without Enter, and don't show it."""

    @abstractmethod
    def has_input(self, stream: IO[Any], wait_s: float) -> bool:
        """Wait this long for a key, for data, or for the end of the input. Return whether it came."""

    @abstractmethod
    def read_key(self) -> bytes:
        """Read a key from the terminal, in UTF-8. One without a character begins with Escape."""

    @abstractmethod
    def discard_keys(self) -> None:
        """Drop the keys that were pressed, but not read."""

    @abstractmethod
    def prepare_textual(self) -> None:
        """Work around what Textual gets wrong when it reads keys on this system."""

    @abstractmethod
    def watch_terminal(self) -> None:
        """Send this process an ending signal once its terminal is gone."""

    @abstractmethod
    def terminal_restored(self) -> AbstractContextManager[None]:
        """Restore the terminal if this process is killed in the block, where the shell wouldn't."""

    @abstractmethod
    def suspend_job(self, terminal_released: AbstractContextManager[None]) -> bool:
        """Stop inside this context, until `fg`. Return False at once if no shell could bring us back."""

    @abstractmethod
    def terminal_lent(self) -> AbstractContextManager[None]:
        """Let Ctrl-C reach only a child in this block. Then undo the terminal modes that it has set."""

    @abstractmethod
    def run_on_terminal(
        self, module: str, arguments: Sequence[str], env: Environment, cwd: Path | None
    ) -> AbstractContextManager[TerminalProcess]:
        """Run `python -m module` with its output on a terminal of ours. Kill it after the block."""

    # -- editors ---------------------------------------------------------------------------------

    usual_editors: Sequence[str]
    """Editors to try if the user has named none, the easiest first."""

    @abstractmethod
    def split_command(self, line: str) -> list[str]:
        """Return the words of a command, such as that in $EDITOR. Raises ValueError for an open quote."""

    @abstractmethod
    async def start_program(self, words: Sequence[str]) -> asyncio.subprocess.Process:
        """Start a program from PATH, on this process's terminal."""
