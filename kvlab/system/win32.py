"""The functions of the Windows API that Python and psutil don't offer, with Microsoft's names."""

from __future__ import annotations

import ctypes
import sys
from ctypes import byref, c_size_t, c_uint64, c_void_p, sizeof
from ctypes.wintypes import BOOL, BYTE, DWORD, HANDLE, LPCWSTR, UINT, USHORT
from typing import Any, NewType

assert sys.platform == "win32"

Handle = NewType("Handle", int)

ERROR_ACCESS_DENIED = 5
ERROR_LOCK_VIOLATION = 33
ERROR_ALREADY_EXISTS = 183
ENABLE_VIRTUAL_TERMINAL_PROCESSING = 0x4
JOB_OBJECT_LIMIT_PROCESS_MEMORY = 0x100
JOB_OBJECT_LIMIT_SILENT_BREAKAWAY_OK = 0x1000
JOB_OBJECT_LIMIT_KILL_ON_JOB_CLOSE = 0x2000
JOB_OBJECT_EXTENDED_LIMIT_INFORMATION = 9
PROCESS_TERMINATE_AND_SET_QUOTA = 0x1 | 0x100
SEM_NO_ERROR_DIALOGS = 0x1 | 0x2
SIO_TCP_INITIAL_RTO = 0x98000011
TCP_INITIAL_RTO_UNSPECIFIED_RTT = 0xFFFF
TCP_INITIAL_RTO_NO_SYN_RETRANSMISSIONS = 0xFE
WT_EXECUTEINTIMERTHREAD = 0x20
WAIT_FOR_CALLBACKS = HANDLE(-1)


class _BasicLimits(ctypes.Structure):
    _fields_ = (
        ("PerProcessUserTimeLimit", c_uint64),
        ("PerJobUserTimeLimit", c_uint64),
        ("LimitFlags", DWORD),
        ("MinimumWorkingSetSize", c_size_t),
        ("MaximumWorkingSetSize", c_size_t),
        ("ActiveProcessLimit", DWORD),
        ("Affinity", c_size_t),
        ("PriorityClass", DWORD),
        ("SchedulingClass", DWORD),
    )


class _ExtendedLimits(ctypes.Structure):
    _fields_ = (
        ("BasicLimitInformation", _BasicLimits),
        ("IoInfo", c_uint64 * 6),
        ("ProcessMemoryLimit", c_size_t),
        ("JobMemoryLimit", c_size_t),
        ("PeakProcessMemoryUsed", c_size_t),
        ("PeakJobMemoryUsed", c_size_t),
    )


class _InitialRto(ctypes.Structure):
    _fields_ = (("Rtt", USHORT), ("MaxSynRetransmissions", BYTE))


def _function(library: str, name: str, result: type, *arguments: type) -> Any:
    function = getattr(ctypes.WinDLL(library, use_last_error=True), name)
    function.restype, function.argtypes = result, arguments
    return function


def _checked(result: int | None) -> Handle:
    """Return the result of a call that gives 0 for a failure. Raises OSError."""
    if not result:
        raise ctypes.WinError(ctypes.get_last_error())
    return Handle(result)


_CloseHandle = _function("kernel32", "CloseHandle", BOOL, HANDLE)
_OpenProcess = _function("kernel32", "OpenProcess", HANDLE, DWORD, BOOL, DWORD)
_CreateJobObject = _function("kernel32", "CreateJobObjectW", HANDLE, c_void_p, LPCWSTR)
_SetJobInformation = _function("kernel32", "SetInformationJobObject", BOOL, HANDLE, DWORD, c_void_p, DWORD)
_AssignProcessToJob = _function("kernel32", "AssignProcessToJobObject", BOOL, HANDLE, HANDLE)
_TerminateJobObject = _function("kernel32", "TerminateJobObject", BOOL, HANDLE, UINT)
_CreateEvent = _function("kernel32", "CreateEventW", HANDLE, c_void_p, BOOL, BOOL, LPCWSTR)
_LockFile = _function("kernel32", "LockFile", BOOL, HANDLE, DWORD, DWORD, DWORD, DWORD)
_UnlockFile = _function("kernel32", "UnlockFile", BOOL, HANDLE, DWORD, DWORD, DWORD, DWORD)
_CreateTimer = _function(
    "kernel32", "CreateTimerQueueTimer", BOOL, c_void_p, HANDLE, c_void_p, c_void_p, DWORD, DWORD, DWORD
)
_DeleteTimer = _function("kernel32", "DeleteTimerQueueTimer", BOOL, HANDLE, HANDLE, HANDLE)
_GetConsoleMode = _function("kernel32", "GetConsoleMode", BOOL, HANDLE, c_void_p)
_PeekNamedPipe = _function(
    "kernel32", "PeekNamedPipe", BOOL, HANDLE, c_void_p, DWORD, c_void_p, c_void_p, c_void_p
)
_BUFFER = c_void_p, DWORD
_WSAIoctl = _function("ws2_32", "WSAIoctl", BOOL, HANDLE, DWORD, *_BUFFER, *_BUFFER, *[c_void_p] * 3)
_SET_INTERRUPT = ctypes.cast(ctypes.pythonapi.PyErr_SetInterruptEx, c_void_p)

SetConsoleMode = _function("kernel32", "SetConsoleMode", BOOL, HANDLE, DWORD)
SetErrorMode = _function("kernel32", "SetErrorMode", UINT, UINT)


def close(handle: Handle) -> None:
    _checked(_CloseHandle(handle))


def new_job(pid: int, flags: int, memory_bytes: int = 0) -> Handle:
    """Put a process into a new job object with these limits. Its later children are in it too."""
    process = _checked(_OpenProcess(PROCESS_TERMINATE_AND_SET_QUOTA, False, pid))
    job = _checked(_CreateJobObject(None, None))
    try:
        set_job_limits(job, flags, memory_bytes)
        _checked(_AssignProcessToJob(job, process))
    except OSError:
        close(job)
        raise
    finally:
        close(process)
    return job


def set_job_limits(job: Handle, flags: int, memory_bytes: int = 0) -> None:
    limits = _ExtendedLimits(_BasicLimits(LimitFlags=flags), ProcessMemoryLimit=memory_bytes)
    _checked(_SetJobInformation(job, JOB_OBJECT_EXTENDED_LIMIT_INFORMATION, byref(limits), sizeof(limits)))


def terminate_job(job: Handle, exit_code: int) -> None:
    _checked(_TerminateJobObject(job, exit_code))


def claim_name(name: str) -> Handle | None:
    """Create a named object, which lasts until you close it or end. Return None if it exists already."""
    ctypes.set_last_error(0)
    handle = _CreateEvent(None, False, False, name)
    if ctypes.get_last_error() == ERROR_ACCESS_DENIED:  # another user's
        return None
    if ctypes.get_last_error() == ERROR_ALREADY_EXISTS:
        close(handle)
        return None
    return _checked(handle)


def lock_file(handle: int, offset: int, length: int) -> bool:
    """Lock these bytes of an open file. Return False if another handle has locked one of them."""
    locked = _LockFile(handle, offset, 0, length, 0)
    if not locked and ctypes.get_last_error() == ERROR_LOCK_VIOLATION:
        return False
    return bool(_checked(locked))


def unlock_file(handle: int, offset: int, length: int) -> None:
    _checked(_UnlockFile(handle, offset, 0, length, 0))


def start_timer(signal_number: int, interval_ms: int) -> Handle:
    """Let Python handle this signal after each interval.

    The callback is a C function of Python's that needs no GIL. A thread of our own would wait for the GIL as
    long as a regular expression backtracks.
    """
    timer = HANDLE()
    _checked(
        _CreateTimer(
            byref(timer),
            None,
            _SET_INTERRUPT,
            signal_number,
            interval_ms,
            interval_ms,
            WT_EXECUTEINTIMERTHREAD,
        )
    )
    return _checked(timer.value)


def stop_timer(timer: Handle) -> None:
    _checked(_DeleteTimer(None, timer, WAIT_FOR_CALLBACKS))


def use_fine_timers() -> None:
    """Let this process's waits end within 1 ms. By default, they end only every 15.6 ms."""
    _function("winmm", "timeBeginPeriod", UINT, UINT)(1)


def console_mode(handle: int) -> int | None:
    """Return the mode of a console. None: the handle is something else."""
    mode = DWORD()
    return mode.value if _GetConsoleMode(handle, byref(mode)) else None


def would_block(handle: int) -> bool:
    """Return whether this is an open pipe without data."""
    available = DWORD()
    return bool(_PeekNamedPipe(handle, None, 0, None, byref(available), None)) and not available.value


def connect_only_once(socket: int) -> None:
    """Let a connection to a closed port fail at once. By default, Windows tries for up to two seconds.

    Wine and Windows before version 1709 lack this. There, the connection fails as it would anyway.
    """
    setting = _InitialRto(TCP_INITIAL_RTO_UNSPECIFIED_RTT, TCP_INITIAL_RTO_NO_SYN_RETRANSMISSIONS)
    _WSAIoctl(
        socket, SIO_TCP_INITIAL_RTO, byref(setting), sizeof(setting), None, 0, byref(DWORD()), None, None
    )
