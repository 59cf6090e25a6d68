// Says why a page does not start. It is a part of each page's HTML, and written in ES5, so that it needs no other file and runs in
// any browser. An old browser may still try the page.

/** The oldest supported versions, which build.mjs fills in. @type {Record<string, number>} */
var oldest = /** @type {any} */ (globalThis).OLDEST_BROWSERS;
var SLOW_MS = 10000;
var OLD = `This browser is too old for this page. Use Chrome ${oldest.chrome}, Firefox ${oldest.firefox}, Safari ${oldest.safari} or newer.`;
var FAILED = 'This page could not start. Reload it, or try another browser.';
var MISSING = 'This page cannot be loaded. Check your connection. It will open when the server answers.';
var SLOW = 'This page is still loading. Your connection may be slow.';

var notice = document.createElement('p');
var isStarted = false;
var shown = '';

/**
 * Tests for the newest features that the pages use. The user agent says too little: browsers put the names and versions of others into it.
 * The comments name the versions of Chrome, Firefox and Safari that added each feature.
 */
function hasFeatures() {
  return (
    'noModule' in document.createElement('script') && // 61, 60, 11
    CSS.supports('height', '1dvh') && // 108, 101, 15.4
    'inert' in HTMLElement.prototype && // 102, 112, 15.5
    'roundRect' in CanvasRenderingContext2D.prototype && // 99, 112, 16
    'timeout' in AbortSignal // 103, 100, 16
  );
}
var isOld = !hasFeatures();

function hide() {
  if (notice.parentNode) notice.parentNode.removeChild(notice);
}

/** @param {string} sentence */
function show(sentence) {
  var close = document.createElement('button');
  close.textContent = 'OK';
  close.style.cssText = 'all:revert;margin:0 1em;font:inherit';
  close.onclick = hide;
  notice.textContent = shown = isOld ? OLD : sentence;
  notice.appendChild(close);
  notice.id = 'start-notice';
  notice.setAttribute('role', 'alert');
  notice.style.cssText =
    'position:fixed;z-index:9999;top:35%;left:0;right:0;padding:1em;background:#fec;color:#000;font:18px/1.5 sans-serif;text-align:center';
  (document.body || document.documentElement).appendChild(notice);
}

if (isOld) show(OLD);
setTimeout(() => isStarted || shown || show(SLOW), SLOW_MS);
// React empties <main> after an error.
addEventListener('error', () => (!isStarted || document.querySelector('main:empty')) && show(FAILED));
addEventListener('unhandledrejection', () => isStarted || show(FAILED));
addEventListener('page_missing', () => show(MISSING)); // from whole_page.js
// build.mjs adds this event to the end of the page's script.
addEventListener('page_started', () => {
  isStarted = true;
  if (shown === SLOW || shown === FAILED) hide();
});
