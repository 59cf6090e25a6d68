// The calls that read and erase the history which nodes keep of a text.
import { callNodes } from '../../common/calls.js';

const PAGES_MAX = 10;
/** Behind a load balancer, a node of 1.0.0 may answer, which lacks these routes. */
const TRIES = 5;

export class HistoryCalls {
  #path;
  #credential;

  /** @param {string} room @param {import('../../common/credential.js').Credential} credential */
  constructor(room, credential) {
    this.#path = `document-history/${encodeURIComponent(room)}`;
    this.#credential = credential;
  }

  /** @returns {Promise<import('./steps.js').History & {complete: boolean}>} Of very many versions, the newest. */
  async list() {
    const read = async (/** @type {string} */ query) => (await this.#call('GET', query)).json();
    const [newest, recorded] = await Promise.all([read(''), read('?recorded=1')]);
    const pages = [newest];
    while (pages[0].more && pages.length < PAGES_MAX) pages.unshift(await read(`?before=${pages[0].versions[0].ts}`));
    const complete = [...pages, recorded].every((answer) => answer.complete);
    return {
      since: newest.since,
      versions: pages.flatMap(({ versions }) => versions),
      strokes: recorded.strokes,
      complete,
    };
  }

  /** The document at a time, as a Yjs update. @param {number} ts */
  async at(ts) {
    return new Uint8Array(await (await this.#call('GET', `?at=${ts}`)).arrayBuffer());
  }

  erase() {
    return this.#call('DELETE', '');
  }

  /** @param {string} method @param {string} query */
  async #call(method, query) {
    for (let tries = 1; ; ++tries) {
      try {
        return await callNodes(method, this.#path + query, { token: await this.#credential.strongest() });
      } catch (error) {
        if (error.status !== 404 || error.problem || tries === TRIES) throw error;
      }
    }
  }
}
