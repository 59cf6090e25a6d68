/** A storage that outlives the clients of a test. @implements {import('../../packages/client/storage.js').Storage} */
export class MemoryStorage {
  #entries = new Map();

  async load(client) {
    return [...(this.#entries.get(client)?.values() ?? [])].map((entry) => structuredClone(entry));
  }

  async put(client, entry) {
    if (!this.#entries.has(client)) this.#entries.set(client, new Map());
    this.#entries.get(client).set(entry.op, entry);
  }

  async remove(client, op) {
    const entries = this.#entries.get(client);
    entries?.delete(op);
    if (entries?.size === 0) this.#entries.delete(client);
  }

  async clients() {
    return [...this.#entries.keys()];
  }
}
