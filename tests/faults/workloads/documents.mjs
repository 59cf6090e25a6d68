// Two Yjs documents. People type into one with y-websocket, and must converge. A back end posts edits to the other, which has no client that
// could send a lost edit again.
import { latest } from '../../compat/released.mjs';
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

/** The texts of the first, the middle and the last version, with the counts of letters until then. Undefined unless all is complete. */
async function sampleHistory(host, room) {
  const { status, text } = await host.call(`/document-history/${room}`);
  const { complete, since, versions } = status === 200 ? JSON.parse(text) : {};
  if (!complete) return undefined;
  const samples = [];
  for (const index of versions.length === 0 ? [] : [0, versions.length >> 1, versions.length - 1]) {
    const answer = await host.call(`/document-history/${room}?at=${versions[index].ts}`);
    if (answer.status !== 200) return undefined;
    samples.push({ text: textOf(answer.bytes), letters: versions.slice(0, index + 1).reduce((sum, { added }) => sum + added, 0) });
  }
  return { since, samples };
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

  /** Each post adds a word. A repeated one can count twice, so a version has at most the letters that were counted. */
  async readHistory(host) {
    if (host.program === latest.program) return true; // the last release keeps none
    const before = await completeText(host, 'posted');
    const history = await sampleHistory(host, 'posted');
    const after = await completeText(host, 'posted');
    if (before === undefined || after === undefined || !history) return false;
    const { since, samples } = history;
    if (samples.length === 0) return since !== undefined || before === '';
    const isWithin = (text, later) => (text.match(/<\d+>/g) ?? []).every((one) => later.includes(one));
    const texts = [...samples.map(({ text }) => text), after];
    const grows = samples.every(({ text }, i) => isWithin(text, texts[i + 1]));
    const isCounted = since !== undefined || samples.every(({ text, letters }) => text && text.length <= letters);
    return grows && isCounted && isWithin(before, samples.at(-1).text);
  }

  async auditRestored(hosts) {
    await everywhere(hosts, 'the posted document is restored', (host) => this.read(host));
    await everywhere(hosts, 'its history is restored', (host) => this.readHistory(host));
  }

  async audit(hosts) {
    const count = this.#typed;
    await everywhere(hosts, 'the posted document is complete', (host) => this.read(host));
    await everywhere(hosts, 'its history leads up to it', (host) => this.readHistory(host));
    await everywhere(hosts, `people have the same ${count} typed words as the document`, async (host) =>
      agree([await completeText(host, 'typed'), ...this.people.map(({ text }) => text.toString())], count),
    );
  }
}
