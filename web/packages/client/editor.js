import { Drawing, addNumbers, newShape, shapeIn, shapeOf } from './drawing.js';
import { Emitter } from './emitter.js';
import { InkmeshError } from './errors.js';
import { splitRemoves } from './number_ranges.js';
import { checkOptions } from './options.js';

const STEPS_MAX = 200;

/**
 * @template [T=any]
 * @typedef {object} OwnStroke A stroke of this client.
 * @property {number} op
 * @property {T} data
 * @property {import('./number_ranges.js').Removes} [removes] What it replaces.
 * @property {{origin: string, seq: number}} [ack] Its number, if a node has acknowledged it.
 *
 */

/**
 * A change of the drawing. Undoing a step is a step, too.
 *
 * @typedef {object} Step
 * @property {{data?: unknown, shape?: string}[]} draw New strokes. With `shape`: versions of a shape that is or was there. In an undo, the
 *     first entry of a shape counts. Without `data`, the shape was not there before the step.
 * @property {(import('./drawing.js').Stroke | OwnStroke)[]} erase All versions of their shapes are erased.
 *
 * The part of a drawing that nodes have sent: all strokes up to `cursor`, as `Drawing.content` has them.
 *
 * @typedef {object} DrawingCopy
 * @property {Record<string, number>} cursor
 * @property {import('./drawing.js').Stroke[]} strokes
 * @property {string} [owner] For open(): who has read it.
 */

/**
 * @template [T=any]
 * @typedef {object} EditorEvents
 * @property {[same: number]} changed
 * @property {[]} steps
 * @property {[strokes: import('./drawing.js').DrawnStroke<T>[]]} arrived
 * @property {[error: import('./errors.js').InkmeshError]} refused
 * @property {[]} deleted
 */

/**
 * @template [T=any] The type of the strokes' `data`.
 * @extends {Emitter<EditorEvents<T>>}
 *
 * One drawing, and this client's changes to it. Each change is visible here at once, also offline, and can be undone.
 * The client's other Editors of the channel show the change at once, too, but each undoes only its own.
 *
 * Events:
 *   - `changed`(same): `strokes` changed after the first `same` ones, or `waiting` did.
 *   - `steps`(): `canUndo` or `canRedo` may have changed.
 *   - `arrived`(strokes): strokes with data arrived.
 *   - `refused`(error): a node refused a change for ever, which is undone here. Or it refused the channel or the client's token.
 *   - `deleted`(): the channel was deleted for ever.
 */
export class Editor extends Emitter {
  #restore;
  #prepare;
  /** @type {Step[]} What undo() does, the next one last. */
  #undo = [];
  /** @type {Map<number, OwnStroke>} By op. */
  #waiting = new Map();
  /** Of waiting strokes, because the client's name changes with its person. @type {WeakMap<object, string>} */
  #shapes = new WeakMap();
  /** Of waiting versions: the stored ones that they or their waiting predecessors remove. @type {WeakMap<object, readonly object[]>} */
  #hidden = new WeakMap();
  #drawing = new Drawing();
  /** @type {Step[]} */
  #redo = [];
  /** So many strokes at the beginning are unchanged since the last `changed`. Infinity if nothing has changed. */
  #same = Infinity;
  /** The ops of strokes that other Editors of this client have published. @type {Set<number>} */
  #ofOthers = new Set();
  /** The functions that remove its listeners from the client. */
  #ends;

  /**
   * @param {import('./inkmesh_client.js').InkmeshClient} client Its `ready` must have resolved.
   * @param {string} channel
   * @param {object} [options]
   * @param {boolean} [options.presence] As for client.subscribe().
   * @param {(stroke: object) => void} [options.prepare] Called once for each new stroke with its `data`, before it is in the
   *     drawing. It may add properties.
   * @param {(stroke: object) => unknown} [options.restore] Returns the data with which an erased stroke is drawn again.
   * @param {DrawingCopy} [options.copy] The drawing as it was before. Only what is new is requested.
   */
  constructor(client, channel, options = {}) {
    super();
    const { _listenFirst, ...own } = /** @type {typeof options & {_listenFirst?: Function}} */ (options);
    checkOptions(own, 'presence prepare restore copy');
    const { presence, prepare = () => {}, restore = ({ data }) => data, copy } = own;
    this.channel = channel;
    this.client = client;
    this.#prepare = prepare;
    this.#restore = restore;
    this.subscription = client.subscribe(channel, { presence, cursor: copy?.cursor });
    _listenFirst?.(this.subscription); // for open()
    this.subscription.on('strokes', (strokes) => this.#arrived(strokes));
    this.subscription.on('reset', () => this.#reset());
    this.subscription.on('deleted', () => this.#deleted());
    this.subscription.on('refused', ({ code, message }) => {
      if (this.subscription.state === 'refused') this.emit('refused', new InkmeshError(code, message));
    });
    const edited = (editor, change) => editor !== this && editor.channel === channel && change(this);
    this.subscription.on('closed', client.on('_edited', edited));
    this.#ends = [
      client.on('ack', (publish, ack) => publish.channel === channel && this.#acked(publish, ack)),
      client.on('refused', (publish, error) => publish.channel === channel && this.#refused(publish, error)),
      client.on('unauthorized', (error) => this.emit('refused', error)),
      client.on('_cancelled', (op) => this.#waiting.has(op) && this.#cancelled(op)),
      client.on('_replaced', (op) => this.#waiting.has(op) && this.#replaced(op)),
      client.on('_switched', (isOther, hasParked) => this.#switched(isOther, hasParked)),
    ];
    this.#showUnacknowledged();
    if (copy?.strokes) this.#arrived(copy.strokes); // an encrypted copy has none without its layer
  }

  /** The strokes in painting order. Do not change the list. @returns {readonly import('./drawing.js').DrawnStroke<T>[]} */
  get strokes() {
    return this.#drawing.strokes;
  }

  /** Strokes of this client that no node has sent back yet. Paint them on top. @returns {OwnStroke<T>[]} */
  get waiting() {
    return [...this.#waiting.values()];
  }

  get canUndo() {
    return this.#undo.length > 0;
  }

  get canRedo() {
    return this.#redo.length > 0;
  }

  /**
   * Draws strokes. They are one step for undo().
   *
   * @param {...T} data Of each stroke, any JSON value.
   * @returns {number[]} Their ops.
   */
  draw(...data) {
    const step = this.#do({ draw: data.map((one) => ({ data: one })), erase: [] });
    this.#did(step);
    return step.erase.map(({ op }) => op);
  }

  /**
   * Erases strokes of anybody, for everybody.
   *
   * @param {readonly (import('./drawing.js').Stroke | OwnStroke)[]} strokes Elements of `strokes` or `waiting`.
   * @param {object} [options]
   * @param {boolean} [options.sameStep] Undo this together with the last change, as for a movement of an eraser.
   */
  erase(strokes, { sameStep } = {}) {
    if (strokes.length) this.#did(this.#do({ draw: [], erase: strokes }), sameStep);
  }

  /**
   * Replaces a stroke of anybody, for example when a shape is moved. If several people replace the same stroke, everybody sees the
   * last one of the new strokes.
   *
   * @param {import('./drawing.js').Stroke | OwnStroke} stroke An element of `strokes` or `waiting`.
   * @param {T} data
   * @param {object} [options]
   * @param {boolean} [options.sameStep] Undo this together with the last change, for example if several shapes are moved.
   * @returns {number} The op of the new stroke.
   */
  replace(stroke, data, { sameStep } = {}) {
    const step = this.#do({ draw: [{ data, shape: this.#shapeOf(stroke) }], erase: [stroke] });
    this.#did(step, sameStep);
    return step.erase[0].op;
  }

  /** Erases everything that has arrived. Strokes that others draw at this moment may stay. */
  clear() {
    const strokes = [...this.strokes, ...this.waiting];
    // Gaps keep `removes` forever, so origins that an earlier clear has emptied are not named again.
    const all = /** @type {import('./number_ranges.js').Removes} */ ({});
    const { cursor } = this.subscription;
    for (const { origin } of this.strokes) if (cursor[origin]) all[origin] = [[1, cursor[origin]]];
    if (strokes.length) this.#did(this.#do({ draw: [], erase: strokes }, all));
  }

  /**
   * Undoes the last change of this client, except for what others have changed since. Erased strokes are published again, as strokes
   * of this client.
   *
   * @returns {boolean} False if there is nothing to undo.
   */
  undo() {
    return this.#move(this.#undo, this.#redo);
  }

  /** Repeats the change that was undone last. @returns {boolean} False if there is none. */
  redo() {
    return this.#move(this.#redo, this.#undo);
  }

  /**
   * Undo and redo do not bring back strokes with certain data any more.
   *
   * @param {(data: any) => boolean} isMeant
   */
  forget(isMeant) {
    for (const step of [...this.#undo, ...this.#redo])
      step.draw = step.draw.filter(({ data }) => data === undefined || !isMeant(data));
  }

  /** @internal Erases strokes that may not have arrived yet, without a step. @param {import('./number_ranges.js').Removes} removes */
  _remove(removes) {
    this.#remove(removes);
    this.#inAll((editor) => editor.#report());
  }

  /** Stops following the drawing. The client stays connected, and still sends this Editor's changes. */
  close() {
    for (const end of this.#ends) end();
    this.subscription.close();
  }

  // ---- steps ----------------------------------------------------------------------------------------------------------

  #move(from, to) {
    let step;
    do step = this.#rest(from.pop());
    while (step && !step.draw.length && !step.erase.length);
    if (step) to.push(this.#do(step));
    this.emit('steps');
    this.#inAll((editor) => editor.#report());
    return Boolean(step);
  }

  /** What is left to do of a step: others may have changed its shapes, erased them or brought them back. */
  #rest(step) {
    if (!step) return undefined;
    const erase = step.erase.filter((stroke) => {
      const latest = this.#drawing.latest(this.#shapeOf(stroke));
      return this.#isOwn(latest) && !this.#ofOthers.has(latest.op);
    });
    const free = new Set(erase.map((stroke) => this.#shapeOf(stroke)));
    for (const { shape } of step.draw) if (!this.#drawing.latest(shape)) free.add(shape);
    return { draw: step.draw.filter(({ data, shape }) => free.delete(shape) && data !== undefined), erase };
  }

  #did(step, sameStep) {
    const last = sameStep ? this.#undo.pop() : undefined;
    for (const kind in last) step[kind] = [...last[kind], ...step[kind]];
    this.#undo.push(step);
    if (this.#undo.length > STEPS_MAX) this.#undo.shift();
    this.#redo = [];
    this.emit('steps');
    this.#inAll((editor) => editor.#report());
  }

  /**
   * @param {Step} step
   * @param {import('./number_ranges.js').Removes} [removes] Further numbers to remove.
   * @returns {Step} The step that undoes this one.
   */
  #do({ draw, erase }, removes = {}) {
    const { _outbox: outbox } = this.client;
    const undo = { draw: [], erase: [] };
    // What is drawn in place of a stroke removes it: others see one change. `op`: of the last version that has no acknowledgement.
    const replaced = new Map(draw.map(({ shape }) => [shape, { numbers: {}, op: undefined }]));
    const old = [];
    for (const shape of new Set(erase.map((stroke) => this.#shapeOf(stroke)))) {
      const latest = this.#drawing.latest(shape);
      if (!latest) continue; // somebody else has erased it
      undo.draw.push({ data: this.#restore(latest), shape });
      const successor = replaced.get(shape);
      for (const stroke of new Set([...this.#drawing.versions(shape), latest])) {
        const { origin, seq } = stroke.ack ?? stroke;
        if (origin && !this.#hidden.get(latest)?.includes(stroke))
          addNumbers(successor?.numbers ?? removes, { [origin]: [[seq, seq]] });
        if (!this.#isOwn(stroke)) continue;
        old.push(stroke.op);
        if (successor) successor.op = stroke.op;
        else addNumbers(removes, outbox.erase(stroke.op));
      }
    }
    for (const op of old) this.#inAll((editor) => editor.#endWaiting(op));
    this.#remove(removes);
    // Without a connection, the client may get another name before the stroke is sent. So the shape has a name of its own.
    const isNamed = this.client.state.node && !this.client._owner.isGuess;
    undo.erase = draw.map(({ data, shape = isNamed ? undefined : newShape() }) => {
      const { numbers, op } = replaced.get(shape) ?? {};
      return this.#publish({ data, removes: shape && { ...splitRemoves(numbers)[0], [shape]: [[1, 1]] } }, op);
    });
    for (const stroke of undo.erase) {
      const shape = this.#shapeOf(stroke);
      undo.draw.push({ shape });
      this.#hidden.set(stroke, this.#drawing.versions(shape));
    }
    return undo;
  }

  /** @param {import('./number_ranges.js').Removes} removes */
  #remove(removes) {
    const removals = splitRemoves(removes).map((part) => ({ removes: part }));
    for (const removal of removals) this.client.publish(this.channel, undefined, removal);
    if (removals.length) this.#inAll((editor) => editor.#addToDrawing(removals));
  }

  /** @param {{data: unknown, removes?: object}} change @param {number} [replaced] As for the client. @returns {OwnStroke} */
  #publish(change, replaced) {
    const { op } = this.client._publish(this.channel, change, replaced);
    this.#inAll((editor) => {
      if (editor !== this) editor.#ofOthers.add(op);
      editor.#keepWaiting({ ...change, op });
    });
    return this.#waiting.get(op);
  }

  /** Runs a function for this Editor, and then for the client's other Editors of the channel. @param {(editor: Editor) => void} change */
  #inAll(change) {
    change(this);
    this.client.emit('_edited', this, change);
  }

  #keepWaiting(stroke) {
    this.#prepare(stroke);
    this.#waiting.set(stroke.op, stroke);
    this.#shapes.set(stroke, shapeOf({ client: this.client.client, ...stroke }));
    this.#changed(this.#drawing.setNext(this.#shapeOf(stroke), stroke));
  }

  /** The stroke with this op does not wait any more. */
  #endWaiting(op) {
    const stroke = this.#waiting.get(op);
    if (!stroke) return;
    this.#waiting.delete(op);
    const shape = this.#shapeOf(stroke);
    this.#changed(this.#drawing.latest(shape) === stroke ? this.#drawing.setNext(shape) : this.strokes.length);
  }

  #addToDrawing(strokes) {
    this.#changed(this.#drawing.add(strokes));
  }

  #changed(same) {
    this.#same = Math.min(this.#same, same);
  }

  #report() {
    const same = this.#same;
    this.#same = Infinity;
    if (same < Infinity) this.emit('changed', Math.min(same, this.strokes.length));
  }

  #isOwn(stroke) {
    return stroke && (stroke.client ?? this.client.client) === this.client.client;
  }

  #shapeOf(stroke) {
    return this.#shapes.get(stroke) ?? shapeOf({ client: this.client.client, ...stroke });
  }

  // ---- messages from nodes ----------------------------------------------------------------------------------------------

  #arrived(strokes) {
    const drawn = strokes.filter((stroke) => 'data' in stroke);
    for (const stroke of drawn) {
      this.#prepare(stroke);
      const own = stroke.client === this.client.client && this.#waiting.get(stroke.op);
      if (!own) continue;
      this.#endWaiting(own.op);
      this.#shapes.set(own, shapeOf(stroke)); // for undo: the client may have had another name when it drew
    }
    // Own strokes whose number has arrived within a gap do not follow.
    for (const { op, ack } of this.waiting)
      if (ack && this.subscription._cursor[ack.origin] >= ack.seq) this.#endWaiting(op);
    this.#addToDrawing(strokes);
    // Own strokes that were erased or replaced before their number was known. The client removes them.
    const undone = drawn.filter((stroke) => this.#isOwn(stroke) && this.client._outbox.isCancelled(stroke.op));
    if (undone.length) this.#addToDrawing(undone.map(({ origin, seq }) => ({ removes: { [origin]: [[seq, seq]] } })));
    this.#report();
    this.emit('arrived', drawn);
  }

  /** @param {import('./outbox_entry.js').Entry} publish */
  #acked({ op, removes, cancelled }, { origin, seq, removed }) {
    // The client removes a stroke that is cancelled or replaced.
    if (cancelled && !removed) this.#addToDrawing([{ removes: { [origin]: [[seq, seq]] } }]);
    const stroke = this.#waiting.get(op);
    // Until now, a version has only hidden what it replaces.
    if (removes && (stroke || cancelled)) this.#addToDrawing([{ removes }]);
    // Its stroke may have arrived while another person used the client.
    if (removed || this.subscription._cursor?.[origin] >= seq) this.#endWaiting(op);
    else if (stroke) stroke.ack = { origin, seq };
    this.#report();
  }

  /** @param {import('./outbox_entry.js').Entry & {_newOp?: number}} publish */
  #refused(publish, error) {
    const { op, data, removes, replace, cancelled } = publish;
    const stroke = this.#waiting.get(op);
    this.#endWaiting(op);
    if (error.code === 'op_reused') {
      // The op stands for another stroke, so this one was not stored. The first Editor that hears of it publishes it with a new op.
      if (data === undefined || !cancelled)
        publish._newOp ??= this.client._publish(this.channel, { data, removes, replace }).op;
      if (this.#ofOthers.delete(op)) this.#ofOthers.add(publish._newOp);
      if (data !== undefined && !cancelled)
        this.#keepWaiting(Object.assign(stroke ?? { data, removes }, { op: publish._newOp }));
    } else {
      if (removes && error.code !== 'deleted') this.subscription.restart(); // brings back what was erased only here
      this.emit('refused', error);
    }
    this.#report();
  }

  /** The application has withdrawn a publish. No ack follows if it was never sent. */
  #cancelled(op) {
    if (this.#waiting.get(op).removes) this.subscription.restart(); // brings back what it has replaced only here
    this.#replaced(op);
  }

  #replaced(op) {
    this.#endWaiting(op);
    this.#report();
  }

  /** The client has other publishes now. @param {boolean} isOther Because it has another person, who must not undo the last one's steps. */
  #switched(isOther, hasParked) {
    const ops = new Set(this.#unacknowledged.map(({ op }) => op));
    for (const { op, ack } of this.waiting) if (isOther || !(ack || ops.has(op))) this.#endWaiting(op);
    if (isOther) {
      this.#undo = [];
      this.#redo = [];
      this.emit('steps');
    }
    if (hasParked) this.subscription.restart(); // brings back what those publishes have erased only here
    this.#showUnacknowledged();
    this.#report();
  }

  #reset() {
    this.#drawing.clear();
    // They arrive again, unless the cluster has lost them.
    for (const { op, ack } of this.waiting) if (ack) this.#endWaiting(op);
    this.#removeUnacknowledged();
    this.#same = 0;
    this.#report();
  }

  #deleted() {
    for (const { op } of this.waiting) this.#endWaiting(op);
    this.#undo = [];
    this.#redo = [];
    this.#reset();
    this.emit('steps');
    this.emit('deleted');
  }

  /** This client's publishes that no node has acknowledged. */
  get #unacknowledged() {
    return this.client.waiting.filter(({ channel }) => channel === this.channel);
  }

  #showUnacknowledged() {
    for (const { op, data, removes, cancelled } of this.#unacknowledged) {
      if (!cancelled && data !== undefined && !this.#waiting.has(op)) this.#keepWaiting({ op, data, removes });
    }
    this.#removeUnacknowledged();
  }

  #removeUnacknowledged() {
    // A version hides its predecessors only while it waits, so they are back at once if it is parked.
    const removals = this.#unacknowledged.filter(({ op }) => !shapeIn(this.#waiting.get(op)?.removes));
    this.#addToDrawing(removals.map(({ removes }) => ({ removes })));
  }
}
