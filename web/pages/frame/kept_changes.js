// The changes of a board or pad that wait in this browser under other identities than the page's own.
import { claimName } from '../../packages/client/identity.js';
import { InkmeshClient } from '../../packages/client/inkmesh_client.js';
import { IndexedDbStorage } from '../../packages/client/storage.js';
import { blobOf } from '../../packages/excalidraw/images.js';
import { UnsentImages } from '../../packages/excalidraw/unsent_images.js';
import { homeAddress, readAddress } from '../common/address.js';

/**
 * @typedef {object} Wanted
 * @property {string} channel
 * @property {string} [user] As for open().
 * @property {(owner: string | undefined) => boolean} isWanted
 * @property {string} [heir] The owner of publishes that release 1.0.0 has stored.
 * @property {import('../../packages/encrypted/index.js').EncryptedLayer} [layer]
 *
 * @typedef {{client: string, owner: string, entries: import('../../packages/client/outbox_entry.js').Entry[]}} Outbox With the data decrypted.
 */

const outside = () => ({ WebSocket, fetch: fetch.bind(globalThis) });

export class KeptChanges {
  /** @type {Outbox[]} */
  #outboxes = [];
  /** @type {import('../../packages/excalidraw/unsent_images.js').UnsentImage[]} */
  #images = [];
  #wanted;
  #storage;
  #imageStore;

  /** @param {Wanted} wanted */
  static async find(wanted) {
    const kept = new KeptChanges(wanted);
    await kept.#load();
    return kept;
  }

  /** @param {Wanted} wanted */
  constructor(wanted) {
    this.#wanted = wanted;
    this.#storage = new IndexedDbStorage(wanted.user);
    this.#imageStore = new UnsentImages(wanted.channel, wanted.layer);
  }

  async #load() {
    const { channel, isWanted, heir, layer } = this.#wanted;
    const storage = layer ? (await layer({ ...outside(), storage: this.#storage })).storage : this.#storage;
    for (const client of await storage.clients()) {
      const all = (await storage.load(client)).map((one) => ({ ...one, owner: one.owner ?? heir }));
      const entries = all.filter((one) => one.channel === channel && isWanted(one.owner));
      for (const owner of new Set(entries.map((one) => one.owner)))
        this.#outboxes.push({ client, owner, entries: entries.filter((one) => one.owner === owner) });
    }
    this.#images = await this.#imageStore.load(isWanted);
  }

  /** Leaves out the publishes of other tabs that are still open. @param {InkmeshClient} page */
  async skipOpenTabs(page) {
    const closed = [];
    for (const outbox of this.#outboxes) {
      const release = await claimName(outbox.client);
      if (release || outbox.client === page._name) closed.push(outbox);
      release?.();
    }
    this.#outboxes = closed;
  }

  get isEmpty() {
    return this.#outboxes.length + this.#images.length === 0;
  }

  /** The data of the strokes, the newest last. */
  get data() {
    const entries = this.#outboxes.flatMap(({ entries }) => entries).sort((a, b) => a.op - b.op);
    return entries.flatMap(({ data, cancelled }) => (cancelled || !data ? [] : [data]));
  }

  /** The images, by id. */
  get files() {
    return Object.fromEntries(this.#images.map(({ file }) => [file.id, file]));
  }

  /**
   * Sends them. What no node has stored when the page ends stays in the browser.
   *
   * @param {import('../common/credential.js').Credential['token']} token
   * @param {InkmeshClient} page Counts them as waiting. When it is closed, the rest is left for later.
   */
  async send(token, page) {
    const { channel, layer } = this.#wanted;
    const connect = { discover: homeAddress(), stay: readAddress(location.search).stay, token };
    /** @param {object} options @param {(sender: InkmeshClient) => Promise<void>} use */
    const withSender = async (options, use) => {
      if (page.state.phase === 'stopped') return;
      const sender = new InkmeshClient({ ...connect, ...options });
      const unwatch = page.on('state', ({ phase }) => phase === 'stopped' && sender.close());
      page._leftovers = sender;
      sender.on('state', ({ phase }) => phase !== 'stopped' && page._changed());
      await use(sender).finally(() => {
        unwatch();
        sender.close();
        page._changed();
      });
    };
    // Under their own client names, because a node may have stored some already. They are sealed in the storage.
    for (const { client, owner } of this.#outboxes)
      await withSender({ client, storage: this.#storage, _owner: owner }, async (sender) => {
        await sender.ready;
        while (sender.state.waiting > 0 && !/refused|stopped/.test(sender.state.phase)) await sender.once('state');
      });
    if (this.#images.length === 0) return;
    await withSender({ ...(await layer?.(outside())), storage: undefined, _owner: page._owner.id }, async (sender) => {
      for (const image of this.#images) {
        const hash = await sender.upload(channel, blobOf(image.file.dataURL));
        await sender.publish(channel, { f: { id: image.file.id, hash } }).acked;
        await this.#imageStore.remove(image);
      }
    });
  }

  async discard() {
    const removals = this.#outboxes.flatMap(({ client, entries }) =>
      entries.map(({ op }) => this.#storage.remove(client, op)),
    );
    await Promise.all([...removals, ...this.#images.map((image) => this.#imageStore.remove(image))]);
  }
}
