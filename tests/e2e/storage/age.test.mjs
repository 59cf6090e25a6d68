// Every kind of reader on a cluster whose channels have 5,000 origins. Only ws1 starts with these strokes: ws2 and ws3 are empty and
// resync.
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import WebSocket from 'ws';
import { Editor, InkmeshClient } from '../../../web/packages/client/inkmesh.js';
import { Application, arrived } from '../../../web/test/socketio/application.mjs';
import { healthy } from '../../compat/released.mjs';
import { LANGUAGES, Library } from '../back_ends/libraries.mjs';
import { STROKES, ageStore } from '../support/aged_store.mjs';
import { startCluster, startHaproxy, startNginx } from '../support/balancer.mjs';
import { Window, launch } from '../support/browser.mjs';
import { httpGet, inkmesh } from '../support/cluster.mjs';
import { run, until } from '../support/process.mjs';
import { HocuspocusPerson, Person, Y, sameText } from '../support/yjs_people.mjs';

let cluster;
let node; // ws2
let cursor; // of drawing_old

before(async () => {
  cluster = await startCluster({
    perAddress: 100,
    prepare: async ({ nodes, settings }) => {
      settings.replicas = 3;
      await ageStore(nodes[0]);
    },
  });
  [, node] = cluster.nodes;
});
after(() => cluster?.stop());

async function command(...args) {
  const { code, stdout, stderr } = await run(inkmesh, args);
  assert.equal(code, 0, `${stdout}${stderr}`.slice(-1000));
  return stdout;
}

const afterCursor = (seqs) => `?cursor=${encodeURIComponent(JSON.stringify(seqs))}`;
const namedBy = (strokes) => strokes.flatMap(({ removes = {} }) => Object.keys(removes)).filter((name) => name.startsWith('server-'));

async function edit(test, options) {
  const client = new InkmeshClient({ urls: [node.ws], stay: true, WebSocket });
  test.after(() => client.close());
  await client.ready;
  const editor = new Editor(client, 'drawing_old', options);
  await until('the drawing is complete', () => editor.subscription.complete);
  return editor;
}

it('empty nodes resync all strokes and deletions', async () => {
  for (const each of cluster.nodes) {
    await until(`${each.id} has everything`, async () => (await each.status()).store.strokes === 4 * STROKES, 180_000, 500);
    assert.equal((await each.get(`/channels/gone-${STROKES - 1}/strokes`)).status, 410);
  }
  await healthy(node);
});

it('HTTP returns every page, also through nginx and HAProxy', async (test) => {
  const history = await node.history('drawing_old');
  ({ cursor } = history);
  assert.deepEqual([history.strokes.length, Object.values(cursor).filter(Boolean).length, history.complete], [STROKES, STROKES, true]);
  const { origin } = history.strokes[0];
  for (const start of [startNginx, startHaproxy]) {
    const { child, address } = await start(cluster);
    test.after(() => child.stop());
    const { status, text } = await httpGet(`https://${address}/channels/drawing_old/strokes${afterCursor({ ...cursor, [origin]: 0 })}&removed=1`);
    assert.equal(status, 200, text);
    assert.deepEqual(JSON.parse(text).strokes, [history.strokes[0]]);
  }
});

for (const language of LANGUAGES) {
  it(`a back end in ${language} reads the history, whose version is in the list`, async (test) => {
    const library = new Library(language, { nodes: [node.http], store: `${cluster.folder}/${language}.store` });
    test.after(() => library.kill());
    const history = await library.call('history', ['drawing_old']);
    assert.equal(history.visible.length, STROKES);
    assert.deepEqual((await library.call('channels', ['drawing_old'])).map(({ version }) => version), [history.version]);
  });
}

it('the library resumes at its cursor, and reads the history', async (test) => {
  const editor = await edit(test, { copy: { cursor, strokes: [] } });
  assert.equal(editor.strokes.length, 0);
  let count = 0;
  for await (const page of editor.client.history('drawing_old')) count += page.length;
  assert.equal(count, STROKES);
});

it('a page shows the drawing, and its browser can send the cursor', async (test) => {
  const browser = await launch();
  test.after(() => browser.close());
  const window = await Window.open(browser, node.http, 'old');
  await window.holds(STROKES);
  assert.equal(await window.page.evaluate(async (url) => (await fetch(url)).status, `/channels/drawing_old/strokes${afterCursor(cursor)}`), 200);
});

it('the commands read the drawing and the feed', async () => {
  assert.equal((await command('export', node.http, 'drawing_old')).trim().split('\n').length, 1 + STROKES);
  assert.equal(await command('tail', node.http, 'drawing_old', '--once', '--cursor', JSON.stringify(cursor)), '');
  const changes = (await command('changes', node.http, '--json')).trim().split('\n').map((line) => JSON.parse(line));
  assert.equal(new Set(changes.map(({ id }) => id)).size, STROKES + 3);
});

it('a drawing is cleared, and later clears do not name its old origins again', async (test) => {
  const editor = await edit(test);
  const clearByCommand = () => command('clear', node.http, 'drawing_old', '--yes');
  for (const clear of [clearByCommand, () => editor.clear(), clearByCommand]) {
    editor.draw('line');
    await until('the line is stored', () => editor.waiting.length === 0);
    await clear();
    await until('the drawing is empty', () => editor.strokes.length === 0 && editor.client.state.waiting === 0);
  }
  assert.equal(namedBy((await node.history('drawing_old')).strokes).length, STROKES);
});

it('people edit the document, and its strokes are merged', async (test) => {
  const people = [new Person(cluster, 1, 'old'), new HocuspocusPerson(cluster, 2, 'old')];
  test.after(() => people.forEach((person) => person.leave()));
  await sameText(people, (text) => text.length === STROKES);
  people[1].write('y');
  await people[1].saved();
  await until('a merge', async () => (await Promise.all(cluster.nodes.map((each) => each.status()))).some(({ documents }) => documents.merges > 0));
  await sameText(people, (text) => text.length === STROKES + 1);
  const document = new Y.Doc();
  Y.applyUpdate(document, new Uint8Array(await (await fetch(`${cluster.nodes[0].http}/documents/old`)).arrayBuffer()));
  assert.equal(document.getText('text').length, STROKES + 1);
});

it('Socket.IO delivers events, and only its first process removes the old ones', async () => {
  for (const nodes of [[node], cluster.others(node)]) {
    const application = new Application({ adapter: { channel: 'events' } });
    try {
      const servers = await application.serveAll(nodes);
      const client = await application.connect(servers.at(-1));
      servers[0].emit('event', 'hello');
      await arrived([client], 'hello');
      await until('the old events are removed', async () => namedBy((await node.history('events')).strokes).length >= STROKES, undefined, 500);
    } finally {
      await application.stop();
    }
    assert.deepEqual(application.errors, []);
  }
  assert.equal(namedBy((await node.history('events')).strokes).length, STROKES);
});

it('a drawing is deleted, and the cluster has no problem', async () => {
  await command('delete', node.http, 'drawing_old', '--yes');
  await healthy(node);
  await command('status', node.http, '--check');
  assert.ok((await node.status()).channel_origins_max > STROKES);
});
