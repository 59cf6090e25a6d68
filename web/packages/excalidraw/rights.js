// Whether a person may draw, as far as a page can know it. Nodes decide.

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
