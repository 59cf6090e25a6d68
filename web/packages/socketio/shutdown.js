const POLL_MS = 5; // while requests are open

/**
 * The connection of a server that has closed. Its HTTP requests and `disconnect` handlers may still send, at any later time. So it is
 * connected exactly while something is left to do, and the process can end in between.
 */
export class Shutdown {
  isClosed = false;
  /** @type {Promise<void> | undefined} */
  #draining;
  #reportedLines = 0;
  #earlierTimeouts = 0;
  #exchange;
  #report;
  #member;

  /**
   * @param {import('./exchange.js').Exchange} exchange
   * @param {import('./settings.js').Settings['report']} report
   * @param {{announce: () => void, requests: import('./requests.js').Requests}} member `announce` tells the other servers that this one has closed.
   */
  constructor(exchange, report, member) {
    this.#exchange = exchange;
    this.#report = report;
    this.#member = member;
  }

  /** Resolves when all messages so far are stored, or when the application has been told that they are not. */
  async close() {
    if (!this.isClosed) {
      this.isClosed = true;
      this.stayConnected();
    }
    const draining = this.#draining;
    if (draining === undefined) return;
    // An application that goes on sending must not keep io.close() waiting.
    await this.#exchange.flush().then(
      () => this.#exchange.expiry.stop(),
      () => this.#reportUnsent(),
    );
    if (!this.#isBusy) await draining;
  }

  /** Must be called before anything is sent. */
  stayConnected() {
    if (!this.isClosed || this.#draining !== undefined) return;
    this.#exchange.connection.open();
    this.#member.announce();
    this.#earlierTimeouts = this.#member.requests.timeouts;
    this.#draining = this.#drain();
  }

  get #isBusy() {
    // Requests that keep timing out would overlap forever.
    const { size, timeouts } = this.#member.requests;
    return !this.#exchange.writer.isIdle || (size > 0 && timeouts === this.#earlierTimeouts);
  }

  #reportUnsent = () => {
    const { isIdle, written } = this.#exchange.writer;
    if (isIdle || written === this.#reportedLines) return;
    this.#reportedLines = written;
    this.#report('other servers may miss the last events: the nodes have not stored them in time');
  };

  async #drain() {
    if (unfinished.size === 0) process.on('exit', reportUnfinished);
    unfinished.add(this.#reportUnsent);
    try {
      do {
        await this.#exchange.flush();
        await this.#exchange.expiry.stop();
        if (this.#isBusy) await new Promise((resolve) => setTimeout(resolve, POLL_MS));
      } while (this.#isBusy && this.isClosed);
    } catch {
      this.#reportUnsent();
    } finally {
      unfinished.delete(this.#reportUnsent);
      if (unfinished.size === 0) process.off('exit', reportUnfinished);
      this.#draining = undefined;
      if (this.isClosed) this.#exchange.close();
    }
  }
}

/** @type {Set<() => void>} */
const unfinished = new Set();
const reportUnfinished = () => unfinished.forEach((report) => report());

/**
 * Makes io.close() wait for the events of the last HTTP requests, because many applications exit right after it. Socket.IO closes its
 * adapters before it waits for these requests, and has no hook after that.
 *
 * @param {import('socket.io').Server} server
 * @param {Shutdown} shutdown
 */
export function extendClose(server, shutdown) {
  const close = server.close.bind(server);
  server.close = async (done) => {
    /** @type {Error | undefined} */
    const error = await new Promise((resolve, reject) => close(resolve).catch(reject));
    await shutdown.close();
    done?.(error);
  };
}
