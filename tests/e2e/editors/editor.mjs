// One provider from npm with its Y.Doc. It passes what the provider claims to the room, and remembers what the app was told.
import { webcrypto } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import * as hocuspocus4 from '@hocuspocus/provider';
import * as hocuspocus3 from 'hocuspocus-provider3';
import * as yWebsocket3 from 'y-websocket';
import * as yWebsocket2 from 'y-websocket2';
import * as Y from 'yjs';

// Release 2 needs this when it is loaded, and Node.js 18 does not have it.
globalThis.crypto ??= /** @type {any} */ (webcrypto);
const hocuspocus2 = await import('hocuspocus-provider2');
// Each provider of y-websocket listens for the end of the process.
process.setMaxListeners(0);

export const PACKAGES = { hocuspocus2, hocuspocus3, hocuspocus4, 'y-websocket2': yWebsocket2, 'y-websocket3': yWebsocket3 };
/** App.connect() replaces the host. */
export const ADDRESS = 'ws://127.0.0.1/yjs';
export const RECONNECT_MS = 30;
export const ACCEPTED_TOKENS = ['write', 'read', 'expiring'];
const PERMISSION_DENIED = 2;
const TOKEN_EXPIRED = 4501;
/** A node waits this long for a client's own awareness state, and then sends it everybody's. */
const OWN_STATE_MS = 2_000;

/** Whether a node may refuse this kind of token. */
export const isRefusable = (kind) => kind !== 'write' && kind !== 'read';
/** 4408 is a timeout, after which a client should return. */
export const isFinal = (code) => code >= 4400 && code < 4500 && code !== 4408;

export class Editor {
  /** `{ text, isJustified }` while the app knows that it is out of the room. */
  refusal = null;
  /** The connection on which every edit of the copy was sent. */
  sentAllOn = null;
  /** People whom the provider did not forget when it stopped listening. Only its own timer removes them. */
  leftovers = new Set();
  /** The awareness state that the app has set last. */
  state = null;
  attached = true;

  /** @param {{ doc: import('yjs').Doc, edits: import('./edits.mjs').Edit[] }} copy outlives the provider, if the app keeps it */
  constructor(app, key, room, copy) {
    this.app = app;
    this.run = app.run;
    this.label = `${app.name} (${app.options.client}) in ${key}`;
    this.room = room;
    this.copy = copy;
    this.doc = copy.doc;
    this.began = this.run.now();
  }

  get awareness() {
    return this.provider.awareness;
  }
  get exchange() {
    return this.connection?.exchange(this.wireName);
  }
  get wantsToBeIn() {
    return this.attached && this.app.online;
  }
  get hasAcceptedToken() {
    return ACCEPTED_TOKENS.includes(this.exchange?.token);
  }
  get isIn() {
    return this.wantsToBeIn && !this.refusal && Boolean(this.connection?.isOpen) && this.hasAcceptedToken;
  }
  get isWriter() {
    return this.isIn && this.exchange.token !== 'read';
  }
  /** Whether the others have to see this person. */
  get isPresent() {
    return (this.isWriter || (this.isIn && this.room.hasRule)) && this.state !== null;
  }
  /** After a kill it may have edits of others that no node has. */
  get hasNothingToSave() {
    return this.copy.edits.length === 0 && !this.exchange.mayMiscount && !this.run.hasKills;
  }
  get mayExceedLimit() {
    return this.connection.oversize || this.room.mayBeFull || this.room.edits.some((edit) => edit.tooDeep && edit.app === this.app);
  }
  get mayBeRefused() {
    return isRefusable(this.exchange.token) || this.mayExceedLimit;
  }
  /** Whether the node has to store all edits of the copy, once it has received what was sent. */
  get hasSentAll() {
    if (!this.isWriter || this.sentAllOn !== this.connection || this.mayExceedLimit) return false;
    return [...this.exchange.tokens].every((kind) => kind === 'write');
  }

  /** Stops the timer that renews the own state and expires others, because it would repair a node's mistakes. */
  enter() {
    clearInterval(this.awareness._checkInterval);
    this.moveCursor(false);
  }

  moveCursor(hidden) {
    this.renewedMs = Date.now();
    this.state = hidden ? null : { user: this.app.name, cursor: this.run.now() };
    this.awareness.setLocalState(this.state);
  }

  renewCursor() {
    this.renewedMs = Date.now();
    this.awareness.setLocalState(this.awareness.getLocalState());
  }

  /**
   * A provider without a state cannot tell a node its client id, so it takes its state from an earlier connection for the present one.
   * So does a y-websocket client whose first messages are late, because the handshake has already put it in the room.
   */
  restoreState(connection) {
    const { hasShownState, beganHidden, hasGotStep2 } = connection.exchange(this.wireName);
    const taken = this.awareness.getLocalState();
    const isLate = !this.app.isHocuspocus && !hasGotStep2 && Date.now() >= connection.beganMs + OWN_STATE_MS;
    const wasUnknown = (!hasShownState && this.state === null) || ((beganHidden || isLate) && taken?.cursor < connection.began);
    if (wasUnknown && !isDeepStrictEqual(taken, this.state)) this.moveCursor(this.state === null);
  }

  noteLeftovers() {
    for (const client of this.awareness.getStates().keys()) this.leftovers.add(client);
  }

  noteSent(type, connection) {
    if (type === 'step1') connection.exchange(this.wireName).beganHidden ??= this.state === null;
    if (type === 'awareness' && this.state !== null) connection.exchange(this.wireName).hasShownState = true;
    if (type === 'step2' || (type === 'step1' && this.copy.edits.length === 0)) this.sentAllOn = connection;
  }

  claimSynced() {
    const connection = this.app.receivingOn ?? this.connection;
    if (connection.exchange(this.wireName).raced) return this.run.count('exempt claims');
    this.room.checkSynced(this, connection.node, Math.max(this.began, connection.began));
  }

  // Only some providers can do these.
  afterStep() {}
  forceSync() {}
  detach() {}
  attach() {}
  sendStateless() {}
}

export class HocuspocusEditor extends Editor {
  /** The exchange that has brought the counter to 0, while it is there. Before its first answer, 0 is only the initial value. */
  #answeredIn = null;
  /** Release 2 then passes 0 on its way up, too. */
  #isBelowZero = false;
  #vector = new Map();
  /** The connection on which an earlier provider had this name, and the number of this provider's first token there. */
  #takenOver = null;
  #firstToken = null;
  #stateless = new Set();
  /** Called inside the event that reports "saved". */
  onSaved = null;

  open() {
    const { client, flushDelay = false, sessionAwareness = false } = this.app.options;
    this.provider = new PACKAGES[client].HocuspocusProvider({
      websocketProvider: this.app.socket,
      name: this.room.name,
      document: this.doc,
      token: () => this.app.fetchToken(),
      broadcast: false,
      flushDelay,
      sessionAwareness,
    });
    this.wireName = this.provider.effectiveName ?? this.room.name;
    this.provider.on('synced', ({ state }) => state && this.claimSynced());
    this.provider.on('unsyncedChanges', () => this.#onCount());
    this.provider.on('outgoingMessage', ({ message }) => message.description === 'First sync step' && this.#noteReset());
    this.provider.on('authenticated', () => (this.refusal = null));
    this.provider.on('authenticationFailed', ({ reason }) => this.#onRefused(reason));
    this.provider.on('stateless', ({ payload }) => this.#onStateless(payload));
    if (this.exchange?.tokensSent > 0) this.#takenOver = this.connection;
    this.enter();
    this.#noteReset();
    this.provider.attach?.();
  }

  get connection() {
    return this.app.connections.at(-1);
  }
  get hasSentAll() {
    return super.hasSentAll && !this.#hasBatch;
  }
  get #isRelease2() {
    return this.app.options.client === 'hocuspocus2';
  }
  get #hasBatch() {
    return this.provider.pendingUpdates?.length > 0;
  }
  get knowsOfDroppedEdits() {
    return this.provider.authorizedScope === 'readonly' && (this.provider.unsyncedChanges > 0 || this.exchange.mayMiscount);
  }
  /** Only release 2 counts below 0. */
  get hasCountedDown() {
    const count = this.provider.unsyncedChanges;
    return count === 0 || (count < 0 ? this.exchange.mayMiscount : this.exchange.countsTooMany);
  }

  /** Whether the state vector of the provider's last step 1 shows that it has not counted this update. */
  hasAnnounced(update) {
    return [...Y.parseUpdateMeta(update).from].some(([client, clock]) => clock < (this.#vector.get(client) ?? 0));
  }

  noteSent(type, connection) {
    super.noteSent(type, connection);
    if (type === 'token') this.#firstToken ??= this.exchange.tokensSent;
  }

  /** The renewal of a replaced provider's state may be on its way, and the new provider takes it for its own. The app then sets that again. */
  noteReceived(connection) {
    const isForPredecessor = connection === this.#takenOver && connection.exchange(this.wireName).tokensAnswered < (this.#firstToken ?? Infinity);
    if (isForPredecessor && !isDeepStrictEqual(this.awareness.getLocalState(), this.state)) this.moveCursor(this.state === null);
  }

  /** Release 2 leaves its socket after a refusal, and gets no messages until the app calls connect(). */
  onConnecting() {
    if (this.refusal && this.#isRelease2) void this.provider.connect();
    this.refusal = null;
    this.noteLeftovers();
  }

  #noteReset() {
    this.#isBelowZero = false;
    this.#vector = Y.decodeStateVector(Y.encodeStateVector(this.doc));
    if (!this.connection) return;
    this.exchange.noteReset();
    this.exchange.raced ||= this.#hasBatch && this.connection.isOpen;
  }

  #onCount() {
    this.run.log(`${this.label} counts ${this.provider.unsyncedChanges}`, `${this.label} counts`);
    if (this.provider.unsyncedChanges < 0 && !this.#isBelowZero) {
      if (!this.exchange.mayMiscount) this.run.fail('counter', `${this.label} gets more answers than it has counted`);
      this.#isBelowZero = true;
    }
    this.#answeredIn = this.provider.unsyncedChanges === 0 && !this.#isBelowZero ? this.exchange : null;
    if (!this.#answeredIn) return;
    this.claimSynced();
    this.#claimSaved();
    if (this.exchange.mayMiscount) return;
    this.exchange.noteAllAnswered();
    this.onSaved?.();
  }

  #claimSaved() {
    const { raced, uncountedSince } = this.#answeredIn;
    if (!raced) this.room.noteSaved(this, this.copy.edits.filter((edit) => edit.time < uncountedSince));
  }

  /** An edit that the provider does not count leaves the claim standing. */
  afterStep() {
    if (this.#answeredIn) this.#claimSaved();
  }

  #onRefused(reason) {
    const editor = this;
    const wasJustified = this.mayExceedLimit || this.exchange.looksTokenless || [...this.exchange.tokens].some(isRefusable);
    // A later token on the same connection has to end the refusal. Release 2 would not hear of it.
    this.refusal = {
      text: `authenticationFailed: ${reason}`,
      get isJustified() {
        return editor.#isRelease2 ? wasJustified : editor.mayBeRefused;
      },
    };
    if (this.app.renewToken()) this.app.sendToken();
  }

  #onStateless(payload) {
    if (this.room.hasRule && payload.includes('inkmesh.stateless_dropped') && this.room.longStateless-- > 0) return;
    const id = payload.trim();
    this.run.count('stateless messages');
    if (!this.room.hasRule || !this.room.stateless.has(id)) this.run.fail('stateless', `${this.label} got a message that is not for its room`);
    if (this.#stateless.has(id)) this.run.fail('stateless', `${this.label} got a message twice`);
    this.#stateless.add(id);
  }

  sendStateless(bytes) {
    const id = String(this.run.now());
    if (bytes > 32 << 10) ++this.room.longStateless;
    else this.room.stateless.add(id);
    this.provider.sendStateless(id.padEnd(bytes));
  }

  sendToken() {
    if (this.connection?.isOpen) this.exchange.syncOpen = true;
    void this.provider.sendToken();
  }

  forceSync() {
    this.provider.forceSync();
  }

  /** Release 2 has no such call. */
  detach() {
    if (!this.provider.detach || !this.attached) return;
    this.provider.detach();
    this.attached = false;
    this.sentAllOn = null;
    this.noteLeftovers();
  }

  attach() {
    if (this.attached) return;
    this.attached = true;
    this.refusal = null;
    this.began = this.run.now();
    this.#noteReset();
    this.provider.attach();
  }

  flush() {
    this.provider.flushPendingUpdates?.();
  }
}

export class YWebsocketEditor extends Editor {
  wireName = '';
  hasCountedDown = true;
  knowsOfDroppedEdits = false;

  open() {
    const editor = this;
    this.provider = new PACKAGES[this.app.options.client].WebsocketProvider(ADDRESS, encodeURIComponent(this.room.name), this.doc, {
      connect: false,
      disableBc: true,
      maxBackoffTime: RECONNECT_MS,
      params: {
        get token() {
          return editor.app.currentToken();
        },
      },
      WebSocketPolyfill: function (url) {
        return editor.#connect(url);
      },
    });
    // This timer replaces a silent connection, which would repair a node's mistakes.
    clearInterval(this.provider._checkInterval);
    this.provider.messageHandlers[PERMISSION_DENIED] = () => (this.knowsOfDroppedEdits = true);
    this.provider.on('sync', (state) => state && this.claimSynced());
    this.provider.on('connection-close', (event) => this.#onClose(event));
    this.enter();
    if (this.app.online) this.provider.connect();
  }

  noteReceived(connection) {
    if (connection !== this.connection) this.noteLeftovers();
  }

  #connect(url) {
    this.connection = this.app.connect(url, () => this);
    this.exchange.noteToken(this.app.kindOf(new URL(url).searchParams.get('token')));
    this.refusal = null;
    this.noteLeftovers();
    if (this.exchange.token === 'write') this.knowsOfDroppedEdits = false;
    return this.connection;
  }

  /** Release 2 does not stop after a final code by itself. An app without a new token stops after 4501, too. */
  #onClose(event) {
    if (event?.code === TOKEN_EXPIRED) this.app.renewToken();
    const staysExpired = event?.code === TOKEN_EXPIRED && this.app.token.kind === 'expired';
    if (!isFinal(event?.code) && !staysExpired) return;
    this.provider.shouldConnect = false;
    this.refusal = { text: `close code ${event.code} ${event.reason}`, isJustified: this.mayBeRefused };
  }

  flush() {}
}
