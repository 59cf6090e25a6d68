"""Runs the benchmark and writes build/bench/results.json and report.html. The contestants take turns in each round."""
from __future__ import annotations

import argparse
import json
import os
import shlex
import shutil
import signal
import subprocess
import sys
import time
from dataclasses import asdict
from pathlib import Path
from typing import Any

import counts
import disk
import goals
import load
import machine
import micro
import recovery
import report
import scale
import traffic
from processes import StartFailed, placed, raise_descriptor_limit
from recovery import RECOVERIES
from servers import Floor, Inkmesh, Servers
from workloads import WORKLOADS, Workload

ROOT = Path(__file__).resolve().parents[2]

# The other servers are optional.
try:
    import rivals
    RIVALS = tuple(rivals.ALL)
except ImportError:
    RIVALS = ()
RUN_WITHIN_S = 240
KNOWN = (*Floor.NAMES, *RIVALS)
GOALS = goals.discover()


def parse(arguments: list[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        prog="scripts/bench", formatter_class=argparse.RawDescriptionHelpFormatter,
        description="Measures the cost of deliveries: installs packages, builds, runs, and writes a page with plots.",
        epilog=f"""\
workloads (those with * are part of --short):
{chr(10).join(f'  {w.name:<15}{"*" if w.short else " "} {w.title}' for w in WORKLOADS)}
  {counts.NAME:<15}  {counts.TITLE} (only with --only)
  {scale.NAME:<15}  {scale.TITLE} (only with --only)
  {micro.NAME:<15}  {micro.TITLE} (only with --only)

recovery times (of the first build of inkmesh; --only recovery runs all five):
{chr(10).join(f'  {r.name:<20} {r.title}' for r in RECOVERIES)}

figures with goals (only with --only; --only {goals.NAME} runs all):
{chr(10).join(f'  {g.name:<20} {g.title}' for g in GOALS)}

examples:
  scripts/bench --only mesh --hold                            starts the servers, for profiling by hand
  scripts/bench --manual                                      the manual's tables and charts; see --manual --help
  scripts/bench --short                                       a check in two minutes
  scripts/bench --only mesh --against durable-floor           the headline figures, beside a minimal server with the same promise
  scripts/bench --only fanout --only idle-readers --streams   event streams beside WebSockets
  scripts/bench --only mesh-closed --against ws-redis-flushed,jetstream-flushed
                                                              full speed, beside the rivals that flush each write
  scripts/bench --only scale                                  larger clusters, and the speed of the simulator
  scripts/bench --against floor,ws-redis,ws-redis-stream,socketio,nats,jetstream,bun
                                                              all comparisons, more than an hour
  scripts/bench --only documents --only documents-saved --against y-websocket,hocuspocus
                                                              documents of Yjs
  scripts/bench --inkmesh old=/tmp/before --inkmesh new=build/release/inkmesh --against none --only fanout
                                                              compares two builds

Every delivery is checked. A run fails if a stroke is lost, repeated or out of order, or if the load generator uses more than
80 % of a core. Figures are medians over the rounds.
Exit codes: 0 all runs are valid, also if goals are missed, 1 a run failed, 2 the command line is wrong.""")
    parser.add_argument("--short", action="store_true", help="only the main workloads, in three short rounds")
    parser.add_argument("--only", action="append", metavar="WORKLOAD", help="run only this workload; may be repeated")
    parser.add_argument("--against", default="floor", metavar="LIST",
                        help=f"other servers: {', '.join(KNOWN)}, or none [floor]")
    parser.add_argument("--rounds", type=int, metavar="N", help="number of rounds [5, short: 3; for goals 3, short: 1]; for recovery, number of faults [30, 30, 30, 5 and 10, short: 6, 6, 6, 1 and 2]")
    parser.add_argument("--seconds", type=float, metavar="S", help="length of the measured window [5, for mesh 40, short: 2; for counts 15, short: 5]")
    parser.add_argument("--encrypted", action="store_true", help="measure each build with encrypted links as well")
    parser.add_argument("--streams", action="store_true", help="measure each build with readers that use event streams as well, in "
                        + ", ".join(w.name for w in WORKLOADS if w.streams))
    parser.add_argument("--inkmesh", action="append", metavar="[NAME=]PATH", help="the binary; repeat the option to compare builds")
    parser.add_argument("--tools", type=Path, default=ROOT / "build/release",
                        help="folder of bench_load and bench_floor [build/release]")
    parser.add_argument("--out", type=Path, default=ROOT / "build/bench", help="folder for data and the report [build/bench]")
    parser.add_argument("--patience", type=float, default=0, metavar="S",
                        help="before each run, wait up to S seconds until the machine is idle [0]")
    parser.add_argument("--keep", action="store_true", help="keep the stores and logs of the servers")
    parser.add_argument("--hold", action="store_true",
                        help="start the servers of --only WORKLOAD and wait, for profiling by hand")
    options = parser.parse_args(arguments)
    names = [*(w.name for w in WORKLOADS), "recovery", *(r.name for r in RECOVERIES), counts.NAME, scale.NAME, micro.NAME,
             goals.NAME, *(g.name for g in GOALS)]
    for name in options.only or []:
        if name not in names:
            parser.error(f"--only {name}: expected one of {', '.join(names)}")
    if options.hold and len(options.only or []) != 1:
        parser.error("--hold needs one --only WORKLOAD")
    if options.hold and options.only[0] not in [w.name for w in WORKLOADS]:
        parser.error("--hold does not work with counts, scale, micro, recovery or goals")
    if options.rounds is not None and options.rounds < 1:
        parser.error("--rounds: at least 1")
    options.against = [] if options.against == "none" else options.against.split(",")
    for name in options.against:
        if name not in KNOWN:
            parser.error(f"--against {name}: expected some of {', '.join(KNOWN)}, or none")
    return options


def count_socketio(result: dict[str, Any]) -> None:
    """For Socket.IO, adds the CPU time of its servers without Redis or the inkmesh nodes."""
    figures = result["figures"]
    if result.get("dialect") == "socketio" and figures.get("deliveries") and "servers" in figures:
        own_us = sum(server["cpu_us"] for name, server in figures["servers"].items() if name.startswith("node"))
        figures["socketio_us_per_delivery"] = own_us / figures["deliveries"]


def contestants(options: argparse.Namespace) -> list[Servers]:
    chosen: list[Servers] = []
    for text in options.inkmesh or [str(ROOT / "build/release/inkmesh")]:
        name, _, path = text.rpartition("=")
        chosen.append(Inkmesh(Path(path), name or ("inkmesh" if not chosen else f"inkmesh-{len(chosen) + 1}")))
    if options.encrypted:
        chosen += [Inkmesh(each.binary, f"{each.name}-encrypted", True) for each in list(chosen)]
    if options.streams:
        chosen += [Inkmesh(each.binary, f"{each.name}-streams", streams=True) for each in chosen if not each.encrypted]
    for name in options.against:
        if name in Floor.NAMES:
            chosen.append(Floor(options.tools / "bench_floor", name))
        elif name == "socketio-inkmesh":
            chosen.append(rivals.socketio_on_inkmesh(chosen[0].binary))
        else:
            chosen.append(rivals.ALL[name])
    if len({servers.name for servers in chosen}) < len(chosen):
        raise SystemExit("scripts/bench: two contestants have the same name; use --inkmesh NAME=PATH")
    return chosen


def cores(workload: Workload) -> tuple[set[int] | None, set[int] | None]:
    """The cores of the servers and of the generator. None means all cores."""
    available = sorted(os.sched_getaffinity(0))
    if len(available) < 2:
        return None, None
    if workload.servers_cpus == "pinned":
        return {available[1]}, {available[0]}
    return None, None


def start(servers: Servers, workload: Workload, folder: Path) -> Any:
    """Starts the servers of a run with an empty folder."""
    disk.make_empty(folder)
    settings = workload.settings if getattr(servers, "configurable", False) else {}
    with placed(cores(workload)[0]):
        return servers.start(workload.nodes, folder, **settings)


def workload_options(workload: Workload, short: bool) -> list[str]:
    return [*workload.options, *(workload.smaller if short else ())]


def generator(servers: Servers, workload: Workload, options: argparse.Namespace) -> list[str]:
    """The command of the load generator."""
    if workload.documents:
        return ["node", str(ROOT / "bench/harness/documents.mjs")]
    return [str(options.tools / "bench_load"), "--dialect", servers.dialect]


def load_options(servers: Servers, workload: Workload, options: argparse.Namespace, running: Any, folder: Path) -> list[str]:
    """The options of the load generator for a run."""
    seconds = options.seconds or (2 if options.short else workload.seconds)
    warm = min(workload.warm, 1) if options.short else workload.warm
    times = ["--seconds", str(seconds), "--warm", str(warm), "--settle", str(workload.settle_s())]
    own = workload_options(workload, options.short)
    if workload.documents:
        return [*times, *own]
    acks = ["--acks"] if servers.acks else []
    streams = ["--streams"] if getattr(servers, "streams", False) else []
    return [*times, *acks, "--stores", str(folder), *traffic.options(running), *own, *streams]


def check(result: dict[str, Any], running: Any, workload: Workload) -> None:
    """Adds what only the servers know. Other servers than inkmesh have no homes."""
    traffic.check(result, running, workload)
    disk.compare_with_data(result, running)
    count_socketio(result)
    if running.homes is not None:
        disk.count_flushes(result, running.urls)


def one_run(servers: Servers, workload: Workload, options: argparse.Namespace, folder: Path) -> dict[str, Any]:
    try:
        alone = (disk.measure(options.tools / "bench_disk", folder, 1 if options.short else 2, cores(workload)[0])
                 if workload.against_disk else None)
        running = start(servers, workload, folder)
    except (StartFailed, RuntimeError, ValueError, OSError, subprocess.SubprocessError) as failed:
        return {"ok": False, "failures": [str(failed)], "figures": {}}
    try:
        result = load.run(generator(servers, workload, options), running,
                        load_options(servers, workload, options, running, folder), cores(workload)[1], RUN_WITHIN_S,
                        workload.kills, lambda result: check(result, running, workload))
        if alone is not None:
            disk.compare(result, alone)
        return result
    finally:
        if options.keep:
            running.stop()
        else:
            running.kill()
            shutil.rmtree(folder, ignore_errors=True)


def hold(servers: Servers, workload: Workload, options: argparse.Namespace) -> int:
    """Starts the servers of a run, prints a command that loads them, and waits for Ctrl-C."""
    folder = options.out / "data" / f"hold-{servers.name}"
    running = start(servers, workload, folder)
    try:
        words = load.command_line(generator(servers, workload, options), running,
                                  load_options(servers, workload, options, running, folder))
        own = cores(workload)[1]
        pinned = ["taskset", "-c", ",".join(map(str, own))] if own else []
        print("\n".join(f"{label:<8} pid {pid}" for label, pid in running.pids.items()))
        print("To load them (use a new --prefix each time):\n\n  " + shlex.join([*pinned, *words]) + "\n\nCtrl-C stops.",
              flush=True)
        signal.pause()
    except KeyboardInterrupt:
        pass
    finally:
        running.stop()
    return 0


def note(workload: Workload, result: dict[str, Any]) -> str:
    """A short form of a result, for the terminal."""
    if not result["ok"]:
        return "FAILED: " + "; ".join(result["failures"])[:300]
    figures = result["figures"]
    parts = [report.spoken(key, report.value(figures, key)) for key in dict.fromkeys(
        (workload.headline, "cpu_us_per_delivery", "deliveries_per_s", "latency_p50", "latency_p99"))
        if report.value(figures, key) is not None]
    if figures.get("others_busy", 0) > machine.DISTURBED:
        parts.append(f"(other processes used {figures['others_busy']:.1f} cores)")
    return ", ".join(parts)


def run_goals(chosen: list[goals.Workload], builds: list[Inkmesh], options: argparse.Namespace,
              runs: list[dict[str, Any]]) -> None:
    """Appends each run to `runs` when it ends, so that an interrupt keeps the finished ones."""
    rounds = options.rounds or (1 if options.short else goals.ROUNDS)
    plan = [(r, w, b) for r in range(rounds) for w in chosen for b in (builds if r % 2 == 0 else builds[::-1])]
    for i, (number, workload, build) in enumerate(plan):
        print(f"[{i + 1}/{len(plan)}] {workload.name} / {build.name}: ", end="", flush=True)
        machine.wait_until_quiet(options.patience)
        result = goals.run(workload, build.binary)
        print(goals.note(result), flush=True)
        runs.append({**result, "round": number + 1, "workload": workload.name, "contestant": build.name})


def main(arguments: list[str]) -> int:
    options = parse(arguments)
    raise_descriptor_limit()
    chosen = [w for w in WORKLOADS if (w.name in options.only if options.only else w.short or not options.short)]
    wanted = [r for r in RECOVERIES
              if (r.name in options.only or "recovery" in options.only if options.only else not options.short)]
    with_goals = [g for g in GOALS if {g.name, goals.NAME} & set(options.only or [])]
    rounds = options.rounds or (3 if options.short else 5)
    everyone = contestants(options)
    builds = [s for s in everyone if isinstance(s, Inkmesh) and not s.encrypted and not s.streams]
    if options.hold:
        return hold(everyone[0], chosen[0], options)
    plan = [(r, w, s) for r in range(rounds) for w in chosen
            for s in (everyone if r % 2 == 0 else everyone[::-1]) if w.takes(s)]
    options.out.mkdir(parents=True, exist_ok=True)
    runs: list[dict[str, Any]] = []
    begun = time.monotonic()
    recoveries: list[dict[str, Any]] = []
    goal_runs: list[dict[str, Any]] = []
    stopped = False
    try:
        for i, (number, workload, servers) in enumerate(plan):
            left = (time.monotonic() - begun) / i * (len(plan) - i) if i else 0
            eta = f", {left / 60:.0f} min left" if left > 90 else f", {left:.0f} s left" if i else ""
            print(f"[{i + 1}/{len(plan)}{eta}] {workload.name} / {servers.name}: ", end="", flush=True)
            machine.wait_until_quiet(options.patience)
            result = one_run(servers, workload, options, options.out / "data" / f"{workload.name}-{servers.name}")
            print(note(workload, result), flush=True)
            runs.append({**result, "round": number + 1, "workload": workload.name, "contestant": servers.name})
        for one in wanted:
            machine.wait_until_quiet(options.patience)
            recoveries.append(recovery.perform(one, everyone[0], options.tools, options.out / "data" / one.name,
                                               options.rounds, options.short, options.keep))
        run_goals(with_goals, builds, options, goal_runs)
    except KeyboardInterrupt:
        stopped = True
        print("\nstopped: writing a report of the finished runs", flush=True)
    results: dict[str, Any] = {
        "machine": machine.describe(ROOT, options.out),
        "contestants": [{"name": s.name, "dialect": s.dialect, "version": machine.version_of(s)} for s in everyone],
        "workloads": [{"name": w.name, "title": w.title, "headline": w.headline, "plots": w.plots, "nodes": w.nodes,
                       "settings": w.settings, "options": workload_options(w, options.short), "servers_cpus": w.servers_cpus,
                       "series": [{**asdict(series), "at": at} for series, at in w.series]}
                      for w in chosen],
        "rounds": rounds,
        "runs": runs,
        "recoveries": recoveries,
        "goals": [goals.summarise(g, own, [build.name for build in builds]) for g in with_goals
                  if (own := [run for run in goal_runs if run["workload"] == g.name])],
    }
    if counts.NAME in (options.only or []) and not stopped:
        print(f"{counts.NAME}: ", end="", flush=True)
        results["counts"] = counts.run(options.tools, [s for s in everyone if isinstance(s, (Inkmesh, Floor)) and not s.streams],
                                       options.out.resolve() / "data" / counts.NAME,
                                       options.seconds or (counts.SHORT_SECONDS if options.short else counts.SECONDS), options.keep)
        print()
    if scale.NAME in (options.only or []) and not stopped:
        print(f"{scale.NAME}: ", end="", flush=True)
        results["scale"] = scale.run(options.tools, options.short, options.rounds or (1 if options.short else 3),
                                     options.seconds or scale.SECONDS, lambda text: print(f"[{text}] ", end="", flush=True))
        print()
    if micro.NAME in (options.only or []) and not stopped:
        results["micro"] = micro.run(options.tools, options.out / "data" / micro.NAME, options.short, rounds)
    (options.out / "results.json").write_text(json.dumps(results, indent=1))
    (options.out / "report.html").write_text(report.page(results))
    for name, picture in report.pictures(results).items():
        (options.out / name).write_text(picture)
    print("\n" + "\n".join(filter(None, (report.table(results), recovery.table(recoveries)))))
    print(f"\n{options.out / 'report.html'}\n{options.out / 'results.json'}")
    good = all(run["ok"] for run in runs) and not any(run["failures"] for one in recoveries for run in one["runs"])
    good = good and results.get("scale", {"ok": True})["ok"] and not results.get("micro", {"failures": []})["failures"]
    good = good and not any(run["failures"] for run in goal_runs) and not results.get("counts", {"failures": []})["failures"]
    if stopped:
        return 130
    return 0 if good else 1


if __name__ == "__main__":
    # SIGTERM must stop the servers too.
    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, signal.default_int_handler)
    try:
        sys.exit(main(sys.argv[1:]))
    except KeyboardInterrupt:
        sys.exit(130)
