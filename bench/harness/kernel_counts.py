"""Counts the system calls and wakeups of running processes in the kernel, which hardly slows them down."""
from __future__ import annotations

import os
import re
import signal
import subprocess
from collections import Counter
from collections.abc import Iterable
from pathlib import Path

from processes import die_with_parent

STOP_WITHIN_S = 30
EAGAIN = 11
READS = ("read", "readv", "recvfrom", "recvmsg")
FLUSHES = ("fdatasync", "fsync")
# Closing a tracepoint takes the kernel tens of milliseconds, so only these calls have one.
CALLS = (*READS, *FLUSHES, "write", "writev", "sendto", "sendmsg", "pwrite64", "pwritev", "pwritev2", "epoll_wait", "epoll_pwait",
         "epoll_pwait2", "epoll_ctl", "futex", "clock_nanosleep", "timerfd_settime", "madvise")
_ALL = "raw_syscalls:sys_enter"


def wakeups(pids: Iterable[int]) -> Counter[str]:
    """How often threads have blocked and been woken since their start, by their name."""
    counts: Counter[str] = Counter()
    for pid in pids:
        for thread in Path(f"/proc/{pid}/task").iterdir():
            try:
                status = dict(line.split(":\t", 1) for line in (thread / "status").read_text().splitlines() if ":\t" in line)
            except OSError:  # the thread has ended
                continue
            counts["main" if thread.name == str(pid) else status["Name"]] += int(status["voluntary_ctxt_switches"])
    return counts


def _known_calls() -> list[str]:
    """Those of CALLS that this kernel has. Empty if perf is missing or may not use tracepoints."""
    try:
        listed = subprocess.run(["perf", "list", "--raw-dump", "tracepoint"], capture_output=True, text=True, check=False)
    except OSError:
        return []
    events = set(listed.stdout.split())
    return [call for call in CALLS if f"syscalls:sys_enter_{call}" in events]


class SystemCalls:
    """`perf stat`, attached to the processes. It counts between enable() and disable()."""

    def __init__(self, pids: Iterable[int]) -> None:
        """Raises OSError if perf cannot count system calls."""
        calls = _known_calls()
        if not calls:
            raise OSError("perf finds no tracepoints of system calls: they need perf and root")
        events = ["-e", ",".join([_ALL, *(f"syscalls:sys_enter_{call}" for call in calls)])]
        for call in READS:
            events += ["-e", f"syscalls:sys_exit_{call}", "--filter", f"ret == -{EAGAIN}"]
        # perf takes commands on its standard input, and confirms them on its standard output.
        self._perf = subprocess.Popen(
            ["perf", "stat", "-x,", "--delay=-1", "--control=fd:0,1", *events, "-p", ",".join(map(str, pids))],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE, start_new_session=True,
            preexec_fn=die_with_parent)
        self.disable()  # waits until perf is attached

    def _tell(self, command: bytes) -> None:
        assert self._perf.stdin and self._perf.stdout
        os.write(self._perf.stdin.fileno(), command + b"\n")
        if not os.read(self._perf.stdout.fileno(), 64):
            raise OSError(f"perf stat failed: {self._perf.communicate()[1].decode().strip()[-200:]}")

    def enable(self) -> None:
        self._tell(b"enable")

    def disable(self) -> None:
        self._tell(b"disable")

    def finish(self) -> tuple[Counter[str], int]:
        """Ends perf. Returns the calls by name, with "other" for those not in CALLS, and the reads that found no data."""
        self._perf.send_signal(signal.SIGINT)
        text = self._perf.communicate(timeout=STOP_WITHIN_S)[1].decode()
        events = {event: int(count) for count, event in re.findall(r"^(\d+),,([\w:]+),", text, re.M)}
        if _ALL not in events:
            raise ValueError(f"perf stat counted nothing: {text.strip()[-200:]}")
        calls = Counter({call: events.get(f"syscalls:sys_enter_{call}", 0) for call in CALLS})
        calls["other"] = events[_ALL] - calls.total()
        return calls, sum(events.get(f"syscalls:sys_exit_{call}", 0) for call in READS)
