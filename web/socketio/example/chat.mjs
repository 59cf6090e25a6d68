// A chat on several Socket.IO servers. With scripts/demo running, start two, and open their pages side by side:
//
//   node chat.mjs 3001
//   node chat.mjs 3002
//
// For another cluster, add the addresses of its nodes after the port.
import { createServer } from 'node:http';
import { createAdapter } from 'inkmesh-socketio';
import { Server } from 'socket.io';

const [port = '3001', ...given] = process.argv.slice(2);
const urls = given.length > 0 ? given : ['http://127.0.0.1:8081', 'http://127.0.0.1:8082', 'http://127.0.0.1:8083'];

const PAGE = `<!doctype html>
<meta charset="utf-8" />
<title>Chat</title>
<form><input aria-label="Message" autofocus /> <button>Send</button></form>
<ul></ul>
<script src="/socket.io/socket.io.js"></script>
<script>
  const socket = io();
  const [form, input, list] = document.querySelectorAll('form, input, ul');
  socket.on('message', (text) => list.prepend(Object.assign(document.createElement('li'), { textContent: text })));
  form.onsubmit = (event) => {
    event.preventDefault();
    socket.emit('message', input.value);
    form.reset();
  };
</script>`;

const http = createServer((_, response) => response.setHeader('content-type', 'text/html').end(PAGE));
const io = new Server(http, { connectionStateRecovery: {} });
io.adapter(createAdapter({ urls, discover: urls[0], channel: 'example.chat' }));

io.on('connection', async (socket) => {
  socket.on('message', (text) => io.emit('message', String(text)));
  if (socket.recovered) return;
  const sockets = await io.fetchSockets();
  io.emit('message', `Somebody has joined at port ${port}. People here: ${sockets.length}`);
});

http.listen(Number(port), '127.0.0.1', () => console.log(`http://127.0.0.1:${port}`));
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => io.close());
