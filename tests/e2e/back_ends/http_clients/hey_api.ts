// A back end on the output of `openapi-ts --input openapi.yaml --output generated`, for http_clients.test.mjs.
import { readFileSync } from 'node:fs';
import { client } from './generated/client.gen';
import { listChanges, listDocuments, publishStroke, readHistory, updateDocument } from './generated/sdk.gen';
import { call, readPages } from './pages';

async function main([baseUrl, name, updateFile]: string[]) {
  client.setConfig({ baseUrl, auth: process.env.INKMESH_TOKEN });
  const now = await call(listChanges({ query: { cursor: 'now', prefix: name } }));
  for (const op of [1, 2]) await call(publishStroke({ path: { channel: name }, body: { client: name, op, data: '墨' } }));
  await call(updateDocument({ path: { room: `${name} plan/ä` }, body: new Blob([readFileSync(updateFile)]) }));
  await readPages((cursor) => readHistory({ path: { channel: 'long' }, query: { cursor } }));
  await readPages((cursor) => listChanges({ query: { cursor, prefix: name, limit: 1 } }), now.cursor);
  await call(listDocuments({ query: { prefix: `${name} plan/` } }));
}

void main(process.argv.slice(2));
