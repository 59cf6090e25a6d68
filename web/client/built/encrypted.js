var __defProp = Object.defineProperty;
var __getOwnPropDesc = Object.getOwnPropertyDescriptor;
var __getOwnPropNames = Object.getOwnPropertyNames;
var __hasOwnProp = Object.prototype.hasOwnProperty;
var __export = (target, all) => {
  for (var name in all)
    __defProp(target, name, { get: all[name], enumerable: true });
};
var __copyProps = (to, from, except, desc) => {
  if (from && typeof from === "object" || typeof from === "function") {
    for (let key of __getOwnPropNames(from))
      if (!__hasOwnProp.call(to, key) && key !== except)
        __defProp(to, key, { get: () => from[key], enumerable: !(desc = __getOwnPropDesc(from, key)) || desc.enumerable });
  }
  return to;
};
var __toCommonJS = (mod) => __copyProps(__defProp({}, "__esModule", { value: true }), mod);

// encrypted/index.js
var index_exports = {};
__export(index_exports, {
  KeyError: () => KeyError,
  encrypted: () => encrypted,
  newKey: () => newKey
});
module.exports = __toCommonJS(index_exports);

// encrypted/base64.js
var CHUNK = 32768;
function base64Of(bytes) {
  let text = "";
  for (let i = 0; i < bytes.length; i += CHUNK) text += String.fromCharCode(...bytes.subarray(i, i + CHUNK));
  return btoa(text);
}
function bytesOf(text) {
  try {
    const letters = atob(text);
    const bytes = new Uint8Array(letters.length);
    for (let i = 0; i < letters.length; ++i) bytes[i] = letters.charCodeAt(i);
    return bytes;
  } catch {
    return void 0;
  }
}

// encrypted/key.js
var KEY_BYTES = 32;
var CHECK_BYTES = 4;
var KeyError = class extends Error {
  /**
   * @param {'no_crypto' | 'bad_key'} code
   * @param {string} message
   */
  constructor(code, message) {
    super(message);
    this.name = "KeyError";
    this.code = code;
  }
};
function checked(crypto) {
  if (crypto?.subtle) return crypto;
  throw new KeyError(
    "no_crypto",
    "browsers encrypt only on pages that came over HTTPS, or from localhost. In Node 18, give the option `crypto`"
  );
}
async function checkOf(key, { subtle }) {
  return new Uint8Array(await subtle.digest("SHA-256", key)).subarray(0, CHECK_BYTES);
}
async function newKey({ crypto = globalThis.crypto } = {}) {
  const key = checked(crypto).getRandomValues(new Uint8Array(KEY_BYTES));
  const text = base64Of(new Uint8Array([...key, ...await checkOf(key, crypto)]));
  return text.replaceAll("+", "-").replaceAll("/", "_");
}
async function readKey(text, crypto) {
  const { subtle } = checked(crypto);
  const bytes = bytesOf(text.replaceAll("-", "+").replaceAll("_", "/"));
  const key = (
    /** @type {BufferSource} */
    bytes?.subarray(0, KEY_BYTES)
  );
  const isWhole = bytes?.length === KEY_BYTES + CHECK_BYTES;
  if (!isWhole || base64Of(await checkOf(key, crypto)) !== base64Of(bytes.subarray(KEY_BYTES))) {
    throw new KeyError("bad_key", "the key is not complete: a part of it was lost or changed");
  }
  return subtle.importKey("raw", key, "AES-GCM", false, ["encrypt", "decrypt"]);
}

// encrypted/http.js
var PATH = /\/channels\/[^/]+\/(strokes|files)(?:\/([0-9a-f]{64}))?$/;
var ABOUT_NODES = /\/(status|readyz)$/;
var TYPE_END = 10;
function encryptedFetch(fetch, strokes, sealer, crypto) {
  const ivs = /* @__PURE__ */ new Map();
  async function hashOf(bytes) {
    const hash = new Uint8Array(await crypto.subtle.digest("SHA-256", bytes));
    return Array.from(hash, (byte) => byte.toString(16).padStart(2, "0")).join("");
  }
  async function sealFile(body, type) {
    const content = new Uint8Array(await new Response(body).arrayBuffer());
    const head = new TextEncoder().encode(`${type}
`);
    const file = new Uint8Array(head.length + content.length);
    file.set(head);
    file.set(content, head.length);
    const hash = await hashOf(file);
    if (!ivs.has(hash)) ivs.set(hash, sealer.newIv());
    return sealer.seal("file", file, ivs.get(hash));
  }
  async function upload(address, { body, ...options }) {
    const sealed = await sealFile(
      body,
      /** @type {Blob} */
      body.type
    );
    const answer = await fetch(address, { ...options, body: new Blob([
      /** @type {BlobPart} */
      sealed
    ]) });
    if (!answer.ok) return answer;
    const name = await hashOf(sealed);
    if ((await answer.clone().json()).file !== name) throw new Error("the node has given the file a wrong name");
    strokes.addFile(name);
    return answer;
  }
  async function download(address, name, options) {
    const answer = await fetch(address, options);
    const blob = async () => {
      const sealed = new Uint8Array(await answer.arrayBuffer());
      const file = await sealer.open("file", sealed);
      if (!file) throw new KeyError("bad_key", "the file was encrypted with another key, or not at all");
      if (await hashOf(sealed) !== name) throw new Error("the node has sent another file");
      const end = file.indexOf(TYPE_END);
      const type = new TextDecoder().decode(file.subarray(0, end));
      return new Blob([
        /** @type {BlobPart} */
        file.subarray(end + 1)
      ], { type });
    };
    return answer.ok ? Object.assign(answer, { blob }) : answer;
  }
  async function history(address, options) {
    const answer = await fetch(address, options);
    const json = async () => {
      const page = JSON.parse(await answer.text());
      const read = await strokes.readAll(page.strokes);
      for (const [i, { data }] of page.strokes.entries())
        if (data !== void 0 && !("data" in read[i])) Object.defineProperty(read[i], "_unread", { value: data });
      return { ...page, strokes: read };
    };
    return answer.ok ? Object.assign(answer, { json }) : answer;
  }
  return async (address, options = {}) => {
    const { pathname } = new URL(String(address));
    const [, kind, file] = PATH.exec(pathname) ?? [];
    const isRead = (options.method ?? "GET") === "GET";
    if (kind === "files" && isRead && file) return download(address, file, options);
    if (kind === "files" && !isRead) return upload(address, options);
    if (kind === "strokes" && isRead) return history(address, options);
    if (options.method === "DELETE" || isRead && ABOUT_NODES.test(pathname)) return fetch(address, options);
    throw new Error(`this request cannot be encrypted: ${address}`);
  };
}

// encrypted/reading.js
var LISTED_MAX = 1e4;
var Reading = class {
  wrongKey = false;
  /** All that was on the board when it was opened is here. */
  isOpen = false;
  #changed;
  #reported = "false,false,0,0";
  // the last report as a text
  #hasRead = false;
  // something that others have drawn
  #hasReadOwn = false;
  #hasReadEarlier = false;
  // own strokes from before this page, or from after the board was open
  /** The origin, the seq and the channel of each stroke: some arrive several times. */
  #sealed = /* @__PURE__ */ new Set();
  #plain = /* @__PURE__ */ new Set();
  /** Those that were counted and then removed. A later subscription gets them again, and may close before their removal. */
  #removed = /* @__PURE__ */ new Set();
  /** @param {(unread: Unread) => void} changed */
  constructor(changed) {
    this.#changed = changed;
  }
  /** For restore(), because nodes do not send the strokes again that are in the browser's copy of the board. */
  kept(channel) {
    const end = ` ${channel}`;
    const of = (list) => [...list].flatMap((place) => place.endsWith(end) ? [place.slice(0, -end.length)] : []);
    return { hasRead: this.#hasRead, sealed: of(this.#sealed), plain: of(this.#plain) };
  }
  restore(channel, { hasRead, sealed, plain }) {
    this.#hasRead ||= hasRead;
    for (const place of sealed) this.#sealed.add(`${place} ${channel}`);
    for (const place of plain) this.#plain.add(`${place} ${channel}`);
    this.#report();
  }
  /** A stroke was read that others have drawn. */
  succeeded() {
    this.#hasRead = true;
    this.#report();
  }
  /** @param {boolean} isNew This page has drawn it before the board was open. Others may have begun the board with another key. */
  readOwn(isNew) {
    this.#hasReadOwn = true;
    this.#hasReadEarlier ||= !isNew;
  }
  /**
   * A stroke cannot be read.
   *
   * @param {string} channel
   * @param {string} origin
   * @param {number} seq
   * @param {boolean} isSealed
   */
  failed(channel, origin, seq, isSealed2) {
    const list = isSealed2 ? this.#sealed : this.#plain;
    const place = `${origin} ${seq} ${channel}`;
    if (list.size < LISTED_MAX && !this.#removed.has(place)) list.add(place);
    this.#report();
  }
  /** @param {string} channel @param {Record<string, [number, number][]>} removes Numbers of strokes, by origin. */
  removed(channel, removes) {
    for (const list of [this.#sealed, this.#plain]) {
      for (const place of list) {
        const [origin, seq, name] = place.split(" ");
        const isNamed = removes[origin]?.some(([first, last]) => first <= Number(seq) && Number(seq) <= last);
        if (name !== channel || !isNamed) continue;
        list.delete(place);
        if (this.#removed.size < LISTED_MAX) this.#removed.add(place);
      }
    }
    this.#report();
  }
  /** The copy in this browser has another key. That counts until a node has sent the board. */
  copyFailed() {
    this.wrongKey = true;
    this.#report();
  }
  /**
   * Called when the node has sent what it has of the board.
   *
   * @param {boolean} isComplete False if strokes may follow that other nodes have.
   */
  opened(isComplete) {
    if (this.isOpen) return;
    this.isOpen = isComplete;
    this.wrongKey = this.#sealed.size > 0 && !this.#hasReadEarlier;
    this.#report(true);
  }
  /** Tells what has changed. Before the node has sent the board, nobody knows whose key is right. */
  #report(isSent = this.isOpen) {
    const differs = isSent && this.#sealed.size > 0 && !this.#hasRead;
    if (isSent) this.wrongKey = differs && (this.wrongKey || !this.#hasReadOwn);
    const otherKey = differs && !this.wrongKey;
    const unread = { wrongKey: this.wrongKey, otherKey, sealed: this.#sealed.size, plain: this.#plain.size };
    const text = Object.values(unread).join();
    if (text === this.#reported) return;
    this.#reported = text;
    this.#changed(unread);
  }
};

// encrypted/sealer.js
var IV_BYTES = 12;
var isSealed = (value) => typeof value?.sealed === "string";
var Sealer = class {
  #key;
  #crypto;
  /**
   * @param {CryptoKey} key
   * @param {Crypto} crypto
   */
  constructor(key, crypto) {
    this.#key = key;
    this.#crypto = crypto;
  }
  /** @returns {Uint8Array} For one message. */
  newIv() {
    return this.#crypto.getRandomValues(new Uint8Array(IV_BYTES));
  }
  /**
   * @param {Purpose} purpose
   * @param {Uint8Array} bytes
   * @param {Uint8Array} [iv] Never use one for two different messages.
   * @returns {Promise<Uint8Array>} 28 bytes more.
   */
  async seal(purpose, bytes, iv = this.newIv()) {
    const { subtle } = this.#crypto;
    const encrypted2 = await subtle.encrypt(
      parametersOf(purpose, iv),
      this.#key,
      /** @type {BufferSource} */
      bytes
    );
    const sealed = new Uint8Array(IV_BYTES + encrypted2.byteLength);
    sealed.set(iv);
    sealed.set(new Uint8Array(encrypted2), IV_BYTES);
    return sealed;
  }
  /**
   * @param {Purpose} purpose
   * @param {Uint8Array} sealed
   * @returns {Promise<Uint8Array | undefined>} Undefined if it was not made with this key and for this purpose, or was changed since.
   */
  async open(purpose, sealed) {
    const iv = sealed.subarray(0, IV_BYTES);
    const encrypted2 = (
      /** @type {BufferSource} */
      sealed.subarray(IV_BYTES)
    );
    try {
      return new Uint8Array(await this.#crypto.subtle.decrypt(parametersOf(purpose, iv), this.#key, encrypted2));
    } catch {
      return void 0;
    }
  }
  /** @param {Purpose} purpose @param {string} text @returns {Promise<string>} Base64. */
  async sealText(purpose, text) {
    return base64Of(await this.seal(purpose, new TextEncoder().encode(text)));
  }
  /** @param {Purpose} purpose @param {string} sealed @returns {Promise<string | undefined>} */
  async openText(purpose, sealed) {
    const bytes = bytesOf(sealed);
    const opened = bytes && await this.open(purpose, bytes);
    return opened && new TextDecoder().decode(opened);
  }
};
var parametersOf = (purpose, iv) => ({ name: "AES-GCM", iv, additionalData: new TextEncoder().encode(purpose) });

// encrypted/in_order.js
var InOrder = class {
  /** @type {Promise<unknown> | undefined} Resolves when the last step begins. */
  #last;
  /**
   * Runs a step at once if its value is here and no earlier step waits.
   *
   * @template T, R
   * @param {T | Promise<T>} value
   * @param {(value: T) => R} step
   * @returns {R | Promise<R>} Rejects if the value does. Later steps run all the same.
   */
  add(value, step) {
    if (!this.#last && !(value instanceof Promise)) return step(value);
    const turn = Promise.allSettled([value, this.#last]);
    this.#last = turn;
    return turn.then(([ready]) => {
      if (this.#last === turn) this.#last = void 0;
      if (ready.status === "rejected") throw ready.reason;
      return step(ready.value);
    });
  }
};

// encrypted/socket.js
var NAME_BYTES_MAX = 44;
var SEALED_NAME = "🔒";
function encryptedSocket(WebSocket, strokes, sealer, reading, fetch) {
  const sealed = (text) => {
    const message = JSON.parse(text);
    const { type, op, data, name } = message;
    const withData = (value) => JSON.stringify({ ...message, data: value });
    if (type === "publish" && "data" in message) {
      const published = strokes.published(op, data);
      return published instanceof Promise ? published.then(withData) : withData(published);
    }
    if (type === "signal") return strokes.seal("signal", data).then(withData);
    if (type === "hello" && name) return sealName(name).then((hidden) => JSON.stringify({ ...message, name: hidden }));
    return text;
  };
  const sealName = async (name) => {
    let short = "";
    for (const character of name) {
      if (new TextEncoder().encode(short + character).length > NAME_BYTES_MAX) break;
      short += character;
    }
    return SEALED_NAME + await sealer.sealText("name", short);
  };
  const openName = async (person) => {
    if (!person.name?.startsWith(SEALED_NAME)) return person;
    return { ...person, name: await sealer.openText("name", person.name.slice(SEALED_NAME.length)) };
  };
  const opened = (message, text) => {
    switch (message.type) {
      case "stroke":
        return strokes.receive(message.channel, [message]).then(([stroke]) => JSON.stringify(stroke));
      case "strokes":
        return strokes.receive(message.channel, message.strokes).then((read) => JSON.stringify({ ...message, strokes: read }));
      case "signal":
        return strokes.open("signal", message.data).then((read) => read && JSON.stringify({ ...message, ...read }));
      case "presence":
        return openNames(message);
      case "welcome":
        strokes.client = message.client;
        return text;
      default:
        return text;
    }
  };
  const openNames = async (message) => {
    const lists = ["clients", "joined", "left"].filter((list) => message[list]);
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
    #unsent = 0;
    // characters
    constructor(url, protocols) {
      const socket = this.#socket = new WebSocket(url, protocols);
      if ("terminate" in socket) this.terminate = () => (
        /** @type {any} */
        socket.terminate()
      );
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
      this.#sending.add(void 0, () => this.#socket.close(code, reason));
    }
    #receive(text) {
      const received = JSON.parse(text);
      if (received.type === "pong") return this.onmessage?.({ data: text });
      return this.#receiving.add(opened(received, text), (message) => {
        if (received.type === "live") reading.opened(received.complete);
        if (message !== void 0) this.onmessage?.({ data: message });
      });
    }
  }
  return EncryptedSocket;
}

// encrypted/storage.js
var EncryptedStorage = class {
  #kept;
  #strokes;
  #sealer;
  #reading;
  #writing = new InOrder();
  /**
   * @param {Storage | undefined} kept Undefined where the browser keeps nothing.
   * @param {import('./strokes.js').Strokes} strokes
   * @param {import('./sealer.js').Sealer} sealer
   * @param {import('./reading.js').Reading} reading
   */
  constructor(kept, strokes, sealer, reading) {
    this.#kept = kept;
    this.#strokes = strokes;
    this.#sealer = sealer;
    this.#reading = reading;
  }
  onLost(run) {
    this.#kept?.onLost?.(run);
  }
  async load(client) {
    const entries = await this.#kept?.load(client) ?? [];
    return Promise.all(entries.map((entry) => this.#strokes.restored(entry)));
  }
  /** Without a storage, the promise never resolves: then the client knows that the entry would be lost with the page. */
  async put(client, { data, ...entry }) {
    if (!this.#kept) return new Promise(() => {
    });
    const sealed = data === void 0 ? void 0 : this.#strokes.published(entry.op, data);
    return this.#writing.add(sealed, (ready) => this.#kept.put(client, { ...entry, data: ready }));
  }
  async remove(client, op) {
    this.#strokes.ended(op);
    await this.#writing.add(void 0, () => this.#kept?.remove(client, op));
  }
  async clients() {
    return await this.#kept?.clients() ?? [];
  }
  async copy(channel) {
    const copy = await this.#kept?.copy(channel);
    if (!isSealed(copy)) return void 0;
    const text = await this.#sealer.openText("copy", copy.sealed);
    if (text === void 0) return this.#reading.copyFailed();
    const { files, unread, drawing } = JSON.parse(text);
    for (const name of files) this.#strokes.addFile(name);
    if (drawing.strokes.some((stroke) => "data" in stroke)) this.#reading.readOwn(false);
    this.#reading.restore(channel, unread);
    return drawing;
  }
  async keepCopy(channel, text) {
    if (this.#reading.wrongKey) return;
    await this.#writing.add(text && this.#sealCopy(channel, text), (ready) => this.#kept?.keepCopy(channel, ready));
  }
  async #sealCopy(channel, drawing) {
    const more = JSON.stringify({ files: this.#strokes.files, unread: this.#reading.kept(channel) });
    const text = `${more.slice(0, -1)},"drawing":${drawing}}`;
    return JSON.stringify({ sealed: await this.#sealer.sealText("copy", text) });
  }
};

// encrypted/indexed.js
var MARK = "\0";
var withFiles = (purpose, files) => `${purpose} ${JSON.stringify(files)}`;
async function sealIndexed(sealer, purpose, json, files) {
  const indices = new Map(files.map((name, index) => [`"${name}"`, MARK + index + MARK]));
  const text = json.replace(/"[0-9a-f]{64}"/g, (quoted) => indices.get(quoted) ?? quoted);
  return { sealed: await sealer.sealText(withFiles(purpose, files), text), files, indexed: true };
}
async function openIndexed(sealer, purpose, { sealed, files }) {
  if (!Array.isArray(files)) return void 0;
  const text = await sealer.openText(withFiles(purpose, files), sealed);
  return text?.split(MARK).map((part, at) => at % 2 ? JSON.stringify(files[Number(part)]) : part).join("");
}

// encrypted/strokes.js
var DATA_BYTES_MAX = 48e3;
var SEALED_BYTES_MAX = 64 * 1024;
var FILE = /^[0-9a-f]{64}$/;
var Strokes = class {
  /** The name of this client on its strokes. @type {string | undefined} */
  client;
  #sealer;
  #reading;
  /** @type {Map<number, unknown>} By op: the data as nodes get it, or a promise of it. */
  #published = /* @__PURE__ */ new Map();
  /** Ops that this page has used before the board was open. They do not show that it has the board's key. */
  #own = /* @__PURE__ */ new Set();
  /** The files of this board. Other texts that look like the name of a file stay secret. */
  #files = /* @__PURE__ */ new Set();
  /**
   * @param {import('./sealer.js').Sealer} sealer
   * @param {import('./reading.js').Reading} reading
   */
  constructor(sealer, reading) {
    this.#sealer = sealer;
    this.#reading = reading;
  }
  /** The names of the files that the board's strokes have named, and of those that were stored here. @returns {string[]} */
  get files() {
    return [...this.#files];
  }
  /** @param {string} name Of a file that was stored with the board. */
  addFile(name) {
    this.#files.add(name);
  }
  /**
   * @param {import('./sealer.js').Purpose} purpose
   * @param {unknown} data
   * @returns {Promise<import('./sealer.js').Sealed>}
   */
  async seal(purpose, data) {
    const files = [...this.#filesIn(data)];
    const text = JSON.stringify(data);
    const sealed = await this.#sealer.sealText(purpose, text);
    if (files.length === 0) return { sealed };
    if (JSON.stringify({ sealed, files }).length <= SEALED_BYTES_MAX) return { sealed, files };
    return sealIndexed(this.#sealer, purpose, text, files);
  }
  #filesIn(value, found = /* @__PURE__ */ new Set()) {
    if (typeof value === "string" && this.#files.has(value)) found.add(value);
    else if (typeof value === "object" && value) for (const part of Object.values(value)) this.#filesIn(part, found);
    return found;
  }
  /** The data of a publish as nodes get it, each time the same. */
  published(op, data) {
    if (!this.#published.has(op)) {
      if (!this.#reading.isOpen) this.#own.add(op);
      const sealing = this.seal("stroke", data);
      this.#published.set(op, sealing);
      sealing.then((sealed) => this.#published.has(op) && this.#published.set(op, sealed));
    }
    return this.#published.get(op);
  }
  /** Takes a publish from before a reload. It may belong to a board without encryption. */
  async restored({ op, data, ...entry }) {
    if (data === void 0) return { op, ...entry };
    this.#published.set(op, data);
    const opened = isSealed(data) ? await this.open("stroke", data) : void 0;
    return { op, ...entry, data: opened ? opened.data : data };
  }
  /** A publish is not repeated any more. */
  ended(op) {
    this.#published.delete(op);
  }
  /**
   * @param {import('./sealer.js').Purpose} purpose
   * @param {unknown} data
   * @returns {Promise<{data: unknown} | undefined>} Undefined if it cannot be read.
   */
  async open(purpose, data) {
    if (!isSealed(data)) return void 0;
    const text = await (data.indexed ? openIndexed(this.#sealer, purpose, data) : this.#sealer.openText(purpose, data.sealed));
    for (const name of Array.isArray(data.files) ? data.files : []) {
      if (FILE.test(name) && text?.includes(name)) this.addFile(name);
    }
    return parsed(text);
  }
  /**
   * Strokes as the application sees them. Those that cannot be read have no data, as if they were removed.
   *
   * @param {any[]} strokes
   * @returns {Promise<any[]>}
   */
  readAll(strokes) {
    return Promise.all(strokes.map((stroke) => this.#read(stroke)));
  }
  async #read(stroke) {
    if (!("data" in stroke)) return stroke;
    const { data, ...rest } = stroke;
    return { ...rest, ...await this.open("stroke", data) };
  }
  /** The same for the strokes of an open channel. It counts those that cannot be read. */
  async receive(channel, strokes) {
    const read = await this.readAll(strokes);
    for (const [i, { data, origin, seq, first, client, op, removes }] of strokes.entries()) {
      if (first) this.#reading.removed(channel, { [origin]: [[first, data === void 0 ? seq : seq - 1]] });
      if (removes) this.#reading.removed(channel, removes);
      if (data === void 0) continue;
      if (!("data" in read[i])) this.#reading.failed(channel, origin, seq, isSealed(data));
      else if (client === this.client) this.#reading.readOwn(this.#own.has(op));
      else this.#reading.succeeded();
    }
    return read;
  }
};
function parsed(text) {
  if (text === void 0) return void 0;
  try {
    return { data: JSON.parse(text) };
  } catch {
    return void 0;
  }
}

// encrypted/index.js
function encrypted(key, { unread = () => {
}, crypto = globalThis.crypto } = {}) {
  const sealing = readKey(key, crypto).then((read) => new Sealer(read, crypto));
  const ready = sealing.then(() => {
  });
  ready.catch(() => {
  });
  const listeners = /* @__PURE__ */ new Set([unread]);
  const layer = async ({ WebSocket, fetch, storage }) => {
    const sealer = await sealing;
    const reading = new Reading((now) => listeners.forEach((listener) => listener(now)));
    const strokes = new Strokes(sealer, reading);
    return {
      WebSocket: encryptedSocket(WebSocket, strokes, sealer, reading, fetch),
      fetch: encryptedFetch(fetch, strokes, sealer, crypto),
      storage: new EncryptedStorage(storage, strokes, sealer, reading),
      dataBytesMax: DATA_BYTES_MAX
    };
  };
  return Object.assign(layer, {
    key,
    watch: (listener) => {
      listeners.add(listener);
      return () => void listeners.delete(listener);
    },
    ready,
    seal: async (value) => (await sealing).seal("kept", new TextEncoder().encode(JSON.stringify(value))),
    open: async (sealed) => {
      const bytes = await (await sealing).open("kept", sealed);
      if (!bytes) throw new KeyError("bad_key", "it was encrypted with another key");
      return JSON.parse(new TextDecoder().decode(bytes));
    }
  });
}
