// Turns a seed into a list of steps. A step whose browser, tab or shapes do not exist does nothing, so every sublist can run, too.
import { Random } from '../../faults/random.mjs';

const APPS = ['ann', 'bob', 'cat'];
/** Those who borrow a browser. */
const GUESTS = ['dan', 'eve'];

/** The fields that shrinking may leave out. */
export const OPTIONAL = ['thenMs', 'http', 'lagMs', 'diskMs', 'named', 'asks', 'ms', 'tab', 'at', 'hand', 'frameMs', 'crash', 'silent', 'offline',
  'after', 'way'];

/** Three seeds in 200 have hundreds of shapes: as strokes, on a board, and with fields. */
const isLarge = (seed) => [10, 11, 12].includes(seed % 200);

/** @param {number} seed */
export function stepsOf(seed) {
  const random = new Random(Math.imul(seed, 0x9e3779b1));
  const isBoard = seed % 2 === 1;
  const apps = APPS.slice(0, random.weighted([[3, 1], [5, 2], [1, 3]]));
  const shapes = isLarge(seed) ? random.whole(100, 300) : random.size(1, 5);
  const steps = [];
  const add = (step) => steps.push(Object.fromEntries(Object.entries(step).filter(([, value]) => value)));
  const sometimes = (weight, share = 0.5) => (random.chance(share) ? weight : 0);
  const at = () => random.whole(0, 9);
  const some = () => ({ at: at(), count: random.chance(0.5) ? shapes : random.size(1, shapes) });
  const userOf = (app) => random.pick([app, app, ...GUESTS]);

  if (isBoard) add({ do: 'board' });
  else if (seed % 4 === 0) add({ do: 'shapes' });
  for (const app of apps) {
    add({
      do: 'start', app, seed: random.whole(1, 1e6), ms: random.size(2, 200), diskMs: random.size(1, 300), http: random.chance(0.2),
      lagMs: sometimes(random.size(10, 1_000), 0.2), named: random.chance(0.3), asks: random.chance(0.3), thenMs: sometimes(1_000, 0.7),
    });
  }
  add({ do: 'draw', app: apps[0], count: shapes, thenMs: sometimes(isLarge(seed) ? 5_000 : 1_000, 0.8) });

  // Each seed leaves out some kinds of steps, so that the others meet more often.
  const tabs = random.chance(0.3) ? 2 : 1;
  const changesUsers = random.chance(0.3);
  const kinds = [
    [2, () => ({ do: 'draw', count: random.size(1, 3) })],
    [6, () => ({ do: 'drag', ...some(), frames: random.size(1, 20), frameMs: random.pick([16, 50, 130]), hand: isBoard && random.chance(0.3) })],
    [sometimes(3, 0.7), () => ({ do: 'erase', at: at(), count: random.size(1, shapes) })],
    [sometimes(1, 0.3), () => ({ do: 'clear' })],
    [sometimes(4), () => ({ do: random.pick(['undo', 'undo', 'redo']) })],
    [sometimes(isBoard ? 2 : 0), () => ({ do: 'restore', at: at() })],
    [sometimes(1, 0.3), () => ({ do: 'purge', at: at() })],
    [sometimes(2, 0.3), () => ({ do: 'backEnd', app: undefined, tab: 0, at: at(), ms: random.size(1, 500) })],
    [sometimes(3), () => ({ do: 'cut', after: random.size(1, 4 * shapes + 10), way: random.pick(['up', 'down']), silent: random.chance(0.2), offline: random.chance(0.5) })],
    [sometimes(2), () => ({ do: 'cut', offline: true })],
    [2, () => ({ do: 'heal' })],
    [sometimes(1, 0.3), () => ({ do: 'stall', ms: random.size(100, 8_000) })],
    [sometimes(1, 0.4), () => ({ do: 'failOver' })],
    [sometimes(1, 0.1), () => ({ do: 'proxy' })],
    [sometimes(2), () => ({ do: 'limit', pattern: Array.from({ length: random.size(1, 12) }, () => random.pick(['x', '.'])).join('') })],
    [sometimes(3, 0.6) + tabs - 1, (app) => ({ do: 'load', crash: random.chance(0.4), user: changesUsers && random.chance(0.5) && userOf(app) })],
    [sometimes(1, 0.4), () => ({ do: 'close', crash: random.chance(0.4) })],
    [changesUsers ? 2 : 0, (app) => ({ do: 'login', user: userOf(app) })],
  ];
  const open = new Set(apps.map((app) => `${app} 0`));
  for (let left = isLarge(seed) ? random.whole(4, 8) : random.whole(5, 25); left > 0; --left) {
    const [app, tab] = [random.pick(apps), random.whole(0, tabs - 1)];
    const step = open.has(`${app} ${tab}`) ? random.weighted(kinds)(app) : { do: 'load', user: changesUsers && userOf(app) };
    if (step.do === 'close') open.delete(`${app} ${tab}`);
    else open.add(`${app} ${tab}`);
    add({ do: step.do, app, tab, ...step, thenMs: sometimes(random.size(5, 2_000), 0.8) });
  }
  return steps;
}
