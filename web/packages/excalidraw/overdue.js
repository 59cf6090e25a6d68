const OVERDUE_MS = 5_000;

/** Finds changes that are only in the page, although they should be elsewhere within a second. */
export class Overdue {
  /** When each change was seen first, in ms. @type {Map<string, number>} */
  #since = new Map();
  /** The number of changes that were there 5 s ago already. */
  count = 0;

  /**
   * @param {readonly {id: string, versionNonce: number}[]} elements The finished changes that the client does not have yet.
   * @param {readonly (number | string)[]} unkept The ops of the client's changes, and the ids of images, that neither a node nor the
   *     browser's storage has.
   * @param {number} now In ms.
   */
  look(elements, unkept, now) {
    const keys = elements.map(({ id, versionNonce }) => `${id} ${versionNonce}`);
    for (const key of unkept) keys.push(`unkept ${key}`);
    this.#since = new Map(keys.map((key) => [key, this.#since.get(key) ?? now]));
    this.count = [...this.#since.values()].filter((since) => now - since >= OVERDUE_MS).length;
  }
}
