import { Alarm, systemClock } from './clock.js';
import { Drawing } from './drawing.js';
import { Editor } from './editor.js';
import { noteUnfinished } from './whole_steps.js';

// After a change, a copy is renewed; earlier when the page is hidden, or the connection begins or ends.
const COPY_MS = 2_000;
const COPY_MS_EACH = 5; // for each stroke, because long copies cost more
const COPY_LENGTH_MAX = 10_000_000; // characters. Larger drawings have no copy
const UNFINISHED_MAX = 1_000; // authors with an unfinished step, in one copy

/** Opens the drawings of one client with their copies in the browser, and keeps those up to date. */
export class Copies {
  #client;
  #user;
  #memory;
  #isFirstPerson = true;
  /** Of each open drawing: its channel, by the function that saves its news. @type {Map<() => void, string>} */
  #open = new Map();
  /** The last write of a copy. @type {Promise<void> | undefined} */
  #saving;

  /**
   * @param {import('./inkmesh_client.js').InkmeshClient} client
   * @param {string} [user] The option of connect().
   * @param {{reserve?: (copies: number) => void}} [memory] The storage below any layer.
   */
  constructor(client, user, memory) {
    this.#client = client;
    this.#user = user;
    this.#memory = memory;
    // With a token, another person may be next at this browser, or even in this page.
    client.on('_switched', (isOther) => (this.#isFirstPerson &&= !isOther));
    client.on('hidden', () => this.#open.forEach((_, renew) => renew())); // browsers often drop what a page writes at its end
  }

  /** @param {string} channel @param {ConstructorParameters<typeof Editor>[2]} options */
  async open(channel, options) {
    const client = this.#client;
    const mayKeep = this.#storage?.copy && this.#isOwn;
    const copy = mayKeep ? await this.#load(channel) : undefined;
    await client.ready;
    // The copy listens before the editor: what that emits may make the application close the client.
    const _listenFirst = (subscription) => mayKeep && this.#keep(subscription, copy);
    const editor = new Editor(client, channel, /** @type {typeof options} */ ({ ...options, copy, _listenFirst }));
    client._outbox.sort(); // what an earlier page has left for this drawing may be parked
    editor.subscription.on('refused', warn);
    setTimeout(() => editor.emit('changed', 0)); // for listeners that the application adds now: there may be strokes already
    return editor;
  }

  get #storage() {
    return /** @type {import('./storage.js').BrowserStorage} */ (this.#client._storage);
  }

  /** Whether only this person can read a copy, or everybody can read the drawing. */
  get #isOwn() {
    return this.#isFirstPerson && (this.#user || !this.#client._token._given);
  }

  /** @param {string} channel */
  async #load(channel) {
    const { _owner: owner } = this.#client;
    this.#open.forEach((other, renew) => other === channel && renew());
    await this.#saving;
    const copy = await this.#storage.copy(channel).catch(() => undefined);
    // A proxy may add a token, and then only nodes know the person.
    const hasOwner = !this.#user && copy?.owner;
    if (hasOwner) await owner.suppose(copy.owner);
    return this.#isOwn && (!hasOwner || copy.owner === owner.id) ? copy : undefined;
  }

  /**
   * Keeps the copy of a drawing until the drawing is deleted or the person may not see it any more.
   *
   * @param {import('./subscription.js').Subscription} subscription
   * @param {import('./editor.js').DrawingCopy} [copy] The copy that the editor began with.
   */
  #keep(subscription, copy) {
    const client = this.#client;
    const { channel } = subscription;
    const drawing = new Drawing(); // unlike the editor's, it has only what nodes have confirmed
    const unfinished = new Map(copy?.unfinished);
    const save = (isOver) => {
      renewal.clear();
      const text = JSON.stringify({
        cursor: subscription.cursor,
        strokes: drawing.content,
        owner: client._owner.id,
        unfinished: [...unfinished].slice(-UNFINISHED_MAX),
      });
      const kept = !isOver && this.#isOwn && text.length <= COPY_LENGTH_MAX ? text : undefined;
      this.#saving = this.#storage.keepCopy(channel, kept).catch((error) => client.emit('copy_failed', error));
    };
    const renewal = new Alarm(systemClock, save);
    const take = (strokes) => {
      drawing.add(strokes.map((stroke) => ({ ...stroke }))); // the editor adds properties to its own
      renewal.setAtMost(COPY_MS + COPY_MS_EACH * drawing._size);
    };
    const renew = () => {
      if (renewal.dueAt < Infinity) save();
    };
    if (copy?.strokes) take(copy.strokes); // a copy that is unread or encrypted must not be replaced by an empty one
    subscription.on('strokes', take);
    subscription.on('strokes', (strokes) => noteUnfinished(unfinished, strokes));
    subscription.on('reset', () => {
      drawing.clear();
      take([]);
    });
    subscription.on('deleted', () => save(true));
    subscription.on('refused', () => save(true));
    subscription.on('state', renew); // a page that is reloaded without a connection has nothing but the copy
    subscription.on('closed', () => this.#open.delete(renew));
    this.#open.set(renew, channel);
    this.#memory?.reserve?.(new Set(this.#open.values()).size);
  }
}

/** A first application seldom listens for refusals, and would only show an empty drawing. @param {{message: string}} refusal */
export const warn = ({ message }) => console.warn('inkmesh:', message);
