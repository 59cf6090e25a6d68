"""Writes the results as an HTML page without external files, and as a table for the terminal."""
from __future__ import annotations

from html import escape
from typing import Any

import counts
import disk
import goals
import micro
import plots
import recovery
import scale
from summary import METRICS, Cell, Spread, builds, cells, compared, number, ratios_of_medians, spoken, value  # noqa: F401 (spoken and value: for run.py)

STYLE = """
:root{color-scheme:light dark;--bg:#fdfdfc;--fg:#1d2328;--soft:#68727b;--line:#dfe3e6;--card:#fff;--bad:#b3261e;
--c0:#1f6feb;--c1:#98a2ab;--c2:#d9730d;--c3:#7d4cc9;--c4:#1a8f5c;--c5:#c23b7a;--c6:#8a6d1c}
@media (prefers-color-scheme:dark){:root{--bg:#14181c;--fg:#e4e8eb;--soft:#97a1aa;--line:#30373e;--card:#1b2026;
--bad:#ff8a80;--c0:#58a6ff;--c1:#77828c;--c2:#f0a35a;--c3:#b392f0;--c4:#56d39b;--c5:#f07cb0;--c6:#d8b94a}}
*{box-sizing:border-box}
body{margin:0 auto;padding:32px 20px 80px;max-width:820px;background:var(--bg);color:var(--fg);
font:15px/1.55 system-ui,sans-serif}
h1{font-size:26px;margin:0 0 4px}h2{font-size:19px;margin:0 0 2px}h3{font-size:14px;margin:20px 0 6px}
section{background:var(--card);border:1px solid var(--line);border-radius:10px;padding:20px 24px;margin:24px 0}
p{margin:6px 0}a{color:inherit}.soft{color:var(--soft)}.bad{color:var(--bad)}
svg{width:100%;height:auto;display:block}svg text{font:12px system-ui,sans-serif;fill:var(--fg)}
svg .tick,svg .value{fill:var(--soft)}svg .grid{stroke:var(--line);fill:none}
svg .whisker{stroke:var(--fg);stroke-width:1.2;fill:none;opacity:.75}svg .line{fill:none;stroke-width:2}
.legend span{margin-right:16px}.legend i{display:inline-block;width:12px;height:12px;border-radius:3px;
margin-right:6px;vertical-align:-1px}
.scroll{overflow-x:auto}table{border-collapse:collapse;width:100%;font-variant-numeric:tabular-nums;font-size:13.5px}
th,td{text-align:right;padding:4px 8px;border-bottom:1px solid var(--line);white-space:nowrap}
th:first-child,td:first-child,.name{text-align:left}th{font-weight:600}code{font-size:12.5px}
"""

COLUMNS = ("cpu_us_per_delivery", "socketio_us_per_delivery",
           "memory_mib", "cpu_us_per_stroke", "loop_us_per_stroke", "machine_us_per_stroke",
           "deliveries_per_s", "acks_per_s", "flushes_per_s", "written_kib_per_s", "written_bytes_per_stroke", "written_to_data", "disk_share",
           "disk_share_scattered", "disk_grouped", "disk_scattered", "disk_single", "latency_p50", "latency_p99",
           "latency_p999", "drawings_per_s", "cpu_us_per_drawing", "caught_up_per_s", "catchup_p50", "slow_caught_up_ms", "all_live_ms",
           "link_bytes_per_stroke", "copies_per_stroke", "link_bytes_per_copy", "stroke_bytes", "gossip_bytes_per_s",
           "rss_growth_mib", "ack_p50", "ack_p99", "open_p50", "open_p99", "handshake_p99", "subscribed_p99",
           "other_latency_p99", "other_ack_p99", "signal_p50", "signal_p99", "bytes_per_connection", "cpu_us_per_open", "cpu_us_per_connection_s",
           "send_late_p50", "send_late_p99", "servers_busy", "generator_busy")
RARE = ("memory_mib", "rss_growth_mib")  # shown only if it is plotted
ONLY_IN_REPORT = ("latency_p999", "stroke_bytes", "gossip_bytes_per_s", "link_bytes_per_copy", "send_late_p50", "send_late_p99")
# The metrics with ratios of medians, beside the headline.
RATIOS = ("cpu_us_per_delivery", "machine_us_per_stroke", "written_to_data", "latency_p50", "latency_p99")

# Titles of the percentile plots, by the name of the histogram without "_us".
CURVES = {
    "latency": "Latency from the scheduled send time",
    "ack_latency": "Time until the acknowledgement",
    "open_latency": "Time to open a drawing",
    "live_latency": "Time from the kill until a client is live",
}

# The lines of the plots over time, by the name of the histogram without "_us".
OVER_TIME = {
    "latency": "latency of strokes",
    "ack_latency": "acknowledgements",
    "open_latency": "opening the drawing",
    "other_latency": "latency in another drawing",
    "other_ack_latency": "acknowledgements there",
    "signal_latency": "latency of signals",
}


def _colours(results: dict[str, Any]) -> dict[str, int]:
    """The colour of each contestant. The floor is grey."""
    rest = iter((0, 2, 3, 4, 5, 6) * 3)
    return {c["name"]: 1 if c["name"] == "floor" else next(rest) for c in results["contestants"]}


def _columns(parts: dict[str, Cell], workload: dict[str, Any]) -> list[str]:
    """The metrics that are relevant for a workload, its headline first."""

    def is_relevant(key: str) -> bool:
        spreads = [spread for cell in parts.values() if (spread := cell.spread(key))]
        return (any(spread.high != 0 for spread in spreads) or key == workload["headline"]) and (key not in RARE or key in workload["plots"])

    return [key for key in dict.fromkeys((workload["headline"], *COLUMNS)) if is_relevant(key)]


def _cell(spread: Spread | None, failed: bool = False, counted: str = "") -> str:
    if spread is None:
        return '<td class="bad">failed</td>' if failed else "<td>–</td>"
    of_all = f' <span class="bad">{counted}</span>' if failed and counted else ""
    return (f'<td>{number(spread.median)} <span class="soft">{number(spread.low)}–{number(spread.high)}</span>{of_all}</td>')


def _table(head: list[str], rows: str) -> str:
    heads = "".join(f"<th>{escape(name)}</th>" for name in head)
    return f'<div class="scroll"><table><tr><th></th>{heads}</tr>{rows}</table></div>'


def _label(key: str, unit: bool = True) -> str:
    return f'<td class="name">{METRICS[key].title} <span class="soft">{METRICS[key].unit if unit else ""}</span></td>'


def _figures(parts: dict[str, Cell], workload: dict[str, Any]) -> str:
    rows = ""
    for key in _columns(parts, workload):
        rows += "<tr>" + _label(key) + "".join(_cell(cell.spread(key)) for cell in parts.values()) + "</tr>"
    return _table(list(parts), rows)


def _overview(results: dict[str, Any]) -> str:
    """The headline figure of each workload."""
    if not results["workloads"]:
        return ""
    names = [contestant["name"] for contestant in results["contestants"]]
    rows = ""
    for workload in results["workloads"]:
        parts = cells(results, workload["name"])
        key = workload["headline"]
        rows += f'<tr><td><a href="#{workload["name"]}">{workload["name"]}</a></td>{_label(key)}'
        for name in names:
            cell = parts.get(name)
            rows += "<td>–</td>" if cell is None else _cell(
                cell.spread(key), bool(cell.failures), f"{len(cell.good)} of {len(cell.runs)} rounds")
        rows += "</tr>"
    return f"<section><h2>Overview</h2>{_table(['', *names], rows)}</section>"


def _comparisons(results: dict[str, Any], workload: dict[str, Any]) -> list[str]:
    """Ratios of the first contestant to the others for the headline, and of other builds to it for all metrics."""
    parts = cells(results, workload["name"])
    first, others = builds(results)
    key = workload["headline"]
    ratios = []
    for name in parts:
        if name == first or name in others or first not in parts:
            continue
        ratio = compared(parts[name], parts[first], key)
        if ratio is not None:
            ratios.append(f"{first} / {name}, {METRICS[key].title}: {number(ratio.median)} "
                        f"({number(ratio.low)} to {number(ratio.high)})")
    for name in others:
        if first not in parts or name not in parts:
            continue
        for key in _columns(parts, workload):
            ratio = None if key in ("servers_busy", "generator_busy") else compared(parts[first], parts[name], key)
            if ratio is not None:
                ratios.append(f"{name} / {first}, {METRICS[key].title}: {ratio.median - 1:+.1%} "
                            f"({ratio.low - 1:+.1%} to {ratio.high - 1:+.1%})")
    return ratios


def _ratios(results: dict[str, Any], workload: dict[str, Any]) -> tuple[list[str], dict[str, list[str]]]:
    """The metrics with ratios of medians, and these ratios for each pair of contestants."""
    keys = [key for key in _columns(cells(results, workload["name"]), workload) if key in (workload["headline"], *RATIOS)]
    return keys, {pair: ["-" if ratio is None else number(ratio) for ratio in ratios]
                  for pair, ratios in ratios_of_medians(results, workload["name"], keys).items()}


def _without_device(results: dict[str, Any]) -> bool:
    """True if the bytes written are those of the processes, and not of the device."""
    return any(run["figures"].get("written_by_device") is False for run in results["runs"])


def _settings(workload: dict[str, Any]) -> str:
    """The settings that differ from the defaults."""
    text = ", ".join(f"{key}: {value}" for key, value in workload["settings"].items())
    return f" · inkmesh with <code>{escape(text)}</code>" if text else ""


def _over_time(name: str, cell: Cell) -> str:
    """Plots of a contestant: the median and p99 of each duration, over time."""
    body = ""
    for quantile, title in (("p50", "median"), ("p99", "p99")):
        curves = [(label, colour, points) for colour, (key, label) in zip((0, 2, 3, 4, 5, 6), OVER_TIME.items())
                  if (points := cell.over_time(key, quantile))]
        if curves:
            body += f"<h3>{escape(name)} over time, {title}</h3>" + plots.over_time(curves)
    return body


def _section(results: dict[str, Any], workload: dict[str, Any]) -> str:
    parts = cells(results, workload["name"])
    colours = _colours(results)
    body = f'<h2>{escape(workload["title"])}</h2>'
    place = ("servers on one core, the generator on another" if workload["servers_cpus"] == "pinned"
             else "servers and generator share all cores")
    body += (f'<p class="soft"><code>{escape(" ".join(workload["options"]))}</code> · {workload["nodes"]} node'
             f'{"s" if workload["nodes"] > 1 else ""} · {place}{_settings(workload)}</p>')
    for plot in workload["plots"]:
        if plot == "over_time":
            body += "".join(_over_time(name, cell) for name, cell in parts.items())
            continue
        if plot in CURVES:
            curves = [(name, colours[name], cell.curve(f"{plot}_us")) for name, cell in parts.items()]
            if any(curve for _, _, curve in curves):
                body += f"<h3>{CURVES[plot]}</h3>" + plots.percentiles([c for c in curves if c[2]])
            continue
        metric = METRICS[plot]
        rows = [(name, colours[name], spread) for name, cell in parts.items() if (spread := cell.spread(plot))]
        if rows:
            better = "less" if metric.less_is_better else "more"
            body += f'<h3>{metric.title} <span class="soft">({better} is better)</span></h3>'
            body += plots.bars(rows, metric.unit)
    body += "<h3>Medians, with the lowest and the highest round</h3>" + _figures(parts, workload)
    keys, pairs = _ratios(results, workload)
    if keys and pairs:
        body += "<h3>Ratios of medians</h3>" + _table(list(pairs), "".join(
            f"<tr>{_label(key, unit=False)}" + "".join(f"<td>{texts[i]}</td>" for texts in pairs.values()) + "</tr>"
            for i, key in enumerate(keys)))
    if ratios := _comparisons(results, workload):
        lines = "<br>".join(map(escape, ratios))
        body += f"<h3>Ratios within each round: the median, with the lowest and the highest</h3><p>{lines}</p>"
    for name, cell in parts.items():
        for failure in cell.failures:
            body += f'<p class="bad">{escape(name)} failed, {escape(failure)}</p>'
        if cell.disturbed:
            body += (f'<p class="soft">{escape(name)}: {cell.disturbed} of {len(cell.good)} rounds were '
                     'disturbed by other processes.</p>')
    return f'<section id="{workload["name"]}">{body}</section>'


def _groups(results: dict[str, Any]) -> dict[str, tuple[dict[str, Any], list[tuple[float, str]]]]:
    """The series with at least two of their workloads: for each title its description, and the workloads by their number."""
    groups: dict[str, tuple[dict[str, Any], list[tuple[float, str]]]] = {}
    for workload in results["workloads"]:
        for series in workload["series"]:
            groups.setdefault(series["title"], (series, []))[1].append((float(series["at"]), workload["name"]))
    return {title: (series, sorted(points)) for title, (series, points) in groups.items() if len(points) > 1}


def _curves(results: dict[str, Any], points: list[tuple[float, str]], key: str) -> list[plots.Curve]:
    curves = []
    for name, colour in _colours(results).items():
        curve = [(at, spread.median) for at, workload in points
                 if (cell := cells(results, workload).get(name)) and (spread := cell.spread(key))]
        if curve:
            curves.append((name, colour, curve, False))
    return curves


def _series(results: dict[str, Any]) -> str:
    """Plots metrics of workloads that differ in one number."""
    body = ""
    for title, (series, points) in _groups(results).items():
        body += f"<section><h2>{escape(title)}</h2>"
        for key in series["metrics"]:
            body += (f'<h3>{METRICS[key].title} <span class="soft">(less is better)</span></h3>'
                     + plots.growth(_curves(results, points, key), series["across"], METRICS[key].unit))
        body += "</section>"
    return body


def pictures(results: dict[str, Any]) -> dict[str, str]:
    """The plots of all series as SVG files, by their names."""
    return {f"{series['across']}-{key}.svg": plots.picture(_curves(results, points, key), series["across"], METRICS[key].unit,
                                                          f"{title}: {METRICS[key].title}", STYLE)
            for title, (series, points) in _groups(results).items() for key in series["metrics"]}


def _recovery(result: dict[str, Any]) -> str:
    body = f'<h2>{escape(result["title"])}</h2><p class="soft">{escape(result["about"])} Measured: '
    body += f'{escape(result["contestant"])}.</p>'
    if result["skipped"]:
        return f'<section id="{result["name"]}">{body}<p class="bad">Skipped: {escape(result["skipped"])}</p></section>'
    measures = [(title, recovery.pooled(result, name)) for name, title in result["measures"].items()]
    measures = [(title, samples) for title, samples in measures if samples]
    body += plots.cumulative([(title, colour, samples) for colour, (title, samples) in zip((0, 2, 3, 4, 5), measures)],
                             result["goal_ms"])
    rows = ""
    for title, samples in measures:
        values = [recovery.quantile(samples, share) for share in (0.5, 0.9, 0.99, 1)]
        rows += (f'<tr><td class="name">{escape(title)} <span class="soft">ms</span></td>'
                 + "".join(f"<td>{number(value)}</td>" for value in values) + f"<td>{len(samples)}</td></tr>")
    body += _table(["p50", "p90", "p99", "max", "samples"], rows)
    good = [run["figures"] for run in result["runs"] if not run["failures"]]
    met = recovery.goal_met(result)
    copies = sum(figures.get("second_copies", 0) for figures in good)
    body += (f'<p>{len(good)} of {len(result["runs"])} runs are valid. Goal (dashed): {escape(result["goal"])}: '
             f'{"not measured" if met is None else "met" if met else "<span class=bad>missed</span>"}.'
             + (f" {others} runs were disturbed by other processes." if (others := recovery.disturbed(result)) else "")
             + (f" {copies} deliveries were second copies, which clients ignore." if copies else "") + "</p>")
    for i, run in enumerate(result["runs"]):
        for failure in run["failures"]:
            body += f'<p class="bad">run {i + 1} failed: {escape(failure)}</p>'
    return f'<section id="{result["name"]}">{body}</section>'


def _introduction(results: dict[str, Any]) -> str:
    """Explains the method, if a workload was measured."""
    if not results["workloads"]:
        return ""
    names = ", ".join(c["name"] + (f" ({c['version']})" if c["version"] else "") for c in results["contestants"])
    return f"""<p>Measured: {escape(names)}. Bars show medians of {results["rounds"]} rounds, whiskers the lowest and the highest round.
The contestants took turns in each round. CPU is the user and system time of all server processes in the measured window.
Every delivery was checked. A run failed, and is in no figure, if a stroke was lost, repeated or out of order, or if the load
generator used more than 80 % of a core. A stroke is about 200 bytes of JSON. Latency counts from the scheduled send time.</p>
<p>Unless stated otherwise, inkmesh writes each stroke to disk before it is sent to subscribers, stores it on at least two
nodes, and acknowledges it when two nodes have it. A cluster of one node acknowledges after one. The floor only copies frames
and stores nothing: it is a lower bound, except that it sends every stroke to every node. The durable floor also flushes and
acknowledges as inkmesh does, but has no checkpoints. Kernel threads, such as those that write to the disk, are counted only in the CPU of the
machine. {disk.NO_DEVICE if _without_device(results) else "Bytes written are those of the stores' whole device."}</p>"""


def page(results: dict[str, Any]) -> str:
    machine = results["machine"]
    nice = f" Servers and generator ran at nice {machine['nice']}." if machine["nice"] else ""
    about = (f"{machine['processor']}, {machine['cores']} cores, {machine['memory_gib']} GiB, Linux {machine['kernel']}, "
             f"TCP with {machine['congestion']}, stores on {machine['disk']}. Commit {machine['commit']}.{nice}")
    title = "cost of a delivery" if results["workloads"] else "benchmark"
    sections = "".join(_section(results, workload) for workload in results["workloads"])
    sections += _series(results)
    recoveries = results.get("recoveries", [])
    if recoveries:
        sections += "<h1>Recovery after faults</h1><p>The samples of all runs. Each run was checked: every stroke was acknowledged, \
and every subscriber received every stroke once and in order.</p>"
        sections += "".join(map(_recovery, recoveries))
    if results.get("goals"):
        sections += ("<h1>Figures with goals</h1><p>Medians of the valid runs, with the lowest and the highest round. The builds took "
                     "turns, and their ratios are those within each round.</p>" + "".join(map(goals.section, results["goals"])))
    if "counts" in results:
        sections += counts.section(results["counts"])
    if "scale" in results:
        sections += scale.section(results["scale"])
    if "micro" in results:
        sections += micro.section(results["micro"])
    return f"""<!doctype html>
<html lang="en"><meta charset="utf-8"><meta name="viewport" content="width=device-width,initial-scale=1">
<title>inkmesh: {title}</title><style>{STYLE}</style>
<h1>{title[0].upper() + title[1:]}</h1>
<p class="soft">{escape(about)}</p>
{_introduction(results)}
{_overview(results) if results["workloads"] else ''}
{sections}
</html>
"""


def _aligned(rows: list[list[str]]) -> list[str]:
    """Lines with the first column at the left, and the others at the right."""
    first, *widths = (max(map(len, column)) for column in zip(*rows))
    return [f"  {label:<{first}}" + "".join(f"{text:>{width + 3}}" for text, width in zip(texts, widths)) for label, *texts in rows]


def _medians_text(parts: dict[str, Cell], workload: dict[str, Any]) -> list[str]:
    """A row for each metric, and a column for each contestant."""
    rows = [["", *parts]]
    for key in _columns(parts, workload):
        if key not in ONLY_IN_REPORT:
            spreads = [cell.spread(key) for cell in parts.values()]
            rows.append([f"{key} [{METRICS[key].unit}]".removesuffix(" []"),
                         *("-" if spread is None else f"{number(spread.median)} ±{spread.relative / 2:.0%}" for spread in spreads)])
    if any(cell.failures for cell in parts.values()):
        rows.append(["FAILED", *(f"{len(cell.failures)} of {len(cell.runs)}" for cell in parts.values())])
    if any(cell.disturbed for cell in parts.values()):
        rows.append(["disturbed", *(f"{cell.disturbed} of {len(cell.good)}" for cell in parts.values())])
    return _aligned(rows)


def table(results: dict[str, Any]) -> str:
    """The table for the terminal: medians, and the spread of the rounds."""
    lines = []
    for workload in results["workloads"]:
        parts = cells(results, workload["name"])
        if not parts:
            continue
        lines += [f"{workload['name']}: {workload['title']}", *_medians_text(parts, workload)]
        keys, ratios = _ratios(results, workload)
        if keys and ratios:
            lines += _aligned([["ratios of medians", *keys], *([pair, *texts] for pair, texts in ratios.items())])
        if ratios_by_round := _comparisons(results, workload)[:6]:
            lines += ["  ratios within each round", *(f"    {ratio}" for ratio in ratios_by_round)]
        lines.append("")
    if _without_device(results):
        lines.append(disk.NO_DEVICE)
    if "counts" in results:
        lines.append(counts.table(results["counts"]))
    lines += map(goals.table, results.get("goals", []))
    if "scale" in results:
        lines.append(scale.table(results["scale"]))
    if "micro" in results:
        lines.append(micro.table(results["micro"]))
    return "\n".join(lines)
