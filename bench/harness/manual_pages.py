"""Writes the manual's tables and charts from saved results. In a page, each stands between <!-- bench:NAME --> and <!-- /bench -->."""
from __future__ import annotations

import re
from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from pathlib import Path

import plots
import report
from manual_parts import COUNTS, FLUSHING, FULL_SPEED, GOALS
from manual_results import Results, Run

PAGES = (Path("README.md"), Path("docs/reference/performance.md"))
IMAGES = Path("docs/images")
MARKED = re.compile(r"(<!-- bench:([\w-]+) -->\n).*?(<!-- /bench -->)", re.S)
BACKLOG = re.compile(r"deliveries: (\d+) lost; (\d+) strokes were not acknowledged")

DRAWINGS = {"mesh-100": 100, "mesh": 300, "mesh-600": 600, "mesh-800": 800, "mesh-1000": 1000, "mesh-1400": 1400}  # by part
PEOPLE, RATE, NODES = 3, 5, 3  # of these parts: people in a drawing, strokes a second of each, and nodes
SSD_ENDURANCE_TB = 600
TB_A_DAY = 1024 * 86_400 / 1e12  # at 1 KiB/s

NAMES = {
    "inkmesh": "**inkmesh**",
    "inkmesh-encrypted": "inkmesh with keys between nodes",
    "inkmesh-streams": "inkmesh with event streams",
    "durable-floor": "durable floor",
    "nats": "core NATS",
    "jetstream": "NATS JetStream",
    "jetstream-flushed": "NATS JetStream, `sync_interval: always`",
    "ws-redis-flushed": "ws + Redis stream, `appendfsync always`",
    "ws-redis": "ws + Redis",
    "ws-redis-stream": "ws + Redis stream",
    "bun": "Bun",
    "socketio": "Redis",
    "socketio-inkmesh": "**inkmesh**",
    "hocuspocus": "Hocuspocus + Redis",
    "y-websocket": "y-websocket, one process",
}
PROMISES = {
    "inkmesh": "flushed to two disks",
    "inkmesh-encrypted": "flushed to two disks",
    "durable-floor": "flushed to two disks",
    "jetstream-flushed": "flushed to two disks",
    "ws-redis-flushed": "flushed to one disk",
    "jetstream": "in memory on two machines",
    "ws-redis-stream": "in memory, on disk within 1 s",
    "nats": "not stored",
}


def rounded(amount: float) -> str:
    """Two significant digits below 100, and three from there on."""
    if amount == 0:
        return "0"
    if abs(amount) >= 9.95:
        return f"{float(f'{amount:.3g}') if abs(amount) >= 100 else amount:,.0f}"
    return f"{amount:.{1 - int(f'{amount:.1e}'.partition('e')[2])}f}"


@dataclass(frozen=True)
class Column:
    title: str
    figure: str
    unit: str = ""
    convert: Callable[[float], float] = float  # from the saved figure to the unit


@dataclass(frozen=True)
class Row:
    labels: tuple[str, ...]
    part: str
    contestant: str = "inkmesh"


CPU = Column("CPU time per delivery", "cpu_us_per_delivery", "µs")
MEDIAN = Column("median latency", "latency_p50", "ms")
P99 = Column("p99 latency", "latency_p99", "ms")


def _markdown(heads: Sequence[str], texts: int, rows: Sequence[Sequence[str]]) -> str:
    """`texts`: the number of columns, from the left, that are not numbers."""
    rule = ["---"] * texts + ["---:"] * (len(heads) - texts)
    return "\n".join("| " + " | ".join(cells) + " |" for cells in (heads, rule, *rows))


def _overload(results: Results, run: Run) -> str:
    """Explains a run that ended with a backlog, if its load exceeds the contestant's own full speed. Otherwise empty."""
    backlog = BACKLOG.fullmatch(run.failure)
    offered = DRAWINGS.get(run.part, 0) * PEOPLE * RATE * PEOPLE
    most = results.median(FULL_SPEED, run.contestant, "deliveries_per_s")
    if not backlog or not most or offered <= most:
        return ""
    # A missing delivery of an acknowledged stroke may be a loss, and inkmesh does not get the benefit of that doubt.
    if run.contestant.startswith("inkmesh") and int(backlog[1]) > PEOPLE * int(backlog[2]):
        return ""
    name = NAMES[run.contestant].strip("*").replace(", ", " with ")
    return (f"{DRAWINGS[run.part]:,} drawings need {offered:,} deliveries a second, and {name} reaches {rounded(most)} "
            "when each person waits for the last stroke. A round does not count if its backlog did not clear in time.")


def _with_failures(results: Results, text: str, runs: Sequence[Run]) -> str:
    failed = ["- " + (_overload(results, run)
                      or f"Round {run.round} of `{run.part}` failed for `{run.contestant}`: `{run.failure.replace('`', '')}`")
              for run in runs if run.failure]
    return "\n\n".join(filter(None, (text, "\n".join(dict.fromkeys(failed)))))


def _cell(results: Results, row: Row, column: Column) -> str:
    median = results.median(row.part, row.contestant, column.figure)
    if median is not None:
        return f"{rounded(column.convert(median))} {column.unit}".strip()
    runs = results.of(row.part, row.contestant)
    if runs and all(_overload(results, run) for run in runs):
        return "overloaded"
    return "failed" if runs and all(run.failure for run in runs) else "not measured"


def _rounds(runs: Sequence[Run]) -> str:
    valid = sum(not run.failure for run in runs)
    return str(valid) if valid == len(runs) else f"{valid} of {len(runs)}"


def _table(results: Results, heads: Sequence[str], columns: Sequence[Column], rows: Sequence[Row]) -> str:
    """A row for each contestant of a part, with the medians and the number of its valid rounds. The failed ones follow."""
    cells = [[*row.labels, *(_cell(results, row, column) for column in columns), _rounds(results.of(row.part, row.contestant))]
             for row in rows]
    text = _markdown([*heads, *(column.title for column in columns), "rounds"], len(heads), cells)
    return _with_failures(results, text, [run for row in rows for run in results.of(row.part, row.contestant)])


def _list(results: Results, heads: Sequence[str], lines: Sequence[tuple[str, Column]]) -> str:
    """A row for each figure of inkmesh, given with its part."""
    cells = [[column.title, _cell(results, Row((), part), column)] for part, column in lines]
    return _with_failures(results, _markdown(heads, 1, cells), [run for part, _ in lines for run in results.of(part, "inkmesh")])


def _reported(results: Results, part: str, heads: Sequence[str], prefix: str = "") -> str:
    """All figures that a workload of bench/goals has reported, without the `prefix` of their names."""
    runs = results.of(part, "inkmesh")
    units = {name: unit for run in runs for name, unit in run.units.items()}
    if not units:
        return _with_failures(results, "", runs) or f"`{part}` was not measured."
    return _list(results, heads, [(part, Column(name.removeprefix(prefix), name, unit)) for name, unit in units.items()])


def _servers(part: str, *contestants: str) -> list[Row]:
    return [Row((NAMES[name],), part, name) for name in contestants]


def _with_promises(results: Results, *contestants: str) -> str:
    rows = [Row((NAMES[name], PROMISES[name]), "mesh", name) for name in contestants if results.of("mesh", name)]
    return _table(results, ("server", "an acknowledged stroke is"), (CPU, MEDIAN, P99), rows)


def _setup(results: Results) -> str:
    if not results.setup or not results.runs:
        return "Nothing has been measured yet."
    dates = sorted({run.date for run in results.runs})
    when = f"on {dates[0]}" if len(dates) == 1 else f"from {dates[0]} to {dates[-1]}"
    setup = results.setup
    return f"Measured {when} with {setup.version} at commit {setup.commit}, {setup.build}.\nMachine: {setup.machine}. Rivals: {setup.rivals}."


def _headline(results: Results) -> str:
    """The range of inkmesh's ratios to NATS, over the loads at which both have valid runs."""
    parts = [part for part in DRAWINGS if results.ratio(part, "inkmesh", "nats", CPU.figure)]
    if not parts:
        return "inkmesh has not been compared with NATS yet."

    def span(texts: Sequence[str]) -> str:
        return " to ".join(dict.fromkeys((texts[0], texts[-1])))

    def ratios(column: Column) -> list[float]:
        return sorted(filter(None, (results.ratio(part, "inkmesh", "nats", column.figure) for part in parts)))

    return (f"With {span([f'{DRAWINGS[part]:,}' for part in parts])} drawings on three nodes, inkmesh uses "
            f"{span([f'{ratio:.2f}' for ratio in ratios(CPU)])} times the CPU time of core NATS, which stores nothing.\n"
            f"Its median latency, which includes a disk flush, is {span([rounded(ratio) for ratio in ratios(MEDIAN)])} times that of NATS.")


def _chart_file(column: Column) -> Path:
    return IMAGES / f"drawings-{column.figure}.svg"


def _chart(results: Results, column: Column) -> str | None:
    """A figure of inkmesh and NATS by the number of drawings. None unless one of them has two points."""
    curves: list[plots.Curve] = []
    for name, colour in (("inkmesh", 0), ("nats", 2)):
        points = [(float(drawings), median) for part, drawings in DRAWINGS.items() if (median := results.median(part, name, column.figure))]
        if len(points) > 1:
            curves.append((NAMES[name].strip("*"), colour, points, False))
    title = column.title[0].upper() + column.title[1:]
    return plots.picture(curves, "drawings", column.unit, f"{title}, on logarithmic axes (less is better)", report.STYLE) if curves else None


def _loads(results: Results) -> str:
    rows = [Row((f"{drawings:,}", NAMES[name]), part, name) for part, drawings in DRAWINGS.items() if part != "mesh"
            for name in ("inkmesh", "durable-floor", "nats") if name != "durable-floor" or results.of(part, name)]
    charts = [f"![{column.title} by the number of drawings](../images/{_chart_file(column).name})"
              for column in (CPU, MEDIAN) if _chart(results, column)]
    return "\n\n".join([_table(results, ("drawings", "server"), (CPU, MEDIAN, P99), rows), *charts])


def _sizing(results: Results) -> str:
    def tb_a_day(kib_per_s: float) -> float:
        return kib_per_s / NODES * TB_A_DAY

    columns = (Column("cores per node", "servers_busy", "", lambda cores: cores / NODES),
               Column("writes per node and day", "written_kib_per_s", "TB", tb_a_day),
               Column("writes relative to the data", "written_to_data", "times"),
               Column(f"an SSD of {SSD_ENDURANCE_TB} TBW lasts", "written_kib_per_s", "years",
                      lambda kib_per_s: SSD_ENDURANCE_TB / tb_a_day(kib_per_s) / 365))
    rows = [Row((f"{drawings * PEOPLE:,}", f"{drawings * PEOPLE * RATE:,}"), part) for part, drawings in DRAWINGS.items()]
    return _table(results, ("people", "strokes drawn a second"), columns, rows)


def _full_speed(results: Results) -> str:
    rate = Column("deliveries a second", "deliveries_per_s")
    rivals = [name for name in FLUSHING if results.of(FULL_SPEED, name)]
    text = _table(results, ("server",), (rate, CPU), _servers(FULL_SPEED, "inkmesh", *rivals, "nats"))
    if not results.of("mesh-fast", "inkmesh"):
        return text
    return "\n\n".join((text, "The same people, drawing steadily at two thirds of inkmesh's full speed (`--only mesh-fast --against nats`):",
                        _table(results, ("server",), (rate, CPU, MEDIAN, P99), _servers("mesh-fast", "inkmesh", "nats"))))


def _documents(results: Results) -> str:
    rows = [Row((client, NAMES[name]), part, name)
            for client, part, rival in (("Hocuspocus", "documents-saved", "hocuspocus"), ("y-websocket", "documents", "y-websocket"))
            for name in ("inkmesh", rival)]
    columns = (CPU, MEDIAN, P99, Column("time to open", "open_p50", "ms"), Column("memory", "memory_mib", "MiB"))
    return _table(results, ("client", "server"), columns, rows)


_READERS = ("inkmesh", "inkmesh-streams", "bun", "nats", "ws-redis")
_COUNTS = (Column("instructions, unbatched", "instructions"), Column("allocations, unbatched", "allocations"),
           Column("comparisons and hashes of names, unbatched", "lookups by name"),
           *(Column(name, name) for name in ("system calls", "wakeups", "flushes", "frames between nodes", "bytes between nodes")))

BLOCKS: dict[str, Callable[[Results], str]] = {
    "setup": _setup,
    "headline": _headline,
    "summary": lambda results: _with_promises(results, "inkmesh", *FLUSHING, "jetstream", "ws-redis-stream", "nats"),
    "mesh": lambda results: _with_promises(results, *PROMISES),
    "loads": _loads,
    "socketio": lambda results: _table(
        results, ("adapter",), (CPU, Column("of which in the Socket.IO servers", "socketio_us_per_delivery", "µs"), MEDIAN, P99),
        _servers("mesh-50", "socketio-inkmesh", "socketio")),
    "fanout": lambda results: _table(results, ("server",), (CPU, MEDIAN, P99), _servers("fanout", *_READERS)),
    "documents": _documents,
    "sizing": _sizing,
    "memory": lambda results: _table(
        results, ("server", "open drawings"), (Column("memory per connection", "bytes_per_connection", "kB", lambda size: size / 1000),),
        [*(Row((NAMES[name], "none"), "idle", name) for name in ("inkmesh", "bun")),
         *(Row((NAMES[name], "one"), "idle-open", name) for name in _READERS)]),
    "store": lambda results: _reported(results, "store_size", ("content", "size, relative to the data"), "used pages to data: "),
    "full-speed": _full_speed,
    "ingest": lambda results: _table(
        results, ("server",), (Column("strokes acknowledged a second", "acks_per_s"),), _servers("ingest", "inkmesh")),
    "catch-up": lambda results: _table(
        results, ("server",), (Column("time for 100,000 strokes", "catchup_p50", "ms"), replace(CPU, title="CPU time per stroke")),
        _servers("catchup-100k", "inkmesh")),
    "fifty-nodes": lambda results: _reported(results, "fifty_nodes", ("50 nodes", "result")),
    "removal": lambda results: _reported(results, "large_removal", ("removing a node", "result")),
    "counts": lambda results: _list(results, ("for one stroke", "count"), [(COUNTS, column) for column in _COUNTS]),
}


def filled(page: str, results: Results) -> str:
    """The page with new text between its markers. Raises ValueError for a marker that is unknown or has no end."""
    names = [found[2] for found in MARKED.finditer(page)]
    if len(names) != page.count("<!-- bench:") or not BLOCKS.keys() >= set(names):
        raise ValueError(f"expected pairs of <!-- bench:NAME --> and <!-- /bench -->, with the names {', '.join(BLOCKS)}")
    return MARKED.sub(lambda found: f"{found[1]}\n{BLOCKS[found[2]](results)}\n\n{found[3]}", page)


def files(results: Results, root: Path) -> dict[Path, str | None]:
    """The pages below `root` with these results, and the charts, by their relative paths. None: there is no such chart."""
    return {**{page: filled((root / page).read_text(), results) for page in PAGES},
            **{_chart_file(column): _chart(results, column) for column in (CPU, MEDIAN)}}


def goals_table(results: Results) -> str:
    """The goals of manual_parts.py and whether they are met, for the terminal."""
    rows = []
    for goal in GOALS:
        found = (results.ratio(goal.part, goal.contestant, goal.against, goal.figure) if goal.against
                 else results.median(goal.part, goal.contestant, goal.figure))
        rounds = " and ".join(_rounds(results.of(goal.part, name)) for name in (goal.contestant, goal.against) if name)
        verdict = "no result" if found is None else "met" if goal.is_met(found) else "MISSED"
        rows.append([goal.part, goal.figure + (f", to {goal.against}" if goal.against else ""),
                     "-" if found is None else f"{found:.3f}", f"{'at least' if goal.is_minimum else 'at most'} {goal.limit:g}", rounds, verdict])
    return _markdown(("part", "figure", "result", "limit", "rounds", "goal"), 2, rows)
