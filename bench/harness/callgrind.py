"""Counts the instructions and calls of running processes with callgrind, between two points in time."""
from __future__ import annotations

import re
import subprocess
from collections import Counter
from collections.abc import Iterable
from dataclasses import dataclass, field
from pathlib import Path

COMMAND_WITHIN_S = 30
# The functions whose calls are counted, by kind. Calls that the compiler has inlined are invisible.
KINDS = {
    "allocations": re.compile(r"operator new|(malloc|calloc|realloc|mallocx|aligned_alloc|posix_memalign|memalign)$"),
    "hashes": re.compile(r"std::_Hash_bytes\(|inkmesh::channel_hash\("),
    "comparisons": re.compile(r"(__)?(memcmp|memcmpeq|bcmp|strcmp|strncmp)(_\w+)?$"),
}
_NAME = re.compile(r"(c?fn)=\((\d+)\)(?: (.*))?")


@dataclass
class Profile:
    instructions: Counter[str] = field(default_factory=Counter)  # by the name of the thread
    calls: Counter[str] = field(default_factory=Counter)  # by the keys of KINDS


def command(folder: Path) -> list[str]:
    """The prefix of a command line. The process starts without instrumentation, which is several times faster."""
    return ["valgrind", "--tool=callgrind", "--instr-atstart=no", "--separate-threads=yes", "--separate-recs=1",
            "--fair-sched=yes", f"--callgrind-out-file={folder}/callgrind.%p"]


def tell(pids: Iterable[int], *words: str) -> list[str]:
    """Sends a monitor command to all processes at once, and returns their answers."""
    calls = [subprocess.Popen(["vgdb", f"--pid={pid}", *words], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True) for pid in pids]
    answers = [call.communicate(timeout=COMMAND_WITHIN_S)[0] for call in calls]
    for call, answer in zip(calls, answers):
        if call.returncode != 0:
            raise OSError(f"vgdb {' '.join(words)} failed: {answer.strip()[-200:]}")
    return answers


def _thread_names(pid: int) -> dict[int, str]:
    """The names of the threads, by valgrind's numbers."""
    threads = re.findall(r"^Thread (\d+): .*\(lwpid (\d+)\)", tell([pid], "v.info", "scheduler")[0], re.M)
    return {int(number): "main" if int(tid) == pid else Path(f"/proc/{pid}/task/{tid}/comm").read_text().strip()
            for number, tid in threads}


def _kind(function: str) -> str | None:
    return next((kind for kind, pattern in KINDS.items() if pattern.match(function.partition("@")[0])), None)


def _add(dump: Path, thread: str, profile: Profile) -> None:
    """A call within a kind, such as from operator new to malloc, is not counted again."""
    kinds: dict[str, str | None] = {}  # by the number of the function; a dump has each name only once
    current: dict[str, str | None] = {"fn": None, "cfn": None}  # the kinds of the caller and of the callee
    for line in dump.read_text(errors="replace").splitlines():
        if named := _NAME.match(line):
            role, number, name = named.groups()
            if name:
                kinds[number] = _kind(name)
            current[role] = kinds[number]
        elif line.startswith("calls=") and (kind := current["cfn"]) and kind != current["fn"]:
            profile.calls[kind] += int(line.removeprefix("calls=").split()[0])
        elif line.startswith("totals:"):
            profile.instructions[thread] += int(line.split()[1])


def read(pids: Iterable[int], folder: Path) -> Profile:
    """The sum of the first dump of each process. The processes must still run, because /proc has their threads' names."""
    profile = Profile(calls=Counter(dict.fromkeys(KINDS, 0)))
    for pid in pids:
        names = _thread_names(pid)
        for dump in folder.glob(f"callgrind.{pid}.1-*"):
            _add(dump, names.get(int(dump.name.rpartition("-")[2]), "ended"), profile)
    if not profile.instructions.total():
        raise ValueError(f"callgrind wrote no counts into {folder}")
    return profile
