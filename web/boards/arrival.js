// What the start page's address brings along. It is read, and taken out of the address, before anything waits for the network.
import { homeAddress, readAddress } from '../common/address.js';
import { personIn } from '../common/session.js';
import { readToken } from '../common/token.js';

/**
 * @returns {{token?: string, stay: boolean, invitation?: string, isBackFromProxy: boolean} | undefined} Undefined if the browser is
 *     sent on to another page.
 */
export function readArrival() {
  const query = new URLSearchParams(location.search);
  const secrets = new URLSearchParams(location.hash.slice(1));
  const { stay } = readAddress(location.search);
  const given = readToken(location.hash);
  const token = personIn(given) ? undefined : given;
  // With sign-in, nodes redirect `/` to this page. They cannot see that `/#token=…` is a link to the board "demo".
  if (query.has('door') && token) {
    location.replace(`${homeAddress()}?board=demo${stay ? '&stay=1' : ''}${location.hash}`);
    return undefined;
  }
  const invitation = secrets.get('sign-in') ?? (token ? undefined : given);
  const isBackFromProxy = secrets.has('signed-in');
  if (query.has('door') || invitation !== undefined || isBackFromProxy) {
    query.delete('door');
    // A whole address would have to repeat the user and the password for a proxy.
    const address = `./${location.pathname.split('/').pop()}${`?${query}`.replace(/^\?$/, '')}`;
    history.replaceState(history.state, '', token ? `${address}#${new URLSearchParams({ token })}` : address);
  }
  return { token, stay, invitation, isBackFromProxy };
}
