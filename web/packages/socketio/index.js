// inkmesh-socketio: connects Socket.IO servers through an inkmesh cluster. docs/apps/socketio.md explains it.
//
//   adapter.js   one for each namespace: Socket.IO's calls as messages, and back
//   member.js    one for each server: routes messages, and owns the parts below. shutdown.js continues after io.close()
//   exchange.js  the ways to other processes, also for an emitter
//     writer.js, intake.js, reader.js   durable messages as numbered strokes, and back, once and in order. expiry.js removes old ones
//     links.js, inbox.js                requests, answers and volatile events as addressed signals
//     presence.js, servers.js           which other servers there are
//   requests.js  waits for the answers of the other servers
//   recovery.js, sessions.js, offsets.js   connection state recovery
import { InkmeshAdapter } from './adapter.js';
import { Member } from './member.js';
import { settingsOf } from './settings.js';
import { extendClose } from './shutdown.js';

export { Emitter } from './emitter.js';

/**
 * @typedef {object} Options
 * @property {string} [discover] The HTTP address of a node, such as "http://127.0.0.1:8081". The other nodes are learned from it.
 *     Either `discover` or `urls` is required.
 * @property {string[]} [urls] The addresses of several nodes, so that a process can start while one of them is down.
 * @property {boolean} [stay] Use only the first address. For clusters behind a load balancer.
 * @property {string | (() => string | undefined | Promise<string | undefined>)} [token] For clusters with `auth`. It needs the right
 *     `admin` on the channel, to remove old events. A function is called again before its token expires.
 * @property {string} [channel] The channel of this application. "socket.io" by default.
 * @property {number} [requestsTimeout] How long to wait for other servers, in milliseconds. Then a request rejects, as with
 *     the Redis adapter. 5,000 by default.
 * @property {true} [strictRequests] Has no effect, because requests are always strict.
 * @property {number} [retention] How long events stay on the nodes, in milliseconds. By default 5 minutes, or 3 minutes more than
 *     `maxDisconnectionDuration` if that is longer. The longest among the servers of a channel counts.
 * @property {(error: Error) => void} [onError] Gets errors that belong to no call. By default they are written to the console.
 */

/**
 * `connecting` until the first connection, and `reconnecting` after its loss. Meanwhile events for other servers wait.
 *
 * @typedef {'connecting' | 'connected' | 'reconnecting' | 'closed'} State
 */

/**
 * @typedef {object} Readiness
 * @property {State} state Of the server that has got this adapter last.
 * @property {Promise<void>} ready Resolves when the first server with this adapter is connected, and the other servers know it. It never
 *     rejects, because the adapter keeps trying. `onError` gets the obstacles.
 */

/**
 * Makes the adapter for `io.adapter()`, or for the option `adapter` of a server. `io.close()` ends its connection.
 *
 * @param {Options} options
 * @returns {((namespace: import('socket.io').Namespace) => import('socket.io-adapter').Adapter) & Readonly<Readiness>}
 * @throws {Error} If an option is wrong.
 */
export function createAdapter(options) {
  settingsOf(options);
  /** @type {WeakMap<object, Member>} By Socket.IO server. */
  const members = new WeakMap();
  /** @type {Member | undefined} */
  let latest;
  /** @type {() => void} */
  let becomeReady;
  /** @type {Promise<void>} */
  const ready = new Promise((resolve) => (becomeReady = resolve));

  // Socket.IO calls it with `new`, which an arrow function does not allow.
  function adapter(/** @type {import('socket.io').Namespace} */ namespace) {
    const { server } = namespace;
    if (!members.has(server)) {
      const { connectionStateRecovery: recovery, parser } = server._opts;
      latest = new Member(settingsOf(options, recovery ? recovery.maxDisconnectionDuration : undefined), parser);
      members.set(server, latest);
      extendClose(server, latest.shutdown);
      void latest.ready.then(becomeReady);
    }
    return new InkmeshAdapter(namespace, members.get(server));
  }
  const state = { get: () => latest?.state ?? 'connecting' };
  return /** @type {typeof adapter & Readiness} */ (
    Object.defineProperties(adapter, { state, ready: { value: ready } })
  );
}
