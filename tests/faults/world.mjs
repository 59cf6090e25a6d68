// The cluster of a run: its hosts, the packet filters between them, and the active faults.
import { readFile, rename, writeFile } from 'node:fs/promises';
import { inkmesh, keygen } from '../e2e/support/cluster.mjs';
import { PATIENCE_MS, sleep, until } from '../e2e/support/process.mjs';
import { Haproxy, Nginx } from './balancer.mjs';
import { Host } from './host.mjs';
import { FAULTS } from './faults.mjs';
import { editedInitFile, runInit } from './init.mjs';
import { clash } from './schedule.mjs';
import { clusterFile } from './setup.mjs';

const SUPERVISOR_MS = 500;
const WATCH_MS = 100;
const DAMAGED = /Keep the folder/;

/** The packet filters of all active faults. Each host's kernel gets their union. */
class Links {
  constructor(lab) {
    this.lab = lab;
    this.rules = new Map(); // fault id -> Map(host id -> {drop, loss})
    this.counts = new Map(); // fault id -> packets dropped
    this.dirty = new Set();
    this.turn = Promise.resolve();
  }
  set(fault, host, rule) {
    if (!this.rules.has(fault.id)) this.rules.set(fault.id, new Map());
    this.rules.get(fault.id).set(host.id, rule);
    this.dirty.add(host.id);
  }
  /** Runs one change at a time, because nft replaces a host's whole table. */
  apply() {
    this.turn = this.turn.then(async () => {
      const hosts = [...this.dirty];
      this.dirty.clear();
      await Promise.all(hosts.map(async (id) => {
        await this.#count(id);
        const rules = [...this.rules.values()].map((hostRules) => hostRules.get(id)).filter(Boolean);
        await this.lab.filter(id, {
          drop: [...new Set(rules.flatMap(({ drop = [] }) => drop))],
          loss: Math.max(0, ...rules.map(({ loss = 0 }) => loss)),
        });
      }));
    });
    return this.turn;
  }
  async #count(id) {
    const packets = await this.lab.dropped(id);
    for (const [fault, hosts] of this.rules) if (hosts.has(id)) this.counts.set(fault, (this.counts.get(fault) ?? 0) + packets);
  }
  /** Removes the rules of a fault. A flapping link may set them again. */
  async lift(fault) {
    for (const id of this.rules.get(fault.id)?.keys() ?? []) {
      this.rules.get(fault.id).set(id, {});
      this.dirty.add(id);
    }
    await this.apply();
  }
  async dropped(fault) {
    await this.lift(fault);
    return this.counts.get(fault.id) ?? 0;
  }
  async clear(fault) {
    await this.turn;
    this.rules.delete(fault.id);
  }
}

export class World {
  /** `ids`: all machines, including those that join later. `program`: what the first members start with. */
  constructor({ lab, ids, shim, journal, checker, settings, access, program }) {
    Object.assign(this, { lab, ids, journal, checker, settings, access });
    this.hosts = ids.map((id, i) => new Host(lab, id, { ...this, shim, program: i < settings.nodes ? program : inkmesh }));
    this.members = this.hosts.slice(0, settings.nodes); // those in the operator's latest cluster file
    if (settings.balancer) this.balancer = new Haproxy(this);
    if (settings.balancer && !settings.tls) this.nginx = new Nginx(this); // for half of the readers of event streams
    this.entries = []; // where clients connect: the balancer, or nodes
    this.urls = []; // their WebSocket addresses. The clients share this array
    this.readerUrls = []; // the HTTP addresses of the balancers, or else of the nodes
    this.net = new Links(lab);
    this.clients = []; // all with a connection: {cut(), end()}
    this.drawers = [];
    this.workloads = [];
    this.active = new Set(); // {claims, over} of the faults and the operator
    this.mayEnd = []; // functions of a host: whether a fault explains that its process has ended
  }

  get balancers() {
    return [this.balancer, this.nginx].filter(Boolean);
  }
  host(id) {
    return this.hosts.find((host) => host.id === id);
  }
  unlist(hosts) {
    this.members = this.members.filter((host) => !hosts.includes(host));
  }
  /** Writes a host's cluster file atomically, because its node may start at any moment. */
  async configure(host) {
    await writeFile(`${host.configFile}.new`, this.initFile ? editedInitFile(this) : clusterFile(this));
    await rename(`${host.configFile}.new`, host.configFile);
  }
  /** Gives the current members to the balancers, or to the clients. */
  async directClients() {
    await Promise.all(this.balancers.map((balancer) => balancer.serve(this.members)));
    this.readerUrls = (this.balancer ? this.balancers : this.members).map(({ http }) => http);
    this.entries = this.balancer ? [this.balancer] : [...this.members];
    this.urls.splice(0, Infinity, ...this.entries.map(({ ws }) => ws));
  }

  /** `prepare(host)` runs before a node's first start. */
  async start(prepare) {
    if (this.settings.init) this.initFile = await runInit(this);
    else for (const host of this.hosts) host.publicKeys = [await keygen(host.id, this.lab.folder)];
    for (const host of this.members) {
      await this.configure(host);
      await prepare?.(host);
    }
    for (const host of this.members) {
      host.enabled = true;
      host.start();
    }
    await Promise.all(this.members.map(async (host) => {
      await host.firstReady();
      this.journal.note('node', { node: host.id, state: 'ready', start: host.starts });
    }));
    await this.directClients();
    this.supervising = this.#supervise();
    this.sampling = this.#sampleCpu();
  }

  /** Records the CPU time of all nodes and of the harness each second, so that the history shows a busy machine. */
  async #sampleCpu() {
    const before = new Map();
    while (!this.stopping) {
      await sleep(1_000);
      const percent = {};
      for (const [name, pid] of [...this.hosts.map((host) => [host.id, host.child?.pid]), ['harness', process.pid]]) {
        const stat = await readFile(`/proc/${pid}/stat`, 'utf8').catch(() => undefined);
        if (stat === undefined) continue;
        const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
        const ticks = Number(fields[11]) + Number(fields[12]);
        const [lastPid, lastTicks, lastMs] = before.get(name) ?? [];
        const nowMs = Date.now();
        if (lastPid === pid) percent[name] = Math.round(((ticks - lastTicks) * 1_000) / (nowMs - lastMs)); // a tick is 10 ms
        before.set(name, [pid, ticks, nowMs]);
      }
      this.journal.note('cpu', { percent });
    }
  }

  /** Restarts processes that end by themselves, as an operator's supervisor would. Without a matching fault that is a bug. */
  async #supervise() {
    while (!this.stopping) {
      for (const host of this.hosts) {
        if (host.running || host.down || !host.enabled) continue;
        // systemd does not restart a node after exit code 2.
        if (this.hasLeft(host)) continue;
        this.#checkExit(host, 'ended by itself');
        this.restart(host.id);
      }
      await sleep(SUPERVISOR_MS);
    }
  }

  /** A removed node has refused to start, because it has handed off its strokes or its store has no node list. */
  hasLeft(host) {
    return !host.running && !this.members.includes(host) && host.child.exit?.code === 2 && /it has a store here, but/.test(host.child.stderr);
  }

  #checkExit(host, what) {
    if (this.hasLeft(host)) return;
    if (host.damaged && DAMAGED.test(host.child.stderr)) {
      // The next start repairs the store.
      host.damaged.ended = true;
    } else if (!this.mayEnd.some((explains) => explains(host))) {
      this.checker.violation(`${host.id} ${what}: ${JSON.stringify(host.child.exit)} ${host.child.stderr.slice(-400)}`);
    }
  }

  /** SIGTERM, after which a node must exit with 0. */
  async stopGracefully(host) {
    await host.started();
    if ((await host.child.stop('SIGTERM', PATIENCE_MS)).code !== 0) this.#checkExit(host, 'was told to stop, and failed');
  }

  /** Returns a history, or {failed} without an answer. A complete one must have all strokes that were acknowledged to drawers before. */
  async readHistory(host, channel) {
    const acked = this.checker.ackedSoFar(channel);
    const history = await host.history(channel).catch((error) => ({ failed: error.message })); // the node may be killed at any moment
    const { cursor, complete, failed } = history;
    this.journal.note('asked', { node: host.id, channel, complete, failed });
    if (complete) this.checker.complete(`GET at ${host.id} of ${channel}`, cursor, acked);
    return history;
  }

  /** Starts a host's process and measures the time until it is ready, and until it has all strokes of the other nodes. */
  restart(id, options = []) {
    const host = this.host(id);
    host.down = false;
    host.start(options);
    const { starts, startedAtMs } = host;
    const others = this.hosts.filter((other) => other !== host && other.running && !other.paused);
    const held = Promise.all(others.map((other) => other.status().then(({ store }) => store.strokes, () => 0)));
    const measured = (measure, fields) => this.journal.measured(measure, Date.now() - startedAtMs, { node: id, ...fields });
    const watch = async () => {
      // Without a home on every node, the expected number of strokes is unknown.
      const wanted = this.settings.replicas < this.members.length ? undefined : Math.max(...(await held));
      let waits;
      let ready = false;
      let upToDate = wanted === undefined;
      await until(`${id} ready and up to date`, async () => {
        if (host.starts !== starts || !host.running) return true;
        const { reasons, needs_resync, peers, store } = await host.status();
        const why = JSON.stringify({ reasons, needs_resync, peers: peers.map(({ id: peer, state, handed_over }) => `${peer} ${state}${handed_over ? '' : ', not compared'}`) });
        if (!ready && why !== waits) this.journal.note('starting', { node: id, after_ms: Date.now() - startedAtMs, ...JSON.parse(why) });
        waits = why;
        if (!ready && reasons.length === 0) {
          ready = true;
          this.journal.note('node', { node: id, state: 'ready', start: starts });
          measured('restart_to_ready');
        }
        if (!upToDate && store.strokes >= wanted) {
          upToDate = true;
          measured('restart_to_level', { strokes: wanted });
        }
        return ready && upToDate;
      }, PATIENCE_MS, WATCH_MS);
    };
    // Another fault may interrupt it. Then there is nothing to measure.
    watch().catch((error) => this.journal.note('not_up_to_date', { node: id, why: error.message }));
  }

  /** Call before ending a host's process: its clients will have to reconnect. Waits for a running restart first. */
  async announceDown(id) {
    const host = this.host(id);
    await until(`${id} runs`, () => host.running);
    host.down = true;
    for (const drawer of this.drawers) drawer.nodeDown(id);
  }

  /** Ends a partition, and measures the time until all connected clients have seen the strokes of both sides. */
  async liftAndConverge(fault) {
    const furthest = this.checker.furthest();
    const here = (drawer) => drawer.connected;
    const wasBehind = !this.checker.reached(furthest, here);
    const packets = await this.net.dropped(fault);
    const healedMs = Date.now();
    if (wasBehind) {
      this.#converge(furthest, here).then((converged) => {
        if (converged) this.journal.measured('healed_to_converged', Date.now() - healedMs, { fault: fault.id, kind: fault.kind });
      });
    }
    await this.net.clear(fault);
    return { hadEffect: packets > 0, how: `${packets} packets dropped${wasBehind ? ', the sides differed' : ''}` };
  }
  async #converge(furthest, here) {
    while (!this.checker.reached(furthest, here)) {
      if (this.stopping) return false;
      await sleep(WATCH_MS);
    }
    return true;
  }

  isFree(claims) {
    return ![...this.active].some((other) => clash(claims, other.claims));
  }

  /** Waits until no fault or step of the operator uses these resources, and takes them. Returns the function that releases them. */
  async claim(claims) {
    for (const other of this.active) if (clash(claims, other.claims)) await other.over;
    let end;
    const entry = { claims, over: new Promise((resolve) => { end = resolve; }) };
    this.active.add(entry);
    return () => {
      this.active.delete(entry);
      end();
    };
  }

  /** Returns false, and does nothing, if the fault needs a node that the operator has stopped or not started yet. */
  async begin(fault) {
    // On a busy machine a fault may last longer than planned. The next one that conflicts with it waits.
    fault.end = await this.claim(fault.claims);
    if (this.hosts.some((host) => !host.enabled && fault.claims.includes(`host ${host.id}`))) {
      fault.end();
      return false;
    }
    const kind = FAULTS[fault.kind];
    if (kind.losesDisk) this.checker.mayLoseUnacknowledged(fault.node);
    fault.drawn = { kind: fault.kind, about: kind.about(fault), hosts: kind.hosts(fault), fromMs: this.journal.nowMs };
    this.journal.faults.push(fault.drawn);
    this.journal.note('fault', { state: 'begins', id: fault.id, kind: fault.kind, about: fault.drawn.about });
    try {
      await kind.begin(this, fault);
      return true;
    } catch (error) {
      // Another fault may wait for the end of this one.
      fault.end();
      throw error;
    }
  }

  async heal(fault) {
    let evidence;
    try {
      evidence = await FAULTS[fault.kind].heal(this, fault);
    } finally {
      fault.end();
    }
    Object.assign(fault.drawn, { toMs: this.journal.nowMs, ...evidence });
    this.journal.note('fault', { state: 'healed', id: fault.id, kind: fault.kind, about: fault.drawn.about, ...evidence });
    return evidence;
  }

  /** Ends a permanent fault after all checks, to see whether it had an effect. */
  async evidence(fault) {
    this.stopping = true;
    await this.supervising;
    return this.heal(fault);
  }

  async stop() {
    this.stopping = true;
    for (const client of this.clients) client.end();
    await Promise.all(this.balancers.map((balancer) => balancer.stop()));
    for (const host of this.hosts) if (host.paused) host.resume();
    await Promise.all(this.hosts.map((host) => host.child?.stop('SIGKILL')));
    await this.supervising;
    await this.sampling;
    for (const host of this.hosts) host.dispose();
  }
}
