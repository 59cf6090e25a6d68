import { encode } from './codec.js';
import { Connection, TICK_MS } from './connection.js';
import { Expiry } from './expiry.js';
import { Inbox } from './inbox.js';
import { Links } from './links.js';
import { MutedRooms } from './muted_rooms.js';
import { Presence } from './presence.js';
import { REMEMBERED_MS } from './reader.js';
import { Servers } from './servers.js';
import { Writer } from './writer.js';

const VOLATILE_BACKLOG_MAX = 8 << 20; // characters that wait for a server, or for the first list of servers

/**
 * @typedef {import('./codec.js').Message} Message
 *
 * @typedef {object} Listener
 * @property {(from: string, numbered: string) => void} direct A line of a link, for an Inbox.
 * @property {(appeared: string[]) => void} changed The servers may have changed. Those that have appeared must get a durable line, from
 *     which they learn how many this process has written.
 */

/** The ways from a server or an emitter to the other processes: strokes for durable messages, and links for the rest. */
export class Exchange {
  /** @type {Presence | undefined} After subscribe(). */
  presence;
  muted = new MutedRooms();
  /** @type {{events: [Message, string, number][], length: number} | undefined} Volatile events that wait for a first list of servers. */
  #early = { events: [], length: 0 };
  #probedAt = Date.now();
  #isCrowded = false;
  #settings;
  #listener;

  /** @param {import('./settings.js').Settings} settings @param {'server' | 'emitter'} role @param {Listener} listener */
  constructor(settings, role, listener) {
    this.#settings = settings;
    this.#listener = listener;
    this.connection = new Connection(settings, role);
    this.expiry = new Expiry(this.connection, settings);
    this.writer = new Writer(this.connection, settings, (ts) => this.expiry.note(ts));
    this.links = new Links(this.connection, settings.channel, listener.direct);
    this.servers = new Servers(this.connection.id, { forgotten: (id) => this.links.drop(id), report: settings.report });
    this.connection.on('tick', () => {
      if (!this.presence?.isCurrent) return;
      this.servers.tick(TICK_MS, this.presence.isSettled);
      listener.changed([]);
    });
  }

  /** Opens the channel, which links need. @param {{since?: number, live?: boolean}} start */
  subscribe(start) {
    const { channel, report } = this.#settings;
    const subscription = this.connection.client.subscribe(channel, start);
    subscription.on('signal', (signal) => this.links.take(signal));
    subscription.on('refused', ({ message }) => report(`this server cannot read the channel ${channel}: ${message}`));
    subscription.on('deleted', () => report(`the channel ${channel} was deleted: choose another one`));
    this.presence = new Presence(this.connection, subscription, {
      probe: (stored) => {
        this.probe();
        return this.writer.whenStored(stored);
      },
      changed: () => this.#update(subscription),
    });
    return subscription;
  }

  /** Writes a durable line without a meaning. */
  probe() {
    this.#probedAt = Date.now();
    this.writer.write(encode({ type: 'probe' }));
  }

  /**
   * Sends a line that is not stored to another process.
   *
   * @param {string} id
   * @param {string} line
   * @param {number} [after] It is handled after this many durable lines of this process. By default, after all so far.
   * @param {number} [deadline] By performance.now(). It is dropped if it still waits then.
   * @returns {boolean} False if it is dropped, because too much waits.
   */
  sendTo(id, line, after = this.writer.written, deadline = Infinity) {
    if (after > 0 && Date.now() > this.#probedAt + REMEMBERED_MS / 2) this.probe();
    return this.links.write(id, this.servers.get(id)?.client, Inbox.numbered(after, line), deadline);
  }

  /** Sends an event to the servers that can take it now. @param {Message} event @param {string} line @param {number} [after] */
  sendVolatile(event, line, after = this.writer.written) {
    if (this.#early) {
      if (this.#early.length < VOLATILE_BACKLOG_MAX) this.#early.events.push([event, line, after]);
      this.#early.length += line.length;
    } else if (this.connection.limits) {
      for (const id of this.servers.listed) {
        const isReady = this.links.backlog(id) < VOLATILE_BACKLOG_MAX;
        if (isReady && this.muted.wants(id, event)) this.sendTo(id, line, after);
      }
    }
  }

  /** Waits as Writer.flush() does, and within the same time limit until the other lines have left this process. */
  async flush() {
    const deadline = performance.now() + this.#settings.timeoutMs;
    const isWaiting = () => this.#early?.length || this.servers.listed.some((id) => this.links.backlog(id) > 0);
    await this.writer.flush();
    if (!isWaiting()) return;
    do await new Promise((resolve) => setTimeout(resolve, 5));
    while (isWaiting() && performance.now() < deadline);
    await this.writer.flush(); // what was written for the first list of servers
  }

  /** Ends the connection. After connection.open(), the servers are listed again. */
  close() {
    this.connection.close();
    this.servers.clear();
    this.#early = { events: [], length: 0 };
  }

  /** @param {import('../client/subscription.js').Subscription} subscription */
  #update({ present, total }) {
    const appeared = this.servers.update(present);
    for (const id of appeared) this.links.resume(id, this.servers.get(id).client);
    const early = this.#early?.events ?? [];
    this.#early = undefined;
    for (const event of early) this.sendVolatile(...event);
    if (total > present.length && !this.#isCrowded)
      this.#settings.report(`more than ${present.length} processes use the channel, so requests may leave out servers`);
    this.#isCrowded = total > present.length;
    this.#listener.changed(appeared);
  }
}
