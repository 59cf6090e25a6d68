// Whether this person can create boards, and with which name and token.
import { useEffect, useState } from 'react';
import { channelOf, newName } from '../common/address.js';
import { askAccess, currentPerson } from '../common/session.js';
import { mayWrite, readClaims } from '../common/token.js';

/**
 * @param {import('../frame/frame.js').Frame} frame
 * @param {boolean} isEncrypted Of the new board.
 * @returns {{prefix: string, token?: string} | undefined} Undefined if a new board would say "no access".
 */
export function useNewBoard({ credential: { link }, links }, isEncrypted) {
  const [channel] = useState(() => channelOf(newName(), isEncrypted));
  const [anonymous, setAnonymous] = useState(/** @type {string | undefined} */ (undefined));
  const person = currentPerson();
  const isAllowed = mayWrite(readClaims(link), channel);
  const isOpenQuestion = !person && !isAllowed && links.access?.auth === true;
  useEffect(() => {
    if (isOpenQuestion) void askAccess({ channel }).then((access) => setAnonymous(access?.anonymous));
  }, [isOpenQuestion, channel]);
  if (person) return { prefix: person.prefix };
  if (isAllowed) return { prefix: '', token: link };
  if (links.hasNoAuth) return { prefix: '' };
  // Offline, a page without a token cannot know.
  const isOpen = links.access ? anonymous === 'write' || anonymous === 'admin' : !link;
  return isOpen ? { prefix: '' } : undefined;
}
