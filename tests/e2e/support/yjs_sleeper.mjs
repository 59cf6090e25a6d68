// A person of another process, which a test can stop like a laptop that sleeps:
//   node yjs_sleeper.mjs URL ROOM
// Prints a line for each change: the number of letters in the text, and of bytes in the map.
import WebSocket from 'ws';
import { WebsocketProvider } from 'y-websocket';
import * as Y from 'yjs';

const [url, room] = process.argv.slice(2);
const doc = new Y.Doc();
const text = doc.getText('text');
/** @type {Y.Map<Uint8Array>} */
const images = doc.getMap('images');
new WebsocketProvider(url, room, doc, { disableBc: true, WebSocketPolyfill: /** @type {any} */ (WebSocket) });
doc.on('update', () => {
  const bytes = [...images.values()].reduce((sum, image) => sum + image.length, 0);
  console.log(`${text.length} letters, ${bytes} bytes`);
});
