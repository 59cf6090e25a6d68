// What the start page's address brings along. It is read, and taken out of the address, before anything waits for the network.
import { homeAddress, pageAddress, readAddress, showAddress } from '../common/address.js';
import { takePersonalTokens } from '../common/session.js';
import { readToken } from '../common/token.js';

/**
 * @returns {{token?: string, stay: boolean, invitation?: string, isBackFromProxy: boolean, isDamaged: boolean} | undefined}
 *     Undefined if the browser is sent on to another page. `isDamaged`: common/address_repair.js has given up on a link.
 */
export function readArrival() {
  const invited = takePersonalTokens();
  const query = new URLSearchParams(location.search);
  const secrets = new URLSearchParams(location.hash.slice(1));
  const { stay } = readAddress(location.search);
  const token = readToken(location.hash);
  // With sign-in, nodes redirect `/` to this page. They cannot see that `/#token=…` is a link to the board "demo".
  if (query.has('door') && token) {
    location.replace(`${homeAddress()}?board=demo${stay ? '&stay=1' : ''}${location.hash}`);
    return undefined;
  }
  const invitation = invited?.token ?? secrets.get('sign-in') ?? undefined;
  const isBackFromProxy = secrets.has('signed-in');
  const isDamaged = secrets.has('damaged');
  if (query.has('door') || invitation !== undefined || isBackFromProxy || isDamaged) {
    query.delete('door');
    showAddress(
      Object.assign(pageAddress(), { search: `${query}`, hash: token ? `${new URLSearchParams({ token })}` : '' }).href,
    );
  }
  return { token, stay, invitation, isBackFromProxy, isDamaged };
}
