// Makes the calls of inkmesh-client/server that libraries.mjs sends, one JSON line each.
import { createInterface } from 'node:readline';
import { JsonStore } from '../../../docs/examples/json_store.mjs';
import { Client, addChanges, channelOfRoom } from '../../../web/packages/server/index.js';

function plain(value) {
  if (value?.visible) return { ...value, visible: value.visible() };
  return value?.update ? { ...value, update: Buffer.from(value.update).toString('base64') } : value;
}

const camelCase = (name) => name.replace(/_(.)/g, (_, letter) => letter.toUpperCase());

async function all(entries) {
  const list = [];
  for await (const entry of entries) list.push(entry);
  return list;
}

const { nodes, store: file, retry_s: retryS = 30, timeout_s: timeoutS = 20, ...settings } = JSON.parse(process.argv[2]);
const client = new Client(nodes, { ...settings, retryMs: 1000 * retryS, timeoutMs: 1000 * timeoutS });
const store = new JsonStore(file, (row, content) => {
  if (row.channel === 'poison') throw new Error('the application cannot save this');
  return plain(content);
});
const errors = [];

/** The calls whose arguments differ from Python's. */
const OWN = {
  copies: () => store.read().copies,
  errors: () => errors,
  add_changes: (changes) => addChanges(store, changes),
  channels: (prefix) => all(client.channels(prefix)),
  documents: (prefix) => all(client.documents(prefix)),
  pages: (channel, options) => all(client.history(channel, options)),
  shapes: async (channel, options) => [...(await client.shapes(channel, options))],
  batch: (channel, changes) => client.batch(channel, (step) => {
    for (const [name, id, value] of changes) {
      if (name === 'unset') step.updateShape(id, { [value]: undefined });
      else step[camelCase(name)](id, value);
    }
  }),
  upload: (channel, hex, type) => client.upload(channel, new Blob([Buffer.from(hex, 'hex')], { type })),
  download: (channel, hash) => client.download(channel, hash).then(async (blob) => [Buffer.from(await blob.arrayBuffer()).toString('hex'), blob.type]),
  token: (sub, claims) => client.token({ sub, ...claims }),
  revoke: ({ until, ...tokens }) => client.revoke({ ...tokens, until: 1000 * until }),
  follow: ({ rooms = [], until_idle: untilIdle, from_now: fromNow, ...options }) => client.follow(store, {
    ...options,
    untilIdle,
    fromNow,
    everyMs: 100,
    roomOf: (channel) => rooms.find((room) => channelOfRoom(room) === channel),
    onError: (error, row) => errors.push(`${row?.channel ?? 'feed'} ${error.code ?? 'own'}`),
  }),
};

async function answer([number, name, args, options]) {
  try {
    const value = await (OWN[name] ?? client[camelCase(name)].bind(client))(...args, options);
    console.log(JSON.stringify({ number, value: plain(value) }));
  } catch (error) {
    console.log(JSON.stringify({ number, error: { ...error, message: error.message } }));
  }
}

createInterface(process.stdin).on('line', (line) => answer(JSON.parse(line))).on('close', () => process.exit());
