"""Makes the set of runs for the manual, and writes its tables and charts: scripts/bench --manual."""
from __future__ import annotations

import argparse
import datetime
import hashlib
import json
import re
import shlex
import shutil
import signal
import subprocess
import sys
import time
from collections import Counter
from dataclasses import replace
from pathlib import Path
from typing import Any

import counts
import goals
import machine
import manual_pages
import manual_results
import nats_server
import run
import summary
from manual_parts import COUNTS, FULL_SPEED, PARTS, Part
from manual_results import Results, Run, Setup
from processes import raise_descriptor_limit
from workloads import WORKLOADS, Workload

ROOT = Path(__file__).resolve().parents[2]
PACKAGED = ROOT / "build/package/inkmesh"
SOURCES = ("CMakeLists.txt", "cmake", "include", "src", "web")  # of the program
# The metrics of summary.py that are saved. The log in --out has all.
SAVED = ("cpu_us_per_delivery", "socketio_us_per_delivery", "latency_p50", "latency_p99", "deliveries_per_s", "acks_per_s",
         "servers_busy", "written_kib_per_s", "written_to_data", "bytes_per_connection", "catchup_p50", "open_p50", "memory_mib",
         "others_busy")

Turn = tuple[Part, int, str]  # a run that is to be made: its part, round and contestant


def _duration(seconds: float) -> str:
    return f"{int(seconds) // 60}:{int(seconds) % 60:02}"


def _expected_s(turns: list[Turn]) -> float:
    return sum(part.expected_s(name) for part, _, name in turns)


def missing_turns(parts: list[Part], results: Results) -> list[Turn]:
    """A failed run is not missing: it stays visible until its whole part is repeated."""
    made = {(one.part, one.round, one.contestant) for one in results.runs}
    return [(part, number, name) for part in parts for number, name in part.turns() if (part.name, number, name) not in made]


def parse(arguments: list[str]) -> argparse.Namespace:
    listed = "\n".join(f"  {part.name:<16}{_duration(_expected_s(missing_turns([part], Results()))):>5}  "
                       + ", ".join(f"{name} {rounds}" for name, rounds in part.rounds.items()) for part in PARTS)
    parser = argparse.ArgumentParser(
        prog="scripts/bench --manual", formatter_class=argparse.RawDescriptionHelpFormatter,
        description="Builds the package's program, measures it, and writes the tables and charts of performance.md and the README.",
        epilog=f"""\
parts, with their minutes and the rounds of each contestant ({_duration(_expected_s(missing_turns(list(PARTS), Results())))} in all):
{listed}

Each run is saved in {manual_results.FILE} when it ends. With the same program on the same machine, the command continues that set.
Otherwise it starts a new set, and moves the previous one into --out. Each build gives another program, so continue with --inkmesh.
Exit codes: 0 all runs are valid, also if goals are missed, 1 a run failed, 2 the command line is wrong.""")
    parser.add_argument("--manual", action="store_true", help=argparse.SUPPRESS)
    parser.add_argument("--inkmesh", type=Path, metavar="PATH", help="measure this program, and do not build the package")
    parser.add_argument("--only", action="append", choices=[part.name for part in PARTS], metavar="PART",
                        help="measure this part again, with the program of the saved set [build/package/inkmesh]; may be repeated")
    parser.add_argument("--write", action="store_true", help="only write the pages from the saved results")
    parser.add_argument("--short", action="store_true", help="a trial with one round and windows of 1 s, whose results and pages go into --out")
    parser.add_argument("--tools", type=Path, default=ROOT / "build/release", help="folder of bench_load and bench_floor [build/release]")
    parser.add_argument("--out", type=Path, default=ROOT / "build/bench/manual",
                        help="folder for stores, and for runs.jsonl with all figures of each run [build/bench/manual]")
    options = parser.parse_args(arguments)
    if options.write and (options.only or options.inkmesh):
        parser.error("--write measures nothing, so it takes neither --only nor --inkmesh")
    options.out = options.out.resolve()
    return options


def _output(*command: str | Path) -> str:
    return subprocess.run(command, cwd=ROOT, check=True, capture_output=True, text=True).stdout.strip()


def _version(*command: str) -> str:
    """The first two numbers of a rival's version."""
    found = re.search(r"\d+\.\d+", _output(shutil.which(command[0]) or f"/usr/sbin/{command[0]}", *command[1:]))
    return found[0] if found else "of an unknown version"


def _describe(program: Path, folder: Path) -> Setup:
    content = program.read_bytes()
    packaged = PACKAGED.exists() and PACKAGED.read_bytes() == content
    changed = _output("git", "status", "--porcelain", "--", *SOURCES)
    facts = machine.describe(ROOT, folder)
    processor = re.sub(r"\((R|TM)\)", "", facts["processor"])
    return Setup(
        version=_output(program, "--version").splitlines()[0], sha256=hashlib.sha256(content).hexdigest(),
        commit=_output("git", "rev-parse", "--short", "HEAD") + (" with local changes" if changed else ""),
        build="the package's program" if packaged else "not the package's program",
        machine=f"{facts['cores']} cores of {processor}, {facts['memory_gib']:.0f} GiB, "
                f"Linux {'.'.join(facts['kernel'].split('.')[:2])}, {facts['disk'].partition(' ')[0]}",
        rivals=f"NATS {_version(str(nats_server.PROGRAM), '--version')}, Redis {_version('redis-server', '--version')}, "
               f"Node.js {_version('node', '--version')}")


def results_for(setup: Setup, saved: Results, repeated: list[str]) -> Results:
    """The results to which runs with this setup are added, without the `repeated` parts. Raises ValueError if parts are to be
    repeated with another program or on another machine."""
    if saved.setup and setup.continues(saved.setup):
        return Results(saved.setup, [one for one in saved.runs if one.part not in repeated])
    if saved.setup and repeated:
        raise ValueError(f"the saved results are of another program or machine (commit {saved.setup.commit}, SHA-256 "
                         f"{saved.setup.sha256[:12]}, {saved.setup.machine}). Pass that program with --inkmesh, or omit --only for a new set.")
    return Results(setup)


def at_share_of_full_speed(workload: Workload, share: float, results: Results) -> Workload:
    """Raises ValueError if the full speed is not known."""
    deliveries_per_s = results.median(FULL_SPEED, "inkmesh", "deliveries_per_s")
    if not deliveries_per_s:
        raise ValueError(f"{workload.name} needs a valid run of {FULL_SPEED}")
    options = list(workload.options)
    people = int(options[options.index("--drawings") + 1]) * manual_pages.PEOPLE
    options[options.index("--rate") + 1] = f"{share * deliveries_per_s / manual_pages.PEOPLE / people:.1f}"
    return replace(workload, options=options)


class Measurer:
    """Makes single runs of one program and its rivals."""

    def __init__(self, program: Path, options: argparse.Namespace) -> None:
        self._program = program
        self._out: Path = options.out
        self._options = run.parse([f"--inkmesh=inkmesh={program}", f"--tools={options.tools.resolve()}", "--encrypted", "--streams",
                                   f"--against={','.join(run.KNOWN)}"])
        self._servers = {servers.name: servers for servers in run.contestants(self._options)}

    def measure(self, part: Part, number: int, contestant: str, earlier: Results) -> Run:
        """Also appends all that the run has reported to the log, and ends the line of the progress."""
        folder = self._out / "data" / f"{part.name}-{contestant}"
        units: dict[str, str] = {}
        if workload := next((each for each in WORKLOADS if each.name == part.name), None):
            workload = replace(workload, seconds=part.seconds or workload.seconds, warm=part.warm_s(contestant), against_disk=False)
            if part.of_full_speed:
                workload = at_share_of_full_speed(workload, part.of_full_speed, earlier)
            raw = run.one_run(self._servers[contestant], workload, self._options, folder)
            figures = {key: value for key in SAVED if (value := summary.value(raw["figures"], key))}
            print(run.note(workload, raw))
        elif part.name == COUNTS:
            raw = counts.run(self._options.tools, [self._servers[contestant]], folder, part.seconds, keep=False)
            # Counts that both loads have are taken from the second, which is the full load.
            figures = {name: count for group in raw["groups"] for name, count in group["counts"].get(contestant, {}).items() if ": " not in name}
            print("\n" + counts.table(raw))
        else:
            raw = self._with_goals(part)
            figures = {figure["name"]: figure["value"] for figure in raw["figures"]}
            units = {figure["name"]: figure["unit"] for figure in raw["figures"]}
        with (self._out / "runs.jsonl").open("a") as log:
            log.write(json.dumps({**raw, "part": part.name, "round": number, "contestant": contestant}) + "\n")
        made = Run(part.name, contestant, number, datetime.date.today().isoformat(), {})
        if raw["failures"]:
            reason = " ".join("; ".join(raw["failures"]).replace(f"{self._out}/", "").replace(f"{ROOT}/", "").split())
            return replace(made, failure=reason[:200] or "no reason was given")
        return replace(made, figures={key: float(f"{value:.5g}") for key, value in figures.items()}, units=units)

    def _with_goals(self, part: Part) -> dict[str, Any]:
        workload = goals.Workload(part.name, "its figures and their goals", goals.FOLDER / f"{part.name}.mjs")
        raw = goals.run(workload, self._program, part.arguments)
        print("\n" + goals.table(goals.summarise(workload, [{**raw, "round": 1, "contestant": "inkmesh"}], ["inkmesh"])))
        return {**raw, "failures": [f"skipped: {raw['skipped']}"]} if "skipped" in raw else raw


def _measure(options: argparse.Namespace, root: Path) -> None:
    """Adds the missing runs to the results below `root`."""
    if not options.inkmesh and not options.only:
        subprocess.run([ROOT / "scripts/package"], check=True)
    source: Path = options.inkmesh or PACKAGED
    options.out.mkdir(parents=True, exist_ok=True)
    setup, saved = _describe(source.resolve(), options.out), manual_results.load(root)
    results = results_for(setup, saved, options.only or [])
    if saved.setup and saved.setup != results.setup:
        shutil.move(root / manual_results.FILE, options.out / "previous.json")
        print(f"Starting a new set. The previous results are now in {options.out / 'previous.json'}.")
    # A build in the meantime must not replace the program.
    program = options.out / "inkmesh"
    if source.resolve() != program:
        shutil.copy(source, program)
    parts = [part for part in PARTS if part.name in (options.only or [part.name])]
    if options.short:
        parts = [replace(part, rounds=dict.fromkeys(part.rounds, 1), seconds=min(part.seconds, 1)) for part in parts]
    turns = missing_turns(parts, results)
    print(f"{setup.version}, {setup.build}. If this is interrupted, continue with --inkmesh {shlex.quote(str(program))}")
    raise_descriptor_limit()
    measurer = Measurer(program, options)
    began = time.monotonic()
    for i, (part, number, name) in enumerate(turns):
        print(f"[{i + 1}/{len(turns)}, {_duration(time.monotonic() - began)} gone, {_duration(_expected_s(turns[i:]))} left] "
              f"{part.name} / {name}: ", end="", flush=True)
        results.runs.append(measurer.measure(part, number, name, results))
        manual_results.save(results, root)
        if [later for later, _, _ in turns[i + 1:i + 2]] != [part]:
            _write(results, root)


def _write(results: Results, root: Path) -> None:
    for path, text in manual_pages.files(results, ROOT).items():
        (root / path).parent.mkdir(parents=True, exist_ok=True)
        if text is None:
            (root / path).unlink(missing_ok=True)
        else:
            (root / path).write_text(text)


def main(arguments: list[str]) -> int:
    options = parse(arguments)
    root = options.out / "trial" if options.short else ROOT
    stopped = False
    try:
        if not options.write:
            _measure(options, root)
    except KeyboardInterrupt:
        stopped = True
        print("\nstopped: writing the pages from the finished runs")
    except (OSError, ValueError, subprocess.CalledProcessError) as failed:
        print(f"scripts/bench --manual: {failed}", file=sys.stderr)
        return 1
    results = manual_results.load(root)
    _write(results, root)
    print(f"\n{manual_pages.goals_table(results)}\n")
    failed_runs = [one for one in results.runs if one.failure]
    for one in failed_runs:
        print(f"FAILED: {one.part} / {one.contestant}, round {one.round}: {one.failure}")
    disturbed = Counter(one.part for one in results.runs if one.figures.get("others_busy", 0) > machine.DISTURBED)
    if disturbed:
        print("Runs that other processes have disturbed: " + ", ".join(f"{count} of {part}" for part, count in disturbed.items()))
    if not options.short and (missing := missing_turns(list(PARTS), results)):
        print(f"Not measured yet: {', '.join(dict.fromkeys(part.name for part, _, _ in missing))}")
    print("\n".join(str(root / path) for path in (*manual_pages.PAGES, manual_results.FILE)))
    return 130 if stopped else 1 if failed_runs else 0


if __name__ == "__main__":
    # SIGTERM must stop the servers too.
    for signal_number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(signal_number, signal.default_int_handler)
    sys.exit(main(sys.argv[1:]))
