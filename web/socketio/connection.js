import { randomBytes } from 'node:crypto';
import WebSocket from 'ws';
import { InkmeshClient } from '../client/inkmesh_client.js';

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
    if (isOffline) report(`no node answers, so events for other servers wait: ${reason}`);
  });
  client.on('unauthorized', (error) => report('the nodes refuse the option `token`', error));
  client.on('token_failed', (error) => report('the function `token` gave no valid token', error));
  client.on('error', ({ code, message }) => report(`a node reports ${code}: ${message}`));
  return { id, client };
}

/**
 * @param {string} name A client's name in presence. With tokens, nodes make it longer.
 * @returns {string | undefined} Its id, or undefined for another kind of client, such as `inkmesh tail`.
 */
export const idOf = (name) => /^socketio:([\w-]{8})/.exec(name)?.[1];
