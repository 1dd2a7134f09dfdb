"""`kvlab doctor`: does kvlab work on this machine? If not, what can you do?

Where possible, a check tries the real thing: it opens a socket, or starts and pauses a child process. If a
check fails, kvlab won't work here. A warning means that something is missing or inconvenient. The doctor
changes nothing and ends only its own child. Only `--clean` removes something: the logs of clusters that are
gone.
"""

from __future__ import annotations

import errno
import json
import locale
import os
import shutil
import socket
import subprocess
import sys
import sysconfig
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import asdict, dataclass
from enum import StrEnum
from importlib import metadata
from pathlib import Path
from typing import TYPE_CHECKING

import click
from packaging.requirements import Requirement

from kvlab.cli.terminal.output import styled
from kvlab.config import NODES_MAX
from kvlab.system import OS, shell
from kvlab.system.socket_owner import kernel_tells
from kvlab.text.wrapping import wrapped
from kvlab.usercode.load_file import NEWEST_PYTHON
from kvlab.version import exact_version
from kvlab.world.log_folders import left_behind, remove
from kvlab.world.process.loopback import open_port
from kvlab.world.process.ports import FIRST_PORT, take_mark

if TYPE_CHECKING:
    import psutil

NODE_MODULE = "kvlab.world.process.node"
"""The module that a node's process runs. We find leftover nodes by this name."""

FILES_MIN, FILES_COMFORTABLE = 64, 256
MEMORY_MIN_MB, MEMORY_COMFORTABLE_MB = 200, 600  # a node needs about 40 MB, the lab 80
SHOWN_MAX = 5  # folders to name in a line
CHILD_SECONDS = 10.0  # the longest wait for a child process
PAUSE_SECONDS = 0.2  # how long a paused one must stand still


class Health(StrEnum):
    OK = "ok"
    WARNING = "warning"
    FAILED = "failed"


@dataclass(frozen=True)
class Diagnosis:
    """The result of one check in a sentence, and what to do about it."""

    check: str
    verdict: Health
    says: str
    fix: str = ""


def ok(check: str, says: str) -> Diagnosis:
    return Diagnosis(check, Health.OK, says)


def warning(check: str, says: str, fix: str) -> Diagnosis:
    return Diagnosis(check, Health.WARNING, says, fix)


def failed(check: str, says: str, fix: str) -> Diagnosis:
    return Diagnosis(check, Health.FAILED, says, fix)


# -- what is installed --------------------------------------------------------------------------


def check_python(version: tuple[int, int] = sys.version_info[:2]) -> Diagnosis:
    says = f"{version[0]}.{version[1]}, at {sys.executable}"
    if version < (3, 14):
        return failed("python", says, "use Python 3.14 or newer. With uv: `uv run --python 3.15 kvlab`")
    if version > NEWEST_PYTHON:
        newest = ".".join(map(str, NEWEST_PYTHON))
        return warning("python", f"{says}, is newer than this kvlab", f"if something fails, try {newest}")
    return ok("python", says)


def check_optimized(built_with: str | None, folder: str = sys.base_prefix) -> Diagnosis:
    """Check how Python was built. `built_with`: the options of its configure script, or None if unknown.

    Linux distributions optimize the Python in /usr in their own way. Debian's options don't show it.
    """
    if built_with is None or "--enable-optimizations" in built_with or folder == "/usr":
        return ok("optimized", "this Python was built with optimizations")
    says = "this Python was built without optimizations, so kvlab runs about a fifth slower"
    pyenv = "`PYTHON_CONFIGURE_OPTS=--enable-optimizations pyenv install --force 3.15`"
    return warning("optimized", says, f"with uv: `uv venv --python 3.15`. With pyenv: {pyenv}")


def own_requirements() -> list[str]:
    """Return the packages that kvlab needs, from its metadata. Empty if kvlab isn't installed."""
    try:
        return metadata.requires("kvlab") or []
    except metadata.PackageNotFoundError:
        return []


def installed_version(name: str) -> str | None:
    try:
        return metadata.version(name)
    except metadata.PackageNotFoundError:
        return None


def check_dependencies(
    requirements: Sequence[str], version_of: Callable[[str], str | None] = installed_version
) -> Iterator[Diagnosis]:
    """Check that each package is installed, in a version that fits."""
    if not requirements:
        says = "kvlab isn't installed, so we can't check the packages that it needs"
        yield warning("kvlab", says, "in a clone, run `make lab` or `python -m pip install -e .`")
    for requirement in map(Requirement, sorted(requirements)):
        if requirement.marker is not None and not requirement.marker.evaluate({"extra": ""}):
            continue
        name, bounds = requirement.name, requirement.specifier
        version = version_of(name)
        fix = f"run: `python -m pip install {shell.quote(f'{name}{bounds}')}`"
        problem = f"{version} doesn't fit {bounds}" if version else "not installed"
        if version and bounds.contains(version, prereleases=True):
            yield ok(name, version)
        else:
            yield failed(name, problem, fix)


def check_redis_cli(which: Callable[[str], str | None] = shutil.which) -> Diagnosis:
    if path := which("redis-cli"):
        return ok("redis-cli", path)
    fix = "Debian, Ubuntu: `sudo apt-get install redis-tools`. macOS: `brew install redis`"
    if OS.is_windows:
        fix = "Redis has none for Windows. Python's client works: `python -m pip install redis`"
    return warning("redis-cli", "not found. You only need it to talk to a node by hand", fix)


# -- what this machine allows -------------------------------------------------------------------


def check_loopback() -> Diagnosis:
    """Open a connection on 127.0.0.1 and send a byte, as the nodes do."""
    try:
        with (
            socket.create_server(("127.0.0.1", 0)) as server,
            socket.create_connection(server.getsockname(), CHILD_SECONDS) as client,
            server.accept()[0] as accepted,
        ):
            accepted.settimeout(CHILD_SECONDS)
            client.sendall(b"k")
            accepted.recv(1)
    except OSError as error:
        fix = "turn the loopback interface on (ip link set lo up), or let the sandbox allow local sockets"
        return failed("loopback", f"connections to 127.0.0.1 don't work: {error}", fix)
    return ok("loopback", "connections to 127.0.0.1 work")


def can_name_callers() -> bool:
    from kvlab.system.socket_process import psutil_tells

    return kernel_tells() or psutil_tells()


def check_other_users(refused: bool) -> Diagnosis:
    """Say whether other users of this machine can use a cluster. `refused`: the system says who connects."""
    says = "could use your clusters. Do you share this machine? Then start them with --password"
    return ok("other users", "can't use your clusters, unless they know the --password" if refused else says)


def check_child() -> Iterator[Diagnosis]:
    """Start a child process, and pause and resume another one, as the lab does with nodes."""
    python = [sys.executable, "-P", "-c"]
    try:
        subprocess.run([*python, "print(1)"], capture_output=True, check=True, timeout=CHILD_SECONDS)
    except OSError as error:
        says = f"can't start {sys.executable}: {error}"
        yield failed("child process", says, "let this user start processes")
        return
    except subprocess.SubprocessError:
        says = f"a child process didn't answer within {CHILD_SECONDS:g} s"
        yield failed("child process", says, f"try it by hand: {shell.join([*python, 'print(1)'])}")
        return
    yield ok("child process", "can be started, and answers")
    yield check_pause()


def check_pause() -> Diagnosis:
    """Pause a child that ends at its first input, and see that it ends only after it has resumed."""
    pipe = subprocess.PIPE
    with OS.start_python(
        ["-Puc", "print(); input()"], os.environ, stdin=pipe, stdout=pipe, bufsize=0
    ) as child:
        assert child.stdin is not None
        assert child.stdout is not None
        try:
            child.stdout.readline()
            OS.pause(child.pid)
            child.stdin.write(b"\n")
            stood_still = not _ends_within(child, PAUSE_SECONDS)
            OS.resume(child.pid)
            works = stood_still and _ends_within(child, CHILD_SECONDS) and child.returncode == 0
        except OSError:
            works = False
        finally:
            child.kill()
    if works:
        return ok("pause", "a process can be paused and resumed")
    fix = "find out what ends or guards processes here, such as a sandbox or a virus scanner"
    return failed("pause", "a child process couldn't be paused and resumed", fix)


def _ends_within(child: subprocess.Popen[bytes], seconds: float) -> bool:
    with suppress(subprocess.TimeoutExpired):
        child.wait(seconds)
    return child.returncode is not None


def check_open_files(limit: int | None) -> Diagnosis:
    if limit is None or limit >= FILES_COMFORTABLE:
        return ok("open files", "no limit" if limit is None else f"a process can open {limit}")
    says = f"a process can open only {limit}, and a node needs one for each peer and each client"
    return (warning if limit >= FILES_MIN else failed)("open files", says, "run: ulimit -n 1024")


def with_psutil(name: str, check: Callable[[], Diagnosis]) -> Diagnosis:
    """Run a check that imports psutil. It may be missing, or too old for this Python."""
    try:
        return check()
    except ImportError:
        return warning(name, "can't be checked without psutil", "install psutil, as shown above")


def available_memory_mb() -> int:
    import psutil

    return int(psutil.virtual_memory().available) // 1_000_000


def check_memory(available_mb: int) -> Diagnosis:
    says = f"{available_mb} MB free. Five nodes and the lab need about 300"
    fix = "close other programs, or start fewer nodes: `kvlab lab 4 --nodes 3`"
    if available_mb >= MEMORY_COMFORTABLE_MB:
        return ok("memory", says)
    return (warning if available_mb >= MEMORY_MIN_MB else failed)("memory", says, fix)


def port_is_free(port: int) -> bool:
    """Return whether a new node can have the port. Raises OSError if sockets aren't allowed at all."""
    if (mark := take_mark(port)) is None:
        return False
    try:
        with mark:
            open_port(port).close()
    except OSError as error:
        if error.errno != errno.EADDRINUSE:
            raise
        return False
    return True


def check_ports(first: int = FIRST_PORT, count: int = NODES_MAX) -> Diagnosis:
    """Check the ports that the lessons use."""
    what = f"{first} to {first + count - 1}"
    try:
        taken = [str(port) for port in range(first, first + count) if not port_is_free(port)]
    except OSError as error:
        says = f"can't use {what} on 127.0.0.1: {error}"
        return failed("ports", says, "let the sandbox allow local sockets")
    if not taken:
        return ok("ports", f"{what} are free")
    fix = "leave out --port, and kvlab finds free ones. Or choose others: `kvlab up 4 --port 7101`"
    return warning("ports", f"{', '.join(taken)} in use, maybe by another cluster", fix)


# -- the terminal -------------------------------------------------------------------------------


def check_terminal(is_terminal: bool, columns: int, lines: int) -> Diagnosis:
    if not is_terminal:
        return ok("terminal", "the output doesn't go to a terminal. Only the lab needs one")
    size, fix = f"{columns}x{lines}", "make the window 80x24 or larger"
    if columns >= 80 and lines >= 24:
        remedy = "open a new one" if OS.is_windows else "type: reset"
        return ok("terminal", f"{size}. If a killed lab has left it in a mess, {remedy}")
    if columns >= 60 and lines >= 20:
        return warning("terminal", f"{size} is small for the lab", fix)
    return warning("terminal", f"{size} is too small for the lab, which needs 60x20", fix)


def check_colors(is_terminal: bool, env: Mapping[str, str]) -> Diagnosis:
    if env.get("NO_COLOR"):
        return ok("colors", "off, because NO_COLOR is set")
    if not is_terminal:
        return ok("colors", "off, because the output isn't a terminal")
    if OS.is_windows and "TERM" not in env:
        if "WT_SESSION" in env:
            return ok("colors", "16 million")
        says = "this may be the old console of Windows, which lacks some of the lab's symbols"
        return warning("colors", says, "if the lab looks wrong, use Windows Terminal, or `kvlab lab --ascii`")
    term, fix = env.get("TERM", ""), f"run: {shell.set_variable('TERM', 'xterm-256color')}"
    if term in ("", "dumb"):
        return warning("colors", f"TERM is {term or 'not set'}", fix)
    if env.get("COLORTERM") in ("truecolor", "24bit"):
        return ok("colors", "16 million")
    if "256" in term:
        return ok("colors", "256")
    return warning("colors", f"TERM is {term}, so there may be only 16", fix)


def check_utf8(encoding: str) -> Diagnosis:
    if encoding.lower().replace("-", "") == "utf8":
        return ok("utf-8", "all characters can be printed")
    says = f"the output is {encoding}, so the lab can't draw its lines"
    setting = ("PYTHONIOENCODING", "utf-8") if OS.is_windows else ("LC_ALL", "C.UTF-8")
    return warning("utf-8", says, f"run: {shell.set_variable(*setting)}")


# -- leftovers ----------------------------------------------------------------------------------


def node_processes() -> list[psutil.Process]:
    """Find this user's node processes."""
    import psutil

    mine = psutil.Process().username()
    running = psutil.process_iter(["cmdline", "username"])  # None for what another user hides
    return [
        one for one in running if one.info["username"] == mine and NODE_MODULE in (one.info["cmdline"] or ())
    ]


def is_orphan(process: psutil.Process) -> bool:
    """Return whether the program that started this node is gone. If so, its parent isn't Python any more."""
    import psutil

    try:
        parent = process.parent()
        command = parent.cmdline() if parent else []
    except psutil.NoSuchProcess:
        return False  # one of them has just ended
    except psutil.AccessDenied:
        return True  # the parent belongs to another user, so it didn't start this node
    return not command or "python" not in Path(command[0]).name.lower()


def check_leftovers() -> Diagnosis:
    """Find nodes without a cluster. A node should end with the program that started it, even after
    SIGKILL."""
    nodes = node_processes()
    orphans = [str(node.pid) for node in nodes if is_orphan(node)]
    if orphans:
        pids = " ".join(orphans)
        says = f"these node processes have lost their cluster: {pids}"
        listed = ",".join(orphans) if OS.is_windows else pids
        look, end = ("Get-Process -Id", "Stop-Process -Id") if OS.is_windows else ("ps", "kill")
        return warning("leftovers", says, f"look at them ({look} {listed}), then end them: {end} {listed}")
    if nodes:
        return ok("leftovers", f"none. A running cluster has {len(nodes)} node{'s'[: len(nodes) > 1]}")
    return ok("leftovers", "none")


def check_logs() -> Diagnosis:
    """Find logs of clusters that are gone. They stay after a SIGKILL, or if a node died by itself."""
    folders = left_behind()
    if not folders:
        return ok("old logs", "none")
    shown = [str(folder) for folder in folders[:SHOWN_MAX]]
    more = f" and {len(folders) - len(shown)} more" if len(folders) > len(shown) else ""
    says = f"logs of clusters that are gone: {' '.join(shown)}{more}"
    return warning("old logs", says, "read them if you like, then remove them with `kvlab doctor --clean`")


def clean() -> Iterator[str]:
    """Remove the folders that `check_logs` finds. Yields a line about each one."""
    folders = left_behind()
    for folder in folders:
        try:
            remove(folder)
            yield f"removed {folder}"
        except OSError as error:
            yield f"can't remove {folder}: {error}"
    if not folders:
        yield "There are no old logs to remove."


# -- all of it ----------------------------------------------------------------------------------


def examine() -> Iterator[Diagnosis]:
    """Run all checks, in the order in which you would fix things."""
    is_terminal = sys.stdout.isatty()
    size = shutil.get_terminal_size()
    yield check_python()
    yield check_optimized(sysconfig.get_config_var("CONFIG_ARGS"))
    yield from check_dependencies(own_requirements())
    yield check_loopback()
    yield with_psutil("other users", lambda: check_other_users(can_name_callers()))
    yield from check_child()
    yield check_open_files(OS.open_files_limit())
    yield with_psutil("memory", lambda: check_memory(available_memory_mb()))
    yield check_ports()
    yield with_psutil("leftovers", check_leftovers)
    yield with_psutil("old logs", check_logs)
    yield check_terminal(is_terminal, size.columns, size.lines)
    yield check_colors(is_terminal, os.environ)
    yield check_utf8(sys.stdout.encoding or locale.getencoding())
    yield check_redis_cli()


def verdict(findings: Iterable[Diagnosis]) -> Health:
    """Return the worst verdict."""
    order = list(Health)
    return max((finding.verdict for finding in findings), key=order.index, default=Health.OK)


COLORS = {Health.OK: "green", Health.WARNING: "yellow", Health.FAILED: "red"}

_NEXT = "Next: `kvlab lab 1` opens the lab, and `kvlab init --small ~/kv` makes a workspace for your code"
SUMMARIES = {
    Health.OK: f"kvlab works on this machine. {_NEXT}",
    Health.WARNING: f"kvlab works on this machine. The warnings can wait. {_NEXT}",
    Health.FAILED: "kvlab doesn't work here yet. Fix what failed, and run `kvlab doctor` again.",
}


def print_findings(findings: Iterable[Diagnosis]) -> None:
    for finding in findings:
        said = wrapped(finding.says, f"{finding.verdict:7}  {finding.check:15}  ")
        mark = len(finding.verdict)
        click.echo(styled(said[:mark], fg=COLORS[finding.verdict]) + said[mark:])
        if finding.fix:
            click.echo(wrapped(finding.fix, f"{'':26} -> "))


@click.command("doctor", short_help="Check whether kvlab works on this machine.")
@click.option("--json", "as_json", is_flag=True, help="Print the results as JSON.")
@click.option(
    "--clean", "cleaning", is_flag=True, help="Only remove the logs that stopped clusters left behind."
)
def doctor_command(as_json: bool, cleaning: bool) -> None:
    """Check whether kvlab works on this machine, and explain how to fix any problem.

    If your terminal is garbled after the lab was killed, type `reset` and press Enter. That works even if you
    can't see what you type. On Windows, open a new terminal.

    Exit code: 0 unless a check fails. A warning isn't a failure.
    """
    if cleaning:
        if as_json:
            raise click.UsageError("--clean and --json don't go together. Choose one")
        for line in clean():
            click.echo(wrapped(line))
        return
    findings = list(examine())
    worst = verdict(findings)
    if as_json:
        report = {
            "kvlab": exact_version(),
            "verdict": worst,
            "findings": [asdict(finding) for finding in findings],
        }
        click.echo(json.dumps(report, indent=2))
    else:
        print_findings(findings)
        click.echo(f"\n{wrapped(SUMMARIES[worst])}")
    if worst is Health.FAILED:
        raise SystemExit(1)
