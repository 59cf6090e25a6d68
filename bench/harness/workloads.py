"""The workloads of the benchmark."""
from __future__ import annotations

from dataclasses import dataclass, field
from typing import Any


@dataclass(frozen=True)
class Series:
    """Workloads that differ in one number. The report has a plot of each metric against it."""

    title: str
    across: str  # what the number counts
    metrics: tuple[str, ...]


# The dialects of servers that keep documents of Yjs, and no drawings.
DOCUMENTS = ("y-websocket", "hocuspocus")


@dataclass(frozen=True)
class Workload:
    """`options` are for the load generator. `settings` are for inkmesh; other servers ignore them."""

    name: str
    title: str
    options: list[str]
    nodes: int = 1
    headline: str = "cpu_us_per_delivery"
    plots: tuple[str, ...] = ("cpu_us_per_delivery", "latency")
    settings: dict[str, Any] = field(default_factory=dict)
    short: bool = True       # part of --short
    only: tuple[str, ...] = ()  # dialects that take part; empty: all but DOCUMENTS
    documents: bool = False  # the load generator is documents.mjs, and not bench_load
    seconds: float = 5
    warm: float = 1.5
    settle: float | None = None  # seconds before the first stroke, if not those of settle_s()
    # pinned: the servers run on core 1, the generator on core 0. free: all run on all cores, which is better for three nodes on
    # two cores, because a pinned generator would share its core.
    servers_cpus: str = "pinned"
    series: tuple[tuple[Series, int], ...] = ()  # the plots in which the workload is a point, and its place there
    against_disk: bool = False  # measure LMDB alone on the same disk before each run
    counts_bytes: bool = False  # check the traffic between nodes
    kills: bool = False  # the run kills the first node; "{first_pid}" in `options` is its PID
    smaller: tuple[str, ...] = ()  # further options with --short, for workloads that are large by default
    streams: bool = False  # its readers can use event streams, so it takes part in --streams

    def settle_s(self) -> float:
        """If a warm-up with strokes follows, the pause only has to let subscriptions reach the other nodes."""
        return self.settle or (0.25 if self.options[0] in ("fanout", "mesh", "latency") else 1)

    def takes(self, servers: Any) -> bool:
        if self.nodes > 1 and not servers.clusters:
            return False
        if self.kills and not getattr(servers, "survives_kills", True):
            return False
        if getattr(servers, "streams", False) and not self.streams:
            return False
        return servers.dialect in self.only if self.only else servers.dialect not in DOCUMENTS


NODES = Series("The same 900 people and 4,500 strokes/s on more nodes", "nodes", ("cpu_us_per_delivery",))
LOAD = Series("More and more drawings with 3 people each, 5 strokes/s per person", "drawings",
              ("latency_p50", "latency_p99", "cpu_us_per_delivery"))
TRAFFIC_PLOTS = ("link_bytes_per_stroke", "link_bytes_per_copy", "cpu_us_per_delivery")
IDLE_PLOTS = ("bytes_per_connection", "cpu_us_per_open")
INGEST_PLOTS = ("acks_per_s", "cpu_us_per_stroke", "ack_latency")
SLOW_PLOTS = ("latency", "rss_growth_mib", "cpu_us_per_delivery")
DOCUMENTS_PLOTS = ("cpu_us_per_delivery", "latency", "memory_mib", "open_latency")
CATCHUP_PLOTS = ("caught_up_per_s", "catchup_p50", "cpu_us_per_delivery")

WORKLOADS = [
    Workload("fanout", "One drawing, 500 readers, 100 strokes/s",
             ["fanout", "--subscribers", "500", "--rate", "100"], streams=True),
    Workload("fanout-closed", "One drawing, 500 readers, as fast as possible: 16 outstanding strokes",
             ["fanout", "--subscribers", "500", "--window", "16"],
             # Without the floor: there the generator is the bottleneck, because the floor sends each frame separately.
             plots=("cpu_us_per_delivery", "deliveries_per_s", "latency"), short=False, only=("inkmesh",), streams=True),
    # 40 s hold many checkpoints. The kernel writes unflushed pages after 30 s, so they also hold the writes of servers that never flush.
    Workload("mesh", "300 drawings with 3 people each, one at each of 3 nodes, 5 strokes/s per person",
             ["mesh", "--drawings", "300", "--rate", "5"], nodes=3, servers_cpus="free", series=((NODES, 3), (LOAD, 300)),
             plots=("cpu_us_per_delivery", "latency", "written_to_data"), seconds=40, warm=5),
    *(Workload(f"mesh-{drawings}", f"The same with {drawings:,} drawings", ["mesh", "--drawings", str(drawings), "--rate", "5"],
               nodes=3, servers_cpus="free", series=((LOAD, drawings),), short=False, seconds=40, warm=5)
      for drawings in (100, 600, 800, 1000, 1400)),
    # Socket.IO overloads two cores with more drawings. The compilers of Node.js need the long warm-up.
    Workload("mesh-50", "The same with 50 drawings", ["mesh", "--drawings", "50", "--rate", "5"], nodes=3, servers_cpus="free",
             short=False, seconds=10, warm=5),
    Workload("mesh-async", "The same 300 drawings, inkmesh with durability async",
             ["mesh", "--drawings", "300", "--rate", "5"], nodes=3, servers_cpus="free", settings={"durability": "async"},
             short=False),
    Workload("mesh-threads", "The same 300 drawings, with a thread for the clients of each node",
             ["mesh", "--drawings", "300", "--rate", "5"], nodes=3, servers_cpus="free", settings={"threads": 1},
             headline="loop_us_per_stroke", plots=("loop_us_per_stroke", "cpu_us_per_stroke", "latency"), short=False,
             only=("inkmesh",)),
    Workload("mesh-threads-closed", "The same, as fast as possible: what stays on the loop's thread bounds a node",
             ["mesh", "--drawings", "300", "--rate", "0"], nodes=3, servers_cpus="free", settings={"threads": 1},
             headline="loop_us_per_stroke", plots=("loop_us_per_stroke", "cpu_us_per_stroke", "deliveries_per_s"), short=False,
             only=("inkmesh",)),
    # Each process gets few strokes, so the compilers of Node.js need a longer warm-up.
    Workload("pairs-9", "9 nodes, 54 drawings with 2 people each at 2 of the nodes, 5 strokes/s per person",
             ["mesh", "--drawings", "54", "--people", "2", "--rate", "5"], nodes=9, servers_cpus="free",
             plots=("link_bytes_per_stroke", "cpu_us_per_delivery", "latency"), short=False, warm=4),
    Workload("mesh-pairs", "150 drawings with 2 people each, so that each drawing is at two of 6 nodes",
             ["mesh", "--drawings", "150", "--people", "2", "--rate", "5"], nodes=6, servers_cpus="free", short=False,
             warm=5),
    Workload("mesh-5", "The same 300 drawings on 5 nodes",
             ["mesh", "--drawings", "300", "--rate", "5"], nodes=5, servers_cpus="free", short=False, series=((NODES, 5),)),
    Workload("mesh-9", "The same on 9 nodes",
             ["mesh", "--drawings", "300", "--rate", "5"], nodes=9, servers_cpus="free", short=False, series=((NODES, 9),)),
    Workload("mesh-slow", "The same 300 drawings, 1 stroke/s per person",
             ["mesh", "--drawings", "300", "--rate", "1"], nodes=3, servers_cpus="free", short=False),
    Workload("mesh-3-copies", "300 drawings, 5 strokes/s per person, stored on 3 nodes, acknowledged after 2",
             ["mesh", "--drawings", "300", "--rate", "5"], nodes=3, servers_cpus="free",
             settings={"replicas": 3, "ack": 2}, short=False, only=("inkmesh",)),
    Workload("bytes-no-homes", "300 drawings, all 3 people of each at one node, no homes: no strokes for other nodes",
             ["mesh", "--drawings", "300", "--rate", "5", "--together"], nodes=3, servers_cpus="free",
             headline="link_bytes_per_stroke", plots=TRAFFIC_PLOTS, settings={"replicas": 0}, short=False,
             only=("inkmesh",), counts_bytes=True),
    Workload("bytes-homes", "The same with 2 homes: copies only for them",
             ["mesh", "--drawings", "300", "--rate", "5", "--together"], nodes=3, servers_cpus="free",
             headline="link_bytes_per_stroke", plots=TRAFFIC_PLOTS, short=False, only=("inkmesh",),
             counts_bytes=True),
    Workload("mesh-closed", "300 drawings, as fast as possible: each of 900 people draws when its last stroke has arrived",
             ["mesh", "--drawings", "300", "--rate", "0"], nodes=3, servers_cpus="free", short=False,
             headline="deliveries_per_s", plots=("cpu_us_per_delivery", "deliveries_per_s", "latency")),
    Workload("mesh-fast", "300 drawings, 15 strokes/s per person, or with --manual two thirds of inkmesh's full speed",
             ["mesh", "--drawings", "300", "--rate", "15"], nodes=3, servers_cpus="free", short=False, seconds=10, warm=5,
             headline="latency_p99"),
    Workload("latency", "From one node to another, 100 strokes/s",
             ["latency", "--rate", "100"], nodes=3, headline="latency_p50", servers_cpus="free"),
    Workload("latency-async", "From one node to another, 100 strokes/s, inkmesh with durability async",
             ["latency", "--rate", "100"], nodes=3, headline="latency_p50", servers_cpus="free",
             settings={"durability": "async"}, short=False),
    Workload("idle", "2,000 idle connections",
             ["idle", "--connections", "2000"], headline="bytes_per_connection", plots=IDLE_PLOTS),
    Workload("idle-10000", "10,000 idle connections",
             ["idle", "--connections", "10000"], headline="bytes_per_connection", plots=IDLE_PLOTS, short=False),
    Workload("idle-open", "5,000 idle connections with open drawings, 3 people each",
             ["idle", "--connections", "5000", "--people", "3"], headline="bytes_per_connection",
             plots=IDLE_PLOTS, short=False, streams=True),
    # The memory of so few drawings hardly counts. Within 8 s, the node sends comments to every event stream.
    Workload("idle-readers", "5,000 idle connections with open drawings, 500 people each",
             ["idle", "--connections", "5000", "--people", "500"], headline="bytes_per_connection",
             plots=IDLE_PLOTS, short=False, seconds=8, streams=True),
    # Longer than the others, so that the write-ahead log is moved into LMDB several times.
    Workload("ingest", "200 authors with 4 outstanding strokes each, no readers",
             ["ingest", "--publishers", "200", "--channels", "200", "--window", "4"], nodes=3,
             headline="acks_per_s", plots=INGEST_PLOTS, servers_cpus="free", short=False, only=("inkmesh",),
             seconds=10, warm=3, against_disk=True),
    Workload("ingest-one", "The same at one node, compared with LMDB alone on the same disk",
             ["ingest", "--publishers", "200", "--channels", "200", "--window", "4"],
             headline="disk_share", plots=(*INGEST_PLOTS, "disk_share"), short=False, only=("inkmesh",),
             seconds=10, warm=3, against_disk=True),
    # The silent readers miss more than their outboxes hold, so they must get it from the log.
    Workload("slow", "One drawing, 450 readers, 200 strokes/s, and 50 clients that do not read until the end",
             ["fanout", "--subscribers", "450", "--silent", "50", "--rate", "200"], headline="latency_p99",
             plots=SLOW_PLOTS, short=False, seconds=10, settings={"outbox": "512KiB"}, streams=True),
    Workload("slow-none", "The same without the 50 clients that do not read",
             ["fanout", "--subscribers", "450", "--rate", "200"], headline="latency_p99",
             plots=SLOW_PLOTS, short=False, seconds=10, settings={"outbox": "512KiB"}, streams=True),
    Workload("catchup", "Opening a drawing of 20,000 strokes", ["catchup", "--strokes", "20000"],
             headline="caught_up_per_s", plots=CATCHUP_PLOTS, short=False, only=("inkmesh",)),
    # After 7 s all strokes are in LMDB, so they are read from there.
    Workload("catchup-100", "Loading the last 100 of 20,000 strokes, with a cursor",
             ["catchup", "--held", "19900", "--strokes", "100", "--readers", "200"],
             headline="catchup_p50", plots=CATCHUP_PLOTS, short=False, only=("inkmesh",), settle=7),
    Workload("catchup-100k", "Loading the last 100,000 of 120,000 strokes, with a cursor",
             ["catchup", "--held", "20000", "--strokes", "100000", "--readers", "5"],
             headline="catchup_p50", plots=CATCHUP_PLOTS, short=False, only=("inkmesh",), settle=7),
    Workload("churn", "150 people open one new drawing after the other at 3 nodes, 20 on each connection",
             ["churn", "--people", "150", "--drawings", "20"], nodes=3, headline="drawings_per_s",
             plots=("drawings_per_s", "cpu_us_per_drawing", "open_latency"), servers_cpus="free", short=False),
    Workload("open-quiet", "One person opens one new drawing after the other", ["churn", "--people", "1", "--drawings", "20"],
             nodes=3, headline="open_p50", plots=("open_latency",), servers_cpus="free", short=False),
    Workload("reconnect", "A node is killed: its 1,000 clients reconnect to the two others at once",
             ["reconnect", "--clients", "1000", "--kill", "{first_pid}"], nodes=3, headline="all_live_ms",
             plots=("all_live_ms", "live_latency"), servers_cpus="free", short=False, kills=True),
    # The plots over time also show the 5 s before and after the measured window.
    Workload("crowd-opens", "10,000 people open one drawing of 3,000 strokes within a minute",
             ["crowd-opens"], nodes=3, headline="open_p99", plots=("over_time", "open_latency", "latency"),
             servers_cpus="free", short=False, only=("inkmesh",), warm=5,
             smaller=("--clients", "1000", "--within", "6")),
    Workload("crowd-watches", "20 people draw 5 strokes/s and send 30 signals/s each, 10,000 look on at 3 nodes",
             ["crowd-watches"], nodes=3, headline="latency_p99", plots=("over_time", "latency"),
             servers_cpus="free", short=False, only=("inkmesh",), seconds=20, warm=5, smaller=("--clients", "1000")),
    Workload("crowd-returns", "A node is killed: its 10,000 clients return to the two others within 2 s",
             ["crowd-returns", "--kill", "{first_pid}"], nodes=3, headline="ack_p99",
             plots=("over_time", "open_latency", "ack_latency"), servers_cpus="free", short=False, only=("inkmesh",),
             seconds=2, warm=5, kills=True, smaller=("--clients", "1000")),
    # Hocuspocus saturates two slow cores with 30 texts.
    Workload("documents", "15 texts with 3 people each, one at each of 3 nodes, 5 letters/s per person; clients of y-websocket",
             ["--client", "y-websocket", "--texts", "15"], nodes=3, plots=DOCUMENTS_PLOTS, servers_cpus="free", short=False,
             only=("inkmesh", "y-websocket"), documents=True, seconds=10, warm=3),
    Workload("documents-saved", "The same with clients of Hocuspocus, which tell when a letter is saved",
             ["--client", "hocuspocus", "--texts", "15"], nodes=3, plots=(*DOCUMENTS_PLOTS, "ack_latency"), servers_cpus="free", short=False,
             only=("inkmesh", "hocuspocus"), documents=True, seconds=10, warm=3),
]
