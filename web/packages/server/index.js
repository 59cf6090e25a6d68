// inkmesh-client/server: the calls of a back end in Node. docs/apps/back_ends.md has the guide.
export { Client } from './client.js';
export { channelOfRoom } from './names.js';
export { CallError } from './nodes.js';
export { addChanges } from './rows.js';

/** @typedef {import('./client.js').Options} Options */
/** @typedef {import('./reads.js').Entry} Entry */
/** @typedef {import('./reads.js').History} History */
/** @typedef {import('./reads.js').Document} Document */
/** @template [T=any] @typedef {import('./shapes.js').Step<T>} Step */
/** @typedef {import('./reader.js').FollowOptions} FollowOptions */
/** @typedef {import('./rows.js').Change} Change */
/** @typedef {import('./rows.js').Row} Row */
/** @typedef {import('./rows.js').Store} Store */
/** @typedef {import('./rows.js').Transaction} Transaction */
/** @template T @typedef {import('./rows.js').Awaitable<T>} Awaitable */
/** @typedef {import('./client.js').Connection} Connection */
/** @typedef {import('./client.js').Rights} Rights */
/** @typedef {import('./reads.js').Stroke} Stroke */
/** @typedef {import('./client.js').Ack} Ack */
/** @typedef {import('./client.js').PublishOptions} PublishOptions */
/** @typedef {import('./reads.js').HistoryOptions} HistoryOptions */
/** @typedef {import('./reads.js').Pages} Pages */
