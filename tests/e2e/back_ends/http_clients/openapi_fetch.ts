// A back end on the output of `openapi-typescript openapi.yaml --output schema.d.ts`, for http_clients.test.mjs.
import { readFileSync } from 'node:fs';
import createClient from 'openapi-fetch';
import { call, readPages } from './pages';
import type { paths } from './schema';

async function main([baseUrl, name, updateFile]: string[]) {
  const client = createClient<paths>({ baseUrl, headers: { Authorization: `Bearer ${process.env.INKMESH_TOKEN}` } });
  const now = await call(client.GET('/changes', { params: { query: { cursor: 'now', prefix: name } } }));
  for (const op of [1, 2])
    await call(client.POST('/channels/{channel}/strokes', { params: { path: { channel: name } }, body: { client: name, op, data: '墨' } }));
  await call(client.POST('/documents/{room}', {
    params: { path: { room: `${name} plan/ä` } },
    headers: { 'Content-Type': 'application/octet-stream' },
    body: readFileSync(updateFile),
    bodySerializer: (body) => body,
  }));
  await readPages((cursor) => client.GET('/channels/{channel}/strokes', { params: { path: { channel: 'long' }, query: { cursor } } }));
  await readPages((cursor) => client.GET('/changes', { params: { query: { cursor, prefix: name, limit: 1 } } }), now.cursor);
  await call(client.GET('/documents', { params: { query: { prefix: `${name} plan/` } } }));
}

void main(process.argv.slice(2));
