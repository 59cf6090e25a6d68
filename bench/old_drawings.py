#!/usr/bin/env python3
"""Measures what drawings at rest cost one node: the time of a start with a cold page cache, memory, and the time to open a drawing.

  bench/old_drawings.py FOLDER --fill-with OLD_PROGRAM    fills the store in FOLDER through a node of that program, and measures
  bench/old_drawings.py FOLDER                            measures again

Ten million drawings take 7 GB on the disk.
"""

import argparse
import json
import os
import random
import socket
import statistics
import subprocess
import sys
import time
import urllib.error
import urllib.request
from pathlib import Path
from typing import Any, Callable

ROOT = Path(__file__).resolve().parent.parent
BATCH = 2000
STARTS = 5
OPENED = 200


class Node:
    """A cluster of one node. It runs within a `with`."""

    def __init__(self, program: str, folder: Path, port: int):
        self.program, self.folder, self.port = program, folder, port

    def __enter__(self) -> 'Node':
        config = self.folder / 'cluster.yaml'
        config.write_text(f'nodes:\n  - {{id: ws1, client: "127.0.0.1:{self.port}", gossip: "127.0.0.1:{self.port + 1}", '
                          f'mesh: "127.0.0.1:{self.port + 2}"}}\nreplicas: 1\nack: 1\n'
                          f'storage: {{path: "{self.folder}/{{node}}", map_size: 256GiB}}\n'
                          'limits: {publish_per_s: 1000000, memory: 64GiB}\n')
        began = time.monotonic()
        with open(self.folder / 'node.log', 'a') as log:
            self.process = subprocess.Popen([self.program, 'node', '--config', str(config), '--node', 'ws1'], stderr=log, stdout=log)
        while not self.is_ready():
            if self.process.poll() is not None:
                sys.exit(f'the node has ended: see {self.folder}/node.log')
            time.sleep(0.005)
        self.start_s = time.monotonic() - began
        return self

    def __exit__(self, *_: object) -> None:
        self.process.terminate()
        self.process.wait()

    def call(self, path: str, method: str = 'GET') -> bytes:
        with urllib.request.urlopen(urllib.request.Request(f'http://127.0.0.1:{self.port}{path}', method=method)) as answer:
            return answer.read()

    def is_ready(self) -> bool:
        try:
            self.call('/readyz')
            return True
        except (urllib.error.URLError, ConnectionError):
            return False

    def memory_mb(self) -> int:
        """Without the pages of the store's file."""
        lines = Path(f'/proc/{self.process.pid}/status').read_text().splitlines()
        return next(int(line.split()[1]) for line in lines if line.startswith('RssAnon')) // 1000


def frame(message: dict[str, Any]) -> bytes:
    """A WebSocket frame of up to 125 bytes, with a mask of zeros."""
    text = json.dumps(message, separators=(',', ':')).encode()
    return bytes([0x81, 0x80 | len(text), 0, 0, 0, 0]) + text


def ask_many(node: Node, count: int, request: Callable[[int], dict[str, Any]], answer: str) -> None:
    """Sends so many requests, and waits for an answer of that type to each."""
    mark = f'"type":"{answer}"'.encode()
    with socket.create_connection(('127.0.0.1', node.port)) as link:
        link.sendall(b'GET /ws HTTP/1.1\r\nHost: localhost\r\nUpgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Version: 13\r\n'
                     b'Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\nSec-WebSocket-Protocol: inkmesh.v1\r\n\r\n')
        link.recv(4096)
        link.sendall(frame({'type': 'hello', 'client': 'ann'}))
        sent = answered = 0
        rest = b''
        while answered < count:
            if sent < count and sent - answered <= BATCH:
                link.sendall(b''.join(frame(request(number)) for number in range(sent, min(sent + BATCH, count))))
                sent = min(sent + BATCH, count)
                print(f'\r{answer}: {answered:,} of {count:,}', end='', file=sys.stderr)
                continue
            received = link.recv(1 << 20)
            if not received or b'"type":"error"' in received:
                sys.exit(f'\nthe node has refused a request: {received[-300:]!r}')
            answered += (rest + received).count(mark)
            rest = (rest + received)[1 - len(mark):]
    print(file=sys.stderr)


def drawing(number: int) -> str:
    return f'drawing-{number:012}'


def fill(node: Node, drawings: int, deletions: int) -> None:
    """Deleted drawings leave only their deletion, so they get no strokes first."""
    ask_many(node, deletions, lambda number: {'type': 'delete', 'id': number + 1, 'channel': f'deleted-{number}'}, 'deleted')
    ask_many(node, drawings, lambda number: {'type': 'publish', 'id': number + 1, 'channel': drawing(number), 'op': 1,
                                             'data': {'points': [1, 2, 3, 4]}}, 'ack')


def empty_page_cache(folder: Path) -> None:
    for path in (folder / 'ws1').iterdir():
        descriptor = os.open(path, os.O_RDONLY)
        os.posix_fadvise(descriptor, 0, 0, os.POSIX_FADV_DONTNEED)
        os.close(descriptor)


def open_ms(node: Node, drawings: int) -> list[float]:
    times = []
    for number in random.sample(range(drawings), min(OPENED, drawings)):
        began = time.monotonic()
        page = json.loads(node.call(f'/channels/{drawing(number)}/strokes'))
        times.append((time.monotonic() - began) * 1000)
        if len(page['strokes']) != 1 or not page['complete']:
            sys.exit(f'{drawing(number)} is not whole: {page}')
    return sorted(times)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('folder', type=Path)
    parser.add_argument('--fill-with', metavar='PROGRAM')
    parser.add_argument('--inkmesh', default=str(ROOT / 'build/release/inkmesh'))
    parser.add_argument('--drawings', type=int, default=10_000_000)
    parser.add_argument('--deletions', type=int, default=1_000_000)
    parser.add_argument('--port', type=int, default=18081, help='the first of three')
    options = parser.parse_args()
    folder = options.folder.resolve()
    folder.mkdir(parents=True, exist_ok=True)
    if options.fill_with:
        with Node(options.fill_with, folder, options.port) as node:
            fill(node, options.drawings, options.deletions)
            print(f'{options.fill_with} has taken {node.memory_mb():,} MB')
    for start in range(1, STARTS + 1):
        empty_page_cache(folder)
        with Node(options.inkmesh, folder, options.port) as node:
            times = open_ms(node, options.drawings)
            print(f'start {start}: {node.start_s:.2f} s, {node.memory_mb():,} MB. A drawing opens in {statistics.median(times):.1f} ms, '
                  f'the slowest of {len(times)} in {times[-1]:.1f} ms', flush=True)


if __name__ == '__main__':
    main()
