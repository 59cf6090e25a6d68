// The Content-Security-Policy of the pages. It is in their HTML, so it also holds in the offline copies and behind any proxy.
import { createHash } from 'node:crypto';

/** @typedef {Record<string, string>} Directives */

/** Everything else is forbidden, such as frames and plug-ins. Other sites may still put the pages into their frames. @type {Directives} */
const COMMON = {
  'default-src': "'none'",
  'script-src': "'self'",
  'worker-src': "'self'",
  'style-src': "'self'",
  'img-src': "'self' data:",
  'connect-src': 'http: https: ws: wss:', // a page learns the addresses of the other nodes only when it runs
  'form-action': "'none'",
  'base-uri': "'none'",
};

/** By the folder of a page: the directives in which it differs. @type {Record<string, Directives>} */
const DIFFERENCES = {
  board: {
    'script-src': "'self' 'wasm-unsafe-eval'", // Excalidraw resizes images and subsets fonts with WebAssembly
    'style-src': "'self' 'unsafe-inline'", // its dialogs and exported SVG images have styles
    'img-src': "'self' data: blob:",
    'font-src': "'self' data:",
  },
  start: { 'font-src': "'self'" }, // PDF.js names an address for each font that it takes from the system
  mesh: { 'connect-src': 'http: https:', 'form-action': "'self'" },
};

const META = '<meta http-equiv="Content-Security-Policy"';

/** @param {string} html */
export const hasPolicy = (html) => html.includes(`${META} content="default-src 'none';`);

/**
 * Puts the policy before the first script or link of a page. It allows the scripts and styles that are within the HTML now.
 *
 * @param {string} name The folder of the page.
 * @param {string} html
 */
export function withPolicy(name, html) {
  const directives = { ...COMMON, ...DIFFERENCES[name] };
  for (const [, kind, content] of html.matchAll(/<(script|style)\b[^>]*>(.*?)<\/\1>/gs)) {
    // A hash would turn 'unsafe-inline' off.
    if (!content || directives[`${kind}-src`].includes("'unsafe-inline'")) continue;
    directives[`${kind}-src`] += ` 'sha256-${createHash('sha256').update(content).digest('base64')}'`;
  }
  const policy = Object.entries(directives).map((directive) => directive.join(' '));
  return html.replace(/<(script|style|link)\b/, (first) => `${META} content="${policy.join('; ')}" />\n    ${first}`);
}
