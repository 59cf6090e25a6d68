import { notices, say } from '../common/notices.js';

const TROUBLE = { rate_limited: 'slowing down', unavailable: 'the node is busy' };

/** Tells the header the state of the drawing, and the person about trouble. */
export class Status {
  #elsewhere;
  #drawing;
  #frame;
  #readOnly;
  #refusal;
  #copies;
  #wasLive = false;
  #isOffline = false;
  #knowsShapes = false;

  /**
   * @param {HTMLElement} elsewhere Links to the board, and has a button that closes it.
   * @param {import('../../packages/client/inkmesh.js').Editor} drawing
   * @param {import('../frame/frame.js').Frame} frame
   * @param {boolean} readOnly This person may only look.
   */
  constructor(elsewhere, drawing, frame, readOnly) {
    this.#elsewhere = elsewhere;
    this.#drawing = drawing;
    this.#frame = frame;
    this.#readOnly = readOnly;
    const { client, subscription } = drawing;
    subscription.on('refused', ({ code, message = code }) => (this.#refusal = { code, message }));
    drawing.on('refused', ({ code, message }) => {
      if (this.#connection === 'refused') return; // the gate says it
      this.#readOnly ||= code === 'forbidden';
      say(`${frame.texts.notSaved}: ${message}`);
    });
    client.on('storage_failed', () => {
      if (client.state.unkept > 0) say(frame.texts.storageFailed);
    });
    addEventListener('beforeunload', (event) => client.state.unkept > 0 && event.preventDefault());
    client.on('ack', (_, { copies }) => (this.#copies = copies ?? this.#copies));
    client.on('offline', (isOffline) => (this.#isOffline = isOffline));
    drawing.on('steps', () => say('')); // it was about the change before
    const show = () => this.#show();
    for (const event of ['state', 'ack', 'offline']) client.on(event, show);
    for (const event of ['state', 'live', 'refused']) subscription.on(event, show);
    for (const event of ['changed', 'refused']) drawing.on(event, show);
    frame.on('watching', show);
    notices.append(elsewhere);
    elsewhere.querySelector('button').addEventListener('click', () => {
      this.#knowsShapes = true;
      show();
    });
    show();
  }

  get mayDraw() {
    return !this.#readOnly && !this.#frame.isWatching && !['refused', 'deleted'].includes(this.#connection);
  }

  forbidDrawing() {
    this.#readOnly = true;
    this.#show();
  }

  /** As that of a board. */
  get #connection() {
    const { client, subscription } = this.#drawing;
    if (subscription.state === 'refused' || subscription.state === 'deleted') return subscription.state;
    if (client.state.phase === 'refused') return 'refused';
    if (this.#isOffline || client.state.phase === 'stopped') return 'offline';
    this.#wasLive ||= subscription.state === 'live';
    return this.#wasLive ? 'live' : 'opening';
  }

  #show() {
    const { client, channel, subscription, strokes } = this.#drawing;
    const { waiting, trouble, full } = client.state;
    const connection = this.#connection;
    const reason = client.state.reason ?? (connection === 'refused' ? this.#refusal?.message : TROUBLE[trouble]);
    document.body.classList.toggle('locked', !this.mayDraw);
    // The strokes of the board are `{e: …}`.
    this.#elsewhere.hidden = this.#knowsShapes || !strokes.some(({ data }) => data?.e && !data.e.isDeleted);
    const isIncomplete = subscription.state === 'live' && !subscription.complete;
    this.#frame.showState({
      connection,
      reason,
      problem: client.state.problem ?? (this.#refusal?.code === 'forbidden' ? 'right_missing' : undefined),
      waiting,
      full: full.find((one) => one.channel === channel),
      copies: this.#copies,
      readOnly: this.#readOnly,
      isIncomplete,
    });
    if (waiting > 0) this.#frame.visit.changed(Date.now());
  }
}
