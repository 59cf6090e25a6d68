import { checkChannel } from '../client/errors.js';

/** How far the clocks of servers and nodes may differ. */
export const CLOCK_ERROR_MS = 60_000;
const RETENTION_MS = 300_000;
const TIMER_MS_MAX = 2 ** 31 - 1;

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
    channel = 'socket.io',
    requestsTimeout = 5_000,
    retention = Math.max(RETENTION_MS, (disconnectionMs ?? 0) + 3 * CLOCK_ERROR_MS),
    onError = (/** @type {Error} */ error) => console.error(error.message),
    ...others
  } = options ?? {};
  const [unknown] = Object.keys(others);
  if (unknown !== undefined) {
    const hint = ['key', 'channelPrefix', 'streamName'].includes(unknown) ? '. `channel` keeps applications apart' : '';
    throw new TypeError(`inkmesh-socketio: there is no option \`${unknown}\`${hint}`);
  }
  if (Array.isArray(discover))
    throw new TypeError('inkmesh-socketio: `discover` is one address, and `urls` takes several');
  if (!discover && !urls?.length) {
    throw new TypeError('inkmesh-socketio: give the address of a node, such as { discover: "http://127.0.0.1:8081" }');
  }
  if (typeof onError !== 'function') throw new TypeError('inkmesh-socketio: onError must be a function');
  const leastRetention = disconnectionMs === undefined ? 1_000 : disconnectionMs + 2 * CLOCK_ERROR_MS;
  return {
    connection: { discover, urls, stay, token },
    channel: checkChannel(channel),
    timeoutMs: checkDuration('requestsTimeout', requestsTimeout, 1),
    retentionMs: checkDuration('retention', retention, leastRetention),
    disconnectionMs,
    report(text, cause) {
      const reason = cause instanceof Error ? `: ${cause.message}` : '';
      try {
        onError(new Error(`inkmesh-socketio: ${text}${reason}`, { cause }));
      } catch (error) {
        // It becomes an uncaught exception, but only after the rest of the batch has been delivered.
        queueMicrotask(() => {
          throw error;
        });
      }
    },
  };
}

/** @param {string} name @param {number} ms @param {number} least */
function checkDuration(name, ms, least) {
  if (typeof ms === 'number' && ms >= least && ms <= TIMER_MS_MAX) return ms;
  throw new RangeError(`inkmesh-socketio: ${name} is ${ms}; expected ${least} to ${TIMER_MS_MAX} milliseconds`);
}
