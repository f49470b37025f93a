"""Limits the damage that an exploited decoder or runtime can do.

See landlock(7) and seccomp_rule_add(3) for the interfaces and their constants.
"""

import ctypes
import errno
import os
import resource
import struct
import sys
import termios
from contextlib import suppress
from pathlib import Path

import gradmill

_MEMORY_BYTES = 4 << 30
_PR_SET_NO_NEW_PRIVS = 38

_LANDLOCK_CREATE_RULESET, _LANDLOCK_ADD_RULE, _LANDLOCK_RESTRICT_SELF = 444, 445, 446
_LANDLOCK_RULE_PATH_BENEATH = 1
_READ_FILE, _READ_DIRECTORY = 1 << 2, 1 << 3
_ALL_ACCESS = (1 << 13) - 1  # The rights of Landlock's first version. seccomp covers later ones.
_SYSTEM_PATHS = """
    /lib /lib64 /usr/lib /usr/lib64 /usr/local/lib /etc/ld.so.cache /dev/urandom
    /usr/share/zoneinfo
    /proc/cpuinfo /proc/self /sys/bus/pci/devices /sys/class/drm /sys/devices
"""

_SCMP_ACT_ALLOW, _SCMP_ACT_ERRNO, _SCMP_CMP_MASKED_EQ = 0x7FFF0000, 0x00050000, 7
_CLONE_THREAD = 0x10000
_ALL_BITS = (1 << 64) - 1
_ALLOWED_CALLS = """
    access faccessat faccessat2 fstat getcwd getdents64 lstat newfstatat readlink readlinkat stat
    statx close dup lseek poll ppoll pread64 read readv recvfrom recvmsg sendto write writev
    brk madvise mmap mprotect mremap munmap
    exit exit_group futex restart_syscall rseq rt_sigaction rt_sigprocmask rt_sigreturn
    sched_getaffinity sched_yield set_robust_list sigaltstack arch_prctl
    clock_getres clock_gettime clock_nanosleep gettimeofday nanosleep
    getcpu getegid geteuid getgid getpid getrandom getrusage gettid getuid sysinfo uname
"""

_libc = ctypes.CDLL(None, use_errno=True)


def confine(memory_bytes: int = _MEMORY_BYTES) -> list[str]:
    """Restrict this process for good, and return the mechanisms that the system supports.

    Call it before starting any thread: only later threads inherit the restrictions.
    """
    sys.dont_write_bytecode = True
    _limit_resources(memory_bytes)
    _check(_libc.prctl(_PR_SET_NO_NEW_PRIVS, *map(ctypes.c_ulong, (1, 0, 0, 0))))
    applied = ["limits"]
    for name, restrict in ("landlock", _restrict_files), ("seccomp", _restrict_system_calls):
        with suppress(OSError):
            restrict()
            applied.append(name)
    return applied


def _limit_resources(memory_bytes: int) -> None:
    for kind, limit in (resource.RLIMIT_DATA, memory_bytes), (resource.RLIMIT_CORE, 0):
        current, _ = resource.getrlimit(kind)
        lowest = limit if current == resource.RLIM_INFINITY else min(limit, current)
        resource.setrlimit(kind, (lowest, lowest))
    # When memory runs out, the kernel should kill a worker rather than its parent.
    with suppress(OSError):
        Path("/proc/self/oom_score_adj").write_text("1000")


def _restrict_files() -> None:
    """Allow only the reading of Python modules, libraries, time zones and hardware information."""
    readable = [
        *sys.path,
        *gradmill.__path__,
        os.path.join(sys.base_prefix, "lib"),
        *os.environ.get("LD_LIBRARY_PATH", "").split(":"),
        *_SYSTEM_PATHS.split(),
    ]
    handled = struct.pack("=Q", _ALL_ACCESS)
    ruleset = _system_call(_LANDLOCK_CREATE_RULESET, handled, len(handled), 0)
    try:
        for path in filter(os.path.exists, readable):
            access = _READ_FILE | (_READ_DIRECTORY if os.path.isdir(path) else 0)
            descriptor = os.open(path, os.O_PATH)
            rule = struct.pack("=Qi", access, descriptor)
            _system_call(_LANDLOCK_ADD_RULE, ruleset, _LANDLOCK_RULE_PATH_BENEATH, rule, 0)
            os.close(descriptor)
        _system_call(_LANDLOCK_RESTRICT_SELF, ruleset, 0)
    finally:
        os.close(ruleset)


def _restrict_system_calls() -> None:
    """Allow computing, but no new sockets, processes or files, and no signals to others."""
    seccomp = ctypes.CDLL("libseccomp.so.2", use_errno=True)
    seccomp.seccomp_init.restype = ctypes.c_void_p
    # ENOSYS makes the C library fall back from newer calls, such as clone3, to the listed ones.
    rules = ctypes.c_void_p(seccomp.seccomp_init(_SCMP_ACT_ERRNO | errno.ENOSYS))

    def allow(
        name: str, argument: int | None = None, mask: int = _ALL_BITS, value: int = 0
    ) -> None:
        number = seccomp.seccomp_syscall_resolve_name(name.encode())
        if number < 0:  # This architecture has no such call.
            return
        condition = struct.pack("=IIQQ", argument or 0, _SCMP_CMP_MASKED_EQ, mask, value)
        count = 0 if argument is None else 1
        _check(seccomp.seccomp_rule_add_array(rules, _SCMP_ACT_ALLOW, number, count, condition))

    try:
        for name in _ALLOWED_CALLS.split():
            allow(name)
        allow("openat", argument=2, mask=os.O_ACCMODE | os.O_CREAT | os.O_TRUNC, value=os.O_RDONLY)
        allow("clone", argument=0, mask=_CLONE_THREAD, value=_CLONE_THREAD)
        allow("tgkill", argument=0, value=os.getpid())  # For abort().
        allow("prlimit64", argument=2, value=0)  # Without a new limit.
        allow("fcntl", argument=1, mask=_ALL_BITS ^ 3, value=0)  # F_DUPFD to F_GETFL.
        allow("ioctl", argument=1, value=termios.FIOCLEX)
        _check(seccomp.seccomp_load(rules))
    finally:
        seccomp.seccomp_release(rules)


def _system_call(*arguments: int | bytes) -> int:
    return _check(
        _libc.syscall(*(ctypes.c_long(a) if isinstance(a, int) else a for a in arguments))
    )


def _check(result: int) -> int:
    if result < 0:
        raise OSError(ctypes.get_errno(), "cannot confine the worker")
    return result
