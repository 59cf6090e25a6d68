// The stock Yjs clients at a usual size and at ten times it: CPU time, memory and the longest stall of the loop.
import assert from 'node:assert/strict';
import { Cluster } from '../../tests/e2e/support/cluster.mjs';
import { sleep, until } from '../../tests/e2e/support/process.mjs';
import { requireTokens } from '../../tests/e2e/support/tokens.mjs';
import { callHistory, dataAddress, docOf, richText, updateOf } from '../../tests/e2e/support/yjs_documents.mjs';
import { HOCUSPOCUS, LATEST, leave, openPage, sharedSocket } from '../../tests/e2e/support/yjs_pages.mjs';
import { figure } from './figure.mjs';
import { costOf } from './support/cost.mjs';

const USUAL = { paragraphs: 6_000, imageBytes: 1_000_000, letters: 200, people: 20, rooms: 50 };
const ROOMS_PER_SOCKET = 50;
const KEYSTROKE_MS = 2;
const GROWTH_MAX = 15;
/** Each of them gets the cursor and the letter of each other one, so their job grows a hundredfold. */
const CROWD = 'people join and type';
/** Shorter times count as this one, because the kernel reports them in steps of 10 ms. */
const MEASURABLE_MS = 50;
const STALL_MS_MAX = 50;

/**
 * The jobs build on each other.
 * @param {any} cluster @param {string} client @param {number} times
 * @returns {Promise<Record<string, () => Promise<unknown>>>}
 */
async function jobsFor(cluster, client, times) {
  const [node, other] = cluster.nodes;
  const [token, readersToken] = ['write', 'read'].map((right) => cluster.issuer.token({}, { sub: right, rooms: { '*': right } }));
  /** @param {string} room @param {object} [settings] */
  const open = (room, settings, at = node) => openPage(client, at, room, { token, ...settings });
  const [author, witness] = await Promise.all([open('text').saved(), open('text', {}, other).saved()]);
  const pasted = docOf(richText(USUAL.paragraphs * times)).getXmlFragment('default').toArray().map((paragraph) => paragraph.clone());
  /** @type {any[]} */
  const pages = [author, witness];
  let letters = 0;
  /** Types in a paragraph, and corrects every fifth letter. @param {number} count */
  const type = async (count) => {
    const text = author.doc.getXmlFragment('default').get(0).get(0);
    for (let left = count; left > 0; --left) {
      if (++letters % 5 === 0) text.delete(text.length - 1, 1);
      text.insert(text.length, 'x');
      await sleep(KEYSTROKE_MS);
    }
    await everybodyHasAll();
  };
  const everybodyHasAll = async () => {
    const mark = `${++letters}`;
    author.values.set('mark', mark);
    await until('everybody has the edits', () => pages.every((page) => page.values.get('mark') === mark));
  };
  /** @param {string} [query] */
  const history = async (query) => {
    const answer = await callHistory(node, 'text', { query, token });
    assert.equal(answer.status, 200);
    return answer.json;
  };
  let versions = [{ ts: 0 }];
  return {
    'paste a text': () => (author.doc.getXmlFragment('default').insert(0, pasted), everybodyHasAll()),
    'paste an image': () => (author.values.set('image', dataAddress(USUAL.imageBytes * times)), everybodyHasAll()),
    open: async () => leave(await open('text').synced()),
    'open as a viewer': async () => pages.push(await open('text', { token: readersToken }).synced()),
    'type while a viewer watches': () => type(USUAL.letters * times),
    async 'return after deleting offline'() {
      const doc = docOf(updateOf(author.doc));
      doc.getXmlFragment('default').delete(1, 1);
      leave(await open('text', { doc }).saved());
      await everybodyHasAll();
    },
    async 'send a whole local copy'() {
      const page = await open('text', { doc: docOf(updateOf(author.doc)) }).saved();
      page.doc.emit('update', [updateOf(page.doc), 'a local store', page.doc]);
      page.values.set('copy', true);
      await until('the next edit arrives', () => witness.values.has('copy'));
      leave(page);
    },
    'list the history': async () => ({ versions } = await history()),
    'read a past version': () => history(`?at=${versions.at(-1)?.ts}`).finally(() => leave(...pages)),
    async [CROWD]() {
      const people = Array.from({ length: USUAL.people * times }, (_, i) => open('crowd', { name: `${i}` }));
      for (const person of people) (await person.synced()).write('x');
      const seesAll = (/** @type {any} */ { text, provider }) => text.length === people.length && provider.awareness.getStates().size === people.length;
      await until('everybody sees everybody', () => people.every(seesAll));
      leave(...people);
    },
    async 'open rooms and type'() {
      /** @type {any} */
      let socket;
      const sockets = [];
      const rooms = Array.from({ length: USUAL.rooms * times }, (_, i) => {
        if (HOCUSPOCUS.includes(client) && i % ROOMS_PER_SOCKET === 0) sockets.push((socket = sharedSocket(client, node)));
        return open(`room ${i}`, { socket });
      });
      for (const room of rooms) (await room.synced()).write('x');
      for (const room of rooms) await room.saved();
      leave(...rooms);
      for (const each of sockets) each.destroy();
    },
  };
}

for (const client of LATEST) {
  /** @type {Map<string, number>} */
  const usualMs = new Map();
  for (const times of [1, 10]) {
    const cluster = await Cluster.start({ settings: { limits: { publish_per_s: 1_000_000 } }, prepare: requireTokens });
    try {
      for (const [job, run] of Object.entries(await jobsFor(cluster, client, times))) {
        const name = `${client}, ${job}`;
        const { cpuMs, nodeMib, stallMs } = await costOf(cluster.nodes[0], run);
        console.log(`${name}, size ${times}: ${cpuMs} ms of CPU time, ${nodeMib.toFixed(0)} MiB more, no stall over ${stallMs} ms`);
        if (times === 1) {
          usualMs.set(job, Math.max(cpuMs, MEASURABLE_MS));
          continue;
        }
        figure(`${name}: growth of CPU time`, cpuMs / Number(usualMs.get(job)), 'times', { atMost: GROWTH_MAX * (job === CROWD ? times : 1) });
        figure(`${name}: longest stall, at most`, stallMs, 'ms', { atMost: STALL_MS_MAX });
      }
    } finally {
      await cluster.stop();
    }
  }
}
