// A plain WebSocket connection for tests that send and expect single messages.
import WebSocket from 'ws';
import { PATIENCE_MS, patience, whileOpen } from './process.mjs';

const CLOSE_MS = 10_000;

export class Wire {
  /** Opens a connection. `protocols` are the WebSocket subprotocols. */
  static async open(url, { protocols = ['inkmesh.v1'], headers, hello, token, perMessageDeflate = false } = {}) {
    const wire = new Wire();
    wire.socket = new WebSocket(url, protocols, { headers, perMessageDeflate, skipUTF8Validation: false });
    const forget = whileOpen(() => wire.socket.terminate(), url);
    wire.received = [];
    wire.waiting = [];
    wire.closed = new Promise((resolve) => {
      wire.socket.once('close', (code, reason) => {
        forget();
        wire.closeCode = code;
        resolve({ code, reason: reason.toString() });
        for (const { reject, what } of wire.waiting.splice(0)) reject(new Error(`closed with ${code}, waiting for ${what}`));
      });
    });
    wire.socket.on('message', (bytes, isBinary) => wire.take(bytes, isBinary));
    await new Promise((resolve, reject) => {
      wire.socket.once('open', resolve);
      wire.socket.once('error', reject);
    });
    wire.socket.on('error', (error) => {
      wire.error = error;
    });
    if (hello) {
      wire.send({ type: 'hello', client: hello, token });
      wire.welcome = await wire.next('welcome');
    }
    return wire;
  }

  take(bytes, isBinary) {
    const text = bytes.toString();
    const message = isBinary ? { type: 'BINARY' } : JSON.parse(text);
    Object.defineProperty(message, 'text', { value: text });
    this.received.push(message);
    this.resolveWaiting();
  }

  resolveWaiting() {
    for (const waiter of [...this.waiting]) {
      const index = this.received.findIndex(waiter.matches);
      if (index < 0) continue;
      const [message] = this.received.splice(index, 1);
      this.waiting.splice(this.waiting.indexOf(waiter), 1);
      waiter.resolve(message);
    }
  }

  /** Sends a text frame: a string or Buffer unchanged, any other value as JSON. */
  send(message) {
    const raw = typeof message === 'string' || Buffer.isBuffer(message);
    this.socket.send(raw ? message : JSON.stringify(message), { binary: false });
  }

  /** Removes and returns the first message of a type, or for which a function returns true. Waits for it if needed. */
  next(type, timeoutMs = PATIENCE_MS) {
    const matches = typeof type === 'function' ? type : (message) => message.type === type;
    return new Promise((resolve, reject) => {
      const waiter = { matches, what: type.toString() };
      const timer = setTimeout(() => {
        this.waiting.splice(this.waiting.indexOf(waiter), 1);
        const have = this.received.slice(-5).map((message) => message.text.slice(0, 200));
        reject(new Error(`no ${waiter.what} within ${timeoutMs} ms; have: ${have.join(' | ') || 'nothing'}`));
      }, timeoutMs * patience);
      waiter.resolve = (message) => {
        clearTimeout(timer);
        resolve(message);
      };
      waiter.reject = (error) => {
        clearTimeout(timer);
        reject(error);
      };
      this.waiting.push(waiter);
      if (this.closeCode !== undefined) this.waiting.pop().reject(new Error(`is closed with ${this.closeCode}`));
      else this.resolveWaiting();
    });
  }

  /** Sends a request and returns the answer or error with its id. */
  ask(request) {
    this.send(request);
    return this.next((message) => message.id === request.id && message.type !== 'stroke' && message.type !== 'strokes');
  }

  /** All received messages. Sends a ping first, so that earlier messages have arrived. */
  async drained() {
    this.send({ type: 'ping' });
    await this.next('pong');
    return this.received;
  }

  /** Removes and returns the next `count` strokes of a channel. */
  async strokes(channel, count) {
    const strokes = [];
    while (strokes.length < count) {
      const message = await this.next((m) => (m.type === 'stroke' || m.type === 'strokes') && m.channel === channel);
      strokes.push(...(message.type === 'stroke' ? [message] : message.strokes));
    }
    return strokes;
  }

  async close(code = 1000) {
    this.socket.close(code);
    const timer = setTimeout(() => this.socket.terminate(), CLOSE_MS);
    const result = await this.closed;
    clearTimeout(timer);
    return result;
  }
  terminate() {
    this.socket.terminate();
  }
}
