// An operator does random jobs in any order and at any moment, while people draw, remove strokes permanently and delete drawings. Each command
// ends well or refuses, only a wiped disk loses a write, and the manual's way out gives a cluster with all that any folder had.
//
// More seeds: INKMESH_SEED=100 INKMESH_SEEDS=50 node tests/e2e/storage/tired_operator.test.mjs
// A seed decides the jobs, but the timing of the processes still varies.
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import { Random } from '../../faults/random.mjs';
import { startAll } from '../support/backups.mjs';
import { Cluster } from '../support/cluster.mjs';
import { asAdmin, draw } from '../support/merges.mjs';
import { until } from '../support/process.mjs';
import { requireTokens } from '../support/tokens.mjs';
import { TiredOperator } from './tired_operator/jobs.mjs';
import { Site } from './tired_operator/site.mjs';
import { takeWayOut } from './tired_operator/way_out.mjs';

const FIRST_SEED = Number(process.env.INKMESH_SEED ?? 6);
const SEEDS = Number(process.env.INKMESH_SEEDS ?? 3);
const JOBS = 16;
const WRITES_AT_FIRST = 25;

describe('a tired operator', () => {
  let other;
  let foreignBackup;

  before(async () => {
    other = await Cluster.create({ nodes: 1, prepare: requireTokens });
    await startAll(other);
    const [node] = other.nodes;
    for (const channel of ['drawing_0', 'foreign']) await draw(node, channel, 'foreign');
    await asAdmin(other, 0, 'delete', node.http, 'drawing_0', '--yes');
    foreignBackup = path.join(other.folder, 'foreign_backup');
    await asAdmin(other, 0, 'backup', node.http, foreignBackup);
    await node.stop();
  });
  after(() => other.stop());

  async function workThroughTheNight(site, seed) {
    const random = new Random(seed);
    const list = site.servers.slice(0, random.whole(3, 4));
    for (const node of list) await site.putFile(node, list);
    await Promise.all(list.map((node) => site.start(node)));
    await asAdmin(site.cluster, 0, 'status', list[0].http, '--wait', '55');
    site.letPeopleDraw(new Random(~seed));
    await until('people have drawn', () => site.ledger.due('stores').length >= WRITES_AT_FIRST);
    const operator = new TiredOperator({ site, random, list, foreignBackup });
    if (random.next() < 0.7) await operator.backUp();
    await operator.doJobs(JOBS);
    await takeWayOut(site, operator.list, { cancels: seed % 2 === 0 });
    return operator.outcomes;
  }

  for (let seed = FIRST_SEED; seed < FIRST_SEED + SEEDS; ++seed) {
    it(`loses no write that a folder has, with seed ${seed}`, async (test) => {
      const site = await Site.create();
      try {
        const outcomes = await workThroughTheNight(site, seed);
        const due = (keeper) => site.ledger.due(keeper).length;
        test.diagnostic(`${due('stores')} writes kept, ${due('archives')} only in archives, ${due('nobody')} wiped; ${JSON.stringify(outcomes)}`);
      } catch (error) {
        test.diagnostic(`the operator's diary and the logs are in ${await site.keepEvidence(`tired_operator_${seed}`)}`);
        throw error;
      } finally {
        await site.close();
      }
    });
  }
});
