import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Hand } from '../pages/pad/hand.js';
import { Live } from '../pages/pad/live.js';
import { View } from '../pages/pad/view.js';
import { FakeClock, settle } from './support/fake_clock.mjs';
import { FakeDrawing } from './support/fake_drawing.mjs';

const TOOL = { eraser: false, color: '#112233', width: 4 };

/** A tab that draws and a tab that watches. `loses` decides which signals are lost. */
function createPair(loses = () => false) {
  const clock = new FakeClock();
  const [here, there] = [new FakeDrawing(), new FakeDrawing()];
  const hand = new Hand(here, new View(), () => TOOL);
  const sender = new Live(here, hand, clock);
  const watcher = new Live(there, new Hand(there, new View(), () => TOOL), clock);
  const receive = (data) => there.subscription.emit('signal', { client: 'ann', data });
  here.client.signal = (channel, data, key) => {
    const signal = JSON.parse(JSON.stringify(data));
    here.signals.push({ ...signal, key });
    if (!loses(signal)) receive(signal);
  };
  const pass = (ms) => clock.advance(ms);
  /** The strokes of the drawing tab arrive at the watching one. */
  const arrive = () => there.emit('arrived', here.strokes.splice(0).map((stroke) => ({ ...stroke, client: 'ann' }))); // prettier-ignore
  return { hand, sender, watcher, pass, arrive, receive, signals: here.signals, there };
}

test('a line is visible elsewhere while it is drawn, and until its stroke is there', async () => {
  const { hand, watcher, pass, arrive } = createPair();
  hand.start([10, 10]);
  for (let i = 1; i <= 10; ++i) {
    await pass(10);
    hand.move([[10 + i * 5, 10]]); // prettier-ignore
  }
  await pass(40);
  const [line] = watcher.lines;
  assert.deepEqual([line.color, line.width, line.points], ['#112233', 4, hand.ink.points]);
  assert.deepEqual([...watcher.pointers], [['ann', [60, 10]]]);
  hand.end();
  await pass(40);
  assert.equal(watcher.lines.length, 1, 'it does not disappear in between');
  arrive();
  assert.deepEqual(watcher.lines, []);
});

test('a signal that is later than the stroke shows nothing', async () => {
  const late = [];
  const { hand, watcher, pass, arrive, receive } = createPair((signal) => late.push(signal));
  hand.start([0, 0]);
  await pass(40);
  hand.move([[9, 0]]); // prettier-ignore
  receive(late.shift());
  assert.equal(watcher.lines.length, 1);
  await pass(40);
  hand.end();
  arrive();
  for (const signal of late) receive(signal);
  assert.deepEqual(watcher.lines, []);
});

test('a cancelled line disappears', async () => {
  const { hand, watcher, pass } = createPair();
  hand.start([0, 0]);
  await pass(40);
  assert.equal(watcher.lines.length, 1);
  hand.cancel();
  assert.deepEqual(watcher.lines, []);
});

test('at most 31 signals a second, and none without a change', async () => {
  const { hand, sender, pass, signals } = createPair();
  hand.start([0, 0]);
  for (let i = 0; i < 1_000; ++i) {
    hand.move([[i, i % 7]]); // prettier-ignore
    sender.pointAt([i, i % 7]);
    await pass(1);
  }
  assert.ok(signals.length <= 31 && signals.length >= 25, `${signals.length} signals`);
  await pass(1_000);
  const { length } = signals;
  await pass(60_000);
  assert.equal(signals.length, length);
});

test('lines and pointers without signals disappear, and those of people who left', async () => {
  const { hand, sender, watcher, pass, there } = createPair();
  hand.start([0, 0]);
  await pass(40);
  await pass(5_000);
  assert.deepEqual([watcher.lines.length, watcher.pointers.size], [0, 1]);
  await pass(20_000);
  assert.equal(watcher.pointers.size, 0);
  hand.end();
  sender.pointAt([5, 6]);
  await pass(40);
  assert.deepEqual([...watcher.pointers], [['ann', [5, 6]]]);
  sender.pointAt(undefined);
  await pass(40);
  assert.equal(watcher.pointers.size, 0);
  sender.pointAt([5, 6]);
  await pass(40);
  there.subscription.emit('presence', [], { left: [{ client: 'ann' }] });
  assert.equal(watcher.pointers.size, 0);
});

test('invalid signals are ignored, and the memory for valid ones is limited', async () => {
  const { watcher, there } = createPair();
  const take = (client, data) => there.subscription.emit('signal', { client, data });
  const line = { from: [1, 1], c: '#000000', w: 1, p: [[1, 1]] }; // prettier-ignore
  const nonsense = [null, 1, 'x', [], {}, { at: 1 }, { at: ['a', {}] }, { at: [NaN, 1] }, { at: [1] }, { from: 1 }, { from: null }, { ...line, c: 'x' }, { ...line, p: {} }, { ...line, p: 7 }, { from: { toString: 1 }, p: [] }]; // prettier-ignore
  for (const data of nonsense) take('eve', data);
  await settle(); // an error of a listener would be thrown by now
  assert.deepEqual([watcher.lines, [...watcher.pointers]], [[], []]);
  const p = Array.from({ length: 200 }, (_, i) => [i, i]);
  for (let i = 0; i < 2_000; ++i) take('eve', { ...line, from: [i % 30, 0], p });
  assert.ok(watcher.lines.length <= 20 && watcher.lines.length > 10);
  for (const { points } of watcher.lines) assert.ok(points.length <= 10_000);
  for (let i = 0; i < 2_000; ++i) take(`eve${i}`, { at: [1, 1] });
  assert.ok(watcher.pointers.size <= 500);
});
