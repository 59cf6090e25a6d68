// A person whose application has shapes with ids and fields. Each page counts up a field of its own, and all write `x`.
import { isDeepStrictEqual } from 'node:util';
import { EditorPerson } from './editor_person.mjs';
import { Broken } from './model.mjs';

/** After this time at the earliest, a reader may show the stored part of a step. */
const HOLD_MS = 5_000;

export class ShapePerson extends EditorPerson {
  static read = ({ $shape: id, n }) => ({ id, n });
  static replacement = ({ data }, n) => ({ ...data, n, step: undefined });

  /** Everybody has the same fields, and they include every change of a shape that nobody has erased or taken back. */
  static checkEnd(people, model) {
    const [first, ...others] = people;
    const other = others.find(({ editor }) => !isDeepStrictEqual([...editor.shapes], [...first.editor.shapes]));
    if (other) throw new Broken('agreement', `${first.page.name} and ${other.page.name} have different fields`);
    for (const { id, changes } of model.shapes.values()) {
      if (changes.some(({ kind, isUndo }) => kind !== 'version' || isUndo)) continue;
      const fields = first.editor.shape(id);
      const lost = changes.find(({ field, value, isStored, mayBeLost }) => field && (isStored || !mayBeLost) && !(fields?.[field] >= value));
      if (lost) throw new Broken('merged', `${id} is ${JSON.stringify(fields)}, without ${lost.user}'s version ${lost.n}`);
    }
  }

  #field = `page${this.model.nextNumber()}`;
  /** When the Editor has last read the drawing from its start. */
  #loadedAt = Infinity;
  /** What an application has that only listens to `shapes`. */
  #mirror;

  get openOptions() {
    return {};
  }

  attach(editor) {
    super.attach(editor);
    // The number that tells the model which change a stroke is. It is no field, so undo and merging do not see it.
    const { _outbox: outbox } = editor.client;
    const add = outbox.add.bind(outbox);
    outbox.add = (channel, contents, isStep) => {
      for (const { data } of contents) if (data) data.n ??= this.model.nextNumber();
      return add(channel, contents, isStep);
    };
    this.#mirror = new Map(editor.shapes);
    editor.on('shapes', (changed) => {
      for (const [id, fields] of changed) {
        if (fields) this.#mirror.set(id, fields);
        else this.#mirror.delete(id);
      }
    });
    editor.subscription.on('reset', () => { this.#loadedAt = Infinity; });
    editor.subscription.on('live', () => { this.#loadedAt = Math.min(this.#loadedAt, this.run.clock.now); });
  }

  look() {
    const view = super.look();
    const { shapes } = this.editor;
    const isSame = (id) => view.has(id) && shapes.get(id) === this.#mirror.get(id);
    if (shapes.size !== view.size || shapes.size !== this.#mirror.size || ![...shapes.keys()].every(isSame)) {
      throw new Broken('agreement', `the shapes, their events and the strokes differ in ${this.page.name}`);
    }
    const isRecent = ({ at }) => at > this.#loadedAt && at > this.run.clock.now - HOLD_MS;
    for (const step of new Set([...view.values()].filter(isRecent).map((change) => change.step))) {
      const isMissing = ({ shape, replaces }) => (view.has(shape.id) ? replaces & view.get(shape.id).bit : shape.changes.length === 1);
      const missing = step?.find(isMissing);
      if (missing) throw new Broken('half', `${this.page.name} shows a step without ${missing.user}'s ${missing.kind} ${missing.n}`);
    }
    return view;
  }

  observe(action, isUndo) {
    const before = this.editor.shapes;
    const step = super.observe(action, isUndo);
    for (const change of step) {
      const [old, now] = [before.get(change.shape.id), this.editor.shape(change.shape.id)];
      Object.assign(change, { step, isUndo, field: this.#field, value: now?.[this.#field] });
      const foreign = old && now && Object.keys(old).find((name) => name !== 'x' && name !== this.#field && old[name] !== now[name]);
      if (foreign) throw new Broken('private', `${this.page.name} changes the field ${foreign} of ${change.shape.id}`);
    }
    return step;
  }

  #each(ids, call, sameStep) {
    const value = this.model.nextNumber();
    const change = () => ids.forEach((id) => this.editor[call](id, call === 'deleteShape' ? {} : { x: value, [this.#field]: value }));
    this.observe(() => this.editor.batch(change, { sameStep }));
  }

  draw(ids) {
    this.#each(ids, 'setShape');
  }

  move(ids, isLaterFrame) {
    this.#each(ids, 'updateShape', isLaterFrame);
  }

  erase(selection) {
    this.#each(this.select(selection), 'deleteShape');
  }

  login(step) {
    if (step.user !== this.user) {
      this.#field = `page${this.model.nextNumber()}`;
      this.#loadedAt = Math.max(this.#loadedAt, this.run.clock.now); // the next person must not see the unsent part of a step
    }
    super.login(step);
  }
}
