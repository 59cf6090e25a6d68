import { claimName } from './identity.js';
import { InkmeshClient } from './inkmesh_client.js';

/**
 * Sends the unacknowledged publishes of closed tabs, each under the client name of its tab. Those of other people stay. Of an
 * open tab, it sends only the publishes that the tab has parked because another person uses it now.
 *
 * Without Web Locks, open tabs cannot be told from closed ones. Then the publishes of all other tabs are sent. That is harmless:
 * nodes store a repeated publish once.
 *
 * @param {object} options
 * @param {import('./storage.js').Storage} options.storage
 * @param {object} options.connect Options for the InkmeshClients that send them.
 * @param {LockManager} [options.locks]
 * @param {InkmeshClient} [options.page] When this client is closed or gets another token, the rest is left for later.
 */
export async function sendLeftovers({ storage, connect, locks, page }) {
  let isOver = false;
  let sender;
  const end = () => {
    isOver = true;
    sender?.close();
  };
  const ends = [page?.on('state', ({ phase }) => phase === 'stopped' && end()), page?.on('_token', end)];
  try {
    for (const client of await storage.clients()) {
      if (isOver || page?.state.phase === 'stopped') break;
      if (client === page?._name) continue;
      const release = await claimName(client, locks);
      const left = release ? storage : partOf(storage, ({ isParked }) => isParked, { isParked: true });
      try {
        const entries = await left.load(client);
        if (isOver || !entries.length) continue;
        // On encrypted boards, nodes must not read the names of people.
        sender = new InkmeshClient({
          ...connect,
          client,
          storage: left,
          _memory: storage,
          _loaded: entries,
          name: undefined,
          color: undefined,
        });
        if (page) countIn(page, sender);
        await sender.ready;
        for (; sender.state.waiting > 0 && !/refused|stopped/.test(sender.state.phase); await sender.once('state'))
          page?._changed();
        sender.close();
      } finally {
        release?.();
      }
      page?._changed();
    }
  } finally {
    for (const off of ends) off?.();
  }
}

/** The page counts the sender's publishes as waiting, until it gets a token that may be another person's. */
function countIn(page, sender) {
  page._leftovers = sender;
  const off = page.on('_token', () => {
    off();
    if (page._leftovers === sender) page._leftovers = undefined;
    page._changed();
  });
}

/**
 * @param {import('./storage.js').Storage} storage
 * @param {(entry: import('./outbox_entry.js').Entry) => any} isWanted
 * @param {object} [marks] What its publishes keep.
 * @returns {import('./storage.js').Storage} With only some of its publishes.
 */
export function partOf(storage, isWanted, marks) {
  return {
    load: async (client) => (await storage.load(client)).filter(isWanted),
    put: (client, entry) => storage.put(client, { ...entry, ...marks }),
    remove: (client, op) => storage.remove(client, op),
    clients: () => storage.clients(),
  };
}
