"""Runs the workloads in bench/goals. Each is a program for Node.js that starts its own nodes and prints figures with their goals."""
from __future__ import annotations

import json
import os
import statistics
import subprocess
from dataclasses import dataclass
from html import escape
from pathlib import Path
from typing import Any

from processes import die_with_parent, placed
from summary import number

NAME = "goals"
FOLDER = Path(__file__).resolve().parents[1] / NAME
ROUNDS = 3
RUN_WITHIN_S = 3600
PREFIX = "FIGURE "  # of the lines that figure.mjs prints


@dataclass(frozen=True)
class Workload:
    name: str
    title: str
    file: Path


def discover(folder: Path = FOLDER) -> list[Workload]:
    """The title of a workload is the comment in its first line."""
    files = sorted(file for file in folder.glob("*.mjs") if file.name != "figure.mjs")
    return [Workload(file.stem, file.read_text().partition("\n")[0].removeprefix("//").strip().removesuffix("."), file)
            for file in files]


def _figure(line: str) -> dict[str, Any]:
    """Raises ValueError unless the line has a value and a goal."""
    found = json.loads(line.removeprefix(PREFIX))
    bound = "atMost" if "atMost" in found else "atLeast"
    if not all(isinstance(found.get(key), (int, float)) for key in ("value", bound)):
        raise ValueError(f"a figure lacks its value or its goal: {line}")
    return {"name": found["name"], "value": found["value"], "unit": found["unit"],
            "goal": {"at_most" if bound == "atMost" else "at_least": found[bound]}}


def run(workload: Workload, binary: Path, arguments: tuple[str, ...] = ()) -> dict[str, Any]:
    """One run. It is valid only if `failures` is empty. A workload that this machine does not allow prints why, and no figure."""
    try:
        with placed(None):
            done = subprocess.run(["node", str(workload.file), *arguments], env={**os.environ, "INKMESH_BIN": str(binary.resolve())},
                                  stdin=subprocess.DEVNULL, capture_output=True, text=True, errors="replace",
                                  timeout=RUN_WITHIN_S, check=False, preexec_fn=die_with_parent)
        figures = [_figure(line) for line in done.stdout.splitlines() if line.startswith(PREFIX)]
    except (OSError, subprocess.SubprocessError, ValueError, KeyError) as failed:
        return {"failures": [str(failed)], "figures": []}
    if done.returncode != 0:
        lines = [line for line in done.stderr.splitlines() if line.strip() and not line.lstrip().startswith("at ")]
        return {"failures": [f"exit code {done.returncode}: " + "\n".join(lines)[-1000:]], "figures": figures}
    if not figures and (reason := done.stdout.strip()):
        return {"failures": [], "figures": [], "skipped": reason[-300:]}
    return {"failures": [] if figures else ["it reported no figure"], "figures": figures}


def _meets(value: float, goal: dict[str, float]) -> bool:
    return value <= goal["at_most"] if "at_most" in goal else value >= goal["at_least"]


def note(result: dict[str, Any]) -> str:
    """A short form of a run, for the terminal."""
    if result["failures"]:
        return "FAILED: " + "; ".join(result["failures"])
    if "skipped" in result:
        return f"skipped: {result['skipped']}"
    met = sum(_meets(figure["value"], figure["goal"]) for figure in result["figures"])
    return f"{met} of {len(result['figures'])} goals met"


def _spread(values: list[float]) -> dict[str, float]:
    return {"median": statistics.median(values), "low": min(values), "high": max(values)}


def summarise(workload: Workload, runs: list[dict[str, Any]], builds: list[str]) -> dict[str, Any]:
    """For each figure and build: the median of the valid runs, whether it meets the goal, and the ratios to the first build within
    each round. `runs` are results of run() with their `round` and `contestant`."""
    rows: dict[str, dict[str, Any]] = {}
    values: dict[tuple[str, str], dict[int, float]] = {}
    for one in runs:
        for figure in [] if one["failures"] else one["figures"]:
            rows.setdefault(figure["name"], {"name": figure["name"], "unit": figure["unit"], "goal": figure["goal"], "builds": {}})
            values.setdefault((figure["name"], one["contestant"]), {})[one["round"]] = figure["value"]
    for (name, build), by_round in values.items():
        spread = _spread(list(by_round.values()))
        first = {} if build == builds[0] else values.get((name, builds[0]), {})
        ratios = [value / first[turn] for turn, value in by_round.items() if first.get(turn)]
        cell: dict[str, Any] = {"met": _meets(spread["median"], rows[name]["goal"]), "ratio": _spread(ratios) if ratios else None}
        rows[name]["builds"][build] = {**spread, **cell}
    return {"name": workload.name, "title": workload.title, "builds": builds, "figures": list(rows.values()), "runs": runs}


def _rows(result: dict[str, Any]) -> list[list[str]]:
    """The table of a workload as texts, with its head."""
    first, *others = result["builds"]
    rows = [["", "goal", *result["builds"], *(f"{other} / {first}" for other in others)]]
    for figure in result["figures"]:
        ((bound, limit),) = figure["goal"].items()
        cells = [figure["builds"].get(build) for build in result["builds"]]
        rows.append([
            figure["name"], f"{bound.replace('_', ' ')} {number(limit)} {figure['unit']}".strip(),
            *(f"{_with_range(cell)} {'met' if cell['met'] else 'MISSED'}" if cell else "-" for cell in cells),
            *(_with_range(cell["ratio"]) if cell and cell["ratio"] else "-" for cell in cells[1:])])
    return rows


def _with_range(spread: dict[str, float]) -> str:
    rounds = f" ({number(spread['low'])} to {number(spread['high'])})" if spread["low"] != spread["high"] else ""
    return number(spread["median"]) + rounds


def _unmeasured(result: dict[str, Any]) -> list[str]:
    return [f"{one['contestant']}, round {one['round']}: {note(one)}" for one in result["runs"] if one["failures"] or "skipped" in one]


def table(result: dict[str, Any]) -> str:
    """The table for the terminal."""
    rows = _rows(result) if result["figures"] else []
    widths = [max(map(len, column)) for column in zip(*rows)]
    lines = [f"  {name:<{widths[0]}}" + "".join(f"{text:>{width + 3}}" for text, width in zip(texts, widths[1:]))
             for name, *texts in rows]
    return "\n".join([f"{result['name']}: {result['title']}", *lines, *(f"  {failure}" for failure in _unmeasured(result))])


def section(result: dict[str, Any]) -> str:
    """The section of the report."""
    head, *rows = _rows(result)
    lines = "<tr>" + "".join(f"<th>{escape(text)}</th>" for text in head) + "</tr>"
    for row in rows:
        lines += "<tr>" + "".join(f"<td{' class=bad' if text.endswith('MISSED') else ''}>{escape(text)}</td>" for text in row) + "</tr>"
    bad = "".join(f'<p class="bad">{escape(failure)}</p>' for failure in _unmeasured(result))
    return (f'<section id="{NAME}-{escape(result["name"])}"><h2>{escape(result["title"])}</h2>'
            f'<p class="soft"><code>--only {escape(result["name"])}</code></p>'
            f'<div class="scroll"><table>{lines}</table></div>{bad}</section>')
