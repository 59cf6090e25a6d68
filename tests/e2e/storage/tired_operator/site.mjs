// The servers of one seed, each with its own cluster file, and the folders that the operator keeps. It checks what commands and wipes leave behind.
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { rename, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { Cluster, artifactFolder, inkmesh } from '../../support/cluster.mjs';
import { Child, until } from '../../support/process.mjs';
import { requireTokens } from '../../support/tokens.mjs';
import { freeze } from '../../support/waits.mjs';
import { copyFolder, hasStore, readFolder } from './folders.mjs';
import { Ledger, describeWrite, has } from './ledger.mjs';

export const ACK = 2;
const SERVERS = 5;
const STARTED = /node started/;

export class Site {
  /** Backups and copies of stores: {folder, owner}, see readFolder(). */
  archives = [];
  /** Stores that the operator has moved aside: {folder, owner}. */
  setAside = [];
  /** The servers that some cluster file has not listed. */
  everUnlisted = new Set();
  wipes = 0;
  /** Everything that has happened, for the report of a failure. */
  diary = [];
  #beganMs = Date.now();
  #folders = 0;
  #processes = [];

  static async create() {
    const site = new Site();
    site.cluster = await Cluster.create({ nodes: SERVERS, timerScale: 10, prepare: requireTokens });
    site.servers = site.cluster.nodes;
    for (const node of site.servers) node.configFile = path.join(site.cluster.folder, `${node.id}.yaml`);
    return site;
  }

  letPeopleDraw(random) {
    this.ledger = new Ledger(this.cluster, random);
  }

  note(text) {
    this.diary.push(`${new Date().toISOString().slice(11, 23)} ${((Date.now() - this.#beganMs) / 1000).toFixed(1).padStart(5)} s  ${text}`);
  }

  newFolder(name) {
    return path.join(this.cluster.folder, `${name}${++this.#folders}`);
  }

  // ---- nodes ------------------------------------------------------------------------------------------------------

  get running() {
    return this.servers.filter(({ running }) => running);
  }

  async putFile(node, list) {
    for (const other of this.servers) if (!list.includes(other)) this.everUnlisted.add(other);
    await rename(await this.cluster.writeList(this.servers.filter((other) => list.includes(other)), `${node.configFile}.new`), node.configFile);
  }

  /** Returns once the node handles signals, or has refused to start. */
  async start(node) {
    if (node.running || !existsSync(node.configFile)) return;
    node.start();
    const { child } = node;
    this.#processes.push(child);
    await until(`${node.id} has started`, () => !child.running || STARTED.test(child.stderr), undefined, 5);
    this.note(`start ${node.id}${child.running ? '' : `: ${child.stderr.trim().split('\n').at(-1)}`}`);
  }

  async kill(node) {
    if (!node.running) return;
    node.child.wasKilled = true;
    await node.kill();
  }

  /** `inkmesh retire` may stop the node at any moment, so the signal goes through its handle. */
  reload(node) {
    if (node.running) node.child.process.kill('SIGHUP');
  }

  requireNoCrash() {
    for (const { name, exit, wasKilled, stderr } of this.#processes) {
      // A second `retire` may send a second SIGTERM, which ends the node at once.
      assert.ok(!exit || wasKilled || exit.signal === 'SIGTERM' || [0, 1, 2].includes(exit.code), `${name} ended with ${JSON.stringify(exit)}: ${stderr.slice(-1_000)}`);
    }
  }

  // ---- commands ---------------------------------------------------------------------------------------------------

  /** `result` of the child resolves at its end. With `timerScale`, a command gives up so many times sooner. */
  launch(args, timerScale = 1) {
    const { cluster } = this;
    const env = { INKMESH_TOKEN: cluster.adminToken, INKMESH_TEST_TIMER_SCALE: String(timerScale), TMPDIR: cluster.folder };
    const child = new Child(inkmesh, args, { env });
    const readable = (text) => this.servers.reduce((rest, { id, port }) => rest.replaceAll(`127.0.0.1:${port}`, id), text.replaceAll(`${cluster.folder}/`, ''));
    this.note(readable(`inkmesh ${args.join(' ')}`));
    this.command = child;
    child.result = child.exited.then(({ code, signal }) => {
      const output = readable(`${child.stdout}${child.stderr}`.trim());
      this.note(`  ${args[0]} has ended with ${code ?? signal}: ${output.replaceAll('\n', '\n\t\t\t')}`);
      return { code, signal, output };
    });
    return child;
  }

  // ---- what the folders have --------------------------------------------------------------------------------------

  /** Runs `action` while all these nodes stand still. No command may run. */
  async #whileFrozen(nodes, action) {
    const running = nodes.filter((node) => node.running);
    const stands = (node) => freeze(node).catch((error) => assert.ok(!node.running, error)); // it may be stopping
    await Promise.all(running.map(stands));
    try {
      return await action();
    } finally {
      for (const { child } of running) child.process.kill('SIGCONT');
    }
  }

  #copyStores(nodes) {
    const copy = async (node) => {
      const folder = this.newFolder('copy');
      await copyFolder(node.dataFolder, folder);
      return { folder, owner: node.id };
    };
    return Promise.all(nodes.filter(({ dataFolder }) => hasStore(dataFolder)).map(copy));
  }

  /** Copies of these nodes' stores at one moment. */
  copyStores(nodes) {
    return this.#whileFrozen(nodes, () => this.#copyStores(nodes));
  }

  async #read(copies) {
    const contents = [];
    for (const copy of copies) contents.push(Object.assign(await readFolder(copy, this.ledger.channels), { owner: copy.owner }));
    return contents;
  }

  async #readArchives(archives) {
    for (const archive of archives) archive.contents ??= await readFolder(archive, this.ledger.channels);
    return archives.map(({ contents }) => contents);
  }

  /** The only event that may lose a write. Until then, some store must have had each one. */
  async wipe(nodes) {
    const { ledger } = this;
    const { copies, due, sent } = await this.#whileFrozen(this.servers, async () => {
      const cut = { due: ledger.due('stores'), sent: ledger.writes.filter(({ keeper }) => keeper === 'stores'), copies: await this.#copyStores(this.servers) };
      await Promise.all(nodes.map((node) => this.kill(node)));
      return cut;
    });
    await Promise.all(nodes.map((node) => node.removeData()));
    ++this.wipes;
    const stores = [...(await this.#read(copies)), ...(await this.#readArchives(this.setAside)).map((contents) => new Map(contents))];
    const inNone = (folders) => (write) => !folders.some((contents) => has(contents, write));
    assert.deepEqual(due.filter(inNone(stores)).map(describeWrite), [], 'no store had these writes before the wipe');
    const lost = sent.filter(inNone(stores.filter(({ owner }) => !nodes.some(({ id }) => id === owner))));
    const archives = lost.length > 0 ? await this.#readArchives(this.archives) : [];
    for (const write of lost) write.keeper = inNone(archives)(write) ? 'nobody' : 'archives';
    const count = (keeper) => lost.filter((write) => write.ack && write.keeper === keeper).length;
    this.note(`  of ${due.length} acknowledged writes, ${count('archives')} are now only in archives, and ${count('nobody')} are lost`);
    for (const { folder } of copies) await rm(folder, { recursive: true });
  }

  /** `copy`: of the store that `inkmesh retire` has erased since. */
  async requireQuorumHas(copy) {
    const [erased, ...stores] = await this.#read([copy, ...(await this.copyStores(this.servers.filter(({ id }) => id !== copy.owner)))]);
    const lacksCopies = (write) => has(erased, write) && stores.filter((contents) => has(contents, write)).length < ACK;
    const lacking = this.ledger.due('stores', 'archives').filter(lacksCopies);
    assert.deepEqual(lacking.map(describeWrite), [], `the store of ${copy.owner} is erased, but fewer than ${ACK} others have these writes`);
  }

  /** `inkmesh restore` has reported that the cluster has all of this archive. */
  async noteRestored(archive) {
    const waiting = this.ledger.writes.filter(({ keeper }) => keeper === 'archives');
    if (waiting.length === 0) return;
    const [contents] = await this.#readArchives([archive]);
    for (const write of waiting) if (has(contents, write)) write.keeper = 'stores';
  }

  // ---- the end ----------------------------------------------------------------------------------------------------

  /** Returns the folder with the diary and the logs of the nodes. */
  async keepEvidence(name) {
    await this.cluster.keepLogs(name);
    const folder = await artifactFolder(`${name}-logs`);
    await writeFile(path.join(folder, 'diary.txt'), `${this.diary.join('\n')}\n`);
    return folder;
  }

  async close() {
    await this.command?.stop('SIGKILL');
    await Promise.all(this.servers.map((node) => this.kill(node)));
    await Promise.allSettled([this.ledger?.stop()]);
    await this.cluster.stop();
  }
}
