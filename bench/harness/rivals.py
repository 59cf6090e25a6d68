"""Starts and stops the other servers that inkmesh is compared with (bench/rivals).

    python3 bench/harness/rivals.py --prepare
    python3 bench/harness/rivals.py ws-redis --nodes 3      starts it, prints its URLs, and stops it at the end of input
"""

import argparse
import contextlib
import functools
import json
import os
import platform
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
import urllib.request
from pathlib import Path

import jetstream
import nats_server
from processes import die_with_parent
from servers import Inkmesh

ROOT = Path(__file__).resolve().parents[2]
RIVALS = ROOT / 'bench' / 'rivals'
BUN = RIVALS / 'bun'
HOST = '127.0.0.1'
SOCKETIO_PATH = '/socket.io/?EIO=4&transport=websocket'
START_S = 20
STOP_S = 10


def packages():
    """The Debian packages that these servers need in addition to those of scripts/install."""
    return ['redis-server']


def prepare():
    """Installs missing packages. Debian packages need root."""
    missing = [name for name in packages() if not _program(name)]
    if missing:
        with _no_services(missing):
            subprocess.run([ROOT / 'scripts' / 'install', *missing], check=True)
    subprocess.run(['cmake', f'-DFOLDER={RIVALS}', '-P', ROOT / 'web' / 'npm_ci.cmake'], check=True)
    # Without bufferutil, ws would work, but slowly. Fail instead.
    native = "require('node-gyp-build')(require('path').dirname(require.resolve('bufferutil')))"
    subprocess.run(['node', '-e', native], cwd=RIVALS, check=True)
    _install_bun()
    nats_server.prepare()


def _bun_program() -> Path:
    """The binary in Bun's optional dependency. Bun's install script would only move it."""
    processor = {'x86_64': 'x64'}.get(platform.machine(), platform.machine())
    return BUN / 'node_modules' / '@oven' / f'bun-linux-{processor}' / 'bin' / 'bun'


def _install_bun() -> None:
    wanted = json.loads((BUN / 'package.json').read_text())['dependencies']['bun']
    installed = _bun_program().parents[1] / 'package.json'
    if not installed.exists() or json.loads(installed.read_text())['version'] != wanted:
        subprocess.run(['npm', 'ci', '--ignore-scripts', '--no-audit', '--no-fund'], cwd=BUN, check=True)


@contextlib.contextmanager
def _no_services(names):
    """Prevents Debian from starting the servers at installation and at boot, which would disturb measurements."""
    policy = Path('/usr/sbin/policy-rc.d')
    ours = not policy.exists()
    if ours and os.geteuid() == 0:
        policy.write_text('#!/bin/sh\nexit 101\n')
        policy.chmod(0o755)
    try:
        yield
        if shutil.which('systemctl'):
            subprocess.run(['systemctl', '--quiet', 'disable', *names], check=True)
    finally:
        if ours:
            policy.unlink(missing_ok=True)


def _program(name):
    """Finds a program, also in /usr/sbin, which is not in the PATH of all users."""
    return shutil.which(name, path=os.environ.get('PATH', '') + ':/usr/sbin')


class Running:
    """Running servers: `urls`, one for each node, and `pids` of all processes by their label."""

    link_ports: list[int] = []  # on which the processes reach each other: those of Redis, or of the routes of NATS
    gossip_ports: list[int] = []
    homes = None
    copies = 0  # of a stroke on disks

    def __init__(self, folder):
        self.folder = Path(folder).resolve()
        self.folder.mkdir(parents=True, exist_ok=True)
        self.urls = []
        self._processes = {}

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.stop()

    @property
    def pids(self):
        # The process of urls[0] comes first, because workloads kill the first one.
        nodes_first = sorted(self._processes.items(), key=lambda item: not item[0].startswith('node'))
        return {label: process.pid for label, process in nodes_first}

    def spawn(self, label, command):
        """Starts a process in a new session, so that Ctrl-C reaches only the harness."""
        with open(self.folder / f'{label}.log', 'wb') as log:
            self._processes[label] = subprocess.Popen(
                [str(word) for word in command], cwd=self.folder, stdin=subprocess.DEVNULL, stdout=log,
                stderr=subprocess.STDOUT, start_new_session=True, preexec_fn=die_with_parent,
                env=os.environ | {'NODE_ENV': 'production'})

    def wait(self, label, ready):
        """Waits until ready() is true. It may raise OSError while the server starts."""
        deadline = time.monotonic() + START_S
        while True:
            with contextlib.suppress(OSError):
                if ready():
                    return
            code = self._processes[label].poll()
            if code is not None or time.monotonic() > deadline:
                why = f'ended with {code}' if code is not None else f'is not ready after {START_S} s'
                log = self.folder / f'{label}.log'
                raise RuntimeError(f'{label} {why}; {log} ends: {log.read_text(errors="replace")[-1000:]}')
            time.sleep(0.02)

    def stop(self):
        """Stops the processes in reverse order, so that Redis ends after the nodes."""
        while self._processes:
            _, process = self._processes.popitem()
            process.terminate()
            try:
                process.wait(STOP_S)
            except subprocess.TimeoutExpired:
                process.kill()
                process.wait()

    def kill(self) -> None:
        """Faster than stop(), for servers whose stores are not needed."""
        while self._processes:
            _, process = self._processes.popitem()
            process.kill()
            process.wait()


class Servers:
    """A kind of server: its name, its dialect in the load generator, and the function that starts it. `acks`: a run is valid
    only if every publish is acknowledged. `clusters`: it can have more than one node."""

    def __init__(self, name, dialect, launch, acks=False, clusters=True):
        self.name = name
        self.dialect = dialect
        self.acks = acks
        self.clusters = clusters
        self._launch = launch

    def start(self, nodes, folder, **settings):
        """Returns when all nodes accept WebSockets and are connected to each other."""
        running = Running(folder)
        try:
            self._launch(running, nodes, **settings)
        except BaseException:
            running.stop()
            raise
        return running


def _ws_redis(running, nodes, stream=False, flush='everysec'):
    redis = _redis(running, appendonly=stream, flush=flush)
    _node_servers(running, nodes, 'ws_redis', [*redis, *(['--stream'] if stream else [])], path='/')


def _socketio(running, nodes):
    _node_servers(running, nodes, 'socketio', _redis(running), path=SOCKETIO_PATH)


def socketio_on_inkmesh(binary: Path) -> Servers:
    """Socket.IO with the adapter of web/packages/socketio. The servers share up to three inkmesh nodes, which have the default publish rates."""
    return Servers('socketio-inkmesh', 'socketio', functools.partial(_socketio_inkmesh, Inkmesh(binary)))


def _socketio_inkmesh(inkmesh: Inkmesh, running: Running, servers: int) -> None:
    nodes = min(servers, 3)
    ports = _free_ports(3 * nodes)
    config = running.folder / 'cluster.yaml'
    config.write_text(inkmesh.config([HOST] * nodes, ports, running.folder, {'publish_per_s': None}))
    for i in range(nodes):
        running.spawn(f'ws{i + 1}', [inkmesh.binary, 'node', '--config', config, '--node', f'ws{i + 1}'])
    for i in range(nodes):
        running.wait(f'ws{i + 1}', lambda i=i: Inkmesh.ready(f'ws://{HOST}:{ports[i]}'))
    running.link_ports = ports[:nodes] + ports[2 * nodes:]
    running.copies = nodes
    _node_servers(running, servers, 'socketio', [], path=SOCKETIO_PATH,
                  own=[['--inkmesh', f'http://{HOST}:{ports[i % nodes]}'] for i in range(servers)])


def _redis(running, appendonly=False, flush='everysec'):
    """Redis with its default settings. With `appendonly`, it also writes a log and flushes it as `flush` says. Returns the
    option with which nodes find it."""
    port, = _free_ports(1)
    running.spawn('redis', [_program('redis-server'), '--bind', HOST, '--port', port, '--dir', running.folder,
                            '--appendonly', 'yes' if appendonly else 'no', '--appendfsync', flush])
    running.wait('redis', lambda: _talk(port, b'PING\r\n').startswith(b'+PONG'))
    running.link_ports = [port]
    running.copies = 1 if appendonly else 0
    return ['--redis', port]


def _node_servers(running, nodes, name, options, path, runtime='node', own=None):
    """`own`: further options for each node."""
    ports = _free_ports(nodes)
    program = RIVALS / name / 'server.mjs'
    for number, port in enumerate(ports, 1):
        running.spawn(f'node{number}', [runtime, program, '--port', port, *options, *(own[number - 1] if own else [])])
    for number, port in enumerate(ports, 1):
        running.wait(f'node{number}', lambda port=port: _takes_websockets(port, path))
    running.urls = [f'ws://{HOST}:{port}' for port in ports]


def _bun(running: Running, nodes: int) -> None:
    if nodes != 1:
        raise RuntimeError("Bun's publish and subscribe works within one process: use one node")
    _node_servers(running, 1, 'bun', [], path='/', runtime=_bun_program())


def _y_websocket(running, _nodes):
    """The server of y-websocket is one process, and keeps documents in memory."""
    _node_servers(running, 1, 'y_websocket', [], path='/')


def _hocuspocus(running, nodes):
    _node_servers(running, nodes, 'hocuspocus', _redis(running), path='/')


def _nats(running, nodes, settings=lambda _folder: ''):
    """A full mesh of NATS servers with WebSockets. `settings` gives more lines for a node's file. Returns their ports for plain clients."""
    own, websocket, route, monitor = (_free_ports(4 * nodes)[kind::4] for kind in range(4))
    routes = [f'nats://{HOST}:{port}' for port in route] if nodes > 1 else []
    for i in range(nodes):
        config = running.folder / f'node{i + 1}.conf'
        storage = settings(running.folder / f'node{i + 1}')
        config.write_text(_nats_config(f'node{i + 1}', own[i], websocket[i], route[i], monitor[i], routes) + storage)
        running.spawn(f'node{i + 1}', [nats_server.PROGRAM, '--config', config])
    for i in range(nodes):
        running.wait(f'node{i + 1}', lambda i=i: _takes_websockets(websocket[i], '/') and _has_routes(monitor[i], nodes - 1))
    running.urls = [f'ws://{HOST}:{port}' for port in websocket]
    running.link_ports = route
    return own


def _has_routes(monitor: int, peers: int) -> bool:
    """Each peer has a pool of three routes, and one for the system account."""
    return _get(monitor, '/routez')['num_routes'] >= 4 * peers


def _jetstream(running: Running, nodes: int, setup: jetstream.Setup) -> None:
    port = _nats(running, nodes, setup.settings)[0]
    running.copies = min(jetstream.REPLICAS, nodes)
    for number in range(setup.streams):
        running.wait('node1', functools.partial(jetstream.create_stream, (HOST, port), number, running.copies))


def _nats_config(name, own, websocket, route, monitor, routes):
    """The default configuration, with the ports of a cluster on one machine and without TLS."""
    cluster = f'cluster {{ name: rivals, listen: "{HOST}:{route}", routes: {json.dumps(routes)} }}\n' if routes else ''
    return (f'server_name: {name}\n'
            f'listen: "{HOST}:{own}"\n'
            f'http: "{HOST}:{monitor}"\n'
            f'websocket {{ listen: "{HOST}:{websocket}", no_tls: true, compression: false }}\n' + cluster)


def _free_ports(count):
    """Free ports. All are held until the last one is found, so that they differ."""
    with contextlib.ExitStack() as held:
        sockets = [held.enter_context(socket.socket()) for _ in range(count)]
        for each in sockets:
            each.bind((HOST, 0))
        return [each.getsockname()[1] for each in sockets]


def _talk(port, request):
    with socket.create_connection((HOST, port), timeout=1) as connection:
        connection.sendall(request)
        return connection.recv(4096)


def _takes_websockets(port, path):
    handshake = (f'GET {path} HTTP/1.1\r\nHost: {HOST}:{port}\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n'
                 'Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n')
    return _talk(port, handshake.encode()).startswith(b'HTTP/1.1 101')


def _get(port, path):
    with urllib.request.urlopen(f'http://{HOST}:{port}{path}', timeout=1) as answer:
        return json.load(answer)


ALL = {servers.name: servers for servers in (
    Servers('ws-redis', 'ws-redis', _ws_redis),
    Servers('ws-redis-stream', 'ws-redis', functools.partial(_ws_redis, stream=True)),
    Servers('ws-redis-flushed', 'ws-redis', functools.partial(_ws_redis, stream=True, flush='always'), acks=True),
    Servers('socketio', 'socketio', _socketio),
    socketio_on_inkmesh(ROOT / 'build/release/inkmesh'),
    Servers('nats', 'nats', _nats),
    Servers('jetstream', 'jetstream', functools.partial(_jetstream, setup=jetstream.DEFAULT), acks=True),
    Servers('jetstream-flushed', 'jetstream', functools.partial(_jetstream, setup=jetstream.FLUSHED), acks=True),
    Servers('bun', 'ws-redis', _bun, clusters=False),
    Servers('y-websocket', 'y-websocket', _y_websocket),
    Servers('hocuspocus', 'hocuspocus', _hocuspocus),
)}


def main():
    parser = argparse.ArgumentParser(description='Starts one of the servers and stops it at the end of input.')
    parser.add_argument('rival', nargs='?', choices=ALL)
    parser.add_argument('--nodes', type=int, default=1)
    parser.add_argument('--prepare', action='store_true', help='install the packages that the servers need')
    arguments = parser.parse_args()
    if arguments.prepare:
        prepare()
    if arguments.rival:
        signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
        with (tempfile.TemporaryDirectory(prefix='rival-') as folder,
              ALL[arguments.rival].start(arguments.nodes, folder) as running):
            print(json.dumps({'urls': running.urls, 'pids': running.pids}), flush=True)
            sys.stdin.read()


if __name__ == '__main__':
    main()
