// One node with the publish and subscribe of Bun, for comparison. It has the protocol of ../ws_redis/server.mjs.
//
//   bun server.mjs --port 8080
import { parseArgs } from 'node:util';
import { serve } from 'bun';

/** @typedef {{ data: { client: string }, subscribe(topic: string): void, send(text: string): void }} Socket */
/** @typedef {{ type: string, id?: number, client?: string, channel?: string, data?: unknown }} Message */

const { values: options } = parseArgs({ options: { port: { type: 'string' } } });

/**
 * @param {Socket} socket
 * @param {Message} message
 */
function answer(socket, { type, id, client, channel, data }) {
  switch (type) {
    case 'publish':
      // Unlike socket.publish(), this also sends the stroke to its author.
      server.publish(channel, JSON.stringify({ type: 'stroke', channel, client: socket.data.client, op: id, data }));
      return { type: 'ack', id };
    case 'subscribe':
      socket.subscribe(channel);
      return { type: 'subscribed', id };
    case 'hello':
      socket.data.client = client;
      return { type: 'welcome' };
    default:
      return { type: 'error', error: `no such type: ${type}` };
  }
}

const server = serve({
  hostname: '127.0.0.1',
  port: Number(options.port),
  /** @param {Request} request */
  fetch: (request) => (server.upgrade(request, { data: { client: '' } }) ? undefined : new Response(null, { status: 426 })),
  websocket: {
    /**
     * @param {Socket} socket
     * @param {string} text
     */
    message: (socket, text) => socket.send(JSON.stringify(answer(socket, JSON.parse(text)))),
  },
});
