// Events that a back end publishes over HTTP, without this library.
import { createHash } from 'node:crypto';
import { RESERVED_EVENTS, encode, namespaceNamed } from './codec.js';

/**
 * Each event counts as the only one of its own sender, so a retry is dropped like any second copy.
 *
 * @param {{client?: string, op?: number, data?: any}} stroke Its data has `event`.
 * @returns {import('./writer.js').Part}
 * @throws {TypeError} If a field is unknown or wrong. A misspelled `rooms` must not send the event to everybody.
 */
export function postedPart({ client, op, data }) {
  const { event, args, namespace, rooms, except, ...others } = data;
  const [unknown] = Object.keys(others);
  const isRooms = (/** @type {unknown} */ list) =>
    Array.isArray(list) && list.every((room) => typeof room === 'string' || typeof room === 'number');
  const expect = (/** @type {boolean} */ holds, /** @type {string} */ text) => {
    if (!holds) throw new TypeError(`expected ${text}`);
  };
  expect(
    unknown === undefined,
    `event, args, namespace, rooms or except, found ${JSON.stringify(unknown?.slice(0, 40))}`,
  );
  expect(typeof event === 'string' && !RESERVED_EVENTS.has(event), '`event` to be a name that is not reserved');
  expect(Array.isArray(args ?? []), '`args` to be a list');
  expect(typeof (namespace ?? '') === 'string', '`namespace` to be a string');
  expect(rooms === undefined || (isRooms(rooms) && rooms.length > 0), '`rooms` to be a list with at least one name');
  expect(isRooms(except ?? []), '`except` to be a list of names');
  const nsp = namespaceNamed(namespace ?? '');
  const line = encode({
    type: 'event',
    nsp,
    rooms,
    except: except ?? undefined,
    data: [event, ...(args ?? [])],
    count: 1,
  });
  return {
    from: createHash('sha256').update(`${client} ${op}`).digest('base64url').slice(0, 8),
    n: 1,
    line: 0,
    text: `${line}\n`,
  };
}
