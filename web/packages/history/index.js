/**
 * The history of a drawing: what it looked like at any time of the last days, and who has changed what.
 *
 *     const { timeline } = await readHistory(drawing.client, drawing.channel);
 *     const anHourAgo = (Date.now() - 3_600_000) * 1_000;
 *     drawing.draw(...timeline.lostSince(anHourAgo).map(({ data }) => data));
 */
export { readHistory } from './load.js';
export { Timeline } from './timeline.js';

/** @typedef {import('./timeline.js').Change} Change */
/** @typedef {import('./timeline.js').Stroke} Stroke */
