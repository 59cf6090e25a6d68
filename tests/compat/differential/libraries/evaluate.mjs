// node evaluate.mjs JOB_FILE: evaluates calls with one version of inkmesh-client, and replaces the job with its public names and their outcomes.
import { webcrypto } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import { JsonStore } from '../../../../docs/examples/json_store.mjs';
import { MemoryStorage } from '../../../../web/test/support/memory_storage.mjs';
import WebSocket from '../../../e2e/node_modules/ws/wrapper.mjs';
import { PATIENCE_MS, until, within } from '../../../e2e/support/process.mjs';

const { modules, values, calls, atOnce } = JSON.parse(readFileSync(process.argv[2], 'utf8'));
const library = {};
for (const file of modules) Object.assign(library, await import(pathToFileURL(file)));

/** Objects with toJSON(), such as the ids of MongoDB. */
class Id {
  constructor(text) {
    Object.assign(this, { toJSON: () => text, toString: () => text });
  }
}

/** Like a model of an ORM, it has its fields as getters of its class. */
function model(fields) {
  const getters = Object.entries(fields).map(([name, value]) => [name, { get: () => value }]);
  return Object.assign(Object.create(Object.defineProperties({ [Symbol.toStringTag]: 'Model' }, Object.fromEntries(getters))), { isNew: false });
}

async function all(entries) {
  const list = [];
  for await (const entry of entries) list.push(entry);
  return list;
}

function plain(_, value) {
  if (typeof value?.visible === 'function') return { ...value, visible: value.visible() };
  if (value?.update) return { ...value, update: Buffer.from(value.update).toString('base64') };
  return value;
}

async function evaluate({ source, name }) {
  const opened = [];
  const closing = (client) => {
    opened.push(client);
    return client;
  };
  const connect = { urls: [`${values.url.replace('http', 'ws')}/ws`], token: values.admin, WebSocket };
  const store = new JsonStore(path.join(values.folder, `${name}.json`), (_, content) => content.version && (content.visible?.().length ?? 'document'));
  const scope = {
    ...library, ...values, name, Id, model, all, until, store, closing, connect, MemoryStorage, webcrypto,
    mesh: library.Client && closing(new library.Client(values.url, { secret: values.secret, retryMs: 0 })),
    row: { id: 7, user: 'u1', ts: 1, type: 'note', data: { n: 1 }, channel: name, team: 't', title: '', createdAt: new Date(0) },
    page: (options) => closing(new library.InkmeshClient({ ...connect, client: 'page', ...options })),
    /** What an editor shows, once nodes have all its changes. */
    async shown(editor) {
      closing(editor.client);
      await until('it is saved', () => editor.subscription.state === 'live' && editor.waiting.length + editor.client.waiting.length === 0);
      return editor.strokes.map(({ data }) => data);
    },
  };
  try {
    const call = new Function(...Object.keys(scope), `return (async () => ${source})()`);
    const value = await within(PATIENCE_MS, call(...Object.values(scope)), 'the call hangs');
    return { value: JSON.parse(JSON.stringify(value ?? null, plain)) };
  } catch (error) {
    return { error: String(error) };
  } finally {
    for (const client of opened) client.close();
  }
}

function membersOf(type) {
  const names = [];
  for (let { prototype } = type; prototype && ![Object.prototype, Error.prototype].includes(prototype); prototype = Object.getPrototypeOf(prototype)) {
    names.push(...Object.getOwnPropertyNames(prototype).filter((name) => name !== 'constructor' && !name.startsWith('_')));
  }
  return names;
}

const outcomes = [];
if (atOnce) outcomes.push(...await Promise.all(calls.map(evaluate)));
else for (const call of calls) outcomes.push(await evaluate(call));
const names = Object.entries(library).flatMap(([name, value]) => [name, ...membersOf(value).map((member) => `.${member}`)]);
writeFileSync(process.argv[2], JSON.stringify({ names, outcomes }));
process.exit();
