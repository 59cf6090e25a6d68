// A page or a program with one kind of client: its token, its network, and an editor for each open document.
import * as Y from 'yjs';
import { sleep } from '../support/process.mjs';
import { Relay } from '../support/relay.mjs';
import { Connection } from './connection.mjs';
import { ADDRESS, HocuspocusEditor, PACKAGES, RECONNECT_MS, YWebsocketEditor, isFinal, isRefusable } from './editor.mjs';
import { Edit } from './edits.mjs';

const SLOW_STALL_MS = 40;
const EXPIRING_MS = 1_000;
/** Longer than any run: a provider that replaces a silent connection would repair a node's mistakes. */
const SILENCE_MS = 3_600_000;
/** For a provider whose timer connects after destroy(). */
const NO_SOCKET = { addEventListener() {}, removeEventListener() {}, close() {} };

export class App {
  /** By the `room` of steps. */
  editors = new Map();
  copies = new Map();
  connections = [];
  /** The connection whose message a provider is handling. */
  receivingOn = null;
  /** Whether the app wants a connection. */
  online = true;
  ended = false;
  lateTokens = 0;
  #kinds = new Map();

  /** @param {object} options the step `start` */
  static async start(run, options) {
    const app = new App(run, options);
    if (options.relayed) app.relay = await Relay.listen(0, run.nodes.port(app.node));
    if (app.isHocuspocus) app.#createSocket();
    return app;
  }

  constructor(run, options) {
    this.run = run;
    this.options = options;
    this.name = options.app;
    this.node = options.node ?? 0;
    this.isHocuspocus = options.client.startsWith('hocuspocus');
    this.#issueToken(options);
  }

  // ---- tokens ----

  #issueToken({ token: kind = 'write', lateMs = 0 }) {
    const text = this.run.nodes.token(kind, `${this.name}-${this.run.id}`);
    this.token = { kind, text, lateMs, issuedMs: Date.now() };
    this.#kinds.set(text, kind);
  }

  kindOf(text) {
    return this.#kinds.get(text);
  }

  currentToken() {
    const { kind, issuedMs, lateMs } = this.token;
    if (kind === 'expiring' && Date.now() > issuedMs + EXPIRING_MS) this.#issueToken({ lateMs });
    return this.token.text;
  }

  async fetchToken() {
    const text = this.currentToken();
    if (this.token.lateMs === 0) return text;
    ++this.lateTokens;
    await sleep(this.token.lateMs);
    --this.lateTokens;
    return text;
  }

  changeToken(step) {
    this.#issueToken(step);
    this.sendToken();
  }

  /** An app with the option `renews` fetches a valid token after a refusal. Returns whether it did. */
  renewToken() {
    const renews = this.options.renews && isRefusable(this.token.kind);
    if (renews) this.#issueToken({});
    return renews;
  }

  /** Clients without sendToken() need a new connection. */
  sendToken() {
    if (this.isHocuspocus && this.options.client !== 'hocuspocus2') {
      for (const editor of this.editors.values()) editor.sendToken();
    } else if (this.isHocuspocus) {
      this.connections.at(-1)?.close();
    } else if (this.online) {
      this.setOnline(false);
      this.setOnline(true);
    }
  }

  // ---- connections ----

  #createSocket() {
    const app = this;
    const editorOf = (name) => [...this.editors.values()].find((editor) => editor.wireName === name);
    this.socket = new PACKAGES[this.options.client].HocuspocusProviderWebsocket({
      url: ADDRESS,
      delay: RECONNECT_MS,
      minDelay: RECONNECT_MS,
      maxDelay: RECONNECT_MS,
      messageReconnectTimeout: SILENCE_MS,
      WebSocketPolyfill: function (url) {
        return app.ended ? { ...NO_SOCKET } : app.connect(url, editorOf);
      },
      onStatus: ({ status }) => status === 'connecting' && this.editors.forEach((editor) => editor.onConnecting()),
      onClose: ({ event }) => isFinal(event.code) && this.#stop(event),
    });
  }

  /** These providers would return after every close code. */
  #stop(event) {
    this.socket.shouldConnect = false;
    const { oversize } = this.connections.at(-1);
    if (!oversize) this.run.fail('refused', `${this.name} got the close code ${event.code} ${event.reason} without a message over the limit`);
    this.online = false;
  }

  /** An app behind a relay stays at its node. The others avoid a node that is down, as behind a load balancer. */
  connect(url, editorOf) {
    const node = this.relay ? this.node : this.run.nodes.reachable(this.node);
    const address = new URL(url);
    address.port = this.relay ? this.relay.server.address().port : this.run.nodes.port(node);
    this.connections.push(new Connection(address.href, this, node, editorOf));
    return this.connections.at(-1);
  }

  setOnline(online) {
    this.online = online;
    const targets = this.isHocuspocus ? [this.socket] : [...this.editors.values()].map((editor) => editor.provider);
    for (const target of targets) void (online ? target.connect() : target.disconnect());
  }

  /** A Hocuspocus socket ignores connect() while it closes, and release 3 forgets a disconnect() between two attempts. */
  insist() {
    if (this.isHocuspocus && this.socket.shouldConnect !== this.online) this.setOnline(this.online);
  }

  /** Without a relay, only `reset` has an effect. */
  disturb({ how, node = this.node }) {
    clearInterval(this.slowTimer);
    if (how === 'reset') {
      if (!this.relay) this.node = node;
      for (const connection of this.connections) connection.reset();
      this.relay?.reset();
    }
    if (!this.relay) return;
    this.relay.heal();
    if (how === 'stall' || how === 'slow') this.relay.stall();
    if (how === 'slow') this.slowTimer = setInterval(() => (this.relay.state === 'open' ? this.relay.stall() : this.relay.heal()), SLOW_STALL_MS);
    if (how === 'silent') {
      for (const pair of this.relay.pairs) this.relay.hold(pair);
      for (const connection of this.connections) connection.terminate();
    }
  }

  // ---- documents ----

  /** Replaces the editor, if there is one. `fresh`: with a new Y.Doc. */
  open(key, fresh) {
    if (key.includes('#') && !this.options.sessionAwareness) return;
    this.close(key);
    const room = this.run.room(key);
    if (fresh || !this.copies.has(key)) this.copies.set(key, this.#newCopy(key, room));
    const editor = new (this.isHocuspocus ? HocuspocusEditor : YWebsocketEditor)(this, key, room, this.copies.get(key));
    this.editors.set(key, editor);
    editor.open();
  }

  /** `notes.1` is a subdocument of `notes`. The app adds it to its parent, unless it has arrived there from another app. */
  #newCopy(key, room) {
    const parentKey = key.split('.')[0];
    const parent = key !== parentKey && this.copies.get(parentKey);
    if (!parent) return { doc: new Y.Doc(), edits: [], subdocuments: new Map() };
    if (!parent.subdocuments.has(key)) {
      const find = () => [...parent.doc.getSubdocs()].find((doc) => doc.guid === room.name);
      const add = (doc) => doc.getArray('subdocuments').push([new Y.Doc({ guid: room.name })]);
      if (!find()) this.edit({ do: 'add a subdocument', app: this.name, room: parentKey }, add);
      find().load();
      parent.subdocuments.set(key, { doc: find(), edits: [] });
    }
    return parent.subdocuments.get(key);
  }

  edit(step, change) {
    const copy = this.copies.get(step.room);
    const edit = copy && Edit.record(copy.doc, step, change);
    if (!edit) return;
    edit.time = this.run.now();
    edit.app = this;
    copy.edits.push(edit);
    this.run.room(step.room).edits.push(edit);
    this.run.count('edits');
  }

  close(key) {
    const editor = this.editors.get(key);
    if (!editor) return;
    editor.flush();
    const sent = editor.hasSentAll ? [...editor.copy.edits] : [];
    editor.provider.destroy();
    this.editors.delete(key);
    if (sent.length > 0) this.run.inBackground(editor.connection.wasRead().then((wasRead) => wasRead && this.run.handOver(sent)));
  }

  // ---- ends ----

  /** Destroys the providers and the socket, as a tidy app does. */
  destroy() {
    for (const key of this.editors.keys()) this.close(key);
    this.ended = true;
    this.socket?.destroy();
    this.disturb({ how: 'heal' });
  }

  /** The process ends when its bytes have reached the node's machine. `reset`: with unread input, so that TCP sends a reset. */
  async exit(reset) {
    const hasDelivered = () => this.connections.every((connection) => !connection.isOpen || connection.hasDelivered());
    if (!this.relay) {
      await this.run.until(() => !hasDelivered() && { rule: 'stored', text: `the node does not read what ${this.name} sends` });
      for (const editor of this.editors.values()) if (editor.hasSentAll) this.run.handOver(editor.copy.edits);
    }
    if (!reset) for (const connection of this.connections) connection.terminate();
    this.crash();
  }

  /** The app is gone at once, and what it has not sent is lost. */
  crash() {
    this.disturb({ how: 'reset' });
    this.destroy();
  }
}
