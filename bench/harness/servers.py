"""Starts inkmesh and the floor. The other servers are in rivals.py."""
from __future__ import annotations

import re
import subprocess
import urllib.error
import urllib.request
from pathlib import Path
from typing import Any

from processes import Process, Running, accepts, free_ports


class Servers:
    """A kind of server, or a build of it."""

    name = ""     # in reports
    dialect = ""  # in bench_load
    acks = False  # a run is valid only if every publish is acknowledged
    configurable = False  # supports the settings of workloads
    clusters = True  # can have more than one node
    survives_kills = True  # the other nodes continue when one is killed
    streams = False  # the readers use event streams, and not WebSockets

    def start(self, nodes: int, folder: Path, **settings: Any) -> Running:
        """Starts the nodes with data and logs in the empty `folder`, and returns when they accept clients. Configurable
        servers support the settings `replicas`, `ack`, `durability` and `outbox` of cluster.yaml, and `threads` for the
        option --threads. The setting `under` is a prefix of the command line of each node."""
        raise NotImplementedError


def start_all(commands: list[tuple[str, list[str]]], folder: Path) -> list[Process]:
    """Starts all processes, or none if one fails."""
    processes: list[Process] = []
    try:
        for name, command in commands:
            processes.append(Process(name, command, folder))
    except BaseException:
        for process in processes:
            process.stop()
        raise
    return processes


def metric_sum(urls: list[str], name: str) -> int:
    """The sum of the counter inkmesh_NAME over these nodes and over all its labels."""
    total = 0
    for url in urls:
        with urllib.request.urlopen(f"http{url.removeprefix('ws')}/metrics", timeout=5) as answer:
            total += sum(map(int, re.findall(rf"^inkmesh_{name}(?:{{.*}})? (\d+)", answer.read().decode(), re.M)))
    return total


class Floor(Servers):
    """The minimal server of bench/floor."""

    NAMES = ("floor", "durable-floor")
    dialect = "floor"

    def __init__(self, binary: Path, name: str = "floor") -> None:
        self.name = name
        self.acks = self._durable = name == "durable-floor"
        self.survives_kills = not self._durable
        self._binary = binary.resolve()

    def start(self, nodes: int, folder: Path, **settings: Any) -> Running:
        ports = free_ports(2 * nodes)
        clients, meshes = ports[:nodes], ports[nodes:]
        commands = []
        for i in range(nodes):
            peers = [f"127.0.0.1:{port}" for port in meshes if port != meshes[i]]
            log = ["--log", str(folder.resolve() / f"floor{i + 1}.wal")] if self._durable else []
            commands.append((f"floor{i + 1}", [*settings.get("under", []), str(self._binary), *log, f"127.0.0.1:{clients[i]}",
                                               f"127.0.0.1:{meshes[i]}", *peers]))
        processes = start_all(commands, folder)
        running = Running([f"ws://127.0.0.1:{port}" for port in clients], processes)
        running.link_ports = meshes
        running.copies = nodes if self._durable else 0
        try:
            for process, port in zip(processes, clients):
                process.wait_until(lambda port=port: accepts(port), "listening")
        except BaseException:
            running.stop()
            raise
        return running


class Inkmesh(Servers):
    """inkmesh nodes with stores on disk and high limits."""

    dialect = "inkmesh"
    acks = True
    configurable = True

    def __init__(self, binary: Path, name: str = "inkmesh", encrypted: bool = False, streams: bool = False) -> None:
        """`encrypted`: the nodes have keys, so that links and gossip between them are encrypted."""
        self.name = name
        self.binary = binary.resolve()
        self.encrypted = encrypted
        self.streams = streams

    def keygen(self, node: str, folder: Path) -> str:
        """Makes the key of a node. Returns its line for cluster.yaml."""
        made = subprocess.run([self.binary, "keygen", node, "--folder", folder], check=True, capture_output=True, text=True)
        return made.stdout.strip()

    def config(self, hosts: list[str], ports: list[int], folder: Path, settings: dict[str, Any]) -> str:
        """The text of cluster.yaml. `ports`: first those for clients, then for gossip, then for the mesh. If the setting
        `publish_per_s` is None, the file lacks that key."""
        nodes = len(hosts)
        lines = ["nodes:"]
        for i in range(nodes):
            lines += [f"  - id: ws{i + 1}", f"    client: {hosts[i]}:{ports[i]}",
                      f"    gossip: {hosts[i]}:{ports[nodes + i]}", f"    mesh: {hosts[i]}:{ports[2 * nodes + i]}"]
            if self.encrypted:
                lines.append(f"    {self.keygen(f'ws{i + 1}', folder)}")
        if self.encrypted:
            lines.append(f"key_file: {folder}/{{node}}.key")
        if any(not host.startswith("127.") for host in hosts):
            lines += ["auth: none", "insecure: true"]
        replicas = min(settings.get("replicas", 2), nodes)
        lines += [
            f"replicas: {replicas}",
            f"ack: {max(1, min(settings.get('ack', 2), replicas))}",
            "storage:",
            f"  path: {folder}/data/{{node}}",
            "  map_size: 16GiB",
            f"  durability: {settings.get('durability', 'sync')}",
            "limits:",
            "  connections: 100000",
            "  connections_per_address: 100000",
            "  handshakes: 10000",
            f"  outbox: {settings.get('outbox', '1MiB')}",
        ]
        if (publish_per_s := settings.get("publish_per_s", 1000000)) is not None:
            lines.append(f"  publish_per_s: {publish_per_s}")
        return "\n".join(lines) + "\n"

    def start(self, nodes: int, folder: Path, **settings: Any) -> Running:
        return self.start_at([("127.0.0.1", settings.get("under", []))] * nodes, folder, settings)

    def start_at(self, places: list[tuple[str, list[str]]], folder: Path, settings: dict[str, Any]) -> Running:
        """Starts a node at each place: its address, and the prefix of a command line that runs there."""
        hosts = [host for host, _ in places]
        ports = free_ports(3 * len(places))
        config = folder / "cluster.yaml"
        config.write_text(self.config(hosts, ports, folder, settings))
        threads = ["--threads", str(settings["threads"])] if "threads" in settings else []
        commands = [(f"ws{i + 1}", [*inside, str(self.binary), "node", "--config", str(config), "--node", f"ws{i + 1}", *threads])
                    for i, (_, inside) in enumerate(places)]
        processes = start_all(commands, folder)
        running = Running([f"ws://{host}:{port}" for host, port in zip(hosts, ports)], processes)
        nodes = len(hosts)
        running.gossip_ports, running.link_ports = ports[nodes:2 * nodes], ports[2 * nodes:]
        running.homes = min(settings.get("replicas", 2), nodes)
        try:
            for process, url in zip(processes, running.urls):
                process.wait_until(lambda url=url: self.ready(url), "ready", 30)
        except BaseException:
            running.stop()
            raise
        return running

    @staticmethod
    def ready(url: str) -> bool:
        try:
            with urllib.request.urlopen(f"http{url.removeprefix('ws')}/readyz", timeout=2) as answer:
                return answer.status == 200
        except (urllib.error.URLError, OSError):
            return False
