// A person whose application works an Editor directly. The data of a stroke is `{id, n}`.
import { compareStrokes, shapeOf } from '../../../web/packages/client/drawing.js';
import { Broken } from './model.mjs';
import { Person } from './person.mjs';

export class EditorPerson extends Person {
  /** The shape and the change that a stroke's data stands for. */
  static read = (data) => data;
  /** The publish that removes a shape permanently. */
  static purgeOf = ([{ origin, seq }]) => ({ removes: { [origin]: [[seq, seq]], [`${origin.split('~')[1]}~expunged`]: [[seq, seq]] } });
  /** The data with which a back end replaces a stroke. */
  static replacement = ({ data }, n) => ({ id: data.id, n });

  /** Of the strokes of one shape, those that a reader paints. */
  static shown(strokes) {
    return [...new Map([...strokes].sort(compareStrokes).map((stroke) => [shapeOf(stroke), stroke])).values()];
  }

  /** By shape: the versions that have arrived since her last change. That change replaces them, also the hidden ones. */
  #arrived = new Map();

  /** What undo brings back gets a number of its own, so that no two strokes have the same data. */
  get openOptions() {
    return { restore: ({ data }) => ({ id: data.id, n: this.model.nextNumber() }) };
  }

  attach(editor) {
    editor.on('changed', () => { this.hasNews = true; });
    editor.on('arrived', (strokes) => {
      for (const { id, n } of strokes.map(this.#read)) this.#arrived.set(id, [...this.#arrived.get(id) ?? [], n]);
    });
  }

  #read = ({ data }) => this.constructor.read(data);

  get #strokes() {
    return [...this.editor.strokes, ...this.editor.waiting];
  }

  #byId() {
    return new Map(this.#strokes.map((stroke) => [this.#read(stroke).id, stroke]));
  }

  screen() {
    return this.#strokes.map(this.#read);
  }

  #record(id, kind, stroke, n) {
    const seen = stroke ? [this.#read(stroke).n, ...this.#arrived.get(id) ?? []] : [];
    if (stroke) this.#arrived.delete(id);
    return this.record(id, kind, seen, n);
  }

  draw(ids) {
    this.editor.draw(...ids.map((id) => ({ id, n: this.#record(id, 'version').n })));
  }

  move(ids, isLaterFrame) {
    const strokes = this.#byId();
    for (const [i, id] of ids.filter((one) => strokes.has(one)).entries()) {
      const { n } = this.#record(id, 'version', strokes.get(id));
      this.editor.replace(strokes.get(id), { id, n }, { sameStep: isLaterFrame || i > 0 });
    }
  }

  erase(selection) {
    const strokes = this.#byId();
    const ids = this.select(selection);
    for (const id of ids) this.#record(id, 'erasure', strokes.get(id));
    this.editor.erase(ids.map((id) => strokes.get(id)));
  }

  clear() {
    for (const [id, stroke] of this.#byId()) this.#record(id, 'erasure', stroke);
    this.editor.clear();
  }

  undo() {
    this.observe(() => this.editor.undo(), true);
  }

  redo() {
    this.observe(() => this.editor.redo(), true);
  }

  /** The Editor decides what an undo changes. The model takes that from the screen. Returns the changes. */
  observe(action, isUndo) {
    const before = this.#byId();
    action();
    const after = this.#byId();
    return [...new Set([...before.keys(), ...after.keys()])].flatMap((id) => {
      const n = after.has(id) ? this.#read(after.get(id)).n : undefined;
      if (this.model.changes.has(n)) return [];
      if (isUndo && !this.hasChanged(id)) throw new Broken('private', `${this.user} undoes another person's change of ${id} in ${this.page.name}`);
      return [this.#record(id, n ? 'version' : 'erasure', before.get(id), n)];
    });
  }
}
