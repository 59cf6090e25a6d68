// The events of the nodes since the page was opened, found by comparing each picture of the cluster with the last one.
import { listed } from './format.js';

const KEPT_MAX = 50;
const answers = ({ state }) => state === 'ready' || state === 'waits';

/**
 * @typedef {object} Happening
 * @property {number} at In ms since 1970.
 * @property {string} text
 * @property {'good' | 'bad'} tone
 */

export class Happenings {
  #last;
  #epochs = new Map();
  #links = new Map(); // whether they are up, as was told last
  #seenLinks;
  /** The latest first. @type {Happening[]} */
  list = [];

  /**
   * @param {import('./figures.js').Figures} figures
   * @param {number} at
   */
  note(figures, at) {
    const found = this.#last ? [...this.#ofNodes(figures), ...this.#ofLinks(figures)] : [];
    this.#last = figures;
    for (const { id, epoch } of figures.nodes) if (epoch) this.#epochs.set(id, epoch);
    this.list = [...found.map((one) => ({ at, ...one })), ...this.list].slice(0, KEPT_MAX);
  }

  *#ofNodes({ nodes }) {
    for (const node of nodes) {
      const before = this.#last.nodes.find(({ id }) => id === node.id);
      if (!before) continue;
      const epoch = this.#epochs.get(node.id);
      if (!epoch && before.state !== 'silent') continue; // the page is new
      if (answers(before) && !answers(node)) yield { tone: 'bad', text: `${node.id} does not answer any more` };
      if (answers(node) && epoch && node.epoch !== epoch) {
        yield { tone: 'good', text: `${node.id} was started again and catches up by itself` };
      } else if (!answers(before) && answers(node)) {
        yield { tone: 'good', text: `${node.id} answers again` };
      }
    }
  }

  /**
   * Nodes notice a separation one after the other, so changes are told once two pictures are the same. A node that lost all its
   * links is named once.
   */
  *#ofLinks({ nodes, links }) {
    const answering = new Set(nodes.filter(answers).map(({ id }) => id));
    const between = links.filter((link) => link.between.every((id) => answering.has(id)));
    const seen = JSON.stringify(between);
    const isSettled = seen === this.#seenLinks;
    this.#seenLinks = seen;
    if (!isSettled) return;
    const changed = between.filter((link) => this.#links.get(`${link.between}`) === !link.isUp);
    for (const link of between) this.#links.set(`${link.between}`, link.isUp);
    for (const isUp of [false, true]) {
      let left = changed.filter((link) => link.isUp === isUp);
      while (left.length) {
        const counts = left.flatMap(({ between: ends }) => ends);
        const node = counts.reduce((most, id) => (count(counts, id) > count(counts, most) ? id : most));
        const others = left
          .filter((link) => link.between.includes(node))
          .map(({ between: [a, b] }) => (a === node ? b : a));
        left = left.filter((link) => !link.between.includes(node));
        yield isUp
          ? { tone: 'good', text: `${node} reaches ${listed(others)} again: they exchange what they missed` }
          : { tone: 'bad', text: `${node} does not reach ${listed(others)}` };
      }
    }
  }
}

function count(list, wanted) {
  return list.filter((each) => each === wanted).length;
}
