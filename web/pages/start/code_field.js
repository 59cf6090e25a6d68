// The field in which people type the code that somebody shows. common/code.js describes codes.
import { InkmeshError } from '../../packages/client/errors.js';
import { homeAddress } from '../common/address.js';
import { callNodes, learnOtherNodes } from '../common/calls.js';
import { checkedPath, envelopeOf, isSecret, readCode } from '../common/code.js';
import { repairLink } from '../common/damaged_link.js';
import { element, setText } from '../common/dom.js';
import { withName } from '../list/heading.js';

const PATIENCE_MS = 5_000;
/** After a node has died, the page that shows the code needs a moment to find another one. */
const ATTEMPTS = 3;
const RETRY_MS = 700;
const TYPED_LENGTH_MAX = 8_192;

/** @typedef {import('../common/texts.js').Texts} Texts */

/**
 * @param {string} code As nodes see it.
 * @returns {Promise<string>} The link.
 * @throws {InkmeshError} With the code `unknown` or `busy`, or as callNodes().
 */
async function askNodes(code) {
  const body = JSON.stringify({ code });
  let wasUnknown = false;
  for (let attempt = 1; ; ++attempt) {
    try {
      return (await (await callNodes('POST', 'codes/open', { body, patienceMs: PATIENCE_MS })).json()).link;
    } catch (error) {
      if (![404, 429].includes(error.status)) throw error;
      const isUnknown = error.status === 404;
      if ((isUnknown && wasUnknown) || attempt === ATTEMPTS)
        throw new InkmeshError(isUnknown || wasUnknown ? 'unknown' : 'busy', error.message);
      wasUnknown ||= isUnknown;
    }
    await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
  }
}

/** @param {string} pasted @returns {Promise<string | undefined>} The same page at this address. Undefined if it is another server's. */
async function ownAddress(pasted) {
  const withoutScheme = (/** @type {string} */ address) => address.replace(/^[\s<("']*(https?:\/\/)?/i, '');
  const given = withoutScheme(pasted.replace(/%23(?=sign-in)/, '#'));
  const isBelow = (/** @type {string} */ address) =>
    given.toLowerCase().startsWith(withoutScheme(address).toLowerCase());
  const home = homeAddress();
  const node = isBelow(home) ? home : (await learnOtherNodes()).find(isBelow);
  const rest = node ? given.slice(withoutScheme(node).length) : '/';
  const [whole, page, search = '', hash = ''] = /^(|boards|encrypted|pad|text)(\?[^#]*)?(#.*)?$/.exec(rest) ?? [];
  return whole ? home + page + (repairLink(page, search, hash) ?? search + hash) : undefined;
}

/** @param {string} typed @param {Texts} texts @returns {Promise<{address?: string, problem?: string}>} */
async function resolveTyped(typed, texts) {
  if (/\/.*[/?#]/.test(typed)) {
    const address = await ownAddress(typed);
    return address ? { address } : { problem: texts.linkElsewhere };
  }
  const { code, wrongLetter, wrongLength } = readCode(typed);
  if (wrongLetter) return { problem: withName(texts.codeLetter, `\u2068${wrongLetter}\u2069`) };
  if (!code) return { problem: withName(texts.codeLength, `${wrongLength}`) };
  if (isSecret(code) && !isSecureContext) return { problem: texts.noEncryption };
  try {
    const envelope = await envelopeOf(code);
    const path = checkedPath(await envelope.open(await askNodes(envelope.code)));
    return path ? { address: homeAddress() + path.slice(1) } : { problem: texts.linkElsewhere };
  } catch (error) {
    const { codeUnknown: unknown, codeBusy: busy, linkOffline: unavailable } = texts;
    return { problem: { unknown, busy, unavailable }[error.code] ?? `${texts.actionFailed} (${error.message})` };
  }
}

/** @param {Texts} texts */
export function codeField(texts) {
  const input = element('input', {
    type: 'text',
    dir: 'ltr',
    required: true,
    maxLength: TYPED_LENGTH_MAX,
    placeholder: texts.joinCode,
    ariaLabel: texts.joinCode,
    enterKeyHint: 'go',
  });
  // A spell checker may send the code to its maker, and the next person at this computer must not be offered it.
  const help = { autocapitalize: 'characters', autocorrect: 'off', autocomplete: 'off', spellcheck: 'false' };
  for (const [name, value] of Object.entries(help)) input.setAttribute(name, value);
  const status = element('p', { role: 'status' });
  /** Counts edits and attempts. Only the answer to the last one matters. */
  let turn = 0;
  /** @param {string} text */
  const say = (text, isProblem = false) => {
    setText(status, text);
    status.className = isProblem ? 'warning' : '';
    input.setAttribute('aria-invalid', `${isProblem}`);
  };
  let isAsking = false;
  const oninput = () => {
    [turn, isAsking] = [turn + 1, false];
    say('');
  };
  const onsubmit = async (/** @type {Event} */ event) => {
    event.preventDefault();
    if (isAsking) return;
    const own = ++turn;
    isAsking = true;
    say(`${texts.opening} …`);
    const { address, problem } = await resolveTyped(input.value, texts);
    if (own !== turn) return;
    isAsking = false;
    say(problem ?? '', Boolean(problem));
    if (!address) return input.focus();
    input.value = '';
    location.assign(address);
  };
  const button = element('button', { className: 'control outlined' }, texts.join);
  return element('form', { id: 'join', oninput, onsubmit }, input, button, status);
}
