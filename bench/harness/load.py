"""Runs a load generator against running servers: bench_load, or documents.mjs, which has the same options for servers."""
from __future__ import annotations

import json
import subprocess
import threading
import time
from collections.abc import Callable, Mapping
from typing import Any

from processes import die_with_parent, is_alive, placed


def command_line(generator: list[str], running: Any, options: list[str]) -> list[str]:
    """The command line for these servers. "{first_pid}" in the options becomes the PID of the first one."""
    options = [option.format(first_pid=next(iter(running.pids.values()))) for option in options]
    urls = [f"--url={url}" for url in running.urls]
    pids = [f"--pid={label}={pid}" for label, pid in running.pids.items()]
    return [*generator, *urls, *pids, *options]


def _output(command: list[str], cpus: set[int] | None, timeout_s: float, steps: Mapping[str, Callable[[], object]]) -> list[str]:
    """The lines that the command prints, errors included. Raises subprocess.TimeoutExpired."""
    with placed(cpus):
        process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                                   text=True, preexec_fn=die_with_parent)
    deadline = time.monotonic() + timeout_s
    watchdog = threading.Timer(timeout_s, process.kill)
    lines = []
    with process:
        try:
            watchdog.start()
            for line in process.stdout or ():
                lines.append(line.strip())
                if lines[-1] in steps:
                    steps[lines[-1]]()
        finally:
            watchdog.cancel()
            process.kill()
    if time.monotonic() > deadline:
        raise subprocess.TimeoutExpired(command, timeout_s)
    return lines


def run(generator: list[str], running: Any, options: list[str], cpus: set[int] | None,
        timeout_s: float, kills: bool = False,
        check: Callable[[dict[str, Any]], None] | None = None,
        steps: Mapping[str, Callable[[], object]] | None = None) -> dict[str, Any]:
    """Returns the result. It is valid only if `failures` is empty. `kills`: the run kills the first process. `check` may
    add failures and figures afterwards. `steps` are called when bench_load announces "ready", "begin" or "end"."""

    try:
        lines = _output(command_line(generator, running, options), cpus, timeout_s, steps or {})
        result = json.loads([line for line in lines if line.startswith("{")][-1])
    except subprocess.TimeoutExpired:
        return {"ok": False, "failures": [f"the load generator did not end within {timeout_s:.0f} s"], "figures": {}}
    except (IndexError, json.JSONDecodeError):
        return {"ok": False, "failures": [f"the load generator failed: {' '.join(lines)[-300:]}"], "figures": {}}
    for label, pid in list(running.pids.items())[1 if kills else 0:]:
        if not is_alive(pid):
            result["failures"].append(f"{label} ended during the run")
    if check is not None and not result["failures"]:
        try:
            check(result)
        except (OSError, ValueError, KeyError) as failed:
            result["failures"].append(f"the state of the servers could not be read: {failed!r}")
    servers = result["figures"].get("servers", {}).values()
    result["figures"]["anon_kib"] = sum(one["anon_kib"] for one in servers)
    result["figures"]["rss_growth_kib"] = sum(one["rss_kib"] - one["rss_kib_begin"] for one in servers)
    result["ok"] = not result["failures"]
    return result
