import { randomBytes } from 'node:crypto';
import WebSocket from 'ws';
import { InkmeshClient } from '../client/inkmesh_client.js';

const NEW_TOKEN_MS = 5_000; // a page rests for minutes after refusals, but a server cannot

/** Compression would cost more CPU time than it saves between servers. */
class PlainSocket extends WebSocket {
  /** @param {string} url @param {string[]} [protocols] */
  constructor(url, protocols) {
    super(url, protocols, { perMessageDeflate: false });
  }
}

/**
 * Connects to the cluster under a new name.
 *
 * @param {import('./settings.js').Settings} settings
 * @returns {{id: string, client: InkmeshClient}} `id` names this process in messages and offsets.
 */
export function connect({ connection, report }) {
  const id = randomBytes(6).toString('base64url');
  const client = new InkmeshClient({ ...connection, client: `socketio:${id}`, WebSocket: PlainSocket });
  client.on('offline', (isOffline, reason) => {
    // Without an answer, the client's advice is for browsers.
    const detail = reason?.startsWith('no answer') ? 'check the address, and that the node runs' : reason;
    if (isOffline) report(`no node answers at ${client.state.url}, so events for other servers wait: ${detail}`);
  });
  let refusedAt = -Infinity;
  client.on('unauthorized', (error) => {
    if (performance.now() > refusedAt + 2 * NEW_TOKEN_MS) report('the nodes refuse the option `token`', error);
    refusedAt = performance.now();
    if (typeof connection.token !== 'function') return;
    setTimeout(() => client.state.phase === 'refused' && client.connect(), NEW_TOKEN_MS).unref();
  });
  client.on('token_failed', (error) => report('the function `token` gave no valid token', error));
  client.on('error', ({ code, message }) => report(`a node reports ${code}: ${message}`));
  return { id, client };
}

/**
 * @param {string} name A client's name in presence. With tokens, nodes make it longer.
 * @returns {string | undefined} Its id, or undefined for another kind of client, such as `inkmesh tail`.
 */
export const idOf = (name) => /^socketio:([\w-]{8})/.exec(name)?.[1];
