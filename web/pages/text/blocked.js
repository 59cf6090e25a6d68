// Finds out whether a network blocks the WebSockets that a text needs. Browsers do not tell why a handshake fails.
import { httpUrl } from '../../packages/client/node_list.js';

const CHECK_MS = 2_500;
/** In a row. They span more than the provider's longest pause, so it has tried a node that was ready. */
const ANSWERS = 3;

/**
 * @param {import('@hocuspocus/provider').HocuspocusProvider} provider
 * @param {(isBlocked: boolean | undefined) => void} report Is called with undefined when nodes begin to answer over HTTP but not to the
 *     provider, with true when that has lasted, and with false when it ends.
 */
export function watchBlocked(provider, report) {
  const socket = provider.configuration.websocketProvider;
  let isHeard = false;
  let answers = 0;
  const verdict = () => (answers >= ANSWERS ? true : answers > 0 && undefined);
  const note = (/** @type {boolean} */ isReady) => {
    const before = verdict();
    answers = isReady && !isHeard ? answers + 1 : 0;
    if (verdict() !== before) report(verdict());
  };
  provider.on('message', () => {
    isHeard = true;
    note(false);
  });
  provider.on('close', () => (isHeard = false));
  setInterval(() => {
    if (isHeard || !socket.shouldConnect) return;
    const address = httpUrl(socket.configuration.url.replace(/\/yjs$/, '/ws'), 'readyz');
    fetch(address, { cache: 'no-store', signal: AbortSignal.timeout(CHECK_MS) }).then(
      ({ ok }) => note(ok),
      () => note(false),
    );
  }, CHECK_MS);
}
