"""The set of runs from which the manual's figures come: its parts, their order, and the goals for their results."""
from __future__ import annotations

from dataclasses import dataclass, field

COUNTS = "counts"
FULL_SPEED = "mesh-closed"
FLUSHING = ("ws-redis-flushed", "jetstream-flushed")  # the rivals that acknowledge only what is on a disk
# The compilers of Node.js need a longer warm-up, and its servers take longer to start.
NODE_SERVERS = ("ws-redis", "ws-redis-stream", "ws-redis-flushed", "socketio", "socketio-inkmesh", "y-websocket", "hocuspocus")
NODE_WARM_S = 4
NODE_START_S = 1.5


@dataclass(frozen=True)
class Part:
    """A workload of workloads.py, a workload of bench/goals, or the counts."""

    name: str
    rounds: dict[str, int] = field(default_factory=lambda: {"inkmesh": 1})  # by contestant
    seconds: float = 10  # of the measured window; 10 s hold two checkpoints of each node
    warm: float = 1  # seconds before the window
    other_s: float = 1  # an estimate of the rest of a run, for the time left
    arguments: tuple[str, ...] = ()  # for a workload of bench/goals
    of_full_speed: float = 0  # the workload's rate is this share of what inkmesh has reached in FULL_SPEED; 0: it keeps its own

    def warm_s(self, contestant: str) -> float:
        return max(self.warm, NODE_WARM_S) if self.warm and contestant in NODE_SERVERS else self.warm

    def expected_s(self, contestant: str) -> float:
        """The duration of one run."""
        return self.warm_s(contestant) + self.seconds + self.other_s + (NODE_START_S if contestant in NODE_SERVERS else 0)

    def turns(self) -> list[tuple[int, str]]:
        """The round, from 1, and the contestant of each run. The order is reversed in every other round. A contestant with fewer
        rounds than others is spread evenly over theirs, because a machine's speed drifts."""
        most = max(self.rounds.values())
        turns = []
        for number in range(most):
            due = [name for name, count in self.rounds.items() if number in [(2 * i + 1) * most // (2 * count) for i in range(count)]]
            turns += [(number + 1, name) for name in (due if number % 2 == 0 else due[::-1])]
        return turns


def _each(rounds: int, *contestants: str) -> dict[str, int]:
    return dict.fromkeys(contestants, rounds)


# The most important parts come first.
PARTS = (
    Part("mesh-100", _each(10, "inkmesh", "nats")),
    Part("mesh", {**_each(10, "inkmesh", "durable-floor"), **_each(4, "nats", *FLUSHING),
                  **_each(2, "jetstream", "ws-redis-stream", "inkmesh-encrypted")}),
    # At full speed, the log fills and causes a checkpoint long before 5 s are over.
    Part(FULL_SPEED, _each(10, "inkmesh", "nats", *FLUSHING), seconds=5),
    # The log's segments grow during the warm-up.
    Part("mesh-fast", _each(10, "inkmesh", "nats"), warm=5, of_full_speed=2 / 3),
    Part("mesh-50", _each(10, "socketio-inkmesh", "socketio")),
    Part("mesh-600", {**_each(10, "inkmesh", "durable-floor"), "nats": 3}, seconds=12),
    Part("mesh-800", {**_each(10, "inkmesh", "durable-floor"), "nats": 3}, seconds=12),
    Part("mesh-1000", _each(3, "inkmesh", "nats")),
    Part("mesh-1400", _each(3, "inkmesh", "durable-floor", "nats"), seconds=12, warm=5),
    Part("fifty_nodes", seconds=0, warm=0, other_s=150),
    Part("fanout", _each(3, "inkmesh", "inkmesh-streams", "bun", "nats", "ws-redis")),
    Part("idle", _each(10, "inkmesh", "bun"), seconds=1, warm=0, other_s=3),
    Part("idle-open", {**_each(10, "inkmesh", "bun"), **_each(1, "inkmesh-streams", "nats", "ws-redis")}, seconds=1, warm=0, other_s=4),
    Part("ingest", _each(3, "inkmesh"), seconds=5),
    Part("catchup-100k", seconds=0, warm=0, other_s=12),
    Part(COUNTS, warm=0, other_s=28),
    Part("store_size", seconds=0, warm=0, other_s=85, arguments=("pen", "board", "images")),
    Part("documents-saved", _each(1, "inkmesh", "hocuspocus"), warm=NODE_WARM_S, other_s=3),
    Part("documents", _each(1, "inkmesh", "y-websocket"), warm=NODE_WARM_S, other_s=3),
    # Last, because the disk stays busy after its stores are removed.
    Part("large_removal", seconds=0, warm=0, other_s=360),
)


@dataclass(frozen=True)
class Goal:
    """The limit for the median of a figure, or for its ratio to that of the contestant `against`."""

    part: str
    figure: str
    against: str | None
    limit: float
    contestant: str = "inkmesh"
    is_minimum: bool = False

    def is_met(self, found: float) -> bool:
        return found >= self.limit if self.is_minimum else found <= self.limit


GOALS = (
    Goal(FULL_SPEED, "deliveries_per_s", "ws-redis-flushed", 2, is_minimum=True),
    Goal(FULL_SPEED, "deliveries_per_s", "nats", 1, is_minimum=True),
    *(Goal(part, "cpu_us_per_delivery", "durable-floor", 1.35) for part in ("mesh", "mesh-800")),
    Goal("mesh", "latency_p99", "durable-floor", 1.5),
    Goal("mesh-fast", "latency_p99", "nats", 1),
    Goal("mesh", "written_to_data", None, 3.5),
    *(Goal(part, "cpu_us_per_delivery", "nats", 1) for part in ("mesh-100", "mesh", "mesh-600", "mesh-800", "mesh-1000")),
    Goal("mesh", "latency_p50", "durable-floor", 1.5),
    Goal("mesh-600", "latency_p99", "durable-floor", 2.5),
    Goal("mesh-800", "latency_p50", "durable-floor", 5),
    Goal("idle", "bytes_per_connection", None, 3_200),
    Goal("idle-open", "bytes_per_connection", None, 5_000),
    Goal("mesh-50", "latency_p50", "socketio", 2.5, "socketio-inkmesh"),
    Goal(COUNTS, "allocations", None, 40),
    Goal(COUNTS, "lookups by name", None, 124),
)
