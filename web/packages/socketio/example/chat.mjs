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
<form><input aria-label="Message" pattern=".{1,2000}" required autofocus /> <button>Send</button></form>
<ul id="unsent" style="color: gray"></ul>
<ul id="messages"></ul>
<script src="/socket.io/socket.io.js"></script>
<script>
  const socket = io();
  const [form, input] = document.querySelectorAll('form, input');
  const itemOf = (textContent, id = '') => Object.assign(document.createElement('li'), { textContent, id });
  // A message is unsent until it comes back. A connection that breaks may lose it, so the next one sends it again.
  const send = ({ message, id }) => socket.connected && socket.emit('message', message, id);
  socket.on('connect', () => [...unsent.children].forEach(send));
  socket.on('message', (text, id) => {
    for (const item of [...unsent.children]) if (item.id === id) item.remove();
    if (![...messages.children].some((item) => id && item.id === id)) messages.prepend(itemOf(text, id));
  });
  form.onsubmit = (event) => {
    event.preventDefault();
    const item = unsent.appendChild(itemOf('Not sent yet: ' + input.value, crypto.randomUUID()));
    send(Object.assign(item, { message: input.value }));
    form.reset();
  };
  onbeforeunload = (event) => { if (unsent.firstChild) event.preventDefault(); };
</script>`;

const http = createServer((_, response) => response.setHeader('content-type', 'text/html').end(PAGE));
const io = new Server(http, { connectionStateRecovery: {} });
io.adapter(createAdapter({ urls, discover: urls[0], channel: 'example.chat' }));

io.on('connection', async (socket) => {
  socket.on('message', (text, id = '') => io.emit('message', String(text), String(id)));
  if (socket.recovered) return;
  const sockets = await io.fetchSockets();
  io.emit('message', `Somebody has joined at port ${port}. People here: ${sockets.length}`);
});

http.listen(Number(port), '127.0.0.1', () => console.log(`http://127.0.0.1:${port}`));
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => io.close());
