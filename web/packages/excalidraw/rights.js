// Whether a person may draw, as far as a page can know it. Nodes decide.

/**
 * Whether a token allows drawing in a channel. True if it cannot be read: a node will say why.
 *
 * @param {string} token
 * @param {string} channel
 */
export function mayWrite(token, channel) {
  const { channels } = readClaims(token);
  return !channels || hasRight(channels, channel, ['write', 'admin']);
}

/**
 * The same for removing strokes permanently.
 *
 * @param {string | undefined} token
 * @param {string} channel
 */
export function mayAdminister(token, channel) {
  const { channels } = readClaims(token);
  return !channels || hasRight(channels, channel, ['admin']);
}

/**
 * The content of a token, for the page only: nodes check it.
 *
 * @param {string | undefined} token
 * @returns {{sub?: string, name?: string, color?: string, exp?: number, channels?: Record<string, string>,
 *     rooms?: Record<string, string>}}
 */
export function readClaims(token) {
  try {
    const base64 = token.split('.')[1].replaceAll('-', '+').replaceAll('_', '/');
    const bytes = Uint8Array.from(atob(base64), (character) => character.charCodeAt(0));
    return JSON.parse(new TextDecoder().decode(bytes)) ?? {};
  } catch {
    return {}; // there is none, or nodes will refuse it
  }
}

/**
 * Whether one of these rights is given for a channel.
 *
 * @param {Record<string, string>} channels The rights by channels, or by their beginning with `*` behind it.
 * @param {string} channel
 * @param {string[]} rights
 */
export function hasRight(channels, channel, rights) {
  return Object.entries(channels).some(([pattern, right]) => {
    const matches = pattern.endsWith('*') ? channel.startsWith(pattern.slice(0, -1)) : channel === pattern;
    return matches && rights.includes(right);
  });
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
