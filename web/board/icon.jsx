import { ICONS } from '../common/dom.js';

/** @param {{name: keyof typeof ICONS}} properties */
export function Icon({ name }) {
  return (
    <svg className="icon" viewBox="0 0 24 24" aria-hidden="true">
      <path d={ICONS[name]} />
    </svg>
  );
}
