"""Creates the streams of the rivals `jetstream` and `jetstream-flushed`. bench/load/dialect_nats.cpp has their clients."""
from __future__ import annotations

import json
import socket
from dataclasses import dataclass
from pathlib import Path
from typing import Any

REPLICAS = 3
ANSWER_WITHIN_S = 0.5  # a cluster without a leader may not answer


@dataclass(frozen=True)
class Setup:
    streams: int  # the drawings are spread over them by a hash
    sync_interval: str

    def settings(self, folder: Path) -> str:
        """For a node's configuration file."""
        return (f'jetstream {{ store_dir: "{folder}", sync_interval: "{self.sync_interval}" }}\n'
                f'mappings {{ "store.*": "part.{{{{partition({self.streams},1)}}}}.{{{{wildcard(1)}}}}" }}\n')


DEFAULT = Setup(streams=1, sync_interval="2m")
FLUSHED = Setup(streams=12, sync_interval="always")  # a stream flushes its writes one after the other


def _request(address: tuple[str, int], subject: str, body: dict[str, Any]) -> dict[str, Any]:
    """One call of JetStream's API. Raises OSError if there is no answer."""
    payload = json.dumps(body)
    with socket.create_connection(address, timeout=ANSWER_WITHIN_S) as connection, connection.makefile("rb") as lines:
        connection.sendall(f'CONNECT {{"verbose":false}}\r\nSUB answer 1\r\n'
                           f'PUB $JS.API.{subject} answer {len(payload)}\r\n{payload}\r\n'.encode())
        for line in lines:
            if line.startswith(b"MSG "):
                return json.loads(lines.read(int(line.split()[-1])))
    raise ConnectionError("nats-server closed the connection")


def create_stream(address: tuple[str, int], number: int, replicas: int) -> bool:
    """True once the stream has a leader and all its replicas are current. Call it again until then: that is idempotent."""
    name, subjects = f"strokes{number}", f"part.{number}.>"
    config = {"name": name, "subjects": [subjects], "storage": "file", "num_replicas": replicas,
              "republish": {"src": subjects, "dest": "live.>"}}
    if "error" in _request(address, f"STREAM.CREATE.{name}", config):
        return False
    info = _request(address, f"STREAM.INFO.{name}", {})
    followers = info.get("cluster", {}).get("replicas", [])
    return "error" not in info and sum(follower["current"] for follower in followers) == replicas - 1
