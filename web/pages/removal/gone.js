// What is removed for good must not come back with another person's undo, nor from a page that was offline. So a stroke says what is gone:
// {"gone": ["id1", "id2"]}. It stays in the drawing, and names no content.

const LETTERS_MAX = 20_000; // of the names in a stroke, far below what it may have

/**
 * Keeps a permanent removal from ending the other versions of its strokes' shapes. A guest can give junk the version key of anybody's
 * shape, which would then be destroyed with the junk.
 *
 * @param {import('../../packages/client/number_ranges.js').Removes} removes
 * @returns {import('../../packages/client/number_ranges.js').Removes}
 */
export const onlyListed = (removes) => ({ ...removes, 'shapes~continue': [[1, 1]] });

/**
 * Tells all pages what was removed for good.
 *
 * @param {import('../../packages/client/inkmesh_client.js').InkmeshClient} client
 * @param {string} channel
 * @param {Iterable<string>} names What pages know the deleted things by.
 * @param {object} [more] Further members of the data.
 * @returns {Promise<unknown>} Settles when nodes have answered.
 */
export function publishGone(client, channel, names, more = {}) {
  return Promise.allSettled([...parts(names)].map((gone) => client.publish(channel, { ...more, gone }).acked));
}

function* parts(names) {
  let [part, letters] = [[], 0];
  for (const name of names) {
    if (part.length > 0 && letters + name.length > LETTERS_MAX) {
      yield part;
      [part, letters] = [[], 0];
    }
    part.push(name);
    letters += name.length;
  }
  if (part.length > 0) yield part;
}

/** The names in the data of a stroke. Anybody can write anything there. @returns {string[]} */
export function goneIn(data) {
  const names = data?.gone;
  return Array.isArray(names) ? names.filter((name) => typeof name === 'string') : [];
}
