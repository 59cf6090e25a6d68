// A Socket.IO node for comparison. Channels are rooms, and the Redis adapter or inkmesh-socketio connects the nodes.
//
//   node server.mjs --port 8080 --redis 6379
//   node server.mjs --port 8080 --inkmesh http://127.0.0.1:8081
import { createServer } from 'node:http';
import { parseArgs } from 'node:util';
import { createShardedAdapter } from '@socket.io/redis-adapter';
import { createClient } from 'redis';
import { Server } from 'socket.io';

const { values: options } = parseArgs({
  options: { port: { type: 'string' }, redis: { type: 'string' }, inkmesh: { type: 'string' } },
});

async function withRedis() {
  const publisher = createClient({ url: `redis://127.0.0.1:${options.redis}` });
  const subscriber = publisher.duplicate();
  for (const client of [publisher, subscriber]) client.on('error', (error) => console.error('redis:', error.message));
  await Promise.all([publisher.connect(), subscriber.connect()]);
  return {
    // The adapter that Socket.IO recommends for new applications. It has a Redis channel for each room, and a node subscribes
    // only while a client is in the room. The older adapter sends everything to every node.
    adapter: createShardedAdapter(publisher, subscriber),
    // The adapter does not report an active subscription, but Redis answers the requests of a connection in order.
    subscribed: () => subscriber.ping(),
  };
}

async function withInkmesh() {
  const { createAdapter } = await import('../../../web/packages/socketio/index.js');
  return { adapter: createAdapter({ discover: options.inkmesh }), subscribed: () => io.of('/').adapter.serverCount() };
}

const { adapter, subscribed } = await (options.inkmesh ? withInkmesh() : withRedis());
const http = createServer();
const io = new Server(http, { transports: ['websocket'], serveClient: false, adapter });

// Saves memory, as the documentation of Socket.IO recommends.
io.engine.on('connection', (socket) => (socket.request = null));

io.on('connection', (socket) => {
  socket.on('subscribe', async ({ channel }, done) => {
    socket.join(channel);
    await subscribed();
    done('subscribed');
  });
  socket.on('publish', ({ channel, client, op, data }, done) => {
    io.to(channel).emit('stroke', { channel, client, op, data });
    done('ack');
  });
});

http.listen(Number(options.port), '127.0.0.1');
