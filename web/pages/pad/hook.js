import { rounded, strokesOf } from '../common/ink.js';

const VIOLATIONS_MAX = 100;

/**
 * Installs `window.inkmesh`, for browser tests and for debugging. README.md describes it.
 *
 * @param {object} parts
 * @param {import('../../packages/client/inkmesh.js').Editor} parts.drawing
 * @param {import('./picture.js').Picture} parts.picture
 * @param {import('./live.js').Live} parts.live
 * @param {import('./view.js').View} parts.view
 */
export function installHook({ drawing, picture, live, view }) {
  const { channel, client, subscription } = drawing;
  const violations = [];
  client.on('violation', (violation) => violations.length < VIOLATIONS_MAX && violations.push(violation));
  window.inkmesh = {
    client,
    view,
    board: {
      strokes: () =>
        drawing.strokes.map(({ origin, seq, ts, client: author, op, ink }) => ({
          channel,
          origin,
          seq,
          ts,
          client: author,
          op,
          drawable: ink !== undefined,
        })),
      pixels: () => picture.pixels(1600, 1000),
      draw: (style, points) =>
        drawing.draw(...strokesOf({ color: '#1c1e26', width: 6, ...style, points: points.map(rounded) })),
      state: () => ({
        ...client.state,
        client: client.client,
        channel,
        subscription: subscription.state,
        complete: subscription.complete,
        cursor: subscription.cursor,
        strokes: drawing.strokes.length,
        notInDrawing: drawing.waiting.length,
        painted: picture.done,
        present: subscription.present,
        pointers: [...live.pointers].map(([client, at]) => ({ client, at })),
        lines: live.lines.length,
        nodes: client.nodes,
        violations,
      }),
    },
  };
}
