// Clients of other makers read compressed messages, and send some: ws, websockets for Python, and Chromium. A drawing opens with a
// third of the bytes.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { after, before, it } from 'node:test';
import { promisify } from 'node:util';
import WebSocket from 'ws';
import { launch, Window } from '../support/browser.mjs';
import { Client } from '../support/client.mjs';
import { Cluster } from '../support/cluster.mjs';
import { CLASSIC, page } from '../support/handwriting.mjs';
import { PATIENCE_MS, until } from '../support/process.mjs';

const BOARD = 'classic';
const CHANNEL = `drawing_${BOARD}`;
const STROKES = page(CLASSIC, { at: [40, 30], size: 90, columns: 8 });

let cluster;
let browser;
before(async () => {
  cluster = await Cluster.start({ nodes: 1, timerScale: 100 });
  browser = await launch();
  const author = new Client({ urls: cluster.urls });
  await Promise.all(STROKES.map((stroke) => author.publish(CHANNEL, stroke)));
  await author.close();
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
});

/** A node with a busy processor compresses nothing for some seconds. So this repeats `read()` until messages were compressed. */
async function whileCompressed(read) {
  const saved = async () => (await cluster.nodes[0].metrics())
    .find(({ name }) => name === 'inkmesh_client_saved_bytes_total').value;
  return until('compressed messages', async () => {
    const before = await saved();
    const result = await read();
    return (await saved()) > before && result;
  }, PATIENCE_MS, 1_100);
}

/** Opens the drawing with ws. Returns the strokes that came, and the bytes for them. */
async function open(perMessageDeflate) {
  const socket = new WebSocket(cluster.urls[0], { perMessageDeflate });
  const strokes = [];
  const live = new Promise((resolve, reject) => {
    socket.once('error', reject);
    socket.on('message', (text) => {
      const message = JSON.parse(String(text));
      if (message.type === 'strokes') strokes.push(...message.strokes);
      if (message.type === 'stroke') strokes.push(message);
      if (message.type === 'live') resolve();
    });
  });
  /** @type {import('node:net').Socket} */
  const connection = await new Promise((resolve) => socket.once('upgrade', (answer) => resolve(answer.socket)));
  socket.send(JSON.stringify({ type: 'hello', client: 'reader' }));
  const before = connection.bytesRead;
  socket.send(JSON.stringify({ type: 'subscribe', id: 1, channel: CHANNEL }));
  await live;
  const { extensions } = socket;
  const bytes = connection.bytesRead - before;
  return { socket, strokes, bytes, extensions };
}

it('ws opens a drawing with a third of the bytes', async () => {
  const plain = await open(false);
  const compressed = await until('a third of the bytes', async () => {
    const opened = await open(true);
    return opened.bytes < plain.bytes / 3 && opened;
  }, PATIENCE_MS, 1_100);
  assert.equal(compressed.extensions, 'permessage-deflate');
  assert.equal(plain.extensions, '');
  assert.equal(plain.strokes.length, STROKES.length);
  assert.deepEqual(compressed.strokes, plain.strokes);
  console.log(`${compressed.bytes} bytes instead of ${plain.bytes}`);
  compressed.socket.close();
  plain.socket.close();
});

it('ws sends compressed messages', async () => {
  const { socket } = await open({ threshold: 0 });
  const answers = [];
  const answered = new Promise((resolve) => {
    socket.on('message', (text) => {
      const message = JSON.parse(String(text));
      if (message.type === 'ack') answers.push(message.op);
      if (answers.length === 2) resolve();
    });
  });
  const data = { points: Array.from({ length: 5_000 }, (_, i) => [i, i]) };
  socket.send(JSON.stringify({ type: 'publish', id: 1, channel: 'drawing_sent', op: 1, data }));
  socket.send(JSON.stringify({ type: 'publish', id: 2, channel: 'drawing_sent', op: 2, data: 'small' }));
  await answered;
  const { strokes } = await cluster.nodes[0].page('drawing_sent');
  assert.deepEqual(strokes.map((stroke) => stroke.data), [data, 'small']);
  socket.close();
});

const PYTHON = `
import asyncio, json, sys, websockets
from websockets.extensions.permessage_deflate import ClientPerMessageDeflateFactory
async def main(url, channel, bits):
    extensions = [ClientPerMessageDeflateFactory(server_max_window_bits=bits)]
    async with websockets.connect(url, compression=None, extensions=extensions) as ws:
        await ws.send(json.dumps({"type": "hello", "client": "python"}))
        await ws.send(json.dumps({"type": "subscribe", "id": 1, "channel": channel}))
        strokes = 0
        async for text in ws:
            message = json.loads(text)
            strokes += len(message.get("strokes", [])) + (message["type"] == "stroke")
            if message["type"] == "live":
                break
        protocol = getattr(ws, "protocol", ws)  # an object of its own since version 14
        print(json.dumps({"strokes": strokes, "extensions": [one.name for one in protocol.extensions]}))
asyncio.run(main(sys.argv[1], sys.argv[2], int(sys.argv[3]) if len(sys.argv) > 3 else None))
`;

it('websockets for Python reads compressed messages, and others if it wants a window of 4 KiB', async () => {
  const read = async (...more) => {
    const { stdout } = await promisify(execFile)('/usr/bin/python3', ['-c', PYTHON, cluster.urls[0], CHANNEL, ...more]);
    return JSON.parse(stdout);
  };
  for (const bits of [[], ['15']]) {
    assert.deepEqual(await whileCompressed(() => read(...bits)), { strokes: STROKES.length, extensions: ['permessage-deflate'] });
  }
  assert.deepEqual(await read('12'), { strokes: STROKES.length, extensions: [] });
});

it('Chromium shows a drawing from compressed messages, and draws', async () => {
  let window;
  await whileCompressed(async () => {
    await window?.context.close();
    window = await Window.open(browser, cluster.nodes[0].http, BOARD);
    return window.holds(STROKES.length);
  });
  await window.mouse([[0.2, 0.9], [0.8, 0.95]]);
  await window.holds(STROKES.length + 1);
});

it('a history over HTTP is compressed', async () => {
  const url = `${cluster.nodes[0].http}/channels/${CHANNEL}/strokes`;
  const get = (encoding) => fetch(url, { headers: { 'accept-encoding': encoding } });
  const compressed = await until('a compressed answer', async () => {
    const answer = await get('gzip');
    return answer.headers.get('content-encoding') === 'gzip' && answer;
  }, PATIENCE_MS, 1_100);
  const plain = await get('identity');
  assert.equal(plain.headers.get('content-encoding'), null);
  for (const answer of [compressed, plain]) assert.match(answer.headers.get('vary'), /Accept-Encoding/);
  assert.ok(Number(compressed.headers.get('content-length')) < Number(plain.headers.get('content-length')) / 3);
  assert.deepEqual(await compressed.json(), await plain.json());
});
