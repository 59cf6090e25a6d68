// Runs first in each page, as a part of its HTML.
//
// Behind a load balancer, a node of another release may be asked for the page's scripts and styles, and does not have them. Then
// the page is loaded again as `?whole=1`: one answer with everything in it. Each node answers with the page of its own release.
const AGAIN_MS = 500;

const wholeAddress = () => `${location.search ? `${location.search}&` : '?'}whole=1${location.hash}`;
const shown = location.search.replace(/[?&]whole=1/, '').replace(/^&/, '?');
const wasWhole = shown !== location.search;
// Other people should not get this address.
if (wasWhole) history.replaceState(null, '', location.pathname + shown + location.hash);

let isLoading = false;
async function load(isFirst = true) {
  const address = wholeAddress();
  const withoutPassword = location.origin + location.pathname + address; // fetch() refuses one
  const answer = await fetch(withoutPassword, { method: 'HEAD' }).catch(() => ({ ok: false }));
  if (answer.ok) return location.replace(address);
  if (isFirst) dispatchEvent(new Event('page_missing')); // for start_notice.js
  setTimeout(load, AGAIN_MS, false);
}

addEventListener(
  'error',
  ({ target }) => {
    if (isLoading || !(target instanceof HTMLScriptElement || target instanceof HTMLLinkElement)) return;
    // Extensions and school filters add scripts of their own, which may fail each time.
    if (!target.matches('[src^="assets/"], [href^="assets/"]')) return;
    isLoading = true;
    setTimeout(load, wasWhole ? AGAIN_MS : 0);
  },
  true, // these events do not bubble
);
