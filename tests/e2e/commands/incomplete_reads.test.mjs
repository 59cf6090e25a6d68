// A command that has read only a part of a drawing must not claim anything about all of it, even with --quiet.
import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import { Cluster, inkmesh } from '../support/cluster.mjs';
import { run } from '../support/process.mjs';
import { Issuer } from '../support/tokens.mjs';

describe('while a node that may have acknowledged strokes is down', { concurrency: true }, () => {
  let cluster;

  async function expectOf([command, ...args], expectedCode, message) {
    const env = { INKMESH_TOKEN: cluster.adminToken };
    const all = [command, '--quiet', cluster.nodes[0].http, ...args];
    const { code, stderr } = await run(inkmesh, all, { cwd: cluster.folder, env });
    assert.match(stderr, message);
    assert.equal(code, expectedCode, stderr);
  }

  before(async () => {
    const prepare = async (created) => {
      const issuer = await Issuer.create(created.folder);
      created.settings.auth = { keys: `[${issuer.yaml}]` };
      created.adminToken = issuer.token({ '*': 'admin' });
    };
    cluster = await Cluster.start({ nodes: 2, settings: { ack: 1 }, prepare });
    await writeFile(path.join(cluster.folder, 'strokes.jsonl'), '{"n":1}\n');
    await expectOf(['draw', 'drawn', 'strokes.jsonl'], 0, /^$/);
    await cluster.nodes[1].kill();
    await cluster.nodes[0].stop();
    cluster.nodes[0].start();
    await cluster.nodes[0].ready();
  });
  after(() => cluster.stop());

  it('clear fails if it finds no strokes', () => expectOf(['clear', 'unknown', '--yes'], 1, /clear it again/));

  it('clear also fails after it has removed some', () => expectOf(['clear', 'drawn', '--yes'], 1, /clear it again/));

  it('the import of a scene fails, because it has compared only a part of the board', async () => {
    const elements = [{ id: 'box', type: 'rectangle', x: 0, y: 0, width: 10, height: 10, version: 1 }];
    await writeFile(path.join(cluster.folder, 'plan.excalidraw'), JSON.stringify({ type: 'excalidraw', elements }));
    await expectOf(['import', 'drawing_plan', 'plan.excalidraw'], 1, /may lack shapes/);
  });
});
