"""Server processes of the benchmark. They write logs, run on given cores, and always end with the harness."""
from __future__ import annotations

import contextlib
import ctypes
import functools
import os
import resource
import signal
import socket
import subprocess
import time
from collections.abc import Callable, Iterator
from pathlib import Path

NICE = -10  # of servers and generator, if allowed; reduces the influence of other processes
STOP_S = 10
DESCRIPTORS = 65536  # wanted limit of file descriptors


class StartFailed(Exception):
    """A server did not start; the message has the end of its log."""


@functools.cache
def may_be_nice() -> bool:
    """Being root is not enough: a container may lack CAP_SYS_NICE."""
    before = os.getpriority(os.PRIO_PROCESS, 0)
    try:
        os.setpriority(os.PRIO_PROCESS, 0, NICE)
    except PermissionError:
        return False
    os.setpriority(os.PRIO_PROCESS, 0, before)
    return True


_PR_SET_PDEATHSIG = 1
_libc = ctypes.CDLL(None, use_errno=True)
_harness = os.getpid()


def die_with_parent() -> None:
    """For preexec_fn: the kernel kills the child when the harness ends for any reason."""
    if _libc.prctl(_PR_SET_PDEATHSIG, signal.SIGKILL, 0, 0, 0) != 0:
        raise OSError(ctypes.get_errno(), "prctl")
    if os.getppid() != _harness:  # the harness has already ended
        os._exit(1)


@contextlib.contextmanager
def placed(cpus: set[int] | None) -> Iterator[None]:
    """Processes that are started in this context run on these cores (None: all), with priority NICE."""
    before = os.sched_getaffinity(0)
    if cpus:
        os.sched_setaffinity(0, cpus)
    if may_be_nice():
        os.setpriority(os.PRIO_PROCESS, 0, NICE)
    try:
        yield
    finally:
        os.sched_setaffinity(0, before)
        if may_be_nice():
            os.setpriority(os.PRIO_PROCESS, 0, 0)


def raise_descriptor_limit() -> None:
    """Raises the limit for all processes started later: 10,000 connections need a descriptor at both ends."""
    _, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    for most in (max(hard, DESCRIPTORS), hard):
        try:
            resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
            return
        except ValueError:  # only root may raise the hard limit
            continue


def is_alive(pid: int) -> bool:
    """True if the process runs. A zombie does not."""
    try:
        return Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[0] not in "ZX"
    except OSError:
        return False


def free_ports(count: int) -> list[int]:
    """Free ports of the loopback interface, below the range of ephemeral ports."""
    ports: list[int] = []
    port = 30000 + os.getpid() % 12 * 200  # above those of the end-to-end tests
    while len(ports) < count:
        port += 1
        with socket.socket() as probe:
            probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            try:
                probe.bind(("127.0.0.1", port))
            except OSError:
                continue
        ports.append(port)
    return ports


class Process:
    """A server process. Its output goes to folder/name.log."""

    def __init__(self, name: str, command: list[str], folder: Path) -> None:
        self.name = name
        self._command, self._folder = command, folder
        self.log = folder / f"{name}.log"
        with self.log.open("ab") as log:
            self._process = subprocess.Popen(
                command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, cwd=folder, start_new_session=True,
                preexec_fn=die_with_parent)

    def restarted(self) -> Process:
        """Starts the same command again, after the process has ended."""
        return Process(self.name, self._command, self._folder)

    def kill(self) -> None:
        self._process.kill()
        self._process.wait(STOP_S)

    @property
    def pid(self) -> int:
        return self._process.pid

    @property
    def alive(self) -> bool:
        return self._process.poll() is None

    @property
    def exit_code(self) -> int | None:
        """None while the process runs; the negative number of the signal that ended it."""
        return self._process.poll()

    def stop(self) -> None:
        """SIGTERM to the process and its children, then SIGKILL."""
        for number in (signal.SIGTERM, signal.SIGKILL):
            if not self.alive:
                return
            try:
                os.killpg(self.pid, number)
                self._process.wait(STOP_S)
            except ProcessLookupError:
                pass
            except subprocess.TimeoutExpired:
                continue

    def wait_until(self, ready: Callable[[], bool], what: str, seconds: float = 20) -> None:
        """Waits until ready() is true. Raises StartFailed if the process ends, or after `seconds`."""
        end = time.monotonic() + seconds
        while not ready():
            if not self.alive or time.monotonic() > end:
                tail = "\n".join(self.log.read_text(errors="replace").splitlines()[-12:])
                raise StartFailed(f"{self.name}: not {what} within {seconds:.0f} s. Its log ends with:\n{tail}")
            time.sleep(0.02)


def accepts(port: int) -> bool:
    """True if a server listens at this port of the loopback interface."""
    with socket.socket() as probe:
        probe.settimeout(1)
        return probe.connect_ex(("127.0.0.1", port)) == 0


class Running:
    """Running servers: `urls` for clients, one per node, and `pids` of all processes. For inkmesh also the mesh ports, the
    gossip ports and the number of homes of a channel."""

    link_ports: list[int] = []
    gossip_ports: list[int] = []
    homes: int | None = None
    copies = 0  # of a stroke on disks, for servers without homes

    def __init__(self, urls: list[str], processes: list[Process]) -> None:
        self.urls = urls
        self.processes = processes

    @property
    def pids(self) -> dict[str, int]:
        return {process.name: process.pid for process in self.processes}

    def stop(self) -> None:
        for process in self.processes:
            process.stop()

    def kill(self) -> None:
        """Faster than stop(), for servers whose stores are not needed."""
        for process in self.processes:
            process.kill()
