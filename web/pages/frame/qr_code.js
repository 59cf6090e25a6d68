// QR codes. Pages load this file only when Share opens.
import { encode } from 'uqr';
import { svg } from '../common/dom.js';

const BYTES_MAX = 2_953; // of the largest QR code
const QUIET_ZONE = 4; // modules, as the standard demands

/**
 * @param {string} link
 * @returns {SVGElement | undefined} Black on white in every theme. Undefined if the link does not fit.
 */
export function qrCodeOf(link) {
  if (new TextEncoder().encode(link).length > BYTES_MAX) return undefined;
  const { data, size } = encode(link, { border: QUIET_ZONE, boostEcc: true });
  const squares = data.flatMap((row, y) => row.map((isDark, x) => (isDark ? `M${x} ${y}h1v1h-1z` : '')));
  const style =
    'height: auto; fill: #000; stroke: none; background: #fff; color-scheme: only light; forced-color-adjust: none';
  const attributes = { viewBox: `0 0 ${size} ${size}`, 'shape-rendering': 'crispEdges', 'aria-hidden': 'true' };
  const code = svg('svg', attributes, svg('path', { d: squares.join('') }));
  code.style.cssText = style;
  return code;
}
