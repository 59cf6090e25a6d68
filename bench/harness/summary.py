"""Computes medians and spreads over the rounds. Failed runs are counted, but not included."""
from __future__ import annotations

import statistics
from dataclasses import dataclass
from typing import Any

import machine


@dataclass(frozen=True)
class Metric:
    """`path`: the keys that lead to the value in the figures of a result."""

    title: str
    unit: str
    path: tuple[str, ...]
    less_is_better: bool = True
    scale: float = 1


METRICS = {
    "cpu_us_per_delivery": Metric("CPU of all servers, per delivery", "µs", ("cpu_us_per_delivery",)),
    "socketio_us_per_delivery": Metric("CPU of the Socket.IO servers alone, per delivery", "µs", ("socketio_us_per_delivery",)),
    "cpu_us_per_stroke": Metric("CPU of all servers, per stroke", "µs", ("cpu_us_per_stroke",)),
    "loop_us_per_stroke": Metric("CPU of the nodes' loops, per stroke", "µs", ("loop_us_per_stroke",)),
    "machine_us_per_stroke": Metric("CPU of the machine less the generator, per stroke", "µs", ("machine_us_per_stroke",)),
    "deliveries_per_s": Metric("Deliveries", "/s", ("deliveries_per_s",), False),
    "acks_per_s": Metric("Strokes stored and acknowledged", "/s", ("acks_per_s",), False),
    "flushes_per_s": Metric("Flushes of the disk, all nodes", "/s", ("flushes_per_s",)),
    "written_kib_per_s": Metric("Written to the disk", "KiB/s", ("written_kib_per_s",)),
    "written_bytes_per_stroke": Metric("Written to the disk, per stroke", "bytes", ("written_bytes_per_stroke",)),
    "written_to_data": Metric("Written to the disk, relative to the data of all copies", "times", ("written_to_data",)),
    "disk_share": Metric("Relative to LMDB alone, groups of 256", "%", ("disk_share",), False),
    "disk_share_scattered": Metric("Relative to LMDB alone, 200 drawings in turn", "%", ("disk_share_scattered",), False),
    "disk_grouped": Metric("LMDB alone, groups of 256", "strokes/s", ("disk", "grouped_strokes_per_s"), False),
    "disk_scattered": Metric("LMDB alone, groups of 256, 200 drawings in turn", "strokes/s",
                             ("disk", "scattered_strokes_per_s"), False),
    "disk_single": Metric("LMDB alone, one commit per stroke", "commits/s", ("disk", "single_commits_per_s"), False),
    "latency_p50": Metric("Latency, median", "ms", ("latency_us", "p50"), scale=1e-3),
    "latency_p90": Metric("Latency, p90", "ms", ("latency_us", "p90"), scale=1e-3),
    "latency_p99": Metric("Latency, p99", "ms", ("latency_us", "p99"), scale=1e-3),
    "latency_p999": Metric("Latency, p99.9", "ms", ("latency_us", "p999"), scale=1e-3),
    "latency_max": Metric("Latency, maximum", "ms", ("latency_us", "max"), scale=1e-3),
    "send_late_p50": Metric("Delay of the generator, median", "ms", ("send_late_us", "p50"), scale=1e-3),
    "send_late_p99": Metric("Delay of the generator, p99", "ms", ("send_late_us", "p99"), scale=1e-3),
    "ack_p50": Metric("Time until the acknowledgement, median", "ms", ("ack_latency_us", "p50"), scale=1e-3),
    "ack_p99": Metric("Time until the acknowledgement, p99", "ms", ("ack_latency_us", "p99"), scale=1e-3),
    "open_p50": Metric("Time to open the drawing, median", "ms", ("open_latency_us", "p50"), scale=1e-3),
    "open_p99": Metric("Time to open the drawing, p99", "ms", ("open_latency_us", "p99"), scale=1e-3),
    "handshake_p99": Metric("Time until the handshake is over, p99", "ms", ("handshake_latency_us", "p99"), scale=1e-3),
    "subscribed_p99": Metric("Time until the client is subscribed, p99", "ms", ("subscribed_latency_us", "p99"),
                             scale=1e-3),
    "other_latency_p99": Metric("Latency in another drawing, p99", "ms", ("other_latency_us", "p99"), scale=1e-3),
    "other_ack_p99": Metric("Time until the acknowledgement in another drawing, p99", "ms",
                            ("other_ack_latency_us", "p99"), scale=1e-3),
    "signal_p50": Metric("Latency of signals, median", "ms", ("signal_latency_us", "p50"), scale=1e-3),
    "signal_p99": Metric("Latency of signals, p99", "ms", ("signal_latency_us", "p99"), scale=1e-3),
    "bytes_per_connection": Metric("Memory of an idle connection", "bytes", ("bytes_per_connection",)),
    "cpu_us_per_open": Metric("CPU to open a connection", "µs", ("cpu_us_per_open",)),
    "cpu_us_per_connection_s": Metric("CPU of an idle connection, per second", "µs", ("cpu_us_per_connection_s",)),
    "drawings_per_s": Metric("New drawings opened", "/s", ("drawings_per_s",), False),
    "cpu_us_per_drawing": Metric("CPU to open a new drawing", "µs", ("cpu_us_per_drawing",)),
    "caught_up_per_s": Metric("Stored strokes loaded by a reader", "/s", ("caught_up_per_s",), False),
    "catchup_p50": Metric("Time to load the drawing, median", "ms", ("catchup_us", "p50"), scale=1e-3),
    "link_bytes_per_stroke": Metric("Traffic between nodes, per stroke", "bytes", ("link_bytes_per_stroke",)),
    "copies_per_stroke": Metric("Copies of a stroke to other nodes", "", ("copies_per_stroke",)),
    "link_bytes_per_copy": Metric("Traffic between nodes, per copy", "bytes", ("link_bytes_per_copy",)),
    "stroke_bytes": Metric("Size of a stroke's JSON", "bytes", ("stroke_bytes",)),
    "gossip_bytes_per_s": Metric("Gossip, all nodes", "bytes/s", ("gossip_bytes_per_s",)),
    "slow_caught_up_ms": Metric("Time until the silent readers had everything", "ms", ("slow_caught_up_ms",)),
    "all_live_ms": Metric("Time until the last client is live", "ms", ("all_live_ms",)),
    "rss_growth_mib": Metric("Growth of the servers' memory", "MiB", ("rss_growth_kib",), scale=1 / 1024),
    "memory_mib": Metric("Memory of all servers, without mapped files", "MiB", ("anon_kib",), scale=1 / 1024),
    "servers_busy": Metric("Servers busy", "cores", ("servers_busy",)),
    "generator_busy": Metric("Generator busy", "cores", ("generator_busy",)),
    "others_busy": Metric("Other processes busy", "cores", ("others_busy",)),
}


def value(figures: dict[str, Any], key: str) -> float | None:
    found: Any = figures
    for step in METRICS[key].path:
        if not isinstance(found, dict) or step not in found:
            return None
        found = found[step]
    # Servers without acknowledgements have no such rate.
    if found is None or (key == "acks_per_s" and found == 0):
        return None
    return float(found) * METRICS[key].scale


def number(amount: float) -> str:
    """Formats a number with three significant digits."""
    if amount == 0:
        return "0"
    if amount >= 1000:
        return f"{amount:,.0f}"
    return f"{amount:.3g}" if amount < 100 else f"{amount:.0f}"


def spoken(key: str, amount: float) -> str:
    metric = METRICS[key]
    short = key.replace("_us_per_", "/").replace("latency_", "").replace("_per_s", "")
    return f"{short} {number(amount)} {metric.unit}"


@dataclass(frozen=True)
class Spread:
    median: float
    low: float
    high: float

    @property
    def relative(self) -> float:
        return (self.high - self.low) / self.median if self.median else 0


@dataclass
class Cell:
    """The runs of a contestant in a workload."""

    runs: list[dict[str, Any]]

    @property
    def good(self) -> list[dict[str, Any]]:
        return [run["figures"] for run in self.runs if run["ok"]]

    @property
    def failures(self) -> list[str]:
        return [f"round {run['round']}: {'; '.join(run['failures'])}" for run in self.runs if not run["ok"]]

    @property
    def disturbed(self) -> int:
        return sum(figures.get("others_busy", 0) > machine.DISTURBED for figures in self.good)

    def spread(self, key: str) -> Spread | None:
        values = [v for v in (value(figures, key) for figures in self.good) if v is not None]
        return Spread(statistics.median(values), min(values), max(values)) if values else None

    def curve(self, key: str) -> list[tuple[float, float]]:
        """Points (share, ms) of a histogram: medians over the rounds."""
        at: dict[float, list[float]] = {}
        for figures in self.good:
            for share, us in figures.get(key, {}).get("curve", []):
                if share < 1:
                    at.setdefault(share, []).append(us / 1000)
        return sorted((share, statistics.median(values)) for share, values in at.items())

    def over_time(self, name: str, quantile: str) -> list[tuple[float, float]]:
        """Points (second, ms) of a duration over time: medians over the rounds."""
        at: dict[float, list[float]] = {}
        for figures in self.good:
            series = figures.get("over_time", {}).get(name, {"s": []})
            for second, us in zip(series["s"], series.get(f"{quantile}_us", [])):
                at.setdefault(second, []).append(us / 1000)
        return sorted((second, statistics.median(values)) for second, values in at.items())


def compared(old: Cell, new: Cell, key: str) -> Spread | None:
    """The ratio new / old of each round. Disturbances that affect a whole round cancel out."""
    before = {run["round"]: value(run["figures"], key) for run in old.runs if run["ok"]}
    after = {run["round"]: value(run["figures"], key) for run in new.runs if run["ok"]}
    ratios = [amount / base for number, amount in after.items() if amount is not None and (base := before.get(number))]
    return Spread(statistics.median(ratios), min(ratios), max(ratios)) if ratios else None


def builds(results: dict[str, Any]) -> tuple[str, list[str]]:
    """The first contestant, and the other builds of the same server."""
    first, *others = results["contestants"]
    return first["name"], [other["name"] for other in others if other["dialect"] == first["dialect"]]


def ratios_of_medians(results: dict[str, Any], workload: str, keys: list[str]) -> dict[str, list[float | None]]:
    """For "BUILD / OTHER": the ratio of their medians of each metric. The others are the first build and all other servers."""
    parts = cells(results, workload)
    first, later = builds(results)
    ours = [name for name in (first, *later) if name in parts]
    bases = [name for name in parts if name not in later]

    def ratio(name: str, base: str, key: str) -> float | None:
        above, below = parts[name].spread(key), parts[base].spread(key)
        return above.median / below.median if above and below and below.median else None

    return {f"{name} / {base}": [ratio(name, base, key) for key in keys] for name in ours for base in bases if base != name}


def cells(results: dict[str, Any], workload: str) -> dict[str, Cell]:
    """The cells of a workload by contestant, without contestants that did not take part."""
    found = {}
    for contestant in results["contestants"]:
        runs = [run for run in results["runs"]
                if run["workload"] == workload and run["contestant"] == contestant["name"]]
        if runs:
            found[contestant["name"]] = Cell(runs)
    return found
