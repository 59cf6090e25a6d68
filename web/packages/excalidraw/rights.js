// Whether a person may draw, as far as a page can know it. Nodes decide.
import { _hasRight as hasRight } from 'inkmesh-client';

/**
 * Whether a token allows drawing in a channel. True if it cannot be read: a node will say why.
 *
 * @param {{channels?: Record<string, string>}} claims Of the token.
 * @param {string} channel
 */
export function mayWrite({ channels }, channel) {
  return !channels || hasRight(channels, channel, ['write', 'admin']);
}

/**
 * The same for removing strokes permanently.
 *
 * @param {{channels?: Record<string, string>}} claims
 * @param {string} channel
 */
export function mayAdminister({ channels }, channel) {
  return !channels || hasRight(channels, channel, ['admin']);
}

/**
 * Whether a cluster allows drawing without a token. A node checks that before it reads the stroke, and this request has none.
 *
 * @param {string} node The WebSocket address of a node.
 * @param {string} channel
 */
export async function mayWriteWithoutToken(node, channel) {
  const address = node.replace(/^ws/, 'http').replace(/\/ws$/, `/channels/${channel}/strokes`);
  try {
    const { status } = await fetch(address, { method: 'POST' });
    return status !== 401 && status !== 403;
  } catch {
    return true; // unknown: a node refuses the first stroke if it must
  }
}
