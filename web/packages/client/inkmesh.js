/**
 * The client library of inkmesh, for browsers and for Node. docs/apps/javascript.md explains it.
 *
 * It keeps one connection to the cluster and changes nodes when one fails. Subscriptions receive each stroke once and in
 * order. Publishes are kept and repeated until a node acknowledges them.
 *
 *     const drawing = await open('drawing_abc123', { discover: 'http://127.0.0.1:8081' });
 *     drawing.on('shapes', () => repaint(drawing.shapes));
 *     drawing.setShape('milk', { title: 'Milk', x: 0 });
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

/** @typedef {import('./clock.js').Clock} Clock */
/** @typedef {import('./connection.js').Phase} Phase */
/** @template [T=any] @typedef {import('./drawing.js').Stroke<T>} Stroke */
/** @template [T=any] @typedef {import('./drawing.js').DrawnStroke<T>} DrawnStroke */
/** @typedef {import('./editor.js').DrawingCopy} DrawingCopy */
/** @template [T=any] @typedef {import('./editor.js').EditorEvents<T>} EditorEvents */
/** @template [T=any] @typedef {import('./editor.js').OwnStroke<T>} OwnStroke */
/** @typedef {import('./editor.js').StepOptions} StepOptions */
/** @typedef {import('./errors.js').Trouble} Trouble */
/** @typedef {import('./inkmesh_client.js').ClientEvents} ClientEvents */
/** @typedef {import('./inkmesh_client.js').ClientState} ClientState */
/** @typedef {import('./inkmesh_client.js').Publish} Publish */
/** @typedef {import('./node_list.js').NodeEntry} NodeEntry */
/** @typedef {import('./number_ranges.js').Ranges} Ranges */
/** @typedef {import('./number_ranges.js').Removes} Removes */
/** @typedef {import('./open.js').ConnectOptions} ConnectOptions */
/** @typedef {import('./open.js').OpenOptions} OpenOptions */
/** @typedef {import('./open.js').Outside} Outside */
/** @template [T=Record<string, any>] @typedef {import('./presence.js').PresentPerson<T>} PresentPerson */
/** @typedef {import('./saving.js').Saving} Saving */
/** @typedef {import('./storage.js').BrowserStorage} BrowserStorage */
/** @typedef {import('./storage.js').Copies} Copies */
/** @typedef {import('./storage.js').IndexedDbStorage} IndexedDbStorage */
/** @typedef {import('./storage.js').Storage} Storage */
/** @typedef {import('./subscription.js').Person} Person */
/** @typedef {import('./subscription.js').Subscription} Subscription */
/** @typedef {import('./subscription.js').SubscriptionEvents} SubscriptionEvents */
/** @typedef {import('./token.js').Token} Token */
/** @typedef {import('./token.js').TokenFunction} TokenFunction */
