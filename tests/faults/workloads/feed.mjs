// A reader of the change feed for the notes. A complete last page means that it has an entry for every earlier write (docs/apps/back_ends.md).
import { createHash } from 'node:crypto';
import { eventually } from '../operator.mjs';
import { PREFIX } from './notes.mjs';
import { Workload } from './workload.mjs';

export const idOf = (channel) => createHash('sha256').update(channel).digest('hex').slice(0, 32);

export class Feed extends Workload {
  #cursor;
  /** id -> the tick of its latest entry */
  #listed = new Map();
  #deleted = new Set();

  /** `notes`: the list of the workload Notes. */
  constructor(world, random, notes) {
    super(world, random);
    this.notes = notes;
  }

  start() {
    const { world } = this;
    void this.every(1_000, () =>
      this.readPage(this.random.pick(world.settings.tokens ? world.entries : world.members)),
    );
  }

  /** Returns whether the page was complete and the last one. */
  async readPage({ http, admin }) {
    const { checker, world } = this;
    // Without tokens, only the admin address reveals the names of drawings.
    const url = world.settings.tokens ? http : admin;
    const asked = checker.tick();
    const query = new URLSearchParams({
      prefix: PREFIX,
      limit: 20,
      ...(this.#cursor && { cursor: JSON.stringify(this.#cursor) }),
    });
    const { status, text } = await world.access.call(`${url}/changes?${query}`);
    world.journal.note('feed', { at: url, status, text });
    if (status !== 200) return false;
    const { changes, cursor, more, complete } = JSON.parse(text);
    this.#cursor = cursor;
    for (const { id, deleted } of changes) {
      this.#listed.set(id, checker.tick());
      if (deleted) this.#deleted.add(id);
    }
    if (more || !complete) return false;
    const errors = this.notes.flatMap((note) => this.#errorOf(note, asked) ?? []);
    if (errors.length > 0) checker.violation(`the change feed is complete, but ${errors.slice(0, 3).join('; ')}`);
    return true;
  }

  #errorOf({ channel, writes, deletion }, asked) {
    const id = idOf(channel);
    if (this.#deleted.has(id)) return deletion ? undefined : `lists ${channel} as deleted`;
    if (deletion) return this.checker.isDue(deletion.write, asked) ? `lacks the deletion of ${channel}` : undefined;
    const isMissing = (write) => this.checker.isDue(write, asked) && (this.#listed.get(id) ?? 0) < write.sentAt;
    return writes.some(isMissing) ? `lacks a change of ${channel}` : undefined;
  }

  /** The old cursor must yield every entry again. */
  auditRestored(hosts) {
    this.#listed.clear();
    this.#deleted.clear();
    return this.audit(hosts);
  }

  async audit(hosts) {
    for (const host of hosts) await eventually(`the change feed is complete at ${host.id}`, () => this.readPage(host));
  }
}
