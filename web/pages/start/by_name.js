// "Open by name" on the start page.
import { homeAddress } from '../common/address.js';
import { element } from '../common/dom.js';
import { isPlace } from '../list/links.js';

/** @typedef {import('../common/entries.js').Place} Place */

/**
 * @param {HTMLElement} form
 * @param {import('../common/texts.js').Texts} texts
 * @param {(place: Place) => string} linkOf
 */
export function openByName(form, texts, linkOf) {
  const input = element('input', {
    type: 'text',
    dir: 'auto',
    required: true,
    placeholder: texts.name,
    ariaLabel: texts.name,
  });
  // A phone would turn "maths7b" into "Maths7b", which is another board.
  for (const help of ['autocapitalize', 'autocorrect', 'autocomplete']) input.setAttribute(help, 'off');
  const options = ['board', 'pad', 'text'].map((value) => element('option', { value }, texts[value]));
  const kinds = element('select', { className: 'control outlined', ariaLabel: texts.openByName }, ...options);
  form.append(input, kinds, element('button', { className: 'control outlined' }, texts.openByName));
  form.addEventListener('input', () => input.setCustomValidity(''));
  form.addEventListener('submit', (event) => {
    event.preventDefault();
    const typed = input.value.trim();
    const place = { kind: /** @type {Place['kind']} */ (kinds.value), name: typed.normalize('NFC') };
    // A pasted link must not become a name, because nodes would then see its key.
    const isLink = /^https?:\/\/|[?#&](board|room|key|token)=/i.test(typed);
    if (typed.startsWith(homeAddress())) location.assign(typed);
    else if (!isLink && isPlace(place)) location.assign(linkOf(place));
    else input.setCustomValidity(texts.badName);
    input.reportValidity();
  });
}
