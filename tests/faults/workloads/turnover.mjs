// Mixed load whose live data is bounded, so that whatever keeps growing in a node is a leak. Meetings create a drawing and a document,
// and delete both afterwards. One meeting lasts for the whole run, and its people erase as much as they add.
import { sleep } from '../../e2e/support/process.mjs';
import { Person } from '../../e2e/support/yjs_people.mjs';
import { RoamingClient } from '../clients.mjs';
import { eventually } from '../operator.mjs';
import { Workload } from './workload.mjs';

/** The drawing and the room that are never deleted. */
export const LASTING = 'lasting';
const MEETINGS = 5;
const MEETING_MS = [10_000, 120_000];
const PEOPLE = ['ann', 'bob'];
const EDIT_MS = 350;
const SHAPES_MAX = 30;
const LETTERS_MAX = 500;

export class Turnover extends Workload {
  /** The work so far. */
  counts = {
    strokes: 0,
    removals: 0,
    deletions: 0,
    document_edits: 0,
    connections: 0,
    reads: 0,
  };
  #meetings = 0;
  #isOver = false;

  start() {
    void this.every(0, () => this.#meet(LASTING, Infinity));
    for (let i = 0; i < MEETINGS; ++i) void this.every(100, () => this.#meetAndDelete(`meeting_${++this.#meetings}`));
    this.probe(2_000, async (host) => {
      const routes = [`/channels/${LASTING}/strokes`, `/documents/${LASTING}`, '/channels', '/metrics'];
      if ((await host.call(this.random.pick(routes))).status === 200) ++this.counts.reads;
    });
  }

  finish() {
    this.#isOver = true;
    return super.finish();
  }

  /** @param {string} name */
  async #meetAndDelete(name) {
    await this.#meet(name, Date.now() + this.random.spread(...MEETING_MS));
    for (const channel of [name, `yjs:${name}`]) {
      await this.send(this.checker.newWrite('deletions'), 'DELETE', `/channels/${channel}`);
      ++this.counts.deletions;
    }
  }

  /**
   * @param {string} name
   * @param {number} endMs
   */
  async #meet(name, endMs) {
    const continues = async () => {
      await sleep(EDIT_MS * this.random.between(0.5, 1.5));
      return Date.now() < endMs && !this.#isOver;
    };
    const drawing = PEOPLE.map((person) => this.#draw(name, person, continues));
    for (const { reason } of await Promise.allSettled([...drawing, this.#type(name, continues)]))
      if (reason) this.checker.violation(`${name}: ${reason.message}`);
  }

  /**
   * @param {string} channel
   * @param {string} person
   * @param {() => Promise<boolean>} continues
   */
  async #draw(channel, person, continues) {
    const { world, random, counts } = this;
    const client = new RoamingClient({
      world,
      random,
      name: `${person}_${channel}`,
      keepStrokes: false,
    });
    client.on('connected', () => ++counts.connections);
    void client.follow([channel]);
    const shapes = [];
    while (await continues()) {
      const points = Array.from({ length: random.spread(4, 400) }, () => random.whole(0, 999));
      client.signal(channel, points.slice(0, 2));
      shapes.push(await client.publish(channel, { points }));
      ++counts.strokes;
      if (shapes.length <= SHAPES_MAX) continue;
      const [{ origin, seq }] = shapes.splice(random.whole(0, SHAPES_MAX), 1);
      const keys = random.next() < 0.1 ? [origin, `${origin.split('~')[1]}~expunged`] : [origin];
      await client.publish(channel, undefined, Object.fromEntries(keys.map((key) => [key, [[seq, seq]]])));
      ++counts.removals;
    }
    await client.close();
    world.clients.splice(world.clients.indexOf(client), 1);
  }

  /**
   * Each person has a text of their own, because Yjs keeps a record of every change of author in a text, even after its deletion.
   * @param {string} room
   * @param {() => Promise<boolean>} continues
   */
  async #type(room, continues) {
    const { world, random, counts } = this;
    const params = {
      get token() {
        return world.access.token('write');
      },
    };
    const people = PEOPLE.map((name) => new Person({ nodes: world.entries }, 0, room, { name, params }));
    for (const { provider } of people) provider.on('sync', (isSynced) => (counts.connections += Number(isSynced)));
    while (await continues()) {
      const i = random.whole(0, PEOPLE.length - 1);
      const text = people[i].doc.getText(PEOPLE[i]);
      text.insert(text.length, `${++counts.document_edits} `);
      if (text.length > LETTERS_MAX) text.delete(0, LETTERS_MAX / 2);
      if (random.next() < 0.02) people[i].provider.ws?.terminate();
    }
    const texts = () => people.map(({ doc }) => PEOPLE.map((name) => doc.getText(name).toString()).join());
    await eventually('all people have the same document', () => new Set(texts()).size === 1);
    for (const person of people) person.leave();
  }
}
