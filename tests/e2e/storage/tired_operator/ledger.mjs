// The clients of the test, and the model of what must not be lost. Each write is sent once, so no stroke is stored twice.
import assert from 'node:assert/strict';
import { sleep } from '../../support/process.mjs';

/** A write without an answer by then may or may not have happened. */
const ANSWER_MS = 1_000;
const PAUSE_MS = 50;
/** Older drawings get no more strokes, so that only their homes have them after a change. */
const OPEN_DRAWINGS = 3;
const STROKES_PER_DRAWING = 12;
const DRAWINGS_MAX = 30;

/** Whether an entry of `removes` takes the stroke. The removal of a stroke that only an archive has stays unproven until the restore. */
function takes([name, ranges], { origin, seq, ts }) {
  const [, epoch, latest] = /^(\w+)-(\d+)~unproven$/.exec(name) ?? [];
  const isNamed = name === origin || (origin.endsWith(`~${epoch}`) && ts <= Number(latest));
  return isNamed && ranges.some(([first, last]) => first <= seq && seq <= last);
}

/** Whether a drawing, as readDrawing() returns it, reflects the write. */
function reflects(drawing, { kind, data, target }) {
  if (drawing === 'deleted') return true;
  if (kind === 'deletion') return false;
  if (kind === 'stroke') return drawing.some((stroke) => stroke.data === data);
  return drawing.some(({ removes }) => Object.entries(removes ?? {}).some((entry) => takes(entry, target.ack)));
}

export const has = (contents, write) => reflects(contents.get(write.channel) ?? [], write);

export const describeWrite = ({ kind, channel, data, target, ack, by }) =>
  `the ${kind} ${JSON.stringify(data ?? target?.data ?? '')} in ${channel}, acknowledged by ${by} as ${ack.origin} ${ack.seq}`;

export class Ledger {
  /**
   * {kind, channel, data, target, ack, by, keeper}. `keeper` tells what must have the write once it is acknowledged: 'stores', 'archives' (backups
   * and copies of stores, because all disks that had it were wiped), or 'nobody'.
   */
  writes = [];
  channels = ['drawing_0'];
  /** The drawings that somebody has tried to delete. */
  doomed = new Set();
  #isDrawing = true;

  constructor(cluster, random) {
    Object.assign(this, { cluster, random });
    this.clients = Promise.all([this.#work(), this.#work()]);
    this.clients.catch(() => {}); // stop() reports it
  }

  async stop() {
    this.#isDrawing = false;
    await this.clients;
  }

  /** The acknowledged writes that these keepers must have. A stroke that somebody has tried to remove may be gone. */
  due(...keepers) {
    const mayBeGone = ({ kind, channel, removal }) => removal || (kind !== 'deletion' && this.doomed.has(channel));
    return this.writes.filter((write) => write.ack && keepers.includes(write.keeper) && !mayBeGone(write));
  }

  /** What is wrong with a drawing that the cluster calls complete, if it must have the writes of these keepers. */
  errorsOf(channel, drawing, ...keepers) {
    if (drawing === 'deleted') return this.doomed.has(channel) ? [] : [`${channel} is deleted, but nobody has deleted it`];
    return this.due(...keepers).filter((write) => write.channel === channel).flatMap((write) => {
      if (!reflects(drawing, write)) return [`${describeWrite(write)} is lost`];
      return write.kind === 'removal' && reflects(drawing, write.target) ? [`${describeWrite(write)} has not removed its stroke`] : [];
    });
  }

  async #work() {
    for (; this.#isDrawing; await sleep(PAUSE_MS)) {
      const node = this.random.pick(this.cluster.nodes.filter(({ running }) => running));
      if (node) await this.#writeAt(node);
    }
  }

  #writeAt(node) {
    const { random, channels, doomed } = this;
    const dice = random.next();
    const strokes = this.due('stores', 'archives').filter(({ kind }) => kind === 'stroke');
    const target = random.pick(strokes);
    // The first drawing stays, for the backup of another cluster that has deleted its name.
    const old = random.pick(channels.slice(1, -OPEN_DRAWINGS).filter((channel) => !doomed.has(channel)));
    if (old && dice < 0.02) {
      doomed.add(old);
      return this.#send(node, { kind: 'deletion', channel: old }, 'DELETE', `/channels/${old}`);
    }
    const op = this.writes.length + 1;
    const publish = (write, fields) => this.#send(node, write, 'POST', `/channels/${write.channel}/strokes`, { client: 'author', op, ...fields });
    if (target && dice < 0.15) {
      const { origin, seq } = target.ack;
      target.removal = { kind: 'removal', channel: target.channel, target };
      return publish(target.removal, { removes: { [origin]: [[seq, seq]], [`${origin.split('~')[1]}~expunged`]: [[seq, seq]] } });
    }
    if (strokes.length >= channels.length * STROKES_PER_DRAWING / OPEN_DRAWINGS && channels.length < DRAWINGS_MAX) {
      channels.push(`drawing_${channels.length}`);
    }
    const data = `stroke ${op}`;
    return publish({ kind: 'stroke', channel: random.pick(channels.slice(-OPEN_DRAWINGS)), data }, { data });
  }

  async #send(node, write, method, route, body) {
    this.writes.push(Object.assign(write, { keeper: 'stores', by: node.id }));
    const headers = { connection: 'close', authorization: `Bearer ${this.cluster.adminToken}` };
    const answer = await fetch(`${node.http}${route}`, { method, headers, body: JSON.stringify(body), signal: AbortSignal.timeout(ANSWER_MS) })
      .then(async (response) => ({ status: response.status, text: await response.text() }))
      .catch(({ message }) => ({ status: 0, text: message })); // the node may end at any moment
    if (answer.status === 200 || answer.status === 201) write.ack = JSON.parse(answer.text);
    else if (answer.status !== 410 || !this.doomed.has(write.channel)) assert.ok([0, 503, 504].includes(answer.status), `${method} ${route} at ${node.id}: ${answer.text}`);
  }
}
