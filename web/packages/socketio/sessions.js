// Saves and restores the sessions of connection state recovery.
import { encode } from './codec.js';

const POLL_MS = 25; // while a recovery waits for events
const NEWER_SESSION_MS = 1_000; // a session that is here already waits no longer for a silent server, which could have a newer one

/** @typedef {import('./member.js').Member} Member */

/** @param {Member} member @param {string} nsp @param {string} pid @param {import('./recovery.js').StoredSession['state']} [state] */
export function saveSession(member, nsp, pid, state) {
  /** @type {import('./codec.js').Message} */
  const message = { type: 'session', nsp, data: member.log.nextSession(pid, state) };
  try {
    const line = encode(message, true);
    member.log.addSession(message, line);
    member.write(line);
  } catch (error) {
    member.settings.report('a session cannot be recovered, because its socket.data cannot be copied', error);
  }
}

/**
 * Waits for the latest session, and for the events that its client has had.
 *
 * @param {Member} member
 * @param {string} nsp
 * @param {string} pid
 * @param {import('./offsets.js').Position} position
 * @returns {Promise<import('./recovery.js').StoredSession | undefined>} Undefined if it cannot be recovered.
 */
export async function findSession(member, nsp, pid, position) {
  const { log, settings } = member;
  const began = performance.now();
  let isSynced = false; // all that the other servers had sent is here, unless they cannot be reached
  const synced = Promise.allSettled([member.read({ type: 'sync' })]).then(() => (isSynced = true));
  for (;;) {
    const session = log.session(nsp, pid);
    const waitedMs = performance.now() - began;
    const isLate = waitedMs > settings.timeoutMs;
    if (log.isComplete && !session && isSynced) return undefined;
    const isLatest = isSynced || isLate || waitedMs > NEWER_SESSION_MS;
    if (log.isComplete && session && isLatest && log.hasReached(position, session))
      return log.covers(position, pid) ? session : undefined;
    if (isLate || member.shutdown.isClosed) return undefined;
    const pause = new Promise((resolve) => setTimeout(resolve, POLL_MS));
    await (isSynced ? pause : Promise.race([synced, pause]));
  }
}
