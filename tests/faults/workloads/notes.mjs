// A back end that writes many small drawings and deletes some (promises 3 and 9). Nobody subscribes to them until just before that, so that few
// nodes have a copy.
import { EventParser, entriesOf } from '../../e2e/support/events.mjs';
import { Ban } from './ban.mjs';
import { Workload, answerOf, everywhere } from './workload.mjs';

export const PREFIX = 'note_';

/** Returns `status` and `text`, and with status 200 also `strokes` and `complete`. */
async function history(host, channel) {
  const { status, text } = await host.call(`/channels/${channel}/strokes`);
  return { ...(status === 200 && JSON.parse(text)), status, text };
}

/** The same from a long poll that does not wait. Its `deleted` event counts as status 410. */
export async function poll(host, channel) {
  const { status, text } = await host.call(`/channels/${channel}/events?once=1&wait=0`);
  const messages = status === 200 ? new EventParser().push(Buffer.from(text)).map(({ message }) => message) : [];
  const strokes = messages.flatMap(entriesOf);
  const isDeleted = messages.some(({ type, code }) => type === 'deleted' || code === 'deleted');
  const complete = messages.some((message) => message.type === 'live' && message.complete);
  return { status: isDeleted ? 410 : status, text, strokes, complete };
}

export class Notes extends Workload {
  /** {channel, writes, deletion}. The data of a stroke is its index in `writes`. */
  notes = [];

  start() {
    // Each loop has its own notes, so that no write races with a deletion.
    for (const own of [[], []]) void this.every(1_000, () => this.#edit(own));
    this.probe(400, (host) => {
      const note = this.random.pick(this.notes.slice(this.random.pick([0, -8])));
      return this.read(host, note, this.random.pick([history, history, poll]));
    });
  }

  async #edit(own) {
    const { random } = this;
    if (own.length === 0 || random.next() < 0.3) {
      own.push({ channel: `${PREFIX}${this.notes.length}`, writes: [] });
      this.notes.push(own.at(-1));
    }
    const note = own.find(({ writes }) => writes.length === 0) ?? random.pick(own);
    if (note.writes.length > 0 && random.next() < 0.2) {
      own.splice(own.indexOf(note), 1);
      const watch = await this.world.readers?.witness({ ending: 'deleted', channel: note.channel });
      const deleted = this.delete(note);
      watch?.(note.deletion);
      await deleted;
    } else {
      await this.addStroke(note);
    }
  }

  addStroke({ channel, writes }, entries) {
    const op = writes.push(this.checker.newWrite('notes'));
    const body = (retry) => ({ client: 'notes', op, data: op - 1, retry });
    return this.send(writes.at(-1), 'POST', `/channels/${channel}/strokes`, body, entries);
  }

  delete(note) {
    note.deletion = new Ban(this.checker, 'deletions');
    return this.send(note.deletion.write, 'DELETE', `/channels/${note.channel}`);
  }

  /** Checks one answer. Returns 'deleted', 'complete' or undefined. */
  async read(host, note, ask = history) {
    const { checker } = this;
    const { child, wentBack } = host;
    const asked = checker.tick();
    const { status, text, strokes, complete } = await ask(host, note.channel);
    const violation = (what) => checker.violation(`${note.channel} at ${host.id}: ${what}`, { answer: text });
    if (host.child !== child) return undefined;
    if (status === 410) {
      if (note.deletion) note.deletion.refusedBy(child);
      else violation('410, but nobody has deleted it');
      return 'deleted';
    }
    if (status !== 200) return undefined;
    if (note.deletion) {
      const reason = note.deletion.reasonToRefuse(child, asked, {
        hasCaughtUp: complete,
        mayHaveForgotten: wentBack && !complete,
      });
      if (reason && (strokes.length > 0 || (complete && !note.deletion.mayAwaitRestore(child, asked))))
        violation(`served despite its deletion, although ${reason} (promise 9)`);
    } else if (complete) {
      const missing = note.writes.findIndex(
        (write, i) => checker.isDue(write, asked) && !strokes.some(({ data }) => data === i),
      );
      if (missing >= 0) violation(`complete without the acknowledged op ${missing + 1} (promise 3)`);
    }
    return complete ? 'complete' : undefined;
  }

  findSurvivors(host) {
    const find = async (note) => {
      // Its deletion may begin while this request is under way.
      const { status, text } = await answerOf(host, `/channels/${note.channel}/strokes`);
      if (status !== 410) for (const { data } of JSON.parse(text).strokes) this.checker.survives(note.writes[data]);
      else if (note.deletion) this.checker.survives(note.deletion.write);
      else this.checker.violation(`${note.channel} at ${host.id}: 410, but nobody has deleted it`, { answer: text });
    };
    return Promise.all(this.notes.map(find));
  }

  async audit(hosts) {
    const queue = [...this.notes];
    const work = async () => {
      while (queue.length > 0) await this.#auditNote(hosts, queue.pop());
    };
    await Promise.all(hosts.map(work));
  }

  async #auditNote(hosts, note) {
    if (this.checker.isDue(note.deletion?.write)) {
      await everywhere(
        hosts,
        `${note.channel} is deleted`,
        async (host) => (await this.read(host, note)) === 'deleted',
      );
      note.deletion.everywhereAt = this.checker.tick();
    } else {
      // At one node only, because a read makes an extra copy, which would hide a later loss.
      await everywhere([this.random.pick(hosts)], `${note.channel} is complete`, (host) => this.read(host, note));
    }
  }
}
