import { Drawing, VERSION, addNumbers, lowestCopies, newShape, shapeIn, shapeOf } from './drawing.js';
import { Emitter } from './emitter.js';
import { InkmeshError, checkSize } from './errors.js';
import { NumberRanges, splitRemoves } from './number_ranges.js';
import { checkOptions } from './options.js';
import { numberOf } from './outbox_versions.js';
import { followSaving } from './saving.js';
import { Shapes, checkId, hasId, withFields } from './shapes.js';
import { UndoSteps } from './undo_steps.js';
import { WholeSteps } from './whole_steps.js';

// A drag sends a step at the end of each such interval, and skips the others. Each version takes room in the history.
const dragMs = (shapes) => Math.min(Math.max(50, 2 * shapes), 500);
const STEP_BYTES = 40; // what the field `step` adds to a version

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
 * @typedef {object} Change Of one shape.
 * @property {string} [name] See Drawing. Without it, the data begins a shape.
 * @property {unknown} [data] Its next version. Without it, all versions are erased.
 * @property {object} [version] An earlier version of a shape with an id, whose version key it keeps.
 * @property {boolean} [isMoving] The shape has just been changed, and will probably be changed again.
 *
 * @typedef {{sameStep?: boolean}} StepOptions `sameStep`: undo this together with the last change, as for the moves of a drag.
 *
 * The part of a drawing that nodes have sent: all strokes up to `cursor`, as `Drawing.content` has them.
 *
 * @typedef {object} DrawingCopy
 * @property {Record<string, number>} cursor
 * @property {import('./drawing.js').Stroke[]} strokes
 * @property {string} [owner] For open(): who has read it.
 * @property {[client: string, step: number[]][]} [unfinished] For open(): the steps of which only a part has arrived.
 */

/**
 * @template [T=any]
 * @typedef {object} EditorEvents
 * @property {[changed: ReadonlyMap<string, Readonly<T> | undefined>]} shapes
 * @property {[same: number]} changed
 * @property {[people: readonly Readonly<import('./presence.js').PresentPerson>[]]} people
 * @property {[]} steps
 * @property {[saving: Readonly<import('./saving.js').Saving>]} saving
 * @property {[strokes: import('./drawing.js').DrawnStroke<T>[]]} arrived
 * @property {[error: import('./errors.js').InkmeshError]} refused
 * @property {[]} deleted
 */

/**
 * @template [T=any] The type of the shapes' fields, or of the strokes' `data`.
 * @extends {Emitter<EditorEvents<T>>}
 *
 * One drawing, and this client's changes to it. Each change is visible here at once, also offline, and can be undone.
 * The client's other Editors of the channel show the change at once, too, but each undoes only its own.
 *
 * Events:
 *   - `shapes`(changed): a step of anybody has changed these shapes, by id. Undefined: deleted.
 *   - `changed`(same): `strokes` changed after the first `same` ones, or `waiting` did.
 *   - `people`(people): somebody has come or gone, or has another name or presence state.
 *   - `steps`(): `canUndo` or `canRedo` may have changed.
 *   - `saving`(saving): `saving` has changed.
 *   - `arrived`(strokes): strokes with data arrived.
 *   - `refused`(error): a node refused a change for ever, which is undone here. Or it refused the channel or the client's token.
 *   - `deleted`(): the channel was deleted for ever.
 */
export class Editor extends Emitter {
  #restore;
  #prepare;
  #drawing = new Drawing();
  #shapes;
  #steps = new UndoSteps();
  #incoming;
  #readSaving;
  /** @type {Map<number, OwnStroke>} By op. */
  #waiting = new Map();
  /** Its values, until it changes. @type {readonly OwnStroke[] | undefined} */
  #waitingList;
  /** Those of them that have an `ack`. @type {Set<OwnStroke>} */
  #numbered = new Set();
  /** The shapes of waiting strokes, because the client's name changes with its person. @type {WeakMap<object, string>} */
  #names = new WeakMap();
  /** Of waiting versions: the stored ones that they or their waiting predecessors remove. @type {WeakMap<object, readonly object[]>} */
  #hidden = new WeakMap();
  /** The numbers that waiting versions have named, also of strokes that have not arrived. */
  #replaced = new NumberRanges();
  /** By shape: the numbers that waiting publishes remove. @type {Map<string, import('./number_ranges.js').Removes>} */
  #erased = new Map();
  /** Whether an own stroke was removed here, since strokes began to wait, before any node had its removal. */
  #isAhead = false;
  /** By the op of a stroke that was published again: its first op. @type {Map<number, number>} */
  #firstOps = new Map();
  /** The batches that are running, the innermost last. Each has the next fields of shapes, by id. @type {Map<string, any>[]} */
  #batches = [];
  /** Whether one of their calls has the option `sameStep`. */
  #joinsStep = false;
  /** So many strokes at the beginning are unchanged since the last `changed`. Infinity if nothing has changed. */
  #same = Infinity;
  /**
   * While the drawing is read again: the strokes and own removals since then, and the own strokes that had their numbers before.
   *
   * @type {{strokes: {origin?: string}[], numbered: OwnStroke[]} | undefined}
   */
  #next;
  /** The functions that remove its listeners from the client. */
  #ends;

  /**
   * @param {import('./inkmesh_client.js').InkmeshClient} client Its `ready` must have resolved.
   * @param {string} channel
   * @param {object} [options]
   * @param {boolean} [options.presence] With false, `people` stays empty and no presence state is sent.
   * @param {(stroke: object) => void} [options.prepare] Called once for each new stroke with its `data`, before it is in the
   *     drawing. It may add properties.
   * @param {(stroke: object) => unknown} [options.restore] Returns the data with which an erased stroke is drawn again.
   * @param {DrawingCopy} [options.copy] The drawing as it was before. Only what is new is requested.
   */
  constructor(client, channel, options = {}) {
    super();
    const { _listenFirst, ...own } = /** @type {typeof options & {_listenFirst?: Function}} */ (options);
    checkOptions(own, 'presence prepare restore copy');
    const { presence = true, prepare = () => {}, restore = ({ data }) => data, copy } = own;
    this.channel = channel;
    this.client = client;
    this.#prepare = prepare;
    this.#restore = restore;
    this.subscription = client.subscribe(channel, { presence, cursor: copy?.cursor });
    _listenFirst?.(this.subscription); // for open()
    this.#drawing._touched = new Set();
    this.#shapes = new Shapes(client._clock, (name) => this._versions(name));
    this.#incoming = new WholeSteps(client, this.subscription, copy, (strokes) => this.#arrived(strokes));
    this.#readSaving = followSaving(client, this.subscription, (saving) => this.emit('saving', saving));
    this.subscription.on('reset', () => {
      if (this.#next) this.#next.strokes = this.#next.strokes.filter(({ origin }) => !origin);
      else this.#reset();
    });
    this.subscription.on('state', () => this.#next && this.subscription.state === 'live' && this.#showNext());
    this.subscription.on('deleted', () => this.#deleted());
    this.subscription.on('refused', ({ code, message }) => {
      if (this.subscription.state === 'refused') this.emit('refused', new InkmeshError(code, message));
    });
    const edited = (editor, change) => editor !== this && editor.channel === channel && change(this);
    this.subscription.on('closed', client.on('_edited', edited));
    this.#ends = [
      this.subscription._presence.use((people) => this.emit('people', people)),
      client.on('ack', (publish, ack) => publish.channel === channel && this.#acked(publish, ack)),
      client.on('refused', (publish, error) => publish.channel === channel && this.#refused(publish, error)),
      client.on('unauthorized', (error) => this.emit('refused', error)),
      client.on('_cancelled', (op) => this.#waiting.has(op) && this.#cancelled(op)),
      client.on('_switched', (isOther, hasParked) => this.#switched(isOther, hasParked)),
    ];
    this.#showUnacknowledged();
    this.#arrived(copy?.strokes ?? []); // an encrypted copy has none without its layer
  }

  /** The shapes by id, in the order of their creation. Each change gives a new map. @returns {ReadonlyMap<string, Readonly<T>>} */
  get shapes() {
    if (!this.#batches.some(({ size }) => size)) return this.#shapes.all;
    const all = new Map([this.#shapes.all, ...this.#batches].flatMap((map) => [...map]));
    return new Map([...all].filter(([, fields]) => fields));
  }

  /** Their ids. It is the same list until a shape is added or deleted. @returns {readonly string[]} */
  get shapeIds() {
    return this.#batches.some(({ size }) => size) ? [...this.shapes.keys()] : this.#shapes.ids;
  }

  /** The strokes in painting order. Each change gives a new list. @returns {readonly import('./drawing.js').DrawnStroke<T>[]} */
  get strokes() {
    return this.#drawing.strokes;
  }

  /** Strokes of this client that no node has sent back yet. Paint them on top. @returns {readonly OwnStroke<T>[]} */
  get waiting() {
    return (this.#waitingList ??= [...this.#waiting.values()]);
  }

  /** The other clients that have the drawing open. An immutable snapshot. */
  get people() {
    return this.subscription._presence.people;
  }

  /** This client's state in the drawing, as others see it. */
  get presence() {
    return this.subscription._presence.own;
  }

  /**
   * Changes fields of this client's state, such as its pointer or selection. It is not stored, and may be set as often as the pointer moves.
   *
   * @param {Record<string, any>} fields JSON values. `undefined` removes a field.
   * @throws {InkmeshError} `too_large`
   */
  setPresence(fields) {
    if (this.subscription.state !== 'closed') this.subscription._presence.set(fields);
  }

  /** Each change gives a new object. @returns {Readonly<import('./saving.js').Saving>} */
  get saving() {
    return this.#readSaving();
  }

  get canUndo() {
    return this.#steps.undo.length > 0;
  }

  get canRedo() {
    return this.#steps.redo.length > 0;
  }

  /** A shape's fields. It is the same object until they change. @param {string} id @returns {Readonly<T> | undefined} */
  shape(id) {
    const batch = this.#batches.findLast((one) => one.has(id));
    return batch ? batch.get(id) : this.#shapes.get(`${id}$`)?.fields;
  }

  /**
   * Creates a shape, or gives it exactly these fields. Only those that differ count as changed.
   *
   * @param {string} id
   * @param {T} fields JSON values.
   * @param {StepOptions} [options]
   */
  setShape(id, fields, options) {
    this.#put(checkId(id), withFields({}, fields), options);
  }

  /**
   * Changes some fields of a shape. Those with the value undefined are removed.
   *
   * @param {string} id
   * @param {Partial<T>} fields
   * @param {StepOptions} [options]
   * @returns {boolean} False if there is no such shape, for example because somebody has just deleted it.
   */
  updateShape(id, fields, options) {
    const shape = this.shape(checkId(id));
    const next = withFields(shape, fields);
    if (shape) this.#put(id, next, options);
    return Boolean(shape);
  }

  /** @param {string} id @param {StepOptions} [options] */
  deleteShape(id, options) {
    this.#put(checkId(id), undefined, options);
  }

  #put(id, fields, options) {
    this.batch(() => this.#batches.at(-1).set(id, fields), options);
  }

  /**
   * Makes one step of all that a function does to shapes. Others see it whole, and undo() reverts it whole. If the function throws, or a
   * shape is too large, nothing changes.
   *
   * @param {() => unknown} change Not async.
   * @param {StepOptions} [options]
   * @returns {void}
   */
  batch(change, options = {}) {
    checkOptions(options, 'sameStep');
    const outer = this.#batches.at(-1);
    const batch = new Map();
    this.#joinsStep = Boolean(options.sameStep || (outer && this.#joinsStep));
    this.#batches.push(batch);
    try {
      if (change() instanceof Promise) throw new TypeError('a batch cannot be async');
    } finally {
      this.#batches.pop();
    }
    if (outer) return batch.forEach((fields, id) => outer.set(id, fields));
    const changes = [...batch].flatMap(([id, fields]) => this.#shapes.change(`${id}$`, fields && { fields }));
    this._change(changes, { sameStep: this.#joinsStep });
  }

  /**
   * Draws strokes. They are one step for undo().
   *
   * @param {...T} data Of each stroke, any JSON value.
   * @returns {number[]} Their ops.
   */
  draw(...data) {
    return this._change(data.map((one) => ({ data: one })));
  }

  /**
   * Erases strokes of anybody, for everybody.
   *
   * @param {readonly (import('./drawing.js').Stroke | OwnStroke)[]} strokes Elements of `strokes` or `waiting`.
   * @param {StepOptions} [options]
   */
  erase(strokes, options) {
    this._change(this._erasures(strokes), options);
  }

  /**
   * Replaces a stroke of anybody, for example when a shape is moved. If several people replace the same stroke, everybody sees the
   * last one of the new strokes.
   *
   * @param {import('./drawing.js').Stroke | OwnStroke} stroke An element of `strokes` or `waiting`.
   * @param {T} data
   * @param {StepOptions} [options]
   * @returns {number} The op of the new stroke.
   */
  replace(stroke, data, options) {
    if (data === undefined) throw new InkmeshError('bad_message', 'no JSON');
    return this._change([{ name: this._nameOf(stroke), data }], options)[0];
  }

  /** Erases everything that has arrived. Strokes that others draw at this moment may stay. */
  clear() {
    // Gaps keep `removes` forever, so origins that an earlier clear has emptied are not named again.
    const all = /** @type {import('./number_ranges.js').Removes} */ ({});
    const { cursor } = this.subscription;
    for (const { origin } of this.strokes) if (cursor[origin]) all[origin] = [[1, cursor[origin]]];
    // The cursor also covers the part of a step that is held back.
    this._change(this._erasures([...this.strokes, ...this.waiting]), {}, this.#incoming.isHolding ? {} : all);
  }

  /**
   * Undoes the last change of this Editor, except for what others have changed since. Erased strokes are published again, as strokes
   * of this client.
   *
   * @returns {boolean} False if there is nothing to undo.
   */
  undo() {
    return this.#revert(this.#steps.undo);
  }

  /** Repeats the change that was undone last. @returns {boolean} False if there is none. */
  redo() {
    return this.#revert(this.#steps.redo);
  }

  /**
   * Undo and redo do not bring back strokes with certain data, or shapes with certain fields, any more.
   *
   * @param {(data: any) => boolean} isMeant
   */
  forget(isMeant) {
    this.#steps.forget((name, { fields }) => isMeant(hasId(name) ? fields : fields.data));
  }

  /** Stops following the drawing. The client stays connected, and still sends this Editor's changes. */
  close() {
    for (const end of this.#ends) end();
    this.subscription.close();
  }

  // ---- for the board and the pad, whose strokes have formats of their own -----------------------------------------------

  /** @internal See Drawing. Their versions have no version key. @param {(stroke: any) => string | undefined} nameOf */
  _group(nameOf) {
    const named = this.waiting.filter(nameOf);
    for (const stroke of named) this.#drawing.setNext(this._nameOf(stroke));
    this.#drawing._group(nameOf);
    for (const stroke of named) {
      this.#names.set(stroke, nameOf(stroke));
      this.#drawing.setNext(nameOf(stroke), stroke);
    }
  }

  /** @internal @param {import('./drawing.js').Stroke | OwnStroke} stroke @returns {string} Its shape. */
  _nameOf(stroke) {
    return (
      this.#names.get(stroke) ??
      this.#drawing._nameOf(stroke.client ? stroke : { ...stroke, client: this.client.client })
    );
  }

  /**
   * @internal The versions of a shape that none replaces. There are several after concurrent changes. A waiting one is the last.
   * @param {string} name
   * @returns {readonly (import('./drawing.js').DrawnStroke | OwnStroke)[]}
   */
  _versions(name) {
    const stored = lowestCopies(this.#drawing.versions(name));
    const next = this.#drawing.latest(name);
    if (!next || next.origin) return stored;
    // Not each own version with a lower op is replaced: a page that crashed may have sent it.
    const isReplaced = (one) => this.#hidden.get(next)?.includes(one) || this.#replaced.has(one);
    return [...stored.filter((one) => !isReplaced(one)), next];
  }

  /** @internal @param {readonly (import('./drawing.js').Stroke | OwnStroke)[]} strokes @returns {Change[]} */
  _erasures(strokes) {
    const names = [...new Set(strokes.map((stroke) => this._nameOf(stroke)))];
    return names.filter((name) => this.#drawing.latest(name)).map((name) => ({ name })); // others may have erased them
  }

  /**
   * @internal Makes changes, as a step of undo.
   * @param {Change[]} changes
   * @param {StepOptions} [options]
   * @param {import('./number_ranges.js').Removes} [removes] Further numbers to remove.
   * @returns {number[]} The ops of the new versions.
   */
  _change(changes, options = {}, removes = {}) {
    checkOptions(options, 'sameStep');
    if (!options.sameStep) this.#steps.end(); // also if nothing changes, as in the first move of a drag that snaps to a grid
    if (!changes.length) return [];
    const { step, ops } = this.#apply(changes, removes);
    this.#steps.add(step);
    this.#stepped();
    return ops;
  }

  /** @internal Makes changes that undo() does not know. @param {Change[]} changes */
  _write(changes) {
    this.#publish(changes, {});
    this.#inAll((editor) => editor.#report());
  }

  // ---- steps ----------------------------------------------------------------------------------------------------------

  #revert(steps) {
    if (this.#batches.length) throw new TypeError('undo() and redo() cannot be part of a batch');
    const changeTo = (name, state) =>
      hasId(name) ? this.#shapes.change(name, state) : [{ name, data: state?.fields.data }];
    const apply = (wanted) => this.#apply([...wanted].flatMap(([name, state]) => changeTo(name, state))).step;
    const isDone = this.#steps.revert(steps, (name) => this.#stateOf(name), apply);
    this.#stepped();
    return isDone;
  }

  #stepped() {
    this.#inAll((editor) => editor.#report());
    this.emit('steps');
  }

  /** A stroke is a shape with one field. @returns {import('./shapes.js').State | undefined} */
  #stateOf(name, dataOf = ({ data }) => data) {
    if (hasId(name)) return this.#shapes.get(name);
    const stroke = this.#drawing.latest(name);
    if (!stroke) return undefined;
    const { client, op } = stroke;
    const stamp = this.#isOwn(stroke) ? (this.#firstOps.get(op) ?? op) : `${client} ${op}`;
    return { fields: { data: dataOf(stroke) }, stamps: new Map([['data', stamp]]) };
  }

  /** @param {Change[]} changes @returns {{step: import('./undo_steps.js').Step, ops: number[]}} */
  #apply(changes, removes = {}) {
    const before = changes.map(({ name }) => name && this.#stateOf(name, this.#restore));
    const strokes = this.#publish(changes, removes);
    const step = new Map();
    for (const [i, change] of changes.entries()) {
      const name = change.name ?? this._nameOf(strokes.get(change));
      step.set(name, { before: before[i], after: this.#stateOf(name) });
    }
    return { step, ops: [...strokes.values()].map(({ op }) => op) };
  }

  /**
   * A version removes those that it replaces, so no shape is ever missing. Erasures follow in removals without data.
   *
   * @param {Change[]} changes
   * @param {import('./number_ranges.js').Removes} removes
   * @returns {Map<Change, OwnStroke>} The new versions.
   */
  #publish(changes, removes) {
    const { _outbox: outbox, dataBytesMax } = this.client;
    const drawn = changes.filter(({ name, data }) => !name || data !== undefined);
    const isStep = changes.length > 1 && drawn.length > 0 && drawn.every(({ name }) => name && hasId(name));
    for (const { data } of drawn)
      if (!checkSize('data', data, dataBytesMax - (isStep ? STEP_BYTES : 0)))
        throw new InkmeshError('bad_message', 'no JSON');
    // Without a connection, the client may get another name before the stroke is sent. So the shape has a name of its own.
    const isNamed = this.client.state.node && !this.client._owner.isGuess;
    const ms = drawn.every(({ isMoving }) => isMoving) && dragMs(drawn.length);
    const notBefore = ms && ms * Math.ceil(this.client._clock.now() / ms);
    const old = [];
    const contents = [];
    const erased = new Map();
    for (const { name, data, version } of changes) {
      const isErased = name && data === undefined;
      const latest = this.#drawing.latest(name);
      const numbers = /** @type {import('./number_ranges.js').Removes} */ ({});
      // A node may delay an erasure, and store the version that brings the shape back, and also the next erasure.
      if (!latest || isErased) addNumbers(numbers, this.#erased.get(name));
      let replaced; // the op of the last version that has no acknowledgement
      for (const stroke of latest ? new Set([...this.#drawing.versions(name), latest]) : []) {
        const { origin, seq } = stroke.ack ?? stroke;
        if (origin && (isErased || !this.#hidden.get(latest)?.includes(stroke)))
          addNumbers(numbers, { [origin]: [[seq, seq]] });
        if (!this.#isOwn(stroke)) continue;
        old.push((replaced = stroke.op));
        if (isErased) addNumbers(numbers, outbox.erase(stroke.op));
      }
      if (isErased) {
        addNumbers(removes, numbers);
        erased.set(name, numbers);
        continue;
      }
      const [part, ...surplus] = splitRemoves(numbers);
      for (const more of surplus) addNumbers(removes, more);
      let shape = name?.endsWith(VERSION) && name;
      if (version) shape = shapeOf({ client: this.client.client, ...version });
      else if (!isNamed && (!name || hasId(name))) shape = newShape();
      contents.push({ data, removes: shape ? { ...part, [shape]: [[1, 1]] } : part, replaced, notBefore });
    }
    const removals = splitRemoves(removes).map((part) => ({ removes: part }));
    const step = [outbox.nextOp, contents.length + removals.length];
    if (isStep) for (const content of contents) content.data = { ...content.data, step };
    const added = outbox.add(this.channel, [...contents, ...removals], isStep);
    outbox.addWithdrawals();
    this.#inAll((editor) => {
      for (const op of old) editor.#endWaiting(op);
      for (const [name, numbers] of erased) editor.#erased.set(name, numbers);
      editor.#addToDrawing(removals);
      for (const [i, { data, removes }] of contents.entries()) {
        const stroke = { data, removes, op: added[i].op };
        editor.#keepWaiting(stroke);
        editor.#hidden.set(stroke, editor.#drawing.versions(editor._nameOf(stroke)));
      }
      editor.#shapes.refresh(editor.#drawing._touched);
    });
    return new Map(drawn.map((change, i) => [change, this.#waiting.get(added[i].op)]));
  }

  /** Runs a function for this Editor, and then for the client's other Editors of the channel. @param {(editor: Editor) => void} change */
  #inAll(change) {
    change(this);
    this.client.emit('_edited', this, change);
  }

  #keepWaiting(stroke) {
    this.#prepare(stroke);
    this.#waiting.set(stroke.op, stroke);
    this.#replaced.add(stroke.removes);
    this.#waitingList = undefined;
    this.#names.delete(stroke);
    this.#names.set(stroke, this._nameOf(stroke));
    this.#changed(this.#drawing.setNext(this._nameOf(stroke), stroke));
  }

  /** The stroke with this op does not wait any more. */
  #endWaiting(op) {
    const stroke = this.#waiting.get(op);
    if (!stroke) return;
    this.#waiting.delete(op);
    this.#waitingList = undefined;
    this.#numbered.delete(stroke);
    const name = this._nameOf(stroke);
    this.#changed(this.#drawing.latest(name) === stroke ? this.#drawing.setNext(name) : this.#drawing._size);
  }

  #addToDrawing(strokes) {
    for (const stroke of this.#next ? strokes : []) this.#next.strokes.push(stroke);
    this.#changed(this.#drawing.add(strokes));
  }

  #changed(same) {
    this.#same = Math.min(this.#same, same);
  }

  #report() {
    const same = this.#same;
    this.#same = Infinity;
    this.#shapes.refresh(this.#drawing._touched);
    if (!this.#waiting.size) [this.#replaced, this.#isAhead] = [new NumberRanges(), false];
    if (this.#erased.size && !this.client._outbox.has(this.channel)) this.#erased.clear();
    const changed = this.#shapes.takeChanged();
    if (changed.size) this.emit('shapes', changed);
    if (same < Infinity) this.emit('changed', Math.min(same, this.#drawing._size));
  }

  #isOwn(stroke) {
    return stroke && (stroke.client ?? this.client.client) === this.client.client;
  }

  // ---- messages from nodes ----------------------------------------------------------------------------------------------

  #arrived(strokes) {
    const drawn = strokes.filter((stroke) => 'data' in stroke);
    for (const stroke of drawn) {
      this.#prepare(stroke);
      const own = stroke.client === this.client.client && this.#waiting.get(stroke.op);
      if (!own) continue;
      this.#endWaiting(own.op);
      // The client may have had another name when it drew.
      this.#steps.rename(this._nameOf(own), this._nameOf(stroke));
      this.#names.set(own, this._nameOf(stroke));
    }
    // Own strokes whose number has arrived within a gap do not follow.
    for (const { op, ack } of this.#numbered) if (this.#isPast(ack)) this.#endWaiting(op);
    this.#addToDrawing(strokes);
    // Own strokes that were erased or replaced before their number was known. The client removes them.
    const undone = drawn.filter((stroke) => this.#isOwn(stroke) && this.client._outbox.isCancelled(stroke.op));
    if (undone.length) this.#removeAhead(undone);
    this.#report();
    this.emit('arrived', drawn);
  }

  /** @param {import('./outbox_entry.js').Entry} publish */
  #acked({ op, data, removes, cancelled }, { origin, seq, removed }) {
    // The client removes a stroke that is cancelled or replaced.
    if (cancelled && !removed) this.#removeAhead([{ origin, seq, op, data, removes }]);
    const stroke = this.#waiting.get(op);
    // Until now, a version has only hidden what it replaces.
    if (removes && (stroke || cancelled || this.#next)) this.#addToDrawing([{ removes }]);
    // Its stroke may have arrived while another person used the client.
    if (removed || this.#isPast({ origin, seq })) this.#endWaiting(op);
    else if (stroke) this.#numbered.add(Object.assign(stroke, { ack: { origin, seq } }));
    this.#report();
  }

  #removeAhead(strokes) {
    this.#isAhead = true;
    for (const stroke of strokes) {
      const name = this._nameOf(stroke);
      if (!this.#erased.has(name)) this.#erased.set(name, {});
      addNumbers(this.#erased.get(name), numberOf(stroke));
    }
    this.#addToDrawing(strokes.map((stroke) => ({ removes: numberOf(stroke) })));
  }

  #isPast({ origin, seq }) {
    return this.subscription._cursor?.[origin] >= seq && !this.#incoming.isLoading;
  }

  /** @param {import('./outbox_entry.js').Entry & {_newOp?: number}} publish */
  #refused(publish, error) {
    const { op, data, removes, replace, cancelled } = publish;
    const stroke = this.#waiting.get(op);
    this.#endWaiting(op);
    if (error.code === 'op_reused') {
      // The op stands for another stroke, so this one was not stored. The first Editor that hears of it publishes it with a new op.
      if (data === undefined || !cancelled)
        publish._newOp ??= this.client._outbox.add(this.channel, [{ data, removes, replace }])[0].op;
      if (data !== undefined && !cancelled) {
        const name = stroke && this._nameOf(stroke);
        const again = Object.assign(stroke ?? { data, removes }, { op: publish._newOp });
        this.#keepWaiting(again);
        this.#firstOps.set(again.op, this.#firstOps.get(op) ?? op);
        this.#steps.rename(name, this._nameOf(again));
      }
    } else {
      // Brings back what was erased only here. A version has merely hidden those predecessors that had their acks.
      const hasErased = this.#isAhead || (removes && !(stroke && shapeIn(removes)));
      if (hasErased && error.code !== 'deleted') this.#restart();
      this.emit('refused', error);
    }
    this.#report();
  }

  /** The application has withdrawn a publish. No ack follows if it was never sent. */
  #cancelled(op) {
    if (this.#waiting.get(op).removes) this.#restart();
    this.#endWaiting(op);
    this.#report();
  }

  /** The client has other publishes now. @param {boolean} isOther Because it has another person, who must not undo the last one's steps. */
  #switched(isOther, hasParked) {
    const ops = new Set(this.#unacknowledged.map(({ op }) => op));
    for (const { op, ack } of this.waiting) if (isOther || !(ack || ops.has(op))) this.#endWaiting(op);
    if (isOther) {
      this.#steps = new UndoSteps();
      this.#erased.clear();
      this.emit('steps');
    }
    this.#showUnacknowledged();
    if (hasParked) this.#restart();
    this.#report();
  }

  /** Brings back what was erased or replaced only here. The present drawing stays on the screen until all strokes have arrived again. */
  #restart() {
    this.#beginNext();
    this.subscription.restart();
  }

  #reset() {
    this.#beginNext();
    this.#showNext();
  }

  #beginNext() {
    this.#next = { strokes: [], numbered: [...this.#numbered] };
  }

  #showNext() {
    const { strokes, numbered } = this.#next;
    this.#next = undefined;
    this.#drawing.clear();
    // They arrive again, unless the cluster has lost them.
    for (const { op } of numbered) this.#endWaiting(op);
    this.#addToDrawing(strokes);
    this.#removeUnacknowledged();
    this.#same = 0;
    this.#report();
  }

  #deleted() {
    for (const { op } of this.waiting) this.#endWaiting(op);
    this.#steps = new UndoSteps();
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
      if (cancelled || data === undefined || this.#waiting.has(op)) continue;
      const stroke = { op, data, removes };
      // A version can arrive, and be replaced by somebody else, while it waits for its ack. The next one then does not name it.
      const other = this.#drawing.latest(this._nameOf(stroke));
      if (other && !other.origin) {
        if (other.op > op) continue;
        this.#endWaiting(other.op);
      }
      this.#keepWaiting(stroke);
    }
    this.#removeUnacknowledged();
  }

  #removeUnacknowledged() {
    // A version hides its predecessors only while it waits, so they are back at once if it is parked.
    const removals = this.#unacknowledged.filter(({ op }) => !shapeIn(this.#waiting.get(op)?.removes));
    this.#isAhead ||= removals.some(({ removes, cancelled }) => cancelled && shapeIn(removes));
    this.#addToDrawing(removals.map(({ removes }) => ({ removes })));
  }
}
