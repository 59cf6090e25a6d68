// Runs first in each page, as a part of its HTML. So no other script sees a damaged address, and no request has its token as a referrer.
import { homeAddress } from './address.js';
import { repairLink } from './damaged_link.js';

const { pathname, search, hash } = location;
const page = pathname.split('/').pop();
const repaired = repairLink(page, search, hash, document.referrer.startsWith(homeAddress()));
if (repaired === undefined) {
  window.stop();
  // The start page explains it in the person's language, and has the field for a code.
  location.replace(`boards${new URLSearchParams(search).has('stay') ? '?stay=1' : ''}#damaged`);
} else if (repaired !== search + hash) {
  history.replaceState(null, '', `./${page}${repaired}`);
}
