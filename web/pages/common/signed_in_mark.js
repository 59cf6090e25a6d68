// The badge of people who have signed in. Show it only for a `user` that a node has set, because pages can write any other field.
import { element, icon } from './dom.js';

/**
 * Place it outside the element with the name, such as in front of it. A name can contain a check mark, but not this shape.
 *
 * @param {import('./texts.js').Texts} texts
 * @returns {HTMLElement}
 */
export const signedInMark = ({ signedIn }) =>
  element('span', { className: 'signed-in', role: 'img', ariaLabel: signedIn, title: signedIn }, icon('check'));
