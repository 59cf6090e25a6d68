// Names of people in a document of Yjs, and stateless messages, at two nodes.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import * as Y from 'yjs';
import { Cluster } from '../support/cluster.mjs';
import { until } from '../support/process.mjs';
import { Issuer } from '../support/tokens.mjs';
import { reloadAll } from '../support/waits.mjs';
import { ALL_CLIENTS, HOCUSPOCUS, itWith, leave, openPage } from '../support/yjs_pages.mjs';

const RULES = [
  '{rooms: open-but-quiet}',
  '{rooms: "open-*", stateless: true, readers_present: true}',
  '{rooms: "writers-*", stateless: true}',
];

let cluster;
let issuer;

const token = (right) => issuer.token({}, { rooms: { '*': right } });

/**
 * A person whose client does not repeat its name every 15 s. So others get the name only through the nodes, and a test needs no time limit to
 * show that they get it at once.
 */
function enter(client, at, room, name, right = 'write') {
  const page = openPage(client, cluster.nodes[at], room, { name, token: token(right) });
  clearInterval(page.provider.awareness._checkInterval);
  return page.saved();
}

const sees = (page, names) => until(`the page shows "${names}"`, () => {
  if (page.others() === names) return true;
  throw new Error(`it shows "${page.others()}"`);
});

/** Resolves when `to` has got all names and stateless messages that the node of `writer` has got from `from` until now. */
async function settle(from, writer, to) {
  await from.roundTrip();
  const mark = Math.random();
  writer.provider.awareness.setLocalStateField('mark', mark);
  await until('a later cursor', () => to.provider.awareness.getStates().get(writer.doc.clientID)?.mark === mark);
}

async function droppedStateless() {
  const answer = await fetch(`${cluster.nodes[0].http}/status`, { headers: { authorization: `Bearer ${issuer.token({ '*': 'admin' })}` } });
  return (await answer.json()).documents.dropped.stateless;
}

/** Gives the page a state whose JSON has exactly so many bytes. */
function setState(page, name, bytes) {
  const state = { user: { name }, selected: '' };
  page.provider.awareness.setLocalState({ ...state, selected: 'x'.repeat(bytes - JSON.stringify(state).length) });
}

describe('people in a document', () => {
  before(async () => {
    cluster = await Cluster.create({ nodes: 2, settings: { documents: `[${RULES}]` } });
    issuer = await Issuer.create(cluster.folder);
    cluster.settings.auth = { keys: `[${issuer.yaml}]` };
    await cluster.writeConfig();
    for (const node of cluster.nodes) node.start();
    await Promise.all(cluster.nodes.map((node) => node.ready()));
  });
  after(() => cluster?.stop());

  // Seed 6387 of the editors. The nodes know a higher clock for the entry than its owner does.
  describe('a person who has left, and returns without a state', { concurrency: true }, () => {
    for (const [at, when, moment] of [
      [0, 'at the sync', (page) => new Promise((resolve) => page.provider.on('synced', resolve))],
      [1, 'later, at another node', (page) => sees(page, 'Ann,Bob')],
    ]) {
      itWith(ALL_CLIENTS, `is seen after setting one ${when}`, async (client) => {
        const room = `hidden-${at}-${client}`;
        const [first, ann, bob] = await Promise.all([
          enter(client, 0, room, 'Cem'),
          enter('y-websocket-3.1', 0, room, 'Ann'),
          enter('provider-4.8', 1, room, 'Bob'),
        ]);
        for (const other of [ann, bob]) await settle(first, first, other);
        const doc = Object.assign(new Y.Doc(), { clientID: first.doc.clientID });
        first.leave();
        await Promise.all([sees(ann, 'Bob'), sees(bob, 'Ann')]);
        const page = openPage(client, cluster.nodes[at], room, { doc, token: token('write') });
        const { awareness } = page.provider;
        clearInterval(awareness._checkInterval);
        awareness.setLocalState(null);
        await moment(page);
        awareness.setLocalState({ user: { name: 'Cem' } });
        await Promise.all([sees(ann, 'Bob,Cem'), sees(bob, 'Ann,Cem')]);
        leave(page, ann, bob);
      });
    }
  });

  describe('with rules that stay', { concurrency: true }, () => {
    for (const [where, at] of [['the same', 0], ['another', 1]]) {
      itWith(ALL_CLIENTS, `a person who returns to ${where} node sees everybody, and nobody loses sight of the others`, async (client) => {
        const room = `return-${at}-${client}`;
        const [page, ann, bob] = await Promise.all([
          enter(client, 0, room, 'Cem'),
          enter('y-websocket-3.1', 0, room, 'Ann'),
          enter('provider-4.8', 1, room, 'Bob'),
        ]);
        ann.write('text');
        await Promise.all([sees(page, 'Ann,Bob'), sees(ann, 'Bob,Cem'), sees(bob, 'Ann,Cem'), page.shows('text')]);
        // Providers 2.15 and 3.4 report the others as gone when their connection ends, and send that on the next one.
        const lost = [];
        for (const [one, other] of [[ann, bob], [bob, ann]]) {
          one.provider.awareness.on('change', ({ removed }) => lost.push(...removed.filter((id) => id === other.doc.clientID)));
        }
        for (const round of [1, 2]) {
          page.moveTo(cluster.nodes[(at * round) % 2]);
          page.breakConnection();
          await until('the page notices', () => page.closes.length === round);
          await page.saved();
          await Promise.all([sees(page, 'Ann,Bob'), sees(ann, 'Bob,Cem'), sees(bob, 'Ann,Cem')]);
        }
        for (const one of [ann, bob]) await settle(page, page, one);
        assert.deepEqual(lost, []);
        leave(page, ann, bob);
      });
    }

    itWith(ALL_CLIENTS, 'the largest state is shown, and a person with a larger one is told once and goes on editing', async (client) => {
      const room = `large-${client}`;
      const [page, ann] = await Promise.all([enter(client, 0, room, 'Cem'), enter('provider-4.8', 1, room, 'Ann')]);
      const warnings = () => page.denials ?? page.stateless.length;
      for (const round of [1, 2]) {
        setState(page, `Cem${round}`, 60 << 10);
        await sees(ann, `Cem${round}`);
        setState(page, 'Large', (60 << 10) + 1);
        await until('a warning', () => warnings() === round);
        setState(page, 'Larger', 100 << 10);
        page.write('x');
        await ann.shows('x'.repeat(round));
        await settle(page, ann, page);
        assert.equal(warnings(), round);
      }
      for (const text of page.stateless ?? []) assert.match(JSON.parse(text).message, /at most 60 KiB/);
      assert.deepEqual([page.closes, page.refusals, ann.stateless], [[], [], []]);
      leave(page, ann);
    });

    it('a deeply nested state reaches the other node', async () => {
      const [page, ann] = await Promise.all([enter('provider-4.8', 0, 'deep', 'Cem'), enter('provider-4.8', 1, 'deep', 'Ann')]);
      page.provider.awareness.setLocalState({ user: { name: 'Deep' }, tree: JSON.parse('['.repeat(999) + ']'.repeat(999)) });
      await sees(ann, 'Deep');
      leave(page, ann);
    });

    itWith(ALL_CLIENTS, 'a reader is present where a rule asks for it', async (client) => {
      const room = `open-${client}`;
      const [reader, ...writers] = await Promise.all([
        enter(client, 0, room, 'Reader', 'read'),
        enter('provider-4.8', 0, room, 'Ann'),
        enter('y-websocket-3.1', 1, room, 'Bob'),
      ]);
      await Promise.all([sees(writers[0], 'Bob,Reader'), sees(writers[1], 'Ann,Reader'), sees(reader, 'Ann,Bob')]);
      reader.leave();
      await Promise.all([sees(writers[0], 'Bob'), sees(writers[1], 'Ann')]);
      leave(...writers);
    });

    itWith(['provider-3.4', 'provider-4.8'], 'elsewhere a person is present while it may write', async (client) => {
      const room = `rights-${client}`;
      const [page, ann] = await Promise.all([enter(client, 0, room, 'Cem', 'read'), enter('y-websocket-3.1', 1, room, 'Ann')]);
      for (const [right, seen] of [['write', 'Cem'], ['read', ''], ['write', 'Cem']]) {
        await page.enterAgain(token(right));
        await Promise.all([sees(ann, seen), sees(page, 'Ann')]);
      }
      leave(page, ann);
    });

    itWith(HOCUSPOCUS, 'a stateless message reaches each provider in the room once, where a rule asks for it', async (client) => {
      const room = `open-stateless-${client}`;
      const providers = await Promise.all([
        enter(client, 0, room, 'Ann', 'read'),
        enter('provider-4.8', 0, room, 'Bob'),
        enter(client, 1, room, 'Cem'),
      ]);
      const other = await enter('y-websocket-3.1', 1, room, 'Dan');
      await Promise.all([sees(providers[0], 'Bob,Cem,Dan'), sees(other, 'Ann,Bob,Cem')]);
      const texts = ['{"saved": true}', '{"saved": true}', '', '"quoted" \\ план 🖊\n', 'x'.repeat(32 << 10), 'last'];
      for (const text of texts) providers[0].provider.sendStateless(text);
      await until('the last message', () => providers.every((page) => page.stateless.includes('last')));
      for (const page of providers) assert.deepEqual(page.stateless, texts);
      assert.deepEqual(other.closes, []);
      leave(...providers, other);
    });
  });

  it('other stateless messages are dropped and counted, and the sender of a long one is told the limit', async () => {
    const tooLong = '{"type":"inkmesh.stateless_dropped","message":"nobody got this stateless message: it may have at most 32 KiB"}';
    for (const [room, right, text, told = []] of [
      ['no-rule', 'write', 'hello'],
      ['open-but-quiet', 'write', 'hello'],
      ['writers-only', 'read', 'hello'],
      ['open-long', 'write', 'x'.repeat((32 << 10) + 1), [tooLong]],
      ['open-umlauts', 'read', 'ä'.repeat((16 << 10) + 1), [tooLong]],
    ]) {
      const [sender, ann] = await Promise.all([enter('provider-4.8', 0, room, 'Cem', right), enter('provider-4.8', 0, room, 'Ann')]);
      const dropped = await droppedStateless();
      sender.provider.sendStateless(text);
      await until(`the count for ${room}`, async () => (await droppedStateless()) === dropped + 1);
      await settle(sender, ann, sender);
      await ann.roundTrip();
      assert.deepEqual([ann.stateless, sender.stateless, sender.closes], [[], told, []], room);
      leave(sender, ann);
    }
  });

  it('a rule that comes and goes by reload applies to the readers who are there', async () => {
    const [ann, bob] = await Promise.all([enter('provider-4.8', 0, 'later', 'Ann'), enter('provider-4.8', 1, 'later', 'Bob')]);
    const readers = await Promise.all(ALL_CLIENTS.map((client) => enter(client, 0, 'later', client, 'read')));
    for (const reader of readers) await settle(reader, ann, bob);
    assert.equal(bob.others(), 'Ann');
    for (const [rules, seen] of [[[...RULES, '{rooms: later, readers_present: true}'], `Ann,${ALL_CLIENTS}`], [RULES, 'Ann']]) {
      cluster.settings.documents = `[${rules}]`;
      await cluster.writeConfig();
      await reloadAll(cluster.nodes);
      await sees(bob, seen);
    }
    leave(ann, bob, ...readers);
  });
});
