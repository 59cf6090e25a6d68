import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Hand } from '../pages/pad/hand.js';
import { rounded } from '../pages/common/ink.js';
import { Pointers } from '../pages/pad/pointers.js';
import { View } from '../pages/pad/view.js';
import { FakeDrawing } from './support/fake_drawing.mjs';

/** A stage on which tests put pointers, and a keyboard. */
function createStage(tool = { eraser: false, color: '#000000', width: 4 }) {
  const classList = { toggle: () => {} };
  const stage = Object.assign(new EventTarget(), { setPointerCapture: () => {}, classList, matches: () => false });
  const window = new EventTarget();
  globalThis.addEventListener = (...listener) => window.addEventListener(...listener);
  Object.assign(globalThis, { innerWidth: 1000, innerHeight: 800 });
  const view = new View();
  const drawing = new FakeDrawing();
  new Pointers(stage, new Hand(drawing, view, () => tool), view, () => {});
  const down = new Set(); // touches
  const pressed = new Map(); // `buttons`, by pointer id
  /** Sends an event as browsers do: the first touch on the screen is the primary one. */
  const send = (type, pointerType, pointerId, x, more) => {
    const isPrimary = pointerType !== 'touch' || down.size === 0;
    if (type === 'pointerdown') pressed.set(pointerId, [1, 4][more?.button ?? 0] ?? 32);
    if (pointerType === 'touch' && type === 'pointerdown') down.add(pointerId);
    if (['pointerup', 'pointercancel'].includes(type)) for (const held of [down, pressed]) held.delete(pointerId);
    const buttons = pressed.get(pointerId) ?? 0;
    const place = { clientX: x, clientY: x, pressure: 0.5 };
    const event = { pointerType, pointerId, isPrimary, button: 0, buttons, ...place, ...more };
    stage.dispatchEvent(Object.assign(new Event(type), event));
  };
  const move = (pointerType, id, points) => {
    for (let i = 1; i <= points; ++i) send('pointermove', pointerType, id, 3 * i);
  };
  const press = (type, key) => {
    const event = Object.assign(new Event(type), { key });
    Object.defineProperty(event, 'target', { value: stage });
    window.dispatchEvent(event);
  };
  const drawn = () => drawing.calls.map(([, ...strokes]) => strokes.flatMap(({ p }) => p).length);
  return { send, move, press, view, drawing, drawn, down };
}

test('a stylus draws beside a hand that rests on the screen', () => {
  const { send, move, view, drawn } = createStage();
  const before = view.place;
  send('pointerdown', 'touch', 1, 0);
  move('touch', 1, 30); // the hand finds its place
  for (const stylus of [2, 3]) {
    send('pointerdown', 'pen', stylus, 0);
    move('pen', stylus, 5);
    send('pointerdown', 'touch', 9, 300); // more of the hand
    move('touch', 1, 3);
    move('touch', 9, 3);
    for (let i = 6; i <= 15; ++i) send('pointermove', 'pen', stylus, 3 * i);
    send('pointerup', 'touch', 9, 0);
    send('pointerup', 'pen', stylus, 0);
  }
  send('pointerup', 'touch', 1, 0);
  assert.deepEqual(drawn(), [16, 16]);
  assert.deepEqual(view.place, before);
});

test('random events of a stylus and a hand: each point of the stylus is stored once, and nothing of the hand', () => {
  let state = 11;
  const random = (n) => {
    state = (Math.imul(state, 1103515245) + 12345) & 0x7fffffff;
    return (state >> 8) % n;
  };
  let lines = 0;
  for (let round = 0; round < 1_000; ++round) {
    const { send, view, drawing, down } = createStage();
    const expected = [];
    let stylus = false;
    let seen = false;
    let x = 0;
    const draw = (type) => {
      x += 3;
      send(type, 'pen', 1, x);
      expected.push(rounded([...view.toBoard(x, x), 0.5]));
    };
    for (let step = 0; step < 60; ++step) {
      const touch = 2 + random(4);
      const kind = random(10);
      if (kind < 4 && stylus) draw('pointermove');
      else if (kind === 0) {
        send('pointermove', 'pen', 1, random(800)); // above the screen
        seen = true;
      } else if (kind === 4 && stylus) {
        send(['pointerup', 'pointercancel'][random(2)], 'pen', 1, x);
        stylus = false;
      } else if (kind === 5 && !stylus) {
        draw('pointerdown');
        [stylus, seen] = [true, true];
        ++lines;
      } else if (kind < 8 && down.has(touch)) send('pointermove', 'touch', touch, random(800));
      else if (kind === 8 && !down.has(touch)) send('pointerdown', 'touch', touch, random(800));
      // A finger that touches the screen before there is a stylus, and leaves it, has drawn on purpose.
      else if (kind === 9 && down.has(touch) && seen) {
        send(['pointerup', 'pointercancel'][random(2)], 'touch', touch, random(800));
      }
    }
    if (stylus) send('pointerup', 'pen', 1, x);
    const stored = drawing.calls.flatMap(([, ...strokes]) => strokes.flatMap(({ p }) => p));
    assert.deepEqual(stored, expected, `round ${round}`);
  }
  assert.ok(lines > 1_000, `${lines} lines`);
});

test('a line stays when the system takes the pointer away', () => {
  for (const pointerType of ['pen', 'touch', 'mouse']) {
    const { send, move, drawn } = createStage();
    send('pointerdown', pointerType, 1, 0);
    move(pointerType, 1, 200);
    send('pointercancel', pointerType, 1, 0);
    assert.deepEqual(drawn(), [201], pointerType);
  }
});

test('a finger that is taken away at once has drawn nothing', () => {
  const { send, move, drawn } = createStage();
  send('pointerdown', 'touch', 1, 0);
  move('touch', 1, 3);
  send('pointercancel', 'touch', 1, 0);
  send('pointerdown', 'touch', 2, 0);
  send('pointerup', 'touch', 2, 0);
  assert.deepEqual(drawn(), [1], 'the next one draws a dot');
});

test('two fingers move and zoom the board, and the place under them stays there', () => {
  const { send, view, drawn } = createStage();
  const [a, b] = [view.toBoard(100, 100), view.toBoard(300, 300)];
  send('pointerdown', 'touch', 1, 100);
  send('pointerdown', 'touch', 2, 300);
  send('pointermove', 'touch', 1, 50);
  send('pointermove', 'touch', 2, 550);
  assert.ok(Math.abs(view.scale - 2.5) < 1e-9);
  for (const [place, x] of [[a, 50], [b, 550]]) assert.ok(Math.abs(view.toWindow(place)[0] - x) < 1e-9); // prettier-ignore
  send('pointerup', 'touch', 1, 50);
  send('pointermove', 'touch', 2, 560);
  assert.ok(Math.abs(view.toWindow(b)[0] - 560) < 1e-9, 'the last finger still moves the board');
  send('pointerup', 'touch', 2, 560);
  assert.deepEqual(drawn(), []);
});

test('after the end of a touch was lost, the next finger draws', () => {
  const { send, move, drawn, down } = createStage();
  send('pointerdown', 'touch', 1, 0);
  send('pointerdown', 'touch', 2, 50);
  down.clear();
  send('pointerdown', 'touch', 3, 0);
  move('touch', 3, 20);
  send('pointerup', 'touch', 3, 0);
  assert.deepEqual(drawn(), [21]);
});

test('after a stylus was used, a finger moves the board', () => {
  const { send, move, view, drawn } = createStage();
  send('pointerdown', 'pen', 1, 0);
  send('pointerup', 'pen', 1, 0);
  send('pointerdown', 'touch', 2, 0);
  move('touch', 2, 2);
  send('pointerup', 'touch', 2, 0);
  assert.deepEqual(drawn(), [1]);
  assert.deepEqual(view.place, { x: -6, y: -6, scale: 1 });
});

test('the mouse moves the board with its middle button, while Space is held, and if nothing may be drawn', () => {
  const { send, press, view, drawn } = createStage();
  const drag = (more) => {
    send('pointerdown', 'mouse', 1, 0, more);
    send('pointermove', 'mouse', 1, 10);
    send('pointerup', 'mouse', 1, 10);
    return view.place.x;
  };
  assert.equal(drag({ button: 1 }), -10);
  press('keydown', ' ');
  assert.equal(drag(), -20);
  press('keyup', ' ');
  assert.deepEqual([drawn(), drag(), drawn()], [[], -20, [2]]);
  const locked = createStage(null);
  locked.send('pointerdown', 'mouse', 1, 0);
  locked.send('pointermove', 'mouse', 1, 10);
  assert.equal(locked.view.place.x, -10);
});

test('a line ends where the pointer was when its button was released elsewhere', () => {
  for (const pointerType of ['mouse', 'pen']) {
    const { send, move, drawn } = createStage();
    const hover = (x) => send('pointermove', pointerType, 1, x, { buttons: 0 });
    send('pointerdown', pointerType, 1, 0);
    move(pointerType, 1, 20);
    hover(500); // no `pointerup`: another window got it
    assert.deepEqual(drawn(), [21], pointerType);
    hover(700);
    send('pointerdown', pointerType, 1, 0);
    move(pointerType, 1, 5);
    send('pointerup', pointerType, 1, 0);
    assert.deepEqual(drawn(), [21, 6], `${pointerType}: the next line is whole`);
  }
});

test('relatives: the right button is still held, the capture is lost, or the board was being moved', () => {
  const right = createStage();
  right.send('pointerdown', 'mouse', 1, 0);
  right.move('mouse', 1, 20);
  right.send('pointermove', 'mouse', 1, 60, { button: 2, buttons: 3 });
  right.send('pointermove', 'mouse', 1, 300, { button: 0, buttons: 2 }); // the left button is up, so no `pointerup` comes
  right.send('pointermove', 'mouse', 1, 600, { buttons: 2 });
  assert.deepEqual(right.drawn(), [21]);

  const lost = createStage();
  lost.send('pointerdown', 'pen', 1, 0);
  lost.move('pen', 1, 20);
  lost.send('lostpointercapture', 'pen', 1, 0);
  lost.send('pointermove', 'pen', 1, 400);
  assert.deepEqual(lost.drawn(), [21]);

  const { send, view } = createStage();
  send('pointerdown', 'mouse', 1, 0, { button: 1, buttons: 4 });
  send('pointermove', 'mouse', 1, 30, { buttons: 4 });
  const { place } = view;
  send('pointermove', 'mouse', 1, 500, { buttons: 0 });
  assert.equal(view.place, place, 'the board does not follow the mouse');
});
