import { Emitter } from '../../packages/client/emitter.js';
import { readInk } from '../../pages/common/ink.js';

/** A drawing without a client. `calls` has what was done to it, and `signals` what was sent. */
export class FakeDrawing extends Emitter {
  channel = 'drawing_test';
  subscription = new Emitter();
  strokes = [];
  waiting = [];
  calls = [];
  signals = [];
  client = { client: 'me', signal: (channel, data, key) => this.signals.push({ channel, data, key }) };

  /** Adds lines between two points, by their names. */
  add(lines) {
    for (const [name, p] of Object.entries(lines)) {
      this.strokes.push({ name, ink: readInk({ t: 'pen', c: '#000000', w: 4, p }) });
    }
    return this;
  }

  draw(...data) {
    this.calls.push(['draw', ...data]);
    this.strokes.push(...data.map((stroke) => ({ ink: readInk(stroke) })));
    return data.map((_, i) => this.calls.length * 10 + i);
  }

  erase(strokes, { sameStep }) {
    this.calls.push([sameStep ? 'erase too' : 'erase', ...strokes.map(({ name }) => name)]);
    this.strokes = this.strokes.filter((stroke) => !strokes.includes(stroke));
  }

  undo() {
    this.calls.push(['undo']);
  }
}
