import { ICONS } from '../common/dom.js';
import { PRINTER } from '../frame/paper.js';

const OUTLINES = { ...ICONS, print: PRINTER };

/** @param {{name: keyof typeof OUTLINES}} properties */
export function Icon({ name }) {
  return (
    <svg className="icon" viewBox="0 0 24 24" aria-hidden="true">
      <path d={OUTLINES[name]} />
    </svg>
  );
}
