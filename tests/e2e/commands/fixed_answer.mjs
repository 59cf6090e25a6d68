import { once } from 'node:events';
import { createServer } from 'node:http';

/** The URL of a server that gives one answer to every request, until the test `t` ends. An object as `body` is sent as JSON. */
export async function serve(t, status, body) {
  const text = typeof body === 'string' ? body : JSON.stringify(body);
  const server = createServer((request, response) => response.writeHead(status).end(text));
  t.after(() => server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return `http://127.0.0.1:${server.address().port}`;
}
