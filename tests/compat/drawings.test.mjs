// The last release and today's program get the same random histories, and give writers the same drawings.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { Drawing } from '../../web/packages/client/drawing.js';
import { Cluster, inkmesh } from '../e2e/support/cluster.mjs';
import { until } from '../e2e/support/process.mjs';
import { removesOf } from '../e2e/support/removes.mjs';
import { randomFrom } from '../e2e/support/varied_elements.mjs';
import { change, inkmeshReleased, latest } from './released.mjs';
import { call, metric } from './scene.mjs';

const CHANNELS = ['random_1', 'random_2', 'random_3'];
const STEPS = 40;

/** One node and its drawings. Strokes are told apart by their data, because origins and times differ between the programs. */
class Side {
  #op = 0;
  #strokes = new Map(CHANNELS.map((channel) => [channel, []]));
  #random = randomFrom(7);

  constructor(node, program) {
    this.node = node;
    this.program = program;
  }

  #below(bound) {
    return Math.floor(this.#random() * bound);
  }

  /** Draws, erases, moves, or erases a run of strokes. A permanent removal never has a shape with versions, where 1.0.0 differs. */
  async #act(channel) {
    const strokes = this.#strokes.get(channel);
    const kind = strokes.length === 0 ? 'draw' : ['draw', 'draw', 'draw', 'erase', 'move', 'move', 'run', 'expunge'][this.#below(8)];
    const target = strokes.at(-1 - this.#below(Math.min(strokes.length, this.#below(2) ? 5 : 1000)));
    const op = ++this.#op;
    const body = { client: 'ann', op };
    if (kind === 'draw' || kind === 'move') body.data = op;
    if (kind !== 'draw') body.removes = removesOf(target, { permanently: kind === 'expunge' && !target.shape });
    if (kind === 'run') body.removes[target.origin][0][0] = Math.max(1, target.seq - this.#below(6));
    if (kind === 'move') body.removes[(target.shape ??= `s${op}~replaced`)] = [[1, 1]];
    const answer = await call(this.node, 'POST', `${channel}/strokes`, { body: JSON.stringify(body) });
    assert.equal(answer.status, 201, answer.text);
    const { origin, seq } = JSON.parse(answer.text);
    if (body.data) strokes.push({ origin, seq, shape: kind === 'move' ? target.shape : undefined });
  }

  async draw() {
    for (let step = 0; step < STEPS; step++) {
      for (const channel of CHANNELS) await this.#act(channel);
    }
  }

  #page(channel, query) {
    return until(`${channel}${query} is complete`, async () => {
      const page = await this.node.page(channel, query);
      return page.complete && page;
    });
  }

  async #painted(channel, query) {
    const drawing = new Drawing();
    drawing.add((await this.#page(channel, query)).strokes);
    return drawing.strokes.map(({ data }) => data);
  }

  async #scrolledBack(channel) {
    const pages = [];
    for (let from = 'plain=1'; from;) {
      const page = await this.#page(channel, `?last=4&${from}`);
      pages.push(page.strokes.map(({ data }) => data));
      from = page.before && `before=${page.before}`;
    }
    return pages;
  }

  async #drawings(channel) {
    const newest = await Promise.all([0, 1, 7, 1000].map((count) => this.#painted(channel, `?last=${count}`)));
    const { strokes } = await this.#page(channel, '?removed=1');
    const history = strokes.flatMap(({ data }) => data ?? []).sort((a, b) => a - b);
    return { whole: await this.#painted(channel, ''), newest, pages: await this.#scrolledBack(channel), history };
  }

  drawings() {
    return Promise.all(CHANNELS.map((channel) => this.#drawings(channel)));
  }
}

describe(`random histories at ${latest.name} and today`, () => {
  const clusters = [];
  const sides = [];
  before(async () => {
    for (const program of [inkmeshReleased, inkmesh]) {
      const cluster = await Cluster.create({ nodes: 1, settings: { replicas: 1, ack: 1, storage: { compact_after_minutes: 0 } } });
      clusters.push(cluster);
      const [node] = cluster.nodes;
      node.program = program;
      node.start();
      await cluster.ready();
      sides.push(new Side(node, program));
    }
  });
  after(() => Promise.all(clusters.map((cluster) => cluster.stop())));

  async function compare() {
    const [released, today] = await Promise.all(sides.map((side) => side.drawings()));
    assert.ok(released.some(({ whole }) => whole.length > 7));
    assert.deepEqual(today, released);
  }

  it('give the same drawings, newest strokes, pages and histories, through compactions and restarts', async () => {
    for (let round = 0; round < 3; round++) {
      await Promise.all(sides.map((side) => side.draw()));
      await compare();
      for (const { node } of sides) await until('strokes are compacted', async () => (await metric(node, 'strokes_deleted_total')) > 0);
      await Promise.all(sides.map(({ node, program }) => change(node, program)));
      await compare();
    }
  });
});
