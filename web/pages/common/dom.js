// Elements and icons for the pages' own controls. Strings always become text, never HTML.

/** Outlines within 24 by 24 units. */
export const ICONS = {
  board: 'M4 4h9v9H4zM20 16a4 4 0 1 1-8 0 4 4 0 0 1 8 0',
  boards: 'M4 4h6v6H4zM14 4h6v6h-6zM4 14h6v6H4zM14 14h6v6h-6z',
  check: 'M6 12.5l4 4 8-9',
  close: 'M6 6l12 12M18 6L6 18',
  copy: 'M9 9h11v11H9zM5 15H4V4h11v1',
  encrypted: 'M5 11h14v9H5zM8 11V8a4 4 0 0 1 8 0v3',
  history: 'M4 12a8 8 0 1 0 2.5-5.8L4 8.5M4 4v4.5h4.5M12 8v4.5l3 2',
  leave: 'M10 4H5v16h5M10 12h10M16 8l4 4-4 4',
  load: 'M3 19V5h6l2 3h10v11zM12 16v-5M9.5 13l2.5-2.5 2.5 2.5',
  new: 'M12 5v14M5 12h14',
  pad: 'M4 20l1-5L16 4q1.5-1.5 3 0l1 1q1.5 1.5 0 3L9 19zM14 6l4 4',
  pause: 'M8 5v14M16 5v14',
  pensDown: 'M3 13l4-2.5h13v5H7zM16 10.5v5M3 20h18M12 2.5v5M9.5 5l2.5 2.5L14.5 5',
  pin: 'M9 4h6v6l3 4H6l3-4zM12 14v7',
  play: 'M8 5l11 7-11 7z',
  qr: 'M4 4h6v6H4zM14 4h6v6h-6zM4 14h6v6H4zM14 14h2v2h-2zM18 18h2v2h-2zM20 14v.1M14 20v.1',
  save: 'M12 4v11M8 11l4 4 4-4M5 20h14',
  share: 'M12 15V4M8 8l4-4 4 4M6 12H5v8h14v-8h-1',
  text: 'M6 3h8l4 4v14H6zM9 12h6M9 16h6',
  view: 'M2 12q4-7 10-7t10 7q-4 7-10 7T2 12M15 12a3 3 0 1 1-6 0 3 3 0 0 1 6 0',
  warning: 'M12 4l9 16H3zM12 10v4M12 17v.1',
};

/**
 * @template {keyof HTMLElementTagNameMap} Tag
 * @param {Tag} tag
 * @param {Partial<HTMLElementTagNameMap[Tag]>} [properties]
 * @param {...(Node | string)} children
 * @returns {HTMLElementTagNameMap[Tag]}
 */
export function element(tag, properties = {}, ...children) {
  const made = document.createElement(tag);
  for (const [name, value] of Object.entries(properties)) {
    // Firefox 115 has these only as attributes.
    if (/^(role$|aria)/.test(name)) made.setAttribute(name.replace('aria', 'aria-').toLowerCase(), value);
    else made[name] = value;
  }
  made.append(...children);
  return made;
}

/**
 * An element of a picture.
 *
 * @template {keyof SVGElementTagNameMap} Tag
 * @param {Tag} tag
 * @param {Record<string, string | number>} [attributes]
 * @param {...(Node | string)} children
 * @returns {SVGElementTagNameMap[Tag]}
 */
export function svg(tag, attributes = {}, ...children) {
  const made = document.createElementNS('http://www.w3.org/2000/svg', tag);
  for (const [name, value] of Object.entries(attributes)) made.setAttribute(name, `${value}`);
  made.append(...children);
  return made;
}

/** @param {keyof typeof ICONS} name Screen readers skip it. */
export const icon = (name) =>
  svg('svg', { viewBox: '0 0 24 24', class: 'icon', 'aria-hidden': 'true' }, svg('path', { d: ICONS[name] }));

/**
 * @param {keyof typeof ICONS} name
 * @param {string} label
 * @param {Partial<HTMLButtonElement>} [properties]
 */
export function iconButton(name, label, properties) {
  const common = { className: 'control', title: label, ariaLabel: label };
  return element('button', { type: 'button', ...common, ...properties }, icon(name));
}

/**
 * Leaves an equal text alone, because screen readers announce each change.
 *
 * @param {Element} target
 * @param {string} text
 */
export function setText(target, text) {
  if (target.textContent !== text) target.textContent = text;
}

/** Whether a click is the rest of a double click. It must not confirm a question that the first click has opened. @param {MouseEvent} event */
export const isRepeated = ({ detail }) => detail > 1;
