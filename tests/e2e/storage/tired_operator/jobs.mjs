// An operator who does the jobs of the manual in any order, leaves out steps, and starts the next job before a command has ended.
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { sleep, until, within } from '../../support/process.mjs';
import { copyFolder, hasStore } from './folders.mjs';
import { ACK } from './site.mjs';

const LISTED_MAX = 4;
/** A command then gives up after 3 s instead of a minute. */
const TIMER_SCALE = 20;
/** The operator waits so long for a command before Ctrl-C, and for the cluster before the next job. Neither has to be done by then. */
const IMPATIENCE_MS = 4_000;
const KILLED_SHARE = 0.2;
const KILL_AFTER_MS = [20, 600];

/** job -> how often it is drawn */
const JOBS = {
  add: 2, remove: 3, removeDead: 2, cancel: 2, spreadFile: 2, startAll: 3, startOne: 1, stop: 2, wait: 3, wipe: 4,
  retire: 4, backUp: 2, copyStore: 1, restore: 5, restoreForeign: 1,
};

const names = (nodes) => nodes.map(({ id }) => id).join(' ') || 'nobody';

export class TiredOperator {
  /** What the commands have done: outcome -> times. */
  outcomes = {};
  /** Resolves to the check of the command that is running. */
  #pending;

  /** `list`: the nodes in the latest cluster file. `foreignBackup` comes from a cluster that has deleted drawing_0. */
  constructor({ site, random, list, foreignBackup }) {
    Object.assign(this, { site, random, list, foreignBackup, previous: list });
  }

  async doJobs(count) {
    const bag = Object.entries(JOBS).flatMap(([job, weight]) => Array(weight).fill(job));
    for (let i = 0; i < count; ++i) {
      await this[this.random.pick(bag)]();
      if (this.#chance(0.6)) await this.#finishCommand();
      await sleep(this.random.spread(1, 400));
      this.site.requireNoCrash();
    }
    await this.#finishCommand();
  }

  #chance(share) {
    return this.random.next() < share;
  }

  #some(nodes) {
    return this.#chance(0.65) ? nodes : nodes.filter(() => this.#chance(0.5));
  }

  /** Mostly a member that runs. */
  get #url() {
    const members = this.list.filter(({ running }) => running);
    return this.random.pick(members.length > 0 && this.#chance(0.85) ? members : this.site.servers).http;
  }

  // ---- the node list ----------------------------------------------------------------------------------------------

  #edit(list) {
    Object.assign(this, { previous: this.list, list });
  }

  async spreadFile() {
    const { site, list } = this;
    const servers = this.#some(site.servers.filter((node) => list.includes(node) || existsSync(node.configFile)));
    const reloaded = this.#some(servers);
    site.note(`the file with ${names(list)} goes to ${names(servers)}; reload ${names(reloaded)}`);
    for (const node of servers) await site.putFile(node, list);
    for (const node of reloaded) site.reload(node);
  }

  /** The new server may still have a store from before, and may start before the others know of it. */
  async add() {
    const { site, random } = this;
    const node = random.pick(site.servers.filter((other) => !this.list.includes(other)));
    const replaces = this.list.length === LISTED_MAX;
    this.#edit([...(replaces ? random.shuffled(this.list).slice(1) : this.list), node]);
    await site.putFile(node, this.list);
    if (this.#chance(0.4)) await site.start(node);
    await this.spreadFile();
    if (this.#chance(0.8)) await site.start(node);
  }

  async remove() {
    const [node, ...others] = this.random.shuffled(this.list);
    if (others.length < ACK) return this.add();
    this.#edit(others);
    await this.spreadFile();
    return this.#chance(0.5) && this.retire(node);
  }

  /** Servers die, perhaps with the only copies of strokes, and are given up without a second thought. */
  async removeDead() {
    const { site, random } = this;
    const dead = random.shuffled(this.list).slice(ACK);
    if (dead.length === 0) return this.add();
    await this.#finishCommand();
    site.note(`kill ${names(dead)}`);
    await Promise.all(dead.map((node) => site.kill(node)));
    this.#edit(this.list.filter((node) => !dead.includes(node)));
    await this.spreadFile();
    await sleep(random.spread(100, IMPATIENCE_MS / 2));
    this.#launch(['give-up', this.#url, ...dead.map(({ id }) => id), '--yes'], ({ code, signal, output }) => {
      assert.ok(signal || [0, 1, 2].includes(code), output);
    });
    return this.#chance(0.5) && this.retire(random.pick(dead));
  }

  cancel() {
    this.#edit(this.previous);
    return this.spreadFile();
  }

  // ---- processes and disks ----------------------------------------------------------------------------------------

  async startAll() {
    await Promise.all(this.list.map((node) => this.site.start(node)));
  }

  startOne() {
    return this.site.start(this.random.pick(this.site.servers));
  }

  async stop() {
    const { site, random } = this;
    const nodes = random.shuffled(site.running).slice(0, random.pick([1, 1, 1, 2, Infinity]));
    const isKilled = this.#chance(0.5);
    site.note(`${isKilled ? 'kill' : 'stop'} ${names(nodes)}`);
    await Promise.all(nodes.map((node) => (isKilled ? site.kill(node) : node.stop())));
  }

  async wait() {
    const endMs = Date.now() + IMPATIENCE_MS;
    const isHealthy = (node) => node.status().then(({ problems }) => problems.length === 0, () => false);
    await until('the operator has waited', async () => Date.now() > endMs || (await Promise.all(this.list.map(isHealthy))).every(Boolean), undefined, 100);
  }

  /** Mostly the service then starts the nodes on their empty disks, and the operator may reach for a backup at once. */
  async wipe() {
    const { site, random } = this;
    await this.#finishCommand();
    const nodes = random.shuffled(this.list).slice(0, random.pick([1, ACK, ACK, Infinity]));
    site.note(`wipe the disks of ${names(nodes)}`);
    await site.wipe(nodes);
    await Promise.all(this.#some(nodes).map((node) => site.start(node)));
    if (this.#chance(0.5)) await this.restore();
  }

  // ---- commands ---------------------------------------------------------------------------------------------------

  /** Returns while the command runs. `check(result)` follows before the next command or wipe. */
  #launch(args, check, { mayBeKilled = true } = {}) {
    const killAfterMs = mayBeKilled && this.#chance(KILLED_SHARE) ? this.random.spread(...KILL_AFTER_MS) : undefined;
    const command = this.site.launch(args, TIMER_SCALE);
    const ending = killAfterMs ? 'SIGKILL' : 'SIGINT';
    const timer = setTimeout(() => command.process.kill(ending), killAfterMs ?? IMPATIENCE_MS);
    this.#pending = async () => {
      const result = await within(60_000, command.result, `inkmesh ${args[0]} ignores ${ending}`);
      clearTimeout(timer);
      assert.ok(result.signal === null || result.signal === ending, `inkmesh ${args[0]} ended by ${result.signal}`);
      const outcome = `${args[0]} ${result.code ?? 'killed'}`;
      this.outcomes[outcome] = (this.outcomes[outcome] ?? 0) + 1;
      await check(result);
    };
  }

  async #finishCommand() {
    const pending = this.#pending;
    this.#pending = undefined;
    await pending?.();
  }

  /** On any server: a member, one that is leaving, or one that is retired already. */
  async retire(removed) {
    const { site, random } = this;
    await this.#finishCommand();
    const servers = site.servers.filter(({ configFile }) => existsSync(configFile));
    const unlisted = servers.filter((node) => !this.list.includes(node) && hasStore(node.dataFolder));
    const node = removed ?? random.pick(unlisted.length > 0 && this.#chance(0.75) ? unlisted : servers);
    const [copy] = await site.copyStores([node]);
    const { child } = node;
    const isMember = node.running && !site.everUnlisted.has(node);
    const url = this.#chance(0.2) ? [this.#url] : [];
    this.#launch(['retire', ...url, '--config', node.configFile, '--node', node.id], async ({ code, signal, output }) => {
      const isErased = copy !== undefined && !hasStore(node.dataFolder);
      assert.ok(signal || [0, 1, 2].includes(code), output);
      assert.ok(!isErased || code === 0 || signal, `inkmesh retire has failed, but erased the store: ${output}`);
      // The next job may have started the node again.
      if (code === 0 && node.child === child) assert.ok(!hasStore(node.dataFolder), `the store is still there: ${output}`);
      if (isMember && !site.everUnlisted.has(node)) assert.ok(!isErased && code !== 0, `a member was retired: ${output}`);
      if (copy && (isErased || code === 0)) await site.requireQuorumHas(copy);
      if (copy) await rm(copy.folder, { recursive: true });
    });
  }

  /** Into a new folder or an old one. A killed run leaves a half-written backup. */
  async backUp() {
    const { site, random } = this;
    await this.#finishCommand();
    const old = this.#chance(0.5) && random.pick(site.archives.filter(({ owner }) => !owner));
    const archive = old || { folder: site.newFolder('backup') };
    const source = this.#chance(0.5) ? [this.#url] : ['--config', random.pick(site.servers.filter(({ configFile }) => existsSync(configFile))).configFile];
    archive.contents = undefined;
    this.#launch(['backup', ...source, archive.folder], ({ code, signal, output }) => {
      assert.ok(signal || [0, 1, 2, 5].includes(code), output);
      archive.wasComplete ||= code === 0;
      if (!old && existsSync(archive.folder)) site.archives.push(archive);
    });
  }

  async copyStore() {
    const { site } = this;
    await this.#finishCommand();
    const node = this.random.pick(site.servers.filter(({ dataFolder }) => hasStore(dataFolder)));
    if (!node) return;
    const wasRunning = node.running;
    if (wasRunning) await node.stop();
    const archive = { folder: site.newFolder(`${node.id}_copy`), owner: node.id, wasComplete: true };
    site.note(`stop ${node.id}, and copy its store`);
    await copyFolder(node.dataFolder, archive.folder);
    site.archives.push(archive);
    if (wasRunning) await site.start(node);
  }

  /** A backup of any age, a copy of a store, or the store of a node that may run. */
  async restore() {
    const { site, random } = this;
    await this.#finishCommand();
    const archive = this.#chance(0.7) && random.pick(site.archives);
    const stopped = site.servers.filter(({ running, dataFolder }) => !running && hasStore(dataFolder));
    const folder = archive ? archive.folder : random.pick(stopped.length > 0 ? stopped : this.list).dataFolder;
    this.#launch(['restore', folder, this.#url, ...(this.#chance(0.7) ? ['--yes'] : [])], async ({ code, signal, output }) => {
      assert.ok(signal || [0, 1, 2].includes(code) || (code === 5 && /no run of this backup was complete/.test(output) && !archive.wasComplete), output);
      if (archive && [0, 5].includes(code)) await site.noteRestored(archive);
    });
  }

  /** Nobody confirms it, so only an empty cluster may take it. */
  async restoreForeign() {
    const { site } = this;
    await this.#finishCommand();
    const { doomed } = site.ledger;
    const mayBeEmpty = site.wipes > 0 && !doomed.has('drawing_0');
    if (mayBeEmpty) doomed.add('drawing_0');
    const check = ({ code, output }) => {
      assert.ok(code !== 0 || site.wipes > 0, `a cluster with drawings has taken the backup of another one: ${output}`);
      if (mayBeEmpty && code === 2) doomed.delete('drawing_0');
    };
    this.#launch(['restore', this.foreignBackup, this.#url], check, { mayBeKilled: false });
  }
}
