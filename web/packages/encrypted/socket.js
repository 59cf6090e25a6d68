// The WebSocket of a client whose messages are encrypted on their way.
import { InOrder } from './in_order.js';

const NAME_BYTES_MAX = 44; // nodes take names of 100 bytes
const SEALED_NAME = '\u{1f512}'; // begins an encrypted name: names of tokens are readable

/**
 * What the client uses of a WebSocket: that of browsers has it, and that of the package `ws`.
 *
 * @typedef {new (url: string, protocols?: string[]) => {
 *   onopen: any,
 *   onmessage: any,
 *   onclose: any,
 *   onerror: any,
 *   readonly readyState: number,
 *   readonly bufferedAmount: number,
 *   send(data: string): void,
 *   close(code?: number, reason?: string): void,
 * }} WebSocketClass
 *
 * @param {WebSocketClass} WebSocket
 * @param {import('./strokes.js').Strokes} strokes
 * @param {import('./sealer.js').Sealer} sealer
 * @param {import('./reading.js').Reading} reading
 * @param {typeof globalThis.fetch} [fetch] One that does not encrypt.
 * @returns {WebSocketClass}
 */
export function encryptedSocket(WebSocket, strokes, sealer, reading, fetch) {
  /** A message as the node gets it. */
  const sealed = (text) => {
    const message = JSON.parse(text);
    const { type, op, data, name } = message;
    const withData = (value) => JSON.stringify({ ...message, data: value });
    if (type === 'publish' && 'data' in message) {
      const published = strokes.published(op, data);
      return published instanceof Promise ? published.then(withData) : withData(published);
    }
    if (type === 'signal') return strokes.seal('signal', data).then(withData);
    if (type === 'hello' && name) return sealName(name).then((hidden) => JSON.stringify({ ...message, name: hidden }));
    return text;
  };

  const sealName = async (name) => {
    let short = '';
    for (const character of name) {
      if (new TextEncoder().encode(short + character).length > NAME_BYTES_MAX) break;
      short += character;
    }
    return SEALED_NAME + (await sealer.sealText('name', short));
  };

  const openName = async (person) => {
    if (!person.name?.startsWith(SEALED_NAME)) return person;
    return { ...person, name: await sealer.openText('name', person.name.slice(SEALED_NAME.length)) };
  };

  /** A message as the client gets it. Undefined if it cannot be read. */
  const opened = (message, text) => {
    switch (message.type) {
      case 'stroke':
        return strokes.receive(message.channel, [message]).then(([stroke]) => JSON.stringify(stroke));
      case 'strokes':
        return strokes
          .receive(message.channel, message.strokes)
          .then((read) => JSON.stringify({ ...message, strokes: read }));
      case 'signal':
        return strokes.open('signal', message.data).then((read) => read && JSON.stringify({ ...message, ...read }));
      case 'presence':
        return openNames(message);
      case 'welcome':
        strokes.client = message.client;
        return text;
      default:
        return text;
    }
  };

  const openNames = async (message) => {
    const lists = ['clients', 'joined', 'left'].filter((list) => message[list]);
    const people = await Promise.all(lists.map((list) => Promise.all(message[list].map(openName))));
    return JSON.stringify({ ...message, ...Object.fromEntries(lists.map((list, i) => [list, people[i]])) });
  };

  class EncryptedSocket {
    /** For the client, while WebSockets are blocked: the same encryption around a socket that speaks HTTP. */
    static overHttp(socketOverHttp) {
      const Socket = socketOverHttp(WebSocket, fetch);
      return Socket && encryptedSocket(Socket, strokes, sealer, reading);
    }

    onopen;
    onmessage;
    onclose;
    onerror;
    #socket;
    #sending = new InOrder();
    #receiving = new InOrder();
    #unsent = 0; // characters

    constructor(url, protocols) {
      const socket = (this.#socket = new WebSocket(url, protocols));
      // Node's `ws` has it, and browsers do not.
      if ('terminate' in socket) this.terminate = () => /** @type {any} */ (socket).terminate();
      socket.onopen = (event) => this.onopen?.(event);
      socket.onerror = (event) => this.onerror?.(event);
      socket.onmessage = ({ data }) => this.#receive(data);
      socket.onclose = (event) => this.#receiving.add(event, (value) => this.onclose?.(value));
    }

    get readyState() {
      return this.#socket.readyState;
    }

    get bufferedAmount() {
      return this.#socket.bufferedAmount + this.#unsent;
    }

    send(text) {
      this.#unsent += text.length;
      this.#sending.add(sealed(text), (message) => {
        this.#unsent -= text.length;
        if (this.readyState === 1) this.#socket.send(message);
      });
    }

    /** After everything that was sent before. */
    close(code, reason) {
      this.#sending.add(undefined, () => this.#socket.close(code, reason));
    }

    #receive(text) {
      const received = JSON.parse(text);
      // An answer to a ping proves that the connection lives: it does not wait behind strokes.
      if (received.type === 'pong') return this.onmessage?.({ data: text });
      return this.#receiving.add(opened(received, text), (message) => {
        if (received.type === 'live') reading.opened(received.complete);
        if (message !== undefined) this.onmessage?.({ data: message });
      });
    }
  }
  return EncryptedSocket;
}
