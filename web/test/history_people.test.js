// Who is who in the history and in "Make room", and in which colour.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { colorOf } from '../excalidraw/person_color.js';
import { personInWords } from '../history/person_label.js';
import { planRoom } from '../history/room.js';
import { PAUSE_US, arrivalOf, readSteps } from '../history/steps.js';
import { Timeline } from '../history/timeline.js';

const LEE = { client: 'hers', user: 'lee' };
const GUEST = { client: 'his' };
const BOB = { client: 'bobs', user: 'bob' };

/** @param {[person: object, data: unknown, ts?: number][]} list */
function timelineOf(list) {
  const timeline = new Timeline();
  const origin = 'ws1~aaaaaaaa';
  timeline.add(list.map(([person, data, ts], i) => ({ origin, seq: i + 1, op: i, ts: ts ?? i, ...person, data })));
  return timeline;
}

test('nobody passes as a user by her name, her id or her client', () => {
  const { changes } = timelineOf([
    [LEE, { by: 'Ms Lee' }],
    [GUEST, { by: 'Ms Lee', user: 'lee' }],
    [BOB, { by: 'Ms Lee' }],
    [{ client: LEE.client }, { by: 'lee' }],
    [LEE, {}],
  ]);
  assert.deepEqual(
    readSteps(changes).steps.map(({ person }) => personInWords(person, { signedIn: 'signed in' })),
    ['Ms Lee (signed in, lee)', 'Ms Lee', 'Ms Lee (signed in, bob)', 'lee', 'Ms Lee (signed in, lee)'],
  );
});

test('a guest gets no colour of a user, not by any name and not by asking for it', () => {
  const names = Array.from({ length: 200 }, (_, i) => `Ms Lee ${i}`);
  const ofUsers = new Set(names.map((name, i) => colorOf({ name, user: `u${i}` })));
  const asked = [...ofUsers].flatMap((color) => [{ color }, { color: color.toUpperCase() }]);
  for (const guest of [...names.map((name) => ({ name })), ...asked])
    assert.ok(!ofUsers.has(colorOf(guest).toLowerCase()), JSON.stringify(guest));
  assert.equal(colorOf({ name: 'Ann', user: 'ann', color: '#00aa55' }), '#00aa55');
});

test("a person's name leads to the start of his last sitting", () => {
  const { changes } = timelineOf([
    [GUEST, {}, 0],
    [LEE, {}, PAUSE_US],
    [GUEST, {}, PAUSE_US + 1],
    [LEE, {}, PAUSE_US + 2],
    [GUEST, {}, PAUSE_US + 3],
  ]);
  const { steps } = readSteps(changes);
  assert.deepEqual([arrivalOf(steps, steps[0].person.key), arrivalOf(steps, steps[1].person.key)], [2, 1]);
});

test('"Make room" tells a user from a guest of her name, and keeps the pens as they are', () => {
  const pens = (state) => ({ pens: state, gone: [] });
  const timeline = timelineOf([
    [LEE, { by: 'Ms Lee', long: 'x'.repeat(999) }],
    [LEE, pens('down')],
    [GUEST, { by: 'Ms Lee' }],
    [GUEST, pens('up')],
  ]);
  const plans = planRoom(timeline, new Map(), { unsaved: [], user: 'admin', now: 9 });
  const removedBy = ({ isMeant }) => timeline.at(Infinity).flatMap((stroke) => (isMeant(stroke) ? stroke.seq : []));
  assert.deepEqual(
    plans.filter(({ kind }) => kind === 'person').map((plan) => [plan.name, plan.user, removedBy(plan)]),
    [
      ['Ms Lee', 'lee', [1]],
      ['Ms Lee', undefined, [3, 4]],
    ],
  );
});
