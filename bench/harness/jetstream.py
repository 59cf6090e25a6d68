"""Creates the stream of the rival `jetstream`. bench/load/dialect_nats.cpp has its clients."""
from __future__ import annotations

import json
import socket
from typing import Any

STREAM = "strokes"
REPLICAS = 3
ANSWER_WITHIN_S = 0.5  # a cluster without a leader may not answer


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


def create_stream(address: tuple[str, int], replicas: int) -> bool:
    """True once the stream has a leader and all its replicas are current. Call it again until then: that is idempotent."""
    config = {"name": STREAM, "subjects": ["store.>"], "storage": "file", "num_replicas": replicas,
              "republish": {"src": "store.>", "dest": "live.>"}}
    if "error" in _request(address, f"STREAM.CREATE.{STREAM}", config):
        return False
    info = _request(address, f"STREAM.INFO.{STREAM}", {})
    followers = info.get("cluster", {}).get("replicas", [])
    return "error" not in info and sum(follower["current"] for follower in followers) == replicas - 1
