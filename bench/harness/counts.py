"""Counts the work for one stroke of the main workload, summed over its three nodes.

Each contestant runs twice: at the full load with the kernel's counters, and at a low load under callgrind.
"""
from __future__ import annotations

import shutil
import subprocess
import time
from collections import Counter
from collections.abc import Callable, Mapping
from dataclasses import dataclass, replace
from html import escape
from pathlib import Path
from typing import Any

import callgrind
import disk
import kernel_counts
import load
import traffic
from processes import Running, StartFailed, placed
from servers import Servers, metric_sum
from summary import number

NAME = "counts"
TITLE = "Instructions, allocations, system calls and more for one stroke of mesh"
NODES = 3
PEOPLE = 3  # in each drawing
RATE = 5  # strokes a second of each person
RUN_WITHIN_S = 240
SECONDS = 15  # of the window at the full load; three times the longest time between two checkpoints
SHORT_SECONDS = 5  # the same with --short, and for the floor, which has no periodic work
SMALLEST = 0.002  # the tables leave out parts that are a smaller share of their count for every contestant

Counts = dict[str, float]  # for one stroke. "A: B" is the part B of the count A


@dataclass(frozen=True)
class Load:
    drawings: int
    warm: float  # seconds before the window
    seconds: float

    @property
    def strokes_per_s(self) -> int:
        return self.drawings * PEOPLE * RATE


FULL_LOAD = Load(drawings=300, warm=1.5, seconds=SECONDS)
# Fewer drawings, and not slower people: the periodic work for a drawing is then shared by as many strokes as at the full load.
CALLGRIND_LOAD = Load(drawings=6, warm=3, seconds=10)


def _draw(tools: Path, servers: Servers, running: Running, folder: Path, wanted: Load,
          steps: Mapping[str, Callable[[], object]]) -> dict[str, Any]:
    """Runs the load generator, and returns its figures. Raises ValueError if the run is not valid."""
    options = ["--seconds", str(wanted.seconds), "--warm", str(wanted.warm), "--stores", str(folder), "--straggle", "30",
               *(["--acks"] if servers.acks else []), *traffic.options(running),
               "mesh", "--drawings", str(wanted.drawings), "--people", str(PEOPLE), "--rate", str(RATE)]
    result = load.run([str(tools / "bench_load"), "--dialect", servers.dialect], running, options, None,
                      RUN_WITHIN_S + wanted.seconds, steps=steps)
    if not result["ok"]:
        raise ValueError("; ".join(result["failures"]))
    disk.compare_with_data(result, running)
    return result["figures"]


def _parts(name: str, parts: Mapping[str, int]) -> dict[str, int]:
    return {name: sum(parts.values()), **{f"{name}: {part}": count for part, count in parts.items()}}


class _NodeCounters:
    """The growth of the nodes' own counters between begin() and end(). The floor has none."""

    METRICS = {"frames between nodes": "peer_frames_sent_total", "turns of the loop": "loop_turns_total"}

    def __init__(self, running: Running) -> None:
        self._urls = [] if running.homes is None else running.urls
        self.counts: Counter[str] = Counter()

    def _sample(self) -> dict[str, int]:
        return {name: metric_sum(self._urls, metric) for name, metric in self.METRICS.items()} if self._urls else {}

    def begin(self) -> None:
        self.counts.subtract(self._sample())

    def end(self) -> None:
        self.counts.update(self._sample())


def _at_full_load(tools: Path, servers: Servers, running: Running, folder: Path, wanted: Load, notes: list[str]) -> Counts:
    pids = list(running.pids.values())
    counters = _NodeCounters(running)
    wakeups: Counter[str] = Counter()
    try:
        perf = kernel_counts.SystemCalls(pids)
    except OSError as failed:
        perf = None
        notes.append(f"System calls and flushes are not counted: {failed}")

    def begin() -> None:
        counters.begin()
        wakeups.subtract(kernel_counts.wakeups(pids))
        if perf:
            perf.enable()

    def end() -> None:
        counters.end()
        wakeups.update(kernel_counts.wakeups(pids))
        if perf:
            perf.disable()

    totals: dict[str, int] = {}
    try:
        figures = _draw(tools, servers, running, folder, wanted, {"begin": begin, "end": end})
    finally:
        if perf:
            calls, failed_reads = perf.finish()
            totals = {**_parts("system calls", calls), "reads that find no data": failed_reads,
                      "flushes": sum(calls[call] for call in kernel_counts.FLUSHES)}
    totals |= {**_parts("wakeups", wakeups), **counters.counts}
    if not figures["written_by_device"]:
        notes.append(disk.NO_DEVICE)
    return {**{name: count / figures["strokes"] for name, count in totals.items()},
            "bytes between nodes": figures["link_bytes_per_stroke"],
            **({"bytes to the disk": figures["written_bytes_per_stroke"]} if "written_to_data" in figures else {})}


def _under_callgrind(tools: Path, servers: Servers, running: Running, folder: Path, wanted: Load, _notes: list[str]) -> Counts:
    pids = list(running.pids.values())
    counters = _NodeCounters(running)

    def window() -> None:
        """Both ends have the same steps, so they are equally late. The load continues until after the second end."""
        end = time.monotonic() + wanted.seconds
        counters.begin()
        callgrind.tell(pids, "zero")
        time.sleep(max(0, end - time.monotonic()))
        counters.end()
        callgrind.tell(pids, "dump")

    # With instrumentation the code is translated again, which must happen during the warm-up.
    _draw(tools, servers, running, folder, replace(wanted, seconds=wanted.seconds + 1),
          {"ready": lambda: callgrind.tell(pids, "instrumentation", "on"), "begin": window})
    profile = callgrind.read(pids, folder)
    totals = {**_parts("instructions", profile.instructions), "allocations": profile.calls["allocations"],
              **_parts("lookups by name", {kind: profile.calls[kind] for kind in ("hashes", "comparisons")}), **counters.counts}
    return {name: count / (wanted.strokes_per_s * wanted.seconds) for name, count in totals.items()}


def run(tools: Path, contestants: list[Servers], folder: Path, seconds: float, keep: bool) -> dict[str, Any]:
    """`seconds`: the window of inkmesh at the full load. `keep`: leave the stores, logs and callgrind's files in `folder`."""
    groups: list[dict[str, Any]] = [
        {"title": f"under callgrind, {CALLGRIND_LOAD.strokes_per_s} strokes/s", "counts": {}},
        {"title": f"at the full load, {FULL_LOAD.strokes_per_s:,} strokes/s", "counts": {}}]
    failures: list[str] = []
    notes: list[str] = []
    for servers in contestants:
        print(f"[{servers.name}] ", end="", flush=True)
        full_load = replace(FULL_LOAD, seconds=seconds if servers.configurable else min(seconds, SHORT_SECONDS))
        for group, count, wanted in zip(groups, (_under_callgrind, _at_full_load), (CALLGRIND_LOAD, full_load)):
            own = folder / f"{servers.name}-{wanted.drawings}"
            disk.make_empty(own)
            try:
                with placed(None):
                    running = servers.start(NODES, own, under=callgrind.command(own) if count is _under_callgrind else [])
                try:
                    group["counts"][servers.name] = count(tools, servers, running, own, wanted, notes)
                finally:
                    running.kill()
            except (StartFailed, OSError, ValueError, subprocess.SubprocessError) as failed:
                failures.append(f"{servers.name}, {group['title']}: {failed}")
            if not keep:
                shutil.rmtree(own, ignore_errors=True)
    return {"groups": groups, "notes": list(dict.fromkeys(notes)), "failures": failures}


def _rows(group: dict[str, Any]) -> list[tuple[str, bool, list[str]]]:
    """For each row: its label, whether it is a part of the row above, and the count of each contestant."""
    columns: list[Counts] = list(group["counts"].values())
    names = list(dict.fromkeys(name for column in columns for name in column))

    def largest(name: str) -> float:
        return max(column.get(name, 0) for column in columns)

    rows = []
    for whole in (name for name in names if ": " not in name):
        parts = [name for name in names if name.startswith(f"{whole}: ")
                 and any(column.get(name, 0) > SMALLEST * column.get(whole, 0) for column in columns)]
        for name in (whole, *sorted(parts, key=largest, reverse=True)):
            rows.append((name.rpartition(": ")[2], name != whole,
                         [number(column[name]) if name in column else "-" for column in columns]))
    return rows


def table(counts: dict[str, Any]) -> str:
    """The table for the terminal."""
    lines = [f"{NAME}: {TITLE}, summed over {NODES} nodes"]
    for group in counts["groups"]:
        widths = [max(len(name), 10) + 2 for name in group["counts"]]
        rows = [(f"    {label}" if is_part else f"  {label}", cells) for label, is_part, cells in _rows(group)]
        for label, cells in [(group["title"], list(group["counts"])), *rows]:
            lines.append(f"  {label:<36}" + "".join(f"{cell:>{width}}" for cell, width in zip(cells, widths)))
    return "\n".join([*lines, *(f"  {note}" for note in counts["notes"]), *(f"  FAILED: {text}" for text in counts["failures"])])


def section(counts: dict[str, Any]) -> str:
    """The section of the report."""
    body = (f'<h2>{TITLE}</h2><p class="soft">Sums over {NODES} nodes, in the measured window only. Instructions are those in user '
            'space. The counts under callgrind are repeatable on an idle machine, but hardly any strokes share a turn or a flush '
            'there. The counts at the full load depend on how many do, and so on the speed of the machine.</p>')
    for group in counts["groups"]:
        head = "".join(f"<th>{escape(name)}</th>" for name in (group["title"], *group["counts"]))
        rows = "".join(f'<tr{" class=soft" if is_part else ""}><td>{"&emsp;" if is_part else ""}{escape(label)}</td>'
                       + "".join(f"<td>{cell}</td>" for cell in cells) + "</tr>" for label, is_part, cells in _rows(group))
        body += f'<div class="scroll"><table><tr>{head}</tr>{rows}</table></div><br>'
    body += "".join(f'<p class="soft">{escape(note)}</p>' for note in counts["notes"])
    body += "".join(f'<p class="bad">{escape(failure)}</p>' for failure in counts["failures"])
    return f'<section id="{NAME}">{body}</section>'
