// Shows a code for a link, and hands the link to those who type it. Pages load this file only when a code is shown.
import { atMost } from '../common/at_most.js';
import { callNodes } from '../common/calls.js';
import { checkedPath, envelopeOf, inGroups, newCode } from '../common/code.js';
import { element, setText } from '../common/dom.js';

const REPEAT_MS = 1_000;
/** As long as a node lets a request wait for its code. Nobody notices a shorter failure. */
const GAP_MS = 3_000;
const LIFETIME_MS = 3_600_000;

/** @typedef {import('../common/texts.js').Texts} Texts */

/** With sign-in, that address is the front door. Browsers guess the scheme, except for HTTPS on another port. @param {URL} link */
function addressToType(link) {
  const { protocol, host, port, pathname } = new URL('.', link);
  return `${protocol === 'https:' && port ? 'https://' : ''}${host}${pathname.slice(0, -1)}`;
}

/** @param {Partial<import('../common/calls.js').CallError>} error @param {Texts} texts */
function failureInWords({ code, status, message }, texts) {
  if (code === 'unavailable') return texts.linkOffline;
  return status ? texts.linkFailed.replace('{n}', () => message) : `${texts.actionFailed} (${message})`;
}

/**
 * @param {object} options
 * @param {Texts} options.texts
 * @param {string} options.link The whole address.
 * @param {{channel: string} | {room: string}} options.drawing
 * @param {() => Promise<string | undefined>} options.token It needs `admin` on the drawing.
 * @param {boolean} options.isEncrypted
 * @returns {{element: HTMLElement, stop: () => void}} The code works until stop() is called, or for an hour.
 */
export function showCode({ texts, link, drawing, token, isEncrypted }) {
  const url = new URL(link);
  const [before, after] = texts.codeWhere.split('{n}');
  const letters = element('strong', { dir: 'ltr', translate: false });
  const where = element('p', {}, before, element('bdi', { dir: 'ltr' }, addressToType(url)), after);
  const working = element('div', { hidden: true }, where, letters);
  const status = element('p', { role: 'status' });
  const again = element('button', { type: 'button', className: 'control outlined', onclick: begin }, texts.newCode);
  let isStopped = false;

  /** @param {string} problem Empty while the code works. */
  function show(problem) {
    working.hidden = problem !== '';
    setText(status, problem);
  }

  async function offer() {
    const path = checkedPath(url.pathname.slice(url.pathname.lastIndexOf('/')) + url.search + url.hash);
    if (!path) throw new Error('a code cannot stand for this link');
    const code = newCode(isEncrypted || new URLSearchParams(url.hash.slice(1)).has('key'));
    const envelope = await envelopeOf(code);
    const body = JSON.stringify({ ...drawing, code: envelope.code, link: await envelope.seal(path) });
    setText(letters, inGroups(code));
    const send = async () => {
      const current = await token();
      if (!isStopped) await callNodes('POST', 'codes', { token: current, body, patienceMs: 0 });
      return '';
    };
    const end = Date.now() + LIFETIME_MS;
    let workedAt = 0;
    while (!isStopped && Date.now() < end) {
      const pause = new Promise((resolve) => setTimeout(resolve, REPEAT_MS));
      const sent = send().catch((error) => failureInWords(error, texts));
      // A dead node often gives no error, so the call may take long to fail over.
      const problem = await atMost(GAP_MS, sent, texts.linkOffline);
      if (!problem) workedAt = Date.now();
      if (!problem || Date.now() - workedAt >= GAP_MS) show(problem);
      await Promise.all([sent, pause]);
    }
    return texts.codeEnded;
  }

  async function begin() {
    again.hidden = true;
    setText(status, '');
    show(await offer().catch((error) => failureInWords(error, texts)));
    again.hidden = isStopped;
  }

  void begin();
  return {
    element: element('div', { className: 'typed-code' }, working, status, again),
    stop: () => void (isStopped = true),
  };
}
