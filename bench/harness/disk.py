"""The disk of the servers' stores: what a run writes to it, and the speed of LMDB alone on it (bench_disk)."""
from __future__ import annotations

import json
import os
import shutil
import subprocess
from pathlib import Path
from typing import Any

from processes import die_with_parent, placed
from servers import metric_sum

RUN_WITHIN_S = 60
NO_DEVICE = ("The stores are on no device of /proc/diskstats. Bytes written are those of /proc/PID/io, which counts a large "
             "folio whole and so may overstate them.")


def make_empty(folder: Path) -> None:
    """Also writes out all dirty pages, which the device would otherwise write during the next run."""
    shutil.rmtree(folder, ignore_errors=True)
    folder.mkdir(parents=True)
    os.sync()


def measure(binary: Path, folder: Path, seconds: float, cpus: set[int] | None) -> dict[str, Any]:
    """The figures of bench_disk. Raises OSError, subprocess.SubprocessError or ValueError if it fails."""
    folder.mkdir(parents=True, exist_ok=True)
    with placed(cpus):
        done = subprocess.run([str(binary), str(folder), "--seconds", str(seconds)], stdin=subprocess.DEVNULL,
                              capture_output=True, text=True, timeout=RUN_WITHIN_S, check=False, preexec_fn=die_with_parent)
    if done.returncode != 0:
        raise ValueError(f"bench_disk failed: {(done.stderr or done.stdout).strip()[-300:]}")
    return json.loads(done.stdout)


def compare(result: dict[str, Any], alone: dict[str, Any]) -> None:
    """Adds the figures of LMDB alone, and the acknowledged strokes in percent of them."""
    figures = result["figures"]
    figures["disk"] = alone
    if "acks_per_s" in figures:
        figures["disk_share"] = 100 * figures["acks_per_s"] / alone["grouped_strokes_per_s"]
        figures["disk_share_scattered"] = 100 * figures["acks_per_s"] / alone["scattered_strokes_per_s"]


def count_flushes(result: dict[str, Any], urls: list[str]) -> None:
    """Adds the flushes per second of all inkmesh nodes: those of the whole run for each stroke, at the rate of the measured window."""
    figures = result["figures"]
    if not figures.get("all_strokes") or "acks_per_s" not in figures:
        return
    figures["flushes_per_s"] = metric_sum(urls, "commits_total") / figures["all_strokes"] * figures["acks_per_s"]


def compare_with_data(result: dict[str, Any], running: Any) -> None:
    """For servers that store strokes, adds the bytes written for a stroke, and their ratio to the JSON of all its copies."""
    figures = result["figures"]
    copies = running.copies if running.homes is None else 1 + figures.get("copies_per_stroke", 0)
    if copies and "stroke_bytes" in figures:
        figures["written_bytes_per_stroke"] = figures["written_kib_per_s"] * 1024 / figures["strokes_per_s"]
        figures["written_to_data"] = figures["written_bytes_per_stroke"] / (copies * figures["stroke_bytes"])
