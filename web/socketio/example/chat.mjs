// A chat on several Socket.IO servers. Start one for each node of scripts/demo, and open their pages side by side:
//
//   node chat.mjs 3001 http://127.0.0.1:8081
//   node chat.mjs 3002 http://127.0.0.1:8082
import { createServer } from 'node:http';
import { createAdapter } from 'inkmesh-socketio';
import { Server } from 'socket.io';

const [port = '3001', discover = 'http://127.0.0.1:8081'] = process.argv.slice(2);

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
io.adapter(createAdapter({ discover, channel: 'example.chat' }));

io.on('connection', (socket) => {
  socket.on('message', (text) => io.emit('message', String(text)));
  if (socket.recovered) return;
  io.fetchSockets().then(
    (sockets) => io.emit('message', `Somebody has joined at port ${port}. People here: ${sockets.length}`),
    (error) => console.error(error.message),
  );
});

http.listen(Number(port), '127.0.0.1', () => console.log(`http://127.0.0.1:${port}`));
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => io.close());
