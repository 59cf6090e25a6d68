/**
 * The client library of inkmesh, for browsers and for Node. docs/apps/javascript.md explains it.
 *
 * It keeps one connection to the cluster and changes nodes when one fails. Subscriptions receive each stroke once and in
 * order. Publishes are kept and repeated until a node acknowledges them.
 *
 *     const drawing = await open('drawing_abc123', { discover: 'http://127.0.0.1:8081' });
 *     drawing.on('changed', () => repaint([...drawing.strokes, ...drawing.waiting]));
 *     drawing.draw({ any: 'JSON' });
 *     drawing.undo();
 */
export { Drawing, compareStrokes } from './drawing.js';
export { InkmeshError } from './errors.js';
export { InkmeshClient } from './inkmesh_client.js';
export { Editor } from './editor.js';
export { openIdentity, randomClient } from './identity.js';
export { sendLeftovers } from './closed_tabs.js';
export { connect, open } from './open.js';
// For inkmesh-excalidraw.
export { mayAdminister as _mayAdminister, mayWrite as _mayWrite, readClaims as _readClaims } from './claims.js';
export { checkSize as _checkSize } from './errors.js';
export { mergeFields as _mergeFields, stampsOf as _stampsOf } from './shapes.js';
