// Two Yjs documents. People type into one with y-websocket, and must converge. A back end posts edits to the other, which has no client that
// could send a lost edit again.
import { Person, Y } from '../../e2e/support/yjs_people.mjs';
import { Workload, answerOf, everywhere } from './workload.mjs';

const word = (number) => `<${number}>`;

/** The update of a new client that types one word. */
export function updateWith(number) {
  const doc = new Y.Doc();
  doc.getText('text').insert(0, word(number));
  return Y.encodeStateAsUpdate(doc);
}

function textOf(update) {
  const doc = new Y.Doc();
  if (update.length > 0) Y.applyUpdate(doc, update);
  return doc.getText('text').toString();
}

/** Undefined unless the node has answered with a complete document. */
async function completeText(host, room) {
  const { status, headers, bytes } = await host.call(`/documents/${room}`);
  return status === 200 && headers['inkmesh-complete'] !== 'false' ? textOf(bytes) : undefined;
}

/** Whether all texts have the first `count` words once each, and in the same order. */
export function agree(texts, count) {
  const orders = texts.map((text) => (text?.match(/\d+/g) ?? []).filter((number) => Number(number) < count));
  return (
    orders[0].length === count &&
    new Set(orders[0]).size === count &&
    orders.every((order) => String(order) === String(orders[0]))
  );
}

export class Documents extends Workload {
  /** The write of each posted word. */
  posted = [];
  #typed = 0;

  start() {
    const { world } = this;
    // The provider reads both again for each connection.
    const cluster = {
      get nodes() {
        return world.entries;
      },
    };
    const params = world.settings.tokens
      ? {
          get token() {
            return world.access.token('write');
          },
        }
      : {};
    this.people = [0, 1].map((i) => new Person(cluster, i, 'typed', { params }));
    for (const person of this.people) {
      world.clients.push({ cut: () => person.provider.ws?.terminate(), end: () => person.leave() });
      void this.every(700, () => person.write(word(this.#typed++)));
    }
    void this.every(1_000, () => {
      const update = updateWith(this.posted.length);
      this.posted.push(this.checker.newWrite('document edits'));
      return this.send(this.posted.at(-1), 'POST', '/documents/posted', () => update);
    });
    this.probe(1_500, (host) => this.read(host));
  }

  /** Checks the posted document. Returns whether it was complete. */
  async read(host) {
    const asked = this.checker.tick();
    const text = await completeText(host, 'posted');
    if (text === undefined) return false;
    const missing = this.posted.findIndex((write, i) => this.checker.isDue(write, asked) && !text.includes(word(i)));
    if (missing >= 0)
      this.checker.violation(
        `the complete document at ${host.id} lacks the acknowledged edit ${missing} of ${this.posted.length}`,
      );
    return true;
  }

  async findSurvivors(host) {
    const { status, bytes } = await answerOf(host, '/documents/posted');
    const text = status === 200 ? textOf(bytes) : '';
    for (const [i, write] of this.posted.entries()) if (text.includes(word(i))) this.checker.survives(write);
  }

  auditRestored(hosts) {
    return everywhere(hosts, 'the posted document is restored', (host) => this.read(host));
  }

  async audit(hosts) {
    const count = this.#typed;
    await everywhere(hosts, 'the posted document is complete', (host) => this.read(host));
    await everywhere(hosts, `people have the same ${count} typed words as the document`, async (host) =>
      agree([await completeText(host, 'typed'), ...this.people.map(({ text }) => text.toString())], count),
    );
  }
}
