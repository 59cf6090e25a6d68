/** @typedef {import('./outbox_entry.js').Waiting} Waiting */

/** Keeps the publishes of the present owner apart from those of other people, which are neither shown nor sent. See Owner. */
export class OutboxParking {
  /** Of the present owner, by op, in the order of their ops. @type {Map<number, Waiting>} */
  present = new Map();
  /** @type {Waiting[]} */
  parked = [];
  #inkmesh;
  #store;

  /**
   * @param {import('./inkmesh_client.js').InkmeshClient} inkmesh
   * @param {(entry: Waiting) => void} store Is called after each change of an entry.
   */
  constructor(inkmesh, store) {
    this.#inkmesh = inkmesh;
    this.#store = store;
  }

  get all() {
    return [...this.parked, ...this.present.values()].sort((a, b) => a.op - b.op);
  }

  /** Takes the present owner's publishes, and parks the others. @returns {boolean} Whether it has parked one that was present. */
  sort() {
    const inkmesh = this.#inkmesh;
    const { _owner: owner } = inkmesh;
    const [all, before] = [this.all, this.present];
    this.present = new Map();
    this.parked = [];
    for (const entry of all) {
      if (!entry.isGuess && !owner.has(entry)) {
        this.park(entry);
        continue;
      }
      this.present.set(entry.op, entry);
      if (entry.previous && !this.present.has(entry.previous.op)) {
        entry.previous.next = undefined; // another person's
        entry.previous = entry.chain = undefined;
      }
      if (entry.client?.length > inkmesh.client.length && !inkmesh.state.node) inkmesh.client = entry.client;
      const isAdopted = entry.owner === undefined && owner.id && !owner.isGuess && inkmesh.state.node;
      const isStamped = entry.isGuess || isAdopted;
      if (isStamped || entry.isParked)
        this.#store(Object.assign(entry, isStamped && owner.stamp, { isParked: undefined }));
    }
    return this.parked.some(({ op }) => before.has(op));
  }

  /** From now on, it is as if the next page had loaded it: another tab may send it. @param {Waiting} entry */
  park(entry) {
    this.present.delete(entry.op);
    this.parked.push(entry);
    if (entry.isParked) return;
    entry.isParked = true;
    entry.lacksNumber ||= !entry.sent && Boolean(entry.previous);
    entry.sent ||= 1;
    this.#store(entry);
  }
}
