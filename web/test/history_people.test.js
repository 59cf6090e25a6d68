// Who is who in the history and in "Make room", and in which colour.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { cleanName } from '../pages/common/look.js';
import { colorOf, distinctColors } from '../packages/excalidraw/person_color.js';
import { personInWords } from '../pages/common/person_label.js';
import { planRoom } from '../pages/removal/room.js';
import { boutsOf, hasBegunBefore, readSteps } from '../pages/common/steps.js';
import { Timeline } from '../packages/history/timeline.js';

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

test('a bout ends with a pause, or where somebody turns to deleting, and not because others write', () => {
  /** Each word is a step: who, what he does, and at which second. */
  const boutsIn = (words) => {
    const changes = words.split(' ').map((word) => {
      const [, client, action, second] = /(.)([+-])(\d+)/.exec(word);
      const drawn = action === '+' ? { data: {} } : undefined;
      return { client, user: client, ts: second * 1e6, drawn, removed: drawn ? [] : [{}] };
    });
    return boutsOf(readSteps(changes).steps, 'user v');
  };
  assert.deepEqual(boutsIn('t+0 v+2 t+4 m+6 v-8 v-10'), [1, 4]);
  assert.deepEqual(boutsIn('t+0 v+2 t+4 m+6 v+8 v-10'), [1, 4]); // he unlocks first
  assert.deepEqual(boutsIn('t+0 v+2 m+30 v+60 m+62 v+64'), [1, 3]);
  assert.deepEqual(boutsIn('t+0 v+2 v-4 m+6 v-8 m+10 v+12 m+14 v-16'), [1]);
  const scribbles = Array.from({ length: 12 }, (_, i) => `m+${10 * i} v+${10 * i + 5}`);
  assert.deepEqual(boutsIn(scribbles.join(' ')), [1]);
  assert.deepEqual(boutsIn('t+0'), []);
});

test('a name that shows nothing is no name', () => {
  for (const by of ['\u3164\u200b', '\u2800 \u2800', '\ufe0f\u034f', '\u202e\uffa0\u115f', '\u{e0041}']) {
    assert.equal(cleanName(by), '');
    assert.equal(readSteps(timelineOf([[GUEST, { by }]]).changes).people[0].name, undefined);
  }
  for (const name of ['👩‍🏫', 'می‌نا', '李', '.']) assert.equal(cleanName(name), name);
});

test('"Make room" tells a user from a guest of her name', () => {
  const timeline = timelineOf([
    [LEE, { by: 'Ms Lee', long: 'x'.repeat(999) }],
    [GUEST, { by: 'Ms Lee' }],
  ]);
  const plans = planRoom(timeline, new Map(), { unsaved: [], user: 'admin', now: 9 });
  const removedBy = ({ isMeant }) => timeline.at(Infinity).flatMap((stroke) => (isMeant(stroke) ? stroke.seq : []));
  assert.deepEqual(
    plans.filter(({ kind }) => kind === 'person').map((plan) => [plan.name, plan.user, removedBy(plan)]),
    [
      ['Ms Lee', 'lee', [1]],
      ['Ms Lee', undefined, [2]],
    ],
  );
});

test('twelve people have twelve colours, and the first keeps his own', () => {
  for (let from = 0; from < 100; ++from) {
    const people = Array.from({ length: 30 }, (_, i) => ({
      name: `Pupil ${from + (i % 7)}`,
      ...(i % 4 === 1 && { user: `u${i}`, color: i % 8 === 1 ? '#00aa55' : undefined }),
    }));
    const colors = distinctColors(people);
    assert.deepEqual([colors[0], colors[1], new Set(colors.slice(0, 12)).size], [colorOf(people[0]), '#00aa55', 12]);
  }
});

test('a guest who names himself is one author, and no other names are merged', () => {
  const namesOf = (list, known) =>
    readSteps(timelineOf(list.map(([who, by], i) => [who, { by }, 2e6 * i])).changes, undefined, known)
      .steps.map(({ person }) => person.name)
      .join();
  const other = { client: 'other' };
  assert.equal(namesOf([[GUEST, 'Calm Fox'], [other, 'Calm Fox'], [GUEST, 'Tom']]), 'Tom,Calm Fox,Tom'); // prettier-ignore
  assert.equal(namesOf([[GUEST, 'Calm Fox']], new Map([[GUEST.client, 'Tom']])), 'Tom');
  const imported = ['Ann', 'Bob', 'Calm Fox', 'Jade Owl'];
  assert.equal(namesOf(imported.map((by) => [GUEST, by])), imported.join());
});

test('somebody has begun before a step if any earlier one is his, under any name and in any tab', () => {
  const list = [[LEE, 'Ms Lee'], [GUEST, 'Tom'], [BOB, 'Bob'], [GUEST, 'Ann'], [{ client: 'tab' }, 'Tom'], [LEE, 'Lee']]; // prettier-ignore
  const { steps } = readSteps(timelineOf(list.map(([who, by]) => [who, { by }])).changes);
  assert.deepEqual(
    steps.map((_, i) => hasBegunBefore(steps, i)),
    [false, false, false, true, true, true],
  );
});

test('a person without a name takes nobody’s colour', () => {
  for (let number = 0; number < 50; ++number) {
    const person = { name: `Guest ${number}` };
    const [nameless, named] = distinctColors([{}, person]);
    assert.equal(named, colorOf(person));
    assert.notEqual(nameless, named);
  }
});
