// A store for follow() of inkmesh-client/server, in one JSON file of one process. It is for trying things out: with a database,
// each method is one statement, and transaction() is BEGIN, a lock, and COMMIT or ROLLBACK.
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';

/** @typedef {import('../../web/packages/server/index.js').Row} Row */

export class JsonStore {
  #file;
  #copyOf;
  /** @type {Promise<unknown>} */
  #last = Promise.resolve();

  /**
   * @param {string} file
   * @param {(row: Row, content: any) => unknown} copyOf Returns what the application keeps of a history or document, as JSON.
   */
  constructor(file, copyOf) {
    this.#file = file;
    this.#copyOf = copyOf;
  }

  /** @returns {{state?: string, rows: Record<string, Row>, copies: Record<string, any>}} */
  read() {
    return existsSync(this.#file) ? JSON.parse(readFileSync(this.#file, 'utf8')) : { rows: {}, copies: {} };
  }

  /** @type {import('../../web/packages/server/index.js').Store['transaction']} */
  transaction(body) {
    const result = this.#last.then(async () => {
      const tables = this.read();
      const before = JSON.stringify(tables);
      const value = await body({
        getState: () => tables.state,
        putState: (state) => (tables.state = state),
        get: (key) => tables.rows[key],
        put: (row) => (tables.rows[row.key] = row),
        rows: (after, limit, onlyWork) =>
          Object.values(tables.rows)
            .filter(({ key, done, listed }) => key > after && (!onlyWork || done < listed))
            .sort((a, b) => (a.key < b.key ? -1 : 1))
            .slice(0, limit),
        save: (row, content) => (tables.copies[row.key] = this.#copyOf(row, content)),
        remove: (row) => delete tables.copies[row.key],
      });
      if (JSON.stringify(tables) !== before) {
        writeFileSync(`${this.#file}.new`, JSON.stringify(tables));
        renameSync(`${this.#file}.new`, this.#file);
      }
      return value;
    });
    this.#last = Promise.allSettled([result]);
    return result;
  }
}
