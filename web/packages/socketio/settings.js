import { checkChannel } from '../client/errors.js';
import { checkOptionName } from '../client/options.js';

/** How far the clocks of servers and nodes may differ. */
export const CLOCK_ERROR_MS = 60_000;
const RETENTION_MS = 300_000;
/** The longest delay that setTimeout() takes. */
export const TIMER_MS_MAX = 2 ** 31 - 1;
/** With these options the Redis adapters keep applications apart. Ignoring one would send its events to the clients of another. */
const PREFIXES = ['key', 'channelPrefix', 'streamName'];
const OPTIONS = 'discover urls stay token channel requestsTimeout strictRequests retention onError'.split(' ');
/** An application that comes from one of the Redis adapters may keep their options. */
const REDIS_OPTIONS = PREFIXES.concat(
  ['parser', 'publishOnSpecificResponseChannel', 'subscriptionMode', 'heartbeatInterval', 'heartbeatTimeout'],
  ['maxLen', 'readCount', 'sessionKeyPrefix', 'streamCount', 'blockTimeInMs', 'useShardedPubSub', 'onlyPlaintext'],
);
/** @type {Set<string>} */
const ignored = new Set();

/**
 * @typedef {object} Settings The options, checked and with their defaults.
 * @property {Pick<import('./index.js').Options, 'discover' | 'urls' | 'stay' | 'token'>} connection
 * @property {string} channel
 * @property {number} timeoutMs
 * @property {number} retentionMs
 * @property {number | undefined} disconnectionMs How long a session can be recovered. Undefined without recovery.
 * @property {(text: string, cause?: unknown) => void} report Tells the application of an error.
 */

/**
 * @param {import('./index.js').Options} options
 * @param {number} [disconnectionMs] The server's `maxDisconnectionDuration`, if it has connection state recovery.
 * @returns {Settings}
 */
export function settingsOf(options, disconnectionMs) {
  const {
    discover,
    urls,
    stay,
    token,
    channel,
    requestsTimeout,
    strictRequests = true,
    retention = Math.max(RETENTION_MS, (disconnectionMs ?? 0) + 3 * CLOCK_ERROR_MS),
    onError = (/** @type {Error} */ error) => console.error(error.message),
    ...others
  } = options ?? {};
  if (Array.isArray(discover))
    throw new TypeError('inkmesh-socketio: `discover` is one address, and `urls` takes several');
  if (!discover && !urls?.length) {
    throw new TypeError(
      'inkmesh-socketio: give the address of a node, or better of each, as in { urls: ["http://127.0.0.1:8081"] }',
    );
  }
  if (typeof onError !== 'function') throw new TypeError('inkmesh-socketio: onError must be a function');
  if (strictRequests !== true) {
    throw new TypeError(
      'inkmesh-socketio: requests always reject where they do with Redis. Remove `strictRequests`, and catch their errors',
    );
  }
  for (const [name, value] of Object.entries(others)) {
    if (PREFIXES.includes(name) && channel === undefined && value && value !== 'socket.io')
      throw new TypeError(`inkmesh-socketio: there is no option \`${name}\`. \`channel\` keeps applications apart`);
    if (value === undefined || ignored.has(name)) continue;
    if (REDIS_OPTIONS.includes(name)) {
      ignored.add(name);
      process.emitWarning(`inkmesh-socketio: \`${name}\` is an option for Redis, so it is ignored`);
    } else {
      checkOptionName(name, OPTIONS);
    }
  }
  const leastRetention = disconnectionMs === undefined ? 1_000 : disconnectionMs + 2 * CLOCK_ERROR_MS;
  return {
    connection: { discover, urls, stay, token },
    channel: checkChannel(channel === undefined ? 'socket.io' : channel),
    timeoutMs: checkDuration('requestsTimeout', requestsTimeout || 5_000, 1),
    retentionMs: checkDuration('retention', retention, leastRetention),
    disconnectionMs,
    report(text, cause) {
      const reason = cause instanceof Error ? `: ${cause.message}` : '';
      const error = new Error(`inkmesh-socketio: ${text}${reason}`, { cause });
      // A failure of the cluster must not end the process, even if the application's function throws or rejects.
      new Promise((resolve) => resolve(onError(error))).catch((thrown) =>
        console.error(`${error.message}. \`onError\` has failed on this:`, thrown),
      );
    },
  };
}

/** @param {string} name @param {number | string} given An environment variable is a string. @param {number} least */
function checkDuration(name, given, least) {
  const ms = typeof given === 'string' ? Number(given) : given;
  if (typeof ms === 'number' && ms >= least && ms <= TIMER_MS_MAX) return ms;
  throw new RangeError(`inkmesh-socketio: ${name} is ${given}; expected ${least} to ${TIMER_MS_MAX} milliseconds`);
}
