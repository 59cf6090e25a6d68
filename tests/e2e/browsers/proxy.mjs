// The browsers' proxy for everything but 127.0.0.1. It refuses their calls to their makers, and gives one node a host name, so that
// its pages are no secure context.
import { once } from 'node:events';
import http from 'node:http';
import net from 'node:net';
import { pipeline } from 'node:stream';

/** @param {{port: number}} node */
export async function startProxy({ port }) {
  const named = `board.test:${port}`;
  const server = http.createServer((request, response) => {
    const { method, headers, url } = request;
    if (headers.host !== named) return void response.writeHead(403).end();
    const onward = http.request({ host: '127.0.0.1', port, method, headers, path: url.replace(`http://${named}`, ''), agent: false });
    onward.on('response', (answer) => answer.pipe(response.writeHead(answer.statusCode, answer.headers)));
    request.pipe(onward).on('error', () => response.destroy());
  });
  server.on('connect', ({ url }, socket) => {
    if (url !== named) return void socket.destroy();
    socket.write('HTTP/1.1 200 OK\r\n\r\n');
    pipeline(socket, net.connect(port, '127.0.0.1'), socket, () => socket.destroy());
  });
  // A WebSocket may also come without CONNECT.
  server.on('upgrade', ({ url, headers }, socket) => {
    if (headers.host !== named) return void socket.destroy();
    const onward = net.connect(port, '127.0.0.1');
    const lines = Object.entries(headers).map(([name, value]) => `${name}: ${value}\r\n`);
    onward.write(`GET ${url.replace(/^\w+:\/\/[^/]+/, '')} HTTP/1.1\r\n${lines.join('')}\r\n`);
    pipeline(socket, onward, socket, () => socket.destroy());
  });
  await once(server.listen(0, '127.0.0.1').unref(), 'listening');
  return { port: server.address().port, insecure: `http://${named}` };
}
