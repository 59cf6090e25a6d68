// How the history and "Make room" name a person.
import { element } from './dom.js';
import { signedInMark } from './signed_in_mark.js';

/** @typedef {{name?: string, user?: string}} Person */
/** @typedef {import('./texts.js').Texts} Texts */

/**
 * A page writes the name into its strokes, and only the user is from a node. So the user is shown where they differ. Of the id that stands
 * for a mail address, the beginning tells two people apart.
 *
 * @param {Person} person
 */
const otherUserOf = ({ name, user }) =>
  user === name ? undefined : user?.replace(/^([0-9a-v]{6})[0-9a-v]{10}$/, '#$1');

/**
 * The name, and the mark of somebody who has signed in. A long name is cut off, so that it cannot push the user out of sight.
 *
 * @param {Person} person
 * @param {Texts} texts
 */
export function personLabel(person, texts) {
  const label = element('span', { className: 'person-label' }, element('bdi', {}, person.name ?? texts.someone));
  const user = otherUserOf(person);
  if (person.user) label.prepend(signedInMark(texts));
  if (user) label.append(element('bdi', { className: 'person-user' }, user));
  return label;
}

/** The same as plain text, for screen readers. @param {Person} person @param {Texts} texts */
export function personInWords(person, texts) {
  const name = person.name ?? texts.someone;
  return person.user ? `${name} (${[texts.signedIn, otherUserOf(person)].filter(Boolean).join(', ')})` : name;
}
