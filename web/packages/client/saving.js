import { InkmeshError } from './errors.js';

/**
 * Whether this client's changes of a drawing are saved, or why not.
 *
 * @typedef {object} Saving
 * @property {'deleted' | 'denied' | 'refused' | 'offline' | 'loading' | 'full' | 'frozen' | 'saving' | 'saved'} status The first that
 *     applies. `denied`: the user may not open the drawing. `refused`: a change was rolled back. The first change after a pause ends that.
 * @property {InkmeshError} [error] The reason for `denied` and `refused`.
 * @property {boolean} hasUnsaved A change waits for its acknowledgement.
 */

/**
 * Derives the state of saving from a client and a subscription, until that is closed.
 *
 * @param {import('./inkmesh_client.js').InkmeshClient} client
 * @param {import('./subscription.js').Subscription} subscription
 * @param {(saving: Readonly<Saving>) => void} tell Gets each new state in a microtask, because a refused change first looks saved.
 * @returns {() => Readonly<Saving>} Returns the same object until the state changes.
 */
export function followSaving(client, subscription, tell) {
  const { channel } = subscription;
  const { _outbox: outbox } = client;
  /** @type {Saving} */
  let saving;
  let told, denial, refusal, isLoaded, isDue, searchedOp;

  /** @param {boolean} hasUnsaved @returns {[Saving['status'], InkmeshError?]} */
  function judge(hasUnsaved) {
    const { phase, reason } = client.state;
    if (subscription.state === 'deleted') return ['deleted'];
    if (phase === 'refused') return ['denied', new InkmeshError('unauthorized', reason)];
    if (subscription.state === 'refused') return ['denied', denial];
    if (refusal) return ['refused', refusal];
    if (reason || phase === 'stopped') return ['offline'];
    if (!isLoaded) return ['loading'];
    return [hasUnsaved ? (outbox.obstacleOf(channel) ?? 'saving') : 'saved'];
  }

  function read() {
    // Without a new publish, the queue of other drawings is not searched again.
    const hasUnsaved = (saving?.hasUnsaved || searchedOp !== outbox.nextOp) && outbox.has(channel);
    searchedOp = outbox.nextOp;
    if (hasUnsaved && !saving?.hasUnsaved) refusal = undefined;
    const [status, error] = judge(hasUnsaved);
    if (status !== saving?.status || hasUnsaved !== saving.hasUnsaved || error?.message !== saving.error?.message)
      saving = Object.freeze({ status, error, hasUnsaved });
    return saving;
  }

  function check() {
    if (isDue) return;
    isDue = true;
    queueMicrotask(() => {
      isDue = false;
      if (told !== read()) tell((told = saving));
    });
  }

  const ends = [
    client.on('refused', (publish, error) => {
      // The Editor publishes a stroke with a reused op again.
      if (publish.channel === channel && error.code !== 'op_reused') refusal = error;
    }),
    client.on('_switched', () => (searchedOp = undefined)),
    ...['state', 'offline', 'refused'].map((event) => client.on(event, check)),
  ];
  subscription.on('live', () => (isLoaded = true));
  subscription.on('refused', ({ code, message }) => (denial = new InkmeshError(code, message)));
  subscription.on('state', check);
  subscription.on('closed', () => ends.forEach((end) => end()));
  told = read();
  return read;
}
