"""Runs real nodes through the workloads for which scripts/package optimizes the program. It takes about a minute and a half.

Nothing is measured, so a late delivery or a busy load generator is only noted. The training fails if a workload does not reach
the nodes, or if a node ends early or does not stop on SIGTERM: an instrumented node writes its profile when it exits.
"""
from __future__ import annotations

import argparse
import json
import os
import signal
import subprocess
import sys
import tempfile
import time
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import load
from processes import Running, StartFailed, die_with_parent, raise_descriptor_limit
from servers import Inkmesh, metric_sum
from workloads import WORKLOADS

HERE = Path(__file__).resolve().parent
BY_NAME = {workload.name: workload for workload in WORKLOADS}
# These only end a training that hangs.
RUN_WITHIN_S = 300
STOP_WITHIN_S = 120
CHECK_S = 0.1


class TrainingFailed(Exception):
    """The profile would lack a part of the training."""


@dataclass(frozen=True)
class Step:
    """A workload of the benchmark, for `seconds`. `options` are further ones for its load generator."""

    workload: str
    seconds: float
    options: tuple[str, ...] = ()


@dataclass(frozen=True)
class Setup:
    """Three nodes, and the steps that they go through without a restart, so that checkpoints fall into most of them."""

    title: str
    steps: tuple[Step, ...]
    encrypted: bool = False
    settings: dict[str, Any] = field(default_factory=dict)


# documents.mjs waits for a letter in each text, and a slow machine may type only one.
ONE_TEXT = ("--texts", "1", "--people", "6", "--rate", "50")

# The compiler weighs code by how often it ran, so light load gets many seconds and full speed gets few.
SETUPS = (
    Setup("Without keys", (
        Step("mesh-100", 12), Step("mesh", 8), Step("mesh-closed", 3), Step("ingest", 1.5), Step("churn", 1.5),
        Step("fanout", 2), Step("fanout", 1, ("--streams",)), Step("fanout-closed", 1), Step("slow", 1),
        Step("catchup", 0, ("--readers", "5")), Step("crowd-watches", 2, ("--clients", "200")),
        Step("documents", 2, ONE_TEXT), Step("documents-saved", 2, ONE_TEXT))),
    Setup("With keys", (Step("mesh-100", 4), Step("mesh-closed", 1)), encrypted=True),
    Setup("With keys and threads for clients", (Step("mesh", 3), Step("mesh-closed", 1), Step("fanout", 1)),
          encrypted=True, settings={"threads": 2}),
)


def run(command: list[str]) -> subprocess.CompletedProcess[str]:
    return subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=RUN_WITHIN_S,
                          preexec_fn=die_with_parent, check=False)


def complaints(done: subprocess.CompletedProcess[str]) -> str:
    """What a load generator says about its run: nothing if all went well."""
    results = [line for line in done.stdout.splitlines() if line.startswith("{")]
    return "; ".join(json.loads(results[-1])["failures"]) if results else f"exit code {done.returncode}: {done.stderr.strip()}"


def take_step(step: Step, prefix: str, running: Running, options: argparse.Namespace) -> None:
    workload = BY_NAME[step.workload]
    generator = ["node", str(HERE / "documents.mjs")] if workload.documents else [str(options.bench_load)]
    seconds = CHECK_S if options.check else step.seconds
    words = ["--prefix", prefix, "--settle", str(CHECK_S), "--warm", "0", "--seconds", str(seconds), *workload.options, *step.options]
    before = metric_sum(running.urls, "client_frames_sent_total")
    noted = complaints(run(load.command_line(generator, running, words)))
    for process in running.processes:
        if not process.alive:
            raise TrainingFailed(f"{process.name} ended during {step.workload}. Its log ends with:\n{process.log.read_text()[-2000:]}")
    frames = metric_sum(running.urls, "client_frames_sent_total") - before
    if frames == 0:
        raise TrainingFailed(f"the nodes sent nothing during {step.workload}. The load generator said: {noted}")
    print(f"  {' '.join((step.workload, *step.options))}: {frames:,} frames" + (f" (harmless here: {noted})" if noted else ""), flush=True)


def stop(running: Running) -> None:
    """Running.stop() would kill a slow node before it has written its profile."""
    for process in running.processes:
        os.kill(process.pid, signal.SIGTERM)
    end = time.monotonic() + STOP_WITHIN_S
    for process in running.processes:
        while process.alive:
            if time.monotonic() > end:
                raise TrainingFailed(f"{process.name} did not stop within {STOP_WITHIN_S} s")
            time.sleep(0.05)
        if process.exit_code != 0:
            raise TrainingFailed(f"{process.name} stopped with exit code {process.exit_code}")


def train(options: argparse.Namespace, folder: Path) -> None:
    # Only nodes may add to the profile. bench_load and `inkmesh keygen` are instrumented too, and would hide that it is missing.
    os.environ["GCOV_PREFIX"] = str(folder / "other_profiles")
    as_node = ["env", "-u", "GCOV_PREFIX"]
    for number, setup in enumerate(SETUPS):
        print(setup.title, flush=True)
        own = folder / str(number)
        own.mkdir()
        running = Inkmesh(options.inkmesh, encrypted=setup.encrypted).start(3, own, under=as_node, **setup.settings)
        try:
            for i, step in enumerate(setup.steps):
                take_step(step, f"step{i}", running, options)
            stop(running)
        finally:
            running.kill()
    print("With TLS, tokens and HTTP", flush=True)
    rounds = "2" if options.check else "300"
    done = run([*as_node, f"INKMESH_BIN={options.inkmesh.resolve()}", "node", str(HERE / "training_clients.mjs"), rounds])
    if done.returncode != 0:
        raise TrainingFailed(f"training_clients.mjs ended with exit code {done.returncode}:\n{done.stderr}")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("inkmesh", type=Path, help="the program")
    parser.add_argument("bench_load", type=Path, help="the load generator")
    parser.add_argument("--check", action="store_true", help="run each workload only for a moment, to test this script")
    options = parser.parse_args()
    raise_descriptor_limit()
    # A node chooses its threads by its cores. The profile must not depend on the size of the machine that builds.
    os.sched_setaffinity(0, sorted(os.sched_getaffinity(0))[:2])
    try:
        with tempfile.TemporaryDirectory(prefix="training-", dir=options.inkmesh.resolve().parent) as folder:
            train(options, Path(folder))
    except (TrainingFailed, StartFailed, subprocess.TimeoutExpired) as failed:
        print(f"The training failed: {failed}", file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
