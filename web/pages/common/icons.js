// Icons for menus, in the style of common/dom.js.
import { icon } from './dom.js';

const OUTLINES = {
  delete: 'M4 7h16M9 7V4h6v3M6 7l1 13h10l1-13M10 11v5M14 11v5',
  expand: 'M6 9l6 6 6-6',
  menu: 'M5 11a1 1 0 1 0 0 2 1 1 0 0 0 0-2M12 11a1 1 0 1 0 0 2 1 1 0 0 0 0-2M19 11a1 1 0 1 0 0 2 1 1 0 0 0 0-2',
  person: 'M16 8a4 4 0 1 1-8 0 4 4 0 0 1 8 0M4.5 20a8 7 0 0 1 15 0',
  signOut: 'M10 4H5v16h5M10 12h10M16 8l4 4-4 4',
};

/** @param {keyof typeof OUTLINES} name */
export function ownIcon(name) {
  const svg = icon('new');
  svg.firstElementChild.setAttribute('d', OUTLINES[name]);
  return svg;
}
