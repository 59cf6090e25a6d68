// Clients that draw on one board and remove their strokes again, some permanently (promises 1, 3, 4 and 8).
import { BlockedClient } from '../blocked_client.mjs';
import { RoamingClient } from '../clients.mjs';
import { eventually } from '../operator.mjs';
import { Workload, everywhere, ownStrokes } from './workload.mjs';

const CHANNEL = 'board';
const OUTBOX_MAX = 20;
/** At nginx, handshakes are blocked and allowed in turns of this length. At HAProxy, all are blocked. */
const TURN_MS = 15_000;

const isRemoved = ({ origin, seq }, removals) =>
  removals.some((removes) => removes[origin]?.some(([first, last]) => first <= seq && seq <= last));

/** The ranges that removals list as unproven, each with the latest `ts` that it reaches. */
function unprovenRanges(strokes) {
  return strokes.flatMap(({ removes = {} }) =>
    Object.entries(removes).flatMap(([name, ranges]) => {
      const [, epoch, latest] = /^(\w+)-(\d+)~unproven$/.exec(name) ?? [];
      return epoch ? ranges.map(([first, last]) => ({ epoch, first, last, latest: Number(latest) })) : [];
    }),
  );
}

/** The data that a reader paints. A stroke is hidden if any of its copies is removed. Each stroke of this workload has unique data. */
function painted(strokes) {
  const removals = strokes.flatMap(({ removes }) => removes ?? []);
  const hidden = new Set(strokes.filter((stroke) => isRemoved(stroke, removals)).map(({ data }) => data));
  return new Set(strokes.map(({ data }) => data).filter((data) => data !== undefined && !hidden.has(data)));
}

export class Removals extends Workload {
  /** {data, write, ack, removal, isPermanent, isMissed} */
  shapes = [];

  start() {
    const { world, random } = this;
    this.clients = [0, 1].map(
      (i) => new RoamingClient({ world, random, name: `e${i}`, start: i }),
    );
    // Over HTTP, the library needs the routes that readers use.
    this.blocked = (world.readers ? world.balancers : []).map(({ http: url }, i) => {
      const isBlocked = () => i === 0 || world.journal.nowMs % (2 * TURN_MS) < TURN_MS;
      return new BlockedClient({ world, name: `b${i}`, url, isBlocked });
    });
    for (const client of [...this.clients, ...this.blocked]) {
      void client.follow([CHANNEL]);
      void this.every(this.blocked.includes(client) ? 1_500 : 500, () => this.#edit(client));
    }
    this.readers = world.readers?.follow(CHANNEL);
    this.probe(1_000, (host) => this.#read(host));
  }

  #edit(client) {
    if (client.outbox.size >= OUTBOX_MAX) return;
    const { checker, random } = this;
    const publish = async (write, data, removes) => {
      const ack = await client
        .publish(CHANNEL, data, removes)
        .catch((error) => checker.violation(`${client.name}: ${error.message}`));
      if (ack) checker.acknowledge(write);
      this.world.journal.note('edit', { client: client.name, data, removes, ack });
      return ack;
    };
    const target = random.pick(this.shapes.filter(({ ack, removal }) => ack && !removal).slice(-10));
    if (target && random.next() < 0.4) {
      const { origin, seq } = target.ack;
      target.isPermanent = random.next() < 0.4;
      target.removal = checker.newWrite(target.isPermanent ? 'permanent removals' : 'removals');
      const keys = target.isPermanent ? [origin, `${origin.split('~')[1]}~expunged`] : [origin];
      void publish(target.removal, undefined, Object.fromEntries(keys.map((key) => [key, [[seq, seq]]])));
    } else {
      const shape = { data: `shape ${this.shapes.length}`, write: checker.newWrite('shapes') };
      this.shapes.push(shape);
      void publish(shape.write, shape.data).then((ack) => Object.assign(shape, { ack }));
    }
  }

  /** Finds the shapes that their removal has missed because of a wrong clock ("Erasing in a partition" in docs/guarantees/erasing.md). */
  #noteMissed(strokes) {
    if (!this.checker.hadWrongClock) return;
    for (const { epoch, first, last, latest } of unprovenRanges(strokes)) {
      const isListed = ({ origin, seq }) => origin.endsWith(`~${epoch}`) && first <= seq && seq <= last;
      for (const shape of this.shapes) shape.isMissed ||= shape.removal && isListed(shape.ack) && shape.ack.ts > latest;
    }
  }

  #isGone({ removal, isMissed }, asked) {
    return this.checker.isDue(removal, asked) && !isMissed;
  }

  /** What is wrong with the strokes of a reader that must know all writes acknowledged before the tick `asked`. */
  errorsOfPicture(strokes, asked) {
    const errors = [];
    const cursor = {};
    for (const { origin, first, seq } of strokes) {
      const next = (cursor[origin] ?? 0) + 1;
      if ((first ?? seq) > next || seq < next)
        errors.push(`${origin} ${first ?? seq} came, ${next} was expected (promise 1)`);
      cursor[origin] = seq;
    }
    this.#noteMissed(strokes);
    const picture = painted(strokes);
    for (const shape of this.shapes) {
      const { data, write, removal } = shape;
      if (this.#isGone(shape, asked) && picture.has(data)) errors.push(`the removed ${data} is painted (promise 8)`);
      if (this.checker.isDue(write, asked) && !removal && !picture.has(data))
        errors.push(`${data} is missing (promise 3)`);
    }
    return errors;
  }

  /** A complete history must also lack the data of permanently removed strokes. */
  errorsOfHistory(strokes, asked) {
    const errors = this.errorsOfPicture(strokes, asked);
    const served = new Set(strokes.map(({ data }) => data));
    const readable = this.shapes.filter((shape) => shape.isPermanent && this.#isGone(shape, asked) && served.has(shape.data));
    return [...errors, ...readable.map(({ data }) => `the permanently removed ${data} is readable`)];
  }

  async #read(host) {
    const asked = this.checker.tick();
    const { strokes, complete } = await this.world.readHistory(host, CHANNEL);
    // Compaction may drop a removal before any history is complete.
    if (!complete) this.#noteMissed(strokes ?? []);
    const errors = complete ? this.errorsOfHistory(strokes, asked) : [];
    if (errors.length > 0)
      this.checker.violation(`complete history of ${CHANNEL} at ${host.id}: ${errors.slice(0, 3).join('; ')}`, {
        strokes,
      });
    return complete;
  }

  async findSurvivors(host) {
    const strokes = await ownStrokes(host, CHANNEL);
    const held = new Set(strokes.map(({ data }) => data));
    const removals = strokes.flatMap(({ removes }) => removes ?? []);
    for (const { data, write, ack, removal } of this.shapes) {
      if (held.has(data)) this.checker.survives(write);
      if (removal && isRemoved(ack, removals)) this.checker.survives(removal);
    }
  }

  async audit(hosts) {
    const asked = this.checker.tick();
    await everywhere(hosts, `${CHANNEL} is complete`, (host) => this.#read(host));
    for (const client of [...this.clients, ...this.blocked]) {
      await eventually(`${client.name} has the right picture`, () => {
        const [error] = this.errorsOfPicture(client.subscriptions.get(CHANNEL).strokes, asked);
        if (error) throw new Error(error);
        return true;
      });
    }
    await this.world.readers?.expect(this.readers, 'has the right picture', ({ strokes }) => this.errorsOfPicture(strokes, asked)[0]);
  }

  async finish() {
    await super.finish();
    const clients = [...this.clients, ...this.blocked];
    await eventually('every removal is acknowledged', () => clients.every(({ outbox }) => outbox.size === 0));
  }
}
