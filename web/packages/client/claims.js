/**
 * The content of a token, for the page only: nodes check it.
 *
 * @param {string | undefined} token
 * @returns {{sub?: string, name?: string, color?: string, exp?: number, iat?: number, jti?: string, inkmesh_by?: string,
 *     channels?: Record<string, string>, rooms?: Record<string, string>}}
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
