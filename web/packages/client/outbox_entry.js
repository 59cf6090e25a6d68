// A publish in the outbox, and its forms for applications and for the storage.

/**
 * @typedef {object} Entry
 * @property {number} op
 * @property {string} channel
 * @property {unknown} [data]
 * @property {import('./number_ranges.js').Removes} [removes] Has `data`, `removes` or both.
 * @property {boolean} [replace] The protocol's field.
 * @property {boolean} [cancelled] The stroke is removed as soon as its number is known. Events also say so of a replaced version.
 * @property {number} [chain] The versions of a shape that replaced each other while they waited have the op of the first.
 * @property {boolean} [lacksNumber] In the storage: `removes` does not name its predecessor yet, so it can still be changed.
 * @property {number} [stepFirst] In the storage: the first op of its step.
 * @property {number} [after] It is held until the publish with this op has ended.
 * @property {string} [owner] See Owner.
 * @property {boolean} [isParked] Its tab does not send it now, so any other tab of its owner may.
 * @property {string} [client] The client's name, as nodes have made it.
 *
 * @typedef {object} SentStep Publishes that readers show together.
 * @property {string} channel
 * @property {number} first Its first op.
 * @property {number} [size] Unknown for a step of an earlier page.
 * @property {number} withdrawn How many of them no reader will get, and no withdrawal counts yet.
 * @property {number} versions How many of them have data, and are not withdrawn.
 * @property {boolean} [isBegun]
 * @property {boolean} [isReplaced]
 * @property {{op: number, count: number}} [withdrawal] Its last one.
 *
 * @typedef {object} Progress
 * @property {number} bytes
 * @property {number} sent How many attempts may have stored it.
 * @property {number} addedAt
 * @property {number} dueAt
 * @property {number} [notBefore] Until then, it and later publishes are held, so that the next move can take its place.
 * @property {number} [drops] It is held until the storage has forgotten so many dropped publishes.
 * @property {number} [limit] The drawing's size limit, if that has delayed it.
 * @property {boolean} [isFrozen] Its last attempt was refused because the drawing is frozen.
 * @property {boolean} [isGuess] Its owner is.
 * @property {number} calls The token's `_calls` when it was made. -1 after it was parked because even a new token did not allow it.
 * @property {boolean} [isLoaded] An earlier page has made it.
 * @property {boolean} isWithdrawal
 * @property {SentStep} [step]
 * @property {Waiting} [previous] The version that it replaces, while that waits.
 * @property {Waiting} [next] The version that replaces it.
 * @property {{origin: string, seq: number, node: string, isRemoved?: boolean}[]} copies Its known numbers, and who has told each.
 *     `isRemoved`: another publish removes it.
 * @property {Promise<object>} acked
 * @property {Function} resolve
 * @property {Function} refuse
 *
 * @typedef {Entry & Progress} Waiting
 */

/** Whether it is cancelled or replaced. @param {Partial<Waiting>} entry */
export const isUnwanted = ({ cancelled, next }) => cancelled || (next && true);

/** @param {Waiting} entry @returns {Entry} For applications. */
export function viewOf(entry) {
  const { op, channel, data, removes, replace } = entry;
  return { op, channel, data, removes, replace, cancelled: isUnwanted(entry) };
}

/** @param {Waiting} entry @returns {Entry} For the storage. */
export function recordOf(entry) {
  const { op, channel, data, removes, replace, cancelled, chain, previous, after, owner, isParked, client } = entry;
  return {
    op,
    channel,
    data,
    removes,
    replace,
    cancelled,
    chain,
    lacksNumber: previous && !previous.copies.length,
    stepFirst: entry.step?.first,
    after,
    owner,
    isParked,
    client,
  };
}
