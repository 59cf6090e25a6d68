// People who write texts together, with the clients of Yjs from npm. Prints the same line of JSON as bench_load.
//
//   node documents.mjs --url ws://127.0.0.1:8081 --pid ws1=4711 --texts 30 --people 3 --rate 5
//
// A delivery is a letter that another person has got. Its latency counts from the moment when it was typed.
import { setImmediate as takeTurns } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { sleep, until } from '../../tests/e2e/support/process.mjs';
import { HocuspocusPerson, Person, sameText } from '../../tests/e2e/support/yjs_people.mjs';
import { moment, usage } from './usage.mjs';

const OPEN_MS = 30_000;
const LAST_LETTERS_MS = 5_000;
/** In cores. Above it, this program may be the bottleneck. */
const BUSY_MAX = 0.8;

const { values: options } = parseArgs({
  options: {
    url: { type: 'string', multiple: true, default: [] }, // the nodes
    pid: { type: 'string', multiple: true, default: [] }, // label=PID of the servers
    client: { type: 'string', default: 'y-websocket' }, // or hocuspocus
    texts: { type: 'string', default: '30' },
    people: { type: 'string', default: '3' }, // at each text, each at another node
    rate: { type: 'string', default: '5' }, // letters a second of each person
    settle: { type: 'string', default: '1' }, // seconds before the first letter
    warm: { type: 'string', default: '1' }, // seconds of writing before the measured window
    seconds: { type: 'string', default: '5' }, // length of the measured window
    prefix: { type: 'string', default: 'bench' }, // of the rooms' names
  },
});
const [texts, peopleEach, rate] = [options.texts, options.people, options.rate].map(Number);
const [settleMs, warmMs, measuredMs] = [options.settle, options.warm, options.seconds].map((text) => Number(text) * 1000);

const cluster = { nodes: options.url.map((url) => ({ http: url.replace('ws', 'http') })) };

/** Somebody opens a text at a node. @param {number} node @param {number} text */
function personAt(node, text) {
  const room = `${options.prefix}-${text}`;
  return options.client === 'hocuspocus' ? new HocuspocusPerson(cluster, node, room) : new Person(cluster, node, room, { roams: false });
}

/** People who write, and what they have got from each other. */
class Writers {
  letters = 0;
  deliveries = 0;
  /** In ms, like the following ones: from typing a letter until another person has it. @type {number[]} */
  latencies = [];
  /** Until the author knows that a letter is saved. @type {number[]} */
  saves = [];
  /** How late this program typed. @type {number[]} */
  delays = [];

  /** When letters were typed, by their author's client of Yjs. @type {Map<number, number[]>} */
  #typedAt = new Map();

  constructor() {
    // In the order in which they type, so that consecutive letters are in different texts.
    this.people = Array.from({ length: texts * peopleEach }, (_, i) => {
      const text = i % texts;
      const person = personAt(text + Math.floor(i / texts), text);
      return person instanceof HocuspocusPerson ? this.#withSaves(person) : person;
    });
    for (const { doc } of this.people) {
      this.#typedAt.set(doc.clientID, []);
      doc.on('afterTransaction', ({ local, beforeState, afterState }) => {
        if (local) return;
        for (const [author, letters] of afterState) this.#arrived(author, beforeState.get(author) ?? 0, letters);
      });
    }
  }

  /** The people at each text. */
  get groups() {
    return Array.from({ length: texts }, (_, text) => this.people.filter((_person, i) => i % texts === text));
  }

  async opened() {
    await Promise.all(this.people.map((person) => person.synced(OPEN_MS)));
    await this.#saved(OPEN_MS);
  }

  /** Types until `isOver()`. */
  async write(isOver) {
    const begin = performance.now();
    for (let number = 0; !isOver(); ++number) {
      const due = begin + (number * 1000) / (rate * this.people.length);
      await takeTurns(); // with what arrives
      while (performance.now() < due) await sleep(due - performance.now());
      const { doc, text } = this.people[number % this.people.length];
      this.delays.push(performance.now() - due);
      this.#typedAt.get(doc.clientID).push(performance.now());
      ++this.letters;
      text.insert(text.length, 'x');
    }
  }

  /** Resolves when everybody has all letters, and knows that the own ones are saved. */
  async finished() {
    await until('everybody has every letter', () => this.deliveries === this.letters * (peopleEach - 1), LAST_LETTERS_MS);
    await Promise.all(this.groups.map((group) => sameText(group)));
    await this.#saved(LAST_LETTERS_MS);
  }

  /** A newcomer opens each text, one after the other. Resolves with the times in ms, from the connection until all letters are there. */
  async timesToOpen() {
    const times = [];
    for (const [text, [{ text: written }]] of this.groups.entries()) {
      const began = performance.now();
      const person = personAt(text, text);
      const whole = new Promise((resolve) => person.text.observe(() => person.text.length === written.length && resolve(performance.now())));
      await person.synced(OPEN_MS);
      await sameText([person, { text: written }]);
      times.push((await whole) - began);
      person.leave();
    }
    return times;
  }

  /** Drops the times that were measured until now. */
  forget() {
    for (const times of [this.latencies, this.saves, this.delays]) times.length = 0;
  }

  /** @param {number} timeoutMs */
  async #saved(timeoutMs) {
    await Promise.all(this.people.map((person) => person instanceof HocuspocusPerson && person.saved(timeoutMs)));
  }

  /** Someone has got the letters of an author from `first` on, up to `end`. */
  #arrived(author, first, end) {
    const now = performance.now();
    for (const typedAt of this.#typedAt.get(author).slice(first, end)) {
      ++this.deliveries;
      this.latencies.push(now - typedAt);
    }
  }

  /** @param {HocuspocusPerson} person */
  #withSaves(person) {
    let saved = 0;
    person.provider.on('unsyncedChanges', ({ number }) => {
      const typedAt = this.#typedAt.get(person.doc.clientID);
      for (; saved < typedAt.length - number; ++saved) this.saves.push(performance.now() - typedAt[saved]);
    });
    return person;
  }
}

/**
 * Of times in ms, like a histogram of bench_load.
 * @param {number[]} times
 */
function percentiles(times) {
  const sorted = Float64Array.from(times).sort();
  /** @param {number} share */
  const at = (share) => sorted[Math.max(Math.ceil(share * sorted.length) - 1, 0)] * 1000;
  const curve = [];
  for (let rest = 1; rest * sorted.length >= 1; rest /= 1.5) curve.push([1 - rest, at(1 - rest)]);
  curve.push([1, at(1)]);
  return { count: sorted.length, p50: at(0.5), p90: at(0.9), p99: at(0.99), p999: at(0.999), max: at(1), curve };
}

async function measure() {
  const writers = new Writers();
  await writers.opened();
  await sleep(settleMs);
  let isOver = false;
  const writing = writers.write(() => isOver);
  await sleep(warmMs);
  writers.forget();
  const before = writers.deliveries;
  const begin = moment(options.pid);
  await sleep(measuredMs);
  const { cpu_us, ...used } = usage(begin, moment(options.pid));
  const deliveries = writers.deliveries - before;
  const [latency_us, send_late_us] = [writers.latencies, writers.delays].map(percentiles);
  const ack_latency_us = writers.saves.length > 0 ? percentiles(writers.saves) : undefined;
  isOver = true;
  await writing;
  await writers.finished();
  const figures = {
    deliveries, deliveries_per_s: (deliveries * 1000) / measuredMs, cpu_us_per_delivery: cpu_us / deliveries,
    latency_us, ack_latency_us, open_latency_us: percentiles(await writers.timesToOpen()), send_late_us, ...used,
  };
  const busyPercent = Math.round(used.generator_busy * 100);
  const failures = used.generator_busy > BUSY_MAX ? [`the generator was ${busyPercent} % busy: it may be the bottleneck`] : [];
  return { failures, figures };
}

const { failures, figures } = await measure().catch((error) => ({ failures: [error.message], figures: {} }));
console.log(JSON.stringify({ workload: 'documents', ok: failures.length === 0, failures, figures }));
process.exit(failures.length === 0 ? 0 : 1); // connections keep it running
