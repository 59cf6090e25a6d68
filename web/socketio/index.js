// inkmesh-socketio: connects Socket.IO servers through an inkmesh cluster. docs/apps/socketio.md explains it.
//
//   adapter.js   one for each namespace: Socket.IO's calls as messages, and back
//   member.js    one for each server: routes messages, and owns the parts below
//   servers.js, requests.js   which other servers there are, and their answers
//   recovery.js  recent events and sessions, for connection state recovery
//   writer.js, reader.js      a process's messages as numbered strokes, and back, once and in order
//   expiry.js    removes old strokes
import { InkmeshAdapter } from './adapter.js';
import { Member } from './member.js';
import { settingsOf } from './settings.js';

export { Emitter } from './emitter.js';

/**
 * @typedef {object} Options
 * @property {string} [discover] The HTTP address of a node, such as "http://127.0.0.1:8081". The other nodes are learned from it.
 *     Either `discover` or `urls` is required.
 * @property {string[]} [urls] The addresses of several nodes, so that a process can start while one of them is down.
 * @property {boolean} [stay] Use only the first address. For clusters behind a load balancer.
 * @property {string | (() => string | undefined | Promise<string | undefined>)} [token] For clusters with `auth`. It needs the right
 *     `write` on the channel. A function is called again before its token expires.
 * @property {string} [channel] The channel of this application. "socket.io" by default.
 * @property {number} [requestsTimeout] How long to wait for the answers of other servers, in milliseconds. 5,000 by default.
 * @property {number} [retention] How long events stay on the nodes, in milliseconds. By default 5 minutes, or 3 minutes more than
 *     `maxDisconnectionDuration` if that is longer. All servers and emitters of a channel need the same value.
 * @property {(error: Error) => void} [onError] Gets errors that belong to no call. By default they are written to the console.
 */

/**
 * Makes the adapter for `io.adapter()`, or for the option `adapter` of a server. `io.close()` ends its connection.
 *
 * @param {Options} options
 * @returns {(namespace: import('socket.io').Namespace) => import('socket.io-adapter').Adapter}
 * @throws {Error} If an option is wrong.
 */
export function createAdapter(options) {
  settingsOf(options);
  /** @type {WeakMap<object, Member>} By Socket.IO server. */
  const members = new WeakMap();
  // Socket.IO calls it with `new`, which an arrow function does not allow.
  return function (namespace) {
    const { server } = namespace;
    let member = members.get(server);
    if (!member || member.isClosed) {
      const recovery = server._opts.connectionStateRecovery;
      member = new Member(settingsOf(options, recovery ? recovery.maxDisconnectionDuration : undefined));
      members.set(server, member);
    }
    return new InkmeshAdapter(namespace, member);
  };
}
