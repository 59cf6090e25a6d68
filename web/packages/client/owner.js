import { readClaims } from './claims.js';
import { Alarm } from './clock.js';
import { pseudonymOf } from './pseudonym.js';

const PATIENCE_MS = 1_000; // how long a new page waits to learn its person before it shows the publishes of the last one

/**
 * The person who uses a client now. Each publish belongs to her, and is shown and sent only while she is there.
 *
 * A token tells who she is even without a connection: its user, or the link that it is. If it tells nothing, or a proxy adds it, the
 * suffix that nodes append to the client's name does. Until either is known, the owner is a guess: the last one at this browser.
 */
export class Owner {
  /** Undefined for nobody in particular, whose publishes the next person takes over. @type {string | undefined} */
  id;
  /** New publishes are not sent yet. They get the owner that a token or a node tells next. */
  isGuess;
  #inkmesh;
  #isFixed;
  /** @type {{lastOwner?: string}} */
  #memory;
  /** The application has set a token that is still unknown. */
  #isLeaving = false;
  #wasTold = false;

  /**
   * @param {import('./inkmesh_client.js').InkmeshClient} inkmesh
   * @param {string} [fixed] The owner, whatever tokens say.
   * @param {object} [storage] With `lastOwner`, it remembers the owner for the next page.
   */
  constructor(inkmesh, fixed, storage) {
    this.#inkmesh = inkmesh;
    this.#isFixed = fixed !== undefined;
    this.#memory = storage && 'lastOwner' in storage ? /** @type {{lastOwner?: string}} */ (storage) : {};
    this.id = fixed ?? this.#memory.lastOwner;
    this.isGuess = !this.#isFixed;
  }

  /** What a publish that is made now says of its owner. */
  get stamp() {
    const { _name: name, client } = this.#inkmesh;
    return {
      owner: this.#isLeaving ? undefined : this.id,
      client: this.isGuess ? name : client,
      isGuess: this.isGuess,
    };
  }

  /** @param {import('./outbox_entry.js').Entry} entry Without `owner`, its `client` may have the suffix of its owner. */
  has({ owner, client }) {
    const { welcome } = this.#inkmesh._connection;
    const suffix = this.#bySuffix(welcome?.client);
    if (owner !== undefined) return owner === this.id || owner === suffix;
    return this.#isFixed || !welcome || [undefined, suffix].includes(this.#bySuffix(client));
  }

  /** Without any other hint, the person is the one whose publishes wait in this tab. @param {string} id */
  async suppose(id) {
    if (!this.isGuess || this.#wasTold) return;
    this.id ??= id;
    // Nodes or the token soon tell more, unless the page is offline.
    const isAsking = () => this.isGuess && this.#inkmesh.state.phase === 'connecting';
    /** @type {() => void} */
    let end;
    /** @type {Promise<void>} */
    const ended = new Promise((resolve) => (end = resolve));
    const patience = new Alarm(this.#inkmesh._clock, end);
    patience.set(PATIENCE_MS);
    const off = this.#inkmesh.on('state', () => isAsking() || end());
    if (isAsking()) await ended;
    off();
    patience.clear();
  }

  /** The guess stands, because somebody else may be there by the time that a token arrives. */
  settle() {
    if (this.isGuess && !this.#isLeaving && this.id) this.#become(this.id);
  }

  /** The application sets another token. */
  doubt() {
    if (this.#isFixed) return;
    this.settle();
    this.#inkmesh.emit('_leaving');
    this.isGuess = this.#isLeaving = true;
  }

  /**
   * @param {string | undefined} token What the application has just given.
   * @param {() => void} reconnect Is called if the open connection is another person's.
   */
  read(token, reconnect) {
    if (this.#isFixed) return;
    const id = this.#byToken(token);
    if (id && id !== this.id && this.#inkmesh.state.node) reconnect();
    if (id) this.#become(id);
    else if (!token && (this.#isLeaving || this.#inkmesh._token._given)) this.refused();
  }

  /** Nobody is logged in. A person who was known stays the owner, because her session may only have expired. */
  refused() {
    if (this.isGuess) this.#become(undefined, true);
  }

  /** @param {string | undefined} token With which a node has accepted the client. */
  accepted(token) {
    if (!this.#isFixed) this.#become(this.#byToken(token) ?? this.#bySuffix(this.#inkmesh.client));
  }

  /** @param {string | undefined} id @param {boolean} [isGuess] */
  #become(id, isGuess = false) {
    const isNew = id !== this.id;
    const isOther = isNew && this.#wasTold && this.id !== undefined;
    if (isOther && !this.isGuess) this.#inkmesh.emit('_leaving');
    if (isNew && !this.#inkmesh.state.node) this.#inkmesh.client = this.#inkmesh._name;
    this.id = this.#memory.lastOwner = id;
    this.isGuess = isGuess;
    this.#isLeaving = false;
    this.#wasTold = true;
    this.#inkmesh._outbox.sort(isOther);
    if (isNew) this.#inkmesh.emit('_token');
  }

  /** @param {string} [client] */
  #bySuffix(client = '') {
    const suffix = client.slice(this.#inkmesh._name.length).slice(-12); // a guest's name is a hash, which may be longer
    return suffix ? `suffix ${suffix}` : undefined;
  }

  /** @param {string | undefined} token @returns {string | undefined} Undefined if it is neither a user's nor a link. */
  #byToken(token) {
    const { sub, jti, iat, inkmesh_by: maker } = readClaims(token);
    // A reset keeps a link's `jti`. A function gives a new token for the same visitor each time.
    const isLink = maker && typeof this.#inkmesh._token._given !== 'function';
    return sub ? `user ${pseudonymOf(sub)}` : isLink ? `link ${jti} ${iat}` : undefined;
  }
}
