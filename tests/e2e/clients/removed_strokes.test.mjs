// The history: removed strokes stay readable for some days at every node, and what is removed for good at none.
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import WebSocket from 'ws';
import { Editor, InkmeshClient } from '../../../web/packages/client/inkmesh.js';
import { LANGUAGES, Library } from '../back_ends/libraries.mjs';
import { Client } from '../support/client.mjs';
import { Cluster, httpGet } from '../support/cluster.mjs';
import { PATIENCE_MS, until } from '../support/process.mjs';
import { dataFileHas, filesWith } from '../support/store_files.mjs';
import { completeHistory, deleteChannel } from '../support/waits.mjs';

/** Asks a node for all pages of a channel with removed strokes. */
async function historyOf(node, channel) {
  const [strokes, pages] = [[], []];
  for (let cursor = {}; ; ) {
    const query = new URLSearchParams({ removed: '1', cursor: JSON.stringify(cursor) });
    const { status, text } = await httpGet(`${node.http}/channels/${channel}/strokes?${query}`);
    assert.equal(status, 200, text);
    const page = JSON.parse(text);
    strokes.push(...page.strokes);
    pages.push(page.strokes.length);
    if (!page.more) return { strokes, pages, complete: page.complete };
    cursor = page.cursor;
  }
}

const dataOf = (strokes) => strokes.filter(({ data }) => data !== undefined).map(({ data }) => data.i).sort((a, b) => a - b);
const range = (first, last) => Array.from({ length: last - first + 1 }, (_, i) => first + i);

/** `removes` for these acknowledged strokes. */
function removesOf(acks, forGood = false) {
  const removes = {};
  for (const { origin, seq } of acks) {
    (removes[origin] ??= []).push([seq, seq]);
    if (forGood) (removes[`${origin.slice(origin.lastIndexOf('~') + 1)}~expunged`] ??= []).push([seq, seq]);
  }
  return removes;
}

/** Waits until the node has deleted strokes: a reader without `removed` gets only these. */
async function compacted(node, channel, left) {
  await until(`${node.id} has deleted the strokes of ${channel}`, async () => {
    const { strokes } = await node.history(channel);
    return JSON.stringify(dataOf(strokes)) === JSON.stringify(left);
  });
}

let cluster;
let author;
before(async () => {
  cluster = await Cluster.start({
    timerScale: 10,
    settings: {
      replicas: 2,
      ack: 2,
      storage: { compact_after_minutes: 0 },
      keep: '[{channels: "short_*", history_days: 0}]',
    },
  });
  author = new Client({ urls: cluster.urls, name: 'author', silenceMs: PATIENCE_MS });
});
after(async () => {
  await author?.close();
  await cluster?.stop();
});

const draw = (channel, count, more = {}) => Promise.all(range(1, count).map((i) => author.publish(channel, { i, ...more })));

it('every node tells a drawing as it was written, after the strokes were deleted', async () => {
  const acks = await draw('drawing_told', 30);
  await author.publish('drawing_told', undefined, removesOf(acks.slice(10)));
  for (const node of cluster.nodes) {
    await compacted(node, 'drawing_told', range(1, 10));
    const { strokes } = await until(`${node.id} has the complete history`, async () => {
      const history = await historyOf(node, 'drawing_told');
      return history.complete && history;
    });
    assert.deepEqual(dataOf(strokes), range(1, 30), node.id);
    const removal = strokes.find(({ removes }) => removes);
    assert.equal(removal.client, 'author');
    assert.ok(removal.ts > 0);
    assert.deepEqual(strokes.filter(({ first }) => first), [], 'no gaps are left');
  }
  await until('a store reports its history', async () =>
    (await Promise.all(cluster.nodes.map((node) => node.status()))).some(({ store }) => store.history_strokes > 0));
});

it('a page has up to 2,000 strokes, kept and removed, and the next page has the rest', async (test) => {
  const channel = 'drawing_pages';
  const second = new Client({ urls: cluster.urls.slice(1), name: 'second', silenceMs: PATIENCE_MS });
  test.after(() => second.close());
  const acks = await Promise.all(range(1, 2_001).map((i) => (i <= 1_001 ? author : second).publish(channel, { i })));
  await author.publish(channel, undefined, removesOf(acks.slice(0, 1_001)));
  for (const node of cluster.nodes) {
    await compacted(node, channel, range(1_002, 2_001));
    const { strokes, pages } = await until(`${node.id} has the complete history`, async () => {
      const history = await historyOf(node, channel);
      return history.complete && history;
    });
    assert.deepEqual(dataOf(strokes), range(1, 2_001), node.id);
    assert.ok(pages.every((length) => length <= 2_000), `${pages}`);
  }
});

it('a home that has lost its disk, and one that was away, tell it as well', async () => {
  const channel = 'drawing_lost';
  const [lost, away] = cluster.nodes;
  const first = await draw(channel, 10);
  await away.stop();
  const others = cluster.nodes.filter((node) => node !== away);
  const later = await Promise.all(range(11, 20).map((i) => author.publish(channel, { i })));
  await author.publish(channel, undefined, removesOf([...first.slice(5), ...later]));
  away.start();
  await cluster.ready();
  for (const node of others) await compacted(node, channel, range(1, 5));
  await lost.kill();
  await lost.removeData();
  lost.start();
  await cluster.ready();
  for (const node of cluster.nodes) {
    await until(`${node.id} has the whole history`, async () => {
      const { strokes } = await historyOf(node, channel);
      return JSON.stringify(dataOf(strokes)) === JSON.stringify(range(1, 20));
    });
  }
});

it('what is removed for good is in no history, also not at a node that was away, and leaves the disk', async () => {
  const channel = 'drawing_secret';
  const marker = 'marker-51c0ffee';
  const acks = await draw(channel, 10, { marker });
  await author.publish(channel, undefined, removesOf(acks.slice(0, 5)));
  for (const node of cluster.nodes) await compacted(node, channel, range(6, 10));
  const away = cluster.nodes[2];
  assert.ok(await dataFileHas(away, marker));
  await away.stop();
  // The first five were removed before, the others are not.
  await author.publish(channel, undefined, removesOf(acks, true));
  for (const node of cluster.nodes.slice(0, 2)) assert.deepEqual(dataOf((await historyOf(node, channel)).strokes), [], node.id);
  away.start();
  await cluster.ready();
  for (const node of cluster.nodes) {
    await until(`${node.id} does not tell it`, async () => dataOf((await historyOf(node, channel)).strokes).length === 0);
    await compacted(node, channel, []);
    await until(`${node.id} has bytes to remove`, async () => (await node.status()).store.deleted_since !== 0
      || (await node.log()).includes('the bytes of deleted strokes were removed'));
  }
  await until('the histories are shortened', async () => {
    const found = await Promise.all(cluster.nodes.map((node) => historyOf(node, channel)));
    return found.every(({ strokes }) => dataOf(strokes).length === 0);
  });
  await away.stop();
  away.start();
  await cluster.ready();
  await until('the store is rewritten', async () => (await away.status()).store.deleted_since === 0);
  assert.deepEqual(await filesWith(away.dataFolder, [marker]), []);
});

it('a permanent removal reaches an extra copy that was away while all homes restarted, without a reader', async () => {
  const channel = 'drawing_extra';
  const marker = 'marker-0ddba11';
  const acks = await draw(channel, 3, { marker });
  const accepting = cluster.node(acks[0].origin.split('~')[0]);
  const { homes } = await until('the node names the homes', async () => JSON.parse((await accepting.get(`/status?channel=${channel}`)).text).channel);
  const extra = cluster.nodes.find(({ id }) => !homes.includes(id));
  await completeHistory(extra, channel);
  await extra.stop();
  assert.notDeepEqual(await filesWith(extra.dataFolder, [marker]), []);
  await author.publish(channel, undefined, removesOf(acks, true));
  for (const home of cluster.others(extra)) {
    await home.kill();
    home.start();
    await home.ready();
  }
  extra.start();
  await cluster.ready();
  await until('the extra copy is compacted', async () => (await extra.status()).deletions.strokes >= acks.length);
  await extra.stop();
  extra.start();
  await cluster.ready();
  await until('the store is rewritten', async () => (await extra.status()).store.deleted_since === 0);
  assert.deepEqual(await filesWith(extra.dataFolder, [marker]), []);
});

it('a rule can end the history, and a deleted channel has none', async () => {
  const acks = await draw('short_one', 5);
  await author.publish('short_one', undefined, removesOf(acks.slice(2)));
  for (const node of cluster.nodes) await compacted(node, 'short_one', [1, 2]);
  await until('the last strokes are gone', async () => dataOf((await historyOf(cluster.nodes[0], 'short_one')).strokes).length === 2);
  await draw('drawing_gone', 5);
  await deleteChannel(cluster.nodes[0], 'drawing_gone');
  for (const node of cluster.nodes) {
    await until(`${node.id} refuses it`, async () => (await httpGet(`${node.http}/channels/drawing_gone/strokes?removed=1`)).status === 410);
  }
});

it('no route gives out a stroke once its permanent removal is stored, also without a second node and after restarts', async (t) => {
  // Compaction needs a second home, and none runs. So the store keeps the strokes all the time.
  const pair = await Cluster.start({ nodes: 2, settings: { replicas: 2, ack: 1, keep: '[{channels: "short_*", history_days: 0}]' } });
  t.after(() => pair.stop());
  const [node, late] = pair.nodes;
  await late.stop();
  const writer = new Client({ urls: [node.ws] });
  t.after(() => writer.close());
  const cursors = {};
  for (const channel of ['drawing_secret', 'short_erased']) {
    const acks = await Promise.all(range(1, 3).map((i) => writer.publish(channel, { i })));
    cursors[channel] = { [acks[0].origin]: 1 };
    await writer.publish(channel, undefined, removesOf([acks[1]], channel === 'drawing_secret'));
  }
  const assertWithheld = async (at, when) => {
    const reader = new Client({ urls: [at.ws] });
    t.after(() => reader.close());
    await Promise.all(Object.entries(cursors).map(async ([channel, cursor]) => {
      const afterFirst = `?cursor=${encodeURIComponent(JSON.stringify(cursor))}`;
      const reads = [reader.subscribe(channel), ...['', '?removed=1', '?since=1', afterFirst].map((query) => at.page(channel, query))];
      const found = (await Promise.all(reads)).map(({ strokes }) => dataOf(strokes));
      assert.deepEqual(found, [[1, 3], [1, 3], [1, 3], [1, 3], [3]], `${channel} ${when}`);
    }));
    await reader.close();
  };
  await assertWithheld(node, 'at once');
  await writer.close();
  await node.kill();
  node.start();
  await node.ready();
  await assertWithheld(node, 'after a restart');
  late.start();
  await pair.ready();
  for (const channel in cursors) await completeHistory(late, channel);
  await assertWithheld(late, 'at the peer');
});

/** An Editor with one card, which every node has. `offline(change)` makes a change, and returns the function that sends it. */
async function cardEditor(t, channel) {
  let isOnline = true;
  const sockets = [];
  class Line extends WebSocket {
    constructor(...args) {
      super(...args);
      sockets.push(this);
    }
    send(text) {
      if (isOnline) super.send(text);
    }
  }
  const client = new InkmeshClient({ urls: cluster.urls, WebSocket: Line });
  t.after(() => client.close());
  await client.ready;
  const editor = new Editor(client, channel);
  editor.draw({ i: 1 });
  await until('the card is saved', () => editor.strokes.length === 1 && client.waiting.length === 0);
  const offline = (change) => {
    isOnline = false;
    change();
    return async () => {
      isOnline = true;
      for (const socket of sockets) socket.terminate();
      await until('the change is answered', () => client.waiting.length === 0 && editor.waiting.length === 0);
    };
  };
  return { editor, card: editor.strokes[0], offline };
}

const post = (node, channel, stroke) => fetch(`${node.http}/channels/${channel}/strokes`, { method: 'POST', body: JSON.stringify(stroke) });

for (const sender of [...LANGUAGES, 'curl']) {
  it(`a card that a page and ${sender} move at the same time stays one card`, async (t) => {
    const channel = `drawing_moved_${sender}`;
    const { editor, card, offline } = await cardEditor(t, channel);
    const send = offline(() => editor.replace(card, { i: 2 }));
    const removes = removesOf([card]);
    const library = sender === 'curl' ? undefined : new Library(sender, { nodes: cluster.nodes.map(({ http }) => http), store: ':memory:' });
    t.after(() => library?.kill());
    const move = (i, node) => library?.call('publish', [channel, { i }], { removes }) ?? post(node, channel, { data: { i }, removes });
    await move(3, cluster.nodes[0]);
    await send();
    assert.deepEqual(dataOf(editor.strokes), [2]);
    for (const [i, node] of cluster.nodes.entries()) await move(4 + i, node);
    await until('the last move has arrived', () => dataOf(editor.strokes).includes(6));
    assert.deepEqual(dataOf(editor.strokes), [6]);
  });
}

it('a permanently removed card returns neither with an offline move nor with undo', async (t) => {
  const { editor, card, offline } = await cardEditor(t, 'drawing_finished');
  const send = offline(() => editor.replace(card, { i: 2 }));
  const { origin, seq } = await (await post(cluster.nodes[0], 'drawing_finished', { data: { i: 3 }, removes: removesOf([card]) })).json();
  assert.equal((await post(cluster.nodes[1], 'drawing_finished', { removes: removesOf([{ origin, seq }], true) })).status, 201);
  await send();
  await offline(() => editor.undo())();
  await until('the page has no card', () => editor.strokes.length === 0);
  for (const node of cluster.nodes) {
    await until(`${node.id} has no version`, async () => dataOf((await historyOf(node, 'drawing_finished')).strokes).length === 0);
  }
});

it('only nodes mark a shape as finished, or an op as resolved', async () => {
  for (const key of ['card~finished', '0-17~resolved']) {
    const response = await post(cluster.nodes[0], 'drawing_forged', { removes: { [key]: [[1, 1]] } });
    assert.equal(response.status, 400, key);
  }
});
